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
 * @votes: if so, the votes that it was last given
 * @expected: likewise, its expected votes
 * @detect_ms: the detection time when it was last read
 */
struct node {
	struct gsock_ctx *ctx;
	bool is_derived;
	uint32_t key_id;
	uint32_t votes;
	uint32_t expected;
	uint32_t detect_ms;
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

/* Set the votes of a derived node. A failure is logged, and the next call tries again. */
void node_set_votes(struct node *node, uint32_t votes, uint32_t expected);
/* Make a derived node without a quorum forget a view that expects more votes than it does. */
void node_leave_larger_view(struct node *node, const struct config *config);

#endif /* HOST_NODE_H */
