/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The kernel's node. If the host has /etc/gsock.conf, that file configures it, and is only
 * compared with corosync.conf. Otherwise the daemon configures the node while it runs.
 */
#ifndef HOST_NODE_H
#define HOST_NODE_H

#include <gsock/admin.h>
#include "service/daemon.h"

/* The group of the daemons, which an access rule reserves for root. */
#define NODE_GROUP "corosync"

/**
 * struct node - the kernel's node
 * @ctx: the netlink socket
 * @is_derived: its configuration comes from corosync.conf
 * @key_id: if so, the id of the key in use, or 0
 * @detect_ms: the detection time when it was last read
 * @cluster: room for the cluster record
 */
struct node {
	struct gsock_ctx *ctx;
	bool is_derived;
	uint32_t key_id;
	uint32_t detect_ms;
	struct gsock_cluster cluster;
};

/* These two log the cause of a failure. A failed reload changes nothing. */
bool node_start(struct node *node, const struct config *config);
bool node_reload(struct node *node, const struct config *config);
/* Undo node_start(), except for the access rule, which guards the next start. */
void node_stop(struct node *node);

/* End NODE_GROUP if it belongs to a user other than root. The request may be lost. */
void node_take_group(struct node *node);

uint32_t node_detect_ms(struct node *node);
/* Fill in the status of each link from this node to @peer. */
void node_get_links(struct node *node, const struct config_node *peer,
		    struct link_status status[CONFIG_LINKS_MAX]);
/* Fill in the status of each node of @config that is up. Return false on failure. */
bool node_get_peers(struct node *node, const struct config *config,
		    struct peer_status status[CONFIG_NODES_MAX]);

/* The record of a derived node; see struct daemon_host. These log the cause of a failure. */
bool node_get_record(struct node *node, struct kernel_record *record);
void node_change_record(struct node *node, const struct config *config,
			const struct kernel_record *record);
bool node_force_record(struct node *node, const struct config *config,
		       const struct kernel_record *record);

#endif /* HOST_NODE_H */
