/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The second UDP source port, from which a node sends the bulk class. */
#ifndef GPE_STREAM_PORT_H
#define GPE_STREAM_PORT_H

#include "base/ctx.h"

struct gpe_pkt;

/* Bulk data is about to be sent to @ranks. Probe the bulk port where that is due. */
void gpe_port_poll(struct gpe_ctx *ctx, const struct gpe_set *ranks);
/* Handle a PORT packet. */
void gpe_port_rx(struct gpe_ctx *ctx, const struct gpe_pkt *pkt);

#endif /* GPE_STREAM_PORT_H */
