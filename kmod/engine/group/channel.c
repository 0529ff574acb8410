// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Channels: the bytes of a state transfer travel as chunks from the donor's node
 * to the recipient's, in the stream of the bulk traffic class. The log entry of
 * the transfer creates an end of the channel on each of the two nodes, which may
 * be the same. See "Rules of transfer channels" in kmod/docs/protocol.rst.
 *
 *	donor                                   recipient
 *	        <--------- CREDIT ------------  accept, and after reading
 *	write   ---------- chunks ----------->  read
 *	end     ---------- END -------------->  read returns 0
 *	close   ---------- ABORT ------------>  (in place of END)
 *	        <--------- CANCEL ------------  close before END
 *
 * Credit counts blocks, so that a chunk can be split without changing its cost.
 *
 * A block is GPE_CHAN_BLOCK bytes. The group's credit cannot serve, since the
 * messages that queue behind the transfer use it up.
 *
 * The window of an end is the number of blocks for which its caller has memory. It
 * grows on a long path. The recipient turns its window into credit. The donor keeps
 * GPE_CHAN_BLOCKS for unsent chunks, and has the rest for chunks in flight.
 *
 * The caller of an end is the code outside the engine that has accepted it for a
 * program.
 */
#include "group/channel.h"
#include "base/msg.h"
#include "wire/item.h"
#include "stream/region.h"
#include "stream/send.h"
#include "group/dispatch.h"
#include "group/table.h"

/*
 * A recipient's window is to be this many times what it reads in a round trip. Half of
 * a new window can wait for the next CREDIT, and the rate must be able to grow.
 */
#define GPE_CHAN_ROUNDS 4

/*
 * One end of a channel. It counts towards the backlog. So do the unsent chunks of
 * a donor that has ended; until then the caller accounts for them.
 */
struct gpe_chan {
	struct rb_node rb; /* in gpe_chan_table.tree */
	struct gpe_chan_id id;
	struct list_head send_link; /* on gpe_chan_table.send: an item is due */
	struct list_head wake_link; /* on gpe_chan_table.wake */
	struct list_head chunks; /* unsent, or unread; by gpe_rec.link */
	void *cookie; /* see gpe_ev_chan.ptr; NULL unless the caller holds the end */
	u32 credit; /* blocks that the donor may still add */
	u32 freed; /* recipient: blocks for the next CREDIT */
	u32 window; /* blocks; see GPE_CHAN_WINDOW */
	u32 unsent; /* donor: blocks in @chunks */
	struct gpe_read_rate read_rate; /* recipient: in whole blocks */
	bool full; /* donor: @unsent has reached its limit, and is not yet half that */
	bool accepted; /* the program has taken the end */
	bool ended; /* no chunk follows those in @chunks */
	bool dead; /* freed once it is on no list */
	bool notify; /* @dead, and ABORT or CANCEL is yet to be sent */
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
	if (list_empty(&chan->chunks))
		return NULL;
	return list_first_entry(&chan->chunks, struct gpe_msg, rec.link);
}

/*
 * Return true if @chan still depends on its peer. A donor always does, and a
 * recipient until END has arrived.
 */
static bool gpe_chan_needs_peer(const struct gpe_chan *chan)
{
	return chan->id.donor || !chan->ended;
}

static bool gpe_chan_item_due(const struct gpe_chan *chan)
{
	if (chan->dead)
		return chan->notify;
	if (chan->id.donor)
		return chan->ended || gpe_chan_first(chan);

	/* The recipient returns credit in steps of half the initial window. */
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

	/* A dead end must stay until its caller has been woken. */
	if (!chan->dead || !list_empty(&chan->wake_link))
		return;

	GPE_ASSERT(list_empty(&chan->chunks));
	GPE_ASSERT(ctx->chans.n_dead);

	rb_erase(&chan->rb, &ctx->chans.tree);
	ctx->chans.n_dead--;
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

/*
 * Close @chan and discard its chunks. With @notify, abort the peer's end too.
 * The caller must then call gpe_chan_update().
 */
static void gpe_chan_kill(struct gpe_ctx *ctx, struct gpe_chan *chan,
			  bool notify)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, &chan->chunks, rec.link) {
		list_del(&msg->rec.link);
		gpe_work_add(ctx, gpe_blocks(msg->len));
		gpe_msg_put(ctx, msg);
	}

	if (!chan->dead)
		ctx->chans.n_dead++;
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

/*
 * Create the @donor or recipient end of @rec, if it is local and does not exist
 * yet. Return false if the log entry must be retried later.
 */
static bool gpe_chan_new(struct gpe_ctx *ctx, const struct gpe_xfer_rec *rec,
			 bool donor)
{
	const struct gpe_addr *owner = donor ? &rec->donor : &rec->recipient;
	struct gpe_chan_id id = gpe_chan_id_of(rec, donor);
	struct gpe_chan *chan;

	if (owner->node != ctx->cfg.id || owner->inc != ctx->inc)
		return true;
	if (rb_find(&id, &ctx->chans.tree, gpe_chan_cmp))
		return true;

	/*
	 * Bound the dead ends that have yet to notify their peers, by waiting
	 * for them. The last log entries of an epoch cannot wait.
	 */
	if (ctx->chans.n_dead >= GPE_CHANS_DEAD_MAX && !ctx->draining)
		return false;

	chan = gpe_alloc(sizeof(*chan));
	if (!chan)
		return false;

	chan->id = id;
	chan->window = GPE_CHAN_BLOCKS;
	INIT_LIST_HEAD(&chan->send_link);
	INIT_LIST_HEAD(&chan->wake_link);
	INIT_LIST_HEAD(&chan->chunks);
	rb_add(&chan->rb, &ctx->chans.tree, gpe_chan_less);
	ctx->backlog += sizeof(*chan);
	return true;
}

int gpe_chans_open(struct gpe_ctx *ctx, const struct list_head *recs)
{
	const struct gpe_xfer_rec *rec;

	/* The peer of a new end may be suspected already. */
	if (!list_empty(recs))
		ctx->chans.checked = GPE_SET_NONE;

	list_for_each_entry(rec, recs, rec.link) {
		if (rec->kind != GPE_XFER_FROM_DONOR)
			continue;

		if (!gpe_chan_new(ctx, rec, true))
			return -ENOMEM;
		if (!gpe_chan_new(ctx, rec, false))
			return -ENOMEM;
	}
	return 0;
}

/* ---- aborting ---- */

/* Return the first end of the member at @port, or NULL. */
static struct gpe_chan *gpe_chans_of_port(const struct gpe_ctx *ctx, u32 port)
{
	return gpe_chan_of(
		rb_find_first(&port, &ctx->chans.tree, gpe_chan_cmp_port));
}

/* Abort the unaccepted ends of the member at @port, up to view @vid. */
static void gpe_chans_decline(struct gpe_ctx *ctx, u32 port,
			      const struct gpe_vid *vid)
{
	struct gpe_chan *chan = gpe_chans_of_port(ctx, port);

	while (chan && chan->id.port == port) {
		struct gpe_chan *next = gpe_chan_of(rb_next(&chan->rb));

		if (!chan->accepted && gpe_vid_cmp(&chan->id.vid, vid) <= 0)
			gpe_chan_kill(ctx, chan, true);
		gpe_chan_update(ctx, chan);
		chan = next;
	}
}

void gpe_chans_leave(struct gpe_ctx *ctx, u32 port)
{
	struct gpe_chan *chan = gpe_chans_of_port(ctx, port);

	while (chan && chan->id.port == port) {
		struct gpe_chan *next = gpe_chan_of(rb_next(&chan->rb));

		/* A child process of a donor may still be writing the state. */
		if (!chan->accepted || !chan->id.donor)
			gpe_chan_kill(ctx, chan, true);
		gpe_chan_update(ctx, chan);
		chan = next;
	}
}

void gpe_chans_check(struct gpe_ctx *ctx, struct gpe_set suspects)
{
	struct gpe_chan *chan, *next;

	/* A suspicion can last, so do not walk all ends at every timer tick. */
	if (!gpe_set_empty(suspects) &&
	    gpe_set_subset(suspects, ctx->chans.checked))
		return;
	ctx->chans.checked = suspects;

	for (chan = gpe_chan_of(rb_first(&ctx->chans.tree)); chan;
	     chan = next) {
		int rank = gpe_addr_rank(ctx, &chan->id.peer);
		bool peer_lost = rank < 0 || gpe_set_has(suspects, rank);

		next = gpe_chan_of(rb_next(&chan->rb));

		/*
		 * Do not wait for a view change: without a quorum none comes
		 * ("Lost peer"). But spare an end whose log entry has run out
		 * of memory, since the retry would create the end again.
		 */
		if (peer_lost && !chan->dead && gpe_chan_needs_peer(chan) &&
		    !gpe_ahead_of_log(ctx, &chan->id.vid))
			gpe_chan_kill(ctx, chan, true);

		/* Queue the end again, because its peer's rank may be new. */
		list_del_init(&chan->send_link);
		gpe_chan_update(ctx, chan);
	}
}

void gpe_chans_drop(struct gpe_ctx *ctx, bool free)
{
	struct gpe_chan *chan, *next;

	for (chan = gpe_chan_of(rb_first(&ctx->chans.tree)); chan;
	     chan = next) {
		next = gpe_chan_of(rb_next(&chan->rb));

		if (free)
			gpe_chan_detach(chan);
		gpe_chan_kill(ctx, chan, false);
		gpe_chan_update(ctx, chan);
	}
}

/* ---- the caller's operations ---- */

/* Return the blocks that the donor's program may write to @chan now. */
static u32 gpe_chan_space(const struct gpe_chan *chan)
{
	GPE_ASSERT(chan->id.donor);
	GPE_ASSERT(chan->unsent <= GPE_CHAN_BLOCKS);

	if (chan->full)
		return 0;
	return min_t(u32, chan->credit, GPE_CHAN_BLOCKS - chan->unsent);
}

int gpe_chan_avail(const struct gpe_ctx *ctx, const struct gpe_chan_id *id)
{
	const struct gpe_chan *chan = gpe_chan_find(ctx, id);

	if (!chan)
		return -ECONNRESET;

	/* A donor learns how much it may write. */
	if (id->donor)
		return min_t(u32, gpe_chan_space(chan) * GPE_CHAN_BLOCK,
			     GPE_CHUNK_MAX);

	/* A recipient learns only whether a read would succeed. */
	return chan->ended || gpe_chan_first(chan);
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
	if (gpe_blocks(ev->len) > gpe_chan_space(chan))
		return -EAGAIN;

	msg = gpe_chunk_new(ctx, ev->ptr, 0, ev->len);
	if (!msg)
		return -ENOMEM;

	chan->credit -= gpe_blocks(ev->len);
	chan->unsent += gpe_blocks(ev->len);
	chan->full = chan->unsent == GPE_CHAN_BLOCKS;
	list_add_tail(&msg->rec.link, &chan->chunks);
	return ev->len;
}

/* The donor has written the whole state, and gives up its end. */
static void gpe_chan_end(struct gpe_ctx *ctx, struct gpe_chan *chan)
{
	struct gpe_msg *msg;

	GPE_ASSERT(!chan->cookie);

	if (chan->ended)
		return;

	/* The caller no longer accounts for the unsent chunks. */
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
	chan->read_rate.bytes += gpe_blocks(msg->len) * GPE_CHAN_BLOCK;
	ev->ptr = &msg->rec;
	return msg->len;
}

/* Return the window in blocks that @chan needs to fill the path to node @rank. */
static u32 gpe_chan_window_wanted(struct gpe_ctx *ctx, struct gpe_chan *chan,
				  u32 rank)
{
	u64 rtt = ctx->ep.nodes[rank].min_rtt_ns;
	const struct gpe_region *rgn;
	u32 bytes;

	if (!chan->id.donor) {
		if (ctx->now < chan->read_rate.end_ns)
			return 0;
		bytes = gpe_read_rate_sample(ctx, &chan->read_rate, rtt);
		return GPE_CHAN_ROUNDS * gpe_blocks(bytes);
	}

	rgn = gpe_region_pair_in(ctx, rank, true);
	if (!rgn || rgn->capacity.items <= GPE_WINDOW_CHUNK)
		return 0;
	return GPE_CHAN_BLOCKS +
	       gpe_blocks(rgn->capacity.items * ctx->frag_len);
}

/* Handle GPE_CHAN_WINDOW for a window of @blocks. */
static int gpe_chan_set_window(struct gpe_ctx *ctx, struct gpe_chan *chan,
			       u32 blocks)
{
	int rank = gpe_addr_rank(ctx, &chan->id.peer);
	u32 wanted;

	if (!chan->accepted || blocks < chan->window ||
	    blocks > GPE_CHAN_BLOCKS_MAX)
		return -EINVAL;

	if (!chan->id.donor)
		chan->freed += blocks - chan->window;
	chan->window = blocks;

	if (rank < 0 || (u32)rank == ctx->ep.self || !gpe_data_enabled(ctx))
		return blocks;

	wanted = gpe_chan_window_wanted(ctx, chan, rank);
	return clamp_t(u32, wanted, blocks, GPE_CHAN_BLOCKS_MAX);
}

/* Perform @ev on @chan. Return the value for gpe_ev_chan.ret. */
static int gpe_chan_op(struct gpe_ctx *ctx, struct gpe_chan *chan,
		       struct gpe_ev_chan *ev)
{
	bool donor = chan->id.donor;

	GPE_ASSERT(!chan->dead);

	switch (ev->op) {
	case GPE_CHAN_WRITE:
		return donor ? gpe_chan_write(ctx, chan, ev) : -EINVAL;
	case GPE_CHAN_READ:
		return donor ? -EINVAL : gpe_chan_read(chan, ev);
	case GPE_CHAN_ACCEPT:
		if (chan->accepted)
			return -EINVAL;
		chan->accepted = true;
		chan->cookie = ev->ptr;
		/* This makes a recipient send its first CREDIT. */
		chan->freed = GPE_CHAN_BLOCKS;
		return 0;
	case GPE_CHAN_END:
		if (!donor)
			return -EINVAL;
		gpe_chan_end(ctx, chan);
		return 0;
	case GPE_CHAN_WINDOW:
		return gpe_chan_set_window(ctx, chan, ev->len);
	case GPE_CHAN_CLOSE:
		gpe_chan_kill(ctx, chan, gpe_chan_needs_peer(chan));
		return 0;
	default:
		return -EINVAL;
	}
}

void gpe_chan_event(struct gpe_ctx *ctx, struct gpe_ev_chan *ev)
{
	struct gpe_chan *chan =
		gpe_chan_of(rb_find(&ev->id, &ctx->chans.tree, gpe_chan_cmp));
	bool alive = chan && !chan->dead;

	ev->ret = alive ? 0 : -ECONNRESET;

	/* A decline covers all earlier ends of the member too. */
	if (ev->op == GPE_CHAN_DECLINE) {
		gpe_chans_decline(ctx, ev->id.port, &ev->id.vid);
		return;
	}
	if (!chan)
		return;

	/* Even a dead end must forget its caller, whose cookie goes away. */
	if (ev->op == GPE_CHAN_END || ev->op == GPE_CHAN_CLOSE)
		gpe_chan_detach(chan);

	if (alive)
		ev->ret = gpe_chan_op(ctx, chan, ev);
	gpe_chan_update(ctx, chan);
}

/* ---- items ---- */

/* Return the id of the local end to which the item @msg is addressed. */
static struct gpe_chan_id gpe_chan_rx_id(const struct gpe_ctx *ctx,
					 const struct gpe_msg *msg)
{
	const struct gpe_w_chan *w = (const void *)msg->inl;

	/* Chunks always go to the recipient. */
	if (msg->type != GPE_IT_CHAN) {
		return (struct gpe_chan_id){
			.port = msg->dst_port,
			.donor = false,
			.vid = msg->vid,
			.peer = gpe_addr_at(ctx, msg->rank, msg->sender.port),
		};
	}

	return (struct gpe_chan_id){
		.port = be32_to_cpu(w->dst_port),
		.donor = w->op == GPE_W_CHAN_CREDIT ||
			 w->op == GPE_W_CHAN_CANCEL,
		.vid = gpe_vid_from_wire(w->vid),
		.peer = gpe_addr_at(ctx, msg->rank, be32_to_cpu(w->port)),
	};
}

static void gpe_chan_rx_ctl(struct gpe_ctx *ctx, struct gpe_chan *chan,
			    const struct gpe_w_chan *w)
{
	switch (w->op) {
	case GPE_W_CHAN_CREDIT:
		chan->credit = min_t(u32, chan->credit + be16_to_cpu(w->blocks),
				     GPE_CHAN_BLOCKS_MAX);
		break;
	case GPE_W_CHAN_END:
		chan->ended = true;
		break;
	case GPE_W_CHAN_ABORT:
	case GPE_W_CHAN_CANCEL:
		gpe_chan_kill(ctx, chan, false);
		break;
	}
}

static void gpe_chan_rx_chunk(struct gpe_ctx *ctx, struct gpe_chan *chan,
			      struct gpe_msg *msg)
{
	GPE_ASSERT(!chan->id.donor);

	/* Only a faulty donor sends after END, or without credit. */
	if (chan->ended || gpe_blocks(msg->len) > chan->credit) {
		gpe_count(ctx, GPE_CNT_DROP_MISMATCH);
		gpe_chan_kill(ctx, chan, true);
		return;
	}

	chan->credit -= gpe_blocks(msg->len);
	gpe_msg_get(msg);
	list_add_tail(&msg->rec.link, &chan->chunks);
}

bool gpe_chan_rx(struct gpe_ctx *ctx, struct gpe_region *rgn,
		 struct gpe_msg *msg)
{
	struct gpe_chan_id id = gpe_chan_rx_id(ctx, msg);
	struct gpe_chan *chan;

	/* A node dispatches its own items too. Skip one for another node. */
	if (msg->rank == ctx->ep.self && rgn->n > 1)
		return true;

	/*
	 * Wait for the log entry that creates the end. If an abort were dropped
	 * before that, the program would wait forever ("Entry first").
	 */
	if (gpe_ahead_of_log(ctx, &id.vid))
		return false;

	chan = gpe_chan_find(ctx, &id);
	if (!chan)
		return true;

	gpe_chan_wake(ctx, chan);
	if (msg->type == GPE_IT_CHAN)
		gpe_chan_rx_ctl(ctx, chan, (const void *)msg->inl);
	else
		gpe_chan_rx_chunk(ctx, chan, msg);
	gpe_chan_update(ctx, chan);
	return true;
}

/*
 * Return the most bytes in a chunk to another node: half of the congestion
 * window, in whole blocks, since later messages of the stream wait behind it.
 */
static u32 gpe_chunk_limit(const struct gpe_ctx *ctx,
			   const struct gpe_region *rgn)
{
	u32 blocks = rgn->cc.cwnd / 2 * ctx->frag_len / GPE_CHAN_BLOCK;

	return max(blocks, 1U) * GPE_CHAN_BLOCK;
}

/* Return the fragments of chunks in flight at which the donor @chan must wait. */
static u32 gpe_chunk_window(const struct gpe_ctx *ctx,
			    const struct gpe_region *rgn,
			    const struct gpe_chan *chan)
{
	u32 bytes = (chan->window - GPE_CHAN_BLOCKS) * GPE_CHAN_BLOCK;
	u32 window = 0;

	GPE_ASSERT(chan->window >= GPE_CHAN_BLOCKS);

	if (rgn->inflight_bytes < rgn->capacity.bytes)
		window = min(rgn->capacity.items, bytes / ctx->frag_len);
	return min(rgn->cc.cwnd, max_t(u32, window, GPE_WINDOW_CHUNK));
}

/* The donor @chan has sent @blocks. Wake a writer once half its space is free. */
static void gpe_chan_sent(struct gpe_ctx *ctx, struct gpe_chan *chan,
			  u32 blocks)
{
	GPE_ASSERT(chan->unsent >= blocks);
	chan->unsent -= blocks;
	if (!chan->full || chan->unsent > GPE_CHAN_BLOCKS / 2)
		return;

	chan->full = false;
	gpe_chan_wake(ctx, chan);
}

/* Take the next chunk of a donor. Return NULL if it cannot be sent now. */
static struct gpe_msg *gpe_chan_next_chunk(struct gpe_ctx *ctx,
					   struct gpe_region *rgn,
					   struct gpe_chan *chan)
{
	struct gpe_msg *first = gpe_chan_first(chan), *msg;
	bool remote = rgn->n > 1;
	u32 len = first->len;

	/* Chunks have their own window, so that messages cannot starve them. */
	if (rgn->inflight_chunk >= gpe_chunk_window(ctx, rgn, chan))
		return NULL;

	if (remote)
		len = min(len, gpe_chunk_limit(ctx, rgn));
	msg = gpe_chunk_new(ctx, first->buf, first->off, len);
	if (!msg)
		return NULL;

	msg->n_frags = remote ? DIV_ROUND_UP(len, ctx->frag_len) : 1;
	msg->vid = chan->id.vid;
	msg->sender.port = chan->id.port;
	msg->dst_port = chan->id.peer.port;

	/* Remove these bytes from the chunk that the program has written. */
	GPE_ASSERT(len == first->len || len % GPE_CHAN_BLOCK == 0);
	gpe_chan_sent(ctx, chan, gpe_blocks(len));
	first->off += len;
	first->len -= len;
	if (first->charged)
		ctx->backlog -= len;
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
	struct gpe_w_chan w = { .vid = gpe_vid_to_wire(chan->id.vid),
				.port = cpu_to_be32(chan->id.port),
				.dst_port = cpu_to_be32(chan->id.peer.port) };
	struct gpe_msg *msg;

	if (!gpe_region_has_window(rgn, true))
		return NULL;
	msg = gpe_msg_new(ctx, GPE_IT_CHAN);
	if (!msg)
		return NULL;

	if (chan->dead) {
		w.op = chan->id.donor ? GPE_W_CHAN_ABORT : GPE_W_CHAN_CANCEL;
		chan->notify = false;
	} else if (chan->id.donor) {
		/* The donor's end has done its work. */
		GPE_ASSERT(chan->ended);
		GPE_ASSERT(!chan->unsent);
		w.op = GPE_W_CHAN_END;
		gpe_chan_kill(ctx, chan, false);
	} else {
		w.op = GPE_W_CHAN_CREDIT;
		w.blocks = cpu_to_be16(chan->freed);
		chan->credit += chan->freed;
		chan->freed = 0;
		GPE_ASSERT(chan->credit <= chan->window);
	}

	memcpy(msg->inl, &w, sizeof(w));
	msg->inl_len = sizeof(w);
	return msg;
}

/* Send the items for node @rank, round robin. Return false if out of memory. */
static bool gpe_chans_send(struct gpe_ctx *ctx, u32 rank)
{
	struct list_head *queue = &ctx->chans.send[rank];
	bool remote = rank != ctx->ep.self;

	while (!list_empty(queue)) {
		struct gpe_chan *chan =
			list_first_entry(queue, struct gpe_chan, send_link);
		struct gpe_region *rgn = gpe_region_pair_in(ctx, rank, remote);
		struct gpe_msg *msg;

		if (!rgn)
			return false;

		GPE_ASSERT(gpe_chan_item_due(chan));
		if (chan->id.donor && gpe_chan_first(chan))
			msg = gpe_chan_next_chunk(ctx, rgn, chan);
		else
			msg = gpe_chan_next_ctl(ctx, rgn, chan);

		/* An ACK or the refilled cell pool causes another step. */
		if (!msg)
			return true;
		gpe_region_append(ctx, rgn, msg);

		/* If it has more to send, it goes to the end of the queue. */
		list_del_init(&chan->send_link);
		gpe_chan_update(ctx, chan);
	}

	gpe_set_del(&ctx->chans.ranks, rank);
	return true;
}

bool gpe_chans_output(struct gpe_ctx *ctx)
{
	struct gpe_chan *chan, *next;
	bool ok = true;
	u32 rank;

	if (gpe_data_enabled(ctx)) {
		gpe_set_for_each(rank, ctx->chans.ranks)
			if (!gpe_chans_send(ctx, rank))
				ok = false;
	}

	/* If both ends are on this node, the items arrive at once. */
	gpe_dispatch_poll(ctx);

	list_for_each_entry_safe(chan, next, &ctx->chans.wake, wake_link) {
		struct gpe_act *act = gpe_act_new(ctx, GPE_ACT_CHAN);

		if (!act)
			break;
		GPE_ASSERT(chan->cookie);
		act->chan = chan->cookie;
		list_del_init(&chan->wake_link);
		gpe_chan_update(ctx, chan);
	}
	return ok;
}
