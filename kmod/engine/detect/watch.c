// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * In a large epoch, a calm node exchanges heartbeats only with its neighbors and the
 * coordinator, and polls the others in turn. In an alert, all monitor each other. So
 * each node decides by itself whom it suspects (compare net/tipc/monitor.c).
 */
#include "detect/watch.h"
#include "detect/path.h"

/* Return true if this node and @rank exchange heartbeats even without an alert. */
static bool gpe_watch_near(const struct gpe_epoch *ep, u32 rank)
{
	u32 apart = max_t(u32, rank, ep->self) - min_t(u32, rank, ep->self);

	return !rank || !ep->self ||
	       2 * min(apart, ep->n - apart) <= GPE_NEIGHBORS;
}

/* Return true if the others have had time to join the alert, and have not left it. */
static bool gpe_watch_mutual(const struct gpe_ctx *ctx,
			     const struct gpe_watch *w)
{
	return ctx->now >= w->since_ns + 2 * ctx->cfg.heartbeat_ns &&
	       ctx->now + ctx->cfg.detect_ns / 2 < w->until_ns;
}

void gpe_watch_alert(struct gpe_node *node, bool tell)
{
	u64 now = node->ctx.now, detect = node->ctx.cfg.detect_ns;
	struct gpe_watch *w = &node->detect->watch;

	if (now + detect / 2 >= w->until_ns) {
		w->since_ns = now;
		w->late = GPE_SET_NONE;
	}
	w->until_ns = max(w->until_ns, now + 2 * detect);
	if (tell)
		w->tell_ns = now + detect / 4;
}

bool gpe_watch_check(struct gpe_node *node)
{
	const struct gpe_watch *w = &node->detect->watch;
	const struct gpe_ctx *ctx = &node->ctx;
	struct gpe_set sound = gpe_set_of(ctx->ep.self);
	bool mutual = gpe_watch_mutual(ctx, w);
	u64 half = ctx->cfg.detect_ns / 2;
	struct gpe_path *p;

	gpe_for_each_path(p, node) {
		u32 rank = p->view_rank;

		if (!p->up || rank == GPE_NO_RANK)
			continue;
		if (!mutual && !p->polled && !gpe_watch_near(&ctx->ep, rank))
			p->excused_ns = ctx->now;
		else if (mutual && gpe_set_has(w->late, rank))
			p->excused_ns =
				min(p->excused_ns,
				    w->since_ns - min(w->since_ns, half));
		if (p->two_way && p->hb.epoch == ctx->ep.epoch &&
		    gpe_path_silence(node, p) < half)
			gpe_set_add(&sound, rank);
	}
	return ctx->state != GPE_ST_NORMAL ||
	       !gpe_set_equal(sound, gpe_all(&ctx->ep)) ||
	       4 * max(ctx->cfg.heartbeat_ns, node->response_max_ns) > half;
}

/* Return true if a reply on @p is missing, or its RTT needs more samples. */
static bool gpe_watch_unfinished(const struct gpe_node *node,
				 const struct gpe_path *p)
{
	return (p->polled && p->heard_ns < node->detect->watch.tick_ns) ||
	       (p->pmtu.probe_ns > p->pmtu.confirmed_ns &&
		node->ctx.now - p->pmtu.probe_ns < node->ctx.cfg.detect_ns) ||
	       gpe_rtt_unstable(node, p);
}

void gpe_watch_tick(struct gpe_node *node)
{
	struct gpe_watch *w = &node->detect->watch;
	struct gpe_ctx *ctx = &node->ctx;
	bool calm = ctx->now >= w->until_ns, outside = !ctx->ep.self;
	struct gpe_path *p;

	w->turn = w->turn + 1 < ctx->ep.n ? w->turn + 1 : 0;
	gpe_set_add(&ctx->awaited, w->turn);
	gpe_for_each_path(p, node) {
		if (p->up && p->view_rank == GPE_NO_RANK)
			outside = true;
		else if (p->up && gpe_watch_unfinished(node, p))
			gpe_set_add(&ctx->awaited, p->view_rank);
	}
	gpe_for_each_path(p, node) {
		u32 rank = p->view_rank;
		bool in = rank != GPE_NO_RANK;

		p->quiet = calm &&
			   !(in ? gpe_watch_near(&ctx->ep, rank) : outside);
		p->polled = w->large && in && gpe_set_has(ctx->awaited, rank);
		p->rests = calm && in && !p->polled;
		if (p->quiet)
			p->hb.rx_ns = 0;
	}
	ctx->awaited = GPE_SET_NONE;
	w->tick_ns = ctx->now;
}

void gpe_watch_fill(const struct gpe_node *node, struct gpe_pkt_hb *hb)
{
	const struct gpe_watch *w = &node->detect->watch;
	const struct gpe_ctx *ctx = &node->ctx;
	bool tell = ctx->now < w->tell_ns;

	hb->late = GPE_SET_NONE;
	if (!w->large || (ctx->ep.self && !tell))
		return;
	hb->flags |= tell ? GPE_HBF_ALERT : 0;
	if (!ctx->ep.self && ctx->state == GPE_ST_NORMAL &&
	    !(tell && gpe_watch_mutual(ctx, w)))
		hb->flags |= GPE_HBF_PROXY;
	hb->late = node->detect->late;
}
