// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Bootstrap: when no donor of a group is synced or receiving the state, the
 * coordinator chooses the donor with the best version. That donor resumes its
 * state, or founds a new one if it has none. The choice must wait for every
 * donor that could have a better version: see V14, and the rules "Absent donors",
 * "Barrier" and "All versions" in kmod/docs/protocol.rst.
 *
 * A donor is a member that offers its state to others, and is synced if it has
 * the group's current state. Its version tells how recent its state is
 * (group/timeline.c). A donor is absent once a node view has removed its node;
 * the directory keeps a record of that. A wildcard is a record without a name
 * hash. It stands for donors on any absent node, of all groups of one user, or
 * of all users if its uid is GPE_NOBODY.
 *
 * The barrier is a log entry which states that the members of all nodes of this
 * epoch have rejoined their groups. Only then are the records of these nodes
 * dropped, or the choice could precede the join of a returning donor. The
 * administrator can have all records forgotten, which forces the barrier.
 */
#include "directory/bootstrap.h"
#include "base/epoch.h"
#include "base/node.h"
#include "wire/item.h"
#include "detect/fault.h"
#include "group/local.h"
#include "group/table.h"
#include "group/timeline.h"
#include "group/xfer.h"
#include "directory/batch.h"
#include "directory/donor.h"
#include "directory/request.h"

/* ---- absent donors ---- */

u64 gpe_name_hash(const char *name)
{
	return siphash(name, strlen(name), &(const siphash_key_t){});
}

/* Return the uid with the most records in @absent, and their number in *@count. */
static u32 gpe_absent_top_owner(const struct gpe_absent *absent, u32 *count)
{
	const struct gpe_absent_donor *rec = absent->donor;
	u32 i, j, most = 1, uid = GPE_NOBODY;

	/*
	 * Stop when the remaining records are too few to exceed the most so
	 * far.
	 */
	for (i = 0; i + most < absent->n; i++) {
		u32 n = 0;

		for (j = i; j < absent->n; j++)
			if (rec[j].uid == rec[i].uid)
				n++;
		if (n > most) {
			most = n;
			uid = rec[i].uid;
		}
	}

	*count = most;
	return uid;
}

/*
 * Make room: replace the records of the owner with the most by one wildcard, so
 * that one user cannot make the groups of others wait. If no owner has two
 * records, a wildcard for all users replaces them all.
 */
static void gpe_absent_merge(struct gpe_absent *absent)
{
	struct gpe_absent_donor *rec = absent->donor;
	u32 i, count, kept = 0;
	u32 uid = gpe_absent_top_owner(absent, &count);

	if (count > 1) {
		for (i = 0; i < absent->n; i++)
			if (rec[i].uid != uid)
				rec[kept++] = rec[i];
	}

	rec[kept] =
		(struct gpe_absent_donor){ .node = GPE_ANY_NODE, .uid = uid };
	absent->n = kept + 1;
}

static bool gpe_absent_has(const struct gpe_absent *absent,
			   const struct gpe_absent_donor *rec)
{
	u32 i;

	/* Search backwards: a duplicate is usually the latest record. */
	for (i = absent->n; i; i--)
		if (!memcmp(&absent->donor[i - 1], rec, sizeof(*rec)))
			return true;
	return false;
}

void gpe_absent_add(struct gpe_node *node, const struct gpe_group *grp)
{
	struct gpe_absent_donor new = { .uid = grp->props.perm.uid,
					.name_hash = gpe_name_hash(grp->name) };
	struct gpe_absent *absent = &node->dir.absent;
	const struct gpe_replica *replica;

	list_for_each_entry(replica, &grp->xfer->replicas, list) {
		if (!replica->can_donate ||
		    gpe_addr_rank(&node->ctx, &replica->addr) >= 0)
			continue;

		new.node = replica->addr.node;
		if (!gpe_absent_has(absent, &new))
			absent->donor[absent->n++] = new;
		if (absent->n == GPE_ABSENT_MAX)
			gpe_absent_merge(absent);
	}
}

u32 gpe_absent_find(const struct gpe_node *node, const struct gpe_group *grp)
{
	const struct gpe_absent *absent = &node->dir.absent;
	const struct gpe_perm *perm = &grp->props.perm;
	const struct gpe_absent_donor *rec = absent->donor;
	u64 hash = gpe_name_hash(grp->name);

	for (; rec < absent->donor + absent->n; rec++) {
		/* The record is for this group, or for the groups of all users. */
		if (rec->name_hash == hash || rec->uid == GPE_NOBODY)
			return rec->node;

		/*
		 * The wildcard of one user also covers each group whose owner
		 * was changed, since it may have been that user's.
		 */
		if (!rec->name_hash &&
		    (rec->uid == perm->uid || perm->assigned))
			return rec->node;
	}
	return 0;
}

static bool gpe_epoch_has_id(const struct gpe_epoch *ep, u32 id)
{
	u32 i;

	for (i = 0; i < ep->n; i++)
		if (ep->nodes[i].id == id)
			return true;
	return false;
}

/* ---- the barrier ---- */

void gpe_barrier_start(struct gpe_node *node)
{
	struct gpe_barrier *barrier = &node->dir.barrier;
	struct gpe_absent *absent = &node->dir.absent;
	const struct gpe_epoch *ep = &node->ctx.ep;

	barrier->active = absent->n;
	barrier->report_due = barrier->active;
	barrier->missing = gpe_all(ep);
	if (!barrier->active)
		node->dir.incomplete = false;

	if (barrier->active)
		absent->expected = max(absent->expected, ep->expected);
	else
		absent->expected = ep->expected;
}

int gpe_barrier_forget(struct gpe_node *node)
{
	if (!gpe_data_enabled(&node->ctx))
		return -ENOLINK;

	node->dir.barrier.forget_due = node->dir.absent.n;
	return 0;
}

/* Return true if the local members, and so all donors with a version, have rejoined. */
static bool gpe_donors_joined(struct gpe_node *node)
{
	struct gpe_barrier *barrier = &node->dir.barrier;
	struct gpe_local *loc = gpe_local_after(&node->ctx, barrier->port);

	for (; loc; loc = gpe_local_next(loc)) {
		if (loc->rejoining && !loc->client &&
		    loc->state < GPE_LS_JOINED)
			return false;

		/* The next call continues after barrier->port. */
		if (gpe_work_exhausted(&node->ctx))
			return false;
		gpe_work_add(&node->ctx, 1);
		barrier->port = loc->port;
	}
	return true;
}

void gpe_barrier_output(struct gpe_node *node)
{
	struct gpe_barrier *barrier = &node->dir.barrier;
	struct gpe_request req = { .op = GPE_OP_BARRIER };

	if (barrier->forget_due) {
		req.reason = GPE_BARRIER_REQ_FORGET;
		barrier->forget_due = !gpe_request_send(node, &req);
	} else if (barrier->report_due && gpe_donors_joined(node)) {
		req.reason = GPE_BARRIER_REQ_REPORT;
		barrier->report_due = !gpe_request_send(node, &req);
	} else {
		return;
	}
	if (barrier->forget_due || barrier->report_due)
		gpe_dir_retry(node);
}

/*
 * Only one view with all expected votes proves that no other node exists. If
 * votes were summed over time, a node that changes its id would count twice.
 */
static u64 gpe_barrier_result(const struct gpe_node *node)
{
	const struct gpe_epoch *ep = &node->ctx.ep;
	u32 votes = max(gpe_votes(ep, gpe_all(ep)), 1U);

	if (votes >= node->dir.absent.expected)
		return GPE_BARRIER_COMPLETE;
	if (votes >= ep->expected || node->dir.barrier.forget)
		return GPE_BARRIER_FORCED;
	return GPE_BARRIER_PARTIAL;
}

bool gpe_barrier_request(struct gpe_node *node, u32 rank, bool forget)
{
	struct gpe_barrier *barrier = &node->dir.barrier;
	struct gpe_log_entry entry = { .op = GPE_OP_BARRIER };

	if (forget)
		barrier->forget = true;
	else
		gpe_set_del(&barrier->missing, rank);

	/*
	 * Log the barrier when all nodes have reported, unless no donor is
	 * absent.
	 */
	if (!gpe_set_empty(barrier->missing) || !node->dir.absent.n)
		return true;

	/* The entry names no group, so that field carries the result. */
	entry.grp_id = gpe_barrier_result(node);
	return gpe_log_write(node, &entry);
}

/* Drop the records of the nodes of this epoch, whose donors have all rejoined. */
static void gpe_absent_drop_present(struct gpe_node *node)
{
	struct gpe_absent *absent = &node->dir.absent;
	u32 i, kept = 0;

	for (i = 0; i < absent->n; i++) {
		const struct gpe_absent_donor *rec = &absent->donor[i];
		bool wildcard = !rec->name_hash;

		if (wildcard || !gpe_epoch_has_id(&node->ctx.ep, rec->node))
			absent->donor[kept++] = *rec;
	}

	gpe_work_add(&node->ctx, absent->n);
	absent->n = kept;
}

void gpe_barrier_apply(struct gpe_node *node, u64 result)
{
	struct gpe_absent *absent = &node->dir.absent;
	struct gpe_group *grp;

	/* Every holder that is left is in the view of its group again. */
	if (result == GPE_BARRIER_COMPLETE)
		node->dir.holds.incomplete = false;

	if (result == GPE_BARRIER_PARTIAL)
		gpe_absent_drop_present(node);
	else
		absent->n = 0;
	if (!absent->n)
		absent->expected = node->ctx.ep.expected;

	if (result == GPE_BARRIER_FORCED)
		gpe_fault_forgotten(node);
	node->dir.barrier.active = false;
	node->dir.incomplete = false;

	/* Any group may be able to bootstrap now. */
	gpe_work_add(&node->ctx, node->ctx.groups.n / GPE_WORK_ENTRIES);
	for (grp = gpe_group_after(&node->ctx, 0); grp;
	     grp = gpe_group_next_by_id(grp))
		gpe_donor_schedule(node, grp);
}

/* ---- the choice ---- */

/* Return true if @a is a better choice than @b. */
static bool gpe_bootstrap_prefers(const struct gpe_xfer_req *a,
				  const struct gpe_xfer_req *b)
{
	int cmp = gpe_version_cmp(&a->version, &b->version);
	bool a_ready = !(a->flags & GPE_REQ_PASSIVE);
	bool b_ready = !(b->flags & GPE_REQ_PASSIVE);

	if (cmp)
		return cmp > 0;

	/*
	 * Of equal versions, prefer a program that is ready, then the senior
	 * node. A passive request only reports a version.
	 */
	if (a_ready != b_ready)
		return a_ready;
	if (a->rank != b->rank)
		return a->rank < b->rank;
	return a->addr.port < b->addr.port;
}

const struct gpe_xfer_req *gpe_bootstrap_choose(struct gpe_node *node,
						const struct gpe_group *grp,
						struct gpe_log_entry *entry,
						u8 *flags)
{
	const struct gpe_xfer_req *xreq, *best = NULL;
	bool absent = gpe_absent_find(node, grp), force = false;
	bool alone = node->ctx.ep.n == 1 && node->ctx.ep.expected <= 1;
	const struct gpe_version *ver;

	list_for_each_entry(xreq, &grp->xfer->reqs, list) {
		if (!xreq->can_donate)
			continue;
		if (xreq->flags & GPE_REQ_FORCE)
			force = true;

		/* This donor has no state, and declines to found one. */
		if (!xreq->version.history[0].id &&
		    (xreq->flags & GPE_REQ_EXISTING))
			continue;
		if (!best || gpe_bootstrap_prefers(xreq, best))
			best = xreq;
	}

	/* Wait for the best donor's program, and for donors that may be better. */
	if (!best || (best->flags & GPE_REQ_PASSIVE))
		return NULL;
	if (absent && !force)
		return NULL;

	/* A state that has never been in a cluster ranks below all that have. */
	ver = &best->version;
	*flags = absent ? GPE_BOOTSTRAP_FORCED : 0;
	if (alone && (ver->standalone || !ver->history[0].id))
		*flags |= GPE_BOOTSTRAP_STANDALONE;
	/*
	 * Begin a timeline, a new history of the state. A partial version,
	 * whose member has dropped unread messages, is not known to supersede
	 * any other. So its timeline gets no ancestors.
	 */
	entry->ident_len =
		gpe_branch_encode(entry->ident, gpe_random64(&node->ctx),
				  ver->partial ? NULL : ver->history);
	return best;
}
