/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Installs the views of groups one after the other, and tells the host.
 * Layer group: may use base, wire, stream.
 */
#ifndef GPE_GROUP_INSTALL_H
#define GPE_GROUP_INSTALL_H

#include "gpe.h"

struct gpe_ctx;

/* Tells the local members of all groups that they are suspended. */
void gpe_groups_suspend(struct gpe_ctx *ctx);
/* Does all that is due in groups, as far as the output has room. */
void gpe_group_pump(struct gpe_ctx *ctx);

#endif /* GPE_GROUP_INSTALL_H */
