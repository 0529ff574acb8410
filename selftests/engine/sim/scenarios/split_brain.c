// SPDX-License-Identifier: GPL-2.0
/* Scenarios in which each node is forced to be a cluster of its own. */
#include "sim.h"
#include "scenarios/hosts.h"
#include "scenarios/scenario.h"

static void start_alone(void)
{
	u32 i;

	S.two_quorums = true;
	cut(all(), all(), true);
	start(all());
	for (i = 0; i < S.n_nodes; i++)
		force_alone(i);
	for (i = 0; i < S.n_nodes; i++)
		expect_view(bit(i), FORM_MS + BOUND_MS,
			    "each node should be a cluster of its own");
}

/* Each node starts as a singleton cluster. Then all links come up. */
void split_brain(void)
{
	start_alone();
	run_ms(sim_rand(3000));
	heal(FORM_MS + (GPE_FLAP_MIN_NS + GPE_HELLO_NS) / SIM_MS);
}

/*
 * Two nodes meet on a slow network, and their first probes are lost. So heartbeats
 * arrive long before either knows the round trip.
 */
void split_brain_slow(void)
{
	u32 rtt_ms;

	S.working = false;
	sim_delays(between(1500, 2000) * SIM_MS);
	rtt_ms = S.rtt_ns / SIM_MS;
	start_alone();

	tap(0, 1, GPE_PK_PROBE, SIM_DROP);
	tap(1, 0, GPE_PK_PROBE, SIM_DROP);
	cut(all(), all(), false);
	run_ms(3 * rtt_ms);
	tap_end();
	expect_view(all(), BOUND_MS + 12 * rtt_ms, "the two should merge");
}
