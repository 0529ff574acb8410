/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl cluster. */
#ifndef GSOCKCTL_CMD_CLUSTER_H
#define GSOCKCTL_CMD_CLUSTER_H

#include "gsockctl.h"

int cluster_init(struct cmd *cmd);
int cluster_standalone(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_CLUSTER_H */
