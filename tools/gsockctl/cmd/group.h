/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl group. */
#ifndef GSOCKCTL_CMD_GROUP_H
#define GSOCKCTL_CMD_GROUP_H

#include "gsockctl.h"
#include "print.h"

extern const struct field group_fields[];

int group_show(struct cmd *cmd);
int group_set(struct cmd *cmd);
int group_del(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_GROUP_H */
