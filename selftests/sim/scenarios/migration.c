// SPDX-License-Identifier: GPL-2.0
/* Scenarios in which addresses change, and in which two machines have one id. */
#include "detect/path.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/* A node may be excluded, and then be held off like one that flaps. */
enum { RETURN_MS = 4 * BOUND_MS };

static void form_movable_cluster(void)
{
	address_enable();
	S.detect_ns = GPE_DETECT_NS;
	form_cluster();
}

static void expect_no_move(u32 moves, const char *what)
{
	if (!S.failed && S.moves != moves)
		fail("migration", what);
}

/* A running node gets another address, or its NAT does. That changes no view. */
static void move_running(void)
{
	u32 i = sim_rand(S.n_nodes);

	S.no_relay = sim_chance(500);
	form_movable_cluster();
	if (sim_chance(500))
		address_set(i, address_fresh());
	else
		address_rebind(i);
	expect_same_view(all(), BOUND_MS, "the view should survive a move");

	if (!S.failed && S.moves != S.n_nodes - 1)
		fail("migration", "each other node should move one path");
	heal(0);
}

/* A node moves while a relay carries its packets, so its path never goes down. */
static void move_during_detour(void)
{
	S.working = false;
	form_movable_cluster();
	cut(bit(0), bit(1), true);
	S.no_relay = false;
	run_ms(BOUND_MS);
	address_rebind(0);
	run_ms(BOUND_MS);
	memset(S.cut, 0, sizeof(S.cut));
	run_ms(BOUND_MS);
	if (!S.failed && S.moves != S.n_nodes - 1)
		fail("migration", "each other node should move one path");
	expect_view(all(), RETURN_MS, "all should share a view");
}

/* Two nodes exchange their addresses while a third reaches both through a relay. */
static void swap_during_detours(void)
{
	S.working = false;
	form_movable_cluster();
	cut(bit(0) | bit(1), bit(2), true);
	cut(bit(2), bit(0) | bit(1), true);
	S.no_relay = false;
	run_ms(BOUND_MS);

	address_set(0, 1);
	address_set(1, 0);
	run_ms(BOUND_MS);

	memset(S.cut, 0, sizeof(S.cut));
	expect_view(all(), RETURN_MS, "all should share a view");
	detour_check_ended();
}

/*
 * All nodes but one restart at new addresses, with their old configuration. Only
 * that one can tell them where the others are.
 */
static void move_all_but_one(void)
{
	u32 fixed = sim_rand(S.n_nodes), i;

	form_movable_cluster();
	crash(all() & ~bit(fixed));
	for (i = 0; i < S.n_nodes; i++)
		if (i != fixed)
			address_set(i, address_fresh());
	start(all());
	heal(RETURN_MS);
}

/* All nodes move and their names follow, where a round trip outlasts the detection time. */
static void move_all_far_apart(void)
{
	u32 i;

	address_enable();
	sim_delays(2 * SIM_S);
	start(all());
	for (i = 0; i < S.n_nodes; i++)
		address_rebind(i);
	run_ms(BOUND_MS);

	address_follow_names();
	expect_view(all(), 120000, "the nodes should find each other");
}

/* Two multihomed nodes exchange an address while a third has deleted one of them. */
static void swap_while_deleted(void)
{
	S.n_networks = 2;
	form_movable_cluster();
	sim_node_peer(&S.node[0], 1, false);
	run_ms(BOUND_MS);

	address_set(sim_path(1, 1), sim_path(2, 1));
	address_set(sim_path(2, 1), sim_path(1, 1));
	run_ms(BOUND_MS);

	sim_node_peer(&S.node[0], 1, true);
	address_follow_names();
	heal(RETURN_MS);
}

/*
 * A node has held a path of another, which the observer has thus seen as its alias.
 * When the two exchange further addresses, their paths must still follow them.
 */
static void swap_after_replacement(void)
{
	const struct gpe_path *paths;

	S.n_networks = 2;
	form_movable_cluster();
	sim_node_peer(&S.node[0], 2, false);
	run_ms(BOUND_MS);

	/* Node 1 is silent in the second network, so node 2 takes its path there. */
	S.nic_down[1] = bit(1);
	address_set(sim_path(1, 1), sim_path(2, 1));
	address_set(sim_path(2, 1), sim_path(1, 1));
	run_ms(BOUND_MS);
	sim_node_peer(&S.node[0], 2, true);
	run_ms(BOUND_MS);
	S.nic_down[1] = 0;
	run_ms(BOUND_MS);

	address_set(sim_path(1, 0), sim_path(2, 0));
	address_set(sim_path(2, 0), sim_path(1, 0));
	run_ms(BOUND_MS);
	paths = S.node[0].host.engine->path;
	if (!S.failed &&
	    (paths[sim_path(1, 0)].id != 2 || paths[sim_path(2, 0)].id != 3))
		fail("residue", "a path should keep its node");

	address_follow_names();
	heal(RETURN_MS);
}

/* A node gets the address of a second, which gets the first one's or a new one. */
static void move_to_used_address(void)
{
	form_movable_cluster();
	address_set(0, 1);
	address_set(1, sim_chance(500) ? 0 : address_fresh());

	/* The two may lose each other for too long, but the others keep their paths. */
	run_ms(700);
	if (!S.failed && S.node[2].host.engine->path[1].id != 2)
		fail("disruption", "a path should keep its node");
	heal(RETURN_MS);
}

/* The addresses that a node has had one after the other are no aliases. */
static void move_before_seen(void)
{
	u32 absent = S.n_nodes - 1;

	address_enable();
	S.anonymous = true;
	start(all() & ~bit(absent));
	expect_view(all() & ~bit(absent), FORM_MS + BOUND_MS,
		    "a majority should form a cluster");
	address_set(absent, address_fresh());
	address_set(0, absent);
	expect_view(all() & ~bit(absent), RETURN_MS, "the node should be followed");
	run_ms(BOUND_MS);

	/* The checks at the end expect each path to lead to its own node. */
	address_set(0, 0);
	address_set(absent, absent);
	start(all());
	heal(RETURN_MS);
}

/* Without a key nothing is followed, until the configuration names the address. */
static void move_without_key(void)
{
	S.plain = true;
	form_movable_cluster();
	address_set(0, address_fresh());
	run_ms(2 * BOUND_MS);
	expect_no_move(0, "a plain packet has moved a path");
	address_follow_names();
	heal(RETURN_MS);
}

/* Return a route that copies what @from sends to @to, with the source @source. */
static struct sim_route copy_from(u32 from, u32 to, u32 source)
{
	struct sim_route r = attack_route(from);

	r.paths = BIT_ULL(to);
	r.source = source;
	return r;
}

/* All that a node has sent is replayed from another address, after it has crashed. */
static void move_by_replay(void)
{
	struct sim_route r;
	u64 unseen;

	S.captures = true;
	S.no_relay = true;
	form_movable_cluster();
	r = copy_from(0, 1, address_fresh());

	/* Node 1 has not seen the last of these packets. */
	unseen = S.now;
	cut(bit(0), bit(1), true);
	run_ms(300);
	crash(bit(0));
	cut(bit(0), bit(1), false);
	run_ms(BOUND_MS);

	/* Those make the address a candidate, and the old responses follow. */
	attack_replay(&r, unseen, S.now, SIM_MS);
	run_ms(400);
	r.types = BIT(GPE_PK_RESPONSE);
	attack_replay(&r, 0, S.now, 10 * SIM_MS);
	run_ms(2 * BOUND_MS);
	expect_no_move(0, "a replay has moved a path");
	start(all());
	heal(RETURN_MS);
}

/*
 * All nodes but one restart, and the first at a new address. The last packets of its old
 * incarnation leave a queue slowly, so to the remaining node it seems to be running.
 */
static void move_ahead_of_queue(void)
{
	enum { QUEUED_MS = 400, GAP_MS = 100 };
	u32 restarted = all() & ~bit(1);
	struct sim_route r;
	u64 queued;

	S.captures = true;
	S.no_relay = true;
	form_movable_cluster();
	r = copy_from(0, 1, address_of(0));

	queued = S.now;
	cut(bit(0), bit(1), true);
	run_ms(QUEUED_MS);
	crash(restarted);
	cut(bit(0), bit(1), false);
	attack_replay(&r, queued, S.now, GAP_MS * SIM_MS);

	address_set(0, address_fresh());
	address_follow_names();
	start(restarted);
	expect_view(restarted, 2 * FORM_MS, "the others should form a cluster");
	if (!S.failed && counter_sum(bit(1), GPE_CNT_DROP_DUP_ID))
		fail("V11", "a node that has ended should cause no refusal");
	heal(RETURN_MS);
}

/*
 * An attacker forwards in both directions, like NAT. A path that works does not move.
 * Paths that have failed do, and must return when the attacker has gone.
 */
static void move_by_relay(void)
{
	struct sim_route r;
	u32 relay;

	S.no_relay = true;
	form_movable_cluster();
	relay = address_relay(0);
	r = copy_from(0, 1, relay);
	attack_forward(&r, BOUND_MS);
	address_try(&S.node[1], relay);
	expect_same_view(all(), BOUND_MS, "copies should change no view");
	expect_no_move(0, "an attacker has moved a path that works");

	r.diverts = true;
	attack_forward(&r, 1000);
	run_ms(1000);
	address_relay_end();
	crash(bit(0));
	start(bit(0));
	heal(RETURN_MS);
}

/* Two nodes move away and back, so that each is silent at its old address. */
static void move_and_return(void)
{
	form_movable_cluster();
	address_set(0, address_fresh());
	run_ms(BOUND_MS);
	address_set(1, address_fresh());
	run_ms(BOUND_MS);
	address_set(0, 0);
	address_set(1, 1);
	heal(RETURN_MS);
}

/* Prepare a cluster whose last node is a clone of the first. Return the others. */
static u32 prepare_clone(void)
{
	address_enable();
	S.clone = true;
	S.working = false;
	S.detect_ns = GPE_DETECT_NS;
	S.node[S.n_nodes - 1].id = 1;
	return all() & ~bit(S.n_nodes - 1);
}

/* Give the clone an id of its own, and make it a peer, as the checks at the end expect. */
static void end_clone(void)
{
	crash(all());
	S.clone = false;
	S.node[S.n_nodes - 1].id = 0;
	run_ms(BOUND_MS);
	start(all());
	expect_view(all(), RETURN_MS, "all should share a view");
}

static void expect_clone_named(u32 i)
{
	const struct gpe_node *engine = S.node[i].host.engine;
	const struct gpe_path *p;

	gpe_for_each_path(p, engine)
		if (gpe_path_has_dup_id(engine, p))
			return;
	fail("migration", "each node should know of the clone");
}

/* A clone starts beside its original, whose links then lose packets for a moment. */
static void clone_beside(void)
{
	u32 others = prepare_clone(), i;

	start(others);
	expect_view(others, FORM_MS + BOUND_MS, "a cluster should form");
	start(all());
	for (i = 0; i < 4; i++) {
		expect_same_view(others, BOUND_MS, "a clone should change no view");
		cut(bit(0), bit(1), true);
		run_ms(450);
		cut(bit(0), bit(1), false);
	}

	expect_no_move(0, "a clone has taken the path of a running node");
	for (i = 0; i < S.n_nodes && !S.failed; i++)
		expect_clone_named(i);
	end_clone();
}

/* Some nodes find the clone first, and others the original. They must agree on one. */
static void clone_race(void)
{
	u32 others = prepare_clone(), clone = S.n_nodes - 1;

	cut(bit(0), bit(1), true);
	cut(bit(1), bit(0), true);
	start(all());
	run_ms(2 * BOUND_MS);
	memset(S.cut, 0, sizeof(S.cut));

	run_ms(RETURN_MS);
	if (!one_view(others))
		others ^= bit(0) | bit(clone);
	expect_view(others, 0, "one of the two machines should be admitted");
	expect_same_view(others, BOUND_MS, "the view should not flap");
	end_clone();
}

const struct sim_scenario sim_scenarios_migration[] = {
	{ "move-running", "a running node changes its address", 2, 7, move_running },
	{ "move-during-detour", "a node moves while it has a detour", 3, 5,
	  move_during_detour },
	{ "swap-during-detours", "two nodes with detours exchange addresses", 5, 6,
	  swap_during_detours },
	{ "move-all-but-one", "nodes restart at new addresses", 3, 7,
	  move_all_but_one },
	{ "move-all-far-apart", "all nodes move on a very slow network", 2, 3,
	  move_all_far_apart },
	{ "swap-while-deleted", "a deleted peer exchanges its address with another", 3,
	  4, swap_while_deleted },
	{ "swap-after-replacement", "nodes swap addresses after one had the other's path",
	  3, 4, swap_after_replacement },
	{ "move-to-used-address", "a node gets the address of another", 3, 5,
	  move_to_used_address },
	{ "move-before-seen", "a node gets the address of one that never ran", 3,
	  5, move_before_seen },
	{ "move-without-key", "a node that sends plain packets moves", 3, 5,
	  move_without_key },
	{ "move-by-replay", "packets are replayed from another address", 3, 5,
	  move_by_replay },
	{ "move-ahead-of-queue", "a node restarts elsewhere while its packets are queued",
	  5, 6, move_ahead_of_queue },
	{ "move-by-relay", "an attacker forwards packets like NAT", 3, 5,
	  move_by_relay },
	{ "move-and-return", "two nodes return to their addresses at once", 2, 2,
	  move_and_return },
	{ "clone-beside", "a clone starts at another address", 4, 6, clone_beside },
	{ "clone-race", "a clone and its original start together", 4, 6,
	  clone_race },
	{ 0 }
};
