/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl peer. */
#ifndef GSOCKCTL_CMD_PEER_H
#define GSOCKCTL_CMD_PEER_H

#include "gsockctl.h"
#include "print.h"

extern const struct field peer_fields[];

int peer_show(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_PEER_H */
