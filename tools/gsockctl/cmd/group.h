/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl group, member and counters. */
#ifndef GSOCKCTL_CMD_GROUP_H
#define GSOCKCTL_CMD_GROUP_H

#include "gsockctl.h"
#include "print.h"

extern const struct field group_fields[];

int group_show(struct cmd *cmd);
int group_set(struct cmd *cmd);
int group_del(struct cmd *cmd);
int member_show(struct cmd *cmd);
int member_evict(struct cmd *cmd);
int counters_show(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_GROUP_H */
