// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Donor selection for state transfer. Only the coordinator decides; the other
 * nodes learn the result from the log. The cases are:
 *
 * - A donor is synced: use such donors round robin. After a failed transfer,
 *   prefer another donor. If all donors are at their recipient limit, queue the
 *   request. A requester whose version is not superseded gets a conflict instead.
 * - No donor is synced, but one is receiving the state from a departed donor:
 *   wait for the result, or two divergent states could arise.
 * - Otherwise bootstrap the state (bootstrap.c), or notify the requesters that
 *   they must wait.
 *
 * A request has the version of the state that its member holds, and a hint.
 */
#include "directory/donor.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "stream/region.h"
#include "group/xfer.h"
#include "group/table.h"
#include "group/timeline.h"
#include "directory/batch.h"
#include "directory/bootstrap.h"
#include "directory/request.h"

/* Maximum number of transfers in one log entry; each needs two port ranges. */
#define GPE_RECIPIENTS_PER_ENTRY                          \
	((GPE_INLINE_MAX - GPE_LEN(log) - GPE_HINT_LEN) / \
	 (2 * GPE_LEN(port_range)))

static_assert(sizeof(struct gpe_xfer_req) <= GPE_CELL_SIZE);

/* What the state requests of a group wait for, apart from requests and entries. */
struct gpe_donor_wait {
	u64 retry_ns; /* the end of the first backoff, or 0 */
	bool log_stable; /* the stability of a donor's join */
};

void gpe_donor_schedule(struct gpe_node *node, struct gpe_group *grp)
{
	if (!grp->xfer || list_empty(&grp->xfer->reqs))
		return;

	if (list_empty(&grp->xfer->pending_link))
		list_add_tail(&grp->xfer->pending_link, &node->dir.xfer_reqs);
	node->dir.xfer_reqs_due = true;
}

/* Return the delay of a new transfer to @replica, which may be NULL. */
static u64 gpe_xfer_backoff(const struct gpe_replica *replica)
{
	if (!replica || !replica->tries)
		return 0;

	/* Back off from the second failed transfer on. */
	return GPE_XFER_BACKOFF_NS *
	       min_t(u32, replica->tries - 1, GPE_XFER_BACKOFF_STEPS);
}

/* Queue @xreq in place of any earlier request of the same member. */
static void gpe_xfer_req_queue(struct gpe_ctx *ctx, struct gpe_xfer_group *xfer,
			       struct gpe_xfer_req *xreq)
{
	struct gpe_xfer_req *old, *next;

	list_for_each_entry_safe(old, next, &xfer->reqs, list) {
		if (!gpe_addr_equal(&old->addr, &xreq->addr))
			continue;

		/*
		 * Do not notify an update again: each notification costs a
		 * view.
		 */
		if (xreq->flags & GPE_REQ_UPDATE)
			xreq->notified = old->notified;
		gpe_xfer_req_free(ctx, old);
	}

	list_add_tail(&xreq->list, &xfer->reqs);
}

bool gpe_donor_request(struct gpe_node *node, u32 rank,
		       const struct gpe_request *req)
{
	struct gpe_addr addr = gpe_addr_at(&node->ctx, rank, req->port);
	struct gpe_group *grp = gpe_group_by_id(&node->ctx, req->grp_id);
	const struct gpe_replica *replica;
	struct gpe_xfer_group *xfer;
	struct gpe_xfer_req *xreq;

	/* Accept requests only from members: nothing else would ever remove them. */
	if (!grp || gpe_participant_find(grp->latest, &addr) >= grp->latest->n)
		return true;

	xfer = gpe_xfer_group_get(grp);
	if (!xfer)
		return false;

	replica = gpe_replica_find(xfer, &addr);
	if (replica && (replica->synced || replica->receiving)) {
		/* An update has crossed the entry that satisfied the request. */
		if (!(req->reason & GPE_REQ_RELEASE))
			return true;

		/* The replica stops being a donor, and releases its donor. */
		if (!gpe_donor_xfer_end(node, grp, rank, req->port,
					GPE_XFER_END_FAILED))
			return false;
	}

	gpe_work_add(&node->ctx, grp->latest->n / GPE_WORK_ENTRIES);
	xreq = gpe_cell_get(&node->ctx, sizeof(*xreq));
	if (!xreq)
		return false;

	xreq->addr = addr;
	xreq->rank = rank;
	xreq->flags = req->reason;
	xreq->version = req->version;
	memcpy(xreq->hint, req->hint, sizeof(xreq->hint));
	xreq->retry_ns = node->ctx.now + gpe_xfer_backoff(replica);

	/* The join of a donor is stable when the latest view is. */
	xreq->can_donate = replica && replica->can_donate;
	if (xreq->can_donate && grp->latest->stamp.epoch == node->ctx.ep.epoch)
		xreq->index = grp->latest->stamp.seq;

	gpe_xfer_req_queue(&node->ctx, xfer, xreq);
	gpe_donor_schedule(node, grp);
	return true;
}

bool gpe_donor_xfer_end(struct gpe_node *node, struct gpe_group *grp, u32 rank,
			u32 port, u16 reason)
{
	struct gpe_log_entry entry = { .op = GPE_OP_XFER_END,
				       .n = 1,
				       .grp_id = grp->grp_id };

	entry.range[0].port = port;
	entry.range[0].rank = rank;
	entry.range[0].reason = reason;
	return gpe_log_write(node, &entry);
}

/* ---- donor selection ---- */

/*
 * Return true if @xreq comes from a donor whose join is not stable yet. It must
 * wait, or it could be partitioned with a state, and the other nodes would not
 * record it as absent ("Known donors"). gpe_log_apply_all() ends the wait.
 */
static bool gpe_donor_unknown(struct gpe_node *node,
			      const struct gpe_xfer_req *xreq)
{
	struct gpe_region *dir = gpe_region_dir(&node->ctx);

	return dir && xreq->index > dir->own->stable;
}

/* Recount each donor's recipients. Return true if any replica can donate. */
static bool gpe_donors_count_recipients(struct gpe_xfer_group *xfer)
{
	struct gpe_replica *replica, *donor;
	bool any = false;

	list_for_each_entry(replica, &xfer->replicas, list)
		replica->n_recipients = 0;

	list_for_each_entry(replica, &xfer->replicas, list) {
		if (replica->synced && replica->can_donate)
			any = true;
		if (!replica->receiving)
			continue;

		donor = gpe_replica_find(xfer, &replica->donor);
		if (donor)
			donor->n_recipients++;
	}
	return any;
}

/* Return true if @replica can serve another recipient, and is not @avoid. */
static bool gpe_donor_available(const struct gpe_xfer_group *xfer,
				const struct gpe_replica *replica,
				const struct gpe_addr *avoid)
{
	return replica->synced && replica->can_donate &&
	       replica->n_recipients <
		       gpe_props_max_recipients(&xfer->grp->props) &&
	       !(avoid && gpe_addr_equal(&replica->addr, avoid));
}

static u32 gpe_donors_available(const struct gpe_xfer_group *xfer,
				const struct gpe_addr *avoid)
{
	const struct gpe_replica *replica;
	u32 n = 0;

	list_for_each_entry(replica, &xfer->replicas, list)
		if (gpe_donor_available(xfer, replica, avoid))
			n++;
	return n;
}

/* Select a donor for @xreq, its previous donor only as a last resort; or NULL. */
static const struct gpe_replica *
gpe_donor_select(struct gpe_xfer_group *xfer, const struct gpe_xfer_req *xreq)
{
	struct gpe_replica *replica = gpe_replica_find(xfer, &xreq->addr);
	const struct gpe_addr *avoid = replica ? &replica->donor : NULL;
	u32 n = gpe_donors_available(xfer, avoid);
	u32 skip;

	if (!n) {
		avoid = NULL;
		n = gpe_donors_available(xfer, NULL);
	}
	if (!n)
		return NULL;

	/* The available donors take turns. */
	skip = xfer->next_donor++ % n;
	list_for_each_entry(replica, &xfer->replicas, list) {
		if (!gpe_donor_available(xfer, replica, avoid))
			continue;
		if (!skip)
			break;
		skip--;
	}
	replica->n_recipients++;
	GPE_ASSERT(replica->n_recipients <=
		   gpe_props_max_recipients(&xfer->grp->props));
	return replica;
}

/* Add a (recipient, donor) pair for @xreq to @entry. @donor is NULL if there is none. */
static void gpe_recipient_put(const struct gpe_node *node,
			      struct gpe_log_entry *entry,
			      const struct gpe_xfer_req *xreq, u16 reason,
			      const struct gpe_addr *donor)
{
	struct gpe_port_range *pair = &entry->range[entry->n];

	GPE_ASSERT(entry->n % 2 == 0);
	GPE_ASSERT(entry->n / 2 < GPE_RECIPIENTS_PER_ENTRY);

	pair[0].port = xreq->addr.port;
	pair[0].rank = xreq->rank;
	pair[0].reason = reason;

	/* Without a donor, the second range repeats the recipient. */
	pair[1] = pair[0];
	pair[1].reason = 0;
	if (donor) {
		pair[1].port = donor->port;
		pair[1].rank = gpe_addr_rank(&node->ctx, donor);
	}

	entry->n += 2;
}

/* Return true if @entry has room for @xreq. All its recipients share one hint. */
static bool gpe_entry_takes(const struct gpe_log_entry *entry,
			    const struct gpe_xfer_req *xreq)
{
	if (entry->n / 2 == GPE_RECIPIENTS_PER_ENTRY)
		return false;
	return !entry->n || !memcmp(entry->ident, xreq->hint, GPE_HINT_LEN);
}

/*
 * Select a donor for @xreq and add both to @entry. Return false if all are
 * busy.
 */
static bool gpe_transfer_put(struct gpe_node *node, struct gpe_xfer_group *xfer,
			     struct gpe_log_entry *entry,
			     const struct gpe_xfer_req *xreq)
{
	const struct gpe_replica *donor = gpe_donor_select(xfer, xreq);

	if (!donor)
		return false;

	GPE_ASSERT(donor->synced);
	GPE_ASSERT(donor->can_donate);

	memcpy(entry->ident, xreq->hint, GPE_HINT_LEN);
	gpe_recipient_put(node, entry, xreq, GPE_XFER_FROM_DONOR, &donor->addr);
	return true;
}

/*
 * Add as many recipients to @entry as fit, in a group with a synced donor. Note
 * in @wait why others have to wait.
 */
static void gpe_donor_assign(struct gpe_node *node, struct gpe_xfer_group *xfer,
			     struct gpe_log_entry *entry,
			     struct gpe_donor_wait *wait)
{
	bool busy = false; /* no donor is free */
	struct gpe_xfer_req *xreq;

	list_for_each_entry(xreq, &xfer->reqs, list) {
		if (xreq->notified == GPE_XFER_CONFLICT ||
		    !gpe_entry_takes(entry, xreq))
			continue;

		/* A transfer must not overwrite updates that the group lacks. */
		if (!gpe_version_superseded(&xreq->version, xfer)) {
			gpe_recipient_put(node, entry, xreq, GPE_XFER_CONFLICT,
					  NULL);
			continue;
		}

		/* It only reports a version: the program is not ready for a state. */
		if (xreq->flags & GPE_REQ_PASSIVE)
			continue;

		if (gpe_donor_unknown(node, xreq)) {
			wait->log_stable = true;
			continue;
		}
		if (xreq->retry_ns > node->ctx.now) {
			if (!wait->retry_ns || xreq->retry_ns < wait->retry_ns)
				wait->retry_ns = xreq->retry_ns;
			continue;
		}

		if (!busy && gpe_transfer_put(node, xfer, entry, xreq))
			continue;

		/* It stays queued until a transfer ends. Count that only once. */
		busy = true;
		if (!xreq->queued) {
			xreq->queued = true;
			gpe_count(&node->ctx, GPE_CNT_STATE_QUEUED);
		}
	}
}

/* Return true if the coordinator knows the version of every donor of @xfer. */
static bool gpe_versions_known(const struct gpe_xfer_group *xfer)
{
	const struct gpe_xfer_req *xreq;
	u32 n = 0;

	list_for_each_entry(xreq, &xfer->reqs, list)
		if (xreq->can_donate)
			n++;
	return n == xfer->n_donors;
}

/*
 * Fill @entry for a group without a synced donor: with a bootstrap, or with the
 * requesters that must wait. Leave it empty while only requests are in flight.
 */
static void gpe_donor_none(struct gpe_node *node, struct gpe_xfer_group *xfer,
			   struct gpe_log_entry *entry,
			   struct gpe_donor_wait *wait)
{
	const struct gpe_xfer_req *xreq, *chosen = NULL;
	bool pending = xfer->grp->state_pending;
	u8 kind, flags;

	/*
	 * The choice waits until the returning donors have joined, and all
	 * donors have sent their versions. Otherwise the nearest donor would
	 * win.
	 */
	if (node->dir.barrier.active)
		return;
	if (pending && !gpe_versions_known(xfer))
		return;

	if (pending)
		chosen = gpe_bootstrap_choose(node, xfer->grp, entry, &flags);
	if (chosen && gpe_donor_unknown(node, chosen)) {
		wait->log_stable = true;
		return;
	}
	if (chosen) {
		GPE_ASSERT(chosen->can_donate);
		GPE_ASSERT(!(chosen->flags & GPE_REQ_PASSIVE));

		kind = chosen->version.history[0].id ? GPE_XFER_KEEP :
						       GPE_XFER_INITIAL;
		gpe_recipient_put(node, entry, chosen,
				  GPE_XFER_REASON(kind, flags), NULL);
		return;
	}

	/* No bootstrap is possible. Tell each requester once that it must wait. */
	list_for_each_entry(xreq, &xfer->reqs, list) {
		if (xreq->notified || (xreq->flags & GPE_REQ_PASSIVE))
			continue;
		if (entry->n / 2 < GPE_RECIPIENTS_PER_ENTRY)
			gpe_recipient_put(node, entry, xreq, GPE_XFER_WAIT,
					  NULL);
	}
}

/*
 * Return the range of @entry that names the sender of @xreq as recipient, or
 * NULL.
 */
static const struct gpe_port_range *
gpe_recipient_find(const struct gpe_log_entry *entry,
		   const struct gpe_xfer_req *xreq)
{
	u32 i;

	for (i = 0; i < entry->n; i += 2)
		if (entry->range[i].port == xreq->addr.port &&
		    entry->range[i].rank == xreq->rank)
			return &entry->range[i];
	return NULL;
}

/* Free the requests that the written @entry satisfies, and keep those that it blocks. */
static void gpe_xfer_reqs_done(struct gpe_node *node,
			       struct gpe_xfer_group *xfer,
			       const struct gpe_log_entry *entry)
{
	const struct gpe_port_range *range;
	struct gpe_xfer_req *xreq, *next;

	list_for_each_entry_safe(xreq, next, &xfer->reqs, list) {
		range = gpe_recipient_find(entry, xreq);
		if (!range)
			continue;

		if (range->reason == GPE_XFER_WAIT ||
		    range->reason == GPE_XFER_CONFLICT)
			xreq->notified = range->reason;
		else
			gpe_xfer_req_free(&node->ctx, xreq);
	}
}

/* Write log entries for the state requests of one group. Return false to retry later. */
static bool gpe_xfer_reqs_write(struct gpe_node *node,
				struct gpe_xfer_group *xfer)
{
	GPE_ASSERT(gpe_is_coordinator(&node->ctx));

	while (!list_empty(&xfer->reqs)) {
		struct gpe_log_entry entry = {
			.op = GPE_OP_XFER,
			.grp_id = xfer->grp->grp_id,
			.ident_len = GPE_HINT_LEN,
		};
		struct gpe_donor_wait wait = {};

		/*
		 * Decide nothing while a written entry is yet to be applied, as
		 * it could change the choice, or if the step's work budget is
		 * used up. gpe_log_write() normally applies an entry at once.
		 */
		if (gpe_log_busy(node))
			return false;

		if (gpe_donors_count_recipients(xfer))
			gpe_donor_assign(node, xfer, &entry, &wait);
		else
			gpe_donor_none(node, xfer, &entry, &wait);

		if (!entry.n) {
			/*
			 * The group stays pending while time or an ACK can
			 * change the outcome. A request or log entry schedules
			 * it again.
			 */
			if (wait.retry_ns)
				gpe_timer_reduce(&node->ctx, &node->dir.timer,
						 wait.retry_ns);
			if (wait.retry_ns || wait.log_stable)
				return true;
			break;
		}

		if (!gpe_log_write(node, &entry))
			return false;
		gpe_xfer_reqs_done(node, xfer, &entry);
	}

	list_del_init(&xfer->pending_link);
	return true;
}

void gpe_donor_output(struct gpe_node *node)
{
	struct gpe_xfer_group *xfer, *next;

	node->dir.xfer_reqs_due = false;
	list_for_each_entry_safe(xfer, next, &node->dir.xfer_reqs, pending_link)
		if (!gpe_xfer_reqs_write(node, xfer)) {
			node->dir.xfer_reqs_due = true;
			gpe_dir_retry(node);
			return;
		}
}
