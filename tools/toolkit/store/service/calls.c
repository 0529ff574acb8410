// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Executing the requests of clients: calls and long polls. The calls that a replica reads
 * in one batch share a transaction, and their replies are queued until it is committed.
 *
 * The sequencer orders the calls, all replicas execute them, and the client counts the
 * replies of the voters. STORE_UNCOUNTED is the reply of a replica that has executed the
 * call but must not be counted. The sequencer replies to the client's query, and a
 * follower sends a STORE_RESULT.
 *
 * A poll is tried again whenever more entries are durable.
 */
#include <stdarg.h>
#include <stdio.h>
#include "client/client.h"
#include "client/digest.h"
#include "client/origin.h"
#include "client/protocol.h"
#include "consensus/locate.h"
#include "consensus/sequencer.h"
#include "db/db.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "port/port.h"
#include "port/wire.h"
#include "replica/admin.h"
#include "replica/constants.h"
#include "replica/peer.h"
#include "replica/replica.h"
#include "replica/rsm.h"
#include "service/apply.h"
#include "service/calls.h"
#include "service/lag.h"
#include "service/machine.h"
#include "service/origin.h"
#include "service/readers.h"
#include "service/space.h"
#include "service/status.h"
#include "service/version.h"
#include "state/view.h"

/* A batch ends early when its replies have this many bytes. */
#define REPLIES_MAX (256 << 10)
/* With STORE_BRIEF, only the sequencer sends a result that is larger. */
#define BRIEF_MAX 2048
/* A held poll counts as its request plus POLL_COST bytes against two limits. */
#define POLL_COST 4096
#define POLL_BYTES_MAX (32 << 20)
#define POLL_CLIENT_BYTES_MAX (2 << 20)

#define MALFORMED "the request is malformed"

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

/* A poll that waits for a result. @request.data points to @data. */
struct poll {
	LIST_ENTRY(poll) link;
	struct request request;
	unsigned int ticks;
	uint64_t memo[RSM_MEMO_WORDS];
	uint8_t data[];
};

/* ---- replies ---- */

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
	return disk_roster_is_durable(&r->disk) ? r->disk.commit_index : 0;
}

/* Like calls_reply(), with the @hash of the state at @index. */
static void queue_reply(struct rsm *r, const struct request *rq,
			enum store_status status, uint64_t index, uint64_t hash)
{
	struct queued_reply head = { .to = rq->from };
	int position = roster_find(&r->disk.roster, r->name);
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
	put_num(b, roster_voters(&r->disk.roster), 1);
	put_num(b, rsm_store(r), 8);
	put_num(b, r->disk.term, 8);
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

void calls_reply(struct rsm *r, const struct request *rq,
		 enum store_status status, uint64_t index)
{
	queue_reply(r, rq, status, index, r->disk.hash);
}

void calls_explain(struct rsm *r, const struct request *rq,
		   enum store_status status, const char *fmt, ...)
{
	char text[REASON_MAX];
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

int calls_commit(struct rsm *r)
{
	uint64_t began_at = r->batch_bytes ? kit_now(r->loop) : 0;
	int err = log_commit(r);

	if (began_at)
		lag_note_commit(r, kit_now(r->loop) - began_at);
	return err;
}

int calls_flush(struct rsm *r)
{
	size_t at = 0;
	int err;

	/*
	 * Commit, then reply. A reply tells the client that its call is on this
	 * disk, and will survive a power failure (R1).
	 */
	err = calls_commit(r);
	if (!err && (r->replies.failed || r->result.failed))
		err = rsm_nomem(r);

	if (!err) {
		while (at < r->replies.len)
			at = send_reply(r, at);
	}
	r->replies.len = 0;
	return err;
}

int calls_flush_if_full(struct rsm *r)
{
	/* The log and the state each have the bytes, and both pass through the WAL. */
	bool fills_wal = 2 * r->batch_bytes > r->volume.wal_limit;

	if (r->replies.len > REPLIES_MAX || fills_wal)
		return calls_flush(r);
	return 0;
}

/* ---- polls ---- */

static size_t poll_cost(const struct request *rq)
{
	return POLL_COST + rq->data.len;
}

static struct poll_list *polls_of(struct rsm *r, const struct request *rq)
{
	return rq->reader ? &r->readers.polls : &r->polls;
}

/* Make @list->next skip its poll, and at the end, begin the next pass if one is due. */
static void advance_pass(struct poll_list *list)
{
	list->next = LIST_NEXT(list->next, link);
	if (list->next || !list->again)
		return;

	list->next = LIST_FIRST(&list->head);
	list->again = false;
}

static void drop_poll(struct rsm *r, struct poll *poll)
{
	struct poll_list *list = polls_of(r, &poll->request);

	/* The next pass may begin with the same poll. */
	while (list->next == poll)
		advance_pass(list);

	r->poll_bytes -= poll_cost(&poll->request);
	LIST_REMOVE(poll, link);
	free(poll);
}

/* If the state machine has a result for @poll, reply and drop it. */
static int try_poll(struct rsm *r, struct poll *poll)
{
	int ready, err;

	r->result.len = 0;
	r->readers.executing = poll->request.reader;
	ready = r->ops->poll(r->arg, poll->request.data, poll->memo,
			     &r->result);
	r->readers.executing = false;
	err = machine_check(r, ready);
	if (err)
		return err;
	if (!ready)
		return 0;

	calls_reply(r, &poll->request, STORE_OK, r->disk.commit_index);
	drop_poll(r, poll);
	return calls_flush_if_full(r);
}

int calls_try_next_poll(struct rsm *r, struct poll_list *list)
{
	struct poll *poll = list->next;

	if (!poll)
		return 0;

	advance_pass(list);
	return try_poll(r, poll);
}

/* Have each poll of @list tried once more. A pass that is under way goes on first. */
static void request_pass(struct poll_list *list)
{
	if (list->next)
		list->again = true;
	else
		list->next = LIST_FIRST(&list->head);
}

int calls_poll(struct rsm *r)
{
	int err = 0;

	request_pass(&r->readers.polls);
	readers_schedule(r);

	request_pass(&r->polls);
	while (!err && r->polls.next)
		err = calls_try_next_poll(r, &r->polls);
	return err;
}

static void expire_polls(struct rsm *r, struct poll_list *list, bool all)
{
	struct poll *poll, *next;

	for (poll = LIST_FIRST(&list->head); poll; poll = next) {
		next = LIST_NEXT(poll, link);

		/* Hold a poll until its client is due to repeat it. */
		if (!all && poll->ticks < STORE_ATTEMPT_MS / TICK_MS) {
			poll->ticks++;
			continue;
		}

		status_decline(r, &poll->request);
		drop_poll(r, poll);
	}
}

void calls_expire(struct rsm *r, bool all)
{
	expire_polls(r, &r->polls, all);
	expire_polls(r, &r->readers.polls, all);
}

/*
 * Return whether the limits admit the poll @rq. A client cannot withdraw a poll, and sends
 * another whenever its watches change. So beyond a number of polls, or its share of the
 * memory, its oldest ones go.
 */
static bool make_room_for_poll(struct rsm *r, const struct request *rq)
{
	size_t client_bytes = poll_cost(rq), count = 1;
	struct poll *poll, *next;

	for (poll = LIST_FIRST(&polls_of(r, rq)->head); poll; poll = next) {
		next = LIST_NEXT(poll, link);
		if (!kit_addr_equal(poll->request.from, rq->from))
			continue;

		/* A repeated poll replaces the earlier one, so that its result is sent once. */
		if (poll->request.seq == rq->seq) {
			drop_poll(r, poll);
			continue;
		}

		count++;
		client_bytes += poll_cost(&poll->request);
		if (count > 2 * KIT_POLLS_MAX ||
		    client_bytes > POLL_CLIENT_BYTES_MAX) {
			status_decline(r, &poll->request);
			drop_poll(r, poll);
		}
	}
	return r->poll_bytes + poll_cost(rq) <=
	       share_of_role(POLL_BYTES_MAX, rq->reader, rq->owner);
}

static int hold_poll(struct rsm *r, const struct request *rq)
{
	struct poll *poll = NULL;
	int err;

	if (r->ops->poll && make_room_for_poll(r, rq))
		poll = malloc(sizeof(*poll) + rq->data.len);
	if (!poll) {
		calls_explain(r, rq, STORE_WAIT, "%s has too many watchers",
			      r->name);
		return 0;
	}

	/* The poll outlives the message, so it needs a copy of the request. */
	*poll = (struct poll){ .request = *rq };
	memcpy(poll->data, rq->data.data, rq->data.len);
	poll->request.data.data = poll->data;
	LIST_INSERT_HEAD(&polls_of(r, rq)->head, poll, link);
	r->poll_bytes += poll_cost(rq);

	/*
	 * A poll waits for the commit index, which grows with the ACKs of all
	 * replicas. Ask them, by an ACK, not to delay theirs (R9).
	 */
	if (!r->poll_ticks)
		r->must_ack = true;
	r->poll_ticks = SILENT_TICKS;

	/* A result need not wait for the commit of the calls that follow. */
	err = try_poll(r, poll);
	if (err || r->batch)
		return err;
	return calls_flush(r);
}

/* ---- calls ---- */

/* Reply to a call whose client needs the replies of a majority of the voters (R2). */
static void reply_as_voter(struct rsm *r, const struct request *rq,
			   enum store_status status, uint64_t index,
			   uint64_t hash)
{
	/* Until all founders have a term, the store could be created again (R6). */
	bool established = r->saved_commit_index != 0;

	/* The client counts the replies of the voters, and waits for the sequencer's. */
	if (!rsm_votes(r) && !rq->query)
		return;

	if (!established || !rsm_votes(r))
		status = STORE_UNCOUNTED;
	queue_reply(r, rq, status, index, hash);
}

/* Reply with @r->rejection. Like a result, it counts only if a majority returns it (SP3). */
static void reply_rejected(struct rsm *r, const struct request *rq,
			   bool as_voter)
{
	r->result.len = 0;
	put_num(&r->result, r->rejection.reason, 1);
	put_num(&r->result, r->rejection.number, 8);

	if (as_voter)
		reply_as_voter(r, rq, STORE_REJECTED, r->disk.index,
			       r->disk.hash);
	else
		calls_reply(r, rq, STORE_REJECTED, r->disk.index);
}

/* Reply with the result of the earlier attempt of @rq that was executed. */
static int reply_from_log(struct rsm *r, const struct request *rq)
{
	sqlite3_stmt *row = r->sql[SQL_FIND];
	struct rbuf result;
	int found;

	found = db_step(&r->db, row, "nnn", rq->since + 1, rq->client, rq->seq);
	if (found < 0)
		return found;

	/* A compaction has followed the sequencer's search. */
	if (!found) {
		r->rejection = (struct rejection){ STORE_EXPIRED };
		reply_rejected(r, rq, true);
		return 0;
	}

	result = db_blob(row, 1);
	put_bytes(&r->result, result.data, result.len);
	reply_as_voter(r, rq, STORE_OK, sqlite3_column_int64(row, 0),
		       sqlite3_column_int64(row, 2));
	sqlite3_reset(row);
	return result.failed ? rsm_nomem(r) : 0;
}

/* Log a write that the sequencer has numbered, whatever its outcome, and reply. */
static int write_call(struct rsm *r, const struct request *rq)
{
	const struct entry entry = {
		.term = r->disk.term,
		.kind = ENTRY_CALL,
		.client = rq->client,
		.seq = rq->seq,
		.search_from = rq->flags & STORE_RETRY ? rq->since + 1 : 0,
		.version = store_version_number(rq->version),
		.oversized = rq->oversized,
		.data = rq->data,
	};
	int err;

	err = space_make_room(r, &entry);
	if (err)
		return err;
	err = log_begin(r);
	if (err)
		return err;
	err = apply_entry(r, &entry);
	if (err)
		return err;

	if (r->rejection.reason == STORE_DUPLICATE)
		return reply_from_log(r, rq);
	if (r->rejection.reason)
		reply_rejected(r, rq, true);
	else
		reply_as_voter(r, rq, STORE_OK, r->disk.index, r->disk.hash);
	return 0;
}

/* Set @r->result to that of a STORE_READ, a STORE_STALE, or a STORE_PING, which has none. */
static int run_query(struct rsm *r, const struct request *rq)
{
	int err;

	/* One transaction for the batch is cheaper than one for each statement. */
	err = log_begin(r);
	if (err || rq->type == STORE_PING)
		return err;

	r->readers.executing = rq->reader;
	err = r->ops->query(r->arg, rq->data, &r->result);
	r->readers.executing = false;
	return machine_check(r, err);
}

static int read_call(struct rsm *r, const struct request *rq)
{
	int err = run_query(r, rq);

	if (err)
		return err;

	/* Any one replica can serve a stale read, even a spare. */
	if (rq->type == STORE_STALE)
		calls_reply(r, rq, STORE_OK, r->disk.index);
	else
		reply_as_voter(r, rq, STORE_OK, r->disk.index, r->disk.hash);
	return 0;
}

/* Return whether the replica's phase permits @rq, which goes to no sequencer. */
static bool can_execute(const struct rsm *r, const struct request *rq)
{
	/* The others may be about to name an open term that is far ahead of this disk. */
	if (rsm_is_joining(r))
		return false;

	switch (rq->type) {
	case STORE_STALE:
		return (r->phase == CLOSED || r->phase == SERVING) &&
		       r->disk.term;
	case STORE_POLL:
		return r->phase == SERVING;
	default:
		return true;
	}
}

/*
 * Compare the position that the client has seen with this log. Return 1 after declining
 * @rq, 0 if it may be executed, or an error. For a ping, a difference is the result.
 */
static int check_position(struct rsm *r, const struct request *rq)
{
	bool may_lag = rq->type == STORE_POLL || rq->type == STORE_WRITE;
	struct store_position seen = rq->seen;
	bool includes;
	int err;

	/* Only a write must name its store, so that no other store repeats it (N2). */
	if (!seen.store && rq->type != STORE_WRITE)
		return 0;

	/* A term is never rolled back, so this replica merely lags behind a majority. */
	if (may_lag && seen.term == r->stream.term)
		seen.index = 0;

	err = origin_includes(r, &seen, &includes);
	if (err || includes)
		return err;

	if (rq->type == STORE_PING) {
		put_num(&r->result, true, 1);
		return 0;
	}
	calls_reply(r, rq, STORE_CHANGED, 0);
	return 1;
}

/* Decline @rq because the store is on hold (N4). */
static void hold_back(struct rsm *r, const struct request *rq)
{
	/*
	 * A client that probes knows that its write was not executed, so the write
	 * need not end with an unknown outcome when the store gets its new id.
	 */
	if (rq->type == STORE_WRITE && !(rq->flags & STORE_OPERATOR))
		calls_reply(r, rq, STORE_CHANGED, 0);
	else
		status_decline(r, rq);
}

int calls_check_origin(struct rsm *r, const struct request *rq)
{
	if (origin_holds_back(r, rq, rq->type, rq->client)) {
		hold_back(r, rq);
		return 1;
	}
	return check_position(r, rq);
}

/* Return whether @rq is complete only with the replies of a majority. */
static bool needs_majority(const struct request *rq)
{
	return rq->type >= STORE_WRITE && rq->type <= STORE_PING;
}

static int dispatch(struct rsm *r, const struct request *rq)
{
	int declined;

	if (rq->lookup)
		return reply_from_log(r, rq);
	if (rq->type == STORE_WRITE)
		return write_call(r, rq);

	if (!version_admits(r, rq->type, rq->version)) {
		reply_rejected(r, rq, needs_majority(rq));
		return 0;
	}

	if (rq->type == STORE_ADMIN)
		return admin_request(r, rq);

	declined = calls_check_origin(r, rq);
	if (declined)
		return declined < 0 ? declined : 0;

	if (rq->type == STORE_POLL)
		return hold_poll(r, rq);
	return read_call(r, rq);
}

static int execute(struct rsm *r, const struct request *rq)
{
	int err;

	r->result.len = 0;
	err = dispatch(r, rq);
	if (err)
		return err;
	return calls_flush_if_full(r);
}

/* Fill in @rq, apart from its sender. Return false if @b is truncated or too long. */
static bool parse_request(struct request *rq, struct rbuf b)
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
	if (!needs_majority(rq))
		rq->flags &= ~STORE_BRIEF;
	return !b.failed && b.len <= GSOCK_CALL_MAX;
}

/* Return whether @rq has an unknown type or flag, although the store has its version. */
static bool is_unknown(const struct rsm *r, const struct request *rq)
{
	/* A newer client may use what is unknown here, and must be told so. */
	if (rq->version.format > r->disk.version.format)
		return false;
	return rq->type < STORE_WRITE || rq->type > STORE_ADMIN ||
	       rq->flags & ~STORE_FLAGS;
}

int calls_execute(struct rsm *r, uint32_t query, struct rbuf body)
{
	struct request rq = { .query = query };
	unsigned int flags;
	uint64_t began_us;
	int err;

	rq.from = store_get_addr(&body);
	flags = get_num(&body, 1);
	rq.reader = flags & CALL_FROM_READER;
	rq.oversized = flags & CALL_OVERSIZED;
	rq.lookup = flags & CALL_LOOKUP;

	/* The sequencer numbers no such record, and none may be skipped. */
	if (!parse_request(&rq, body) || !needs_majority(&rq))
		return REJOIN;

	if (!rq.reader) {
		readers_note_contention(r);
		return execute(r, &rq);
	}

	began_us = kit_now_us(r->loop);
	err = execute(r, &rq);
	readers_charge_time(r, began_us);
	return err;
}

/*
 * Once a read is in the stream, all replicas execute it ahead of the next write. So the
 * sequencer first executes that of a reader on trial, which uses up the readers' turn (D6).
 */
static int try_out_read(struct rsm *r, const struct request *rq)
{
	if (rq->type != STORE_READ || !r->sequencer.active)
		return 0;

	if (!version_admits(r, rq->type, rq->version))
		return 0;

	r->result.len = 0;
	return run_query(r, rq);
}

/* Return why the sender of @msg may not make the request @rq, or NULL if it may. */
static const char *denial(const struct rsm *r, const struct request *rq,
			  const struct kit_msg *msg)
{
	struct rbuf data = rq->data;

	if (msg->owner)
		return NULL;

	if (rq->type == STORE_ADMIN && get_num(&data, 1) != STORE_STATUS)
		return "only root and the store's owner may change its "
		       "replicas; an access rule must give the role 'owner'";
	if (rq->type == STORE_WRITE && msg->reader)
		return "this user may only read the store";
	if (rq->flags & STORE_OPERATOR && rsm_on_hold(r))
		return "only root and the store's owner may use a store that "
		       "is on hold; an access rule must give the role 'owner'";
	return NULL;
}

/* Deny, sequence, execute or decline @rq, which a client has sent as @msg. */
static int admit(struct rsm *r, struct request *rq, const struct kit_msg *msg)
{
	const char *denied;
	int err = 0;

	rq->reader = msg->reader;
	rq->owner = msg->owner;

	/* Followers execute only what the sequencer has let pass here. */
	denied = denial(r, rq, msg);
	if (denied) {
		calls_explain(r, rq, STORE_DENIED, "%s", denied);
		return calls_flush_if_full(r);
	}

	if (rq->reader)
		err = try_out_read(r, rq);
	else if (rq->type != STORE_POLL)
		readers_note_contention(r);
	if (err)
		return err;

	if (needs_majority(rq))
		return sequencer_take_call(r, rq, rbuf_of(msg->data, msg->len));
	if (can_execute(r, rq))
		return execute(r, rq);

	status_decline(r, rq);
	return calls_flush_if_full(r);
}

static int receive_query(struct rsm *r, const struct kit_msg *msg)
{
	struct request rq = { .from = msg->from, .query = msg->query };
	struct rbuf message = rbuf_of(msg->data, msg->len);

	if (!parse_request(&rq, message) || is_unknown(r, &rq)) {
		calls_explain(r, &rq, STORE_REFUSED, MALFORMED);
		return calls_flush_if_full(r);
	}

	return admit(r, &rq, msg);
}

/* Reply to a STORE_SURVEY or a STORE_SAMPLE, which is declined like a stale read. */
static int reply_to_survey(struct rsm *r, struct request *rq)
{
	static const uint8_t zeros[STORE_SAMPLE_BYTES];

	r->result.len = 0;
	if (rq->mode == STORE_SAMPLE)
		put_bytes(&r->result, zeros, sizeof(zeros));

	rq->type = STORE_STALE;
	if (can_execute(r, rq))
		calls_reply(r, rq, STORE_OK, r->disk.index);
	else
		status_decline(r, rq);
	return calls_flush_if_full(r);
}

/* Execute or decline a STORE_SINGLE. @b is what follows its first byte. */
static int receive_single(struct rsm *r, const struct kit_msg *msg,
			  struct rbuf b)
{
	struct request rq = { .from = msg->from };

	rq.query = get_num(&b, 4);
	rq.mode = get_num(&b, 1);
	if (rq.mode == STORE_SURVEY || rq.mode == STORE_SAMPLE)
		return reply_to_survey(r, &rq);
	if (rq.mode != STORE_SOURCE && rq.mode != STORE_STANDBY)
		return 0;

	if (!parse_request(&rq, b) || is_unknown(r, &rq) ||
	    !store_is_single(rq.type, rq.data)) {
		calls_explain(r, &rq, STORE_REFUSED, MALFORMED);
		return calls_flush_if_full(r);
	}

	return admit(r, &rq, msg);
}

bool calls_is_as_reader(const struct kit_msg *msg)
{
	/* A STORE_SINGLE has its type, an id and a mode before the request. */
	const size_t single_head = 1 + 4 + 1;
	struct rbuf b = rbuf_of(msg->data, msg->len);
	struct request rq;

	if (!msg->query) {
		struct rbuf head = get_bytes(&b, single_head);

		if (get_num(&head, 1) != STORE_SINGLE)
			return false;
	}
	return parse_request(&rq, b) && rq.flags & STORE_AS_READER;
}

int calls_receive(struct rsm *r, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	unsigned int type = get_num(&b, 1);

	if (msg->query)
		return receive_query(r, msg);
	if (type == STORE_SINGLE)
		return receive_single(r, msg, b);

	locate_take_request(r, msg, b);
	return 0;
}
