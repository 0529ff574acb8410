/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The groups that this node knows: find, make and free them. A group is dead
 * when it has no members left.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_TABLE_H
#define GPE_GROUP_TABLE_H

#include "gpe.h"
#include "base/epoch.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "group/marker.h"

struct gpe_xfer_group;
struct gpe_region;
struct gpe_unread;

/* Value of gpe_group.grant_barrier: no grant before a view of this epoch is installed. */
#define GPE_GRANT_BARRIER_EPOCH U64_MAX

/**
 * struct gpe_group - a group of the directory
 * @gid: number, given by the change that created the group; never used again
 * @latest: view as of the last change applied
 * @mask: nodes of @latest: those with members or clients
 * @member_nodes: of these, the nodes with members
 * @region: the nodes of the region that carries its messages
 * @locals: local members that are in the directory
 * @clients: local clients, likewise
 * @n_local: how many @locals and @clients there are
 * @joining: those of both that wait for their first view, in the order of the log
 * @leaving: those that wait for their last view, in the order of the log
 * @limits: local members, sorted by limit
 * @batch: on rank 0, which writes the log: the next change with joins, and the
 *	next one with leaves
 * @batch_link: in ctx->drafts, or ctx->crowds if it is large, while there is a
 *	@batch
 * @stages: views that are not finished here; empty without local members and
 *	clients
 * @credits: struct gpe_credit for each node of @latest; empty without local
 *	members and clients
 * @marker_deps: the changes of this epoch that led to @latest
 * @evicted_dep: a change that @marker_deps has no room for, and whose view is not installed
 *	here yet; 0: none. Until then this node sends no message to all
 */
struct gpe_group {
	struct rb_node
		by_name; /* in ctx->groups.by_name; dead: ctx->groups.dying */
	struct rb_node by_gid;
	struct list_head work; /* in ctx->groups.work */
	u64 gid;
	struct gpe_props props;
	struct gpe_view *latest;
	struct gpe_set mask;
	struct gpe_set member_nodes;
	struct gpe_set region;
	u32 dst_hint; /* where gpe_submit_dst() begins to search */
	u32 anycast_last; /* the last choice of gpe_submit_any() */
	void *host;
	struct list_head locals;
	struct list_head clients;
	u32 n_local;
	struct list_head joining;
	struct list_head leaving;
	struct rb_root limits;
	struct gpe_log_entry *batch[GPE_OPS];
	struct list_head batch_link;
	struct list_head stages;
	struct list_head credits;
	u32 limit;		/* smallest limit of a local member */
	u32 window; /* usual room of each sending node, bytes */
	struct gpe_unread *unread; /* NULL: it never had local members */
	struct gpe_xfer_group *xfer; /* NULL: no state transfer */
	u8 grant_rank;		/* rank that has the grant, 0xff: none */
	u64 grant_barrier; /* no grant before this change is installed */
	struct gpe_marker_deps marker_deps;
	u64 evicted_dep;
	struct list_head
		blocked_link; /* in ctx->groups.blocked: a submit was refused */
	u64 woken_ns;		/* when its senders were last woken */
	u64 slow_ns;		/* when others were told last that members here
				 * do not read; 0: never
				 */
	u32 slow_node;		/* without members here: the node that has said so
				 * at @slow_ns
				 */
	bool wake_due;
	bool perm_due;		/* GPE_ACT_WAKE has to tell of a new owner or mode */
	bool dead;		/* has no members; freed after its last stage */
	bool view_delivered; /* the host was given a view */
	bool suspended;		/* local members were told so */
	struct gpe_quorum_rec
		*quorum_recs[2]; /* allocated ahead: suspended, resumed */
	u64 delivered;
	u64 sent;
	char name[GPE_NAME_MAX + 1];
};

/*
 * The node that writes the total order of a region, as a rank: the most senior
 * one, which all nodes know without talking.
 */
static inline u32 gpe_sequencer(struct gpe_set region)
{
	return gpe_set_first(region);
}

/* Does the group have exactly one local member? */
static inline bool gpe_group_one_local(const struct gpe_group *grp)
{
	return !list_empty(&grp->locals) &&
	       list_is_last(grp->locals.next, &grp->locals);
}

/* Has the group neither local members nor local clients? */
static inline bool gpe_group_no_locals(const struct gpe_group *grp)
{
	return list_empty(&grp->locals) && list_empty(&grp->clients);
}

/* gpe_group_pump() is to look at @grp. */
static inline void gpe_group_schedule(struct gpe_ctx *ctx,
				      struct gpe_group *grp)
{
	if (list_empty(&grp->work))
		list_add_tail(&grp->work, &ctx->groups.work);
}

/* Wakes the senders in all groups whose messages were refused. */
void gpe_group_wake_all(struct gpe_ctx *ctx);
/* The own stream of @rgn has room again: wakes senders that may wait. */
void gpe_group_wake_region(struct gpe_ctx *ctx, struct gpe_region *rgn);
struct gpe_group *gpe_group_by_gid(const struct gpe_ctx *ctx, u64 gid);
struct gpe_group *gpe_group_by_name(const struct gpe_ctx *ctx,
				    const char *name);
/* The group with the lowest number above @gid, or NULL. */
struct gpe_group *gpe_group_after(const struct gpe_ctx *ctx, u64 gid);
/* The group after @grp by number, or NULL; for walks that free no group. */
struct gpe_group *gpe_group_next_by_gid(const struct gpe_group *grp);
/* Dead groups of one name that are not freed yet: the oldest one, or NULL. */
struct gpe_group *gpe_group_first_dead(const struct gpe_ctx *ctx,
				       const char *name);
/* The next one of the same name, or NULL. */
struct gpe_group *gpe_group_next_dead(const struct gpe_group *grp);
/* Makes a group, without members yet. NULL: no memory. */
struct gpe_group *gpe_group_new(struct gpe_ctx *ctx, u64 gid, const char *name,
				const struct gpe_props *props);
/* Replaces gpe_group.latest, and takes over the caller's reference to @view. */
void gpe_group_set_view(struct gpe_ctx *ctx, struct gpe_group *grp,
			struct gpe_view *view);
/*
 * Can a new group have this number? It comes from the network, so it may be out
 * of range, or the number of another group.
 */
bool gpe_gid_available(const struct gpe_ctx *ctx, u64 gid);
/*
 * The last member has left. The name is free at once for another group; this
 * one is freed by gpe_group_reap().
 */
void gpe_group_set_dead(struct gpe_ctx *ctx, struct gpe_group *grp);
void gpe_group_free(struct gpe_ctx *ctx, struct gpe_group *grp);
/* Frees @grp if it is dead, and has no stages and nobody here. */
void gpe_group_reap(struct gpe_ctx *ctx, struct gpe_group *grp);
/*
 * Allocates the two notes, suspended and resumed, that local members may have
 * to read. False without memory. Called before a member enters a group, and
 * before a group enters an epoch: when the node is suspended there may be no
 * memory, and a member that is not told would go on in another chain without
 * knowing it.
 */
bool gpe_group_alloc_quorum_recs(struct gpe_group *grp);
/*
 * Tells the local members of @grp that they are suspended, or that they have
 * resumed. @moves: they resume in a new view, which follows; otherwise in the
 * view that they have read last.
 */
void gpe_group_notify_quorum(struct gpe_ctx *ctx, struct gpe_group *grp,
			     bool suspended, bool moves);
/* Frees the drafts of @grp, which were not written. */
void gpe_group_free_batches(struct gpe_ctx *ctx, struct gpe_group *grp);
/*
 * Wakes the senders of @grp, also if it is not in ctx->groups.blocked: a member that
 * was still joining had no group when its message was refused.
 */
void gpe_group_wake(struct gpe_ctx *ctx, struct gpe_group *grp);

#endif /* GPE_GROUP_TABLE_H */
