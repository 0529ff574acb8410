// SPDX-License-Identifier: GPL-2.0
/*
 * Memory cgroup accounting. The members of a group share messages and member
 * lists. A cgroup must be charged for those that its own sockets pin, and never
 * for those that only other cgroups pin.
 */
#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include "holds.h"
#include "harness.h"

NEEDS_GUEST("it creates cgroups")

#define ROOT "/tmp/cg2"

enum { MB = 1 << 20 };

static char buf[MB];

/* Return the path of a file in the cgroup @name. Each test has its own cgroups. */
static const char *path_of(const char *name, const char *file)
{
	static char path[128];

	snprintf(path, sizeof(path), ROOT "/%s%d/%s", name, getpid(), file);
	return path;
}

/* Move this process, and so its new sockets, to the cgroup @name; NULL is the root. */
static int enter(const char *name)
{
	if (!name)
		return put_file(ROOT "/cgroup.procs", "0");
	mkdir(path_of(name, ""), 0755);
	return put_file(path_of(name, "cgroup.procs"), "0");
}

/* Return the number that @format matches in a file of the cgroup, or -1. */
static long read_stat(const char *name, const char *file, const char *format)
{
	FILE *f = fopen(path_of(name, file), "r");
	long n = -1;

	if (f && fscanf(f, format, &n) != 1)
		n = -1;
	if (f)
		fclose(f);
	return n;
}

static long used(const char *name)
{
	return read_stat(name, "memory.current", "%ld");
}

/* Wait until the cgroup's usage is between @min and @max. Return false on timeout. */
static bool wait_usage(const char *name, long min, long max)
{
	uint64_t end = now_ms() + DEADLINE_MS;

	while (used(name) < min || used(name) > max) {
		if (now_ms() > end) {
			printf("# cgroup %s has %ld bytes\n", name, used(name));
			return false;
		}
		poll(NULL, 0, 20);
	}
	return true;
}

FIXTURE(charge) { int unused; };

FIXTURE_SETUP(charge)
{
	struct rlimit lim = { 4096, 4096 };

	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &lim));
	mkdir(ROOT, 0755);
	if (access(ROOT "/cgroup.procs", F_OK)) {
		ASSERT_EQ(0, mount("none", ROOT, "cgroup2", 0, NULL));
	}
	ASSERT_EQ(0, put_file(ROOT "/cgroup.subtree_control", "+memory"));
}

FIXTURE_TEARDOWN(charge)
{
	enter(NULL);
	rmdir(path_of("a", ""));
	rmdir(path_of("b", ""));
	rmdir(path_of("c", ""));
}

static bool leave(int fd)
{
	return !shutdown(fd, SHUT_WR) && wait_for(fd, POLLHUP) & POLLHUP;
}

/* Thirty sockets leave in turn, each with a different 420 kB of unread messages. */
TEST_F(charge, sender_is_not_charged_for_departed_members)
{
	int sender, fd, i, k;

	ASSERT_EQ(0, enter("a"));
	ASSERT_LE(0, sender = join("hoard"));
	ASSERT_EQ(0, set_int(sender, GROUP_LOOPBACK, 0));
	set_timeo(sender, SO_SNDTIMEO, DEADLINE_MS);
	for (i = 0; i < 30; i++) {
		ASSERT_EQ(0, enter("b"));
		ASSERT_LE(0, fd = join("hoard"));
		ASSERT_EQ(0, enter("a"));
		for (k = 0; k < 7 && send(sender, buf, 60000, 0) > 0; k++)
			;
		ASSERT_EQ(7, k);
		ASSERT_TRUE(leave(fd));
	}
	EXPECT_TRUE(wait_usage("a", MB, 4 * MB));
	EXPECT_TRUE(wait_usage("b", 30 * MB, 40 * MB));
}

static int open_tap(int rcvbuf)
{
	int fd = socket(AF_GROUP, SOCK_RAW, 0);

	rcvbuf /= 2;
	setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &rcvbuf, sizeof(rcvbuf));
	return fd;
}

/* A tap's copies are allocated in softirq context, so its limit is charged in advance. */
TEST_F(charge, taps_are_charged)
{
	int first, second;

	ASSERT_EQ(0, enter("a"));
	ASSERT_EQ(0, put_file(path_of("a", "memory.max"), "24M"));
	first = open_tap(16 * MB);
	second = open_tap(16 * MB);
	ASSERT_EQ(0, try_join(first, "tapped"));
	EXPECT_EQ(-ENOMEM, try_join(second, "tapped"));
	EXPECT_TRUE(wait_usage("a", 16 * MB, 20 * MB));
	close(first);
	EXPECT_EQ(0, try_join(second, "tapped"));
	close(second);
	EXPECT_TRUE(wait_usage("a", 0, 4 * MB));
}

static void *send_one(void *fd)
{
	return send(*(int *)fd, buf, MB, 0) == MB ? NULL : fd;
}

/* Twenty threads block in send() until the slow consumer is closed. */
TEST_F(charge, blocked_senders_are_charged)
{
	int slow = join("wait"), fd, i;
	pthread_t thread[20];

	ASSERT_EQ(0, enter("a"));
	ASSERT_LE(0, fd = join("wait"));
	fill(fd, MB);
	for (i = 0; i < 20; i++)
		pthread_create(&thread[i], NULL, send_one, &fd);
	/* Let the threads block. A thread that is late is charged anyway. */
	poll(NULL, 0, 200);
	close(slow);
	for (i = 0; i < 20; i++)
		pthread_join(thread[i], NULL);
	EXPECT_TRUE(wait_usage("a", 20 * MB, 30 * MB));
}

/* Members are charged for the state_bytes buffer. A client must not get that buffer. */
TEST_F(charge, client_queue_is_limited_to_twice_rcvbuf)
{
	struct group_xfer state = { .flags = GROUP_XFER_DONATE };
	struct group_props p = { .state_bytes = 64 * MB };
	struct sockaddr_group to = addr_of("client");
	int fd = group_socket(), client = group_socket(), i;
	socklen_t len = sizeof(to);
	struct group_status st;

	ASSERT_EQ(0, setsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, sizeof(p)));
	ASSERT_EQ(0, setsockopt(fd, SOL_GROUP, GROUP_XFER, &state,
				sizeof(state)));
	ASSERT_EQ(0, try_join(fd, "client"));
	ASSERT_TRUE(wait_for(fd, POLLIN) & POLLIN);
	ASSERT_EQ(0, connect(client, (void *)&to, len));
	ASSERT_EQ(0, getsockname(client, (void *)&to, &len));
	for (i = 0; i < 10 && sendto(fd, buf, MB, 0, (void *)&to, len) == MB; i++)
		;
	EXPECT_TRUE(wait_for(client, POLLHUP) & POLLHUP);
	ASSERT_EQ(0, status_of(client, &st));
	EXPECT_GT(4 * MB, st.queued_bytes);
}

/* Join a group with one-byte messages, with SO_RCVBUF set to @rcvbuf. */
static int join_small(const char *name, int rcvbuf)
{
	struct group_props p = { .msg_max = 1 };

	return join_with(name, &p, rcvbuf);
}

static int churn(const char *name, int n)
{
	int i, fd;

	for (i = 0; i < n && leave(fd = join_small(name, 1)); i++)
		close(fd);
	return i;
}

static int join_views(const char *name)
{
	int fd = join_small(name, 200000);

	return set_int(fd, GROUP_EVENTS, GROUP_EV_VIEW) ?: fd;
}

/*
 * Two members in cgroup a and one in b leave 500 lists of 8 kB unread, which
 * churn in c creates.
 */
TEST_F(charge, unread_views_are_charged_once_to_each_cgroup)
{
	int a, a2, b, i;

	for (i = 0; i < 200 && join_small("unread", 1) >= 0; i++)
		;
	ASSERT_EQ(0, enter("a"));
	ASSERT_LE(0, a = join_views("unread"));
	ASSERT_EQ(0, enter("b"));
	ASSERT_LE(0, b = join_views("unread"));
	ASSERT_EQ(0, enter("a"));
	ASSERT_LE(0, a2 = join_views("unread"));
	ASSERT_EQ(0, enter("c"));
	ASSERT_EQ(250, churn("unread", 250));
	ASSERT_EQ(0, enter(NULL));
	EXPECT_TRUE(wait_usage("a", 4 * MB, 6 * MB));
	EXPECT_TRUE(wait_usage("b", 4 * MB, 6 * MB));
	EXPECT_TRUE(wait_usage("c", 0, 3 * MB / 2));
	/* The charge passes to the other socket of a, within 100 ms. */
	drain(a);
	poll(NULL, 0, 300);
	EXPECT_TRUE(wait_usage("a", 4 * MB, 6 * MB));
	drain(a2);
	EXPECT_TRUE(wait_usage("a", 0, 2 * MB));
	EXPECT_TRUE(wait_usage("b", 4 * MB, 6 * MB));
	/* The charge remains after the member has left, until the views are read. */
	ASSERT_TRUE(leave(b));
	EXPECT_TRUE(wait_usage("b", 4 * MB, 6 * MB));
	while (recv(b, buf, sizeof(buf), 0) > 0)
		;
	EXPECT_TRUE(wait_usage("b", 0, 2 * MB));
}

/* Raise and lower the charge for sent messages, which precedes the check of their size. */
static void send_oversized(int fd)
{
	send(fd, buf, MB / 2, 0);
	send(fd, buf, 2, 0);
}

/* Above memory.high, a sender sleeps for seconds within each charge of its socket. */
TEST_F(charge, throttled_sender_does_not_postpone_the_charge_for_views)
{
	pid_t sender;
	int fd, i;

	for (i = 0; i < 200; i++)
		ASSERT_LE(0, join_small("throttled", 1));
	ASSERT_EQ(0, enter("a"));
	ASSERT_LE(0, fd = join_views("throttled"));
	ASSERT_LE(0, sender = fork());
	if (!sender) {
		/* Take the page faults first, since they would be throttled too. */
		send_oversized(fd);
		raise(SIGSTOP);
		for (;;)
			send_oversized(fd);
	}

	EXPECT_EQ(0, enter(NULL));
	EXPECT_EQ(sender, waitpid(sender, NULL, WUNTRACED));
	EXPECT_EQ(0, put_file(path_of("a", "memory.high"), "4096"));
	kill(sender, SIGCONT);
	EXPECT_EQ(300, churn("throttled", 300));
	EXPECT_TRUE(wait_usage("a", 9 * MB / 2, 9 * MB));

	kill(sender, SIGKILL);
	waitpid(sender, NULL, 0);
}

/* Cgroup b pins 4 MB of views. Ten later members in cgroup a share 0.8 MB. */
TEST_F(charge, views_of_another_cgroup_do_not_raise_the_charge)
{
	int fd, i;

	for (i = 0; i < 200 && join_small("other", 1) >= 0; i++)
		;
	ASSERT_EQ(0, enter("b"));
	ASSERT_LE(0, join_views("other"));
	ASSERT_EQ(0, enter(NULL));
	ASSERT_EQ(250, churn("other", 250));
	ASSERT_EQ(0, enter("a"));
	for (i = 0; i < 10; i++) {
		ASSERT_LE(0, fd = join_small("other", 20000));
		ASSERT_EQ(0, set_int(fd, GROUP_EVENTS, GROUP_EV_VIEW));
	}
	ASSERT_EQ(0, enter(NULL));
	ASSERT_EQ(50, churn("other", 50));
	/* The worker recomputes the charges within 100 ms. */
	poll(NULL, 0, 300);
	EXPECT_TRUE(wait_usage("a", 3 * MB / 4, 2 * MB));
	EXPECT_TRUE(wait_usage("b", 4 * MB, 7 * MB));
}

/* Each socket has an unread message and subscribes to a different range of views. */
TEST_F(charge, disjoint_views_are_charged_to_each_holder)
{
	int fd[5], i;

	for (i = 0; i < 200 && join_small("thin", 1) >= 0; i++)
		;
	ASSERT_EQ(0, enter("a"));
	for (i = 0; i < 5; i++) {
		ASSERT_LE(0, fd[i] = join_small("thin", 100000));
		ASSERT_EQ(1, send(fd[i], "x", 1, 0));
		ASSERT_EQ(0, set_int(fd[i], GROUP_EVENTS, GROUP_EV_VIEW));
		ASSERT_EQ(100, churn("thin", 100));
		ASSERT_EQ(0, set_int(fd[i], GROUP_EVENTS, 0));
	}
	EXPECT_TRUE(wait_usage("a", 8 * MB, 12 * MB));
}

/* The member's cgroup is nearly full, and member lists arrive one at a time. */
TEST_F(charge, member_in_a_full_cgroup_is_evicted_and_not_killed)
{
	struct group_status st = {};
	char max[32];
	int i, fd;

	for (i = 0; i < 200 && join_small("full", 1) >= 0; i++)
		;
	ASSERT_EQ(0, enter("a"));
	ASSERT_LE(0, fd = join_small("full", 20000));
	ASSERT_EQ(0, set_int(fd, GROUP_EVENTS, GROUP_EV_VIEW));
	ASSERT_EQ(0, enter(NULL));
	snprintf(max, sizeof(max), "%ld", used("a") + MB / 8);
	ASSERT_EQ(0, put_file(path_of("a", "memory.max"), max));
	for (i = 0; i < 70 && st.state != GROUP_STATUS_EVICTED; i++) {
		churn("full", 1);
		/* Keep each charge small: the worker recomputes charges after 100 ms. */
		poll(&(struct pollfd){ .fd = fd }, 1, 150);
		status_of(fd, &st);
	}
	EXPECT_EQ(GROUP_STATUS_EVICTED, st.state);
	EXPECT_EQ(0, read_stat("a", "memory.events",
			       "low %*d high %*d max %*d oom %ld"));
}

/* An evicted holder stays in the view for its stop time, but must pin nothing meanwhile. */
TEST_F(charge, holder_in_a_full_cgroup_loses_its_views_at_once)
{
	struct group_status st = {};
	char max[32];
	uint64_t end;
	int i, fd;

	for (i = 0; i < 100; i++)
		ASSERT_LE(0, join_small("held", 1));
	ASSERT_EQ(0, enter("a"));
	ASSERT_LE(0, fd = join_as_holder("held", 30000));
	ASSERT_EQ(0, set_int(fd, GROUP_EVENTS, GROUP_EV_VIEW));
	ASSERT_EQ(0, enter(NULL));

	/* Lowering memory.high returns the per-CPU reserves, which would leave room. */
	ASSERT_EQ(0, put_file(path_of("a", "memory.high"), "0"));
	ASSERT_EQ(0, put_file(path_of("a", "memory.high"), "max"));
	snprintf(max, sizeof(max), "%ld", used("a"));
	ASSERT_EQ(0, put_file(path_of("a", "memory.max"), max));

	ASSERT_EQ(50, churn("held", 50));
	ASSERT_EQ(POLLRDHUP, wait_for(fd, POLLRDHUP));
	end = now_ms() + DEADLINE_MS;
	while (polled(fd, POLLIN) && now_ms() < end)
		poll(NULL, 0, 20);

	ASSERT_EQ(5, churn("held", 5));
	ASSERT_EQ(0, status_of(fd, &st));
	EXPECT_EQ(0, st.queued_bytes);
	EXPECT_EQ(0, polled(fd, POLLIN | POLLHUP));

	/* A regular leave does not hide the loss. */
	ASSERT_TRUE(leave(fd));
	EXPECT_EQ(-ECONNRESET, next(fd, buf, sizeof(buf), NULL));
}

/* The sockets of cgroup a leave in turn, and each pins its last view of 32 kB. */
TEST_F(charge, last_view_is_charged_to_the_departed_member)
{
	enum { LEAVE = 200 };
	int fd[LEAVE], i;
	long before;

	for (i = 0; i < 520 && join_small("last", 1) >= 0; i++)
		;
	ASSERT_EQ(0, enter("a"));
	for (i = 0; i < LEAVE; i++)
		fd[i] = join_small("last", 1);
	ASSERT_EQ(0, enter("b"));
	ASSERT_LE(0, join_small("last", 1));
	ASSERT_EQ(0, enter(NULL));
	before = used("a");
	for (i = 0; i < LEAVE && leave(fd[i]); i++)
		;
	ASSERT_EQ(LEAVE, i);
	EXPECT_TRUE(wait_usage("a", before + 4 * MB, before + 8 * MB));
	EXPECT_TRUE(wait_usage("b", 0, MB));
}

TEST_HARNESS_MAIN
