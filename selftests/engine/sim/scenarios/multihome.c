// SPDX-License-Identifier: GPL-2.0
/* Scenarios of multihomed nodes, with one address in each of several networks. */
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
void multihome_crash(void)
{
	u32 dead = sim_rand(S.n_nodes), rest = all() & ~bit(dead);

	S.n_networks = between(2, SIM_NETWORKS);
	form_cluster();
	crash(bit(dead));
	expect_view(rest, BOUND_MS, "the survivors should continue");
	expect_progress(rest, 2000, "the others should keep the view");
	restart_and_heal(bit(dead));
}

/* One network and one node have never been up. */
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
 * node id. In odd seeds the node takes a new id.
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
