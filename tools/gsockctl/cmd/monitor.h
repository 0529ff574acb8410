/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl monitor. */
#ifndef GSOCKCTL_CMD_MONITOR_H
#define GSOCKCTL_CMD_MONITOR_H

#include "gsockctl.h"

int monitor_run(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_MONITOR_H */
