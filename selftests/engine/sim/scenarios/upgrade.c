// SPDX-License-Identifier: GPL-2.0
/* Scenarios of protocol versions: upgrades, rollbacks and nodes that are refused. */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { OLD = GPE_VERSION_FIRST, NEW, NEXT };
/* A node that has crashed twice is held off for two seconds. */
enum { REJOIN_MS = BOUND_MS + 4 * GPE_FLAP_MIN_NS / SIM_MS };

/* Form a cluster whose nodes in @upgraded speak NEW as well as OLD. */
static void form_mixed(u32 upgraded)
{
	u32 i;

	S.n_groups = 1;
	S.n_socks = 2;
	S.mix.corrupt = 0;
	for (i = 0; i < S.n_nodes; i++) {
		S.node[i].proto.min = OLD;
		S.node[i].proto.max = upgraded & bit(i) ? NEW : OLD;
	}
	form_cluster();
}

/* Restart node @i with another module, and expect it to be admitted. */
static void replace(u32 i, u8 min, u8 max)
{
	sim_install(&S.node[i], min, max);
	expect_view(all(), REJOIN_MS, "the restarted node should be admitted");
}

static void set_version(u32 mask, u8 version)
{
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		if (mask & bit(i))
			sim_set_version(&S.node[i], version);
}

/* Expect the nodes in @mask to reach @version, and then to keep their view. */
static void expect_version(u32 mask, u8 version)
{
	u64 end = S.now + BOUND_MS * SIM_MS;

	while (!S.failed && S.now < end &&
	       !(one_view(mask) && info_of(__ffs64(mask)).version == version))
		run_ms(5);
	if (!S.failed && info_of(__ffs64(mask)).version != version)
		fail("version", "the view has the wrong version");
	expect_same_view(mask, 1500, "the version should be stable");
}

static void upgrade_rolling(void)
{
	u32 i, last = sim_rand(S.n_nodes), rest = all() & ~bit(last);
	struct baseline b;

	form_mixed(0);
	for (i = 0; i < S.n_nodes; i++)
		if (i != last)
			replace(i, OLD, NEW);
	expect_version(all(), OLD);
	replace(last, OLD, NEW);
	b = take_baseline(all());
	expect_version(all(), NEW);
	expect_at_most(&b, 1, 2, "the upgrade should take one view change");
	sim_install(&S.node[last], OLD, OLD);
	expect_view(rest, BOUND_MS, "the others should continue");
	expect_same_view(rest, 4000, "an old node should disturb no other");
	replace(last, NEW, NEXT);
	expect_version(all(), NEW);
	heal(0);
}

static void upgrade_old_reboots(void)
{
	u32 old = bit(sim_rand(S.n_nodes));

	form_mixed(all() & ~old);
	crash(old);
	expect_version(all() & ~old, OLD);
	start(old);
	heal(REJOIN_MS);
}

/* One setting holds the version. A setting that comes too late locks nobody out. */
static void upgrade_held(void)
{
	u32 holder = sim_rand(3), old = (holder + 1) % 3;

	S.node[holder].proto.set = OLD;
	form_mixed(all() & ~bit(old));
	replace(old, OLD, NEW);
	expect_version(all(), OLD);
	replace(old, OLD, OLD);
	replace(old, OLD, NEW);
	set_version(bit(holder), 0);
	await_proposer();
	run_steps(sim_rand(20));
	set_version(all(), OLD);
	run_ms(500);
	set_version(all(), 0);
	expect_version(all(), NEW);
	set_version(all(), OLD);
	expect_version(all(), NEW);
	replace(holder, OLD, NEW);
	expect_version(all(), NEW);
	heal(0);
}

/* The old node is lost for good, and the administrator does not want to wait. */
static void upgrade_forced(void)
{
	form_mixed(bit(0) | bit(1));
	crash(bit(2));
	set_version(bit(0), NEW);
	expect_version(bit(0) | bit(1), OLD);
	set_version(bit(1), NEW);
	expect_version(bit(0) | bit(1), NEW);
	replace(2, OLD, NEW);
	heal(0);
}

static void upgrade_formation(void)
{
	u32 pair = bit(0) | bit(1);

	form_mixed(pair);
	split(pair, true);
	crash(pair);
	start(pair);
	expect_view(pair, FORM_MS + BOUND_MS, "two should form a cluster");
	expect_version(pair, OLD);
	heal(REJOIN_MS);
	replace(2, OLD, NEW);
	expect_version(all(), NEW);
	/* Node 0 brings its version into the next formation. */
	crash(bit(1) | bit(2));
	start(bit(1));
	expect_view(pair, FORM_MS + BOUND_MS, "two should form a cluster");
	expect_version(pair, NEW);
	start(all());
	heal(REJOIN_MS);
}

/* The last old node skips a release, and no longer speaks the cluster's version. */
static void upgrade_skipped(void)
{
	u32 i = sim_rand(S.n_nodes);

	form_mixed(all() & ~bit(i));
	replace(i, NEW, NEXT);
	expect_version(all(), NEW);
	heal(0);
}

/* Two nodes have no version in common, and a third speaks both. */
static void upgrade_disjoint(void)
{
	u32 pair = bit(0) | bit(1);

	form_mixed(bit(1));
	sim_install(&S.node[2], NEW, NEXT);
	expect_view(pair, BOUND_MS, "the others should continue");
	expect_same_view(pair, 3000, "a new node should disturb no other");
	replace(0, OLD, NEW);
	expect_version(all(), NEW);
	heal(0);
}

/*
 * A node that speaks no old version has promised a formation. Before the other
 * promises arrive, an attacker relays a node that does to its address.
 */
static void upgrade_relayed(void)
{
	const u32 proposer = 0, newer = 2, relayed = 3;
	u32 i;

	S.nat = true;
	for (i = 0; i < S.n_nodes; i++) {
		S.node[i].proto.min = i == newer ? NEW : OLD;
		S.node[i].proto.max = NEW;
		tap(i, proposer, GPE_PK_PROMISE,
		    i == newer ? SIM_PASS : SIM_DROP);
	}
	for (i = 0; i < S.n_nodes; i++)
		sim_node_start(&S.node[i]);

	/* The wait after a start must not outlast the attack. */
	run_ms(FORGOTTEN_GRANT_MS);
	await_sent(newer, proposer, GPE_PK_PROMISE, FORM_MS + BOUND_MS);
	run_ms(10);

	attack_relay(proposer, sim_path(newer, 0), relayed, true, 1000);
	cut(bit(newer), bit(proposer), true);
	run_ms(400);
	tap_end();
	expect_state(proposer, GPE_ST_NORMAL, BOUND_MS,
		     "a cluster should form");
	run_ms(1000);
	heal(REJOIN_MS);
}

const struct sim_scenario sim_scenarios_upgrade[] = {
	{ "upgrade-rolling", "all nodes are upgraded, and one goes back", 3, 5,
	  upgrade_rolling },
	{ "upgrade-old-reboots", "the last old node is down for a while", 3, 5,
	  upgrade_old_reboots },
	{ "upgrade-held", "the version is set before and after it rises", 3, 3,
	  upgrade_held },
	{ "upgrade-forced", "the version is raised without a node", 3, 3,
	  upgrade_forced },
	{ "upgrade-formation", "upgraded nodes form a cluster without a third",
	  3, 3, upgrade_formation },
	{ "upgrade-skipped", "a node is too new for the cluster", 3, 5,
	  upgrade_skipped },
	{ "upgrade-disjoint", "two nodes have no version in common", 3, 3,
	  upgrade_disjoint },
	{ "upgrade-relayed", "a path changes its node during a formation", 5, 5,
	  upgrade_relayed },
	{ 0 }
};
