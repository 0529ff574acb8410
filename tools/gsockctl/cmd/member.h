/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl member. */
#ifndef GSOCKCTL_CMD_MEMBER_H
#define GSOCKCTL_CMD_MEMBER_H

#include "gsockctl.h"

int member_show(struct cmd *cmd);
int member_evict(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_MEMBER_H */
