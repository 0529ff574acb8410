// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The list of a store's voters, each a name and a disk.
 *
 * The vote belongs to the disk, because a replica that returns under its name
 * with another disk may lack what it has acknowledged. A position whose disk id
 * is 0 is vacant: it keeps its name while the disk is being replaced, but does
 * not count for a majority. The rules R8 and R11 are in toolkit.rst.
 */
#include "client/origin.h"
#include "disk/roster.h"
#include "port/wire.h"

#define NAME_CHARACTERS              \
	"abcdefghijklmnopqrstuvwxyz" \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZ" \
	"0123456789._-"

bool roster_valid_name(const char *name, size_t len)
{
	if (!len || len > REPLICA_NAME_MAX)
		return false;
	return strspn(name, NAME_CHARACTERS) >= len;
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Append the names in @text to @roster. Return false if the list is invalid. */
static bool split_names(struct roster *roster, const char *text)
{
	size_t len;

	if (!*text)
		return true;

	for (;;) {
		len = strcspn(text, ",");
		if (roster->size == GSOCK_REPLICAS_MAX ||
		    !roster_valid_name(text, len))
			return false;
		memcpy(roster->name[roster->size++], text, len);

		if (!text[len])
			return true;
		text += len + 1;
	}
}

bool roster_parse(struct roster *roster, const char *text)
{
	char *end = roster->text;
	int i;

	*roster = (struct roster){};
	if (!split_names(roster, text))
		return false;

	/* Sorted names give equal rosters the same text and the same positions. */
	qsort(roster->name, roster->size, sizeof(*roster->name), compare_names);
	for (i = 0; i < roster->size; i++) {
		bool duplicate = roster_find(roster, roster->name[i]) != i;

		if (duplicate)
			return false;
		if (i)
			end = stpcpy(end, ",");
		end = stpcpy(end, roster->name[i]);
	}
	return true;
}

void roster_put(struct wbuf *b, const struct roster *roster)
{
	int i;

	put_text(b, roster->text);
	for (i = 0; i < roster->size; i++)
		put_num(b, roster->disk_id[i], 8);
	store_put_origin(b, &roster->origin);
}

void roster_get(struct rbuf *b, struct roster *roster)
{
	const char *text = get_text(b, ROSTER_TEXT_MAX);
	int i;

	/* Names in another order would be paired with the wrong disks. */
	if (!roster_parse(roster, text) || strcmp(text, roster->text))
		b->failed = true;
	for (i = 0; i < roster->size; i++)
		roster->disk_id[i] = get_num(b, 8);
	store_get_origin(b, &roster->origin);
}

int roster_find(const struct roster *roster, const char *name)
{
	int i;

	for (i = 0; i < roster->size; i++)
		if (!strcmp(roster->name[i], name))
			return i;
	return -1;
}

bool roster_lists(const struct roster *roster, const char *name,
		  uint64_t disk_id)
{
	int position = roster_find(roster, name);

	return position >= 0 && disk_id && roster->disk_id[position] == disk_id;
}

int roster_voters(const struct roster *roster)
{
	int i, voters = 0;

	for (i = 0; i < roster->size; i++)
		if (roster->disk_id[i])
			voters++;
	return voters;
}

int roster_quorum(const struct roster *roster)
{
	return roster_voters(roster) / 2 + 1;
}
