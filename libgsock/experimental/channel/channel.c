// SPDX-License-Identifier: LGPL-2.1-or-later
/* A member of a typed channel: its socket, its sessions, and the public functions. */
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
	snprintf(ch->why, sizeof(ch->why), "%s", gsock_loop_error(ch->loop));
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

/* CH5: send no more, and ask the others to do likewise. */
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

/* CH6: all members of the view, and so the joiners too, do this at the same result. */
static int begin_session(struct gsock_channel *ch)
{
	uint32_t ranges = GSOCK_FLOW_RANGES_MAX / ch->view_members ?: 1;

	ch->sessions++;
	ch->view_sessions++;
	ch->members = ch->view_members;
	ch->first = ch->view_rank << CHANNEL_SEQ_BITS;
	/* CH8: votes can alternate, but other sets have one range for each sender. */
	ch->quota = ch->votes ? 2 * ranges : (1 << CHANNEL_SEQ_BITS) - 1;
	ch->stopped = false;
	ch->progress = true;
	return channel_set(ch, PORT_MEMBER, FLOW_VALUE(BOOL, true));
}

/* CH2: act on each result by itself, so that all members deliver in the same steps. */
static int read_result(struct gsock_channel *ch)
{
	int err = channel_advance(ch, false);

	if (!err && flow_true(channel_get(ch, PORT_CLOSED)))
		return end_session(ch) ?: begin_session(ch);
	if (!err && flow_true(channel_get(ch, PORT_CLOSING)))
		return stop(ch);
	return err;
}

/* ---- timers ---- */

static bool is_waiting(const struct gsock_channel *ch)
{
	return ch->stopped || ch->suspended || flow_round_busy(ch->round) ||
	       ch->nevents >= GSOCK_CHANNEL_QUEUE ||
	       (gsock_channel_pending(ch) && !ch->ack.pending);
}

static void update(struct gsock_channel *ch, bool ack)
{
	if (ch->error ||
	    check(ch, channel_advance(ch, ack) ?: flow_round_step(ch->round)))
		return;
	channel_fetch(ch, false);
	if (!is_waiting(ch)) {
		kit_timer_stop(ch->loop, &ch->tick);
		*ch->why = 0;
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

static void explain(struct gsock_channel *ch)
{
	flow_explain(ch->round, ch->sock, ch->group, ch->suspended, ch->why);
	if (*ch->why || ch->progress)
		return;
	if (ch->nevents >= GSOCK_CHANNEL_QUEUE)
		strcpy(ch->why, "this member has too many unread events: "
				"receive them, even if it only sends");
	else if (!flow_round_busy(ch->round))
		snprintf(
			ch->why, sizeof(ch->why),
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
 * CH3: the neighbours in a hypercube of the ranks. They connect the members of the
 * session, who are the oldest, without the help of a joiner.
 */
static void find_peers(struct gsock_channel *ch,
		       const struct group_member *members)
{
	ch->npeers = 0;
	for (int bit = 0; bit < CHANNEL_PEERS; bit++) {
		uint32_t rank = ch->view_rank ^ 1 << bit;

		if (rank < ch->view_members)
			ch->peers[ch->npeers++] = kit_addr_of(&members[rank]);
	}
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct gsock_channel *ch = arg;

	if (!ev->members || check(ch, channel_advance(ch, false)))
		return;
	/* CH4 */
	channel_discard(ch);
	ch->view = ev->view;
	ch->view_members = ev->members;
	ch->view_rank = ev->rank;
	ch->view_sessions = 0;
	ch->suspended = false;
	ch->self = kit_addr_of(&members[ev->rank]);
	find_peers(ch, members);
	check(ch, stop(ch) ?: flow_round_view(ch->round, ev, members));
}

/* CH9: after a suspension the member continues, unless the others have gone on. */
static void on_event(void *arg, const struct group_event *ev,
		     const uint8_t *hint)
{
	struct gsock_channel *ch = arg;
	int err = 0;

	ch->suspended = ev->type == GROUP_EV_SUSPENDED;
	if (ev->resumed != GROUP_RESUMED_REJOINED)
		return;
	if (ch->members)
		err = channel_emit(ch, &(struct gsock_channel_event){},
				   GSOCK_CHANNEL_GAP);
	err = err ?: end_session(ch);
	check(ch, err ?: flow_round_rejoin(ch->round));
}

static void on_message(void *arg, const struct kit_msg *msg)
{
	struct gsock_channel *ch = arg;
	uint64_t before = flow_round_version(ch->round).number;
	int err;

	if (msg->len && *(const uint8_t *)msg->data >= FLOW_MSG_FIRST)
		err = flow_round_message(ch->round, msg);
	else
		err = channel_read(ch, msg);
	if (!err && flow_round_version(ch->round).number != before)
		err = read_result(ch);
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
	const char *way = flow_aggregation_name(aggregation);
	char type[16];
	struct kit_sock_config config = { .group = ch->group,
					  .type = type,
					  .label = ch->label,
					  .members_write = true };

	ch->round = flow_round_new(ch->program, aggregation, send_round, ch);
	if (!ch->round)
		return kit_fail(ch->loop, -ENOMEM, "out of memory");
	/* CH10: the protocol's version, the aggregation and the type */
	snprintf(type, sizeof(type), "c1%u%012" PRIx64, aggregation % 10,
		 ch->program->hash >> 16);
	snprintf(ch->label, sizeof(ch->label), "%s:%s", way, object);
	return kit_group_name(ch->loop, "channel", name, ch->group) ?:
		       kit_open(ch->loop, &config, &ops, ch, &ch->sock);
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
	/* Two sides of a partition could decide differently. */
	if (!err && ch->votes)
		err = kit_check_quorum(loop);
	err = err ?: join(ch, name, type->name, o.aggregation);
	if (err) {
		gsock_channel_free(ch);
		return err;
	}
	kit_timer_start(loop, &ch->tick, FLOW_TICK_MS);
	*channel = ch;
	return 0;
}

int gsock_channel_members(struct gsock_channel *ch)
{
	if (ch->error)
		return kit_fail(ch->loop, ch->error, "%s", ch->why);
	return ch->members;
}

/* CH6, CH7: all members must have begun the session, and the window must have room. */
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
		return gsock_channel_members(ch);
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
	/* Any other failure is a loss. */
	if (channel_transmit(ch, NULL, ch->own->seen, &event) == -EMSGSIZE)
		return kit_fail(
			ch->loop, -EMSGSIZE,
			"the message exceeds the MTU between two nodes");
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
		return ch->error ? gsock_channel_members(ch) : -EAGAIN;
	*event = m->event;
	STAILQ_REMOVE_HEAD(&ch->events, link);
	free(m);
	if (ch->nevents-- == GSOCK_CHANNEL_QUEUE && !ch->error)
		kit_timer_start(ch->loop, &ch->work, 0);
	return 0;
}

int gsock_channel_vote(struct gsock_channel *ch, uint64_t id, int yes)
{
	if (ch->error)
		return gsock_channel_members(ch);
	if (id >> 32 != ch->sessions)
		return 0;
	kit_timer_start(ch->loop, &ch->work, 0);
	return check(ch, channel_vote(ch, id, yes));
}

const char *gsock_channel_why(const struct gsock_channel *ch)
{
	return ch->why;
}

void gsock_channel_free(struct gsock_channel *ch)
{
	struct channel_msg *m;

	if (!ch)
		return;
	leave(ch);
	while ((m = STAILQ_FIRST(&ch->events))) {
		STAILQ_REMOVE_HEAD(&ch->events, link);
		free(m);
	}
	flow_round_free(ch->round);
	gsock_flow_program_free(ch->program);
	free(ch);
}
