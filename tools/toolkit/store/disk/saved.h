/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The subdirectories in which a replica saves what it gives up (R12 and R18 in toolkit.rst).
 * Functions return 0, or an error that they have described with kit_fail().
 */
#ifndef STORE_DISK_SAVED_H
#define STORE_DISK_SAVED_H

#include "port/wire.h"

struct storage;

/* These may have a client's write that the store lacks, so only the operator deletes them. */
#define SAVED_PREFIX "saved-"
/* These have log entries that the store lacks, but no such write. */
#define OBSOLETE_PREFIX "obsolete-"
/* These have damaged files, all of whose entries the store has. */
#define DAMAGED_PREFIX "damaged-"

#define SAVED_LIST_MAX 8
#define SAVED_NAME_MAX 63

/**
 * struct saved_list - the subdirectories of one replica, for the status
 * @count: the entries of @dir
 * @truncated: there are further subdirectories
 * @dir: the subdirectories
 * @dir.name: the name within the replica's directory
 * @dir.bytes: the size of its databases
 * @dir.expendable: the replica deletes it by itself
 */
struct saved_list {
	unsigned int count;
	bool truncated;
	struct saved_dir {
		char name[SAVED_NAME_MAX + 1];
		uint64_t bytes;
		bool expendable;
	} dir[SAVED_LIST_MAX];
};

/*
 * Durably save the committed entries that a received state lacks, and tell the operator. The
 * open transaction has the tables of that state, while @st->disk still describes the old one.
 */
int saved_write_surplus(struct storage *st);
/* Delete the subdirectories with @prefix, which is not SAVED_PREFIX, except for @keep. */
int saved_remove_earlier(struct storage *st, const char *prefix,
			 const char *keep);
/* Delete the damaged files that were moved aside, since the store needs their space. */
void saved_free_space(struct storage *st);

/* Look for the subdirectories. */
void saved_find(const struct storage *st, struct saved_list *list);
/* Append "truncated:1 count:1", and for each entry "name:text bytes:8 expendable:1". */
void saved_put_list(struct wbuf *b, const struct saved_list *list);
/* Decode all of @msg into @to, which stays unchanged if @msg is malformed. */
void saved_get_list(struct rbuf msg, struct saved_list *to);

#endif /* STORE_DISK_SAVED_H */
