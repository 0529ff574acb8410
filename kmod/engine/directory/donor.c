// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Donor selection for state transfer. Only the coordinator decides; the other
 * nodes learn the result from the log. The cases are:
 *
 * - Synced replicas can donate: use them round robin. After a failed transfer,
 *   prefer another donor. If all donors are at their recipient limit, queue the
 *   request.
 * - Replicas are synced but none can donate: notify the requesters that they
 *   must wait.
 * - No replica is synced, but a transfer from a departed donor is in progress:
 *   wait for its result, or two divergent states could arise.
 * - No replica is synced: the requester with the most recent saved state
 *   provides the initial state. First wait GPE_XFER_GATHER_NS for applications
 *   to start. Then a roll call in the log flushes the requests in flight: each
 *   node replies after its members' requests. One roll call serves all groups.
 */
#include "directory/donor.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "group/xfer.h"
#include "group/table.h"
#include "directory/batch.h"
#include "directory/request.h"

/* Maximum number of transfers in one log entry; each needs two port ranges. */
#define GPE_RECIPIENTS_PER_ENTRY (GPE_PORT_RANGES_MAX / 2)

/* Return the backoff, in ns, before @recipient is assigned its next donor. */
static u64 gpe_xfer_backoff(const struct gpe_xfer_group *xfer,
			    const struct gpe_addr *recipient)
{
	const struct gpe_replica *replica = gpe_replica_find(xfer, recipient);

	if (!replica || replica->tries < 2)
		return 0;
	return min_t(u32, replica->tries - 1, GPE_XFER_BACKOFF_STEPS) *
	       GPE_XFER_BACKOFF_NS;
}

static struct gpe_addr gpe_xfer_req_addr(const struct gpe_node *node, u32 rank,
					 u32 port)
{
	const struct gpe_epoch_node *epoch_node = &node->ctx.ep.nodes[rank];

	return (struct gpe_addr){ epoch_node->inc, epoch_node->id, port };
}

bool gpe_donor_request(struct gpe_node *node, struct gpe_group *grp, u32 rank,
		       const struct gpe_request *req)
{
	struct gpe_addr addr = gpe_xfer_req_addr(node, rank, req->port);
	struct gpe_xfer_group *xfer = gpe_xfer_group_get(grp);
	const struct gpe_replica *replica;
	struct gpe_xfer_req *xreq, *next;

	if (!xfer)
		return false;
	/* Accept requests only from members: nothing else would ever remove them. */
	if (gpe_participant_find(grp->latest, &addr) >= grp->latest->n)
		return true;
	/* A replica that requests again stops being a donor, and releases its donor. */
	replica = gpe_replica_find(xfer, &addr);
	if (replica && (replica->synced || replica->receiving) &&
	    !gpe_donor_xfer_end(node, grp, rank, req->port,
				GPE_XFER_END_FAILED))
		return false;
	list_for_each_entry_safe(xreq, next, &xfer->reqs, list)
		if (xreq->port == req->port && xreq->rank == rank)
			gpe_xfer_req_free(&node->ctx, xreq);
	gpe_work_add(&node->ctx, grp->latest->n / GPE_WORK_ENTRIES);
	xreq = gpe_cell_get(&node->ctx, sizeof(*xreq));
	if (!xreq)
		return false;
	xreq->port = req->port;
	xreq->rank = rank;
	xreq->can_donate = req->reason;
	xreq->saved_pos = req->saved_pos;
	xreq->request_ns = node->ctx.now;
	xreq->retry_ns = xreq->request_ns + gpe_xfer_backoff(xfer, &addr);
	list_add_tail(&xreq->list, &xfer->reqs);
	if (list_empty(&xfer->pending_link))
		list_add_tail(&xfer->pending_link, &node->dir.xfer_reqs);
	return true;
}

/*
 * Return true if a replica other than @addr can donate the state, so that the
 * slow consumer @addr may discard its own. The coordinator must decide this, or
 * two stalled replicas could each rely on the other and both discard.
 */
static bool gpe_may_discard(const struct gpe_xfer_group *xfer,
			    const struct gpe_addr *addr)
{
	const struct gpe_replica *replica;

	if (xfer)
		list_for_each_entry(replica, &xfer->replicas, list)
			if (replica->synced && replica->can_donate &&
			    !gpe_addr_equal(&replica->addr, addr))
				return true;
	return false;
}

bool gpe_donor_xfer_end(struct gpe_node *node, struct gpe_group *grp, u32 rank,
			u32 port, u16 reason)
{
	struct gpe_log_entry entry = { .op = GPE_OP_XFER_END,
				       .n = 1,
				       .grp_id = grp->grp_id };
	struct gpe_addr addr = gpe_xfer_req_addr(node, rank, port);

	if (reason == GPE_XFER_END_DISCARD &&
	    !gpe_may_discard(grp->xfer, &addr))
		return true;
	entry.range[0].port = port;
	entry.range[0].rank = rank;
	entry.range[0].reason = reason;
	return gpe_log_write(node, &entry);
}

void gpe_donor_drop_requests(struct gpe_node *node)
{
	struct gpe_xfer_group *xfer, *next;
	struct gpe_xfer_req *xreq, *tmp;

	list_for_each_entry_safe(xfer, next, &node->dir.xfer_reqs,
				 pending_link) {
		list_for_each_entry_safe(xreq, tmp, &xfer->reqs, list)
			gpe_xfer_req_free(&node->ctx, xreq);
		list_del_init(&xfer->pending_link);
	}
	memset(&node->dir.rollcall, 0, sizeof(node->dir.rollcall));
}

/* ---- roll call: wait for the state requests of all nodes ---- */

void gpe_rollcall_reply_rx(struct gpe_node *node, u32 rank)
{
	gpe_set_del(&node->dir.rollcall.missing, rank);
	if (gpe_set_empty(node->dir.rollcall.missing))
		node->dir.rollcall.done_ns = node->dir.rollcall.sent_ns;
}

/*
 * Return true if all members bound by time @at, on any node, have sent their
 * state requests. Otherwise ask every node to confirm that (a roll call),
 * unless one is in progress. The empty @entry is scratch space, to save stack.
 */
static bool gpe_rollcall_complete(struct gpe_node *node, u64 at,
				  struct gpe_log_entry *entry)
{
	if (node->dir.rollcall.done_ns >= at)
		return true;
	if (!gpe_set_empty(node->dir.rollcall.missing))
		return false;
	memset(entry, 0, sizeof(*entry));
	entry->op = GPE_OP_ROLLCALL;
	if (!gpe_log_write(node, entry)) {
		gpe_dir_retry(node);
		return false;
	}
	node->dir.rollcall.missing = gpe_all(&node->ctx.ep);
	node->dir.rollcall.sent_ns = node->ctx.now;
	/* This node sends its own reply in the next step. */
	node->ctx.out->more = true;
	return false;
}

/* ---- donor selection ---- */

/* Recount each donor's recipients. Return true if any replica can donate. */
static bool gpe_donors_count_recipients(struct gpe_xfer_group *xfer)
{
	struct gpe_replica *replica, *donor;
	bool any = false;

	list_for_each_entry(replica, &xfer->replicas, list)
		replica->n_recipients = 0;
	list_for_each_entry(replica, &xfer->replicas, list) {
		donor = replica->receiving ?
				gpe_replica_find(xfer, &replica->donor) :
				NULL;
		if (donor)
			donor->n_recipients++;
		any |= replica->synced && replica->can_donate;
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
		n += gpe_donor_available(xfer, replica, avoid);
	return n;
}

/* Select a donor for @recipient, its previous donor only as a last resort; or NULL. */
static const struct gpe_replica *
gpe_donor_select(struct gpe_xfer_group *xfer, const struct gpe_addr *recipient)
{
	struct gpe_replica *replica = gpe_replica_find(xfer, recipient);
	const struct gpe_addr *avoid = replica ? &replica->donor : NULL;
	u32 n = gpe_donors_available(xfer, avoid);

	if (!n) {
		avoid = NULL;
		n = gpe_donors_available(xfer, NULL);
	}
	if (!n)
		return NULL;
	n = xfer->next_donor++ % n;
	list_for_each_entry(replica, &xfer->replicas, list)
		if (gpe_donor_available(xfer, replica, avoid) && !n--)
			break;
	replica->n_recipients++;
	return replica;
}

static bool gpe_any_synced(const struct gpe_xfer_group *xfer)
{
	const struct gpe_replica *replica;

	list_for_each_entry(replica, &xfer->replicas, list)
		if (replica->synced)
			return true;
	return false;
}

static bool gpe_any_receiving(const struct gpe_xfer_group *xfer)
{
	const struct gpe_replica *replica;

	list_for_each_entry(replica, &xfer->replicas, list)
		if (replica->receiving)
			return true;
	return false;
}

static int gpe_position_cmp(const struct gpe_position *a,
			    const struct gpe_position *b)
{
	int c = gpe_vid_cmp(&a->vid, &b->vid);

	if (c || a->position == b->position)
		return c;
	return a->position < b->position ? -1 : 1;
}

/* Return the request with the most recent saved state; lowest rank and port win ties. */
static struct gpe_xfer_req *
gpe_xfer_most_recent(const struct gpe_xfer_group *xfer)
{
	struct gpe_xfer_req *xreq, *best = NULL;

	list_for_each_entry(xreq, &xfer->reqs, list) {
		int c = best ? gpe_position_cmp(&xreq->saved_pos,
						&best->saved_pos) :
			       1;

		if (c > 0 || (!c && (xreq->rank < best->rank ||
				     (xreq->rank == best->rank &&
				      xreq->port < best->port))))
			best = xreq;
	}
	return best;
}

/* Add a (recipient, donor) pair for @xreq to @entry. @donor is NULL if there is none. */
static void gpe_recipient_put(const struct gpe_node *node,
			      struct gpe_log_entry *entry,
			      const struct gpe_xfer_req *xreq, u8 kind,
			      const struct gpe_addr *donor)
{
	struct gpe_port_range *pair = &entry->range[entry->n];

	pair[0].port = xreq->port;
	pair[0].rank = xreq->rank;
	pair[0].reason = GPE_XFER_REASON(kind, xreq->can_donate);
	pair[1] = pair[0];
	pair[1].reason = 0;
	if (donor) {
		pair[1].port = donor->port;
		pair[1].rank = gpe_rank_of(&node->ctx, donor->node, donor->inc);
	}
	entry->n += 2;
}

/*
 * Add as many waiting recipients to @entry as fit. Return the time at which to
 * try again if some must wait for a timeout, otherwise 0.
 */
static u64 gpe_donor_assign(struct gpe_node *node, struct gpe_xfer_group *xfer,
			    struct gpe_log_entry *entry)
{
	struct gpe_xfer_req *xreq =
		list_first_entry(&xfer->reqs, struct gpe_xfer_req, list);
	const struct gpe_replica *donor;
	bool any = gpe_donors_count_recipients(xfer), busy = false;
	u64 retry_ns = 0;

	if (!gpe_any_synced(xfer)) {
		if (gpe_any_receiving(xfer))
			return 0;
		if (node->ctx.now < xreq->request_ns + GPE_XFER_GATHER_NS)
			return xreq->request_ns + GPE_XFER_GATHER_NS;
		if (gpe_rollcall_complete(
			    node, xreq->request_ns + GPE_XFER_GATHER_NS, entry))
			gpe_recipient_put(node, entry,
					  gpe_xfer_most_recent(xfer),
					  GPE_XFER_INITIAL, NULL);
		return 0;
	}
	list_for_each_entry(xreq, &xfer->reqs, list) {
		struct gpe_addr addr =
			gpe_xfer_req_addr(node, xreq->rank, xreq->port);

		if (entry->n / 2 == GPE_RECIPIENTS_PER_ENTRY)
			break;
		if (xreq->retry_ns > node->ctx.now) {
			retry_ns = retry_ns ? min(retry_ns, xreq->retry_ns) :
					      xreq->retry_ns;
			continue;
		}
		donor = busy ? NULL : gpe_donor_select(xfer, &addr);
		busy = !donor;
		if (donor) {
			gpe_recipient_put(node, entry, xreq,
					  GPE_XFER_FROM_DONOR, &donor->addr);
		} else if (!any && !xreq->wait_notified) {
			gpe_recipient_put(node, entry, xreq, GPE_XFER_WAIT,
					  NULL);
		} else if (any && !xreq->queued) {
			xreq->queued = true;
			gpe_count(&node->ctx, GPE_CNT_STATE_QUEUED);
		}
	}
	return retry_ns;
}

/* Free the requests that the written @entry satisfies; GPE_XFER_WAIT keeps a request. */
static void gpe_xfer_reqs_done(struct gpe_node *node,
			       struct gpe_xfer_group *xfer,
			       const struct gpe_log_entry *entry)
{
	struct gpe_xfer_req *xreq, *next;
	u32 i;

	list_for_each_entry_safe(xreq, next, &xfer->reqs, list) {
		for (i = 0; i < entry->n; i += 2)
			if (entry->range[i].port == xreq->port &&
			    entry->range[i].rank == xreq->rank)
				break;
		if (i >= entry->n)
			continue;
		if (GPE_XFER_KIND(entry->range[i].reason) == GPE_XFER_WAIT)
			xreq->wait_notified = true;
		else
			gpe_xfer_req_free(&node->ctx, xreq);
	}
}

/* Write log entries for the state requests of one group. Return false to retry later. */
static bool gpe_xfer_reqs_write(struct gpe_node *node,
				struct gpe_xfer_group *xfer)
{
	u64 at;

	while (!list_empty(&xfer->reqs)) {
		struct gpe_log_entry entry = { .op = GPE_OP_XFER,
					       .grp_id = xfer->grp->grp_id,
					       .ident_len = GPE_TOKEN_LEN };

		if (gpe_work_exhausted(&node->ctx))
			return false;
		put_unaligned_be64(gpe_random64(&node->ctx), entry.ident);
		at = gpe_donor_assign(node, xfer, &entry);
		if (at)
			gpe_timer_reduce(&node->ctx, &node->dir.timer, at);
		if (!entry.n)
			return true;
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

	list_for_each_entry_safe(xfer, next, &node->dir.xfer_reqs, pending_link)
		if (!gpe_xfer_reqs_write(node, xfer)) {
			gpe_dir_retry(node);
			return;
		}
}
