// SPDX-License-Identifier: GPL-2.0
/* Scenarios of detours: a link fails, and its two nodes stay in the view. */
#include "detect/path.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { GAP_MS = 10, D_MS = GPE_DETECT_NS / SIM_MS };
/* The hold-down of a direct path, and the time until both ends have noticed. */
enum { RETURN_MS = 12 * D_MS };

static void form_on(u32 networks, u32 *a, u32 *b)
{
	S.n_networks = networks;
	S.gro = S.seed % 2;
	form_quiet_cluster();
	join_group(all(), 0, false);
	*a = sim_rand(S.n_nodes);
	*b = (*a + 1 + sim_rand(S.n_nodes - 1)) % S.n_nodes;
}

static void form(u32 *a, u32 *b)
{
	form_on(1 + sim_rand(2), a, b);
}

/*
 * Let @a and @b send safe messages for @ms, which need the link in both directions.
 * No member in @mask may wait longer than @pause_ms for the next one.
 */
static void expect_flow(u32 a, u32 b, u32 mask, u32 ms, u32 pause_ms)
{
	u32 read[SIM_NODES] = { 0 }, at[SIM_NODES] = { 0 }, t, i;

	for (t = 0; t < ms && !S.failed; t += GAP_MS) {
		struct sim_sock *s = sock_of(t / GAP_MS % 2 ? a : b, 0);

		if (!s->pending)
			sim_multicast(s, GPE_SAFE, sim_chance(100) ? 5000 : 64);
		run_ms(GAP_MS);
		for (i = 0; i < S.n_nodes; i++) {
			if (!(mask & bit(i)))
				continue;
			sim_read(&S.node[i], true);
			if (sock_of(i, 0)->n_read != read[i])
				at[i] = t;
			read[i] = sock_of(i, 0)->n_read;
			if (t - at[i] > pause_ms)
				sim_violation("detour",
					      "node %u has waited for %u ms", i,
					      t - at[i]);
		}
	}
}

static void expect_relayed(u32 a, u32 b, bool relayed)
{
	if ((detour_relay(a, b) != SIM_NODES) != relayed ||
	    (detour_relay(b, a) != SIM_NODES) != relayed)
		fail("detour", relayed ? "both ends should use a relay" :
					 "both ends should send directly");
}

static void expect_undisturbed(const struct baseline *base)
{
	if (!S.failed && (counter_sum(all(), GPE_CNT_SUSPICIONS) ||
			  counter_sum(all(), GPE_CNT_BLACKHOLES)))
		fail("detour", "no node should be suspected");
	expect_at_most(base, 0, 0, "a link that has a detour");
}

/* The fault outlasts the proofs of the path, and is then repaired. */
static void bad_cable(bool both_ways)
{
	struct baseline base;
	u64 relayed, replays;
	u32 a, b;

	form(&a, &b);
	base = take_baseline(all());
	replays = counter_sum(all(), GPE_CNT_DROP_REPLAY);
	expect_flow(a, b, all(), between(100, 1200), 100);
	S.cut[a][b] = true;
	S.cut[b][a] = both_ways;
	expect_flow(a, b, all(), 2 * D_MS, D_MS);
	expect_flow(a, b, all(), 11 * D_MS, 100);
	expect_relayed(a, b, true);
	/* Later, a second path starts a new window, and drops what is in flight. */
	if (!S.failed && counter_sum(all(), GPE_CNT_DROP_REPLAY) != replays)
		fail("detour", "no datagram should be taken for a replay");
	S.cut[a][b] = S.cut[b][a] = false;
	expect_flow(a, b, all(), RETURN_MS, 400);
	expect_relayed(a, b, false);
	relayed = counter_sum(all(), GPE_CNT_RELAYED);
	expect_flow(a, b, all(), D_MS, 100);
	if (!S.failed && counter_sum(all(), GPE_CNT_RELAYED) != relayed)
		fail("detour", "nothing should be relayed after the repair");
	expect_undisturbed(&base);
}

static void cable_down(void)
{
	bad_cable(true);
}

static void cable_one_way(void)
{
	bad_cable(false);
}

/*
 * Only one end sees the first network fail, so the two detours replace paths on
 * different networks. The proofs of the other two paths expire during the fault.
 */
static void cable_crossed(void)
{
	u32 a, b;

	form_on(2, &a, &b);
	S.cut[a][b] = true;
	S.nic_down[0] = bit(a);
	run_ms(2 * D_MS);
	S.cut[b][a] = true;
	S.nic_down[0] = 0;
	run_ms(11 * D_MS);
	expect_relayed(a, b, true);
	S.cut[a][b] = S.cut[b][a] = false;
	expect_flow(a, b, all(), RETURN_MS, 400);
	expect_relayed(a, b, false);
}

/* The two ends are not neighbors, and keep their detour although they are idle. */
static void cable_far(void)
{
	struct baseline base;
	u32 a, b, ms;

	form(&a, &b);
	run_ms(3 * D_MS);
	a = at_rank(1, 0);
	b = at_rank(1 + S.n_nodes / 2, 0);
	base = take_baseline(all());
	S.cut[a][b] = true;
	S.cut[b][a] = sim_chance(500);
	expect_flow(a, b, all(), 2 * D_MS, D_MS);
	for (ms = 0; ms < 6 * D_MS && !S.failed; ms += GAP_MS) {
		run_ms(GAP_MS);
		expect_relayed(a, b, true);
	}
	expect_undisturbed(&base);
}

/* Only the first of the failures costs a pause. */
static void cable_flaps(void)
{
	struct baseline base;
	u32 a, b, i;

	form(&a, &b);
	base = take_baseline(all());
	for (i = 0; i < 8; i++) {
		S.cut[a][b] = S.cut[b][a] = i % 2 == 0;
		expect_flow(a, b, all(), between(D_MS, 2 * D_MS),
			    i ? 100 : D_MS);
	}
	expect_undisturbed(&base);
}

/* The link works again as soon as it has a detour, which then ends early. */
static void cable_glitch(void)
{
	struct baseline base;
	u32 a, b, ms;

	form(&a, &b);
	base = take_baseline(all());
	S.cut[a][b] = S.cut[b][a] = true;
	for (ms = 0; ms < D_MS && detour_relay(a, b) == SIM_NODES; ms += GAP_MS)
		run_ms(GAP_MS);
	run_ms(GAP_MS);
	expect_relayed(a, b, true);
	S.cut[a][b] = S.cut[b][a] = false;
	expect_flow(a, b, all(), 3 * D_MS, 400);
	expect_relayed(a, b, false);
	expect_undisturbed(&base);
}

/* An attacker sends what one end and the relay have sent again, to all nodes. */
static void cable_replayed(void)
{
	struct baseline base;
	u32 a, b, i;

	form(&a, &b);
	base = take_baseline(all());
	S.cut[a][b] = S.cut[b][a] = true;
	expect_flow(a, b, all(), D_MS, D_MS);
	for (i = 0; i < 2 * S.n_nodes && !S.failed; i++) {
		struct sim_route r =
			attack_route(i % 2 ? a : detour_relay(a, b));

		r.to = i / 2;
		r.delay_ns = 5 * SIM_MS;
		/* The copies must not bridge the link. */
		if (r.from != a || r.to != b)
			attack_forward(&r, D_MS);
	}
	expect_flow(a, b, all(), 2 * D_MS, 100);
	expect_undisturbed(&base);
}

/* The relay crashes, or loses its link to one end. Another node takes over. */
static void relay_fails(void)
{
	u32 a, b, relay, rest = all();
	struct baseline base;

	form(&a, &b);
	S.cut[a][b] = true;
	S.cut[b][a] = sim_chance(500);
	expect_flow(a, b, all(), between(D_MS, 2 * D_MS), D_MS);
	expect_relayed(a, b, true);
	if (S.failed)
		return;

	/* The probes of the search must not look like data in front of heartbeats. */
	if (S.node[a].host.engine->lag.own_queue_until ||
	    S.node[b].host.engine->lag.own_queue_until)
		fail("detour", "a failed link should not count as a queue");

	relay = detour_relay(a, b);
	if (sim_chance(500)) {
		rest &= ~bit(relay);
		crash(bit(relay));
	} else {
		S.cut[b][relay] = S.cut[relay][b] = true;
	}
	base = take_baseline(rest);
	/* A crash stops safe messages until the next view, with or without a detour. */
	expect_flow(a, b, rest, 4 * D_MS, rest == all() ? D_MS : D_MS + 300);
	expect_relayed(a, b, true);
	if (!S.failed && !one_view(rest))
		fail("detour", "both ends should stay in the view");
	expect_at_most(&base, rest != all(), 2, "the failure of a relay");
}

/*
 * A node has as many detours as it may. With two more failed links, it is excluded. If
 * those led to its relays, the ends compete for the detours. The two that get none may
 * then fall silent at different times, and be excluded one by one instead.
 */
static void detours_full(void)
{
	struct baseline base;
	u32 a, b, i, cuts = 0, relays = 0, rest = 0;

	form(&a, &b);
	base = take_baseline(all());
	for (i = 1; i <= GPE_DETOURS_MAX + 2; i++) {
		b = (a + i) % S.n_nodes;
		S.cut[a][b] = S.cut[b][a] = true;
		cuts |= bit(b);
		if (i != GPE_DETOURS_MAX)
			continue;
		expect_flow(a, b, all(), 3 * D_MS, D_MS);
		expect_undisturbed(&base);
	}
	for (i = 0; i < S.n_nodes; i++)
		if (detour_relay(a, i) != SIM_NODES)
			relays |= bit(detour_relay(a, i));
	run_ms(5 * D_MS);
	b = (b + 1) % S.n_nodes;
	for (i = 0; i < S.n_nodes; i++)
		if (S.node[i].last_epoch == S.node[b].last_epoch)
			rest |= bit(i);
	if (!(relays & cuts) || __builtin_popcount(all() & ~rest) != 2)
		rest = all() & ~bit(a);
	expect_view(rest, D_MS,
		    "a node with too many failed links should be excluded");
	expect_at_most(&base, __builtin_popcount(all() & ~rest), 4,
		       "too many failed links");
}

/* Return the number of detours that have begun at any node. */
static u32 detours_begun(void)
{
	struct gpe_peer_info peer;
	u32 i, k, n = 0;

	for (i = 0; i < S.n_nodes; i++)
		for (k = 0; k < S.n_nodes; k++)
			if (!gpe_peer_info(S.node[i].host.engine,
					   sim_path(k, 0), &peer))
				n += peer.detours;
	return n;
}

/* The link from @a fails briefly, and a detour ends before its first packet has arrived. */
static void interrupt_slow_link(u32 a)
{
	u32 b = (a + 1) % S.n_nodes, rtt_ms = S.rtt_ns / SIM_MS, begun;

	S.working = false;
	start(all());
	expect_view(all(), FORM_MS + BOUND_MS + 12 * rtt_ms,
		    "a slow cluster should form");
	run_ms(4 * rtt_ms);

	S.cut[a][b] = true;
	run_ms(3 * S.detect_ns / 4 / SIM_MS);
	S.cut[a][b] = false;
	run_ms(BOUND_MS + 8 * rtt_ms);
	begun = detours_begun();
	run_ms(8 * rtt_ms);
	if (!S.failed && detours_begun() != begun)
		fail("detour", "no detour should begin without a fault");
}

static void cable_slow(void)
{
	u32 a = sim_rand(S.n_nodes);

	sim_delays(between(200, 1000) * SIM_MS);
	interrupt_slow_link(a);
}

/* With equal delays, the two ends follow each other's detours at most a few times. */
static void cable_slow_even(void)
{
	u64 delay = between(200, 1400) * SIM_MS;
	u32 i, k;

	for (i = 0; i < S.n_nodes; i++)
		for (k = 0; k < S.n_nodes; k++)
			S.link[i][k].delay = delay;
	S.rtt_ns = 2 * delay;

	interrupt_slow_link(sim_rand(S.n_nodes));
	if (!S.failed && detours_begun() > 4)
		fail("detour", "one fault should cause at most four detours");
}

/* After the repair, trials of the direct path overtake the probes on the detour. */
static void relay_distant(void)
{
	const struct gpe_path *p;
	u32 a, b, i;

	form_on(1, &a, &b);
	for (i = 0; i < S.n_nodes; i++)
		if (i != a && i != b)
			slow_delay(&S.node[i], 40 * SIM_MS, 40 * SIM_MS);
	run_ms(3 * D_MS);

	S.cut[a][b] = S.cut[b][a] = true;
	run_ms(3 * D_MS);
	expect_relayed(a, b, true);
	S.cut[a][b] = S.cut[b][a] = false;
	run_ms(8 * D_MS);

	gpe_for_each_path(p, S.node[a].host.engine)
		if (gpe_loss_rate(p) > GPE_LOSS_PENDING)
			fail("detour", "relayed probes should not count as lost");
}

const struct sim_scenario sim_scenarios_detour[] = {
	{ "cable-down", "a link fails, and a third node relays", 3, 6,
	  cable_down },
	{ "cable-one-way", "one direction fails, and a third node relays", 3, 6,
	  cable_one_way },
	{ "cable-crossed", "the ends of a detour prefer different networks", 3,
	  5, cable_crossed },
	{ "cable-far", "a link fails between nodes that are not neighbors", 12,
	  13, cable_far },
	{ "cable-flaps", "a link fails again and again", 3, 5, cable_flaps },
	{ "cable-glitch", "a link fails briefly", 3, 5, cable_glitch },
	{ "cable-slow", "a link of a slow network fails briefly", 3, 5,
	  cable_slow },
	{ "cable-slow-even", "the same with equal delays on all links", 3, 5,
	  cable_slow_even },
	{ "cable-replayed", "an attacker repeats relayed datagrams", 3, 5,
	  cable_replayed },
	{ "relay-fails", "the relay of a failed link fails too", 4, 6,
	  relay_fails },
	{ "relay-distant", "a link is repaired while a distant node relays", 3, 3,
	  relay_distant },
	{ "detours-full", "a node loses more links than it may have detours",
	  12, 13, detours_full },
	{ 0 }
};
