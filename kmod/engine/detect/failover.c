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
