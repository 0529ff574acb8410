/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl bearer. */
#ifndef GSOCKCTL_CMD_BEARER_H
#define GSOCKCTL_CMD_BEARER_H

#include "gsockctl.h"

int bearer_show(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_BEARER_H */
