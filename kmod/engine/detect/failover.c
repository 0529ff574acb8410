// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Path failover, black hole detection and detours; see "Rules of paths" and
 * "Rules of detours" in protocol.rst.
 *
 * Heartbeats prove that a node is alive, not that data reaches it. So a stream
 * that stays stalled escalates by the GPE_STALL_* steps, until its path counts
 * as a black hole. If all paths to a node fail, a third node relays the packets.
 *
 * A stream is stalled while a receiver makes no progress. A data probe is a DATA
 * packet without items, which the network treats like real data.
 *
 * A detour is the use of a relay for one path. The first hop leads from the
 * source to the relay, and the second to the destination. A trial is a probe on
 * another way than the one in use: through a relay, or else directly.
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
	GPE_STALL_FAILOVER = 3, /* use another path, if there is one */
	GPE_STALL_PROBE = 5, /* begin to send data probes */
	GPE_STALL_CLAMP = 7, /* clamp the path MTU to the minimum */
	GPE_STALL_BLACKHOLE = 10, /* give up if data probes fail too */
	GPE_STALL_LIMIT = 20, /* give up in any case */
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

/*
 * Path states, in ascending order of preference. A path is unreachable if its
 * local link or route is down, or the peer does not hear this node. It is
 * delayed while its replies are late (delay.c), and demoted during the hold-down
 * that follows a failure.
 */
enum {
	GPE_PATH_DOWN,
	GPE_PATH_BLACKHOLE,
	GPE_PATH_UNREACHABLE,
	GPE_PATH_DELAYED,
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

	if (p->delay.delayed)
		return GPE_PATH_DELAYED;
	if (node->ctx.now < p->fo.holddown_until)
		return GPE_PATH_DEMOTED;
	return GPE_PATH_ACTIVE;
}

bool gpe_failover_prefer(const struct gpe_node *node, const struct gpe_path *p,
			 const struct gpe_path *than)
{
	u32 state = gpe_path_state(node, p);
	u32 other = gpe_path_state(node, than);

	if (state == GPE_PATH_DEMOTED && other == GPE_PATH_DEMOTED)
		return p->fo.holddown_until < than->fo.holddown_until;
	return state > other;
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
	bool was_demoted = node->ctx.now < p->fo.holddown_until;

	if (!gpe_heartbeat_missed(node, gpe_path_heard(p), latest))
		return false;

	p->fo.holddown_until =
		node->ctx.now + GPE_HOLDDOWN * node->ctx.cfg.detect_ns;
	return !was_demoted;
}

bool gpe_failover_check_silent(struct gpe_node *node)
{
	struct gpe_path *p, *q;
	bool changed = false;

	gpe_for_each_path(p, node) {
		u64 latest = 0;

		if (p->view_rank >= node->ctx.ep.n || !p->up)
			continue;

		/* A shortcut: no other path can be far ahead of this one. */
		if (node->ctx.now - p->heard_ns <= node->ctx.cfg.heartbeat_ns)
			continue;

		gpe_for_each_path_to(q, node, p->id, p->inc)
			if (!q->departed)
				latest = max(latest, q->heard_ns);
		if (gpe_path_demote(node, p, latest))
			changed = true;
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
	p->fo.stall_floor_ns = node->ctx.now;
	if (blackhole) {
		p->two_way = false;
		gpe_count(&node->ctx, GPE_CNT_BLACKHOLES);
	}

	/* Only data probes can show that a black hole has been repaired. */
	p->fo.probing = blackhole;
	gpe_data_probes_begin(node, p);

	/* Reselect paths, and advertise the change in reachability. */
	gpe_path_notify(node, p, GPE_PATH_ACT_PEER);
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

/* Return true if less than a quarter of the data probes get through. */
static bool gpe_data_probes_fail(const struct gpe_path *p)
{
	return 4 * p->fo.probes_acked < p->fo.probes_sent;
}

/*
 * Return true if there were enough data probes, and 5/8 of them got through.
 * That is more than the half which passes a size limit.
 */
static bool gpe_data_probes_pass(const struct gpe_path *p)
{
	return p->fo.probes_sent >= GPE_DATA_PROBES_MIN &&
	       8 * p->fo.probes_acked >= 5 * p->fo.probes_sent;
}

/* Take the GPE_STALL_* steps that are due for the stalled streams to @rank. */
static void gpe_failover_escalate(struct gpe_node *node, u32 rank)
{
	struct gpe_ctx *ctx = &node->ctx;
	u64 since = ctx->ep.nodes[rank].stalled_ns;
	u16 path = ctx->ep.nodes[rank].path;
	struct gpe_path *p;
	u64 stalled, unit;

	if (path >= GPE_PATHS_MAX)
		return;
	p = &node->path[path];

	/*
	 * A large cluster does not monitor every link, so have watch.c probe
	 * this one.
	 */
	if (ctx->now - since > ctx->cfg.heartbeat_ns)
		gpe_set_add(&ctx->awaited, rank);

	/* The path is not to blame for the time in which data is paused. */
	if (!gpe_path_accepts_data(node, p))
		p->fo.stall_floor_ns = ctx->now;

	unit = gpe_stall_unit(node, p);
	stalled = ctx->now - max(since, p->fo.stall_floor_ns);
	if (p->fo.blackhole || stalled < unit)
		return;
	p->fo.stall_seen_ns = ctx->now;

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
	    (stalled >= GPE_STALL_BLACKHOLE * unit && gpe_data_probes_fail(p)))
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
		u64 since_stall = node->ctx.now - p->fo.stall_seen_ns;

		if (!p->up || !p->fo.probing)
			continue;

		if (p->fo.blackhole && gpe_data_probes_pass(p)) {
			gpe_path_set_blackhole(node, p, false);
			continue;
		}

		/* Stop probing once the stream is no longer stalled. */
		if (!p->fo.blackhole &&
		    since_stall > 2 * gpe_stall_unit(node, p)) {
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

	/*
	 * An ACK echoes the send time of its probe, XOR the salt. It counts
	 * only for a probe of the current series.
	 */
	sent = pkt->ack.cum ^ p->salt;
	if (sent < p->fo.probe_start_ns || sent > node->ctx.now)
		return true;
	if (p->fo.probes_acked < p->fo.probes_sent)
		p->fo.probes_acked++;
	return true;
}

/* Write a data probe or its ACK, with @nonce as the sequence number. */
static u32 gpe_data_probe_write(u8 *body, u64 nonce)
{
	const struct gpe_stream_body fields = {
		.mask = &GPE_SET_NONE,
		.seq = nonce,
		.nr = GPE_DATA_PROBE,
	};

	return gpe_wire_body(body, &fields);
}

bool gpe_data_probe_send(struct gpe_node *node, struct gpe_path *to)
{
	u8 *body = gpe_path_begin(node, to, GPE_PK_DATA, to->inc);
	u32 len;

	if (!body)
		return false;
	len = gpe_data_probe_write(body, node->ctx.now ^ to->salt);

	/* Every second probe has full size, so a size limit fails half of them. */
	if (to->fo.probes_sent % 2)
		gpe_send_pad(&node->ctx,
			     gpe_pmtu_pad(node, gpe_pmtu_size(to), len));
	to->fo.probes_sent++;

	gpe_control_end(&node->ctx, body, len);
	return true;
}

bool gpe_data_probe_ack_send(struct gpe_node *node, const struct gpe_path *to)
{
	u8 *body = gpe_path_begin(node, to, GPE_PK_ACK, to->inc);

	if (!body)
		return false;

	gpe_control_end(&node->ctx, body,
			gpe_data_probe_write(body, to->fo.probe_nonce));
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
	/* Without any late reply, the node may just be about to be suspected. */
	if (p->delay.delayed && p->delay.episode_ns)
		return GPE_PEER_REASON_SLOW;
	if (node->ctx.now < p->fo.holddown_until)
		return GPE_PEER_REASON_FAILED_OVER;
	if (p->pmtu.clamp)
		return GPE_PEER_REASON_PMTU_CLAMPED;
	return GPE_PEER_REASON_NONE;
}

/* ---- detours through a third node; D is the detection time ---- */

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

/* Send the datagram @ev on to its destination @to, as the second hop. */
static void gpe_relay_forward(struct gpe_ctx *ctx, struct gpe_ev_packet *ev,
			      struct gpe_dests to)
{
	u32 len = be16_to_cpu(((struct gpe_w_head *)ev->hdr)->hdr_len);
	struct gpe_seg payload = { ev->buf, ev->off + len, ev->len - len };
	struct gpe_w_head *head;

	head = (void *)gpe_send_begin(ctx, to, len);
	if (!head)
		return;

	/*
	 * The key id stays. Otherwise a relay that accepts an old key would
	 * vouch for a forgery to a node that does not.
	 */
	memcpy(head, ev->hdr, len);
	head->clear.salt = 0;
	head->hop = GPE_HOP_SECOND;

	gpe_send_current(ctx)->relayed = true;
	gpe_send_current(ctx)->lossy = head->type == GPE_PK_LOSSY;
	gpe_send_seg(ctx, &payload);
	gpe_send_end(ctx, len);
	gpe_count(ctx, GPE_CNT_RELAYED);
}

/* Start a detour for @p through the relay at @via. The table must have room. */
static void gpe_detour_start(struct gpe_node *node, struct gpe_path *p, u16 via)
{
	struct gpe_ctx *ctx = &node->ctx;

	ctx->detour[ctx->n_detours++] = (struct gpe_detour){
		.path = p->nr,
		.via = via,
		.inc = p->inc,
		.since = ctx->now,
	};
	p->fo.detours++;

	/* The heartbeat starts the detour at the other end. */
	gpe_detect_queue(node, p, GPE_TX_HB);
	gpe_set_add(&node->path_changed, p->view_rank);
	ctx->pending |= GPE_PENDING_PATHS;
}

/*
 * Check the sender of the relayed packet @pkt, and send through the same relay
 * from now on. If only one direction has failed, the node that still receives
 * would otherwise keep sending into the fault. Return false to drop @pkt.
 */
static bool gpe_detour_rx(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	const struct gpe_path *relay = &node->path[pkt->via];
	struct gpe_ctx *ctx = &node->ctx;
	struct gpe_detour *detour;
	u32 index;

	/* This comes first, since it may change the path's node, and so end its detour. */
	if (!gpe_detect_check_sender(node, pkt))
		return false;

	index = gpe_detour_find(ctx, p->nr);
	detour = &ctx->detour[index];
	if (index == ctx->n_detours) {
		/* A probe only searches for a relay. */
		if (pkt->type == GPE_PK_PROBE ||
		    !gpe_detour_follows(node, p, relay))
			return true;
		gpe_detour_start(node, p, pkt->via);
	}

	/* If the two ends have different relays, both take the lower id. */
	if (relay->id <= node->path[detour->via].id) {
		detour->via = pkt->via;
		detour->alive_until = ctx->now + ctx->cfg.detect_ns / 2;
	}
	return true;
}

/*
 * Return the path to the far end of @pkt, which has arrived on @from: its
 * destination on the first hop, and its source on the second. Return
 * GPE_NO_PATH unless that is a third node of the view.
 */
static u32 gpe_relay_far_end(const struct gpe_epoch *ep,
			     const struct gpe_path *from,
			     const struct gpe_pkt *pkt)
{
	bool first_hop = pkt->hop == GPE_HOP_FIRST;
	u64 inc = first_hop ? pkt->dst_inc : pkt->src_inc;
	u32 rank, path = GPE_NO_PATH;

	if (inc == from->inc)
		return GPE_NO_PATH;

	/* The header names a destination by its incarnation alone. */
	for (rank = 0; rank < ep->n; rank++)
		if (ep->nodes[rank].inc == inc &&
		    (first_hop || ep->nodes[rank].id == pkt->src))
			path = ep->nodes[rank].path;
	return path;
}

/* Return true if @pkt may take its hop between the paths @from and @far. */
static bool gpe_relay_permitted(const struct gpe_node *node,
				const struct gpe_pkt *pkt, u32 from, u32 far)
{
	if (far == GPE_NO_PATH || !gpe_relay_link(node, from))
		return false;

	/* A relay needs direct links to both ends, so that there is no loop. */
	if (pkt->hop == GPE_HOP_FIRST)
		return gpe_relay_link(node, far);

	/* The destination must have this detour, or room for it. */
	return gpe_detour_find(&node->ctx, far) != GPE_DETOURS_MAX;
}

bool gpe_relay_rx(struct gpe_node *node, struct gpe_ev_packet *ev,
		  struct gpe_pkt *pkt)
{
	struct gpe_path *from = &node->path[ev->path];
	struct gpe_ctx *ctx = &node->ctx;
	u32 far = gpe_relay_far_end(&ctx->ep, from, pkt);
	bool search = pkt->type == GPE_PK_PROBE;

	if (!gpe_relay_permitted(node, pkt, from->nr, far)) {
		gpe_count(ctx, GPE_CNT_DROP_RELAY);
		return false;
	}

	/* At its destination, the packet counts for the path to its source. */
	pkt->via = from->nr;
	if (pkt->hop != GPE_HOP_FIRST) {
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

/*
 * Return how long the direct link must work before @detour ends. This grows with
 * the age of the detour: a flapping link is avoided for long, but one that has
 * merely come up after the others is used soon.
 */
static u64 gpe_detour_holddown(const struct gpe_ctx *ctx,
			       const struct gpe_detour *detour)
{
	s64 age = ctx->now - detour->since - ctx->cfg.heartbeat_ns;

	return GPE_HOLDDOWN * clamp_t(s64, age, 1, ctx->cfg.detect_ns);
}

void gpe_detour_end(struct gpe_node *node, struct gpe_path *p)
{
	struct gpe_ctx *ctx = &node->ctx;
	u32 index = gpe_detour_find(ctx, p->nr);

	if (index == ctx->n_detours)
		return;

	p->fo.detour_end_ns = ctx->now;
	ctx->detour[index] = ctx->detour[--ctx->n_detours];
}

void gpe_detours_check(struct gpe_node *node)
{
	struct gpe_ctx *ctx = &node->ctx;
	u32 i = 0;

	while (i < ctx->n_detours) {
		struct gpe_detour *detour = &ctx->detour[i];
		struct gpe_path *p = &node->path[detour->path], *q;
		bool node_gone, relay_failed;

		if (!gpe_direct_works(node, p, 0))
			detour->until =
				ctx->now + gpe_detour_holddown(ctx, detour);

		node_gone = p->view_rank == GPE_NO_RANK;
		relay_failed = ctx->now >= detour->alive_until;
		if (node_gone || relay_failed || ctx->now >= detour->until) {
			gpe_detour_end(node, p);
			continue;
		}

		/* Try the direct paths, and poll the node, neighbor or not. */
		gpe_for_each_path_to(q, node, p->id, p->inc) {
			q->fo.via = q->nr;
			gpe_detect_queue(node, q, GPE_TX_TRIAL);
		}
		gpe_set_add(&ctx->awaited, p->view_rank);
		i++;
	}
}

void gpe_relay_search(struct gpe_node *node, struct gpe_path *p)
{
	const struct gpe_epoch *ep = &node->ctx.ep;
	u64 max_silence = node->ctx.cfg.detect_ns / 2;
	/* Both ends start at the same candidate, and other pairs elsewhere. */
	u32 first = ep->self + p->view_rank;
	const struct gpe_path *q;
	u32 i;

	gpe_for_each_path_to(q, node, p->id, p->inc)
		if (q->view_rank == GPE_NO_RANK ||
		    gpe_path_silence(node, q) < max_silence)
			return;

	/* Without the bound, a partition would cost a scan for each silent node. */
	for (i = 0; i < 2 * GPE_DETOURS_MAX; i++) {
		u32 via = ep->nodes[(first + p->fo.trials) % ep->n].path;
		const struct gpe_path *relay;

		p->fo.trials++;
		if (!gpe_relay_link(node, via))
			continue;

		/* The relay must be alive, and receive from the silent node. */
		relay = &node->path[via];
		if (gpe_path_silence(node, relay) < max_silence &&
		    gpe_paths_has(&relay->reaches, p)) {
			p->fo.via = via;
			gpe_detect_queue(node, p, GPE_TX_TRIAL);
			return;
		}
	}
}
