/* SPDX-License-Identifier: GPL-2.0 */
/* The group socket of the ring. */
#ifndef HOST_SOCKET_H
#define HOST_SOCKET_H

#include "host/node.h"
#include "ring/ring.h"

/**
 * struct group_socket - a struct ring_socket on the kernel's group
 * @ops: for ring_init()
 * @node: the kernel's node
 * @fd: the descriptor to poll, or -1. It changes whenever the ring joins again
 * @rx: the last record
 * @last_error: the error that was last logged, so that retries do not repeat it
 */
struct group_socket {
	struct ring_socket ops;
	struct node *node;
	int fd;
	struct gsock_rx *rx;
	int last_error;
};

/* Return 0 or -errno. The ring opens the socket. */
int group_socket_init(struct group_socket *socket, struct node *node);
void group_socket_free(struct group_socket *socket);

#endif /* HOST_SOCKET_H */
