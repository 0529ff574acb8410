/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of a configuration as a whole. */
#ifndef GSOCKCTL_CONFIG_CHECK_H
#define GSOCKCTL_CONFIG_CHECK_H

#include "config/model.h"

/*
 * Check the lines of a file against each other. Return 0, or print an error, set
 * @cmd->line to its line, and return the exit status.
 */
int conf_check_lines(struct cmd *cmd, const struct conf *conf);
/* Print a warning if the version was set too late to permit a rollback. */
void warn_version(struct gsock_ctx *ctx);

#endif /* GSOCKCTL_CONFIG_CHECK_H */
