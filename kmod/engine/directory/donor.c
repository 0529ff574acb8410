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
static u64 gpe_xfer_req_pause(const struct gpe_xfer_group *copies,
			      const struct gpe_addr *taker)
{
	const struct gpe_replica *h = gpe_replica_find(copies, taker);

	if (!h || h->tries < 2)
		return 0;
	return min_t(u32, h->tries - 1, GPE_XFER_BACKOFF_STEPS) *
	       GPE_XFER_BACKOFF_NS;
}

static struct gpe_addr gpe_xfer_req_addr(const struct gpe_node *node, u32 rank,
					 u32 port)
{
	const struct gpe_epoch_node *seat = &node->ctx.ep.nodes[rank];

	return (struct gpe_addr){ seat->inc, seat->id, port };
}

bool gpe_donor_request(struct gpe_node *node, struct gpe_group *grp, u32 rank,
		       const struct gpe_request *req)
{
	struct gpe_addr addr = gpe_xfer_req_addr(node, rank, req->port);
	struct gpe_xfer_group *copies = gpe_xfer_group_get(grp);
	const struct gpe_replica *h;
	struct gpe_xfer_req *w, *next;

	if (!copies)
		return false;
	/* Accept requests only from members: nothing else would ever remove them. */
	if (gpe_user_find(grp->latest, &addr) >= grp->latest->n)
		return true;
	/* A replica that requests again stops being a donor, and releases its donor. */
	h = gpe_replica_find(copies, &addr);
	if (h && (h->synced || h->receiving) &&
	    !gpe_donor_xfer_end(node, grp, rank, req->port,
				GPE_XFER_END_FAILED))
		return false;
	list_for_each_entry_safe(w, next, &copies->reqs, list)
		if (w->port == req->port && w->rank == rank)
			gpe_xfer_req_free(&node->ctx, w);
	gpe_work_add(&node->ctx, grp->latest->n / GPE_WORK_ENTRIES);
	w = gpe_cell_get(&node->ctx, sizeof(*w));
	if (!w)
		return false;
	w->port = req->port;
	w->rank = rank;
	w->can_donate = req->reason;
	w->saved_pos = req->saved_pos;
	w->request_ns = node->ctx.now;
	w->retry_ns = w->request_ns + gpe_xfer_req_pause(copies, &addr);
	list_add_tail(&w->list, &copies->reqs);
	if (list_empty(&copies->pending_link))
		list_add_tail(&copies->pending_link, &node->dir.xfer_reqs);
	return true;
}

/*
 * Return true if a replica other than @addr can donate. The coordinator must
 * decide this, or two stalled replicas could each rely on the other and both
 * discard.
 */
static bool gpe_may_discard(const struct gpe_xfer_group *copies,
			    const struct gpe_addr *addr)
{
	const struct gpe_replica *h;

	if (copies)
		list_for_each_entry(h, &copies->replicas, list)
			if (h->synced && h->can_donate &&
			    !gpe_addr_equal(&h->addr, addr))
				return true;
	return false;
}

bool gpe_donor_xfer_end(struct gpe_node *node, struct gpe_group *grp, u32 rank,
			u32 port, u16 why)
{
	struct gpe_log_entry log = { .op = GPE_OP_XFER_END,
				     .n = 1,
				     .gid = grp->gid };
	struct gpe_addr addr = gpe_xfer_req_addr(node, rank, port);

	if (why == GPE_XFER_END_DISCARD && !gpe_may_discard(grp->xfer, &addr))
		return true;
	log.range[0].port = port;
	log.range[0].rank = rank;
	log.range[0].reason = why;
	return gpe_log_write(node, &log);
}

void gpe_donor_drop_requests(struct gpe_node *node)
{
	struct gpe_xfer_group *copies, *next;
	struct gpe_xfer_req *w, *then;

	list_for_each_entry_safe(copies, next, &node->dir.xfer_reqs,
				 pending_link) {
		list_for_each_entry_safe(w, then, &copies->reqs, list)
			gpe_xfer_req_free(&node->ctx, w);
		list_del_init(&copies->pending_link);
	}
	memset(&node->dir.rollcall, 0, sizeof(node->dir.rollcall));
}

/* ---- roll call ---- */

void gpe_rollcall_reply_rx(struct gpe_node *node, u32 rank)
{
	gpe_set_del(&node->dir.rollcall.missing, rank);
	if (gpe_set_empty(node->dir.rollcall.missing))
		node->dir.rollcall.done_ns = node->dir.rollcall.sent_ns;
}

/*
 * Return true if all members bound by time @at, on any node, have sent their
 * state requests. Otherwise start a roll call, unless one is in progress. The
 * caller's empty @entry serves as scratch space, to save stack.
 */
static bool gpe_all_asked(struct gpe_node *node, u64 at,
			  struct gpe_log_entry *log)
{
	if (node->dir.rollcall.done_ns >= at)
		return true;
	if (!gpe_set_empty(node->dir.rollcall.missing))
		return false;
	memset(log, 0, sizeof(*log));
	log->op = GPE_OP_ROLLCALL;
	if (!gpe_log_write(node, log)) {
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
static bool gpe_donors_count(struct gpe_xfer_group *copies)
{
	struct gpe_replica *h, *donor;
	bool any = false;

	list_for_each_entry(h, &copies->replicas, list)
		h->n_recipients = 0;
	list_for_each_entry(h, &copies->replicas, list) {
		donor = h->receiving ? gpe_replica_find(copies, &h->donor) :
				       NULL;
		if (donor)
			donor->n_recipients++;
		any |= h->synced && h->can_donate;
	}
	return any;
}

/* Return true if @replica can serve another recipient, and is not @avoid. */
static bool gpe_donor_free(const struct gpe_xfer_group *copies,
			   const struct gpe_replica *h,
			   const struct gpe_addr * not )
{
	return h->synced && h->can_donate &&
	       h->n_recipients <
		       gpe_props_max_recipients(&copies->grp->props) &&
	       !(not &&gpe_addr_equal(&h->addr, not ));
}

static u32 gpe_donors(const struct gpe_xfer_group *copies,
		      const struct gpe_addr * not )
{
	const struct gpe_replica *h;
	u32 n = 0;

	list_for_each_entry(h, &copies->replicas, list)
		n += gpe_donor_free(copies, h, not);
	return n;
}

/* Select a donor for @recipient, its previous donor only as a last resort; or NULL. */
static const struct gpe_replica *gpe_donor(struct gpe_xfer_group *copies,
					   const struct gpe_addr *taker)
{
	struct gpe_replica *h = gpe_replica_find(copies, taker);
	const struct gpe_addr *not = h ? &h->donor : NULL;
	u32 n = gpe_donors(copies, not);

	if (!n) {
		not = NULL;
		n = gpe_donors(copies, NULL);
	}
	if (!n)
		return NULL;
	n = copies->next_donor++ % n;
	list_for_each_entry(h, &copies->replicas, list)
		if (gpe_donor_free(copies, h, not) && !n--)
			break;
	h->n_recipients++;
	return h;
}

static bool gpe_anyone_has(const struct gpe_xfer_group *copies)
{
	const struct gpe_replica *h;

	list_for_each_entry(h, &copies->replicas, list)
		if (h->synced)
			return true;
	return false;
}

static bool gpe_anyone_takes(const struct gpe_xfer_group *copies)
{
	const struct gpe_replica *h;

	list_for_each_entry(h, &copies->replicas, list)
		if (h->receiving)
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
gpe_xfer_most_recent(const struct gpe_xfer_group *copies)
{
	struct gpe_xfer_req *w, *best = NULL;

	list_for_each_entry(w, &copies->reqs, list) {
		int c = best ? gpe_position_cmp(&w->saved_pos,
						&best->saved_pos) :
			       1;

		if (c > 0 || (!c && (w->rank < best->rank ||
				     (w->rank == best->rank &&
				      w->port < best->port))))
			best = w;
	}
	return best;
}

/* Add a (recipient, donor) pair for @xreq to @entry. @donor is NULL if there is none. */
static void gpe_recipient_put(const struct gpe_node *node,
			      struct gpe_log_entry *log,
			      const struct gpe_xfer_req *w, u8 how,
			      const struct gpe_addr *donor)
{
	struct gpe_port_range *run = &log->range[log->n];

	run[0].port = w->port;
	run[0].rank = w->rank;
	run[0].reason = GPE_XFER_REASON(how, w->can_donate);
	run[1] = run[0];
	run[1].reason = 0;
	if (donor) {
		run[1].port = donor->port;
		run[1].rank = gpe_rank_of(&node->ctx, donor->node, donor->inc);
	}
	log->n += 2;
}

/*
 * Add as many waiting recipients to @entry as fit. Return the time at which to
 * try again if some must wait for a timeout, otherwise 0.
 */
static u64 gpe_xfer_reqs_log(struct gpe_node *node,
			     struct gpe_xfer_group *copies,
			     struct gpe_log_entry *log)
{
	struct gpe_xfer_req *w =
		list_first_entry(&copies->reqs, struct gpe_xfer_req, list);
	const struct gpe_replica *donor;
	bool any = gpe_donors_count(copies), busy = false;
	u64 later = 0;

	if (!gpe_anyone_has(copies)) {
		if (gpe_anyone_takes(copies))
			return 0;
		if (node->ctx.now < w->request_ns + GPE_XFER_GATHER_NS)
			return w->request_ns + GPE_XFER_GATHER_NS;
		if (gpe_all_asked(node, w->request_ns + GPE_XFER_GATHER_NS,
				  log))
			gpe_recipient_put(node, log,
					  gpe_xfer_most_recent(copies),
					  GPE_XFER_INITIAL, NULL);
		return 0;
	}
	list_for_each_entry(w, &copies->reqs, list) {
		struct gpe_addr addr =
			gpe_xfer_req_addr(node, w->rank, w->port);

		if (log->n / 2 == GPE_RECIPIENTS_PER_ENTRY)
			break;
		if (w->retry_ns > node->ctx.now) {
			later = later ? min(later, w->retry_ns) : w->retry_ns;
			continue;
		}
		donor = busy ? NULL : gpe_donor(copies, &addr);
		busy = !donor;
		if (donor) {
			gpe_recipient_put(node, log, w, GPE_XFER_FROM_DONOR,
					  &donor->addr);
		} else if (!any && !w->wait_notified) {
			gpe_recipient_put(node, log, w, GPE_XFER_WAIT, NULL);
		} else if (any && !w->queued) {
			w->queued = true;
			gpe_count(&node->ctx, GPE_CNT_STATE_QUEUED);
		}
	}
	return later;
}

/* Free the requests that the written @entry satisfies; GPE_XFER_WAIT keeps a request. */
static void gpe_xfer_reqs_done(struct gpe_node *node,
			       struct gpe_xfer_group *copies,
			       const struct gpe_log_entry *log)
{
	struct gpe_xfer_req *w, *next;
	u32 i;

	list_for_each_entry_safe(w, next, &copies->reqs, list) {
		for (i = 0; i < log->n; i += 2)
			if (log->range[i].port == w->port &&
			    log->range[i].rank == w->rank)
				break;
		if (i >= log->n)
			continue;
		if (GPE_XFER_KIND(log->range[i].reason) == GPE_XFER_WAIT)
			w->wait_notified = true;
		else
			gpe_xfer_req_free(&node->ctx, w);
	}
}

/* Write log entries for the state requests of one group. Return false to retry later. */
static bool gpe_xfer_reqs_write(struct gpe_node *node,
				struct gpe_xfer_group *copies)
{
	u64 at;

	while (!list_empty(&copies->reqs)) {
		struct gpe_log_entry log = { .op = GPE_OP_XFER,
					     .gid = copies->grp->gid,
					     .ident_len = GPE_TOKEN_LEN };

		if (gpe_work_exhausted(&node->ctx))
			return false;
		put_unaligned_be64(gpe_random64(&node->ctx), log.ident);
		at = gpe_xfer_reqs_log(node, copies, &log);
		if (at)
			gpe_timer_reduce(&node->ctx, &node->dir.timer, at);
		if (!log.n)
			return true;
		if (!gpe_log_write(node, &log))
			return false;
		gpe_xfer_reqs_done(node, copies, &log);
	}
	list_del_init(&copies->pending_link);
	return true;
}

void gpe_donor_pump(struct gpe_node *node)
{
	struct gpe_xfer_group *copies, *next;

	list_for_each_entry_safe(copies, next, &node->dir.xfer_reqs,
				 pending_link)
		if (!gpe_xfer_reqs_write(node, copies)) {
			gpe_dir_retry(node);
			return;
		}
}
