/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Paths: the remote addresses of peers, and the node identified on each. */
#ifndef GPE_DETECT_PATH_H
#define GPE_DETECT_PATH_H

#include "gpe.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "detect/failover.h"
#include "detect/flap.h"
#include "detect/heartbeat.h"
#include "detect/lease.h"
#include "detect/multihome.h"
#include "detect/pmtu.h"
#include "detect/timeout.h"

/* A remote address, and the node that was last identified there. */
struct gpe_path {
	bool used;
	bool discovered;	/* added by a HELLO, not by configuration */
	bool up;		/* the node is not suspected on this path */
	bool departed;		/* the node has sent GOODBYE */
	bool two_way;		/* its heartbeats list this node as reachable */
	u8 view_rank;		/* rank in the current epoch, or GPE_NO_PATH */
	u32 id;			/* node id; 0 until a node is identified */
	u64 inc;		/* incarnation */
	u64 heard_ns;		/* arrival of the node's last packet */
	/* Mask of our paths to the nodes that the peer receives from. */
	u64 reaches;
	u64 salt;		/* makes the nonces of our probes unguessable */
	u64 added_ns;		/* creation of the path */
	u64 hello_ns;		/* creation, or the last renewal by a HELLO */
	/* Since when the node is in another partition's cluster, or 0. */
	u64 foreign_ns;

	u32 claim_id; /* a new node here that must first reply to a probe */
	u64 claim_inc;
	u64 claim_ns;		/* first heartbeat of that node */
	u32 dup_id;		/* duplicate node id seen on this path */
	u64 dup_first_ns;	/* when the duplicate id was first seen */
	u64 dup_last_ns;
	u8 refuse_reason;	/* reason code of the pending REFUSE packet */
	u64 refuse_inc; /* incarnation that the REFUSE is addressed to */

	struct gpe_path_hb hb;
	struct gpe_path_rtt rtt;
	struct gpe_path_multihome mh;
	struct gpe_path_failover fo;
	struct gpe_path_pmtu pmtu;
	struct gpe_path_flap flap;
};

/**
 * struct gpe_detect - per-node state of the failure detector
 * @hb_due, @probe_due, @echo_due, @refuse_due: paths with a pending heartbeat,
 *	probe, probe reply or REFUSE
 * @challenge_due: paths with a pending probe for a new incarnation
 * @silence_floor_ns: silence before this time (new epoch, pause) is ignored
 * @silent: ranks that have exceeded the suspicion timeout
 * @restarted: ranks that another incarnation has replaced
 * @departed: ranks that have sent GOODBYE
 * @suspension: the last reported reason for the ongoing suspension, or 0
 * @fault_due: paths that went down in this step, and are not classified yet
 * @replaced: pending report of a node whose address now belongs to another node
 *	id; @replaced.node is 0 if there is none
 * @n_faults, @faults: reports that wait for GPE_ACT_FAULT
 * @by_id: path masks hashed by node id; may contain stale paths
 * @hb: the outgoing heartbeat, too large for the stack
 */
struct gpe_detect {
	struct gpe_timer hb_timer;
	struct gpe_timer check_timer;
	u64 hb_due;
	u64 probe_due;
	u64 echo_due;
	u64 refuse_due;
	u64 challenge_due;
	u64 silence_floor_ns;
	struct gpe_set silent;
	struct gpe_set restarted;
	struct gpe_set departed;
	u64 hb_count;
	enum gpe_node_reason suspension;
	u64 fault_due;
	struct gpe_fault replaced;
	u32 n_faults;
	struct gpe_fault faults[GPE_FAULTS_MAX];
	u64 by_id[GPE_PATHS_MAX];
	struct gpe_lease lease;
	struct gpe_pkt_hb hb;
};

/* Return the suspected nodes: silent, restarted, or departed by GOODBYE. */
struct gpe_set gpe_detect_suspects(const struct gpe_node *node);
/* Return the ranks that have sent GOODBYE. */
struct gpe_set gpe_detect_departed(const struct gpe_node *node);
/* Recompute the rank on each path, and the best path to each rank. */
void gpe_path_update_ranks(struct gpe_node *node);
/* Return the mask of all paths to the given incarnation. */
u64 gpe_paths_to(const struct gpe_node *node, u32 id, u64 inc);
/* Return the best path to the given incarnation, or GPE_NO_PATH. */
u8 gpe_path_lookup(const struct gpe_node *node, u32 id, u64 inc);
/* Record that the sender of @pkt has a duplicate node id. */
void gpe_path_note_dup_id(struct gpe_node *node, const struct gpe_pkt *pkt);
/*
 * Return true if a duplicate id persists on @p. A brief conflict is normal when
 * a node restarts at another address.
 */
bool gpe_path_has_dup_id(const struct gpe_node *node, const struct gpe_path *p);
/*
 * Identify the node on a path from its heartbeat. Return false to ignore the
 * heartbeat: its sender has a duplicate node id, or is a new incarnation that
 * has yet to reply to a probe.
 */
bool gpe_path_identify(struct gpe_node *node, struct gpe_pkt *pkt);
/* Mark @path as up or down, and schedule GPE_ACT_PEER if that is a change. */
void gpe_path_set_up(struct gpe_node *node, u32 path, bool up);

#endif /* GPE_DETECT_PATH_H */
