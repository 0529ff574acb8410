/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Whether this node holds data of a secure group. */
#ifndef GPE_STREAM_SECURE_H
#define GPE_STREAM_SECURE_H

#include "base/ctx.h"

/* Count a new socket, group or channel if it is @secure. */
static inline void gpe_secure_get(struct gpe_ctx *ctx, bool secure)
{
	if (secure)
		ctx->n_secure++;
}

/* Undo gpe_secure_get(). */
void gpe_secure_put(struct gpe_ctx *ctx, bool secure);
/* Update gpe_secure_held(), which otherwise errs towards true. */
void gpe_secure_poll(struct gpe_ctx *ctx);

#endif /* GPE_STREAM_SECURE_H */
