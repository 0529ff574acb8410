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
 * $ORDER, a GROUP_ORDER_*, overrides the group's order. The payload derives
 * from a sequence number, so a receiver detects loss, duplication, corruption
 * and reordering, and then exits with status 1.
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
#include <time.h>
#include <unistd.h>
#include <linux/group.h>
#include <linux/tipc.h>

#define SIZE_MAX_BYTES GROUP_MSG_MAX
/* Receive timeout. */
#define SILENCE_MS 20000

static unsigned char pattern[SIZE_MAX_BYTES + 256];
static unsigned char buf[SIZE_MAX_BYTES + 256];

static double now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

static void die(const char *what)
{
	fprintf(stderr, "bench_throughput: %s: %s\n", what, strerror(errno));
	exit(2);
}

/* Build message @seq: the sequence number, then the pattern at that offset. */
static void fill(uint64_t seq, size_t size)
{
	memcpy(buf, pattern + (seq & 255), size);
	if (size >= sizeof(seq))
		memcpy(buf, &seq, sizeof(seq));
}

static int is_intact(uint64_t seq, size_t size)
{
	if (size < sizeof(seq))
		return !memcmp(buf, pattern + (seq & 255), size);
	return !memcmp(buf, &seq, sizeof(seq)) &&
	       !memcmp(buf + 8, pattern + (seq & 255) + 8, size - 8);
}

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

static void send_all(int fd, size_t size, double seconds, uint64_t count)
{
	double start = now(), took;
	uint64_t seq = 0;

	do {
		fill(seq, size);
		send_one(fd, size);
		seq++;
	} while ((seq % 16 || now() - start < seconds) &&
		 (!count || seq < count) && !terminated);
	took = now() - start;
	printf("bench_throughput: sent %llu of %zu B, %.0f/s\n", (unsigned long long)seq,
	       size, seq / took);
}

static int send_group(const char *name, size_t size, double seconds,
		      unsigned int members, uint64_t count)
{
	int fd = join(name, 0);
	int none = 0;

	wait_members(fd, members);
	set_order(fd);
	signal(SIGTERM, on_term);
	/* Unread events would block the sender through flow control. */
	if (setsockopt(fd, SOL_GROUP, GROUP_EVENTS, &none, sizeof(none)))
		die("events");
	send_all(fd, size, seconds, count);
	send_one(fd, 0);
	close(fd);
	return 0;
}

static int report(uint64_t n, uint64_t wrong, double took)
{
	printf("bench_throughput: received %llu, wrong %llu, %.0f/s\n",
	       (unsigned long long)n, (unsigned long long)wrong,
	       took > 0 ? n / took : 0);
	return wrong || !n;
}

static int recv_group(const char *name)
{
	uint64_t n = 0, wrong = 0;
	double start = 0;
	int fd = join(name, 1), flags;
	ssize_t len;

	for (;;) {
		len = next(fd, &flags);
		if (len < 0 || !(flags & MSG_EOR)) {
			report(n, wrong, now() - start);
			die(len < 0 ? "recv" : "left");
		}
		if (flags & MSG_NOTIFICATION)
			continue;
		if (!len)
			break;
		if (!n)
			start = now();
		wrong += !is_intact(n, len);
		n++;
	}
	return report(n, wrong, now() - start);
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
	send_all(fd, size, seconds, 0);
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
	double start = 0;
	ssize_t len;
	int flags;

	while ((len = next(fd, &flags)) > 1) {
		if (!n)
			start = now();
		wrong += reliable && !is_intact(n, len);
		n++;
	}
	if (len < 0)
		die("recv");
	return report(n, wrong, now() - start);
}

static int send_udp(int port, size_t size, double seconds, char **addr, int n)
{
	struct sockaddr_in to = { .sin_family = AF_INET,
				  .sin_port = htons(port) };
	int fd = socket(AF_INET, SOCK_DGRAM, 0), i, k;
	uint64_t seq = 0;
	double start = now(), took;

	do {
		fill(seq, size);
		for (i = 0; i < n; i++) {
			inet_pton(AF_INET, addr[i], &to.sin_addr);
			sendto(fd, buf, size, 0, (struct sockaddr *)&to,
			       sizeof(to));
		}
		seq++;
	} while (seq % 16 || now() - start < seconds);
	took = now() - start;
	for (k = 0; k < 50; k++) {
		for (i = 0; i < n; i++) {
			inet_pton(AF_INET, addr[i], &to.sin_addr);
			sendto(fd, buf, 1, 0, (struct sockaddr *)&to,
			       sizeof(to));
		}
		usleep(2000);
	}
	printf("bench_throughput: sent %llu of %zu B, %.0f/s\n", (unsigned long long)seq,
	       size, seq / took);
	return 0;
}

/* Report the rate of the datagrams that arrive; loss is not an error. */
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
	size_t i, size = argc > 3 ? strtoul(argv[3], NULL, 0) : 0;

	for (i = 0; i < sizeof(pattern); i++)
		pattern[i] = i * 7 + (i >> 8);
	if (size > SIZE_MAX_BYTES || argc < 3)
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
	fprintf(stderr, "bench_throughput: send GROUP SIZE SECONDS [MEMBERS [COUNT]] | recv GROUP | tipcsend TYPE SIZE SECONDS MEMBERS | tipcrecv TYPE | udpsend PORT SIZE SECONDS ADDR... | udprecv PORT; SIZE up to %d\n",
		SIZE_MAX_BYTES);
	return 2;
}
