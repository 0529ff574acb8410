/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSOCKCTL_CMD_EXPEL_H
#define GSOCKCTL_CMD_EXPEL_H

#include "gsockctl.h"

int expel_run(struct cmd *cmd);
int readmit_run(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_EXPEL_H */
