// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A member of a typed channel: its socket, its sessions, and the public
 * functions.
 *
 * Members multicast numbered best-effort messages, and run a flow program, the
 * channel's type, on sets of these numbers. Its inputs and outputs are the
 * ports (type.c). The outputs say which messages to fetch, deliver and drop,
 * that is, free. They are computed in rounds, each of which combines the inputs
 * of all members into one result.
 *
 * The type's sets only grow, and a joiner has none of their elements. So the
 * type runs in sessions, each of which starts from empty sets and gains no
 * member. A joiner takes part in the rounds, but sends and receives only from
 * the next session on. A member accepts each sender's messages in order, and is
 * idle when the type has dropped all that it has accepted or sent. The rules
 * CH1 to CH10 are in experimental.rst.
 */
#include <inttypes.h>
#include <stdio.h>
#include "channel/channel.h"
#include "lock/lock.h"

static void leave(struct gsock_channel *ch)
{
	kit_close(ch->sock);
	ch->sock = NULL;
	kit_timer_stop(ch->loop, &ch->work);
	kit_timer_stop(ch->loop, &ch->ack);
	kit_timer_stop(ch->loop, &ch->retry);
	kit_timer_stop(ch->loop, &ch->tick);
	channel_free_streams(ch);
}

/* Leave after a final error; gsock_loop_error() has the reason. The events stay readable. */
static void fail(void *arg, int err)
{
	struct gsock_channel *ch = arg;

	if (err == -EPROTOTYPE)
		kit_fail(ch->loop, err,
			 "group %s has another type or aggregation than '%s': "
			 "compare with 'gsockctl member show %s', or choose "
			 "another name",
			 ch->group, ch->label, ch->group);
	ch->error = err;
	snprintf(ch->reason, sizeof(ch->reason), "%s",
		 gsock_loop_error(ch->loop));
	leave(ch);
}

/* Likewise for @err, unless it is 0. It has no text yet. Return @err. */
static int check(struct gsock_channel *ch, int err)
{
	if (err)
		fail(ch, flow_describe(ch->loop, ch->group, err));
	return err;
}

/* ---- sessions ---- */

/*
 * Send no more in this session. The others learn that from the output "closing", and stop
 * too. The session ends when all have stopped and are idle (CH5).
 */
static int stop(struct gsock_channel *ch)
{
	ch->stopped = true;
	return channel_set(ch, PORT_STOPPED, FLOW_VALUE(BOOL, true));
}

static int end_session(struct gsock_channel *ch)
{
	channel_free_streams(ch);
	ch->members = 0;
	return flow_round_reset(ch->round);
}

/* Return how many messages each member may send in a session that begins now. */
static uint32_t session_quota(const struct gsock_channel *ch)
{
	uint32_t ranges_each = GSOCK_FLOW_RANGES_MAX / ch->view_members ?: 1;

	/*
	 * Votes can alternate, so every second message may add a range to a set. All
	 * other sets have one range for each sender (CH8).
	 */
	if (ch->votes)
		return 2 * ranges_each;
	return CHANNEL_SEQ_MASK;
}

/* All members of the view, and so the joiners too, do this at the same result (CH6). */
static int begin_session(struct gsock_channel *ch)
{
	ch->sessions++;
	ch->view_sessions++;
	ch->members = ch->view_members;
	ch->first = ch->view_rank << CHANNEL_SEQ_BITS;
	ch->quota = session_quota(ch);
	ch->stopped = false;
	ch->progress = true;
	return channel_set(ch, PORT_MEMBER, FLOW_VALUE(BOOL, true));
}

/* Act on each result by itself, so that all members deliver in the same steps (CH2). */
static int read_result(struct gsock_channel *ch)
{
	int err = channel_advance(ch, false);

	if (err)
		return err;

	if (flow_true(channel_get(ch, PORT_CLOSED))) {
		err = end_session(ch);
		if (err)
			return err;
		return begin_session(ch);
	}

	if (flow_true(channel_get(ch, PORT_CLOSING)))
		return stop(ch);
	return 0;
}

/* ---- timers ---- */

/* Return whether the member waits for something that may need an explanation. */
static bool is_waiting(const struct gsock_channel *ch)
{
	bool queue_full = ch->nevents >= GSOCK_CHANNEL_QUEUE;
	/* While this member delays its own acknowledgement, it does not wait for others. */
	bool unacknowledged = gsock_channel_pending(ch) && !ch->ack.pending;

	return ch->stopped || ch->suspended || flow_round_busy(ch->round) ||
	       queue_full || unacknowledged;
}

/* Do all that is due after messages, views or calls. @ack ends a delay of "received". */
static void update(struct gsock_channel *ch, bool ack)
{
	if (ch->error)
		return;
	if (check(ch, channel_advance(ch, ack)))
		return;
	if (check(ch, flow_round_step(ch->round)))
		return;

	channel_fetch(ch, false);

	if (!is_waiting(ch)) {
		kit_timer_stop(ch->loop, &ch->tick);
		*ch->reason = 0;
	} else if (!ch->tick.pending) {
		kit_timer_start(ch->loop, &ch->tick, FLOW_TICK_MS);
		ch->progress = false;
	}
}

static void work(struct kit_timer *timer)
{
	update(container_of(timer, struct gsock_channel, work), false);
}

static void ack_due(struct kit_timer *timer)
{
	update(container_of(timer, struct gsock_channel, ack), true);
}

static void retry_due(struct kit_timer *timer)
{
	channel_fetch(container_of(timer, struct gsock_channel, retry), true);
}

/* Describe what the member has been waiting for since the last tick. */
static void explain(struct gsock_channel *ch)
{
	flow_explain(ch->round, ch->sock, ch->group, ch->suspended, ch->reason);
	if (*ch->reason || ch->progress)
		return;

	if (ch->nevents >= GSOCK_CHANNEL_QUEUE)
		strcpy(ch->reason, "this member has too many unread events: "
				   "receive them, even if it only sends");
	else if (!flow_round_busy(ch->round))
		snprintf(
			ch->reason, sizeof(ch->reason),
			"a member does not %s, or all packets to it are lost: "
			"see 'gsockctl member show %s'%s",
			ch->votes ? "read or vote" : "read", ch->group,
			ch->custom ?
				", and check that the type drops each message" :
				"");
}

static void tick(struct kit_timer *timer)
{
	struct gsock_channel *ch =
		container_of(timer, struct gsock_channel, tick);

	/* No event tells why a join takes long. */
	if (!ch->view.epoch)
		ch->suspended = kit_lacks_quorum(ch->loop);
	else if (!ch->suspended && check(ch, flow_round_tick(ch->round)))
		return;

	explain(ch);
	update(ch, false);
}

/* ---- the socket ---- */

static int send_round(void *arg, const struct kit_addr *to, const void *data,
		      size_t len)
{
	struct gsock_channel *ch = arg;

	return flow_send(ch->sock, to, data, len);
}

/*
 * The peers are the neighbours in a hypercube of the ranks. They connect the members of
 * the session, who are the oldest, without the help of a joiner, which holds nothing (CH3).
 */
static void find_peers(struct gsock_channel *ch,
		       const struct group_member *members)
{
	ch->npeers = 0;
	for (int bit = 0; bit < CHANNEL_PEERS; bit++) {
		uint32_t rank = ch->view_rank ^ (1 << bit);

		if (rank < ch->view_members)
			ch->peers[ch->npeers++] = kit_addr_of(&members[rank]);
	}
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct gsock_channel *ch = arg;

	/* The last view of a member that leaves can be empty. */
	if (!ev->members)
		return;

	/*
	 * Accept what can be accepted, and free the rest. Otherwise the member could
	 * deliver a dead sender's message after it has reported to be idle (CH4).
	 */
	if (check(ch, channel_advance(ch, false)))
		return;
	channel_discard(ch);

	ch->view = ev->view;
	ch->view_members = ev->members;
	ch->view_rank = ev->rank;
	ch->view_sessions = 0;
	ch->suspended = false;
	ch->self = kit_addr_of(&members[ev->rank]);
	find_peers(ch, members);

	/* Each view ends the session, since a session gains no member (CH5). */
	if (check(ch, stop(ch)))
		return;
	check(ch, flow_round_view(ch->round, ev, members));
}

/*
 * The others have gone on without this member, and have freed the messages that it has
 * missed. So it reports a gap to its user, and becomes a joiner (CH9).
 */
static int rejoin(struct gsock_channel *ch)
{
	int err;

	if (ch->members) {
		err = channel_emit(ch, &(struct gsock_channel_event){},
				   GSOCK_CHANNEL_GAP);
		if (err)
			return err;
	}

	err = end_session(ch);
	if (err)
		return err;
	return flow_round_rejoin(ch->round);
}

static void on_event(void *arg, const struct group_event *ev)
{
	struct gsock_channel *ch = arg;

	ch->suspended = ev->type == GROUP_EV_SUSPENDED;
	if (ev->resumed == GROUP_RESUMED_REJOINED)
		check(ch, rejoin(ch));
}

static void on_message(void *arg, const struct kit_msg *msg)
{
	struct gsock_channel *ch = arg;
	uint64_t version = flow_round_version(ch->round).number;
	bool for_rounds = msg->len &&
			  *(const uint8_t *)msg->data >= FLOW_MSG_FIRST;
	int err;

	if (for_rounds)
		err = flow_round_message(ch->round, msg);
	else
		err = channel_read(ch, msg);

	/* A new version means that the message has ended a round. */
	if (!err && flow_round_version(ch->round).number != version)
		err = read_result(ch);

	/* An invalid message is ignored. */
	if (err != -EBADMSG)
		check(ch, err);
}

static void on_flush(void *arg, bool empty)
{
	update(arg, false);
}

static int join(struct gsock_channel *ch, const char *name, const char *object,
		enum gsock_flow_aggregation aggregation)
{
	static const struct kit_sock_ops ops = { .view = on_view,
						 .event = on_event,
						 .message = on_message,
						 .flush = on_flush,
						 .closed = fail };
	char type[16];
	struct kit_sock_config config = { .group = ch->group,
					  .type = type,
					  .label = ch->label };
	int err;

	ch->round = flow_round_new(ch->program, aggregation, send_round, ch);
	if (!ch->round)
		return kit_fail(ch->loop, -ENOMEM, "out of memory");

	/*
	 * The type tag has the protocol's version, the aggregation and 48 bits of the
	 * program's hash. So the kernel refuses a member that would misread the rounds (CH10).
	 */
	snprintf(type, sizeof(type), "c1%u%012" PRIx64, aggregation % 10,
		 ch->program->hash >> 16);
	snprintf(ch->label, sizeof(ch->label), "%s:%s",
		 flow_aggregation_name(aggregation), object);

	err = kit_group_name(ch->loop, "channel", name, ch->group);
	if (err)
		return err;
	return kit_open(ch->loop, &config, &ops, ch, &ch->sock);
}

/* ---- the interface ---- */

int gsock_channel_open(struct gsock_loop *loop, const char *name,
		       const struct gsock_flow_program *type,
		       const struct gsock_channel_options *options,
		       struct gsock_channel **channel)
{
	struct gsock_channel_options o =
		options ? *options : (struct gsock_channel_options){};
	struct gsock_channel *ch;
	int err;

	if (o.aggregation > FLOW_STAR)
		return kit_fail(loop, -EINVAL,
				"the aggregation is tree, ring or sequenced");

	ch = malloc(sizeof(*ch));
	if (!ch)
		return kit_fail(loop, -ENOMEM, "out of memory");
	*ch = (struct gsock_channel){ .loop = loop,
				      .ack_ms = o.ack_ms,
				      .stopped = true,
				      .work.fn = work,
				      .ack.fn = ack_due,
				      .retry.fn = retry_due,
				      .tick.fn = tick };
	STAILQ_INIT(&ch->events);

	err = channel_compile(ch, type);
	if (!err)
		err = join(ch, name, type->name, o.aggregation);
	if (err) {
		gsock_channel_free(ch);
		return err;
	}

	kit_timer_start(loop, &ch->tick, FLOW_TICK_MS);
	*channel = ch;
	return 0;
}

/* Return the final error of @ch, and make its text that of the loop again. */
static int final_error(struct gsock_channel *ch)
{
	return kit_fail(ch->loop, ch->error, "%s", ch->reason);
}

int gsock_channel_members(struct gsock_channel *ch)
{
	if (ch->error)
		return final_error(ch);
	return ch->members;
}

/*
 * All members must have begun the session, or they would ignore the message (CH6). And the
 * sender's window must have room (CH7).
 */
static bool may_send(const struct gsock_channel *ch)
{
	return !ch->stopped && flow_true(channel_get(ch, PORT_OPEN)) &&
	       gsock_channel_pending(ch) < GSOCK_CHANNEL_WINDOW;
}

int gsock_channel_send(struct gsock_channel *ch, const void *data, size_t len)
{
	struct gsock_channel_event event = { .own = 1,
					     .node = ch->self.node,
					     .port = ch->self.port,
					     .len = len };
	int err;

	if (ch->error)
		return final_error(ch);
	if (len > sizeof(event.data))
		return kit_fail(ch->loop, -EMSGSIZE,
				"a message has at most %zu bytes",
				sizeof(event.data));
	if (!may_send(ch))
		return kit_fail(ch->loop, -EAGAIN, "the channel is busy");
	if (ch->view_rank >= GSOCK_FLOW_RANGES_MAX)
		return kit_fail(ch->loop, -EUSERS,
				"only the %d oldest members can send",
				GSOCK_FLOW_RANGES_MAX);

	ch->own = channel_stream(ch, ch->first);
	if (!ch->own)
		return check(ch, -ENOMEM);
	if (len)
		memcpy(event.data, data, len);

	/* Any other failure counts as a loss, which the type may repair. */
	if (channel_transmit(ch, NULL, ch->own->seen, &event) == -EMSGSIZE)
		return kit_fail(
			ch->loop, -EMSGSIZE,
			"the message exceeds the MTU between two nodes");

	/* A sender that has used up its numbers ends the session, to get new ones (CH5). */
	err = channel_store(ch, ch->own, ch->own->seen, &event);
	if (!err && ch->own->seen - ch->first == ch->quota)
		err = stop(ch);
	kit_timer_start(ch->loop, &ch->work, 0);
	return check(ch, err);
}

unsigned int gsock_channel_pending(const struct gsock_channel *ch)
{
	return ch->own ? ch->own->seen - ch->own->dropped : 0;
}

int gsock_channel_recv(struct gsock_channel *ch,
		       struct gsock_channel_event *event)
{
	struct channel_msg *m = STAILQ_FIRST(&ch->events);

	if (!m)
		return ch->error ? final_error(ch) : -EAGAIN;

	*event = m->event;
	STAILQ_REMOVE_HEAD(&ch->events, link);
	free(m);

	/* A full queue has kept messages from being accepted. */
	if (ch->nevents == GSOCK_CHANNEL_QUEUE && !ch->error)
		kit_timer_start(ch->loop, &ch->work, 0);
	ch->nevents--;
	return 0;
}

int gsock_channel_vote(struct gsock_channel *ch, uint64_t id, int yes)
{
	if (ch->error)
		return final_error(ch);

	/* A vote on a message of an earlier session comes too late. */
	if (id >> CHANNEL_ID_SESSION_SHIFT != ch->sessions)
		return 0;

	kit_timer_start(ch->loop, &ch->work, 0);
	return check(ch, channel_vote(ch, id, yes));
}

const char *gsock_channel_errmsg(const struct gsock_channel *ch)
{
	return ch->reason;
}

void gsock_channel_free(struct gsock_channel *ch)
{
	if (!ch)
		return;

	leave(ch);
	while (!STAILQ_EMPTY(&ch->events)) {
		struct channel_msg *m = STAILQ_FIRST(&ch->events);

		STAILQ_REMOVE_HEAD(&ch->events, link);
		free(m);
	}
	flow_round_free(ch->round);
	gsock_flow_program_free(ch->program);
	free(ch);
}
