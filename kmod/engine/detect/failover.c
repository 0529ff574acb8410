// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * A heartbeat proves that its node lives. It does not prove that data arrives
 * there. Data may be lost for its size, for its rate, or because a device that
 * should cut it into packets does not. It would be sent again for ever, and all
 * would wait. So the path of a stream is examined if the stream stands still
 * though its receiver is heard, and says that it accepts data:
 *
 *	after 3 detection times	another path to the node is taken, if any
 *	      5			trials begin, which the node confirms
 *	      7			only the smallest datagrams are sent there
 *	     10			the path is lame if trials fail
 *	     20			it is lame, whatever the trials say
 *
 * A node with only lame paths counts as not heard, and heartbeats say so. Then
 * the next view leaves out one of the two nodes, as if the link was cut. Trials
 * go on until data gets through.
 *
 * Of several paths to a node, the first one that works is used. A path that
 * falls silent, while the node is heard by another one, is left at once. It is
 * used again when it has worked for GPE_HOLDDOWN detection times.
 */
#include "detect/failover.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "detect/heartbeat.h"
#include "detect/pmtu.h"
#include "detect/path.h"
#include "detect/timeout.h"

/* Detection times, see above. */
enum {
	GPE_STALL_OTHER = 3,
	GPE_STALL_TRY = 5,
	GPE_STALL_SMALL = 7,
	GPE_STALL_BLACKHOLE = 10,
	GPE_STALL_END = 20,
	/* A path that was left has to work for this long. */
	GPE_HOLDDOWN = 10,
};

/*
 * A shorter detection time counts as this long here. A lost item may be sent
 * again only when the retransmission timer ends, and that can take as long.
 */
#define GPE_STALL_MIN_NS (300 * GPE_MS)
/*
 * A lame path is judged after this many trials at the earliest. At
 * GPE_DATA_PROBES_MAX the numbers are halved, so that later trials count for more.
 */
#define GPE_DATA_PROBES_MIN 16
#define GPE_DATA_PROBES_MAX 32

/* How good a path is, compared to others to the same node. */
enum {
	GPE_PATH_DOWN,
	GPE_PATH_BLACKHOLE,
	GPE_PATH_UNREACHABLE,
	GPE_PATH_DEMOTED,
	GPE_PATH_ACTIVE
};

/* ---- which path is the best ---- */

static u32 gpe_path_state(const struct gpe_node *node, const struct gpe_path *p)
{
	if (!p->up)
		return GPE_PATH_DOWN;
	if (p->blackhole)
		return GPE_PATH_BLACKHOLE;
	/*
	 * A path that was lame or silent is used again when its node says that
	 * it hears us. Before that the node would count as deaf.
	 */
	if (p->unreachable || !p->two_way)
		return GPE_PATH_UNREACHABLE;
	return node->ctx.now < p->holddown_until ? GPE_PATH_DEMOTED :
						   GPE_PATH_ACTIVE;
}

bool gpe_failover_prefer(const struct gpe_node *node, const struct gpe_path *p,
			 const struct gpe_path *than)
{
	u32 a = gpe_path_state(node, p), b = gpe_path_state(node, than);

	return a != b ? a > b :
			a == GPE_PATH_DEMOTED &&
				p->holddown_until < than->holddown_until;
}

/* Is there another path to the node at @p that is up, and not lame? */
static bool gpe_path_has_backup(const struct gpe_node *node,
				const struct gpe_path *p)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *q = &node->path[i];

		if (q != p && q->used && q->id == p->id && q->inc == p->inc &&
		    gpe_path_state(node, q) > GPE_PATH_BLACKHOLE)
			return true;
	}
	return false;
}

/*
 * Heartbeats leave by all paths at once, and a path on which one was missed has
 * been probed. So @p has failed if its node was @heard by another path more
 * than 1.5 heartbeats later. True: it is newly left.
 */
static bool gpe_path_demote(struct gpe_node *node, struct gpe_path *p,
			    u64 heard)
{
	bool was = node->ctx.now < p->holddown_until;

	if (!p->up ||
	    2 * heard <= 2 * p->heard_ns + 3 * node->ctx.cfg.heartbeat_ns)
		return false;
	p->holddown_until =
		node->ctx.now + GPE_HOLDDOWN * node->ctx.cfg.detect_ns;
	return !was;
}

bool gpe_failover_check_silent(struct gpe_node *node)
{
	u64 heard[GPE_NODES_MAX] = { 0 };
	bool turn = false;
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (p->used && p->view_rank < node->ctx.ep.n && !p->departed)
			heard[p->view_rank] =
				max(heard[p->view_rank], p->heard_ns);
	}

	for (i = 0; i < node->paths_end; i++) {
		struct gpe_path *p = &node->path[i];

		if (p->used && p->view_rank < node->ctx.ep.n && !p->departed)
			turn |= gpe_path_demote(node, p, heard[p->view_rank]);
	}
	return turn;
}

/* ---- streams that stand still ---- */

static void gpe_data_probes_begin(struct gpe_node *node, struct gpe_path *p)
{
	p->data_probes_sent = 0;
	p->data_probes_acked = 0;
	p->data_probe_start_ns = node->ctx.now;
}

static void gpe_failover_blackhole(struct gpe_node *node, struct gpe_path *p,
				   bool lame)
{
	p->blackhole = lame;
	p->data_probing = lame;
	p->two_way = p->two_way && !lame;
	p->stall_floor_ns = node->ctx.now;
	gpe_data_probes_begin(node, p);
	if (lame)
		gpe_count(&node->ctx, GPE_CNT_BLACKHOLES);
	node->act_peers |= BIT_ULL(p - node->path);
	/*
	 * Streams may change paths now, and a heartbeat tells all whom this
	 * node hears.
	 */
	gpe_path_update_ranks(node);
	gpe_detect_restart(node);
}

/* The detection time, but not less than an answer takes. */
static u64 gpe_stall_unit(const struct gpe_node *node, const struct gpe_path *p)
{
	return max(max_t(u64, node->ctx.cfg.detect_ns, GPE_STALL_MIN_NS),
		   gpe_rtt_rto(p));
}

/* Does the node at @p accept data, and so confirm it? */
static bool gpe_path_accepts_data(const struct gpe_node *node,
				  const struct gpe_path *p)
{
	return gpe_data_enabled(&node->ctx) && p->up &&
	       p->hb_state == GPE_ST_NORMAL &&
	       p->hb_epoch == node->ctx.ep.epoch &&
	       !(p->hb_flags & GPE_HBF_DATA_PAUSED);
}

static void gpe_failover_stall(struct gpe_node *node, u32 rank, u64 since)
{
	u8 path = node->ctx.ep.nodes[rank].path;
	struct gpe_path *p;
	u64 still, unit;

	if (path >= GPE_PATHS_MAX)
		return;
	p = &node->path[path];
	if (!gpe_path_accepts_data(node, p))
		p->stall_floor_ns = node->ctx.now;
	unit = gpe_stall_unit(node, p);
	still = node->ctx.now - max(since, p->stall_floor_ns);
	if (p->blackhole || still < unit)
		return;
	p->stall_seen_ns = node->ctx.now;
	if (still >= GPE_STALL_OTHER * unit && gpe_path_has_backup(node, p)) {
		gpe_failover_blackhole(node, p, true);
		return;
	}
	if (still >= GPE_STALL_TRY * unit && !p->data_probing) {
		p->data_probing = true;
		gpe_data_probes_begin(node, p);
	}
	if (still >= GPE_STALL_SMALL * unit)
		gpe_pmtu_clamp(node, p, GPE_PMTU_MIN);
	if (still >= GPE_STALL_END * unit ||
	    (still >= GPE_STALL_BLACKHOLE * unit &&
	     4 * p->data_probes_acked < p->data_probes_sent))
		gpe_failover_blackhole(node, p, true);
}

void gpe_failover_check_stalled(struct gpe_node *node)
{
	while (!gpe_set_empty(node->ctx.stalled)) {
		u32 rank = gpe_set_first(node->ctx.stalled);

		gpe_set_del(&node->ctx.stalled, rank);
		gpe_failover_stall(node, rank,
				   node->ctx.ep.nodes[rank].stalled_ns);
	}
}

/* ---- trials ---- */

void gpe_failover_tick(struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		struct gpe_path *p = &node->path[i];

		if (!p->used || !p->up || !p->data_probing)
			continue;
		if (p->blackhole &&
		    p->data_probes_sent >= GPE_DATA_PROBES_MIN &&
		    8 * p->data_probes_acked >= 5 * p->data_probes_sent) {
			gpe_failover_blackhole(node, p, false);
			continue;
		}
		/* The stream moves again. */
		if (!p->blackhole && node->ctx.now - p->stall_seen_ns >
					     2 * gpe_stall_unit(node, p)) {
			p->data_probing = false;
			continue;
		}
		if (p->data_probes_sent >= GPE_DATA_PROBES_MAX) {
			p->data_probes_sent /= 2;
			p->data_probes_acked /= 2;
		}
		node->data_probe_due |= BIT_ULL(i);
	}
}

bool gpe_failover_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	u64 sent;

	if (!gpe_pkt_is_data_probe(pkt))
		return false;
	if (pkt->type == GPE_PK_DATA) {
		p->data_probe_nonce = pkt->data.base;
		node->data_probe_ack_due |= BIT_ULL(pkt->path);
		return true;
	}
	sent = pkt->ack.cum ^ p->salt;
	if (sent >= p->data_probe_start_ns && sent <= node->ctx.now &&
	    p->data_probes_acked < p->data_probes_sent)
		p->data_probes_acked++;
	return true;
}

/*
 * Sends a trial, or confirms one. Every other trial is of full size, since the
 * size may matter.
 */
static bool gpe_data_probe_send(struct gpe_node *node, u32 path, bool confirm)
{
	struct gpe_path *to = &node->path[path];
	u8 *p = gpe_send_begin(&node->ctx, BIT_ULL(path), GPE_HDR_MAX);
	struct gpe_act_send *send;
	u64 nonce = confirm ? to->data_probe_nonce : node->ctx.now ^ to->salt;
	u32 len;

	if (!p)
		return false;
	send = &node->ctx.out->act[node->ctx.out->n - 1].send;
	len = gpe_wire_open(&node->ctx, p, confirm ? GPE_PK_ACK : GPE_PK_DATA,
			    to->inc);
	len += gpe_wire_body(p + len, GPE_SET_NONE, nonce, 0, GPE_DATA_PROBE,
			     false, false, 0);
	if (!confirm && to->data_probes_sent++ % 2)
		send->pad = min_t(u32, gpe_pmtu_size(to), GPE_DGRAM_MAX) - len;
	send->len = send->pad;
	gpe_wire_close(p, len);
	gpe_send_end(&node->ctx, len);
	return true;
}

void gpe_failover_pump(struct gpe_node *node)
{
	if (!node->n_bearers || node->ctx.state == GPE_ST_STOPPED) {
		node->data_probe_due = 0;
		node->data_probe_ack_due = 0;
	}
	while (node->data_probe_ack_due &&
	       gpe_data_probe_send(node, __ffs64(node->data_probe_ack_due),
				   true))
		node->data_probe_ack_due &= node->data_probe_ack_due - 1;
	while (node->data_probe_due &&
	       gpe_data_probe_send(node, __ffs64(node->data_probe_due), false))
		node->data_probe_due &= node->data_probe_due - 1;
}

const char *gpe_failover_reason(const struct gpe_node *node,
				const struct gpe_path *p)
{
	if (p->unreachable)
		return "unreachable: the route or the link is down";
	if (!p->up)
		return "";
	if (p->blackhole)
		return "heard, but data sent there is lost";
	if (node->ctx.now < p->holddown_until)
		return "was silent while another way was not";
	if (p->pmtu_clamp)
		return "large datagrams sent there are lost";
	return "";
}
