// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A program that runs on a group socket: the public face of the rounds.
 *
 * A member has outputs once it is fresh. The outputs may grant something, such
 * as a lock, so they are withdrawn when the member is suspended, is evicted or
 * fails. Its user then has the grace time to stop, and the others wait for the
 * longer guard time before they replace it. The rules F1 to F10 are in
 * experimental.rst.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include "lock/lock.h"
#include "round/run.h"

/* The time that a member has to act on withdrawn outputs, on a slow clock, plus a margin. */
#define GUARD_MS (GSOCK_FLOW_GRACE_MS * 5 / 4 + 100)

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
 * @reason: describes @error; otherwise see gsock_flow_errmsg()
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
	char reason[FLOW_TEXT_MAX];
	bool suspended;
	uint64_t epoch;
	struct kit_addr offender;
	uint64_t offended;
	struct wbuf reported;
	struct kit_timer work;
	struct kit_timer guard;
	struct kit_timer tick;
};

/*
 * Stop for good, unless @err is 0; gsock_loop_error() has the reason. The member stays in
 * the view for the guard time, so that its user can act on the withdrawn outputs before
 * another member takes over (F9).
 */
static void fail(struct gsock_flow *f, int err)
{
	if (!err || f->error)
		return;

	f->error = err;
	snprintf(f->reason, sizeof(f->reason), "%s", gsock_loop_error(f->loop));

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

/*
 * A member that is not fresh knows only the initial values (F5). One that is suspended or
 * has failed may be replaced by the others (F9). Neither has outputs.
 */
static bool has_outputs(const struct gsock_flow *f)
{
	return !f->error && !f->suspended && flow_round_state(f->round)->fresh;
}

/* Return whether the last invalid message may still hold up a round. */
static bool has_offender(const struct gsock_flow *f)
{
	uint64_t harmless_from = f->offended;

	if (!f->offended)
		return false;

	/* An invalid part may have overtaken a result, and so hold up the round after that. */
	if (flow_round_busy(f->round))
		harmless_from++;
	return flow_round_version(f->round).number < harmless_from;
}

void flow_explain(const struct flow_round *round, struct kit_sock *sock,
		  const char *group, bool suspended, char reason[FLOW_TEXT_MAX])
{
	const struct kit_addr *hung = flow_round_hung(round);
	const struct flow *stuck = flow_round_stuck(round);
	char node[GROUP_HOST_MAX + 1];
	struct group_identity id;

	*reason = 0;
	if (suspended)
		strcpy(reason,
		       "this node has no quorum; see 'gsockctl status'");
	else if (hung && !kit_identity(sock, *hung, &id))
		snprintf(
			reason, FLOW_TEXT_MAX,
			"all rounds wait for process %u on node %s, which does "
			"not respond: continue or end it, or run 'gsockctl "
			"member evict %s %u/%u'",
			id.pid, kit_node_text(hung->node, id.host, node), group,
			hung->node, hung->port);
	else if (stuck)
		snprintf(
			reason, FLOW_TEXT_MAX,
			"'%s' keeps its value after an overflow, a division by "
			"zero or a set of more than %d ranges: check the "
			"inputs of all members",
			stuck->port.name, GSOCK_FLOW_RANGES_MAX);
}

static void explain(struct gsock_flow *f)
{
	char node[GROUP_HOST_MAX + 1];
	struct group_identity id;

	flow_explain(f->round, f->sock, f->group, f->suspended, f->reason);
	if (*f->reason || !has_offender(f))
		return;

	if (!kit_identity(f->sock, f->offender, &id))
		snprintf(
			f->reason, sizeof(f->reason),
			"ignoring an invalid message from process %u on node "
			"%s: if rounds wait for it, run 'gsockctl member evict "
			"%s %u/%u'",
			id.pid, kit_node_text(f->offender.node, id.host, node),
			f->group, f->offender.node, f->offender.port);
}

/* Encode all that the caller can see, apart from the number of the version. */
static struct wbuf encode_visible(const struct gsock_flow *f)
{
	struct gsock_flow_version version = gsock_flow_version(f);
	struct flow_state *state = flow_round_state(f->round);
	struct wbuf b = {};

	put_text(&b, f->reason);
	put_num(&b, version.epoch, 8);
	put_num(&b, version.seq, 8);
	if (!has_outputs(f))
		return b;

	for (unsigned int i = 0; i < f->program->nports; i++) {
		const struct flow *flow = f->program->flows[i];

		if (flow->port.output)
			flow_values_put(&b, flow_value(state, flow), 1);
	}
	return b;
}

/* Run the callback if the caller can see a change, or if memory is too short to tell. */
static void report(struct gsock_flow *f)
{
	struct wbuf b;
	bool same;

	if (!f->error)
		explain(f);

	b = encode_visible(f);
	same = !b.failed && !f->reported.failed && b.len == f->reported.len &&
	       !memcmp(b.data, f->reported.data, b.len);
	free(f->reported.data);
	f->reported = b;

	if (!same && f->changed)
		f->changed(f->arg);
}

/* Report changes to the caller, and take part in the round. */
static void update(struct gsock_flow *f)
{
	bool unread = !f->error && kit_pending(f->sock);

	/*
	 * An unread record may void the outputs, and reading it leads back here. Only
	 * their withdrawal does not wait for that (F9).
	 */
	if (!unread || !has_outputs(f))
		report(f);
	if (unread || f->error || f->suspended)
		return;

	/* No result of a new node view may precede the end of the guard time (F9). */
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
	/* Multicasts are safe, so that nobody acts on a result that others may miss (F4). */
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

/*
 * A member on a node that the new node view has left out may still act on its outputs.
 * So hold the rounds back until that view is as old as the guard time (F9).
 */
static int enter_node_view(struct gsock_flow *f)
{
	uint64_t age = GUARD_MS;
	int err;

	err = kit_view_age(f->loop, &age);
	if (err)
		return err;

	if (age < GUARD_MS)
		kit_timer_start(f->loop, &f->guard, GUARD_MS - age);
	return 0;
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct gsock_flow *f = arg;

	if (!f->error && ev->view.epoch != f->epoch)
		fail(f, enter_node_view(f));
	if (f->error)
		return;

	f->epoch = ev->view.epoch;
	f->suspended = false;
	f->offended = 0;
	check(f, flow_round_view(f->round, ev, members));
}

static void on_event(void *arg, const struct group_event *ev)
{
	struct gsock_flow *f = arg;

	f->suspended = ev->type == GROUP_EV_SUSPENDED;
	if (ev->resumed == GROUP_RESUMED_REJOINED)
		check(f, flow_round_rejoin(f->round));
}

static void on_message(void *arg, const struct kit_msg *msg)
{
	struct gsock_flow *f = arg;
	int err;

	if (f->error)
		return;

	err = flow_round_message(f->round, msg);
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
	struct kit_sock_config config = {
		.group = f->group,
		.type = type,
		.label = f->label,
		/* An evicted member, too, stays for the guard time (F9). */
		.linger = true
	};

	/*
	 * The type tag has the protocol's version, the aggregation and 48 bits of the
	 * program's hash. So the kernel refuses a member that would misread the parts (F10).
	 */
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

static int start(struct gsock_flow *f, const char *name,
		 enum gsock_flow_aggregation aggregation)
{
	int err;

	f->round = flow_round_new(f->program, aggregation, send_round, f);
	if (!f->round)
		return kit_fail(f->loop, -ENOMEM, "out of memory");

	err = kit_group_name(f->loop, "flow", name, f->group);
	if (err)
		return err;

	return join(f, aggregation);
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
		.changed = changed,
		.arg = arg,
		.work.fn = work,
		.guard.fn = guard_expired,
		.tick.fn = tick,
	};

	err = start(f, name, aggregation);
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

	/* An invalid value changes nothing. Any other error is final. */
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
	if (!has_outputs(f))
		return &none;
	return flow_value(flow_round_state(f->round), output);
}

int gsock_flow_state(struct gsock_flow *f)
{
	if (f->error)
		return kit_fail(f->loop, f->error, "%s", f->reason);
	return has_outputs(f) ? 0 : -EINPROGRESS;
}

struct gsock_flow_version gsock_flow_version(const struct gsock_flow *f)
{
	return has_outputs(f) ? flow_round_version(f->round) :
				(struct gsock_flow_version){};
}

const char *gsock_flow_errmsg(const struct gsock_flow *f)
{
	return f->reason;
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
