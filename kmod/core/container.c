// SPDX-License-Identifier: GPL-2.0
/*
 * Attached containers; see "Containers" in kmod/docs/security.rst.
 *
 * A socket that is created in an attached namespace is a socket of the host's node.
 * To the rest of the kernel it stays in its own namespace, since ioctls such as
 * SIOCGSKNS and SIOCSIFADDR act on the namespace of any socket.
 *
 * An attachment holds neither namespace, and ends with the first that exits. By
 * then it has no open socket, since each of those holds both.
 */
#include <linux/netlink.h>
#include <linux/slab.h>
#include "core/container.h"

DEFINE_SPINLOCK(gsk_containers_lock);
static unsigned long gsk_container_serial;

/* Return the node that @net uses. The caller holds @net, and calls gsk_node_put(). */
struct gsk_node_ref gsk_node_get(struct net *net)
{
	struct gsk_node_ref ref = { .gn = gsk_net(net) };
	struct gsk_container *container;

	if (READ_ONCE(ref.gn->attachment)) {
		spin_lock_bh(&gsk_containers_lock);
		container = ref.gn->attachment;
		if (container && maybe_get_net(container->host->net)) {
			refcount_inc(&container->refs);
			ref.gn = container->host;
			ref.container = container;
		}
		spin_unlock_bh(&gsk_containers_lock);
	}

	if (!ref.container)
		get_net(net);
	return ref;
}

/* Take further references to both parts of @ref. */
void gsk_node_hold(const struct gsk_node_ref *ref)
{
	get_net(ref->gn->net);
	if (ref->container)
		refcount_inc(&ref->container->refs);
}

void gsk_node_put(struct gsk_node_ref *ref)
{
	gsk_container_put(ref->container);
	put_net(ref->gn->net);
}

/* Drop a reference, in any context. @container may be NULL. */
void gsk_container_put(struct gsk_container *container)
{
	if (container && refcount_dec_and_test(&container->refs))
		kfree(container);
}

static struct gsk_container *gsk_container_find(struct gsk_net *host,
						const char *name)
{
	struct gsk_container *container;

	lockdep_assert_held(&gsk_containers_lock);
	list_for_each_entry(container, &host->containers, link)
		if (!strcmp(container->name, name))
			return container;
	return NULL;
}

/* Give @container the table @rules, which is then empty. */
static void gsk_container_set_rules(struct gsk_container *container,
				    struct gsk_rules *rules)
{
	spin_lock_bh(&container->host->lock);
	swap(container->rules, *rules);
	spin_unlock_bh(&container->host->lock);
	gsk_rules_free(rules);
}

/*
 * Make @container the attachment of its namespace, unless that uses its own node: a
 * program there would otherwise hold a lock that the cluster does not know of.
 */
static bool gsk_container_claim_guest(struct gsk_container *container)
{
	struct gsk_net *guest = container->guest;
	bool unused;

	spin_lock_bh(&guest->lock);
	unused = !guest->configured && !guest->n_containers;
	if (unused)
		WRITE_ONCE(guest->attachment, container);
	spin_unlock_bh(&guest->lock);
	return unused;
}

/* Attach the zeroed @container, without access grants. Return as gsk_container_attach(). */
static int gsk_container_add(struct gsk_container *container,
			     struct gsk_net *host, struct gsk_net *guest,
			     const char *name, struct netlink_ext_ack *extack)
{
	if (guest == host || host->attachment) {
		NL_SET_ERR_MSG(extack, "that is this namespace, whose "
				       "processes already use the node");
		return -EINVAL;
	}
	if (host->n_containers >= GSK_CONTAINERS_MAX) {
		NL_SET_ERR_MSG(extack, "too many containers; detach one");
		return -ENOSPC;
	}

	refcount_set(&container->refs, 1);
	container->host = host;
	container->guest = guest;
	container->serial = ++gsk_container_serial;
	container->netns_ino = guest->net->ns.inum;
	strscpy(container->name, name, sizeof(container->name));

	if (!gsk_container_claim_guest(container)) {
		NL_SET_ERR_MSG(extack, "the namespace uses a node of its own; "
				       "attach one that is not configured");
		return -EBUSY;
	}

	list_add_tail(&container->link, &host->containers);
	host->n_containers++;
	return 0;
}

/**
 * gsk_container_attach() - let a namespace use a node, or replace its access grants
 * @host: the node
 * @guest: the namespace, which the caller holds
 * @name: the name of the container
 * @rules: its access grants; emptied on success
 * @extack: receives the cause of an error
 *
 * The caller then checks the sockets of @host again.
 *
 * Return: 0, -EINVAL, -EEXIST, -EBUSY, -ENOSPC or -ENOMEM.
 */
int gsk_container_attach(struct gsk_net *host, struct gsk_net *guest,
			 const char *name, struct gsk_rules *rules,
			 struct netlink_ext_ack *extack)
{
	struct gsk_container *named, *spare;
	int err = 0;

	/* Allocate outside the lock, in case the namespace is not attached yet. */
	spare = kzalloc(sizeof(*spare), GFP_KERNEL_ACCOUNT);
	if (!spare)
		return -ENOMEM;

	spin_lock_bh(&gsk_containers_lock);
	named = gsk_container_find(host, name);
	if (named != guest->attachment) {
		if (named)
			NL_SET_ERR_MSG(extack, "another namespace is attached "
					       "under that name; detach it");
		else
			NL_SET_ERR_MSG(extack, "the namespace is attached "
					       "under another name; detach it");
		err = -EEXIST;
	} else if (!named) {
		err = gsk_container_add(spare, host, guest, name, extack);
		if (!err)
			spare = NULL;
	}

	if (!err)
		gsk_container_set_rules(guest->attachment, rules);
	spin_unlock_bh(&gsk_containers_lock);

	kfree(spare);
	return err;
}

static void gsk_container_del(struct gsk_container *container)
{
	struct gsk_rules none = {};

	lockdep_assert_held(&gsk_containers_lock);
	gsk_container_set_rules(container, &none);
	list_del(&container->link);
	container->host->n_containers--;
	WRITE_ONCE(container->guest->attachment, NULL);
	gsk_container_put(container);
}

/* Return 0 or -ENOENT. The caller then checks the sockets of @host again. */
int gsk_container_detach(struct gsk_net *host, const char *name)
{
	struct gsk_container *container;
	int err = -ENOENT;

	spin_lock_bh(&gsk_containers_lock);
	container = gsk_container_find(host, name);
	if (container) {
		gsk_container_del(container);
		err = 0;
	}
	spin_unlock_bh(&gsk_containers_lock);
	return err;
}

/* End the attachments of an exiting namespace, as a guest and as a host. */
void gsk_containers_net_exit(struct gsk_net *gn)
{
	spin_lock_bh(&gsk_containers_lock);
	if (gn->attachment)
		gsk_container_del(gn->attachment);

	while (!list_empty(&gn->containers)) {
		gsk_container_del(list_first_entry(&gn->containers,
						   struct gsk_container, link));
		spin_unlock_bh(&gsk_containers_lock);
		cond_resched();
		spin_lock_bh(&gsk_containers_lock);
	}
	spin_unlock_bh(&gsk_containers_lock);
}
