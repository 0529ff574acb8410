/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl why. */
#ifndef GSOCKCTL_CMD_WHY_H
#define GSOCKCTL_CMD_WHY_H

#include "gsockctl.h"

int why_run(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_WHY_H */
