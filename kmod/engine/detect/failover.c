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
 * used again when it has worked for GPE_SHUN detection times.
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
	GPE_STILL_OTHER = 3,
	GPE_STILL_TRY = 5,
	GPE_STILL_SMALL = 7,
	GPE_STILL_LAME = 10,
	GPE_STILL_END = 20,
	/* A path that was left has to work for this long. */
	GPE_SHUN = 10,
};

/*
 * A shorter detection time counts as this long here. A lost item may be sent
 * again only when the retransmission timer ends, and that can take as long.
 */
#define GPE_STILL_LEAST_NS (300 * GPE_MS)
/*
 * A lame path is judged after this many trials at the earliest. At
 * GPE_TRIALS_MOST the numbers are halved, so that later trials count for more.
 */
#define GPE_TRIALS_LEAST 16
#define GPE_TRIALS_MOST 32

/* How good a path is, compared to others to the same node. */
enum { GPE_WAY_DOWN, GPE_WAY_LAME, GPE_WAY_CUT, GPE_WAY_LEFT, GPE_WAY_WHOLE };

/* ---- which path is the best ---- */

static u32 gpe_way_worth(const struct gpe_node *node, const struct gpe_path *p)
{
	if (!p->up)
		return GPE_WAY_DOWN;
	if (p->lame)
		return GPE_WAY_LAME;
	/*
	 * A path that was lame or silent is used again when its node says that
	 * it hears us. Before that the node would count as deaf.
	 */
	if (p->cut || !p->hears_me)
		return GPE_WAY_CUT;
	return node->run.now < p->shun_until ? GPE_WAY_LEFT : GPE_WAY_WHOLE;
}

bool gpe_way_better(const struct gpe_node *node, const struct gpe_path *p,
		    const struct gpe_path *than)
{
	u32 a = gpe_way_worth(node, p), b = gpe_way_worth(node, than);

	return a != b ? a > b :
			a == GPE_WAY_LEFT && p->shun_until < than->shun_until;
}

/* Is there another path to the node at @p that is up, and not lame? */
static bool gpe_way_other(const struct gpe_node *node, const struct gpe_path *p)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *q = &node->path[i];

		if (q != p && q->used && q->id == p->id && q->inc == p->inc &&
		    gpe_way_worth(node, q) > GPE_WAY_LAME)
			return true;
	}
	return false;
}

/*
 * Heartbeats leave by all paths at once, and a path on which one was missed has
 * been probed. So @p has failed if its node was @heard by another path more
 * than 1.5 heartbeats later. True: it is newly left.
 */
static bool gpe_way_late(struct gpe_node *node, struct gpe_path *p, u64 heard)
{
	bool was = node->run.now < p->shun_until;

	if (!p->up ||
	    2 * heard <= 2 * p->heard_ns + 3 * node->run.cfg.heartbeat_ns)
		return false;
	p->shun_until = node->run.now + GPE_SHUN * node->run.cfg.detect_ns;
	return !was;
}

bool gpe_ways_late(struct gpe_node *node)
{
	u64 heard[GPE_NODES_MAX] = { 0 };
	bool turn = false;
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (p->used && p->seat < node->run.ep.n && !p->bye)
			heard[p->seat] = max(heard[p->seat], p->heard_ns);
	}

	for (i = 0; i < node->paths_end; i++) {
		struct gpe_path *p = &node->path[i];

		if (p->used && p->seat < node->run.ep.n && !p->bye)
			turn |= gpe_way_late(node, p, heard[p->seat]);
	}
	return turn;
}

/* ---- streams that stand still ---- */

static void gpe_trials_begin(struct gpe_node *node, struct gpe_path *p)
{
	p->trials = 0;
	p->trials_ok = 0;
	p->trial_ns = node->run.now;
}

static void gpe_way_lame(struct gpe_node *node, struct gpe_path *p, bool lame)
{
	p->lame = lame;
	p->trying = lame;
	p->hears_me = p->hears_me && !lame;
	p->turn_ns = node->run.now;
	gpe_trials_begin(node, p);
	if (lame)
		gpe_count(&node->run, GPE_CNT_LAME);
	node->act_peers |= BIT_ULL(p - node->path);
	/*
	 * Streams may change paths now, and a heartbeat tells all whom this
	 * node hears.
	 */
	gpe_seats_refresh(node);
	gpe_detect_restart(node);
}

/* The detection time, but not less than an answer takes. */
static u64 gpe_still_unit(const struct gpe_node *node, const struct gpe_path *p)
{
	return max(max_t(u64, node->run.cfg.detect_ns, GPE_STILL_LEAST_NS),
		   gpe_rtt_wait(p));
}

/* Does the node at @p accept data, and so confirm it? */
static bool gpe_way_takes(const struct gpe_node *node, const struct gpe_path *p)
{
	return gpe_moving(&node->run) && p->up && p->state == GPE_ST_NORMAL &&
	       p->beat_epoch == node->run.ep.epoch &&
	       !(p->flags & GPE_BF_HOLDS);
}

static void gpe_way_still(struct gpe_node *node, u32 rank, u64 since)
{
	u8 path = node->run.ep.seat[rank].path;
	struct gpe_path *p;
	u64 still, unit;

	if (path >= GPE_PATHS_MAX)
		return;
	p = &node->path[path];
	if (!gpe_way_takes(node, p))
		p->turn_ns = node->run.now;
	unit = gpe_still_unit(node, p);
	still = node->run.now - max(since, p->turn_ns);
	if (p->lame || still < unit)
		return;
	p->still_ns = node->run.now;
	if (still >= GPE_STILL_OTHER * unit && gpe_way_other(node, p)) {
		gpe_way_lame(node, p, true);
		return;
	}
	if (still >= GPE_STILL_TRY * unit && !p->trying) {
		p->trying = true;
		gpe_trials_begin(node, p);
	}
	if (still >= GPE_STILL_SMALL * unit)
		gpe_mtu_narrow(node, p, GPE_MTU_LEAST);
	if (still >= GPE_STILL_END * unit ||
	    (still >= GPE_STILL_LAME * unit && 4 * p->trials_ok < p->trials))
		gpe_way_lame(node, p, true);
}

void gpe_ways_look(struct gpe_node *node)
{
	while (!gpe_set_empty(node->run.still)) {
		u32 rank = gpe_set_first(node->run.still);

		gpe_set_del(&node->run.still, rank);
		gpe_way_still(node, rank, node->run.ep.seat[rank].still_ns);
	}
}

/* ---- trials ---- */

void gpe_way_beat(struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		struct gpe_path *p = &node->path[i];

		if (!p->used || !p->up || !p->trying)
			continue;
		if (p->lame && p->trials >= GPE_TRIALS_LEAST &&
		    8 * p->trials_ok >= 5 * p->trials) {
			gpe_way_lame(node, p, false);
			continue;
		}
		/* The stream moves again. */
		if (!p->lame &&
		    node->run.now - p->still_ns > 2 * gpe_still_unit(node, p)) {
			p->trying = false;
			continue;
		}
		if (p->trials >= GPE_TRIALS_MOST) {
			p->trials /= 2;
			p->trials_ok /= 2;
		}
		node->trial_due |= BIT_ULL(i);
	}
}

bool gpe_way_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	u64 sent;

	if (!gpe_pkt_is_trial(pkt))
		return false;
	if (pkt->type == GPE_PK_DATA) {
		p->trial_nonce = pkt->data.base;
		node->confirm_due |= BIT_ULL(pkt->path);
		return true;
	}
	sent = pkt->ack.cum ^ p->salt;
	if (sent >= p->trial_ns && sent <= node->run.now &&
	    p->trials_ok < p->trials)
		p->trials_ok++;
	return true;
}

/*
 * Sends a trial, or confirms one. Every other trial is of full size, since the
 * size may matter.
 */
static bool gpe_trial_send(struct gpe_node *node, u32 path, bool confirm)
{
	struct gpe_path *to = &node->path[path];
	u8 *p = gpe_send_begin(&node->run, BIT_ULL(path), GPE_HDR_MAX);
	struct gpe_act_send *send;
	u64 nonce = confirm ? to->trial_nonce : node->run.now ^ to->salt;
	u32 len;

	if (!p)
		return false;
	send = &node->run.out->act[node->run.out->n - 1].send;
	len = gpe_wire_open(&node->run, p, confirm ? GPE_PK_ACK : GPE_PK_DATA,
			    to->inc);
	len += gpe_wire_body(p + len, GPE_SET_NONE, nonce, 0, GPE_TRIAL, false,
			     false, 0);
	if (!confirm && to->trials++ % 2)
		send->pad = min_t(u32, gpe_mtu_size(to), GPE_DGRAM_MAX) - len;
	send->len = send->pad;
	gpe_wire_close(p, len);
	gpe_send_end(&node->run, len);
	return true;
}

void gpe_way_pump(struct gpe_node *node)
{
	if (!node->n_bearers || node->run.state == GPE_ST_STOPPED) {
		node->trial_due = 0;
		node->confirm_due = 0;
	}
	while (node->confirm_due &&
	       gpe_trial_send(node, __ffs64(node->confirm_due), true))
		node->confirm_due &= node->confirm_due - 1;
	while (node->trial_due &&
	       gpe_trial_send(node, __ffs64(node->trial_due), false))
		node->trial_due &= node->trial_due - 1;
}

const char *gpe_way_why(const struct gpe_node *node, const struct gpe_path *p)
{
	if (p->cut)
		return "unreachable: the route or the link is down";
	if (!p->up)
		return "";
	if (p->lame)
		return "heard, but data sent there is lost";
	if (node->run.now < p->shun_until)
		return "was silent while another way was not";
	if (p->narrow)
		return "large datagrams sent there are lost";
	return "";
}
