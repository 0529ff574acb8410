// SPDX-License-Identifier: GPL-2.0
/* Scenarios for the rules of the flow language's rounds; round.c has the checkers. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "round.h"

/* Long enough for an exclusion or a rejoin, and the guard time. */
#define CHANGE_MS (5 * SIM_DETECT_MS)

static struct round_world *w;
static struct round_member *m;

/* Start @n members one by one, so that member i has the rank i, on node i % 3. */
static void begin(const char *text, const char *object, int n)
{
	w = round_begin(3, text, object);
	m = w->member;
	for (int i = 0; i < n; i++) {
		round_add(i % 3);
		SIM_AWAIT(!m[i].state, CHANGE_MS);
	}
	round_settle();
}

static void take_lock(int i)
{
	round_set(&m[i], true);
	SIM_AWAIT(m[i].holds, CHANGE_MS);
}

static void queue_for_lock(int i)
{
	round_set(&m[i], true);
	round_settle();
	SIM_CHECK(!m[i].holds);
}

static bool same_execution(struct gsock_flow_version a,
			   struct gsock_flow_version b)
{
	return a.epoch == b.epoch && a.seq == b.seq;
}

/* F6: the lock is granted in the order of the requests, whatever the ranks. */
SIM_SCENARIO(round, order)
{
	begin("", "lock", 3);
	take_lock(2);
	queue_for_lock(1);
	round_add(0);
	queue_for_lock(3);
	round_set(&m[2], false);
	SIM_AWAIT(!m[2].set[0], 1000);
	queue_for_lock(2);
	SIM_CHECK(m[1].holds);
	sim_kill(m[1].proc);
	SIM_AWAIT(m[3].holds, CHANGE_MS);
	round_set(&m[3], false);
	SIM_AWAIT(m[2].holds, CHANGE_MS);
}

/* F3: member 2 draws a ticket in an abandoned round, and member 3 then gets its rank. */
SIM_SCENARIO(round, abandoned_ticket)
{
	begin("", "lock", 4);
	/* The oldest member stops after it has started the round, or before its own part. */
	if (m->aggregation == GSOCK_FLOW_SEQUENCED)
		sim_pause(m[0].proc);
	else
		sim_break(m[0].proc, SIM_AT_SEND, 2);
	round_set(&m[2], true);
	sim_run(500);
	round_set(&m[3], true);
	sim_kill(m[1].proc);
	sim_run(500);
	sim_resume(m[0].proc);
	round_settle();
	SIM_CHECK(m[2].holds);
}

/* F3: no part changes when "first" does, and yet "second" must follow. */
SIM_SCENARIO(round, chain)
{
	begin("object chain(int x) : same int first, same int second {"
	      "  first := max x; second := first + sum 0; }",
	      "chain", 3);
	round_set(&m[1], 7);
	round_settle();
	SIM_CHECK(m[2].out[0] == 7 && m[2].out[1] == 7);
}

/* F3: each member sends at most a WAKE and a part for each round. */
SIM_SCENARIO(round, all_at_once)
{
	uint64_t before;
	int i;

	begin("", "load", ROUND_MEMBERS);
	before = m->version.number;
	for (i = 0; i < w->n; i++) {
		m[i].sent = 0;
		round_set(&m[i], i + 1);
	}
	round_settle();
	/* The last round follows a change, and has no WAKE. */
	for (i = 0; i < w->n; i++)
		SIM_CHECK(m[i].sent < 2 * (int)(m->version.number - before));
}

/* F5: an execution lasts while any member knows it, also through a suspension of all nodes. */
SIM_SCENARIO(round, executions)
{
	struct gsock_flow_version first;

	begin("", "elect", 1);
	round_set(&m[0], 9);
	round_settle();
	first = m->version;
	round_add(1)->in[0] = 3;
	round_settle();
	sim_kill(m[0].proc);
	round_settle();
	SIM_CHECK(same_execution(m[1].version, first) && m[1].out[0] == 9);
	sim_cut(sim_node(0));
	sim_cut(sim_node(2));
	SIM_AWAIT(m[1].state, SIM_DETECT_MS);
	SIM_CHECK(strstr(m[1].errmsg, "no quorum"));
	sim_recover();
	round_settle();
	SIM_CHECK(same_execution(m[1].version, first) && m[1].out[0] == 9);
	sim_cut(sim_node(1));
	sim_run(CHANGE_MS);
	sim_heal(sim_node(1));
	round_settle();
	SIM_CHECK(!same_execution(m[1].version, first) && m[1].out[0] == 3);
}

/* F5: the oldest member returns with stale values, after the others have gone on. */
SIM_SCENARIO(round, rejoin)
{
	begin("", "barrier", 3);
	sim_cut(sim_node(0));
	round_set(&m[1], 5);
	round_set(&m[2], 6);
	SIM_AWAIT(m[2].out[0] == 5, CHANGE_MS);
	sim_heal(sim_node(0));
	round_settle();
	SIM_CHECK(m[0].out[0] == 5);
}

/* An input that falls is refused, as are other mistakes, and nothing changes. */
static void set_badly(struct sim_proc *p)
{
	struct gsock_flow_value four = { GSOCK_FLOW_INT, .num = 4 };
	struct gsock_flow_value yes = { GSOCK_FLOW_BOOL, .num = 1 };

	SIM_CHECK(gsock_flow_set(m->flow, "reached", &four) == -ERANGE);
	SIM_CHECK(strstr(gsock_loop_error(p->loop), "must not fall"));
	SIM_CHECK(gsock_flow_set(m->flow, "reached", &yes) == -EINVAL);
	SIM_CHECK(gsock_flow_set(m->flow, "passed", &four) == -ENOENT);
	SIM_CHECK(!gsock_flow_get(m->flow, "reached"));
}

SIM_SCENARIO(round, bad_inputs)
{
	int sent;

	begin("", "barrier", 1);
	round_set(m, 5);
	round_settle();
	sent = w->sent;
	sim_call(m->proc, set_badly);
	round_settle();
	SIM_CHECK(w->sent == sent && m->out[0] == 5);
}

/* An overflow at one member makes no member fail, and all are told of it. */
SIM_SCENARIO(round, overflow)
{
	begin("object total(int x) : same int all_x { all_x := sum x; }",
	      "total", 3);
	round_set(&m[0], 1);
	round_settle();
	round_set(&m[1], INT64_MAX);
	SIM_AWAIT(strstr(m[2].errmsg, "'all_x' keeps its value"), 1000);
	SIM_CHECK(m[2].out[0] == 1);
	round_set(&m[1], 2);
	round_settle();
	SIM_CHECK(m[2].out[0] == 3);
}

/* Return how many members have @text in their gsock_flow_errmsg(). */
static int saying(const char *text)
{
	int n = 0;

	for (int i = 0; i < w->n; i++)
		n += !!strstr(m[i].errmsg, text);
	return n;
}

/* Return how many members name a member of @node as hung. */
static int accusers(const struct sim_node *node)
{
	char text[32];

	sprintf(text, "on node %s, which", node->name);
	return saying(text);
}

/* F8: whichever member hangs, all others name it, and then send nothing more. */
SIM_SCENARIO(round, hung)
{
	struct round_member *hung;
	int sent;

	w = round_begin(7, "", "load");
	m = w->member;
	for (int i = 0; i < 7; i++) {
		round_add(i);
		SIM_AWAIT(!m[i].state, CHANGE_MS);
	}
	for (hung = m; hung < m + 7; hung++) {
		round_settle();
		sim_pause(hung->proc);
		round_set(&m[hung == m + 6 ? 5 : 6], 1 + hung - m);
		SIM_AWAIT(accusers(hung->proc->node) == 6, 4000);
		sim_run(2000);
		sent = w->sent;
		SIM_CHECK(!SIM_UNTIL(w->sent != sent, 5000));
		if (hung == m + 6)
			sim_evict(hung->proc);
		else
			sim_resume(hung->proc);
		SIM_AWAIT(!accusers(hung->proc->node), CHANGE_MS);
	}
}

/* F8: the member that was named first wakes up, while another one still hangs. */
SIM_SCENARIO(round, two_hung)
{
	int first;

	w = round_begin(4, "", "load");
	m = w->member;
	for (int i = 0; i < 4; i++) {
		round_add(i);
		SIM_AWAIT(!m[i].state, CHANGE_MS);
	}
	round_settle();
	sim_pause(m[1].proc);
	sim_pause(m[3].proc);
	round_set(&m[0], 1);
	SIM_AWAIT(*m[0].errmsg, 4000);
	first = strstr(m[0].errmsg, "on node n1,") ? 1 : 3;
	sim_resume(m[first].proc);
	SIM_AWAIT(accusers(m[4 - first].proc->node) == 3, 8000);
}

/* F9: the holder is cut off, evicted, or runs out of memory. */
SIM_SCENARIO(round, lost_holder)
{
	begin("", "lock", 3);
	take_lock(0);
	queue_for_lock(1);
	queue_for_lock(2);
	sim_cut(sim_node(0));
	SIM_AWAIT(m[1].holds, CHANGE_MS);
	sim_heal(sim_node(0));
	round_settle();
	sim_evict(m[1].proc);
	SIM_AWAIT(m[2].holds, CHANGE_MS);
	round_settle();
	m[2].proc->fail_alloc = 1;
	round_add(1);
	SIM_AWAIT(m[0].holds || !m[2].proc->fail_alloc, CHANGE_MS);
	round_settle();
}

/* F9: a waiter stops just before it reads its grant, and its node is excluded. */
SIM_SCENARIO(round, void_grant)
{
	begin("", "lock", 3);
	take_lock(0);
	queue_for_lock(1);
	queue_for_lock(2);
	m[1].sent = 0;
	round_set(&m[0], false);
	SIM_AWAIT(m[1].sent, 1000);
	sim_pause(m[1].proc);
	sim_run(500);
	sim_cut(sim_node(1));
	SIM_AWAIT(m[2].holds, CHANGE_MS);
	sim_resume(m[1].proc);
	sim_run(1000);
	SIM_CHECK(!m[1].grants);
}

/* F10 */
SIM_SCENARIO(round, refused)
{
	struct gsock_flow_program *other;
	struct gsock_flow_error error;

	begin("", "load", 1);
	SIM_CHECK(!gsock_flow_compile(
		"object load(int mine) : same int mean, same int peak {"
		"  mean := sum mine / sum 1; peak := min mine; }",
		NULL, &other, &error));
	round_add(1)->program = other;
	round_add(2)->aggregation = (m->aggregation + 1) % 3;
	for (int i = 1; i < 3; i++) {
		SIM_AWAIT(m[i].state == -EPROTOTYPE, 1000);
		SIM_CHECK(strstr(m[i].errmsg, "another program or aggregation"));
	}
	round_settle();
}

/* ---- a client that forges messages ---- */

/* The last message that a member was about to send. */
static struct {
	struct kit_sock *sock;
	bool connected;
	struct kit_addr to;
	bool multicast;
	uint8_t data[256];
	size_t len;
	struct sim_proc *victim;
} forger;

static void capture(struct sim_proc *p, const struct kit_dest *dest,
		    const void *data, size_t len)
{
	w->sent++;
	if (p != forger.victim || len > sizeof(forger.data))
		return;
	forger.multicast = !dest->to;
	if (dest->to)
		forger.to = *dest->to;
	forger.len = len;
	memcpy(forger.data, data, len);
}

static void forger_connected(void *arg)
{
	forger.connected = true;
}

static void forger_closed(void *arg, int err)
{
	sim_fail("the client was closed");
}

static void forger_main(struct sim_proc *p)
{
	static const struct kit_sock_ops ops = { .connected = forger_connected,
						 .closed = forger_closed };
	struct kit_sock_config config = { .group = "flow:f", .client = true };

	SIM_CHECK(!kit_open(p->loop, &config, &ops, NULL, &forger.sock));
	sim_run(SIM_FOREVER);
}

/* Send the message with a peak that no member has, and then each prefix of it. */
static void forge(struct sim_proc *p)
{
	struct kit_dest dest = { forger.multicast ? NULL : &forger.to,
				 .order = GROUP_ORDER_SAFE };

	forger.data[forger.len - 1] |= 64;
	for (size_t len = forger.len; len; len--)
		SIM_CHECK(!kit_send(forger.sock, &dest, forger.data, len));
}

/* F2, F4: each forgery arrives before the message that it imitates. */
SIM_SCENARIO(round, forged)
{
	struct sim_proc *client;

	memset(&forger, 0, sizeof(forger));
	begin("", "load", 3);
	client = sim_spawn(sim_node(0), "forger", forger_main, NULL);
	SIM_AWAIT(forger.connected, 1000);
	sim->on_send = capture;
	for (int i = 0; i < 6; i++) {
		forger.victim = m[i % 3].proc;
		sim_break(forger.victim, SIM_AT_SEND, 1 + i / 3);
		round_set(&m[2], i + 1);
		SIM_AWAIT(forger.victim->paused, 1000);
		sim_call(client, forge);
		sim_run(500);
		SIM_CHECK(saying("invalid message from process"));
		sim_resume(forger.victim);
		round_settle();
	}
}
