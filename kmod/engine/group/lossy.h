/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Best effort: messages of level GPE_LOSSY.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_LOSSY_H
#define GPE_GROUP_LOSSY_H

#include "gpe.h"
#include "base/set.h"

struct gpe_group;
struct gpe_pkt;
struct gpe_ctx;

/*
 * Sends a message to all members on the nodes in @to, or to the one in @ev, and
 * delivers it if this node is among them. @flags: GPE_MSG_ flags. The result is
 * for gpe_ev_submit.ret.
 */
int gpe_lossy_submit(struct gpe_ctx *ctx, struct gpe_group *grp,
		     struct gpe_ev_submit *ev, struct gpe_set to, u8 flags);
void gpe_lossy_rx(struct gpe_ctx *ctx, const struct gpe_pkt *pkt);

#endif /* GPE_GROUP_LOSSY_H */
