// SPDX-License-Identifier: GPL-2.0
/*
 * The option GROUP_XFER and the events of a bootstrap, on one node.
 * test_bootstrap.sh covers partitions and restarts.
 */
#define _GNU_SOURCE
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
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

/* Transfer an empty snapshot. Return true on success. */
static bool transfer(int donor, int recipient)
{
	int to, from;
	char byte;

	if (next_state(recipient) != GROUP_STATE_RECIPIENT ||
	    next_state(donor) != GROUP_STATE_DONOR)
		return false;
	from = accept(recipient, NULL, NULL);
	to = accept(donor, NULL, NULL);
	if (shutdown(to, SHUT_WR) || read(from, &byte, 1))
		return false;
	shutdown(from, SHUT_RD);
	return !close(to) && !close(from);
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

/* Join as another user, who may read the group but not write to it. */
static int reader(const char *name, unsigned int flags)
{
	int fd = seteuid(1000) ? -1 : replica(name, flags, "");

	return seteuid(0) ? -1 : fd;
}

TEST(reader_neither_founds_nor_delays_a_state)
{
	int plain, r, w;

	umask(022);
	plain = join("readers");
	r = reader("readers", GROUP_XFER_DONATE | GROUP_XFER_FORCE);
	ASSERT_EQ(GROUP_STATE_WAIT, next_state(r));
	EXPECT_EQ(1, send(plain, "x", 1, MSG_DONTWAIT));
	w = replica("readers", GROUP_XFER_DONATE, "");
	ASSERT_EQ(GROUP_STATE_NONE, next_state(w));
	ASSERT_TRUE(transfer(w, r));
	ASSERT_EQ(1, send(w, "y", 1, 0));
	ASSERT_EQ(0, next_state(r));

	/* The only writer restarts. The reader's state is not replaced silently. */
	close(w);
	w = replica("readers", GROUP_XFER_DONATE, "");
	ASSERT_EQ(GROUP_STATE_NONE, next_state(w));
	ASSERT_EQ(1, send(w, "z", 1, 0));
	ASSERT_EQ(0, next_state(w));
	ASSERT_EQ(GROUP_STATE_CONFLICT, next_state(r));
	EXPECT_EQ(0, polled(r, POLLIN));
	ASSERT_EQ(0, set_state(r, GROUP_XFER_DONATE | GROUP_XFER_DISCARD, ""));
	EXPECT_TRUE(transfer(w, r));
}

static char block[64 * 1024];

/* Join as a writer that does not receive its own messages. */
static int writer(const char *name)
{
	int fd = join(name), off = 0;

	setsockopt(fd, SOL_GROUP, GROUP_LOOPBACK, &off, sizeof(off));
	set_timeo(fd, SO_SNDTIMEO, 2000 * time_scale());
	return fd;
}

TEST(reader_that_does_not_read_blocks_nobody)
{
	int w, r, i, round;

	umask(022);
	w = writer("lag");
	for (round = 0; round < 3; round++) {
		struct group_status st = {};

		r = reader("lag", 0);
		ASSERT_LE(0, r);
		for (i = 0; i < 100; i++) {
			ASSERT_EQ(sizeof(block),
				  send(w, block, sizeof(block), 0));
		}
		ASSERT_TRUE(wait_for(r, POLLHUP));
		status_of(r, &st);
		EXPECT_EQ(GROUP_STATUS_EVICTED, st.state);
		/* The queue has stopped growing at twice its limit. */
		EXPECT_GE(2 * st.limit_bytes / sizeof(block) + 2, drain(r));
		close(r);
	}
}

TEST(reader_that_keeps_up_misses_nothing)
{
	int w, r, i;

	umask(022);
	w = writer("follow");
	r = reader("follow", 0);
	for (i = 0; i < 100; i++) {
		ASSERT_EQ(sizeof(block), send(w, block, sizeof(block), 0));
		ASSERT_EQ(sizeof(block), recv(r, block, sizeof(block), 0));
	}
}

/* Read the next state event of @fd, and accept the transfer. Return it, or -errno. */
static int next_transfer(int fd)
{
	int kind;

	do {
		kind = next_state(fd);
	} while (!kind);
	fd = accept(fd, NULL, NULL);
	return fd < 0 ? -errno : fd;
}

/* The donor writes in its only thread, so it reads nothing while the reader stalls. */
TEST(reader_cannot_stall_a_donor)
{
	int donor, w, r, to;

	umask(022);
	donor = replica("stall", GROUP_XFER_DONATE, "");
	ASSERT_EQ(GROUP_STATE_NONE, next_state(donor));
	w = writer("stall");
	r = reader("stall", GROUP_XFER_RECEIVE);
	to = next_transfer(donor);
	ASSERT_LE(0, to);

	/* While no sender waits, the reader may take its time. */
	set_timeo(to, SO_SNDTIMEO, 500);
	EXPECT_EQ(EAGAIN, write(to, "x", 1) < 0 ? errno : 0);
	ASSERT_LT(0, fill(w, 1024));
	set_timeo(to, SO_SNDTIMEO, 2000 * time_scale());
	EXPECT_EQ(ECONNRESET, write(to, "x", 1) < 0 ? errno : 0);
	close(to);
	close(r);

	/* A new socket gains the reader nothing, and writers are still served. */
	r = reader("stall", GROUP_XFER_RECEIVE);
	EXPECT_EQ(-ECONNABORTED, next_transfer(donor));
	close(r);
	EXPECT_EQ(1, send(w, "x", 1, 0));
	ASSERT_EQ(0, next_state(donor));
	EXPECT_TRUE(transfer(donor, replica("stall", GROUP_XFER_RECEIVE, "")));
}

TEST_HARNESS_MAIN
