// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of slow nodes, with the default settings. The healthy nodes exchange
 * safe messages in a group of their own, which must never pause for long.
 */
#include "detect/path.h"
#include "scenarios/hosts.h"
#include "scenarios/scenario.h"

enum { HEALTHY, EVERYONE }; /* the groups */
enum { KBIT = 1000 / 8, SEND_EVERY_MS = 100 };

/* The safe message of the group HEALTHY that is in flight, and its sender. */
static struct {
	struct sim_sock *sock;
	u32 n_sent;
	u64 sent_at;
	u64 longest; /* the longest latency so far */
} probe;

/* Draw a node, which is the coordinator in half of the runs. */
static u32 draw_slow(void)
{
	return sim_chance(500) ? at_rank(0, 0) : sim_rand(S.n_nodes);
}

static u32 draw_except(u32 mask)
{
	u32 i = sim_rand(S.n_nodes);

	while (mask & bit(i))
		i = (i + 1) % S.n_nodes;
	return i;
}

static void watch_healthy(u32 healthy)
{
	join_group(healthy, HEALTHY, false);
	/* Let the alert of a large epoch end. */
	run_ms(3000);

	probe = (typeof(probe)){ .sock = sock_of(__ffs64(healthy), HEALTHY) };
	progress_watch(healthy);
}

/* Run for @ms, and keep one message of the healthy nodes in flight. */
static void run_healthy(u32 ms)
{
	u64 end = S.now + ms * SIM_MS;

	while (!S.failed && S.now < end) {
		if (probe.sock->n_read == probe.n_sent) {
			sim_multicast(probe.sock, GPE_SAFE, 64);
			probe.n_sent++;
			probe.sent_at = S.now;
		}
		progress_run(SEND_EVERY_MS * SIM_MS);
		if (probe.sock->n_read == probe.n_sent)
			continue;

		probe.longest = max(probe.longest, S.now - probe.sent_at);
		if (probe.longest > progress_bound())
			fail("progress", "a group of healthy nodes has stalled");
	}
	sim_trace("-- longest pause: %llu ms", probe.longest / SIM_MS);
}

static void expect_pause_below(u32 ms, const char *what)
{
	if (!S.failed && probe.longest >= ms * SIM_MS)
		fail("progress", what);
}

/* Like run_healthy(), until the nodes in @mask share a view. */
static void await_view(u32 mask, u32 ms, const char *what)
{
	u64 end = S.now + ms * SIM_MS;

	while (!S.failed && !one_view(mask) && S.now < end)
		run_healthy(SEND_EVERY_MS);
	if (!S.failed && !one_view(mask))
		fail("progress", what);
}

static void expect_return(u32 slow, u32 mask)
{
	slow_end(&S.node[slow]);
	await_view(mask, 90000, "the node should return when it is well");
}

/* Any kind and amount of slowness. A second node crashes at any time. */
static void slow_and_crash(void)
{
	u32 slow, victim;

	form_quiet_cluster();
	slow = draw_slow();
	victim = S.n_nodes < 5 ? slow : draw_except(bit(slow));
	watch_healthy(all() & ~bit(slow) & ~bit(victim));

	slow_fault_node(&S.node[slow]);
	run_healthy(sim_rand(8000));
	if (victim != slow)
		crash(bit(victim));
	run_healthy(12000);

	start(bit(victim));
	expect_return(slow, all());
}

/* The link towards a node carries less than the failure detector sends. */
static void slow_downlink(void)
{
	u32 slow;

	form_quiet_cluster();
	slow = draw_slow();
	watch_healthy(all() & ~bit(slow));

	S.node[slow].port = (struct sim_port){
		.rate = 100 * KBIT,
		.burst = 3000,
		.queue = sim_chance(300) ? 3000 : 200000,
	};
	run_healthy(30000);
	sim_trace("-- queue: %llu ms", S.node[slow].port.max_wait / SIM_MS);
	if (S.node[slow].port.max_wait > 3 * SIM_S)
		fail("progress", "heartbeats and probes should back off");
	expect_return(slow, all());
}

/* Add @rtt_ms to the round trips of @slow, in steps too small for a suspicion. */
static void ramp_delay(u32 slow, u32 rtt_ms)
{
	bool inbound = sim_chance(500);
	u32 ms = 0;

	while (!S.failed && ms < rtt_ms) {
		ms = min(ms + 250, rtt_ms);
		slow_delay(&S.node[slow], inbound ? ms * SIM_MS : 0,
			   inbound ? 0 : ms * SIM_MS);
		run_healthy(300);
	}
}

/* A node that is never silent, but always late, is excluded once and for all. */
static void slow_excluded(void)
{
	u32 slow, rest;
	struct baseline b;

	form_quiet_cluster();
	slow = draw_slow();
	rest = all() & ~bit(slow);
	watch_healthy(rest);
	b = take_baseline(rest);

	ramp_delay(slow, between(1000, 3000));
	await_view(rest, 8000, "a slow node should be excluded");
	run_healthy(20000);
	expect_at_most(&b, 1, 2, "a slow node should stay out");

	/* The lease by proxy of a large epoch is renewed until the alert. */
	if (!S.node[slow].host.engine->detect->watch.large)
		expect_pause_below(300, "the exclusion should wait for nothing");
	expect_return(slow, all());
}

/* A node is slow and well in turns, each for some seconds. */
static void slow_relapses(void)
{
	u32 slow, rest, round;
	struct baseline b;

	form_quiet_cluster();
	slow = draw_slow();
	rest = all() & ~bit(slow);
	watch_healthy(rest);
	b = take_baseline(rest);

	for (round = 0; round < 6; round++) {
		ramp_delay(slow, 1000);
		run_healthy(6000);
		slow_end(&S.node[slow]);
		run_healthy(8000);
	}
	expect_at_most(&b, 3, 6, "a node that relapses should stay out");
	expect_return(slow, all());
}

/* A minority is 300 ms away, in one direction or in each, when another node crashes. */
static void distant_site(void)
{
	u64 out_ns = sim_chance(500) ? 300 * SIM_MS : 0;
	u32 far, victim;

	form_quiet_cluster();
	far = draw_slow();
	victim = draw_except(bit(far));
	watch_healthy(all() & ~bit(far) & ~bit(victim));

	slow_delay(&S.node[far], 300 * SIM_MS, out_ns);
	run_healthy(5000);
	/* At twice the distance, a view change may outlast the node's lease. */
	if (!out_ns)
		progress_watch(all() & ~bit(victim));
	run_healthy(20000);

	crash(bit(victim));
	await_view(all() & ~bit(victim), 6000, "the distant node should stay");
	start(bit(victim));
	await_view(all(), 10000, "the distant node should stay");
}

/* A tolerated node crashes. The grants to it must end soon. */
static void distant_crash(void)
{
	u32 far;

	form_quiet_cluster();
	far = draw_slow();
	watch_healthy(all() & ~bit(far));

	ramp_delay(far, 750);
	run_healthy(10000);
	crash(bit(far));
	await_view(all() & ~bit(far), 3800, "the grants should have ended");
	expect_pause_below(2000, "the view change should be short");
}

/* The quorum needs the slow node, so the timeouts must follow it. */
static void slow_needed(void)
{
	u32 slow, victim;
	u64 rtt;

	form_quiet_cluster();
	slow = draw_slow();
	victim = draw_except(bit(slow));
	crash(bit(victim));
	rtt = between(1000, 3000) * SIM_MS;
	slow_delay(&S.node[slow], rtt, 0);

	run_ms(40000);
	expect_view(all() & ~bit(victim), 20000, "the two should continue");
	run_ms(15000);
	expect_same_view(all() & ~bit(victim), 10000, "the two should stay");

	if (rtt > SIM_LEASE_RTT_MAX_NS) {
		slow_raise_detection(rtt);
		request_detection(slow, DIV_ROUND_UP(S.detect_ns, SIM_MS));
		run_ms(20 * rtt / SIM_MS);
	}
	if (info_of(slow).no_lease ||
	    info_of(draw_except(bit(slow) | bit(victim))).no_lease)
		fail("V11", "the two should have leases");
	slow_end(&S.node[slow]);
}

/* All processors are throttled, some by more, but none far more than a quorum. */
static void all_throttled(void)
{
	u32 i, ms;

	form_quiet_cluster();
	for (ms = 200; ms <= 2600; ms += 300) {
		for (i = 0; i < S.n_nodes; i++)
			S.node[i].slow.period_ns = between(2 * ms / 3, ms) *
						   SIM_MS;
		expect_same_view(all(), ms * 8, "no node should be slow");
	}
	for (i = 0; i < S.n_nodes; i++)
		slow_end(&S.node[i]);
}

/* The link between two nodes is slow. Neither is, so both stay. */
static void slow_link(void)
{
	u32 a, b, ms;

	form_quiet_cluster();
	a = draw_slow();
	b = draw_except(bit(a));
	for (ms = 250; ms <= 1500; ms += 250) {
		S.link[a][b].slow_ns = ms * SIM_MS;
		expect_same_view(all(), 300, "both nodes should stay");
	}
	expect_same_view(all(), 15000, "both nodes should stay");
	slow_end(&S.node[a]);
}

/*
 * The proposer's link to a node is slow when another node crashes. The proposer has
 * long stopped granting to that node, but the others have not.
 */
static void slow_link_crash(void)
{
	u32 proposer, far, victim, ms;

	form_quiet_cluster();
	proposer = at_rank(0, 0);
	far = sim_chance(500) ? at_rank(4, 0) : draw_except(bit(proposer));
	victim = draw_except(bit(proposer) | bit(far));
	/* If both ends of the link lead, either may be the one that stays. */
	watch_healthy(all() & ~bit(far) & ~bit(victim) &
		      (rank_of(far) == 4 ? all() : ~bit(proposer)));

	for (ms = 250; ms <= 2000; ms += 250) {
		S.link[proposer][far].slow_ns = ms * SIM_MS;
		run_healthy(300);
	}
	run_healthy(5000);
	crash(bit(victim));
	run_healthy(10000);
	expect_return(far, all() & ~bit(victim));
}

/* That link is well again, but within its hold-down, when the other node crashes. */
static void recovered_link_crash(void)
{
	u32 proposer, far, victim, ms;

	form_quiet_cluster();
	proposer = at_rank(0, 0);
	far = draw_except(bit(proposer));
	victim = draw_except(bit(proposer) | bit(far));

	for (ms = 250; ms <= 1500; ms += 250) {
		S.link[proposer][far].slow_ns = ms * SIM_MS;
		run_ms(300);
	}
	run_ms(8000);
	S.link[proposer][far].slow_ns = 0;
	expect_same_view(all(), 2200, "both nodes should stay");

	crash(bit(victim));
	progress_watch(all() & ~bit(victim));
	progress_run(8 * SIM_S);
}

/* A survivor behind a slow link lacks a megabyte of the cut. */
static void slow_flush(void)
{
	u32 slow, victim, sender;

	form_quiet_cluster();
	slow = draw_slow();
	victim = draw_except(bit(slow));
	sender = draw_except(bit(slow) | bit(victim));
	join_group(bit(slow) | bit(sender), EVERYONE, false);
	watch_healthy(all() & ~bit(slow) & ~bit(victim));

	/* Only DATA is limited, so the node's round trips stay short. */
	S.link[sender][slow].rate = 400 * KBIT;
	S.link[sender][slow].burst = 10000;
	if (!S.failed)
		sim_multicast(sock_of(sender, EVERYONE), GPE_FIFO, 1000000);
	crash(bit(victim));
	run_healthy(10000);

	S.link[sender][slow].rate = 0;
	await_view(all() & ~bit(victim), 40000, "the node should return");
}

/* A survivor behind a slow uplink is the only one that has a megabyte of the cut. */
static void slow_holder(void)
{
	u32 slow, victim, i;

	form_quiet_cluster();
	slow = draw_slow();
	victim = draw_except(bit(slow));
	join_group(all() & ~bit(victim), EVERYONE, false);
	watch_healthy(all() & ~bit(slow) & ~bit(victim));

	for (i = 0; i < S.n_nodes; i++) {
		S.link[slow][i].rate = 400 * KBIT;
		S.link[slow][i].burst = 10000;
	}
	if (!S.failed)
		sim_multicast(sock_of(slow, EVERYONE), GPE_FIFO, 1000000);
	run_healthy(200);
	crash(bit(victim));
	run_healthy(10000);

	for (i = 0; i < S.n_nodes; i++)
		S.link[slow][i].rate = 0;
	await_view(all() & ~bit(victim), 40000, "the node should return");
}

/* One survivor lacks an item of the cut, whose holder crashes during the flush. */
static void holder_crashes(void)
{
	u32 holder, receiver, victim, rest;

	form_quiet_cluster();
	holder = at_rank(1, 0);
	receiver = at_rank(2, 0);
	victim = at_rank(3, 0);
	rest = all() & ~bit(holder) & ~bit(victim);
	join_group(bit(holder) | bit(receiver), EVERYONE, false);
	watch_healthy(rest);

	tap(holder, receiver, GPE_PK_DATA, SIM_DROP);
	if (!S.failed)
		sim_multicast(sock_of(holder, EVERYONE), GPE_FIFO, 64);
	crash(bit(victim));
	await_proposer();
	run_ms(100);

	crash(bit(holder));
	await_view(rest, 6000, "the survivor should stay");
	tap_end();
}

/*
 * The senior node pauses for most of a lease, which does not yet make it delayed.
 * It runs for less than a round trip at a time.
 */
static void pausing_leader(void)
{
	u32 slow, victim;

	sim_delays(6 * SIM_MS);
	form_quiet_cluster();
	slow = at_rank(0, 0);
	victim = draw_except(bit(slow));
	watch_healthy(all() & ~bit(slow) & ~bit(victim));

	S.node[slow].slow.period_ns = between(650, 780) * SIM_MS;
	run_healthy(between(2000, 3000));
	crash(bit(victim));
	run_healthy(10000);
	expect_return(slow, all() & ~bit(victim));
}

/*
 * A node crashes while a sender's heartbeats wait behind its data. That excuses the
 * silence of the sender, but not that of the crashed node.
 */
static void queue_and_crash(void)
{
	u32 sender, receiver, victim, i;

	form_quiet_cluster();
	sender = sim_rand(S.n_nodes);
	receiver = draw_except(bit(sender));
	victim = draw_except(bit(sender) | bit(receiver));
	join_group(bit(sender) | bit(receiver), EVERYONE, false);
	/* The healthy group includes the victim. */
	watch_healthy(all() & ~bit(sender) & ~bit(victim));
	join_group(bit(victim), HEALTHY, false);
	probe.sock = sock_of(receiver, HEALTHY);

	for (i = 0; i < S.n_nodes; i++) {
		tap(sender, i, GPE_PK_HB, SIM_DROP);
		tap(sender, i, GPE_PK_PROBE, SIM_DROP);
	}
	for (i = 0; i < 50 && !S.failed; i++) {
		if (i == 8)
			crash(bit(victim));
		if (!sock_of(sender, EVERYONE)->pending)
			sim_multicast(sock_of(sender, EVERYONE), GPE_FIFO, 64);
		run_healthy(SEND_EVERY_MS);
	}
	tap_end();
}

/* The proposer becomes slow when the others have promised its ballot. */
static void slow_proposer(void)
{
	u32 slow, victim, ms;

	form_quiet_cluster();
	slow = at_rank(0, 0);
	victim = draw_except(bit(slow));
	watch_healthy(all() & ~bit(slow) & ~bit(victim));

	crash(bit(victim));
	await_proposer();
	progress_watch(all() & ~bit(slow));
	/* A queue grows in front of it, so it is never without packets for long. */
	for (ms = 800; ms <= 8000; ms += 800) {
		slow_delay(&S.node[slow], ms * SIM_MS, 0);
		run_healthy(2 * SEND_EVERY_MS);
	}
	run_healthy(5000);
	expect_return(slow, all() & ~bit(victim));
}

/* A burst of delay on all links must not leave long grants behind. */
static void delay_burst(void)
{
	u32 victim, i;

	form_quiet_cluster();
	victim = sim_rand(S.n_nodes);
	for (i = 0; i < S.n_nodes; i++) {
		struct sim_route r = attack_route(i);

		r.types = BIT(GPE_PK_PROBE);
		r.delay_ns = 4 * SIM_S;
		r.diverts = true;
		attack_forward(&r, 5500);
	}
	run_ms(6000);

	crash(bit(victim));
	progress_watch(all());
	progress_run(8 * SIM_S);
}

/* A stream begins while its link is slow. When that is over, it loses its last item. */
static void loss_after_delay(void)
{
	struct sim_sock *sender, *receiver;

	form_quiet_cluster();
	slow_delay(&S.node[1], 700 * SIM_MS, 0);
	run_ms(8000);
	join_group(all(), EVERYONE, false);
	run_ms(8000);
	slow_end(&S.node[1]);
	run_ms(5000);
	if (S.failed)
		return;

	sender = sock_of(0, EVERYONE);
	receiver = sock_of(1, EVERYONE);
	sim_multicast(sender, GPE_FIFO, 64);
	run_ms(100);
	tap(0, 1, GPE_PK_DATA, SIM_DROP);
	sim_multicast(sender, GPE_FIFO, 64);
	run_ms(1);
	tap_end();

	run_ms(200);
	if (!S.failed && receiver->n_read != 2)
		fail("progress", "the lost item should have been repeated");
}

/*
 * A senior node that has paused, but is not delayed, lacks its link to the most junior.
 * A longer pause has that effect by itself, if it ends during a ballot.
 */
static void pause_loses_link(void)
{
	u32 slow, junior;

	/* It may also outweigh that node. */
	if (sim_chance(500))
		S.node[1].votes++;

	form_quiet_cluster();
	slow = at_rank(1, 0);
	junior = at_rank(S.n_nodes - 1, 0);
	watch_healthy(all() & ~bit(slow));

	pause_nodes(bit(slow), 600);
	run_ms(700);
	cut(bit(slow), bit(junior), true);
	cut(bit(junior), bit(slow), true);
	await_view(all() & ~bit(slow), 6000, "the node that pauses should leave");

	split(bit(slow), false);
	expect_return(slow, all());
}

/* ---- loss ---- */

/* Let the links from the nodes @from to the nodes @to lose @percent of all packets. */
static void set_loss(u32 from, u32 to, u32 percent)
{
	u32 a, b;

	sim_trace("-- from %x to %x: %u %% of loss", from, to, percent);
	for (a = 0; a < S.n_nodes; a++) {
		for (b = 0; b < S.n_nodes; b++) {
			if (!(from & bit(a)) || !(to & bit(b)))
				continue;
			S.link[a][b].drop_types = percent ? U32_MAX : 0;
			S.link[a][b].drop_rate = 10 * percent;
		}
	}
}

static void set_node_loss(u32 i, u32 percent)
{
	set_loss(bit(i), all(), percent);
	set_loss(all(), bit(i), percent);
}

/* Let each of @senders offer 1 Mbit/s to the group EVERYONE for @ms. */
static void offer_load(u32 senders, u32 ms)
{
	u64 end = S.now + ms * SIM_MS;
	u32 i;

	while (!S.failed && S.now < end) {
		for (i = 0; i < S.n_nodes; i++) {
			struct sim_sock *s = sock_of(i, EVERYONE);

			if ((senders & bit(i)) && !s->pending)
				sim_multicast(s, GPE_TOTAL, 5000);
		}
		run_ms(40);
	}
}

/* Return true if node @i treats a node as delayed because of a slow path. */
static bool sees_slow_node(u32 i)
{
	const struct gpe_node *engine = S.node[i].host.engine;
	const struct gpe_path *p;

	gpe_for_each_path(p, engine)
		if (p->delay.slow && p->view_rank != GPE_NO_RANK &&
		    gpe_set_has(engine->detect->delayed, p->view_rank))
			return true;
	return false;
}

/*
 * Under such a load, the view must not change, and no node may count as slow. A run of
 * lost probes makes a node delayed for a moment, so a few sightings are permitted.
 */
static void expect_tolerated(u32 senders, u32 ms, const char *what)
{
	struct baseline b = take_baseline(all());
	u64 end = S.now + ms * SIM_MS;
	u32 i, sightings = 0;

	while (!S.failed && S.now < end) {
		offer_load(senders, 1000);
		for (i = 0; i < S.n_nodes; i++)
			if (sees_slow_node(i))
				sightings++;
	}

	if (!S.failed && sightings > 3)
		fail("disruption", what);
	expect_at_most(&b, 0, 0, what);
}

static void expect_no_clamp(void)
{
	if (!S.failed && counter_sum(all(), GPE_CNT_PMTU_CLAMPED))
		fail("disruption", "random loss should not clamp the path MTU");
}

static void form_everyone(void)
{
	form_quiet_cluster();
	join_group(all(), EVERYONE, false);
}

/*
 * The link of the node with @rank loses 30 % and adds 20 ms, in each direction. The
 * exclusion takes about 7 s, but depends on which probes are lost.
 */
static void lossy_node(u32 rank)
{
	u32 lossy, rest, senders;
	struct baseline b;
	u64 began;

	form_everyone();
	lossy = at_rank(rank, 0);
	rest = all() & ~bit(lossy);
	watch_healthy(rest);
	b = take_baseline(rest);

	began = S.now;
	set_node_loss(lossy, 30);
	slow_delay(&S.node[lossy], 20 * SIM_MS, 20 * SIM_MS);
	senders = sim_chance(500) ? rest : 0;
	while (!S.failed && !one_view(rest) && S.now < began + 15 * SIM_S)
		offer_load(senders, 40);
	await_view(rest, 0, "a lossy node should be excluded");
	sim_trace("-- excluded after %llu ms", (S.now - began) / SIM_MS);

	run_healthy(30000);
	expect_at_most(&b, 1, 3, "a lossy node should stay out");
	expect_no_clamp();

	set_node_loss(lossy, 0);
	slow_end(&S.node[lossy]);
	await_view(all(), 8000, "the node should return after the repair");
}

static void lossy_senior(void)
{
	lossy_node(0);
}

static void lossy_junior(void)
{
	lossy_node(S.n_nodes - 1);
}

/* A light, steady stream is no excuse for loss. */
static void lossy_light_load(void)
{
	u32 lossy, rest, i;
	struct sim_sock *s;

	form_everyone();
	lossy = draw_slow();
	rest = all() & ~bit(lossy);
	s = sock_of(draw_except(bit(lossy)), EVERYONE);

	for (i = 0; i < 400 && !S.failed && !one_view(rest); i++) {
		if (i == 100)
			set_node_loss(lossy, 30);
		if (!s->pending)
			sim_multicast(s, GPE_FIFO, 1000);
		run_ms(100);
	}
	expect_view(rest, 1, "a lossy node should be excluded");

	set_node_loss(lossy, 0);
	expect_view(all(), 8000, "the node should return after the repair");
}

/* Let @sender send @count best-effort messages of 1,000 B at once, and wait for @ms. */
static void send_best_effort(u32 sender, u32 count, u32 ms)
{
	struct sim_sock *s = sock_of(sender, EVERYONE);

	while (count-- && !s->pending)
		sim_multicast(s, GPE_LOSSY, 1000);
	run_ms(ms);
}

/* Best-effort messages, which hardly slow down, are no excuse for loss. */
static void lossy_best_effort(void)
{
	u32 lossy, rest, i;

	form_everyone();
	lossy = draw_slow();
	rest = all() & ~bit(lossy);

	set_node_loss(lossy, 25);
	for (i = 0; i < 2000 && !S.failed && !one_view(rest); i++)
		send_best_effort(lossy, 1, 10);
	expect_view(rest, 1, "a lossy node should be excluded");

	set_node_loss(lossy, 0);
	expect_view(all(), 8000, "the node should return after the repair");
}

/* Bursts of best-effort messages overload a link with a short queue. */
static void thin_best_effort(void)
{
	u32 thin, sender, burst = between(4, 20), i;
	struct baseline b;

	form_everyone();
	thin = draw_slow();
	sender = sim_rand(S.n_nodes);
	S.node[thin].port = (struct sim_port){
		.rate = between(500, 2000) * KBIT,
		.queue = 1500 * between(3, 20),
		.counts_packets = true,
	};
	S.node[thin].slow.uplink = S.node[thin].port;

	b = take_baseline(all());
	for (i = 0; i < 1000 && !S.failed; i++)
		send_best_effort(sender, burst, 25);
	expect_at_most(&b, 0, 0, "best-effort load should exclude no node");
}

static void light_loss(void)
{
	form_everyone();
	set_node_loss(draw_slow(), 4);
	expect_tolerated(0, 30000, "a node with light loss should stay");
	set_loss(all(), all(), 0);
}

static void equal_loss(void)
{
	form_everyone();
	set_loss(all(), all(), between(10, 30));
	expect_tolerated(sim_rand(2), 30000, "no node is worse than the others");
	expect_no_clamp();
	set_loss(all(), all(), 0);
}

/* The link between two nodes loses packets. Each has a good quorum, so both stay. */
static void lossy_link(void)
{
	u32 ends;

	form_everyone();
	ends = bit(draw_slow());
	ends |= bit(draw_except(ends));

	set_loss(ends, ends, 30);
	expect_tolerated(ends, 30000, "both nodes should stay");
	expect_no_clamp();
	set_loss(ends, ends, 0);
}

/* Streams stall on a link that loses large and small datagrams alike. */
static void loss_and_stalls(void)
{
	u32 round;

	form_everyone();
	set_loss(all(), all(), 30);
	run_ms(5000);
	for (round = 0; round < 10; round++) {
		tap(0, 1, GPE_PK_ACK, SIM_DROP);
		offer_load(bit(0), 3500);
		tap_end();
		run_ms(3000);
	}
	expect_no_clamp();
	set_loss(all(), all(), 0);
}

/* Senders overload the link of a node, whose short queue then drops probes too. */
static void thin_link(void)
{
	u32 thin, senders;

	form_everyone();
	thin = draw_slow();
	S.node[thin].port = (struct sim_port){
		.rate = between(500, 2000) * KBIT,
		.queue = 1500 * (S.seed % 4 ? 3 : between(4, 20)),
		.counts_packets = true,
	};
	S.node[thin].slow.uplink = S.node[thin].port;

	/* The bursts of a lone sender keep their period, and may meet every probe. */
	senders = S.seed % 4 ? bit(draw_except(bit(thin))) : between(1, all());
	sim_trace("-- senders %x; node %u has %u bytes/s, and a queue of %u bytes",
		  senders, thin, S.node[thin].port.rate, S.node[thin].port.queue);
	expect_tolerated(senders, 30000, "load should exclude no node");
}

/* A distant site with a little loss acknowledges far later than the quorum does. */
static void distant_load(void)
{
	u32 far;

	form_everyone();
	far = draw_slow();
	slow_delay(&S.node[far], 150 * SIM_MS, 150 * SIM_MS);
	set_node_loss(far, 1);
	expect_tolerated(all(), 20000, "the distant node should stay");
	set_node_loss(far, 0);
}

static void slow_reader(void)
{
	u32 slow;

	form_everyone();
	slow = draw_slow();
	stop_programs(bit(slow));
	expect_tolerated(all() & ~bit(slow), 20000,
			 "a slow reader should not exclude its node");
	stop_programs(0);
}

const struct sim_scenario sim_scenarios_slow[] = {
	{ "slow-node", "a node is slow in any way", 3, 4, slow_and_crash },
	{ "slow-and-crash", "a node is slow in any way, and another crashes", 5,
	  6, slow_and_crash },
	{ "pause-loses-link", "a node that has paused lacks one link", 4, 6,
	  pause_loses_link },
	{ "slow-downlink", "the link towards a node drops to 100 kbit/s", 5, 5,
	  slow_downlink },
	{ "slow-excluded", "a node's round trips grow to seconds", 3, 5,
	  slow_excluded },
	{ "slow-relapses", "a node is slow and well in turns", 3, 3,
	  slow_relapses },
	{ "distant-site", "a node is 300 ms away, and another crashes", 5, 5,
	  distant_site },
	{ "distant-crash", "a node that is 750 ms away crashes", 3, 5,
	  distant_crash },
	{ "slow-needed", "the quorum needs a slow node", 3, 3, slow_needed },
	{ "all-throttled", "all processors are throttled", 3, 5,
	  all_throttled },
	{ "slow-link", "the link between two nodes is slow", 3, 5, slow_link },
	{ "slow-link-crash", "a link of the proposer is slow, and a node crashes",
	  5, 5, slow_link_crash },
	{ "recovered-link-crash", "such a link has recovered, and a node crashes",
	  5, 5, recovered_link_crash },
	{ "slow-flush", "a node behind a slow link lacks much of the cut", 5, 5,
	  slow_flush },
	{ "slow-holder", "only a node behind a slow link has much of the cut", 5, 5,
	  slow_holder },
	{ "holder-crashes", "a node crashes while a survivor fetches from it", 7, 7,
	  holder_crashes },
	{ "pausing-leader", "the senior node is throttled, and another crashes", 5,
	  5, pausing_leader },
	{ "queue-and-crash", "a node crashes while the heartbeats of another wait",
	  5, 5, queue_and_crash },
	{ "slow-proposer", "a node becomes slow during its ballot", 5, 5,
	  slow_proposer },
	{ "delay-burst", "all probes are delayed once, then a node crashes", 3,
	  3, delay_burst },
	{ "loss-after-delay", "a stream loses an item after its link was slow", 2,
	  3, loss_after_delay },
	{ "lossy-senior", "the link of the senior node loses 30 %", 3, 5,
	  lossy_senior },
	{ "lossy-junior", "the link of a junior node loses 30 %", 3, 5,
	  lossy_junior },
	{ "lossy-light-load", "a lossy node receives a steady 80 kbit/s", 3, 5,
	  lossy_light_load },
	{ "lossy-best-effort", "a lossy node sends best-effort messages", 3, 5,
	  lossy_best_effort },
	{ "thin-best-effort", "best-effort messages overload the link of one node", 3, 5,
	  thin_best_effort },
	{ "light-loss", "the link of a node loses 4 %", 3, 5, light_loss },
	{ "equal-loss", "all links lose 10 to 30 %", 3, 5, equal_loss },
	{ "lossy-link", "the link between two nodes loses 30 %", 3, 5,
	  lossy_link },
	{ "loss-and-stalls", "streams stall on a link that loses 30 %", 2, 2,
	  loss_and_stalls },
	{ "thin-link", "senders overload the link of one node", 3, 5, thin_link },
	{ "distant-load", "all nodes send, and one is 300 ms away", 3, 5,
	  distant_load },
	{ "slow-reader", "the programs of one node stop reading", 3, 5,
	  slow_reader },
	{ 0 }
};
