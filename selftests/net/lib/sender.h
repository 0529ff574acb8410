/* SPDX-License-Identifier: GPL-2.0 */
/*
 * For tests with a sender and a receiver that may have a socket filter. The sender is on
 * this node, or in the network namespace that the environment variable SENDER names.
 */
#ifndef SENDER_H
#define SENDER_H

#include <linux/filter.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include "sockets.h"

/* Join on the sender's node, with loopback off. */
static inline int sender(const char *group)
{
	const char *name = getenv("SENDER");
	int fd, here = -1, there = -1;
	char path[64];

	if (name) {
		snprintf(path, sizeof(path), "/run/netns/%s", name);
		here = open("/proc/self/ns/net", O_RDONLY);
		there = open(path, O_RDONLY);
		if (setns(there, CLONE_NEWNET))
			return -1;
	}
	fd = join(group);
	if (name && setns(here, CLONE_NEWNET))
		return -1;
	close(here);
	close(there);
	return fd < 0 || set_int(fd, GROUP_LOOPBACK, 0) ? -1 : fd;
}

/* Attach a filter that accepts messages whose byte at offset @at is @letter. */
static inline int attach_filter(int fd, char letter, unsigned int at)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, at),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, letter, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 1),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog prog = { sizeof(code) / sizeof(*code), code };

	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &prog,
			  sizeof(prog)) ? -errno : 0;
}

static inline long filtered(int fd)
{
	struct group_status st;

	return status_of(fd, &st) ? -1 : (long)st.filtered;
}

/* Wait until the filter has dropped @n messages. */
static inline bool dropped(int fd, long n)
{
	uint64_t end = now_ms() + DEADLINE_MS;

	while (filtered(fd) != n)
		if (now_ms() > end || usleep(1000))
			return false;
	return true;
}

#endif /* SENDER_H */
