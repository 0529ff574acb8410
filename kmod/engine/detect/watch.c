// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Partial monitoring (compare net/tipc/monitor.c). Heartbeats between all nodes
 * are too costly in a large epoch. There a node normally exchanges them only
 * with its neighbors in the ring of ranks and with the coordinator, and polls
 * the other nodes in turn.
 *
 * A node that sees a sign of trouble raises an alert, during which all nodes
 * monitor each other. So a node never suspects another on a third node's word.
 * In a small epoch the alert is permanent.
 *
 * To poll a node is to probe its paths until they reply. A node is late if one
 * that monitors it has not heard it for a fifth of the detection time.
 */
#include "detect/watch.h"
#include "detect/path.h"

/* Return true if this node and @rank monitor each other even without an alert. */
static bool gpe_always_monitored(const struct gpe_ctx *ctx, u32 rank)
{
	u32 self = ctx->ep.self, distance;

	if (rank == GPE_COORDINATOR || gpe_is_coordinator(ctx))
		return true;

	/* Half of the neighbors are on either side in the ring. */
	distance = max(rank, self) - min(rank, self);
	distance = min(distance, ctx->ep.n - distance);
	return 2 * distance <= GPE_NEIGHBORS;
}

/* ---- alerts ---- */

/*
 * Return true if the alert is over or in its last half detection time, in which
 * other nodes may have left it already.
 */
static bool gpe_alert_ending(const struct gpe_ctx *ctx,
			     const struct gpe_watch *watch)
{
	return ctx->now + ctx->cfg.detect_ns / 2 >= watch->until_ns;
}

/*
 * Return true if heartbeats can be expected from all nodes: they have had two
 * heartbeat intervals to join the alert, and have not left it.
 */
static bool gpe_alert_established(const struct gpe_ctx *ctx,
				  const struct gpe_watch *watch)
{
	return ctx->now >= watch->since_ns + 2 * ctx->cfg.heartbeat_ns &&
	       !gpe_alert_ending(ctx, watch);
}

/* Be alert for the next two detection times. */
static void gpe_alert_extend(struct gpe_node *node)
{
	struct gpe_watch *watch = &node->detect->watch;
	const struct gpe_ctx *ctx = &node->ctx;

	/* The other nodes need time to join again, so this is a new alert. */
	if (gpe_alert_ending(ctx, watch)) {
		watch->since_ns = ctx->now;
		watch->late = GPE_SET_NONE;
	}
	watch->until_ns =
		max(watch->until_ns, ctx->now + 2 * ctx->cfg.detect_ns);
}

void gpe_watch_alert(struct gpe_node *node)
{
	gpe_alert_extend(node);
	/* Until then, our heartbeats raise the alert at their receivers. */
	node->detect->watch.propagate_ns =
		node->ctx.now + node->ctx.cfg.detect_ns / 4;
}

void gpe_watch_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_watch *watch = &node->detect->watch;

	if (!(pkt->hb.flags & GPE_HBF_ALERT))
		return;
	if (node->path[pkt->path].view_rank == GPE_NO_RANK ||
	    pkt->epoch != node->ctx.ep.epoch)
		return;

	/*
	 * The coordinator repeats the flag, since its sender may not reach all
	 * nodes. If other nodes did so too, the alert would never end.
	 */
	if (gpe_is_coordinator(&node->ctx))
		gpe_watch_alert(node);
	else
		gpe_alert_extend(node);

	watch->late = gpe_set_or(watch->late, pkt->hb.late);
}

/* Move the time from which the silence on @p, a path within the view, counts. */
static void gpe_update_unmonitored(struct gpe_node *node, struct gpe_path *p,
				   bool established)
{
	const struct gpe_watch *watch = &node->detect->watch;
	const struct gpe_ctx *ctx = &node->ctx;
	u64 backdate;

	if (!established) {
		/* Silence means nothing if no packet was expected. */
		if (!p->polled && !gpe_always_monitored(ctx, p->view_rank))
			p->unmonitored_ns = ctx->now;
		return;
	}

	/*
	 * The silence of a late node counts from half a detection time before
	 * the alert. Otherwise a crash would take that much longer to detect.
	 */
	if (gpe_set_has(watch->late, p->view_rank)) {
		backdate = min(watch->since_ns, ctx->cfg.detect_ns / 2);
		p->unmonitored_ns =
			min(p->unmonitored_ns, watch->since_ns - backdate);
	}
}

/*
 * Return true if @p is so slow that an alert raised on demand would come too late to
 * hear from its node within the detection time. A queue counts for less than distance:
 * the alert itself may be causing it, and would then never end.
 */
static bool gpe_too_far_for_alert(const struct gpe_ctx *ctx,
				  const struct gpe_path *p)
{
	return 8 * p->rtt.min_ns > ctx->cfg.detect_ns ||
	       2 * p->delay.last_ns > ctx->cfg.detect_ns;
}

bool gpe_watch_check(struct gpe_node *node)
{
	const struct gpe_ctx *ctx = &node->ctx;
	bool established = gpe_alert_established(ctx, &node->detect->watch);
	struct gpe_set healthy = gpe_set_of(ctx->ep.self);
	u64 max_silence = ctx->cfg.detect_ns / 2;
	struct gpe_path *p;

	gpe_for_each_path(p, node) {
		if (!p->up || p->view_rank == GPE_NO_RANK)
			continue;

		gpe_update_unmonitored(node, p, established);
		if (p->two_way && p->hb.epoch == ctx->ep.epoch &&
		    gpe_path_silence(node, p) < max_silence &&
		    !gpe_too_far_for_alert(ctx, p))
			gpe_set_add(&healthy, p->view_rank);
	}

	if (ctx->state != GPE_ST_NORMAL ||
	    !gpe_set_equal(healthy, gpe_all(&ctx->ep)))
		return true;

	/* With so few heartbeats, too, an alert on demand would come too late. */
	return 4 * ctx->cfg.heartbeat_ns > max_silence;
}

/* ---- polling ---- */

/* Return true if a reply on @p is missing, or its RTT needs more samples. */
static bool gpe_poll_unfinished(const struct gpe_node *node,
				const struct gpe_path *p)
{
	const struct gpe_ctx *ctx = &node->ctx;
	bool probe_pending = p->polled &&
			     p->heard_ns < node->detect->watch.tick_ns;
	bool pmtu_pending = p->pmtu.probe_ns > p->pmtu.confirmed_ns &&
			    ctx->now - p->pmtu.probe_ns < ctx->cfg.detect_ns;

	return probe_pending || pmtu_pending || gpe_rtt_unstable(node, p);
}

void gpe_watch_tick(struct gpe_node *node)
{
	struct gpe_watch *watch = &node->detect->watch;
	struct gpe_ctx *ctx = &node->ctx;
	bool alert = gpe_watch_is_alert(watch, ctx->now);
	bool monitor_outside = gpe_is_coordinator(ctx);
	struct gpe_path *p;

	/* Poll the next rank, besides those that the other layers wait for. */
	watch->turn++;
	if (watch->turn >= ctx->ep.n)
		watch->turn = 0;
	gpe_set_add(&ctx->awaited, watch->turn);

	/*
	 * Continue the unfinished polls. Addresses outside the view are left to
	 * the coordinator, unless one of them is up here.
	 */
	gpe_for_each_path(p, node) {
		if (!p->up)
			continue;

		if (p->view_rank == GPE_NO_RANK)
			monitor_outside = true;
		else if (gpe_poll_unfinished(node, p))
			gpe_set_add(&ctx->awaited, p->view_rank);
	}

	gpe_for_each_path(p, node) {
		u32 rank = p->view_rank;

		if (rank == GPE_NO_RANK) {
			p->polled = false;
			p->skip_probes = false;
			p->skip_heartbeats = !alert && !monitor_outside;
		} else {
			p->polled = watch->large &&
				    gpe_set_has(ctx->awaited, rank);
			p->skip_probes = !alert && !p->polled;
			p->skip_heartbeats = !alert &&
					     !gpe_always_monitored(ctx, rank);
		}

		/* Do not count the gap as the delay of a heartbeat. */
		if (p->skip_heartbeats)
			p->hb.rx_ns = 0;
	}

	ctx->awaited = GPE_SET_NONE;
	watch->tick_ns = ctx->now;
}

void gpe_watch_fill(const struct gpe_node *node, struct gpe_pkt_hb *hb)
{
	const struct gpe_watch *watch = &node->detect->watch;
	const struct gpe_ctx *ctx = &node->ctx;
	bool propagate = ctx->now < watch->propagate_ns;
	bool direct_grants;

	hb->late = GPE_SET_NONE;
	if (!watch->large)
		return;

	if (propagate)
		hb->flags |= GPE_HBF_ALERT;
	if (propagate || gpe_is_coordinator(ctx))
		hb->late = node->detect->late;

	/*
	 * The coordinator requests the lease for all nodes, except while an
	 * alert has a reason and direct grants have taken over. Otherwise a node
	 * that reaches only the coordinator could not be excluded in time.
	 */
	direct_grants = propagate && gpe_alert_established(ctx, watch);
	if (gpe_is_coordinator(ctx) && ctx->state == GPE_ST_NORMAL &&
	    !direct_grants)
		hb->flags |= GPE_HBF_PROXY;
}

void gpe_watch_new_epoch(struct gpe_node *node)
{
	struct gpe_watch *watch = &node->detect->watch;
	const struct gpe_epoch *ep = &node->ctx.ep;

	*watch = (struct gpe_watch){ .turn = ep->self };
	watch->large = ep->n > GPE_NEIGHBORS + 1;
	if (!watch->large)
		watch->until_ns = U64_MAX;
}
