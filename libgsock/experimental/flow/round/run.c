// SPDX-License-Identifier: LGPL-2.1-or-later
/* A program that runs on a group socket: the public face of the rounds. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include "lock/lock.h"
#include "round/run.h"

/* The time that a member has to act on withdrawn outputs, plus a margin. */
#define GUARD_MS (GSOCK_FLOW_GRACE_MS + 100)

static const char *const aggregations[] = { "tree", "ring", "sequenced",
					    "star" };

/**
 * struct gsock_flow - a member that runs a program
 * @loop: the loop
 * @program: the program
 * @round: the protocol
 * @group: name of the group
 * @label: "AGGREGATION:OBJECT"
 * @sock: the member; NULL some time after a failure
 * @changed: the caller's callback, or NULL
 * @arg: its argument
 * @error: the final error, or 0
 * @why: describes @error; otherwise see gsock_flow_why()
 * @suspended: the node has no quorum
 * @epoch: of the last view, or 0
 * @offender: the sender of the last invalid message
 * @offended: the version at that time plus one, or 0 if this view has had none
 * @reported: what the caller could see at the last callback, encoded
 * @work: runs update() soon
 * @guard: pending while a former member may be in its grace time
 * @tick: pending while the member waits for a view or a result
 */
struct gsock_flow {
	struct gsock_loop *loop;
	const struct gsock_flow_program *program;
	struct flow_round *round;
	char group[GROUP_NAME_MAX + 1];
	char label[GROUP_LABEL_MAX + 1];
	struct kit_sock *sock;
	void (*changed)(void *arg);
	void *arg;
	int error;
	char why[FLOW_TEXT_MAX];
	bool suspended;
	uint64_t epoch;
	struct kit_addr offender;
	uint64_t offended;
	struct wbuf reported;
	struct kit_timer work;
	struct kit_timer guard;
	struct kit_timer tick;
};

/* Stop for good; gsock_loop_error() has the reason. F9: leave only after the guard time. */
static void fail(struct gsock_flow *f, int err)
{
	if (!err || f->error)
		return;
	f->error = err;
	snprintf(f->why, sizeof(f->why), "%s", gsock_loop_error(f->loop));
	kit_timer_stop(f->loop, &f->tick);
	kit_timer_start(f->loop, &f->guard, GUARD_MS);
	kit_timer_start(f->loop, &f->work, 0);
}

/* Likewise for an error of the rounds, which has no text yet. */
static void check(struct gsock_flow *f, int err)
{
	if (err)
		fail(f, flow_describe(f->loop, f->group, err));
}

int flow_describe(struct gsock_loop *loop, const char *group, int err)
{
	if (err == -EACCES)
		return kit_fail(loop, err,
				"group %s: a member needs write permission: "
				"create the group with --mode 0660 or 0666",
				group);
	return kit_fail(loop, err, "group %s: %s", group, strerror(-err));
}

/* ---- what the caller sees ---- */

/* F5, F9 */
static bool has_outputs(const struct gsock_flow *f)
{
	return !f->error && !f->suspended && flow_round_state(f->round)->fresh;
}

/* An invalid part may have overtaken a result, and so hold up the round after that. */
static bool has_offender(const struct gsock_flow *f)
{
	return f->offended && flow_round_version(f->round).number <
				      f->offended + flow_round_busy(f->round);
}

void flow_explain(const struct flow_round *round, struct kit_sock *sock,
		  const char *group, bool suspended, char why[FLOW_TEXT_MAX])
{
	const struct kit_addr *hung = flow_round_hung(round);
	const struct flow *stuck = flow_round_stuck(round);
	char node[GROUP_HOST_MAX + 1];
	struct group_identity id;

	*why = 0;
	if (suspended)
		strcpy(why, "this node has no quorum; see 'gsockctl status'");
	else if (hung && !kit_identity(sock, *hung, &id))
		snprintf(
			why, FLOW_TEXT_MAX,
			"all rounds wait for process %u on node %s, which does "
			"not respond: continue or end it, or run 'gsockctl "
			"member evict %s %u/%u'",
			id.pid, kit_node_text(hung->node, id.host, node), group,
			hung->node, hung->port);
	else if (stuck)
		snprintf(
			why, FLOW_TEXT_MAX,
			"'%s' keeps its value after an overflow, a division by "
			"zero or a set of more than %d ranges: check the "
			"inputs of all members",
			stuck->port.name, GSOCK_FLOW_RANGES_MAX);
}

static void explain(struct gsock_flow *f)
{
	char node[GROUP_HOST_MAX + 1];
	struct group_identity id;

	flow_explain(f->round, f->sock, f->group, f->suspended, f->why);
	if (!*f->why && has_offender(f) &&
	    !kit_identity(f->sock, f->offender, &id))
		snprintf(
			f->why, sizeof(f->why),
			"ignoring an invalid message from process %u on node "
			"%s: if rounds wait for it, run 'gsockctl member evict "
			"%s %u/%u'",
			id.pid, kit_node_text(f->offender.node, id.host, node),
			f->group, f->offender.node, f->offender.port);
}

/* Run the callback if anything but the version differs from the last time. */
static void report(struct gsock_flow *f)
{
	struct gsock_flow_version version = gsock_flow_version(f);
	struct flow_state *state = flow_round_state(f->round);
	struct wbuf b = {};
	bool same;

	if (!f->error)
		explain(f);
	put_text(&b, f->why);
	put_num(&b, version.epoch, 8);
	put_num(&b, version.seq, 8);
	for (unsigned int i = 0; i < f->program->nports && has_outputs(f); i++)
		if (f->program->flows[i]->port.output)
			flow_values_put(
				&b, flow_value(state, f->program->flows[i]), 1);
	same = !b.failed && !f->reported.failed && b.len == f->reported.len &&
	       !memcmp(b.data, f->reported.data, b.len);
	free(f->reported.data);
	f->reported = b;
	if (!same && f->changed)
		f->changed(f->arg);
}

/*
 * Report, and take part in the round. F9: an unread record may void the outputs, and
 * reading it leads back here. Only their withdrawal does not wait for that.
 */
static void update(struct gsock_flow *f)
{
	bool unread = !f->error && kit_pending(f->sock);

	if (!unread || !has_outputs(f))
		report(f);
	if (unread || f->error || f->suspended)
		return;
	/* F9: no result in a new node view precedes the end of the guard time. */
	if (!f->guard.pending)
		check(f, flow_round_step(f->round));
	if (!f->error && !f->tick.pending && flow_round_busy(f->round))
		kit_timer_start(f->loop, &f->tick, FLOW_TICK_MS);
	/* The step may have drawn a ticket. */
	report(f);
}

/* ---- timers ---- */

static void work(struct kit_timer *timer)
{
	update(container_of(timer, struct gsock_flow, work));
}

static void guard_expired(struct kit_timer *timer)
{
	struct gsock_flow *f = container_of(timer, struct gsock_flow, guard);

	if (f->error) {
		kit_close(f->sock);
		f->sock = NULL;
	}
	update(f);
}

static void tick(struct kit_timer *timer)
{
	struct gsock_flow *f = container_of(timer, struct gsock_flow, tick);

	/* No event tells why a join takes long. */
	if (!f->epoch) {
		f->suspended = kit_lacks_quorum(f->loop);
		kit_timer_start(f->loop, &f->tick, FLOW_TICK_MS);
	} else if (!f->suspended) {
		check(f, flow_round_tick(f->round));
	}
	update(f);
}

/* ---- the socket ---- */

int flow_send(struct kit_sock *sock, const struct kit_addr *to,
	      const void *data, size_t len)
{
	/* F4 */
	struct kit_dest dest = { .to = to,
				 .order = to ? GROUP_ORDER_FIFO :
					       GROUP_ORDER_SAFE };
	int err = kit_send(sock, &dest, data, len);

	/* The member has been evicted, and will read that. */
	return err == -EPIPE ? 0 : err;
}

static int send_round(void *arg, const struct kit_addr *to, const void *data,
		      size_t len)
{
	struct gsock_flow *f = arg;

	return flow_send(f->sock, to, data, len);
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct gsock_flow *f = arg;
	uint64_t age = GUARD_MS;

	if (ev->view.epoch != f->epoch && !f->error)
		fail(f,
		     kit_check_quorum(f->loop) ?: kit_view_age(f->loop, &age));
	if (f->error)
		return;
	if (age < GUARD_MS)
		kit_timer_start(f->loop, &f->guard, GUARD_MS - age);
	f->epoch = ev->view.epoch;
	f->suspended = false;
	f->offended = 0;
	check(f, flow_round_view(f->round, ev, members));
}

static void on_event(void *arg, const struct group_event *ev,
		     const uint8_t *hint)
{
	struct gsock_flow *f = arg;

	f->suspended = ev->type == GROUP_EV_SUSPENDED;
	if (ev->resumed == GROUP_RESUMED_REJOINED)
		check(f, flow_round_rejoin(f->round));
}

static void on_message(void *arg, const struct kit_msg *msg)
{
	struct gsock_flow *f = arg;
	int err = f->error ? 0 : flow_round_message(f->round, msg);

	if (err == -EBADMSG) {
		f->offender = msg->from;
		f->offended = flow_round_version(f->round).number + 1;
	} else {
		check(f, err);
	}
}

static void on_flush(void *arg, bool empty)
{
	update(arg);
}

static void on_closed(void *arg, int err)
{
	struct gsock_flow *f = arg;

	if (err == -EPROTOTYPE)
		kit_fail(f->loop, err,
			 "group %s runs another program or aggregation than "
			 "'%s': compare with 'gsockctl member show %s', or "
			 "choose another name",
			 f->group, f->label, f->group);
	fail(f, err);
	report(f);
}

static int join(struct gsock_flow *f, enum gsock_flow_aggregation aggregation)
{
	static const struct kit_sock_ops ops = { .view = on_view,
						 .event = on_event,
						 .message = on_message,
						 .flush = on_flush,
						 .closed = on_closed };
	char type[16];
	struct kit_sock_config config = { .group = f->group,
					  .type = type,
					  .label = f->label,
					  .members_write = true,
					  .linger = true /* F9 */ };

	/* F10: the protocol's version, the aggregation and the program */
	snprintf(type, sizeof(type), "f1%c%012" PRIx64,
		 *aggregations[aggregation], f->program->hash >> 16);
	snprintf(f->label, sizeof(f->label), "%s:%s", aggregations[aggregation],
		 f->program->name);
	return kit_open(f->loop, &config, &ops, f, &f->sock);
}

/* ---- the interface ---- */

const char *flow_aggregation_name(enum gsock_flow_aggregation aggregation)
{
	return aggregations[aggregation];
}

int gsock_flow_aggregation_parse(const char *text)
{
	for (int i = 0; i < FLOW_STAR; i++)
		if (!strcmp(text, aggregations[i]))
			return i;
	return -EINVAL;
}

int gsock_flow_run(struct gsock_loop *loop, const char *name,
		   const struct gsock_flow_program *program,
		   enum gsock_flow_aggregation aggregation,
		   void (*changed)(void *arg), void *arg,
		   struct gsock_flow **flow)
{
	struct gsock_flow *f;
	int err;

	if ((size_t)aggregation >= FLOW_STAR)
		return kit_fail(loop, -EINVAL,
				"the aggregation is tree, ring or sequenced");
	f = malloc(sizeof(*f));
	if (!f)
		return kit_fail(loop, -ENOMEM, "out of memory");
	*f = (struct gsock_flow){
		.loop = loop,
		.program = program,
		.round = flow_round_new(program, aggregation, send_round, f),
		.changed = changed,
		.arg = arg,
		.work.fn = work,
		.guard.fn = guard_expired,
		.tick.fn = tick,
	};
	err = f->round ? kit_group_name(loop, "flow", name, f->group) :
			 kit_fail(loop, -ENOMEM, "out of memory");
	err = err ?: kit_check_quorum(loop);
	err = err ?: join(f, aggregation);
	if (err) {
		gsock_flow_free(f);
		return err;
	}
	kit_timer_start(loop, &f->tick, FLOW_TICK_MS);
	*flow = f;
	return 0;
}

int gsock_flow_set(struct gsock_flow *f, const char *name,
		   const struct gsock_flow_value *value)
{
	const struct flow *input = flow_find(f->program, name, false);
	int err;

	if (f->error)
		return gsock_flow_state(f);
	if (!input)
		return kit_fail(f->loop, -ENOENT, "'%s' has no input '%s'",
				f->program->name, name);
	err = flow_round_set(f->round, input, value);
	if (err == -EINVAL)
		return kit_fail(f->loop, err, "'%s' needs a value of type %s",
				name, flow_type_name(input->port.type));
	if (err == -E2BIG)
		return kit_fail(f->loop, err, "a set has at most %d ranges",
				GSOCK_FLOW_RANGES_MAX);
	if (err == -ERANGE)
		return kit_fail(f->loop, err,
				"'%s' is declared 'up', and must not fall",
				name);
	check(f, err);
	kit_timer_start(f->loop, &f->work, 0);
	return err;
}

const struct gsock_flow_value *gsock_flow_get(const struct gsock_flow *f,
					      const char *name)
{
	static const struct gsock_flow_value none;
	const struct flow *output = flow_find(f->program, name, true);

	if (!output)
		return NULL;
	return has_outputs(f) ? flow_value(flow_round_state(f->round), output) :
				&none;
}

int gsock_flow_state(struct gsock_flow *f)
{
	if (f->error)
		return kit_fail(f->loop, f->error, "%s", f->why);
	return has_outputs(f) ? 0 : -EINPROGRESS;
}

struct gsock_flow_version gsock_flow_version(const struct gsock_flow *f)
{
	return has_outputs(f) ? flow_round_version(f->round) :
				(struct gsock_flow_version){};
}

const char *gsock_flow_why(const struct gsock_flow *f)
{
	return f->why;
}

void gsock_flow_free(struct gsock_flow *f)
{
	if (!f)
		return;
	kit_close(f->sock);
	kit_timer_stop(f->loop, &f->work);
	kit_timer_stop(f->loop, &f->guard);
	kit_timer_stop(f->loop, &f->tick);
	flow_round_free(f->round);
	free(f->reported.data);
	free(f);
}
