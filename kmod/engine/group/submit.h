/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The send path: admission of a local member's message to a stream. */
#ifndef GPE_GROUP_SUBMIT_H
#define GPE_GROUP_SUBMIT_H

#include "gpe.h"

struct gpe_ctx;

/* Handle GPE_EV_SUBMIT. Return the value for @ev->ret. */
int gpe_submit(struct gpe_ctx *ctx, struct gpe_ev_submit *ev);

#endif /* GPE_GROUP_SUBMIT_H */
