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
	return p->pmtu.clamp &&
	       node->ctx.now >=
		       p->pmtu.raise_ns + (GPE_PMTU_RAISE_NS << p->pmtu.raises);
}

void gpe_pmtu_probe_acked(struct gpe_node *node, struct gpe_path *p, u64 sent)
{
	if (p->pmtu.clamp && (sent & 1) && sent == p->pmtu.raise_ns) {
		p->pmtu.clamp = 0;
		p->pmtu.raises++;
		gpe_path_notify(node, p, GPE_PATH_ACT_CLAMP);
	}
	if (sent & 1)
		gpe_pmtu_confirm(node, p);
	else if (sent == p->pmtu.probe_ns)
		p->pmtu.probes_lost++;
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
	p->pmtu.raise_ns = node->ctx.now & ~1ULL;
	gpe_pmtu_confirm(node, p);
	gpe_count(&node->ctx, GPE_CNT_PMTU_CLAMPED);
	/* The loss so far was due to size, not to rate. */
	if (p->view_rank < node->ctx.ep.n)
		gpe_set_del(&node->ctx.paced, p->view_rank);
	gpe_path_notify(node, p, GPE_PATH_ACT_CLAMP);
}

/* Return true if @p drops large datagrams; @stalled lowers the threshold. */
static bool gpe_pmtu_blackhole(const struct gpe_node *node,
			       const struct gpe_path *p, bool stalled)
{
	return stalled ? p->pmtu.probes_lost >= GPE_PMTU_HOLE_STALL :
			 p->pmtu.probes_lost >= GPE_PMTU_HOLE_PROBES &&
				 node->ctx.now - p->pmtu.confirmed_ns >
					 GPE_PMTU_HOLE_NS;
}

/* Pair each PMTU probe with a small one, to detect loss by size. */
static void gpe_pmtu_queue(struct gpe_node *node, const struct gpe_path *p)
{
	gpe_detect_queue(node, p, GPE_TX_PMTU_PROBE);
	gpe_detect_queue(node, p, GPE_TX_PROBE);
}

void gpe_pmtu_tick(struct gpe_node *node)
{
	u64 every = max(GPE_PMTU_PROBE_NS, 10 * node->ctx.cfg.heartbeat_ns);
	struct gpe_path *p;

	gpe_for_each_path(p, node) {
		u32 size = gpe_pmtu_size(p);
		bool stalled = p->fo.stall_seen_ns &&
			       node->ctx.now - p->fo.stall_seen_ns <
				       2 * GPE_RTO_MAX_NS;

		if (p->rests)
			continue;
		if (p->up && gpe_pmtu_raise_due(node, p))
			gpe_pmtu_queue(node, p);
		if (!p->up || size <= GPE_PMTU_MIN ||
		    node->ctx.now - p->pmtu.probe_ns <
			    gpe_path_rto(node, p->nr))
			continue;
		if (!stalled &&
		    (size <= GPE_PMTU_BASE ||
		     node->ctx.now - p->pmtu.confirmed_ns < every))
			continue;
		/* A policer drops large packets first, like a PMTU black hole. */
		if (!stalled && p->view_rank < node->ctx.ep.n &&
		    gpe_set_has(node->ctx.paced, p->view_rank))
			continue;
		if (gpe_pmtu_blackhole(node, p, stalled))
			gpe_pmtu_clamp(node, p,
				       size > GPE_PMTU_BASE ? GPE_PMTU_BASE :
							      GPE_PMTU_MIN);
		else
			gpe_pmtu_queue(node, p);
	}
}

u32 gpe_pmtu_pad(const struct gpe_node *node, u32 size, u32 body)
{
	return min_t(u32, size, GPE_DGRAM_MAX) - GPE_WIRE_HDR - body -
	       (node->ctx.key_id ? GPE_AUTH_TAG_LEN : 0);
}

bool gpe_pmtu_probe_send(struct gpe_node *node, struct gpe_path *to)
{
	bool raise = gpe_pmtu_raise_due(node, to);
	u32 size = raise ? to->pmtu.unclamped : gpe_pmtu_size(to);

	if (!gpe_probe_send(node, to, gpe_pmtu_pad(node, size, GPE_PROBE_LEN),
			    false))
		return false;
	if (raise)
		to->pmtu.raise_ns = node->ctx.now | 1;
	else
		to->pmtu.probe_ns = node->ctx.now & ~1ULL;
	return true;
}

void gpe_pmtu_update_frag_len(struct gpe_node *node)
{
	const u32 overhead =
		GPE_FRAG_HDR + GPE_AUTH_TAG_LEN +
		gpe_wide_len(gpe_all(&node->ctx.ep),
			     (u64)node->ctx.regions.generation << 32);
	u32 mtu = GPE_FRAG_MAX + overhead;
	const struct gpe_path *p;

	gpe_for_each_path(p, node)
		if (p->used)
			mtu = min(mtu, p->pmtu.route);
	mtu = max_t(u32, mtu, GPE_FRAG_MIN + overhead);
	node->ctx.frag_len = (mtu - overhead) & ~7U;
}
