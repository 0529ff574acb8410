// SPDX-License-Identifier: GPL-2.0
/* Scenarios with multicast discovery instead of configured peers. */
#include "sim.h"
#include "scenarios/hosts.h"
#include "scenarios/scenario.h"

void discovery_quorum(void)
{
	u32 side = 0, rest, i;
	struct baseline b;

	use_volatile_hosts();
	S.discovery = true;
	form_cluster();
	b = take_baseline(all());
	expect_progress(all(), 2000, "all should keep the view");
	expect_at_most(&b, 0, 0, "discovery is complete");
	while (hweight64(side) < (S.n_nodes - 1) / 2)
		side |= bit(sim_rand(S.n_nodes));
	rest = all() & ~side;
	split(side, true);
	expect_view(rest, BOUND_MS, "the majority should continue");
	for (i = 0; i < S.n_nodes; i++)
		if (side & bit(i))
			expect_state(i, GPE_ST_SUSPENDED, BOUND_MS,
				     "the minority should be suspended");
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/* Discovery finds more machines than the first formation needs. Those get no vote. */
void discovery_surplus(void)
{
	u32 voters = 0, i;

	use_disks();
	S.discovery = true;
	S.bootstrap_expect = S.n_nodes - 1;
	form_cluster();
	await_final(0);
	for (i = 0; i < S.n_nodes && !S.failed; i++)
		if (record_entry(record_of(&S.node[0]), &S.node[i]))
			voters |= bit(i);
	if (!S.failed && hweight64(voters) != S.bootstrap_expect)
		fail("record", "only the expected hosts should be listed");
	if (S.failed)
		return;

	voters &= ~bit(__ffs64(voters));
	split(voters, true);
	expect_view(voters, BOUND_MS, "two of three voters should continue");
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/* Only the first node has bootstrap-expect. The others must not form a cluster without it. */
void discovery_unsized(void)
{
	const u32 others = all() & ~bit(0);
	u32 i;

	use_volatile_hosts();
	S.discovery = true;
	for (i = 1; i < S.n_nodes; i++)
		S.node[i].unsized = true;
	start(others);
	expect_no_quorum(others, FORM_MS + BOUND_MS,
			 "a cluster of unknown size should not form");

	start(bit(0));
	expect_view(all(), FORM_MS + 2 * BOUND_MS, "the cluster should form");
	run_ms(500);
	split(bit(0), true);
	expect_view(others, BOUND_MS, "the majority should continue");
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}

/* After a false force, each node runs alone until it discovers the others. */
void discovery_merge(void)
{
	S.discovery = true;
	split_brain();
}

static bool known(u32 i, u32 to)
{
	struct gpe_peer_info info;
	u32 network;

	for (network = 0; network < S.n_networks; network++)
		if (!gpe_peer_info(S.node[i].host.engine, sim_path(to, network),
				   &info))
			return true;
	return false;
}

/* The path of a crashed node expires. The node is discovered again after a restart. */
void discovery_expiry(void)
{
	u32 gone = sim_rand(S.n_nodes), i;

	S.discovery = true;
	S.mix.send = 5;
	form_cluster();
	crash(bit(gone));
	expect_view(all() & ~bit(gone), FORM_MS + BOUND_MS,
		    "the others should continue");
	run_ms((GPE_DISCOVERED_KEEP_NS + 2 * GPE_HELLO_NS) / SIM_MS);
	for (i = 0; i < S.n_nodes && !S.failed; i++)
		if (i != gone && known(i, gone))
			fail("limits",
			     "the path of a dead node does not expire");
	start(bit(gone));
	heal(FORM_MS + GPE_FLAP_MIN_NS / SIM_MS);
}
