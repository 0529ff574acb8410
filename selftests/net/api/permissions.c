// SPDX-License-Identifier: GPL-2.0
/*
 * Rights of users to join, to send and to look, and limits of their members and
 * groups. Runs as root, which becomes other users for single calls. Each test has a
 * network namespace of its own.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <grp.h>
#include "harness.h"
#include "sockets.h"

#define ALICE	1001
#define BOB	1002
#define STAFF	50	/* a group that a process can be in besides its own */

/* From here on calls are those of another user: without rights, unless it is 0. */
static void be(uid_t uid)
{
	if (seteuid(0) || setegid(uid) || seteuid(uid))
		abort();
}

/* Joins, and returns the socket or a negative errno. */
static int may_join(const char *name)
{
	int fd = group_socket(), err = fd < 0 ? -errno : try_join(fd, name);

	if (!err && wait_for(fd, POLLOUT) & POLLOUT)
		return fd;
	close(fd);
	return err ? err : -ETIMEDOUT;
}

/* The same, until it is not refused any more with EDQUOT. */
static int join_soon(const char *name)
{
	uint64_t end = now_ms() + DEADLINE_MS;
	int fd;

	while ((fd = may_join(name)) == -EDQUOT && now_ms() < end)
		poll(NULL, 0, 1);
	return fd;
}

FIXTURE(limit) { int unused; };

FIXTURE_SETUP(limit)
{
	ASSERT_EQ(0, unshare(CLONE_NEWNET));
}

FIXTURE_TEARDOWN(limit)
{
	be(0);
}

TEST_F(limit, members_of_a_user)
{
	int fd[3], i;

	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_members", "3"));
	be(ALICE);
	for (i = 0; i < 3; i++)
		ASSERT_LE(0, fd[i] = may_join("a"));
	EXPECT_EQ(-EDQUOT, may_join("a"));
	EXPECT_EQ(-EDQUOT, may_join("b"));
	be(BOB);
	EXPECT_LE(0, may_join("a"));
	be(0);
	for (i = 0; i < 4; i++)
		EXPECT_LE(0, may_join("a"));
	be(ALICE);
	EXPECT_EQ(-EDQUOT, may_join("a"));
	close(fd[1]);
	EXPECT_LE(0, join_soon("b"));
	EXPECT_EQ(-EDQUOT, may_join("b"));
}

/* A member is charged for at least the largest message, which has 1 MiB. */
TEST_F(limit, memory_of_a_user)
{
	int large = 3000000, fd;
	struct group_status st;
	socklen_t len = sizeof(st);
	char c;

	/* Not even one fits. That does not hold for root. */
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_kbytes", "1"));
	be(ALICE);
	EXPECT_EQ(-EDQUOT, may_join("a"));
	be(0);
	fd = may_join("a");
	EXPECT_LE(0, fd);
	close(fd);
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_kbytes", "2500"));
	be(ALICE);
	ASSERT_LE(0, fd = may_join("a"));
	ASSERT_LE(0, may_join("a"));
	EXPECT_EQ(-EDQUOT, may_join("a"));
	be(BOB);
	EXPECT_LE(0, may_join("a"));
	be(0);
	EXPECT_LE(0, may_join("a"));
	/* A higher SO_RCVBUF counts with the next read, if there is room. */
	ASSERT_EQ(0, setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &large,
				sizeof(large)));
	be(ALICE);
	ASSERT_EQ(1, send(fd, "m", 1, 0));
	ASSERT_EQ(1, recv(fd, &c, 1, 0));
	ASSERT_EQ(0, getsockopt(fd, SOL_GROUP, GROUP_STATUS, &st, &len));
	EXPECT_GT(1500000, st.limit_bytes);
	/* Nor can a set-user-ID program that reads the socket make room. */
	be(0);
	ASSERT_EQ(1, send(fd, "m", 1, 0));
	ASSERT_EQ(1, recv(fd, &c, 1, 0));
	ASSERT_EQ(0, getsockopt(fd, SOL_GROUP, GROUP_STATUS, &st, &len));
	EXPECT_GT(1500000, st.limit_bytes);
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_kbytes", "7500"));
	ASSERT_EQ(1, send(fd, "m", 1, 0));
	ASSERT_EQ(1, recv(fd, &c, 1, 0));
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_kbytes", "2500"));
	ASSERT_EQ(0, getsockopt(fd, SOL_GROUP, GROUP_STATUS, &st, &len));
	EXPECT_LT(1500000, st.limit_bytes);
	/* When a member leaves, its memory no longer counts. */
	close(fd);
	be(ALICE);
	EXPECT_LE(0, join_soon("a"));
	EXPECT_EQ(-EDQUOT, may_join("a"));
}

/* A member of a group with tiny messages, with @room bytes for its queue. */
static int small_join(const char *name, int room)
{
	struct group_props p = { .msg_max = 1, .mode = 0666 };

	return join_with(name, &p, room);
}

/* Makes 2 * @n views. */
static void come_and_go(const char *name, int n)
{
	while (n--)
		close(small_join(name, 1));
}

static bool evicted_soon(int fd)
{
	uint64_t end = now_ms() + DEADLINE_MS;
	struct group_status st;

	while (!status_of(fd, &st) && (st.state != GROUP_ST_EVICTED || st.queued) &&
	       now_ms() < end)
		poll(NULL, 0, 20);
	return st.state == GROUP_ST_EVICTED && !st.queued;
}

/* Alice leaves 500 member lists of Bob's group unread, which take 4 MB. */
TEST_F(limit, member_lists_of_a_user)
{
	int i, fd;

	be(BOB);
	for (i = 0; i < 200; i++)
		ASSERT_LE(0, small_join("a", 1));
	be(ALICE);
	ASSERT_LE(0, fd = small_join("a", 200000));
	ASSERT_EQ(0, set_int(fd, GROUP_EVENTS, 15));
	be(0);
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_kbytes", "2000"));
	come_and_go("a", 250);
	EXPECT_TRUE(evicted_soon(fd));
	be(ALICE);
	EXPECT_LE(0, join_soon("b"));
}

/* Alice's socket has left, and keeps lists that Bob has paid for until he closes. */
TEST_F(limit, socket_that_cannot_pay_loses_its_queue)
{
	int i, alice, bob, events = 1 << GROUP_EV_VIEW | 1 << GROUP_EV_EVICTED;
	struct group_event ev;

	for (i = 0; i < 200; i++)
		ASSERT_LE(0, small_join("a", 1));
	be(BOB);
	ASSERT_LE(0, bob = small_join("a", 200000));
	be(ALICE);
	ASSERT_LE(0, alice = small_join("a", 200000));
	be(0);
	ASSERT_EQ(0, set_int(bob, GROUP_EVENTS, events));
	ASSERT_EQ(0, set_int(alice, GROUP_EVENTS, events));
	come_and_go("a", 250);
	ASSERT_EQ(0, shutdown(alice, SHUT_WR));
	ASSERT_TRUE(wait_for(alice, POLLRDHUP) & POLLHUP);
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_kbytes", "2000"));
	close(bob);
	ASSERT_TRUE(evicted_soon(alice));
	ASSERT_EQ(sizeof(ev), recv(alice, &ev, sizeof(ev), 0));
	EXPECT_EQ(GROUP_EV_EVICTED, ev.type);
	EXPECT_EQ(-1, recv(alice, &ev, sizeof(ev), 0));
	EXPECT_EQ(ECONNRESET, errno);
}

/* The kernel declines a question for members that may not write: 1,100 and Bob's. */
TEST_F(limit, declines_of_a_user)
{
	char control[CMSG_SPACE(sizeof(struct group_query))] = {};
	struct msghdr msg = { .msg_control = control, .msg_controllen = sizeof(control) };
	struct group_props p = { .msg_max = 1, .mode = 0644 };
	struct cmsghdr *cmsg = CMSG_FIRSTHDR(&msg);
	struct sockaddr_group bob, from = {};
	socklen_t len = sizeof(bob);
	int i, fd, asker;

	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 2048, 2048 }));
	ASSERT_LE(0, asker = join_with("a", &p, 200000));
	be(ALICE);
	for (i = 0; i < 1100; i++) {
		fd = group_socket();
		setsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, sizeof(p));
		ASSERT_EQ(0, try_join(fd, "a"));
	}
	be(BOB);
	ASSERT_LE(0, fd = join_with("a", &p, 1));
	ASSERT_EQ(0, getsockname(fd, (void *)&bob, &len));
	be(0);
	*cmsg = (struct cmsghdr){ CMSG_LEN(sizeof(struct group_query)),
				  SOL_GROUP, GROUP_CMSG_QUERY };
	((struct group_query *)CMSG_DATA(cmsg))->id = 1;
	ASSERT_EQ(0, sendmsg(asker, &msg, 0));
	set_timeo(asker, SO_RCVTIMEO, DEADLINE_MS);
	while (from.sgr_port != bob.sgr_port)
		ASSERT_EQ(0, recvfrom(asker, NULL, 0, 0, (void *)&from, &len));
}

/* A group counts for the user whose member has been there for longest. */
TEST_F(limit, groups_of_a_user)
{
	int a, b;

	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_groups", "2"));
	be(ALICE);
	ASSERT_LE(0, a = may_join("a"));
	ASSERT_LE(0, b = may_join("b"));
	EXPECT_EQ(-EDQUOT, may_join("c"));
	EXPECT_LE(0, may_join("b"));
	be(BOB);
	EXPECT_LE(0, may_join("a"));
	EXPECT_LE(0, may_join("b"));
	EXPECT_LE(0, may_join("c"));
	EXPECT_LE(0, may_join("d"));
	EXPECT_EQ(-EDQUOT, may_join("e"));
	be(ALICE);
	/* This one has another member of Alice. */
	close(b);
	/* This one is Bob's now. */
	close(a);
	EXPECT_LE(0, join_soon("e"));
	EXPECT_EQ(-EDQUOT, may_join("f"));
	be(0);
	EXPECT_LE(0, may_join("f"));
	EXPECT_LE(0, may_join("g"));
	EXPECT_LE(0, may_join("h"));
}

/*
 * Alice's child makes a user namespace in which it has two user ids, and becomes
 * the second one. @go: closed when the parent has given it both.
 */
static int in_user_namespace(int ready, int go)
{
	char c;

	be(0);
	if (setresgid(ALICE, ALICE, ALICE) || setresuid(ALICE, ALICE, ALICE) ||
	    unshare(CLONE_NEWUSER) || write(ready, "x", 1) != 1 ||
	    read(go, &c, 1) || setresuid(1, 1, 1))
		return 1;
	return may_join("a") == -EDQUOT ? 0 : 2;
}

TEST_F(limit, user_ids_of_a_user_namespace_count_as_its_maker)
{
	int ready[2], go[2], status;
	char path[64], c;
	pid_t pid;

	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_members", "1"));
	ASSERT_EQ(0, pipe(ready));
	ASSERT_EQ(0, pipe(go));
	be(ALICE);
	ASSERT_LE(0, may_join("a"));
	be(0);
	pid = fork();
	if (!pid) {
		close(go[1]);
		_exit(in_user_namespace(ready[1], go[0]));
	}
	close(go[0]);
	ASSERT_EQ(1, read(ready[0], &c, 1));
	snprintf(path, sizeof(path), "/proc/%d/uid_map", pid);
	ASSERT_EQ(0, put_file(path, "0 1001 1\n1 5000 1\n"));
	close(go[1]);
	ASSERT_EQ(pid, waitpid(pid, &status, 0));
	EXPECT_EQ(0, status);
}

/* ---- owner and mode ---- */

/* Joins, and asks for a mode in case that makes the group. */
static int join_mode(const char *name, unsigned int mode)
{
	struct group_props p = { .mode = mode };
	int fd = group_socket();

	if (fd < 0 || setsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, sizeof(p)) ||
	    try_join(fd, name) || !(wait_for(fd, POLLOUT) & POLLOUT))
		return -1;
	return fd;
}

/* The caller's rights in a group: "rw", "r-", or "--" if a join gives EACCES. */
static const char *rights(const char *name)
{
	int fd = group_socket(), err = 0;
	const char *what = "??";
	socklen_t len = sizeof(err);

	if (try_join(fd, name))
		return what;
	if (wait_for(fd, POLLOUT) & POLLERR) {
		if (!getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &len) &&
		    err == EACCES)
			what = "--";
	} else if (send(fd, "m", 1, 0) == 1) {
		what = "rw";
	} else if (errno == EACCES) {
		what = "r-";
	}
	close(fd);
	return what;
}

FIXTURE(mode) { mode_t umask; };

FIXTURE_SETUP(mode)
{
	ASSERT_EQ(0, unshare(CLONE_NEWNET));
	self->umask = umask(0);
}

FIXTURE_TEARDOWN(mode)
{
	be(0);
	setgroups(0, NULL);
	umask(self->umask);
}

TEST_F(mode, owner_group_and_others)
{
	static const struct {
		unsigned int mode;
		const char *owner, *group, *others;
	} c[] = {
		{ 0, "rw", "rw", "rw" },
		{ 0666, "rw", "rw", "rw" },
		{ 0644, "rw", "r-", "r-" },
		{ 0660, "rw", "rw", "--" },
		{ 0640, "rw", "r-", "--" },
		{ 0600, "rw", "--", "--" },
		{ 0466, "r-", "rw", "rw" },
		{ 0606, "rw", "--", "rw" },
	};
	gid_t in = ALICE;
	size_t i;

	for (i = 0; i < sizeof(c) / sizeof(c[0]); i++) {
		char name[] = "a0";
		int fd;

		name[1] += i;
		be(ALICE);
		fd = join_mode(name, c[i].mode);
		ASSERT_LE(0, fd);
		EXPECT_STREQ(c[i].owner, rights(name));
		be(BOB);
		EXPECT_STREQ(c[i].others, rights(name));
		be(0);
		ASSERT_EQ(0, setgroups(1, &in));
		be(BOB);
		EXPECT_STREQ(c[i].group, rights(name));
		be(0);
		ASSERT_EQ(0, setgroups(0, NULL));
		EXPECT_STREQ("rw", rights(name));
		close(fd);
	}
}

static int give(int fd, unsigned int uid, unsigned int gid, unsigned int mode)
{
	struct group_owner o = { uid, gid, mode };

	return setsockopt(fd, SOL_GROUP, GROUP_OWNER, &o, sizeof(o)) ? -errno :
								       0;
}

TEST_F(mode, owner_and_mode_change)
{
	struct group_owner o;
	socklen_t len = sizeof(o);
	gid_t in[] = { 50 };
	int a, b;

	be(ALICE);
	ASSERT_LE(0, a = join_mode("a", 0666));
	be(BOB);
	ASSERT_LE(0, b = may_join("a"));
	/* Others may change nothing. */
	EXPECT_EQ(-EPERM, give(b, -1, -1, 0600));
	EXPECT_EQ(-EPERM, give(b, BOB, -1, -1));
	EXPECT_EQ(-EPERM, give(b, -1, BOB, -1));
	/* The owner may change the mode, and the group to one he is in. */
	be(0);
	ASSERT_EQ(0, setgroups(1, in));
	be(ALICE);
	EXPECT_EQ(0, give(a, -1, -1, 0600));
	EXPECT_EQ(-EPERM, give(a, -1, 51, 0666));
	EXPECT_EQ(-EPERM, give(a, BOB, -1, 0666));
	EXPECT_EQ(-EINVAL, give(a, -1, -1, 0777));
	EXPECT_EQ(0, give(a, ALICE, 50, 0640));
	EXPECT_EQ(0, give(a, -1, -1, -1));
	ASSERT_EQ(0, getsockopt(a, SOL_GROUP, GROUP_OWNER, &o, &len));
	EXPECT_EQ(ALICE, o.uid);
	EXPECT_EQ(50, o.gid);
	EXPECT_EQ(0640, o.mode);
	be(0);
	ASSERT_EQ(0, setgroups(0, NULL));
	be(BOB);
	/* Those who are in keep their rights, others need the new ones. */
	EXPECT_EQ(1, send(b, "m", 1, 0));
	EXPECT_STREQ("--", rights("a"));
	/* Root may do all. */
	be(0);
	EXPECT_EQ(0, give(b, BOB, -1, 0600));
	be(ALICE);
	EXPECT_STREQ("--", rights("a"));
	be(BOB);
	EXPECT_STREQ("rw", rights("a"));
	EXPECT_EQ(-ENOTCONN, give(group_socket(), -1, -1, 0600));
	close(a);
	close(b);
}

TEST_F(mode, umask_and_owner_of_a_new_group)
{
	struct group_props p;
	struct group_owner o;
	socklen_t len = sizeof(p);
	int fd;

	umask(027);
	be(ALICE);
	ASSERT_LE(0, fd = may_join("a"));
	ASSERT_EQ(0, getsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, &len));
	EXPECT_EQ(0640, p.mode);
	len = sizeof(o);
	ASSERT_EQ(0, getsockopt(fd, SOL_GROUP, GROUP_OWNER, &o, &len));
	EXPECT_EQ(ALICE, o.uid);
	EXPECT_EQ(ALICE, o.gid);
	close(fd);
	fd = group_socket();
	EXPECT_EQ(-1, getsockopt(fd, SOL_GROUP, GROUP_OWNER, &o, &len));
	EXPECT_EQ(ENOTCONN, errno);
	p = (struct group_props){ .mode = 0700 };
	EXPECT_EQ(-1, setsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, sizeof(p)));
	EXPECT_EQ(EINVAL, errno);
	close(fd);
}

/* A member that may not send is not waited for. */
TEST_F(mode, question_to_a_member_that_may_only_read)
{
	char ctl[CMSG_SPACE(sizeof(struct group_query))] = {}, text[8];
	struct iovec iov = { text, 1 };
	struct msghdr msg = { .msg_iov = &iov, .msg_iovlen = 1,
			      .msg_control = ctl,
			      .msg_controllen = sizeof(ctl) };
	struct cmsghdr *cmsg = CMSG_FIRSTHDR(&msg);
	struct group_reply *ans = (void *)CMSG_DATA(cmsg);
	int fd, off = 0;

	be(ALICE);
	ASSERT_LE(0, fd = join_mode("a", 0644));
	setsockopt(fd, SOL_GROUP, GROUP_LOOPBACK, &off, sizeof(off));
	be(BOB);
	ASSERT_LE(0, may_join("a"));
	be(ALICE);
	*cmsg = (struct cmsghdr){ CMSG_LEN(sizeof(struct group_query)),
				  SOL_GROUP, GROUP_CMSG_QUERY };
	*(struct group_query *)CMSG_DATA(cmsg) =
		(struct group_query){ .id = 5 };
	ASSERT_EQ(1, sendmsg(fd, &msg, 0));
	ASSERT_EQ(POLLIN, wait_for(fd, POLLIN));
	ASSERT_EQ(0, recvmsg(fd, &msg, 0));
	EXPECT_EQ(GROUP_CMSG_REPLY, cmsg->cmsg_type);
	EXPECT_EQ(5, ans->id);
	EXPECT_EQ(GROUP_REASON_DECLINED, ans->reason);
	EXPECT_EQ(0, ans->remaining);
}

/* A process that is in more groups than a request has room for. */
TEST_F(mode, many_groups_of_a_user)
{
	gid_t in[40];
	int i;

	for (i = 0; i < 40; i++)
		in[i] = 2000 + i;
	in[39] = STAFF;
	be(0);
	ASSERT_EQ(0, setegid(STAFF));
	ASSERT_EQ(0, seteuid(ALICE));
	ASSERT_LE(0, join_mode("staff", 0660));
	be(BOB);
	EXPECT_STREQ("--", rights("staff"));
	be(0);
	ASSERT_EQ(0, setgroups(40, in));
	be(BOB);
	EXPECT_STREQ("rw", rights("staff"));
}

TEST_HARNESS_MAIN
