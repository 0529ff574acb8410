/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The database of a participant. Functions report errors as those of db.h do. */
#ifndef COMMIT_DISK_H
#define COMMIT_DISK_H

#include "commit/msg.h"
#include "db/db.h"

/* How many of the latest transactions are remembered, for clients. */
#define COMMIT_HISTORY 100

/* @id tells this database from any other that has had the participant's name. */
struct commit_disk {
	struct db db;
	uint64_t id;
};

/* Open or create the database, and append the latest request, if any, to @request. */
int commit_disk_open(struct commit_disk *d, struct gsock_loop *loop,
		     const struct gsock_commit_config *config,
		     struct wbuf *request);
/* Record @txn as PREPARING, with its @serial and the @request that it was decoded from. */
int commit_disk_begin(struct commit_disk *d, const struct commit_msg *txn,
		      uint64_t serial, struct rbuf request);
/* Change the state of transaction @id and, unless it is NULL, the @reason for it. */
int commit_disk_set(struct commit_disk *d, uint64_t id, int state,
		    const char *reason);
/*
 * Look up the transaction with @p->status.id and, unless it is 0, @p->serial. If it is
 * on record, set the serial, the state and the text of @p.
 */
int commit_disk_get(struct commit_disk *d, struct commit_peer *p);

#endif /* COMMIT_DISK_H */
