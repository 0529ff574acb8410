/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl access. */
#ifndef GSOCKCTL_CMD_ACCESS_H
#define GSOCKCTL_CMD_ACCESS_H

#include "gsockctl.h"

/* The verbs "add" and "del", and the verb "show". Return the exit status. */
int access_change(struct cmd *cmd);
int access_show(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_ACCESS_H */
