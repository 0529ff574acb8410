/* SPDX-License-Identifier: GPL-2.0 */
/* The stored detection time, which keeps the grants of long leases valid across reboots. */
#ifndef GSOCKCTL_CONFIG_DETECT_H
#define GSOCKCTL_CONFIG_DETECT_H

#include "gsockctl.h"

/*
 * Record that the node has accepted the detection time @detect_ms. A failure only causes a
 * warning, since a longer time may be what a stopped cluster needs.
 */
void detect_store(uint64_t detect_ms);
/*
 * Make the node allow for the leases of the stored time. Call this before it gets its first
 * bearer. Return 0 or the exit status.
 */
int detect_restore(const struct cmd *cmd, struct gsock_ctx *ctx);

#endif /* GSOCKCTL_CONFIG_DETECT_H */
