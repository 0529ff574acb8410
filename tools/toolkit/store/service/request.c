// SPDX-License-Identifier: LGPL-2.1-or-later
/* Decoding a client's request. */
#include <gsock/replica.h>
#include "client/protocol.h"
#include "port/wire.h"
#include "service/request.h"

bool request_parse(struct request *rq, struct rbuf b)
{
	/* No version may change this header (U4). */
	rq->type = get_num(&b, 1);
	rq->version = store_version_of(get_num(&b, 4));
	rq->flags = get_num(&b, 1);
	rq->client = get_num(&b, 8);
	rq->seq = get_num(&b, 8);
	rq->since = get_num(&b, 8);
	rq->seen.store = get_num(&b, 8);
	rq->seen.term = get_num(&b, 8);
	rq->seen.index = get_num(&b, 8);
	rq->attempt = get_num(&b, 8);
	rq->term = get_num(&b, 8);
	rq->data = b;

	/* A client that takes a single reply has no second source for the result. */
	if (!request_needs_majority(rq))
		rq->flags &= ~STORE_BRIEF;
	return !b.failed && b.len <= GSOCK_CALL_MAX;
}
