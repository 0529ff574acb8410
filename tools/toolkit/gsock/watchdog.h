/* SPDX-License-Identifier: GPL-2.0 */
/* A watchdog device, which resets the machine if the holder of a lock hangs. */
#ifndef GSOCK_WATCHDOG_H
#define GSOCK_WATCHDOG_H

#include "cmd.h"

/**
 * struct watchdog - a device of watchdog-api.rst in the kernel's documentation
 * @path: the device, or NULL for none, with which all functions do nothing
 * @timeout_s: the seconds from the last feeding to the reset
 * @fd: the device while it is armed, or -1
 */
struct watchdog {
	const char *path;
	int timeout_s;
	int fd;
};

/* Start the timer. Return false, after a message, if the device is not suitable. */
bool watchdog_arm(struct watchdog *dog, const struct cmd *cmd);
/* Restart the timer, if the device is armed. */
void watchdog_feed(const struct watchdog *dog);
/* Stop the timer. This takes effect when all processes have closed the device. */
void watchdog_disarm(struct watchdog *dog);

#endif /* GSOCK_WATCHDOG_H */
