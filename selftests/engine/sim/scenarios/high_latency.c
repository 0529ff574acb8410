// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of lossless networks with high latency: satellite or mobile links,
 * and full queues. Timeouts must adapt to the round-trip time.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* Return the duration of @n of the slowest round trips, in ms. */
static u32 rtts_ms(u32 n)
{
	return n * S.rtt_ns / SIM_MS;
}

/* Set one-way delays between 50 ms and 3 s. */
static void set_high_latency(void)
{
	sim_delays(between(100, 2000) * SIM_MS);
	sim_trace("-- a round trip takes up to %llu ms", S.rtt_ns / SIM_MS);
}

static void form_slowly(u32 mask)
{
	start(mask);
	expect_view(mask, FORM_MS + BOUND_MS + rtts_ms(12),
		    "a slow cluster should form");
}

/* A node that has never had a lease must say so, like one that has lost it. */
static void expect_suspensions_reported(u32 mask)
{
	u32 i;

	for (i = 0; i < S.n_nodes && !S.failed; i++)
		if ((mask & bit(i)) && S.node[i].host.engine->ctx.suspended &&
		    !info_of(i).no_lease)
			fail("V11", "a node without a lease should report that");
}

static void expect_stable(u32 mask, const char *what)
{
	struct baseline b;

	run_ms(rtts_ms(4));
	b = take_baseline(mask);
	/* Without leases, deliveries wait until sim_heal() has changed the settings. */
	if (slow_network_defeats_lease())
		expect_same_view(mask, 5000 + rtts_ms(4), what);
	else
		expect_progress(mask, 5000 + rtts_ms(4), what);
	expect_at_most(&b, 0, 0, what);
	expect_suspensions_reported(mask);
}

static void latency_formation(void)
{
	set_high_latency();
	form_slowly(all());
	expect_stable(all(), "a slow cluster should keep the view");
}

static void latency_crash(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i);
	struct baseline b;

	set_high_latency();
	form_slowly(all());
	expect_stable(all(), "a slow cluster should keep the view");
	b = take_baseline(rest);
	crash(bit(i));
	expect_view(rest, BOUND_MS + rtts_ms(10),
		    "the survivors should continue");
	expect_stable(rest, "the rest should keep the view");
	expect_at_most(&b, 1, 3, "a crash in a slow cluster");
}

static void latency_join(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i);
	struct baseline b;

	set_high_latency();
	form_slowly(rest);
	expect_stable(rest, "a slow cluster should keep the view");
	b = take_baseline(rest);
	start(bit(i));
	expect_view(all(), FORM_MS + BOUND_MS + rtts_ms(10),
		    "a slow cluster should admit a newcomer");
	expect_stable(all(), "all should keep the view");
	expect_at_most(&b, 2, 4, "a newcomer in a slow cluster");
}

/*
 * The snapshot for a newcomer is lost, and the view changes without it. The proposer
 * has a quorum by itself, so its next ballot follows at once.
 */
static void latency_join_again(void)
{
	const u32 proposer = 0, newcomer = 1;

	S.working = false;
	S.node[proposer].votes++;
	sim_delays(2 * SIM_S);
	form_slowly(bit(proposer));
	tap(proposer, newcomer, GPE_PK_PART, SIM_DROP);
	start(bit(newcomer));
	await_sent(proposer, newcomer, GPE_PK_PART, BOUND_MS + rtts_ms(10));
	await_epoch(proposer, info_of(proposer).epoch, BOUND_MS + rtts_ms(10));

	tap_end();
	expect_view(all(), BOUND_MS + rtts_ms(3),
		    "the next ballot should admit the newcomer");
}

/*
 * All nodes pause before they have formed a cluster. At first they cannot tell
 * whether the pause or the network has delayed the replies.
 */
static void latency_pause(void)
{
	set_high_latency();
	start(all());
	run_ms(50);
	pause_nodes(all(), between(500, 3000));
	set_levels(0, 0, 100, 0);
	expect_view(all(), 3000 + FORM_MS + BOUND_MS + rtts_ms(12),
		    "a slow cluster should form after a pause");
}

/*
 * Applications exceed the link rate, and nothing is dropped. The round-trip
 * time grows from almost zero to seconds.
 */
static void bufferbloat(void)
{
	u32 i = sim_rand(S.n_nodes), rest = all() & ~bit(i);

	/* A single large message would occupy the link for seconds. */
	S.mix.big = 0;
	form_cluster();
	S.rate = between(100, 400) * 1000;
	S.queue = 3 * S.rate;
	S.rtt_ns = 6 * SIM_S;
	S.mix.send = 500;
	run_ms(between(500, 4000));
	crash(bit(i));
	expect_view(rest, BOUND_MS + rtts_ms(4),
		    "the survivors should continue despite full queues");
	S.mix.send = 20;
	start(bit(i));
	expect_view(all(),
		    FORM_MS + BOUND_MS + rtts_ms(8) + GPE_FLAP_MAX_NS / SIM_MS,
		    "all should share a view again");
	expect_stable(all(), "all should keep the view");
}

/*
 * Two of four nodes crash and one of them restarts, so three form a new
 * cluster. Only the members of one node have a state, and its requests are
 * delayed.
 */
static void late_state_request(void)
{
	const u32 senior = 0, saver = 1, reboots = 2, dies = 3;
	u32 group;

	S.xfers = true;
	for (group = 1; group < S.n_groups; group++) {
		S.group_nodes[group] = bit(saver) | bit(reboots);
		S.first_join[group] = 0;
	}
	form_cluster();
	run_ms(2000);
	crash(bit(reboots) | bit(dies));
	expect_state(senior, GPE_ST_SUSPENDED, BOUND_MS,
		     "half should not be a quorum");
	tap(saver, senior, GPE_PK_DATA, SIM_DROP);
	start(bit(reboots));
	expect_view(all() & ~bit(dies), FORM_MS + BOUND_MS,
		    "three should form a cluster");
	run_ms(between(300, 900));
	tap_end();
	run_ms(2000);
	start(bit(dies));
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/* Return the longest round-trip time that node @i has measured. */
static u64 max_rtt(u32 i)
{
	struct gpe_peer_info peer;
	u64 longest = 0;
	u32 path;

	for (path = 0; path < GPE_PATHS_MAX; path++)
		if (!gpe_peer_info(S.node[i].host.engine, path, &peer))
			longest = max(longest, peer.rtt_ns);
	return longest;
}

/* A machine is suspended while a probe is in flight. That is not an RTT sample. */
static void pause_in_probe(void)
{
	u32 i, ms;

	/* Make sure that no reply arrives before the clock jumps. */
	sim_delays(2 * SIM_MS);
	form_cluster();
	for (i = 0; i < S.n_nodes && !S.failed; i++) {
		/* Only a tap counts packets. */
		tap(i, (i + 1) % S.n_nodes, GPE_PK_PROBE, SIM_PASS);
		await_sent(i, (i + 1) % S.n_nodes, GPE_PK_PROBE, 5000);
		/* After a longer pause, the reply would be dropped as unverified. */
		sim_clock_jump(&S.node[i], 3 * SIM_S);
		for (ms = 0; ms < 100 && !S.failed; ms++) {
			run_ms(1);
			if (max_rtt(i) > SIM_S / 4)
				fail("disruption", "a pause should not count "
						   "as a round trip");
		}
		heal(0);
	}
}

const struct sim_scenario sim_scenarios_high_latency[] = {
	{ "latency-formation", "high latency: a cluster forms", 2, 7,
	  latency_formation },
	{ "latency-crash", "high latency: a node crashes", 3, 7,
	  latency_crash },
	{ "latency-join", "high latency: a node joins", 3, 7, latency_join },
	{ "latency-join-again", "high latency: the first admission fails", 2, 2,
	  latency_join_again },
	{ "latency-pause", "high latency: all nodes pause at the start", 2, 7,
	  latency_pause },
	{ "bufferbloat", "a node crashes while queues are full", 3, 5,
	  bufferbloat },
	{ "late-state-request",
	  "after a formation, the only state is offered late", 4, 4,
	  late_state_request },
	{ "pause-in-probe", "a clock jumps while a probe is in flight", 3, 5,
	  pause_in_probe },
	{ 0 }
};
