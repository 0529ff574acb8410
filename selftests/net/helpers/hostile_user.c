// SPDX-License-Identifier: GPL-2.0
/*
 * hostile_user PROCESSES: does all that may disturb others. Each process joins
 * groups in a loop, twice each, and never reads. The first process sends the
 * largest messages; the others let a sender wait in each of their groups. Sockets
 * that are there for long are closed, and it begins again. Prints "busy" when a
 * join was refused for the first time. Ends when it is killed.
 *
 * It runs only when no other process wants the processor (SCHED_IDLE). So what
 * others lose is what the kernel does for it outside of its own time.
 */
#define _GNU_SOURCE
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include "sockets.h"

#define PAIRS	500
#define LARGE	30	/* with the largest messages: they take 2 MiB each */

static int fd[PAIRS][2];

/* A member with a queue that is soon full, unless @large. */
static int join_group(const char *name, int large)
{
	struct group_props p = { .msg_max = large ? 0 : 1000 };
	int fd = group_socket(), min_rcvbuf = 1, err;

	if (fd < 0)
		return -1;
	setsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, sizeof(p));
	if (!large)
		setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &min_rcvbuf, sizeof(min_rcvbuf));
	err = try_join(fd, name);
	if (!err)
		return fd;
	close(fd);
	errno = -err;
	return -1;
}

/* Returns whether a join was refused. */
static int disturb(int *pair, const char *name, int large)
{
	static char big[GROUP_MSG_MAX];
	int i, refused = 0;

	for (i = 0; i < 2; i++) {
		if (pair[i] > 0)
			close(pair[i]);
		pair[i] = join_group(name, large);
		refused |= pair[i] < 0 && errno == EDQUOT;
	}
	for (i = 0; i < 20; i++)
		if (send(pair[0], big, large ? sizeof(big) : 1000,
			 MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
			break;
	return refused;
}

int main(int argc, char **argv)
{
	struct rlimit lim = { 2 * PAIRS + 24, 2 * PAIRS + 24 };
	int n = argc > 1 ? atoi(argv[1]) : 1, reported = 0;
	struct sched_param param = { 0 };
	unsigned int i;
	char name[40];

	if (sched_setscheduler(0, SCHED_IDLE, &param) ||
	    setrlimit(RLIMIT_NOFILE, &lim))
		return 2;
	while (n > 1 && fork())
		n--;
	for (i = 0;; i++) {
		snprintf(name, sizeof(name), "attack%d-%u", n, i);
		if (disturb(fd[i % (n == 1 ? LARGE : PAIRS)], name, n == 1) &&
		    !reported++) {
			puts("busy");
			fflush(stdout);
		}
	}
}
