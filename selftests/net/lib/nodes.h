/* SPDX-License-Identifier: GPL-2.0 */
/* For programs that open sockets on several of the nodes that ../lib.sh creates. */
#ifndef NODES_H
#define NODES_H

#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Enter the network namespace of @node. Existing sockets stay on their nodes. */
static inline void enter(int node)
{
	char path[32];
	int fd;

	snprintf(path, sizeof(path), "/run/netns/n%d", node);
	fd = open(path, O_RDONLY);
	if (setns(fd, CLONE_NEWNET))
		abort();
	close(fd);
}

#endif /* NODES_H */
