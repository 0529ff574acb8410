/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The state of one node, which all parts of the engine share. Part of base/,
 * which uses no other part of the engine. An epoch is one view of the cluster's
 * nodes; a region is a set of nodes of an epoch, with a stream from each to all
 * others.
 */
#ifndef GPE_BASE_NODE_H
#define GPE_BASE_NODE_H

#include "gpe.h"
#include "base/epoch.h"
#include "base/ctx.h"

struct gpe_cluster;
struct gpe_cut;
struct gpe_detect;
struct gpe_path;
struct gpe_pkt;

/**
 * struct gpe_quotas - members and groups of each node, counted by rank 0
 * @members: of all nodes
 * @joining: further ones, in drafts
 * @node: those of each rank
 */
struct gpe_quotas {
	u32 members;
	u32 joining;
	struct {
		u32 members;
		u32 groups;
	} node[GPE_NODES_MAX];
};

/**
 * struct gpe_rollcall - the roll call before a state begins, see directory/donor.c
 * @missing: rank 0: nodes that have not answered the last call
 * @sent_ns: rank 0: when it has made that call
 * @done_ns: rank 0: when it has made the last one that all have answered, 0: none
 * @rx_ns: when this node has heard the last call
 * @port: local members up to this port have been looked at since
 * @due: this node has not answered yet
 */
struct gpe_rollcall {
	struct gpe_set missing;
	u64 sent_ns;
	u64 done_ns;
	u64 rx_ns;
	u32 port;
	bool due;
};

/**
 * struct gpe_node - a node: all state of the protocol
 * @ctx: the part that streams and groups use
 *
 * The host's lock protects all of it.
 */
struct gpe_node {
	struct gpe_ctx ctx;
	u64 wall_off;		/* wall clock minus @run.now, when last told */
	const char *reason; /* text for people */
	struct gpe_pkt *pkt;	/* the packet that is being handled */
	bool act_node;		/* GPE_ACT_NODE is due */

	/* paths and the detector */
	struct gpe_path *path;	/* GPE_PATHS_MAX of them */
	u32 paths_end;		/* no path from this index on was ever used */
	struct gpe_detect *detect;
	u32 n_bearers;
	u32 n_discovering; /* of these: bearers that find nodes */
	u32 n_configured; /* other nodes that are configured as peers */
	u64 hello_ns;		/* when the node has last said HELLO */
	bool hello_due;
	struct gpe_set
		path_changed; /* ranks that are now reached by another path */
	u64 last_run;		/* when the last step ran */
	struct gpe_lag lag;
	u64 response_max_ns; /* longest time that an answer may take */
	u64 response_own_ns; /* the same, if this node asks */
	bool high_rtt; /* a round trip takes longer than detection */
	u64 pmtu_probe_due; /* paths to be probed at full size */
	u64 data_probe_due; /* paths to be tried with stream packets */
	u64 data_probe_ack_due; /* paths whose trial is to be confirmed */
	u64 act_peers;		/* GPE_ACT_PEER is due for these paths */
	u64 act_expired; /* GPE_ACT_PEER_EXPIRED */
	u64 act_clamp; /* GPE_ACT_PMTU_CLAMP */

	/* the directory */
	u64 log_out;		/* rank 0: last change written */
	u64 large_batch_at; /* when the next large group has its turn */
	u64 large_batch_ns; /* time of the last step, if one had it then */
	struct list_head rejects; /* refusals to be sent */
	struct gpe_quotas quotas;
	struct list_head
		reconnects; /* clients that ask once more at @dir_timer */
	struct list_head xfer_reqs; /* rank 0: groups whose state is asked for */
	struct gpe_rollcall rollcall;
	bool xfer_reqs_due; /* their time has come, see gpe_donor_pump() */
	bool deferred_due; /* items that waited for a change may go on */
	struct gpe_timer dir_timer;

	/* the view of nodes */
	struct gpe_cluster *cluster;
	bool quorate;
	bool left_cluster; /* accepted a formation: its old chain is over */
	u64 max_epoch;		/* highest epoch heard of */
	u32 primary_votes; /* votes of the last node view with a majority */
	u64 ballots;
	u64 view_changes;
};

/*
 * The wall clock; if that is far in the future, a time that leaves epochs room.
 */
static inline u64 gpe_wall(const struct gpe_node *node)
{
	return min_t(u64, node->ctx.now + node->wall_off,
		     GPE_EPOCH_LIMIT - 2 * GPE_EPOCH_AHEAD);
}

#endif /* GPE_BASE_NODE_H */
