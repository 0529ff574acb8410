// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The directory as a replicated state machine: apply the coordinator's log. An
 * entry that adds members to a group, removes members, or starts state
 * transfers (group/xfer.c) creates one view:
 *
 *	request --> the group's batch --> log entry k --> view (epoch, k)
 *
 * batch.c collects the requests; see "Batching" in kmod/docs/protocol.rst.
 *
 * A range is cancelled by setting its rank to GPE_NO_RANK.
 *
 * The participants of a view are its members and its clients. (epoch, k) is the
 * view's stamp. Programs see its id, which stays the same if only clients
 * change; such a view begins no stage.
 */
#include "directory/log.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "wire/item.h"
#include "stream/region.h"
#include "stream/store.h"
#include "detect/pmtu.h"
#include "group/channel.h"
#include "group/grant.h"
#include "group/view_change.h"
#include "group/xfer.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/dispatch.h"
#include "group/unread.h"
#include "directory/bootstrap.h"
#include "directory/donor.h"
#include "directory/hold.h"
#include "directory/perm.h"
#include "directory/request.h"
#include "directory/quota.h"

/* The rank of a joining node while it replays the log entries of a snapshot. */
#define GPE_REPLAY_RANK GPE_NODES_MAX
/* Result of gpe_leave_reason() for a member or client that does not leave. */
#define GPE_STAYS (-1)

/* Return the range of @entry that contains member @addr, or NULL. */
static const struct gpe_port_range *
gpe_range_of(const struct gpe_ctx *ctx, const struct gpe_log_entry *entry,
	     const struct gpe_addr *addr)
{
	u32 i;

	for (i = 0; i < entry->n; i++) {
		const struct gpe_port_range *range = &entry->range[i];

		/* For a port below the range, the difference wraps around. */
		if (addr->port - range->port <= range->extra &&
		    gpe_rank_is(&ctx->ep, range->rank, addr->node, addr->inc))
			return range;
	}
	return NULL;
}

static bool gpe_ranges_overlap(const struct gpe_port_range *a,
			       const struct gpe_port_range *b)
{
	return a->rank == b->rank && a->port <= b->port + b->extra &&
	       b->port <= a->port + a->extra;
}

/*
 * Cancel the invalid ranges of @entry, so that all nodes agree even if the
 * coordinator is faulty. Return the number of members or clients that remain.
 */
static u32 gpe_log_validate_joins(struct gpe_node *node,
				  const struct gpe_view *old,
				  struct gpe_log_entry *entry)
{
	u32 i, j, room, n = 0;

	GPE_ASSERT(old->n <= GPE_MEMBERS_MAX);
	GPE_ASSERT(old->n_clients <= GPE_CLIENTS_MAX);

	/* A range must be on a known node, and not overlap an earlier range. */
	for (i = 0; i < entry->n; i++) {
		struct gpe_port_range *range = &entry->range[i];

		if (range->rank >= node->ctx.ep.n)
			range->rank = GPE_NO_RANK;
		for (j = 0; j < i; j++)
			if (gpe_ranges_overlap(range, &entry->range[j]))
				range->rank = GPE_NO_RANK;
	}

	/* It must not contain a present member or client. */
	for (i = 0; i < gpe_participants(old); i++) {
		const struct gpe_addr *addr = &gpe_participant(old, i)->addr;
		const struct gpe_port_range *range;

		range = gpe_range_of(&node->ctx, entry, addr);
		if (range)
			entry->range[range - entry->range].rank = GPE_NO_RANK;
	}

	/* It must fit into the group. */
	if (entry->op == GPE_OP_CONNECT)
		room = GPE_CLIENTS_MAX - old->n_clients;
	else
		room = GPE_MEMBERS_MAX - old->n;
	for (i = 0; i < entry->n; i++) {
		struct gpe_port_range *range = &entry->range[i];

		if (n + range->extra + 1 > room)
			range->rank = GPE_NO_RANK;
		if (range->rank == GPE_NO_RANK)
			gpe_count(&node->ctx, GPE_CNT_DROP_MISMATCH);
		else
			n += range->extra + 1;
	}
	return n;
}

/* ---- building the next view ---- */

/* Store the members of @range in @view from index @n. Return false if out of memory. */
static bool gpe_view_add_range(const struct gpe_node *node,
			       struct gpe_view *view, u32 n,
			       const struct gpe_log_entry *entry,
			       const struct gpe_port_range *range)
{
	const u8 *bytes = gpe_log_ident(entry, range);
	struct gpe_ident *ident = NULL;
	struct gpe_member *m;
	u32 i;

	GPE_ASSERT(range->rank < node->ctx.ep.n);
	GPE_ASSERT(n + range->extra < gpe_participants(view));

	if (bytes) {
		/*
		 * Neighbours often belong to one process, and share its
		 * identity.
		 */
		struct gpe_ident *previous = n ? view->m[n - 1].ident : NULL;

		ident = gpe_ident_decode(bytes, previous);
		if (!ident)
			return false;
	}

	for (i = 0; i <= range->extra; i++) {
		m = &view->m[n + i];
		m->addr = gpe_addr_at(&node->ctx, range->rank, range->port + i);
		m->ident = gpe_ident_get(ident);
		m->change = GPE_MEMBER_JOINED;
		m->reason = GPE_REASON(range->reason) & ~GPE_JOIN_DONOR;
	}
	gpe_ident_put(ident);
	return true;
}

/* Return a copy of @old with room for @members and @clients more, or NULL. */
static struct gpe_view *gpe_view_grow(const struct gpe_view *old, u32 members,
				      u32 clients)
{
	struct gpe_view *view =
		gpe_view_new(old->n + members, 0, old->n_clients + clients);
	u32 i;

	if (!view)
		return NULL;

	/* New members go between the old members and the clients. */
	for (i = 0; i < gpe_participants(old); i++)
		gpe_member_copy(&view->m[i < old->n ? i : i + members],
				gpe_participant(old, i));

	view->n_joined = members;
	view->n_new_clients = clients;
	return view;
}

/* Like gpe_view_without(), for the members or clients that @entry adds. */
static int gpe_view_with(struct gpe_node *node, const struct gpe_view *old,
			 struct gpe_log_entry *entry, struct gpe_view **out)
{
	u32 n_new = gpe_log_validate_joins(node, old, entry);
	struct gpe_view *view;
	u32 i, at;

	if (!n_new)
		return 0;

	if (entry->op == GPE_OP_CONNECT) {
		view = gpe_view_grow(old, 0, n_new);
		at = gpe_participants(old);
	} else {
		view = gpe_view_grow(old, n_new, 0);
		at = old->n;
	}
	if (!view)
		return -ENOMEM;

	for (i = 0; i < entry->n; i++) {
		const struct gpe_port_range *range = &entry->range[i];

		if (range->rank == GPE_NO_RANK)
			continue;
		if (!gpe_view_add_range(node, view, at, entry, range)) {
			gpe_view_put(view);
			return -ENOMEM;
		}
		at += range->extra + 1;
	}

	*out = view;
	return 0;
}

/* Return the reason for which @addr leaves in gpe_view_without(), or GPE_STAYS. */
static int gpe_leave_reason(const struct gpe_ctx *ctx,
			    const struct gpe_log_entry *entry,
			    const struct gpe_addr *addr)
{
	const struct gpe_port_range *range;
	u32 rank;

	if (entry) {
		range = gpe_range_of(ctx, entry, addr);
		return range ? range->reason : GPE_STAYS;
	}

	if (gpe_addr_rank(ctx, addr) >= 0)
		return GPE_STAYS;
	gpe_set_for_each(rank, ctx->opening.bye)
		if (gpe_rank_is(&ctx->closed, rank, addr->node, addr->inc))
			return GPE_REASON_NODE_LEFT;
	return GPE_REASON_NODE_DOWN;
}

/* Return how many of the @n members or clients at @m leave. */
static u32 gpe_count_leaving(const struct gpe_ctx *ctx,
			     const struct gpe_log_entry *entry,
			     const struct gpe_member *m, u32 n)
{
	u32 i, leaving = 0;

	for (i = 0; i < n; i++)
		if (gpe_leave_reason(ctx, entry, &m[i].addr) != GPE_STAYS)
			leaving++;
	return leaving;
}

/*
 * Copy the @n members or clients at @from to @to: first the @n_stay that stay,
 * and then those that leave.
 */
static void gpe_members_partition(const struct gpe_ctx *ctx,
				  const struct gpe_log_entry *entry,
				  const struct gpe_member *from, u32 n,
				  struct gpe_member *to, u32 n_stay)
{
	struct gpe_member *left = to + n_stay;
	u32 i;

	for (i = 0; i < n; i++) {
		int reason = gpe_leave_reason(ctx, entry, &from[i].addr);

		if (reason == GPE_STAYS) {
			gpe_member_copy(to++, &from[i]);
			continue;
		}

		gpe_member_copy(left, &from[i]);
		left->change = GPE_MEMBER_LEFT;
		left->reason = reason;
		left++;
	}

	/* Both parts are filled exactly. */
	GPE_ASSERT(left == to + (n - n_stay));
}

int gpe_view_without(const struct gpe_ctx *ctx, const struct gpe_view *old,
		     const struct gpe_log_entry *entry, struct gpe_view **out)
{
	const struct gpe_member *clients = gpe_clients(old);
	u32 n_left = gpe_count_leaving(ctx, entry, old->m, old->n);
	u32 n_left_clients =
		gpe_count_leaving(ctx, entry, clients, old->n_clients);
	u32 n = old->n - n_left;
	struct gpe_view *view;

	if (!n_left && !n_left_clients)
		return 0;

	/* The last view of a group, which has no members, lists no clients. */
	view = gpe_view_new(n, n_left, n ? old->n_clients : 0);
	if (!view)
		return -ENOMEM;

	gpe_members_partition(ctx, entry, old->m, old->n, view->m, n);
	if (n) {
		view->n_left_clients = n_left_clients;
		view->n_clients -= n_left_clients;
		gpe_members_partition(ctx, entry, clients, old->n_clients,
				      view->m + old->n, view->n_clients);
	}

	*out = view;
	return 0;
}

static bool gpe_range_is_member(const struct gpe_ctx *ctx,
				const struct gpe_view *view,
				const struct gpe_port_range *range)
{
	struct gpe_addr addr;

	if (range->rank >= ctx->ep.n)
		return false;

	addr = gpe_addr_at(ctx, range->rank, range->port);
	return gpe_participant_find(view, &addr) < view->n;
}

/*
 * Like gpe_view_without(), for a view with unchanged membership, as the boundary
 * for state transfers. Invalidate each (recipient, donor) pair unless both are
 * members.
 */
static int gpe_view_for_xfer(const struct gpe_ctx *ctx,
			     const struct gpe_view *old,
			     struct gpe_log_entry *entry,
			     struct gpe_view **view)
{
	struct gpe_port_range *pair;
	bool any = false;

	GPE_ASSERT(entry->n % 2 == 0);

	for (pair = entry->range; pair < entry->range + entry->n; pair += 2) {
		if (gpe_range_is_member(ctx, old, pair) &&
		    gpe_range_is_member(ctx, old, pair + 1)) {
			any = true;
			continue;
		}
		pair[0].rank = GPE_NO_RANK;
		pair[1].rank = GPE_NO_RANK;
	}
	if (!any)
		return 0;

	*view = gpe_view_grow(old, 0, 0);
	return *view ? 0 : -ENOMEM;
}

/* Store in *@out the view that @entry creates, or NULL. Return 0 or -ENOMEM. */
static int gpe_log_view(struct gpe_node *node, const struct gpe_view *old,
			struct gpe_log_entry *entry, struct gpe_view **out)
{
	struct gpe_view *view = NULL;
	bool only_clients;
	int ret = 0;

	if (gpe_op_enters(entry->op))
		ret = gpe_view_with(node, old, entry, &view);
	else if (entry->op == GPE_OP_LEAVE)
		ret = gpe_view_without(&node->ctx, old, entry, &view);
	else if (entry->op == GPE_OP_XFER)
		ret = gpe_view_for_xfer(&node->ctx, old, entry, &view);
	*out = view;
	if (!view)
		return ret;

	view->stamp.epoch = node->ctx.ep.epoch;
	view->stamp.seq = entry->index;

	/* If only clients change, members see no new view id. */
	only_clients = entry->op == GPE_OP_CONNECT ||
		       (entry->op == GPE_OP_LEAVE && !view->n_left);
	view->id = only_clients ? old->id : view->stamp;
	return 0;
}

/* ---- applying an entry ---- */

/* Return true if @entry may create the group that it names. */
static bool gpe_log_creates(const struct gpe_ctx *ctx,
			    const struct gpe_log_entry *entry)
{
	return *entry->name && entry->op == GPE_OP_JOIN &&
	       gpe_grp_id_available(ctx, entry->grp_id) &&
	       !gpe_group_by_name(ctx, entry->name);
}

/* Return the role with which @entry admits the sockets of its range @i. */
static enum gpe_role gpe_log_role(const struct gpe_log_entry *entry, u32 i)
{
	const struct gpe_w_ident *ident =
		(const void *)gpe_log_ident(entry, &entry->range[i]);

	return ident ? ident->role : GPE_ROLE_READER;
}

/* Update the socket @loc, which is in range @i of @entry. */
static void gpe_log_local(struct gpe_ctx *ctx, struct gpe_group *grp,
			  struct gpe_local *loc,
			  const struct gpe_log_entry *entry, u32 i)
{
	u16 reason = entry->range[i].reason;

	switch (entry->op) {
	case GPE_OP_JOIN:
	case GPE_OP_CONNECT:
		/* A socket joins only in the role that it requested. */
		if (entry->op == (loc->client ? GPE_OP_CONNECT : GPE_OP_JOIN))
			gpe_local_joined(ctx, loc, grp, gpe_log_role(entry, i));
		break;
	case GPE_OP_LEAVE:
		gpe_local_left(ctx, loc, grp);
		break;
	case GPE_OP_XFER:
		/* The recipient is the first of each pair of ranges. */
		if (i % 2 == 0)
			gpe_local_xfer_begin(loc, grp, reason);
		break;
	case GPE_OP_XFER_END:
		gpe_local_xfer_end(loc, grp, reason);
		break;
	}
}

/* Update the local sockets that @entry names. */
static void gpe_log_locals(struct gpe_node *node, struct gpe_group *grp,
			   const struct gpe_log_entry *entry)
{
	u32 i;

	for (i = 0; i < entry->n; i++) {
		const struct gpe_port_range *range = &entry->range[i];
		struct gpe_local *loc;

		if (range->rank != node->ctx.ep.self)
			continue;

		loc = gpe_local_after(&node->ctx, range->port - 1);
		while (loc && loc->port - range->port <= range->extra) {
			gpe_log_local(&node->ctx, grp, loc, entry, i);
			loc = gpe_local_next(loc);
		}
	}
}

/* Free the state requests of the members that leave with @entry. */
static void gpe_log_cancel_xfer_reqs(struct gpe_node *node,
				     struct gpe_group *grp,
				     const struct gpe_log_entry *entry)
{
	struct gpe_xfer_req *xreq, *next;

	if (!grp->xfer)
		return;

	list_for_each_entry_safe(xreq, next, &grp->xfer->reqs, list)
		if (gpe_range_of(&node->ctx, entry, &xreq->addr))
			gpe_xfer_req_free(&node->ctx, xreq);
}

/*
 * If a local socket joins, preallocate its "suspended" and "resumed" records.
 * Return false if out of memory.
 */
static bool gpe_log_alloc_quorum_recs(const struct gpe_node *node,
				      struct gpe_group *grp,
				      const struct gpe_log_entry *entry)
{
	u32 i;

	if (!gpe_op_enters(entry->op))
		return true;

	for (i = 0; i < entry->n; i++)
		if (entry->range[i].rank == node->ctx.ep.self)
			return gpe_group_alloc_quorum_recs(grp);
	return true;
}

/* Update the replicas and local sockets of @grp from @entry, which has taken effect. */
static void gpe_log_commit(struct gpe_node *node, struct gpe_group *grp,
			   const struct gpe_log_entry *entry)
{
	if (grp->xfer &&
	    (entry->op == GPE_OP_XFER || entry->op == GPE_OP_XFER_END))
		gpe_xfer_apply_entry(&node->ctx, grp, entry);
	gpe_log_locals(node, grp, entry);
	if (entry->op == GPE_OP_JOIN)
		gpe_holds_joined(node, grp);
	if (grp->xfer)
		gpe_xfer_update(&node->ctx, grp);
	gpe_donor_schedule(node, grp);
}

/* Return true while a joining node replays the log entries of a snapshot. */
static bool gpe_is_replaying(const struct gpe_node *node)
{
	return node->ctx.ep.self == GPE_REPLAY_RANK;
}

/* Make @view the latest view of @grp. Return 0, or -ENOMEM with @grp unchanged. */
static int gpe_log_view_change(struct gpe_node *node, struct gpe_group *grp,
			       const struct gpe_log_entry *entry,
			       struct gpe_view *view)
{
	struct list_head recs;
	int ret = -ENOMEM;

	GPE_ASSERT(view->stamp.epoch == node->ctx.ep.epoch);
	GPE_ASSERT(view->stamp.seq == entry->index);

	/* A joining node is not in the closing epoch, and delivers nothing from it. */
	if (gpe_is_replaying(node)) {
		struct gpe_set members =
			gpe_members_mask(&node->ctx, view->m, view->n);

		grp->widespread = gpe_is_widespread(&node->ctx, grp, members);
		gpe_replicas_remove(grp, view->m + view->n, view->n_left);
		gpe_group_set_view(&node->ctx, grp, view);
		return 0;
	}

	/*
	 * The quotas count the latest view. Take it out now, and add the one
	 * that is the latest at the end, even after a failure.
	 */
	gpe_quota_count(node, grp->latest, -1);

	/*
	 * Allocate all that the new view needs first: the change cannot be
	 * undone.
	 */
	INIT_LIST_HEAD(&recs);
	if (!gpe_log_alloc_quorum_recs(node, grp, entry))
		goto out;
	if (gpe_xfer_recs_alloc(&node->ctx, grp, entry, &view->id, &recs))
		goto out;
	if (gpe_chans_open(&node->ctx, &recs))
		goto out;

	if (gpe_view_clients_only(view) && !gpe_op_is_class(entry->op))
		ret = gpe_clients_change(&node->ctx, grp, view);
	else
		ret = gpe_view_change(&node->ctx, grp, view, entry->index);
	if (!ret && gpe_stage_last(grp))
		list_splice_tail_init(&recs, &gpe_stage_last(grp)->xfer_recs);
out:
	gpe_quota_count(node, grp->latest, 1);
	gpe_recs_drop(&node->ctx, &recs);
	return ret;
}

/*
 * Move @grp to the traffic class of @entry. A new stage
 * begins under the same view id, and the flush of the old one keeps the order of the
 * messages. Return 0, or -ENOMEM with @grp unchanged.
 */
static int gpe_log_class(struct gpe_node *node, struct gpe_group *grp,
			 const struct gpe_log_entry *entry)
{
	struct gpe_view *view = gpe_view_grow(grp->latest, 0, 0);
	bool was_bulk = grp->class.bulk;
	int ret;

	if (!view)
		return -ENOMEM;
	view->stamp = (struct gpe_vid){ node->ctx.ep.epoch, entry->index };
	view->id = grp->latest->id;

	grp->class.bulk = entry->op == GPE_OP_BULK;
	ret = gpe_log_view_change(node, grp, entry, view);
	if (ret) {
		grp->class.bulk = was_bulk;
		gpe_view_put(view);
		return ret;
	}

	/* Senders may be waiting for the change, or may need the next one at once. */
	if (!grp->class.bulk)
		grp->class.renew_at = 0;
	gpe_credit_wake(&node->ctx, grp);
	gpe_count(&node->ctx, GPE_CNT_CLASS_CHANGES);
	return 0;
}

/*
 * Apply @entry to its group @grp. Return 0, or -ENOMEM with the view unchanged.
 * Replicas that were created for recipients then remain, and the retry uses them.
 */
static int gpe_log_apply_group(struct gpe_node *node, struct gpe_group *grp,
			       struct gpe_log_entry *entry)
{
	struct gpe_view *view;
	int ret;

	/* A change of the group's permissions needs no view. */
	if (entry->op == GPE_OP_PERM) {
		gpe_perm_apply(node, grp, entry);
		return 0;
	}

	if (gpe_op_is_class(entry->op))
		return gpe_log_class(node, grp, entry);

	ret = gpe_log_view(node, grp->latest, entry, &view);
	if (ret)
		return ret;

	if (view) {
		/* Create the replicas of joining donors and of recipients. */
		ret = gpe_xfer_prepare_entry(&node->ctx, grp, entry);
		if (ret)
			goto drop_view;
		ret = gpe_log_view_change(node, grp, entry, view);
		if (ret)
			goto drop_view;
	}

	/* The end of a transfer takes effect without a view. */
	if (view || entry->op == GPE_OP_XFER_END)
		gpe_log_commit(node, grp, entry);
	if (entry->op == GPE_OP_LEAVE)
		gpe_log_cancel_xfer_reqs(node, grp, entry);
	return 0;

drop_view:
	gpe_replicas_remove(grp, view->m + view->n - view->n_joined,
			    view->n_joined);
	gpe_view_put(view);
	return ret;
}

/* Apply @entry to the directory. Return 0, or -ENOMEM if it must be applied again. */
static int gpe_log_apply(struct gpe_node *node, struct gpe_log_entry *entry)
{
	struct gpe_ctx *ctx = &node->ctx;
	struct gpe_group *grp;
	bool created;
	int ret;

	/*
	 * A barrier or floor names no group. A barrier states that the members
	 * of all nodes have rejoined, and has its result in place of a group
	 * id. gpe_log_floor() applies the floor.
	 */
	if (entry->op == GPE_OP_BARRIER)
		gpe_barrier_apply(node, entry->grp_id);
	if (gpe_op_is_global(entry->op))
		return 0;

	if (gpe_backlog_full(ctx, true))
		return -ENOMEM;

	grp = gpe_group_by_id(ctx, entry->grp_id);
	if (!grp && gpe_log_creates(ctx, entry)) {
		grp = gpe_group_new(ctx, entry->grp_id, entry->name,
				    &entry->props);
		if (!grp)
			return -ENOMEM;
	}
	if (!grp || grp->dead) {
		gpe_count(ctx, GPE_CNT_DROP_MISMATCH);
		return 0;
	}

	created = !grp->latest->n;
	gpe_work_add(ctx, GPE_WORK_REQUEST + gpe_participants(grp->latest));
	ret = gpe_log_apply_group(node, grp, entry);

	/*
	 * A group whose creation has failed, or that ends during a replay, has
	 * no stage whose end would free it.
	 */
	gpe_group_check_dead(ctx, grp);
	if (grp->dead && (created || gpe_is_replaying(node)))
		gpe_group_reap(ctx, grp);
	return ret;
}

/* ---- sources of entries: the log stream and snapshots ---- */

/*
 * After an entry with @op: raise the floor, and begin the wait for the next
 * one. The floor is a log index up to which all nodes have finished the views
 * that have ended.
 */
static void gpe_log_floor(struct gpe_node *node, u8 op)
{
	struct gpe_floor *floor = &node->dir.floor;
	struct gpe_ctx *ctx = &node->ctx;

	if (op == GPE_OP_FLOOR && floor->next && !floor->report_due) {
		gpe_regions_set_floor(ctx, floor->next);
		gpe_pmtu_update_frag_len(node);
		floor->next = 0;
	}

	/*
	 * Each node reports when it has finished the views that have ended so
	 * far. Their regions can then be freed.
	 */
	if (!floor->next && ctx->regions.n_ended >= GPE_FLOOR_REGIONS) {
		floor->next = ctx->last_index;
		floor->missing = gpe_all(&ctx->ep);
		floor->report_due = true;
	}
}

/* Apply one item of the directory region. Return GPE_DEFERRED if out of memory. */
static enum gpe_verdict gpe_log_apply_item(struct gpe_node *node,
					   struct gpe_msg *msg)
{
	struct gpe_log_entry entry;

	/* The directory region carries only the log of the coordinator. */
	if (msg->type == GPE_IT_LOG)
		gpe_log_decode(&entry, msg->inl);
	if (msg->type != GPE_IT_LOG || msg->rank ||
	    entry.index != node->ctx.last_index + 1) {
		gpe_count(&node->ctx, GPE_CNT_DROP_MISMATCH);
		return GPE_DISPATCHED;
	}

	/* The coordinator writes no entry before it has applied the previous one. */
	GPE_ASSERT(!gpe_is_coordinator(&node->ctx) ||
		   entry.index == node->dir.log_out);

	if (gpe_log_apply(node, &entry)) {
		gpe_count(&node->ctx, GPE_CNT_DROP_NOMEM);
		gpe_dir_retry(node);
		return GPE_DEFERRED;
	}

	node->ctx.last_index = entry.index;
	gpe_log_floor(node, entry.op);
	node->dir.deferred_due = true;
	return GPE_DISPATCHED;
}

void gpe_log_apply_stream(struct gpe_node *node, struct gpe_stream *s)
{
	struct gpe_msg *msg;

	if (!gpe_may_dispatch(&node->ctx))
		return;

	s->deferred = false;
	for (msg = gpe_stream_next(s, NULL); msg;
	     msg = gpe_stream_next(s, msg)) {
		/* gpe_dir_output() continues in the next step. */
		if (!node->ctx.draining && gpe_work_exhausted(&node->ctx)) {
			node->dir.deferred_due = true;
			return;
		}

		s->deferred = gpe_log_apply_item(node, msg) == GPE_DEFERRED;
		if (s->deferred)
			return;
	}
}

void gpe_log_apply_all(struct gpe_node *node)
{
	struct gpe_region *dir;
	u32 i;

	while (node->ctx.log_due) {
		node->ctx.log_due = false;
		node->dir.xfer_reqs_due = !list_empty(&node->dir.xfer_reqs);

		dir = gpe_region_dir(&node->ctx);
		if (dir) {
			for (i = 0; i < dir->n; i++) {
				gpe_log_apply_stream(node, dir->stream[i]);
				gpe_stream_trim(&node->ctx, dir,
						dir->stream[i]);
			}
		}

		/*
		 * Messages may have been waiting for the views of these
		 * entries.
		 */
		gpe_dispatch_poll(&node->ctx);
	}
}

int gpe_log_replay(struct gpe_node *node, const u8 *inl, u32 len, u64 *index)
{
	u32 self = node->ctx.ep.self;
	struct gpe_log_entry entry;
	int ret;

	/* Without regions, the entry can neither send nor deliver anything. */
	GPE_ASSERT(list_empty(&node->ctx.regions.list));

	if (!gpe_log_check(inl, len))
		return -EINVAL;
	gpe_log_decode(&entry, inl);
	if (entry.index != *index + 1)
		return 0;
	*index = entry.index;

	/* Take an invalid rank, so that the entry affects no local member. */
	node->ctx.ep.self = GPE_REPLAY_RANK;
	ret = gpe_log_apply(node, &entry);
	node->ctx.ep.self = self;
	return ret;
}
