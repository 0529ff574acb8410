// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios in which a node is restored from a snapshot or cloned (../snapshot.c).
 * They stay within what the protocol promises, so no node may rely on the copy.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* Choose the node of which a snapshot will be taken. Call this before it starts. */
static u32 draw_copied(void)
{
	u32 i = sim_rand(S.n_nodes);

	S.copied = bit(i);
	S.detects_rollback = true;
	return i;
}

/* Check that the copy has taken a new incarnation, and its original's place. */
static void expect_restarted(u32 ms, const char *what)
{
	u64 end = S.now + ms * SIM_MS;

	S.copied = 0;
	while (!S.failed && S.copy == SIM_COPY_RUNS && S.now < end)
		run_ms(5);
	if (!S.failed && S.copy == SIM_COPY_RUNS)
		fail("rollback", what);
}

/* Let node @i send more than two replay windows of datagrams. */
static void send_windows(u32 i)
{
	u32 n;

	for (n = 0; n < 100 && !S.failed; n++) {
		if (!sock_of(i, 0)->pending)
			sim_multicast(sock_of(i, 0), GPE_SAFE, 100000);
		run_ms(30);
	}
}

/*
 * A node promises and accepts a ballot, whose proposer never learns that. Then the
 * node is restored, and is asked again.
 */
static void restored_voter(void)
{
	u32 i = draw_copied(), dead = (i + 1) % S.n_nodes, k;

	form_quiet_cluster();
	join_group(all(), 0, false);
	snapshot_take();
	send_windows(i);
	for (k = 0; k < S.n_nodes; k++) {
		tap(i, k, GPE_PK_ACCEPTED, SIM_DROP);
		tap(k, i, GPE_PK_ACCEPTED, SIM_DROP);
	}
	crash(bit(dead));
	expect_state(i, GPE_ST_WEDGED, BOUND_MS, "a ballot should begin");
	run_ms(sim_rand(300));
	crash(bit(i));
	tap_end();
	snapshot_resume(sim_chance(500));
	expect_restarted(300, "a restored node is not told");
}

/*
 * The snapshot is only a few packet numbers behind, so its counter would soon catch
 * up. The detection time is too long to exclude it before.
 */
static void restored_recent(void)
{
	u32 i = draw_copied();

	S.working = false;
	S.detect_ns = 10 * SIM_S;
	form_cluster();
	snapshot_take();
	run_ms(between(1000, 3000));
	crash(bit(i));
	snapshot_resume(false);
	expect_restarted(5000, "a restored node is not told");
}

/* The node was excluded long ago, and may have restarted since. */
static void restored_excluded(void)
{
	u32 i = draw_copied();

	form_cluster();
	snapshot_take();
	run_ms(between(500, 3000));
	if (sim_chance(500)) {
		crash(bit(i));
		start(bit(i));
		run_ms(2000);
	}
	crash(bit(i));
	expect_view(all() & ~bit(i), BOUND_MS, "the others should continue");
	snapshot_resume(sim_chance(500));
	expect_restarted(BOUND_MS, "a restored node stays in its old epoch");
}

/* The original has sent GOODBYE right after the snapshot, and little else. */
static void restored_departed(void)
{
	u32 i = draw_copied();

	form_cluster();
	snapshot_take();
	sim_node_step(&S.node[i],
		      &(struct gpe_event){ .type = GPE_EV_GOODBYE });
	crash(bit(i));
	expect_view(all() & ~bit(i), BOUND_MS, "the others should continue");
	snapshot_resume(sim_chance(500));
	expect_restarted(BOUND_MS, "a restored node is ignored forever");
}

/* A node and its clone both rejoin, from the same state. */
static void clones_rejoin(void)
{
	struct sim_node *n = &S.node[draw_copied()], *clone = &S.node[SIM_COPY];

	form_quiet_cluster();
	split(bit(n->index), true);
	snapshot_take();
	sim_node_bearer(n, false);
	snapshot_resume(false);
	sim_node_bearer(clone, false);
	snapshot_discard();
}

/*
 * A clone takes a new incarnation and its original's address, and is stopped. The
 * peer has no quorum without the original, which has noticed nothing.
 */
static void clone_outlived(void)
{
	struct sim_node *clone = &S.node[SIM_COPY];
	u64 end;

	S.copied = bit(0);
	form_quiet_cluster();
	crash(bit(2));
	expect_view(bit(0) | bit(1), BOUND_MS, "the others should continue");
	/* The peer receives nothing of the clone's first incarnation. */
	split(bit(0), true);
	snapshot_take();
	snapshot_resume(false);
	sim_node_bearer(clone, false);
	split(bit(0), false);
	sim_node_bearer(clone, true);
	end = S.now + BOUND_MS * SIM_MS;
	while (!S.failed && state_is(1, GPE_ST_NORMAL) && S.now < end)
		run_steps(1);
	snapshot_discard();
	expect_view(bit(0) | bit(1), 2 * BOUND_MS,
		    "the original should rejoin");
}

/*
 * The original collects the responses that its snapshot will need, if that draws the
 * same nonces. The peer dies, and they are replayed to the restored node.
 */
static void predicted_nonces(void)
{
	u32 i = draw_copied(), dead = !i;
	struct sim_route r = attack_route(dead);
	struct gpe_peer_info info;
	u64 since;

	S.captures = true;
	S.working = false;
	form_cluster();
	since = S.now;
	snapshot_take();
	run_ms(20 * S.detect_ns / SIM_MS);
	crash(all());
	snapshot_resume(false);
	r.delay_ns = 5 * SIM_MS;
	attack_replay(&r, since, S.now, 0);
	/* Responding to old challenges keeps the copy's packet numbers ahead. */
	r.types = BIT(GPE_PK_CHALLENGE);
	for (r.delay_ns = 0; r.delay_ns < SIM_S; r.delay_ns += 10 * SIM_MS)
		attack_replay(&r, SIM_S, since, SIM_MS);
	run_ms(15 * S.detect_ns / SIM_MS);
	if (S.copy == SIM_COPY_RUNS &&
	    !gpe_peer_info(S.node[SIM_COPY].host.engine, sim_path(dead, 0),
			   &info) &&
	    info.up)
		fail("replay", "old responses keep a dead node alive");
	snapshot_discard();
}

const struct sim_scenario sim_scenarios_rollback[] = {
	{ "restored-voter", "a node is restored in the middle of a ballot", 3,
	  5, restored_voter },
	{ "restored-recent", "an idle node is set back by seconds", 2, 5,
	  restored_recent },
	{ "restored-excluded", "a node is restored after its exclusion", 3, 5,
	  restored_excluded },
	{ "restored-departed", "a node is restored after its GOODBYE", 3, 5,
	  restored_departed },
	{ "clones-rejoin", "a node and its clone take new incarnations", 2, 3,
	  clones_rejoin },
	{ "clone-outlived", "a node returns after its clone has replaced it", 3,
	  3, clone_outlived },
	{ "predicted-nonces",
	  "a restored node gets the responses to its original", 2, 2,
	  predicted_nonces },
	{ 0 }
};
