// SPDX-License-Identifier: GPL-2.0
/*
 * costly_reader GROUP: discard the messages of GROUP through a socket that has 100,000 epoll
 * watches, so that each wake-up takes milliseconds. Prints "ready" once they exist.
 */
#define _GNU_SOURCE
#include <err.h>
#include <stdio.h>
#include <sys/epoll.h>
#include "sockets.h"

enum { COPIES = 400, INSTANCES = 250 };

int main(int argc, char **argv)
{
	struct epoll_event event = { .events = EPOLLIN };
	int fd, copy[COPIES], i, j;
	char byte;

	if (argc != 2)
		errx(2, "usage: costly_reader GROUP");
	fd = join(argv[1]);
	if (fd < 0)
		err(1, "join");

	for (i = 0; i < COPIES; i++)
		copy[i] = dup(fd);
	for (i = 0; i < INSTANCES; i++) {
		int epoll = epoll_create1(0);

		for (j = 0; j < COPIES; j++)
			if (epoll_ctl(epoll, EPOLL_CTL_ADD, copy[j], &event))
				err(1, "epoll_ctl");
	}
	puts("ready");
	fflush(stdout);

	while (recv(fd, &byte, 1, 0) >= 0)
		;
	err(1, "recv");
}
