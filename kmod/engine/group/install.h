/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Installation of group views in order, and their delivery to local members. */
#ifndef GPE_GROUP_INSTALL_H
#define GPE_GROUP_INSTALL_H

#include "gpe.h"

struct gpe_ctx;

/* Notify the local members of all groups that the node is suspended, once. */
void gpe_groups_suspend(struct gpe_ctx *ctx);
/* End the suspension of all groups. Return false if memory is short. */
bool gpe_groups_resume(struct gpe_ctx *ctx);
/* Deliver the "suspended" and "resumed" records; false if the output is full. */
bool gpe_quorum_recs_output(struct gpe_ctx *ctx);
/* Run the pending work of all groups, until the output is full. */
void gpe_group_output(struct gpe_ctx *ctx);

#endif /* GPE_GROUP_INSTALL_H */
