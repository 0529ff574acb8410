/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* All connections: their scheduling, their limits and their end. */
#ifndef ETCD_SERVER_H
#define ETCD_SERVER_H

#include <gsock/loop.h>

/* Connections beyond --connections, which may yet show that they are due a place. */
#define SPARE_HANDSHAKES 16

void server_start(struct gsock_loop *loop);
/* Disconnect all clients, and stop. */
void server_stop(void);
/* Take over @fd, a nonblocking connection from @peer. */
void server_add(int fd, const char *peer);
/* Do the work that the last step of the loop has left. Call this after each step. */
void server_run(void);
/* Fail all calls, tell the clients so as far as possible without waiting, and disconnect. */
void server_disconnect_all(void);

#endif /* ETCD_SERVER_H */
