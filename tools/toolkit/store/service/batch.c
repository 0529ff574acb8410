// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The calls that a replica reads in one batch share a transaction, and their replies are queued
 * until it is committed: rule R1 of toolkit.rst.
 *
 * The sequencer replies to the client's query, and a follower sends a STORE_RESULT.
 */
#include <stdarg.h>
#include <stdio.h>
#include "client/digest.h"
#include "client/protocol.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "disk/stamp.h"
#include "port/invariant.h"
#include "port/port.h"
#include "port/wire.h"
#include "service/batch.h"
#include "service/lag.h"
#include "service/request.h"
#include "state/constants.h"
#include "state/ops.h"
#include "state/replica.h"

/* A batch ends early when its replies have this many bytes. */
#define REPLIES_MAX (256 << 10)
/* With STORE_BRIEF, only the sequencer sends a result that is larger. */
#define BRIEF_MAX 2048

/*
 * In rsm.replies, this precedes @len bytes of a message. That is the reply to @query, or
 * without one, a STORE_SINGLE or a STORE_RESULT.
 */
struct queued_reply {
	struct kit_addr to;
	uint32_t query;
	uint32_t len;
	bool to_poll;
};

/* Return the status to send in place of STORE_OK if @r->result is too large. */
static enum store_status result_status(const struct rsm *r,
				       const struct request *rq)
{
	bool brief = rq->flags & STORE_BRIEF;

	if (r->result.len > GSOCK_CALL_MAX)
		return STORE_TOO_BIG;
	if (rq->mode == STORE_STANDBY && r->result.len > STORE_STANDBY_MAX)
		return STORE_OFFERED;
	if (brief && r->result.len > BRIEF_MAX && !rq->query)
		return STORE_OMITTED;
	return STORE_OK;
}

/* Return the commit index if it is known to lie in the current term, or else 0. */
static uint64_t commit_index_in_term(const struct rsm *r)
{
	return disk_roster_is_durable(r->disk) ? r->disk->commit_index : 0;
}

void batch_reply_at(struct rsm *r, const struct request *rq,
		    enum store_status status, uint64_t index, uint64_t hash)
{
	struct queued_reply head = { .to = rq->from };
	int position = roster_find(&r->disk->roster, r->name);
	struct wbuf *b = &r->replies;
	size_t start = b->len;
	bool has_text;

	if (status == STORE_OK)
		status = result_status(r, rq);
	has_text = status == STORE_REFUSED || status == STORE_DENIED ||
		   status == STORE_NO_ROOM || status == STORE_WAIT;

	if (!rq->mode)
		head.query = rq->query;
	head.to_poll = rq->type == STORE_POLL;
	put_bytes(b, &head, sizeof(head));
	if (rq->mode) {
		put_num(b, STORE_SINGLE, 1);
		put_num(b, rq->query, 4);
	} else if (!rq->query) {
		put_num(b, STORE_RESULT, 1);
		put_num(b, rq->attempt, 8);
	}
	put_num(b, status, 1);
	put_num(b, position < 0 ? 0 : position, 1);
	put_num(b, roster_voters(&r->disk->roster), 1);
	put_num(b, rsm_store(r), 8);
	put_num(b, r->disk->term, 8);
	put_num(b, index, 8);
	put_num(b, commit_index_in_term(r), 8);
	put_num(b, hash, 8);
	put_text(b, r->name);
	if (status == STORE_OMITTED)
		put_num(b, store_digest(r->result.data, r->result.len), 8);
	if (status == STORE_OFFERED)
		put_num(b, r->result.len, 4);
	if (status == STORE_OK || status == STORE_REJECTED || has_text)
		put_bytes(b, r->result.data, r->result.len);
	if (b->failed)
		return;

	/* Now that the length is known, write the head again. */
	head.len = b->len - start - sizeof(head);
	memcpy(b->data + start, &head, sizeof(head));
}

void batch_reply(struct rsm *r, const struct request *rq,
		 enum store_status status, uint64_t index)
{
	batch_reply_at(r, rq, status, index, r->disk->hash);
}

void batch_explain(struct rsm *r, const struct request *rq,
		   enum store_status status, const char *fmt, ...)
{
	char text[REASON_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);

	r->result.len = 0;
	put_text(&r->result, text);
	batch_reply(r, rq, status, 0);
}

/* Return whether a reply at offset @at or later goes to @node. */
static bool queued_for(const struct rsm *r, size_t at, uint32_t node)
{
	struct queued_reply head;

	for (; at < r->replies.len; at += sizeof(head) + head.len) {
		memcpy(&head, r->replies.data + at, sizeof(head));
		if (head.to.node == node)
			return true;
	}
	return false;
}

/* Send the reply at offset @at, and return the offset of the next one. */
static size_t send_reply(struct rsm *r, size_t at)
{
	struct queued_reply head;
	const uint8_t *reply = r->replies.data + at + sizeof(head);
	struct kit_dest dest = { .to = &head.to, .order = GROUP_ORDER_FIFO };
	enum store_status status = reply[0];
	size_t next;

	/* A damaged replica only declines. */
	KIT_ASSERT(r->phase == DAMAGED || stamp_is_current(&r->storage));

	memcpy(&head, r->replies.data + at, sizeof(head));
	next = at + sizeof(head) + head.len;

	/* The replies to one node can share a packet. */
	dest.more = queued_for(r, next, head.to.node);
	dest.response = true;
	dest.reply.id = head.query;
	if (head.query && status >= STORE_WAIT)
		dest.reply.reason = GROUP_REASON_DECLINED;

	/* A client repeats its call if the reply cannot be sent. */
	kit_send(r->sock, &dest, reply, head.len);

	if (head.to_poll || kit_backlog(r->sock, &head.to))
		lag_probe_client(r, head.to);
	return next;
}

int batch_commit(struct rsm *r)
{
	uint64_t began_at = r->storage.batch_bytes ? kit_now(r->loop) : 0;
	int err = log_commit(&r->storage);

	/* An entry and its effects reach the disk together. */
	KIT_ASSERT(!r->call);

	if (began_at)
		lag_note_commit(r, kit_now(r->loop) - began_at);
	return err;
}

int batch_flush(struct rsm *r)
{
	size_t at = 0;
	int err;

	/*
	 * Commit, then reply. A reply tells the client that its call is on this
	 * disk, and will survive a power failure (R1).
	 */
	err = batch_commit(r);
	if (!err && (r->replies.failed || r->result.failed))
		err = rsm_nomem(r);

	if (!err) {
		while (at < r->replies.len)
			at = send_reply(r, at);
	}
	r->replies.len = 0;
	return err;
}

int batch_flush_if_full(struct rsm *r)
{
	/* The log and the state each have the bytes, and both pass through the WAL. */
	bool fills_wal = 2 * r->storage.batch_bytes >
			 r->storage.volume.wal_limit;

	if (r->replies.len > REPLIES_MAX || fills_wal)
		return batch_flush(r);
	return 0;
}
