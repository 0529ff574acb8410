// SPDX-License-Identifier: GPL-2.0
/*
 * A replica for the state transfer tests. Its state is a checksum of all
 * delivered messages. It receives the state when it joins, and donates it to
 * later members. On the message "stop" every member prints its checksum and
 * exits; the checksums must be equal, whenever each member joined.
 *
 *	state_member GROUP BYTES MESSAGES [die | ignore | poll | reject | stop]
 *
 * BYTES is the padding that follows the checksum; the recipient checks it. The member sends
 * MESSAGES messages, one for each record that it reads. The modes are:
 *
 *	die	exit halfway through donating the state
 *	ignore	never call accept() as a donor
 *	poll	use nonblocking descriptors, and wait in poll()
 *	reject	read the state, but never confirm it
 *	stop	take no part in state transfer; send "stop" and exit
 */
#define _GNU_SOURCE
#include <errno.h>
#include <linux/group.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static struct {
	uint64_t sum;
	uint64_t messages;
} state;

/* Byte i of the padding is pattern[i % PERIOD]. A prime reveals misplaced blocks. */
#define PERIOD 65521
static char block[65536], pattern[PERIOD + sizeof(block)];
static size_t bytes;
static const char *mode = "";
static int sock;

static void die(const char *what)
{
	perror(what);
	exit(1);
}

/* Accept a state transfer. Return its descriptor, or -1 if the transfer has failed. */
static int accept_transfer(void)
{
	struct sockaddr_group from;
	socklen_t len = sizeof(from);
	int fd = accept4(sock, (struct sockaddr *)&from, &len,
			 strcmp(mode, "poll") ? 0 : SOCK_NONBLOCK);

	if (fd >= 0 && (from.sgr_family != AF_GROUP || !from.sgr_port))
		die("accept returned no member address");
	return fd;
}

/* Like write() if @events is POLLOUT, else like read(). Wait if @fd is nonblocking. */
static ssize_t io(int fd, void *buf, size_t len, short events)
{
	struct pollfd p = { .fd = fd, .events = events };
	ssize_t n;

	do {
		n = events == POLLOUT ? write(fd, buf, len) :
					read(fd, buf, len);
	} while (n < 0 && errno == EAGAIN && poll(&p, 1, -1) == 1);
	return n;
}

static bool write_all(int fd, void *p, size_t n)
{
	char *at = p;
	ssize_t ret;

	for (; n; n -= ret, at += ret) {
		ret = io(fd, at, n, POLLOUT);
		if (ret <= 0)
			return false;
	}
	return true;
}

static void donate(void)
{
	size_t left = bytes;
	bool ok;
	int fd;

	if (!strcmp(mode, "ignore"))
		return;
	fd = accept_transfer();
	if (fd < 0)
		return;
	ok = write_all(fd, &state, sizeof(state));
	while (ok && left) {
		size_t n = left < sizeof(block) ? left : sizeof(block);

		if (!strcmp(mode, "die") && left <= bytes / 2) {
			printf("dying\n");
			_exit(0);
		}
		ok = write_all(fd, pattern + (bytes - left) % PERIOD, n);
		left -= n;
	}
	if (ok && !shutdown(fd, SHUT_WR))
		printf("donated\n");
	close(fd);
}

static void receive_state(void)
{
	size_t got = 0;
	ssize_t n = 0;
	int fd = accept_transfer();

	if (fd < 0) {
		printf("accept failed: %s\n", strerror(errno));
		return;
	}
	while (got < sizeof(state)) {
		n = io(fd, (char *)&state + got, sizeof(state) - got, POLLIN);
		if (n <= 0)
			break;
		got += n;
	}
	printf("receiving\n");
	for (got = 0; n > 0; got += n > 0 ? n : 0) {
		n = io(fd, block, sizeof(block), POLLIN);
		if (n > 0 && memcmp(block, pattern + got % PERIOD, n) &&
		    strcmp(mode, "reject"))
			die("the state is corrupt");
	}
	/* Without a pause, the retries would occupy the CPU. */
	if (!strcmp(mode, "reject"))
		poll(NULL, 0, 200);
	else if (n < 0 || shutdown(fd, SHUT_RD))
		printf("transfer aborted: %s\n", strerror(errno));
	else
		printf("received %zu\n", got);
	close(fd);
}

static void handle_event(const struct group_event *ev)
{
	if (ev->type != GROUP_EV_STATE)
		return;
	if (ev->state == GROUP_STATE_DONOR)
		donate();
	else if (ev->state == GROUP_STATE_RECIPIENT)
		receive_state();
	else if (ev->state == GROUP_STATE_NONE)
		printf("initialized\n");
	else if (ev->state == GROUP_STATE_KEEP)
		printf("resumed\n");
	else
		printf(ev->state == GROUP_STATE_WAIT ? "waiting\n" :
						       "conflict\n");
}

static void join(const char *name)
{
	struct group_xfer st = { .flags = GROUP_XFER_DONATE };
	struct sockaddr_group addr = { .sgr_family = AF_GROUP };

	snprintf(addr.sgr_name, sizeof(addr.sgr_name), "%s", name);
	/* Retry on ENOMEM, which selftests/debug/fail_alloc.sh injects. */
	do {
		sock = socket(AF_GROUP,
			      SOCK_SEQPACKET |
				      (strcmp(mode, "poll") ? 0 :
							      SOCK_NONBLOCK),
			      0);
	} while (sock < 0 && errno == ENOMEM);
	if (sock < 0 ||
	    (strcmp(mode, "stop") &&
	     setsockopt(sock, SOL_GROUP, GROUP_XFER, &st, sizeof(st))))
		die("socket");
	while (bind(sock, (struct sockaddr *)&addr, sizeof(addr)))
		if (errno != ENOMEM)
			die("bind");
}

int main(int argc, char **argv)
{
	struct pollfd p = { .events = POLLIN };
	uint64_t number = getpid();
	char buf[4096];
	int left;

	if (argc < 4)
		return 2;
	setvbuf(stdout, NULL, _IOLBF, 0);
	bytes = strtoull(argv[2], NULL, 0);
	left = atoi(argv[3]);
	mode = argc > 4 ? argv[4] : "";
	for (size_t i = 0; i < sizeof(pattern); i++)
		pattern[i] = i < PERIOD ? rand() : pattern[i - PERIOD];
	join(argv[1]);
	if (!strcmp(mode, "stop"))
		return send(sock, "stop", 4, 0) != 4;
	p.fd = sock;
	for (;;) {
		struct iovec iov = { buf, sizeof(buf) };
		struct msghdr msg = { .msg_iov = &iov, .msg_iovlen = 1 };
		ssize_t n;

		if (poll(&p, 1, -1) != 1)
			die("poll");
		n = recvmsg(sock, &msg, 0);
		if (n < 0 && errno == ENOMEM)
			continue;
		if (n < 0)
			die("recv");
		if (msg.msg_flags & MSG_NOTIFICATION) {
			handle_event((struct group_event *)buf);
		} else if (n == 4) {
			printf("sum %llx of %llu\n",
			       (unsigned long long)state.sum,
			       (unsigned long long)state.messages);
			return 0;
		} else if (n == 8) {
			memcpy(&number, buf, 8);
			state.sum = state.sum * 31 + number;
			state.messages++;
		}
		if (left-- > 0) {
			number = number * 6364136223846793005ULL + 1;
			send(sock, &number, 8, MSG_DONTWAIT);
		}
	}
}
