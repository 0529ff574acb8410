/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Reports to the service manager, in the protocol of sd_notify(3). Without
 * NOTIFY_SOCKET in the environment, these functions do nothing.
 */
#ifndef GSOCK_NOTIFY_H
#define GSOCK_NOTIFY_H

#include "cmd.h"

/* If the unit has WatchdogSec=, report from now on that the loop of @cmd is running. */
void notify_start(struct cmd *cmd);
/* Report that gsock is ready. "systemctl status" shows @status, and any @detail. */
void notify_status(const char *status, const char *detail);

#endif /* GSOCK_NOTIFY_H */
