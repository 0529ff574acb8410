/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The part of a heartbeat that says which nodes its sender receives from. */
#ifndef GPE_DETECT_REACH_H
#define GPE_DETECT_REACH_H

#include "detect/path.h"

/* Determine whom this node receives from, before it sends heartbeats. */
void gpe_reach_collect(struct gpe_node *node);
/* Write that into the outgoing heartbeat, for the destination @to. */
void gpe_reach_fill(struct gpe_node *node, const struct gpe_path *to);
/* Update @p->reaches and @p->two_way from @pkt; return true if that changes them. */
bool gpe_reach_rx(struct gpe_node *node, struct gpe_path *p,
		  const struct gpe_pkt *pkt);

#endif /* GPE_DETECT_REACH_H */
