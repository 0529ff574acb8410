/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Ordered delivery from a stage's hold-back queues, and vector clocks. */
#ifndef GPE_GROUP_DELIVER_H
#define GPE_GROUP_DELIVER_H

#include "gpe.h"
#include "base/set.h"

struct gpe_ctx;
struct gpe_region;
struct gpe_stage;
struct gpe_vec;

/* Deliver every deliverable message of @st. Return false if the output is full. */
bool gpe_deliver_stage(struct gpe_ctx *ctx, struct gpe_stage *st);
/*
 * Pass @rec to the socket @loc or, if that is NULL, to all sockets of the glue's group
 * @host. Return false if the output is full.
 */
bool gpe_deliver_rec(struct gpe_ctx *ctx, void *host,
		     const struct gpe_local *loc, struct gpe_rec *rec);
/* Discard, undelivered, the multicasts in @st from the nodes @ranks. */
void gpe_deliver_discard(struct gpe_ctx *ctx, struct gpe_stage *st,
			 struct gpe_set ranks);
/* Return how many vector clock entries our next message in @st and @rgn needs. */
u32 gpe_vclock_prune(struct gpe_stage *st, struct gpe_region *rgn);
/* Move up to GPE_VEC_SEND of these entries to the empty @vec. */
void gpe_vclock_fill(struct gpe_stage *st, struct gpe_vec *vec);

/* Return the gpe_out.work of delivering @msg in @view, with @n_local sockets here. */
u32 gpe_deliver_work(const struct gpe_view *view, u32 n_local,
		     const struct gpe_msg *msg);

#endif /* GPE_GROUP_DELIVER_H */
