// SPDX-License-Identifier: GPL-2.0
/*
 * Which senders have to wait because a member has not read, and which not, on
 * one node. test_slow_consumer.sh has tests with several nodes.
 */
#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include "sockets.h"
#include "harness.h"

static char buf[GROUP_MSG_MAX];

/* Sends and reads @n messages; returns how many of them were taken in time. */
static int talk(int fd, int n, size_t size)
{
	uint64_t end = now_ms() + DEADLINE_MS;
	int i = 0;

	while (i < n && now_ms() < end) {
		i += send(fd, buf, size, MSG_DONTWAIT) == (ssize_t)size;
		drain(fd);
	}
	return i;
}

/* A member that costs little: the smallest queue, for messages up to @max. */
static int cheap(const char *name, int max)
{
	struct group_props p = { .msg_max = max };

	return join_with(name, &p, 1);
}

static uint32_t state_of(int fd)
{
	struct group_status st = { 0 };

	status_of(fd, &st);
	return st.state;
}

/* The member has left, and keeps its socket with something unread in it. */
TEST(member_that_has_left_does_not_hold_up_senders)
{
	int a = join("left"), b = join("left"), i;

	ASSERT_EQ(1000, send(b, buf, 1000, 0));
	ASSERT_TRUE(wait_for(a, POLLIN) & POLLIN);
	ASSERT_EQ(0, shutdown(a, SHUT_WR));
	ASSERT_TRUE(wait_for(a, POLLHUP) & POLLHUP);
	/* Three times as much as its queue may have. */
	EXPECT_EQ(300, talk(b, 300, 10000));
	/* It can still read what it had not read. */
	for (i = 0; recv(a, buf, sizeof(buf), 0) == 1000; i++)
		;
	EXPECT_EQ(1, i);
	close(a);
	close(b);
}

/* The queue of a member is full when it leaves: that gives its room back. */
TEST(member_that_leaves_gives_back_its_full_queue)
{
	int a = join("full"), b = join("full"), n;

	n = fill(b, 100);
	ASSERT_LT(500, n);
	drain(b);
	ASSERT_EQ(0, polled(b, POLLOUT));
	ASSERT_EQ(0, shutdown(a, SHUT_WR));
	EXPECT_TRUE(wait_for(b, POLLOUT) & POLLOUT);
	EXPECT_EQ(5000, talk(b, 5000, 100));
	/* 0 bytes: the end. */
	while (recv(a, buf, sizeof(buf), 0) > 0)
		n--;
	EXPECT_EQ(0, n);
	close(a);
	close(b);
}

TEST(evicted_member_does_not_hold_up_senders)
{
	int a = cheap("evicted", 1000), b = cheap("evicted", 1000), i;

	ASSERT_EQ(0, set_int(a, GROUP_EVENTS, 15));
	for (i = 0; i < 500 && state_of(a) != GROUP_ST_EVICTED; i++)
		close(cheap("evicted", 1000));
	ASSERT_EQ(GROUP_ST_EVICTED, state_of(a));
	EXPECT_EQ(100, talk(b, 100, 1000));
	close(a);
	close(b);
}

static uint64_t view_seq(int fd)
{
	struct group_view v = {};
	socklen_t len = sizeof(v);

	getsockopt(fd, SOL_GROUP, GROUP_VIEW, &v, &len);
	return v.id.seq;
}

/* Views do not pile up behind its unread messages, and those to all have their views. */
TEST(member_that_reads_no_views_keeps_few)
{
	enum { RUNS = 5 };
	struct group_props p = { .msg_max = 1 };
	int a = join_with("thin", &p, 8192), b = cheap("thin", 1), i, k, fd;
	uint64_t seq[RUNS];
	struct sockaddr_group to;
	socklen_t len = sizeof(to);
	struct group_status st;

	ASSERT_EQ(0, getsockname(a, (void *)&to, &len));
	for (i = 0; i < RUNS; i++) {
		/* Every other message is to it alone. */
		ASSERT_EQ(1, i % 2 ? sendto(b, "x", 1, 0, (void *)&to, len) :
				     send(a, "x", 1, 0));
		ASSERT_TRUE(i % 2 || wait_for(b, POLLIN) & POLLIN);
		seq[i] = view_seq(b);
		drain(b);
		for (k = 0; k < 100; k++) {
			fd = cheap("thin", 1);
			shutdown(fd, SHUT_WR);
			wait_for(fd, POLLHUP);
			close(fd);
		}
	}
	ASSERT_EQ(0, status_of(a, &st));
	EXPECT_NE(GROUP_ST_EVICTED, st.state);
	EXPECT_EQ(RUNS + (RUNS + 1) / 2, st.queued);
	for (i = 0; i < RUNS; i++) {
		EXPECT_TRUE(i % 2 || seq[i] == view_seq(a));
		ASSERT_EQ(1, recv(a, buf, sizeof(buf), MSG_DONTWAIT));
	}
	EXPECT_EQ(view_seq(b), view_seq(a));
	close(a);
	close(b);
}

/* A member of a group in which senders wait 100 ms for one that reads nothing. */
static int impatient(const char *name)
{
	struct group_props p = { .slow_ms = 100 };

	return join_with(name, &p, 0);
}

/* Peeking makes no room, so it does not count as reading. */
TEST(member_that_only_peeks_is_evicted)
{
	int a = impatient("peek"), b = impatient("peek");
	uint64_t end = now_ms() + DEADLINE_MS;

	while (state_of(a) != GROUP_ST_EVICTED && now_ms() < end) {
		fill(b, 10000);
		drain(b);
		ASSERT_EQ(10000, recv(a, buf, sizeof(buf), MSG_PEEK));
	}
	ASSERT_EQ(GROUP_ST_EVICTED, state_of(a));
	EXPECT_EQ(10000, recv(a, buf, sizeof(buf), MSG_PEEK));
	EXPECT_EQ(300, talk(b, 300, 10000));
	close(a);
	close(b);
}

/* The only descriptor of a member waits in a Unix socket, where nobody takes it. */
TEST(member_that_is_passed_to_nobody_is_evicted)
{
	int a = impatient("nobody"), b = impatient("nobody"), pair[2];
	union {
		char buf[CMSG_SPACE(sizeof(int))];
		struct cmsghdr align;
	} c = { .align = { CMSG_LEN(sizeof(int)), SOL_SOCKET, SCM_RIGHTS } };
	struct iovec iov = { buf, 1 };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1,
			    .msg_control = &c, .msg_controllen = sizeof(c) };

	ASSERT_EQ(0, socketpair(AF_UNIX, SOCK_STREAM, 0, pair));
	memcpy(CMSG_DATA(&c.align), &a, sizeof(a));
	ASSERT_EQ(1, sendmsg(pair[0], &m, 0));
	close(a);
	EXPECT_EQ(300, talk(b, 300, 10000));
	ASSERT_EQ(1, recvmsg(pair[1], &m, 0));
	memcpy(&a, CMSG_DATA(&c.align), sizeof(a));
	EXPECT_EQ(GROUP_ST_EVICTED, state_of(a));
	close(pair[0]);
	close(pair[1]);
	close(a);
	close(b);
}

static long slab_kb(void)
{
	FILE *f = fopen("/proc/meminfo", "r");
	char line[256];
	long kb = 0;

	while (f && fgets(line, sizeof(line), f))
		if (!strncmp(line, "SUnreclaim:", 11))
			kb = strtol(line + 11, NULL, 10);
	if (f)
		fclose(f);
	return kb;
}

/* A member that has left keeps no member lists of later views. */
TEST(member_that_has_left_keeps_no_views)
{
	enum { MEMBERS = 500, ROUNDS = 500 };
	struct rlimit lim = { 4096, 4096 };
	int gone, i, fd[MEMBERS];
	long before;

	setrlimit(RLIMIT_NOFILE, &lim);
	gone = cheap("pin", 1);
	for (i = 0; i < MEMBERS; i++)
		ASSERT_LE(0, fd[i] = cheap("pin", 1));
	set_int(gone, GROUP_EVENTS, 15);
	close(cheap("pin", 1));
	ASSERT_EQ(0, shutdown(gone, SHUT_WR));
	ASSERT_TRUE(wait_for(gone, POLLHUP) & POLLHUP);
	before = slab_kb();
	for (i = 0; i < ROUNDS; i++)
		close(cheap("pin", 1));
	/*
	 * If it did, these would be 1,000 lists of 12 kB, which take 16 kB
	 * each.
	 */
	EXPECT_GT(8000, slab_kb() - before);
	close(gone);
	for (i = 0; i < MEMBERS; i++)
		close(fd[i]);
}

/* A program sends in a loop, and reads all of it afterwards. */
TEST(own_messages_can_be_read_after_many_sends)
{
	struct group_status st;
	int fd = join("loop"), i, n;

	for (i = 0; i < 100000; i++) {
		n = i;
		ASSERT_EQ(sizeof(n), send(fd, &n, sizeof(n), 0));
	}
	ASSERT_EQ(0, status_of(fd, &st));
	EXPECT_EQ(100000 * (512 + sizeof(n)), st.own_bytes);
	EXPECT_EQ(0, st.queued_bytes);
	for (i = 0; i < 100000; i++) {
		ASSERT_EQ(sizeof(n), recv(fd, &n, sizeof(n), MSG_DONTWAIT));
		ASSERT_EQ(i, n);
	}
	ASSERT_EQ(0, status_of(fd, &st));
	EXPECT_EQ(0, st.own_bytes);
	close(fd);
}

/*
 * Own messages may wait until they take GROUP_OWN_MAX bytes. After that a send
 * fails, since its program has to read first.
 */
TEST(unread_own_messages_have_a_limit)
{
	int n, i, fd = join("bound");
	uint64_t t = now_ms();

	n = fill(fd, GROUP_MSG_MAX);
	EXPECT_EQ(EAGAIN, errno);
	EXPECT_EQ(GROUP_OWN_MAX / GROUP_MSG_MAX, n);
	EXPECT_EQ(0, polled(fd, POLLOUT));
	EXPECT_EQ(-1, send(fd, buf, 1, 0));
	EXPECT_EQ(EDEADLK, errno);
	EXPECT_LE(GROUP_DEADLOCK_MS, now_ms() - t);
	/* The next send fails without waiting again. */
	t = now_ms();
	EXPECT_EQ(-1, send(fd, buf, 1, 0));
	EXPECT_EQ(EDEADLK, errno);
	EXPECT_GT(GROUP_DEADLOCK_MS, now_ms() - t);
	for (i = 0; i < n / 2; i++)
		ASSERT_EQ(GROUP_MSG_MAX,
			  recv(fd, buf, sizeof(buf), MSG_DONTWAIT));
	EXPECT_TRUE(wait_for(fd, POLLOUT) & POLLOUT);
	EXPECT_EQ(1, send(fd, buf, 1, 0));
	EXPECT_EQ(n - n / 2 + 1, drain(fd));
	close(fd);
}

/* With loopback off all own messages in the queue are skipped. */
TEST(loopback_off_skips_own_messages)
{
	struct group_status st;
	int i, fd = join("mute");

	for (i = 0; i < 20000; i++)
		ASSERT_EQ(1, send(fd, "x", 1, 0));
	ASSERT_EQ(0, set_int(fd, GROUP_LOOPBACK, 0));
	EXPECT_EQ(0, polled(fd, POLLIN));
	ASSERT_EQ(0, status_of(fd, &st));
	EXPECT_EQ(0, st.queued);
	close(fd);
}

struct reader {
	pthread_t thread;
	int fd;
	int want;
	int got;
};

/* Reads in a thread that waits in poll, and never in recv. */
static void *polling_reader(void *arg)
{
	static char in[20000];
	struct reader *r = arg;

	while (r->got < r->want && wait_for(r->fd, POLLIN) & POLLIN)
		while (recv(r->fd, in, sizeof(in), MSG_DONTWAIT) > 0)
			r->got++;
	return NULL;
}

/*
 * More messages than may wait: the sender has to wait for the reader, and no
 * send fails.
 */
TEST(no_send_fails_while_a_thread_reads)
{
	struct reader r = { .fd = join("thread"), .want = 5000 };
	int i;

	ASSERT_EQ(0, pthread_create(&r.thread, NULL, polling_reader, &r));
	for (i = 0; i < r.want; i++)
		ASSERT_EQ(20000, send(r.fd, buf, 20000, 0));
	pthread_join(r.thread, NULL);
	EXPECT_EQ(r.want, r.got);
	close(r.fd);
}

/*
 * Member b has filled the queue of a, which does not read. b reads itself, so a
 * can send.
 */
static void sends_all_the_same(struct __test_metadata *_metadata, size_t size)
{
	int a = join("near"), b = join("near"), n;

	n = fill(b, size);
	ASSERT_LT(0, n);
	EXPECT_EQ(n, drain(b));
	EXPECT_EQ(size, send(a, buf, size, MSG_DONTWAIT));
	EXPECT_EQ(size, send(a, buf, size, 0));
	EXPECT_EQ(2, drain(b));
	EXPECT_EQ(n + 2, drain(a));
	close(a);
	close(b);
}

TEST(member_can_send_though_its_own_queue_is_full)
{
	sends_all_the_same(_metadata, 100);
	sends_all_the_same(_metadata, 20000);
}

/* Sends until a send fails. Two members that do so wait for each other. */
static void *sending_neighbour(void *arg)
{
	struct reader *r = arg;

	while (send(r->fd, buf, 1000, 0) == 1000)
		r->got++;
	r->want = errno;
	return NULL;
}

TEST(two_that_only_send_are_told_to_read)
{
	struct reader a = { .fd = join("both") }, b = { .fd = join("both") };

	ASSERT_EQ(0, pthread_create(&a.thread, NULL, sending_neighbour, &a));
	ASSERT_EQ(0, pthread_create(&b.thread, NULL, sending_neighbour, &b));
	pthread_join(a.thread, NULL);
	EXPECT_EQ(EDEADLK, a.want);
	drain(a.fd);
	pthread_join(b.thread, NULL);
	EXPECT_EQ(EDEADLK, b.want);
	drain(a.fd);
	EXPECT_EQ(a.got + b.got, drain(b.fd));
	close(a.fd);
	close(b.fd);
}

TEST_HARNESS_MAIN
