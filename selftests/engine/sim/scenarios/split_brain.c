// SPDX-License-Identifier: GPL-2.0
/* Scenarios in which too few votes are expected, so that several clusters form. */
#include "sim.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* Each node starts as a singleton cluster. Then all links come up. */
void split_brain(void)
{
	u32 i;

	S.too_few_votes = true;
	cut(all(), all(), true);
	start(all());
	for (i = 0; i < S.n_nodes; i++)
		expect_view(bit(i), FORM_MS + BOUND_MS,
			    "each node should be a cluster of its own");
	run_ms(sim_rand(3000));
	heal(FORM_MS + (GPE_FLAP_MIN_NS + GPE_HELLO_NS) / SIM_MS);
}

/*
 * Two nodes meet on a slow network, and their first probes are lost. So heartbeats
 * arrive long before either knows the round trip.
 */
void split_brain_slow(void)
{
	u32 i, rtt_ms;

	S.too_few_votes = true;
	S.working = false;
	sim_delays(between(1500, 2000) * SIM_MS);
	rtt_ms = S.rtt_ns / SIM_MS;
	cut(all(), all(), true);
	start(all());
	for (i = 0; i < S.n_nodes; i++)
		expect_view(bit(i), FORM_MS + BOUND_MS,
			    "each node should be a cluster of its own");

	tap(0, 1, GPE_PK_PROBE, SIM_DROP);
	tap(1, 0, GPE_PK_PROBE, SIM_DROP);
	cut(all(), all(), false);
	run_ms(3 * rtt_ms);
	tap_end();
	expect_view(all(), BOUND_MS + 12 * rtt_ms, "the two should merge");
}
