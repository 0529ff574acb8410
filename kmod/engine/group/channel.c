// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Channels: the bytes of a state transfer travel as chunks in the stream from
 * the donor's node to the recipient's. The log entry of the transfer creates an
 * end of the channel on each of the two nodes, which may be the same. See
 * "Rules of channels" in kmod/docs/protocol.rst.
 *
 *	donor                                   recipient
 *	        <--------- CREDIT ------------  accept, and after reading
 *	write   ---------- chunks ----------->  read
 *	end     ---------- END -------------->  read returns 0
 *	close   ---------- ABORT ------------>  (in place of END)
 *	        <--------- CANCEL ------------  close before END
 *
 * Credit counts blocks, so that a chunk can be split without changing its cost.
 */
#include "group/channel.h"
#include "base/msg.h"
#include "wire/item.h"
#include "stream/region.h"
#include "stream/secure.h"
#include "stream/send.h"
#include "group/dispatch.h"

/*
 * One end of a channel. It counts towards the backlog. So do the unsent chunks of
 * a donor that has ended; until then the caller accounts for them.
 */
struct gpe_chan {
	struct rb_node rb; /* in gpe_chan_table.tree */
	struct gpe_chan_id id;
	struct list_head
		send_link; /* on gpe_chan_table.send while an item is due */
	struct list_head wake_link; /* on gpe_chan_table.wake */
	struct list_head
		chunks; /* not yet sent, or not yet read; by gpe_rec.link */
	void *cookie; /* see gpe_ev_chan.ptr; NULL unless the caller holds the end */
	u32 credit; /* blocks that the donor may still add */
	u32 freed; /* recipient: blocks for the next CREDIT */
	bool accepted;
	bool ended; /* no chunk follows those in @chunks */
	bool dead; /* freed once it is on no list */
	bool notify; /* @dead, and ABORT or CANCEL is yet to be sent */
	bool secure; /* of a secure group, which the channel may outlive */
};

#define gpe_chan_of(node) rb_entry_safe(node, struct gpe_chan, rb)
#define gpe_blocks(len) DIV_ROUND_UP(len, GPE_CHAN_BLOCK)

static int gpe_chan_cmp(const void *id, const struct rb_node *at)
{
	return memcmp(id, &rb_entry(at, struct gpe_chan, rb)->id,
		      sizeof(struct gpe_chan_id));
}

static bool gpe_chan_less(struct rb_node *a, const struct rb_node *b)
{
	return gpe_chan_cmp(&rb_entry(a, struct gpe_chan, rb)->id, b) < 0;
}

/* The port comes first in an id, so the ends of a member are adjacent. */
static int gpe_chan_cmp_port(const void *port, const struct rb_node *at)
{
	return memcmp(port, &rb_entry(at, struct gpe_chan, rb)->id,
		      sizeof(u32));
}

/* Return the end @id, or NULL if it is closed or aborted. */
static struct gpe_chan *gpe_chan_find(const struct gpe_ctx *ctx,
				      const struct gpe_chan_id *id)
{
	struct gpe_chan *chan =
		gpe_chan_of(rb_find(id, &ctx->chans.tree, gpe_chan_cmp));

	return chan && !chan->dead ? chan : NULL;
}

static struct gpe_msg *gpe_chan_first(const struct gpe_chan *chan)
{
	return list_empty(&chan->chunks) ?
		       NULL :
		       list_first_entry(&chan->chunks, struct gpe_msg,
					rec.link);
}

static bool gpe_chan_item_due(const struct gpe_chan *chan)
{
	if (chan->dead)
		return chan->notify;
	if (chan->id.donor)
		return chan->ended || gpe_chan_first(chan);
	return !chan->ended && chan->freed >= GPE_CHAN_BLOCKS / 2;
}

/* Queue @chan for sending if an item is due. Free it if nothing is left to do. */
static void gpe_chan_update(struct gpe_ctx *ctx, struct gpe_chan *chan)
{
	int rank = gpe_addr_rank(ctx, &chan->id.peer);

	if (rank >= 0 && gpe_chan_item_due(chan)) {
		if (list_empty(&chan->send_link))
			list_add_tail(&chan->send_link, &ctx->chans.send[rank]);
		gpe_set_add(&ctx->chans.ranks, rank);
		return;
	}
	list_del_init(&chan->send_link);
	if (!chan->dead || !list_empty(&chan->wake_link))
		return;
	rb_erase(&chan->rb, &ctx->chans.tree);
	ctx->chans.n_dead--;
	gpe_secure_put(ctx, chan->secure);
	ctx->backlog -= sizeof(*chan);
	gpe_free(chan);
}

static void gpe_chan_wake(struct gpe_ctx *ctx, struct gpe_chan *chan)
{
	if (chan->cookie && list_empty(&chan->wake_link))
		list_add_tail(&chan->wake_link, &ctx->chans.wake);
}

/* The caller gives up @chan, and gets no further wake-up. */
static void gpe_chan_detach(struct gpe_chan *chan)
{
	chan->cookie = NULL;
	list_del_init(&chan->wake_link);
}

/* Discard the chunks of @chan, and abort the peer's end if @notify. Update it next. */
static void gpe_chan_kill(struct gpe_ctx *ctx, struct gpe_chan *chan,
			  bool notify)
{
	struct gpe_msg *msg;

	while ((msg = gpe_chan_first(chan))) {
		list_del(&msg->rec.link);
		gpe_work_add(ctx, gpe_blocks(msg->len));
		gpe_msg_put(ctx, msg);
	}
	ctx->chans.n_dead += !chan->dead;
	chan->dead = true;
	chan->notify = notify;
	gpe_chan_wake(ctx, chan);
}

void gpe_chans_init(struct gpe_ctx *ctx)
{
	u32 rank;

	INIT_LIST_HEAD(&ctx->chans.wake);
	for (rank = 0; rank < GPE_NODES_MAX; rank++)
		INIT_LIST_HEAD(&ctx->chans.send[rank]);
}

/* Create the @donor or recipient end of @rec if it is local; false: retry later. */
static bool gpe_chan_new(struct gpe_ctx *ctx, const struct gpe_xfer_rec *rec,
			 bool donor, bool secure)
{
	const struct gpe_addr *self = donor ? &rec->donor : &rec->recipient;
	struct gpe_chan_id id = gpe_chan_id_of(rec, donor);
	struct gpe_chan *chan;

	if (self->node != ctx->cfg.id || self->inc != ctx->inc ||
	    rb_find(&id, &ctx->chans.tree, gpe_chan_cmp))
		return true;
	/* Wait for the dead ends to drain. The last entries of an epoch cannot. */
	if (ctx->chans.n_dead >= GPE_CHANS_DEAD_MAX && !ctx->draining)
		return false;
	chan = gpe_alloc(sizeof(*chan));
	if (!chan)
		return false;
	chan->id = id;
	chan->secure = secure;
	gpe_secure_get(ctx, secure);
	INIT_LIST_HEAD(&chan->send_link);
	INIT_LIST_HEAD(&chan->wake_link);
	INIT_LIST_HEAD(&chan->chunks);
	rb_add(&chan->rb, &ctx->chans.tree, gpe_chan_less);
	ctx->backlog += sizeof(*chan);
	return true;
}

int gpe_chans_open(struct gpe_ctx *ctx, const struct list_head *recs,
		   bool secure)
{
	const struct gpe_xfer_rec *rec;

	if (!list_empty(recs))
		ctx->chans.checked = GPE_SET_NONE;
	list_for_each_entry(rec, recs, rec.link)
		if (rec->kind == GPE_XFER_FROM_DONOR &&
		    !(gpe_chan_new(ctx, rec, true, secure) &&
		      gpe_chan_new(ctx, rec, false, secure)))
			return -ENOMEM;
	return 0;
}

/* ---- aborting ---- */

void gpe_chans_decline(struct gpe_ctx *ctx, u32 port, const struct gpe_vid *vid)
{
	struct gpe_chan *chan,
		*next = gpe_chan_of(rb_find_first(&port, &ctx->chans.tree,
						  gpe_chan_cmp_port));

	while ((chan = next) && chan->id.port == port) {
		next = gpe_chan_of(rb_next(&chan->rb));
		if (vid ? !chan->accepted &&
				    gpe_vid_cmp(&chan->id.vid, vid) <= 0 :
			  !chan->accepted || !chan->id.donor)
			gpe_chan_kill(ctx, chan, true);
		gpe_chan_update(ctx, chan);
	}
}

void gpe_chans_check(struct gpe_ctx *ctx, struct gpe_set suspects)
{
	struct gpe_chan *chan, *next = gpe_chan_of(rb_first(&ctx->chans.tree));

	/* A suspicion can last, so do not walk all ends at every timer tick. */
	if (!gpe_set_empty(suspects) &&
	    gpe_set_subset(suspects, ctx->chans.checked))
		return;
	ctx->chans.checked = suspects;
	while ((chan = next)) {
		int rank = gpe_addr_rank(ctx, &chan->id.peer);

		next = gpe_chan_of(rb_next(&chan->rb));
		/* The rank may have changed. */
		list_del_init(&chan->send_link);
		/* An entry that ran out of memory would create the end again. */
		if ((rank < 0 || gpe_set_has(suspects, rank)) && !chan->dead &&
		    (chan->id.donor || !chan->ended) &&
		    !gpe_ahead_of_log(ctx, &chan->id.vid))
			gpe_chan_kill(ctx, chan, true);
		gpe_chan_update(ctx, chan);
	}
}

void gpe_chans_drop(struct gpe_ctx *ctx, bool free)
{
	struct gpe_chan *chan, *next = gpe_chan_of(rb_first(&ctx->chans.tree));

	while ((chan = next)) {
		next = gpe_chan_of(rb_next(&chan->rb));
		if (free)
			gpe_chan_detach(chan);
		gpe_chan_kill(ctx, chan, false);
		gpe_chan_update(ctx, chan);
	}
}

/* ---- the caller's operations ---- */

int gpe_chan_avail(const struct gpe_ctx *ctx, const struct gpe_chan_id *id)
{
	const struct gpe_chan *chan = gpe_chan_find(ctx, id);

	if (!chan)
		return -ECONNRESET;
	return id->donor ? min_t(u32, chan->credit * GPE_CHAN_BLOCK,
				 GPE_CHUNK_MAX) :
			   chan->ended || gpe_chan_first(chan);
}

static struct gpe_msg *gpe_chunk_new(struct gpe_ctx *ctx, void *buf, u32 off,
				     u32 len)
{
	struct gpe_msg *msg = gpe_msg_new(ctx, GPE_IT_CHUNK);

	if (!msg)
		return NULL;
	gpe_buf_get(buf);
	msg->buf = buf;
	msg->off = off;
	msg->len = len;
	return msg;
}

static int gpe_chan_write(struct gpe_ctx *ctx, struct gpe_chan *chan,
			  const struct gpe_ev_chan *ev)
{
	struct gpe_msg *msg;

	if (chan->ended || !ev->len || ev->len > GPE_CHUNK_MAX)
		return -EINVAL;
	if (gpe_blocks(ev->len) > chan->credit)
		return -EAGAIN;
	msg = gpe_chunk_new(ctx, ev->ptr, 0, ev->len);
	if (!msg)
		return -ENOMEM;
	chan->credit -= gpe_blocks(ev->len);
	list_add_tail(&msg->rec.link, &chan->chunks);
	return ev->len;
}

static void gpe_chan_end(struct gpe_ctx *ctx, struct gpe_chan *chan)
{
	struct gpe_msg *msg;

	if (!chan->ended)
		list_for_each_entry(msg, &chan->chunks, rec.link)
			gpe_msg_charge(ctx, msg);
	chan->ended = true;
}

static int gpe_chan_read(struct gpe_chan *chan, struct gpe_ev_chan *ev)
{
	struct gpe_msg *msg = gpe_chan_first(chan);

	if (!msg)
		return chan->ended ? 0 : -EAGAIN;
	list_del(&msg->rec.link);
	chan->freed += gpe_blocks(msg->len);
	ev->ptr = &msg->rec;
	return msg->len;
}

static int gpe_chan_op(struct gpe_ctx *ctx, struct gpe_chan *chan,
		       struct gpe_ev_chan *ev)
{
	if (ev->op == GPE_CHAN_WRITE && chan->id.donor)
		return gpe_chan_write(ctx, chan, ev);
	if (ev->op == GPE_CHAN_READ && !chan->id.donor)
		return gpe_chan_read(chan, ev);
	if (ev->op == GPE_CHAN_ACCEPT && !chan->accepted) {
		chan->accepted = true;
		chan->cookie = ev->ptr;
		chan->freed = GPE_CHAN_BLOCKS;
	} else if (ev->op == GPE_CHAN_END && chan->id.donor) {
		gpe_chan_end(ctx, chan);
	} else if (ev->op == GPE_CHAN_CLOSE) {
		gpe_chan_kill(ctx, chan, chan->id.donor || !chan->ended);
	} else {
		return -EINVAL;
	}
	return 0;
}

void gpe_chan_event(struct gpe_ctx *ctx, struct gpe_ev_chan *ev)
{
	struct gpe_chan *chan =
		gpe_chan_of(rb_find(&ev->id, &ctx->chans.tree, gpe_chan_cmp));

	ev->ret = chan && !chan->dead ? 0 : -ECONNRESET;
	if (ev->op == GPE_CHAN_DECLINE) {
		gpe_chans_decline(ctx, ev->id.port, &ev->id.vid);
		return;
	}
	if (!chan)
		return;
	if (ev->op == GPE_CHAN_END || ev->op == GPE_CHAN_CLOSE)
		gpe_chan_detach(chan);
	if (!chan->dead)
		ev->ret = gpe_chan_op(ctx, chan, ev);
	gpe_chan_update(ctx, chan);
}

/* ---- items ---- */

bool gpe_chan_rx(struct gpe_ctx *ctx, struct gpe_region *rgn,
		 struct gpe_msg *msg)
{
	const struct gpe_epoch_node *from = &ctx->ep.nodes[msg->rank];
	const struct gpe_w_chan *w = (const void *)msg->inl;
	u8 op = msg->type == GPE_IT_CHAN ? w->op : 0;
	struct gpe_chan_id id = {
		.port = op ? be32_to_cpu(w->dst_port) : msg->dst_port,
		.donor = op == GPE_W_CHAN_CREDIT || op == GPE_W_CHAN_CANCEL,
		.vid = op ? gpe_vid_from_wire(w->vid) : msg->vid,
		.peer = { from->inc, from->id,
			  op ? be32_to_cpu(w->port) : msg->sender.port },
	};
	struct gpe_chan *chan;

	if (msg->rank == ctx->ep.self && rgn->n > 1)
		return true;
	if (gpe_ahead_of_log(ctx, &id.vid))
		return false;
	chan = gpe_chan_find(ctx, &id);
	if (!chan)
		return true;
	gpe_chan_wake(ctx, chan);
	if (op == GPE_W_CHAN_CREDIT) {
		chan->credit = min_t(u32, chan->credit + be16_to_cpu(w->blocks),
				     GPE_CHAN_BLOCKS);
	} else if (op == GPE_W_CHAN_END) {
		chan->ended = true;
	} else if (op) {
		gpe_chan_kill(ctx, chan, false);
	} else if (chan->ended || gpe_blocks(msg->len) > chan->credit) {
		gpe_count(ctx, GPE_CNT_DROP_MISMATCH);
		gpe_chan_kill(ctx, chan, true);
	} else {
		chan->credit -= gpe_blocks(msg->len);
		gpe_msg_get(msg);
		list_add_tail(&msg->rec.link, &chan->chunks);
	}
	gpe_chan_update(ctx, chan);
	return true;
}

/*
 * Take the next chunk of a donor, or return NULL. Limit it to half of the
 * congestion window, since later messages of the stream wait behind it.
 */
static struct gpe_msg *gpe_chan_next_chunk(struct gpe_ctx *ctx,
					   struct gpe_region *rgn,
					   struct gpe_chan *chan)
{
	u32 blocks = max_t(
		u32, rgn->cc.cwnd / 2 * ctx->frag_len / GPE_CHAN_BLOCK, 1);
	struct gpe_msg *first = gpe_chan_first(chan), *msg;
	u32 len = rgn->n > 1 ? min(first->len, blocks * GPE_CHAN_BLOCK) :
			       first->len;

	if (rgn->inflight_chunk >= min_t(u32, rgn->cc.cwnd, GPE_WINDOW_CHUNK))
		return NULL;
	msg = gpe_chunk_new(ctx, first->buf, first->off, len);
	if (!msg)
		return NULL;
	msg->n_frags = rgn->n > 1 ? DIV_ROUND_UP(len, ctx->frag_len) : 1;
	msg->vid = chan->id.vid;
	msg->sender.port = chan->id.port;
	msg->dst_port = chan->id.peer.port;
	first->off += len;
	first->len -= len;
	ctx->backlog -= first->charged ? len : 0;
	if (!first->len) {
		list_del(&first->rec.link);
		gpe_msg_put(ctx, first);
	}
	return msg;
}

/* Take the control item that is due for @chan, or return NULL. */
static struct gpe_msg *gpe_chan_next_ctl(struct gpe_ctx *ctx,
					 struct gpe_region *rgn,
					 struct gpe_chan *chan)
{
	struct gpe_msg *msg = gpe_region_has_window(rgn, true) ?
				      gpe_msg_new(ctx, GPE_IT_CHAN) :
				      NULL;
	struct gpe_w_chan w = { .vid = gpe_vid_to_wire(chan->id.vid),
				.port = cpu_to_be32(chan->id.port),
				.dst_port = cpu_to_be32(chan->id.peer.port) };

	if (!msg)
		return NULL;
	if (chan->dead) {
		w.op = chan->id.donor ? GPE_W_CHAN_ABORT : GPE_W_CHAN_CANCEL;
		chan->notify = false;
	} else if (chan->id.donor) {
		w.op = GPE_W_CHAN_END;
		gpe_chan_kill(ctx, chan, false);
	} else {
		w.op = GPE_W_CHAN_CREDIT;
		w.blocks = cpu_to_be16(chan->freed);
		chan->credit += chan->freed;
		chan->freed = 0;
	}
	memcpy(msg->inl, &w, sizeof(w));
	msg->inl_len = sizeof(w);
	return msg;
}

/* Send the items for node @rank, round robin. Return false if out of memory. */
static bool gpe_chans_send(struct gpe_ctx *ctx, u32 rank)
{
	struct list_head *queue = &ctx->chans.send[rank];

	while (!list_empty(queue)) {
		struct gpe_chan *chan =
			list_first_entry(queue, struct gpe_chan, send_link);
		struct gpe_region *rgn = gpe_region_pair(ctx, rank);
		struct gpe_msg *msg;

		if (!rgn)
			return false;
		msg = gpe_chan_first(chan) && chan->id.donor ?
			      gpe_chan_next_chunk(ctx, rgn, chan) :
			      gpe_chan_next_ctl(ctx, rgn, chan);
		/* An ACK or the refilled cell pool causes another step. */
		if (!msg)
			return true;
		gpe_region_append(ctx, rgn, msg);
		list_del_init(&chan->send_link);
		gpe_chan_update(ctx, chan);
	}
	gpe_set_del(&ctx->chans.ranks, rank);
	return true;
}

bool gpe_chans_output(struct gpe_ctx *ctx)
{
	struct gpe_set ranks = gpe_data_enabled(ctx) ? ctx->chans.ranks :
						       GPE_SET_NONE;
	struct gpe_chan *chan, *next;
	bool ok = true;
	u32 rank;

	gpe_set_for_each(rank, ranks)
		ok &= gpe_chans_send(ctx, rank);
	gpe_dispatch_poll(ctx);
	list_for_each_entry_safe(chan, next, &ctx->chans.wake, wake_link) {
		struct gpe_act *act = gpe_act_new(ctx, GPE_ACT_CHAN);

		if (!act)
			break;
		act->chan = chan->cookie;
		list_del_init(&chan->wake_link);
		gpe_chan_update(ctx, chan);
	}
	return ok;
}
