// SPDX-License-Identifier: GPL-2.0
/* Scenarios of the traffic classes: one group sends in bulk, and another does not. */
#include "group/table.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { BULK, OTHER }; /* the groups */
enum { MBIT = 1000000 / 8, STEP_NS = 100000 };

/**
 * struct flood - a sender in the group BULK that is never idle
 * @from: its node
 * @len: bytes of each message; 0: it has stopped
 * @unicast: it sends to the member on the receiver, and not to all
 */
struct flood {
	u32 from;
	u32 len;
	bool unicast;
};

/* The node whose port is the bottleneck. */
static u32 receiver(void)
{
	return at_rank(S.n_nodes - 1, 0);
}

static u32 any_other_node(void)
{
	return at_rank(sim_rand(S.n_nodes - 1), 0);
}

static void address(u32 from, u32 to, u32 group)
{
	struct sim_sock *dst = sock_of(to, group);

	sock_of(from, group)->peer = (struct gpe_addr){
		info_of(to).inc, info_of(to).cfg.id, dst->base.port
	};
}

static void form_groups(void)
{
	sim_delays(SIM_MS / 10);
	S.rate = 0;
	form_quiet_cluster();
	join_group(all(), BULK, false);
	join_group(all(), OTHER, false);
}

/* Give the receiver a port of 20 Mbit/s with a fair queue that drops nothing. */
static void slow_down(void)
{
	S.node[receiver()].port = (struct sim_port){
		.rate = 20 * MBIT, .burst = 4000, .queue = 4 << 20, .fair = true
	};
}

static void step(const struct flood *flood)
{
	struct sim_sock *s = sock_of(flood->from, BULK);
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		if (S.node[i].host.engine)
			sim_read(&S.node[i], true);

	if (flood->len && !s->pending) {
		if (flood->unicast)
			sim_unicast(s, flood->len);
		else
			sim_multicast(s, GPE_TOTAL, flood->len);
	}
	sim_run(S.now + STEP_NS);
}

static void run_flood(const struct flood *flood, u32 ms)
{
	u64 end = S.now + ms * SIM_MS;

	while (!S.failed && S.now < end)
		step(flood);
}

/*
 * Run @flood for @ms. Meanwhile its node sends small messages to the receiver in the
 * group OTHER, by the same kind of transmission. Return their longest delay.
 */
static u64 longest_delay(const struct flood *flood, u32 ms)
{
	struct sim_sock *from = sock_of(flood->from, OTHER);
	struct sim_sock *to = sock_of(receiver(), OTHER);
	u64 end = S.now + ms * SIM_MS, longest = 0;

	while (!S.failed && S.now < end) {
		u32 n_read = to->n_read;
		u64 start = S.now;

		if (flood->unicast)
			sim_unicast(from, 64);
		else
			sim_multicast(from, GPE_SAFE, 64);
		while (!S.failed && to->n_read == n_read && S.now < start + SIM_S)
			step(flood);

		longest = max(longest, S.now - start);
		run_flood(flood, 20);
	}
	return longest;
}

static void expect(bool ok, const char *what)
{
	if (!ok && !S.failed)
		fail("class", what);
}

static u64 class_changes(u32 i)
{
	return counter_sum(bit(i), GPE_CNT_CLASS_CHANGES);
}

/* A sender turns bulk, stays so for longer than one request lasts, and then stops. */
static void beside(bool unicast)
{
	struct flood flood = { .unicast = unicast };
	u64 items;

	form_groups();
	slow_down();
	flood.from = any_other_node();
	address(flood.from, receiver(), BULK);
	address(flood.from, receiver(), OTHER);

	/* A message that is bulk by itself must not enter the normal class at all. */
	flood.len = S.seed % 2 ? GPE_BULK_BURST : between(1000, 65000);
	if (flood.len < GPE_BULK_BURST)
		run_flood(&flood, 500);

	expect(longest_delay(&flood, 4500) < 5 * SIM_MS,
	       "bulk data should not delay a small message");
	expect(class_changes(flood.from) == 1, "the class should change once");
	expect(S.node[receiver()].port.bytes > 4 * 20 * MBIT * 3 / 4,
	       "bulk data should fill the port");
	expect(S.from_bulk_port, "bulk data should come from the bulk port");

	flood.len = 0;
	run_flood(&flood, 5000);
	items = counter_sum(all(), GPE_CNT_TX_BULK_ITEMS);
	flood.len = 64;
	run_flood(&flood, 2);
	expect(counter_sum(all(), GPE_CNT_TX_BULK_ITEMS) == items,
	       "an idle sender should return to the normal class");

	S.node[receiver()].port.rate = 0;
}

static void beside_multicasts(void)
{
	beside(false);
}

static void beside_unicasts(void)
{
	beside(true);
}

/* Each message exceeds what one round trip drains, but long pauses separate them. */
static void occasional(void)
{
	struct flood flood = { .unicast = S.seed % 2, .len = GPE_BULK_BURST / 2 };
	const struct flood idle = { 0 };
	u32 i;

	form_groups();
	flood.from = any_other_node();
	address(flood.from, receiver(), BULK);

	for (i = 0; i < 4; i++) {
		step(&flood);
		run_flood(&idle, 20);
		run_ms(2500);
	}
	expect(sock_of(receiver(), BULK)->n_read == i, "all messages should arrive");
	expect(!class_changes(flood.from), "an occasional sender is not bulk");
}

static bool report_overtakes;

static enum sim_tap watch_reports(u32 from, u32 to, const struct gpe_shim_buf *buf)
{
	const struct gpe_w_report *w = (const void *)(buf->data + GPE_WIRE_HDR);

	(void)from;
	(void)to;
	if (host_packet_type(buf) == GPE_PK_REPORT &&
	    !w->rx_bytes && !bulk_is(buf))
		report_overtakes = true;
	return SIM_PASS;
}

/* The loss in the bulk class is measured by requests that wait in the same queue. */
static void short_queue(void)
{
	struct flood flood = { .len = 20000 };

	form_groups();
	slow_down();
	flood.from = any_other_node();
	run_flood(&flood, 500);

	report_overtakes = false;
	S.tap = watch_reports;
	S.node[receiver()].port.queue = 20000;
	run_flood(&flood, 1500);
	expect(counter_sum(all(), GPE_CNT_TX_RETRANSMITS),
	       "the queue should overflow");
	expect(!report_overtakes, "requests for reports should follow the data");

	S.tap = NULL;
	S.node[receiver()].port.rate = 0;
}

/* The small unicast waits behind an item of another group, which waits for the log. */
static void unicast_order(void)
{
	u32 coordinator, from, to;

	sim_delays(SIM_MS / 10);
	form_quiet_cluster();
	coordinator = at_rank(0, 0);
	from = at_rank(1, 0);
	to = at_rank(2, 0);
	join_group(bit(from) | bit(to), BULK, false);
	join_group(bit(to), OTHER, false);
	join_group(bit(from), OTHER, true);
	address(from, to, BULK);
	address(from, to, OTHER);

	/* The unicast of a client waits for the log entry of the latest view. */
	tap_log(coordinator, to, SIM_DROP);
	join_group(bit(coordinator), OTHER, false);
	sim_unicast(sock_of(from, OTHER), 64);
	sim_unicast(sock_of(from, BULK), 64);
	run_ms(20);

	sim_unicast(sock_of(from, BULK), GPE_BULK_BURST);
	run_ms(100);
	sim_read(&S.node[to], true);
	expect(!sock_of(from, BULK)->pending, "the sender should not wait for the log");
	tap_end();
}

/* The small unicast is lost, and the next one of its sender is bulk. */
static void unicast_loss(void)
{
	u32 from, to;

	form_groups();
	from = any_other_node();
	to = receiver();
	address(from, to, BULK);

	tap(from, to, GPE_PK_DATA, SIM_DROP);
	sim_unicast(sock_of(from, BULK), 64);
	tap_end();

	gpe_shim_bulk_burst = 4000;
	sim_unicast(sock_of(from, BULK), GPE_BULK_BURST);
	run_ms(200);
	sim_read(&S.node[to], true);
	expect(sock_of(to, BULK)->n_read == 2, "both unicasts should arrive");
}

static enum sim_tap tap_action;

static enum sim_tap tap_bulk_data(u32 from, u32 to, const struct gpe_shim_buf *buf)
{
	(void)from;
	(void)to;
	if (host_packet_type(buf) == GPE_PK_DATA && bulk_is(buf))
		return tap_action;
	return SIM_PASS;
}

/*
 * Apply @action to a datagram of bulk data, and release it after @ms. The sender
 * meanwhile uses two windows of packet numbers. Return true if it is refused.
 */
static bool overtaken_is_refused(u32 from, enum sim_tap action, u32 ms)
{
	u64 refused = counter_sum(all(), GPE_CNT_DROP_REPLAY);

	tap_action = action;
	S.tap = tap_bulk_data;
	sim_multicast(sock_of(from, BULK), GPE_FIFO, 64);
	run_ms(1);

	/* Any retransmission would be overtaken in the same class. */
	tap_action = SIM_DROP;
	S.node[from].host.engine->ctx.tx_number += 4096;
	sim_multicast(sock_of(from, OTHER), GPE_FIFO, 64);
	run_ms(1);
	if (ms) {
		/* STATUS is in the bulk class too, so let nothing of that pass. */
		S.bulk_cut = true;
		run_ms(ms);
		S.bulk_cut = false;
	}

	S.tap = NULL;
	sim_release();
	run_ms(400);
	return counter_sum(all(), GPE_CNT_DROP_REPLAY) != refused;
}

static void overtaken(void)
{
	struct flood flood = { .len = GPE_BULK_BURST };

	form_groups();
	flood.from = any_other_node();
	run_flood(&flood, 20);
	flood.len = 0;
	run_flood(&flood, 200);

	expect(!overtaken_is_refused(flood.from, SIM_HOLD, 0),
	       "bulk data that was overtaken should be accepted");
	expect(overtaken_is_refused(flood.from, SIM_HOLD_COPY, 0),
	       "a copy should be refused");
	expect(overtaken_is_refused(flood.from, SIM_HOLD, 350),
	       "a number that was passed long ago should be refused");
}

/* A firewall passes only the bearers' ports at first, then all, and then not again. */
static void firewall(void)
{
	struct flood flood = { .len = 20000 };
	u32 round;

	form_groups();
	slow_down();
	flood.from = any_other_node();

	for (round = 0; round < 3; round++) {
		bool closed = round != 1;
		u64 n_read, from_bulk_port;

		S.one_port = closed ? all() : 0;
		run_flood(&flood, 1500);

		n_read = sock_of(receiver(), BULK)->n_read;
		from_bulk_port = S.from_bulk_port;
		run_flood(&flood, 500);
		expect(sock_of(receiver(), BULK)->n_read > n_read,
		       "bulk data should pass the firewall");
		expect(closed || S.from_bulk_port > from_bulk_port,
		       "bulk data should come from the bulk port");
	}
	S.node[receiver()].port.rate = 0;
}

/* A group without the coordinator goes on although its request gets no reply. */
static void lost_request(void)
{
	struct flood flood = { .len = GPE_BULK_BURST };
	u32 coordinator;

	sim_delays(SIM_MS / 10);
	S.rate = 0;
	form_quiet_cluster();
	coordinator = at_rank(0, 0);
	flood.from = at_rank(1, 0);
	join_group(all() & ~bit(coordinator), BULK, false);

	tap(flood.from, coordinator, GPE_PK_DATA, SIM_DROP);
	run_flood(&flood, 150);
	expect(sock_of(receiver(), BULK)->n_read,
	       "the sender should not wait for the coordinator");
	tap_end();
}

/* What piles up behind a receiver that does not reply is no bulk traffic. */
static void silent_receiver(void)
{
	struct flood flood = { .len = 1000 };
	u32 i;

	form_groups();
	gpe_shim_bulk_burst = 32768;
	flood.from = any_other_node();
	tap(receiver(), flood.from, GPE_PK_ACK, SIM_DROP);
	for (i = 0; i < 60; i++) {
		step(&flood);
		run_ms(5);
	}

	flood.len = 40000;
	step(&flood);
	run_ms(20);
	expect(!class_changes(flood.from), "a stalled group should keep its class");
	tap_end();
}

/* The flush passes the queue of the bulk class, and the group then turns bulk again. */
static void crash_in_bulk(void)
{
	struct flood flood = { .len = 20000 };
	u32 victim;
	u64 epoch;

	form_groups();
	slow_down();
	flood.from = at_rank(sim_rand(2), 0);
	victim = at_rank(1 - rank_of(flood.from), 0);
	run_flood(&flood, 1000);

	epoch = info_of(flood.from).epoch;
	crash(bit(victim));
	run_flood(&flood, 2500);
	expect(info_of(flood.from).epoch != epoch && one_view(all() & ~bit(victim)),
	       "the survivors should have a view");
	expect(class_changes(flood.from) == 2, "the group should be bulk again");

	S.node[at_rank(S.n_nodes - 2, flood.from)].port.rate = 0;
	start(bit(victim));
}

/* A round trip takes longer than a request for the bulk class would last by itself. */
static void distant(void)
{
	enum { RUN_MS = 10000, RTTS_PER_CHANGE = 2 };
	struct flood flood = { .len = 300000 };

	form_groups();
	sim_delays(150 * SIM_MS);
	run_ms(5000);

	gpe_shim_bulk_keep_ns = 30 * SIM_MS;
	flood.from = receiver();
	run_flood(&flood, RUN_MS);
	expect(class_changes(flood.from) * RTTS_PER_CHANGE * S.rtt_ns <=
		       RUN_MS * SIM_MS,
	       "the class should not change faster than it is flushed");
}

const struct sim_scenario sim_scenarios_bulk[] = {
	{ "bulk-beside", "a group sends small messages beside a bulk group", 2, 4,
	  beside_multicasts },
	{ "bulk-unicasts", "likewise with unicasts", 2, 3, beside_unicasts },
	{ "bulk-occasional", "a sender pauses between large messages", 2, 3,
	  occasional },
	{ "bulk-short-queue", "the queue of the bulk class overflows", 2, 3,
	  short_queue },
	{ "bulk-unicast-order", "a sender turns bulk while its receiver lags", 3, 3,
	  unicast_order },
	{ "bulk-unicast-loss", "a sender turns bulk after a lost unicast", 2, 3,
	  unicast_loss },
	{ "bulk-overtaken", "thousands of packets overtake bulk data", 2, 3,
	  overtaken },
	{ "bulk-firewall", "a firewall drops the bulk port at times", 2, 3,
	  firewall },
	{ "bulk-lost-request", "a request for the bulk class is lost", 3, 3,
	  lost_request },
	{ "bulk-silent-receiver", "small messages pile up without ACKs", 2, 3,
	  silent_receiver },
	{ "bulk-distant", "a bulk sender is far from the coordinator", 2, 3, distant },
	{ "bulk-crash", "a node crashes while a bulk queue stands", 3, 4,
	  crash_in_bulk },
	{ 0 }
};
