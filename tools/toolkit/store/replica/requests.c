// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The requests that clients send to this replica. Each is parsed and checked for its sender's
 * rights, and then goes one of three ways: a call for a majority to the sequencer, a stale read
 * or a poll to the state machine, and a request of the operator to admin.c.
 */
#include "client/protocol.h"
#include "consensus/locate.h"
#include "consensus/sequencer.h"
#include "port/port.h"
#include "port/wire.h"
#include "replica/admin.h"
#include "replica/requests.h"
#include "service/batch.h"
#include "service/calls.h"
#include "service/polls.h"
#include "service/readers.h"
#include "service/request.h"
#include "service/status.h"
#include "service/version.h"
#include "state/ops.h"
#include "state/replica.h"
#include "state/service.h"
#include "state/view.h"

#define MALFORMED "the request is malformed"

/* Sending may take longer than serving, so it must not all be left to the end of a turn. */
#define UNSENT_BYTES_MAX 4096

/* Return whether the replica's phase permits @rq, which goes to no sequencer. */
static bool can_execute(const struct rsm *r, const struct request *rq)
{
	/* The others may be about to name an open term that is far ahead of this disk. */
	if (rsm_is_joining(r))
		return false;

	switch (rq->type) {
	case STORE_STALE:
		return (r->phase == CLOSED || r->phase == SERVING) &&
		       r->disk->term;
	case STORE_POLL:
		return r->phase == SERVING;
	default:
		return true;
	}
}

/* Return whether @rq has an unknown type or flag, although the store has its version. */
static bool is_unknown(const struct rsm *r, const struct request *rq)
{
	/* A newer client may use what is unknown here, and must be told so. */
	if (rq->version.format > r->disk->version.format)
		return false;
	return rq->type < STORE_WRITE || rq->type > STORE_ADMIN ||
	       rq->flags & ~STORE_FLAGS;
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
	return calls_query(r, rq);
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

static int execute(struct rsm *r, const struct request *rq)
{
	int err = 0;

	if (rq->type != STORE_ADMIN)
		return calls_run(r, rq);

	r->result.len = 0;
	if (calls_check_version(r, rq))
		err = admin_request(r, rq);
	if (err)
		return err;
	return batch_flush_if_full(r);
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
		batch_explain(r, rq, STORE_DENIED, "%s", denied);
		return batch_flush_if_full(r);
	}

	if (rq->reader)
		err = try_out_read(r, rq);
	else if (rq->type != STORE_POLL)
		readers_note_contention(r);
	if (err)
		return err;

	if (request_needs_majority(rq))
		return sequencer_take_call(r, rq, rbuf_of(msg->data, msg->len));
	if (can_execute(r, rq))
		return execute(r, rq);

	status_decline(r, rq);
	return batch_flush_if_full(r);
}

static int receive_query(struct rsm *r, const struct kit_msg *msg)
{
	struct request rq = { .from = msg->from, .query = msg->query };
	struct rbuf message = rbuf_of(msg->data, msg->len);

	if (!request_parse(&rq, message) || is_unknown(r, &rq)) {
		batch_explain(r, &rq, STORE_REFUSED, MALFORMED);
		return batch_flush_if_full(r);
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
		batch_reply(r, rq, STORE_OK, r->disk->index);
	else
		status_decline(r, rq);
	return batch_flush_if_full(r);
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

	if (!request_parse(&rq, b) || is_unknown(r, &rq) ||
	    !store_is_single(rq.type, rq.data)) {
		batch_explain(r, &rq, STORE_REFUSED, MALFORMED);
		return batch_flush_if_full(r);
	}

	return admit(r, &rq, msg);
}

bool requests_is_as_reader(const struct kit_msg *msg)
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
	return request_parse(&rq, b) && rq.flags & STORE_AS_READER;
}

int requests_receive(struct rsm *r, const struct kit_msg *msg)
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

/* ---- the turns of the readers ---- */

/* Serve one request or one poll. The two alternate, so that neither starves. */
static int serve_next(struct rsm *r)
{
	struct readers *readers = &r->readers;
	struct queued_request *request;
	int err;

	readers->poll_is_next = !readers->poll_is_next;
	if (readers->poll_is_next)
		return polls_try_next(r, &readers->polls);

	request = readers_dequeue(readers);
	if (!request)
		return 0;
	err = requests_receive(r, &request->msg);
	free(request);
	return err;
}

int requests_serve_readers(struct rsm *r)
{
	int err = 0;

	while (!err && readers_turn_goes_on(r)) {
		err = serve_next(r);
		if (!err && r->replies.len > UNSENT_BYTES_MAX)
			err = batch_flush(r);
	}
	return err;
}
