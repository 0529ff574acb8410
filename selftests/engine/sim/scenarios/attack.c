// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios with an attacker who has no key (../attack.c). Many of them only set the
 * stage for the checks of check/validation.c.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { REJOIN_MS = BOUND_MS + GPE_FLAP_MIN_NS / SIM_MS };

static u32 next_node(u32 i)
{
	return (i + 1) % S.n_nodes;
}

static bool is_up(u32 node, u32 path)
{
	struct gpe_peer_info info;

	return !gpe_peer_info(S.node[node].host.engine, path, &info) && info.up;
}

/* Check for @ms that @node shows the peer at @path as @up, or as down. */
static void expect_peer(u32 node, u32 path, bool up, u32 ms, const char *what)
{
	u64 end = S.now + ms * SIM_MS;

	while (!S.failed && S.now < end) {
		run_ms(5);
		if (!S.failed && is_up(node, path) != up)
			fail(up ? "disruption" : "replay", what);
	}
}

/* Form a cluster whose nodes are all members of group 0, and send nothing. */
static void form_idle_group(void)
{
	S.captures = true;
	form_quiet_cluster();
	join_group(all(), 0, false);
}

/* Let node @i multicast @n messages, one in each @gap_us. */
static void send_every(u32 i, u8 level, u32 len, u32 n, u32 gap_us)
{
	for (; n && !S.failed; n--) {
		if (!sock_of(i, 0)->pending)
			sim_multicast(sock_of(i, 0), level, len);
		sim_run(S.now + gap_us * 1000ULL);
	}
}

/* ---- dead nodes ---- */

/* All datagrams are replayed to their receivers and to others, again and again. */
static void replay_harmless(void)
{
	struct baseline b;
	u32 i, round;

	S.captures = true;
	S.n_networks = between(1, 2);
	form_cluster();
	b = take_baseline(all());
	for (round = 0; round < 3; round++) {
		for (i = 0; i < S.n_nodes; i++) {
			struct sim_route r = attack_route(i);

			r.to = round ? sim_rand(S.n_nodes) : SIM_SAME;
			attack_replay(&r, SIM_S, S.now, 100000);
		}
		expect_progress(all(), 700, "replays should change nothing");
	}
	expect_at_most(&b, 0, 0, "replayed datagrams");
}

/* A node dies. Its datagrams are replayed, among them some that never arrived. */
static void replay_hides_death(void)
{
	u32 dead = sim_rand(S.n_nodes);
	struct sim_route r = attack_route(dead);
	u64 since;

	form_idle_group();
	since = S.now;
	cut(bit(dead), all(), true);
	send_every(dead, GPE_LOSSY, 8, 100, 1000);
	cut(bit(dead), all(), false);
	run_ms(1000);
	crash(bit(dead));
	attack_replay(&r, since, S.now, 50 * SIM_MS);
	expect_view(all() & ~bit(dead), 2 * S.detect_ns / SIM_MS,
		    "replays should not hide a death");
	start(bit(dead));
	expect_view(all(), REJOIN_MS, "the node should be readmitted");
}

/* The last datagrams of a node are withheld, and released one by one after its death. */
static void delay_hides_death(void)
{
	u32 dead = sim_rand(S.n_nodes);
	struct sim_route r = attack_route(dead);
	u64 since;

	form_idle_group();
	since = S.now;
	cut(bit(dead), all(), true);
	send_every(dead, GPE_LOSSY, 8, 200, 1000);
	crash(bit(dead));
	attack_replay(&r, since, S.now, S.detect_ns / 2 / (S.n_nodes - 1));
	expect_view(all() & ~bit(dead), 12 * S.detect_ns / SIM_MS,
		    "delayed datagrams should not hide a death for long");
}

/* What a dead node has sent on one network is replayed on another that was down. */
static void replay_revives_path(void)
{
	u32 dead = sim_rand(S.n_nodes), victim = next_node(dead);
	struct sim_route r = attack_route(dead);
	u64 since;

	S.captures = true;
	S.n_networks = 2;
	form_cluster();
	since = S.now;
	S.nic_down[1] = bit(dead);
	run_ms(10 * S.detect_ns / SIM_MS);
	crash(bit(dead));
	expect_view(all() & ~bit(dead), BOUND_MS, "the others should continue");
	r.paths = BIT_ULL(sim_path(victim, 0));
	r.source = sim_path(dead, 1);
	attack_replay(&r, since, S.now, 0);
	expect_peer(victim, r.source, false, 3000,
		    "a dead node is shown as up");
}

/* A restarted node gets all that a dead peer has ever sent to its address. */
static void old_session(void)
{
	u32 dead = sim_rand(S.n_nodes), victim = next_node(dead);
	struct sim_route r = attack_route(dead);

	S.captures = true;
	form_cluster();
	crash(bit(dead) | bit(victim));
	run_ms(10);
	start(bit(victim));
	attack_replay(&r, SIM_S, S.now, 0);
	expect_peer(victim, sim_path(dead, 0), false, 4000,
		    "an old session is believed");
}

/* The RESPONSE of a node that has died long ago is withheld until now. */
static void old_response(void)
{
	u32 dead = sim_rand(S.n_nodes), victim = next_node(dead);
	struct sim_route r = attack_route(dead);

	S.captures = true;
	S.working = false;
	tap(dead, victim, GPE_PK_RESPONSE, SIM_DROP);
	start(all());
	run_ms(500);
	crash(bit(dead));
	tap_end();
	run_ms(between(10200, 15000));
	attack_replay(&r, SIM_S, S.now, 0);
	expect_peer(victim, sim_path(dead, 0), false, 2000,
		    "a withheld RESPONSE is believed");
}

/* Two earlier incarnations flood the peers, faster than the living one can reply. */
static void old_incarnations(void)
{
	u32 i = sim_rand(S.n_nodes), k;
	struct sim_route r = attack_route(i);
	u64 ended[3] = { SIM_S };

	S.captures = true;
	S.working = false;
	sim_delays(20 * SIM_MS);
	form_cluster();
	for (k = 1; k < 3; k++) {
		start(bit(i));
		expect_view(all(), REJOIN_MS, "the node should be readmitted");
		crash(bit(i));
		ended[k] = S.now;
		expect_view(all() & ~bit(i), BOUND_MS,
			    "the others should continue");
	}
	for (k = 0; k < 2 * REJOIN_MS / 50; k++) {
		r.delay_ns = k * 50 * SIM_MS;
		attack_replay(&r, ended[k % 2], ended[k % 2 + 1], 2 * SIM_MS);
	}
	run_ms(100);
	start(bit(i));
	expect_view(all(), REJOIN_MS,
		    "the living incarnation should be admitted");
	expect_same_view(all(), 2000, "the living incarnation should stay");
}

/* A peer is removed and added again, and so its replay window is lost. */
static void window_lost(void)
{
	u32 i = sim_rand(S.n_nodes), victim = next_node(i);
	struct sim_route r = attack_route(i);

	S.captures = true;
	S.working = false;
	form_cluster();
	sim_node_peer(&S.node[victim], i, false);
	sim_node_peer(&S.node[victim], i, true);
	run_ms(250);
	attack_replay(&r, SIM_S, S.now, 100000);
	run_ms(500);
}

/* Replays prompt challenges, but no more of them than there are heartbeats. */
static void challenge_flood(void)
{
	struct sim_route r = attack_route(0);
	u32 i;

	S.captures = true;
	S.working = false;
	form_cluster();
	tap(1, 0, GPE_PK_CHALLENGE, SIM_PASS);
	for (i = 0; i < 10; i++) {
		attack_replay(&r, SIM_S, S.now, SIM_MS);
		run_ms(S.heartbeat_ns / SIM_MS);
	}
	/* Each interval can also have one challenge that renews the proof. */
	if (!S.failed && n_sent(1, 0, GPE_PK_CHALLENGE) > 2 * (i + 1))
		fail("disruption", "replays are amplified");
	tap_end();
}

/* ---- addresses ---- */

/* A node starts alone, and gets its own datagrams back from all its peers. */
static void reflection(void)
{
	u32 i = sim_rand(S.n_nodes), path;

	S.n_networks = between(1, 2);
	for (path = 0; path < S.n_nodes * S.n_networks; path++)
		attack_reflect(i, path, true, 3000);
	start(bit(i));
	run_ms(3000);
	if (!S.failed && !state_is(i, GPE_ST_JOINING))
		fail("V10", "a node forms a cluster with itself");
}

/* One node is made to appear at the addresses of all others. */
static void relay_merges(void)
{
	u32 i = sim_rand(S.n_nodes), via = next_node(i), k;

	for (k = next_node(via); k != i; k = next_node(k)) {
		attack_relay(i, sim_path(k, 0), via, true, 3000);
		attack_relay(via, sim_path(k, 0), i, true, 3000);
	}
	start(bit(i) | bit(via));
	run_ms(3000);
	if (!S.failed && !state_is(i, GPE_ST_JOINING))
		fail("V10", "two nodes of five or more form a cluster");
}

/* Another node's responses arrive first at the address of a healthy node. */
static void relay_displaces(void)
{
	u32 i = sim_rand(S.n_nodes), via = next_node(i),
	    victim = next_node(via);

	sim_delays(SIM_MS);
	S.link[victim][i].delay = 20 * SIM_MS;
	form_cluster();
	attack_relay(i, sim_path(victim, 0), via, false, 3000);
	expect_progress(all(), 3000, "a relay should displace no node");
}

static struct gpe_peer_info peer_of(u32 node, u32 path)
{
	struct gpe_peer_info info = {};

	gpe_peer_info(S.node[node].host.engine, path, &info);
	return info;
}

/* Make the node @via respond to @node on @path for @ms, and check that it does. */
static void redirect_path(u32 node, u32 path, u32 via, u32 ms)
{
	attack_relay(node, path, via, true, ms);
	run_ms(ms);
	if (!S.failed && sim_index(peer_of(node, path).node) != via)
		fail("V11", "a relayed path should work, as with NAT");
}

/*
 * A multihomed node is down, and another node is relayed to one of its addresses.
 * Afterwards all must be as before, so that five nodes survive a second crash.
 */
static void relay_dead_alias(void)
{
	u32 i = sim_rand(S.n_nodes), via = next_node(i), dead = next_node(via);
	u32 rest = all() & ~bit(dead), path;
	struct gpe_peer_info was, is;

	S.n_networks = 2;
	path = sim_path(dead, sim_rand(S.n_networks));
	form_cluster();
	crash(bit(dead));
	expect_view(rest, BOUND_MS, "the others should continue");
	run_ms(500);
	was = peer_of(i, path);

	redirect_path(i, path, via, 2000);
	run_ms(BOUND_MS);
	if (S.failed)
		return;
	is = peer_of(i, path);
	if (info_of(i).bootstrap_hosts != S.n_nodes)
		fail("peers", "the number of peers should be as before");
	if (is.node != was.node || is.inc != was.inc ||
	    is.heard_ns != was.heard_ns || is.first_path != was.first_path)
		fail("residue", "the path should be as before");

	if (S.n_nodes < 5)
		return;
	crash(bit(via));
	expect_view(rest & ~bit(via), BOUND_MS, "a majority should continue");
}

static void relay_dead_nat(void)
{
	S.nat = true;
	relay_dead_alias();
}

/* Behind NAT, a node is first seen at a wrong address, and only then at its own. */
static void relay_comes_first(void)
{
	u32 i = sim_rand(S.n_nodes), via = next_node(i), dead = next_node(via);
	u32 rest = all() & ~bit(dead), path;

	S.nat = true;
	S.n_networks = 2;
	path = sim_path(dead, 1);
	cut(bit(via), bit(i), true);
	start(all());
	run_ms(500);
	crash(bit(dead));
	redirect_path(i, path, via, 2000);

	cut(bit(via), bit(i), false);
	run_ms(BOUND_MS);
	if (!S.failed && peer_of(i, path).node != dead + 1)
		fail("residue", "the path should have its former node");
	expect_view(rest, REJOIN_MS, "the others should share a view");
}

/* Three of five nodes are left, and one appears at the address of another. */
static void relay_during_outage(void)
{
	u32 i = sim_rand(S.n_nodes), via = next_node(i),
	    victim = next_node(via);
	u32 rest = bit(i) | bit(via) | bit(victim);
	u64 inc;

	form_cluster();
	crash(all() & ~rest);
	expect_view(rest, BOUND_MS, "a majority should continue");
	run_ms(500);
	inc = info_of(victim).inc;

	split(bit(victim), true);
	redirect_path(i, sim_path(victim, 0), via, 2000);
	/* The first link returns early, which is no quorum yet. */
	cut(bit(i), bit(victim), false);
	cut(bit(victim), bit(i), false);
	run_ms(1000);
	split(bit(victim), false);
	run_ms(BOUND_MS);
	if (!S.failed && (!one_view(rest) || info_of(victim).inc != inc))
		fail("residue", "an outage should end no incarnation");
}

/* A node's detour is on the path of an absent node, which then starts. */
static void relay_under_detour(void)
{
	u32 i = sim_rand(S.n_nodes), far = next_node(i), late = next_node(far);
	u32 rest = all() & ~bit(late), path = sim_path(late, 0);

	start(rest);
	expect_view(rest, BOUND_MS, "a majority should form a cluster");

	/* The direct link fails, then the relayed path, which so gets the detour. */
	attack_relay(i, path, far, true, 3000);
	run_ms(2000);
	S.cut[i][far] = S.cut[far][i] = true;
	run_ms(between(1700, 2000));
	if (!S.failed && !peer_of(i, path).relay)
		fail("V11", "the relayed path should have a detour");

	start(bit(late));
	run_ms(1000);
	S.cut[i][far] = S.cut[far][i] = false;
	expect_view(all(), REJOIN_MS, "all nodes should share a view");
}

/* With NAT every path looks relayed, and must work nevertheless. */
static void behind_nat(void)
{
	u32 i = sim_rand(S.n_nodes);

	S.nat = true;
	S.n_networks = between(1, 2);
	form_cluster();
	crash(bit(i));
	start(bit(i));
	expect_view(all(), REJOIN_MS, "the node should be readmitted");
}

/* A HELLO is replayed from every possible address. */
static void hello_flood(void)
{
	struct sim_route r = attack_route(sim_rand(S.n_nodes));

	S.captures = true;
	S.discovery = true;
	form_cluster();
	r.types = BIT(GPE_PK_HELLO);
	for (r.source = 0; r.source < 64; r.source++)
		attack_replay(&r, SIM_S, S.now, 0);
	expect_progress(all(), 2000, "all should keep the view");
}

/* ---- streams ---- */

/*
 * B lacks a message of A, and its ACKs for the stream of C, which is as long as that
 * of A, are sent to A too.
 */
static void redirected_ack(void)
{
	struct sim_route r;
	u32 a, b, c, read;

	form_idle_group();
	b = at_rank(0, 0);
	a = at_rank(1, 0);
	c = at_rank(2, 0);
	r = attack_route(b);
	r.paths = BIT_ULL(sim_path(c, 0));
	r.types = BIT(GPE_PK_ACK);
	r.to = a;
	attack_forward(&r, 1000);
	tap(a, b, GPE_PK_DATA, SIM_DROP);
	read = sock_of(b, 0)->n_read;
	send_every(a, GPE_FIFO, 8, 20, 100);
	send_every(c, GPE_FIFO, 8, 20, 5000);
	tap_end();
	run_ms(1000);
	if (!S.failed && sock_of(b, 0)->n_read != read + 40)
		fail("V11", "messages are not retransmitted");
}

/* The second network is so slow that the first is several replay windows ahead. */
static void slow_second_path(void)
{
	u32 i = sim_rand(S.n_nodes), k = next_node(i), n;
	struct sim_route r = attack_route(i);

	S.n_networks = 2;
	r.paths = BIT_ULL(sim_path(k, 1));
	r.delay_ns = 500 * SIM_MS;
	r.diverts = true;
	attack_forward(&r, 60000);
	form_quiet_cluster();
	join_group(all(), 0, false);
	run_ms(1000);
	for (n = 0; n < 250 && !S.failed; n++) {
		send_every(i, GPE_FIFO, 100000, 1, 5000);
		expect_peer(k, sim_path(i, 1), true, 5, "the slow path dies");
	}
}

const struct sim_scenario sim_scenarios_attack[] = {
	{ "replay-harmless", "all datagrams of a running cluster are replayed",
	  2, 4, replay_harmless },
	{ "replay-hides-death", "the datagrams of a dead node are replayed", 3,
	  4, replay_hides_death },
	{ "delay-hides-death", "the last datagrams of a dead node trickle in",
	  3, 4, delay_hides_death },
	{ "replay-revives-path",
	  "datagrams are replayed on a path that was down", 3, 4,
	  replay_revives_path },
	{ "old-session", "a restarted node gets the session of a dead peer", 2,
	  4, old_session },
	{ "old-response", "a RESPONSE is withheld for over ten seconds", 2, 3,
	  old_response },
	{ "old-incarnations", "two old incarnations flood the peers", 3, 3,
	  old_incarnations },
	{ "window-lost", "datagrams are replayed after their path was removed",
	  2, 4, window_lost },
	{ "challenge-flood", "replays prompt challenges", 2, 2,
	  challenge_flood },
	{ "reflection", "a starting node gets its own datagrams back", 2, 5,
	  reflection },
	{ "relay-merges", "one node appears at the addresses of several", 5, 7,
	  relay_merges },
	{ "relay-displaces",
	  "a node is relayed to the address of a healthy one", 3, 4,
	  relay_displaces },
	{ "relay-dead-alias", "a node is relayed to an alias of a dead one", 3,
	  5, relay_dead_alias },
	{ "relay-dead-nat", "likewise, behind NAT", 3, 5, relay_dead_nat },
	{ "relay-comes-first", "behind NAT, a node is first seen by a relay", 3,
	  5, relay_comes_first },
	{ "relay-during-outage", "a node is relayed to one that is cut off", 5,
	  5, relay_during_outage },
	{ "relay-under-detour", "a node returns to a path that has a detour", 4,
	  5, relay_under_detour },
	{ "behind-nat", "no node knows its own addresses", 3, 4, behind_nat },
	{ "hello-flood", "a HELLO is replayed from forged addresses", 2, 4,
	  hello_flood },
	{ "redirected-ack", "ACKs are redirected to another sender", 3, 4,
	  redirected_ack },
	{ "slow-second-path", "a second path lags behind the replay window", 2,
	  2, slow_second_path },
	{ 0 }
};
