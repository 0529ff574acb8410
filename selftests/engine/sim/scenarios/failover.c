// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of path failover and black holes: links that pass heartbeats but
 * permanently drop data, by type, size or rate, and networks that fail
 * entirely.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* Return the time in ms after which a path that drops data counts as a black hole. */
static u32 black_hole_ms(void)
{
	return 10 * S.detect_ns / SIM_MS + 1000;
}

/* Pick two random nodes; *@a precedes *@b in the node view. */
static void draw_pair(u32 *a, u32 *b)
{
	u32 x = sim_rand(S.n_nodes);
	u32 y = (x + 1 + sim_rand(S.n_nodes - 1)) % S.n_nodes;

	*a = rank_of(x) < rank_of(y) ? x : y;
	*b = x + y - *a;
}

/*
 * Expect a link that drops data to be treated like a failed link: @junior, the
 * one of its two nodes that comes later in the node view, is excluded.
 */
static void expect_junior_excluded(u32 junior)
{
	u32 rest = all() & ~bit(junior);
	struct baseline b = take_baseline(all());

	expect_view(rest, black_hole_ms() + BOUND_MS,
		    "the junior of the two should be excluded");
	expect_progress(rest, 8000, "the rest should keep the view");
	expect_at_most(&b, 2, 3, "one link that drops data");
	/* The path is probed until data arrives again. */
	heal(3000 + GPE_FLAP_MIN_NS / SIM_MS);
}

static void data_lost(void)
{
	u32 a, b;

	form_cluster();
	draw_pair(&a, &b);
	if (sim_chance(500))
		tap(a, b, GPE_PK_DATA, SIM_DROP);
	else
		tap(b, a, GPE_PK_DATA, SIM_DROP);
	expect_junior_excluded(b);
}

static void ack_lost(void)
{
	u32 a, b;

	form_cluster();
	draw_pair(&a, &b);
	if (sim_chance(500))
		tap(a, b, GPE_PK_ACK, SIM_DROP);
	else
		tap(b, a, GPE_PK_ACK, SIM_DROP);
	expect_junior_excluded(b);
}

/* A link passes only datagrams of about the minimum MTU. */
static void minimum_mtu(void)
{
	u32 a, b, i;
	struct baseline base;

	S.mix.big = 300;
	form_cluster();
	draw_pair(&a, &b);
	base = take_baseline(all());
	S.link[a][b].pmtu = between(GPE_PMTU_MIN, GPE_PMTU_BASE);
	sim_trace("-- from %u to %u datagrams above %u bytes are lost", a, b,
		  S.link[a][b].pmtu);
	run_ms(black_hole_ms() + 3000);
	for (i = 0; i < 3; i++)
		expect_progress(all(), 500, "all should keep the view");
	expect_at_most(&base, 0, 0, "a link that passes only small datagrams");
}

/* Return the bytes of messages that nodes still hold. */
static u64 bytes_held(void)
{
	u64 bytes = 0;
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		bytes += S.node[i].payload;
	return bytes;
}

/*
 * A link polices DATA, and applications exceed its rate for a while. Everything
 * that they have sent must arrive. A node may be excluded only while the link
 * is dropping packets, since one stream can then starve beside others.
 */
static void policer(void)
{
	struct sim_link *l;
	u32 a, b, s, before;
	u64 epoch;

	form_cluster();
	epoch = info_of(0).epoch;
	draw_pair(&a, &b);
	l = sim_chance(500) ? &S.link[a][b] : &S.link[b][a];
	l->rate = between(20, 200) * 1000;
	l->burst = between(1, 8) * l->mtu;
	sim_trace("-- between %u and %u, one way: %u bytes/s, burst %u", a, b,
		  l->rate, l->burst);
	S.mix.big = 300;
	/* Most of each retransmission burst is dropped, so megabytes take minutes. */
	for (s = 0; s < 600 && (S.working || bytes_held()) && !S.failed; s++) {
		before = l->policed;
		run_ms(1000);
		S.working = s < 20 && l->policed < 100;
		if (S.failed || (one_view(all()) && info_of(0).epoch == epoch))
			continue;
		if (l->policed == before)
			fail("disruption", "a node is excluded although its "
					   "link drops nothing");
		return;
	}
	if (!S.failed && bytes_held())
		fail("V11",
		     "messages should get through a link with a rate limit");
}

/* Each of several networks fails in turn. Streams fail over without a view change. */
static void network_failover(void)
{
	struct baseline b;
	u32 network;

	S.n_networks = between(2, SIM_NETWORKS);
	form_cluster();
	b = take_baseline(all());
	for (network = 0; network < S.n_networks; network++) {
		sim_trace("-- network %u fails", network);
		S.nic_down[network] = all();
		expect_progress(all(), 3000, "all should keep the view");
		S.nic_down[network] = 0;
		run_ms(sim_rand(12 * S.detect_ns / SIM_MS));
	}
	expect_at_most(&b, 0, 0, "networks that fail one by one");
	heal(0);
}

/* Check that a black hole causes only a bounded number of retransmissions. */
static void check_retransmits(u64 retransmits, u64 items)
{
	sim_trace("-- %llu items, %llu retransmissions", items, retransmits);
	if (!S.failed && retransmits > 1000 + items / 8)
		sim_violation("retransmits",
			      "%llu retransmissions for %llu items",
			      retransmits, items);
}

/* A link drops large datagrams. The path MTU is clamped, and messages arrive. */
static void pmtu_black_hole(void)
{
	u32 a = sim_rand(S.n_nodes), b = (a + 1) % S.n_nodes;
	struct baseline base;
	u64 total, items, retransmits;

	S.mix.big = 300;
	form_cluster();
	base = take_baseline(all());
	items = counter_sum(all(), GPE_CNT_TX_ITEMS);
	retransmits = counter_sum(all(), GPE_CNT_TX_RETRANSMITS);
	S.link[a][b].pmtu =
		GPE_PMTU_BASE + sim_rand(S.link[a][b].mtu - GPE_PMTU_BASE);
	sim_trace("-- from %u to %u datagrams above %u bytes are lost", a, b,
		  S.link[a][b].pmtu);
	run_ms(6000);
	S.working = false;
	run_ms(3000);
	total = counter_sum(all(), GPE_CNT_TX_RETRANSMITS);
	run_ms(2000);
	if (!S.failed && counter_sum(all(), GPE_CNT_TX_RETRANSMITS) != total) {
		fail("V11", "large messages never arrive");
		check_unsettled();
	}
	if (S.link[a][b].mtu < GPE_PMTU_BASE)
		sim_violation("disruption", "the path MTU is clamped too far");
	check_retransmits(total - retransmits,
			  counter_sum(all(), GPE_CNT_TX_ITEMS) - items);
	expect_at_most(&base, 0, 0, "a link that loses large datagrams");
}

/* A clamp stays while the link drops large datagrams, and is lifted afterwards. */
static void pmtu_raise(void)
{
	u32 raise_ms = GPE_PMTU_RAISE_NS / SIM_MS;
	struct sim_link *l = &S.link[0][1];

	form_quiet_cluster();
	l->pmtu = 1300;
	run_ms(6000 + raise_ms);
	if (!S.failed && (l->mtu != GPE_PMTU_BASE ||
			  counter_sum(all(), GPE_CNT_PMTU_CLAMPED) != 1))
		fail("disruption", "the path MTU should be clamped once");
	l->pmtu = 0;
	run_ms(raise_ms);
	if (!S.failed && l->mtu == GPE_PMTU_BASE)
		fail("disruption", "the clamp should be lifted");
}

const struct sim_scenario sim_scenarios_failover[] = {
	{ "data-lost", "a link drops all DATA", 3, 7, data_lost },
	{ "ack-lost", "a link drops all ACKs", 3, 7, ack_lost },
	{ "minimum-mtu", "a link passes only the smallest datagrams", 2, 5,
	  minimum_mtu },
	{ "policer", "a link drops DATA above a rate", 2, 5, policer },
	{ "network-failover", "each of several networks fails in turn", 2, 7,
	  network_failover },
	{ "pmtu-black-hole", "a link drops large datagrams", 2, 5,
	  pmtu_black_hole },
	{ "pmtu-raise", "a link carries large datagrams again", 2, 2,
	  pmtu_raise },
	{ 0 }
};
