/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* State transfer: the replicas of a group. directory/donor.c selects donors. */
#ifndef GPE_GROUP_XFER_H
#define GPE_GROUP_XFER_H

#include "gpe.h"
#include "wire/item.h"

struct gpe_group;
struct gpe_ctx;

/*
 * A member that takes part in state transfer: a donor from its join on, any
 * other from its first state event.
 */
struct gpe_replica {
	struct list_head list; /* on gpe_xfer_group.replicas, by first request */
	struct rb_node rb; /* in gpe_xfer_group.by_addr */
	struct gpe_addr addr;
	struct gpe_addr donor; /* most recently assigned donor */
	u64 assigned_ns; /* when donor was assigned; 0 if before we joined */
	bool synced; /* has the complete state */
	bool receiving; /* a transfer from donor is in progress */
	bool can_donate; /* may act as a donor once synced */
	u8 blocked; /* 0, GPE_XFER_WAIT or GPE_XFER_CONFLICT, as last logged */
	u32 tries; /* donors assigned since it joined or was last synced */
	u32 n_recipients; /* coordinator's scratch: transfers that it serves */
};

/* On the coordinator: the state request of a member that is waiting for a donor. */
struct gpe_xfer_req {
	struct list_head list; /* on gpe_xfer_group.reqs, in arrival order */
	struct gpe_addr addr;
	u16 rank; /* of @addr */
	bool can_donate; /* may act as a donor once synced */
	u8 flags; /* GPE_REQ_* */
	u8 notified; /* 0, or the GPE_XFER_WAIT or GPE_XFER_CONFLICT logged last */
	bool queued; /* counted in GPE_CNT_STATE_QUEUED: all donors busy */
	u64 index; /* of a donor: a log index at or after its join; else 0 */
	u64 retry_ns; /* end of the backoff after failed transfers */
	u8 hint[GPE_HINT_LEN];
	struct gpe_version version;
};

/* State transfer in one group; allocated for its first replica. */
struct gpe_xfer_group {
	struct gpe_group *grp;
	struct list_head replicas; /* replicated: the same on all nodes */
	struct rb_root by_addr; /* the replicas, sorted by address */
	struct list_head reqs; /* coordinator: struct gpe_xfer_req */
	struct list_head pending_link; /* on gpe_dir_state.xfer_reqs */
	u32 next_donor; /* round-robin cursor */
	u32 n_donors; /* see gpe_xfer_update() */
	/* Replicated: the current timeline, and its ancestors, newest first. */
	u64 timeline;
	struct gpe_timeline ancestors[GPE_ANCESTORS];
	bool standalone; /* see gpe_version.standalone */
	bool seen_all; /* founded on this node, which has been alone ever since */
};

/* Return @grp->xfer, allocating it if necessary. NULL if out of memory. */
struct gpe_xfer_group *gpe_xfer_group_get(struct gpe_group *grp);
void gpe_xfer_group_free(struct gpe_ctx *ctx, struct gpe_group *grp);
void gpe_xfer_req_free(struct gpe_ctx *ctx, struct gpe_xfer_req *xreq);
void gpe_xfer_reqs_free(struct gpe_ctx *ctx, struct gpe_xfer_group *xfer);
struct gpe_replica *gpe_replica_find(const struct gpe_xfer_group *xfer,
				     const struct gpe_addr *addr);
/* Find or create the replica with address @addr. NULL if out of memory. */
struct gpe_replica *gpe_replica_get(struct gpe_xfer_group *xfer,
				    const struct gpe_addr *addr);
void gpe_replicas_remove(struct gpe_group *grp, const struct gpe_member *m,
			 u32 n);
/* Create the replicas that the validated @entry needs. Return 0 or -ENOMEM. */
int gpe_xfer_prepare_entry(struct gpe_ctx *ctx, struct gpe_group *grp,
			   const struct gpe_log_entry *entry);
/* Update the replicas from the prepared @entry. */
void gpe_xfer_apply_entry(struct gpe_ctx *ctx, struct gpe_group *grp,
			  const struct gpe_log_entry *entry);
/* Recompute @grp->state_pending, the number of donors and seen_all. */
void gpe_xfer_update(struct gpe_ctx *ctx, struct gpe_group *grp);
/*
 * Update the local replicas at the delivery of the bootstrap record @rec. If
 * the chosen member no longer has the chosen version, readdress @rec to nobody.
 */
void gpe_bootstrap_delivered(struct gpe_ctx *ctx, struct gpe_group *grp,
			     struct gpe_xfer_rec *rec);
/*
 * Allocate a record for each transfer in @entry with a local donor or
 * recipient, or for a bootstrap if @grp has a local replica, for delivery after
 * view @vid, and add them to @recs. Return 0 or -ENOMEM.
 */
int gpe_xfer_recs_alloc(struct gpe_ctx *ctx, const struct gpe_group *grp,
			const struct gpe_log_entry *entry,
			const struct gpe_vid *vid, struct list_head *recs);

#endif /* GPE_GROUP_XFER_H */
