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
 *  3. Their hosts move the data; the engine does not see it. After a failure the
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
	struct gpe_xfer_group *copies = grp->xfer;

	if (copies)
		return copies;
	copies = gpe_alloc(sizeof(*copies));
	if (!copies)
		return NULL;
	copies->grp = grp;
	INIT_LIST_HEAD(&copies->replicas);
	copies->by_addr = RB_ROOT;
	INIT_LIST_HEAD(&copies->reqs);
	INIT_LIST_HEAD(&copies->pending_link);
	grp->xfer = copies;
	return copies;
}

void gpe_xfer_group_free(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_xfer_group *copies = grp->xfer;
	struct gpe_replica *h, *next;
	struct gpe_xfer_req *w, *then;

	if (!copies)
		return;
	list_for_each_entry_safe(h, next, &copies->replicas, list)
		gpe_free(h);
	list_for_each_entry_safe(w, then, &copies->reqs, list)
		gpe_cell_put(ctx, w);
	list_del(&copies->pending_link);
	gpe_free(copies);
	grp->xfer = NULL;
}

void gpe_xfer_req_free(struct gpe_ctx *ctx, struct gpe_xfer_req *w)
{
	list_del(&w->list);
	gpe_cell_put(ctx, w);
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

struct gpe_replica *gpe_replica_find(const struct gpe_xfer_group *copies,
				     const struct gpe_addr *addr)
{
	return rb_entry_safe(rb_find(addr, &copies->by_addr, gpe_replica_cmp),
			     struct gpe_replica, rb);
}

struct gpe_replica *gpe_replica_get(struct gpe_xfer_group *copies,
				    const struct gpe_addr *addr)
{
	struct gpe_replica *h = gpe_replica_find(copies, addr);

	if (h)
		return h;
	h = gpe_alloc(sizeof(*h));
	if (!h)
		return NULL;
	h->addr = *addr;
	list_add_tail(&h->list, &copies->replicas);
	rb_add(&h->rb, &copies->by_addr, gpe_replica_less);
	return h;
}

int gpe_xfer_apply_entry(struct gpe_ctx *ctx, struct gpe_group *grp,
			 const struct gpe_log_entry *log)
{
	struct gpe_xfer_group *copies = gpe_xfer_group_get(grp);
	u32 i, step = log->op == GPE_OP_XFER ? 2 : 1;

	if (!copies)
		return -ENOMEM;
	for (i = 0; i < log->n; i += step) {
		const struct gpe_port_range *ports = &log->range[i];
		struct gpe_replica *h;
		struct gpe_addr addr;

		/*
		 * XFER_END is not validated against the view, so it must add no
		 * replica.
		 */
		if (!gpe_port_range_addr(&ctx->ep, ports, &addr) ||
		    (log->op == GPE_OP_XFER_END &&
		     !gpe_replica_find(copies, &addr)))
			continue;
		h = gpe_replica_get(copies, &addr);
		if (!h)
			return -ENOMEM;
		if (log->op == GPE_OP_XFER_END) {
			h->synced = !ports->reason;
			h->receiving = false;
			if (h->synced)
				h->tries = 0;
			h->discarded |= ports->reason == GPE_XFER_END_DISCARD;
			continue;
		}
		h->can_donate = GPE_XFER_CAN_DONATE(ports->reason);
		h->synced = GPE_XFER_KIND(ports->reason) == GPE_XFER_INITIAL;
		h->receiving = GPE_XFER_KIND(ports->reason) ==
			       GPE_XFER_FROM_DONOR;
		/* Count once: an entry is applied again after an allocation failure. */
		if (h->token != get_unaligned_be64(log->ident))
			h->tries += h->receiving;
		h->discarded = false;
		h->assigned_ns = ctx->now;
		h->token = get_unaligned_be64(log->ident);
		gpe_port_range_addr(&ctx->ep, ports + 1, &h->donor);
	}
	return 0;
}

void gpe_xfer_view_change(struct gpe_group *grp, const struct gpe_view *view)
{
	struct gpe_replica *h;
	u32 i;

	/*
	 * The initial state is chosen at a view with unchanged membership. Stop
	 * waiting for it if the first member leaves, since there may then never
	 * be a state.
	 */
	if (view->n_left ? gpe_addr_equal(&view->m[view->n].addr,
					  &grp->latest->m[0].addr) :
			   !view->n_joined && !gpe_view_clients_only(view))
		grp->props.state_pending = false;
	for (i = view->n; grp->xfer && i < view->n + view->n_left; i++) {
		h = gpe_replica_find(grp->xfer, &view->m[i].addr);
		if (!h)
			continue;
		list_del(&h->list);
		rb_erase(&h->rb, &grp->xfer->by_addr);
		gpe_free(h);
	}
}

void gpe_xfer_recs_free(struct list_head *recs)
{
	struct gpe_xfer_rec *rec, *next;

	list_for_each_entry_safe(rec, next, recs, rec.link)
		gpe_free(rec);
	INIT_LIST_HEAD(recs);
}

int gpe_xfer_recs_alloc(struct gpe_ctx *ctx, const struct gpe_log_entry *log,
			const struct gpe_vid *vid, struct list_head *recs)
{
	u32 i;

	INIT_LIST_HEAD(recs);
	for (i = 0; log->op == GPE_OP_XFER && i < log->n; i += 2) {
		const struct gpe_port_range *taker = &log->range[i],
					    *donor = taker + 1;
		struct gpe_xfer_rec *rec;

		if (taker->rank != ctx->ep.self && donor->rank != ctx->ep.self)
			continue;
		rec = gpe_alloc(sizeof(*rec));
		if (!rec) {
			gpe_xfer_recs_free(recs);
			return -ENOMEM;
		}
		rec->rec.type = GPE_REC_XFER;
		rec->vid = *vid;
		rec->kind = GPE_XFER_KIND(taker->reason);
		rec->token = get_unaligned_be64(log->ident);
		/* Cannot fail: in an invalid pair both ranks are GPE_NO_RANK. */
		gpe_port_range_addr(&ctx->ep, taker, &rec->recipient);
		gpe_port_range_addr(&ctx->ep, donor, &rec->donor);
		list_add_tail(&rec->rec.link, recs);
	}
	return 0;
}
