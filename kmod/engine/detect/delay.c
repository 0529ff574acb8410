// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Detection of slow nodes; see "Rules of slow nodes" in protocol.rst. A node that
 * is never silent is never suspected, however late its packets are, and however
 * many are lost. So each node compares the replies to its probes with those of its
 * best quorum.
 *
 * The tolerance is the longest round trip, and the highest loss rate, that this node
 * accepts. A reply is late if it takes longer, or if it follows a lost probe at a
 * higher loss rate. A path is delayed while its replies take too long, and the
 * others then do not wait for its node. It is slow once late replies have lasted, and
 * its node is then excluded. As in CoDel (RFC 8289), a standing delay counts, and a
 * queue that drains does not.
 *
 * D is the detection time. Nothing here affects safety.
 */
#include "detect/delay.h"
#include "base/epoch.h"
#include "detect/path.h"

/* The tolerance is at least this many retransmission timeouts of the quorum. */
#define GPE_TOLERANCE_RTOS 4
/*
 * The tolerated loss rate is a quarter, above which streams take random loss for
 * congestion (pace.c), plus a multiple of the quorum's. That multiple keeps the
 * sampling error from singling out one of several equally bad paths.
 */
#define GPE_TOLERANCE_LOSS (GPE_LOSS_SAMPLES / 4)
#define GPE_TOLERANCE_LOSS_FACTOR 3
/* Late replies for this many detection times make a path slow. */
#define GPE_STANDING_TIMES 2
/* A queue drains if its delay falls by this share of the time that passes. */
#define GPE_DRAIN_SHARE 4
/* The first hold-down in detection times, and its growth with each relapse. */
#define GPE_SLOW_HOLDDOWN_TIMES 4
#define GPE_RELAPSE_FACTOR 4
/* A path that becomes slow again within this time has relapsed. */
#define GPE_RELAPSE_NS (60000 * GPE_MS)
/* Detection times for which a queue is remembered on a path that is down. */
#define GPE_QUEUE_MEMORY_TIMES 4
/* The operator is told of a delay above this share of D: 50 ms by default. */
#define GPE_REPORT_SHARE 24

/* ---- samples ---- */

void gpe_delay_probed(const struct gpe_node *node, struct gpe_path *p)
{
	p->delay.probed_ns = node->ctx.now;
	if (!p->delay.pending_ns)
		p->delay.pending_ns = node->ctx.now;
}

/* Return the time for which the probes on @p have had no reply, or 0. */
static u64 gpe_probe_pending(const struct gpe_node *node,
			     const struct gpe_path *p)
{
	if (!p->delay.pending_ns)
		return 0;
	return node->ctx.now - p->delay.pending_ns;
}

u64 gpe_delay_timely_max(const struct gpe_node *node)
{
	return node->detect->tolerance_ns - node->detect->tolerance_ns / 8;
}

static u32 gpe_loss_tolerance_for(u32 quorum_loss)
{
	return GPE_TOLERANCE_LOSS + GPE_TOLERANCE_LOSS_FACTOR * quorum_loss;
}

static u32 gpe_loss_tolerance(const struct gpe_node *node)
{
	return gpe_loss_tolerance_for(node->detect->quorum_loss);
}

/* Return true if the round trip @rtt and the rate @loss are well within the tolerance. */
static bool gpe_well_tolerated(const struct gpe_node *node, u64 rtt, u32 loss)
{
	return rtt <= gpe_delay_timely_max(node) &&
	       loss <= gpe_loss_tolerance(node) / 2;
}

/* A slow path must do better than others, or one at the tolerance would flap. */
static bool gpe_reply_is_late(const struct gpe_node *node,
			      const struct gpe_path *p, u64 rtt, u32 loss)
{
	if (p->delay.slow)
		return !gpe_well_tolerated(node, rtt, loss);
	return rtt > node->detect->tolerance_ns ||
	       loss > gpe_loss_tolerance(node);
}

static void gpe_delay_set_slow(const struct gpe_ctx *ctx,
			       struct gpe_path_delay *delay)
{
	u64 holddown = GPE_SLOW_HOLDDOWN_TIMES * ctx->cfg.detect_ns;
	bool relapsed = delay->recovered_ns &&
			ctx->now - delay->recovered_ns < GPE_RELAPSE_NS;

	if (relapsed)
		holddown = GPE_RELAPSE_FACTOR * delay->holddown_ns;
	delay->holddown_ns = min_t(u64, holddown, GPE_FLAP_MAX_NS);
	delay->slow = true;
}

/*
 * Return true if the late reply after @rtt shows that the delay stands. A window of
 * data in front of a slow link may delay replies for many seconds, but it drains.
 */
static bool gpe_delay_stands(const struct gpe_ctx *ctx,
			     const struct gpe_path_delay *delay, u64 rtt)
{
	u64 sent = ctx->now - rtt;

	if (ctx->now - delay->episode_ns <
	    GPE_STANDING_TIMES * ctx->cfg.detect_ns)
		return false;

	/* An earlier probe may have been in the same queue as the first one. */
	if (sent < delay->episode_ns)
		return false;

	return GPE_DRAIN_SHARE * (delay->peak_rtt_ns - rtt) <=
	       sent - delay->peak_sent_ns;
}

static void gpe_delay_late_reply(const struct gpe_ctx *ctx,
				 struct gpe_path_delay *delay, u64 rtt,
				 u32 loss)
{
	if (!delay->episode_ns || rtt >= delay->peak_rtt_ns) {
		delay->peak_rtt_ns = rtt;
		delay->peak_sent_ns = ctx->now - rtt;
	}
	if (!delay->episode_ns)
		delay->episode_ns = ctx->now;
	delay->late_rtt_ns = rtt;
	delay->late_loss = loss;
	delay->timely_ns = 0;

	if (!delay->slow && gpe_delay_stands(ctx, delay, rtt))
		gpe_delay_set_slow(ctx, delay);
}

/*
 * One timely reply does not end an episode. A throttled processor gives such a
 * reply whenever it runs.
 */
static void gpe_delay_timely_reply(const struct gpe_ctx *ctx,
				   struct gpe_path_delay *delay)
{
	u64 needed = delay->slow ? delay->holddown_ns : ctx->cfg.detect_ns;

	if (!delay->timely_ns)
		delay->timely_ns = ctx->now;
	if (ctx->now - delay->timely_ns < needed)
		return;

	if (delay->slow)
		delay->recovered_ns = ctx->now;
	delay->slow = false;
	delay->episode_ns = 0;
}

void gpe_delay_sample(const struct gpe_node *node, struct gpe_path *p, u64 rtt,
		      bool paused)
{
	u64 lag = gpe_lag_max(node) + p->hb.lag_ns;
	struct gpe_path_delay *delay = &p->delay;
	u32 loss = 0;

	delay->replied_ns = node->ctx.now;

	/* Without lag, a sample that looks like a pause is a growing delay. */
	if (!paused || lag <= node->ctx.cfg.heartbeat_ns)
		delay->last_ns = rtt;

	/* A probe that was sent after this one still awaits its reply. */
	delay->pending_ns = 0;
	if (gpe_probe_time(delay->probed_ns) > node->ctx.now - rtt)
		delay->pending_ns = delay->probed_ns;

	/* The loss rate falls slowly after a repair, so it counts only at a new loss. */
	if (gpe_loss_detect(p, node->ctx.now - rtt))
		loss = gpe_loss_rate(p);

	if (gpe_reply_is_late(node, p, rtt, loss))
		gpe_delay_late_reply(&node->ctx, delay, rtt, loss);
	else if (delay->episode_ns)
		gpe_delay_timely_reply(&node->ctx, delay);
}

bool gpe_delay_overdue(const struct gpe_node *node, const struct gpe_path *p)
{
	return gpe_probe_pending(node, p) >
	       gpe_rtt_rto(p) + node->ctx.cfg.heartbeat_ns / 2;
}

u64 gpe_delay_queued(const struct gpe_node *node, const struct gpe_path *p)
{
	u64 memory = GPE_QUEUE_MEMORY_TIMES * node->ctx.cfg.detect_ns;

	if (p->delay.last_ns <= p->rtt.min_ns)
		return 0;
	if (!p->up && node->ctx.now - p->delay.replied_ns > memory)
		return 0;
	return p->delay.last_ns - p->rtt.min_ns;
}

bool gpe_delay_congested(const struct gpe_node *node, const struct gpe_path *p)
{
	return gpe_delay_overdue(node, p) ||
	       gpe_delay_queued(node, p) > node->ctx.cfg.heartbeat_ns;
}

u64 gpe_delay_current(const struct gpe_node *node, const struct gpe_path *p)
{
	u64 rtt = p->rtt.smoothed_ns;

	if (p->delay.slow || (p->delay.episode_ns && !p->delay.timely_ns))
		rtt = p->delay.late_rtt_ns;
	if (p->delay.delayed)
		rtt = max(rtt, gpe_probe_pending(node, p));
	return rtt;
}

/* ---- the tolerance ---- */

/* Return true if this node and @others, of which there must be some, can continue. */
static bool gpe_quorum_with(const struct gpe_epoch *ep, struct gpe_set others)
{
	return !gpe_set_empty(others) &&
	       gpe_quorum(ep, gpe_set_or(others, gpe_set_of(ep->self)));
}

/* Return true if @tolerance is ample for the round trips to some quorum. */
static bool gpe_tolerates_quorum(const struct gpe_node *node, u64 tolerance)
{
	/* A node measures its lag only to within half a heartbeat interval. */
	u64 own_lag = gpe_lag_max(node) + node->ctx.cfg.heartbeat_ns;
	struct gpe_set ranks = GPE_SET_NONE;
	const struct gpe_path *p;

	gpe_for_each_path(p, node) {
		u64 needed;

		if (!p->two_way || p->view_rank == GPE_NO_RANK ||
		    !p->rtt.smoothed_ns)
			continue;

		needed = GPE_TOLERANCE_RTOS * gpe_rtt_rto(p) + p->hb.lag_ns;
		if (needed + own_lag <= tolerance)
			gpe_set_add(&ranks, p->view_rank);
	}
	return gpe_quorum_with(&node->ctx.ep, ranks);
}

/* Return 2/3 D, or, to within a quarter, what the fastest quorum needs. */
static u64 gpe_tolerance(const struct gpe_node *node)
{
	u64 tolerance = div_u64(2 * node->ctx.cfg.detect_ns, 3);

	if (!node->ctx.ep.n)
		return GPE_TOLERANCE_NONE;

	if (gpe_tolerates_quorum(node, tolerance))
		return tolerance;
	if (!gpe_tolerates_quorum(node, GPE_TOLERANCE_NONE))
		return GPE_TOLERANCE_NONE;

	do
		tolerance += tolerance / 4 + 1;
	while (!gpe_tolerates_quorum(node, tolerance));
	return tolerance;
}

/* Return true if the paths with a loss rate of at most @loss lead to a quorum. */
static bool gpe_quorum_within_loss(const struct gpe_node *node, u32 loss)
{
	struct gpe_set ranks = GPE_SET_NONE;
	const struct gpe_path *p;

	gpe_for_each_path(p, node)
		if (p->two_way && p->view_rank != GPE_NO_RANK &&
		    gpe_loss_rate(p) <= loss)
			gpe_set_add(&ranks, p->view_rank);
	return gpe_quorum_with(&node->ctx.ep, ranks);
}

/* Return the loss rate to the best quorum, or GPE_LOSS_SAMPLES if there is none. */
static u32 gpe_quorum_loss(const struct gpe_node *node)
{
	u32 loss = 0;

	if (node->detect->tolerance_ns == GPE_TOLERANCE_NONE)
		return GPE_LOSS_SAMPLES;

	while (loss < GPE_LOSS_SAMPLES && !gpe_quorum_within_loss(node, loss))
		loss++;
	return loss;
}

/*
 * Return true if loss may be about to make @p slow. The other paths are probed less
 * often, so they may only seem better because their samples are older.
 */
static bool gpe_needs_comparison(const struct gpe_node *node,
				 const struct gpe_path *p)
{
	return p->up && p->delay.episode_ns && !p->delay.slow &&
	       gpe_loss_rate(p) > gpe_loss_tolerance(node);
}

/* ---- delayed paths and slow nodes ---- */

/* Return for how long a probe may lack its reply: it may also have been lost. */
static u64 gpe_probe_timeout(const struct gpe_node *node)
{
	return max(node->detect->tolerance_ns, node->ctx.cfg.detect_ns);
}

static bool gpe_path_is_late(const struct gpe_node *node,
			     const struct gpe_path *p)
{
	const struct gpe_path_delay *delay = &p->delay;

	if (p->up && gpe_probe_pending(node, p) > gpe_probe_timeout(node))
		return true;

	/* If the quorum has become as slow as this path was, it is slow no more. */
	if (delay->slow)
		return !gpe_well_tolerated(node, delay->late_rtt_ns,
					   delay->late_loss);

	return delay->last_ns > node->detect->tolerance_ns;
}

/*
 * Return true if only its hold-down keeps @p delayed. The hold-down prevents flapping,
 * so it must not remove a node that has stayed in the view until it was well again.
 */
static bool gpe_path_has_recovered(const struct gpe_node *node,
				   const struct gpe_path *p)
{
	const struct gpe_path_delay *delay = &p->delay;

	if (!delay->timely_ns ||
	    node->ctx.now - delay->timely_ns < node->ctx.cfg.detect_ns)
		return false;
	return gpe_probe_pending(node, p) <= gpe_probe_timeout(node);
}

/*
 * Return true if the heartbeats on @p show that their sender pauses, or has a long
 * delay or much loss to every quorum. With a fast quorum, it would have limited its
 * response time.
 */
static bool gpe_peer_admits_slowness(const struct gpe_node *node,
				     const struct gpe_path *p)
{
	return !gpe_well_tolerated(node, p->hb.response_ns,
				   p->hb.quorum_loss) ||
	       p->hb.lag_ns > node->detect->tolerance_ns / 2;
}

/*
 * Return true if @p is slow only by a loss that its node does not confirm. The
 * cause is then the load on that node's link, or lies on this path alone.
 */
static bool gpe_loss_unconfirmed(const struct gpe_node *node,
				 const struct gpe_path *p)
{
	bool only_loss = p->delay.slow &&
			 p->delay.late_rtt_ns <= gpe_delay_timely_max(node) &&
			 gpe_probe_pending(node, p) <= gpe_probe_timeout(node);

	return only_loss && !gpe_peer_admits_slowness(node, p);
}

/* Note since when the delay of @p is high enough to be reported. */
static void gpe_delay_note_high(const struct gpe_node *node, struct gpe_path *p)
{
	u64 threshold = node->ctx.cfg.detect_ns;
	struct gpe_path_delay *delay = &p->delay;
	bool high;

	if (delay->high_ns)
		threshold -= threshold / 4;
	high = GPE_REPORT_SHARE * p->rtt.smoothed_ns > threshold;

	if (!p->up || !(high || delay->delayed || delay->episode_ns))
		delay->high_ns = 0;
	else if (!delay->high_ns)
		delay->high_ns = node->ctx.now;
}

/* Mark no path as delayed. */
static void gpe_delay_excuse_all(struct gpe_node *node)
{
	struct gpe_path *p;

	gpe_for_each_path(p, node)
		p->delay.delayed = false;
	node->detect->delayed = GPE_SET_NONE;
}

void gpe_delay_check(struct gpe_node *node)
{
	struct gpe_set timely = GPE_SET_NONE, late = GPE_SET_NONE;
	struct gpe_set replying = GPE_SET_NONE;
	struct gpe_detect *det = node->detect;
	struct gpe_path *p;

	det->tolerance_ns = gpe_tolerance(node);
	det->quorum_loss = gpe_quorum_loss(node);
	det->comparing = false;

	gpe_for_each_path(p, node) {
		p->delay.delayed = gpe_path_is_late(node, p);
		gpe_delay_note_high(node, p);
		if (gpe_needs_comparison(node, p))
			det->comparing = true;
		if (!p->two_way || p->view_rank == GPE_NO_RANK)
			continue;

		if (p->delay.delayed && !gpe_path_has_recovered(node, p) &&
		    !gpe_loss_unconfirmed(node, p)) {
			gpe_set_add(&late, p->view_rank);
			continue;
		}
		gpe_set_add(&timely, p->view_rank);
		if (gpe_probe_pending(node, p) <= gpe_probe_timeout(node) / 2)
			gpe_set_add(&replying, p->view_rank);
	}

	/* A node with several paths is delayed only if all of them are. */
	det->delayed = gpe_set_minus(late, timely);

	/*
	 * Unless a quorum keeps replying, this node may be the slow one, or all
	 * are. Its paths then become late one by one, and none is to blame.
	 */
	if (!node->ctx.ep.n || !gpe_quorum_with(&node->ctx.ep, replying))
		gpe_delay_excuse_all(node);
}

bool gpe_delay_admits_loss(const struct gpe_node *node,
			   const struct gpe_path *p)
{
	return gpe_loss_advertised(node) >
	       gpe_loss_tolerance_for(p->hb.quorum_loss) / 2;
}

struct gpe_set gpe_delay_admitted(const struct gpe_node *node)
{
	struct gpe_set ranks = GPE_SET_NONE;
	const struct gpe_path *p;

	if (node->detect->tolerance_ns == GPE_TOLERANCE_NONE)
		return ranks;

	gpe_for_each_path(p, node)
		if (p->view_rank != GPE_NO_RANK &&
		    gpe_peer_admits_slowness(node, p))
			gpe_set_add(&ranks, p->view_rank);
	return ranks;
}

struct gpe_set gpe_delay_slow_nodes(const struct gpe_node *node)
{
	struct gpe_set slow = GPE_SET_NONE;
	const struct gpe_path *p;

	if (gpe_set_empty(node->detect->delayed))
		return slow;

	gpe_for_each_path(p, node)
		if (p->delay.slow && p->view_rank != GPE_NO_RANK &&
		    gpe_peer_admits_slowness(node, p))
			gpe_set_add(&slow, p->view_rank);
	return gpe_set_and(slow, node->detect->delayed);
}
