// SPDX-License-Identifier: GPL-2.0
/*
 * The members of test_bulk.sh.
 *
 *	bulk_member read GROUP
 *	bulk_member flood GROUP MEMBERS BYTES BUFFER
 *	bulk_member time GROUP MEMBERS COUNT
 *
 * A reader discards messages, and fails if their numbers are not consecutive. The other
 * two wait for MEMBERS members. "flood" multicasts until it is killed, with socket
 * buffers of BUFFER bytes unless that is 0. "time" sends COUNT safe messages of 64 bytes,
 * and prints the median time until it has read its own, in microseconds.
 */
#define _GNU_SOURCE
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include "sockets.h"

enum { TIMED_MAX = 100, TIMED_BYTES = 64, TIMED_GAP_US = 3000 };

static union {
	struct group_event ev;
	uint64_t number;
	char bytes[GROUP_MSG_MAX];
} in, out;

static uint64_t now_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000000ULL + t.tv_nsec / 1000;
}

static int enter(const char *group, unsigned int members, int buffer)
{
	struct sockaddr_group addr = addr_of(group);
	int fd = group_socket();

	/* The kernel doubles these values. */
	buffer /= 2;
	if (buffer &&
	    (setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &buffer, sizeof(buffer)) ||
	     setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &buffer, sizeof(buffer))))
		err(1, "buffers");
	if (set_int(fd, GROUP_EVENTS, members ? GROUP_EV_VIEW : 0) ||
	    bind(fd, (struct sockaddr *)&addr, sizeof(addr)))
		err(1, "bind");

	while (in.ev.members < members)
		if (recv(fd, &in, sizeof(in), 0) <= 0)
			err(1, "waiting for members");
	if (set_int(fd, GROUP_EVENTS, 0))
		err(1, "events");
	return fd;
}

static void read_all(int fd)
{
	uint64_t expected = 0;

	/* Each sender begins with 0. */
	while (recv(fd, &in, sizeof(in), 0) > 0) {
		if (in.number && in.number != expected)
			errx(1, "message %lu in place of %lu", in.number, expected);
		expected = in.number + 1;
	}
	err(1, "recv");
}

static void flood(int fd, size_t bytes)
{
	for (;; out.number++) {
		if (send(fd, &out, bytes, 0) < 0)
			err(1, "send");
		while (recv(fd, &in, sizeof(in), MSG_DONTWAIT) > 0)
			;
	}
}

static int compare(const void *a, const void *b)
{
	return *(const int *)a - *(const int *)b;
}

static int median_us(int fd, int count)
{
	int us[TIMED_MAX], i;

	if (count < 1 || count > TIMED_MAX)
		errx(2, "COUNT must be 1 to %d", TIMED_MAX);
	if (set_int(fd, GROUP_ORDER, GROUP_ORDER_SAFE))
		err(1, "order");

	for (i = 0; i < count; i++, out.number++) {
		uint64_t start = now_us();

		if (send(fd, &out, TIMED_BYTES, 0) < 0 ||
		    recv(fd, &in, sizeof(in), 0) != TIMED_BYTES)
			err(1, "safe message");
		us[i] = now_us() - start;
		usleep(TIMED_GAP_US);
	}

	qsort(us, count, sizeof(us[0]), compare);
	return us[count / 2];
}

int main(int argc, char **argv)
{
	if (argc == 3 && !strcmp(argv[1], "read"))
		read_all(enter(argv[2], 0, 8 << 20));
	else if (argc == 6 && !strcmp(argv[1], "flood"))
		flood(enter(argv[2], atoi(argv[3]), atoi(argv[5])), atoi(argv[4]));
	else if (argc == 5 && !strcmp(argv[1], "time"))
		printf("%d\n", median_us(enter(argv[2], atoi(argv[3]), 0),
					 atoi(argv[4])));
	else
		errx(2, "usage: see the source");
	return 0;
}
