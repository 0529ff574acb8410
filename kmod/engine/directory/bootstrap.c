// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Bootstrap: when no donor of a group is synced or receiving the state, the
 * coordinator chooses the donor with the best version. That donor resumes its
 * state, or founds a new one if it has none. The choice must wait for every
 * donor that could have a better version: see V14, and the rules "Absent donors",
 * "Barrier" and "All versions" in kmod/docs/protocol.rst.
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

/* A collision makes another group wait. The key is public, but finding one is hard. */
static u64 gpe_name_hash(const char *name)
{
	return siphash(name, strlen(name), &(const siphash_key_t){});
}

/* Replace the records of the owner with the most, or else all, by one wildcard. */
static void gpe_absent_merge(struct gpe_absent *absent)
{
	struct gpe_absent_donor *rec = absent->donor;
	u32 i, j, n, most = 1, uid = GPE_NOBODY;

	for (i = 0; i + most < absent->n; i++) {
		for (n = 0, j = i; j < absent->n; j++)
			n += rec[j].uid == rec[i].uid;
		if (n > most)
			uid = rec[i].uid;
		most = max(most, n);
	}
	for (n = 0, i = 0; most > 1 && i < absent->n; i++)
		if (rec[i].uid != uid)
			rec[n++] = rec[i];
	rec[n] = (struct gpe_absent_donor){ GPE_ANY_NODE, uid, 0 };
	absent->n = n + 1;
}

void gpe_absent_add(struct gpe_node *node, const struct gpe_group *grp)
{
	struct gpe_absent_donor new = { .uid = grp->props.perm.uid,
					.name_hash = gpe_name_hash(grp->name) };
	struct gpe_absent *absent = &node->dir.absent;
	const struct gpe_replica *replica;
	u32 i;

	list_for_each_entry(replica, &grp->xfer->replicas, list) {
		if (!replica->can_donate ||
		    gpe_addr_rank(&node->ctx, &replica->addr) >= 0)
			continue;
		new.node = replica->addr.node;
		/* Search backwards: a duplicate is usually the latest record. */
		for (i = absent->n; i; i--)
			if (!memcmp(&absent->donor[i - 1], &new, sizeof(new)))
				break;
		if (!i)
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

	for (; rec < absent->donor + absent->n; rec++)
		if (rec->name_hash == hash || rec->uid == GPE_NOBODY ||
		    (!rec->name_hash &&
		     (rec->uid == perm->uid || perm->assigned)))
			return rec->node;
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
	absent->expected =
		max(barrier->active ? absent->expected : 0, ep->expected);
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

	req.reason = barrier->forget_due;
	if (barrier->forget_due)
		barrier->forget_due = !gpe_request_send(node, &req);
	else if (barrier->report_due && gpe_donors_joined(node))
		barrier->report_due = !gpe_request_send(node, &req);
	else
		return;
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

	barrier->forget |= forget;
	if (!forget)
		gpe_set_del(&barrier->missing, rank);
	if (!gpe_set_empty(barrier->missing) || !node->dir.absent.n)
		return true;
	entry.grp_id = gpe_barrier_result(node);
	return gpe_log_write(node, &entry);
}

void gpe_barrier_apply(struct gpe_node *node, u64 result)
{
	struct gpe_absent *absent = &node->dir.absent;
	struct gpe_group *grp = gpe_group_after(&node->ctx, 0);
	u32 i, n = 0;

	for (i = 0; result == GPE_BARRIER_PARTIAL && i < absent->n; i++)
		if (!absent->donor[i].name_hash ||
		    !gpe_epoch_has_id(&node->ctx.ep, absent->donor[i].node))
			absent->donor[n++] = absent->donor[i];
	absent->n = n;
	if (!n)
		absent->expected = node->ctx.ep.expected;
	if (result == GPE_BARRIER_FORCED)
		gpe_fault_forgotten(node);
	node->dir.barrier.active = false;
	gpe_work_add(&node->ctx, i + node->ctx.groups.n / GPE_WORK_ENTRIES);
	for (; grp; grp = gpe_group_next_by_id(grp))
		gpe_donor_schedule(node, grp);
}

/* ---- the choice ---- */

/* Return true if @a is a better choice than @b. Ties go to the senior node. */
static bool gpe_bootstrap_prefers(const struct gpe_xfer_req *a,
				  const struct gpe_xfer_req *b)
{
	int c = gpe_version_cmp(&a->version, &b->version) ?:
			(b->flags & GPE_REQ_PASSIVE) -
				(a->flags & GPE_REQ_PASSIVE);

	if (c)
		return c > 0;
	return a->rank != b->rank ? a->rank < b->rank :
				    a->addr.port < b->addr.port;
}

const struct gpe_xfer_req *gpe_bootstrap_choose(struct gpe_node *node,
						const struct gpe_group *grp,
						struct gpe_log_entry *entry,
						u8 *flags)
{
	const struct gpe_xfer_req *xreq, *best = NULL;
	bool absent = gpe_absent_find(node, grp), force = false;
	const struct gpe_epoch *ep = &node->ctx.ep;
	const struct gpe_version *ver;

	list_for_each_entry(xreq, &grp->xfer->reqs, list) {
		if (!xreq->can_donate)
			continue;
		force |= xreq->flags & GPE_REQ_FORCE;
		if ((xreq->version.history[0].id ||
		     !(xreq->flags & GPE_REQ_EXISTING)) &&
		    (!best || gpe_bootstrap_prefers(xreq, best)))
			best = xreq;
	}
	if (!best || best->flags & GPE_REQ_PASSIVE || (absent && !force))
		return NULL;
	ver = &best->version;
	*flags = absent ? GPE_BOOTSTRAP_FORCED : 0;
	if (ep->n == 1 && ep->expected <= 1 &&
	    (ver->standalone || !ver->history[0].id))
		*flags |= GPE_BOOTSTRAP_STANDALONE;
	/* A partial version is not known to supersede any other. */
	entry->ident_len =
		gpe_branch_encode(entry->ident, gpe_random64(&node->ctx),
				  ver->partial ? NULL : ver->history);
	return best;
}
