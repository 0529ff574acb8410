/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl cat --client and --query. */
#ifndef GSOCKCTL_CMD_CLIENT_H
#define GSOCKCTL_CMD_CLIENT_H

#include "gsockctl.h"

#define NO_TIMEOUT (-1)

/**
 * struct client_options - what a client does
 * @order: the delivery order of the lines, or GROUP_ORDER_DEFAULT
 * @keep: go on printing responses after the end of the input
 * @query: send each line as a query
 * @replies: replies to collect for a query; 0: one from each member
 * @timeout_ms: the limit of each wait for the group, or NO_TIMEOUT
 */
struct client_options {
	int order;
	bool keep;
	bool query;
	uint32_t replies;
	int timeout_ms;
};

/*
 * Connect the unbound, nonblocking socket @fd to the group that @cmd names, and send it
 * standard input. Return the exit status, or -errno if the connection has failed, which
 * the caller reports.
 */
int client_run(const struct cmd *cmd, const struct client_options *options,
	       int fd);

#endif /* GSOCKCTL_CMD_CLIENT_H */
