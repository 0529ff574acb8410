/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * A local member sends a message.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_SUBMIT_H
#define GPE_GROUP_SUBMIT_H

#include "gpe.h"

struct gpe_ctx;

/* The result is in @ev, see struct gpe_ev_submit. */
void gpe_submit(struct gpe_ctx *ctx, struct gpe_ev_submit *ev);

#endif /* GPE_GROUP_SUBMIT_H */
