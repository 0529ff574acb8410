// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Path MTU black hole detection. The engine's caller knows the route's MTU and
 * processes ICMP. But if ICMP is filtered, or a switch silently drops large
 * frames, heartbeats pass and messages never do. So each path is probed
 * periodically with a full-size datagram, similar to Packetization Layer PMTU
 * Discovery (RFC 8899). If only small probes arrive, the MTU is clamped to
 * GPE_PMTU_BASE, and if that size is lost too, to GPE_PMTU_MIN.
 *
 * A PMTU probe carries an odd timestamp, and is paired with a small probe that
 * carries an even one. A reply to the small probe alone indicates loss by size.
 */
#include "detect/pmtu.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/packet.h"
#include "detect/path.h"
#include "detect/timeout.h"

void gpe_pmtu_confirm(struct gpe_node *node, struct gpe_path *p)
{
	p->pmtu.confirmed_ns = node->ctx.now;
	p->pmtu.probes_lost = 0;
}

/*
 * Return true if the next probe of @p has the size from before its clamp. The
 * interval doubles with each lifted clamp: probes miss some faults, such as broken
 * segmentation offload, and then each attempt stalls the streams.
 */
static bool gpe_pmtu_raise_due(const struct gpe_node *node,
			       const struct gpe_path *p)
{
	if (!p->pmtu.clamp)
		return false;
	return node->ctx.now >=
	       p->pmtu.raise_ns + (GPE_PMTU_RAISE_NS << p->pmtu.raises);
}

void gpe_pmtu_probe_acked(struct gpe_node *node, struct gpe_path *p, u64 sent)
{
	/* The large probe counts as lost until its own reply resets the count. */
	if (!(sent & GPE_PROBE_PMTU)) {
		if (sent == p->pmtu.probe_ns)
			p->pmtu.probes_lost++;
		return;
	}

	/* A probe of the size from before the clamp has got through. */
	if (p->pmtu.clamp && sent == p->pmtu.raise_ns) {
		p->pmtu.clamp = 0;
		p->pmtu.raises++;
		gpe_path_notify(node, p, GPE_PATH_ACT_CLAMP);
	}
	gpe_pmtu_confirm(node, p);
}

u32 gpe_pmtu_size(const struct gpe_path *p)
{
	return p->pmtu.clamp ? p->pmtu.clamp : p->pmtu.route;
}

void gpe_pmtu_clamp(struct gpe_node *node, struct gpe_path *p, u32 size)
{
	if (gpe_pmtu_size(p) <= size)
		return;

	if (!p->pmtu.clamp)
		p->pmtu.unclamped = p->pmtu.route;
	p->pmtu.clamp = size;
	p->pmtu.raise_ns = gpe_probe_time(node->ctx.now);
	gpe_pmtu_confirm(node, p);

	/* The loss so far was due to size, not to rate. */
	if (p->view_rank < node->ctx.ep.n)
		gpe_set_del(&node->ctx.paced, p->view_rank);

	gpe_count(&node->ctx, GPE_CNT_PMTU_CLAMPED);
	gpe_path_notify(node, p, GPE_PATH_ACT_CLAMP);
}

/* Return true if @p drops large datagrams; @stalled lowers the threshold. */
static bool gpe_pmtu_blackhole(const struct gpe_node *node,
			       const struct gpe_path *p, bool stalled)
{
	/* A path that loses small probes also loses runs of large ones by chance. */
	u32 by_chance = gpe_loss_rate(p);

	if (stalled)
		return p->pmtu.probes_lost >= GPE_PMTU_HOLE_STALL + by_chance;

	return p->pmtu.probes_lost >= GPE_PMTU_HOLE_PROBES + by_chance &&
	       node->ctx.now - p->pmtu.confirmed_ns > GPE_PMTU_HOLE_NS;
}

/* Pair each PMTU probe with a small one, to detect loss by size. */
static void gpe_pmtu_queue(struct gpe_node *node, const struct gpe_path *p)
{
	gpe_detect_queue(node, p, GPE_TX_PMTU_PROBE);
	gpe_detect_queue(node, p, GPE_TX_PROBE);
}

/* Return true if the MTU of @p must be checked. @stalled: a stream on it is. */
static bool gpe_pmtu_check_due(const struct gpe_node *node,
			       const struct gpe_path *p, bool stalled)
{
	const struct gpe_ctx *ctx = &node->ctx;
	u64 interval = max(GPE_PMTU_PROBE_NS, 10 * ctx->cfg.heartbeat_ns);
	u32 size = gpe_pmtu_size(p);

	if (size <= GPE_PMTU_MIN)
		return false;

	/* The reply to the last probe may still come. */
	if (ctx->now - p->pmtu.probe_ns < gpe_path_rto(node, p->nr))
		return false;

	if (stalled)
		return true;

	/*
	 * A policer, which the rate limit of a paced node suggests, drops large
	 * packets first, like a PMTU black hole.
	 */
	if (p->view_rank < ctx->ep.n && gpe_set_has(ctx->paced, p->view_rank))
		return false;

	/* These large probes would be most of the load on a slow link. */
	if (gpe_delay_congested(node, p))
		return false;

	return size > GPE_PMTU_BASE &&
	       ctx->now - p->pmtu.confirmed_ns >= interval;
}

void gpe_pmtu_tick(struct gpe_node *node)
{
	struct gpe_path *p;

	gpe_for_each_path(p, node) {
		u64 last_stall = p->fo.stall_seen_ns;
		bool stalled;

		if (!p->up || p->skip_probes)
			continue;

		/* Try whether a clamp can be lifted. */
		if (gpe_pmtu_raise_due(node, p))
			gpe_pmtu_queue(node, p);

		/*
		 * A stream is stalled if its receiver has stopped making
		 * progress. It reports that at least with each retransmission
		 * timeout.
		 */
		stalled = last_stall &&
			  node->ctx.now - last_stall < 2 * GPE_RTO_MAX_NS;
		if (!gpe_pmtu_check_due(node, p, stalled))
			continue;

		if (!gpe_pmtu_blackhole(node, p, stalled))
			gpe_pmtu_queue(node, p);
		else if (gpe_pmtu_size(p) > GPE_PMTU_BASE)
			gpe_pmtu_clamp(node, p, GPE_PMTU_BASE);
		else
			gpe_pmtu_clamp(node, p, GPE_PMTU_MIN);
	}
}

u32 gpe_pmtu_pad(const struct gpe_node *node, u32 size, u32 body)
{
	u32 used = GPE_WIRE_HDR + body;

	if (node->ctx.key_id)
		used += GPE_AUTH_TAG_LEN;
	return min_t(u32, size, GPE_DGRAM_MAX) - used;
}

bool gpe_pmtu_probe_send(struct gpe_node *node, struct gpe_path *to)
{
	bool raise = gpe_pmtu_raise_due(node, to);
	u32 size = raise ? to->pmtu.unclamped : gpe_pmtu_size(to);

	if (!gpe_probe_send(node, to, gpe_pmtu_pad(node, size, GPE_PROBE_LEN)))
		return false;

	/* Note which reply would lift the clamp, or indicate loss by size. */
	if (raise)
		to->pmtu.raise_ns = node->ctx.now | GPE_PROBE_PMTU;
	else
		to->pmtu.probe_ns = gpe_probe_time(node->ctx.now);
	return true;
}

/*
 * Choose one fragment length for all paths, since a message is fragmented once
 * for all its receivers.
 */
void gpe_pmtu_update_frag_len(struct gpe_node *node)
{
	struct gpe_ctx *ctx = &node->ctx;
	/*
	 * Data packets name their region, a set of nodes with a generation
	 * number. A new region of all nodes has the longest header.
	 */
	u64 tag = (u64)ctx->regions.generation << GPE_GENERATION_SHIFT;
	u32 overhead = GPE_FRAG_HDR + GPE_AUTH_TAG_LEN +
		       gpe_wide_len(gpe_all(&ctx->ep), tag);
	u32 mtu = GPE_FRAG_MAX + overhead;
	const struct gpe_path *p;

	gpe_for_each_path(p, node)
		if (p->used)
			mtu = min(mtu, p->pmtu.route);
	mtu = max_t(u32, mtu, GPE_FRAG_MIN + overhead);

	/* Round down to a multiple of 8 bytes. */
	ctx->frag_len = (mtu - overhead) & ~7U;
}
