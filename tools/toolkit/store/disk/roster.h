/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The list of a store's voters. These functions describe no errors. */
#ifndef STORE_DISK_ROSTER_H
#define STORE_DISK_ROSTER_H

#include <linux/group.h>
#include <gsock/replica.h>
#include "client/origin.h"

struct rbuf;
struct wbuf;

#define REPLICA_NAME_MAX GROUP_LABEL_MAX
#define ROSTER_TEXT_MAX (GSOCK_REPLICAS_MAX * (REPLICA_NAME_MAX + 1))

/**
 * struct roster - the disks that count for a majority, and the replicas that have them
 * @size: the number of names
 * @name: the names, sorted
 * @disk_id: for each name, the disk that votes. It is 0 while the position is vacant:
 *	the old disk has been removed, and its successor has yet to be added.
 * @text: the names, separated by commas
 * @origin: of the store's numbers; it is kept here because it changes by the same rules
 */
struct roster {
	int size;
	char name[GSOCK_REPLICAS_MAX][REPLICA_NAME_MAX + 1];
	uint64_t disk_id[GSOCK_REPLICAS_MAX];
	char text[ROSTER_TEXT_MAX];
	struct store_origin origin;
};

/* Return whether the @len bytes at @name can be the name of a replica. */
bool roster_valid_name(const char *name, size_t len);

/*
 * Make a roster whose positions are all vacant. Return false unless @text has up to
 * GSOCK_REPLICAS_MAX valid, different names.
 */
bool roster_parse(struct roster *roster, const char *text);

/* Encode and decode a roster. An invalid one sets @b->failed. */
void roster_put(struct wbuf *b, const struct roster *roster);
void roster_get(struct rbuf *b, struct roster *roster);

/* Return the position of @name, or -1. The name alone gives no vote. */
int roster_find(const struct roster *roster, const char *name);

/* Return whether the replica @name has a vote if it runs with the disk @disk_id. */
bool roster_lists(const struct roster *roster, const char *name,
		  uint64_t disk_id);

/* Return the number of listed disks, and the number that is a majority of them. */
int roster_voters(const struct roster *roster);
int roster_quorum(const struct roster *roster);

#endif /* STORE_DISK_ROSTER_H */
