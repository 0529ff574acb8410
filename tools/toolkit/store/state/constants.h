/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The limits and intervals that all parts of the replica share. */
#ifndef STORE_STATE_CONSTANTS_H
#define STORE_STATE_CONSTANTS_H

#include "client/protocol.h"

/* Replicas and spares in one group. */
#define PEERS_MAX 16
/* The size of a text that says what the replica waits for. */
#define REASON_MAX STORE_ERRMSG_MAX

/* The interval of heartbeats. Timeouts count ticks, so that a pause causes none. */
#define TICK_MS 1000

#endif /* STORE_STATE_CONSTANTS_H */
