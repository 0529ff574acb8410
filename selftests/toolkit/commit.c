// SPDX-License-Identifier: GPL-2.0
/*
 * Atomic commit in the simulator. Each participant has a node, and the clients have two
 * more, so that any two nodes can fail without a loss of the quorum. The checks:
 *
 * agreement	all hooks, messages and results of a transaction have one outcome
 * validity	a commit includes all participants, and all have voted yes
 * nonblocking	with three phases, participants that have not failed decide
 * termination	once all are back, each prepare has been followed by commit or abort
 */
#include <errno.h>
#include <sqlite3.h>
#include <stdio.h>
#include "commit/disk.h"
#include "sim.h"

#define N_MAX 7
#define N (w->n)
#define ALL ((1U << N) - 1)
#define CLIENT N
#define TXNS_MAX 4096
#define TIMEOUT_MS 3000
#define POINTS (SIM_AT_SEND | SIM_AT_RECV | SIM_AT_SYNC | SIM_AT_SYNCED)
#define FAST_MS 50

enum outcome { OPEN, COMMIT, ABORT };
enum fault { KILL, POWER, CUT, FAULTS };
enum behavior { YES, NO, HANG, FAIL_LATER };

/* What the checkers know about a transaction. The sets have a bit for each node. */
struct txn {
	uint64_t id;
	enum outcome outcome;
	unsigned int listed, prepared, voted, decided, finished;
	bool lists_former_disk; /* the victim has drawn a new disk id since it began */
};

struct participant {
	struct sim_proc *proc;
	struct gsock_commit *commit;
	struct kit_timer timer;
	enum behavior behavior;
	struct txn *txn;
	int hook;
};

struct client {
	struct sim_proc *proc;
	int op;
	uint64_t id;
	int timeout_ms;
	bool ended;
	struct gsock_commit_result result;
	char error[512];
};

static struct {
	struct participant part[N_MAX];
	struct txn txn[TXNS_MAX];
	struct txn *last;
	struct client *client;
	int n;
	int listed;
	uint64_t reused;
	bool random;
	unsigned int wiped;
	int victim;
} * w;

static const char payload[] = "the new configuration";

static struct txn *txn_of(uint64_t id)
{
	struct txn *t = w->last;

	while (t > w->txn && t->id != id)
		t--;
	if (t == w->txn) {
		t = ++w->last;
		SIM_CHECK(t < w->txn + TXNS_MAX);
		t->id = id;
		t->listed = (1 << w->listed) - 1;
	}
	return t;
}

static void observe(struct txn *t, bool commit)
{
	if (t->outcome == (commit ? ABORT : COMMIT))
		sim_fail("agreement: %llx has two outcomes", (long long)t->id);
	if (commit && t->voted != t->listed)
		sim_fail("validity: %llx commits with the votes %x",
			 (long long)t->id, t->voted);
	t->outcome = commit ? COMMIT : ABORT;
}

static void on_send(struct sim_proc *p, const struct kit_dest *dest,
		    const void *data, size_t len)
{
	struct commit_msg m;

	if (p->node->index >= N || !commit_decode(&m, data, len) ||
	    m.type != COMMIT_STATUS)
		return;
	sim_trace("status of %llx: %u, '%s'", (long long)m.peer->status.id,
		  m.peer->status.state, m.peer->status.text);
	if (commit_is_decided(m.peer->status.state) &&
	    m.peer->status.id != w->reused)
		observe(txn_of(m.peer->status.id),
			commit_is_committed(m.peer->status.state));
}

/* ---- participants ---- */

static void hook_ends(struct kit_timer *timer)
{
	struct participant *p = container_of(timer, struct participant, timer);
	unsigned int self = 1 << p->proc->node->index;
	bool prepare = p->hook == GSOCK_COMMIT_PREPARING;
	bool fails = prepare ? p->behavior == NO || p->behavior == HANG :
			       p->behavior == FAIL_LATER;

	fails |= w->random && sim_one_in(12);
	if (!fails)
		*(prepare ? &p->txn->voted : &p->txn->finished) |= self;
	p->hook = 0;
	gsock_commit_done(p->commit, fails ? "no\033space" : NULL);
}

static void hook(void *arg, int state, uint64_t id, const void *data,
		 size_t len)
{
	struct participant *p = arg;
	unsigned int self = 1 << p->proc->node->index;
	struct txn *t = txn_of(id);

	sim_trace("hook %d of %llx", state, (long long)id);
	SIM_CHECK(!p->hook);
	SIM_CHECK(len == sizeof(payload) && !memcmp(data, payload, len));
	if (state == GSOCK_COMMIT_PREPARING) {
		/* No transaction is prepared twice, or before the last has finished. */
		SIM_CHECK(!(t->prepared & self));
		SIM_CHECK(!p->txn || p->txn->finished & self);
		t->prepared |= self;
	} else {
		observe(t, state == GSOCK_COMMIT_COMMITTING);
		t->decided |= self;
	}
	p->txn = t;
	p->hook = state;
	if (state == GSOCK_COMMIT_PREPARING && p->behavior == HANG)
		return;
	if (sim_one_in(2))
		hook_ends(&p->timer);
	else
		kit_timer_start(p->proc->loop, &p->timer,
				sim_random(w->random ? 200 : 3));
}

static void cancel(void *arg)
{
	struct participant *p = arg;

	if (p->behavior == HANG)
		hook_ends(&p->timer);
}

static void serve(struct sim_proc *proc)
{
	struct participant *p = proc->arg;
	char list[] = "n0,n1,n2,n3,n4,n5,n6";
	struct gsock_commit_config config = {
		.size = sizeof(config),
		.timeout_ms = TIMEOUT_MS,
		.group = "g",
		.dir = "/d",
		.name = proc->node->name,
		.participants = list,
		.hook = hook,
		.cancel = cancel,
		.arg = p,
	};

	list[3 * w->listed - 1] = 0;
	p->hook = 0;
	p->timer = (struct kit_timer){ .fn = hook_ends };
	if (!gsock_commit_serve(&p->commit, proc->loop, &config)) {
		SIM_UNTIL(proc->stopping || gsock_commit_error(p->commit),
			  SIM_FOREVER);
		kit_timer_stop(proc->loop, &p->timer);
		gsock_commit_free(p->commit);
	}
	sim_trace("ends: %s", gsock_loop_error(proc->loop));
}

/* ---- clients ---- */

static void request(struct sim_proc *proc)
{
	const struct gsock_commit_result *r;
	struct gsock_commit_request *req;
	struct client *c = proc->arg;

	c->result.error = gsock_commit_start(&req, proc->loop, "g", c->op,
					     c->id, payload, sizeof(payload),
					     c->timeout_ms);
	if (!c->result.error) {
		SIM_AWAIT((r = gsock_commit_result(req)), SIM_FOREVER);
		c->result = *r;
		gsock_commit_request_free(req);
		if (commit_is_run(c->op) && c->result.id &&
		    c->result.error != -EINPROGRESS)
			observe(txn_of(c->result.id), !c->result.error);
	}
	snprintf(c->error, sizeof(c->error), "%s",
		 gsock_loop_error(proc->loop));
	sim_trace("result %d %s", c->result.error, c->error);
	c->ended = true;
}

static struct client *new_client(void (*main)(struct sim_proc *p), int node)
{
	struct client *c = sim_alloc(sizeof(*c));

	c->timeout_ms = 8000;
	c->proc = sim_spawn(sim_node(node), "client", main, c);
	return c;
}

static void start(int op, uint64_t id)
{
	struct client *c = w->client;

	if (c->proc->alive)
		sim_kill(c->proc);
	c->op = op;
	c->id = id;
	c->ended = false;
	sim_start(c->proc);
}

static int call(int op, uint64_t id)
{
	start(op, id);
	SIM_AWAIT(w->client->ended, 20000);
	return w->client->result.error;
}

#define EXPECT(op, id, err, text)                                \
	do {                                                     \
		SIM_CHECK(call(GSOCK_COMMIT_##op, id) == (err)); \
		SIM_CHECK(strstr(w->client->error, text));       \
	} while (0)

/* ---- scripts ---- */

static struct sim_proc *role(int i)
{
	return i == CLIENT ? w->client->proc : w->part[i].proc;
}

static bool all_idle(void)
{
	const struct gsock_commit_result *r = &w->client->result;
	int i;

	if (call(GSOCK_COMMIT_SHOW, 0) || r->count != (uint32_t)N)
		return false;
	for (i = 0; i < N; i++)
		if (!commit_is_idle(r->status[i].state))
			return false;
	return true;
}

static void wipe(int i)
{
	sim_crash(sim_node(i));
	sim_disk_replace(sim_node(i), NULL);
	w->part[i].txn = NULL;
	w->wiped |= 1 << i;
}

static void revive(unsigned int set)
{
	int i;

	for (i = 0; i < N; i++) {
		if (!(set & 1 << i))
			continue;
		if (!sim_node(i)->up)
			sim_boot(sim_node(i));
		if (sim_node(i)->cut)
			sim_heal(sim_node(i));
		sim_start(role(i));
	}
}

/* Return whether the victim waits for the data of a request that reached nobody else. */
static bool lost_only_copy(const struct gsock_commit_status *s)
{
	return strstr(s->text, "damaged: waits") &&
	       !(txn_of(s->id)->prepared & ~(1 << w->victim));
}

/*
 * Return whether an operator may have to decide the transaction of @s. Only a disk of its
 * list can prove that it has not voted (C5). That disk is gone after a wipe, and after a
 * repair that has lost records (C9).
 */
static bool needs_operator(const struct gsock_commit_status *s)
{
	const struct txn *t;

	if (!s->blocked)
		return false;
	if (w->wiped)
		return true;

	/* A repair keeps the record of a transaction that the victim has not finished. */
	t = txn_of(s->id);
	return t->lists_former_disk && !(t->prepared & 1 << w->victim);
}

/* Return whether each participant has finished all that it has prepared. */
static bool all_finished(void)
{
	const struct txn *t;

	for (t = w->txn + 1; t <= w->last; t++)
		if (t->prepared & ~t->finished & ~w->wiped)
			return false;
	return true;
}

/* Bring everything back, and check termination. After a loss of records, an operator may help. */
static void settle(void)
{
	const struct gsock_commit_status *s;
	int tries;

	sim_recover();

	/* The query of all_idle() can overtake the request of a client that has died. */
	for (tries = 0; revive(ALL), !all_idle() || !all_finished(); tries++) {
		if (tries == 40)
			sim_fail("termination: a transaction does not end");
		s = &w->client->result.status[tries % N];
		if (tries > 10 && lost_only_copy(s))
			wipe(w->victim);
		else if (tries > 10 && needs_operator(s))
			call(txn_of(s->id)->outcome == COMMIT ?
				     GSOCK_COMMIT_FORCE_COMMIT :
				     GSOCK_COMMIT_FORCE_ABORT,
			     s->id);
		sim_run(20 * tries * tries / 4 + 5);
	}
}

static void setup(int n)
{
	int i;

	w = sim_alloc(sizeof(*w));
	w->last = w->txn;
	w->n = w->listed = n;
	sim_cluster(N + 2);
	sim->on_send = on_send;
	w->client = new_client(request, CLIENT);
	for (i = 0; i < N; i++)
		w->part[i].proc =
			sim_spawn(sim_node(i), "serve", serve, &w->part[i]);
	settle();
}

/* Restart the first @n participants, with a list of just these. */
static void set_list(int n)
{
	int i;

	w->listed = n;
	for (i = 0; i < n; i++)
		sim_kill(role(i));
	revive((1 << n) - 1);
	sim_run(SIM_DETECT_MS);
}

static void inject(struct sim_proc *p, enum fault fault)
{
	if (fault == KILL) {
		sim_kill(p);
	} else if (fault == POWER) {
		sim_crash(p->node);
	} else {
		sim_cut(p->node);
		sim_resume(p);
	}
}

/* Let @p run for @step steps of a transaction. Return false if it has fewer. */
static bool reach(struct sim_proc *p, int step)
{
	sim_break(p, POINTS, step);
	SIM_UNTIL(p->paused || w->client->ended, 2 * SIM_DETECT_MS);
	sim_break(p, 0, 0);
	return p->paused;
}

/* Check that the participants outside @failed decide what they have prepared. */
static void check_survivors(unsigned int failed, int op)
{
	unsigned int rest = ALL & ~failed;

	if (op == GSOCK_COMMIT_RUN_TWO_PHASE && failed & 1) {
		sim_run(2 * SIM_DETECT_MS);
		if (w->last->prepared & ~w->last->decided & rest)
			sim_count("blocked with two phases");
		return;
	}
	sim_run(FAST_MS);
	if (!SIM_UNTIL(!(w->last->prepared & ~w->last->decided & rest),
		       TIMEOUT_MS - 2 * FAST_MS))
		sim_fail("nonblocking: the survivors of %x have not decided",
			 failed);
}

static void count_outcome(void)
{
	sim_count(w->last->outcome == COMMIT ? "committed" : "aborted");
}

/* Each role fails at each step. The seed selects the protocol and the fault. */
SIM_SCENARIO(commit, single)
{
	int op = GSOCK_COMMIT_RUN + sim->seed % 2, victim, step;
	bool more;

	setup(3);
	for (victim = 0; victim <= CLIENT; victim++) {
		for (step = 1, more = true; more && step < 60; step++) {
			start(op, 0);
			more = reach(role(victim), step);
			if (more)
				inject(role(victim), sim->seed / 2 % FAULTS);
			check_survivors(1 << victim, op);
			settle();
			count_outcome();
		}
	}
}

/* Two roles fail, one after the other; or one fails and then the power of all. */
SIM_RANDOM(commit, pairs)
{
	int op, first, second, round, i;

	setup(3 + sim_random(N_MAX - 2));
	for (round = 0; round < 8; round++) {
		op = GSOCK_COMMIT_RUN + sim_one_in(3);
		first = sim_one_in(2) ? 0 : sim_random(N + 1);
		second = (first + 1 + sim_random(N) * sim_random(2)) % (N + 1);
		start(op, 0);
		if (reach(role(first), 1 + sim_random(10 * N)))
			inject(role(first), sim_random(FAULTS));
		/* The first may be back while the others are still at work. */
		if (sim_one_in(2))
			revive(1 << first);
		if (role(second)->alive &&
		    reach(role(second), 1 + sim_random(12)))
			inject(role(second), sim_random(FAULTS));
		if (sim_one_in(3)) {
			for (i = 0; i < sim->nodes; i++)
				if (sim_node(i)->up)
					sim_crash(sim_node(i));
			sim_boot(sim_node(N));
			sim_boot(sim_node(N + 1));
			revive(sim_random(ALL));
			sim_run(3 * SIM_DETECT_MS);
			sim_count("blackout");
		} else {
			check_survivors(1 << first | 1 << second, op);
		}
		settle();
		count_outcome();
	}
}

static void keep_running(struct sim_proc *p)
{
	struct client *c = p->arg;

	while (w->random && !p->stopping) {
		c->op = GSOCK_COMMIT_RUN + sim_one_in(3);
		request(p);
		sim_count(!c->result.error ? "committed" : "not committed");
		sim_run(sim_random(1000));
	}
}

static bool may_wipe(struct sim_node *node)
{
	if (node->index < N) {
		w->part[node->index].txn = NULL;
		w->wiped |= 1 << node->index;
	}
	return true;
}

/* The time in which a participant notices that its disk can be read again. */
#define DISK_RETURN_MS 1500

/* Two clients compete, hooks fail, and so does everything else. */
SIM_RANDOM(commit, chaos)
{
	unsigned int faults = SIM_FAULTS | SIM_DISK | SIM_EVICT | SIM_NOMEM;
	struct client *c[2];
	int i;

	setup(1 + sim_random(N_MAX));
	w->random = true;
	sim->may_wipe = may_wipe;
	for (i = 0; i < N; i++)
		role(i)->restart = true;
	for (i = 0; i < 2; i++) {
		c[i] = new_client(keep_running, N + i);
		c[i]->proc->restart = true;
	}
	sim_nemesis(faults | (sim_one_in(3) ? SIM_WIPE : 0), 20000);
	w->random = false;
	for (i = 0; i < 2; i++)
		c[i]->proc->restart = false;
	sim_recover();
	SIM_AWAIT(!c[0]->proc->alive && !c[1]->proc->alive, 20000);
	sim_run(DISK_RETURN_MS);
	settle();
	EXPECT(RUN, 0, 0, "");
}

/* A disk that is away when its participant starts is not given up for good. */
SIM_SCENARIO(commit, disk_returns)
{
	setup(2);
	EXPECT(RUN, 0, 0, "");
	sim_kill(role(0));
	sim_node(0)->disk_fault = SIM_DISK_DEAD;
	sim_start(role(0));
	sim_run(100);
	sim_recover();
	sim_run(DISK_RETURN_MS);
	settle();
	EXPECT(RUN, 0, 0, "");
}

/* The disk dies under the first write of a transaction, so its repair fails too. */
SIM_SCENARIO(commit, repair_fails)
{
	setup(2);
	EXPECT(RUN, 0, 0, "");

	/* The rollback drops the pages from SQLite's cache, and the next write reads them. */
	sim_node(1)->disk_fault = SIM_DISK_EIO;
	EXPECT(RUN, 0, -ECANCELED, "aborted by n1");
	settle();
	sim_node(1)->disk_fault = SIM_DISK_DEAD;
	start(GSOCK_COMMIT_RUN, 0);
	SIM_AWAIT(!role(1)->alive, 1000);
	SIM_CHECK(strstr(sim_node(1)->warning, "n1 is damaged"));

	sim_recover();
	settle();
	EXPECT(RUN, 0, 0, "");
}

SIM_SCENARIO(commit, votes)
{
	setup(3);
	EXPECT(RUN, 0, 0, "");
	SIM_CHECK(w->last->finished == ALL);
	EXPECT(RUN_TWO_PHASE, 0, 0, "");
	w->part[1].behavior = NO;
	EXPECT(RUN, 0, -ECANCELED, "aborted by n1: no?space");
	w->part[1].behavior = HANG;
	EXPECT(RUN, 0, -ECANCELED, "no vote in time from n1");
	w->part[1].behavior = FAIL_LATER;
	EXPECT(RUN, 0, 0, "");
	SIM_CHECK(w->client->result.status[1].state == GSOCK_COMMIT_COMMITTING);
	EXPECT(RUN, 0, -EBUSY, "is in progress");
	start(GSOCK_COMMIT_RUN, 0);
	sim_run(1000);
	w->part[1].behavior = YES;
	SIM_AWAIT(w->client->ended, 5000);
	SIM_CHECK(!w->client->result.error);
	set_list(2);
	EXPECT(RUN, 0, -ECANCELED, "not in the list of participants: n2");
	set_list(3);
	sim_kill(role(2));
	EXPECT(RUN, 0, -ECANCELED, "not running: n2");
	settle();
	sim_pause(role(2));
	EXPECT(RUN, 0, -ETIMEDOUT, "on node n2 does not reply");
	settle();
	sim_node(2)->disk_fault = SIM_DISK_EIO;
	EXPECT(RUN, 0, -ECANCELED, "aborted by n2");
	settle();
	EXPECT(RUN, 0, 0, "");
}

/* Runs that start at the same time take turns. */
SIM_SCENARIO(commit, turns)
{
	struct client *c[4];
	int i;

	setup(3);
	for (i = 0; i < 4; i++) {
		c[i] = new_client(request, N + i % 2);
		c[i]->op = GSOCK_COMMIT_RUN + i / 2;
	}
	for (i = 0; i < 4; i++) {
		SIM_AWAIT(c[i]->ended, 10000);
		SIM_CHECK(!c[i]->result.error);
	}
	settle();
}

/* ---- the largest group, with hooks that only count ---- */

#define FULL GSOCK_COMMIT_PARTICIPANTS_MAX

struct minimal {
	struct sim_proc *proc;
	struct gsock_commit *commit;
	char name[8];
	int commits;
};

static void count_hook(void *arg, int state, uint64_t id, const void *data,
		       size_t len)
{
	struct minimal *p = arg;

	p->commits += state == GSOCK_COMMIT_COMMITTING;
	if (state == GSOCK_COMMIT_PREPARING)
		txn_of(id)->voted = txn_of(id)->listed;
	gsock_commit_done(p->commit, NULL);
}

static void serve_minimal(struct sim_proc *proc)
{
	struct minimal *p = proc->arg;
	char list[4 * FULL + 1];
	struct gsock_commit_config config = {
		.size = sizeof(config),
		.timeout_ms = 10 * TIMEOUT_MS,
		.group = "g",
		.dir = p->name,
		.name = p->name,
		.participants = list,
		.hook = count_hook,
		.arg = p,
	};
	int i;

	for (i = 0; i < FULL; i++)
		sprintf(list + 4 * i, "p%02d,", i);
	list[4 * FULL - 1] = 0;
	SIM_CHECK(!gsock_commit_serve(&p->commit, proc->loop, &config));
	SIM_UNTIL(proc->stopping, SIM_FOREVER);
	gsock_commit_free(p->commit);
}

SIM_SCENARIO(commit, largest)
{
	struct minimal *p = sim_alloc(FULL * sizeof(*p));
	int i;

	setup(1);
	sim_kill(role(0));
	sim->on_send = NULL;
	for (i = 0; i < FULL; i++) {
		sprintf(p[i].name, "p%02d", i);
		p[i].proc = sim_spawn(sim_node(i % 3), "serve", serve_minimal,
				      p + i);
	}
	sim_run(5000);
	EXPECT(RUN, 0, 0, "");
	for (i = 0; i < FULL; i++)
		SIM_CHECK(p[i].commits == 1);
	sim_start(role(0));
	sim_run(2000);
	EXPECT(RUN, 0, -E2BIG, "more than 64");
	sim_kill(role(0));
	sim_kill(p[FULL - 1].proc);
	sim_run(2000);
	EXPECT(RUN, 0, -ECANCELED, "not running: p63");
}

/* ---- scenarios that stop a participant just before it announces a state ---- */

static int stop_at[N_MAX];

static void stop_on_send(struct sim_proc *p, const struct kit_dest *dest,
			 const void *data, size_t len)
{
	int i = p->node->index;
	struct commit_msg m;

	on_send(p, dest, data, len);
	if (i < N && stop_at[i] && !dest->to && commit_decode(&m, data, len) &&
	    m.peer->status.state == (uint32_t)stop_at[i]) {
		stop_at[i] = 0;
		sim_pause(p);
	}
}

/* Run until participant @i has written @state. Return the id of the transaction. */
static uint64_t run_until(int op, int i, int state)
{
	memset(stop_at, 0, sizeof(stop_at));
	stop_at[i] = state;
	sim->on_send = stop_on_send;
	start(op, 0);
	SIM_AWAIT(role(i)->paused, TIMEOUT_MS + 1000);
	return w->last->id;
}

static void expect_blocked(const char *text)
{
	const struct gsock_commit_result *r = &w->client->result;

	sim_run(3 * SIM_DETECT_MS);
	EXPECT(SHOW, 0, 0, "");
	SIM_CHECK(r->status[r->count - 1].blocked);
	SIM_CHECK(!strcmp(r->status[r->count - 1].text, text));
}

/* Only the first participant knows of the commit, and nobody is intact. */
static uint64_t lose_decision(int op)
{
	uint64_t id = run_until(op, 0, GSOCK_COMMIT_COMMITTING);

	sim_kill(role(2));
	sim_kill(role(1));
	sim_kill(role(0));
	revive(6);
	expect_blocked("waits for n0");
	return id;
}

SIM_SCENARIO(commit, two_phases_block)
{
	setup(3);
	run_until(GSOCK_COMMIT_RUN_TWO_PHASE, 0, GSOCK_COMMIT_COMMITTING);
	sim_kill(role(0));
	expect_blocked("waits for n0");
	settle();
	SIM_CHECK(w->last->outcome == COMMIT);
}

/* The coordinator times out, and dies. Its successor then has all the votes. */
SIM_SCENARIO(commit, late_vote)
{
	setup(3);
	run_until(GSOCK_COMMIT_RUN, 2, GSOCK_COMMIT_PREPARED);
	stop_at[0] = GSOCK_COMMIT_ABORTING;
	SIM_AWAIT(role(0)->paused, 2 * TIMEOUT_MS);
	sim_resume(role(2));
	sim_run(500);
	sim_kill(role(0));
	check_survivors(1, GSOCK_COMMIT_RUN);
	settle();
}

/* The coordinator returns with a pre-commit, which its successor has overruled. */
SIM_SCENARIO(commit, stale_precommit)
{
	setup(3);
	run_until(GSOCK_COMMIT_RUN, 0, GSOCK_COMMIT_PRECOMMITTED);
	stop_at[1] = GSOCK_COMMIT_ABORTING;
	sim_kill(role(0));
	SIM_AWAIT(role(1)->paused, 1000);
	revive(1);
	sim_run(1000);
	sim_kill(role(1));
	settle();
}

/* The coordinator and one more return; the only participant that has decided does not. */
SIM_SCENARIO(commit, wait_for_all)
{
	setup(3);
	run_until(GSOCK_COMMIT_RUN, 0, GSOCK_COMMIT_PRECOMMITTED);
	stop_at[1] = GSOCK_COMMIT_ABORTING;
	sim_kill(role(0));
	SIM_AWAIT(role(1)->paused, 1000);
	sim_kill(role(2));
	sim_kill(role(1));
	revive(5);
	expect_blocked("waits for n1");
	settle();
}

/* In a new cluster, a member may have its old address, but it is not intact. */
SIM_SCENARIO(commit, new_cluster)
{
	int i;

	setup(3);
	run_until(GSOCK_COMMIT_RUN, 0, GSOCK_COMMIT_PRECOMMITTED);
	sim_crash(sim_node(0));
	for (i = N; i < sim->nodes; i++)
		sim_crash(sim_node(i));
	for (i = N; i < sim->nodes; i++)
		sim_boot(sim_node(i));
	expect_blocked("waits for n0");
	settle();
	SIM_CHECK(w->last->outcome == COMMIT);
}

/* A participant that cannot write its pre-commit leaves, and the others go on. */
SIM_SCENARIO(commit, write_error)
{
	setup(3);
	run_until(GSOCK_COMMIT_RUN, 2, GSOCK_COMMIT_PREPARED);
	sim_node(2)->disk_fault = SIM_DISK_EIO;
	sim_resume(role(2));
	SIM_AWAIT(!role(2)->alive, 1000);
	check_survivors(4, GSOCK_COMMIT_RUN);
	settle();
}

/* A participant that is in doubt returns after the others have forgotten much. */
SIM_SCENARIO(commit, long_absence)
{
	uint64_t id, old = 0;
	int i;

	setup(3);
	id = run_until(GSOCK_COMMIT_RUN, 2, GSOCK_COMMIT_PRECOMMITTED);
	sim_kill(role(2));
	SIM_AWAIT(w->client->ended, 5000);
	set_list(2);
	for (i = 0; i < COMMIT_HISTORY + 1; i++) {
		EXPECT(RUN, 0, 0, "");
		old = old ?: w->last->id;
	}
	EXPECT(SHOW, old, 0, "");
	SIM_CHECK(w->client->result.status->state == GSOCK_COMMIT_UNKNOWN);
	w->listed = 3;
	settle();
	SIM_CHECK(txn_of(id)->finished == ALL);
}

SIM_SCENARIO(commit, empty_disk)
{
	uint64_t id;

	setup(3);
	id = lose_decision(GSOCK_COMMIT_RUN + sim->seed % 2);
	wipe(0);
	revive(1);
	expect_blocked("waits for n0");
	EXPECT(FORCE_COMMIT, id + 1, -ENOENT, "no running participant");
	EXPECT(FORCE_COMMIT, id, 0, "");
	EXPECT(FORCE_ABORT, id, -ECANCELED, "has committed");
	EXPECT(RUN, 0, 0, "");
}

/* Force the wrong outcome @op while n0 is down, and then start n0. */
static void force_wrongly(int op, uint64_t id)
{
	const struct gsock_commit_result *r = &w->client->result;
	struct txn *t = txn_of(id);

	sim->on_send = NULL;
	t->outcome = OPEN;
	t->voted = ALL;
	SIM_CHECK(!call(op, id));
	t->outcome = OPEN;
	revive(1);
	sim_run(2000);
	EXPECT(SHOW, 0, 0, "");
	SIM_CHECK(strstr(r->status[1].text, "conflict: n0 has"));
	EXPECT(RUN, 0, -ECANCELED, "conflict");
	wipe(0);
	revive(1);
	sim_run(3 * SIM_DETECT_MS);
	EXPECT(RUN, 0, 0, "");
}

SIM_SCENARIO(commit, wrong_abort)
{
	setup(3);
	force_wrongly(GSOCK_COMMIT_FORCE_ABORT,
		      lose_decision(GSOCK_COMMIT_RUN));
}

/* The participant that returns has no record of the transaction. */
SIM_SCENARIO(commit, wrong_commit)
{
	setup(3);
	sim_break(role(0), SIM_AT_WRITE, 1);
	start(GSOCK_COMMIT_RUN_TWO_PHASE, 0);
	SIM_AWAIT(w->last->voted == 6, 2000);
	sim_run(1000);
	sim_kill(role(0));
	expect_blocked("waits for n0");
	force_wrongly(GSOCK_COMMIT_FORCE_COMMIT, w->last->id);
}

/* An operator must not overrule a coordinator that is only slow. */
SIM_SCENARIO(commit, not_blocked)
{
	uint64_t id;

	setup(3);
	w->part[2].behavior = HANG;
	id = run_until(GSOCK_COMMIT_RUN + sim->seed % 2, 1,
		       GSOCK_COMMIT_PREPARED);
	sim_resume(role(1));
	EXPECT(FORCE_COMMIT, id, -EPERM, "not blocked");
	settle();
}

/* ---- damage ---- */

#define DB_PATH "/d/commit.db"
#define WAL_PATH DB_PATH "-wal"
#define STAMP_PATH "/d/commit.stamp"

static void destroy(int i, const char *path)
{
	sim_file_write(sim_node(i), path, "junk", 4);
}

/* The only participant that knows of a commit loses its database, or the end of it. */
SIM_SCENARIO(commit, lost_database)
{
	setup(3);
	EXPECT(RUN, 0, 0, "");
	lose_decision(GSOCK_COMMIT_RUN + sim->seed % 2);
	destroy(0, WAL_PATH);
	if (sim->seed / 2 % 2)
		destroy(0, DB_PATH);
	settle();
	SIM_CHECK(w->last->outcome == COMMIT && w->last->finished == ALL);
	SIM_CHECK(strstr(sim_node(0)->warning, "has received the data"));
	EXPECT(RUN, 0, 0, "");
}

/* The participant needs the data from the others, and their word that they are blocked. */
SIM_SCENARIO(commit, lost_request)
{
	const struct gsock_commit_result *r;

	setup(3);
	r = &w->client->result;
	run_until(GSOCK_COMMIT_RUN, 0, GSOCK_COMMIT_PRECOMMITTED);
	sim_kill(role(2));
	sim_kill(role(1));
	sim_kill(role(0));
	destroy(0, WAL_PATH);

	revive(1);
	sim_run(3 * SIM_DETECT_MS);
	EXPECT(SHOW, 0, 0, "");
	SIM_CHECK(strstr(r->status->text, "damaged: waits for a participant"));

	/* It reads their reports before it has the data. */
	sim_pause(role(0));
	revive(6);
	sim_run(1000);
	settle();
	SIM_CHECK(w->last->outcome == COMMIT);
}

/* A commit is forgotten while a participant that is in doubt about it is away. */
SIM_SCENARIO(commit, lost_record)
{
	uint64_t id;

	setup(3);
	id = run_until(GSOCK_COMMIT_RUN, 2, GSOCK_COMMIT_PRECOMMITTED);
	sim_kill(role(2));
	SIM_AWAIT(w->client->ended, 5000);
	set_list(2);
	EXPECT(RUN, 0, 0, "");

	sim_kill(role(1));
	sim_kill(role(0));
	destroy(0, WAL_PATH);
	destroy(0, DB_PATH);
	w->listed = 3;
	revive(5);
	expect_blocked("waits for n0, n1");
	settle();
	SIM_CHECK(txn_of(id)->finished == ALL);
}

/* Without a database and a stamp, a participant says so, and takes part in nothing. */
SIM_SCENARIO(commit, lost_everything)
{
	uint64_t id;

	setup(3);
	id = lose_decision(GSOCK_COMMIT_RUN);
	destroy(0, WAL_PATH);
	destroy(0, DB_PATH);
	destroy(0, STAMP_PATH);
	revive(1);
	expect_blocked("waits for n0");
	SIM_CHECK(strstr(w->client->result.status->text, "damaged: restart"));
	EXPECT(FORCE_COMMIT, id, 0, "");
	EXPECT(RUN, 0, -ECANCELED, "aborted by n0: damaged");

	wipe(0);
	settle();
	EXPECT(RUN, 0, 0, "");
}

/* The scrub finds damage that no read would, and the memory still has the request. */
SIM_SCENARIO(commit, scrub)
{
	struct sim_node *node;

	setup(3);
	node = sim_node(1);
	EXPECT(RUN, 0, 0, "");
	SIM_CHECK(sim_damage_text(node, WAL_PATH, SIM_FLIPPED_BIT, payload));
	SIM_AWAIT(strstr(node->warning, "n1 is repaired;"), 60000);
	SIM_CHECK(sim_file_find(node, DB_PATH, payload, 0) > 0);

	sim_damage(node, STAMP_PATH, SIM_FLIPPED_BIT, SIM_ANYWHERE);
	SIM_AWAIT(strstr(node->warning, "written again"), 60000);
	EXPECT(RUN, 0, 0, "");
	SIM_CHECK(role(1)->starts == 1);
}

static void damage_database(void)
{
	sim_damage_randomly(sim_node(w->victim), DB_PATH, NULL);
}

static void note_new_disk(struct sim_node *node, const char *warning)
{
	if (!strstr(warning, "may have forgotten"))
		return;
	for (struct txn *t = w->txn + 1; t <= w->last; t++)
		t->lists_former_disk = true;
}

/*
 * The database of one participant is damaged again and again. An operator helps only if
 * that has destroyed the one copy of a request, or the proof that it has not voted.
 */
SIM_RANDOM(commit, damage)
{
	struct client *c;
	int i;

	setup(2 + sim_random(3));
	w->random = true;
	w->victim = sim_random(N);
	sim->fault = damage_database;
	sim->on_warning = note_new_disk;
	for (i = 0; i < N; i++)
		role(i)->restart = true;
	c = new_client(keep_running, N);
	c->proc->restart = true;
	sim_nemesis(SIM_KILL | SIM_CRASH | SIM_BLACKOUT | SIM_CUT, 20000);

	w->random = c->proc->restart = false;
	sim_recover();
	SIM_AWAIT(!c->proc->alive, 20000);
	settle();
}

/* ---- forged messages ---- */

static struct commit_msg forged;
static int forged_order;

static void ignore_close(void *arg, int err)
{
}

static void collect(void *arg, const struct kit_msg *msg)
{
	struct commit_msg m;

	if (commit_decode(&m, msg->data, msg->len) && forged.count < 3) {
		m.peer->addr = msg->from;
		forged.peer[forged.count++] = *m.peer;
	}
}

/* Send @forged as a query. The replies complete its list of participants. */
static void forge(struct sim_proc *p)
{
	static const struct kit_sock_ops ops = { .reply = collect,
						 .closed = ignore_close };
	struct kit_dest dest = { .order = forged_order, .query.id = 1 };
	struct kit_sock *sock;

	SIM_CHECK(!commit_open(p->loop, "g", &ops, NULL, &sock));
	SIM_CHECK(!commit_send(sock, &dest, &forged));
	sim_run(500);
	kit_close(sock);
}

static void send_forged(int type, uint64_t id, int order)
{
	struct sim_proc *p = sim_spawn(sim_node(N + 1), "forger", forge, NULL);

	forged.type = type;
	forged.id = id;
	forged.data = rbuf_of(payload, sizeof(payload));
	forged_order = order;
	sim_run(250);
	if (type == GSOCK_COMMIT_FORCE_ABORT)
		sim_resume(role(1));
	SIM_AWAIT(!p->alive, 2000);
}

SIM_SCENARIO(commit, forgery)
{
	uint64_t id;
	int i;

	setup(3);
	forged.count = 0;
	send_forged(GSOCK_COMMIT_SHOW, 0, GROUP_ORDER_SAFE);
	send_forged(GSOCK_COMMIT_RUN, 1, GROUP_ORDER_FIFO);
	SIM_CHECK(!txn_of(1)->prepared);
	/* A coordinator with another disk would never be heard of again. */
	forged.peer->disk++;
	send_forged(GSOCK_COMMIT_RUN_TWO_PHASE, 2, GROUP_ORDER_SAFE);
	forged.peer->disk--;
	SIM_CHECK(all_idle());
	for (i = 0; i < 2; i++)
		send_forged(GSOCK_COMMIT_RUN, 3, GROUP_ORDER_SAFE);
	SIM_CHECK(txn_of(3)->outcome == COMMIT);

	id = lose_decision(GSOCK_COMMIT_RUN);
	forged.count = 0;
	send_forged(GSOCK_COMMIT_SHOW, id, GROUP_ORDER_SAFE);
	forged.count = 1;
	forged.peer->status.state = GSOCK_COMMIT_ABORTED;
	send_forged(COMMIT_STATUS, id, GROUP_ORDER_SAFE);
	settle();
}

/* Only n2, whose disk is new, accepts an id that has committed. It must not commit. */
SIM_SCENARIO(commit, reused_id)
{
	setup(3);
	EXPECT(RUN, 0, 0, "");
	wipe(2);
	settle();
	w->reused = w->last->id;
	w->last->id = ~w->reused;
	forged.count = 0;
	send_forged(GSOCK_COMMIT_SHOW, 0, GROUP_ORDER_SAFE);
	send_forged(GSOCK_COMMIT_RUN, w->reused, GROUP_ORDER_SAFE);
	settle();
	SIM_CHECK(txn_of(w->reused)->outcome == ABORT);
}

/* A request is declined while a participant has a hook to repeat. */
SIM_SCENARIO(commit, one_at_a_time)
{
	setup(3);
	w->part[1].behavior = FAIL_LATER;
	EXPECT(RUN, 0, 0, "");
	forged.count = 0;
	send_forged(GSOCK_COMMIT_SHOW, 0, GROUP_ORDER_SAFE);
	send_forged(GSOCK_COMMIT_RUN, 1, GROUP_ORDER_SAFE);
	SIM_CHECK(!(txn_of(1)->prepared & 2));
	w->part[1].behavior = YES;
	settle();
}

/* A participant knows the outcome, and the operator's message overtakes its multicast. */
SIM_SCENARIO(commit, force_known)
{
	uint64_t id;

	setup(3);
	sim_kill(role(0));
	forged.count = 0;
	send_forged(GSOCK_COMMIT_SHOW, 0, GROUP_ORDER_SAFE);
	SIM_CHECK(forged.count == 2);
	settle();
	id = run_until(GSOCK_COMMIT_RUN, 0, GSOCK_COMMIT_COMMITTING);
	stop_at[1] = GSOCK_COMMIT_COMMITTING;
	sim_kill(role(0));
	SIM_AWAIT(role(1)->paused, 1000);
	send_forged(GSOCK_COMMIT_FORCE_ABORT, id, GROUP_ORDER_SAFE);
	settle();
}

/* The decoder also reads the request from the disk. */
SIM_FUZZER(commit, decode)
{
	struct commit_msg m;
	unsigned int i;

	if (!commit_decode(&m, sim->input, sim->input_len))
		return;
	if (m.count > GSOCK_COMMIT_PARTICIPANTS_MAX)
		abort();
	for (i = 0; i < m.count; i++)
		if (m.peer[i].status.state > GSOCK_COMMIT_ABORTED ||
		    strchr(m.peer[i].status.text, '\033'))
			abort();
}
