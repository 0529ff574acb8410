// SPDX-License-Identifier: GPL-2.0
/*
 * Members of a group share messages and member lists. Each memory cgroup is charged
 * for those that its own sockets keep, and never for those that only others keep.
 */
#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include "sockets.h"
#include "harness.h"

#define ROOT "/tmp/cg2"

enum { MB = 1 << 20 };

static char buf[MB];

/* The path of a file of the cgroup @name. Each test has cgroups of its own. */
static const char *path_of(const char *name, const char *file)
{
	static char path[128];

	snprintf(path, sizeof(path), ROOT "/%s%d/%s", name, getpid(), file);
	return path;
}

/* From now on this process and its new sockets belong to @name; NULL: to the root. */
static int enter(const char *name)
{
	if (!name)
		return put_file(ROOT "/cgroup.procs", "0");
	mkdir(path_of(name, ""), 0755);
	return put_file(path_of(name, "cgroup.procs"), "0");
}

/* The number that @format finds in a file of the cgroup, or -1. */
static long figure(const char *name, const char *file, const char *format)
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
	return figure(name, "memory.current", "%ld");
}

/* Waits until the cgroup's charge is between these two. */
static bool comes_to(const char *name, long least, long most)
{
	uint64_t end = now_ms() + DEADLINE_MS;

	while (used(name) < least || used(name) > most) {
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
	return !shutdown(fd, SHUT_WR) && wait_for(fd, POLLRDHUP) & POLLHUP;
}

/* Thirty sockets leave one after the other, each with 420 kB of other messages. */
TEST_F(charge, sender_does_not_pay_for_sockets_that_have_left)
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
	EXPECT_TRUE(comes_to("a", MB, 4 * MB));
	EXPECT_TRUE(comes_to("b", 30 * MB, 40 * MB));
}

static void *send_one(void *fd)
{
	return send(*(int *)fd, buf, MB, 0) == MB ? NULL : fd;
}

/* Twenty threads wait in send for a member that does not read, until it closes. */
TEST_F(charge, senders_that_have_waited_are_charged)
{
	int slow = join("wait"), fd, i;
	pthread_t thread[20];

	ASSERT_EQ(0, enter("a"));
	ASSERT_LE(0, fd = join("wait"));
	fill(fd, MB);
	for (i = 0; i < 20; i++)
		pthread_create(&thread[i], NULL, send_one, &fd);
	/* Threads that come later are charged in any case. */
	poll(NULL, 0, 200);
	close(slow);
	for (i = 0; i < 20; i++)
		pthread_join(thread[i], NULL);
	EXPECT_TRUE(comes_to("a", 20 * MB, 30 * MB));
}

/* Members are charged for the room of a state transfer. A client gets none. */
TEST_F(charge, client_keeps_no_more_than_twice_its_room)
{
	struct group_state share = { .flags = GROUP_XFER_DONATE };
	struct group_props p = { .state_bytes = 64 * MB };
	struct sockaddr_group to = addr_of("client");
	int fd = group_socket(), client = group_socket(), i;
	socklen_t len = sizeof(to);
	struct group_status st;

	ASSERT_EQ(0, setsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, sizeof(p)));
	ASSERT_EQ(0, setsockopt(fd, SOL_GROUP, GROUP_STATE, &share, sizeof(share)));
	ASSERT_EQ(0, try_join(fd, "client"));
	ASSERT_TRUE(wait_for(fd, POLLIN) & POLLIN);
	ASSERT_EQ(0, connect(client, (void *)&to, len));
	ASSERT_EQ(0, getsockname(client, (void *)&to, &len));
	for (i = 0; i < 10 && sendto(fd, buf, MB, 0, (void *)&to, len) == MB; i++)
		;
	EXPECT_TRUE(wait_for(client, POLLRDHUP) & POLLHUP);
	ASSERT_EQ(0, status_of(client, &st));
	EXPECT_GT(4 * MB, st.queued_bytes);
}

/* A member of a group with tiny messages, with @room bytes for its queue. */
static int small(const char *name, int room)
{
	struct group_props p = { .msg_max = 1 };

	return join_with(name, &p, room);
}

static int come_and_go(const char *name, int n)
{
	int i, fd;

	for (i = 0; i < n && leave(fd = small(name, 1)); i++)
		close(fd);
	return i;
}

static int reads_views(const char *name)
{
	int fd = small(name, 200000);

	return set_int(fd, GROUP_EVENTS, 1 << GROUP_EV_VIEW) ?: fd;
}

/* Members in a and in b do not read 500 lists of 8 kB, which a program in c causes. */
TEST_F(charge, unread_lists_are_paid_once_by_a_socket_that_keeps_them)
{
	int a, b, i;

	for (i = 0; i < 200 && small("unread", 1) >= 0; i++)
		;
	ASSERT_EQ(0, enter("a"));
	ASSERT_LE(0, a = reads_views("unread"));
	ASSERT_EQ(0, enter("b"));
	ASSERT_LE(0, b = reads_views("unread"));
	ASSERT_EQ(0, enter("c"));
	ASSERT_EQ(250, come_and_go("unread", 250));
	ASSERT_EQ(0, enter(NULL));
	EXPECT_TRUE(comes_to("a", 4 * MB, 6 * MB));
	EXPECT_TRUE(comes_to("b", 0, 2 * MB));
	EXPECT_TRUE(comes_to("c", 0, 3 * MB / 2));
	drain(a);
	EXPECT_TRUE(comes_to("a", 0, 2 * MB));
	EXPECT_TRUE(comes_to("b", 4 * MB, 6 * MB));
	/* It pays also when it has left, until it has read them. */
	ASSERT_TRUE(leave(b));
	EXPECT_TRUE(comes_to("b", 4 * MB, 6 * MB));
	while (recv(b, buf, sizeof(buf), 0) > 0)
		;
	EXPECT_TRUE(comes_to("b", 0, 2 * MB));
}

/* Each socket has a message unread, and reads views for a time: no two keep the same. */
TEST_F(charge, sockets_that_have_dropped_views_pay_for_the_others)
{
	int fd[5], i;

	for (i = 0; i < 200 && small("thin", 1) >= 0; i++)
		;
	ASSERT_EQ(0, enter("a"));
	for (i = 0; i < 5; i++) {
		ASSERT_LE(0, fd[i] = small("thin", 100000));
		ASSERT_EQ(1, send(fd[i], "x", 1, 0));
		ASSERT_EQ(0, set_int(fd[i], GROUP_EVENTS, 1 << GROUP_EV_VIEW));
		ASSERT_EQ(100, come_and_go("thin", 100));
		ASSERT_EQ(0, set_int(fd[i], GROUP_EVENTS, 0));
	}
	EXPECT_TRUE(comes_to("a", 8 * MB, 12 * MB));
}

/* Its cgroup is nearly full, and lists come one at a time. */
TEST_F(charge, member_in_a_full_cgroup_is_evicted_and_not_killed)
{
	struct group_status st = {};
	char most[32];
	int i, fd;

	for (i = 0; i < 200 && small("full", 1) >= 0; i++)
		;
	ASSERT_EQ(0, enter("a"));
	ASSERT_LE(0, fd = small("full", 20000));
	ASSERT_EQ(0, set_int(fd, GROUP_EVENTS, 1 << GROUP_EV_VIEW));
	ASSERT_EQ(0, enter(NULL));
	snprintf(most, sizeof(most), "%ld", used("a") + MB / 8);
	ASSERT_EQ(0, put_file(path_of("a", "memory.max"), most));
	for (i = 0; i < 70 && st.state != GROUP_ST_EVICTED; i++) {
		come_and_go("full", 1);
		/* Each charge is to be a small one: the worker counts after 100 ms. */
		poll(&(struct pollfd){ .fd = fd }, 1, 150);
		status_of(fd, &st);
	}
	EXPECT_EQ(GROUP_ST_EVICTED, st.state);
	EXPECT_EQ(0, figure("a", "memory.events", "low %*d high %*d max %*d oom %ld"));
}

/* Sockets of a leave one by one, and each keeps its last view, of 32 kB. */
TEST_F(charge, last_views_are_paid_by_sockets_that_have_left)
{
	enum { LEAVE = 200 };
	int fd[LEAVE], i;
	long before;

	for (i = 0; i < 520 && small("last", 1) >= 0; i++)
		;
	ASSERT_EQ(0, enter("a"));
	for (i = 0; i < LEAVE; i++)
		fd[i] = small("last", 1);
	ASSERT_EQ(0, enter("b"));
	ASSERT_LE(0, small("last", 1));
	ASSERT_EQ(0, enter(NULL));
	before = used("a");
	for (i = 0; i < LEAVE && leave(fd[i]); i++)
		;
	ASSERT_EQ(LEAVE, i);
	EXPECT_TRUE(comes_to("a", before + 4 * MB, before + 8 * MB));
	EXPECT_TRUE(comes_to("b", 0, MB));
}

TEST_HARNESS_MAIN
