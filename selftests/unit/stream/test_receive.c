// SPDX-License-Identifier: GPL-2.0
/* Runs of fragments and of messages in a GRO packet, and their ACKs. */
#include "lib/packets.h"

#define LEN 20000

static struct u_sock *s[2];
/* The datagrams of one message, back to back; their length and number. */
static struct gpe_shim_buf *packet;
static u32 seg, n;

/* Collect the first transmission, and drop all DATA. */
static void collect(struct u_net *net, u32 from, u32 to,
		    const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)net;
	(void)to;
	if (from || host_packet_type(buf) != GPE_PK_DATA)
		return;
	fate->copies = 0;
	seg = seg ?: buf->len;
	assert_int_equal(buf->len, seg);
	memcpy(packet->data + n++ * seg, buf->data, seg);
}

/* Like collect(), but drop a shorter datagram at the end. */
static void collect_full(struct u_net *net, u32 from, u32 to,
			 const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	if (buf->len < seg)
		fate->copies = 0;
	else
		collect(net, from, to, buf, fate);
}

/* Return a cluster whose first node sends its DATA into @packet. */
static struct u_net *begin_collecting(void)
{
	struct u_net *net = u_cluster(2);

	s[0] = u_member(net, 0, "g");
	s[1] = u_member(net, 1, "g");
	u_run(net, 100 * U_MS);
	u_open_windows(net);
	packet = gpe_shim_buf_new(2 * U16_MAX);
	seg = 0;
	n = 0;
	net->filter = collect;
	return net;
}

static struct u_net *collected(struct u_net *net)
{
	net->filter = NULL;
	assert_true(n > 8);
	packet->len = n * seg;
	net->taken = 0;
	return net;
}

static struct u_net *begin_with(u8 level, u32 len, u32 count)
{
	struct u_net *net = begin_collecting();
	u32 tag;

	for (tag = 1; tag <= count; tag++)
		u_push(net, s[0], level, len, tag);
	u_run(net, GPE_CORK_NS);
	return collected(net);
}

static struct u_net *begin(void)
{
	return begin_with(GPE_FIFO, LEN, 1);
}

/* The cluster checks the content of the message on delivery. */
static void end(struct u_net *net)
{
	u_wait(net, u_got(s[1], 1), 1000);
	gpe_buf_put(packet);
	u_check(net);
	u_free(net);
}

static void gpe_rx_run__delivers_in_one_step(void **state)
{
	struct u_net *net = begin();
	u64 packets = u_count(net, 1, GPE_CNT_RX_PACKETS);

	(void)state;
	u_gro(net, 1, 0, packet, seg);
	assert_int_equal(net->taken, n - 1);
	assert_int_equal(u_count(net, 1, GPE_CNT_RX_PACKETS), packets + n);
	assert_int_equal(u_msgs(s[1]), 1);
	end(net);
}

static void gpe_rx_run__enters_the_replay_window(void **state)
{
	struct u_net *net = begin();

	(void)state;
	u_gro(net, 1, 0, packet, seg);
	u_gro(net, 1, 0, packet, seg);
	assert_int_equal(u_count(net, 1, GPE_CNT_DROP_REPLAY), n);
	end(net);
}

/* Behind a late datagram, one that was accepted before is still a replay. */
static void gpe_rx_run__needs_the_newest_number(void **state)
{
	struct u_net *net = begin();

	(void)state;
	/* This uses up the number, but stores no fragment. */
	gpe_shim_fail_copy = true;
	u_replay(net, 1, 0, packet->data + 3 * seg, seg);
	gpe_shim_fail_copy = false;
	u_gro(net, 1, 0, packet, seg);
	assert_int_equal(net->taken, 0);
	assert_int_equal(u_count(net, 1, GPE_CNT_DROP_REPLAY), 1);
	end(net);
}

static void gpe_rx_run__ends_at_any_other_header(void **state)
{
	u32 len = GPE_WIRE_HDR + GPE_LEN(stream) + GPE_LEN(cont), i;

	(void)state;
	for (i = 0; i < len; i++) {
		struct u_net *net = begin();
		struct gpe_event ev = host_packet_event(0, packet);

		packet->data[3 * seg + i] ^= 1;
		ev.packet.len = seg;
		ev.packet.following = n - 1;
		ev.packet.more = true;
		ev.packet.ends = true;
		u_event(net, 1, &ev);
		assert_int_equal(ev.packet.taken, 2);
		assert_true(ev.packet.more);
		end(net);
	}
}

/* An open epoch takes no repair, and so none behind it. */
static void gpe_rx_run__skips_repairs(void **state)
{
	struct u_net *net = begin();
	u64 items;
	u32 i;

	(void)state;
	u_replay(net, 1, 0, packet->data, seg);
	items = u_count(net, 1, GPE_CNT_RX_ITEMS);
	/* Make the first datagram a newer duplicate. */
	for (i = 0; i < n; i++) {
		struct gpe_w_head *head = (void *)(packet->data + i * seg);
		struct gpe_w_stream *body = (void *)(head + 1);

		head->clear.number =
			cpu_to_be64(be64_to_cpu(head->clear.number) + 1);
		body->flags |= 2; /* repair */
	}
	net->node[1].host.engine->ctx.state = GPE_ST_WEDGED;
	u_gro(net, 1, 0, packet, seg);
	net->node[1].host.engine->ctx.state = GPE_ST_NORMAL;
	assert_int_equal(u_count(net, 1, GPE_CNT_DROP_WEDGED), n);
	assert_int_equal(u_count(net, 1, GPE_CNT_RX_ITEMS), items);
	end(net);
}

/* A datagram has the end of one message and the start of the next, and a run follows. */
static void gpe_rx_run__follows_a_packed_datagram(void **state)
{
	struct u_net *net = begin_collecting();
	u32 tag;

	(void)state;
	net->filter = NULL;
	u_push(net, s[0], GPE_FIFO, 8, 1);
	u_run(net, 100 * U_MS);

	net->filter = collect_full;
	for (tag = 2; tag <= 4; tag++)
		assert_int_equal(u_send_more(net, s[0], GPE_FIFO, LEN + tag, tag), 0);
	u_run(net, GPE_CORK_NS);
	collected(net);

	/* Only the first datagram of each message is decoded. */
	u_gro(net, 1, 0, packet, seg);
	assert_int_equal(net->taken, n - 3);
	assert_int_equal(u_msgs(s[1]), 3);
	u_wait(net, u_got(s[1], 4), 1000);
	end(net);
}

enum { MSGS = GPE_ITEMS_MAX + 6, MSG_LEN = 1000 };

static void gpe_wire_decode_run__takes_equal_messages(void **state)
{
	u32 level, i;

	(void)state;
	for (level = GPE_FIFO; level <= GPE_SAFE; level++) {
		struct u_net *net = begin_with(level, MSG_LEN, MSGS);

		u_gro(net, 1, 0, packet, seg);
		/* Two begin a run. One has no predecessor, or order record. */
		assert_int_equal(net->taken, MSGS - 3 - (level == GPE_TOTAL));
		u_wait(net, u_msgs(s[0]) == MSGS && u_msgs(s[1]) == MSGS, 1);
		for (i = 0; i < MSGS; i++) {
			assert_int_equal(u_msg(s[1], i)->tag, i + 1);
			assert_int_equal(u_msg(s[1], i)->lamport,
					 u_msg(s[0], i)->lamport);
		}
		u_gro(net, 1, 0, packet, seg);
		assert_int_equal(u_count(net, 1, GPE_CNT_DROP_REPLAY), MSGS);
		end(net);
	}
}

/* The items of a run must be those that the decoder gets from each datagram. */
static void gpe_wire_decode_run__equals_decoding(void **state)
{
	struct u_net *net = begin_with(GPE_TOTAL, MSG_LEN, MSGS);
	struct gpe_ctx *ctx = &net->node[1].host.engine->ctx;
	struct gpe_event ev = host_packet_event(0, packet);
	static struct gpe_pkt run, one;
	struct gpe_msg prev = {};
	u32 i;

	(void)state;
	host_offer_run(&ev.packet, seg, seg);
	assert_int_equal(gpe_wire_decode(ctx, &ev.packet, &one), 0);
	prev.grp_id = one.data.item[0].grp_id;
	prev.lamport = one.data.item[0].lamport;
	prev.dep_rec = one.data.item[0].rec;
	host_offer_run(&ev.packet, 2 * seg, seg);
	/* A run ends before any changed byte of a header, but not of a payload. */
	for (i = 0; i <= seg - MSG_LEN; i++) {
		packet->data[5 * seg + i] ^= 1;
		assert_int_equal(gpe_wire_decode(ctx, &ev.packet, &run), 0);
		assert_int_equal(gpe_wire_decode_run(&run.data, &ev.packet,
						     &prev),
				 i < seg - MSG_LEN ? 2 : GPE_ITEMS_MAX - 1);
		packet->data[5 * seg + i] ^= 1;
	}
	for (i = 0; i < run.data.n; i++) {
		host_offer_run(&ev.packet, (2 + i) * seg, seg);
		assert_int_equal(gpe_wire_decode(ctx, &ev.packet, &one), 0);
		assert_memory_equal(&run.data.item[i], &one.data.item[0],
				    sizeof(one.data.item[0]));
	}
	end(net);
}

static u32 acks;

static void count_acks(struct u_net *net, u32 from, u32 to,
		       const struct gpe_shim_buf *buf, struct u_fate *fate)
{
	(void)net;
	(void)to;
	(void)fate;
	acks += from && host_packet_type(buf) == GPE_PK_ACK;
}

/* Pass @count datagrams of @packet from number @first on to node 1, as one packet. */
static void part(struct u_net *net, u32 first, u32 count)
{
	struct gpe_shim_buf *buf = gpe_shim_buf_new(count * seg);

	memcpy(buf->data, packet->data + first * seg, buf->len);
	net->filter = count_acks;
	acks = 0;
	u_gro(net, 1, 0, buf, seg);
	gpe_buf_put(buf);
}

static void gpe_ack_held__until_the_next_packet(void **state)
{
	struct u_net *net = begin_with(GPE_SAFE, 3 * LEN, 1);

	(void)state;
	part(net, 0, n - 1);
	assert_int_equal(acks, 0);
	part(net, n - 1, 1);
	assert_int_equal(acks, 1);
	end(net);
}

static void gpe_ack_held__until_the_timer(void **state)
{
	struct u_net *net = begin_with(GPE_FIFO, 3 * LEN, 1);

	(void)state;
	part(net, 0, n - 1);
	assert_int_equal(acks, 0);
	u_run(net, GPE_ACK_DELAY_NS);
	assert_int_equal(acks, 1);
	end(net);
}

static void gpe_ack_held__not_for_short_packets(void **state)
{
	struct u_net *net = begin_with(GPE_FIFO, 3 * LEN, 1);

	(void)state;
	part(net, 0, GPE_ACK_EVERY / 2);
	part(net, GPE_ACK_EVERY / 2, GPE_ACK_EVERY / 2);
	assert_int_equal(acks, 1);
	end(net);
}

static void gpe_ack_held__not_at_the_end_of_the_window(void **state)
{
	struct u_net *net = begin_with(GPE_FIFO, 6 * LEN, 1);

	(void)state;
	assert_true(n * seg < 6 * LEN);
	part(net, 0, n);
	assert_int_equal(acks, 1);
	end(net);
}

/* The second ACK, which confirms the commit point, is delayed. */
static void gpe_region_rx_status__delays_the_ack(void **state)
{
	struct u_net *net = begin_with(GPE_SAFE, LEN, 1);

	(void)state;
	part(net, 0, n);
	while (!u_got(s[1], 1))
		u_run(net, U_MS / 20);
	assert_int_equal(acks, 1);
	u_run(net, 100 * U_MS);
	assert_int_equal(acks, 2);
	end(net);
}

static void gpe_tx_check_sndbuf__requests_an_ack(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_region *rgn;
	u32 i;

	(void)state;
	s[0] = u_member(net, 0, "g");
	s[1] = u_member(net, 1, "g");
	for (i = 1; i <= 4; i++) {
		u_run(net, 100 * U_MS);
		u_push(net, s[0], GPE_FIFO, U_SNDBUF / 2 + i * 3000, i);
		while (!u_got(s[1], i))
			u_run(net, U_MS / 20);

		u_run(net, GPE_ACK_DELAY_NS / 4);
		list_for_each_entry(rgn, &net->node[0].host.engine->ctx.regions.list, all)
			assert_int_equal(rgn->inflight_bytes, 0);
	}
	u_check(net);
	u_free(net);
}

/* What a parent forwards in a run is no retransmission. */
static void gpe_tx_run__forwarded_items_are_new(void **state)
{
	enum { NODES = 5 };
	u64 items = 0, frags;
	struct u_sock *m[NODES];
	struct u_net *net;
	u32 i;

	(void)state;
	gpe_shim_fanout = 2;
	net = u_cluster(NODES);
	for (i = 0; i < NODES; i++)
		m[i] = u_member(net, i, "g");
	u_run(net, 3000 * U_MS);
	u_open_windows(net);
	for (i = 1; i < NODES; i++)
		items -= u_count(net, i, GPE_CNT_TX_ITEMS);
	frags = u_count(net, 0, GPE_CNT_TX_ITEMS);
	u_push(net, m[0], GPE_FIFO, LEN, 1);
	for (i = 0; i < NODES; i++)
		u_wait(net, u_got(m[i], 1), 1000);
	frags = u_count(net, 0, GPE_CNT_TX_ITEMS) - frags;
	for (i = 1; i < NODES; i++) {
		items += u_count(net, i, GPE_CNT_TX_ITEMS);
		assert_int_equal(u_count(net, i, GPE_CNT_TX_RETRANSMITS), 0);
	}
	assert_true(frags > 8);
	/* Nodes 1 and 2 have one child each. */
	assert_int_equal(items, 2 * frags);
	u_check(net);
	u_free(net);
	gpe_shim_fanout = GPE_FANOUT_DEFAULT;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_rx_run__delivers_in_one_step),
		cmocka_unit_test(gpe_rx_run__enters_the_replay_window),
		cmocka_unit_test(gpe_rx_run__needs_the_newest_number),
		cmocka_unit_test(gpe_rx_run__ends_at_any_other_header),
		cmocka_unit_test(gpe_rx_run__skips_repairs),
		cmocka_unit_test(gpe_rx_run__follows_a_packed_datagram),
		cmocka_unit_test(gpe_wire_decode_run__takes_equal_messages),
		cmocka_unit_test(gpe_wire_decode_run__equals_decoding),
		cmocka_unit_test(gpe_ack_held__until_the_next_packet),
		cmocka_unit_test(gpe_ack_held__until_the_timer),
		cmocka_unit_test(gpe_ack_held__not_for_short_packets),
		cmocka_unit_test(gpe_ack_held__not_at_the_end_of_the_window),
		cmocka_unit_test(gpe_region_rx_status__delays_the_ack),
		cmocka_unit_test(gpe_tx_check_sndbuf__requests_an_ack),
		cmocka_unit_test(gpe_tx_run__forwarded_items_are_new),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
