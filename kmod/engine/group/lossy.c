// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Best-effort (GPE_LOSSY) messages. Each is a single datagram to every node of
 * its view, outside the streams: no retransmission, hold-back or flow control.
 * See "Best effort" in kmod/docs/protocol.rst. A datagram that the path has no room
 * for is not sent (stream/pace.c).
 *
 * Sequence numbers, per sending node and view, let a receiver drop duplicated
 * and reordered messages and report the number of lost messages to its members.
 */
#include "group/lossy.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "stream/pace.h"
#include "stream/region.h"
#include "group/deliver.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"

/* Sequence numbers of a stage's best-effort messages: the last sent and received. */
struct gpe_lossy_seq {
	u64 mcast_tx; /* last multicast sent */
	struct {
		u64 mcast_rx; /* last multicast received from the node */
		u64 unicast_tx; /* last unicast sent to the node */
		u64 unicast_rx; /* last unicast received from the node */
	} node[];
};

static struct gpe_lossy_seq *gpe_lossy_seq(struct gpe_stage *st)
{
	if (!st->lossy_seq)
		st->lossy_seq =
			gpe_alloc(sizeof(*st->lossy_seq) +
				  gpe_set_count(st->mask) *
					  sizeof(st->lossy_seq->node[0]));
	return st->lossy_seq;
}

/*
 * Return the view (stage) to send in. Prefer the installed view, because other
 * nodes may not have installed the latest view yet. Use the latest view if the
 * sender has demanded it, or if the destination is new in it.
 */
static struct gpe_stage *gpe_lossy_stage(const struct gpe_ctx *ctx,
					 struct gpe_group *grp,
					 const struct gpe_ev_submit *ev,
					 u32 dst)
{
	struct gpe_stage *st = gpe_stage_current(ctx, grp);

	if (!st || ev->check_view ||
	    (ev->unicast && !gpe_set_has(st->mask, dst)))
		return gpe_stage_last(grp);
	return st;
}

static struct gpe_msg *gpe_lossy_msg(struct gpe_ctx *ctx,
				     const struct gpe_stage *st, u32 rank,
				     const struct gpe_lossy *l)
{
	struct gpe_msg *msg =
		gpe_msg_new(ctx, l->dst_port ? GPE_IT_UNICAST : GPE_IT_DATA);
	struct gpe_seg seg = { l->buf, l->off, l->len };

	if (!msg)
		return NULL;
	msg->rec.lossy = true;
	msg->rec.own_copy = l->own_copy;
	msg->level = GPE_LOSSY;
	msg->flags = l->flags;
	msg->n_received = 1;
	msg->len = l->len;
	msg->grp_id = l->grp_id;
	msg->vid = l->vid;
	msg->user_vid = st->visible_vid;
	msg->lamport = l->lamport;
	msg->sender = gpe_addr_at(ctx, rank, l->port);
	msg->dst_port = l->dst_port;
	if (l->len && rank == ctx->ep.self) {
		gpe_buf_get(seg.buf);
	} else if (l->len &&
		   !gpe_buf_from_packet(&seg, 0, l->len, &msg->store)) {
		gpe_count(ctx, GPE_CNT_DROP_NOMEM);
		gpe_msg_put(ctx, msg);
		return NULL;
	}
	msg->buf = l->len ? seg.buf : NULL;
	msg->off = seg.off;
	if (l->flags & GPE_MSG_CLIENT)
		gpe_deliver_set_client(st, msg);
	return msg;
}

/* Deliver a best-effort message from node @rank, if it has a local reader. */
static void gpe_lossy_deliver(struct gpe_ctx *ctx, struct gpe_stage *st,
			      u32 rank, const struct gpe_lossy *l)
{
	struct gpe_group *grp = st->grp;
	struct gpe_local *loc = NULL;
	struct gpe_lossy_seq *seq;
	struct gpe_msg *msg;
	u64 *last;

	if (l->dst_port) {
		loc = gpe_local_by_port(ctx, l->dst_port);
		if (!loc || loc->grp != grp || loc->awaits_view)
			return;
	} else if (!st->has_members) {
		return;
	}
	seq = grp->host ? gpe_lossy_seq(st) : NULL;
	if (!seq)
		return;
	last = &seq->node[gpe_set_index(st->mask, rank)].mcast_rx;
	if (l->dst_port)
		last = &seq->node[gpe_set_index(st->mask, rank)].unicast_rx;
	if (l->nr <= *last) {
		gpe_count(ctx, GPE_CNT_RX_DUPLICATES);
		return;
	}
	msg = gpe_lossy_msg(ctx, st, rank, l);
	if (!msg)
		return;
	if (!gpe_deliver_rec(ctx, grp->host, loc, &msg->rec)) {
		gpe_msg_put(ctx, msg);
		return;
	}
	gpe_work_add(ctx, gpe_deliver_work(st, msg));
	/* Report gaps only for multicasts: a lost unicast may be another member's. */
	if (!loc)
		msg->rec.lost = min_t(u64, l->nr - *last - 1, U16_MAX);
	ctx->counters[GPE_CNT_MSG_LOST] += msg->rec.lost;
	*last = l->nr;
	ctx->lamport = max(ctx->lamport, l->lamport);
	grp->delivered++;
	gpe_count(ctx, GPE_CNT_MSG_DELIVERED);
}

static void gpe_lossy_tx(struct gpe_ctx *ctx, struct gpe_set to,
			 const struct gpe_lossy *l)
{
	struct gpe_seg seg = { l->buf, l->off, l->len };
	u64 dst_inc = l->dst_port ? ctx->ep.nodes[gpe_set_first(to)].inc : 0;
	u64 paths = gpe_paths_of_ranks(ctx, to);
	u8 *p = gpe_send_begin(ctx, paths, GPE_WIRE_HDR + GPE_LOSSY_LEN);
	u32 len;

	/* If the output is full, the message is lost. */
	if (!p)
		return;
	gpe_send_lossy(ctx);
	len = gpe_wire_open(ctx, p, GPE_PK_LOSSY, dst_inc);
	len += gpe_wire_lossy(p + len, l);
	gpe_wire_close(p, len);
	if (l->len)
		gpe_send_seg(ctx, &seg);
	gpe_send_end(ctx, paths ? len : 0);
}

int gpe_lossy_submit(struct gpe_ctx *ctx, struct gpe_group *grp,
		     struct gpe_ev_submit *ev, struct gpe_set to, u8 flags)
{
	u32 dst = gpe_set_first(to);
	struct gpe_stage *st = gpe_lossy_stage(ctx, grp, ev, dst);
	struct gpe_set others = gpe_set_minus(to, gpe_set_of(ctx->ep.self));
	struct gpe_lossy_seq *seq = gpe_lossy_seq(st);
	struct gpe_lossy l = {
		.grp_id = grp->grp_id,
		.vid = st->vid,
		.port = (*ev->handle)->port,
		.flags = flags,
		.own_copy = ev->own_copy,
		.len = ev->len,
		.buf = ev->buf,
	};

	/* If a query or reply were lost, the querier would wait forever. */
	if (ev->rpc)
		return -EOPNOTSUPP;
	if (ev->len > GPE_LOSSY_MAX ||
	    ev->len + GPE_LOSSY_LEN >
		    ctx->frag_len + GPE_FRAG_HDR - GPE_WIRE_HDR)
		return -EMSGSIZE;
	if (!seq)
		return -ENOMEM;
	if (ev->unicast) {
		l.dst_port = ev->dst.port;
		l.nr = ++seq->node[gpe_set_index(st->mask, dst)].unicast_tx;
	} else {
		l.nr = ++seq->mcast_tx;
	}
	l.lamport = ++ctx->lamport;
	ev->vid = st->visible_vid;
	grp->sent++;
	gpe_count(ctx, GPE_CNT_MSG_SENT);
	others = gpe_pace_lossy(ctx, others,
				GPE_WIRE_HDR + GPE_LOSSY_LEN + ev->len);
	if (!gpe_set_empty(others))
		gpe_lossy_tx(ctx, others, &l);
	if (gpe_set_has(to, ctx->ep.self) && gpe_stage_current(ctx, grp) == st)
		gpe_lossy_deliver(ctx, st, ctx->ep.self, &l);
	if (ev->len)
		gpe_buf_sent(ev->buf);
	return 0;
}

void gpe_lossy_rx(struct gpe_ctx *ctx, const struct gpe_pkt *pkt)
{
	int rank = gpe_rank_of(ctx, pkt->src, pkt->src_inc);
	struct gpe_group *grp;
	struct gpe_stage *st;

	if (!gpe_data_enabled(ctx)) {
		gpe_count(ctx, GPE_CNT_DROP_WEDGED);
		return;
	}
	if (rank >= 0)
		ctx->pace[rank].rx_bytes += pkt->len;
	grp = gpe_group_by_id(ctx, pkt->lossy.grp_id);
	st = grp ? gpe_stage_current(ctx, grp) : NULL;
	if (!st || gpe_vid_cmp(&st->vid, &pkt->lossy.vid) || rank < 0 ||
	    (u32)rank == ctx->ep.self || !gpe_set_has(st->mask, rank)) {
		gpe_count(ctx, GPE_CNT_DROP_MISMATCH);
		return;
	}
	gpe_lossy_deliver(ctx, st, rank, &pkt->lossy);
}
