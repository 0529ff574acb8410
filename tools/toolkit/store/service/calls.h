/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Executing the calls of clients. */
#ifndef STORE_SERVICE_CALLS_H
#define STORE_SERVICE_CALLS_H

#include "port/wire.h"

struct request;
struct rsm;

/* The flags of a RECORD_CALL, which stand for the fields of struct request. */
enum { CALL_FROM_READER = 1, CALL_OVERSIZED = 2, CALL_LOOKUP = 4 };

/* Execute the @body of a RECORD_CALL, at its place in the stream. */
int calls_execute(struct rsm *r, uint32_t query, struct rbuf body);

/* Execute @rq, a call or a poll, and queue its reply. */
int calls_run(struct rsm *r, const struct request *rq);

/* Set @r->result to that of a STORE_READ, a STORE_STALE, or a STORE_PING, which has none. */
int calls_query(struct rsm *r, const struct request *rq);

/* Return whether the store serves the version of @rq. If not, queue the rejection. */
bool calls_check_version(struct rsm *r, const struct request *rq);

/*
 * Decline @rq if the store is on hold, or lacks what the client has seen. Return 1 after
 * that, 0 if @rq may go on, or an error.
 */
int calls_check_origin(struct rsm *r, const struct request *rq);

#endif /* STORE_SERVICE_CALLS_H */
