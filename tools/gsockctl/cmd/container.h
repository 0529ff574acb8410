/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl container. */
#ifndef GSOCKCTL_CMD_CONTAINER_H
#define GSOCKCTL_CMD_CONTAINER_H

#include "gsockctl.h"

/* The verbs of that name in gsockctl(8). Return the exit status. */
int container_attach(struct cmd *cmd);
int container_detach(struct cmd *cmd);
int container_hook(struct cmd *cmd);
int container_show(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_CONTAINER_H */
