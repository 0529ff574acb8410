/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Delivers the messages of a stage when their order allows it.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_DELIVER_H
#define GPE_GROUP_DELIVER_H

#include "gpe.h"
#include "base/set.h"

struct gpe_msg;
struct gpe_ctx;
struct gpe_stage;
struct gpe_vec;

/* Delivers what may be delivered now. False: the output is full. */
bool gpe_deliver_stage(struct gpe_ctx *ctx, struct gpe_stage *st);
/*
 * Notes for the host which client has sent @msg: members do not know the clients.
 */
void gpe_deliver_set_client(const struct gpe_stage *st, struct gpe_msg *msg);
/* Messages that @ranks have sent to all members are void: drops them. */
void gpe_deliver_discard(struct gpe_ctx *ctx, struct gpe_stage *st,
			 struct gpe_set ranks);
/*
 * The vector of the next message that this node sends in @st: its bytes on the
 * wire, and the vector itself.
 */
u32 gpe_vclock_len(const struct gpe_ctx *ctx, const struct gpe_stage *st);
void gpe_vclock_fill(struct gpe_ctx *ctx, struct gpe_stage *st,
		     struct gpe_vec *vec);

/* The work to deliver @msg, see gpe_out.work. */
u32 gpe_deliver_work(const struct gpe_stage *st, const struct gpe_msg *msg);

#endif /* GPE_GROUP_DELIVER_H */
