// SPDX-License-Identifier: LGPL-2.1-or-later
/* Executing the requests of clients: rules R1 and R7 of toolkit.rst, and long polls. */
#include <stdarg.h>
#include <stdio.h>
#include "replica/replica.h"

/* A batch ends early when its replies have this many bytes. */
#define REPLIES_MAX (256 << 10)
/* With STORE_BRIEF, only the senior replica sends a result that is larger. */
#define BRIEF_MAX 2048
/* A held poll counts as its request plus POLL_COST bytes against two limits. */
#define POLL_COST 4096
#define POLL_BYTES_MAX (32 << 20)
#define POLL_CLIENT_BYTES_MAX (2 << 20)

/* In rsm.replies, this precedes @len bytes of a reply. */
struct queued {
	struct kit_addr to;
	uint32_t query;
	uint32_t len;
};

/* A poll that waits for a result. @request.data points to @data. */
struct poll {
	LIST_ENTRY(poll) link;
	struct request request;
	unsigned int ticks;
	uint64_t memo[RSM_MEMO_WORDS];
	uint8_t data[];
};

/* ---- replies ---- */

void calls_reply(struct rsm *r, const struct request *rq,
		 enum store_status status, uint64_t index)
{
	int position = roster_find(&r->disk.roster, r->name);
	struct queued head = { rq->from, rq->query };
	struct wbuf *b = &r->replies;
	size_t len = r->result.len, start = b->len;

	if (len > GSOCK_CALL_MAX && status == STORE_OK)
		status = STORE_TOO_BIG;
	if (status == STORE_OK && rq->flags & STORE_BRIEF && len > BRIEF_MAX &&
	    !rsm_senior(r))
		status = STORE_OMITTED;
	put_bytes(b, &head, sizeof(head));
	put_num(b, status, 1);
	put_num(b, position < 0 ? 0 : position, 1);
	put_num(b, roster_voters(&r->disk.roster), 1);
	put_num(b, r->disk.id, 8);
	put_num(b, r->disk.term, 8);
	put_num(b, index, 8);
	put_num(b, r->disk.durable, 8);
	if (status == STORE_OK || status == STORE_REFUSED ||
	    status == STORE_WAIT)
		put_bytes(b, r->result.data, len);
	head.len = b->len - start - sizeof(head);
	if (!b->failed)
		memcpy(b->data + start, &head, sizeof(head));
}

void calls_explain(struct rsm *r, const struct request *rq,
		   enum store_status status, const char *fmt, ...)
{
	char text[WHY_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	r->result.len = 0;
	put_text(&r->result, text);
	calls_reply(r, rq, status, 0);
}

/* Return whether a reply at offset @at or later goes to @node. */
static bool queued_for(const struct rsm *r, size_t at, uint32_t node)
{
	struct queued head;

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
	struct queued head;
	const uint8_t *reply = r->replies.data + at + sizeof(head);
	struct kit_dest dest = { .to = &head.to, .order = GROUP_ORDER_FIFO };

	memcpy(&head, r->replies.data + at, sizeof(head));
	at += sizeof(head) + head.len;
	dest.more = queued_for(r, at, head.to.node);
	dest.reply.id = head.query;
	dest.reply.reason = *reply >= STORE_WAIT ? GROUP_REASON_DECLINED : 0;
	/* A client repeats its call if the reply cannot be sent. */
	kit_send(r->sock, &dest, reply, head.len);
	return at;
}

int calls_flush(struct rsm *r)
{
	size_t at = 0;
	/* R1 */
	int err = log_commit(r);

	if (r->replies.failed || r->result.failed)
		err = err ?: rsm_nomem(r);
	while (at < r->replies.len && !err)
		at = send_reply(r, at);
	r->replies.len = 0;
	return err;
}

static int limit_replies(struct rsm *r)
{
	return r->replies.len > REPLIES_MAX ? calls_flush(r) : 0;
}

static void decline(struct rsm *r, const struct request *rq)
{
	char why[WHY_MAX];

	admin_why(r, why);
	calls_explain(r, rq, STORE_WAIT, "%s", why);
}

/* ---- polls ---- */

static void drop_poll(struct rsm *r, struct poll *poll)
{
	r->poll_bytes -= POLL_COST + poll->request.data.len;
	LIST_REMOVE(poll, link);
	free(poll);
}

static int try_poll(struct rsm *r, struct poll *poll)
{
	int ret, err;

	r->result.len = 0;
	ret = r->ops->poll(r->arg, poll->request.data, poll->memo, &r->result);
	err = log_callback(r, ret);
	if (err || !ret)
		return err;
	calls_reply(r, &poll->request, STORE_OK, r->disk.durable);
	drop_poll(r, poll);
	return limit_replies(r);
}

int calls_poll(struct rsm *r)
{
	struct poll *poll, *next;
	int err = 0;

	for (poll = LIST_FIRST(&r->polls); poll && !err; poll = next) {
		next = LIST_NEXT(poll, link);
		err = try_poll(r, poll);
	}
	return err;
}

void calls_expire(struct rsm *r, bool all)
{
	struct poll *poll, *next;

	for (poll = LIST_FIRST(&r->polls); poll; poll = next) {
		next = LIST_NEXT(poll, link);
		if (!all && poll->ticks++ < STORE_ATTEMPT_MS / TICK_MS)
			continue;
		decline(r, &poll->request);
		drop_poll(r, poll);
	}
}

static int hold_poll(struct rsm *r, const struct request *rq)
{
	size_t cost = POLL_COST + rq->data.len, own = cost;
	struct poll *poll;

	LIST_FOREACH(poll, &r->polls, link)
		if (kit_addr_equal(poll->request.from, rq->from))
			own += POLL_COST + poll->request.data.len;
	if (r->ops->poll && own <= POLL_CLIENT_BYTES_MAX &&
	    r->poll_bytes + cost <= POLL_BYTES_MAX)
		poll = malloc(sizeof(*poll) + rq->data.len);
	if (!poll) {
		calls_explain(r, rq, STORE_WAIT, "%s has too many watchers",
			      r->name);
		return 0;
	}
	*poll = (struct poll){ .request = *rq };
	poll->request.data.data =
		memcpy(poll->data, rq->data.data, rq->data.len);
	LIST_INSERT_HEAD(&r->polls, poll, link);
	r->poll_bytes += cost;
	r->must_ack |= !r->eager;
	r->polled = r->eager = SILENT_TICKS;
	return try_poll(r, poll);
}

/* ---- calls ---- */

/* Reply to a call that needs a majority. */
static void vote(struct rsm *r, const struct request *rq,
		 enum store_status status, uint64_t index)
{
	/* R6: a new store counts once all its founders have a term. */
	if (!r->saved_durable || !rsm_votes(r))
		status = STORE_UNCOUNTED;
	calls_reply(r, rq, status, index);
}

/* R7: the log is the record of the calls that were executed. */
static int write_call(struct rsm *r, const struct request *rq,
		      const struct entry *entry, uint64_t since)
{
	sqlite3_stmt *find = r->sql[SQL_FIND];
	struct rbuf result;
	int ret = 0;

	if (rq->flags & STORE_RETRY)
		ret = db_step(&r->db, find, "nnn", since, entry->client,
			      entry->seq);
	if (ret > 0) {
		result = db_blob(find, 1);
		put_bytes(&r->result, result.data, result.len);
		vote(r, rq, STORE_OK, sqlite3_column_int64(find, 0));
		sqlite3_reset(find);
		return result.failed ? rsm_nomem(r) : 0;
	}
	if (!ret && rq->flags & STORE_RETRY && since < r->first - 1) {
		vote(r, rq, STORE_EXPIRED, 0);
		return 0;
	}
	ret = ret ?: log_begin(r) ?: log_append(r, entry);
	vote(r, rq, STORE_OK, r->disk.index);
	return ret;
}

static int read_call(struct rsm *r, const struct request *rq, unsigned int type)
{
	/* One transaction for the batch is cheaper than one for each statement. */
	int err = log_begin(r);

	if (!err && type != STORE_PING)
		err = log_callback(r,
				   r->ops->query(r->arg, rq->data, &r->result));
	if (type == STORE_STALE)
		calls_reply(r, rq, STORE_OK, r->disk.index);
	else
		vote(r, rq, STORE_OK, r->disk.index);
	return err;
}

static bool can_execute(const struct rsm *r, unsigned int type, bool safe)
{
	if (type == STORE_STALE || type == STORE_ADMIN)
		return r->phase != JOINING &&
		       (r->disk.term || type == STORE_ADMIN);
	/* R1: in another order, the logs of one term could differ. */
	return r->phase == SERVING && (safe || type == STORE_POLL);
}

int calls_receive(struct rsm *r, const struct kit_msg *msg, unsigned int type,
		  struct rbuf b)
{
	struct request rq = { msg->from, msg->query, get_num(&b, 1) };
	struct entry entry = { r->disk.term, ENTRY_CALL };
	uint64_t store, since;
	int err = 0;

	entry.client = get_num(&b, 8);
	entry.seq = get_num(&b, 8);
	store = get_num(&b, 8);
	since = get_num(&b, 8);
	entry.data = rq.data = b;
	r->result.len = 0;
	/* A reply to anycast has no second source for its result. */
	if (type > STORE_PING)
		rq.flags &= ~STORE_BRIEF;
	if (b.failed || b.len > GSOCK_CALL_MAX || !type || type > STORE_ADMIN) {
		calls_explain(r, &rq, STORE_REFUSED,
			      "the request is malformed");
	} else if (!can_execute(r, type, msg->safe)) {
		decline(r, &rq);
	} else if (type == STORE_WRITE) {
		err = write_call(r, &rq, &entry,
				 store == r->disk.id ? since : 0);
	} else if (type == STORE_POLL) {
		err = hold_poll(r, &rq);
	} else if (type == STORE_ADMIN) {
		err = admin_request(r, &rq);
	} else {
		err = read_call(r, &rq, type);
	}
	return err ?: limit_replies(r);
}
