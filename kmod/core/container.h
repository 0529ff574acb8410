/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_CORE_CONTAINER_H
#define GSK_CORE_CONTAINER_H

#include <linux/netlink.h>
#include <linux/refcount.h>
#include "core/net.h"

#define GSK_CONTAINERS_MAX 4096

/**
 * struct gsk_container - a network namespace that uses the node of another, its host
 * @refs: one while it is attached, and one for each struct gsk_node_ref
 * @link: in host->containers, by @serial. This field and the next two are under
 *	gsk_containers_lock, and valid only while the container is attached
 * @host: the node that it uses; not referenced
 * @guest: its own namespace, whose gsk_net.attachment points back; not referenced
 * @rules: the names that it may use, under host->lock; empty once it is detached
 * @serial: increases with each attachment; the cursor of a dump
 * @netns_ino: inode number of the guest namespace
 * @name: the administrator's name for it
 */
struct gsk_container {
	refcount_t refs;
	struct list_head link;
	struct gsk_net *host;
	struct gsk_net *guest;
	struct gsk_rules rules;
	unsigned long serial;
	u32 netns_ino;
	char name[GROUP_NAME_MAX + 1];
};

/**
 * struct gsk_node_ref - the node that the processes of a namespace use
 * @gn: the node, whose namespace is referenced
 * @container: the referenced attachment if @gn is the host's node, else NULL
 */
struct gsk_node_ref {
	struct gsk_net *gn;
	struct gsk_container *container;
};

/*
 * Protects all attachments. Taken after a cfg_lock, and before a node lock. Any user
 * can take it, so its holder must not be preempted.
 */
extern spinlock_t gsk_containers_lock;

struct gsk_node_ref gsk_node_get(struct net *net);
void gsk_node_hold(const struct gsk_node_ref *ref);
void gsk_node_put(struct gsk_node_ref *ref);
void gsk_container_put(struct gsk_container *container);
int gsk_container_attach(struct gsk_net *host, struct gsk_net *guest,
			 const char *name, struct gsk_rules *rules,
			 struct netlink_ext_ack *extack);
int gsk_container_detach(struct gsk_net *host, const char *name);
void gsk_containers_net_exit(struct gsk_net *gn);

#endif /* GSK_CORE_CONTAINER_H */
