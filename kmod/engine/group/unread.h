/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Flow control: accounting of delivered messages that local members have not read. */
#ifndef GPE_GROUP_UNREAD_H
#define GPE_GROUP_UNREAD_H

#include "gpe.h"
#include "group/lossy.h"

struct gpe_group;
struct gpe_ctx;

/*
 * Unread messages of the local members of one group name. A node that rejoins
 * the cluster frees its groups, but its sockets keep their receive queues. So
 * this object outlives the group, and the next group of that name inherits it.
 * The state of best-effort messages has the same lifetime.
 */
struct gpe_unread {
	struct rb_node rb; /* in ctx->unread, by name */
	u32 refs; /* held by the group, local members and unread messages */
	struct gpe_group *grp; /* current group of that name, or NULL */
	u64 bytes; /* cost of the unread messages that hold credit */
	u64 attributed; /* part of bytes charged to a sender's credit entry */
	u32 overdraft_max; /* see gpe_msg_overdraft_max(); counts in ctx->limits */
	struct gpe_lossy_state lossy;
	char name[GPE_NAME_MAX + 1];
};

/* Find or create the entry for @name and take a reference. NULL if out of memory. */
struct gpe_unread *gpe_unread_get(struct gpe_ctx *ctx, const char *name);
void gpe_unread_put(struct gpe_ctx *ctx, struct gpe_unread *u);
/* Count the unread messages of @u against the credit of @grp from now on. */
void gpe_unread_attach(struct gpe_ctx *ctx, struct gpe_group *grp,
		       struct gpe_unread *u);
/* Undo gpe_unread_attach(), because @grp is freed or gets another entry. */
void gpe_unread_detach(struct gpe_ctx *ctx, struct gpe_group *grp);
/* Count the delivered @msg as unread. It holds credit until gpe_unread_sub(). */
void gpe_unread_add(struct gpe_unread *u, struct gpe_msg *msg);
void gpe_unread_sub(struct gpe_ctx *ctx, struct gpe_msg *msg);

/* Free a delivered record without returning its credit; compare gpe_grant_consumed(). */
void gpe_rec_drop(struct gpe_ctx *ctx, struct gpe_rec *rec);
void gpe_recs_drop(struct gpe_ctx *ctx, struct list_head *recs);

#endif /* GPE_GROUP_UNREAD_H */
