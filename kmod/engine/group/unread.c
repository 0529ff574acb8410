// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Accounting of unread messages for flow control; see group/credit.c.
 *
 * A struct gpe_unread belongs to a group name, not to a group. A node that
 * rejoins the cluster frees its groups, but its sockets keep their queues,
 * which must still limit the senders of the next group of that name. Unread
 * bytes are attributed if the credit entry of their sender counts them. The
 * rest reduces the credit of all senders.
 */
#include "group/unread.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "group/table.h"

static int gpe_unread_cmp(const void *name, const struct rb_node *at)
{
	return strcmp(name, rb_entry(at, struct gpe_unread, rb)->name);
}

static bool gpe_unread_less(struct rb_node *a, const struct rb_node *b)
{
	return gpe_unread_cmp(rb_entry(a, struct gpe_unread, rb)->name, b) < 0;
}

struct gpe_unread *gpe_unread_get(struct gpe_ctx *ctx, const char *name)
{
	struct rb_node *at = rb_find(name, &ctx->unread, gpe_unread_cmp);
	struct gpe_unread *u = rb_entry_safe(at, struct gpe_unread, rb);

	if (!u) {
		u = gpe_alloc(sizeof(*u));
		if (!u)
			return NULL;
		memcpy(u->name, name, strlen(name));
		rb_add(&u->rb, &ctx->unread, gpe_unread_less);
	}
	u->refs++;
	return u;
}

void gpe_unread_put(struct gpe_ctx *ctx, struct gpe_unread *u)
{
	GPE_ASSERT(u->refs);
	if (--u->refs)
		return;

	GPE_ASSERT(!u->grp);
	GPE_ASSERT(!u->bytes);
	GPE_ASSERT(ctx->limits >= u->overdraft_max);

	ctx->limits -= u->overdraft_max;
	rb_erase(&u->rb, &ctx->unread);
	gpe_view_put(u->lossy.view);
	gpe_view_put(u->lossy.clients);
	gpe_free(u->lossy.peer);
	gpe_free(u);
}

void gpe_unread_attach(struct gpe_ctx *ctx, struct gpe_group *grp,
		       struct gpe_unread *u)
{
	if (grp->unread == u && u->grp == grp)
		return;
	gpe_unread_detach(ctx, grp);

	/* At most one group of a name is alive. */
	GPE_ASSERT(!strcmp(u->name, grp->name));
	if (u->grp)
		GPE_ASSERT(u->grp->dead);

	u->refs++;
	grp->unread = u;

	/* No credit entry of @grp counts the messages that are still unread. */
	u->grp = grp;
	u->attributed = 0;
}

void gpe_unread_detach(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_unread *u = grp->unread;

	if (!u)
		return;

	/* A later group of the same name may have taken over @u. */
	if (u->grp == grp) {
		u->grp = NULL;
		u->attributed = 0;
	}

	grp->unread = NULL;
	gpe_unread_put(ctx, u);
}

void gpe_unread_add(struct gpe_unread *u, struct gpe_msg *msg)
{
	GPE_ASSERT(!msg->rec.holds_credit);

	u->bytes += gpe_cost(msg->len);
	u->refs++;
	msg->unread = u;
	msg->rec.holds_credit = true;
}

void gpe_unread_sub(struct gpe_ctx *ctx, struct gpe_msg *msg)
{
	struct gpe_unread *u = msg->unread;

	GPE_ASSERT(msg->rec.holds_credit);
	GPE_ASSERT(u->bytes >= gpe_cost(msg->len));

	u->bytes -= gpe_cost(msg->len);
	msg->unread = NULL;
	msg->rec.holds_credit = false;
	gpe_unread_put(ctx, u);
}

void gpe_rec_drop(struct gpe_ctx *ctx, struct gpe_rec *rec)
{
	struct gpe_view_rec *vrec;
	struct gpe_nodes_rec *nrec;
	struct gpe_msg *msg;

	switch ((enum gpe_rec_type)rec->type) {
	case GPE_REC_MSG:
		msg = container_of(rec, struct gpe_msg, rec);
		if (rec->holds_credit)
			gpe_unread_sub(ctx, msg);
		gpe_msg_put(ctx, msg);
		break;
	case GPE_REC_VIEW:
		vrec = container_of(rec, struct gpe_view_rec, rec);
		gpe_view_put(vrec->view);
		gpe_nodes_put(vrec->nodes);
		gpe_free(vrec);
		break;
	case GPE_REC_NODES:
		nrec = container_of(rec, struct gpe_nodes_rec, rec);
		gpe_nodes_put(nrec->nodes);
		gpe_free(nrec);
		break;
	case GPE_REC_SUSPENDED:
	case GPE_REC_RESUMED:
		gpe_free(container_of(rec, struct gpe_quorum_rec, rec));
		break;
	case GPE_REC_XFER:
		gpe_free(container_of(rec, struct gpe_xfer_rec, rec));
		break;
	}
}

void gpe_recs_drop(struct gpe_ctx *ctx, struct list_head *recs)
{
	struct gpe_rec *rec, *next;

	list_for_each_entry_safe(rec, next, recs, link)
		gpe_rec_drop(ctx, rec);
}
