// SPDX-License-Identifier: GPL-2.0
/* Channels of state transfers: credit, misuse, and a donor that ignores the rules. */
#include "lib/cluster.h"
#include "group/channel.h"

enum { DONOR, RECIPIENT };

/* The ends of one transfer from node DONOR to node RECIPIENT. */
static struct gpe_chan_id end[2];

static int chan_op(struct u_net *net, u32 side, u32 op, u32 len)
{
	struct gpe_event ev = { .type = GPE_EV_CHAN,
				.chan = { end[side], op, len } };
	struct gpe_shim_buf *buf = gpe_shim_buf_new(len);

	memset(buf->data, 0, len);
	ev.chan.ptr = op == GPE_CHAN_WRITE ? buf : NULL;
	u_event(net, side, &ev);
	gpe_buf_put(buf);
	if (op == GPE_CHAN_READ && ev.chan.ret > 0)
		gpe_rec_free(net->node[side].host.engine, ev.chan.ptr);
	return ev.chan.ret;
}

static int chan_poll(const struct u_net *net, u32 side)
{
	return gpe_chan_poll(net->node[side].host.engine, &end[side]);
}

/* Return a cluster of two nodes with a transfer that the donor has accepted. */
static struct u_net *transfer_begin(void)
{
	struct u_net *net = u_cluster(2);
	struct u_sock *s;
	u32 i;

	net->xfer_flags = GPE_XFER_DONATE;
	s = u_member(net, DONOR, "g");
	u_wait(net, u_recs(s, GPE_REC_XFER), 1000);
	s = u_member(net, RECIPIENT, "g");
	u_wait(net, u_recs(s, GPE_REC_XFER), 1000);
	for (i = 0; s->rec[i].type != GPE_REC_XFER; i++)
		;
	end[DONOR] = gpe_chan_id_of(&s->rec[i].xfer, true);
	end[RECIPIENT] = gpe_chan_id_of(&s->rec[i].xfer, false);
	assert_int_equal(chan_op(net, DONOR, GPE_CHAN_ACCEPT, 0), 0);
	return net;
}

static void grant_credit(struct u_net *net)
{
	assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_ACCEPT, 0), 0);
	u_wait(net, chan_poll(net, DONOR) > 0, 100);
}

/* A chunk of one byte costs a block, so small writes cannot pin more memory. */
static void gpe_chan_event__credit_counts_blocks(void **state)
{
	struct u_net *net = transfer_begin();
	u32 i;

	(void)state;
	assert_int_equal(chan_op(net, DONOR, GPE_CHAN_WRITE, 1), -EAGAIN);
	grant_credit(net);
	for (i = 0; i < GPE_CHAN_BLOCKS; i++)
		assert_int_equal(chan_op(net, DONOR, GPE_CHAN_WRITE, 1), 1);
	u_run(net, 100 * U_MS);
	assert_int_equal(chan_op(net, DONOR, GPE_CHAN_WRITE, 1), -EAGAIN);
	for (i = 0; i < GPE_CHAN_BLOCKS; i++)
		assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_READ, 0), 1);
	assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_READ, 0), -EAGAIN);
	u_wait(net, chan_poll(net, DONOR) == GPE_CHUNK_MAX, 100);
	assert_int_equal(chan_op(net, DONOR, GPE_CHAN_END, 0), 0);
	u_wait(net, chan_poll(net, RECIPIENT) > 0, 100);
	assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_READ, 0), 0);
	u_free(net);
}

/* Write blocks until that fails, and return their number. */
static u32 write_blocks(struct u_net *net)
{
	u32 n = 0;

	while (chan_op(net, DONOR, GPE_CHAN_WRITE, GPE_CHAN_BLOCK) > 0)
		n++;
	return n;
}

/* The recipient's window is no reason for the donor to hold more memory. */
static void gpe_chan_event__window_gives_credit(void **state)
{
	struct u_net *net = transfer_begin();
	u32 window = 4 * GPE_CHAN_BLOCKS, written, i;

	(void)state;
	grant_credit(net);
	assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_WINDOW, window),
			 window);
	u_run(net, 10 * U_MS);
	written = write_blocks(net);
	assert_in_range(written, GPE_CHAN_BLOCKS,
			GPE_CHAN_BLOCKS + GPE_CWND_INIT);

	for (i = 0; i < 10; i++) {
		u_run(net, 100 * U_MS);
		written += write_blocks(net);
	}
	assert_int_equal(written, window);

	assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_WINDOW, window - 1),
			 -EINVAL);
	assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_WINDOW,
				 GPE_CHAN_BLOCKS_MAX + 1),
			 -EINVAL);
	u_free(net);
}

/* Otherwise a peer that acknowledges slowly could collect any number of them. */
static void gpe_chan_event__unsent_chunks_join_the_backlog(void **state)
{
	struct u_net *net = transfer_begin();
	struct gpe_ctx *ctx = &net->node[DONOR].host.engine->ctx;
	u64 before;
	u32 i;

	(void)state;
	grant_credit(net);
	for (i = 0; i < 8; i++)
		assert_int_equal(chan_op(net, DONOR, GPE_CHAN_WRITE,
					 GPE_CHUNK_MAX),
				 GPE_CHUNK_MAX);
	before = ctx->backlog;
	assert_int_equal(chan_op(net, DONOR, GPE_CHAN_END, 0), 0);
	assert_true(ctx->backlog >= before + 4 * GPE_CHUNK_MAX);
	u_wait(net, ctx->backlog < GPE_CHUNK_MAX, 1000);
	u_free(net);
}

static void gpe_chan_event__invalid_operations(void **state)
{
	struct u_net *net = transfer_begin();

	(void)state;
	grant_credit(net);
	assert_int_equal(chan_op(net, DONOR, GPE_CHAN_ACCEPT, 0), -EINVAL);
	assert_int_equal(chan_op(net, DONOR, GPE_CHAN_READ, 0), -EINVAL);
	assert_int_equal(chan_op(net, DONOR, GPE_CHAN_WRITE, 0), -EINVAL);
	assert_int_equal(chan_op(net, DONOR, GPE_CHAN_WRITE, GPE_CHUNK_MAX + 1),
			 -EINVAL);
	assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_WRITE, 1), -EINVAL);
	assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_END, 0), -EINVAL);
	assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_CLOSE, 0), 0);
	assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_READ, 0),
			 -ECONNRESET);
	u_wait(net, chan_poll(net, DONOR) == -ECONNRESET, 100);
	u_free(net);
}

/* Append a chunk from @port to the donor's stream, regardless of credit. */
static void send_chunk(struct u_net *net, u32 port)
{
	struct gpe_ctx *ctx = &net->node[DONOR].host.engine->ctx;
	struct gpe_msg *msg = gpe_msg_new(ctx, GPE_IT_CHUNK);
	struct gpe_shim_buf *buf = gpe_shim_buf_new(1);

	buf->data[0] = 0;
	msg->buf = buf;
	msg->len = 1;
	msg->vid = end[DONOR].vid;
	msg->sender.port = port;
	msg->dst_port = end[DONOR].peer.port;
	gpe_region_append(ctx, gpe_region_pair(ctx, !ctx->ep.self), msg);
	u_event(net, DONOR, &(struct gpe_event){ .type = GPE_EV_TICK });
	u_run(net, 100 * U_MS);
}

static void gpe_chan_rx__chunk_of_another_member_is_ignored(void **state)
{
	struct u_net *net = transfer_begin();

	(void)state;
	grant_credit(net);
	send_chunk(net, end[DONOR].port + 1);
	assert_int_equal(chan_poll(net, RECIPIENT), 0);
	send_chunk(net, end[DONOR].port);
	assert_int_equal(chan_op(net, RECIPIENT, GPE_CHAN_READ, 0), 1);
	u_free(net);
}

static void gpe_chan_rx__chunk_without_credit_aborts(void **state)
{
	struct u_net *net = transfer_begin();

	(void)state;
	send_chunk(net, end[DONOR].port);
	assert_int_equal(chan_poll(net, RECIPIENT), -ECONNRESET);
	assert_int_equal(chan_poll(net, DONOR), -ECONNRESET);
	u_free(net);
}

/* Nothing is sent between steps, as if the peer had stopped acknowledging. */
static void gpe_chans_open__waits_for_dead_ends(void **state)
{
	struct u_net *net = transfer_begin();
	struct gpe_ctx *ctx = &net->node[DONOR].host.engine->ctx;
	struct gpe_xfer_rec rec = { .kind = GPE_XFER_FROM_DONOR,
				    .vid = end[DONOR].vid,
				    .recipient = end[DONOR].peer,
				    .donor = end[RECIPIENT].peer };
	struct list_head recs;
	u32 i;

	(void)state;
	INIT_LIST_HEAD(&recs);
	list_add(&rec.rec.link, &recs);
	for (i = 0; i < GPE_CHANS_DEAD_MAX; i++) {
		rec.donor.port++;
		assert_int_equal(gpe_chans_open(ctx, &recs), 0);
		gpe_chans_leave(ctx, rec.donor.port);
	}
	rec.donor.port++;
	assert_int_equal(gpe_chans_open(ctx, &recs), -ENOMEM);
	u_wait(net, !ctx->chans.n_dead, 1000);
	assert_int_equal(gpe_chans_open(ctx, &recs), 0);
	/* An end that is created during a suspicion is aborted too. */
	for (i = 0; i < 2; i++) {
		struct gpe_chan_id id = gpe_chan_id_of(&rec, true);

		assert_int_equal(gpe_chan_avail(ctx, &id), 0);
		gpe_chans_check(ctx, gpe_set_of(!ctx->ep.self));
		assert_int_equal(gpe_chan_avail(ctx, &id), -ECONNRESET);
		rec.donor.port++;
		assert_int_equal(gpe_chans_open(ctx, &recs), 0);
	}
	u_free(net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_chan_event__credit_counts_blocks),
		cmocka_unit_test(gpe_chan_event__window_gives_credit),
		cmocka_unit_test(
			gpe_chan_event__unsent_chunks_join_the_backlog),
		cmocka_unit_test(gpe_chan_event__invalid_operations),
		cmocka_unit_test(
			gpe_chan_rx__chunk_of_another_member_is_ignored),
		cmocka_unit_test(gpe_chan_rx__chunk_without_credit_aborts),
		cmocka_unit_test(gpe_chans_open__waits_for_dead_ends),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
