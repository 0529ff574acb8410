/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The status of a store, and the operator's requests. */
#ifndef STORE_REPLICA_ADMIN_H
#define STORE_REPLICA_ADMIN_H

#include "replica/constants.h"

struct request;
struct rsm;

/* Write what the replica waits for, or "", to @reason. */
void admin_wait_reason(const struct rsm *r, char reason[REASON_MAX]);

/* In each tick, name what this replica has saved aside to the others, in a STORE_SAVED. */
int admin_announce_saved(struct rsm *r);

/* Execute @rq, an operator's request, and queue its reply. */
int admin_request(struct rsm *r, const struct request *rq);

#endif /* STORE_REPLICA_ADMIN_H */
