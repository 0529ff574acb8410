// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of Paxos ballots and of node identity. Two proposers compete, and
 * the packets of one are dropped until the other has reached a certain phase.
 * Each scenario is a near-minimal run that needs one rule: without it, one view
 * would have two successors.
 *
 * Most have three nodes, A, B and C. PREPARE and ACCEPT are dropped between A
 * and B, and both reach C. So each of them tries to decide a view with C alone.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

struct trio {
	u32 a;
	u32 b;
	u32 c;
	u64 epoch;
};

/* Form a cluster of three nodes; A, B and C are in order of rank. */
static struct trio three(void)
{
	struct trio t;

	S.n_groups = 1 + sim_rand(2);
	S.n_socks = 2;
	cluster();
	t.a = at_rank(0, 0);
	t.b = at_rank(1, 0);
	t.c = at_rank(2, 0);
	t.epoch = info_of(t.a).epoch;
	tap(t.a, t.b, GPE_PK_PREPARE, SIM_DROP);
	tap(t.b, t.a, GPE_PK_PREPARE, SIM_DROP);
	tap(t.a, t.b, GPE_PK_ACCEPT, SIM_DROP);
	tap(t.b, t.a, GPE_PK_ACCEPT, SIM_DROP);
	return t;
}

static void set_votes(u32 i, u32 votes)
{
	struct gpe_cfg cfg = info_of(i).cfg;

	sim_trace("-- node %u: %u votes", i, votes);
	cfg.votes = votes;
	cfg_set(i, &cfg);
}

/*
 * Cut the link from A to B. Before that is noticed, make A start a ballot by
 * changing its votes. Restore the votes once A has sent PREPARE.
 */
static struct trio senior_leads(void)
{
	struct trio t = three();

	cut(bit(t.a), bit(t.b), true);
	pass(150);
	set_votes(t.a, 2);
	await_said(t.a, t.c, GPE_PK_PREPARE, 100);
	set_votes(t.a, 1);
	return t;
}

/*
 * Cut the link from A to B. C is the preferred proposer, but its PREPAREs are
 * dropped. So B proposes first, and then A.
 */
static struct trio junior_leads(void)
{
	struct trio t = three();

	tap(t.c, t.a, GPE_PK_PREPARE, SIM_DROP);
	tap(t.c, t.b, GPE_PK_PREPARE, SIM_DROP);
	cut(bit(t.a), bit(t.b), true);
	return t;
}

static void rejoined(void)
{
	pass(1000);
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/* A's PREPARE arrives after C has promised B's higher ballot. */
static void old_prepare(void)
{
	struct trio t = junior_leads();

	tap(t.a, t.c, GPE_PK_PREPARE, SIM_DROP);
	tap(t.b, t.c, GPE_PK_PROPOSE, SIM_DROP);
	await_said(t.c, t.b, GPE_PK_PROMISE, 3000);
	tap(t.a, t.c, GPE_PK_INSTALL, SIM_DROP);
	tap(t.a, t.c, GPE_PK_PREPARE, SIM_PASS);
	await_epoch(t.a, t.epoch, 900);
	cut(bit(t.a), bit(t.c), true);
	tap(t.b, t.c, GPE_PK_PROPOSE, SIM_PASS);
	await_epoch(t.b, t.epoch, 1000);
	rejoined();
}

/* A's ACCEPT arrives after C has promised B's higher ballot. */
static void old_accept(void)
{
	struct trio t = senior_leads();

	tap(t.a, t.c, GPE_PK_ACCEPT, SIM_DROP);
	tap(t.b, t.c, GPE_PK_PROPOSE, SIM_DROP);
	await_said(t.a, t.c, GPE_PK_ACCEPT, 3000);
	await_said(t.c, t.b, GPE_PK_PROMISE, 3000);
	tap(t.a, t.c, GPE_PK_INSTALL, SIM_DROP);
	tap(t.a, t.c, GPE_PK_ACCEPT, SIM_PASS);
	await_epoch(t.a, t.epoch, 100);
	cut(bit(t.a), bit(t.c), true);
	tap(t.b, t.c, GPE_PK_PROPOSE, SIM_PASS);
	await_epoch(t.b, t.epoch, 1000);
	rejoined();
}

/* Let A decide a value that C has accepted, without C learning the decision. */
static struct trio half_told(void)
{
	struct trio t = senior_leads();

	tap(t.a, t.c, GPE_PK_INSTALL, SIM_DROP);
	await_epoch(t.a, t.epoch, BOUND);
	split(bit(t.a), true);
	return t;
}

static void inherited(void)
{
	struct trio t = half_told();

	await_epoch(t.b, t.epoch, BOUND);
	rejoined();
}

/* A newcomer misses the decision that admits it, and the proposer crashes. */
static void untold(void)
{
	u32 d = sim_rand(S.n_nodes), rest = all() & ~bit(d), a, i;
	u64 epoch;

	start(rest);
	settle(rest, FORM + BOUND, "a cluster should form");
	a = at_rank(0, __ffs64(rest));
	epoch = info_of(a).epoch;
	tap(a, d, GPE_PK_INSTALL, SIM_DROP);
	start(bit(d));
	for (i = 0; i < S.n_nodes; i++)
		if (rest & bit(i))
			await_epoch(i, epoch, BOUND);
	crash(bit(a));
	settle(all() & ~bit(a), BOUND, "another node should tell the newcomer");
	start(bit(a));
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/* As adopt_value(), but C is suspended before B's PREPARE arrives. */
static void kept(void)
{
	struct trio t = half_told();

	split(bit(t.b), true);
	becomes(t.c, GPE_ST_SUSPENDED, BOUND, "C should be suspended");
	cut(bit(t.b), bit(t.c), false);
	cut(bit(t.c), bit(t.b), false);
	await_epoch(t.b, t.epoch, BOUND);
	rejoined();
}

/* Only A has accepted its own value. Later C accepts B's value, which is decided. */
static void two_values(void)
{
	struct trio t = senior_leads();

	tap(t.a, t.c, GPE_PK_ACCEPT, SIM_DROP);
	tap(t.b, t.c, GPE_PK_INSTALL, SIM_DROP);
	await_said(t.a, t.c, GPE_PK_ACCEPT, 3000);
	await_epoch(t.b, t.epoch, 3000);
	split(bit(t.b), true);
	tap(t.a, t.c, GPE_PK_ACCEPT, SIM_PASS);
	await_epoch(t.a, t.epoch, BOUND);
	rejoined();
}

/*
 * The vote of one of five nodes is duplicated. With the proposer's, that is
 * still two votes and no quorum.
 */
static void said_twice(void)
{
	u32 a, c, rest, i;
	u64 epoch;

	S.n_groups = 1;
	S.n_socks = 2;
	cluster();
	a = at_rank(0, 0);
	c = at_rank(1 + sim_rand(4), 0);
	rest = all() & ~bit(a) & ~bit(c);
	epoch = info_of(a).epoch;
	for (i = 0; i < S.n_nodes; i++)
		if (rest & bit(i))
			tap(a, i, GPE_PK_ACCEPT, SIM_DROP);
	tap(c, a, GPE_PK_ACCEPTED, SIM_TWICE);
	set_votes(a, 2);
	await_said(a, c, GPE_PK_PREPARE, 100);
	set_votes(a, 1);
	await_said(a, c, GPE_PK_ACCEPT, BOUND);
	await_epoch(a, epoch, 200);
	split(bit(a) | bit(c), true);
	settle(rest, 2 * BOUND, "three of five should go on");
	rejoined();
}

/* A node loses its bearer, sends GOODBYE, and later gets the bearer back. */
static void unplugged(void)
{
	u32 i = sim_rand(S.n_nodes);

	cluster();
	sim_node_bearer(&S.node[i], false);
	settle(all() & ~bit(i), BOUND, "the others should go on");
	pass(sim_rand(2000));
	sim_node_bearer(&S.node[i], true);
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * All nodes but one restart with their wall clocks set back. Epoch numbers must
 * still increase.
 */
static void clocks_back(void)
{
	u32 a = sim_rand(S.n_nodes), i;

	cluster();
	crash(all() & ~bit(a));
	becomes(a, GPE_ST_SUSPENDED, BOUND,
		"the only node left should be suspended");
	for (i = 0; i < S.n_nodes; i++)
		wall_set(i, -10 * 365 * 86400000LL - sim_rand(86400000));
	start(all());
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/* A node restarts with a new incarnation before it is suspected. */
static void quick_restart(void)
{
	u32 i = sim_rand(S.n_nodes), round;

	S.n_groups = 1 + sim_rand(2);
	cluster();
	for (round = 0; round < 3 && !S.bad; round++) {
		crash(bit(i));
		pass(sim_rand(100));
		start(bit(i));
		settle(all(), BOUND + (GPE_FLAP_MIN_NS << round) / SIM_MS,
		       "all should be one view again");
		pass(between(200, 1000));
	}
	healed(GPE_FLAP_MAX_NS / SIM_MS);
}

/* A node restarts, and then heartbeats of its old incarnation arrive. */
static void old_beats(void)
{
	u32 i = sim_rand(S.n_nodes), k;

	S.n_groups = 1;
	cluster();
	for (k = 0; k < S.n_nodes; k++)
		if (k != i)
			tap(i, k, GPE_PK_HB, SIM_COPY);
	pass(between(200, 600));
	crash(bit(i));
	tap_end();
	settle(all() & ~bit(i), BOUND, "the others should go on");
	start(bit(i));
	settle(all(), BOUND + GPE_FLAP_MIN_NS / SIM_MS,
	       "all should be one view again");
	sim_release();
	calm(all(), 2000, "old heartbeats should change nothing");
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

const struct sim_scenario sim_scenarios_paxos[] = {
	{ "old-prepare", "a question arrives after a later promise", 3, 3,
	  old_prepare },
	{ "old-accept", "a value arrives after a later promise", 3, 3,
	  old_accept },
	{ "inherited", "a node that accepted is not told of the decision", 3, 3,
	  inherited },
	{ "untold", "a newcomer is not told that it is in", 4, 4, untold },
	{ "kept", "the same as inherited, and the node is suspended", 3, 3,
	  kept },
	{ "two-values", "two values were accepted, one is decided", 3, 3,
	  two_values },
	{ "said-twice", "a node says twice that it accepts", 5, 5, said_twice },
	{ "quick-restart", "a node restarts before it was missed", 3, 5,
	  quick_restart },
	{ "old-beats", "a node restarts, then its old heartbeats arrive", 3, 5,
	  old_beats },
	{ "unplugged", "a node has no bearer for a while", 3, 7, unplugged },
	{ "clocks-back", "clocks go back, then a cluster forms", 3, 5,
	  clocks_back },
	{ 0 }
};
