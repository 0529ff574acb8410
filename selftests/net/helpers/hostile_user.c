// SPDX-License-Identifier: GPL-2.0
/*
 * hostile_user PROCESSES: try to degrade the service for other users, until
 * killed. Each process joins groups in a loop, with two sockets each, and never
 * reads. The first process sends messages of the maximum size; the others block
 * a sender in each of their groups. The oldest sockets are closed to make way
 * for new ones. Prints "busy" when a join first fails with EDQUOT.
 *
 * The processes run as SCHED_IDLE, so any slowdown of other users is caused by
 * kernel work that is not accounted to the attacker.
 */
#define _GNU_SOURCE
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include "sockets.h"

#define PAIRS	500
#define LARGE	30	/* groups with maximum-size messages; each takes 2 MiB */

static int fd[PAIRS][2];

/* Join group @name, with the smallest receive buffer unless @large. */
static int join_group(const char *name, int large)
{
	struct group_props p = { .msg_max = large ? 0 : 1000 };
	int fd = group_socket(), min_rcvbuf = 1, err;

	if (fd < 0)
		return -1;
	setsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, sizeof(p));
	if (!large)
		setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &min_rcvbuf,
			   sizeof(min_rcvbuf));
	err = try_join(fd, name);
	if (!err)
		return fd;
	close(fd);
	errno = -err;
	return -1;
}

/* Replace a pair of members, and fill their queues. Return true on EDQUOT. */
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
