// SPDX-License-Identifier: GPL-2.0
/*
 * Permissions to join and send, and per-user limits on members, groups and
 * memory. The tests run as root and switch the effective user for individual
 * calls. Each test has its own network namespace.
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
#include "netns.h"
#include "sockets.h"

#define ALICE	1001
#define BOB	1002
#define STAFF 50 /* a supplementary group */

/* Switch the effective user and group ID. Only user 0 is privileged. */
static void become(uid_t uid)
{
	if (seteuid(0) || setegid(uid) || seteuid(uid))
		abort();
}

/* Join a group that is open to all users, and return the socket, or -errno. */
static int may_join(const char *name)
{
	struct group_props open = { .mode = 0666 };
	int fd = group_socket(), err;

	setsockopt(fd, SOL_GROUP, GROUP_PROPS, &open, sizeof(open));
	err = try_join(fd, name);
	if (!err && wait_for(fd, POLLOUT) & POLLOUT)
		return fd;
	close(fd);
	return err ? err : -ETIMEDOUT;
}

/* Like may_join(), but retry while the join fails with EDQUOT. */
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
	ASSERT_EQ(0, enter_new_netns());
}

FIXTURE_TEARDOWN(limit)
{
	become(0);
}

TEST_F(limit, members_of_a_user)
{
	int fd[3], i;

	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_members", "3"));
	become(ALICE);
	for (i = 0; i < 3; i++)
		ASSERT_LE(0, fd[i] = may_join("a"));
	EXPECT_EQ(-EDQUOT, may_join("a"));
	EXPECT_EQ(-EDQUOT, may_join("b"));
	become(BOB);
	EXPECT_LE(0, may_join("a"));
	become(0);
	for (i = 0; i < 4; i++)
		EXPECT_LE(0, may_join("a"));
	become(ALICE);
	EXPECT_EQ(-EDQUOT, may_join("a"));
	close(fd[1]);
	EXPECT_LE(0, join_soon("b"));
	EXPECT_EQ(-EDQUOT, may_join("b"));
}

/* Each member is charged for at least the maximum message size, 1 MiB. */
TEST_F(limit, memory_of_a_user)
{
	int large = 3000000, fd;
	struct group_status st;
	socklen_t len = sizeof(st);
	char c;

	/* The limit is too low for one member, but root is exempt. */
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_kbytes", "1"));
	become(ALICE);
	EXPECT_EQ(-EDQUOT, may_join("a"));
	become(0);
	fd = may_join("a");
	EXPECT_LE(0, fd);
	close(fd);
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_kbytes", "2500"));
	become(ALICE);
	ASSERT_LE(0, fd = may_join("a"));
	ASSERT_LE(0, may_join("a"));
	EXPECT_EQ(-EDQUOT, may_join("a"));
	become(BOB);
	EXPECT_LE(0, may_join("a"));
	become(0);
	EXPECT_LE(0, may_join("a"));
	/*
	 * A larger SO_RCVBUF takes effect at the next read only if the quota
	 * allows it.
	 */
	ASSERT_EQ(0, setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &large,
				sizeof(large)));
	become(ALICE);
	ASSERT_EQ(1, send(fd, "m", 1, 0));
	ASSERT_EQ(1, recv(fd, &c, 1, 0));
	ASSERT_EQ(0, getsockopt(fd, SOL_GROUP, GROUP_STATUS, &st, &len));
	EXPECT_GT(1500000, st.limit_bytes);
	/* A privileged reader, such as a set-user-ID program, does not lift the limit. */
	become(0);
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
	/* Closing a member releases its charge. */
	close(fd);
	become(ALICE);
	EXPECT_LE(0, join_soon("a"));
	EXPECT_EQ(-EDQUOT, may_join("a"));
}

/* Join a group with one-byte messages, with SO_RCVBUF set to @rcvbuf. */
static int small_join(const char *name, int rcvbuf)
{
	struct group_props p = { .msg_max = 1, .mode = 0666 };

	return join_with(name, &p, rcvbuf);
}

/* Cause 2 * @n view changes. */
static void churn(const char *name, int n)
{
	while (n--)
		close(small_join(name, 1));
}

static bool evicted_soon(int fd)
{
	uint64_t end = now_ms() + DEADLINE_MS;
	struct group_status st;

	while (!status_of(fd, &st) && (st.state != GROUP_STATUS_EVICTED || st.queued) &&
	       now_ms() < end)
		poll(NULL, 0, 20);
	return st.state == GROUP_STATUS_EVICTED && !st.queued;
}

/* Alice leaves 500 member lists of Bob's group unread, which take 4 MB. */
TEST_F(limit, member_lists_of_a_user)
{
	int i, fd;

	become(BOB);
	for (i = 0; i < 200; i++)
		ASSERT_LE(0, small_join("a", 1));
	become(ALICE);
	ASSERT_LE(0, fd = small_join("a", 200000));
	ASSERT_EQ(0, set_int(fd, GROUP_EVENTS, 15));
	become(0);
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_kbytes", "2000"));
	churn("a", 250);
	EXPECT_TRUE(evicted_soon(fd));
	become(ALICE);
	EXPECT_LE(0, join_soon("b"));
}

/*
 * Alice's socket has left, and pins lists that are charged to her older socket
 * until that is closed.
 */
TEST_F(limit, failed_charge_discards_the_queue)
{
	int i, alice, older, events = GROUP_EV_VIEW | GROUP_EV_EVICTED;
	struct group_event ev;

	for (i = 0; i < 200; i++)
		ASSERT_LE(0, small_join("a", 1));
	become(ALICE);
	ASSERT_LE(0, older = small_join("a", 200000));
	ASSERT_LE(0, alice = small_join("a", 200000));
	become(0);
	ASSERT_EQ(0, set_int(older, GROUP_EVENTS, events));
	ASSERT_EQ(0, set_int(alice, GROUP_EVENTS, events));
	churn("a", 250);
	ASSERT_EQ(0, shutdown(alice, SHUT_WR));
	ASSERT_TRUE(wait_for(alice, POLLHUP) & POLLHUP);
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_kbytes", "2000"));
	close(older);
	ASSERT_TRUE(evicted_soon(alice));
	ASSERT_EQ(sizeof(ev), recv(alice, &ev, sizeof(ev), 0));
	EXPECT_EQ(GROUP_EV_EVICTED, ev.type);
	EXPECT_EQ(-1, recv(alice, &ev, sizeof(ev), 0));
	EXPECT_EQ(ECONNRESET, errno);
}

/* A group counts against the user of its oldest member. */
TEST_F(limit, groups_of_a_user)
{
	int a, b;

	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_groups", "2"));
	become(ALICE);
	ASSERT_LE(0, a = may_join("a"));
	ASSERT_LE(0, b = may_join("b"));
	EXPECT_EQ(-EDQUOT, may_join("c"));
	EXPECT_LE(0, may_join("b"));
	become(BOB);
	EXPECT_LE(0, may_join("a"));
	EXPECT_LE(0, may_join("b"));
	EXPECT_LE(0, may_join("c"));
	EXPECT_LE(0, may_join("d"));
	EXPECT_EQ(-EDQUOT, may_join("e"));
	become(ALICE);
	/* Group b still has another member of Alice. */
	close(b);
	/* Group a now counts against Bob. */
	close(a);
	EXPECT_LE(0, join_soon("e"));
	EXPECT_EQ(-EDQUOT, may_join("f"));
	become(0);
	EXPECT_LE(0, may_join("f"));
	EXPECT_LE(0, may_join("g"));
	EXPECT_LE(0, may_join("h"));
}

/*
 * As Alice, create a user namespace with two user IDs, switch to the second ID,
 * and try to join. The parent closes @go once it has written the ID map.
 */
static int in_user_namespace(int ready, int go)
{
	char c;

	become(0);
	if (setresgid(ALICE, ALICE, ALICE) || setresuid(ALICE, ALICE, ALICE) ||
	    unshare(CLONE_NEWUSER) || write(ready, "x", 1) != 1 ||
	    read(go, &c, 1) || setresuid(1, 1, 1))
		return 1;
	return may_join("a") == -EDQUOT ? 0 : 2;
}

TEST_F(limit, user_namespace_is_charged_to_its_creator)
{
	int ready[2], go[2], status;
	char path[64], c;
	pid_t pid;

	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_members", "1"));
	ASSERT_EQ(0, pipe(ready));
	ASSERT_EQ(0, pipe(go));
	become(ALICE);
	ASSERT_LE(0, may_join("a"));
	become(0);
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

/* Join, and request @mode in case the join creates the group. */
static int join_mode(const char *name, unsigned int mode)
{
	struct group_props p = { .mode = mode };
	int fd = group_socket();

	if (fd < 0 || setsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, sizeof(p)) ||
	    try_join(fd, name) || !(wait_for(fd, POLLOUT) & POLLOUT))
		return -1;
	return fd;
}

static int set_owner(int fd, unsigned int uid, unsigned int gid,
		     unsigned int mode)
{
	struct group_owner o = { uid, gid, mode };

	return setsockopt(fd, SOL_GROUP, GROUP_OWNER, &o, sizeof(o)) ? -errno :
								       0;
}

/* Return true if the caller can join, or with @client connect to, a group of Alice. */
static bool admitted(const char *name, bool client)
{
	struct sockaddr_group addr = addr_of(name);
	int fd = group_socket();
	bool in;

	set_owner(fd, ALICE, -1, -1);
	if (client)
		in = !connect(fd, (struct sockaddr *)&addr, sizeof(addr));
	else
		in = !try_join(fd, name) && wait_for(fd, POLLOUT) == POLLOUT;
	close(fd);
	return in;
}

static const char *role(const char *name)
{
	if (admitted(name, false))
		return "member";
	return admitted(name, true) ? "client" : "none";
}

FIXTURE(mode) { int unused; };

FIXTURE_SETUP(mode)
{
	ASSERT_EQ(0, enter_new_netns());
}

FIXTURE_TEARDOWN(mode)
{
	become(0);
	setgroups(0, NULL);
}

TEST_F(mode, owner_group_and_others)
{
	static const struct {
		unsigned int mode;
		const char *group, *others;
	} c[] = {
		{ 0, "none", "none" },
		{ 0666, "member", "member" },
		{ 0644, "none", "none" },
		{ 0660, "member", "none" },
		{ 0622, "client", "client" },
		{ 0466, "member", "member" },
		{ 0606, "none", "member" },
	};
	gid_t in = ALICE;
	size_t i;

	for (i = 0; i < sizeof(c) / sizeof(c[0]); i++) {
		char name[] = "a0";
		int fd;

		name[1] += i;
		become(ALICE);
		fd = join_mode(name, c[i].mode);
		ASSERT_LE(0, fd);
		EXPECT_STREQ("member", role(name));
		become(BOB);
		EXPECT_STREQ(c[i].others, role(name));
		become(0);
		ASSERT_EQ(0, setgroups(1, &in));
		become(BOB);
		EXPECT_STREQ(c[i].group, role(name));
		become(0);
		ASSERT_EQ(0, setgroups(0, NULL));
		EXPECT_STREQ("member", role(name));
		close(fd);
	}
}

TEST_F(mode, owner_and_mode_change)
{
	struct group_owner o;
	socklen_t len = sizeof(o);
	gid_t in[] = { 50 };
	int a, b;

	become(ALICE);
	ASSERT_LE(0, a = join_mode("a", 0666));
	become(BOB);
	ASSERT_LE(0, b = may_join("a"));
	/* A user other than the owner can change nothing. */
	EXPECT_EQ(-EPERM, set_owner(b, -1, -1, 0600));
	EXPECT_EQ(-EPERM, set_owner(b, BOB, -1, -1));
	EXPECT_EQ(-EPERM, set_owner(b, -1, BOB, -1));
	/*
	 * The owner can change the mode, and the user group to one of the
	 * owner's groups.
	 */
	become(0);
	ASSERT_EQ(0, setgroups(1, in));
	become(ALICE);
	EXPECT_EQ(0, set_owner(a, -1, -1, 0600));
	EXPECT_EQ(-EPERM, set_owner(a, -1, 51, 0666));
	EXPECT_EQ(-EPERM, set_owner(a, BOB, -1, 0666));
	EXPECT_EQ(-EINVAL, set_owner(a, -1, -1, 0777));
	EXPECT_EQ(0, set_owner(a, ALICE, 50, 0640));
	EXPECT_EQ(0, set_owner(a, -1, -1, -1));
	ASSERT_EQ(0, getsockopt(a, SOL_GROUP, GROUP_OWNER, &o, &len));
	EXPECT_EQ(ALICE, o.uid);
	EXPECT_EQ(50, o.gid);
	EXPECT_EQ(0640, o.mode);
	become(0);
	ASSERT_EQ(0, setgroups(0, NULL));
	become(BOB);
	/* The narrower mode has evicted Bob. */
	EXPECT_TRUE(wait_for(b, POLLRDHUP) & POLLRDHUP);
	EXPECT_EQ(EACCES, send(b, "m", 1, 0) < 0 ? errno : 0);
	EXPECT_STREQ("none", role("a"));
	/* Root can change everything. */
	become(0);
	close(b);
	ASSERT_LE(0, b = may_join("a"));
	EXPECT_EQ(0, set_owner(b, BOB, -1, 0600));
	become(ALICE);
	EXPECT_STREQ("none", role("a"));
	become(BOB);
	EXPECT_STREQ("member", role("a"));
	EXPECT_EQ(-ENOTCONN, set_owner(group_socket(), -1, -1, 0600));
	close(a);
	close(b);
}

TEST_F(mode, a_new_group_is_private_whatever_the_umask)
{
	struct group_props p;
	struct group_owner o;
	socklen_t len = sizeof(p);
	int fd;

	umask(0);
	become(ALICE);
	ASSERT_LE(0, fd = join("a"));
	ASSERT_EQ(0, getsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, &len));
	EXPECT_EQ(0600, p.mode);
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

/* The process has more supplementary groups than fit in a join request. */
TEST_F(mode, many_supplementary_groups)
{
	gid_t in[40];
	int i;

	for (i = 0; i < 40; i++)
		in[i] = 2000 + i;
	in[39] = STAFF;
	become(0);
	ASSERT_EQ(0, setegid(STAFF));
	ASSERT_EQ(0, seteuid(ALICE));
	ASSERT_LE(0, join_mode("staff", 0660));
	become(BOB);
	EXPECT_STREQ("none", role("staff"));
	become(0);
	ASSERT_EQ(0, setgroups(40, in));
	become(BOB);
	EXPECT_STREQ("member", role("staff"));
}

TEST_HARNESS_MAIN
