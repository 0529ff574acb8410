// SPDX-License-Identifier: LGPL-2.1-or-later
/* The list of a store's replicas, and majorities of it. */
#include "replica/replica.h"

bool roster_valid_name(const char *name, size_t len)
{
	return len && len <= REPLICA_NAME_MAX &&
	       len <= strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789"
				   "ABCDEFGHIJKLMNOPQRSTUVWXYZ._-");
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

bool roster_parse(struct roster *roster, const char *text)
{
	char *end = roster->text;
	size_t len;
	int i;

	*roster = (struct roster){};
	for (; *text; text += len + (text[len] && text[len + 1])) {
		len = strcspn(text, ",");
		if (roster->size == GSOCK_REPLICAS_MAX ||
		    !roster_valid_name(text, len))
			return false;
		memcpy(roster->name[roster->size++], text, len);
	}
	qsort(roster->name, roster->size, sizeof(*roster->name), compare_names);
	for (i = 0; i < roster->size; i++) {
		if (roster_find(roster, roster->name[i]) != i)
			return false;
		end = stpcpy(stpcpy(end, i ? "," : ""), roster->name[i]);
	}
	return true;
}

int roster_find(const struct roster *roster, const char *name)
{
	int i;

	for (i = 0; i < roster->size; i++)
		if (!strcmp(roster->name[i], name))
			return i;
	return -1;
}

const struct peer *roster_peer(const struct rsm *r, const char *name)
{
	const struct peer *p;

	for_each_peer(p, r)
		if (!strcmp(p->name, name))
			return p;
	return NULL;
}

bool roster_majority(const struct rsm *r, const struct roster *roster,
		     bool live)
{
	const struct peer *p;
	int i, n = 0;

	for (i = 0; i < roster->size; i++) {
		p = roster_peer(r, roster->name[i]);
		n += live ? peer_live(p) : !!p;
	}
	return n > roster->size / 2;
}
