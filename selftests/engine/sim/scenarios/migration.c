// SPDX-License-Identifier: GPL-2.0
/* Scenarios in which addresses change, and with machines that are not configured. */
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

/* NAT gives a running node another port. That changes no view. */
static void move_running(void)
{
	u32 i = sim_rand(S.n_nodes);

	S.no_relay = sim_chance(500);
	form_movable_cluster();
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

/* NAT assigns a new port when its node restarts. Then a peer restarts, and forgets it. */
static void move_at_restart(void)
{
	S.nat = true;
	form_movable_cluster();
	crash(bit(0));
	address_rebind(0);
	start(all());
	heal(RETURN_MS);

	crash(bit(1));
	start(all());
	heal(RETURN_MS);
}

/*
 * A node behind NAT restarts at its configured IP address with another port, and its peers
 * cannot recognize its bearer. In odd seeds, it has another private address, as a container
 * may. In even seeds, the peers have restarted while it was down.
 */
static void move_while_down(void)
{
	u32 peers = all() & ~bit(0);

	S.nat = true;
	form_movable_cluster();
	crash(bit(0));
	address_rebind(0);

	if (S.seed % 2) {
		address_set_private(0, address_fresh());
	} else {
		crash(peers);
		start(peers);
	}
	expect_view(peers, RETURN_MS, "the peers should share a view");

	start(all());
	expect_view(all(), RETURN_MS, "the node behind NAT should return");
	heal(RETURN_MS);
}

/* A running node gets another IP address, and waits for its name. */
static void move_before_name(void)
{
	form_movable_cluster();
	address_set(0, address_fresh());
	expect_view(all() & ~bit(0), RETURN_MS, "the node should be excluded");
	address_follow_names();
	heal(RETURN_MS);
}

/* A node has another port, where a round trip outlasts the detection time. */
static void move_far_apart(void)
{
	address_enable();
	sim_delays(2 * SIM_S);
	address_rebind(0);
	start(all());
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

/* A node gets the address of a second, which gets the first one's or a new one. */
static void move_to_used_address(void)
{
	form_movable_cluster();
	address_set(0, 1);
	address_set(1, sim_chance(500) ? 0 : address_fresh());

	run_ms(700);
	if (!S.failed && S.node[2].host.engine->path[1].id != 2)
		fail("disruption", "a path should keep its node");
	address_follow_names();
	heal(RETURN_MS);
}

/* Without a key nothing is followed, until the configuration names the address. */
static void move_without_key(void)
{
	S.plain = true;
	form_movable_cluster();
	address_rebind(0);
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
	r = copy_from(0, 1, address_new_port(0));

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
 * All nodes but one restart, and the first changes to its other network. The last
 * packets in the old one leave a queue slowly, so to the remaining node its old
 * incarnation seems to be running.
 */
static void move_ahead_of_queue(void)
{
	enum { QUEUED_MS = 400, GAP_MS = 100 };
	u32 restarted = all() & ~bit(1);
	struct sim_route r;
	u64 queued;

	S.n_networks = 2;
	S.captures = true;
	S.no_relay = true;
	S.detect_ns = GPE_DETECT_NS;
	address_enable();
	address_set(sim_path(0, 1), address_fresh());
	form_cluster();
	r = copy_from(0, sim_path(1, 0), address_of(0));

	queued = S.now;
	cut(bit(0), bit(1), true);
	run_ms(QUEUED_MS);
	crash(restarted);
	cut(bit(0), bit(1), false);
	attack_replay(&r, queued, S.now, GAP_MS * SIM_MS);

	address_set(0, address_fresh());
	address_set(sim_path(0, 1), sim_path(0, 1));
	start(restarted);
	expect_view(restarted, FORGOTTEN_GRANT_MS + FORM_MS,
		    "the others should form a cluster");
	if (!S.failed && counter_sum(bit(1), GPE_CNT_DROP_DUP_ID))
		fail("V11", "a node that has ended should cause no refusal");
	address_follow_names();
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

/* Relay what node 0 sends on @path to the address that @via has in @network, and back. */
static void relay_to_network(u32 path, u32 via, u32 network, u32 ms)
{
	struct sim_route there = copy_from(0, path, address_of(sim_path(0, network)));
	struct sim_route back = attack_route(via);

	there.to = via;
	there.diverts = true;
	attack_forward(&there, ms);

	back.paths = BIT_ULL(sim_path(0, network));
	back.source = address_of(path);
	back.diverts = true;
	attack_forward(&back, ms);
}

/*
 * Node 1 has lost its second network. An attacker hides the address of node 2 by moving its
 * path to another port, and relays node 2 to that second address, until node 2 crashes.
 */
static void move_hides_home(void)
{
	enum { RELAY_MS = 3 * BOUND_MS };
	u32 hidden = sim_path(2, 0), relayed_id;
	const struct gpe_path *paths;

	S.n_networks = 2;
	S.no_relay = true;
	S.detect_ns = GPE_DETECT_NS;
	address_enable();
	address_omit_ids();
	form_cluster();
	relayed_id = info_of(2).cfg.id;
	S.nic_down[1] = all();
	address_rebind(hidden);
	run_ms(BOUND_MS);

	/* Node 3 keeps the new port from falling silent, and so the home from being tried. */
	split(bit(0), true);
	relay_to_network(hidden, 3, 0, 2 * RELAY_MS);
	run_ms(BOUND_MS);
	relay_to_network(sim_path(1, 1), 2, 0, 2 * RELAY_MS);
	run_ms(RELAY_MS / 2);
	cut(bit(0), bit(1), false);
	cut(bit(1), bit(0), false);
	run_ms(RELAY_MS / 2);

	crash(bit(2));
	run_ms(RELAY_MS);
	split(bit(0), false);
	run_ms(RETURN_MS);
	paths = S.node[0].host.engine->path;
	if (!S.failed && !paths[sim_path(1, 0)].up)
		fail("residue", "a relayed node keeps a configured one out");
	if (!S.failed && paths[sim_path(1, 1)].id == relayed_id)
		fail("residue", "a relayed node stays at the second address");

	S.nic_down[1] = 0;
	address_follow_names();
	start(all());
	heal(GPE_FLAP_MAX_NS / SIM_MS);
}

/* Two nodes move away and back, so that each is silent at its old address. */
static void move_and_return(void)
{
	form_movable_cluster();
	address_rebind(0);
	run_ms(BOUND_MS);
	address_rebind(1);
	run_ms(BOUND_MS);
	address_set(0, 0);
	address_set(1, 1);
	heal(RETURN_MS);
}

/* ---- strangers ---- */

/* Make the last @n machines strangers that have the cluster's file. Return the others. */
static u32 prepare_strangers(u32 n)
{
	u32 members = bit(S.n_nodes - n) - 1;

	address_enable();
	S.n_unlisted = n;
	S.strangers = all() & ~members;
	S.working = false;
	S.detect_ns = GPE_DETECT_NS;
	return members;
}

/* Prepare a cluster whose last machine is a clone of the first. Return the others. */
static u32 prepare_clone(void)
{
	S.node[S.n_nodes - 1].id = 1;
	return prepare_strangers(1);
}

/* Make each stranger a peer with an id of its own, as the checks at the end expect. */
static void end_strangers(void)
{
	u32 i;

	crash(all());
	memset(S.cut, 0, sizeof(S.cut));
	S.n_unlisted = 0;
	S.strangers = 0;
	for (i = 0; i < S.n_nodes; i++) {
		S.node[i].id = 0;
		address_set(i, i);
	}

	address_follow_names();
	run_ms(BOUND_MS);
	start(all());
	expect_view(all(), RETURN_MS, "all should share a view");
}

/* Node 0 is down for a while. The strangers start before, during or after that. */
static void reboot_among_strangers(u32 members)
{
	enum { BEFORE, DURING, AFTER } when;

	for (when = BEFORE; when <= AFTER && !S.failed; when++) {
		start(when == BEFORE ? all() : members);
		expect_view(members, RETURN_MS, "a cluster should form");

		crash(bit(0));
		if (when == DURING)
			start(S.strangers);
		run_ms(2 * BOUND_MS);

		start(members);
		expect_view(members, RETURN_MS, "the node should return");
		start(all());
		expect_same_view(members, BOUND_MS,
				 "a stranger should change no view");
		crash(S.strangers);
	}
	end_strangers();
}

static void stranger_clone(void)
{
	reboot_among_strangers(prepare_clone());
}

/* Each node has a copy, with the same address, in a network behind NAT. */
static void stranger_staging(void)
{
	u32 n = S.n_nodes / 2, members = prepare_strangers(n), i;

	for (i = 0; i < n; i++) {
		S.node[n + i].id = i + 1;
		address_set_private(n + i, address_own(i));
	}
	reboot_among_strangers(members);
}

/* A machine with an id of its own was never listed, or has been removed. */
static void stranger_unlisted(void)
{
	reboot_among_strangers(prepare_strangers(1));
}

/* Only node 1 lists the stranger, so the others know it only from its heartbeats. */
static void stranger_mentioned(void)
{
	u32 members = prepare_strangers(1);

	S.no_relay = false;
	start(members);
	expect_view(members, RETURN_MS, "a cluster should form");
	sim_node_path(&S.node[1], S.n_nodes - 1, true);
	reboot_among_strangers(members);
}

/* Expect that node 1 has a view of @n nodes, one of which is @machine. */
static void expect_admitted(u32 machine, u32 n)
{
	struct gpe_node_info info;

	run_ms(RETURN_MS);
	info = info_of(machine);
	if (!S.failed && (info.state != GPE_ST_NORMAL || info.n_nodes != n ||
			  info.epoch != info_of(1).epoch))
		fail("stranger", "the machine should be admitted");
}

/* The clone has the IP address of its original, and another port. */
static void stranger_same_nat(void)
{
	u32 members = prepare_clone(), clone = S.n_nodes - 1;
	u32 n = hweight64(members);

	S.nat = sim_chance(500);
	address_share_nat(clone, 0);
	start(members);
	expect_view(members, RETURN_MS, "a cluster should form");
	start(all());
	expect_same_view(members, BOUND_MS, "a clone should change no view");

	/* The clone joins while the original is down, and yields to the configured port. */
	S.strangers = 0;
	crash(bit(0));
	expect_admitted(clone, n);
	start(all());
	expect_admitted(0, n);

	/* At another port, the original has to wait until the clone stops. */
	crash(bit(0));
	address_rebind(0);
	expect_admitted(clone, n);
	start(all());
	expect_admitted(clone, n);
	crash(bit(clone));
	expect_admitted(0, n);
	end_strangers();
}

/* The name of node 0 points to a new machine, while the old one runs, and then reboots. */
static void stranger_replaced(void)
{
	u32 members = prepare_clone(), new = S.n_nodes - 1, i;

	S.no_relay = false;
	start(members);
	expect_view(members, RETURN_MS, "a cluster should form");

	/* Node 1 is the first to notice, and reaches the old machine through a relay. */
	S.strangers = 0;
	address_name(0, address_of(new));
	address_look_up(&S.node[1]);
	run_ms(BOUND_MS);
	start(all());
	run_ms(BOUND_MS);
	if (!S.failed && S.node[1].host.engine->path[0].inc != info_of(new).inc)
		fail("stranger", "a detour should not keep the old machine");

	for (i = 2; i < new; i++)
		address_look_up(&S.node[i]);
	expect_admitted(new, hweight64(members));

	S.strangers = bit(0);
	crash(bit(0) | bit(new));
	start(bit(0));
	run_ms(2 * BOUND_MS);
	start(all());
	expect_admitted(new, hweight64(members));
	end_strangers();
}

/* NAT gives the configured port to a new machine, after the old one has got another. */
static void stranger_at_other_port(void)
{
	u32 members = prepare_clone(), new = S.n_nodes - 1;

	start(members);
	expect_view(members, RETURN_MS, "a cluster should form");
	address_rebind(0);
	run_ms(BOUND_MS);

	S.strangers = 0;
	address_set(new, 0);
	start(all());
	expect_admitted(new, hweight64(members));
	end_strangers();
}

const struct sim_scenario sim_scenarios_migration[] = {
	{ "move-running", "a running node gets another port", 2, 7, move_running },
	{ "move-during-detour", "a node moves while it has a detour", 3, 5,
	  move_during_detour },
	{ "move-at-restart", "a node restarts with another port", 3, 5,
	  move_at_restart },
	{ "move-while-down", "a node behind NAT returns with an unknown bearer", 3, 5,
	  move_while_down },
	{ "move-before-name", "a node moves, and its name follows late", 3, 5,
	  move_before_name },
	{ "move-far-apart", "a node has another port on a very slow network", 2, 2,
	  move_far_apart },
	{ "swap-while-deleted", "a deleted peer exchanges its address with another", 3,
	  4, swap_while_deleted },
	{ "move-to-used-address", "a node gets the address of another", 3, 5,
	  move_to_used_address },
	{ "move-without-key", "a node that sends plain packets moves", 3, 5,
	  move_without_key },
	{ "move-by-replay", "packets are replayed from another address", 3, 5,
	  move_by_replay },
	{ "move-ahead-of-queue", "a node restarts elsewhere while its packets are queued",
	  5, 6, move_ahead_of_queue },
	{ "move-by-relay", "an attacker forwards packets like NAT", 3, 5,
	  move_by_relay },
	{ "move-hides-home", "a node with another port is relayed to an alias", 4, 4,
	  move_hides_home },
	{ "move-and-return", "two nodes return to their addresses at once", 2, 2,
	  move_and_return },
	{ "stranger-clone", "a clone runs at another address", 4, 6,
	  stranger_clone },
	{ "stranger-same-nat", "a clone runs behind its original's NAT", 4, 6,
	  stranger_same_nat },
	{ "stranger-staging", "a copy of each node runs", 6, 6,
	  stranger_staging },
	{ "stranger-unlisted", "a machine runs that no node lists", 4, 6,
	  stranger_unlisted },
	{ "stranger-mentioned", "a machine runs that one node lists", 5, 6,
	  stranger_mentioned },
	{ "stranger-replaced", "a replaced machine runs on", 4, 6,
	  stranger_replaced },
	{ "stranger-at-other-port", "a replaced machine has another port", 4, 6,
	  stranger_at_other_port },
	{ 0 }
};
