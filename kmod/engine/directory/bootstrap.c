// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Bootstrap: when no donor of a group is synced or receiving the state, the
 * coordinator chooses the donor with the best version. That donor resumes its
 * state, or founds a new one if it has none. The choice must wait for every
 * donor that could have a better version: see V14, and the rules "Absent donors",
 * "Barrier" and "All versions" in kmod/docs/protocol.rst.
 *
 * A donor is absent once a node view has removed its node; the directory keeps a
 * record of that. If there is no room, it keeps only the name of the group, which then
 * waits for all absent nodes (directory/overflow.c).
 *
 * The barrier is a log entry which states that the members of all nodes of this
 * epoch have rejoined their groups. Only then are the records of these nodes
 * dropped, or the choice could precede the join of a returning donor. The
 * administrator can have all records forgotten, which forces the barrier.
 */
#include "directory/bootstrap.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "wire/item.h"
#include "detect/fault.h"
#include "group/local.h"
#include "group/table.h"
#include "group/timeline.h"
#include "group/xfer.h"
#include "directory/batch.h"
#include "directory/donor.h"
#include "directory/hold.h"
#include "directory/overflow.h"
#include "directory/request.h"

/* ---- absent donors ---- */

u64 gpe_name_hash(const char *name)
{
	return siphash(name, strlen(name), &(const siphash_key_t){});
}

static bool gpe_absent_has(const struct gpe_absent *absent,
			   const struct gpe_absent_donor *rec)
{
	u32 i;

	/* Search backwards: a duplicate is usually the latest record. */
	for (i = absent->n; i; i--)
		if (absent->donor[i - 1].node == rec->node &&
		    absent->donor[i - 1].name_hash == rec->name_hash)
			return true;
	return false;
}

/* Return true if the table has room for a record of the donor @replica of @grp. */
static bool gpe_absent_has_room(const struct gpe_absent *absent,
				const struct gpe_group *grp,
				const struct gpe_replica *replica)
{
	const struct gpe_view *view = grp->latest;
	u32 at = gpe_participant_find(view, &replica->addr);
	enum gpe_share share = GPE_SHARE_LOW;

	if (at < view->n)
		share = gpe_record_share(grp, &view->m[at]);
	return absent->n < gpe_share_of(GPE_ABSENT_MAX, share);
}

void gpe_absent_add(struct gpe_node *node, const struct gpe_group *grp)
{
	struct gpe_absent_donor new = { .name_hash = gpe_name_hash(grp->name) };
	struct gpe_absent *absent = &node->dir.absent;
	const struct gpe_replica *replica;

	list_for_each_entry(replica, &grp->xfer->replicas, list) {
		if (!replica->can_donate ||
		    gpe_addr_rank(&node->ctx, &replica->addr) >= 0)
			continue;

		new.node = replica->addr.node;
		if (gpe_absent_has(absent, &new))
			continue;

		/* The name stands for the group's other donors too. */
		if (!gpe_absent_has_room(absent, grp, replica)) {
			gpe_overflow_add(&absent->overflow, new.name_hash,
					 GPE_FOREVER);
			return;
		}
		GPE_ASSERT(absent->n < GPE_ABSENT_MAX);
		absent->donor[absent->n++] = new;
	}
}

u32 gpe_absent_find(const struct gpe_node *node, const struct gpe_group *grp)
{
	const struct gpe_absent *absent = &node->dir.absent;
	u64 hash = gpe_name_hash(grp->name);
	u32 i;

	if (absent->overflow.all_until_ns ||
	    gpe_overflow_find(&absent->overflow, hash))
		return GPE_ANY_NODE;

	for (i = 0; i < absent->n; i++)
		if (absent->donor[i].name_hash == hash)
			return absent->donor[i].node;
	return 0;
}

void gpe_absent_clear(struct gpe_node *node)
{
	struct gpe_absent *absent = &node->dir.absent;

	gpe_work_add(&node->ctx, absent->overflow.n / GPE_WORK_ENTRIES);
	gpe_overflow_prune(&absent->overflow, GPE_FOREVER);
	absent->n = 0;
	GPE_ASSERT(!gpe_absent_any(absent));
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

/* Return true if a barrier may end a wait for donors, or for the holders of locks. */
static bool gpe_barrier_needed(const struct gpe_node *node)
{
	return gpe_absent_any(&node->dir.absent) ||
	       gpe_holds_await_barrier(node);
}

void gpe_barrier_start(struct gpe_node *node)
{
	struct gpe_barrier *barrier = &node->dir.barrier;
	struct gpe_absent *absent = &node->dir.absent;
	const struct gpe_epoch *ep = &node->ctx.ep;
	u32 votes = ep->record_votes[GPE_OLD];

	GPE_ASSERT(!node->ctx.opening.active);

	barrier->active = gpe_barrier_needed(node);
	barrier->report_due = barrier->active;
	barrier->missing = gpe_all(ep);
	if (!barrier->active)
		node->dir.incomplete = false;

	if (!gpe_absent_any(absent) || absent->record_votes < votes)
		absent->record_votes = votes;
}

int gpe_barrier_forget(struct gpe_node *node)
{
	if (!gpe_data_enabled(&node->ctx))
		return -ENOLINK;

	node->dir.barrier.forget_due = gpe_absent_any(&node->dir.absent);
	return 0;
}

/* Return true if the local members, and so all donors with a version, have rejoined. */
static bool gpe_donors_joined(struct gpe_node *node)
{
	struct gpe_barrier *barrier = &node->dir.barrier;
	struct gpe_local *loc = gpe_local_after(&node->ctx, barrier->port);

	for (; loc; loc = gpe_local_next(loc)) {
		if (loc->rejoining && !loc->client && !loc->awaits_rule &&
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
		if (gpe_holds_accounted_for(node))
			barrier->report_due = !gpe_request_send(node, &req);
	} else {
		return;
	}
	if (barrier->forget_due || barrier->report_due)
		gpe_dir_retry(node);
}

/*
 * Only one view with all votes of the record proves that no other node exists. If
 * votes were summed over time, a node that changes its id would count twice.
 */
static u64 gpe_barrier_result(const struct gpe_node *node)
{
	const struct gpe_epoch *ep = &node->ctx.ep;
	u32 votes = gpe_votes(ep, gpe_all(ep));

	GPE_ASSERT(gpe_set_empty(node->dir.barrier.missing));

	if (votes >= node->dir.absent.record_votes)
		return GPE_BARRIER_COMPLETE;
	if (votes >= ep->record_votes[GPE_OLD] || node->dir.barrier.forget)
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

	/* Log the barrier when all nodes have reported, unless nothing waits for it. */
	if (!gpe_set_empty(barrier->missing) || !gpe_barrier_needed(node))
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

		if (!gpe_epoch_has_id(&node->ctx.ep, rec->node))
			absent->donor[kept++] = *rec;
	}

	gpe_work_add(&node->ctx, absent->n);
	absent->n = kept;
}

void gpe_barrier_apply(struct gpe_node *node, u64 result)
{
	struct gpe_absent *absent = &node->dir.absent;
	struct gpe_group *grp;

	GPE_ASSERT(result <= GPE_BARRIER_FORCED);

	/* Every lock holder that is left is in the view of its group again. */
	if (gpe_holds_await_barrier(node))
		node->dir.holds.incomplete = false;

	if (result == GPE_BARRIER_PARTIAL)
		gpe_absent_drop_present(node);
	else
		gpe_absent_clear(node);
	if (!gpe_absent_any(absent))
		absent->record_votes = node->ctx.ep.record_votes[GPE_OLD];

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
	bool standalone = !node->ctx.cfg.clustered;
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

	/*
	 * A state that has never been in a cluster ranks below all that have. A
	 * cluster of one host counts, since nodes without a vote can belong to it.
	 */
	ver = &best->version;
	*flags = absent ? GPE_BOOTSTRAP_FORCED : 0;
	if (standalone && (ver->standalone || !ver->history[0].id))
		*flags |= GPE_BOOTSTRAP_STANDALONE;

	/* Begin a timeline, a new history of the state. */
	entry->ident_len = gpe_branch_encode(
		entry->ident, gpe_random64(&node->ctx), ver->history);
	return best;
}
