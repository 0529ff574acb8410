// SPDX-License-Identifier: GPL-2.0
/*
 * The fault log: the most recent suspicion, loss, suspension or eviction that
 * concerns each node, for `gsockctl why` and the kernel log. Only the worker
 * writes it, under cfg_lock.
 *
 * A node is suspected when the failure detector no longer trusts it, and lost
 * when a new node view excludes it. An eviction removes a member whose receive
 * queue has overrun.
 */
#include <linux/printk.h>
#include "admin/faultlog.h"
#include "transport/transport.h"

/* Short forms for the kernel log. libgsock has the full descriptions. */
static const char *const gsk_lost_reasons[] = {
	[GPE_FAULT_REASON_GOODBYE] = "left the cluster",
	[GPE_FAULT_REASON_TIMEOUT] = "heartbeat timeout",
	[GPE_FAULT_REASON_RESTARTED] = "restarted",
	[GPE_FAULT_REASON_REPLACED] = "replaced by another node id",
	[GPE_FAULT_REASON_PATH] = "path failure",
	[GPE_FAULT_REASON_MISSED_HEARTBEATS] = "missed heartbeats",
	[GPE_FAULT_REASON_ONE_WAY] = "asymmetric link",
	[GPE_FAULT_REASON_PARTIAL] = "unreachable from another node",
	[GPE_FAULT_REASON_REMOTE] = "suspected by another node",
};

static const char *gsk_suspend_reason(enum gpe_node_reason reason)
{
	static const char *const texts[] = {
		[GPE_NODE_REASON_SEARCHING] =
			"new node id, cluster name or record",
		[GPE_NODE_REASON_NO_LEASE] = "no lease",
		[GPE_NODE_REASON_NOMEM] = "out of memory in a view change",
		[GPE_NODE_REASON_LEFT_PRIMARY] = "voted for a new cluster",
		[GPE_NODE_REASON_EXCLUDED] = "excluded from the node view",
		[GPE_NODE_REASON_CUT_INCOMPLETE] = "missing messages",
		[GPE_NODE_REASON_INSTALL_FAILED] =
			"cannot install the node view",
		[GPE_NODE_REASON_OTHER_FORMATION] = "voted for a new cluster",
		[GPE_NODE_REASON_STALE_EPOCH] = "excluded from the node view",
		[GPE_NODE_REASON_YIELDED] = "yielded after a split brain",
		[GPE_NODE_REASON_UNRECOVERABLE] = "missing messages",
		[GPE_NODE_REASON_NO_BEARER] = "no bearer",
		[GPE_NODE_REASON_ROLLBACK] =
			"restored from a snapshot, or cloned",
		[GPE_NODE_REASON_REMOVED] = "removed from the cluster",
	};

	if (reason < ARRAY_SIZE(texts) && texts[reason])
		return texts[reason];
	return "no quorum";
}

/* Write @fault to the kernel log, unless it is only a suspicion. */
static void gsk_fault_print(struct gsk_net *gn, const struct gsk_fault *fault)
{
	const struct gpe_fault *f = &fault->f;
	struct gpe_addr self;

	spin_lock_bh(&gn->lock);
	gpe_self(gn->node, &self);
	spin_unlock_bh(&gn->lock);

	switch (f->type) {
	case GPE_FAULT_TYPE_LOST:
		pr_info_ratelimited(
			"gsock: node %u: lost node %u on host %s: %s\n",
			self.node, f->node, *f->host ? f->host : "?",
			gsk_lost_reasons[f->reason]);
		break;
	case GPE_FAULT_TYPE_SUSPENDED:
		if (f->pause_ms)
			pr_info_ratelimited(
				"gsock: node %u: suspended: %s, after a "
				"pause of %u ms\n",
				f->node, gsk_suspend_reason(f->node_reason),
				f->pause_ms);
		else
			pr_info_ratelimited("gsock: node %u: suspended: %s\n",
					    f->node,
					    gsk_suspend_reason(f->node_reason));
		break;
	case GPE_FAULT_TYPE_EVICTED:
		pr_info_ratelimited("gsock: node %u: evicted: member %u of "
				    "group %s is a slow consumer\n",
				    f->node, fault->member_port, fault->group);
		break;
	default:
		break;
	}
}

/* Return the entry of @node in @log, or else the oldest, which may be unused. */
static struct gsk_fault *gsk_fault_slot(struct gsk_fault *log, u32 node)
{
	struct gsk_fault *oldest = &log[0];
	int i;

	for (i = 0; i < GSK_FAULTLOG_SIZE; i++) {
		if (log[i].f.node == node)
			return &log[i];
		if (log[i].at < oldest->at)
			oldest = &log[i];
	}
	return oldest;
}

/* Complete @new with what is known from @old, a fault of the same incarnation. */
static void gsk_fault_inherit(struct gsk_fault *new,
			      const struct gsk_fault *old)
{
	/*
	 * If this node had suspected the lost node itself, keep that reason: the
	 * engine forgets it when the path is deleted or reassigned, and then
	 * reports GPE_FAULT_REASON_REMOTE.
	 */
	if (new->f.reason == GPE_FAULT_REASON_REMOTE &&
	    old->f.type == GPE_FAULT_TYPE_SUSPECTED) {
		new->f = old->f;
		new->f.type = GPE_FAULT_TYPE_LOST;
	}

	if (!*new->f.host)
		strscpy(new->f.host, old->f.host, sizeof(new->f.host));
	if (!new->addr.family)
		new->addr = old->addr;
	new->renamed = old->renamed;
}

static void gsk_fault_add(struct gsk_net *gn, struct gsk_fault *new)
{
	struct gsk_fault *slot;

	lockdep_assert_held(&gn->cfg_lock);

	slot = gsk_fault_slot(gn->bearers->faultlog, new->f.node);
	if (slot->f.node == new->f.node && slot->f.inc == new->f.inc)
		gsk_fault_inherit(new, slot);
	new->at = ktime_get_boottime_ns();
	*slot = *new;

	gsk_fault_print(gn, new);
}

/* Log a report of the engine. Some kinds are no faults, and only get printed. */
static void gsk_fault_report(struct gsk_net *gn, const struct gpe_fault *report)
{
	struct gsk_fault fault = { .f = *report };

	if (report->type == GPE_FAULT_RESUMED) {
		pr_info_ratelimited("gsock: node %u: resumed\n", report->node);
		return;
	}
	if (report->type == GPE_FAULT_NO_RULE) {
		pr_info_ratelimited(
			"gsock: node %u: a member of group %s stays suspended "
			"until this node has the group's access rule\n",
			report->node, report->group);
		return;
	}
	if (report->type == GPE_FAULT_FORGOTTEN) {
		pr_info_ratelimited(
			"gsock: node %u: forced: groups no longer wait "
			"for the state of absent nodes\n",
			report->node);
		return;
	}

	if (report->type == GPE_FAULT_TYPE_SUSPECTED)
		fault.addr = gn->bearers->peer[report->path]->addr;
	gsk_fault_add(gn, &fault);
}

/*
 * If the node on @path has the address and host name of a logged node but a
 * different id, it is that node after a change of id: hide the old entry.
 */
static void gsk_fault_check_renamed(struct gsk_net *gn, u32 path)
{
	struct gsk_bearers *b = gn->bearers;
	struct gpe_peer_info peer;
	const char *host;
	int i;

	spin_lock_bh(&gn->lock);
	if (gpe_peer_info(gn->node, path, &peer) || !peer.up)
		goto unlock;

	host = gpe_host_of(gn->node, peer.node, peer.inc);
	if (!*host)
		goto unlock;

	for (i = 0; i < GSK_FAULTLOG_SIZE; i++) {
		struct gsk_fault *fault = &b->faultlog[i];

		if (fault->f.node != peer.node &&
		    !strcmp(fault->f.host, host) &&
		    gsk_addr_equal(&fault->addr, &b->peer[path]->addr))
			fault->renamed = true;
	}
unlock:
	spin_unlock_bh(&gn->lock);
}

void gsk_faultlog_update(struct gsk_net *gn, const unsigned long *paths)
{
	struct gsk_bearers *b = gn->bearers;
	struct gpe_fault report;
	u32 path;

	if (bitmap_empty(paths, GPE_PATHS_MAX) && kfifo_is_empty(&b->faults))
		return;

	gsk_cfg_lock(gn);
	while (kfifo_get(&b->faults, &report))
		gsk_fault_report(gn, &report);

	for_each_set_bit(path, paths, GPE_PATHS_MAX) {
		gsk_fault_check_renamed(gn, path);
		cond_resched();
	}
	gsk_cfg_unlock(gn);
}

void gsk_faultlog_left(struct gsk_net *gn, const struct gsk_left *left)
{
	struct gsk_fault fault = {
		.f.type = GPE_FAULT_TYPE_EVICTED,
		.f.reason = GPE_FAULT_REASON_OVERRUN,
		.f.node = left->addr.node,
		.f.inc = left->addr.inc,
		.member_port = left->addr.port,
		.perm = left->perm,
	};

	if (left->reason != GPE_REASON_OVERRUN)
		return;

	strscpy(fault.f.host, left->host, sizeof(fault.f.host));
	strscpy(fault.group, left->group, sizeof(fault.group));

	gsk_cfg_lock(gn);
	gsk_fault_add(gn, &fault);
	gsk_cfg_unlock(gn);
}
