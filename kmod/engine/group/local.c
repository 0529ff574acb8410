// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Local members: lookup by port, and state changes made by the directory log.
 *
 * A struct gpe_local is a socket of this node: a member or a client. A socket
 * is removed when the log has its leave, and gone once it has had its last
 * view.
 */
#include "group/bulk.h"
#include "group/local.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "stream/region.h"
#include "group/channel.h"
#include "group/grant.h"
#include "group/table.h"
#include "group/timeline.h"
#include "group/unread.h"

static bool gpe_limit_less(struct rb_node *a, const struct rb_node *b)
{
	return rb_entry(a, struct gpe_local, by_limit)->limit <
	       rb_entry(b, struct gpe_local, by_limit)->limit;
}

void gpe_local_limit_add(struct gpe_local *loc)
{
	GPE_ASSERT(!loc->client);

	rb_add(&loc->by_limit, &loc->grp->credit.limits, gpe_limit_less);
	gpe_grant_set_window(loc->grp);
}

void gpe_local_limit_del(struct gpe_local *loc)
{
	rb_erase(&loc->by_limit, &loc->grp->credit.limits);
	gpe_grant_set_window(loc->grp);
}

void gpe_local_schedule(struct gpe_ctx *ctx, struct gpe_local *loc)
{
	if (list_empty(&loc->work))
		list_add_tail(&loc->work, &ctx->locals.work);
}

void gpe_local_gone(struct gpe_ctx *ctx, struct gpe_local *loc)
{
	loc->state = GPE_LS_GONE;
	if (gpe_is_eviction(loc->reason))
		loc->error = -ECONNRESET;
	list_move_tail(&loc->work, &ctx->locals.gone);
}

static bool gpe_port_less(struct rb_node *a, const struct rb_node *b)
{
	return rb_entry(a, struct gpe_local, by_port)->port <
	       rb_entry(b, struct gpe_local, by_port)->port;
}

void gpe_local_link(struct gpe_ctx *ctx, struct gpe_local *loc)
{
	rb_add(&loc->by_port, &ctx->locals.by_port, gpe_port_less);
	list_add_tail(&loc->list, &ctx->locals.list);
	ctx->locals.n++;
	ctx->limits += loc->limit;
}

void gpe_local_set_secure(struct gpe_ctx *ctx, struct gpe_local *loc)
{
	if (!loc->secure)
		ctx->n_secure++;
	loc->secure = true;
	loc->wanted.secure = true;
}

void gpe_local_free(struct gpe_ctx *ctx, struct gpe_local *loc)
{
	GPE_ASSERT(ctx->locals.n);
	GPE_ASSERT(ctx->limits >= loc->limit);
	if (loc->secure)
		GPE_ASSERT(ctx->n_secure);
	if (loc->grp)
		GPE_ASSERT(loc->grp->n_local);

	gpe_chans_leave(ctx, loc->port);

	rb_erase(&loc->by_port, &ctx->locals.by_port);
	list_del(&loc->list);
	list_del(&loc->work);
	list_del(&loc->group_link);
	list_del(&loc->first_view_link);

	if (loc->grp) {
		loc->grp->n_local--;

		/* Without this member's limit, the senders may gain credit. */
		if (!loc->client) {
			gpe_local_limit_del(loc);
			gpe_grant_update_all(ctx, loc->grp);
		}
	}

	ctx->locals.n--;
	if (loc->secure)
		ctx->n_secure--;
	ctx->limits -= loc->limit;

	gpe_unread_put(ctx, loc->unread);
	gpe_ident_put(loc->ident);
	gpe_free(loc->perm_req);
	gpe_free(loc);
}

/* Comparator for rb_find_first(): match all members with a port above *@port. */
static int gpe_port_above(const void *port, const struct rb_node *at)
{
	const struct gpe_local *loc = rb_entry(at, struct gpe_local, by_port);

	return loc->port > *(const u32 *)port ? 0 : 1;
}

struct gpe_local *gpe_local_after(const struct gpe_ctx *ctx, u32 port)
{
	return rb_entry_safe(rb_find_first(&port, &ctx->locals.by_port,
					   gpe_port_above),
			     struct gpe_local, by_port);
}

struct gpe_local *gpe_local_next(const struct gpe_local *loc)
{
	return rb_entry_safe(rb_next(&loc->by_port), struct gpe_local, by_port);
}

struct gpe_local *gpe_local_by_port(const struct gpe_ctx *ctx, u32 port)
{
	struct gpe_local *loc = port ? gpe_local_after(ctx, port - 1) : NULL;

	return loc && loc->port == port ? loc : NULL;
}

/*
 * Notify the glue of a new owner or mode, or that a request for one completed.
 */
static void gpe_perm_notify(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	if (!grp->host)
		return;
	grp->perm_due = true;
	gpe_group_wake(ctx, grp);
}

void gpe_local_check_role(struct gpe_ctx *ctx, struct gpe_local *loc)
{
	u32 uid = loc->ident ? loc->ident->uid : GPE_NOBODY;
	u32 gid = loc->ident ? loc->ident->gid : GPE_NOBODY;

	if (gpe_role(&loc->props.perm, uid, gid, &loc->cred) < loc->role) {
		loc->evicted = true;
		loc->revoked = true;
		gpe_perm_notify(ctx, loc->grp);
	}
	if (gpe_local_adopts(loc))
		gpe_local_schedule(ctx, loc);
}

bool gpe_local_adopts(const struct gpe_local *loc)
{
	return loc->state == GPE_LS_JOINED && !loc->client && !loc->evicted &&
	       loc->cred.reserved && !loc->props.perm.managed &&
	       !loc->adoption_sent;
}

void gpe_local_joined(struct gpe_ctx *ctx, struct gpe_local *loc,
		      struct gpe_group *grp, enum gpe_role role)
{
	if (loc->grp || loc->state == GPE_LS_GONE ||
	    strcmp(loc->name, grp->name))
		return;

	GPE_ASSERT(!grp->dead);
	GPE_ASSERT(loc->state < GPE_LS_REMOVED);
	GPE_ASSERT(list_empty(&loc->group_link));
	GPE_ASSERT(list_empty(&loc->first_view_link));

	/* A socket that has begun to leave meanwhile keeps its state. */
	if (loc->state == GPE_LS_JOIN_SENT || loc->state == GPE_LS_JOIN_DUE) {
		loc->state = GPE_LS_JOINED;
		list_del_init(&loc->work);
		if (loc->xfer_flags)
			gpe_local_request_state(ctx, loc);
	}

	loc->grp = grp;
	loc->role = loc->client ? role : GPE_ROLE_MEMBER;
	loc->adoption_sent = false;
	loc->props = grp->props;
	loc->rejected_ns = 0;

	/* Its state must not reach a later, insecure group of this name. */
	if (grp->props.secure)
		gpe_local_set_secure(ctx, loc);

	/* It cannot send until the view that adds it is delivered. */
	loc->awaits_view = true;
	loc->first_vid = grp->latest->stamp;
	list_add_tail(&loc->first_view_link,
		      loc->client ? &grp->clients.connecting : &grp->joining);

	list_add_tail(&loc->group_link,
		      loc->client ? &grp->local_clients : &grp->locals);
	grp->n_local++;
	grp->host = loc->host;

	/* Only members take part in flow control. The first sets the windows. */
	if (!loc->client)
		gpe_local_limit_add(loc);
	gpe_unread_attach(ctx, grp, loc->unread);
	if (!loc->client && list_is_singular(&grp->locals))
		gpe_grant_update_all(ctx, grp);

	/* Its access grant may have changed while the request was on its way. */
	gpe_local_check_role(ctx, loc);

	/* Report a request that failed, or an eviction, from before a rejoin. */
	if (loc->perm_req || loc->evicted)
		gpe_perm_notify(ctx, grp);
}

bool gpe_local_flushed(struct gpe_ctx *ctx, struct gpe_local *loc)
{
	u32 rank;

	if (loc->grp && !gpe_forward_confirmed(loc->grp, loc->last_multicast))
		return false;

	gpe_set_for_each(rank, loc->unicast_to) {
		const struct gpe_region *rgn =
			gpe_unicast_region(ctx, loc, rank);

		if (!rgn)
			return false;

		/* Fix the end now, since other sockets keep sending. */
		if (!loc->flush_seq)
			loc->flush_seq = rgn->own->top;
		if (rgn->own->stable < loc->flush_seq)
			return false;

		gpe_set_del(&loc->unicast_to, rank);
		loc->flush_seq = 0;
	}
	return true;
}

/* Mark @loc as removed by the latest view. GPE_ACT_GONE follows its installation. */
static void gpe_local_removed(struct gpe_local *loc, struct gpe_group *grp)
{
	if (loc->grp != grp || loc->state >= GPE_LS_REMOVED)
		return;

	loc->state = GPE_LS_REMOVED;
	loc->last_vid = grp->latest->stamp;
	loc->error = 0;
	list_move_tail(&loc->work, &grp->leaving);
}

void gpe_local_left(struct gpe_ctx *ctx, struct gpe_local *loc,
		    struct gpe_group *grp)
{
	gpe_local_removed(loc, grp);

	/* A client has no last view to wait for. */
	if (loc->client && loc->grp == grp && loc->state == GPE_LS_REMOVED)
		gpe_local_gone(ctx, loc);
}

void gpe_local_reset_clients(struct gpe_group *grp)
{
	struct gpe_local *loc;

	list_for_each_entry(loc, &grp->local_clients, group_link) {
		bool leaving = loc->state >= GPE_LS_LEAVE_DUE;

		gpe_local_removed(loc, grp);
		if (!leaving)
			loc->error = -ECONNRESET;
	}
}

void gpe_local_request_state(struct gpe_ctx *ctx, struct gpe_local *loc)
{
	/* The directory must learn that it gives up its state or transfer. */
	if (loc->xfer_state > GPE_LX_REQ_SENT)
		loc->req_flags |= GPE_REQ_RELEASE;
	loc->req_flags &= ~GPE_REQ_UPDATE;

	loc->xfer_state = GPE_LX_REQ_DUE;
	if (loc->state == GPE_LS_JOINED)
		gpe_local_schedule(ctx, loc);
}

void gpe_local_xfer_begin(struct gpe_local *loc, const struct gpe_group *grp,
			  u16 reason)
{
	u8 kind = GPE_XFER_KIND(reason);

	if (loc->grp != grp || !loc->xfer_flags)
		return;

	/* These entries leave the request open. */
	if (kind == GPE_XFER_WAIT || kind == GPE_XFER_CONFLICT)
		return;

	loc->xfer_vid = grp->latest->id;
	loc->req_flags = 0;
	if (gpe_is_bootstrap(kind))
		loc->xfer_state = GPE_LX_SYNCED;
	else
		loc->xfer_state = GPE_LX_RECEIVING;
}

void gpe_local_xfer_end(struct gpe_local *loc, const struct gpe_group *grp,
			u16 reason)
{
	if (loc->grp != grp)
		return;

	if (reason == GPE_XFER_END_OK && loc->xfer_state == GPE_LX_DONE_SENT)
		loc->xfer_state = GPE_LX_SYNCED;
}

static void gpe_locals_set_perm(struct gpe_ctx *ctx, struct list_head *locals,
				bool check)
{
	struct gpe_local *loc;

	list_for_each_entry(loc, locals, group_link) {
		loc->props.perm = loc->grp->props.perm;
		if (check)
			gpe_local_check_role(ctx, loc);
	}
}

void gpe_local_perm_changed(struct gpe_ctx *ctx, struct gpe_group *grp,
			    bool check)
{
	gpe_locals_set_perm(ctx, &grp->locals, check);
	gpe_locals_set_perm(ctx, &grp->local_clients, check);
	gpe_perm_notify(ctx, grp);
}

void gpe_local_perm_done(struct gpe_ctx *ctx, struct gpe_local *loc, u16 tag,
			 int error)
{
	if (!loc || !loc->grp || !loc->perm_req)
		return;

	/* The request carries its tag in the field for a reason. */
	if (loc->perm_req->req.reason != tag)
		return;

	loc->perm_req->error = error;
	gpe_perm_notify(ctx, loc->grp);
}
