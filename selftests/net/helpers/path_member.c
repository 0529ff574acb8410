// SPDX-License-Identifier: GPL-2.0
/*
 * The two ends of a flow that fills a path, for test_autotune.sh and test_tcp_share.sh.
 *
 *	path_member [-t] [-b BUFFER] [-s SIZE] [-u UID] [-i IDLE] ROLE NAME MS [WARM_UP_MS]
 *
 * The roles are pairs: "send" and "read" use the messages of the group NAME, "donate"
 * and "fetch" a state transfer in it, and "tcp-send" and "tcp-read" a connection to the
 * IPv4 address NAME. The first of a pair writes for MS. The second discards what arrives
 * in WARM_UP_MS, and then measures for MS. Each prints a line of named figures, in bytes
 * and bytes per second. -b fixes the socket buffers, and -u changes the user. -i first
 * joins that many other groups, without traffic. -t sends in total order, whose credit
 * returns after one round trip; that of the default order takes two.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <linux/sockios.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include "sockets.h"

enum { TCP_PORT = 5001, STREAM_BYTES = 65536, OUTQ_INTERVAL = 16 };

static union {
	struct group_event ev;
	char bytes[GROUP_MSG_MAX];
} buf;

static int buffer, size = 8000, duration_ms, warm_up_ms;
static bool total_order;
static const char *name;

static double seconds(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

static void next_event(int fd)
{
	if (recv(fd, &buf, sizeof(buf), 0) <= 0)
		err(1, "waiting for an event");
}

/* Join the group with the GROUP_XFER_* @flags. Without any, wait for the other end. */
static int enter(int flags)
{
	struct group_xfer xfer = { .flags = flags };
	int fd = group_socket(), half = buffer / 2;

	/* The kernel doubles these values. */
	if (buffer &&
	    (setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &half, sizeof(half)) ||
	     setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &half, sizeof(half))))
		err(1, "buffers");
	if (flags && setsockopt(fd, SOL_GROUP, GROUP_XFER, &xfer, sizeof(xfer)))
		err(1, "GROUP_XFER");
	if (set_int(fd, GROUP_EVENTS, flags ? 0 : GROUP_EV_VIEW) ||
	    set_int(fd, GROUP_LOOPBACK, 0) || try_join(fd, name))
		err(1, "joining %s", name);

	while (!flags && buf.ev.members < 2)
		next_event(fd);
	if (set_int(fd, GROUP_EVENTS, 0))
		err(1, "events");
	return fd;
}

/* Wait for a transfer in which this member has the GROUP_STATE_* @role, and accept it. */
static int accept_transfer(int fd, unsigned int role)
{
	do {
		next_event(fd);
		if (buf.ev.state == GROUP_STATE_NONE)
			puts("founded");
	} while (buf.ev.state != role);

	return accept(fd, NULL, NULL);
}

/* Return the bytes per second that arrive at @fd after the warm-up. */
static double read_rate(int fd)
{
	double first = 0, start = 0, now, bytes = 0;

	do {
		ssize_t len = recv(fd, &buf, sizeof(buf), 0);

		if (len <= 0)
			err(1, "recv");

		now = seconds();
		first = first ?: now;
		if (start)
			bytes += len;
		else if (now >= first + warm_up_ms / 1e3)
			start = now;
	} while (!start || now < start + duration_ms / 1e3);

	return bytes / (now - start);
}

static void read_messages(void)
{
	struct group_status status;
	socklen_t len = sizeof(status);
	int fd = enter(0);
	double rate = read_rate(fd);

	if (getsockopt(fd, SOL_GROUP, GROUP_STATUS, &status, &len))
		err(1, "GROUP_STATUS");
	printf("rate %.0f limit %llu\n", rate, status.limit_bytes);
}

static void send_messages(void)
{
	int fd = enter(0), unstable, most = 0;
	double end = seconds() + duration_ms / 1e3;

	if (total_order && set_int(fd, GROUP_ORDER, GROUP_ORDER_TOTAL))
		err(1, "GROUP_ORDER");

	while (seconds() < end) {
		for (int i = 0; i < OUTQ_INTERVAL; i++)
			if (send(fd, &buf, size, 0) < 0)
				err(1, "send");

		if (ioctl(fd, SIOCOUTQ, &unstable))
			err(1, "SIOCOUTQ");
		if (unstable > most) {
			most = unstable;
			printf("unstable %d\n", most);
		}
	}
}

/* Write until the time is over, or the reader has gone. */
static void write_stream(int fd)
{
	double end = seconds() + duration_ms / 1e3;

	while (seconds() < end)
		if (send(fd, &buf, STREAM_BYTES, MSG_NOSIGNAL) < 0)
			break;
}

static int open_tcp(bool passive)
{
	struct sockaddr_in addr = { .sin_family = AF_INET,
				    .sin_port = htons(TCP_PORT),
				    .sin_addr.s_addr = inet_addr(name) };
	int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;

	if (!passive) {
		if (connect(fd, (struct sockaddr *)&addr, sizeof(addr)))
			err(1, "connect");
		return fd;
	}

	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) ||
	    bind(fd, (struct sockaddr *)&addr, sizeof(addr)) || listen(fd, 1))
		err(1, "listen");
	puts("listening");
	return accept(fd, NULL, NULL);
}

static void join_idle_groups(int count)
{
	char idle[GROUP_NAME_MAX];

	while (count--) {
		snprintf(idle, sizeof(idle), "idle%d.%d", getpid(), count);
		if (try_join(group_socket(), idle))
			err(1, "joining %s", idle);
	}
}

static void run(const char *role)
{
	int fd;

	if (!strcmp(role, "send")) {
		send_messages();
	} else if (!strcmp(role, "read")) {
		read_messages();
	} else if (!strcmp(role, "donate")) {
		fd = enter(GROUP_XFER_DONATE);
		write_stream(accept_transfer(fd, GROUP_STATE_DONOR));
	} else if (!strcmp(role, "fetch")) {
		fd = enter(GROUP_XFER_RECEIVE);
		fd = accept_transfer(fd, GROUP_STATE_RECIPIENT);
		printf("rate %.0f\n", read_rate(fd));
	} else if (!strcmp(role, "tcp-send")) {
		write_stream(open_tcp(false));
	} else if (!strcmp(role, "tcp-read")) {
		printf("rate %.0f\n", read_rate(open_tcp(true)));
	} else {
		errx(2, "unknown role %s", role);
	}
}

int main(int argc, char **argv)
{
	int option;

	while ((option = getopt(argc, argv, "b:i:s:tu:")) != -1) {
		if (option == 'b')
			buffer = atoi(optarg);
		else if (option == 'i')
			join_idle_groups(atoi(optarg));
		else if (option == 's')
			size = atoi(optarg);
		else if (option == 't')
			total_order = true;
		else if (option != 'u' || setuid(atoi(optarg)))
			errx(2, "usage: see the source");
	}
	if (argc - optind < 3 || size < 1 || size > GROUP_MSG_MAX)
		errx(2, "usage: see the source");

	name = argv[optind + 1];
	duration_ms = atoi(argv[optind + 2]);
	if (argc - optind > 3)
		warm_up_ms = atoi(argv[optind + 3]);

	setlinebuf(stdout);
	run(argv[optind]);
	return 0;
}
