// SPDX-License-Identifier: GPL-2.0
/*
 * large_group GROUP: join GROUP with so many sockets that the delivery of each message
 * exhausts the lock budget. Then print "ready", and wait for a signal.
 */
#include <err.h>
#include <stdio.h>
#include <sys/resource.h>
#include "sockets.h"

/* More than GSK_LOCK_BUDGET / GSK_COST_VISIT. */
#define MEMBERS 4000

int main(int argc, char **argv)
{
	struct rlimit files = { 2 * MEMBERS, 2 * MEMBERS };
	int i, fd;

	if (argc != 2)
		errx(2, "usage: large_group GROUP");
	if (setrlimit(RLIMIT_NOFILE, &files))
		err(1, "setrlimit");

	for (i = 0; i < MEMBERS; i++) {
		fd = group_socket();
		if (try_join(fd, argv[1]))
			err(1, "member %d", i);
	}
	if (!(wait_for(fd, POLLOUT) & POLLOUT))
		errx(1, "the last member has not joined");

	printf("ready\n");
	fflush(stdout);
	pause();
	return 0;
}
