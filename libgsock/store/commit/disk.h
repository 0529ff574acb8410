/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The database of a participant. Functions report errors as those of db.h do. */
#ifndef COMMIT_DISK_H
#define COMMIT_DISK_H

#include "commit/msg.h"
#include "db/db.h"

/* How many of the latest transactions are remembered, for clients. */
#define COMMIT_HISTORY 100

/* @id tells this database from any other that has had the participant's @name. */
struct commit_disk {
	struct db db;
	uint64_t id;
	char name[GSOCK_COMMIT_NAME_MAX + 1];
};

/* Open or create the database, and append the latest request, if any, to @request. */
int commit_disk_open(struct commit_disk *d, struct gsock_loop *loop,
		     const struct gsock_commit_config *config,
		     struct wbuf *request);
/* Record transaction @id as PREPARING, with the @request that has begun it. */
int commit_disk_begin(struct commit_disk *d, uint64_t id, struct rbuf request);
/* Change the state of @txn and, unless @reason is NULL, the reason for its abort. */
int commit_disk_set(struct commit_disk *d, const struct commit_msg *txn,
		    int state, const char *reason);
/* Set the state and the text of @status if transaction @status->id is on record. */
int commit_disk_get(struct commit_disk *d, struct gsock_commit_status *status);

#endif /* COMMIT_DISK_H */
