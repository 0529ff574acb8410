// SPDX-License-Identifier: GPL-2.0
/*
 * Sends at a fixed rate, and measures how long its messages take to come back.
 *
 *	paced_member send GROUP MEMBERS ORDER BYTES RATE MS
 *	paced_member read GROUP
 *	paced_member connect GROUP
 *	paced_member visit GROUP MS
 *
 * The sender waits for MEMBERS members and prints "ready". For MS milliseconds
 * it then offers RATE messages a second, in the order that is named ORDER. A message
 * that is refused stays due, so the time that it is blocked counts as latency.
 * The result is one line of names and numbers.
 *
 * A reader discards messages, and fails when it is suspended. "connect"
 * prints "ready", and stays an idle client. For MS milliseconds, "visit" connects,
 * sends a safe message, waits until that is stable and closes, again and again.
 */
#define _GNU_SOURCE
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <gsock.h>
#include "sockets.h"

/* The median is that of so many most recent messages. */
#define SAMPLES_MAX 1024

static union {
	struct group_event ev;
	uint64_t due_us;
	char bytes[65536];
} in, out;

static struct {
	uint64_t n, sum_us, max_us, suspended;
	uint64_t recent_us[SAMPLES_MAX];
} seen;

static uint64_t now_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000000ULL + t.tv_nsec / 1000;
}

/* Read one record into @seen. Return its flags, or -1 if there is none. */
static int read_one(int fd, int flags)
{
	struct iovec iov = { &in, sizeof(in) };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1 };
	uint64_t us;

	if (recvmsg(fd, &m, flags) <= 0)
		return -1;
	if (m.msg_flags & MSG_NOTIFICATION) {
		seen.suspended += in.ev.type == GROUP_EV_SUSPENDED;
		return m.msg_flags;
	}
	/* The messages of visitors are not timed. */
	if (!in.due_us)
		return m.msg_flags;
	us = now_us() - in.due_us;
	seen.recent_us[seen.n++ % SAMPLES_MAX] = us;
	seen.sum_us += us;
	if (us > seen.max_us)
		seen.max_us = us;
	return m.msg_flags;
}

static void await_members(int fd, unsigned int members)
{
	int flags;

	do {
		flags = read_one(fd, 0);
		if (flags < 0)
			err(1, "waiting for members");
	} while (!(flags & MSG_NOTIFICATION) || in.ev.type != GROUP_EV_VIEW ||
		 in.ev.members < members);
}

static int compare_times(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	if (x == y)
		return 0;
	return x < y ? -1 : 1;
}

static uint64_t median_us(void)
{
	size_t n = seen.n < SAMPLES_MAX ? seen.n : SAMPLES_MAX;

	qsort(seen.recent_us, n, sizeof(seen.recent_us[0]), compare_times);
	return seen.recent_us[n / 2];
}

static void offer(int fd, size_t bytes, unsigned int rate, unsigned int ms)
{
	uint64_t now = now_us(), end = now + ms * 1000ULL, sent = 0;

	for (out.due_us = now; now < end; now = now_us()) {
		struct pollfd p = { .fd = fd, .events = POLLIN };
		struct timespec wait = { .tv_nsec = 100000000 };

		if (now < out.due_us) {
			wait.tv_nsec = (out.due_us - now) * 1000;
		} else if (send(fd, &out, bytes, MSG_DONTWAIT) >= 0) {
			out.due_us += 1000000 / rate;
			wait.tv_nsec = 0;
			sent++;
		} else if (errno == EAGAIN) {
			p.events |= POLLOUT;
		} else {
			err(1, "send");
		}
		ppoll(&p, 1, &wait, NULL);
		while (read_one(fd, MSG_DONTWAIT) >= 0)
			;
	}
	printf("sent %lu delivered %lu mean_ms %lu max_ms %lu suspended %lu "
	       "median_us %lu\n",
	       sent, seen.n, seen.n ? seen.sum_us / seen.n / 1000 : 0,
	       seen.max_us / 1000, seen.suspended, median_us());
}

static void visit(const struct sockaddr_group *addr, unsigned int ms)
{
	uint64_t end = now_us() + ms * 1000ULL, start, visits = 0, max_us = 0;

	for (start = now_us(); start < end; start = now_us()) {
		int fd = group_socket();

		if (connect(fd, (const struct sockaddr *)addr, sizeof(*addr)) ||
		    set_int(fd, GROUP_ORDER, GROUP_ORDER_SAFE) ||
		    send(fd, &out, 64, 0) < 0 || set_int(fd, GROUP_FLUSH, -1))
			err(1, "visit");
		close(fd);

		if (now_us() - start > max_us)
			max_us = now_us() - start;
		if (!visits++)
			puts("ready");
		usleep(20000);
	}
	printf("visits %lu max_ms %lu\n", visits, max_us / 1000);
}

int main(int argc, char **argv)
{
	int fd = group_socket();
	struct sockaddr_group addr;

	if (argc != 3 && argc != 4 && (argc != 8 || atoi(argv[6]) < 2))
		errx(2, "usage: see the source");
	setlinebuf(stdout);
	addr = addr_of(argv[2]);
	if (argc == 4) {
		visit(&addr, atoi(argv[3]));
		return 0;
	}
	if (!strcmp(argv[1], "connect")) {
		if (connect(fd, (struct sockaddr *)&addr, sizeof(addr)))
			err(1, "connect");
		puts("ready");
		return pause();
	}
	if (set_int(fd, GROUP_EVENTS,
		    GROUP_EV_VIEW | GROUP_EV_SUSPENDED) ||
	    bind(fd, (struct sockaddr *)&addr, sizeof(addr)))
		err(1, "bind");
	if (argc == 3) {
		while (!seen.suspended && read_one(fd, 0) >= 0)
			;
		errx(1, "suspended or evicted");
	}
	await_members(fd, atoi(argv[3]));
	if (set_int(fd, GROUP_ORDER, gsock_order_from_name(argv[4])))
		err(1, "order");
	puts("ready");
	offer(fd, atoi(argv[5]), atoi(argv[6]), atoi(argv[7]));
	return 0;
}
