/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl key. */
#ifndef GSOCKCTL_CMD_KEY_H
#define GSOCKCTL_CMD_KEY_H

#include "gsockctl.h"

int key_generate(struct cmd *cmd);
int key_add(struct cmd *cmd);
int key_use(struct cmd *cmd);
int key_del(struct cmd *cmd);
int key_show(struct cmd *cmd);

/* Parse the only argument as a key id or "none". Return 0 or the exit status. */
int key_parse_args(const struct cmd *cmd, uint32_t *id);

#endif /* GSOCKCTL_CMD_KEY_H */
