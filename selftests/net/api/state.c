// SPDX-License-Identifier: GPL-2.0
/*
 * The option GROUP_XFER and the events of a bootstrap, on one node.
 * test_bootstrap.sh covers partitions and restarts.
 */
#define _GNU_SOURCE
#include <stdio.h>
#include <sys/ioctl.h>
#include "gsock.h"
#include "harness.h"
#include "sockets.h"

static struct {
	struct group_event ev;
	struct group_member peer;
	char hint[GROUP_HINT_LEN];
} in;

static int set_state(int fd, unsigned int flags, const char *hint)
{
	struct group_xfer st = { .flags = flags };

	memcpy(st.hint, hint, strlen(hint));
	return setsockopt(fd, SOL_GROUP, GROUP_XFER, &st, sizeof(st)) ?
		       -errno :
		       0;
}

static int replica(const char *name, unsigned int flags, const char *hint)
{
	int fd = group_socket();

	return set_state(fd, flags, hint) || try_join(fd, name) ? -1 : fd;
}

/* Read the next record. Return its GROUP_STATE_* kind, 0 for a message, or -errno. */
static int next_state(int fd)
{
	int flags, n = next(fd, &in, sizeof(in), &flags);

	if (n < 0)
		return n;
	return flags & MSG_NOTIFICATION ? (int)in.ev.state : 0;
}

TEST(options_need_a_role_that_bind_fixes)
{
	int fd = group_socket(), plain = join("plain");

	EXPECT_EQ(-EINVAL, set_state(fd, GROUP_XFER_FORCE, ""));
	EXPECT_EQ(-EINVAL, set_state(fd, 0, "hint"));
	EXPECT_EQ(-EINVAL, set_state(fd, GROUP_XFER_DONATE | 0x2000, ""));
	EXPECT_EQ(-EINVAL, set_state(fd, GROUP_STATE_KEEP, ""));
	EXPECT_EQ(-EISCONN, set_state(plain, GROUP_XFER_DONATE, ""));
	fd = replica("role", GROUP_XFER_DONATE, "");
	ASSERT_EQ(GROUP_STATE_NONE, next_state(fd));
	EXPECT_EQ(-EISCONN, set_state(fd, GROUP_XFER_RECEIVE, ""));
	EXPECT_EQ(0, set_state(fd, GROUP_XFER_DONATE | GROUP_XFER_FORCE, "x"));
	EXPECT_EQ(-EBUSY,
		  set_state(fd, GROUP_XFER_DONATE | GROUP_XFER_DISCARD, ""));
}

TEST(existing_never_founds_and_multicasts_wait)
{
	int fd = replica("existing", GROUP_XFER_DONATE | GROUP_XFER_EXISTING,
			 "");

	ASSERT_EQ(GROUP_STATE_WAIT, next_state(fd));
	EXPECT_EQ(EAGAIN, send(fd, "x", 1, MSG_DONTWAIT) < 0 ? errno : 0);
	EXPECT_EQ(
		0,
		system("gsockctl | grep -q 'existing waits for a donor that'"));
	ASSERT_EQ(0, set_state(fd, GROUP_XFER_DONATE, ""));
	EXPECT_EQ(GROUP_STATE_NONE, next_state(fd));
	EXPECT_TRUE(wait_for(fd, POLLOUT));
	EXPECT_EQ(1, send(fd, "x", 1, MSG_DONTWAIT));
}

TEST(donor_reads_the_latest_hint)
{
	int a, b = replica("hint", GROUP_XFER_RECEIVE, "first"), len, flags;

	ASSERT_EQ(GROUP_STATE_WAIT, next_state(b));
	ASSERT_EQ(0, set_state(b, GROUP_XFER_RECEIVE, "second"));
	a = replica("hint", GROUP_XFER_DONATE, "own");
	ASSERT_EQ(GROUP_STATE_NONE, next_state(a));
	ASSERT_TRUE(wait_for(a, POLLIN));
	ASSERT_EQ(0, ioctl(a, FIONREAD, &len));
	EXPECT_EQ(sizeof(in), len);
	EXPECT_EQ(sizeof(in) - sizeof(in.hint),
		  recv(a, &in, sizeof(in) - 1, MSG_PEEK));
	ASSERT_EQ(sizeof(in), next(a, &in, sizeof(in), &flags));
	EXPECT_EQ(GROUP_STATE_DONOR, in.ev.state);
	EXPECT_STREQ("second", in.hint);
}

/* Send a query from @fd to the member @to. Return 0 or -errno. */
static int query(int fd, int to)
{
	struct group_query q = { .id = 1 };
	struct sockaddr_group addr;

	return gsock_self(to, &addr) ?:
		       gsock_query(fd, &addr, &q, sizeof(q), "?", 1, GROUP_ORDER_FIFO, 0);
}

static bool declined(int fd)
{
	static struct gsock_rx *rx;

	return (rx || !gsock_rx_new(&rx, 100)) && wait_for(fd, POLLIN) &&
	       gsock_recv(fd, rx, 0) > 0 && gsock_rx_reply(rx) &&
	       gsock_rx_reply(rx)->reason == GROUP_REASON_DECLINED;
}

TEST(replica_without_state_serves_no_anycast_and_no_query)
{
	struct sockaddr_group to = { AF_GROUP, .sgr_kind = GROUP_ADDR_ANY };
	int plain = join("stateless");
	int fd = replica("stateless", GROUP_XFER_DONATE | GROUP_XFER_EXISTING,
			 "");

	ASSERT_TRUE(wait_for(fd, POLLIN));
	EXPECT_EQ(-EHOSTUNREACH,
		  gsock_send_to(plain, &to, "x", 1, GROUP_ORDER_FIFO, 0));
	/* One query is queued behind the event, and one finds the queue empty. */
	ASSERT_EQ(0, query(plain, fd));
	ASSERT_EQ(GROUP_STATE_WAIT, next_state(fd));
	ASSERT_TRUE(declined(plain));
	ASSERT_EQ(0, query(plain, fd));
	ASSERT_TRUE(declined(plain));
	EXPECT_EQ(0, polled(fd, POLLIN));
	ASSERT_EQ(0, gsock_self(fd, &to));
	ASSERT_EQ(0, gsock_send_to(plain, &to, "x", 1, GROUP_ORDER_FIFO, 0));
	EXPECT_EQ(0, next_state(fd));
	/* A query behind the event that provides the state is kept. */
	ASSERT_EQ(0, set_state(fd, GROUP_XFER_DONATE, ""));
	ASSERT_TRUE(wait_for(fd, POLLIN));
	ASSERT_EQ(0, query(plain, fd));
	EXPECT_EQ(GROUP_STATE_NONE, next_state(fd));
	EXPECT_EQ(0, next_state(fd));
}

TEST_HARNESS_MAIN
