// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of path failover and black holes: links that pass heartbeats but
 * permanently drop data, by type, size or rate, and networks that fail
 * entirely.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* Return the time in ms after which a path that drops data counts as a black hole. */
static u32 tried(void)
{
	return 10 * S.detect_ns / SIM_MS + 1000;
}

/* Draw two nodes; *@a is the senior. */
static void two(u32 *a, u32 *b)
{
	u32 x = sim_rand(S.n_nodes);
	u32 y = (x + 1 + sim_rand(S.n_nodes - 1)) % S.n_nodes;

	*a = rank_of(x) < rank_of(y) ? x : y;
	*b = x + y - *a;
}

/* Expect a black hole to be treated like a failed link: @junior is excluded. */
static void parted(u32 junior)
{
	u32 rest = all() & ~bit(junior);
	struct budget b = spend(all());

	settle(rest, tried() + BOUND,
	       "the junior of the two should be left out");
	calm(rest, 8000, "the rest should stay one view");
	at_most(&b, 2, 3, "one pair of which one does not get data");
	/* The path is probed until data arrives again. */
	healed(3000 + GPE_FLAP_MIN_NS / SIM_MS);
}

static void data_lost(void)
{
	u32 a, b;

	cluster();
	two(&a, &b);
	if (sim_chance(500))
		tap(a, b, GPE_PK_DATA, SIM_DROP);
	else
		tap(b, a, GPE_PK_DATA, SIM_DROP);
	parted(b);
}

static void ack_lost(void)
{
	u32 a, b;

	cluster();
	two(&a, &b);
	if (sim_chance(500))
		tap(a, b, GPE_PK_ACK, SIM_DROP);
	else
		tap(b, a, GPE_PK_ACK, SIM_DROP);
	parted(b);
}

/* A link passes only datagrams of about the minimum MTU. */
static void large_lost(void)
{
	u32 a, b, i;
	struct budget bud;

	S.mix.big = 300;
	cluster();
	two(&a, &b);
	bud = spend(all());
	S.link[a][b].hole = between(GPE_PMTU_MIN, GPE_PMTU_BASE);
	sim_trace("-- from %u to %u datagrams above %u bytes are lost", a, b,
		  S.link[a][b].hole);
	pass(tried() + 3000);
	for (i = 0; i < 3; i++)
		calm(all(), 500, "all should stay one view");
	at_most(&bud, 0, 0, "a link that loses all but the smallest");
}

/* Return the bytes of messages that nodes still hold. */
static u64 under_way(void)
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
static void rate_lost(void)
{
	struct sim_link *l;
	u32 a, b, s, before;
	u64 epoch;

	cluster();
	epoch = info_of(0).epoch;
	two(&a, &b);
	l = sim_chance(500) ? &S.link[a][b] : &S.link[b][a];
	l->rate = between(20, 200) * 1000;
	l->burst = between(1, 8) * l->mtu;
	sim_trace("-- between %u and %u, one way: %u bytes a second, %u at once",
		  a, b, l->rate, l->burst);
	S.mix.big = 300;
	/* Most of each retransmission burst is dropped, so megabytes take minutes. */
	for (s = 0; s < 600 && (S.working || under_way()) && !S.bad; s++) {
		before = l->policed;
		pass(1000);
		S.working = s < 20 && l->policed < 100;
		if (S.bad || (one_view(all()) && info_of(0).epoch == epoch))
			continue;
		if (l->policed == before)
			failed("duel", "a node is left out, though its link has room");
		return;
	}
	if (!S.bad && under_way())
		failed("V11", "messages should get through a link with a rate limit");
}

/* Each of several networks fails in turn. Streams fail over without a view change. */
static void network_lost(void)
{
	struct budget b;
	u32 way;

	S.n_ways = between(2, SIM_NETWORKS);
	cluster();
	b = spend(all());
	for (way = 0; way < S.n_ways; way++) {
		sim_trace("-- network %u fails", way);
		S.off[way] = all();
		calm(all(), 3000, "all should stay one view");
		S.off[way] = 0;
		pass(sim_rand(12 * S.detect_ns / SIM_MS));
	}
	at_most(&b, 0, 0, "networks that fail one by one");
	healed(0);
}

const struct sim_scenario sim_scenarios_failover[] = {
	{ "data-lost", "one node does not get data of another", 3, 7,
	  data_lost },
	{ "ack-lost", "one node does not get confirmations of another", 3, 7,
	  ack_lost },
	{ "large-lost", "a link carries the smallest datagrams only", 2, 5,
	  large_lost },
	{ "rate-lost", "a link drops data that is above a rate", 2, 5,
	  rate_lost },
	{ "network-lost", "one of several networks fails, then the next", 2, 7,
	  network_lost },
	{ 0 }
};
