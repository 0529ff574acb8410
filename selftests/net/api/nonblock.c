// SPDX-License-Identifier: GPL-2.0
/*
 * A nonblocking socket never blocks, and each result has one meaning.
 * test_departure.sh provides a cluster of three nodes. The calls under test run on
 * node 3, which is not the coordinator, while its link is down for a moment.
 */
#define _GNU_SOURCE
#include <signal.h>
#include <sys/select.h>
#include "harness.h"
#include "nodes.h"
#include "sockets.h"

#define NOBODY 65534
#define SHORT_MS 10

static int set_link(const char *state)
{
	char command[32];

	snprintf(command, sizeof(command), "ip link set eth0 %s", state);
	return system(command);
}

static int set_mode(int fd, unsigned int mode)
{
	struct group_owner owner = { -1, -1, mode };

	if (setsockopt(fd, SOL_GROUP, GROUP_OWNER, &owner, sizeof(owner)))
		return -errno;
	return 0;
}

static int mode_of(int fd)
{
	struct group_owner owner;
	socklen_t len = sizeof(owner);

	if (getsockopt(fd, SOL_GROUP, GROUP_OWNER, &owner, &len))
		return -errno;
	return owner.mode;
}

static int evict(int fd, int victim)
{
	struct sockaddr_group addr;
	socklen_t len = sizeof(addr);

	if (getsockname(victim, (struct sockaddr *)&addr, &len) ||
	    setsockopt(fd, SOL_GROUP, GROUP_EVICT, &addr, len))
		return -errno;
	return 0;
}

static int request_error(int fd)
{
	struct group_status status;
	int err = status_of(fd, &status);

	return err ? err : status.request_error;
}

/* Wait for the end of the request of @fd, and return its error number. */
static int await_request(int fd)
{
	if (!(wait_for(fd, POLLMSG) & POLLMSG))
		return -ETIMEDOUT;
	return request_error(fd);
}

/* A member on node 1, and a nonblocking member on node 3. */
FIXTURE(cut_off)
{
	int remote;
	int fd;
};

FIXTURE_SETUP(cut_off)
{
	enter(1);
	self->remote = join(_metadata->name);
	enter(3);
	self->fd = join(_metadata->name);
	ASSERT_LE(0, self->remote);
	ASSERT_LE(0, self->fd);

	/* If a call blocks nevertheless, the test fails instead of hanging. */
	set_timeo(self->fd, SO_SNDTIMEO, DEADLINE_MS);
	ASSERT_EQ(0, fcntl(self->fd, F_SETFL, O_NONBLOCK));
	ASSERT_EQ(0, set_link("down"));
}

FIXTURE_TEARDOWN(cut_off)
{
}

TEST_F(cut_off, a_change_of_the_mode_goes_on)
{
	EXPECT_EQ(0, request_error(self->fd));
	EXPECT_EQ(POLLMSG, polled(self->fd, POLLMSG));

	EXPECT_EQ(-EINPROGRESS, set_mode(self->fd, 0640));
	EXPECT_EQ(EINPROGRESS, request_error(self->fd));
	EXPECT_EQ(0, polled(self->fd, POLLMSG));
	EXPECT_EQ(-EINPROGRESS, set_mode(self->fd, 0640));
	EXPECT_EQ(-EALREADY, set_mode(self->fd, 0600));
	EXPECT_EQ(-EALREADY, evict(self->fd, self->remote));

	ASSERT_EQ(0, set_link("up"));
	EXPECT_EQ(0, await_request(self->fd));
	EXPECT_EQ(0640, mode_of(self->fd));

	/* The same call after the decision is a new request, not the old result. */
	ASSERT_EQ(0, set_link("down"));
	EXPECT_EQ(-EINPROGRESS, set_mode(self->fd, 0640));
	ASSERT_EQ(0, set_link("up"));
	EXPECT_EQ(0, await_request(self->fd));
}

TEST_F(cut_off, an_eviction_goes_on)
{
	EXPECT_EQ(-EINPROGRESS, evict(self->fd, self->remote));

	ASSERT_EQ(0, set_link("up"));
	EXPECT_EQ(0, await_request(self->fd));
	EXPECT_TRUE(wait_for(self->remote, POLLRDHUP) & POLLRDHUP);
}

TEST_F(cut_off, a_refusal_is_reported_later)
{
	EXPECT_EQ(0, seteuid(NOBODY));
	EXPECT_EQ(-EINPROGRESS, evict(self->fd, self->remote));
	EXPECT_EQ(0, seteuid(0));
	/* With other credentials, it is another request. */
	EXPECT_EQ(-EALREADY, evict(self->fd, self->remote));

	ASSERT_EQ(0, set_link("up"));
	EXPECT_EQ(EPERM, await_request(self->fd));
}

TEST_F(cut_off, a_socket_that_leaves_does_not_learn_the_decision)
{
	EXPECT_EQ(-EINPROGRESS, set_mode(self->fd, 0640));
	EXPECT_EQ(0, shutdown(self->fd, SHUT_WR));
	EXPECT_EQ(ECONNRESET, request_error(self->fd));
	EXPECT_EQ(-ENOTCONN, set_mode(self->fd, 0600));
	ASSERT_EQ(0, set_link("up"));
}

TEST_F(cut_off, select_does_not_take_the_end_of_a_request_for_room_to_send)
{
	struct timeval no_wait = {};
	fd_set writable;

	/* The socket cannot send, but stays in the group while the link is down. */
	EXPECT_EQ(0, shutdown(self->fd, SHUT_WR));
	EXPECT_EQ(POLLMSG, polled(self->fd, POLLMSG));

	FD_ZERO(&writable);
	FD_SET(self->fd, &writable);
	EXPECT_EQ(0, select(self->fd + 1, NULL, &writable, NULL, &no_wait));
	ASSERT_EQ(0, set_link("up"));
}

static void on_alarm(int sig)
{
}

TEST_F(cut_off, a_blocking_call_can_be_repeated)
{
	struct sigaction action = { .sa_handler = on_alarm };
	struct itimerval often = { { 0, SHORT_MS * 1000 }, { 0, SHORT_MS * 1000 } };
	struct itimerval never = {};

	EXPECT_EQ(0, fcntl(self->fd, F_SETFL, 0));
	set_timeo(self->fd, SO_SNDTIMEO, SHORT_MS);
	EXPECT_EQ(-EINPROGRESS, set_mode(self->fd, 0640));

	set_timeo(self->fd, SO_SNDTIMEO, DEADLINE_MS);
	sigaction(SIGALRM, &action, NULL);
	setitimer(ITIMER_REAL, &often, NULL);
	EXPECT_EQ(-EINTR, set_mode(self->fd, 0640));
	setitimer(ITIMER_REAL, &never, NULL);
	EXPECT_EQ(EINPROGRESS, request_error(self->fd));

	ASSERT_EQ(0, set_link("up"));
	EXPECT_EQ(0, set_mode(self->fd, 0640));
	EXPECT_EQ(0640, mode_of(self->fd));
}

TEST_F(cut_off, no_other_call_waits)
{
	struct sockaddr_group addr = addr_of(_metadata->name);
	int client = socket(AF_GROUP, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);
	int member = socket(AF_GROUP, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);
	uint64_t start = now_ms();
	char byte;

	EXPECT_EQ(1, send(self->fd, "x", 1, 0));
	EXPECT_EQ(-EAGAIN, set_int(self->fd, GROUP_FLUSH, DEADLINE_MS));
	EXPECT_EQ(-1, accept(self->fd, NULL, NULL));

	EXPECT_EQ(-1, connect(client, (struct sockaddr *)&addr, sizeof(addr)));
	EXPECT_EQ(EINPROGRESS, errno);
	EXPECT_EQ(0, try_join(member, _metadata->name));
	EXPECT_EQ(-1, send(member, "x", 1, 0));
	EXPECT_EQ(EAGAIN, errno);
	EXPECT_EQ(-1, recv(member, &byte, 1, MSG_WAITALL));
	EXPECT_EQ(EAGAIN, errno);
	EXPECT_EQ(0, shutdown(member, SHUT_WR));
	EXPECT_EQ(0, close(member));
	EXPECT_GT(start + DEADLINE_MS, now_ms());

	ASSERT_EQ(0, set_link("up"));
	EXPECT_EQ(0, fcntl(self->fd, F_SETFL, 0));
	EXPECT_EQ(0, set_int(self->fd, GROUP_FLUSH, DEADLINE_MS));
}

TEST_HARNESS_MAIN
