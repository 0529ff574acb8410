/* SPDX-License-Identifier: GPL-2.0 */
/* The stored detection time, which keeps the grants of long leases valid across reboots. */
#ifndef GSOCKCTL_CONFIG_DETECT_H
#define GSOCKCTL_CONFIG_DETECT_H

#include <stdint.h>

/*
 * Call this before the node gets the detection time @detect_ms. A failure to store it only
 * causes a warning, since a longer time may be what a stopped cluster needs.
 */
void detect_store(uint64_t detect_ms);
/*
 * Call this before a node without a bearer starts with @detect_ms. If it had a longer time
 * before, sleep until the leases from then have ended: at most 53 s. A signal ends the process.
 */
void detect_await_old_leases(uint64_t detect_ms);

#endif /* GSOCKCTL_CONFIG_DETECT_H */
