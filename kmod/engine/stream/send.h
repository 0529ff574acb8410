/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Sending: new items get their numbers, and all packets about streams are
 * written. Part of stream/, which uses only base/ and wire/.
 */
#ifndef GPE_STREAM_SEND_H
#define GPE_STREAM_SEND_H

#include "gpe.h"

struct gpe_region;
struct gpe_ctx;

/*
 * Makes @msg the next one of the own stream, and takes the caller's reference.
 * @msg has its n_frags, len, and buf or inl. The caller has found room by
 * gpe_region_has_window(). The groups of this node get the message as news of the
 * region, see enum gpe_region_pending.
 */
void gpe_region_append(struct gpe_ctx *ctx, struct gpe_region *rgn,
		       struct gpe_msg *msg);
/* Writes the datagrams that are due, for all regions. */
void gpe_region_pump(struct gpe_ctx *ctx);
/* Messages that are held for a batch are held no longer. */
void gpe_tx_uncork(struct gpe_ctx *ctx, struct gpe_region *rgn);

#endif /* GPE_STREAM_SEND_H */
