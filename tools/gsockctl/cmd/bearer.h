/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl bearer. */
#ifndef GSOCKCTL_CMD_BEARER_H
#define GSOCKCTL_CMD_BEARER_H

#include "gsockctl.h"

int bearer_add(struct cmd *cmd);
int bearer_del(struct cmd *cmd);
int bearer_show(struct cmd *cmd);

/* Print a note if the node has no bearer. */
void bearer_warn_if_none(struct gsock_ctx *ctx);

#endif /* GSOCKCTL_CMD_BEARER_H */
