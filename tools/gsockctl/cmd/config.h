/* SPDX-License-Identifier: GPL-2.0 */
/* The commands that change or print the configuration. */
#ifndef GSOCKCTL_CMD_CONFIG_H
#define GSOCKCTL_CMD_CONFIG_H

#include "gsockctl.h"

/* Run any command that could also be a line of the file, such as "peer add". */
int change_run(struct cmd *cmd);
int save_run(struct cmd *cmd);
int restore_run(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_CONFIG_H */
