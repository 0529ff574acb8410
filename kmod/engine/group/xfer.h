/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * State transfer: which members of a group have its state, and what they and
 * their donors are told. directory/donor.c chooses donors.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_XFER_H
#define GPE_GROUP_XFER_H

#include "gpe.h"

struct gpe_group;
struct gpe_log_entry;
struct gpe_ctx;

/**
 * struct gpe_replica - a member that takes part in state transfer
 * @list: in gpe_xfer_group.replicas, in the order in which they asked first
 * @rb: in gpe_xfer_group.by_addr
 * @donor: the donor that was named to it last
 * @token: see gpe_xfer_rec.token
 * @synced: it has the whole state
 * @discarded: it has given it up as a slow reader, and was not given it since. For people
 *	only: a node that has come later does not know
 * @receiving: it is about to get it from @donor
 * @can_donate: it can give it to others
 * @assigned_ns: when @donor was named, 0: before this node was there
 * @tries: donors that were named to it since it joined, or last had the state
 * @n_recipients: scratch of rank 0: members that take the state from it
 */
struct gpe_replica {
	struct list_head list;
	struct rb_node rb;
	struct gpe_addr addr;
	struct gpe_addr donor;
	u64 token;
	u64 assigned_ns;
	bool synced;
	bool discarded;
	bool receiving;
	bool can_donate;
	u32 tries;
	u32 n_recipients;
};

/**
 * struct gpe_xfer_req - on rank 0: a member that waits for a donor
 * @list: in gpe_xfer_group.reqs, in the order in which they came
 * @port: the member, on the node @rank
 * @can_donate: it can give the state to others, once it has it
 * @wait_notified: it was told that nobody can give it now
 * @queued: it has found all donors busy
 * @request_ns: when it asked
 * @retry_ns: when it may get another donor
 * @saved_pos: up to where it has an older state, see gpe_ev_join.saved_pos
 */
struct gpe_xfer_req {
	struct list_head list;
	u32 port;
	u8 rank;
	bool can_donate;
	bool wait_notified;
	bool queued;
	u64 request_ns;
	u64 retry_ns;
	struct gpe_position saved_pos;
};

/**
 * struct gpe_xfer_group - state transfer in a group
 * @grp: the group; it has this object once one of its members has asked for the
 *	state
 * @replicas: the same on all nodes, since only changes of the log alter it
 * @by_addr: @replicas, sorted by address
 * @reqs: struct gpe_xfer_req
 * @pending_link: in gpe_node.xfer_reqs while there are any
 * @next_donor: counts copies, so that donors take turns
 */
struct gpe_xfer_group {
	struct gpe_group *grp;
	struct list_head replicas;
	struct rb_root by_addr;
	struct list_head reqs;
	struct list_head pending_link;
	u32 next_donor;
};

/* Makes gpe_group.xfer if there is none. NULL without memory. */
struct gpe_xfer_group *gpe_xfer_group_get(struct gpe_group *grp);
void gpe_xfer_group_free(struct gpe_ctx *ctx, struct gpe_group *grp);
void gpe_xfer_req_free(struct gpe_ctx *ctx, struct gpe_xfer_req *w);
/* The entry of @addr, or NULL. */
struct gpe_replica *gpe_replica_find(const struct gpe_xfer_group *copies,
				     const struct gpe_addr *addr);
/* The same, made if there is none. NULL without memory. */
struct gpe_replica *gpe_replica_get(struct gpe_xfer_group *copies,
				    const struct gpe_addr *addr);
/*
 * Notes what the change @log says about who has the state. Returns 0 or -ENOMEM.
 * Doing it twice changes nothing.
 */
int gpe_xfer_apply_entry(struct gpe_ctx *ctx, struct gpe_group *grp,
			 const struct gpe_log_entry *log);
/* @view is the next one: forgets the members that leave; ends gpe_props.state_pending. */
void gpe_xfer_view_change(struct gpe_group *grp, const struct gpe_view *view);
/*
 * Makes the records for local members that @log names. They follow its view,
 * @vid. Returns 0 or -ENOMEM: then @recs is empty.
 */
int gpe_xfer_recs_alloc(struct gpe_ctx *ctx, const struct gpe_log_entry *log,
			const struct gpe_vid *vid, struct list_head *recs);
void gpe_xfer_recs_free(struct list_head *recs);

#endif /* GPE_GROUP_XFER_H */
