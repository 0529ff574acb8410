// SPDX-License-Identifier: GPL-2.0
/*
 * The fault log: the most recent suspicion, loss, suspension or eviction that
 * concerns each node, for `gsockctl why` and the kernel log. Only the worker
 * writes it, under cfg_lock.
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
	[GPE_FAULT_REASON_EXPELLED] = "expelled",
};

static const char *gsk_suspend_reason(enum gpe_node_reason reason)
{
	static const char *const texts[] = {
		[GPE_NODE_REASON_SEARCHING] = "new node id or cluster name",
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
		[GPE_NODE_REASON_EXPELLED] = "expelled",
	};

	return reason < ARRAY_SIZE(texts) && texts[reason] ? texts[reason] :
							     "no quorum";
}

static void gsk_fault_print(struct gsk_net *gn, const struct gsk_fault *e)
{
	const struct gpe_fault *f = &e->f;
	struct gpe_addr self;

	spin_lock_bh(&gn->lock);
	gpe_self(gn->node, &self);
	spin_unlock_bh(&gn->lock);
	if (f->type == GPE_FAULT_TYPE_LOST)
		pr_info_ratelimited(
			"gsock: node %u: lost node %u on host %s: %s\n",
			self.node, f->node, *f->host ? f->host : "?",
			gsk_lost_reasons[f->reason]);
	else if (f->type == GPE_FAULT_TYPE_SUSPENDED && f->pause_ms)
		pr_info_ratelimited("gsock: node %u: suspended: %s, after a "
				    "pause of %u ms\n",
				    f->node, gsk_suspend_reason(f->node_reason),
				    f->pause_ms);
	else if (f->type == GPE_FAULT_TYPE_SUSPENDED)
		pr_info_ratelimited("gsock: node %u: suspended: %s\n", f->node,
				    gsk_suspend_reason(f->node_reason));
	else if (f->type == GPE_FAULT_TYPE_EVICTED)
		pr_info_ratelimited("gsock: node %u: evicted: member %u of "
				    "group %s is a slow consumer\n",
				    f->node, e->member_port,
				    *e->group ? e->group : "(private)");
}

/* Store @new in the entry of its node, or else in the oldest entry. */
static void gsk_fault_add(struct gsk_net *gn, struct gsk_fault *new)
{
	struct gsk_fault *log = gn->bearers->faultlog, *old = log, *e;

	lockdep_assert_held(&gn->cfg_lock);
	for (e = log; e < log + GSK_FAULTLOG_SIZE; e++)
		if (old->f.node != new->f.node &&
		    (e->f.node == new->f.node || e->at < old->at))
			old = e;
	if (old->f.node == new->f.node && old->f.inc == new->f.inc) {
		/*
		 * If this node had suspected the lost node itself, keep that
		 * reason: the engine forgets it when the path is deleted or
		 * reassigned, and then reports GPE_FAULT_REASON_REMOTE.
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
	new->at = ktime_get_boottime_ns();
	*old = *new;
	gsk_fault_print(gn, new);
}

/*
 * If the node on @path has the address and host name of a logged node but a
 * different id, it is that node after a change of id: hide the old entry.
 */
static void gsk_fault_check_renamed(struct gsk_net *gn, u32 path)
{
	struct gsk_fault *log = gn->bearers->faultlog, *e;
	struct gpe_peer_info peer;

	spin_lock_bh(&gn->lock);
	if (!gpe_peer_info(gn->node, path, &peer) && peer.up) {
		const char *host = gpe_host_of(gn->node, peer.node, peer.inc);

		for (e = log; e < log + GSK_FAULTLOG_SIZE; e++)
			if (e->f.node != peer.node && *host &&
			    !strcmp(e->f.host, host) &&
			    gsk_addr_equal(&e->addr,
					   &gn->bearers->peer[path]->addr))
				e->renamed = true;
	}
	spin_unlock_bh(&gn->lock);
}

void gsk_faultlog_update(struct gsk_net *gn, const unsigned long *paths)
{
	struct gsk_bearers *b = gn->bearers;
	struct gsk_fault e = {};
	u32 path;

	if (bitmap_empty(paths, GPE_PATHS_MAX) && kfifo_is_empty(&b->faults))
		return;
	mutex_lock(&gn->cfg_lock);
	for (; kfifo_get(&b->faults, &e.f); memset(&e, 0, sizeof(e))) {
		if (e.f.type == GPE_FAULT_TYPE_SUSPECTED)
			e.addr = gn->bearers->peer[e.f.path]->addr;
		if (e.f.type == GPE_FAULT_RESUMED)
			pr_info_ratelimited("gsock: node %u: resumed\n",
					    e.f.node);
		else if (e.f.type == GPE_FAULT_FORGOTTEN)
			pr_info_ratelimited(
				"gsock: node %u: forced: groups no longer wait "
				"for the state of absent nodes\n",
				e.f.node);
		else
			gsk_fault_add(gn, &e);
	}
	for_each_set_bit(path, paths, GPE_PATHS_MAX) {
		gsk_fault_check_renamed(gn, path);
		cond_resched();
	}
	mutex_unlock(&gn->cfg_lock);
}

void gsk_faultlog_left(struct gsk_net *gn, const struct gsk_left *left)
{
	struct gsk_fault e = { .f.type = GPE_FAULT_TYPE_EVICTED,
			       .f.reason = GPE_FAULT_REASON_OVERRUN,
			       .f.node = left->addr.node,
			       .f.inc = left->addr.inc,
			       .member_port = left->addr.port };

	if (left->reason != GPE_REASON_OVERRUN)
		return;
	strscpy(e.f.host, left->host, sizeof(e.f.host));
	/* All users can read the fault log, so omit a private group's name. */
	if (left->perm.mode & GPE_MAY_READ)
		strscpy(e.group, left->group, sizeof(e.group));
	mutex_lock(&gn->cfg_lock);
	gsk_fault_add(gn, &e);
	mutex_unlock(&gn->cfg_lock);
}
