// SPDX-License-Identifier: GPL-2.0
/*
 * Run one script, and check qualifiers and invariants after each event.
 *
 * The group is a log of views and multicasts, which each member reads at its own pace.
 * A unicast may overtake the log, but not the view in which it was sent.
 */
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include "cmd/flow_model.h"
#include "output.h"
#include "round/round.h"

/* A view, whose @data are its members, or a message. */
struct record {
	struct record *next;
	struct record *older;
	struct kit_addr from;
	bool is_view;
	uint64_t view;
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
 * struct member - a slot
 * @run: the run
 * @round: the member's protocol; NULL while the slot is empty
 * @name: a letter, which is also the port of its address
 * @view: the last view that it has read
 * @log: where its next record of the log is or will be
 * @inbox: its unread unicasts
 * @rounds: those that it has ended since the last action
 * @fresh: it was fresh after its last event
 * @shown: its flows at that time
 * @last: for each flow, the last value that it had while it was fresh, and since when
 */
struct member {
	struct run *run;
	struct flow_round *round;
	char name[2];
	uint64_t view;
	struct record **log;
	struct record *inbox;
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
 * @tail: the end of the log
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
	struct record **tail;
	struct record *records;
	struct sample *history[FLOW_FLOWS_MAX];
	struct member members[MODEL_MEMBERS_MAX];
};

#define for_each_member(m, run)                                               \
	for (m = (run)->members; m < (run)->members + MODEL_MEMBERS_MAX; m++) \
		if (m->round)

static void must(int err)
{
	if (err)
		errx(EXIT_FAILURE, "the simulation has failed: %s",
		     strerror(-err));
}

/* ---- the checks ---- */

#define FAIL(run, flow, ...)                                           \
	snprintf(fail(run, flow), sizeof((run)->model->error.message), \
		 __VA_ARGS__)

static char *fail(struct run *run, const struct flow *f)
{
	struct flow_place place = f ? f->place : (struct flow_place){};

	run->failed = true;
	run->model->culprit = f;
	run->model->error =
		(struct gsock_flow_error){ place.line, place.column };
	return run->model->error.message;
}

/* Check F7 for two samples of @f. Return whether @now adds nothing to @old. */
static bool compare(struct run *run, const struct flow *f,
		    const struct sample *old, const struct sample *now)
{
	uint64_t before = old->version.number, after = now->version.number;
	bool same = f->port.qualifier & GSOCK_FLOW_SAME, holds = true;
	bool up = f->port.qualifier & GSOCK_FLOW_UP;
	char *a, *b;

	if (old->version.seq != now->version.seq)
		return false;
	if (same && before == after)
		holds = flow_equal(&old->value, &now->value);
	else if (up && before > after)
		holds = flow_at_most(&now->value, &old->value);
	else if (up)
		holds = flow_at_most(&old->value, &now->value);
	if (holds || run->failed)
		return before == after;
	a = check_alloc(gsock_flow_value_format(&old->value));
	b = check_alloc(gsock_flow_value_format(&now->value));
	FAIL(run, f,
	     "'%s%s%s' is not %s: %.40s at %c in version %" PRIu64
	     ", then %.40s at %c in version %" PRIu64,
	     f->object ?: "", f->object ? "." : "", f->port.name,
	     flow_qualifier_name(f->port.qualifier), a, old->member, before, b,
	     now->member, after);
	free(a);
	free(b);
	return true;
}

static void keep(struct sample *to, const struct sample *now)
{
	to->version = now->version;
	to->member = now->member;
	must(flow_store(&to->value, flow_copy(&now->value)));
}

static void check_qualifier(struct member *m, const struct flow *f)
{
	struct sample now = { NULL, flow_round_version(m->round), *m->name,
			      *flow_value(flow_round_state(m->round), f) };
	struct sample **history = &m->run->history[f->index], *s;

	if (!f->port.qualifier || !flow_present(&now.value))
		return;
	compare(m->run, f, &m->last[f->index], &now);
	if (!flow_equal(&m->last[f->index].value, &now.value))
		keep(&m->last[f->index], &now);
	if (!(f->port.qualifier & GSOCK_FLOW_SAME))
		return;
	for (s = *history; s; s = s->older)
		if (compare(m->run, f, s, &now))
			return;
	s = check_alloc(calloc(1, sizeof(*s)));
	keep(s, &now);
	s->older = *history;
	*history = s;
}

/* Return a flow without a value at @state that @e uses outside its aggregates, or NULL. */
static const struct flow *valueless(const struct flow_state *state,
				    const struct flow_expr *e)
{
	if (!e || e->op == FLOW_OP_AGGREGATE)
		return NULL;
	if (e->flow && e->flow->kind != FLOW_CONSTANT)
		return flow_present(flow_value(state, e->flow)) ? NULL :
								  e->flow;
	return valueless(state, e->a) ?: valueless(state, e->b);
}

static void check_invariant(struct run *run, const struct flow *f)
{
	const struct flow_state *states[MODEL_MEMBERS_MAX];
	const char *names[MODEL_MEMBERS_MAX];
	const struct flow *none;
	unsigned int n = 0, i;
	struct member *m;

	for_each_member(m, run) {
		states[n] = flow_round_state(m->round);
		names[n] = m->name;
		n += m->fresh;
	}
	for (i = 0; i < n && !run->failed; i++) {
		if (!flow_violates(f, states, n, i))
			continue;
		none = valueless(states[i], f->expr);
		if (none)
			FAIL(run, f,
			     "the invariant is false at %s: '%s' has no value "
			     "there, and a comparison with no value is false",
			     names[i], none->port.name);
		else
			FAIL(run, f, "the invariant is false at %s", names[i]);
	}
}

/* ---- the timeline ---- */

/* Add a row for @event if it is an @action of the script, or if @m shows a change. */
static void show(struct member *m, const char *event, bool action)
{
	const struct flow_state *state = flow_round_state(m->round);
	const struct model *model = m->run->model;
	char *changes, *text;
	unsigned int i;
	size_t len;
	FILE *out = check_alloc(open_memstream(&changes, &len));

	for (i = 0; i < model->program->nflows; i++) {
		const struct flow *f = model->program->flows[i];
		const struct gsock_flow_value *v = flow_value(state, f);

		if ((f->object && f != model->culprit) ||
		    (!state->fresh && f->kind != FLOW_INPUT) ||
		    flow_equal(v, flow_value(m->shown, f)))
			continue;
		must(flow_store(&m->shown->values[f->slot], flow_copy(v)));
		text = check_alloc(gsock_flow_value_format(v));
		fprintf(out, " %s%s%s=%s", f->object ?: "",
			f->object ? "." : "", f->port.name, text);
		free(text);
	}
	must(fclose(out) ? -ENOMEM : 0);
	if (action || len || state->fresh != m->fresh)
		model->row(model->arg, m->name,
			   flow_round_version(m->round).number,
			   state->fresh == m->fresh ? event : "becomes fresh",
			   changes);
	free(changes);
}

static void observe(struct member *m, const char *event, bool action)
{
	struct run *run = m->run;
	const struct gsock_flow_program *p = run->model->program;
	const struct flow *f;

	if (run->failed)
		return;
	if (run->model->row)
		show(m, event, action);
	m->fresh = flow_round_state(m->round)->fresh;
	for (f = p->first; f; f = f->next) {
		if (f->kind == FLOW_INVARIANT)
			check_invariant(run, f);
		else if (m->fresh)
			check_qualifier(m, f);
	}
}

/* ---- the group ---- */

/* Append a record at *@end. */
static struct record *append(struct run *run, struct record **end,
			     const void *data, size_t len)
{
	struct record *r = check_alloc(calloc(1, sizeof(*r) + len));

	r->older = run->records;
	r->len = len;
	memcpy(r->data, data, len);
	run->records = r;
	while (*end)
		end = &(*end)->next;
	*end = r;
	if (end == run->tail)
		run->tail = &r->next;
	return r;
}

static int transmit(void *arg, const struct kit_addr *to, const void *data,
		    size_t len)
{
	struct member *from = arg, *m;
	struct record **end = to ? NULL : from->run->tail, *r;

	for_each_member(m, from->run)
		if (to && to->port == (uint32_t)*m->name)
			end = &m->inbox;
	if (!end)
		return -EHOSTUNREACH;
	r = append(from->run, end, data, len);
	r->from.port = *from->name;
	r->view = from->view;
	return 0;
}

static void append_view(struct run *run)
{
	struct group_member list[MODEL_MEMBERS_MAX] = {};
	struct record *r;
	struct member *m;
	size_t n = 0;
	int name;

	for (name = 'A'; name <= 'Z'; name++)
		for_each_member(m, run)
			if (*m->name == name)
				list[n++].port = name;
	r = append(run, run->tail, list, n * sizeof(*list));
	r->is_view = true;
	r->view = ++run->view;
}

static void read_record(struct member *m, bool unicast)
{
	const struct record *r = unicast ? m->inbox : *m->log;
	const struct group_member *list = (const void *)r->data;
	struct kit_msg msg = { r->from, r->data, r->len, !unicast };
	struct group_event ev = { .type = GROUP_EV_VIEW,
				  .view = { 1, r->view },
				  .members = r->len / sizeof(*list) };
	uint64_t version = flow_round_version(m->round).number;

	if (unicast)
		m->inbox = r->next;
	else
		m->log = &(*m->log)->next;
	if (!r->is_view) {
		must(flow_round_message(m->round, &msg));
		m->rounds += flow_round_version(m->round).number != version;
		m->run->rounds = MAX(m->run->rounds, m->rounds);
		return;
	}
	while (list[ev.rank].port != (uint32_t)*m->name)
		ev.rank++;
	m->view = r->view;
	must(flow_round_view(m->round, &ev, list));
}

/* Show and check the state of @m after an event, and let @m send what is due. */
static void react(struct member *m, const char *event, bool action)
{
	bool wants_ticket = flow_round_state(m->round)->wants_ticket;

	observe(m, event, action);
	must(flow_round_step(m->round));
	if (wants_ticket)
		observe(m, "draws a ticket", false);
}

/* Have one member read one record. Return false if none is left. */
static bool deliver(struct run *run, unsigned short *random)
{
	unsigned int choices[2 * MODEL_MEMBERS_MAX], n = 0, choice;
	struct member *m;

	for_each_member(m, run) {
		if (*m->log)
			choices[n++] = 2 * (m - run->members);
		if (m->inbox && m->inbox->view <= m->view)
			choices[n++] = 2 * (m - run->members) + 1;
	}
	if (!n)
		return false;
	choice = choices[random ? nrand48(random) % n : 0];
	m = &run->members[choice / 2];
	read_record(m, choice % 2);
	react(m, "ends a round", false);
	return true;
}

/* ---- the script ---- */

static void join(struct run *run, struct member *m,
		 enum gsock_flow_aggregation aggregation)
{
	const struct gsock_flow_program *p = run->model->program;

	*m = (struct member){ run, .name = { 'A' + run->joins++ },
			      .log = run->tail };
	m->round = check_alloc(flow_round_new(p, aggregation, transmit, m));
	m->shown = check_alloc(flow_state_new(p));
	m->last = check_alloc(calloc(p->nflows, sizeof(*m->last)));
	append_view(run);
	react(m, "joins", true);
}

static void leave(struct member *m)
{
	unsigned int i;

	for (i = 0; i < m->shown->program->nflows; i++)
		free(m->last[i].value.ranges);
	free(m->last);
	flow_state_free(m->shown);
	flow_round_free(m->round);
	m->round = NULL;
}

/* Return false if the input would not change, or is "up" and would fall. */
static bool change(struct member *m, const struct model_action *a)
{
	const struct flow *f = m->run->model->program->flows[a->input];
	const struct gsock_flow_value *old =
		flow_value(flow_round_state(m->round), f);
	struct gsock_flow_range range = { a->num, a->num };
	struct gsock_flow_value element = { GSOCK_FLOW_SET, 1, 0, &range };
	struct gsock_flow_value v = FLOW_VALUE(INT, a->num);
	int err;

	if (old->type == GSOCK_FLOW_BOOL)
		v = FLOW_VALUE(BOOL, !old->num);
	else if (old->type == GSOCK_FLOW_SET)
		v = flow_set_op(flow_at_most(&element, old) ? FLOW_SET_MINUS :
							      FLOW_SET_UNION,
				old, &element);
	err = flow_equal(&v, old) ? -ERANGE : flow_round_set(m->round, f, &v);
	free(v.ranges);
	if (err == -ERANGE)
		return false;
	must(err);
	react(m, "sets an input", true);
	return true;
}

static bool perform(struct run *run, const struct model_action *a,
		    enum gsock_flow_aggregation aggregation)
{
	struct member *m = &run->members[a->slot];

	if (!m->round != (a->verb == MODEL_JOIN))
		return false;
	if (a->verb == MODEL_SET)
		return change(m, a);
	if (a->verb == MODEL_JOIN) {
		join(run, m, aggregation);
		return true;
	}
	if (run->model->row)
		show(m, "crashes", true);
	leave(m);
	append_view(run);
	/* An invariant can depend on the member that is gone. */
	for_each_member(m, run)
		observe(m, "", false);
	return true;
}

static void let_time_pass(struct run *run, const struct model_action *a)
{
	unsigned short random[3] = { a->order, a->order >> 16 };
	uint32_t left = a->deliveries;
	struct member *m;

	for_each_member(m, run)
		m->rounds = 0;
	run->rounds = 0;
	while (left-- && !run->failed && run->rounds < run->model->rounds)
		if (!deliver(run, a->order ? random : NULL))
			return;
	if (run->rounds == run->model->rounds && !run->model->endless &&
	    !run->failed)
		FAIL(run, NULL,
		     "the rounds go on although no input and no member "
		     "changes");
}

static void free_run(struct run *run)
{
	struct sample **history, *s;
	struct record *r;
	struct member *m;

	for_each_member(m, run)
		leave(m);
	while ((r = run->records)) {
		run->records = r->older;
		free(r);
	}
	for (history = run->history; history < run->history + FLOW_FLOWS_MAX;
	     history++) {
		while ((s = *history)) {
			*history = s->older;
			free(s->value.ranges);
			free(s);
		}
	}
}

unsigned int model_run(struct model *model, const struct model_script *script)
{
	struct record *log = NULL;
	struct run run = { model, .tail = &log };
	const struct model_action *a = script->actions;

	for (; a < script->actions + script->length && !run.failed; a++)
		if (perform(&run, a, script->aggregation))
			let_time_pass(&run, a);
	free_run(&run);
	return run.failed ? a - script->actions : 0;
}
