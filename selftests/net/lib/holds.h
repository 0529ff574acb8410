/* SPDX-License-Identifier: GPL-2.0 */
/* For tests that take and lose a hold without the toolkit. */
#ifndef HOLDS_H
#define HOLDS_H

#include "sockets.h"

/* Set GROUP_HOLD for an exclusive lock. Return 0 or a negative errno. */
static inline int set_hold(int fd, unsigned int stop_ms, unsigned int flags)
{
	struct group_hold hold = { .count = 1, .tolerance_ms = 1000, .stop_ms = stop_ms,
				   .flags = flags };

	return setsockopt(fd, SOL_GROUP, GROUP_HOLD, &hold, sizeof(hold)) ? -errno : 0;
}

/* Become the holder in group @name, with the smallest queue. Return the socket, or -1. */
static inline int join_as_holder(const char *name, unsigned int stop_ms)
{
	struct group_props props = { .msg_max = 1 };
	int fd = group_socket(), rcvbuf = 1;

	setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &rcvbuf, sizeof(rcvbuf));
	setsockopt(fd, SOL_GROUP, GROUP_PROPS, &props, sizeof(props));
	if (set_hold(fd, stop_ms, 0) || try_join(fd, name) || !wait_for(fd, POLLOUT) ||
	    set_hold(fd, stop_ms, GROUP_HOLD_HELD)) {
		close(fd);
		return -1;
	}
	return fd;
}

/* Request the eviction of the member @fd. Return 0 or a negative errno. */
static inline int evict_self(int fd)
{
	struct sockaddr_group self;
	socklen_t len = sizeof(self);

	if (getsockname(fd, (struct sockaddr *)&self, &len) ||
	    setsockopt(fd, SOL_GROUP, GROUP_EVICT, &self, len))
		return -errno;
	return 0;
}

#endif /* HOLDS_H */
