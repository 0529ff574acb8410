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
 *
 * If no donor is synced or receiving, the coordinator logs a bootstrap instead of
 * a transfer: the chosen donor resumes its own state, or founds a new one. That
 * begins a timeline, a new history of the state. A version is a position on a
 * timeline, and a replica follows the timeline while it reads all multicasts
 * (group/timeline.c).
 *
 * Validation cancels a range by giving it an invalid rank.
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

	if (a->port != b->port)
		return cmp_int(a->port, b->port);
	return memcmp(a, b, sizeof(*a));
}

static bool gpe_replica_less(struct rb_node *a, const struct rb_node *b)
{
	const struct gpe_replica *replica = rb_entry(a, struct gpe_replica, rb);

	return gpe_replica_cmp(&replica->addr, b) < 0;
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
	u32 i;

	if (!grp->xfer)
		return;

	for (i = 0; i < n; i++) {
		replica = gpe_replica_find(grp->xfer, &m[i].addr);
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
		bool joining_donor = entry->op == GPE_OP_JOIN &&
				     (range->reason & GPE_JOIN_DONOR);
		/* GPE_OP_XFER lists pairs of a recipient and its donor. */
		bool recipient = entry->op == GPE_OP_XFER && i % 2 == 0;

		if (!joining_donor && !recipient)
			continue;
		/* The validation of the entry has cancelled this range. */
		if (range->rank >= ctx->ep.n)
			continue;

		if (!gpe_xfer_group_get(grp))
			return -ENOMEM;

		addr = gpe_addr_at(ctx, range->rank, range->port);
		for (k = 0; k <= range->extra; k++, addr.port++) {
			replica = gpe_replica_get(grp->xfer, &addr);
			if (!replica)
				return -ENOMEM;
			if (joining_donor)
				replica->can_donate = true;
		}
	}
	return 0;
}

/* Start the timeline of the bootstrap @entry. */
static void gpe_bootstrap_apply(struct gpe_ctx *ctx, struct gpe_group *grp,
				const struct gpe_log_entry *entry)
{
	struct gpe_xfer_group *xfer = grp->xfer;
	u16 reason = entry->range[0].reason;
	bool founded = GPE_XFER_KIND(reason) == GPE_XFER_INITIAL;
	struct gpe_replica *replica;
	struct gpe_xfer_req *xreq;
	struct gpe_local *loc;

	GPE_ASSERT(entry->n == 2);
	GPE_ASSERT(entry->ident_len == GPE_LEN(branch));

	xfer->timeline = gpe_branch_decode(xfer->ancestors, entry->ident);

	/*
	 * A standalone state has never been in a cluster. The node that founds
	 * one sees all its messages, until another node joins.
	 */
	xfer->standalone = GPE_XFER_FLAGS(reason) & GPE_BOOTSTRAP_STANDALONE;
	xfer->seen_all = xfer->standalone && founded;

	/*
	 * Replicas that do not donate may still be synced with the previous
	 * timeline. They must request the state again, or they would stay on it.
	 */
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

/* Apply GPE_OP_XFER to @replica. @pair has its range, and then its donor's. */
static void gpe_replica_xfer_begin(struct gpe_ctx *ctx,
				   struct gpe_replica *replica,
				   const struct gpe_port_range *pair)
{
	u8 kind = GPE_XFER_KIND(pair[0].reason);

	replica->synced = gpe_is_bootstrap(kind);
	replica->receiving = kind == GPE_XFER_FROM_DONOR;

	/* The other kinds say why the replica gets no donor. */
	if (replica->synced || replica->receiving)
		replica->blocked = 0;
	else
		replica->blocked = kind;

	if (replica->blocked)
		replica->tries = 0;
	else if (replica->receiving)
		replica->tries++;

	replica->assigned_ns = ctx->now;

	/* A pair is valid or cancelled as a whole. */
	GPE_ASSERT(pair[1].rank < ctx->ep.n);
	replica->donor = gpe_addr_at(ctx, pair[1].rank, pair[1].port);
}

/* Apply GPE_OP_XFER_END, with its @reason, to @replica. */
static void gpe_replica_xfer_end(struct gpe_replica *replica, u16 reason)
{
	/* A bootstrap may have cancelled the transfer meanwhile. */
	replica->synced = reason == GPE_XFER_END_OK && replica->receiving;
	replica->receiving = false;

	if (replica->synced)
		replica->tries = 0;
}

void gpe_xfer_apply_entry(struct gpe_ctx *ctx, struct gpe_group *grp,
			  const struct gpe_log_entry *entry)
{
	u32 i, step = entry->op == GPE_OP_XFER ? 2 : 1;

	GPE_ASSERT(entry->op == GPE_OP_XFER || entry->op == GPE_OP_XFER_END);
	GPE_ASSERT(entry->n % step == 0);

	for (i = 0; i < entry->n; i += step) {
		const struct gpe_port_range *range = &entry->range[i];
		struct gpe_replica *replica;
		struct gpe_addr addr;

		if (range->rank >= ctx->ep.n)
			continue;
		addr = gpe_addr_at(ctx, range->rank, range->port);
		replica = gpe_replica_find(grp->xfer, &addr);
		if (!replica)
			continue;

		if (entry->op == GPE_OP_XFER_END) {
			gpe_replica_xfer_end(replica, range->reason);
			continue;
		}

		if (gpe_is_bootstrap(GPE_XFER_KIND(range->reason)))
			gpe_bootstrap_apply(ctx, grp, entry);
		gpe_replica_xfer_begin(ctx, replica, range);
	}
}

/*
 * The standalone node has admitted another, so the state is now that of a cluster.
 * Otherwise a state that another standalone node founds later would outrank it.
 */
static void gpe_xfer_end_standalone(struct gpe_group *grp)
{
	struct gpe_local *loc;

	grp->xfer->standalone = false;
	list_for_each_entry(loc, &grp->locals, group_link)
		if (loc->following)
			loc->version->standalone = false;
}

void gpe_xfer_update(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_xfer_group *xfer = grp->xfer;
	bool was_pending = grp->state_pending;
	const struct gpe_replica *replica;
	bool donor_has_state = false;

	if (ctx->ep.n != 1)
		xfer->seen_all = false;
	if (ctx->ep.n != 1 && xfer->standalone)
		gpe_xfer_end_standalone(grp);

	xfer->n_donors = 0;
	list_for_each_entry(replica, &xfer->replicas, list) {
		if (!replica->can_donate)
			continue;

		xfer->n_donors++;
		if (replica->synced || replica->receiving)
			donor_has_state = true;
	}

	/*
	 * Block multicasts until the bootstrap. They would be part of no state,
	 * although their sends had succeeded ("No state yet").
	 */
	grp->state_pending = xfer->n_donors && !donor_has_state;
	if (was_pending && !grp->state_pending)
		gpe_credit_wake(ctx, grp);
}

/* Return true if @loc still has the version from which its group has resumed. */
static bool gpe_local_can_resume(const struct gpe_local *loc)
{
	u64 parent_id = loc->grp->xfer->ancestors[0].id;
	u64 own_id = loc->version->history[0].id;

	return own_id && parent_id == own_id;
}

void gpe_bootstrap_delivered(struct gpe_ctx *ctx, struct gpe_group *grp,
			     struct gpe_xfer_rec *rec)
{
	bool founded = rec->kind == GPE_XFER_INITIAL;
	struct gpe_local *loc;
	bool accepted = false;

	GPE_ASSERT(gpe_is_bootstrap(rec->kind));

	list_for_each_entry(loc, &grp->locals, group_link) {
		bool chosen = loc->xfer_state == GPE_LX_SYNCED &&
			      !gpe_vid_cmp(&loc->xfer_vid, &rec->vid);

		/* The previous timeline ends here for all that followed it. */
		if (!chosen && !loc->following)
			continue;
		gpe_version_freeze(loc);

		if (chosen && (founded || gpe_local_can_resume(loc))) {
			gpe_version_follow(loc, false);
			accepted = true;
			continue;
		}

		/*
		 * A chosen member that has lost its version declines ("Old
		 * version"). The request of any other member had to wait until
		 * its version was frozen.
		 */
		if (chosen || loc->xfer_state == GPE_LX_REQ_DUE) {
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

/*
 * Return true if this node needs a record for @pair, the ranges of a recipient
 * and its donor. That is never so for a cancelled pair, which has no ranks.
 */
static bool gpe_xfer_is_local(const struct gpe_ctx *ctx,
			      const struct gpe_group *grp,
			      const struct gpe_port_range *pair)
{
	if (pair[0].rank == ctx->ep.self || pair[1].rank == ctx->ep.self)
		return true;

	/* A bootstrap concerns all replicas. */
	return gpe_is_bootstrap(GPE_XFER_KIND(pair[0].reason)) &&
	       gpe_has_local_replica(ctx, grp);
}

int gpe_xfer_recs_alloc(struct gpe_ctx *ctx, const struct gpe_group *grp,
			const struct gpe_log_entry *entry,
			const struct gpe_vid *vid, struct list_head *recs)
{
	u32 i;

	if (entry->op != GPE_OP_XFER)
		return 0;

	for (i = 0; i < entry->n; i += 2) {
		const struct gpe_port_range *recipient = &entry->range[i];
		const struct gpe_port_range *donor = &entry->range[i + 1];
		u16 flags = GPE_XFER_FLAGS(recipient->reason);
		struct gpe_xfer_rec *rec;

		if (!gpe_xfer_is_local(ctx, grp, recipient))
			continue;
		GPE_ASSERT(recipient->rank < ctx->ep.n);
		GPE_ASSERT(donor->rank < ctx->ep.n);

		rec = gpe_alloc(sizeof(*rec));
		if (!rec)
			return -ENOMEM;

		rec->rec.type = GPE_REC_XFER;
		rec->vid = *vid;
		rec->kind = GPE_XFER_KIND(recipient->reason);
		rec->forced = flags & GPE_BOOTSTRAP_FORCED;
		rec->recipient =
			gpe_addr_at(ctx, recipient->rank, recipient->port);
		rec->donor = gpe_addr_at(ctx, donor->rank, donor->port);

		/*
		 * The hint, opaque bytes from the recipient's program for the
		 * donor's, takes the place of an identity.
		 */
		if (rec->kind == GPE_XFER_FROM_DONOR)
			memcpy(rec->hint, entry->ident, GPE_HINT_LEN);

		list_add_tail(&rec->rec.link, recs);
	}
	return 0;
}
