/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl socket. */
#ifndef GSOCKCTL_CMD_SOCKET_H
#define GSOCKCTL_CMD_SOCKET_H

#include "gsockctl.h"

int socket_show(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_SOCKET_H */
