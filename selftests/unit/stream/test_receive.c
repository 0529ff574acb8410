// SPDX-License-Identifier: GPL-2.0
/* Runs of fragments in a GRO packet. */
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

static struct u_net *begin(void)
{
	struct u_net *net = u_cluster(2);

	s[0] = u_member(net, 0, "g");
	s[1] = u_member(net, 1, "g");
	u_run(net, 100 * U_MS);
	u_open_windows(net);
	packet = gpe_shim_buf_new(2 * LEN);
	seg = 0;
	n = 0;
	net->filter = collect;
	u_push(net, s[0], GPE_FIFO, LEN, 1);
	net->filter = NULL;
	assert_true(n > 8);
	packet->len = n * seg;
	net->taken = 0;
	return net;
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

static void gpe_region_rx_data__acks_large_message_at_once(void **state)
{
	struct u_net *net = u_cluster(2);
	struct gpe_region *rgn;
	u32 i;

	(void)state;
	s[0] = u_member(net, 0, "g");
	s[1] = u_member(net, 1, "g");
	for (i = 1; i <= 4; i++) {
		u_run(net, 100 * U_MS);
		u_push(net, s[0], GPE_FIFO, GPE_ACK_LARGE + i * 3000, i);
		while (!u_got(s[1], i))
			u_run(net, U_MS / 20);
		list_for_each_entry(
			rgn, &net->node[1].host.engine->ctx.regions.list, all)
			assert_int_equal(
				rgn->stream[0].unacked +
					rgn->stream[rgn->n - 1].unacked,
				0);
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
	assert_int_equal(items, frags);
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
		cmocka_unit_test(
			gpe_region_rx_data__acks_large_message_at_once),
		cmocka_unit_test(gpe_tx_run__forwarded_items_are_new),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
