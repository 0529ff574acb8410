// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A program that runs on a group socket: the public face of the rounds.
 *
 * A member has outputs once it is fresh. The outputs may grant something, such
 * as a lock, so they are withdrawn when the member is suspended, is evicted or
 * fails. Its user then has the grace time to stop, and the others wait for the
 * longer guard time before they replace it. The rules F1 to F17 are in
 * experimental.rst.
 *
 * In a hierarchy, a delegate is also a member of the parent group, and perhaps of the
 * groups above that. It has a socket for each level, and they all stop or fail together.
 */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include "lock/lock.h"
#include "round/hierarchy.h"

/* The time that a member has to act on withdrawn outputs, on a slow clock, plus a margin. */
#define GUARD_MS (GSOCK_FLOW_GRACE_MS * 5 / 4 + 100)

/* The time after which a delegate asks a parent again that has refused it. */
#define RETRY_MS 500

static const char *const aggregations[] = { "tree", "ring", "sequenced",
					    "star" };

/* The first byte of a notice, which a text follows. It is below FLOW_MSG_FIRST. */
#define MSG_NOTICE 1

/**
 * struct notices - why rounds wait elsewhere in a hierarchy; only for display (F16)
 * @heard: the last notice of another member of this group, or ""
 * @sent: this member's last notice, or ""
 * @repeat: the other members may have forgotten @sent
 */
struct notices {
	char heard[FLOW_TEXT_MAX];
	char sent[FLOW_TEXT_MAX];
	bool repeat;
};

/**
 * struct level - the membership in one group
 * @flow: the process that it belongs to
 * @round: the protocol
 * @group: name of the group
 * @type: its type tag
 * @sock: the member; NULL some time after a failure
 * @self: its address
 * @oldest: it has rank 0
 * @suspended: the node has no quorum
 * @epoch: of the last view, or 0
 * @offender: the sender of the last invalid message
 * @offended: the version at that time plus one, or 0 if this view has had none
 * @reason: what holds up the rounds of this group, or ""
 * @census: whether the groups below allow rounds in this view
 * @poll: pending until the census is repeated
 * @notices: those of this group
 */
struct level {
	struct gsock_flow *flow;
	struct flow_round *round;
	char group[GROUP_NAME_MAX + 1];
	char type[GROUP_TYPE_LEN + 1];
	struct kit_sock *sock;
	struct kit_addr self;
	bool oldest;
	bool suspended;
	uint64_t epoch;
	struct kit_addr offender;
	uint64_t offended;
	char reason[FLOW_TEXT_MAX];
	struct flow_census census;
	struct kit_timer poll;
	struct notices notices;
};

/**
 * struct gsock_flow - a member that runs a program
 * @loop: the loop
 * @program: the program
 * @nested: in a hierarchy, @program, which was compiled for its levels; otherwise NULL
 * @aggregation: of all levels
 * @label: "AGGREGATION:OBJECT"
 * @levels: the member's own group, and those above it in which it is a delegate
 * @joined: entries in @levels
 * @changed: the caller's callback, or NULL
 * @arg: its argument
 * @error: the final error, or 0
 * @reason: describes @error; otherwise see gsock_flow_errmsg()
 * @refused: the level whose group has refused this delegate, or 0
 * @refusal: why it has
 * @reported: what the caller could see at the last callback, encoded
 * @work: runs update() soon
 * @guard: pending while a former member may be in its grace time
 * @tick: pending while the member waits for a view or a result
 * @retry: pending until the delegate asks the level @refused again
 */
struct gsock_flow {
	struct gsock_loop *loop;
	const struct gsock_flow_program *program;
	struct gsock_flow_program *nested;
	enum gsock_flow_aggregation aggregation;
	char label[GROUP_LABEL_MAX + 1];
	struct level levels[FLOW_LEVELS_MAX];
	unsigned int joined;
	void (*changed)(void *arg);
	void *arg;
	int error;
	char reason[FLOW_TEXT_MAX];
	unsigned int refused;
	char refusal[FLOW_TEXT_MAX];
	struct wbuf reported;
	struct kit_timer work;
	struct kit_timer guard;
	struct kit_timer tick;
	struct kit_timer retry;
};

#define for_each_level(l, f) \
	for (l = (f)->levels; l < (f)->levels + (f)->joined; l++)

static void join_parent(struct gsock_flow *f);

/* Return the number of the level @l. */
static unsigned int height(const struct level *l)
{
	return l - l->flow->levels;
}

/* Return the protocol of the member's own group, which has the inputs and outputs. */
static struct flow_round *own_round(const struct gsock_flow *f)
{
	return f->levels[0].round;
}

/* Return whether the member has had outputs since it joined, or since its node rejoined. */
static bool is_established(const struct gsock_flow *f)
{
	return flow_round_state(own_round(f))->fresh;
}

/* Leave the groups from the level @first upwards. */
static void leave_levels(struct gsock_flow *f, unsigned int first)
{
	while (f->joined > first) {
		struct level *l = &f->levels[--f->joined];

		kit_close(l->sock);
		kit_timer_stop(f->loop, &l->poll);
		flow_census_clear(&l->census);
		flow_round_free(l->round);
		*l = (struct level){};
	}
}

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
static void check(struct level *l, int err)
{
	if (err)
		fail(l->flow, flow_describe(l->flow->loop, l->group, err));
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
	return !f->error && !f->levels[0].suspended &&
	       flow_round_state(own_round(f))->fresh;
}

/* Return whether the last invalid message may still hold up a round. */
static bool has_offender(const struct level *l)
{
	uint64_t harmless_from = l->offended;

	if (!l->offended)
		return false;

	/* An invalid part may have overtaken a result, and so hold up the round after that. */
	if (flow_round_busy(l->round))
		harmless_from++;
	return flow_round_version(l->round).number < harmless_from;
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

static void explain_level(struct level *l)
{
	char node[GROUP_HOST_MAX + 1];
	struct group_identity id;

	flow_explain(l->round, l->sock, l->group, l->suspended, l->reason);
	if (!*l->reason)
		strcpy(l->reason, l->census.reason);
	if (*l->reason || !has_offender(l))
		return;

	if (!kit_identity(l->sock, l->offender, &id))
		snprintf(
			l->reason, sizeof(l->reason),
			"ignoring an invalid message from process %u on node "
			"%s: if rounds wait for it, run 'gsockctl member evict "
			"%s %u/%u'",
			id.pid, kit_node_text(l->offender.node, id.host, node),
			l->group, l->offender.node, l->offender.port);
}

/* Return the first reason that is known at any level other than @except, or "". */
static const char *first_reason(const struct gsock_flow *f,
				const struct level *except)
{
	const struct level *l;

	if (f->refused)
		return f->refusal;
	for_each_level(l, f)
		if (l != except && *l->reason)
			return l->reason;
	for_each_level(l, f)
		if (l != except && *l->notices.heard)
			return l->notices.heard;
	return "";
}

static void explain(struct gsock_flow *f)
{
	struct level *l;

	for_each_level(l, f)
		explain_level(l);
	strcpy(f->reason, first_reason(f, NULL));
}

/* Encode all that the caller can see, apart from the number of the version. */
static struct wbuf encode_visible(const struct gsock_flow *f)
{
	struct gsock_flow_version version = gsock_flow_version(f);
	struct flow_state *state = flow_round_state(own_round(f));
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

/* ---- notices (F16) ---- */

/* Tell the group of @l what this member knows from its other groups, if that is news. */
static int send_notice(struct level *l)
{
	const char *text = first_reason(l->flow, l);
	struct notices *notices = &l->notices;
	char msg[1 + FLOW_TEXT_MAX] = { MSG_NOTICE };

	if (!l->epoch || (!notices->repeat && !strcmp(text, notices->sent)))
		return 0;

	strcpy(notices->sent, text);
	notices->repeat = false;
	strcpy(msg + 1, text);
	return flow_send(l->sock, NULL, msg, 1 + strlen(text));
}

static void forget_notice(struct notices *notices)
{
	*notices->heard = '\0';

	/* The other members do the same, although this member's reason may still hold. */
	if (*notices->sent)
		notices->repeat = true;
}

static int read_notice(struct level *l, const struct kit_msg *msg)
{
	const unsigned char *text = (const unsigned char *)msg->data + 1;
	size_t len = msg->len - 1;

	if (len >= FLOW_TEXT_MAX)
		return -EBADMSG;
	if (kit_addr_equal(msg->from, l->self))
		return 0;
	if (!len)
		forget_notice(&l->notices);

	/* The text goes to a terminal. */
	for (size_t i = 0; i < len; i++)
		l->notices.heard[i] =
			isascii(text[i]) && isprint(text[i]) ? text[i] : '?';
	l->notices.heard[len] = '\0';
	return 0;
}

/* ---- taking part ---- */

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

/* Return whether this member must look at the groups below @l before it takes part. */
static bool needs_census(const struct level *l)
{
	if (l->census.complete)
		return false;
	if (height(l))
		return true;

	/* The first round of an execution needs the oldest member, which checks for all (F17). */
	return l->flow->program->recursive && l->oldest &&
	       !flow_round_version(l->round).epoch;
}

/* Return whether the groups below @l allow its rounds to run (F15, F17). */
static bool passes_census(struct level *l)
{
	struct gsock_flow *f = l->flow;
	struct flow_position place = { .group = l->group,
				       .type = l->type,
				       .level = height(l),
				       .established = is_established(f) };

	if (!needs_census(l))
		return true;
	if (!l->epoch || l->poll.pending)
		return false;

	fail(f, flow_census_take(&l->census, f->loop, &place));
	if (!l->census.complete) {
		kit_timer_start(f->loop, &l->poll,
				flow_census_delay(&l->census));
		return false;
	}

	/* A group without a delegate can be cut off, and cause no view here. */
	fail(f, enter_node_view(f));
	return !f->error;
}

/* Send what is due in the group of @l. */
static void step(struct level *l)
{
	struct gsock_flow *f = l->flow;

	/* No result of a new node view may precede the end of the guard time (F9). */
	if (passes_census(l) && !f->guard.pending)
		check(l, flow_round_step(l->round));
	if (!f->error && !f->tick.pending && flow_round_busy(l->round))
		kit_timer_start(f->loop, &f->tick, FLOW_TICK_MS);
}

static bool has_unread(const struct gsock_flow *f)
{
	const struct level *l;

	for_each_level(l, f)
		if (kit_pending(l->sock))
			return true;
	return false;
}

static bool is_suspended(const struct gsock_flow *f)
{
	const struct level *l;

	for_each_level(l, f)
		if (l->suspended)
			return true;
	return false;
}

/* Report changes to the caller, and take part in the rounds. */
static void update(struct gsock_flow *f)
{
	bool unread = !f->error && has_unread(f);
	struct level *l;

	/*
	 * An unread record may void the outputs, or end the role of a delegate, and reading
	 * it leads back here. Only the withdrawal of the outputs does not wait for that (F9).
	 */
	if (!unread || !has_outputs(f))
		report(f);
	if (unread || f->error || is_suspended(f))
		return;

	for_each_level(l, f)
		if (!f->error)
			step(l);
	if (!f->error && !f->retry.pending &&
	    flow_round_is_delegate(f->levels[f->joined - 1].round))
		join_parent(f);

	/* A step may have drawn a ticket, or found that a delegate is missing. */
	report(f);
	for_each_level(l, f)
		if (!f->error)
			check(l, send_notice(l));
}

/* ---- timers ---- */

static void work(struct kit_timer *timer)
{
	update(container_of(timer, struct gsock_flow, work));
}

static void poll_expired(struct kit_timer *timer)
{
	update(container_of(timer, struct level, poll)->flow);
}

static void retry_expired(struct kit_timer *timer)
{
	update(container_of(timer, struct gsock_flow, retry));
}

static void guard_expired(struct kit_timer *timer)
{
	struct gsock_flow *f = container_of(timer, struct gsock_flow, guard);

	if (f->error) {
		leave_levels(f, 1);
		kit_close(f->levels[0].sock);
		f->levels[0].sock = NULL;
	}
	update(f);
}

static void tick(struct kit_timer *timer)
{
	struct gsock_flow *f = container_of(timer, struct gsock_flow, tick);
	struct level *l = f->levels;

	/* No event tells why a join takes long. */
	if (!l->epoch) {
		l->suspended = kit_lacks_quorum(f->loop);
		kit_timer_start(f->loop, &f->tick, FLOW_TICK_MS);
	} else if (!is_suspended(f)) {
		for_each_level(l, f)
			check(l, flow_round_tick(l->round));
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
	struct level *l = arg;

	return flow_send(l->sock, to, data, len);
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct level *l = arg;
	struct gsock_flow *f = l->flow;

	if (!f->error && ev->view.epoch != l->epoch)
		fail(f, enter_node_view(f));
	if (f->error || !ev->members)
		return;

	/* Only the oldest member is a delegate. */
	l->oldest = ev->rank == 0;
	if (!l->oldest)
		leave_levels(f, height(l) + 1);
	if (height(l) == f->refused)
		f->refused = 0;

	l->epoch = ev->view.epoch;
	l->self = kit_addr_of(&members[ev->rank]);
	l->suspended = false;
	l->offended = 0;
	forget_notice(&l->notices);
	check(l, flow_round_view(l->round, ev, members));

	kit_timer_stop(f->loop, &l->poll);
	if (height(l))
		check(l, flow_census_view(&l->census, l->sock, members,
					  ev->members));
	else
		flow_census_clear(&l->census);
}

static void on_event(void *arg, const struct group_event *ev)
{
	struct level *l = arg;
	struct gsock_flow *f = l->flow;

	l->suspended = ev->type == GROUP_EV_SUSPENDED;
	if (ev->resumed != GROUP_RESUMED_REJOINED)
		return;

	/* The node was excluded, so its groups have other delegates now (F13). */
	leave_levels(f, 1);
	f->refused = 0;
	if (l != f->levels) {
		kit_timer_start(f->loop, &f->work, 0);
		return;
	}

	l->oldest = false;
	check(l, flow_round_rejoin(l->round));
}

static void on_message(void *arg, const struct kit_msg *msg)
{
	const uint8_t *type = msg->data;
	struct level *l = arg;
	int err;

	if (l->flow->error)
		return;

	if (l->flow->nested && msg->len && *type == MSG_NOTICE)
		err = read_notice(l, msg);
	else
		err = flow_round_message(l->round, msg);

	if (err == -EBADMSG) {
		l->offender = msg->from;
		l->offended = flow_round_version(l->round).number + 1;
	} else {
		check(l, err);
	}
}

static void on_flush(void *arg, bool empty)
{
	struct level *l = arg;

	update(l->flow);
}

/*
 * Handle the error @err of the socket of @l. Anybody can take the name of a parent while it
 * has no delegates. That must not end the groups below, so they wait for the name (F17).
 */
static void lose_level(struct level *l, int err)
{
	bool is_refusal = err == -EPROTOTYPE || err == -EPERM || err == -EACCES;
	struct gsock_flow *f = l->flow;

	if (f->error || !is_refusal || !height(l) || !is_established(f)) {
		fail(f, err);
		return;
	}

	snprintf(f->refusal, sizeof(f->refusal),
		 "%s waits to join its parent: %.200s", l[-1].group,
		 gsock_loop_error(f->loop));
	f->refused = height(l);
	leave_levels(f, f->refused);
	kit_timer_start(f->loop, &f->retry, RETRY_MS);
	kit_timer_start(f->loop, &f->work, 0);
}

static void on_closed(void *arg, int err)
{
	struct level *l = arg;
	struct gsock_flow *f = l->flow;

	if (err == -EPROTOTYPE)
		kit_fail(f->loop, err,
			 "group %s runs another program%s or aggregation than "
			 "'%s': compare with 'gsockctl member show %s', or "
			 "choose another name",
			 l->group, f->nested ? ", number of levels" : "",
			 f->label, l->group);
	lose_level(l, err);
	report(f);
}

/*
 * The type tag has the protocol's version, the place in a hierarchy, the aggregation, and 48
 * bits of the program's hash. So the kernel refuses a member that would misread the parts (F10).
 */
static void set_type(struct level *l)
{
	const struct gsock_flow *f = l->flow;
	uint64_t hash = f->program->hash >> 16;
	char kind[sizeof(FLOW_NESTED_TYPE) + 1] = "f1";

	if (f->nested)
		snprintf(kind, sizeof(kind), FLOW_NESTED_TYPE "%c",
			 '0' + f->program->nlevels - 1 - height(l));
	snprintf(l->type, sizeof(l->type), "%s%c%012" PRIx64, kind,
		 *aggregations[f->aggregation], hash);
}

/* Join the group of @l, which has its protocol, as a member with the @label. */
static int join(struct level *l, const char *label)
{
	static const struct kit_sock_ops ops = { .view = on_view,
						 .event = on_event,
						 .message = on_message,
						 .flush = on_flush,
						 .closed = on_closed };
	struct gsock_flow *f = l->flow;
	struct kit_sock_config config = {
		.group = l->group,
		.type = l->type,
		.label = label,
		/* An evicted member, too, stays for the guard time (F9). */
		.linger = true
	};

	set_type(l);
	return kit_open(f->loop, &config, &ops, l, &l->sock);
}

/* Begin to represent the highest group of this member in its parent. */
static void join_parent(struct gsock_flow *f)
{
	struct level *child = &f->levels[f->joined - 1], *l = child + 1;
	int err;

	l->round = flow_round_new_above(child->round, send_round, l);
	if (!l->round) {
		fail(f, kit_fail(f->loop, -ENOMEM, "out of memory"));
		return;
	}

	l->flow = f;
	l->poll.fn = poll_expired;
	f->joined++;

	err = join(l, flow_parent_name(child->group, l->group));
	if (err)
		lose_level(l, err);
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

/* Compile the program again, for the levels of the hierarchy @name. */
static int nest(struct gsock_flow *f, const char *name)
{
	int levels = flow_hierarchy_name(f->loop, name, f->levels[0].group);
	struct gsock_flow_error error;
	int err;

	if (levels < 0)
		return levels;

	err = flow_nest(f->program, levels, true, &f->nested, &error);
	if (err)
		return kit_fail(f->loop, err,
				"'%s' cannot run on %d levels: %s",
				f->program->name, levels, error.message);
	f->program = f->nested;
	return 0;
}

static int start(struct gsock_flow *f, const char *name)
{
	struct level *l = f->levels;
	int err;

	if (f->program->recursive && strchr(name, '/'))
		err = nest(f, name);
	else
		err = kit_group_name(f->loop, "flow", name, l->group);
	if (err)
		return err;

	l->round = flow_round_new(f->program, f->aggregation, send_round, l);
	if (!l->round)
		return kit_fail(f->loop, -ENOMEM, "out of memory");
	l->flow = f;
	l->poll.fn = poll_expired;
	f->joined = 1;

	snprintf(f->label, sizeof(f->label), "%s:%s",
		 aggregations[f->aggregation], f->program->name);
	return join(l, f->label);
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
		.aggregation = aggregation,
		.changed = changed,
		.arg = arg,
		.work.fn = work,
		.guard.fn = guard_expired,
		.tick.fn = tick,
		.retry.fn = retry_expired,
	};

	err = start(f, name);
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
	err = flow_round_set(own_round(f), input, value);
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
	check(f->levels, err);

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
	return flow_value(flow_round_state(own_round(f)), output);
}

int gsock_flow_state(struct gsock_flow *f)
{
	if (f->error)
		return kit_fail(f->loop, f->error, "%s", f->reason);
	return has_outputs(f) ? 0 : -EINPROGRESS;
}

struct gsock_flow_version gsock_flow_version(const struct gsock_flow *f)
{
	return has_outputs(f) ? flow_round_version(own_round(f)) :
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
	leave_levels(f, 0);
	kit_timer_stop(f->loop, &f->work);
	kit_timer_stop(f->loop, &f->guard);
	kit_timer_stop(f->loop, &f->tick);
	kit_timer_stop(f->loop, &f->retry);
	gsock_flow_program_free(f->nested);
	free(f->reported.data);
	free(f);
}
