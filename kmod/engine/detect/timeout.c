// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Retransmission timeouts. Probes sample the RTT of each path, which is
 * smoothed as in RFC 6298. Steps that involve several nodes (promises, votes,
 * flush, admission) have their timeouts extended by the largest RTO between any
 * two nodes. Each node advertises its own largest RTO in heartbeats. Slow nodes
 * that a quorum can do without do not count (delay.c).
 *
 * The suspicion timeout grows with the lag (scheduling delay) of both nodes; see
 * "Suspicion timeout" in protocol.rst, and Dadgar et al., Lifeguard, DSN-W 2018.
 * Lag is the maximum of the last 10 to 20 seconds, since a machine that has paused
 * once may pause again.
 *
 * The response time of a node is the largest RTO of its paths.
 */
#include "detect/timeout.h"
#include "gpe_info.h"
#include "base/node.h"
#include "wire/packet.h"
#include "detect/path.h"

/* This many long RTT samples in a row indicate a slow path, not a pause. */
#define GPE_PAUSES 3

/* ---- RTT and RTO ---- */

void gpe_rtt_update(struct gpe_path *p, u64 rtt)
{
	rtt = min_t(u64, rtt, GPE_RTT_MAX_NS);

	/* The minimum creeps up by 4 ms a second, in case the route changes. */
	p->rtt.min_ns += (p->rtt.sampled_ns - p->rtt.aged_ns) / 256;
	p->rtt.aged_ns = p->rtt.sampled_ns;
	if (!p->rtt.smoothed_ns || rtt < p->rtt.min_ns)
		p->rtt.min_ns = rtt;

	gpe_rtt_smooth(&p->rtt.smoothed_ns, &p->rtt.var_ns, rtt);
}

/* A pause of either node must not inflate the RTO of a fast path. */
bool gpe_rtt_skewed_by_pause(const struct gpe_node *node, struct gpe_path *p,
			     u64 rtt)
{
	const struct gpe_ctx *ctx = &node->ctx;
	u64 lag = gpe_lag_max(node) + p->hb.lag_ns;
	u64 rto = gpe_rtt_rto(p);
	bool unusual = 2 * rtt > ctx->cfg.detect_ns && rtt > rto;
	bool explained = rtt <= lag + rto + ctx->cfg.heartbeat_ns;

	if (!unusual || !explained) {
		p->rtt.pauses = 0;
		return false;
	}

	/* The probes that were in flight together count as one pause. */
	if (ctx->now - rtt >= p->rtt.paused_ns) {
		p->rtt.pauses++;
		p->rtt.paused_ns = ctx->now;
	}
	return p->rtt.pauses < GPE_PAUSES;
}

void gpe_rtt_probe_acked(struct gpe_node *node, struct gpe_path *p, u64 sent)
{
	u64 rtt = node->ctx.now - sent;
	bool paused;

	/* Ignore a reply that a newer one has overtaken: it is an outlier. */
	if (sent <= p->rtt.sampled_ns)
		return;
	p->rtt.sampled_ns = sent;

	paused = gpe_rtt_skewed_by_pause(node, p, rtt);
	gpe_delay_sample(node, p, rtt, paused);
	if (paused)
		return;
	gpe_rtt_update(p, rtt);
	gpe_rtt_publish(node, p->view_rank);
}

u64 gpe_rtt_rto(const struct gpe_path *p)
{
	return min_t(u64, p->rtt.smoothed_ns + 4 * p->rtt.var_ns,
		     GPE_RTT_MAX_NS);
}

bool gpe_rtt_unstable(const struct gpe_node *node, const struct gpe_path *p)
{
	if (!p->rtt.smoothed_ns || p->delay.episode_ns)
		return true;

	if (gpe_loss_recent(node, p) || node->detect->comparing)
		return true;

	/* Replies tell whether a queue is in front of this node. */
	if (node->ctx.now < node->lag.own_queue_until)
		return true;

	return 4 * p->rtt.var_ns > node->ctx.cfg.heartbeat_ns ||
	       gpe_delay_overdue(node, p);
}

u64 gpe_path_rto(const struct gpe_node *node, u16 path)
{
	u64 rto = 0;

	if (path < GPE_PATHS_MAX)
		rto = gpe_rtt_rto(&node->path[path]);
	return max_t(u64, GPE_CTL_RTX_NS, rto);
}

void gpe_rtt_publish(struct gpe_node *node, u32 rank)
{
	const struct gpe_path_rtt *rtt;
	struct gpe_epoch_node *enode;

	if (rank >= node->ctx.ep.n)
		return;

	enode = &node->ctx.ep.nodes[rank];
	enode->wait_ns = gpe_path_rto(node, enode->path);
	enode->rtt_ns = 0;
	if (enode->path >= GPE_PATHS_MAX)
		return;

	rtt = &node->path[enode->path].rtt;
	enode->rtt_ns = rtt->smoothed_ns;
	enode->min_rtt_ns = rtt->min_ns;
}

const struct gpe_path *gpe_path_high_rtt(const struct gpe_node *node)
{
	const struct gpe_path *p, *slowest = NULL;
	u64 detect = node->ctx.cfg.detect_ns;
	u64 limit;

	/* Warn as soon as the lease is shorter than the round trip calls for. */
	limit = min(detect, gpe_lease_limit(node) / GPE_LEASE_RTTS);

	gpe_for_each_path(p, node) {
		if (!p->up || p->view_rank >= node->ctx.ep.n)
			continue;
		if (p->rtt.smoothed_ns > limit) {
			slowest = p;
			limit = p->rtt.smoothed_ns;
		}
	}
	return slowest;
}

void gpe_rtt_update_response_max(struct gpe_node *node)
{
	u64 limit = gpe_delay_timely_max(node);
	u64 own = 0, advertised = 0;
	const struct gpe_path *p;
	bool high_rtt;

	gpe_for_each_path(p, node) {
		/*
		 * Nothing would correct a bad estimate of a silent node, and
		 * nobody waits for a delayed one.
		 */
		if (!p->up || p->delay.delayed)
			continue;
		own = max(own, gpe_rtt_rto(p));
		advertised = max(advertised, p->hb.response_ns);
	}
	own = min(own, limit);
	advertised = min(advertised, limit);

	node->response_own_ns = own;
	node->response_max_ns =
		min_t(u64, max(own, advertised), GPE_RTT_MAX_NS);

	/* Notify the host when the warning of a slow network begins or ends. */
	high_rtt = gpe_path_high_rtt(node);
	if (high_rtt != node->high_rtt)
		node->act_node = true;
	node->high_rtt = high_rtt;
}

u64 gpe_response_time_max(const struct gpe_node *node)
{
	return node->response_max_ns;
}

/*
 * The timeout grows with the detection time. Otherwise a pause that the failure
 * detector tolerates would exclude a node in each view change.
 */
u64 gpe_ballot_timeout(const struct gpe_node *node)
{
	return max(GPE_READY_WAIT_NS, div_u64(5 * node->ctx.cfg.detect_ns, 6)) +
	       2 * node->response_max_ns;
}

/* ---- lag and suspicion timeout ---- */

/* The recent maximum is that of two periods: the current and the previous. */
void gpe_lag_record(struct gpe_node *node, u64 lag)
{
	struct gpe_lag *l = &node->lag;
	u64 age = node->ctx.now - l->since_ns;

	if (age >= GPE_LAG_PERIOD_NS) {
		l->prev_max_ns = age < 2 * GPE_LAG_PERIOD_NS ? l->max_ns : 0;
		l->max_ns = 0;
		l->since_ns = node->ctx.now;
	}
	l->max_ns = max(l->max_ns, lag);
}

u64 gpe_lag_max(const struct gpe_node *node)
{
	const struct gpe_lag *lag = &node->lag;
	u64 age = node->ctx.now - lag->since_ns;

	/* Only gpe_lag_record() starts a new period, so they may be outdated. */
	if (age >= 2 * GPE_LAG_PERIOD_NS)
		return 0;
	if (age >= GPE_LAG_PERIOD_NS)
		return lag->max_ns;
	return max(lag->max_ns, lag->prev_max_ns);
}

/* Return true if heartbeats on @p wait behind other packets, which keep arriving. */
static bool gpe_queue_seen(struct gpe_node *node, struct gpe_path *p)
{
	u64 last_hb = max(p->hb.seq_ns, p->unmonitored_ns);
	u64 detect = node->ctx.cfg.detect_ns;
	struct gpe_lag *lag = &node->lag;

	/*
	 * One heartbeat in the middle of the queue hides it for half a detection
	 * time, so the conclusion must last longer than that.
	 */
	if (node->ctx.now > last_hb + detect / 2 &&
	    gpe_heartbeat_missed(node, last_hb, p->heard_ns))
		p->hb.queue_until = p->heard_ns + detect;

	lag->own_queue_until = max(lag->own_queue_until, p->hb.queue_until);
	return node->ctx.now < p->hb.queue_until;
}

/*
 * Return true if the node at @p sees a queue that may delay its sender's heartbeats
 * to us. If that delays our probes too, the queue is in front of the node itself.
 */
static bool gpe_queue_reported(const struct gpe_node *node,
			       const struct gpe_path *p)
{
	return (p->hb.flags & GPE_HBF_QUEUE) &&
	       node->ctx.now < p->hb.seq_ns + node->ctx.cfg.detect_ns / 2 &&
	       !gpe_delay_congested(node, p);
}

/* Return true if a prompt reply on @p has just shown that no queue is in front of us. */
static bool gpe_replies_promptly(const struct gpe_node *node,
				 const struct gpe_path *p)
{
	return node->ctx.now <
		       p->delay.replied_ns + node->ctx.cfg.detect_ns / 2 &&
	       !gpe_delay_congested(node, p);
}

/*
 * If a link suddenly becomes slow, a whole congestion window queues up in front
 * of it, and heartbeats wait behind that data. Their absence must not cause
 * suspicions; see "Queued heartbeats" in protocol.rst. But the crash of a node
 * whose heartbeats cannot be in that queue must be detected as fast as ever.
 */
void gpe_queue_check(struct gpe_node *node)
{
	u32 words = DIV_ROUND_UP(node->paths_end, BITS_PER_LONG), i;
	struct gpe_paths seen = {}, reported = {};
	struct gpe_detect *det = node->detect;
	struct gpe_lag *lag = &node->lag;
	u64 reported_ns = 0;
	bool prompt = false;
	struct gpe_path *p;

	gpe_for_each_path(p, node) {
		if (!p->up)
			continue;

		if (gpe_queue_seen(node, p))
			gpe_paths_add(&seen, p);
		else if (!prompt)
			prompt = gpe_replies_promptly(node, p);

		if (!gpe_queue_reported(node, p))
			continue;
		reported_ns = max(reported_ns, p->hb.seq_ns);
		for (i = 0; i < words; i++)
			reported.map[i] |= p->reaches.map[i];
	}

	/* Two nodes that relied on each other's reports would never give one up. */
	if (node->ctx.now < lag->own_queue_until) {
		lag->queue_until = lag->own_queue_until;
		det->queued = seen;
		if (!prompt)
			memset(&det->queued, 0xff, sizeof(det->queued));
	} else if (reported_ns) {
		lag->queue_until = reported_ns + node->ctx.cfg.detect_ns / 2;
		det->queued = reported;
	}
}

u64 gpe_suspect_timeout(const struct gpe_node *node, const struct gpe_path *p)
{
	u64 lag = gpe_lag_max(node) + p->hb.lag_ns + 4 * p->rtt.var_ns;
	u64 detect = node->ctx.cfg.detect_ns;

	/* Queued heartbeats do not revive a path that is already down. */
	if (p->up && node->ctx.now < node->lag.queue_until &&
	    gpe_paths_has(&node->detect->queued, p))
		return GPE_SUSPECT_QUEUED * detect;

	/* The extension has a limit, so that every crash is detected. */
	return detect + min(lag, GPE_SUSPECT_SLACK * detect);
}
