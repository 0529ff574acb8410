// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * State transfer: a joining member obtains the application state that results
 * from the messages sent before it joined.
 *
 * A transfer takes place at a view boundary; see kmod/docs/protocol.rst.
 *
 *  1. The recipient sends a state request to the coordinator.
 *  2. The coordinator logs GPE_OP_XFER. Donor and recipient receive the view, and
 *     then a struct gpe_xfer_rec.
 *  3. A channel (group/channel.c) moves the data. After a failure the
 *     recipient discards the partial state and returns to step 1.
 *  4. The recipient reports completion, and the coordinator logs GPE_OP_XFER_END.
 *     The recipient can now be a donor.
 */
#include "group/xfer.h"
#include "base/epoch.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "group/grant.h"
#include "group/local.h"
#include "group/table.h"
#include "group/timeline.h"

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
	INIT_LIST_HEAD(&xfer->reqs);
	INIT_LIST_HEAD(&xfer->pending_link);
	grp->xfer = xfer;
	return xfer;
}

void gpe_xfer_group_free(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_xfer_group *xfer = grp->xfer;
	struct gpe_replica *replica, *next;

	if (!xfer)
		return;
	list_for_each_entry_safe(replica, next, &xfer->replicas, list)
		gpe_free(replica);
	gpe_xfer_reqs_free(ctx, xfer);
	list_del(&xfer->pending_link);
	gpe_free(xfer);
	grp->xfer = NULL;
}

void gpe_xfer_req_free(struct gpe_ctx *ctx, struct gpe_xfer_req *xreq)
{
	list_del(&xreq->list);
	gpe_cell_put(ctx, xreq);
}

void gpe_xfer_reqs_free(struct gpe_ctx *ctx, struct gpe_xfer_group *xfer)
{
	struct gpe_xfer_req *xreq, *next;

	list_for_each_entry_safe(xreq, next, &xfer->reqs, list)
		gpe_xfer_req_free(ctx, xreq);
}

static int gpe_replica_cmp(const void *addr, const struct rb_node *at)
{
	const struct gpe_addr *a = addr;
	const struct gpe_addr *b = &rb_entry(at, struct gpe_replica, rb)->addr;

	return cmp_int(a->port, b->port) ?: memcmp(a, b, sizeof(*a));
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

void gpe_replicas_remove(struct gpe_group *grp, const struct gpe_member *m,
			 u32 n)
{
	struct gpe_replica *replica;

	for (; grp->xfer && n; n--, m++) {
		replica = gpe_replica_find(grp->xfer, &m->addr);
		if (!replica)
			continue;
		list_del(&replica->list);
		rb_erase(&replica->rb, &grp->xfer->by_addr);
		gpe_free(replica);
	}
}

int gpe_xfer_prepare_entry(struct gpe_ctx *ctx, struct gpe_group *grp,
			   const struct gpe_log_entry *entry)
{
	struct gpe_replica *replica;
	struct gpe_addr addr;
	u32 i, k;

	for (i = 0; i < entry->n; i++) {
		const struct gpe_port_range *range = &entry->range[i];
		bool donor = entry->op == GPE_OP_JOIN &&
			     range->reason & GPE_JOIN_DONOR;

		if ((!donor && (entry->op != GPE_OP_XFER || i % 2)) ||
		    range->rank >= ctx->ep.n)
			continue;
		addr = gpe_addr_at(ctx, range->rank, range->port);
		if (!gpe_xfer_group_get(grp))
			return -ENOMEM;
		for (k = 0; k <= range->extra; k++, addr.port++) {
			replica = gpe_replica_get(grp->xfer, &addr);
			if (!replica)
				return -ENOMEM;
			replica->can_donate |= donor;
		}
	}
	return 0;
}

/*
 * Start the timeline of the bootstrap @entry. Replicas that do not donate may
 * still be synced with the previous timeline, and must request the state again.
 */
static void gpe_bootstrap_apply(struct gpe_ctx *ctx, struct gpe_group *grp,
				const struct gpe_log_entry *entry)
{
	struct gpe_xfer_group *xfer = grp->xfer;
	struct gpe_replica *replica;
	struct gpe_xfer_req *xreq;
	struct gpe_local *loc;

	xfer->timeline = gpe_branch_decode(xfer->ancestors, entry->ident);
	xfer->standalone = GPE_XFER_FLAGS(entry->range[0].reason) &
			   GPE_BOOTSTRAP_STANDALONE;
	xfer->seen_all = xfer->standalone &&
			 GPE_XFER_KIND(entry->range[0].reason) ==
				 GPE_XFER_INITIAL;
	list_for_each_entry(replica, &xfer->replicas, list) {
		replica->synced = false;
		replica->receiving = false;
		replica->blocked = 0;
	}
	list_for_each_entry(xreq, &xfer->reqs, list)
		xreq->notified = 0;
	list_for_each_entry(loc, &grp->locals, group_link)
		if (loc->xfer_state >= GPE_LX_RECEIVING)
			gpe_local_request_state(ctx, loc);
}

void gpe_xfer_apply_entry(struct gpe_ctx *ctx, struct gpe_group *grp,
			  const struct gpe_log_entry *entry)
{
	u32 i, step = entry->op == GPE_OP_XFER ? 2 : 1;

	for (i = 0; i < entry->n; i += step) {
		const struct gpe_port_range *range = &entry->range[i];
		u8 kind = GPE_XFER_KIND(range->reason);
		struct gpe_replica *replica;
		struct gpe_addr addr;

		if (range->rank >= ctx->ep.n)
			continue;
		addr = gpe_addr_at(ctx, range->rank, range->port);
		replica = gpe_replica_find(grp->xfer, &addr);
		if (!replica)
			continue;
		if (entry->op == GPE_OP_XFER_END) {
			/* A bootstrap may have cancelled the transfer. */
			replica->synced = !range->reason && replica->receiving;
			replica->receiving = false;
			if (replica->synced)
				replica->tries = 0;
			replica->discarded |= range->reason ==
					      GPE_XFER_END_DISCARD;
			continue;
		}
		if (gpe_is_bootstrap(kind))
			gpe_bootstrap_apply(ctx, grp, entry);
		replica->synced = gpe_is_bootstrap(kind);
		replica->receiving = kind == GPE_XFER_FROM_DONOR;
		replica->blocked = replica->synced || replica->receiving ? 0 :
									   kind;
		replica->tries = replica->blocked ?
					 0 :
					 replica->tries + replica->receiving;
		replica->reader = GPE_XFER_FLAGS(range->reason) &
				  GPE_TRANSFER_READER;
		replica->discarded = false;
		replica->assigned_ns = ctx->now;
		/* A pair is valid or cancelled as a whole. */
		replica->donor = gpe_addr_at(ctx, range[1].rank, range[1].port);
	}
}

void gpe_xfer_update(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	const struct gpe_replica *replica;
	bool was_pending = grp->state_pending, held = false;

	grp->xfer->seen_all &= ctx->ep.n == 1;
	grp->xfer->n_donors = 0;
	list_for_each_entry(replica, &grp->xfer->replicas, list) {
		grp->xfer->n_donors += replica->can_donate;
		held |= replica->can_donate &&
			(replica->synced || replica->receiving);
	}
	grp->state_pending = grp->xfer->n_donors && !held;
	if (was_pending && !grp->state_pending)
		gpe_credit_wake(ctx, grp);
}

/* Return true if @loc still has the version from which its group has resumed. */
static bool gpe_local_can_resume(const struct gpe_local *loc)
{
	u64 id = loc->version->history[0].id;

	return id && loc->grp->xfer->ancestors[0].id ==
			     (loc->version->partial ? 0 : id);
}

void gpe_bootstrap_delivered(struct gpe_ctx *ctx, struct gpe_group *grp,
			     struct gpe_xfer_rec *rec)
{
	struct gpe_local *loc;
	bool accepted = false;

	list_for_each_entry(loc, &grp->locals, group_link) {
		bool chosen = loc->xfer_state == GPE_LX_SYNCED &&
			      !gpe_vid_cmp(&loc->xfer_vid, &rec->vid);

		if (!chosen && !loc->following)
			continue;
		gpe_version_freeze(loc);
		if (chosen && (rec->kind == GPE_XFER_INITIAL ||
			       gpe_local_can_resume(loc))) {
			gpe_version_follow(loc, false);
			accepted = true;
		} else if (chosen || loc->xfer_state == GPE_LX_REQ_DUE) {
			gpe_local_request_state(ctx, loc);
			ctx->out->more = true;
		}
	}
	if (!accepted) {
		rec->recipient.port = 0;
		rec->donor.port = 0;
	}
}

static bool gpe_has_local_replica(const struct gpe_ctx *ctx,
				  const struct gpe_group *grp)
{
	const struct gpe_replica *replica;

	list_for_each_entry(replica, &grp->xfer->replicas, list)
		if (replica->addr.node == ctx->cfg.id)
			return true;
	return false;
}

int gpe_xfer_recs_alloc(struct gpe_ctx *ctx, const struct gpe_group *grp,
			const struct gpe_log_entry *entry,
			const struct gpe_vid *vid, struct list_head *recs)
{
	u32 i;

	for (i = 0; entry->op == GPE_OP_XFER && i < entry->n; i += 2) {
		const struct gpe_port_range *recipient = &entry->range[i],
					    *donor = recipient + 1;
		u8 kind = GPE_XFER_KIND(recipient->reason);
		struct gpe_xfer_rec *rec;

		if (recipient->rank != ctx->ep.self &&
		    donor->rank != ctx->ep.self &&
		    !(gpe_is_bootstrap(kind) &&
		      gpe_has_local_replica(ctx, grp)))
			continue;
		rec = gpe_alloc(sizeof(*rec));
		if (!rec)
			return -ENOMEM;
		rec->rec.type = GPE_REC_XFER;
		rec->vid = *vid;
		rec->kind = kind;
		rec->forced = GPE_XFER_FLAGS(recipient->reason) &
			      GPE_BOOTSTRAP_FORCED;
		rec->reader = GPE_XFER_FLAGS(recipient->reason) &
			      GPE_TRANSFER_READER;
		if (kind == GPE_XFER_FROM_DONOR)
			memcpy(rec->hint, entry->ident, GPE_HINT_LEN);
		/* The test above has skipped pairs that are GPE_NO_RANK. */
		rec->recipient =
			gpe_addr_at(ctx, recipient->rank, recipient->port);
		rec->donor = gpe_addr_at(ctx, donor->rank, donor->port);
		list_add_tail(&rec->rec.link, recs);
	}
	return 0;
}
