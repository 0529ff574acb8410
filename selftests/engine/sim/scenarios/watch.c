// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of monitoring in large epochs. A node has two neighbors, so the nodes at
 * the ranks 1 and 1 + n / 2 exchange no heartbeats. Safety does not depend on these
 * rules, so the scenarios check times and traffic.
 */
#include "detect/path.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum {
	DETECT_MS = GPE_DETECT_NS / SIM_MS,
	HEARTBEAT_MS = GPE_HEARTBEAT_NS / SIM_MS,
	NEIGHBORS = 2,
};

static const struct gpe_node *engine(u32 i)
{
	return S.node[i].host.engine;
}

static u32 nodes_not_alert(void)
{
	u32 i, mask = 0;

	for (i = 0; i < S.n_nodes; i++)
		if (engine(i) &&
		    sim_clock(&S.node[i]) >= engine(i)->detect->watch.until_ns)
			mask |= bit(i);
	return mask;
}

/* Wait up to @ms until exactly the nodes in @mask are not alert. */
static void expect_not_alert(u32 mask, u32 ms, const char *what)
{
	u64 end = S.now + ms * SIM_MS;

	while (!S.failed && nodes_not_alert() != mask && S.now < end)
		run_ms(5);
	if (!S.failed && nodes_not_alert() != mask)
		fail("monitoring", what);
}

static void form_and_settle(void)
{
	gpe_shim_neighbors = NEIGHBORS;
	gpe_shim_fanout = GPE_FANOUT_DEFAULT;
	gpe_shim_sets_max = GPE_SETS_DEFAULT;
	form_quiet_cluster();
	join_group(all(), 0, false);
	expect_not_alert(all(), 4 * DETECT_MS, "the alert should end");
	run_ms(between(DETECT_MS, 2 * DETECT_MS));
	S.suspended = 0;
}

static void heal_and_settle(void)
{
	memset(S.cut, 0, sizeof(S.cut));
	expect_view(all(), BOUND_MS + 5 * DETECT_MS, "all should share a view");
	expect_not_alert(all(), 4 * DETECT_MS, "the alert should end again");
}

static void expect_undisturbed(u32 mask)
{
	if (!S.failed && (S.suspended & mask))
		fail("monitoring", "the nodes should keep their leases");
}

static void watch_idle(void)
{
	enum { SECONDS = 5, TICKS = 1000 * SECONDS / HEARTBEAT_MS };
	/* A turn costs a path two probes, a challenge, and the replies to them. */
	u64 sent[SIM_NODES], most = TICKS * (NEIGHBORS + 1 + 6 + 2);
	u32 i, first;

	form_and_settle();
	first = at_rank(0, 0);
	for (i = 0; i < S.n_nodes; i++)
		sent[i] = counter_sum(bit(i), GPE_CNT_TX_PACKETS);
	run_ms(1000 * SECONDS);
	for (i = 0; i < S.n_nodes; i++) {
		sent[i] = counter_sum(bit(i), GPE_CNT_TX_PACKETS) - sent[i];
		sim_trace("-- node %u has sent %llu datagrams", i, sent[i]);
		if (sent[i] > most + (i == first ? TICKS * S.n_nodes : 0))
			fail("monitoring", "an idle node should send little");
	}
	expect_not_alert(all(), 0, "no alert should begin");
	expect_undisturbed(all());
}

/* The nodes in @mask must have a quarter of their lease left. */
static void expect_reserve(u32 mask)
{
	u32 i;

	for (i = 0; i < S.n_nodes && !S.failed; i++)
		if ((mask & bit(i)) &&
		    engine(i)->ctx.lease_ns <
			    sim_clock(&S.node[i]) + GPE_DETECT_NS / 6)
			fail("monitoring", "a lease should be renewed in time");
}

/* The nodes in @lost have just fallen silent. */
static void expect_prompt_view(u32 lost)
{
	u64 began = S.now;

	while (!S.failed && S.now - began < GPE_DETECT_NS) {
		run_ms(10);
		expect_reserve(all() & ~lost);
	}
	expect_view(all() & ~lost, BOUND_MS, "the others should continue");
	sim_trace("-- time to the view: %llu ms", (S.now - began) / SIM_MS);
	if (!S.failed && S.now - began > (DETECT_MS + 200) * SIM_MS)
		fail("monitoring", "the view should follow the detection time");
	expect_undisturbed(all() & ~lost);
}

static void watch_crash(void)
{
	u32 lost;

	form_and_settle();
	lost = bit(at_rank(sim_chance(250) ? 0 : sim_rand(S.n_nodes), 0));
	crash(lost);
	expect_prompt_view(lost);
	start(lost);
	heal_and_settle();
}

/* Rank 1 has no neighbor on the other side, and its proxy is cut off with it. */
static void watch_split(void)
{
	u32 lost;

	form_and_settle();
	lost = bit(at_rank(0, 0)) | bit(at_rank(1, 0)) | bit(at_rank(2, 0));
	split(lost, true);
	expect_prompt_view(lost);
	heal_and_settle();
}

/* Break a link between two nodes that have just polled each other. */
static void break_far_link(bool with_data)
{
	u32 far = 1 + S.n_nodes / 2, a, b;

	form_and_settle();
	a = at_rank(1, 0);
	b = at_rank(far, 0);
	while (!S.failed &&
	       engine(a)->detect->watch.turn != (far + 3) % S.n_nodes)
		run_ms(5);
	cut(bit(a), bit(b), true);
	cut(bit(b), bit(a), sim_chance(500));
	if (with_data)
		sim_multicast(sock_of(a, 0), GPE_FIFO, 64);
	expect_not_alert(0,
			 DETECT_MS / 2 +
				 HEARTBEAT_MS * (with_data ? 6 : S.n_nodes + 3),
			 "all nodes should be alert");
	run_ms(2 * DETECT_MS);
	heal_and_settle();
}

static void watch_idle_link(void)
{
	break_far_link(false);
}

static void watch_busy_link(void)
{
	break_far_link(true);
}

static void watch_late_promise(void)
{
	u32 leaver;

	form_and_settle();
	leaver = at_rank(2, 0);
	pause_nodes(bit(at_rank(5, 0)), DETECT_MS / 3);
	sim_node_bearer(&S.node[leaver], false);
	expect_view(all() & ~bit(leaver), DETECT_MS / 2,
		    "the late node should stay");
	sim_node_bearer(&S.node[leaver], true);
	heal_and_settle();
}

/* The coordinator hears a node again, for which it has not collected grants. */
static void watch_uncovered(void)
{
	u32 first, node;

	form_and_settle();
	first = bit(at_rank(0, 0));
	node = bit(at_rank(4, 0));
	split(node, true);
	run_ms(DETECT_MS / 3 + 50);
	cut(node, first, false);
	cut(first, node, false);
	run_ms(HEARTBEAT_MS);
	heal_and_settle();
}

const struct sim_scenario sim_scenarios_watch[] = {
	{ "watch-idle", "a large cluster is idle", 14, 16, watch_idle },
	{ "watch-crash", "a node crashes that few others monitor", 7, 10,
	  watch_crash },
	{ "watch-split", "the coordinator and two others are cut off", 16, 16,
	  watch_split },
	{ "watch-idle-link", "a link fails that carries nothing", 8, 8,
	  watch_idle_link },
	{ "watch-busy-link", "a link fails that carries only data", 14, 14,
	  watch_busy_link },
	{ "watch-late-promise", "a node pauses while another leaves", 7, 8,
	  watch_late_promise },
	{ "watch-uncovered", "a node regains its link to the coordinator first",
	  7, 8, watch_uncovered },
	{ 0 }
};
