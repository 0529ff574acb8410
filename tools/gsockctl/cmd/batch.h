/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl save, restore and -b. */
#ifndef GSOCKCTL_CMD_BATCH_H
#define GSOCKCTL_CMD_BATCH_H

#include "gsockctl.h"

int save_run(struct cmd *cmd);
int restore_run(struct cmd *cmd);

/*
 * Apply all commands in @file, or none. "-" is standard input. With @whole, the
 * file is the whole configuration: delete the bearers and peers that it omits.
 */
int batch_run_file(struct cmd *cmd, const char *file, bool whole);

/*
 * Fill @conf with the changes that restore would make, without making them or
 * printing errors. The caller calls conf_free(). Return false if the
 * configuration file exists, but is unreadable or invalid.
 */
bool batch_read_saved(struct gsock_ctx *ctx, struct conf *conf);

#endif /* GSOCKCTL_CMD_BATCH_H */
