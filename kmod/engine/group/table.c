// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The group table: lookup by name and id, lifetime, and wake-up of blocked
 * senders.
 *
 * Every node has all groups of the cluster. The name of a dead group is free
 * again at once, but the group stays in the table until this node has delivered
 * its remaining views (stages), and its local sockets are gone.
 */
#include "group/table.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "stream/region.h"
#include "group/xfer.h"
#include "group/credit.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/unread.h"

static int gpe_grp_id_cmp(const void *key, const struct rb_node *at)
{
	const struct gpe_group *grp = rb_entry(at, struct gpe_group, by_grp_id);
	u64 grp_id = *(const u64 *)key;

	if (grp_id == grp->grp_id)
		return 0;
	return grp_id < grp->grp_id ? -1 : 1;
}

/* Comparator for rb_find_first(): match all groups with an id above *@grp_id. */
static int gpe_grp_id_above(const void *grp_id, const struct rb_node *at)
{
	return gpe_grp_id_cmp(grp_id, at) < 0 ? 0 : 1;
}

static int gpe_name_cmp(const void *name, const struct rb_node *at)
{
	return strcmp(name, rb_entry(at, struct gpe_group, by_name)->name);
}

struct gpe_group *gpe_group_by_id(const struct gpe_ctx *ctx, u64 grp_id)
{
	return rb_entry_safe(rb_find(&grp_id, &ctx->groups.by_grp_id,
				     gpe_grp_id_cmp),
			     struct gpe_group, by_grp_id);
}

struct gpe_group *gpe_group_by_name(const struct gpe_ctx *ctx, const char *name)
{
	return rb_entry_safe(rb_find(name, &ctx->groups.by_name, gpe_name_cmp),
			     struct gpe_group, by_name);
}

struct gpe_group *gpe_group_after(const struct gpe_ctx *ctx, u64 grp_id)
{
	return rb_entry_safe(rb_find_first(&grp_id, &ctx->groups.by_grp_id,
					   gpe_grp_id_above),
			     struct gpe_group, by_grp_id);
}

struct gpe_group *gpe_group_next_by_id(const struct gpe_group *grp)
{
	return rb_entry_safe(rb_next(&grp->by_grp_id), struct gpe_group,
			     by_grp_id);
}

struct gpe_group *gpe_group_first_dead(const struct gpe_ctx *ctx,
				       const char *name)
{
	return rb_entry_safe(rb_find_first(name, &ctx->groups.dying,
					   gpe_name_cmp),
			     struct gpe_group, by_name);
}

struct gpe_group *gpe_group_next_dead(const struct gpe_group *grp)
{
	struct gpe_group *next = rb_entry_safe(rb_next(&grp->by_name),
					       struct gpe_group, by_name);

	return next && !strcmp(next->name, grp->name) ? next : NULL;
}

/* Order by name, then by id: dead groups can share a name. */
static bool gpe_name_less(struct rb_node *a, const struct rb_node *b)
{
	const struct gpe_group *x = rb_entry(a, struct gpe_group, by_name);
	const struct gpe_group *y = rb_entry(b, struct gpe_group, by_name);
	int by_name = strcmp(x->name, y->name);

	if (by_name)
		return by_name < 0;
	return x->grp_id < y->grp_id;
}

static bool gpe_grp_id_less(struct rb_node *a, const struct rb_node *b)
{
	return rb_entry(a, struct gpe_group, by_grp_id)->grp_id <
	       rb_entry(b, struct gpe_group, by_grp_id)->grp_id;
}

struct gpe_group *gpe_group_new(struct gpe_ctx *ctx, u64 grp_id,
				const char *name, const struct gpe_props *props)
{
	struct gpe_group *grp = gpe_alloc(sizeof(*grp));

	if (!grp)
		return NULL;
	grp->latest = gpe_view_new(0, 0, 0);
	if (!grp->latest) {
		gpe_free(grp);
		return NULL;
	}

	GPE_ASSERT(gpe_grp_id_available(ctx, grp_id));
	GPE_ASSERT(!gpe_group_by_name(ctx, name));
	GPE_ASSERT(strlen(name) <= GPE_NAME_MAX);

	INIT_LIST_HEAD(&grp->work);
	INIT_LIST_HEAD(&grp->locals);
	INIT_LIST_HEAD(&grp->local_clients);
	INIT_LIST_HEAD(&grp->joining);
	INIT_LIST_HEAD(&grp->leaving);
	INIT_LIST_HEAD(&grp->batch_link);
	INIT_LIST_HEAD(&grp->stages);
	INIT_LIST_HEAD(&grp->blocked_link);
	INIT_LIST_HEAD(&grp->class.link);
	grp->grp_id = grp_id;
	grp->props = *props;
	gpe_clients_init(grp);
	gpe_forward_init(grp);
	gpe_credit_init(grp);
	memcpy(grp->name, name, strlen(name));

	rb_add(&grp->by_name, &ctx->groups.by_name, gpe_name_less);
	rb_add(&grp->by_grp_id, &ctx->groups.by_grp_id, gpe_grp_id_less);
	ctx->groups.n++;
	ctx->backlog += sizeof(*grp) + gpe_view_size(grp->latest);

	/* Any node may become the coordinator, and must then reuse no id. */
	if (grp_id >= ctx->groups.next_grp_id)
		ctx->groups.next_grp_id = grp_id + 1;
	return grp;
}

void gpe_group_set_view(struct gpe_ctx *ctx, struct gpe_group *grp,
			struct gpe_view *view)
{
	GPE_ASSERT(!grp->dead);

	ctx->backlog += (s64)gpe_view_size(view) - gpe_view_size(grp->latest);

	/* The last view lists no clients, but their messages may still arrive. */
	if (!view->n && !grp->clients.last_view)
		grp->clients.last_view = grp->latest;
	else
		gpe_view_put(grp->latest);
	grp->latest = view;
}

void gpe_group_set_nodes(struct gpe_ctx *ctx, struct gpe_group *grp,
			 struct gpe_set mask, struct gpe_group_node *nodes)
{
	if (nodes)
		GPE_ASSERT(gpe_set_has(mask, ctx->ep.self));

	if (grp->nodes)
		ctx->backlog -= gpe_group_nodes_size(grp->mask);
	gpe_free(grp->nodes);

	grp->mask = mask;
	grp->nodes = nodes;
	if (nodes)
		ctx->backlog += gpe_group_nodes_size(mask);
}

void gpe_group_check_dead(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	if (grp->dead || grp->latest->n)
		return;

	gpe_local_reset_clients(grp);
	gpe_forward_free(ctx, grp);

	/* Release the name. The group stays until its stages are finished. */
	grp->dead = true;
	rb_erase(&grp->by_name, &ctx->groups.by_name);
	rb_add(&grp->by_name, &ctx->groups.dying, gpe_name_less);
	gpe_group_schedule(ctx, grp);
}

void gpe_group_free(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	/* No socket refers to the group any more. */
	GPE_ASSERT(list_empty(&grp->locals));
	GPE_ASSERT(list_empty(&grp->local_clients));
	GPE_ASSERT(list_empty(&grp->joining));
	GPE_ASSERT(list_empty(&grp->leaving));

	while (!list_empty(&grp->stages))
		gpe_stage_free(ctx, gpe_stage_first(grp));
	gpe_clients_free(ctx, grp);
	gpe_forward_free(ctx, grp);
	gpe_group_set_nodes(ctx, grp, GPE_SET_NONE, NULL);
	gpe_credit_free(grp);
	gpe_group_free_batches(ctx, grp);
	gpe_xfer_group_free(ctx, grp);

	rb_erase(&grp->by_name,
		 grp->dead ? &ctx->groups.dying : &ctx->groups.by_name);
	rb_erase(&grp->by_grp_id, &ctx->groups.by_grp_id);
	list_del(&grp->work);
	list_del(&grp->blocked_link);
	list_del(&grp->class.link);
	gpe_unread_detach(ctx, grp);

	ctx->backlog -= sizeof(*grp) + gpe_view_size(grp->latest);
	gpe_view_put(grp->latest);
	gpe_free(grp->suspended_rec);
	gpe_free(grp->resumed_rec);
	gpe_free(grp);
	ctx->groups.n--;
}

void gpe_group_reap(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	if (grp->dead && list_empty(&grp->stages) && !grp->n_local)
		gpe_group_free(ctx, grp);
}

bool gpe_grp_id_available(const struct gpe_ctx *ctx, u64 grp_id)
{
	return grp_id && grp_id < GPE_EPOCH_LIMIT &&
	       !gpe_group_by_id(ctx, grp_id);
}

void gpe_group_wake(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	grp->wake_due = true;
	ctx->groups.wake_due = true;
	if (list_empty(&grp->blocked_link))
		list_add_tail(&grp->blocked_link, &ctx->groups.blocked);
}

void gpe_group_wake_region(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	struct gpe_group *grp;

	/* The unicasts of any group can use a region of one or two nodes. */
	bool wake_all = !rgn || rgn->n <= 2;

	list_splice_tail_init(&ctx->groups.stalled, &ctx->groups.forwarding);

	ctx->groups.wake_due = true;
	list_for_each_entry(grp, &ctx->groups.blocked, blocked_link)
		if (wake_all || gpe_set_equal(grp->region.mask, rgn->mask))
			grp->wake_due = true;
}

void gpe_group_free_batches(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	u32 i;

	for (i = 0; i < GPE_OPS; i++) {
		if (grp->batch[i])
			gpe_cell_put(ctx, grp->batch[i]);
		grp->batch[i] = NULL;
	}
	list_del_init(&grp->batch_link);
}

/*
 * These records tell members that their node is suspended, or has resumed. They
 * are allocated ahead, so that lack of memory cannot hide a suspension.
 */
bool gpe_group_alloc_quorum_recs(struct gpe_group *grp)
{
	if (!grp->suspended_rec)
		grp->suspended_rec = gpe_alloc(sizeof(*grp->suspended_rec));
	if (!grp->suspended_rec)
		return false;

	if (!grp->resumed_rec)
		grp->resumed_rec = gpe_alloc(sizeof(*grp->resumed_rec));
	return grp->resumed_rec;
}

void gpe_group_notify_quorum(struct gpe_ctx *ctx, struct gpe_group *grp,
			     bool suspended, bool new_view)
{
	struct gpe_quorum_rec **spare = suspended ? &grp->suspended_rec :
						    &grp->resumed_rec;
	struct gpe_quorum_rec *qrec = *spare;

	GPE_ASSERT(grp->host);
	GPE_ASSERT(grp->suspended != suspended);

	grp->suspended = suspended;
	if (WARN_ON_ONCE(!qrec))
		return;

	/* If this fails, gpe_group_alloc_quorum_recs() tries again. */
	*spare = gpe_alloc(sizeof(*qrec));

	/* The record names the glue's group, since it may outlive @grp. */
	qrec->rec.type = suspended ? GPE_REC_SUSPENDED : GPE_REC_RESUMED;
	qrec->rec.host_u64[0] = (u64)(uintptr_t)grp->host;
	qrec->vid = grp->latest->id;
	qrec->new_view = new_view;
	list_add_tail(&qrec->rec.link, &ctx->quorum_recs);
}
