/* SPDX-License-Identifier: GPL-2.0 */
/* The socket of the service manager, with the protocol of sd_notify(3). */
#ifndef TOOLS_MANAGER_H
#define TOOLS_MANAGER_H

#include <stdbool.h>

/*
 * Send @text to NOTIFY_SOCKET, and return whether it was sent. This never waits: a manager
 * that hangs must not block, for example, the holder of a lock.
 */
bool manager_report(const char *text);

#endif /* TOOLS_MANAGER_H */
