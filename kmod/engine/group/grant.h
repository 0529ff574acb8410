/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Credit-based flow control, receiver side. group/credit.c describes the protocol. */
#ifndef GPE_GROUP_GRANT_H
#define GPE_GROUP_GRANT_H

#include "gpe.h"
#include "base/ctx.h"
#include "group/credit.h"

/*
 * Account for the delivery of @msg. @read is true if no local member has to
 * read the message, so that its credit is returned at once.
 */
void gpe_grant_delivered(struct gpe_ctx *ctx, struct gpe_group *grp,
			 struct gpe_msg *msg, bool read);
/* Handle GPE_EV_CONSUMED: free the records and return the credit of messages. */
void gpe_grant_consumed(struct gpe_ctx *ctx, struct list_head *recs);
/*
 * Handle GPE_EV_READ: return the credit of messages that the glue still keeps.
 */
void gpe_grant_read(struct gpe_ctx *ctx, const struct gpe_ev_read *ev);
/* Handle GPE_EV_LIMIT: change the receive limit of a local member. */
void gpe_grant_set_limit(struct gpe_ctx *ctx, struct gpe_ev_limit *ev);
/* Handle GPE_EV_IDLE: send a credit update to each node that has members. */
void gpe_grant_set_idle(struct gpe_ctx *ctx, const struct gpe_ev_idle *ev);
/* Advertise new credit to all nodes, after local members or their limits changed. */
void gpe_grant_update_all(struct gpe_ctx *ctx, struct gpe_group *grp);
/* Recompute the smallest receive limit, and from it the credit window. */
void gpe_grant_set_window(struct gpe_group *grp);
/* Return the credit limit to advertise to the node of @cr; see credit.c. */
u64 gpe_credit_rx_limit(const struct gpe_credit *cr);
/* Return the credit entry of node @id with incarnation @inc, or NULL. */
struct gpe_credit *gpe_credit_find(const struct gpe_group *grp, u32 id,
				   u64 inc);
/* Return true if @cr is the local node's entry for itself. */
static inline bool gpe_credit_is_self(const struct gpe_ctx *ctx,
				      const struct gpe_credit *cr)
{
	return cr->id == ctx->cfg.id && cr->inc == ctx->inc;
}

void gpe_credit_queue_update(struct gpe_ctx *ctx, struct gpe_credit *cr);
/* Wake the blocked senders of @grp, if there are any. */
void gpe_credit_wake(struct gpe_ctx *ctx, struct gpe_group *grp);
/*
 * Give the group's credit grant (extra credit for one large message), if free,
 * to the lowest rank that needs it, or enlarge an unused grant. Return the
 * entry that gained credit, or NULL.
 */
struct gpe_credit *gpe_grant_assign(struct gpe_ctx *ctx, struct gpe_group *grp);
/* Call gpe_grant_assign(), and wake local senders if this node gained credit. */
void gpe_grant_next(struct gpe_ctx *ctx, struct gpe_group *grp);
/* The node of @cr gives back its credit grant, after messages that cost @sent in all. */
void gpe_grant_return(struct gpe_ctx *ctx, struct gpe_credit *cr, u64 sent);

#endif /* GPE_GROUP_GRANT_H */
