/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl cat. */
#ifndef GSOCKCTL_CMD_CAT_H
#define GSOCKCTL_CMD_CAT_H

#include "gsockctl.h"

int cat_run(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_CAT_H */
