/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The receivers' side of credit: limits and grants for the nodes that send. The
 * rules are in group/credit.c.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_GRANT_H
#define GPE_GROUP_GRANT_H

#include "gpe.h"
#include "base/ctx.h"
#include "group/credit.h"

/*
 * @msg was delivered. @read: it holds its sender back no more, since no member
 * that counts has yet to read it.
 */
void gpe_grant_delivered(struct gpe_ctx *ctx, struct gpe_group *grp,
			 struct gpe_msg *msg, bool read);
/* GPE_EV_CONSUMED: frees records, and returns the credit of messages. */
void gpe_grant_consumed(struct gpe_ctx *ctx, struct list_head *recs);
/* GPE_EV_READ: returns the credit of messages that the host keeps. */
void gpe_grant_read(struct gpe_ctx *ctx, const struct gpe_ev_read *ev);
/* GPE_EV_LIMIT: a local member has a new limit. */
void gpe_grant_set_limit(struct gpe_ctx *ctx, struct gpe_ev_limit *ev);
/*
 * The local members of @grp, or their limits, have changed: tells senders that
 * have more room now.
 */
void gpe_grant_update_all(struct gpe_ctx *ctx, struct gpe_group *grp);
/* Computes @grp->base from @grp->limit and @grp->mask. */
void gpe_grant_set_window(struct gpe_group *grp);
/* The limit for the node of @cr, as group/credit.c defines it. */
u64 gpe_credit_rx_limit(const struct gpe_credit *cr);
/* The entry of a node, or NULL. */
struct gpe_credit *gpe_credit_find(const struct gpe_group *grp, u32 id,
				   u64 inc);
/* Is this the entry of this node itself? */
static inline bool gpe_credit_is_self(const struct gpe_ctx *ctx,
				      const struct gpe_credit *cr)
{
	return cr->id == ctx->cfg.id && cr->inc == ctx->inc;
}

/* The node of @cr is to be told its limit. */
void gpe_credit_queue_update(struct gpe_ctx *ctx, struct gpe_credit *cr);
/* Wakes the senders of @grp whose messages were refused. */
void gpe_credit_wake(struct gpe_ctx *ctx, struct gpe_group *grp);
/*
 * Gives the grant, if it is free, to the lowest rank that waits for it. The
 * node that has it may get a larger one until it is used. Returns the entry
 * that has more room now, or NULL.
 */
struct gpe_credit *gpe_grant_assign(struct gpe_ctx *ctx, struct gpe_group *grp);
/* The same; wakes local senders if this node itself has more room. */
void gpe_grant_next(struct gpe_ctx *ctx, struct gpe_group *grp);
/*
 * The node of @cr has given its grant back. Ends it, if all has come that the
 * node had sent before.
 */
void gpe_grant_finish_return(struct gpe_ctx *ctx, struct gpe_credit *cr);
/*
 * Gives back the grant that this node has given itself. It ends when no message
 * on its way can use it.
 */
void gpe_grant_return_own(struct gpe_ctx *ctx, struct gpe_credit *cr);
/*
 * Tells the node of @cr its limit, if that has grown by a quarter of the base
 * since the last time.
 */
void gpe_grant_update(struct gpe_ctx *ctx, struct gpe_credit *cr);

#endif /* GPE_GROUP_GRANT_H */
