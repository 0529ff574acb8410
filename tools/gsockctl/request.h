/* SPDX-License-Identifier: GPL-2.0 */
/* Requests to change a group: by netlink for root, and as a client for other users. */
#ifndef GSOCKCTL_REQUEST_H
#define GSOCKCTL_REQUEST_H

#include "gsockctl.h"

/* Time to wait for the cluster to accept a client, or its request. */
#define REQUEST_TIMEOUT_SECONDS 10
/* The pause between two attempts of a request by netlink, which can be lost. */
#define REPEAT_MS 20

/* Return 0 if @name can be that of a group, or print an error and return the exit status. */
int check_group_name(const struct cmd *cmd, const char *name);

/* One attempt of a request by netlink for the group @name. Return 0 or -errno. */
typedef int attempt_fn(struct gsock_ctx *ctx, const char *name, void *arg);
/*
 * Call @attempt until it no longer returns -EAGAIN, and return its result. Root changes a
 * group by netlink, since other users could take all places for clients.
 */
int repeat_request(attempt_fn *attempt, const char *name, void *arg);

/* Return a client socket of the group, which appears in no view, or -errno. */
int connect_client(const char *name);
/* Report the result of a request from a client socket. @denied describes -EPERM. */
int report_change(const struct cmd *cmd, const char *name, int ret,
		  const char *denied);

#endif /* GSOCKCTL_REQUEST_H */
