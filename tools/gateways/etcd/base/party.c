// SPDX-License-Identifier: LGPL-2.1-or-later
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/memory.h"
#include "base/party.h"

/* A tree of tsearch(3). */
static void *parties;

static int compare_names(const void *first, const void *second)
{
	const struct party *a = first, *b = second;

	return strcmp(a->name, b->name);
}

struct party *party_join(const char *name)
{
	struct party *new = check_alloc(calloc(1, sizeof(*new)));
	struct party **found;

	snprintf(new->name, sizeof(new->name), "%s", name);
	TAILQ_INIT(&new->ordinary.calls);
	TAILQ_INIT(&new->expensive.calls);
	found = check_alloc(tsearch(new, &parties, compare_names));
	if (*found != new)
		free(new);

	(*found)->connections++;
	return *found;
}

void party_leave(struct party *party)
{
	if (--party->connections)
		return;

	tdelete(party, &parties, compare_names);
	free(party);
}
