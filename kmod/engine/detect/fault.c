// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Fault reports: classify a suspicion, exclusion or suspension as it happens.
 *
 * A node is suspected when no path (address) to it is up, and lost when the
 * next node view excludes it. The reports are for the operator; the protocol
 * does not depend on them.
 */
#include "detect/fault.h"
#include "detect/failover.h"
#include "detect/path.h"
#include "detect/timeout.h"

/* Queue the report @f about the machine @host. A full queue drops it. */
static void gpe_fault_queue(struct gpe_node *node, struct gpe_fault *f,
			    const char *host)
{
	struct gpe_detect *det = node->detect;

	strscpy(f->host, host, sizeof(f->host));
	if (det->n_faults < GPE_FAULTS_MAX)
		det->faults[det->n_faults++] = *f;
}

/* Fill in the fault reason for a node whose path @p is down. */
static void gpe_fault_path_down(const struct gpe_node *node,
				const struct gpe_path *p, struct gpe_fault *f)
{
	if (p->departed) {
		f->reason = GPE_FAULT_REASON_GOODBYE;
		return;
	}

	f->reason = GPE_FAULT_REASON_TIMEOUT;
	f->peer_reason = gpe_failover_reason(node, p);
	f->silent_ms = div_u64(node->ctx.now - gpe_path_heard(p), GPE_MS);
	f->timeout_ms = div_u64(gpe_suspect_timeout(node, p), GPE_MS);
}

/* Fill in the fault reason for an excluded node whose path @p is still up. */
static void gpe_fault_path_up(const struct gpe_node *node,
			      const struct gpe_path *p, struct gpe_fault *f)
{
	u64 silence = node->ctx.now - gpe_path_heard(p);

	f->peer_reason = gpe_failover_reason(node, p);
	if (f->peer_reason)
		f->reason = GPE_FAULT_REASON_PATH;
	else if (silence > 3 * node->ctx.cfg.heartbeat_ns)
		f->reason = GPE_FAULT_REASON_MISSED_HEARTBEATS;
	else if (!p->two_way)
		f->reason = GPE_FAULT_REASON_ONE_WAY;
	else
		f->reason = GPE_FAULT_REASON_PARTIAL;
}

/* Report the node of @f as suspected, unless a path to it is still up. */
static void gpe_fault_suspected(struct gpe_node *node, struct gpe_fault *f,
				const char *host)
{
	const struct gpe_path *p;

	gpe_for_each_path_to(p, node, f->node, f->inc)
		if (p->up)
			return;
	f->type = GPE_FAULT_TYPE_SUSPECTED;
	gpe_fault_queue(node, f, host);
}

/* Report suspicions for the paths that went down or changed their node. */
static void gpe_fault_flush_due(struct gpe_node *node)
{
	struct gpe_detect *det = node->detect;
	struct gpe_fault f;
	struct gpe_path *p;

	if (det->replaced.node) {
		f = det->replaced;
		f.reason = GPE_FAULT_REASON_REPLACED;
		gpe_fault_suspected(node, &f, det->replaced.host);
		det->replaced.node = 0;
	}

	det->fault_due = false;
	gpe_for_each_path(p, node) {
		if (!p->fault_due)
			continue;
		p->fault_due = false;
		if (!p->id)
			continue;

		f = (struct gpe_fault){ .node = p->id,
					.inc = p->inc,
					.path = p->nr };
		gpe_fault_path_down(node, p, &f);
		gpe_fault_suspected(node, &f, p->hb.host);
	}
}

static enum gpe_counter gpe_lost_counter(enum gpe_fault_reason reason)
{
	switch (reason) {
	case GPE_FAULT_REASON_GOODBYE:
		return GPE_CNT_LOST_GOODBYE;
	case GPE_FAULT_REASON_RESTARTED:
		return GPE_CNT_LOST_RESTARTED;
	case GPE_FAULT_REASON_TIMEOUT:
	case GPE_FAULT_REASON_MISSED_HEARTBEATS:
		return GPE_CNT_LOST_TIMEOUT;
	case GPE_FAULT_REASON_PATH:
	case GPE_FAULT_REASON_ONE_WAY:
	case GPE_FAULT_REASON_PARTIAL:
		return GPE_CNT_LOST_LINK;
	default:
		return GPE_CNT_LOST_OTHER;
	}
}

/*
 * Return the path that best explains the loss of an incarnation, or NULL: one on
 * which the node has restarted, or else one that is up, or else any.
 */
static const struct gpe_path *gpe_fault_find_path(const struct gpe_node *node,
						  u32 id, u64 inc)
{
	const struct gpe_path *p, *best = NULL;

	gpe_for_each_path(p, node) {
		if (p->id != id)
			continue;
		if (p->inc != inc)
			return p;
		if (!best || p->up)
			best = p;
	}
	return best;
}

static void gpe_fault_lost_node(struct gpe_node *node, u32 id, u64 inc)
{
	const struct gpe_path *p = gpe_fault_find_path(node, id, inc);
	struct gpe_fault f = { .type = GPE_FAULT_TYPE_LOST,
			       .node = id,
			       .inc = inc };

	if (!p)
		f.reason = GPE_FAULT_REASON_REMOTE;
	else if (p->inc != inc)
		f.reason = GPE_FAULT_REASON_RESTARTED;
	else if (p->up)
		gpe_fault_path_up(node, p, &f);
	else
		gpe_fault_path_down(node, p, &f);

	gpe_count(&node->ctx, gpe_lost_counter(f.reason));
	gpe_fault_queue(node, &f, p ? p->hb.host : "");
}

void gpe_fault_lost(struct gpe_node *node, const struct gpe_epoch *next)
{
	const struct gpe_epoch *ep = &node->ctx.ep;
	u32 i;

	/* Report a node's suspicion before its exclusion from the view. */
	gpe_fault_flush_due(node);
	gpe_set_for_each(i, gpe_epoch_omits(next, ep))
		gpe_fault_lost_node(node, ep->nodes[i].id, ep->nodes[i].inc);

	/* Count the other nodes that are new in @next. */
	gpe_set_for_each(i, gpe_epoch_omits(ep, next))
		if (next->nodes[i].id != node->ctx.cfg.id)
			gpe_count(&node->ctx, GPE_CNT_NODES_JOINED);
}

void gpe_fault_suspended(struct gpe_node *node, enum gpe_node_reason reason)
{
	struct gpe_fault f = { .type = GPE_FAULT_TYPE_SUSPENDED,
			       .node = node->ctx.cfg.id,
			       .inc = node->ctx.inc,
			       .node_reason = reason };

	/* An expired lease is only the first symptom: report the cause too. */
	if (node->detect->suspension &&
	    node->detect->suspension != GPE_NODE_REASON_NO_LEASE)
		return;

	if (!node->detect->suspension)
		gpe_count(&node->ctx, GPE_CNT_SUSPENSIONS);
	node->detect->suspension = reason;

	/* A pause this long may be why the other nodes excluded this one. */
	if (2 * gpe_lag_max(node) > node->ctx.cfg.detect_ns)
		f.pause_ms = div_u64(gpe_lag_max(node), GPE_MS);
	gpe_fault_queue(node, &f, node->ctx.cfg.host);
}

void gpe_fault_resumed(struct gpe_node *node)
{
	struct gpe_fault f = { .type = GPE_FAULT_RESUMED,
			       .node = node->ctx.cfg.id,
			       .inc = node->ctx.inc };

	if (node->detect->suspension)
		gpe_fault_queue(node, &f, node->ctx.cfg.host);
	node->detect->suspension = GPE_NODE_REASON_NONE;
}

/* The administrator has given up the group state that absent nodes may hold. */
void gpe_fault_forgotten(struct gpe_node *node)
{
	struct gpe_fault f = { .type = GPE_FAULT_FORGOTTEN,
			       .node = node->ctx.cfg.id };

	if (node->n_bearers)
		gpe_fault_queue(node, &f, "");
}

void gpe_fault_no_rule(struct gpe_node *node, const char *group)
{
	struct gpe_fault f = { .type = GPE_FAULT_NO_RULE,
			       .node = node->ctx.cfg.id };

	static_assert(sizeof(f.host) == sizeof(f.group));
	gpe_fault_queue(node, &f, group);
}

void gpe_fault_output(struct gpe_node *node)
{
	struct gpe_detect *det = node->detect;

	gpe_fault_flush_due(node);
	while (det->n_faults) {
		struct gpe_act *act = gpe_act_new(&node->ctx, GPE_ACT_FAULT);

		if (!act)
			return;

		act->fault = det->faults[0];
		det->n_faults--;
		memmove(det->faults, det->faults + 1,
			det->n_faults * sizeof(det->faults[0]));
	}
}
