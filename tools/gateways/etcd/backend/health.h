/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Whether the gateway can serve. It cannot while its node has no quorum, or while the
 * store does not reply. etcd's clients stay with a server for as long as its connection
 * works, so the gateway must notice this by itself, and send them to another one.
 */
#ifndef ETCD_HEALTH_H
#define ETCD_HEALTH_H

#include <gsock/loop.h>

enum health {
	HEALTH_UNKNOWN, /* the store has yet to reply for the first time */
	HEALTH_SERVING,
	HEALTH_UNAVAILABLE,
};

/* Begin to watch the store, after store_open(). Exit if the module is missing. */
void health_start(struct gsock_loop *loop);
/* Stop that, and count as unavailable from now on. */
void health_stop(void);
enum health health_state(void);
/* Return why the gateway is unavailable, or "". */
const char *health_reason(void);

#endif /* ETCD_HEALTH_H */
