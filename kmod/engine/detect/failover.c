// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Path failover and black hole detection. "Path failover" and "Black holes" in
 * protocol.rst give the steps by which a stalled stream escalates, and the reasons.
 */
#include "detect/failover.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/packet.h"
#include "detect/heartbeat.h"
#include "detect/pmtu.h"
#include "detect/negotiate.h"
#include "detect/path.h"
#include "detect/timeout.h"

/* Thresholds of a stalled stream, and hold-down, in detection times. */
enum {
	GPE_STALL_FAILOVER = 3,
	GPE_STALL_PROBE = 5,
	GPE_STALL_CLAMP = 7,
	GPE_STALL_BLACKHOLE = 10,
	GPE_STALL_LIMIT = 20,
	GPE_HOLDDOWN = 10,
};

/* Minimum unit of the GPE_STALL_* thresholds: an RTO can be this long. */
#define GPE_STALL_MIN_NS (300 * GPE_MS)
/*
 * A black-holed path is restored only after at least GPE_DATA_PROBES_MIN data
 * probes. At GPE_DATA_PROBES_MAX the counts of sent and acknowledged probes are
 * halved, which gives recent probes more weight.
 */
#define GPE_DATA_PROBES_MIN 16
#define GPE_DATA_PROBES_MAX 32

/* Path states, in ascending order of preference. */
enum {
	GPE_PATH_DOWN,
	GPE_PATH_BLACKHOLE,
	GPE_PATH_UNREACHABLE,
	GPE_PATH_DEMOTED,
	GPE_PATH_ACTIVE
};

/* ---- path selection ---- */

static u32 gpe_path_state(const struct gpe_node *node, const struct gpe_path *p)
{
	if (!p->up)
		return GPE_PATH_DOWN;
	if (p->fo.blackhole)
		return GPE_PATH_BLACKHOLE;
	/*
	 * Do not return to a recovered path before the peer lists us as
	 * reachable, or the link would appear asymmetric.
	 */
	if (p->fo.unreachable || !p->two_way)
		return GPE_PATH_UNREACHABLE;
	return node->ctx.now < p->fo.holddown_until ? GPE_PATH_DEMOTED :
						      GPE_PATH_ACTIVE;
}

bool gpe_failover_prefer(const struct gpe_node *node, const struct gpe_path *p,
			 const struct gpe_path *than)
{
	u32 a = gpe_path_state(node, p), b = gpe_path_state(node, than);

	return a != b ? a > b :
			a == GPE_PATH_DEMOTED &&
				p->fo.holddown_until < than->fo.holddown_until;
}

static bool gpe_path_has_backup(const struct gpe_node *node,
				const struct gpe_path *p)
{
	const struct gpe_path *q;

	gpe_for_each_path_to(q, node, p->id, p->inc)
		if (q != p && gpe_path_state(node, q) > GPE_PATH_BLACKHOLE)
			return true;
	return false;
}

/*
 * Avoid path @p for a while (hold-down) if its node's last packet on any path,
 * at time @latest, is over 1.5 heartbeat intervals newer than the last on @p.
 * Heartbeats are sent on all paths together, so @p has failed. Return true if
 * @p was not in hold-down before.
 */
static bool gpe_path_demote(struct gpe_node *node, struct gpe_path *p,
			    u64 latest)
{
	bool was = node->ctx.now < p->fo.holddown_until;

	if (2 * latest <=
	    2 * gpe_path_heard(p) + 3 * node->ctx.cfg.heartbeat_ns)
		return false;
	p->fo.holddown_until =
		node->ctx.now + GPE_HOLDDOWN * node->ctx.cfg.detect_ns;
	return !was;
}

bool gpe_failover_check_silent(struct gpe_node *node)
{
	struct gpe_path *p, *q;
	bool changed = false;

	gpe_for_each_path(p, node) {
		u64 latest = 0;

		/* No path has been heard later than now. */
		if (p->view_rank >= node->ctx.ep.n || !p->up ||
		    node->ctx.now - p->heard_ns <= node->ctx.cfg.heartbeat_ns)
			continue;
		gpe_for_each_path_to(q, node, p->id, p->inc)
			if (!q->departed)
				latest = max(latest, q->heard_ns);
		changed |= gpe_path_demote(node, p, latest);
	}
	return changed;
}

/* ---- stalled streams ---- */

static void gpe_data_probes_begin(struct gpe_node *node, struct gpe_path *p)
{
	p->fo.probes_sent = 0;
	p->fo.probes_acked = 0;
	p->fo.probe_start_ns = node->ctx.now;
}

static void gpe_path_set_blackhole(struct gpe_node *node, struct gpe_path *p,
				   bool blackhole)
{
	p->fo.blackhole = blackhole;
	p->fo.probing = blackhole;
	p->two_way = p->two_way && !blackhole;
	p->fo.stall_floor_ns = node->ctx.now;
	gpe_data_probes_begin(node, p);
	if (blackhole)
		gpe_count(&node->ctx, GPE_CNT_BLACKHOLES);
	gpe_path_notify(node, p, GPE_PATH_ACT_PEER);
	/* Reselect paths, and advertise the change in reachability. */
	gpe_path_update_ranks(node);
	gpe_detect_restart(node);
}

/* Return the unit of GPE_STALL_*: the detection time, or a longer RTO. */
static u64 gpe_stall_unit(const struct gpe_node *node, const struct gpe_path *p)
{
	return max(max_t(u64, node->ctx.cfg.detect_ns, GPE_STALL_MIN_NS),
		   gpe_rtt_rto(p));
}

/* Return true if the node at @p should be acknowledging stream data. */
static bool gpe_path_accepts_data(const struct gpe_node *node,
				  const struct gpe_path *p)
{
	return gpe_data_enabled(&node->ctx) && p->up &&
	       p->hb.state == GPE_ST_NORMAL &&
	       p->hb.epoch == node->ctx.ep.epoch &&
	       !(p->hb.flags & GPE_HBF_DATA_PAUSED);
}

static void gpe_failover_escalate(struct gpe_node *node, u32 rank)
{
	u64 since = node->ctx.ep.nodes[rank].stalled_ns;
	u16 path = node->ctx.ep.nodes[rank].path;
	struct gpe_path *p;
	u64 stalled, unit;

	if (path >= GPE_PATHS_MAX)
		return;
	p = &node->path[path];
	if (node->ctx.now - since > node->ctx.cfg.heartbeat_ns)
		gpe_set_add(&node->ctx.awaited, rank);
	if (!gpe_path_accepts_data(node, p))
		p->fo.stall_floor_ns = node->ctx.now;
	unit = gpe_stall_unit(node, p);
	stalled = node->ctx.now - max(since, p->fo.stall_floor_ns);
	if (p->fo.blackhole || stalled < unit)
		return;
	p->fo.stall_seen_ns = node->ctx.now;
	if (stalled >= GPE_STALL_FAILOVER * unit &&
	    gpe_path_has_backup(node, p)) {
		gpe_path_set_blackhole(node, p, true);
		return;
	}
	if (stalled >= GPE_STALL_PROBE * unit && !p->fo.probing) {
		p->fo.probing = true;
		gpe_data_probes_begin(node, p);
	}
	if (stalled >= GPE_STALL_CLAMP * unit)
		gpe_pmtu_clamp(node, p, GPE_PMTU_MIN);
	if (stalled >= GPE_STALL_LIMIT * unit ||
	    (stalled >= GPE_STALL_BLACKHOLE * unit &&
	     4 * p->fo.probes_acked < p->fo.probes_sent))
		gpe_path_set_blackhole(node, p, true);
}

void gpe_failover_check_stalled(struct gpe_node *node)
{
	u32 rank;

	gpe_set_for_each(rank, node->ctx.stalled)
		gpe_failover_escalate(node, rank);
	node->ctx.stalled = GPE_SET_NONE;
}

/* ---- data probes ---- */

void gpe_failover_tick(struct gpe_node *node)
{
	struct gpe_path *p;

	gpe_for_each_path(p, node) {
		if (!p->up || !p->fo.probing)
			continue;
		if (p->fo.blackhole &&
		    p->fo.probes_sent >= GPE_DATA_PROBES_MIN &&
		    8 * p->fo.probes_acked >= 5 * p->fo.probes_sent) {
			gpe_path_set_blackhole(node, p, false);
			continue;
		}
		/* Stop probing once the stream is no longer stalled. */
		if (!p->fo.blackhole && node->ctx.now - p->fo.stall_seen_ns >
						2 * gpe_stall_unit(node, p)) {
			p->fo.probing = false;
			continue;
		}
		if (p->fo.probes_sent >= GPE_DATA_PROBES_MAX) {
			p->fo.probes_sent /= 2;
			p->fo.probes_acked /= 2;
		}
		gpe_detect_queue(node, p, GPE_TX_DATA_PROBE);
	}
}

bool gpe_failover_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	u64 sent;

	if (!gpe_pkt_is_data_probe(pkt))
		return false;
	if (pkt->type == GPE_PK_DATA) {
		p->fo.probe_nonce = pkt->data.base;
		gpe_detect_queue(node, p, GPE_TX_DATA_ACK);
		return true;
	}
	sent = pkt->ack.cum ^ p->salt;
	if (sent >= p->fo.probe_start_ns && sent <= node->ctx.now &&
	    p->fo.probes_acked < p->fo.probes_sent)
		p->fo.probes_acked++;
	return true;
}

bool gpe_data_probe_send(struct gpe_node *node, struct gpe_path *to, bool ack)
{
	u8 *p = gpe_path_begin(node, to, ack ? GPE_PK_ACK : GPE_PK_DATA,
			       to->inc);
	u64 nonce = ack ? to->fo.probe_nonce : node->ctx.now ^ to->salt;
	u32 len;

	if (!p)
		return false;
	len = gpe_wire_body(p, GPE_SET_NONE, nonce, 0, GPE_DATA_PROBE, false,
			    false, 0);
	if (!ack && to->fo.probes_sent++ % 2)
		gpe_send_pad(&node->ctx,
			     gpe_pmtu_pad(node, gpe_pmtu_size(to), len));
	gpe_control_end(&node->ctx, p, len);
	return true;
}

enum gpe_peer_reason gpe_failover_reason(const struct gpe_node *node,
					 const struct gpe_path *p)
{
	if (p->fo.unreachable)
		return GPE_PEER_REASON_UNREACHABLE;
	if (!p->up)
		return GPE_PEER_REASON_NONE;
	if (p->fo.blackhole)
		return GPE_PEER_REASON_BLACKHOLE;
	if (node->ctx.now < p->fo.holddown_until)
		return GPE_PEER_REASON_FAILED_OVER;
	if (p->pmtu.clamp)
		return GPE_PEER_REASON_PMTU_CLAMPED;
	return GPE_PEER_REASON_NONE;
}

/* ---- detours through a third node; see "Rules of detours" in protocol.rst ---- */

/* Return true if @path is a direct two-way link to a node of the view. */
static bool gpe_relay_link(const struct gpe_node *node, u32 path)
{
	return path != GPE_NO_PATH && node->path[path].two_way &&
	       node->path[path].view_rank != GPE_NO_RANK &&
	       gpe_detour_find(&node->ctx, path) == node->ctx.n_detours;
}

/* Return true if the node at @p has replied to a direct probe within D/2 + @slack. */
static bool gpe_direct_works(const struct gpe_node *node,
			     const struct gpe_path *p, u64 slack)
{
	const struct gpe_path *q;

	gpe_for_each_path_to(q, node, p->id, p->inc)
		if (q->fo.direct_until &&
		    node->ctx.now < q->fo.direct_until + slack)
			return true;
	return false;
}

/*
 * Return true if a packet for @p that has come through the relay at @via starts a
 * detour. After a detour has ended here, the other end keeps relaying for D/2, and
 * its packets arrive a round trip through the relay later. They show no new fault.
 */
static bool gpe_detour_follows(const struct gpe_node *node,
			       const struct gpe_path *p,
			       const struct gpe_path *via)
{
	u64 round_trip = gpe_rtt_rto(via) + via->hb.response_ns;
	u64 detect = node->ctx.cfg.detect_ns, slack = 0;

	if (p->fo.detour_end_ns &&
	    node->ctx.now - p->fo.detour_end_ns < detect + round_trip)
		slack = detect / 4 + round_trip;
	return !gpe_direct_works(node, p, slack);
}

static void gpe_relay_forward(struct gpe_ctx *ctx, struct gpe_ev_packet *ev,
			      struct gpe_dests to)
{
	u32 len = be16_to_cpu(((struct gpe_w_head *)ev->hdr)->hdr_len);
	struct gpe_seg seg = { ev->buf, ev->off + len, ev->len - len };
	struct gpe_w_head *w = (void *)gpe_send_begin(ctx, to, len);

	if (!w)
		return;
	memcpy(w, ev->hdr, len);
	w->clear.salt = 0;
	w->hop = GPE_HOP_SECOND;
	ctx->out->act[ctx->out->n - 1].send.relayed = true;
	ctx->out->act[ctx->out->n - 1].send.lossy = w->type == GPE_PK_LOSSY;
	gpe_send_seg(ctx, &seg);
	gpe_send_end(ctx, len);
	gpe_count(ctx, GPE_CNT_RELAYED);
}

/* Check the sender of @pkt, and follow its relay. Of two, the lower id wins. */
static bool gpe_detour_rx(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_ctx *ctx = &node->ctx;
	struct gpe_path *p = &node->path[pkt->path];
	struct gpe_detour *d = &ctx->detour[gpe_detour_find(ctx, p->nr)];
	u64 now = ctx->now;

	if (!gpe_detect_check_sender(node, pkt))
		return false;
	if (d == ctx->detour + ctx->n_detours) {
		if (pkt->type == GPE_PK_PROBE ||
		    !gpe_detour_follows(node, p, &node->path[pkt->via]))
			return true;
		*d = (struct gpe_detour){ p->nr, pkt->via, p->inc, now, 0, 0 };
		ctx->n_detours++;
		p->fo.detours++;
		gpe_detect_queue(node, p, GPE_TX_HB);
		gpe_set_add(&node->path_changed, p->view_rank);
		ctx->pending |= GPE_PENDING_PATHS;
	}
	if (node->path[pkt->via].id <= node->path[d->via].id) {
		d->via = pkt->via;
		d->alive_until = now + ctx->cfg.detect_ns / 2;
	}
	return true;
}

bool gpe_relay_rx(struct gpe_node *node, struct gpe_ev_packet *ev,
		  struct gpe_pkt *pkt)
{
	bool forward = pkt->hop == GPE_HOP_FIRST;
	bool search = pkt->type == GPE_PK_PROBE;
	u64 inc = forward ? pkt->dst_inc : pkt->src_inc;
	struct gpe_path *from = &node->path[ev->path];
	struct gpe_ctx *ctx = &node->ctx;
	u32 rank, far = GPE_NO_PATH;

	for (rank = 0; rank < ctx->ep.n && inc != from->inc; rank++)
		if (ctx->ep.nodes[rank].inc == inc &&
		    (forward || ctx->ep.nodes[rank].id == pkt->src))
			far = ctx->ep.nodes[rank].path;
	if (far == GPE_NO_PATH || !gpe_relay_link(node, from->nr) ||
	    (forward ? !gpe_relay_link(node, far) :
		       gpe_detour_find(ctx, far) == GPE_DETOURS_MAX)) {
		gpe_count(ctx, GPE_CNT_DROP_RELAY);
		return false;
	}
	pkt->via = from->nr;
	if (!forward) {
		pkt->path = far;
		return gpe_detour_rx(node, pkt);
	}
	/* The content is for another node: check only the sender. */
	pkt->type = GPE_PK_PROBE;
	pkt->dst_inc = 0;
	if (!gpe_detect_check_sender(node, pkt))
		return false;
	if (!search)
		from->fo.relaying_until = ctx->now + ctx->cfg.detect_ns / 2;
	gpe_relay_forward(ctx, ev, gpe_dest_path(ctx, far));
	return false;
}

void gpe_detours_check(struct gpe_node *node)
{
	struct gpe_ctx *ctx = &node->ctx;
	struct gpe_detour *d = ctx->detour;

	while (d < ctx->detour + ctx->n_detours) {
		struct gpe_path *p = &node->path[d->path], *q;
		s64 age = ctx->now - d->since - ctx->cfg.heartbeat_ns;

		age = clamp_t(s64, age, 1, ctx->cfg.detect_ns);
		if (!gpe_direct_works(node, p, 0))
			d->until = ctx->now + GPE_HOLDDOWN * age;
		if (p->inc != d->inc || p->view_rank == GPE_NO_RANK ||
		    ctx->now >= min(d->alive_until, d->until)) {
			p->fo.detour_end_ns = ctx->now;
			*d = ctx->detour[--ctx->n_detours];
			continue;
		}
		gpe_for_each_path_to(q, node, p->id, p->inc) {
			q->fo.via = q->nr;
			gpe_detect_queue(node, q, GPE_TX_TRIAL);
		}
		gpe_set_add(&ctx->awaited, p->view_rank); /* neighbor or not */
		d++;
	}
}

void gpe_relay_search(struct gpe_node *node, struct gpe_path *p)
{
	const struct gpe_epoch *ep = &node->ctx.ep;
	u64 half = node->ctx.cfg.detect_ns / 2;
	u32 i, via, first = ep->self + p->view_rank;
	const struct gpe_path *q;

	gpe_for_each_path_to(q, node, p->id, p->inc)
		if (q->view_rank == GPE_NO_RANK ||
		    gpe_path_silence(node, q) < half)
			return;
	/* The bound spares a partition a scan of all nodes for each silent one. */
	for (i = 0; i < 2 * GPE_DETOURS_MAX; i++) {
		via = ep->nodes[(first + p->fo.trials++) % ep->n].path;
		if (gpe_relay_link(node, via) &&
		    gpe_path_silence(node, &node->path[via]) < half &&
		    gpe_paths_has(&node->path[via].reaches, p)) {
			p->fo.via = via;
			gpe_detect_queue(node, p, GPE_TX_TRIAL);
			return;
		}
	}
}
