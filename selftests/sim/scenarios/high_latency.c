// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of lossless networks with high latency: satellite or mobile links,
 * and full queues. Timeouts must adapt to the round-trip time.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* Return the duration of @n of the slowest round trips, in ms. */
static u32 trips(u32 n)
{
	return n * S.rtt_ns / SIM_MS;
}

/* Set one-way delays between 50 ms and 3 s. */
static void slow(void)
{
	sim_delays(between(100, 2000) * SIM_MS);
	sim_trace("-- a round trip takes up to %llu ms", S.rtt_ns / SIM_MS);
}

static void formed(u32 mask)
{
	start(mask);
	settle(mask, FORM + BOUND + trips(12), "a slow cluster should form");
}

static void goes_on(u32 mask, const char *what)
{
	struct budget b;

	pass(trips(4));
	b = spend(mask);
	calm(mask, 5000 + trips(4), what);
	at_most(&b, 0, 0, what);
}

static void slow_form(void)
{
	slow();
	formed(all());
	goes_on(all(), "a slow cluster should stay one view");
}

static void slow_death(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i);
	struct budget b;

	slow();
	formed(all());
	goes_on(all(), "a slow cluster should stay one view");
	b = spend(rest);
	crash(bit(i));
	settle(rest, BOUND + trips(10), "one dies: the others should go on");
	goes_on(rest, "the rest should stay one view");
	at_most(&b, 1, 3, "one of a slow cluster dies");
}

static void slow_join(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i);
	struct budget b;

	slow();
	formed(rest);
	goes_on(rest, "a slow cluster should stay one view");
	b = spend(rest);
	start(bit(i));
	settle(all(), FORM + BOUND + trips(10),
	       "a slow cluster should let a newcomer in");
	goes_on(all(), "all should stay one view");
	at_most(&b, 2, 4, "a newcomer in a slow cluster");
}

/*
 * All nodes pause before they have formed a cluster. At first they cannot tell
 * whether the pause or the network has delayed the replies.
 */
static void slow_woken(void)
{
	slow();
	start(all());
	pass(50);
	stand_still(all(), between(500, 3000));
	levels(0, 0, 0, 100, 0);
	settle(all(), 3000 + FORM + BOUND + trips(12),
	       "a slow cluster should form after a pause");
}

/*
 * Applications exceed the link rate, and nothing is dropped. The round-trip
 * time grows from almost zero to seconds.
 */
static void slow_queue(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i);

	/* A single large message would occupy the link for seconds. */
	S.mix.big = 0;
	cluster();
	S.rate = between(100, 400) * 1000;
	S.queue = 3 * S.rate;
	S.rtt_ns = 6 * SIM_S;
	S.mix.send = 500;
	pass(between(500, 4000));
	crash(bit(i));
	settle(rest, BOUND + trips(4),
	       "one dies, lines are full: the rest should go on");
	S.mix.send = 20;
	start(bit(i));
	settle(all(), FORM + BOUND + trips(8) + GPE_FLAP_MAX_NS / SIM_MS,
	       "all should be one view again");
	goes_on(all(), "all should stay one view");
}

/*
 * Two of four nodes crash and one of them restarts, so three form a new
 * cluster. Only the members of one node have saved state, and its requests are
 * delayed.
 */
static void slow_state(void)
{
	const u32 senior = 0, keeps = 1, reboots = 2, dies = 3;
	u32 group;

	S.copies = true;
	for (group = 1; group < S.n_groups; group++) {
		S.spans[group] = bit(keeps) | bit(reboots);
		S.empty[group] = 0;
	}
	cluster();
	pass(2000);
	crash(bit(reboots) | bit(dies));
	becomes(senior, GPE_ST_SUSPENDED, BOUND, "half should be no quorum");
	tap(keeps, senior, GPE_PK_DATA, SIM_DROP);
	start(bit(reboots));
	settle(all() & ~bit(dies), FORM + BOUND, "three should form a cluster");
	pass(between(300, 900));
	tap_end();
	pass(2000);
	start(bit(dies));
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/* Return the longest round-trip time that node @i has measured. */
static u64 info_rtt(u32 i)
{
	struct gpe_peer_info peer;
	u64 most = 0;
	u32 path;

	for (path = 0; path < GPE_PATHS_MAX; path++)
		if (!gpe_peer_info(S.node[i].engine, path, &peer))
			most = max(most, peer.rtt_ns);
	return most;
}

/* A machine is suspended while a probe is in flight. That is not an RTT sample. */
static void slow_seeming(void)
{
	u32 i, ms;

	/* Make sure that no reply arrives before the clock jumps. */
	sim_delays(2 * SIM_MS);
	cluster();
	for (i = 0; i < S.n_nodes && !S.bad; i++) {
		await_said(i, (i + 1) % S.n_nodes, GPE_PK_PROBE, 5000);
		sim_clock_jump(&S.node[i], 7 * SIM_S);
		for (ms = 0; ms < 100 && !S.bad; ms++) {
			pass(1);
			if (info_rtt(i) > SIM_S / 2)
				failed("duel", "a pause should not count as a round trip");
		}
		healed(0);
	}
}

const struct sim_scenario sim_scenarios_high_latency[] = {
	{ "slow-form", "packets take seconds, a cluster forms", 2, 7,
	  slow_form },
	{ "slow-death", "packets take seconds, a node dies", 3, 7, slow_death },
	{ "slow-join", "packets take seconds, a node joins", 3, 7, slow_join },
	{ "slow-woken", "the same, and all nodes have stood still", 2, 7,
	  slow_woken },
	{ "slow-queue", "lines are full, nothing is lost, a node dies", 3, 5,
	  slow_queue },
	{ "slow-state", "a cluster forms anew, those with the state are late",
	  4, 4, slow_state },
	{ "slow-seeming", "a clock jumps while a probe is under way", 3, 5,
	  slow_seeming },
	{ 0 }
};
