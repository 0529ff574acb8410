/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Counts what local members have yet to read, by the name of their group.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_UNREAD_H
#define GPE_GROUP_UNREAD_H

#include "gpe.h"

struct gpe_group;
struct gpe_ctx;

/**
 * struct gpe_unread - what the local members of one group have yet to read
 * @rb: in ctx->unread, by @name
 * @refs: held by the group, by local members, and by messages counted in @bytes
 * @grp: the group of that name that the members are in, or NULL
 * @bytes: cost of the messages that hold their senders back
 * @attributed: part of @bytes that is counted in credit entries of @grp
 * @name: of the group
 *
 * A node that starts afresh forgets its groups, but its members keep their
 * queues. So this object outlives the group, and the next group of that name
 * finds it.
 */
struct gpe_unread {
	struct rb_node rb;
	u32 refs;
	struct gpe_group *grp;
	u64 bytes;
	u64 attributed;
	char name[GPE_NAME_MAX + 1];
};

/* Finds or makes the entry, and takes a reference. NULL without memory. */
struct gpe_unread *gpe_unread_get(struct gpe_ctx *ctx, const char *name);
void gpe_unread_put(struct gpe_ctx *ctx, struct gpe_unread *u);
/* The local members that are counted in @u are in @grp from now on. */
void gpe_unread_attach(struct gpe_ctx *ctx, struct gpe_group *grp,
		       struct gpe_unread *u);
/* Undoes that: @grp ends, or gets another entry. */
void gpe_unread_detach(struct gpe_ctx *ctx, struct gpe_group *grp);
/*
 * @msg was delivered. It counts, and holds its sender back, until
 * gpe_unread_sub() is called for it.
 */
void gpe_unread_add(struct gpe_unread *u, struct gpe_msg *msg);
void gpe_unread_sub(struct gpe_ctx *ctx, struct gpe_msg *msg);

/* The host has no use for the record any more. */
void gpe_rec_drop(struct gpe_ctx *ctx, struct gpe_rec *rec);

#endif /* GPE_GROUP_UNREAD_H */
