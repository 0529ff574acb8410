// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Answers. Probes measure the round trip of each path. It is smoothed, with its
 * variance, as in RFC 6298. A packet that is not answered is sent again after
 * the time that an answer may take. Steps that need several nodes (promises,
 * votes, repairs, newcomers) get as much time more as the slowest path between
 * any two nodes takes. For that, each node says in its heartbeats how long its
 * own slowest path takes.
 *
 * Silence. A silent node may be alive and late: its machine is busy, or another
 * guest has the processor. A node that was late itself cannot judge others, and
 * asks them for patience (Dadgar and others, Lifeguard: Local Health Awareness
 * for More Accurate Failure Detection, DSN-W 2018). So a node is suspected when
 * it was silent for
 *
 *	the detection time + how late it was + how late this node was
 *	+ how much the round trip between them varies
 *
 * "Late" means the worst of the last ten to twenty seconds: a machine that
 * stood still once may do so again. All that is added is limited to twice the
 * detection time, and a round trip counts for GPE_RTT_MAX_NS at most. So no
 * node is waited for without end, however broken it is.
 */
#include "detect/timeout.h"
#include "base/node.h"
#include "detect/path.h"

/* So many answers in a row are not late because of pauses. */
#define GPE_PAUSES 3

/* ---- answers ---- */

void gpe_rtt_update(struct gpe_path *p, u64 rtt)
{
	u64 off;

	rtt = min_t(u64, rtt, GPE_RTT_MAX_NS);
	if (!p->rtt_smoothed_ns) {
		p->rtt_smoothed_ns = rtt;
		p->rtt_var_ns = rtt / 2;
		return;
	}
	off = rtt > p->rtt_smoothed_ns ? rtt - p->rtt_smoothed_ns :
					 p->rtt_smoothed_ns - rtt;
	p->rtt_var_ns = (3 * p->rtt_var_ns + off) / 4;
	p->rtt_smoothed_ns = (7 * p->rtt_smoothed_ns + rtt) / 8;
}

bool gpe_rtt_skewed_by_pause(const struct gpe_node *node, struct gpe_path *p,
			     u64 rtt)
{
	u64 late = gpe_lag_max(node) + p->hb_lag_ns;

	/* Busy nodes are late by a little all the time, and that is measured. */
	if (2 * rtt <= node->ctx.cfg.detect_ns || rtt <= gpe_rtt_rto(p) ||
	    rtt > late + gpe_rtt_rto(p) + node->ctx.cfg.heartbeat_ns) {
		p->rtt_pauses = 0;
		return false;
	}
	if (node->ctx.now - rtt >= p->rtt_paused_ns) {
		p->rtt_pauses++;
		p->rtt_paused_ns = node->ctx.now;
	}
	return p->rtt_pauses < GPE_PAUSES;
}

void gpe_rtt_probe_acked(struct gpe_node *node, struct gpe_path *p, u64 sent)
{
	u64 rtt = node->ctx.now - sent;

	/*
	 * An answer that was overtaken by a later one was held up alone, and does
	 * not say how long others take.
	 */
	if (sent <= p->rtt_sampled_ns)
		return;
	p->rtt_sampled_ns = sent;
	if (gpe_rtt_skewed_by_pause(node, p, rtt))
		return;
	gpe_rtt_update(p, rtt);
	gpe_rtt_publish(node, p->view_rank);
}

u64 gpe_rtt_rto(const struct gpe_path *p)
{
	return min_t(u64, p->rtt_smoothed_ns + 4 * p->rtt_var_ns,
		     GPE_RTT_MAX_NS);
}

bool gpe_rtt_unstable(const struct gpe_node *node, const struct gpe_path *p)
{
	return !p->rtt_smoothed_ns ||
	       4 * p->rtt_var_ns > node->ctx.cfg.heartbeat_ns;
}

u64 gpe_path_rto(const struct gpe_node *node, u8 path)
{
	u64 wait = 0;

	if (path < GPE_PATHS_MAX)
		wait = gpe_rtt_rto(&node->path[path]);
	return max_t(u64, GPE_CTL_RTX_NS, wait);
}

void gpe_rtt_publish(struct gpe_node *node, u32 rank)
{
	struct gpe_epoch_node *seat;

	if (rank >= node->ctx.ep.n)
		return;
	seat = &node->ctx.ep.nodes[rank];
	seat->wait_ns = gpe_path_rto(node, seat->path);
	seat->rtt_ns = 0;
	if (seat->path < GPE_PATHS_MAX)
		seat->rtt_ns = node->path[seat->path].rtt_smoothed_ns;
}

/*
 * The slowest node of the view, if its round trip is longer than the detection
 * time. NULL: there is none.
 */
static const struct gpe_path *gpe_path_far(const struct gpe_node *node)
{
	const struct gpe_path *far = NULL;
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (p->used && p->up && p->view_rank < node->ctx.ep.n &&
		    p->rtt_smoothed_ns > (far ? far->rtt_smoothed_ns :
						node->ctx.cfg.detect_ns))
			far = p;
	}
	return far;
}

void gpe_rtt_update_response_max(struct gpe_node *node)
{
	u64 own = 0, told = 0;
	bool far;
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		/*
		 * A silent node is not waited for. Its last round trip may be
		 * wrong, and nothing would correct it.
		 */
		if (!p->used || !p->id || p->departed || !p->up)
			continue;
		own = max(own, gpe_rtt_rto(p));
		told = max(told, p->hb_response_ns);
	}
	node->response_own_ns = own;
	node->response_max_ns = min_t(u64, max(own, told), GPE_RTT_MAX_NS);
	far = !!gpe_path_far(node);
	if (far != node->high_rtt)
		node->act_node = true;
	node->high_rtt = far;
}

void gpe_reason(const struct gpe_node *node, char *text, size_t size)
{
	const struct gpe_path *far = node->reason[0] ? NULL :
						       gpe_path_far(node);

	if (!far)
		strscpy(text, node->reason, size);
	else
		snprintf(text, size,
			 "the time of detection (%llu ms) is shorter than the "
			 "round trip to node %u on %.20s (%llu ms)",
			 div_u64(node->ctx.cfg.detect_ns, GPE_MS), far->id,
			 far->hb_host[0] ? far->hb_host : "another host",
			 div_u64(far->rtt_smoothed_ns, GPE_MS));
}

u64 gpe_response_time_max(const struct gpe_node *node)
{
	return node->response_max_ns;
}

u64 gpe_ballot_timeout(const struct gpe_node *node)
{
	return GPE_READY_WAIT_NS + 2 * node->response_max_ns;
}

/* ---- silence ---- */

void gpe_lag_record(struct gpe_node *node, u64 late)
{
	struct gpe_lag *l = &node->lag;
	u64 age = node->ctx.now - l->since_ns;

	if (age >= GPE_LAG_PERIOD_NS) {
		l->prev_max_ns = age < 2 * GPE_LAG_PERIOD_NS ? l->max_ns : 0;
		l->max_ns = 0;
		l->since_ns = node->ctx.now;
	}
	l->max_ns = max(l->max_ns, late);
}

u64 gpe_lag_max(const struct gpe_node *node)
{
	const struct gpe_lag *l = &node->lag;
	u64 age = node->ctx.now - l->since_ns;

	if (age >= 2 * GPE_LAG_PERIOD_NS)
		return 0;
	return age < GPE_LAG_PERIOD_NS ? max(l->max_ns, l->prev_max_ns) :
					 l->max_ns;
}

u64 gpe_suspect_timeout(const struct gpe_node *node, const struct gpe_path *p)
{
	u64 late = gpe_lag_max(node) + p->hb_lag_ns + 4 * p->rtt_var_ns;

	return node->ctx.cfg.detect_ns +
	       min(late, GPE_SUSPECT_SLACK * node->ctx.cfg.detect_ns);
}
