// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Best-effort (GPE_LOSSY) messages. Each is a single datagram to every node of
 * its view, outside the streams: no retransmission, hold-back or flow control.
 * See "Best effort" and "Rules of datagram groups" in kmod/docs/protocol.rst. A
 * datagram that the path has no room for is not sent (stream/pace.c).
 *
 * A datagram group works while its stages are stalled, belong to a closed epoch,
 * or have been freed. So it uses only its last installed view, and finds ranks by
 * the addresses in that view.
 */
#include "group/lossy.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "stream/pace.h"
#include "stream/region.h"
#include "group/deliver.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/unread.h"

/**
 * struct gpe_lossy_peer - the last best-effort messages delivered from a node
 * @sender: a socket on that node
 * @lamport: timestamps of the last multicast and the last unicast. They order the
 *	node's messages across views and epochs
 * @vid: stamp of that multicast
 * @nr: its sequence number, which reveals losses
 */
struct gpe_lossy_peer {
	struct gpe_addr sender;
	u64 lamport[2];
	struct gpe_vid vid;
	u64 nr;
};

void gpe_lossy_installed(struct gpe_ctx *ctx, const struct gpe_stage *st)
{
	struct gpe_lossy_state *ls = &st->grp->unread->lossy;

	/* A view that continues in a new epoch keeps its stamp. */
	if (ls->view == st->view)
		return;
	gpe_view_put(ls->view);
	ls->view = gpe_is_dgram(&st->grp->props) ? gpe_view_get(st->view) :
						   NULL;
	ls->self = gpe_addr_at(ctx, ctx->ep.self, 0);
	ls->sent = 0;
}

static bool gpe_view_lists(struct gpe_ctx *ctx, const struct gpe_view *view,
			   const struct gpe_addr *addr)
{
	u32 at = gpe_participant_find(view, addr);

	gpe_work_add(ctx, at / GPE_WORK_ENTRIES);
	return at < gpe_participants(view);
}

/* ---- delivery ---- */

/* Build the record of @l for @view. @local: the payload is no part of a packet. */
static struct gpe_msg *gpe_lossy_msg(struct gpe_ctx *ctx,
				     const struct gpe_view *view,
				     const struct gpe_lossy *l, bool local)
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
	msg->user_vid = view->id;
	msg->lamport = l->lamport;
	msg->sender = l->sender;
	msg->dst_port = l->dst_port;
	if (l->len && local) {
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
		gpe_deliver_set_client(view, msg);
	return msg;
}

/*
 * Deliver @l in @view to the glue's group @host. Return its record, or NULL if it
 * is dropped. @grp is NULL while the node rejoins.
 */
static struct gpe_rec *gpe_lossy_deliver(struct gpe_ctx *ctx, void *host,
					 struct gpe_group *grp,
					 const struct gpe_view *view,
					 const struct gpe_lossy *l, bool local)
{
	struct gpe_local *loc = gpe_local_by_port(ctx, l->dst_port);
	struct gpe_msg *msg;

	if (l->dst_port && (!loc || loc->host != host ||
			    (loc->awaits_view && !gpe_dgram_ready(loc))))
		return NULL;
	if (!l->dst_port && grp && list_empty(&grp->locals))
		return NULL;
	msg = gpe_lossy_msg(ctx, view, l, local);
	if (!msg)
		return NULL;
	if (!gpe_deliver_rec(ctx, host, loc, &msg->rec)) {
		gpe_msg_put(ctx, msg);
		return NULL;
	}
	gpe_work_add(ctx,
		     gpe_deliver_work(view, grp ? grp->n_local : view->n, msg));
	ctx->lamport = max(ctx->lamport, l->lamport);
	if (grp) {
		grp->delivered++;
		grp->delivered_bytes += l->len;
	}
	gpe_count(ctx, GPE_CNT_MSG_DELIVERED);
	return &msg->rec;
}

/* ---- sending ---- */

static void gpe_lossy_tx(struct gpe_ctx *ctx, struct gpe_set to,
			 const struct gpe_lossy *l)
{
	struct gpe_seg seg = { l->buf, l->off, l->len };
	u64 dst_inc = l->dst_port ? ctx->ep.nodes[gpe_set_first(to)].inc : 0;
	u8 *p = gpe_send_begin(ctx, gpe_dests_of(ctx, to),
			       GPE_WIRE_HDR + GPE_LOSSY_LEN);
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
	gpe_send_end(ctx, len);
}

/*
 * Send @l in @view to the other nodes in @to. With @here, deliver it on this node
 * too. *@sent counts the multicasts of the view.
 */
static void gpe_lossy_send(struct gpe_ctx *ctx, struct gpe_ev_submit *ev,
			   const struct gpe_view *view, struct gpe_lossy *l,
			   u64 *sent, struct gpe_set to, bool here)
{
	struct gpe_local *loc = *ev->handle;

	l->vid = view->stamp;
	l->lamport = ++ctx->lamport;
	l->nr = l->dst_port ? l->lamport : ++*sent;
	l->own_copy = ev->own_copy;
	l->len = ev->len;
	l->buf = ev->buf;
	ev->vid = view->id;
	if (loc->grp) {
		l->grp_id = loc->grp->grp_id;
		loc->grp->sent++;
		loc->grp->sent_bytes += ev->len;
	}
	gpe_count(ctx, GPE_CNT_MSG_SENT);
	GPE_TRACE(send, loc->cookie, ev, l->lamport);
	gpe_set_del(&to, ctx->ep.self);
	to = gpe_pace_lossy(ctx, to, GPE_WIRE_HDR + GPE_LOSSY_LEN + ev->len);
	if (!gpe_set_empty(to))
		gpe_lossy_tx(ctx, to, l);
	if (here)
		gpe_lossy_deliver(ctx, loc->host, loc->grp, view, l, true);
	if (ev->len)
		gpe_buf_sent(ev->buf);
}

static int gpe_lossy_check(const struct gpe_ctx *ctx,
			   const struct gpe_ev_submit *ev)
{
	/* If a query or reply were lost, the querier would wait forever. */
	if (ev->rpc)
		return -EOPNOTSUPP;
	if (ev->len > GPE_LOSSY_MAX ||
	    ev->len + GPE_LOSSY_LEN >
		    ctx->frag_len + GPE_FRAG_HDR - GPE_WIRE_HDR)
		return -EMSGSIZE;
	return 0;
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

int gpe_lossy_submit(struct gpe_ctx *ctx, struct gpe_group *grp,
		     struct gpe_ev_submit *ev, struct gpe_set to, u8 flags)
{
	struct gpe_stage *st = gpe_lossy_stage(ctx, grp, ev, gpe_set_first(to));
	struct gpe_lossy l = {
		.sender = gpe_addr_at(ctx, ctx->ep.self, (*ev->handle)->port),
		.dst_port = ev->unicast ? ev->dst.port : 0,
		.flags = flags,
	};
	int err = gpe_lossy_check(ctx, ev);

	if (!err)
		gpe_lossy_send(ctx, ev, st->view, &l, &st->lossy_sent, to,
			       gpe_set_has(to, ctx->ep.self) &&
				       gpe_stage_current(ctx, grp) == st);
	return err;
}

static bool gpe_dgram_is_local(const struct gpe_lossy_state *ls,
			       const struct gpe_addr *addr)
{
	return addr->node == ls->self.node && addr->inc == ls->self.inc;
}

/*
 * Set @ev->dst to the next member other than @self, preferring those that can be
 * reached. Return false if there is no other member.
 */
static bool gpe_dgram_anycast(struct gpe_ctx *ctx, struct gpe_lossy_state *ls,
			      struct gpe_ev_submit *ev,
			      const struct gpe_addr *self)
{
	bool remote = !(*ev->handle)->awaits_view;
	u32 n;

	ev->unicast = false;
	for (n = 0; n < ls->view->n; n++) {
		int rank;

		ls->anycast_last = (ls->anycast_last + 1) % ls->view->n;
		if (gpe_addr_equal(&ls->view->m[ls->anycast_last].addr, self))
			continue;
		ev->dst = ls->view->m[ls->anycast_last].addr;
		ev->unicast = true;
		rank = gpe_addr_rank(ctx, &ev->dst);
		if (gpe_dgram_is_local(ls, &ev->dst) ||
		    (remote && rank >= 0 && !gpe_set_has(ctx->suspects, rank)))
			break;
	}
	gpe_work_add(ctx, n / GPE_WORK_ENTRIES);
	return ev->unicast;
}

/* Return the rank of @dst or, if that is NULL, the ranks with members in @view. */
static struct gpe_set gpe_dgram_nodes(struct gpe_ctx *ctx,
				      const struct gpe_group *grp,
				      const struct gpe_view *view,
				      const struct gpe_addr *dst)
{
	if (dst) {
		int rank = gpe_addr_rank(ctx, dst);

		return rank < 0 ? GPE_SET_NONE : gpe_set_of(rank);
	}
	if (view == grp->latest && !ctx->opening.active)
		return grp->member_nodes;
	gpe_work_add(ctx, view->n / GPE_WORK_ENTRIES);
	return gpe_members_mask(ctx, view->m, view->n);
}

/* Send @l to @dst or, if that is NULL, to all members. */
static void gpe_dgram_send(struct gpe_ctx *ctx, struct gpe_ev_submit *ev,
			   struct gpe_lossy *l, const struct gpe_addr *dst)
{
	const struct gpe_local *loc = *ev->handle;
	struct gpe_lossy_state *ls = &loc->unread->lossy;
	struct gpe_set to = GPE_SET_NONE;

	l->dst_port = dst ? dst->port : 0;
	/* The view of a rejoining socket means nothing to other nodes. */
	if (!loc->awaits_view)
		to = gpe_dgram_nodes(ctx, loc->grp, ls->view, dst);
	gpe_lossy_send(ctx, ev, ls->view, l, &ls->sent, to,
		       !dst || gpe_dgram_is_local(ls, dst));
}

int gpe_dgram_submit(struct gpe_ctx *ctx, struct gpe_ev_submit *ev, u8 flags)
{
	const struct gpe_local *loc = *ev->handle;
	struct gpe_lossy_state *ls = &loc->unread->lossy;
	const struct gpe_addr *dsts = ev->dsts ?: &ev->dst;
	struct gpe_lossy l = { .sender = ls->self, .flags = flags };
	int err = gpe_lossy_check(ctx, ev);
	u32 i, n;

	l.sender.port = loc->port;
	/* If other local sockets have rejoined before this one, it reaches nobody. */
	if (err || !ls->view ||
	    (loc->awaits_view && !gpe_view_lists(ctx, ls->view, &l.sender)))
		return err;
	if (ev->anycast && !gpe_dgram_anycast(ctx, ls, ev, &l.sender))
		return -EHOSTUNREACH;
	n = ev->dsts ? ev->n_dsts : ev->unicast;
	for (i = 0; i < n; i++)
		if (!gpe_view_lists(ctx, ls->view, &dsts[i]))
			return -EHOSTUNREACH;
	for (i = 0; i < n; i++)
		gpe_dgram_send(ctx, ev, &l, &dsts[i]);
	if (!n)
		gpe_dgram_send(ctx, ev, &l, NULL);
	return 0;
}

/* ---- receiving ---- */

/* Return the entry of node @rank in @ls, or NULL if out of memory. */
static struct gpe_lossy_peer *
gpe_lossy_peer(const struct gpe_ctx *ctx, struct gpe_lossy_state *ls, u32 rank)
{
	struct gpe_lossy_peer *peer;
	u32 i;

	if (ls->epoch == ctx->ep.epoch && ls->n_peers == ctx->ep.n)
		return &ls->peer[rank];
	peer = gpe_alloc(ctx->ep.n * sizeof(*peer));
	if (!peer)
		return NULL;
	for (i = 0; i < ls->n_peers; i++) {
		const struct gpe_addr *addr = &ls->peer[i].sender;
		int now = gpe_addr_rank(ctx, addr);

		if (now >= 0)
			peer[now] = ls->peer[i];
	}
	gpe_free(ls->peer);
	ls->peer = peer;
	ls->epoch = ctx->ep.epoch;
	ls->n_peers = ctx->ep.n;
	return &peer[rank];
}

/* Deliver @l from node @rank in @view, unless it is a duplicate or was overtaken. */
static void gpe_lossy_accept(struct gpe_ctx *ctx, struct gpe_group *grp,
			     const struct gpe_view *view, u32 rank,
			     const struct gpe_lossy *l)
{
	struct gpe_lossy_peer *peer =
		gpe_lossy_peer(ctx, &grp->unread->lossy, rank);
	bool unicast = l->dst_port;
	struct gpe_rec *rec;

	if (!peer)
		return;
	if (l->lamport <= peer->lamport[unicast]) {
		gpe_count(ctx, GPE_CNT_RX_DUPLICATES);
		return;
	}
	rec = gpe_lossy_deliver(ctx, grp->host, grp, view, l, false);
	if (!rec)
		return;
	peer->sender = l->sender;
	peer->lamport[unicast] = l->lamport;
	/* Report gaps only for multicasts: a lost unicast may be another member's. */
	if (unicast)
		return;
	if (gpe_vid_cmp(&peer->vid, &l->vid) || l->nr <= peer->nr)
		peer->nr = 0;
	rec->lost = min_t(u64, l->nr - peer->nr - 1, U16_MAX);
	ctx->counters[GPE_CNT_MSG_LOST] += rec->lost;
	peer->vid = l->vid;
	peer->nr = l->nr;
}

/* Return the view in which datagram group @grp delivers @l, or NULL. */
static const struct gpe_view *gpe_dgram_rx_view(struct gpe_ctx *ctx,
						const struct gpe_group *grp,
						const struct gpe_lossy *l)
{
	const struct gpe_view *view = grp->unread->lossy.view;

	/* Until its first view, that of an earlier group of this name is kept. */
	if (!view || !grp->view_delivered)
		return NULL;
	/* A departure may have been reported although its view is not installed. */
	if ((l->flags & GPE_MSG_CLIENT) && view != grp->latest &&
	    !gpe_view_lists(ctx, grp->latest, &l->sender))
		return NULL;
	if (gpe_vid_cmp(&view->stamp, &l->vid) &&
	    !gpe_view_lists(ctx, view, &l->sender))
		return NULL;
	return view;
}

/* Likewise for any other group, and the packet @pkt of node @rank. */
static const struct gpe_view *gpe_lossy_rx_view(const struct gpe_ctx *ctx,
						const struct gpe_group *grp,
						const struct gpe_pkt *pkt,
						u32 rank)
{
	const struct gpe_stage *st = gpe_stage_current(ctx, grp);

	if (!st || !gpe_data_enabled(ctx) || gpe_other_epoch(ctx, pkt) ||
	    gpe_vid_cmp(&st->vid, &pkt->lossy.vid) ||
	    !gpe_set_has(st->mask, rank))
		return NULL;
	return st->view;
}

void gpe_lossy_rx(struct gpe_ctx *ctx, const struct gpe_pkt *pkt)
{
	struct gpe_group *grp = gpe_group_by_id(ctx, pkt->lossy.grp_id);
	const struct gpe_view *view = NULL;
	u32 rank = pkt->rank;

	if (rank != GPE_NO_RANK && pkt->epoch == ctx->ep.epoch)
		ctx->pace[rank].rx_bytes += pkt->len;
	if (grp && grp->host && rank != GPE_NO_RANK)
		view = gpe_is_dgram(&grp->props) ?
			       gpe_dgram_rx_view(ctx, grp, &pkt->lossy) :
			       gpe_lossy_rx_view(ctx, grp, pkt, rank);
	if (view)
		gpe_lossy_accept(ctx, grp, view, rank, &pkt->lossy);
	else
		gpe_count(ctx, gpe_data_enabled(ctx) ? GPE_CNT_DROP_MISMATCH :
						       GPE_CNT_DROP_WEDGED);
}
