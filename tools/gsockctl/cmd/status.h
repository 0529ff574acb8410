/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl status. */
#ifndef GSOCKCTL_CMD_STATUS_H
#define GSOCKCTL_CMD_STATUS_H

#include "gsockctl.h"

int status_run(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_STATUS_H */
