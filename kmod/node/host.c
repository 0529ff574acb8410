// SPDX-License-Identifier: GPL-2.0
/*
 * Whether the host of a network namespace belongs to a cluster.
 *
 * A standalone node elects its own leaders. In a container on a host of a
 * cluster, a program would take that for an election of the whole cluster. So a
 * node that nobody has configured is standalone only while its host is. This is
 * the setting GSOCK_STANDALONE_AUTO, which node/setup.c applies.
 *
 * The host of every namespace is the initial one. A container can be a node of
 * a cluster too, and is then also a host to the namespaces that it creates.
 *
 * A node is standalone if it forms a cluster of its own, without a network. One
 * that is clustered but not configured is suspended: it sends and delivers
 * nothing.
 */
#include <linux/module.h>
#include <linux/nsproxy.h>
#include <linux/sched.h>
#include "node/host.h"

/* Written under the cfg_lock of the initial namespace, and read without a lock. */
static bool gsk_host_standalone = true;
module_param_named(standalone, gsk_host_standalone, bool, 0444);
MODULE_PARM_DESC(standalone, "0: the host belongs to a cluster, so each node "
			     "is suspended until it is configured");

/* All namespaces that predate the module have their struct gsk_net. */
static bool gsk_host_ready;

/* Call this after the pernet operations have been registered. */
void gsk_host_init(void)
{
	/* Pairs with smp_load_acquire() in gsk_host_net_init(). */
	smp_store_release(&gsk_host_ready, true);
}

/* Return true if @gn is a container that belongs to a cluster, or is inside one. */
static bool gsk_container_clustered(struct gsk_net *gn)
{
	bool clustered;

	if (net_eq(gn->net, &init_net))
		return false;
	if (READ_ONCE(gn->standalone_auto))
		return gn->creator_clustered || READ_ONCE(gn->was_attached);

	spin_lock_bh(&gn->lock);
	clustered = gn->node && gpe_settings(gn->node)->clustered;
	spin_unlock_bh(&gn->lock);
	return clustered;
}

/* Initialise a new namespace, in the context of the task that creates it. */
void gsk_host_net_init(struct gsk_net *gn)
{
	struct gsk_net *creator;

	gn->standalone_auto = !net_eq(gn->net, &init_net);

	/* While the module is loading, the current task is not the creator. */
	if (!smp_load_acquire(&gsk_host_ready))
		return;

	creator = gsk_net(current->nsproxy->net_ns);
	gn->creator_clustered = gsk_container_clustered(creator);
}

/* Return true if the node of @gn must not be standalone by default. */
bool gsk_host_clustered(const struct gsk_net *gn)
{
	/* A detached container would grant itself the locks that it has just lost. */
	if (READ_ONCE(gn->was_attached))
		return true;

	return !READ_ONCE(gsk_host_standalone) || gn->creator_clustered;
}

/* Record whether the node of the initial namespace belongs to a cluster. */
void gsk_host_set_clustered(bool clustered)
{
	lockdep_assert_held(&gsk_net(&init_net)->cfg_lock);
	/*
	 * The caller visits all namespaces next. One that it does not find,
	 * because it is just being created, must see the new value.
	 */
	smp_store_mb(gsk_host_standalone, !clustered);
}
