/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What a replica waits for, and the status of its store. */
#ifndef STORE_SERVICE_STATUS_H
#define STORE_SERVICE_STATUS_H

#include "state/constants.h"

struct disk;
struct peer;
struct request;
struct rsm;

/* Append to @text, which has REASON_MAX bytes. */
void text_append(char *text, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

/* In an election, return the member with the most recent disk of this store, or NULL. */
const struct peer *status_newest_peer(const struct rsm *r);

/* Return the disk that describes the store best, which may be this replica's. */
const struct disk *status_newest_disk(const struct rsm *r);

/* Return whether a member has reported a full disk that may be that of a voter. */
bool status_voter_is_full(const struct rsm *r);

/* Write what is wrong with this damaged replica, and what it waits for. */
void status_explain_damage(const struct rsm *r, char reason[REASON_MAX]);

/* Write why the store does not serve to @reason, or "" if it does. */
void status_explain_store(const struct rsm *r, char reason[REASON_MAX]);

/* Write what the replica waits for, or "", to @reason. */
void status_wait_reason(const struct rsm *r, char reason[REASON_MAX]);

/* Reply that @rq was not executed, and what the replica waits for. */
void status_decline(struct rsm *r, const struct request *rq);

/* Write the summary of the store to @r->result, then its voters, then its spares. */
void status_put(struct rsm *r);

/* In each tick, name what this replica has saved aside to the others, in a STORE_SAVED. */
int status_announce_saved(struct rsm *r);

#endif /* STORE_SERVICE_STATUS_H */
