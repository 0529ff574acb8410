// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of multihomed nodes, with one address in each of several networks.
 * The expected votes are not configured, so nodes derive them from their peers.
 */
#include "detect/path.h"
#include "sim.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

static void set_nics_down(u32 network, u32 mask)
{
	sim_trace("-- network %u: interfaces of %x are down", network, mask);
	S.nic_down[network] = mask;
}

static void restart_and_heal(u32 mask)
{
	start(mask);
	expect_view(all(), FORM_MS + BOUND_MS + GPE_FLAP_MIN_NS / SIM_MS,
		    "all should share a view again");
	run_ms(1000);
	heal(0);
}

/* All nodes have been seen at all their addresses. One crashes, and the rest continue. */
void multihome_votes(void)
{
	u32 dead = sim_rand(S.n_nodes), rest = all() & ~bit(dead);

	S.n_networks = between(2, SIM_NETWORKS);
	form_cluster();
	crash(bit(dead));
	expect_view(rest, BOUND_MS, "the survivors should continue");
	expect_progress(rest, 2000, "the others should keep the view");
	restart_and_heal(bit(dead));
}

/*
 * One network and one node have never been up. The other nodes still expect
 * the right number of votes.
 */
void multihome_unseen(void)
{
	u32 dead = sim_rand(S.n_nodes), rest = all() & ~bit(dead);

	S.n_networks = between(2, SIM_NETWORKS);
	set_nics_down(sim_rand(S.n_networks), all());
	start(rest);
	expect_view(rest, FORM_MS + BOUND_MS,
		    "the others should form a cluster");
	expect_progress(rest, 2000, "the others should keep the view");
	memset(S.nic_down, 0, sizeof(S.nic_down));
	restart_and_heal(bit(dead));
}

/*
 * A node restarts quickly. Its new incarnation appears at one address just
 * after the old one was seen at another. That must not count as a duplicate
 * node id or, in odd seeds, in which the node takes a new id, as a second node.
 */
void multihome_restart(void)
{
	u32 i = sim_rand(S.n_nodes), k;

	S.n_networks = between(2, SIM_NETWORKS);
	form_cluster();
	crash(bit(i));
	run_ms(sim_rand(20));
	if (S.seed % 2)
		S.node[i].id = i + 1 + SIM_NODES;
	start(bit(i));
	expect_view(all(), BOUND_MS + GPE_FLAP_MIN_NS / SIM_MS,
		    "all should share a view again");
	for (k = 0; k < S.n_nodes && !S.failed; k++)
		if (counter_sum(bit(k), GPE_CNT_DROP_DUP_ID))
			fail("disruption",
			     "a restart is mistaken for a duplicate id");
	restart_and_heal(0);
}

/* ---- two nodes that the others have as one peer ---- */

static void set_wrong_alias(bool wrong)
{
	u32 i;

	S.wrong_alias = wrong;
	for (i = 2; i < S.n_nodes; i++)
		if (S.node[i].host.engine)
			sim_node_peer(&S.node[i], 1, true);
}

/* Check that all others refuse and report @second, which is node 0 or 1. */
static void expect_refused(u32 second)
{
	struct gpe_peer_info peer;
	u32 i;

	run_ms(BOUND_MS);
	for (i = 2; i < S.n_nodes && !S.failed; i++) {
		gpe_peer_info(S.node[i].host.engine, sim_path(second, 0), &peer);
		if (peer.up || !peer.dup_id)
			fail("votes", "the second node should be refused");
	}
}

static void correct_alias(void)
{
	set_wrong_alias(false);
	heal(GPE_FLAP_MAX_NS / SIM_MS);
}

static void form_without_second(void)
{
	S.nat = sim_chance(500);
	set_wrong_alias(true);
	start(all() & ~bit(1));
	expect_view(all() & ~bit(1), FORM_MS + BOUND_MS, "a cluster should form");
	run_ms(FORM_MS);
}

/* The first node keeps its place, also across a partition and a reboot. */
void second_node(void)
{
	u32 rest = all() & ~bit(1);

	form_without_second();
	start(bit(1));
	expect_refused(1);
	expect_same_view(rest, 1000, "the first node should stay");

	split(bit(0), true);
	expect_refused(1);

	crash(bit(0));
	split(bit(0), false);
	start(bit(0));
	expect_refused(1);
	expect_view(rest, BOUND_MS, "a reboot is no second node");
	correct_alias();
}

/* Node 1 starts while node 0 is cut off, which looks like a reboot. Then node 0 returns. */
void second_node_returns(void)
{
	u64 heard;

	form_without_second();
	split(bit(0), true);
	start(bit(1));
	expect_view(all() & ~bit(0), BOUND_MS, "node 1 should take the place");

	/* Its old incarnation must not be heard either, although that had a proof. */
	heard = S.node[2].host.engine->path[sim_path(0, 0)].heard_ns;
	split(bit(0), false);
	expect_refused(0);
	if (S.node[2].host.engine->path[sim_path(0, 0)].heard_ns != heard)
		fail("votes", "two nodes of one peer are heard");
	expect_same_view(all() & ~bit(0), 1000, "node 1 should stay");
	correct_alias();
}

/* Both nodes are in the view when they are declared as one. */
void second_node_in_view(void)
{
	u32 junior;

	form_cluster();
	junior = rank_of(0) < rank_of(1) ? 1 : 0;
	set_wrong_alias(true);
	expect_refused(junior);
	expect_view(all() & ~bit(junior), BOUND_MS, "the senior should stay");
	correct_alias();
}

/* ---- memory ---- */

/* Send more messages at once than the cell pool of a node keeps, and let all be read. */
static void fill_cell_pools(void)
{
	struct sim_sock *s = sock_of(0, 0);
	u32 i;

	stop_programs(all());
	for (i = 0; i < 2 * GPE_POOL_MAX && !s->pending && !S.failed; i++) {
		sim_multicast(s, GPE_TOTAL, 8);
		if (i % 64 == 0)
			run_ms(5);
	}
	run_ms(100);
	stop_programs(0);
	run_ms(1000);
}

/* Check that all nodes are quiescent, and return their memory without the cell pools. */
static u64 bytes_beside_pools(void)
{
	struct sim_node *n;
	u64 bytes = 0;

	for (n = S.node; n < S.node + S.n_nodes && !S.failed; n++) {
		sim_read(n, true);
		sim_bound_quiescent(n);
		bytes += n->bytes - n->host.engine->ctx.pool.n * GPE_CELL_SIZE;
	}
	sim_trace("-- %llu bytes beside the pools", bytes);
	return bytes;
}

/* In the smallest cluster, the regions of one group weigh most against the bound. */
void pair_memory(void)
{
	enum { LARGE = 900000, REGIONS = 5 };

	gpe_shim_floor_regions = GPE_FLOOR_REGIONS_DEFAULT;
	form_quiet_cluster();
	join_group(all(), 0, false);
	sim_join(&S.node[0], sock_of(0, 1), 0, false);
	run_ms(100);

	/* The group has one node and two, in either class. The log has a region too. */
	sim_multicast(sock_of(0, 0), GPE_TOTAL, LARGE);
	sim_multicast(sock_of(1, 0), GPE_TOTAL, LARGE);
	run_ms(500);
	sim_leave(sock_of(1, 0));
	run_ms(BOUND_MS);
	join_group(bit(1), 0, false);
	sim_join(&S.node[1], sock_of(1, 1), 0, false);
	run_ms(100);
	if (!S.failed && S.node[0].host.engine->ctx.regions.n < REGIONS)
		fail("memory", "the group should have used both classes");

	fill_cell_pools();
	bytes_beside_pools();
}

/*
 * The table of paths is large, the cell pools are full, and the nodes have few
 * groups. Their memory must not grow with repeated failures.
 */
void multihome_memory(void)
{
	enum { WARM_UP_ROUNDS = 4, ROUNDS = 10, TOLERANCE_PER_NODE = 1024 };
	u32 victim = S.n_nodes - 1, round;
	u64 warm = 0;

	S.n_networks = SIM_NETWORKS;
	form_quiet_cluster();
	join_group(all() & ~bit(victim), 0, false);

	for (round = 0; round < ROUNDS && !S.failed; round++) {
		u64 bytes;

		crash(bit(victim));
		start(bit(victim));
		expect_view(all(), BOUND_MS + GPE_FLAP_MAX_NS / SIM_MS,
			    "all should share a view again");
		fill_cell_pools();

		bytes = bytes_beside_pools();
		if (round < WARM_UP_ROUNDS)
			warm = max(warm, bytes);
		else if (bytes > warm + S.n_nodes * TOLERANCE_PER_NODE)
			fail("memory", "memory grows with each failure");
	}
}
