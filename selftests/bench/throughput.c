// SPDX-License-Identifier: GPL-2.0
/*
 * Throughput benchmark for AF_GROUP and, for comparison, for TIPC groups and
 * for UDP unicast to each receiver.
 *
 *	bench_throughput send GROUP SIZE SECONDS [MEMBERS [COUNT]]
 *	bench_throughput recv GROUP
 *	bench_throughput tipcsend TYPE SIZE SECONDS MEMBERS
 *	bench_throughput tipcrecv TYPE
 *	bench_throughput udpsend PORT SIZE SECONDS ADDR...
 *	bench_throughput udprecv PORT
 *
 * A sender waits for MEMBERS members. It stops after SECONDS, after COUNT
 * messages or on SIGTERM, and then sends an empty message as the end marker.
 * $ORDER, a GROUP_ORDER_*, overrides the group's order. If $LOOPBACK is set, an
 * AF_GROUP sender also reads its own messages. A receiver that detects loss,
 * duplication, corruption or reordering exits with status 1.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <linux/group.h>
#include <linux/tipc.h>
#include "payload.h"

/* Receive timeout. */
#define SILENCE_MS 20000

static int join(const char *name, int loopback)
{
	struct sockaddr_group a = { .sgr_family = AF_GROUP };
	int fd = socket(AF_GROUP, SOCK_SEQPACKET, 0);
	int events = 1 << GROUP_EV_VIEW | 1 << GROUP_EV_EVICTED;

	strncpy(a.sgr_name, name, GROUP_NAME_MAX);
	if (fd < 0 ||
	    setsockopt(fd, SOL_GROUP, GROUP_EVENTS, &events, 4) ||
	    setsockopt(fd, SOL_GROUP, GROUP_LOOPBACK, &loopback, 4) ||
	    bind(fd, (struct sockaddr *)&a, sizeof(a)))
		die(name);
	return fd;
}

static ssize_t next(int fd, int *flags)
{
	struct iovec iov = { buf, sizeof(buf) };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1 };
	struct pollfd p = { .fd = fd, .events = POLLIN };
	ssize_t n = recvmsg(fd, &m, MSG_DONTWAIT);

	while (n < 0 && errno == EAGAIN) {
		if (poll(&p, 1, SILENCE_MS) != 1) {
			errno = ETIMEDOUT;
			return -1;
		}
		n = recvmsg(fd, &m, MSG_DONTWAIT);
	}
	*flags = m.msg_flags;
	return n;
}

static void wait_members(int fd, unsigned int members)
{
	struct group_event *ev = (void *)buf;
	int flags;

	do {
		if (next(fd, &flags) < 0)
			die("waiting for members");
	} while (!(flags & MSG_NOTIFICATION) || ev->type != GROUP_EV_VIEW ||
		 ev->members < members);
}

static void send_one(int fd, size_t size)
{
	if (send(fd, buf, size, 0) < 0)
		die("send");
}

static volatile sig_atomic_t terminated;

static void on_term(int sig)
{
	terminated = sig;
}

static void set_order(int fd)
{
	const char *text = getenv("ORDER");
	int order = text ? atoi(text) : 0;

	if (text && setsockopt(fd, SOL_GROUP, GROUP_ORDER, &order, 4))
		die("order");
}

/* Read and check own messages from number *@seq up to @end, while there are any. */
static void read_own(int fd, uint64_t *seq, uint64_t end, int flags)
{
	for (; *seq < end; ++*seq) {
		ssize_t len = recv(fd, buf, sizeof(buf), flags);

		if (len < 0 && errno == EAGAIN)
			return;
		if (len <= 0 || !is_intact(buf, *seq, len))
			die("own message");
	}
}

static void send_all(int fd, size_t size, double seconds, uint64_t count,
		     int loopback)
{
	double start = now();
	uint64_t seq = 0, own = 0;

	do {
		fill(seq, size);
		send_one(fd, size);
		if (++seq % OWN_BATCH == 0 && loopback)
			read_own(fd, &own, seq, MSG_DONTWAIT);
	} while ((seq % 16 || now() - start < seconds) &&
		 (!count || seq < count) && !terminated);
	if (loopback)
		read_own(fd, &own, seq, 0);
	report_sent(seq, size, start);
}

static int send_group(const char *name, size_t size, double seconds,
		      unsigned int members, uint64_t count)
{
	int loopback = !!getenv("LOOPBACK");
	int fd = join(name, loopback);
	int none = 0;

	wait_members(fd, members);
	set_order(fd);
	signal(SIGTERM, on_term);
	/* Unread events would block the sender through flow control. */
	if (setsockopt(fd, SOL_GROUP, GROUP_EVENTS, &none, sizeof(none)))
		die("events");
	send_all(fd, size, seconds, count, loopback);
	send_one(fd, 0);
	close(fd);
	return 0;
}

static int recv_group(const char *name)
{
	uint64_t n = 0, wrong = 0;
	int fd = join(name, 1), flags;
	ssize_t len;

	for (;;) {
		len = next(fd, &flags);
		if (len < 0 || !(flags & MSG_EOR)) {
			report_received(n, wrong);
			die(len < 0 ? "recv" : "left");
		}
		if (flags & MSG_NOTIFICATION)
			continue;
		if (!len)
			break;
		wrong += !is_intact(buf, n, len);
		n++;
	}
	return report_received(n, wrong);
}

static int join_tipc(int type, int flags)
{
	struct tipc_group_req req = { .type = type,
				      .scope = TIPC_CLUSTER_SCOPE,
				      .flags = flags };
	int fd = socket(AF_TIPC, SOCK_RDM, 0);

	if (fd < 0 ||
	    setsockopt(fd, SOL_TIPC, TIPC_GROUP_JOIN, &req, sizeof(req)))
		die("TIPC");
	return fd;
}

/* A message without an address goes to all other members. */
static int send_tipc(int type, size_t size, double seconds, int members)
{
	int fd = join_tipc(type, TIPC_GROUP_MEMBER_EVTS), flags;

	/* There is an event for each member that joins. */
	while (--members > 0)
		if (next(fd, &flags) < 0)
			die("waiting for members");
	send_all(fd, size, seconds, 0, 0);
	send_one(fd, 1);
	close(fd);
	return 0;
}

/*
 * Read until the end marker, which has one byte because TIPC drops empty
 * messages.
 */
static int recv_plain(int fd, int reliable)
{
	uint64_t n = 0, wrong = 0;
	ssize_t len;
	int flags;

	while ((len = next(fd, &flags)) > 1) {
		wrong += reliable && !is_intact(buf, n, len);
		n++;
	}
	if (len < 0)
		die("recv");
	return report_received(n, wrong);
}

static int send_udp(int port, size_t size, double seconds, char **addr, int n)
{
	struct sockaddr_in to = { .sin_family = AF_INET,
				  .sin_port = htons(port) };
	int fd = socket(AF_INET, SOCK_DGRAM, 0), i, k;
	uint64_t seq = 0;
	double start = now();

	do {
		fill(seq, size);
		for (i = 0; i < n; i++) {
			inet_pton(AF_INET, addr[i], &to.sin_addr);
			sendto(fd, buf, size, 0, (struct sockaddr *)&to,
			       sizeof(to));
		}
		seq++;
	} while (seq % 16 || now() - start < seconds);
	for (k = 0; k < 50; k++) {
		for (i = 0; i < n; i++) {
			inet_pton(AF_INET, addr[i], &to.sin_addr);
			sendto(fd, buf, 1, 0, (struct sockaddr *)&to,
			       sizeof(to));
		}
		usleep(2000);
	}
	report_sent(seq, size, start);
	return 0;
}

/* Report the datagrams that arrive; loss is not an error. */
static int recv_udp(int port)
{
	struct sockaddr_in a = { .sin_family = AF_INET,
				 .sin_port = htons(port) };
	int fd = socket(AF_INET, SOCK_DGRAM, 0);

	if (bind(fd, (struct sockaddr *)&a, sizeof(a)))
		die("bind");
	return recv_plain(fd, 0);
}

int main(int argc, char **argv)
{
	size_t size = argc > 3 ? strtoul(argv[3], NULL, 0) : 0;

	pattern_init();
	if (size > GROUP_MSG_MAX || argc < 3)
		goto usage;
	if (argc >= 5 && !strcmp(argv[1], "send"))
		return send_group(argv[2], size, atof(argv[4]),
				  argc > 5 ? atoi(argv[5]) : 1,
				  argc > 6 ? strtoull(argv[6], NULL, 0) : 0);
	if (argc == 3 && !strcmp(argv[1], "recv"))
		return recv_group(argv[2]);
	if (argc == 6 && !strcmp(argv[1], "tipcsend"))
		return send_tipc(atoi(argv[2]), size, atof(argv[4]),
				 atoi(argv[5]));
	if (argc == 3 && !strcmp(argv[1], "tipcrecv"))
		return recv_plain(join_tipc(atoi(argv[2]), 0), 1);
	if (argc > 5 && !strcmp(argv[1], "udpsend"))
		return send_udp(atoi(argv[2]), size, atof(argv[4]), argv + 5,
				argc - 5);
	if (argc == 3 && !strcmp(argv[1], "udprecv"))
		return recv_udp(atoi(argv[2]));
usage:
	fprintf(stderr,
		"bench_throughput: send GROUP SIZE SECONDS [MEMBERS [COUNT]] | "
		"recv GROUP | tipcsend TYPE SIZE SECONDS MEMBERS | tipcrecv "
		"TYPE | udpsend PORT SIZE SECONDS ADDR... | udprecv PORT; SIZE "
		"up to %d\n",
		GROUP_MSG_MAX);
	return 2;
}
