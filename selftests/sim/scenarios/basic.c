// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of common failures, and the list of all scenarios. The sequence of
 * faults is fixed; only times and the choice of nodes are random. The workload
 * and all checks run as usual. A scenario also bounds the recovery time and the
 * number of views and ballots.
 */
#include "sim.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* ---- links ---- */

/* Draw two nodes; *@a is the senior. */
static void draw_pair(u32 *a, u32 *b)
{
	u32 x = sim_rand(S.n_nodes), y = sim_rand(S.n_nodes - 1);

	y += y >= x;
	*a = rank_of(x) < rank_of(y) ? x : y;
	*b = x + y - *a;
}

static void without_junior(u32 junior)
{
	u32 rest = all() & ~bit(junior);
	struct budget b = spend(all());

	settle(rest, BOUND, "the junior of the two should be left out");
	calm(rest, 8000, "the rest should stay one view");
	at_most(&b, 2, 3, "one pair that does not hear each other");
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

static void asymmetric(void)
{
	u32 a, b;

	cluster();
	draw_pair(&a, &b);
	if (sim_chance(500))
		cut(bit(a), bit(b), true);
	else
		cut(bit(b), bit(a), true);
	without_junior(b);
}

static void bad_cable(void)
{
	u32 a, b;

	cluster();
	draw_pair(&a, &b);
	cut(bit(a), bit(b), true);
	cut(bit(b), bit(a), true);
	without_junior(b);
}

static void one_out(u32 i, u32 ms)
{
	u32 rest = all() & ~bit(i);
	struct budget b = spend(all());

	settle(rest, ms, "the others should go on");
	calm(rest, 8000, "the others should stay one view");
	if (state_is(i, GPE_ST_NORMAL) || state_is(i, GPE_ST_WEDGED))
		failed("V10", "a node that is cut off has not noticed");
	at_most(&b, 2, 3, "one node that does not hear, or is not heard");
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/* The node reports that it reaches no peer, so it is excluded without further delay. */
static void deaf(void)
{
	u32 i = sim_rand(S.n_nodes);

	cluster();
	cut(all() & ~bit(i), bit(i), true);
	one_out(i, SIM_DETECT_NS / SIM_MS * 3 / 2);
}

static void mute(void)
{
	u32 i = sim_rand(S.n_nodes);

	cluster();
	cut(bit(i), all() & ~bit(i), true);
	one_out(i, BOUND);
}

/*
 * The links between the senior and two other nodes fail. The senior is
 * excluded, not the other two.
 */
static void bad_senior(void)
{
	u32 senior, a, b, rest;
	struct budget bud;

	cluster();
	senior = at_rank(0, 0);
	do {
		a = sim_rand(S.n_nodes);
		b = sim_rand(S.n_nodes);
	} while (a == b || a == senior || b == senior);
	rest = all() & ~bit(senior);
	bud = spend(all());
	cut(bit(senior), bit(a) | bit(b), true);
	pass(sim_rand(100));
	cut(bit(a) | bit(b), bit(senior), true);
	settle(rest, BOUND, "the senior should be left out");
	calm(rest, 5000, "the rest should stay one view");
	at_most(&bud, 2, 4, "the senior, and two that do not hear it");
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/* The hold-off of a flapping node grows, so it causes only a few view changes. */
static void flapping(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i);
	bool reboots = sim_chance(500);
	struct budget b;
	u64 end;

	cluster();
	b = spend(rest);
	end = S.now + 20000 * SIM_MS;
	while (!S.bad && S.now < end) {
		if (reboots)
			crash(bit(i));
		else
			split(bit(i), true);
		never_out(rest, between(350, 1200),
			  "the others should keep their quorum");
		if (reboots)
			start(bit(i));
		else
			split(bit(i), false);
		never_out(rest, between(50, 1200),
			  "the others should keep their quorum");
	}
	at_most(&b, 14, 20, "a node comes and goes for 20 s");
	start(bit(i));
	healed(GPE_FLAP_MAX_NS / SIM_MS);
}

static bool all_hear(u32 mask)
{
	u32 i, k;

	for (i = 0; i < S.n_nodes; i++)
		for (k = 0; k < S.n_nodes; k++)
			if ((mask & bit(i)) && (mask & bit(k)) &&
			    S.cut[i][k])
				return false;
	return true;
}

/* Return true if a majority of the nodes is fully connected. */
static bool quorum_hears(void)
{
	u32 mask;

	for (mask = 0; mask <= all(); mask++)
		if (2 * hweight64(mask) > S.n_nodes && all_hear(mask))
			return true;
	return false;
}

/* Return the mask of the nodes that are in a view with a quorum. */
static u32 going_on(void)
{
	u32 i, mask = 0;

	for (i = 0; i < S.n_nodes; i++)
		if (state_is(i, GPE_ST_NORMAL) &&
		    2 * info_of(i).n_nodes >= S.n_nodes)
			mask |= bit(i);
	return mask;
}

/*
 * Random links fail in one direction. If a fully connected quorum exists, it
 * forms a stable view. Otherwise all nodes are suspended.
 */
static void p3_one_way(void)
{
	u32 i, k, rest;

	cluster();
	for (i = 0; i < S.n_nodes; i++)
		for (k = 0; k < S.n_nodes; k++)
			if (i != k && sim_chance(120))
				cut(bit(i), bit(k), true);
	pass(2 * BOUND);
	rest = going_on();
	if (quorum_hears()) {
		if (!rest || !one_view(rest) || !all_hear(rest))
			failed("V11",
			       "a quorum hears each other and is not one view");
		else
			calm(rest, 5000,
			     "those that hear each other should stay one view");
	} else if (!rest) {
		struct budget b = spend(all());

		pass(10000);
		at_most(&b, 0, 10 * S.n_nodes, "10 s without a quorum");
		for (i = 0; i < S.n_nodes && !S.bad; i++)
			if (state_is(i, GPE_ST_WEDGED))
				failed("V11",
				       "a node waits, and its members are not told");
	}
	healed(8000);
}

/*
 * A node's packets reach only one other node. That working link must not block
 * the cluster: the node is excluded.
 */
static void p7_drop(void)
{
	u32 i = sim_rand(S.n_nodes), k = (i + 1) % S.n_nodes;
	u32 rest = all() & ~bit(i);
	struct budget b;

	cluster();
	b = spend(rest);
	cut(bit(i), rest & ~bit(k), true);
	never_out(rest, 10000, "the others should keep their quorum");
	settle(rest, 1, "only that node should be left out");
	at_most(&b, 1, 6, "one node that is heard by one other only");
	healed(4000);
}

/* Check that a black hole causes only a bounded number of retransmissions. */
static void few_repairs(u64 repairs, u64 items)
{
	sim_trace("-- %llu items, %llu repairs", items, repairs);
	if (!S.bad && repairs > 1000 + items / 4)
		sim_violation("repairs", "%llu repairs for %llu items", repairs,
			      items);
}

/* A link drops large datagrams. The path MTU is clamped, and messages arrive. */
static void black_hole(void)
{
	u32 a = sim_rand(S.n_nodes), b = (a + 1) % S.n_nodes;
	struct budget bud;
	u64 again, items, repairs;

	S.mix.big = 300;
	cluster();
	bud = spend(all());
	items = counted(all(), GPE_CNT_TX_ITEMS);
	repairs = counted(all(), GPE_CNT_TX_RETRANSMITS);
	S.link[a][b].hole =
		GPE_PMTU_BASE + sim_rand(S.link[a][b].mtu - GPE_PMTU_BASE);
	sim_trace("-- from %u to %u datagrams above %u bytes are lost", a, b,
		  S.link[a][b].hole);
	pass(6000);
	S.working = false;
	pass(3000);
	again = counted(all(), GPE_CNT_TX_RETRANSMITS);
	pass(2000);
	if (!S.bad && counted(all(), GPE_CNT_TX_RETRANSMITS) != again) {
		failed("V11", "large messages never arrive");
		check_unsettled();
	}
	few_repairs(again - repairs, counted(all(), GPE_CNT_TX_ITEMS) - items);
	at_most(&bud, 0, 0, "a link that loses large datagrams");
}

/*
 * A node has the id of another. It is refused and reports why, and does not
 * disturb the cluster. It is admitted after it gets its own id.
 */
static void same_id(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i);
	struct gpe_event ev = { .type = GPE_EV_CONFIG };
	struct budget b;

	S.node[i].id = (i + 1) % S.n_nodes + 1;
	start(rest);
	settle(rest, FORM + BOUND, "a cluster forms");
	pass(between(500, 1500));
	b = spend(rest);
	/* If the two nodes are disconnected, the others must report the conflict. */
	if (sim_chance(500)) {
		cut(bit(i), bit((i + 1) % S.n_nodes), true);
		cut(bit((i + 1) % S.n_nodes), bit(i), true);
	}
	start(bit(i));
	pass(1000);
	if (!S.bad && info_of(i).reason != GPE_NODE_REASON_DUP_ID)
		failed("duel", "a node is not told that its id is in use");
	calm(rest, 5000, "the others should not notice it");
	at_most(&b, 0, 0, "two nodes with one id");
	ev.config.cfg = info_of(i).cfg;
	ev.config.cfg.id = i + 1;
	ev.config.wall_ns = sim_wall(&S.node[i]);
	S.node[i].id = 0;
	if (!S.bad)
		sim_node_step(&S.node[i], &ev);
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/* ---- quorum ---- */

static void two_tie(void)
{
	u32 senior, junior;

	cluster();
	senior = at_rank(0, 0);
	junior = 1 - senior;
	split(bit(senior), true);
	settle(bit(senior), BOUND, "the senior of two should go on");
	becomes(junior, GPE_ST_SUSPENDED, BOUND,
		"the junior should be suspended");
	calm(bit(senior), 3000, "the senior should stay in its view");
	if (!state_is(junior, GPE_ST_SUSPENDED))
		failed("V10", "the junior goes on, too");
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/* Four nodes split two and two. Neither half continues, not even the senior's. */
static void four_halved(void)
{
	u32 i;

	cluster();
	i = at_rank(1 + sim_rand(3), 0);
	split(bit(at_rank(0, 0)) | bit(i), true);
	pass(BOUND);
	for (i = 0; i < S.n_nodes && !S.bad; i++)
		if (!state_is(i, GPE_ST_SUSPENDED))
			failed("V10", "half of four goes on");
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

static void senior_reboots(void)
{
	u32 senior, rest;

	cluster();
	senior = at_rank(0, 0);
	rest = all() & ~bit(senior);
	crash(bit(senior));
	if (S.n_nodes > 2)
		settle(rest, BOUND, "the others should go on");
	else
		becomes(1 - senior, GPE_ST_SUSPENDED, BOUND,
			"one of two votes should be no quorum");
	pass(sim_rand(2000));
	start(bit(senior));
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

static void stays_fresh(u32 mask, u32 ms)
{
	u64 end = S.now + ms * SIM_MS;
	u32 i;

	while (!S.bad && S.now < end) {
		pass(50);
		for (i = 0; i < S.n_nodes && !S.bad; i++)
			if ((mask & bit(i)) && !state_is(i, GPE_ST_JOINING))
				failed("V10", "half of the votes form a cluster");
	}
}

/*
 * All nodes restart. Half of them start first, or both halves start
 * disconnected. Half of the votes must not form a cluster.
 */
static void total_failure(void)
{
	u32 some = bit(S.n_nodes / 2) - 1;

	cluster();
	crash(all());
	pass(sim_rand(3000));
	if (S.n_nodes % 2 == 0 && sim_chance(500)) {
		split(some, true);
		some = all();
	}
	start(some);
	stays_fresh(some, 3000);
	split(bit(S.n_nodes / 2) - 1, false);
	start(all());
	healed(FORM);
}

static void all_apart(void)
{
	u32 i;

	cluster();
	cut(all(), all(), true);
	for (i = 0; i < S.n_nodes; i++)
		becomes(i, GPE_ST_SUSPENDED, BOUND,
			"all should be suspended, since none hears a quorum");
	pass(sim_rand(3000));
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * A and B share a view. B restarts, and forms a cluster with C. A is the senior
 * and has half of the votes of its view, but must not continue too (*Survivors*
 * in kmod/docs/protocol.rst).
 */
static void two_primaries(void)
{
	u32 a = 0, b = 1, c = 2;

	start(bit(a) | bit(b));
	settle(bit(a) | bit(b), FORM + BOUND,
	       "the first two should form a cluster");
	pass(between(500, 1500));
	if (at_rank(0, a) == b) {
		a = 1;
		b = 0;
	}
	split(bit(a), true);
	crash(bit(b));
	pass(sim_rand(400));
	start(bit(b) | bit(c));
	settle(bit(b) | bit(c), FORM + 2 * BOUND,
	       "the other two should form a cluster");
	calm(bit(b) | bit(c), 2000, "the other two should stay one view");
	if (state_is(a, GPE_ST_NORMAL))
		failed("V10", "two chains go on");
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/* Wait up to @ms for a node to start a ballot. */
static void ballot_begins(u32 ms)
{
	u64 until = S.now + ms * SIM_MS, was = counted(all(), GPE_CNT_BALLOTS);

	while (S.now < until && counted(all(), GPE_CNT_BALLOTS) == was)
		pass(1);
}

/*
 * Nodes with unequal votes and their links fail and recover faster than a view
 * can be decided, and packets are delayed. Formations, view changes and
 * admissions therefore overlap in many ways. There must never be two primary
 * components.
 */
static void unrest(void)
{
	u32 a, b, turns = between(50, 150);

	S.n_votes = 0;
	for (a = 0; a < S.n_nodes; a++) {
		S.node[a].votes = between(1, 3);
		S.n_votes += S.node[a].votes;
		for (b = 0; b < S.n_nodes; b++)
			S.link[a][b].delay = between(1, 60) * SIM_MS;
	}
	S.mix.loss = sim_rand(300);
	S.mix.dup = sim_rand(300);
	S.mix.reorder = sim_rand(300);
	S.faults = true;
	start(all());
	while (turns-- && !S.bad) {
		a = sim_rand(all() + 1);
		b = bit(sim_rand(S.n_nodes));
		switch (sim_rand(5)) {
		case 0:
			split(a, true);
			break;
		case 1:
			cut(a, b, true);
			break;
		case 2:
			crash(b);
			break;
		case 3:
			memset(S.cut, 0, sizeof(S.cut));
			break;
		default:
			start(a);
		}
		ballot_begins(2000);
		pass_steps(sim_rand(20 * S.n_nodes));
	}
	S.faults = false;
	for (a = 0; a < S.n_nodes; a++)
		for (b = 0; b < S.n_nodes; b++)
			S.link[a][b].delay = between(10, 200) * 1000;
	start(all());
	healed(FORM + GPE_FLAP_MAX_NS / SIM_MS);
}

/* ---- views ---- */

/* Several nodes crash at once, with up to 10 % packet loss. */
static void p4_reform(void)
{
	u32 dead = 0, rest;

	cluster();
	S.faults = true;
	S.mix.loss = between(20, 100);
	S.mix.reorder = between(0, 100);
	while (hweight64(dead) < 1 + sim_rand((S.n_nodes - 1) / 2))
		dead |= bit(sim_rand(S.n_nodes));
	rest = all() & ~dead;
	crash(dead);
	settle(rest, BOUND, "the rest should be one view");
	S.faults = false;
	calm(rest, 2000, "the rest should stay one view");
	start(dead);
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/* A minority returns after a partition. Its nodes are admitted together. */
static void p5_merge(void)
{
	u32 side = 0, rest;
	struct budget b;

	cluster();
	while (hweight64(side) < (S.n_nodes - 1) / 2)
		side |= bit(sim_rand(S.n_nodes));
	rest = all() & ~side;
	split(side, true);
	settle(rest, BOUND, "the majority should go on");
	pass(between(1000, 4000));
	b = spend(rest);
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
	at_most(&b, 2, 4, "a minority comes back");
}

/* A node joins, and a random number of steps later some node crashes. */
static void p6_join_crash(void)
{
	u32 joiner = sim_rand(S.n_nodes), victim, round;
	u32 rest = all() & ~bit(joiner), left;

	start(rest);
	settle(rest, FORM + BOUND, "a cluster should form");
	pass(between(500, 1000));
	for (round = 0; round < 6 && !S.bad; round++) {
		sim_trace("-- round %u", round);
		start(bit(joiner));
		/* Any time from its first packet until shortly after its admission. */
		pass_steps(sim_rand(600));
		victim = sim_chance(600) ? joiner : sim_rand(S.n_nodes);
		crash(bit(victim));
		left = all() & ~bit(victim);
		settle(left, FORM + BOUND + GPE_FLAP_MAX_NS / SIM_MS,
		       "one joins, one crashes: the rest should be a view");
		if (victim == joiner)
			continue;
		joiner = victim;
	}
	start(all());
	healed(FORM + GPE_FLAP_MAX_NS / SIM_MS);
}

/*
 * One of three nodes restarts every 30 s, as in corosync issue 660. The other
 * two must keep their quorum throughout.
 */
static void p7_restarts(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i), round;
	struct budget b;

	/* Send slowly, so that message ids last for the whole run. */
	S.mix.send = 5;
	cluster();
	b = spend(rest);
	for (round = 0; round < 5 && !S.bad; round++) {
		crash(bit(i));
		never_out(rest, between(200, 1500),
			  "the other two should keep their quorum");
		start(bit(i));
		never_out(rest, 30000,
			  "the other two should keep their quorum");
		settle(all(), 1, "it should be back before it restarts again");
	}
	at_most(&b, 12, 16, "five restarts");
}

/* The cluster splits into two or three partitions, which then merge. */
static void p14_merge(void)
{
	u32 parts = S.n_nodes > 4 ? between(2, 3) : 2, i, k;

	cluster();
	for (i = 0; i < S.n_nodes; i++)
		for (k = 0; k < S.n_nodes; k++)
			if (i % parts != k % parts)
				cut(bit(i), bit(k), true);
	pass(between(1500, 20000));
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/* ---- clocks ---- */

static void paused(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i);
	u64 doubts;

	cluster();
	doubts = counted(bit(i), GPE_CNT_REVALIDATIONS);
	stand_still(bit(i), 10000);
	settle(rest, BOUND, "the others should go on");
	calm(rest, 5000, "the others should stay one view");
	pass(10000 - BOUND);
	if (counted(bit(i), GPE_CNT_REVALIDATIONS) == doubts)
		failed("pause", "a node that stood still has no doubt");
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/* A node pauses while it joins. It must not trust the packets queued meanwhile. */
static void paused_join(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i), round, k;

	start(rest);
	settle(rest, FORM + BOUND, "a cluster should form");
	for (round = 0; round < 4 && !S.bad; round++) {
		start(bit(i));
		/* Wait until the view that admits the node is about to be decided. */
		k = (i + 1 + sim_rand(S.n_nodes - 1)) % S.n_nodes;
		becomes(k, GPE_ST_WEDGED, GPE_FLAP_MAX_NS / SIM_MS,
			"the others should begin to let it in");
		pass_steps(sim_rand(30));
		stand_still(bit(i), between(1000, 4000));
		pass(6000);
		settle(all(), BOUND + GPE_FLAP_MAX_NS / SIM_MS,
		       "all should be a view, though one stood still");
		crash(bit(i));
		pass(1000);
	}
	start(bit(i));
	healed(FORM + GPE_FLAP_MAX_NS / SIM_MS);
}

/* A node, possibly the senior, pauses during a formation. */
static void paused_form(void)
{
	u32 i = sim_rand(2), k;
	u64 end;

	start(all());
	/* Wait until the first node has started a ballot or installed the view. */
	end = S.now + FORM * SIM_MS;
	for (k = 0; !S.bad && S.now < end; k++) {
		pass_steps(1);
		if (state_is(0, GPE_ST_NORMAL) ||
		    counted(1, GPE_CNT_BALLOTS))
			break;
	}
	pass_steps(sim_rand(30));
	stand_still(bit(i), between(1000, 4000));
	pass(6000);
	healed(GPE_FLAP_MAX_NS / SIM_MS);
}

/*
 * A node pauses repeatedly, each time for longer, and finally for more than
 * twice the detection time. It advertises its lag, so it is not suspected.
 */
static void busy(void)
{
	static const u32 ms[] = { 180, 320, 450, 600, 650 };
	u32 i = sim_rand(S.n_nodes), k;
	struct budget b;

	cluster();
	b = spend(all());
	for (k = 0; k < ARRAY_SIZE(ms) && !S.bad; k++) {
		stand_still(bit(i), ms[k]);
		pass(ms[k] + between(300, 3000));
	}
	at_most(&b, 0, 0, "a node that is late, and says so");
	/* The extension of the suspicion timeout is bounded. */
	crash(bit(i));
	settle(all() & ~bit(i), BOUND, "it dies: the others should go on");
	start(bit(i));
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

static void all_paused(void)
{
	struct budget b;

	cluster();
	b = spend(all());
	stand_still(all(), between(200, 10000));
	pass(11000);
	at_most(&b, 3, 4, "all stand still together");
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/* Wall clock jumps cause no view change, and epoch numbers still increase. */
static void wall_clock(void)
{
	s64 year = 365LL * 86400 * 1000;
	struct budget b;
	u32 i;

	cluster();
	b = spend(all());
	for (i = 0; i < S.n_nodes && !S.bad; i++)
		wall_set(i, ((s64)sim_rand(20) - 10) * year);
	calm(all(), 2000, "all should stay one view, though clocks jump");
	at_most(&b, 0, 0, "clocks have jumped");
	for (i = 0; i < S.n_nodes; i++)
		wall_set(i, -(s64)sim_rand(10) * year);
	cut(all(), all(), true);
	pass(2000);
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/* ---- list of scenarios ---- */

static const struct sim_scenario scenes[] = {
	{ "asymmetric", "one of two nodes does not hear the other", 3, 7,
	  asymmetric },
	{ "bad-cable", "two nodes do not hear each other", 3, 7, bad_cable },
	{ "deaf", "a node hears nothing", 3, 7, deaf },
	{ "mute", "a node is not heard", 3, 7, mute },
	{ "bad-senior", "the senior does not hear two others", 4, 7,
	  bad_senior },
	{ "same-id", "two nodes have the same id", 3, 5, same_id },
	{ "black-hole", "a link loses large datagrams", 2, 5, black_hole },
	{ "flapping", "a node, or its link, comes and goes", 3, 7, flapping },
	{ "two-tie", "two nodes, the cable between them cut", 2, 2, two_tie },
	{ "four-halved", "four nodes fall apart two and two", 4, 4,
	  four_halved },
	{ "senior-reboots", "the most senior node restarts", 2, 5,
	  senior_reboots },
	{ "total-failure", "all nodes restart", 2, 7, total_failure },
	{ "all-apart", "no node hears another for a while", 3, 7, all_apart },
	{ "two-primaries", "half stays, half restarts and forms a cluster", 3,
	  3, two_primaries },
	{ "unrest", "nodes and links come and go all the time", 2, 5, unrest },
	{ "p3-one-way", "many links work in one direction only", 3, 7,
	  p3_one_way },
	{ "p4-reform", "nodes die on a network with losses", 3, 7, p4_reform },
	{ "p5-merge", "a minority comes back", 3, 7, p5_merge },
	{ "p6-join-crash", "a crash at any step of a join", 3, 5,
	  p6_join_crash },
	{ "p7-restarts", "one of three restarts again and again", 3, 3,
	  p7_restarts },
	{ "p7-drop", "only one other node hears a node", 4, 7, p7_drop },
	{ "p14-merge", "parts of a cluster merge", 4, 7, p14_merge },
	{ "paused", "a node stands still for 10 s", 3, 7, paused },
	{ "paused-join", "a node stands still while it joins", 3, 5,
	  paused_join },
	{ "paused-form", "a node stands still while a cluster forms", 3, 5,
	  paused_form },
	{ "busy", "a node is late again and again, and says so", 3, 7, busy },
	{ "all-paused", "all nodes stand still", 2, 7, all_paused },
	{ "none-split", "policy none: all parts go on, and merge", 2, 7,
	  none_split },
	{ "none-clocks", "policy none, wall clocks are behind", 2, 5,
	  none_clocks },
	{ "none-bridge", "policy none, one link between two parts", 4, 7,
	  none_bridge },
	{ "none-form", "policy none, bad cables while clusters form", 3, 7,
	  none_form },
	{ "none-meet", "policy none, clusters of one node meet", 2, 7,
	  none_meet },
	{ "find-told", "nodes find each other, their number is known", 3, 7,
	  find_told },
	{ "find-surplus", "more nodes are found than are expected", 4, 4,
	  find_surplus },
	{ "find-meet", "clusters of one node find each other", 2, 7,
	  find_meet },
	{ "find-gone", "a node that was found is gone for long", 2, 4,
	  find_gone },
	{ "kin-votes", "nodes have several addresses, one dies", 3, 7,
	  kin_votes },
	{ "kin-dark", "a network and a node were never there", 3, 7, kin_dark },
	{ "kin-anew", "a node with several addresses restarts at once", 3, 5,
	  kin_anew },
	{ "wall-clock", "wall clocks jump by years", 2, 7, wall_clock },
	{ 0 }
};

static const struct sim_scenario *const tables[] = { scenes,
						     sim_scenarios_paxos,
						     sim_scenarios_crash,
						     sim_scenarios_high_latency,
						     sim_scenarios_regressions,
						     sim_scenarios_lease,
						     sim_scenarios_failover };

const struct sim_scenario *sim_scenario_next(const struct sim_scenario *scene)
{
	const struct sim_scenario *sc;
	bool found = !scene;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(tables); i++)
		for (sc = tables[i]; sc->name; sc++) {
			if (found)
				return sc;
			found = sc == scene;
		}
	return NULL;
}

/* For each rare mutant, the scenario that catches it fastest. */
static const struct {
	const char *fault;
	const char *scene;
} shown[] = {
	{ "PROMISE_LOW", "old-prepare" },
	{ "ACCEPT_LOW", "old-accept" },
	{ "VALUE_OWN", "inherited" },
	{ "PROMISE_FORGOT", "kept" },
	{ "VALUE_LOWEST", "two-values" },
	{ "VOTE_TWICE", "said-twice" },
	{ "EPOCH_WALL", "clocks-back" },
	{ "EPOCH_LOW", "clock-ahead" },
	{ "EPOCH_ANY", "late-data" },
	{ "ACK_ANY", "late-acks" },
	{ "ACK_DELAYS", "old-acks" },
	{ "NO_WEDGE", "late-wedged" },
	{ "CUT_SHORTEST", "uneven" },
	{ "READY_BLIND", "uneven" },
	{ "FLUSH_WAITS", "never-ready" },
	{ "EARLY_UNSAID", "early-read" },
	{ "LOG_LAST", "log-behind" },
	{ "VOID_NEVER", "cause-lost" },
	{ "SAFE_EARLY", "safe-lost" },
	{ "SAFE_ALONE", "record-lost" },
	{ "MARK_LOST", "mark-lost" },
	{ "OPEN_SKIP", "mark-lost" },
	{ "MARK_UNSTABLE", "mark-alone" },
	{ "MARK_OWN", "mark-alone" },
	{ "MARK_MEMBERS", "record-alone" },
	{ "MARK_FORGOT", "mark-far" },
	{ "AHEAD_LOST", "log-behind" },
	{ "ASKED_ONCE", "p5-merge" },
	{ "LINKS_UNSEEN", "asymmetric" },
	{ "DECISION_MUTE", "untold" },
	{ "CREDIT_ANY", "slow-readers" },
	{ "NEVER_YIELD", "none-meet" },
	{ "YIELD_ANY", "none-bridge" },
	{ "ID_TWICE", "same-id" },
	{ "PATIENCE_NONE", "busy" },
	{ "WAIT_FIXED", "slow-death" },
	{ "PAUSE_TIMED", "slow-seeming" },
	{ "HOLE_UNSEEN", "black-hole" },
	{ "GAP_LOST", "black-hole" },
	{ "MARK_CREDIT", "stopped-reader" },
	{ "UNREAD_FORGOT", "afresh" },
	{ "HALF_FOUR", "find-surplus" },
	{ "GRANT_BUSY", "large-left" },
	{ "REPAIR_STORM", "black-hole" },
	{ "EXPECT_FEW", "find-surplus" },
	{ "HELLO_ONCE", "find-meet" },
	{ "FOUND_KEPT", "find-gone" },
	{ "EPOCH_SHARED", "none-meet" },
	{ "FLAP_FREE", "flapping" },
	{ "LEAD_ANY", "bad-cable" },
	{ "INC_KEPT", "unplugged" },
	{ "INC_ANY", "quick-restart" },
	{ "INC_UNPROVED", "old-beats" },
	{ "HALF_ANY", "two-tie" },
	{ "FORM_HALF", "total-failure" },
	{ "FORM_FRESH", "senior-reboots" },
	{ "JOIN_BLIND", "p6-join-crash" },
	{ "OLD_FEW", "two-primaries" },
	{ "VOTE_SURE", "voted-paused" },
	{ "LEFT_QUORATE", "formation-lost" },
	{ "FORM_STUCK", "formation-large" },
	{ "SEAT_KEPT", "formation-twice" },
	{ "WANT_ANEW", "much-lacking" },
	{ "ORDER_ANY", "orderer-cut" },
	{ "WORD_BROKEN", "orderer-dropped" },
	{ "WORD_REMOVED", "orderer-removed" },
	{ "DOUBT_STAYS", "doubt-left" },
	{ "VOTE_EACH", "kin-votes" },
	{ "STILL_UNSEEN", "data-lost" },
	{ "STATE_HASTY", "slow-state" },
};

bool sim_scenario_shows(const struct sim_scenario *scene, const char *fault)
{
	u32 i;

	for (i = 0; i < ARRAY_SIZE(shown); i++)
		if (!strcmp(shown[i].fault, fault) &&
		    !strcmp(shown[i].scene, scene->name))
			return true;
	return false;
}

void sim_scenario_play(const struct sim_scenario *scene)
{
	S.mix.loss = 0;
	S.mix.dup = 0;
	S.mix.reorder = 0;
	S.mix.stale = 0;
	S.mix.big = sim_rand(10);
	S.mix.send = 20 + sim_rand(60);
	S.faults = false;
	S.none = false;
	S.find = false;
	/* The first group spans all nodes, so that any survivors have traffic. */
	S.spans[0] = all();
	sim_trace("-- scenario %s, %u nodes", scene->name, S.n_nodes);
	scene->play();
}
