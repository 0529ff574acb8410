/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The batch of calls that share a commit, and the replies that wait for it. */
#ifndef STORE_SERVICE_BATCH_H
#define STORE_SERVICE_BATCH_H

#include "client/protocol.h"

struct request;
struct rsm;

/* Queue a reply with @r->result, or with a text. */
void batch_reply(struct rsm *r, const struct request *rq,
		 enum store_status status, uint64_t index);
void batch_explain(struct rsm *r, const struct request *rq,
		   enum store_status status, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/* Like batch_reply(), with the @hash of the state at @index. */
void batch_reply_at(struct rsm *r, const struct request *rq,
		    enum store_status status, uint64_t index, uint64_t hash);

/* Commit the batch. Its replies stay queued. */
int batch_commit(struct rsm *r);

/* Commit the batch, and then send the queued replies. */
int batch_flush(struct rsm *r);

/* Likewise, if the batch has become large. */
int batch_flush_if_full(struct rsm *r);

#endif /* STORE_SERVICE_BATCH_H */
