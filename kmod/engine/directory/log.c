// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The directory as a replicated state machine: apply the coordinator's log. An
 * entry that adds members to a group, removes members, or starts state
 * transfers (group/xfer.c) creates one view:
 *
 *	request --> the group's batch --> log entry k --> view (epoch, k)
 *
 * A batch is normally written at the end of the step. But a view costs each
 * node time proportional to its size, so entries for large groups
 * (GPE_LARGE_GROUP) share one rate limit. When a process with thousands of
 * sockets exits, they leave in a few views instead of one by one. An isolated
 * join or leave is not delayed.
 *
 * No entry has both joins and leaves: nodes that are new in a view wait for the
 * nodes that remain from the previous view, and there must be such a node.
 * Joins are written first, or the leave of a member whose join is still batched
 * would be lost.
 */
#include "directory/log.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "wire/item.h"
#include "stream/region.h"
#include "stream/store.h"
#include "group/channel.h"
#include "group/view_change.h"
#include "group/xfer.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/dispatch.h"
#include "directory/bootstrap.h"
#include "directory/donor.h"
#include "directory/perm.h"
#include "directory/request.h"
#include "directory/quota.h"

/* A sorted index of an entry's port ranges, to look up each member of a large view. */
struct gpe_range_index {
	const struct gpe_log_entry *entry;
	u8 at[GPE_PORT_RANGES_MAX]; /* indexes of the ranges, sorted by rank and port */
};

static bool gpe_range_above(const struct gpe_port_range *range, int rank,
			    u32 port)
{
	return range->rank != rank ? range->rank > rank : range->port > port;
}

static void gpe_ranges_sort(struct gpe_range_index *ranges,
			    const struct gpe_log_entry *entry)
{
	u32 i, j;

	ranges->entry = entry;
	for (i = 0; i < entry->n; i++) {
		for (j = i;
		     j && gpe_range_above(&entry->range[ranges->at[j - 1]],
					  entry->range[i].rank,
					  entry->range[i].port);
		     j--)
			ranges->at[j] = ranges->at[j - 1];
		ranges->at[j] = i;
	}
}

/* Return the range that contains @port of node @rank, or NULL. */
static const struct gpe_port_range *
gpe_ranges_find(const struct gpe_range_index *ranges, int rank, u32 port)
{
	const struct gpe_port_range *range = NULL;
	u32 lo = 0, hi = ranges->entry->n;

	while (lo < hi) {
		u32 mid = (lo + hi) / 2;
		const struct gpe_port_range *at =
			&ranges->entry->range[ranges->at[mid]];

		if (gpe_range_above(at, rank, port)) {
			hi = mid;
		} else {
			range = at;
			lo = mid + 1;
		}
	}
	return range && range->rank == rank &&
			       port - range->port <= range->extra ?
		       range :
		       NULL;
}

/* Return the range that contains member @addr, or NULL. */
static const struct gpe_port_range *
gpe_range_of(const struct gpe_node *node, const struct gpe_range_index *ranges,
	     const struct gpe_addr *addr, struct gpe_rank_cache *cache)
{
	return gpe_ranges_find(ranges, gpe_rank_cached(&node->ctx, addr, cache),
			       addr->port);
}

/* Return true if ranges @a and @b have a member in common. */
static bool gpe_ranges_overlap(const struct gpe_port_range *a,
			       const struct gpe_port_range *b)
{
	return a->rank == b->rank && a->port <= b->port + b->extra &&
	       b->port <= a->port + a->extra;
}

/*
 * Return the number of members or clients that @entry adds. Invalidate ranges
 * that have an unknown node, overlap an earlier range, contain an existing
 * member, or exceed the group's size limit. So all nodes agree even if the
 * coordinator is faulty.
 */
static u32 gpe_log_validate_joins(struct gpe_node *node,
				  const struct gpe_view *old,
				  struct gpe_log_entry *entry)
{
	bool client = entry->op == GPE_OP_CONNECT;
	u32 left = client ? GPE_CLIENTS_MAX - old->n_clients :
			    GPE_MEMBERS_MAX - old->n;
	struct gpe_rank_cache cache = { .rank = -ENOENT };
	struct gpe_range_index ranges;
	u32 i, j, n = 0;
	u64 known = 0;

	for (i = 0; i < entry->n; i++) {
		if (entry->range[i].rank >= node->ctx.ep.n)
			entry->range[i].rank = GPE_NO_RANK;
		for (j = 0; j < i; j++)
			if (gpe_ranges_overlap(&entry->range[i],
					       &entry->range[j]))
				entry->range[i].rank = GPE_NO_RANK;
	}
	gpe_ranges_sort(&ranges, entry);
	for (i = 0; i < gpe_participants(old); i++) {
		const struct gpe_port_range *range = gpe_range_of(
			node, &ranges, &gpe_participant(old, i)->addr, &cache);

		if (range)
			known |= BIT_ULL(range - entry->range);
	}
	for (i = 0; i < entry->n; i++) {
		struct gpe_port_range *range = &entry->range[i];

		if ((known & BIT_ULL(i)) || n + range->extra + 1 > left)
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
	const struct gpe_epoch_node *epoch_node =
		&node->ctx.ep.nodes[range->rank];
	const u8 *bytes = gpe_log_ident(entry, range);
	struct gpe_ident *ident = NULL;
	struct gpe_member *m;
	u32 i;

	if (bytes) {
		ident = gpe_ident_decode(bytes,
					 n ? view->m[n - 1].ident : NULL);
		if (!ident)
			return false;
	}
	for (i = 0; i <= range->extra; i++) {
		m = &view->m[n + i];
		m->addr.node = epoch_node->id;
		m->addr.inc = epoch_node->inc;
		m->addr.port = range->port + i;
		m->ident = gpe_ident_get(ident);
		m->change = 1;
		m->reason = GPE_REASON(range->reason) & ~GPE_JOIN_DONOR;
	}
	gpe_ident_put(ident);
	return true;
}

static struct gpe_view *gpe_view_with(struct gpe_node *node,
				      const struct gpe_group *grp,
				      struct gpe_log_entry *entry, int *ret)
{
	const struct gpe_view *old = grp->latest;
	u32 n_new = gpe_log_validate_joins(node, old, entry), i, n;
	u32 clients = entry->op == GPE_OP_CONNECT ? n_new : 0;
	struct gpe_view *view = NULL;

	if (n_new)
		view = gpe_view_new(old->n + n_new - clients, 0,
				    old->n_clients + clients);
	if (!view) {
		*ret = n_new ? -ENOMEM : 0;
		return NULL;
	}
	/* New members go between the old members and the clients. */
	n = clients ? gpe_participants(old) : old->n;
	for (i = 0; i < gpe_participants(old); i++)
		gpe_member_copy(&view->m[i < n ? i : i + n_new],
				gpe_participant(old, i));
	for (i = 0; i < entry->n; i++) {
		const struct gpe_port_range *range = &entry->range[i];

		if (range->rank == GPE_NO_RANK)
			continue;
		if (!gpe_view_add_range(node, view, n, entry, range)) {
			gpe_view_put(view);
			*ret = -ENOMEM;
			return NULL;
		}
		n += range->extra + 1;
	}
	view->n_joined = n_new - clients;
	view->n_new_clients = clients;
	return view;
}

bool gpe_leave_begin(struct gpe_leave_iter *out, const struct gpe_group *grp,
		     u32 left, u32 clients)
{
	const struct gpe_view *old = grp->latest;

	/* All clients leave with the last member. */
	if (left == old->n)
		clients = old->n_clients;
	out->old = old;
	out->i = 0;
	out->n = 0;
	out->left = old->n - left;
	out->clients = old->n;
	out->view = gpe_view_new(old->n - left, left, old->n_clients - clients);
	return out->view;
}

void gpe_leave_next(struct gpe_leave_iter *out, bool leaves, u16 reason)
{
	const struct gpe_member *from = gpe_participant(out->old, out->i);
	struct gpe_member *m;

	if (out->i++ >= out->old->n) {
		if (!leaves && out->view->n_clients)
			gpe_member_copy(&out->view->m[out->clients++], from);
		return;
	}
	m = &out->view->m[leaves ? out->left++ : out->n++];
	gpe_member_copy(m, from);
	if (leaves) {
		m->change = 2;
		m->reason = reason;
	}
}

static struct gpe_view *gpe_view_without(const struct gpe_node *node,
					 const struct gpe_group *grp,
					 struct gpe_log_entry *entry, int *ret)
{
	const struct gpe_view *old = grp->latest;
	struct gpe_rank_cache cache = { .rank = -ENOENT };
	u32 i, left = 0, clients = 0;
	struct gpe_leave_iter out;
	struct gpe_range_index ranges;

	gpe_ranges_sort(&ranges, entry);
	for (i = 0; i < gpe_participants(old); i++)
		if (gpe_range_of(node, &ranges, &gpe_participant(old, i)->addr,
				 &cache))
			*(i < old->n ? &left : &clients) += 1;
	*ret = 0;
	if (!left && !clients)
		return NULL;
	if (!gpe_leave_begin(&out, grp, left, clients)) {
		*ret = -ENOMEM;
		return NULL;
	}
	for (i = 0; i < gpe_participants(old); i++) {
		const struct gpe_port_range *range = gpe_range_of(
			node, &ranges, &gpe_participant(old, i)->addr, &cache);

		gpe_leave_next(&out, range, range ? range->reason : 0);
	}
	return out.view;
}

/*
 * Return a view with unchanged membership, as the boundary for state transfers.
 * Invalidate each (recipient, donor) pair unless both are members.
 */
static struct gpe_view *gpe_view_for_xfer(const struct gpe_node *node,
					  const struct gpe_group *grp,
					  struct gpe_log_entry *entry, int *ret)
{
	const struct gpe_view *old = grp->latest;
	struct gpe_rank_cache cache = { .rank = -ENOENT };
	struct gpe_view *view;
	u64 found = 0;
	u32 i, good = 0;

	for (i = 0; i < old->n; i++) {
		u32 at;

		for (at = 0; at < entry->n; at++) {
			const struct gpe_port_range *range = &entry->range[at];

			if (range->port == old->m[i].addr.port &&
			    range->rank == gpe_rank_cached(&node->ctx,
							   &old->m[i].addr,
							   &cache))
				found |= BIT_ULL(at);
		}
	}
	for (i = 0; i < entry->n; i += 2) {
		if ((found >> i & 3) == 3) {
			good++;
			continue;
		}
		entry->range[i].rank = GPE_NO_RANK;
		entry->range[i + 1].rank = GPE_NO_RANK;
	}
	view = good ? gpe_view_new(old->n, 0, old->n_clients) : NULL;
	if (!view) {
		*ret = good ? -ENOMEM : 0;
		return NULL;
	}
	for (i = 0; i < gpe_participants(old); i++)
		gpe_member_copy(&view->m[i], gpe_participant(old, i));
	return view;
}

/*
 * Return the view that @entry creates. Return NULL if it creates none, and then
 * set *@ret to -ENOMEM if memory was the reason.
 */
static struct gpe_view *gpe_log_view(struct gpe_node *node,
				     const struct gpe_group *grp,
				     struct gpe_log_entry *entry, int *ret)
{
	struct gpe_view *view = NULL;

	if (gpe_op_enters(entry->op))
		view = gpe_view_with(node, grp, entry, ret);
	else if (entry->op == GPE_OP_LEAVE)
		view = gpe_view_without(node, grp, entry, ret);
	else if (entry->op == GPE_OP_XFER)
		view = gpe_view_for_xfer(node, grp, entry, ret);
	if (view) {
		view->stamp.epoch = node->ctx.ep.epoch;
		view->stamp.seq = entry->index;
		/* If only clients change, members see no new view id. */
		view->id = entry->op == GPE_OP_CONNECT ||
					   (entry->op == GPE_OP_LEAVE &&
					    !view->n_left) ?
				   grp->latest->id :
				   view->stamp;
	}
	return view;
}

/* ---- applying an entry ---- */

/*
 * Find or create the group of @entry. Return NULL with *@ret 0 if the entry is
 * invalid, or with *@ret -ENOMEM.
 */
static struct gpe_group *gpe_log_group(struct gpe_node *node,
				       const struct gpe_log_entry *entry,
				       int *ret)
{
	struct gpe_group *grp = gpe_group_by_id(&node->ctx, entry->grp_id);

	*ret = 0;
	if (grp)
		return grp->dead ? NULL : grp;
	if (!*entry->name || entry->op != GPE_OP_JOIN ||
	    !gpe_grp_id_available(&node->ctx, entry->grp_id) ||
	    gpe_group_by_name(&node->ctx, entry->name))
		return NULL;
	grp = gpe_group_new(&node->ctx, entry->grp_id, entry->name,
			    &entry->props);
	if (!grp)
		*ret = -ENOMEM;
	return grp;
}

/* Apply @entry to the local members and clients that it lists. */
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
		for (; loc && loc->port - range->port <= range->extra;
		     loc = gpe_local_next(loc)) {
			/* A socket joins only in the role that it requested. */
			if (entry->op ==
			    (loc->client ? GPE_OP_CONNECT : GPE_OP_JOIN))
				gpe_local_joined(&node->ctx, loc, grp);
			else if (entry->op == GPE_OP_LEAVE)
				gpe_local_removed(loc, grp, range->reason);
			else if (entry->op == GPE_OP_XFER_END)
				gpe_local_xfer_end(&node->ctx, loc, grp,
						   range->reason);
			else if (entry->op == GPE_OP_XFER && !(i % 2))
				gpe_local_xfer_begin(loc, grp, range->reason);
		}
	}
}

/* Cancel the state requests of the members that leave with @entry. */
static void gpe_log_cancel_xfer_reqs(struct gpe_node *node,
				     struct gpe_group *grp,
				     const struct gpe_log_entry *entry)
{
	struct gpe_xfer_req *xreq, *next;
	struct gpe_range_index ranges;

	if (!grp->xfer)
		return;
	gpe_ranges_sort(&ranges, entry);
	list_for_each_entry_safe(xreq, next, &grp->xfer->reqs, list)
		if (gpe_ranges_find(&ranges, xreq->rank, xreq->port))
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

	for (i = 0; gpe_op_enters(entry->op) && i < entry->n; i++)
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
	if (grp->xfer)
		gpe_xfer_update(&node->ctx, grp);
	gpe_donor_schedule(node, grp);
}

/* Return true while a joining node replays the log entries of a snapshot. */
static bool gpe_is_replaying(const struct gpe_node *node)
{
	return node->ctx.ep.self == GPE_NODES_MAX;
}

/* Make @view the latest view of @grp. Return 0, or -ENOMEM with @grp unchanged. */
static int gpe_log_view_change(struct gpe_node *node, struct gpe_group *grp,
			       const struct gpe_log_entry *entry,
			       struct gpe_view *view)
{
	struct gpe_view *old = grp->latest;
	struct list_head recs;
	struct gpe_stage *st;
	int ret = -ENOMEM;

	/* A joining node is not in the closing epoch, and delivers nothing from it. */
	if (gpe_is_replaying(node)) {
		gpe_replicas_remove(grp, view->m + view->n, view->n_left);
		gpe_group_set_view(&node->ctx, grp, view);
		return 0;
	}
	gpe_view_get(old);
	INIT_LIST_HEAD(&recs);
	if (gpe_log_alloc_quorum_recs(node, grp, entry) &&
	    !gpe_xfer_recs_alloc(&node->ctx, grp, entry, &view->id, &recs) &&
	    !gpe_chans_open(&node->ctx, &recs))
		ret = gpe_view_change(&node->ctx, grp, view,
				      gpe_view_mask(&node->ctx, view),
				      entry->index);
	st = gpe_stage_last(grp);
	if (!ret && st)
		list_splice_tail_init(&recs, &st->xfer_recs);
	if (!ret)
		gpe_quota_view_change(node, old, view);
	gpe_xfer_recs_free(&recs);
	gpe_view_put(old);
	return ret;
}

/* Apply @entry to the directory. Return 0, or -ENOMEM if it must be applied again. */
static int gpe_log_apply(struct gpe_node *node, struct gpe_log_entry *entry)
{
	struct gpe_group *grp;
	struct gpe_view *view;
	bool created;
	int ret;

	if (entry->op == GPE_OP_BARRIER) {
		gpe_barrier_apply(node, entry->grp_id);
		return 0;
	}
	if (gpe_backlog_full(&node->ctx, true))
		return -ENOMEM;
	grp = gpe_log_group(node, entry, &ret);
	if (!grp) {
		if (!ret)
			gpe_count(&node->ctx, GPE_CNT_DROP_MISMATCH);
		return ret;
	}
	created = !grp->latest->n;
	gpe_work_add(&node->ctx,
		     GPE_WORK_REQUEST + gpe_participants(grp->latest));
	view = gpe_log_view(node, grp, entry, &ret);
	if (view)
		ret = gpe_xfer_prepare_entry(&node->ctx, grp, entry);
	if (view && !ret)
		ret = gpe_log_view_change(node, grp, entry, view);
	if (view && ret) {
		gpe_replicas_remove(grp, view->m + view->n - view->n_joined,
				    view->n_joined);
		gpe_view_put(view);
	}
	if (!ret && (view || entry->op == GPE_OP_XFER_END))
		gpe_log_commit(node, grp, entry);
	if (!ret && entry->op == GPE_OP_LEAVE)
		gpe_log_cancel_xfer_reqs(node, grp, entry);
	gpe_perm_apply(node, grp, entry);
	if (!grp->latest->n) {
		gpe_local_reset_clients(grp);
		gpe_group_set_dead(&node->ctx, grp);
	}
	if (grp->dead && (created || gpe_is_replaying(node)))
		gpe_group_reap(&node->ctx, grp);
	return ret;
}

static enum gpe_verdict gpe_log_apply_msg(struct gpe_node *node,
					  struct gpe_msg *msg)
{
	struct gpe_log_entry entry;

	gpe_log_decode(&entry, msg->inl);
	if (msg->rank || entry.index != node->ctx.last_index + 1) {
		gpe_count(&node->ctx, GPE_CNT_DROP_MISMATCH);
		return GPE_DISPATCHED;
	}
	if (gpe_log_apply(node, &entry)) {
		gpe_count(&node->ctx, GPE_CNT_DROP_NOMEM);
		gpe_dir_retry(node);
		return GPE_DEFERRED;
	}
	node->ctx.last_index = entry.index;
	node->dir.deferred_due = true;
	return GPE_DISPATCHED;
}

/* ---- sources of entries: the log stream and snapshots ---- */

enum gpe_verdict gpe_log_apply_item(struct gpe_node *node, struct gpe_msg *msg)
{
	/* The directory region carries only log entries. */
	if (msg->type == GPE_IT_LOG)
		return gpe_log_apply_msg(node, msg);
	gpe_count(&node->ctx, GPE_CNT_DROP_MISMATCH);
	return GPE_DISPATCHED;
}

void gpe_log_apply_stream(struct gpe_node *node, struct gpe_stream *s)
{
	struct gpe_msg *msg = NULL;

	if (!gpe_may_dispatch(&node->ctx))
		return;
	s->deferred = false;
	while ((msg = gpe_stream_next(s, msg))) {
		/* gpe_dir_output() continues in the next step. */
		if (!node->ctx.draining && gpe_work_exhausted(&node->ctx)) {
			node->dir.deferred_due = true;
			return;
		}
		/*
		 * An entry is deferred only if applying it ran out of memory.
		 */
		if (gpe_log_apply_item(node, msg) == GPE_DEFERRED) {
			s->deferred = true;
			return;
		}
	}
}

void gpe_log_apply_all(struct gpe_node *node)
{
	struct gpe_region *dir;
	u32 i;

	while (node->ctx.log_due) {
		node->ctx.log_due = false;
		dir = gpe_region_find(&node->ctx, gpe_all(&node->ctx.ep), true);
		for (i = 0; dir && i < dir->n; i++) {
			gpe_log_apply_stream(node, &dir->stream[i]);
			gpe_stream_trim(&node->ctx, dir, &dir->stream[i]);
		}
		gpe_dispatch_poll(&node->ctx);
	}
}

int gpe_log_replay(struct gpe_node *node, const u8 *inl, u32 len, u64 *index)
{
	u32 self = node->ctx.ep.self;
	struct gpe_log_entry entry;
	int ret;

	if (!gpe_log_check(inl, len))
		return -EINVAL;
	gpe_log_decode(&entry, inl);
	if (entry.index != *index + 1)
		return 0;
	*index = entry.index;
	/* Take an invalid rank, so that the entry affects no local member. */
	node->ctx.ep.self = GPE_NODES_MAX;
	ret = gpe_log_apply(node, &entry);
	node->ctx.ep.self = self;
	return ret;
}
