// SPDX-License-Identifier: GPL-2.0
/*
 * Run one script, and check qualifiers and invariants after each event.
 *
 * The group is a log of views and multicasts, which each member reads at its own pace.
 * A unicast may overtake the log, but not the view in which it was sent. In a hierarchy
 * each group has such a log, and a delegate reads those of several groups.
 *
 * A script is a list of actions: joins, crashes and changes of inputs. The
 * members run the real protocol of rounds, each of which combines their inputs
 * and raises the version. A member is fresh once it has read the result of a
 * round. An execution lasts from the initial values until no member is fresh.
 * The timeline is the table of events that the user is shown. The rules F1 to
 * F16 are in experimental.rst.
 */
#include <err.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>
#include "flow_model.h"
#include "output.h"
#include "round/round.h"

/**
 * struct record - a view or a message
 * @next: the next record of the log, or of an inbox
 * @older: the record that was allocated before this one
 * @from: the sender of a message
 * @is_view: @data is an array of struct group_member, and not a message
 * @view: the number of the view, or of the view in which the message was sent
 * @children: of a view of a parent, a bit for each child that has a delegate in it
 * @len: bytes in @data
 * @data: the contents
 */
struct record {
	struct record *next;
	struct record *older;
	struct kit_addr from;
	bool is_view;
	uint64_t view;
	unsigned int children;
	size_t len;
	uint64_t data[];
};

/* A value that a member had. */
struct sample {
	struct sample *older;
	struct gsock_flow_version version;
	char member;
	struct gsock_flow_value value;
};

/**
 * struct membership - a member in one group
 * @member: the member
 * @level: of the group
 * @round: the protocol
 * @view: the last view that it has read
 * @children: see &record.children, of that view
 * @complete: no child has lacked a delegate at some time in that view
 * @log: where its next record of the log is or will be
 * @inbox: its unread unicasts
 */
struct membership {
	struct member *member;
	unsigned int level;
	struct flow_round *round;
	uint64_t view;
	unsigned int children;
	bool complete;
	struct record **log;
	struct record *inbox;
};

/* A group: its log, the end of that, and its @n members, the oldest first. */
struct model_group {
	struct record *log;
	struct record **tail;
	unsigned int n;
	struct membership *members[MODEL_MEMBERS_MAX];
};

/**
 * struct member - a slot
 * @run: the run
 * @round: the protocol of level 0; NULL while the slot is empty
 * @name: a letter, which is also the port of its address
 * @group: the number of its group of level 0
 * @levels: its memberships, in that group and as a delegate above it
 * @joined: entries in @levels
 * @rounds: those that it has ended since the last action
 * @fresh: it was fresh after its last event
 * @shown: its flows at that time
 * @last: for each flow, the last value that it had while it was fresh, and since when
 */
struct member {
	struct run *run;
	struct flow_round *round;
	char name[2];
	unsigned int group;
	struct membership levels[FLOW_LEVELS_MAX];
	unsigned int joined;
	unsigned int rounds;
	bool fresh;
	struct flow_state *shown;
	struct sample *last;
};

/**
 * struct run - the state of a run
 * @model: the caller's settings, and the outcome
 * @failed: @model has a failure of this run
 * @joins: so far
 * @view: the number of the last view
 * @rounds: those that have ended since the last action, at the fastest member
 * @groups: by level and number
 * @records: all records, through &record.older
 * @history: for each flow, its distinct versions and values, the latest first
 * @members: the slots
 */
struct run {
	struct model *model;
	bool failed;
	unsigned int joins;
	uint64_t view;
	unsigned int rounds;
	struct model_group groups[FLOW_LEVELS_MAX][MODEL_GROUPS_MAX];
	struct record *records;
	struct sample *history[FLOW_FLOWS_MAX];
	struct member members[MODEL_MEMBERS_MAX];
};

#define for_each_member(m, run)                                               \
	for (m = (run)->members; m < (run)->members + MODEL_MEMBERS_MAX; m++) \
		if (m->round)

/* Exit unless @err is 0. Such an error is no fault of the program that is simulated. */
static void must(int err)
{
	if (err)
		errx(EXIT_FAILURE, "the simulation has failed: %s",
		     strerror(-err));
}

/* ---- the checks ---- */

/* Record a failure of the flow or invariant @f, or of the whole program if it is NULL. */
static __attribute__((format(printf, 3, 4))) void
fail(struct run *run, const struct flow *f, const char *fmt, ...)
{
	struct gsock_flow_error *error = &run->model->error;
	va_list args;

	run->failed = true;
	run->model->culprit = f;

	*error = (struct gsock_flow_error){};
	if (f) {
		error->line = f->place.line;
		error->column = f->place.column;
	}

	va_start(args, fmt);
	vsnprintf(error->message, sizeof(error->message), fmt, args);
	va_end(args);
}

/*
 * Return whether two samples of one execution satisfy the qualifier of @f (F7). A "same"
 * flow has one value per version, and an "up" flow does not fall as the version grows.
 */
static bool qualifier_holds(const struct flow *f, const struct sample *old,
			    const struct sample *now)
{
	bool same = f->port.qualifier & GSOCK_FLOW_SAME;
	bool up = f->port.qualifier & GSOCK_FLOW_UP;

	if (same && old->version.number == now->version.number)
		return flow_equal(&old->value, &now->value);
	if (!up)
		return true;

	/* A slow member takes its sample later, but of an earlier version. */
	if (old->version.number > now->version.number)
		return flow_at_most(&now->value, &old->value);
	return flow_at_most(&old->value, &now->value);
}

static void fail_qualifier(struct run *run, const struct flow *f,
			   const struct sample *old, const struct sample *now)
{
	char *old_text = check_alloc(gsock_flow_value_format(&old->value));
	char *now_text = check_alloc(gsock_flow_value_format(&now->value));

	fail(run, f,
	     "'%s%s%s' is not %s: %.40s at %c in version %" PRIu64
	     ", then %.40s at %c in version %" PRIu64,
	     f->object ?: "", f->object ? "." : "", f->port.name,
	     flow_qualifier_name(f->port.qualifier), old_text, old->member,
	     old->version.number, now_text, now->member, now->version.number);

	free(old_text);
	free(now_text);
}

/*
 * Check two samples of @f against its qualifier. Return true if @now need not be kept,
 * because @old has the same version or because this check has failed.
 */
static bool compare(struct run *run, const struct flow *f,
		    const struct sample *old, const struct sample *now)
{
	/* Qualifiers promise nothing across executions. */
	if (old->version.seq != now->version.seq)
		return false;

	if (!qualifier_holds(f, old, now) && !run->failed) {
		fail_qualifier(run, f, old, now);
		return true;
	}
	return old->version.number == now->version.number;
}

static void copy_sample(struct sample *to, const struct sample *from)
{
	to->version = from->version;
	to->member = from->member;
	must(flow_store(&to->value, flow_copy(&from->value)));
}

/* Check the value of @f at the fresh member @m against earlier values. */
static void check_qualifier(struct member *m, const struct flow *f)
{
	struct sample **history = &m->run->history[f->index];
	struct sample *last = &m->last[f->index];
	struct sample now = {
		.version = flow_round_version(m->round),
		.member = *m->name,
		.value = *flow_value(flow_round_state(m->round), f),
	};
	struct sample *s;

	if (!f->port.qualifier || !flow_present(&now.value))
		return;

	/* Every qualifier relates the values that one member has over time. */
	compare(m->run, f, last, &now);
	if (!flow_equal(&last->value, &now.value))
		copy_sample(last, &now);

	/* Only "same" also relates them to the values of the other members. */
	if (!(f->port.qualifier & GSOCK_FLOW_SAME))
		return;
	for (s = *history; s; s = s->older)
		if (compare(m->run, f, s, &now))
			return;

	s = check_alloc(calloc(1, sizeof(*s)));
	copy_sample(s, &now);
	s->older = *history;
	*history = s;
}

/* Return a flow without a value at @state that @e uses outside its aggregates, or NULL. */
static const struct flow *valueless(const struct flow_state *state,
				    const struct flow_expr *e)
{
	const struct flow *found;

	if (!e || e->op == FLOW_OP_AGGREGATE)
		return NULL;

	if (e->flow && e->flow->kind != FLOW_CONSTANT) {
		if (flow_present(flow_value(state, e->flow)))
			return NULL;
		return e->flow;
	}

	found = valueless(state, e->a);
	if (found)
		return found;
	return valueless(state, e->b);
}

/* Check the invariant @f at each fresh member. Its aggregates range over those members. */
static void check_invariant(struct run *run, const struct flow *f)
{
	const struct flow_state *states[MODEL_MEMBERS_MAX];
	const char *names[MODEL_MEMBERS_MAX];
	const struct flow *missing;
	unsigned int n = 0, i;
	struct member *m;

	for_each_member(m, run) {
		if (!m->fresh)
			continue;

		states[n] = flow_round_state(m->round);
		names[n] = m->name;
		n++;
	}

	for (i = 0; i < n && !run->failed; i++) {
		if (!flow_violates(f, states, n, i))
			continue;

		missing = valueless(states[i], f->expr);
		if (missing)
			fail(run, f,
			     "the invariant is false at %s: '%s' has no value "
			     "there, and a comparison with no value is false",
			     names[i], missing->port.name);
		else
			fail(run, f, "the invariant is false at %s", names[i]);
	}
}

/* ---- the timeline ---- */

static bool is_shown(const struct model *model, const struct flow_state *state,
		     const struct flow *f)
{
	/* The flows of embedded objects are hidden, except for one that has failed. */
	if (f->object && f != model->culprit)
		return false;
	return state->fresh || f->kind == FLOW_INPUT;
}

/* Return " FLOW=VALUE" for each flow of @m that has changed since the last call. */
static char *take_changes(struct member *m)
{
	const struct flow_state *state = flow_round_state(m->round);
	const struct model *model = m->run->model;
	char *changes, *text;
	unsigned int i;
	size_t len;
	FILE *out;

	out = check_alloc(open_memstream(&changes, &len));
	for (i = 0; i < model->program->nflows; i++) {
		const struct flow *f = model->program->flows[i];
		const struct gsock_flow_value *v = flow_value(state, f);

		if (!is_shown(model, state, f) ||
		    flow_equal(v, flow_value(m->shown, f)))
			continue;
		must(flow_store(&m->shown->values[f->slot], flow_copy(v)));

		text = check_alloc(gsock_flow_value_format(v));
		fprintf(out, " %s%s%s=%s", f->object ?: "",
			f->object ? "." : "", f->port.name, text);
		free(text);
	}

	must(fclose(out) ? -ENOMEM : 0);
	return changes;
}

/* Add a row for @event if it is an @action of the script, or if @m shows a change. */
static void show(struct member *m, const char *event, bool action)
{
	bool became_fresh = flow_round_state(m->round)->fresh != m->fresh;
	uint64_t version = flow_round_version(m->round).number;
	const struct model *model = m->run->model;
	char *changes = take_changes(m);

	if (became_fresh)
		event = "becomes fresh";
	if (action || *changes || became_fresh)
		model->row(model->arg, m->name, version, event, changes);

	free(changes);
}

/* After @event at @m, extend the timeline, and check all invariants and qualifiers. */
static void observe(struct member *m, const char *event, bool action)
{
	struct run *run = m->run;
	const struct flow *f;

	if (run->failed)
		return;

	if (run->model->row)
		show(m, event, action);
	m->fresh = flow_round_state(m->round)->fresh;

	for (f = run->model->program->first; f; f = f->next) {
		/* An invariant of a higher level is about groups, which have no single instant. */
		if (f->kind == FLOW_INVARIANT && f->level == 0)
			check_invariant(run, f);
		else if (m->fresh)
			check_qualifier(m, f);
	}
}

/* ---- the group ---- */

/* Append a record to the log or inbox that contains the link @end. */
static struct record *append(struct run *run, struct record **end,
			     const void *data, size_t len)
{
	struct record *r = check_alloc(calloc(1, sizeof(*r) + len));

	r->len = len;
	memcpy(r->data, data, len);
	r->older = run->records;
	run->records = r;

	while (*end)
		end = &(*end)->next;
	*end = r;
	return r;
}

/* Return the number of the group of @level that @m is in or below. */
static unsigned int ancestor(const struct member *m, unsigned int level)
{
	unsigned int group = m->group;

	while (level--)
		group /= MODEL_CHILDREN;
	return group;
}

/* Return the bit for the child of a group of @level that @m is in or below. */
static unsigned int child_bit(const struct member *m, unsigned int level)
{
	return level ? 1U << ancestor(m, level - 1) % MODEL_CHILDREN : 0;
}

static struct model_group *group_of(const struct membership *in)
{
	return &in->member->run
			->groups[in->level][ancestor(in->member, in->level)];
}

static struct record *append_log(struct run *run, struct model_group *g,
				 const void *data, size_t len)
{
	struct record *r = append(run, g->tail, data, len);

	g->tail = &r->next;
	return r;
}

/* Return the member of @g with the letter @name, or NULL. */
static struct membership *find_member(const struct model_group *g,
				      uint32_t name)
{
	for (unsigned int i = 0; i < g->n; i++)
		if ((uint32_t)*g->members[i]->member->name == name)
			return g->members[i];
	return NULL;
}

/* The round protocol of the membership @arg sends to @to, or multicasts if @to is NULL. */
static int transmit(void *arg, const struct kit_addr *to, const void *data,
		    size_t len)
{
	struct membership *from = arg;
	struct run *run = from->member->run;
	struct record *r;

	if (to) {
		struct membership *receiver =
			find_member(group_of(from), to->port);

		if (!receiver)
			return -EHOSTUNREACH;
		r = append(run, &receiver->inbox, data, len);
	} else {
		r = append_log(run, group_of(from), data, len);
	}

	r->from.port = *from->member->name;
	r->view = from->view;
	return 0;
}

static void append_view(struct run *run, struct model_group *g)
{
	struct group_member list[MODEL_MEMBERS_MAX] = {};
	unsigned int children = 0;
	struct record *r;

	for (unsigned int i = 0; i < g->n; i++) {
		const struct membership *in = g->members[i];

		list[i].port = *in->member->name;
		children |= child_bit(in->member, in->level);
	}

	r = append_log(run, g, list, g->n * sizeof(*list));
	r->is_view = true;
	r->view = ++run->view;
	r->children = children;
}

/* Have @m join the group of its next level. The caller creates the protocol. */
static struct membership *join_group(struct member *m)
{
	struct membership *in = &m->levels[m->joined];
	struct model_group *g;

	in->member = m;
	in->level = m->joined++;

	g = group_of(in);
	if (!g->tail)
		g->tail = &g->log;
	in->log = g->tail;
	g->members[g->n++] = in;
	append_view(m->run, g);
	return in;
}

static void leave_group(struct membership *in)
{
	struct model_group *g = group_of(in);
	unsigned int n = 0;

	for (unsigned int i = 0; i < g->n; i++)
		if (g->members[i] != in)
			g->members[n++] = g->members[i];
	g->n = n;

	append_view(in->member->run, g);
	flow_round_free(in->round);
}

static void read_view(struct membership *in, const struct record *r)
{
	const struct group_member *list = (const void *)r->data;
	struct group_event ev = {
		.type = GROUP_EV_VIEW,
		.view = { .epoch = 1, .seq = r->view },
		.members = r->len / sizeof(*list),
	};

	while (list[ev.rank].port != (uint32_t)*in->member->name)
		ev.rank++;

	in->view = r->view;
	in->children = r->children;
	in->complete = false;
	must(flow_round_view(in->round, &ev, list));
}

static void read_message(struct membership *in, const struct record *r,
			 bool unicast)
{
	struct member *m = in->member;
	uint64_t version = flow_round_version(m->round).number;
	struct kit_msg msg = {
		.from = r->from,
		.data = r->data,
		.len = r->len,
		.safe = !unicast,
	};

	must(flow_round_message(in->round, &msg));

	/* A message that changes the version has ended a round. */
	if (flow_round_version(m->round).number != version)
		m->rounds++;
	m->run->rounds = MAX(m->run->rounds, m->rounds);
}

/* Have @in read the next record of its inbox, or of the log. */
static void read_record(struct membership *in, bool unicast)
{
	const struct record *r = unicast ? in->inbox : *in->log;

	if (unicast)
		in->inbox = r->next;
	else
		in->log = &(*in->log)->next;

	if (r->is_view)
		read_view(in, r);
	else
		read_message(in, r, unicast);
}

/* Return whether each child with a live member has a delegate in the view of @in (F15). */
static bool has_all_delegates(const struct membership *in)
{
	unsigned int group = ancestor(in->member, in->level);
	struct member *m;

	for_each_member(m, in->member->run)
		if (ancestor(m, in->level) == group &&
		    child_bit(m, in->level) & ~in->children)
			return false;
	return true;
}

/* Let @m send what is due in each of its groups, and become a delegate if it has to. */
static void step_member(struct member *m)
{
	struct flow_round *highest = m->levels[m->joined - 1].round;
	struct membership *in;

	for (in = m->levels; in < m->levels + m->joined; in++) {
		if (!in->complete)
			in->complete = has_all_delegates(in);
		if (in->complete)
			must(flow_round_step(in->round));
	}

	if (!flow_round_is_delegate(highest))
		return;

	in = join_group(m);
	in->round = check_alloc(flow_round_new_above(highest, transmit, in));
	observe(m,
		in->level == 1 ? "becomes a delegate" :
				 "becomes a higher delegate",
		true);
}

/* Show and check the state of @m after an event, and let @m send what is due. */
static void react(struct member *m, const char *event, bool action)
{
	bool wants_ticket = flow_round_state(m->round)->wants_ticket[0];

	observe(m, event, action);
	step_member(m);
	if (wants_ticket)
		observe(m, "draws a ticket", false);
}

/* A record that can be read now: the next of @reader's inbox, or of the log. */
struct choice {
	struct membership *reader;
	bool unicast;
};

/*
 * Have one member read one record: a random one, or the first if @random is NULL. Return
 * false if none is left.
 */
static bool deliver(struct run *run, unsigned short *random)
{
	struct choice choices[2 * FLOW_LEVELS_MAX * MODEL_MEMBERS_MAX];
	const struct choice *choice = &choices[0];
	struct membership *in;
	unsigned int n = 0;
	struct member *m;

	for_each_member(m, run) {
		for (in = m->levels; in < m->levels + m->joined; in++) {
			if (*in->log)
				choices[n++] =
					(struct choice){ in, .unicast = false };

			/* A unicast waits until the reader has the view in which it was sent. */
			if (in->inbox && in->inbox->view <= in->view)
				choices[n++] =
					(struct choice){ in, .unicast = true };
		}
	}
	if (!n)
		return false;

	if (random)
		choice = &choices[nrand48(random) % n];
	read_record(choice->reader, choice->unicast);
	react(choice->reader->member, "ends a round", false);
	return true;
}

/* ---- the script ---- */

static void join(struct run *run, struct member *m, unsigned int group,
		 enum gsock_flow_aggregation aggregation)
{
	const struct gsock_flow_program *p = run->model->program;
	char event[32] = "joins";
	struct membership *in;

	*m = (struct member){ .run = run, .group = group };
	m->name[0] = 'A' + run->joins++;
	m->shown = check_alloc(flow_state_new(p));
	m->last = check_alloc(calloc(p->nflows, sizeof(*m->last)));

	in = join_group(m);
	in->round = check_alloc(flow_round_new(p, aggregation, transmit, in));
	m->round = in->round;

	/* In a hierarchy, the groups are called top/1, top/2 and so on. */
	if (p->nlevels > 1)
		strcat(event, " top");
	for (unsigned int level = p->nlevels - 1; level--;)
		sprintf(event + strlen(event), "/%u",
			1 + ancestor(m, level) % MODEL_CHILDREN);
	react(m, event, true);
}

static void leave(struct member *m)
{
	unsigned int i;

	for (i = 0; i < m->shown->program->nflows; i++)
		free(m->last[i].value.ranges);
	free(m->last);
	flow_state_free(m->shown);

	while (m->joined)
		leave_group(&m->levels[--m->joined]);
	m->round = NULL;
}

/*
 * Return the value that follows @old: a bool is inverted, a set gains or loses the
 * element @num, and an integer becomes @num. The caller frees its ranges.
 */
static struct gsock_flow_value next_value(const struct gsock_flow_value *old,
					  int64_t num)
{
	struct gsock_flow_range range = { .first = num, .last = num };
	struct gsock_flow_value element = {
		.type = GSOCK_FLOW_SET,
		.count = 1,
		.ranges = &range,
	};

	switch (old->type) {
	case GSOCK_FLOW_BOOL:
		return FLOW_VALUE(BOOL, !old->num);
	case GSOCK_FLOW_SET:
		if (flow_at_most(&element, old))
			return flow_set_op(FLOW_SET_MINUS, old, &element);
		return flow_set_op(FLOW_SET_UNION, old, &element);
	default:
		return FLOW_VALUE(INT, num);
	}
}

/* Set an input. Return false if it would not change, or is "up" and would fall. */
static bool change(struct member *m, const struct model_action *a)
{
	const struct flow *f = m->run->model->program->flows[a->input];
	const struct gsock_flow_value *old =
		flow_value(flow_round_state(m->round), f);
	struct gsock_flow_value value = next_value(old, a->num);
	int err = -ERANGE;

	if (!flow_equal(&value, old))
		err = flow_round_set(m->round, f, &value);
	free(value.ranges);
	if (err == -ERANGE)
		return false;
	must(err);

	react(m, "sets an input", true);
	return true;
}

static void crash(struct run *run, struct member *victim)
{
	struct member *m;

	if (run->model->row)
		show(victim, "crashes", true);
	leave(victim);

	/* An invariant can depend on the member that is gone, and a parent can wait for it. */
	for_each_member(m, run)
		react(m, "", false);
}

/* Return false if the action @a is impossible, and is skipped. */
static bool perform(struct run *run, const struct model_action *a,
		    enum gsock_flow_aggregation aggregation)
{
	struct member *m = &run->members[a->slot];

	if (a->verb == MODEL_JOIN) {
		if (m->round)
			return false;
		join(run, m, a->group, aggregation);
		return true;
	}

	if (!m->round)
		return false;
	if (a->verb == MODEL_SET)
		return change(m, a);

	crash(run, m);
	return true;
}

/* Make the deliveries that follow the action @a, and check that the rounds end. */
static void let_time_pass(struct run *run, const struct model_action *a)
{
	unsigned short random[3] = { a->order, a->order >> 16 };
	const struct model *model = run->model;
	unsigned int limit = model->rounds * model_scale(model);
	uint32_t left = a->deliveries;
	struct member *m;

	for_each_member(m, run)
		m->rounds = 0;
	run->rounds = 0;

	while (left-- && !run->failed && run->rounds < limit)
		if (!deliver(run, a->order ? random : NULL))
			return;

	if (run->rounds == limit && !model->endless && !run->failed)
		fail(run, NULL,
		     "the rounds go on although no input and no member "
		     "changes");
}

static void free_samples(struct sample *s)
{
	while (s) {
		struct sample *older = s->older;

		free(s->value.ranges);
		free(s);
		s = older;
	}
}

static void free_run(struct run *run)
{
	struct member *m;
	unsigned int i;

	for_each_member(m, run)
		leave(m);

	while (run->records) {
		struct record *r = run->records;

		run->records = r->older;
		free(r);
	}

	for (i = 0; i < FLOW_FLOWS_MAX; i++)
		free_samples(run->history[i]);
}

unsigned int model_run(struct model *model, const struct model_script *script)
{
	struct run run = { .model = model };
	unsigned int done = 0;

	while (done < script->length && !run.failed) {
		const struct model_action *a = &script->actions[done++];

		if (perform(&run, a, script->aggregation))
			let_time_pass(&run, a);
	}

	free_run(&run);
	return run.failed ? done : 0;
}
