// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * State transfer: a joining member obtains the application state that results
 * from the messages sent before it joined.
 *
 * A transfer takes place at a view boundary. A log entry names the recipient
 * and the donor, and creates a view with unchanged membership. The donor's
 * state includes all messages of earlier views, and the recipient receives all
 * later messages. This holds for every ordering level, since no message crosses
 * a view change.
 *
 *  1. The recipient sends a state request to the coordinator.
 *  2. The coordinator logs GPE_OP_XFER. Donor and recipient receive the view, and
 *     then a struct gpe_xfer_rec.
 *  3. The glue moves the data; the engine does not see it. After a failure the
 *     recipient discards the partial state and returns to step 1.
 *  4. The recipient reports completion, and the coordinator logs GPE_OP_XFER_END.
 *     The recipient can now be a donor.
 */
#include "group/xfer.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "group/table.h"

struct gpe_xfer_group *gpe_xfer_group_get(struct gpe_group *grp)
{
	struct gpe_xfer_group *xfer = grp->xfer;

	if (xfer)
		return xfer;
	xfer = gpe_alloc(sizeof(*xfer));
	if (!xfer)
		return NULL;
	xfer->grp = grp;
	INIT_LIST_HEAD(&xfer->replicas);
	xfer->by_addr = RB_ROOT;
	INIT_LIST_HEAD(&xfer->reqs);
	INIT_LIST_HEAD(&xfer->pending_link);
	grp->xfer = xfer;
	return xfer;
}

void gpe_xfer_group_free(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_xfer_group *xfer = grp->xfer;
	struct gpe_replica *replica, *next;
	struct gpe_xfer_req *xreq, *tmp;

	if (!xfer)
		return;
	list_for_each_entry_safe(replica, next, &xfer->replicas, list)
		gpe_free(replica);
	list_for_each_entry_safe(xreq, tmp, &xfer->reqs, list)
		gpe_cell_put(ctx, xreq);
	list_del(&xfer->pending_link);
	gpe_free(xfer);
	grp->xfer = NULL;
}

void gpe_xfer_req_free(struct gpe_ctx *ctx, struct gpe_xfer_req *xreq)
{
	list_del(&xreq->list);
	gpe_cell_put(ctx, xreq);
}

static int gpe_replica_cmp(const void *addr, const struct rb_node *at)
{
	const struct gpe_addr *a = addr;
	const struct gpe_addr *b = &rb_entry(at, struct gpe_replica, rb)->addr;

	if (a->port != b->port)
		return a->port < b->port ? -1 : 1;
	return memcmp(a, b, sizeof(*a));
}

static bool gpe_replica_less(struct rb_node *a, const struct rb_node *b)
{
	return gpe_replica_cmp(&rb_entry(a, struct gpe_replica, rb)->addr, b) <
	       0;
}

struct gpe_replica *gpe_replica_find(const struct gpe_xfer_group *xfer,
				     const struct gpe_addr *addr)
{
	return rb_entry_safe(rb_find(addr, &xfer->by_addr, gpe_replica_cmp),
			     struct gpe_replica, rb);
}

struct gpe_replica *gpe_replica_get(struct gpe_xfer_group *xfer,
				    const struct gpe_addr *addr)
{
	struct gpe_replica *replica = gpe_replica_find(xfer, addr);

	if (replica)
		return replica;
	replica = gpe_alloc(sizeof(*replica));
	if (!replica)
		return NULL;
	replica->addr = *addr;
	list_add_tail(&replica->list, &xfer->replicas);
	rb_add(&replica->rb, &xfer->by_addr, gpe_replica_less);
	return replica;
}

int gpe_xfer_apply_entry(struct gpe_ctx *ctx, struct gpe_group *grp,
			 const struct gpe_log_entry *entry)
{
	struct gpe_xfer_group *xfer = gpe_xfer_group_get(grp);
	u32 i, step = entry->op == GPE_OP_XFER ? 2 : 1;

	if (!xfer)
		return -ENOMEM;
	for (i = 0; i < entry->n; i += step) {
		const struct gpe_port_range *range = &entry->range[i];
		struct gpe_replica *replica;
		struct gpe_addr addr;

		/*
		 * GPE_OP_XFER_END is not validated against the view, so it must
		 * add no replica.
		 */
		if (!gpe_port_range_addr(&ctx->ep, range, &addr) ||
		    (entry->op == GPE_OP_XFER_END &&
		     !gpe_replica_find(xfer, &addr)))
			continue;
		replica = gpe_replica_get(xfer, &addr);
		if (!replica)
			return -ENOMEM;
		if (entry->op == GPE_OP_XFER_END) {
			replica->synced = !range->reason;
			replica->receiving = false;
			if (replica->synced)
				replica->tries = 0;
			replica->discarded |= range->reason ==
					      GPE_XFER_END_DISCARD;
			continue;
		}
		replica->can_donate = GPE_XFER_CAN_DONATE(range->reason);
		replica->synced = GPE_XFER_KIND(range->reason) ==
				  GPE_XFER_INITIAL;
		replica->receiving = GPE_XFER_KIND(range->reason) ==
				     GPE_XFER_FROM_DONOR;
		/* Count once: an entry is applied again after an allocation failure. */
		if (replica->token != get_unaligned_be64(entry->ident))
			replica->tries += replica->receiving;
		replica->discarded = false;
		replica->assigned_ns = ctx->now;
		replica->token = get_unaligned_be64(entry->ident);
		gpe_port_range_addr(&ctx->ep, range + 1, &replica->donor);
	}
	return 0;
}

void gpe_xfer_view_change(struct gpe_group *grp, const struct gpe_view *view)
{
	struct gpe_replica *replica;
	u32 i;

	/*
	 * Multicasts wait (state_pending) until a view with unchanged
	 * membership marks the choice of the group's initial state. Stop
	 * waiting if the oldest member leaves, since there may then never be a
	 * state.
	 */
	if (view->n_left ? gpe_addr_equal(&view->m[view->n].addr,
					  &grp->latest->m[0].addr) :
			   !view->n_joined && !gpe_view_clients_only(view))
		grp->props.state_pending = false;
	for (i = view->n; grp->xfer && i < view->n + view->n_left; i++) {
		replica = gpe_replica_find(grp->xfer, &view->m[i].addr);
		if (!replica)
			continue;
		list_del(&replica->list);
		rb_erase(&replica->rb, &grp->xfer->by_addr);
		gpe_free(replica);
	}
}

void gpe_xfer_recs_free(struct list_head *recs)
{
	struct gpe_xfer_rec *rec, *next;

	list_for_each_entry_safe(rec, next, recs, rec.link)
		gpe_free(rec);
	INIT_LIST_HEAD(recs);
}

int gpe_xfer_recs_alloc(struct gpe_ctx *ctx, const struct gpe_log_entry *entry,
			const struct gpe_vid *vid, struct list_head *recs)
{
	u32 i;

	INIT_LIST_HEAD(recs);
	for (i = 0; entry->op == GPE_OP_XFER && i < entry->n; i += 2) {
		const struct gpe_port_range *recipient = &entry->range[i],
					    *donor = recipient + 1;
		struct gpe_xfer_rec *rec;

		if (recipient->rank != ctx->ep.self &&
		    donor->rank != ctx->ep.self)
			continue;
		rec = gpe_alloc(sizeof(*rec));
		if (!rec) {
			gpe_xfer_recs_free(recs);
			return -ENOMEM;
		}
		rec->rec.type = GPE_REC_XFER;
		rec->vid = *vid;
		rec->kind = GPE_XFER_KIND(recipient->reason);
		rec->token = get_unaligned_be64(entry->ident);
		/*
		 * Cannot fail: gpe_view_for_xfer() set the ranks of an invalid
		 * pair to GPE_NO_RANK, so the test above has skipped it.
		 */
		gpe_port_range_addr(&ctx->ep, recipient, &rec->recipient);
		gpe_port_range_addr(&ctx->ep, donor, &rec->donor);
		list_add_tail(&rec->rec.link, recs);
	}
	return 0;
}
