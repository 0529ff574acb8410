/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl node track. */
#ifndef GSOCKCTL_CMD_TRACK_H
#define GSOCKCTL_CMD_TRACK_H

#include "gsockctl.h"

int track_run(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_TRACK_H */
