/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl counters. */
#ifndef GSOCKCTL_CMD_COUNTERS_H
#define GSOCKCTL_CMD_COUNTERS_H

#include "gsockctl.h"

int counters_show(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_COUNTERS_H */
