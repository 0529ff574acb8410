// SPDX-License-Identifier: GPL-2.0
/*
 * The standard programs of the flow language in each aggregation, under faults. Checked
 * all the time: the qualifiers (F7), and what each program promises. Checked at the end:
 * no starvation, silence, and outputs that follow from the inputs.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "round.h"

/* A holder uses the resource this often. */
#define TICK_MS 10
/* A holder that has stalled for longer is kept out by its version only. */
#define STALL_MS 40
/* Longer than any timer of a member. */
#define SILENCE_MS 4000
#define VERSIONS_MAX 8192

#define for_each_member(m) for (m = w->member; m < w->member + w->n; m++)

/* The outputs of each version of an execution, and the last grant of the lock. */
struct execution {
	struct execution *next;
	uint64_t epoch;
	uint64_t seq;
	uint64_t granted;
	const struct round_member *holder;
	struct {
		bool seen;
		uint64_t out[ROUND_PORTS];
	} version[VERSIONS_MAX];
};

static struct round_world *w;

static bool is(const char *object)
{
	return !strcmp(w->object, object);
}

/* Return input or output number @n, or NULL. */
static const struct gsock_flow_port *port_of(const struct round_member *m,
					     bool output, int n)
{
	const struct gsock_flow_port *port;

	for (int i = 0; (port = gsock_flow_program_port(m->program, i)); i++)
		if (port->output == output && !n--)
			break;
	return port;
}

static bool at_most(const struct gsock_flow_port *port, uint64_t a, uint64_t b)
{
	return port->type == GSOCK_FLOW_SET ? !(a & ~b) : a <= b;
}

/* Return the output that is the least input of the members that have reached it, or -1. */
static int least_output(void)
{
	if (is("elect") || is("barrier") || is("stable"))
		return 0;
	return is("repair") ? 1 : -1;
}

/* ---- checkers ---- */

static struct execution *execution_of(struct gsock_flow_version v)
{
	struct execution *execution = w->executions;

	while (execution &&
	       (execution->epoch != v.epoch || execution->seq != v.seq))
		execution = execution->next;
	if (execution)
		return execution;
	execution = sim_alloc(sizeof(*execution));
	execution->next = w->executions;
	execution->epoch = v.epoch;
	execution->seq = v.seq;
	w->executions = execution;
	sim_count("executions");
	return execution;
}

/* F7: compare with the nearest version that any member has had, in direction @step. */
static void check_qualifiers(const struct round_member *m,
			     const struct execution *execution, int step)
{
	const struct gsock_flow_port *port;
	int64_t now = m->version.number, v = now;

	while (v >= 0 && v < VERSIONS_MAX && !execution->version[v].seen)
		v += step;
	if (v < 0 || v == VERSIONS_MAX)
		return;
	for (int i = 0; (port = port_of(m, true, i)); i++) {
		uint64_t other = execution->version[v].out[i], out = m->out[i];

		if (port->qualifier & GSOCK_FLOW_SAME && v == now &&
		    out != other)
			sim_fail("not same: %s is %#jx and %#jx in version %jd",
				 port->name, out, other, v);
		if (port->qualifier == (GSOCK_FLOW_SAME | GSOCK_FLOW_UP) &&
		    !at_most(port, v < now ? other : out,
			     v < now ? out : other))
			sim_fail("not s-up: %s is %#jx in version %jd, %#jx in "
				 "%jd",
				 port->name, out, now, other, v);
	}
}

/*
 * The member has a new version, and has not yet given a part from other inputs than the
 * present ones. @old are its last outputs, or NULL after a withdrawal.
 */
static void check_program(struct round_member *m, const uint64_t *old)
{
	int least = least_output();
	bool reached;

	if (least >= 0 && !w->nested) {
		reached = at_most(port_of(m, true, least), m->out[least],
				  m->set[0]);
		if (old && m->follows && !reached)
			sim_fail("%s has left a member behind", w->object);
		m->follows = reached;
	}
	if (is("decide")) {
		SIM_CHECK(!(m->out[0] & m->out[1]));
		SIM_CHECK(!old || !(m->out[0] & ~old[0] & ~m->set[0]));
	}
	if (is("load"))
		SIM_CHECK(m->out[0] <= m->out[1] && m->out[1] < 64);
}

/* In a hierarchy, what is stable at @me has been received in all groups. */
static void check_intersection(const struct round_member *me)
{
	const struct round_member *m;

	for_each_member(m) {
		if (m->counts && me->out[0] & ~m->set[0])
			sim_fail("%#jx is stable in %s, but member %td of %s has only %#jx",
				 me->out[0], me->name, m - w->member, m->name, m->set[0]);
	}
}

static uint64_t number_of(const struct gsock_flow_value *value)
{
	uint64_t num = value->num;

	for (uint32_t i = 0; i < value->count; i++) {
		SIM_CHECK(value->ranges[i].first >= 0 &&
			  value->ranges[i].last < 63);
		num |= (2ULL << value->ranges[i].last) -
		       (1ULL << value->ranges[i].first);
	}
	return num;
}

static void observe(struct round_member *m)
{
	uint64_t last = m->version.number;
	const struct gsock_flow_port *port;
	uint64_t old[ROUND_PORTS];
	struct execution *execution;

	memcpy(old, m->out, sizeof(old));
	m->state = gsock_flow_state(m->flow);
	m->version = gsock_flow_version(m->flow);
	snprintf(m->errmsg, sizeof(m->errmsg), "%s", gsock_flow_errmsg(m->flow));
	for (int i = 0; (port = port_of(m, true, i)); i++) {
		SIM_CHECK(!m->state ||
			  !gsock_flow_get(m->flow, port->name)->type);
		m->out[i] = number_of(gsock_flow_get(m->flow, port->name));
	}
	if (m->state) {
		m->counts = false;
		return;
	}
	SIM_CHECK(m->version.epoch && m->version.number < VERSIONS_MAX);
	if (w->nested && is("stable"))
		check_intersection(m);
	execution = execution_of(m->version);
	check_qualifiers(m, execution, -1);
	check_qualifiers(m, execution, 1);
	execution->version[m->version.number].seen = true;
	memcpy(execution->version[m->version.number].out, m->out,
	       sizeof(m->out));
	if (m->version.number != last)
		check_program(m, last ? old : NULL);
}

static bool uses_lock(const struct round_member *m)
{
	return m->until > sim_ms() && !m->stalled &&
	       sim_ms() - m->tick <= STALL_MS;
}

static void check_grant(struct round_member *me)
{
	struct execution *execution = execution_of(me->version);
	const struct round_member *m;

	if (me->proc->node->suspended)
		sim_fail("void grant: the node is suspended");
	for_each_member(m) if (m != me && uses_lock(m))
		sim_fail("overlap: members %td and %td hold the lock",
			 m - w->member, me - w->member);
	if (execution->holder != me && me->version.number <= execution->granted)
		sim_fail("a grant in version %ju follows one in %ju",
			 me->version.number, execution->granted);
	execution->holder = me;
	execution->granted = me->version.number;
}

/* The outputs that must result when the inputs rest. */
static void check_final(const struct round_member *me)
{
	uint64_t all = -1, any[2] = {}, sum = 0, max = 0, least = -1;
	int n = 0, holders = 0, k = least_output();
	const struct round_member *m;

	for_each_member(m)
	{
		if (!m->flow)
			continue;
		SIM_CHECK(strcmp(m->name, me->name) ||
			!memcmp(&m->version, &me->version, sizeof(m->version)));
		n++;
		holders += m->holds;
		all &= m->in[0];
		any[0] |= m->in[0];
		any[1] |= m->in[1];
		sum += m->in[0];
		max = m->in[0] > max ? m->in[0] : max;
		if (k < 0 ||
		    !at_most(port_of(m, true, k), me->out[k], m->in[0]))
			continue;
		if (is("stable") || is("repair"))
			least &= m->in[0];
		else if (m->in[0] < least)
			least = m->in[0];
	}
	SIM_CHECK(least == -1ULL || me->out[k] == least);
	if (is("lock"))
		SIM_CHECK(holders == !!any[0]);
	if (is("repair"))
		SIM_CHECK(me->out[0] == (any[0] & ~me->in[0]));
	if (is("decide"))
		SIM_CHECK(!((all | any[1]) & ~(me->out[0] | me->out[1])));
	if (is("load"))
		SIM_CHECK(me->out[0] == sum / n && me->out[1] == max);
}

void round_settle(void)
{
	uint64_t end = sim_ms() + 10 * SILENCE_MS;
	const struct round_member *m;
	int sent;

	do {
		if (sim_ms() > end)
			sim_fail("the members do not fall silent");
		sent = w->sent;
		sim_run(SILENCE_MS);
	} while (sent != w->sent);
	for_each_member(m)
	{
		if (!m->flow)
			continue;
		if (m->state || *m->errmsg)
			sim_fail("member %td has the state %d: %s",
				 m - w->member, m->state, m->errmsg);
		check_final(m);
	}
}

/* ---- members ---- */

static void changed(void *arg)
{
	struct round_member *m = arg;

	observe(m);
	sim_trace("state %d, version %ju: %#jx %#jx %s", m->state,
		  m->version.number, m->out[0], m->out[1], m->errmsg);
	if (!is("lock") || m->holds == !!m->out[0])
		return;
	m->holds = m->out[0];
	m->until = m->holds ? UINT64_MAX : sim_ms() + GSOCK_FLOW_GRACE_MS;
	if (!m->holds) {
		sim_count("losses");
		return;
	}
	check_grant(m);
	m->tick = sim_ms();
	m->stalled = false;
	m->next = sim_ms() + sim_random(sim_one_in(4) ? 2000 : 50);
	m->grants++;
	sim_count("grants");
}

static bool failed(const struct round_member *m)
{
	return m->state && m->state != -EINPROGRESS;
}

static void set_input(struct round_member *m, int i)
{
	const struct gsock_flow_port *port = port_of(m, false, i);
	struct gsock_flow_range ranges[64];
	struct gsock_flow_value value = { port->type };
	int err;

	if (port->type != GSOCK_FLOW_SET)
		value.num = m->in[i];
	else
		value.ranges = ranges;
	for (int bit = 0; bit < 63 && value.ranges; bit++)
		if (m->in[i] >> bit & 1)
			ranges[value.count++] =
				(struct gsock_flow_range){ bit, bit };
	/* A holder stops using the resource before it releases the lock. */
	if (is("lock") && !m->in[i]) {
		m->holds = false;
		m->until = 0;
	}
	err = gsock_flow_set(m->flow, port->name, &value);
	SIM_CHECK(!err || err == -ENOMEM || err == gsock_flow_state(m->flow));
	if (!err)
		m->set[i] = m->in[i];
}

/* Numbers and elements rise with time. A member that has restarted is far behind. */
static void change_input(struct round_member *m)
{
	uint64_t front = sim_ms() < 24000 ? 1 + sim_ms() / 400 : 61;
	uint64_t bit = 1ULL << sim_random(front);

	m->next = sim_ms() + sim_random(sim_one_in(3) ? 5 : 800);
	if (is("lock")) {
		/* Waiters rarely give up, and never once the faults are over. */
		if (m->holds || !m->in[0] ||
		    (m->proc->restart && sim_one_in(8)))
			m->in[0] = !m->in[0];
	} else if (is("load")) {
		m->in[0] = sim_random(64);
	} else if (is("elect") || is("barrier")) {
		m->in[0] += m->in[0] < front ? sim_random(front - m->in[0]) : 1;
	} else if (is("decide") && sim_one_in(6)) {
		m->in[1] |= bit;
	} else {
		m->in[0] |= sim_one_in(2) ? bit : bit - 1;
	}
}

static void step(struct round_member *m)
{
	uint64_t deadline = sim_ms() + SIM_FOREVER;

	if (w->active && sim_ms() >= m->next)
		change_input(m);
	for (int i = 0; port_of(m, false, i) && !failed(m); i++)
		if (m->in[i] != m->set[i])
			set_input(m, i);
	if (w->active)
		deadline = m->next;
	if (m->until > sim_ms())
		deadline = sim_ms() + TICK_MS;
	sim_step(deadline);
	m->stalled |= sim_ms() - m->tick > STALL_MS;
	m->tick = sim_ms();
	observe(m);
}

static void member_died(struct sim_proc *p)
{
	struct round_member *m = p->arg;

	m->flow = NULL;
	m->counts = false;
	m->version.number = 0;
	m->holds = false;
	m->until = 0;
	memset(m->in, 0, sizeof(m->in));
	memset(m->set, 0, sizeof(m->set));
}

/* The member is suspended or evicted, so the others may go on without it. */
static void member_signalled(struct sim_proc *p)
{
	struct round_member *m = p->arg;

	m->counts = false;
}

static void member(struct sim_proc *p)
{
	struct round_member *m = p->arg;

	m->state = gsock_flow_run(p->loop, m->name, m->program, m->aggregation,
				  changed, m, &m->flow);
	if (m->state)
		return;
	m->state = -EINPROGRESS;
	for (int i = 0; port_of(m, false, i); i++) {
		set_input(m, i);
		if (gsock_flow_state(m->flow) != -EINPROGRESS)
			break;
	}
	/* A holder that has failed uses all of its grace time. */
	while (!p->stopping && (!failed(m) || m->until > sim_ms()))
		step(m);
	gsock_flow_free(m->flow);
}

static void count_send(struct sim_proc *p, const struct kit_dest *dest,
		       const void *data, size_t len)
{
	struct round_member *m;

	for_each_member(m) m->sent += m->proc == p;
	w->sent++;
}

struct round_world *round_begin(int nodes, const char *text, const char *object)
{
	struct gsock_flow_error error;

	w = sim_alloc(sizeof(*w));
	w->object = object;
	if (gsock_flow_compile(text, object, &w->program, &error))
		sim_fail("%u:%u: %s", error.line, error.column, error.message);
	sim_cluster(nodes);
	sim->on_send = count_send;
	return w;
}

struct round_member *round_add(int node)
{
	struct round_member *m = &w->member[w->n++];

	m->name = "f";
	m->program = w->program;
	m->aggregation = sim->seed % 3;
	m->state = -EINPROGRESS;
	m->proc = sim_spawn(sim_node(node), "member", member, m);
	m->proc->on_death = member_died;
	m->proc->on_signal = member_signalled;
	return m;
}

void round_set(struct round_member *m, uint64_t value)
{
	m->in[0] = value;
	sim_wake(m->proc);
}

/* ---- random tests ---- */

/* All members ask for the lock again and again, and each must keep getting it. */
static void check_fairness(void)
{
	struct round_member *m;

	for_each_member(m) m->grants = 0;
	for_each_member(m) if (!SIM_UNTIL(m->grants >= 2, 60000))
		sim_fail("member %td starves", m - w->member);
}

void round_recover(void)
{
	struct round_member *m;

	sim_recover();
	sim_run(5000);
	for_each_member(m)
	{
		SIM_AWAIT(m->flow && !m->state, 10000);
		m->proc->restart = false;
	}
	if (is("lock"))
		check_fairness();
	w->active = false;
}

static void chaos(const char *object)
{
	int n = 2 + sim_random(7);

	round_begin(sim_one_in(2) ? 3 : 5, "", object)->active = true;
	while (n--)
		round_add(sim_random(sim->nodes))->proc->restart = true;
	sim_nemesis(SIM_FAULTS | SIM_EVICT | SIM_NOMEM, 12000);
	round_recover();
	round_settle();
}

SIM_RANDOM(round, lock)
{
	chaos("lock");
}

SIM_RANDOM(round, elect)
{
	chaos("elect");
}

SIM_RANDOM(round, barrier)
{
	chaos("barrier");
}

SIM_RANDOM(round, stable)
{
	chaos("stable");
}

SIM_RANDOM(round, repair)
{
	chaos("repair");
}

SIM_RANDOM(round, decide)
{
	chaos("decide");
}

SIM_RANDOM(round, load)
{
	chaos("load");
}
