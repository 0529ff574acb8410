/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl peer. */
#ifndef GSOCKCTL_CMD_PEER_H
#define GSOCKCTL_CMD_PEER_H

#include "gsockctl.h"
#include "print.h"

/* Maximum number of addresses in one peer-add request. */
#define ADDRS_MAX 8

extern const struct field peer_fields[];

int peer_add(struct cmd *cmd);
int peer_del(struct cmd *cmd);
int peer_show(struct cmd *cmd);

/* Parse up to ADDRS_MAX addresses of one node. Return 0 or the exit status. */
int peer_parse_args(const struct cmd *cmd, struct inaddr *addr, int *n);
/* Add @n addresses as the peers of one node. Return 0 or -errno. */
int peer_add_addrs(struct gsock_ctx *ctx, const struct inaddr *addr, int n);

#endif /* GSOCKCTL_CMD_PEER_H */
