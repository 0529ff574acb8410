/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSOCKCTL_CMD_PERF_H
#define GSOCKCTL_CMD_PERF_H

#include "gsockctl.h"

int perf_server_run(struct cmd *cmd);
int perf_client_run(struct cmd *cmd);

#endif /* GSOCKCTL_CMD_PERF_H */
