/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Best-effort (GPE_LOSSY) messages. */
#ifndef GPE_GROUP_LOSSY_H
#define GPE_GROUP_LOSSY_H

#include "gpe.h"
#include "base/set.h"

struct gpe_group;
struct gpe_pkt;
struct gpe_ctx;

/*
 * Send message @ev with GPE_MSG_* @flags to the nodes @to, and deliver it
 * locally if this node is in @to. Return the value for gpe_ev_submit.ret.
 */
int gpe_lossy_submit(struct gpe_ctx *ctx, struct gpe_group *grp,
		     struct gpe_ev_submit *ev, struct gpe_set to, u8 flags);
void gpe_lossy_rx(struct gpe_ctx *ctx, const struct gpe_pkt *pkt);

#endif /* GPE_GROUP_LOSSY_H */
