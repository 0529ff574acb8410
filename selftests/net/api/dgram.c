// SPDX-License-Identifier: GPL-2.0
/*
 * Best-effort delivery: SOCK_DGRAM sockets and GROUP_ORDER_LOSSY. Without
 * arguments, run the single-node tests. With arguments, act as a member for
 * test_dgram.sh and test_dgram_partition.sh:
 *
 *	api_dgram send NAME N	wait for a second member, then send N sequence numbers
 *	api_dgram read NAME N	read until sequence number N or higher
 *	api_dgram flood NAME N	send at full speed for N ms
 *	api_dgram pulse NAME N	send every N ms, and print events, losses and progress
 */
#include <stdio.h>
#include <stdlib.h>
#include "harness.h"
#include "sockets.h"

static int dgram(const char *name)
{
	int fd = socket(AF_GROUP, SOCK_DGRAM, 0), on = 1, err;

	setsockopt(fd, SOL_SOCKET, SO_RXQ_OVFL, &on, sizeof(on));
	err = try_join(fd, name);
	if (err || !(wait_for(fd, POLLOUT) & POLLOUT))
		return err ? err : -ETIMEDOUT;
	return fd;
}

/*
 * Receive a message and store its SO_RXQ_OVFL count in @missed. Return the
 * sequence number in the payload, or -1 if there is no message.
 */
static long recv_seq(int fd, unsigned int *missed, int flags)
{
	char ctl[256], text[GROUP_LOSSY_MAX];
	struct iovec iov = { text, sizeof(text) };
	struct msghdr msg = { .msg_iov = &iov, .msg_iovlen = 1,
			      .msg_control = ctl, .msg_controllen = sizeof(ctl) };
	struct cmsghdr *cmsg;
	long nr;

	if (recvmsg(fd, &msg, flags) < (ssize_t)sizeof(nr))
		return -1;
	for (cmsg = CMSG_FIRSTHDR(&msg); cmsg; cmsg = CMSG_NXTHDR(&msg, cmsg))
		if (cmsg->cmsg_type == SO_RXQ_OVFL)
			memcpy(missed, CMSG_DATA(cmsg), sizeof(*missed));
	memcpy(&nr, text, sizeof(nr));
	return nr;
}

static int send_seq(int fd, long nr, size_t size)
{
	char text[GROUP_LOSSY_MAX] = "";

	memcpy(text, &nr, sizeof(nr));
	return send(fd, text, size, 0) == (ssize_t)size ? 0 : -errno;
}

/* A member that does not read blocks no sender, and its drops are counted. */
TEST(slow_consumer_drops_messages)
{
	int a = dgram("slow"), b = dgram("slow"), off = 0, i, round, read = 0;
	unsigned int missed = 0;
	struct group_status st;
	long last = -1, nr;

	ASSERT_LE(0, a);
	ASSERT_LE(0, b);
	setsockopt(a, SOL_GROUP, GROUP_LOOPBACK, &off, sizeof(off));
	for (round = 0; round < 6; round++) {
		for (i = 0; i < 3000; i++)
			ASSERT_EQ(0, send_seq(a, round * 3000 + i, 1000));
		/* Read part of the queue, and all of it in the last round. */
		for (i = 0; i < 500 || round == 5; i++) {
			nr = recv_seq(b, &missed, MSG_DONTWAIT);
			if (nr < 0)
				break;
			ASSERT_LT(last, nr);
			last = nr;
			read++;
		}
	}
	/* The sender has loopback off, so its queue is empty. */
	ASSERT_EQ(0, status_of(a, &st));
	EXPECT_EQ(0, st.queued);
	EXPECT_LT(1000, read);
	EXPECT_LT(1000, (int)missed);
	ASSERT_EQ(0, status_of(b, &st));
	EXPECT_EQ(18000, read + (int)st.missed);
	EXPECT_EQ(0, st.queued);
	EXPECT_EQ(GROUP_STATUS_JOINED, st.state);
	close(a);
	close(b);
}

TEST(own_messages_do_not_block_a_sender)
{
	int fd = dgram("own"), i;
	struct group_status st;

	ASSERT_LE(0, fd);
	for (i = 0; i < 5000; i++)
		ASSERT_EQ(0, send_seq(fd, i, 1000));
	i = drain(fd);
	ASSERT_EQ(0, status_of(fd, &st));
	EXPECT_LT(0, i);
	EXPECT_EQ(5000, i + (int)st.missed);
	close(fd);
}

/* Return the errno with which the group refuses a socket of @type. */
static int refused(int type, const char *name)
{
	int fd = socket(AF_GROUP, type, 0), err = try_join(fd, name);
	socklen_t len = sizeof(err);

	if (!err && wait_for(fd, POLLERR) & POLLERR)
		getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &len);
	close(fd);
	return err;
}

TEST(unsupported_operations_are_rejected)
{
	struct group_xfer state = { .flags = GROUP_XFER_RECEIVE };
	int fd = socket(AF_GROUP, SOCK_DGRAM, 0), order = GROUP_ORDER_TOTAL;
	struct group_props p = { .order = GROUP_ORDER_FIFO }, got;
	static char text[GROUP_LOSSY_MAX + 1];
	socklen_t len = sizeof(got);
	int stream, ms = -1, stable = GROUP_EV_STABLE;

	EXPECT_EQ(-1, setsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, sizeof(p)));
	EXPECT_EQ(EINVAL, errno);
	EXPECT_EQ(-EINVAL, set_int(fd, GROUP_ORDER, order));
	EXPECT_EQ(-EOPNOTSUPP, set_int(fd, GROUP_EVENTS, stable));
	EXPECT_EQ(-1, setsockopt(fd, SOL_GROUP, GROUP_XFER, &state,
				 sizeof(state)));
	EXPECT_EQ(EOPNOTSUPP, errno);
	close(fd);
	fd = dgram("not");
	ASSERT_LE(0, fd);
	EXPECT_EQ(-1, send(fd, text, sizeof(text), 0));
	EXPECT_EQ(EMSGSIZE, errno);
	EXPECT_EQ(-1, setsockopt(fd, SOL_GROUP, GROUP_FLUSH, &ms, sizeof(ms)));
	EXPECT_EQ(EOPNOTSUPP, errno);
	ASSERT_EQ(0, getsockopt(fd, SOL_GROUP, GROUP_PROPS, &got, &len));
	EXPECT_EQ(GROUP_ORDER_LOSSY, got.order);
	EXPECT_EQ(1 << GROUP_ORDER_LOSSY, got.orders);
	EXPECT_EQ(GROUP_LOSSY_MAX, got.msg_max);
	/* Neither socket type can join a group of the other type. */
	EXPECT_EQ(EPROTOTYPE, refused(SOCK_SEQPACKET, "not"));
	stream = join("stream");
	EXPECT_EQ(EPROTOTYPE, refused(SOCK_DGRAM, "stream"));
	close(stream);
	close(fd);
}

/* In a SOCK_SEQPACKET group, best-effort messages also bypass flow control. */
TEST(lossy_order_in_a_seqpacket_group)
{
	int a = join("mixed"), b = join("mixed"), off = 0, i, n;
	static char text[GROUP_LOSSY_MAX];
	struct group_status st;

	setsockopt(a, SOL_GROUP, GROUP_LOOPBACK, &off, sizeof(off));
	n = fill(a, 1000);
	ASSERT_LT(0, n);
	setsockopt(a, SOL_GROUP, GROUP_ORDER, &(int){ GROUP_ORDER_LOSSY },
		   sizeof(int));
	for (i = 0; i < 3000; i++)
		ASSERT_EQ(1000, send(a, text, 1000, 0));
	ASSERT_EQ(0, status_of(b, &st));
	EXPECT_EQ(GROUP_STATUS_JOINED, st.state);
	EXPECT_EQ(3000, st.missed);
	EXPECT_EQ(n, drain(b));
	ASSERT_EQ(1000, send(a, text, 1000, 0));
	EXPECT_EQ(1, drain(b));
	close(a);
	close(b);
}

static int send_numbers(int fd, long n)
{
	struct group_view view = {};
	int off = 0;
	long i;

	setsockopt(fd, SOL_GROUP, GROUP_LOOPBACK, &off, sizeof(off));
	while (view.members < 2) {
		socklen_t len = sizeof(view);

		usleep(1000);
		getsockopt(fd, SOL_GROUP, GROUP_VIEW, &view, &len);
	}
	/* Send extra messages, because the last ones may be lost. */
	for (i = 0; i < n + 100; i++) {
		if (send_seq(fd, i, 100))
			return 1;
		usleep(i < n ? 100 : 10000);
	}
	return 0;
}

static int read_numbers(int fd, long n)
{
	unsigned int missed = 0;
	long nr, last = -1, read = 0;

	do {
		nr = recv_seq(fd, &missed, 0);
		if (nr <= last)
			return 1;
		last = nr;
		read++;
	} while (nr < n);
	printf("read %ld missed %u of %ld\n", read, missed, nr + 1);
	return read + missed != nr + 1;
}

static int flood(int fd, long ms)
{
	uint64_t end = now_ms() + ms;
	long i;

	for (i = 0; now_ms() < end; i++)
		if (send_seq(fd, i, 1000))
			return 1;
	printf("sent %ld\n", i);
	return 0;
}

/* The sequence numbers that pulse() has received from one member. */
struct pulse_peer {
	struct sockaddr_group addr;
	long nr;
	uint64_t at_ms;
	uint64_t pause_ms;
};

static void pulse_message(const struct sockaddr_group *from, long nr)
{
	static struct pulse_peer peers[8];
	struct pulse_peer *p = &peers[from->sgr_node % 8];
	uint64_t now = now_ms();

	if (memcmp(&p->addr, from, sizeof(*from))) {
		p->pause_ms = 0;
	} else if (nr != p->nr + 1) {
		printf("lost from %u\n", from->sgr_node);
	} else if (now - p->at_ms > p->pause_ms) {
		p->pause_ms = now - p->at_ms;
	}
	if (nr % 20 == 0)
		printf("heard %u, longest pause %u ms\n", from->sgr_node,
		       (unsigned int)p->pause_ms);
	p->addr = *from;
	p->nr = nr;
	p->at_ms = now;
}

/* Print the next record. Return false if there is none. */
static bool pulse_read(int fd)
{
	union {
		struct group_event ev;
		long nr;
	} buf;
	struct sockaddr_group from;
	struct iovec iov = { &buf, sizeof(buf) };
	struct msghdr msg = { &from, sizeof(from), &iov, 1, NULL, 0, 0 };

	if (recvmsg(fd, &msg, MSG_DONTWAIT) <= 0)
		return false;
	if (!(msg.msg_flags & MSG_NOTIFICATION))
		pulse_message(&from, buf.nr);
	else if (buf.ev.type == GROUP_EV_VIEW)
		printf("view %u\n", buf.ev.members);
	else if (buf.ev.resumed == GROUP_RESUMED_REJOINED)
		puts("rejoined");
	else
		puts("suspended");
	return true;
}

static int pulse(int fd, long ms)
{
	long nr;

	setlinebuf(stdout);
	set_int(fd, GROUP_EVENTS,
		GROUP_EV_VIEW | GROUP_EV_SUSPENDED |
			GROUP_EV_RESUMED);
	for (nr = 0;; nr++) {
		struct pollfd out = { .fd = fd, .events = POLLOUT };

		if (poll(&out, 1, 0) != 1 ||
		    send(fd, &nr, sizeof(nr), MSG_DONTWAIT) < 0)
			puts("blocked");
		usleep(ms * 1000);
		while (pulse_read(fd))
			;
	}
	return 1;
}

static int member(char **argv)
{
	int fd = dgram(argv[2]);

	if (fd < 0)
		return 1;
	if (argv[1][0] == 'p')
		return pulse(fd, atol(argv[3]));
	if (argv[1][0] == 'f')
		return flood(fd, atol(argv[3]));
	return argv[1][0] == 's' ? send_numbers(fd, atol(argv[3])) :
				   read_numbers(fd, atol(argv[3]));
}

#define main run_tests
TEST_HARNESS_MAIN
#undef main

int main(int argc, char **argv)
{
	return argc == 4 ? member(argv) : run_tests(argc, argv);
}
