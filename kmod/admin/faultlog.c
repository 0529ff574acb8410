// SPDX-License-Identifier: GPL-2.0
/*
 * Nodes that were suspected or lost, and members that were evicted, with the
 * reason: for `gsockctl why` and for the kernel's log. The worker looks after
 * each change. If two changes come at once it may see only their result.
 */
#include <linux/printk.h>
#include <linux/slab.h>
#include <net/netlink.h>
#include <linux/group_netlink.h>
#include "admin/faultlog.h"
#include "transport/transport.h"

/* So many nodes are remembered. */
#define GSK_FAULTS_MAX 16
#define GSK_REASON_MAX 128

enum gsk_what { GSK_SUSPECTED, GSK_LOST, GSK_EVICTED, GSK_SUSPENDED };

static const char *const gsk_what_name[] = {
	[GSK_SUSPECTED] = "suspected",
	[GSK_LOST] = "lost",
	[GSK_EVICTED] = "evicted",
	[GSK_SUSPENDED] = "suspended",
};

/**
 * struct gsk_fault - what happened to a node last
 * @id: the node, 0: the entry is empty
 * @inc: its incarnation
 * @at: when
 * @what: what happened
 * @renamed: it was given another id, so it is not missed by this one
 * @why: the reason
 * @host: name of its host
 */
struct gsk_fault {
	u32 id;
	u64 inc;
	u64 at;
	enum gsk_what what;
	bool renamed;
	char why[GSK_REASON_MAX];
	char host[GPE_HOST_MAX + 1];
};

/* The node that was heard last at a peer's address, and the name of its host. */
struct gsk_heard {
	u32 id;
	u64 inc;
	struct gsk_addr addr;
	char host[GPE_HOST_MAX + 1];
};

/**
 * struct gsk_faultlog - what is remembered
 * @was: the node when the worker looked last, its own
 * @out: the log says that this node is suspended; the worker's own
 * @heard: for each path; the worker's own
 * @loss: under gn->lock
 */
struct gsk_faultlog {
	struct gpe_node_info *was;
	bool out;
	struct gsk_heard heard[GPE_PATHS_MAX];
	struct gsk_fault loss[GSK_FAULTS_MAX];
};

/* The entry of the node, or else the oldest one. Only the worker writes them. */
static struct gsk_fault *gsk_fault_of(struct gsk_net *gn, u32 id)
{
	struct gsk_fault *to = gn->faultlog->loss, *l;

	for (l = to; l < gn->faultlog->loss + GSK_FAULTS_MAX; l++) {
		if (l->id == id)
			return l;
		if (l->at < to->at)
			to = l;
	}
	return to;
}

static void gsk_fault_note(struct gsk_net *gn, u32 id, u64 inc,
			   enum gsk_what what, const char *why)
{
	struct gsk_fault *l = gsk_fault_of(gn, id);
	const char *host;

	spin_lock_bh(&gn->lock);
	host = gn->node ? gpe_host_of(gn->node, id, inc) : "";
	/* The name of a node whose peer is gone is not known any more. */
	if (*host || l->inc != inc)
		strscpy(l->host, host, sizeof(l->host));
	l->renamed &= l->id == id && l->inc == inc;
	l->id = id;
	l->inc = inc;
	l->at = ktime_get_boottime_ns();
	l->what = what;
	if (why != l->why)
		strscpy(l->why, why, sizeof(l->why));
	spin_unlock_bh(&gn->lock);
}

/* The name of the node's host, for the log. Only the worker may call this. */
static const char *gsk_fault_host(struct gsk_net *gn, u32 id)
{
	const struct gsk_fault *l = gsk_fault_of(gn, id);

	return l->id == id && *l->host ? l->host : "?";
}

static bool gsk_fault_peer(struct gsk_net *gn, u32 path,
			   struct gpe_peer_info *i)
{
	int err = -ENOENT;

	spin_lock_bh(&gn->lock);
	if (gn->node)
		err = gpe_peer_info(gn->node, path, i);
	spin_unlock_bh(&gn->lock);
	return !err && i->node;
}

/*
 * A node is heard at a peer's address. If a node on the same host had another id there,
 * it was given a new one. Then nobody has to look for the old one.
 */
static void gsk_fault_heard(struct gsk_net *gn, u32 path,
			    const struct gpe_peer_info *i)
{
	struct gsk_heard *was = &gn->faultlog->heard[path];
	struct gsk_heard now = { .id = i->node, .inc = i->inc };

	mutex_lock(&gn->cfg_lock);
	now.addr = gn->bearers->peer[path].addr;
	mutex_unlock(&gn->cfg_lock);
	spin_lock_bh(&gn->lock);
	if (gn->node)
		strscpy(now.host, gpe_host_of(gn->node, i->node, i->inc),
			sizeof(now.host));
	spin_unlock_bh(&gn->lock);
	if (was->id && was->id != now.id && *now.host &&
	    !strcmp(was->host, now.host) &&
	    gsk_addr_equal_ip(&was->addr, &now.addr)) {
		gsk_fault_note(gn, was->id, was->inc, GSK_LOST,
			       "it has another id now");
		spin_lock_bh(&gn->lock);
		gsk_fault_of(gn, was->id)->renamed = true;
		spin_unlock_bh(&gn->lock);
	}
	*was = now;
}

/*
 * A peer went up or down. If its node is heard at no other one, it is suspected.
 */
static void gsk_fault_path(struct gsk_net *gn, u32 path)
{
	struct gpe_peer_info i, other;
	char why[GSK_REASON_MAX];
	u32 p;

	if (!gsk_fault_peer(gn, path, &i))
		return;
	if (i.up) {
		gsk_fault_heard(gn, path, &i);
		return;
	}
	for (p = 0; p < GPE_PATHS_MAX; p++)
		if (gsk_fault_peer(gn, p, &other) && other.up &&
		    other.node == i.node && other.inc == i.inc)
			return;
	if (i.bye)
		strscpy(why,
			"it left, since it was shut down or got other settings",
			sizeof(why));
	else
		snprintf(why, sizeof(why),
			 "silent for %llu ms, and %llu ms are allowed%s%s",
			 div_u64(ktime_get_boottime_ns() - i.heard_ns,
				 NSEC_PER_MSEC),
			 div_u64(i.timeout_ns, NSEC_PER_MSEC),
			 *i.reason ? "; " : "", i.reason);
	gsk_fault_note(gn, i.node, i.inc, GSK_SUSPECTED, why);
}

/*
 * Has the node missed several heartbeats? Then it is silent here as well, and another
 * node was only quicker to suspect it.
 */
static bool gsk_fault_misses(const struct gpe_node_info *now,
			     const struct gpe_peer_info *i)
{
	return ktime_get_boottime_ns() - i->heard_ns >
	       3 * now->cfg.heartbeat_ns;
}

/* Why is a node of the last view not in @now? */
static const char *gsk_fault_reason(struct gsk_net *gn,
				    const struct gpe_node_info *now,
				    const struct gpe_node_entry *node)
{
	const struct gsk_fault *l = gsk_fault_of(gn, node->id);
	struct gpe_peer_info i;
	u32 p;

	for (p = 0; p < GPE_PATHS_MAX; p++) {
		if (!gsk_fault_peer(gn, p, &i) || i.node != node->id)
			continue;
		if (i.inc != node->inc)
			return "it has started afresh";
		if (i.up && *i.reason)
			return i.reason;
		if (i.up && gsk_fault_misses(now, &i))
			return "silent here and on another node";
		if (i.up)
			return i.two_way ? "it is heard here, but not by "
					   "another node" :
					   "it is heard, but does not hear "
					   "this node";
	}
	if (l->id == node->id && l->inc == node->inc &&
	    l->what == GSK_SUSPECTED)
		return l->why;
	return "another node does not hear it";
}

static bool gsk_fault_in(const struct gpe_node_info *i, u32 id, u64 inc)
{
	u32 n;

	for (n = 0; n < i->n_nodes; n++)
		if (i->nodes[n].id == id && i->nodes[n].inc == inc)
			return true;
	return false;
}

/* Nodes of the last view that are not in the new one. */
static void gsk_fault_view(struct gsk_net *gn, const struct gpe_node_info *was,
			   const struct gpe_node_info *now)
{
	u32 n;

	/* It was in no view, or it is the one that was left out. */
	if (!gsk_fault_in(was, now->cfg.id, now->inc) || !now->n_nodes)
		return;
	for (n = 0; n < was->n_nodes; n++) {
		const struct gpe_node_entry *node = &was->nodes[n];
		const char *why;

		if (gsk_fault_in(now, node->id, node->inc))
			continue;
		why = gsk_fault_reason(gn, now, node);
		gsk_fault_note(gn, node->id, node->inc, GSK_LOST, why);
		pr_info_ratelimited(
			"gsock: node %u: lost node %u on host %s: %s\n",
			now->cfg.id, node->id, gsk_fault_host(gn, node->id),
			why);
	}
}

/* Was this node itself suspended, or is it back? */
static void gsk_fault_self(struct gsk_net *gn, const struct gpe_node_info *was,
			   const struct gpe_node_info *now)
{
	struct gsk_faultlog *all = gn->faultlog;
	u64 late = div_u64(now->late_ns, NSEC_PER_MSEC);
	char why[GSK_REASON_MAX];

	if (all->out && now->state == GPE_ST_NORMAL) {
		all->out = false;
		pr_info_ratelimited("gsock: node %u: resumed\n", now->cfg.id);
	}
	/* A node that was alone and looks for others is not worth a line. */
	if (all->out || (now->state != GPE_ST_SUSPENDED &&
			 (now->state != GPE_ST_JOINING || was->n_nodes < 2)))
		return;
	all->out = true;
	/* Such a pause may be why the others have gone on without it. */
	if (2 * now->late_ns > now->cfg.detect_ns)
		snprintf(why, sizeof(why), "%.70s; it stood still for %llu ms",
			 now->reason, late);
	else
		strscpy(why, now->reason, sizeof(why));
	gsk_fault_note(gn, now->cfg.id, now->inc, GSK_SUSPENDED, why);
	pr_info_ratelimited("gsock: node %u: suspended: %s\n", now->cfg.id,
			    why);
}

static bool gsk_fault_start(struct gsk_net *gn)
{
	struct gsk_faultlog *all = gn->faultlog;

	if (all)
		return true;
	all = kzalloc(sizeof(*all), GFP_KERNEL);
	if (all)
		all->was = kzalloc(sizeof(*all->was), GFP_KERNEL);
	if (!all || !all->was) {
		kfree(all);
		return false;
	}
	spin_lock_bh(&gn->lock);
	gn->faultlog = all;
	spin_unlock_bh(&gn->lock);
	return true;
}

void gsk_faultlog_update(struct gsk_net *gn, bool node, u64 paths)
{
	struct gpe_node_info *now, *was;

	if (!(node || paths) || !gsk_fault_start(gn))
		return;
	for (; paths; paths &= paths - 1)
		gsk_fault_path(gn, __ffs64(paths));
	now = node ? kzalloc(sizeof(*now), GFP_KERNEL) : NULL;
	if (!now)
		return;
	spin_lock_bh(&gn->lock);
	if (gn->node)
		gpe_node_info(gn->node, now);
	spin_unlock_bh(&gn->lock);
	was = gn->faultlog->was;
	gsk_fault_view(gn, was, now);
	gsk_fault_self(gn, was, now);
	gn->faultlog->was = now;
	kfree(was);
}

void gsk_faultlog_group(struct gsk_net *gn, const char *name)
{
	struct gpe_group_info info;
	struct gpe_addr out = {};
	char why[GSK_REASON_MAX];
	u32 i;

	spin_lock_bh(&gn->lock);
	if (gn->node && !gpe_group_find(gn->node, name, &info)) {
		/* All users can read these notes. */
		if (!(info.props.perm.mode & GPE_MAY_READ))
			name = "(private)";
		for (i = info.view->n; i < info.view->n + info.view->n_left;
		     i++)
			if (GPE_REASON(info.view->m[i].reason) ==
			    GPE_REASON_OVERRUN)
				out = info.view->m[i].addr;
	}
	spin_unlock_bh(&gn->lock);
	if (!out.node || !gsk_fault_start(gn))
		return;
	snprintf(why, sizeof(why), "member %u of group %s had too much unread",
		 out.port, name);
	gsk_fault_note(gn, out.node, out.inc, GSK_EVICTED, why);
	pr_info_ratelimited("gsock: node %u: evicted: %s\n", out.node, why);
}

int gsk_faultlog_fill(struct sk_buff *skb, struct gsk_net *gn, u32 i)
{
	struct gsk_fault l = {};
	char text[GSK_REASON_MAX + 16];

	if (i >= GSK_FAULTS_MAX)
		return -ENOENT;
	spin_lock_bh(&gn->lock);
	if (gn->faultlog)
		l = gn->faultlog->loss[i];
	spin_unlock_bh(&gn->lock);
	if (!l.id || l.renamed)
		return 1;
	snprintf(text, sizeof(text), "%s: %s", gsk_what_name[l.what], l.why);
	if (nla_put_u32(skb, GSOCK_A_NODE_ID, l.id) ||
	    nla_put_u64_64bit(skb, GSOCK_A_NODE_INC, l.inc, GSOCK_A_PAD) ||
	    nla_put_string(skb, GSOCK_A_NODE_HOST, l.host) ||
	    nla_put_u64_64bit(skb, GSOCK_A_FAULT_AGE_MS,
			      div_u64(ktime_get_boottime_ns() - l.at,
				      NSEC_PER_MSEC),
			      GSOCK_A_PAD) ||
	    nla_put_string(skb, GSOCK_A_FAULT_REASON, text))
		return -EMSGSIZE;
	return 0;
}

void gsk_faultlog_free(struct gsk_net *gn)
{
	if (gn->faultlog)
		kfree(gn->faultlog->was);
	kfree(gn->faultlog);
	gn->faultlog = NULL;
}
