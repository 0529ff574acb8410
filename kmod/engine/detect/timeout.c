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
 * detection time, and a round trip counts for GPE_RTT_TOP_NS at most. So no
 * node is waited for without end, however broken it is.
 */
#include "detect/timeout.h"
#include "base/node.h"
#include "detect/path.h"

/* So many answers in a row are not late because of pauses. */
#define GPE_PAUSES 3

/* ---- answers ---- */

void gpe_rtt_add(struct gpe_path *p, u64 rtt)
{
	u64 off;

	rtt = min_t(u64, rtt, GPE_RTT_TOP_NS);
	if (!p->rtt_ns) {
		p->rtt_ns = rtt;
		p->rtt_var_ns = rtt / 2;
		return;
	}
	off = rtt > p->rtt_ns ? rtt - p->rtt_ns : p->rtt_ns - rtt;
	p->rtt_var_ns = (3 * p->rtt_var_ns + off) / 4;
	p->rtt_ns = (7 * p->rtt_ns + rtt) / 8;
}

bool gpe_rtt_paused(const struct gpe_node *node, struct gpe_path *p, u64 rtt)
{
	u64 late = gpe_late_worst(node) + p->late_ns;

	/* Busy nodes are late by a little all the time, and that is measured. */
	if (2 * rtt <= node->run.cfg.detect_ns || rtt <= gpe_rtt_wait(p) ||
	    rtt > late + gpe_rtt_wait(p) + node->run.cfg.heartbeat_ns) {
		p->pauses = 0;
		return false;
	}
	if (node->run.now - rtt >= p->paused_ns) {
		p->pauses++;
		p->paused_ns = node->run.now;
	}
	return p->pauses < GPE_PAUSES;
}

void gpe_rtt_answer(struct gpe_node *node, struct gpe_path *p, u64 sent)
{
	u64 rtt = node->run.now - sent;

	/*
	 * An answer that was overtaken by a later one was held up alone, and does
	 * not say how long others take.
	 */
	if (sent <= p->answered_ns)
		return;
	p->answered_ns = sent;
	if (gpe_rtt_paused(node, p, rtt))
		return;
	gpe_rtt_add(p, rtt);
	gpe_seat_times(node, p->seat);
}

u64 gpe_rtt_wait(const struct gpe_path *p)
{
	return min_t(u64, p->rtt_ns + 4 * p->rtt_var_ns, GPE_RTT_TOP_NS);
}

bool gpe_rtt_unsure(const struct gpe_node *node, const struct gpe_path *p)
{
	return !p->rtt_ns || 4 * p->rtt_var_ns > node->run.cfg.heartbeat_ns;
}

u64 gpe_path_wait(const struct gpe_node *node, u8 path)
{
	u64 wait = 0;

	if (path < GPE_PATHS_MAX)
		wait = gpe_rtt_wait(&node->path[path]);
	return max_t(u64, GPE_CTL_REPEAT_NS, wait);
}

void gpe_seat_times(struct gpe_node *node, u32 rank)
{
	struct gpe_seat *seat;

	if (rank >= node->run.ep.n)
		return;
	seat = &node->run.ep.seat[rank];
	seat->wait_ns = gpe_path_wait(node, seat->path);
	seat->rtt_ns = 0;
	if (seat->path < GPE_PATHS_MAX)
		seat->rtt_ns = node->path[seat->path].rtt_ns;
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

		if (p->used && p->up && p->seat < node->run.ep.n &&
		    p->rtt_ns > (far ? far->rtt_ns : node->run.cfg.detect_ns))
			far = p;
	}
	return far;
}

void gpe_slow_look(struct gpe_node *node)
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
		if (!p->used || !p->id || p->bye || !p->up)
			continue;
		own = max(own, gpe_rtt_wait(p));
		told = max(told, p->slow_ns);
	}
	node->slow_own_ns = own;
	node->slow_ns = min_t(u64, max(own, told), GPE_RTT_TOP_NS);
	far = !!gpe_path_far(node);
	if (far != node->far)
		node->act_node = true;
	node->far = far;
}

void gpe_why(const struct gpe_node *node, char *text, size_t size)
{
	const struct gpe_path *far = node->why[0] ? NULL : gpe_path_far(node);

	if (!far)
		strscpy(text, node->why, size);
	else
		snprintf(text, size,
			 "the time of detection (%llu ms) is shorter than the "
			 "round trip to node %u on %.20s (%llu ms)",
			 div_u64(node->run.cfg.detect_ns, GPE_MS), far->id,
			 far->host[0] ? far->host : "another host",
			 div_u64(far->rtt_ns, GPE_MS));
}

u64 gpe_slowest(const struct gpe_node *node)
{
	return node->slow_ns;
}

u64 gpe_ready_wait(const struct gpe_node *node)
{
	return GPE_READY_WAIT_NS + 2 * node->slow_ns;
}

/* ---- silence ---- */

void gpe_late_note(struct gpe_node *node, u64 late)
{
	struct gpe_late *l = &node->late;
	u64 age = node->run.now - l->since_ns;

	if (age >= GPE_LATE_KEEP_NS) {
		l->before_ns = age < 2 * GPE_LATE_KEEP_NS ? l->worst_ns : 0;
		l->worst_ns = 0;
		l->since_ns = node->run.now;
	}
	l->worst_ns = max(l->worst_ns, late);
}

u64 gpe_late_worst(const struct gpe_node *node)
{
	const struct gpe_late *l = &node->late;
	u64 age = node->run.now - l->since_ns;

	if (age >= 2 * GPE_LATE_KEEP_NS)
		return 0;
	return age < GPE_LATE_KEEP_NS ? max(l->worst_ns, l->before_ns) :
					l->worst_ns;
}

u64 gpe_silence_most(const struct gpe_node *node, const struct gpe_path *p)
{
	u64 late = gpe_late_worst(node) + p->late_ns + 4 * p->rtt_var_ns;

	return node->run.cfg.detect_ns +
	       min(late, GPE_PATIENCE * node->run.cfg.detect_ns);
}
