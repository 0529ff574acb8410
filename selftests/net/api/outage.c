// SPDX-License-Identifier: GPL-2.0
/*
 * What a socket learns of an outage without having subscribed to the events: an exclusion
 * ends it, and a suspension fails one read if it reads views. test_departure.sh provides a
 * cluster of three nodes.
 */
#define _GNU_SOURCE
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <gsock.h>
#include "harness.h"
#include "holds.h"
#include "nodes.h"
#include "sockets.h"

#define POLL_MS 20

static struct {
	struct group_event ev;
	struct group_member m[16];
} in;

static int open_on(int node, int events)
{
	int fd;

	enter(node);
	fd = group_socket();
	set_int(fd, GROUP_EVENTS, events);
	set_timeo(fd, SO_SNDTIMEO, 3 * DEADLINE_MS);
	set_timeo(fd, SO_RCVTIMEO, 3 * DEADLINE_MS);
	return fd;
}

static int member_on(int node, const char *name, int events)
{
	int fd = open_on(node, events);

	return !try_join(fd, name) && wait_for(fd, POLLOUT) & POLLOUT ? fd : -1;
}

static int set_link(int node, bool up)
{
	enter(node);
	return system(up ? "ip link set eth0 up" : "ip link set eth0 down");
}

static bool reaches_state(int fd, unsigned int state)
{
	uint64_t end = now_ms() + DEADLINE_MS;
	struct group_status st = {};

	while (!status_of(fd, &st) && st.state != state && now_ms() < end)
		poll(NULL, 0, POLL_MS);
	return st.state == state;
}

/* Read into @in. Return the length or a negative errno. */
static int receive(int fd, int flags)
{
	int len = recv(fd, &in, sizeof(in), flags);

	return len < 0 ? -errno : len;
}

/* Read up to a view of @n members. Return the most members of any view, or -1. */
static int await_view(int fd, unsigned int n)
{
	unsigned int most = 0;
	int len;

	while ((len = receive(fd, 0)) > 0) {
		if (len < (int)sizeof(in.ev) || in.ev.type != GROUP_EV_VIEW)
			continue;
		if (in.ev.members > most)
			most = in.ev.members;
		if (in.ev.members == n)
			return most;
	}
	return -1;
}

static int call_recv(int fd)
{
	return receive(fd, 0);
}

static int call_send(int fd)
{
	return send(fd, "x", 1, 0) < 0 ? -errno : 0;
}

static int call_flush(int fd)
{
	return set_int(fd, GROUP_FLUSH, 3 * DEADLINE_MS);
}

/* Make a blocking @call in a child process. */
static pid_t start(int (*call)(int fd), int fd)
{
	pid_t pid = fork();

	if (!pid)
		_exit(-call(fd));
	return pid;
}

/* Return the errno of the child's call, or -1 if a signal such as SIGPIPE has killed it. */
static int error_of(pid_t pid)
{
	int status;

	waitpid(pid, &status, 0);
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static int socket_error(int fd)
{
	socklen_t len = sizeof(int);
	int err = -1;

	getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &len);
	return err;
}

TEST(exclusion_ends_the_sockets_that_have_not_asked_to_rejoin)
{
	int witness = member_on(1, "ends", GROUP_EV_VIEW | GROUP_EV_SUSPENDED);
	int blocked = member_on(3, "ends", 0);
	int leaving = member_on(3, "ends", 0);
	int withdrawn = member_on(3, "ends", GROUP_EV_RESUMED);
	int late = member_on(3, "ends", 0);
	int viewer = member_on(3, "ends", GROUP_EV_VIEW);
	int client = open_on(3, 0), joining = open_on(3, 0);
	struct group_query query = { .id = 1 };
	pid_t reader, sender, flusher;
	struct sockaddr_group to;
	struct group_status st;

	ASSERT_EQ(6, await_view(witness, 6));
	ASSERT_EQ(0, gsock_connect(client, "ends") || gsock_self(witness, &to));
	ASSERT_EQ(0, gsock_query(client, &to, &query, sizeof(query), "?", 1, 0, 0));
	ASSERT_EQ(0, call_send(witness));
	ASSERT_EQ(1, receive(blocked, 0));

	ASSERT_EQ(0, set_link(3, false));
	EXPECT_TRUE(reaches_state(blocked, GROUP_STATUS_SUSPENDED));
	reader = start(call_recv, blocked);
	sender = start(call_send, blocked);
	flusher = start(call_flush, blocked);
	EXPECT_EQ(0, shutdown(leaving, SHUT_WR));
	EXPECT_EQ(0, set_int(withdrawn, GROUP_EVENTS, 0));
	EXPECT_EQ(0, set_int(late, GROUP_EVENTS, GROUP_EV_RESUMED));
	EXPECT_EQ(0, try_join(joining, "ends"));
	EXPECT_LT(0, await_view(witness, 1));
	ASSERT_EQ(0, set_link(3, true));

	/* Blocked calls fail, and so do all later ones. */
	ASSERT_EQ(ECONNRESET, error_of(sender));
	EXPECT_EQ(ECONNRESET, error_of(reader));
	EXPECT_EQ(ECONNRESET, error_of(flusher));
	EXPECT_EQ(POLLERR | POLLHUP, polled(blocked, POLLOUT));
	EXPECT_EQ(ECONNRESET, socket_error(blocked));
	EXPECT_EQ(-ECONNRESET, call_recv(blocked));
	EXPECT_EQ(-ECONNRESET, call_send(blocked));
	EXPECT_EQ(-ECONNRESET, call_flush(blocked));
	ASSERT_EQ(0, status_of(blocked, &st));
	EXPECT_EQ(GROUP_STATUS_LEFT, st.state);
	EXPECT_EQ(ECONNRESET, st.error);

	/* The queue comes before the error, and so does the failure of a query. */
	EXPECT_EQ(6, await_view(viewer, 6));
	EXPECT_EQ(1, receive(viewer, 0));
	EXPECT_EQ(-ENOLINK, receive(viewer, 0));
	EXPECT_EQ(-ECONNRESET, receive(viewer, 0));
	EXPECT_EQ(1, receive(leaving, 0));
	EXPECT_EQ(-ECONNRESET, receive(leaving, 0));
	EXPECT_EQ(0, receive(client, 0));
	EXPECT_EQ(-ECONNRESET, receive(client, 0));
	EXPECT_EQ(-ECONNRESET, call_send(withdrawn));

	/* Only two sockets enter the group, although the others would precede them. */
	EXPECT_EQ(0, call_send(late));
	EXPECT_EQ(0, call_send(joining));
	EXPECT_EQ(3, await_view(witness, 3));
	EXPECT_EQ(1, receive(witness, 0));

	/* Giving up the subscription now does not hide the gap. */
	ASSERT_EQ(0, set_int(late, GROUP_EVENTS, 0));
	EXPECT_EQ(1, receive(late, 0));
	EXPECT_EQ(-ECONNRESET, receive(late, 0));
	EXPECT_EQ(-ECONNRESET, receive(late, 0));
	ASSERT_EQ(0, set_int(late, GROUP_EVENTS, GROUP_EV_RESUMED));
	EXPECT_EQ(sizeof(in.ev), receive(late, 0));
	EXPECT_EQ(GROUP_RESUMED_REJOINED, in.ev.resumed);
	EXPECT_EQ(1, receive(late, 0));
}

/* Call recvmmsg() with room for two records. Return their number or a negative errno. */
static int receive_two(int fd)
{
	struct iovec iov = { &in, sizeof(in) };
	struct mmsghdr one = { .msg_hdr = { .msg_iov = &iov, .msg_iovlen = 1 } };
	int n = recvmmsg(fd, (struct mmsghdr[]){ one, one }, 2, MSG_DONTWAIT, NULL);

	return n < 0 ? -errno : n;
}

/* No part has a quorum while two nodes are cut off, so node 1 is not excluded. */
TEST(suspension_fails_one_read_of_a_socket_that_reads_views)
{
	int plain = member_on(1, "pauses", 0);
	int viewer = member_on(1, "pauses", GROUP_EV_VIEW);
	int told = member_on(1, "told", GROUP_EV_VIEW | GROUP_EV_SUSPENDED);
	int blocked = member_on(1, "blocked", GROUP_EV_VIEW);
	int vector = member_on(1, "vector", GROUP_EV_VIEW);
	int mixed = member_on(1, "mixed", GROUP_EV_VIEW);
	int late = member_on(1, "late", 0), late_told = member_on(1, "late", 0);
	struct epoll_event edge = { .events = EPOLLIN | EPOLLET };
	int epoll = epoll_create1(0), size;
	struct group_view_id view;
	pid_t reader, sender;

	ASSERT_EQ(1, await_view(told, 1));
	ASSERT_EQ(1, await_view(blocked, 1));
	ASSERT_EQ(2, await_view(viewer, 2));
	view = in.ev.view;
	ASSERT_EQ(0, call_send(plain));
	ASSERT_EQ(1, receive(plain, 0));
	reader = start(call_recv, blocked);

	ASSERT_EQ(0, set_link(2, false) || set_link(3, false));
	EXPECT_TRUE(reaches_state(viewer, GROUP_STATUS_SUSPENDED));
	sender = start(call_send, viewer);
	EXPECT_EQ(ENOLINK, error_of(reader));
	EXPECT_EQ(-EAGAIN, receive(plain, MSG_DONTWAIT));
	EXPECT_EQ(sizeof(in.ev), receive(told, 0));
	EXPECT_EQ(GROUP_EV_SUSPENDED, in.ev.type);

	/* The error follows the queued message, and only a read consumes it. */
	EXPECT_EQ(1, receive(viewer, 0));
	EXPECT_EQ(0, socket_error(viewer));
	EXPECT_EQ(0, ioctl(viewer, FIONREAD, &size) ?: size);
	EXPECT_EQ(-ENOLINK, receive(viewer, MSG_PEEK | MSG_DONTWAIT));
	EXPECT_EQ(POLLIN, polled(viewer, POLLIN | POLLOUT));
	EXPECT_EQ(-ENOLINK, receive(viewer, MSG_DONTWAIT));
	EXPECT_EQ(-EAGAIN, receive(viewer, MSG_DONTWAIT));

	/* recvmmsg() returns the first view, and leaves the error to the next call. */
	EXPECT_EQ(1, receive_two(vector));
	EXPECT_EQ(-ENOLINK, receive_two(vector));
	EXPECT_EQ(-EAGAIN, receive_two(vector));
	EXPECT_EQ(0, epoll_ctl(epoll, EPOLL_CTL_ADD, mixed, &edge));
	EXPECT_EQ(1, epoll_wait(epoll, &edge, 1, 0));
	EXPECT_EQ(1, receive_two(mixed));
	EXPECT_EQ(1, epoll_wait(epoll, &edge, 1, DEADLINE_MS));
	EXPECT_EQ(-ENOLINK, receive(mixed, MSG_DONTWAIT));
	EXPECT_EQ(-EAGAIN, receive(mixed, MSG_DONTWAIT));

	/* A new subscription reveals the suspension, also to epoll. */
	EXPECT_EQ(0, epoll_ctl(epoll, EPOLL_CTL_ADD, late, &edge));
	EXPECT_EQ(0, epoll_wait(epoll, &edge, 1, 0));
	EXPECT_EQ(0, set_int(late, GROUP_EVENTS, GROUP_EV_VIEW));
	EXPECT_EQ(1, epoll_wait(epoll, &edge, 1, DEADLINE_MS));
	EXPECT_EQ(-ENOLINK, receive(late, MSG_DONTWAIT));
	EXPECT_EQ(-EAGAIN, receive(late, MSG_DONTWAIT));
	EXPECT_EQ(0, set_int(late_told, GROUP_EVENTS, GROUP_EV_SUSPENDED));
	EXPECT_EQ(sizeof(in.ev), receive(late_told, MSG_DONTWAIT));
	EXPECT_EQ(GROUP_EV_SUSPENDED, in.ev.type);
	EXPECT_EQ(-EAGAIN, receive(late_told, MSG_DONTWAIT));

	/* All sockets go on, and those that read views get theirs again. */
	ASSERT_EQ(0, set_link(2, true));
	EXPECT_EQ(0, error_of(sender));
	ASSERT_EQ(0, set_link(3, true));
	EXPECT_EQ(1, receive(plain, 0));
	size = sizeof(in.ev) + 2 * sizeof(in.m[0]);
	EXPECT_EQ(size, receive(viewer, MSG_PEEK));
	ASSERT_EQ(size, receive(viewer, 0));
	EXPECT_EQ(GROUP_EV_VIEW, in.ev.type);
	EXPECT_EQ(0, memcmp(&view, &in.ev.view, sizeof(view)));
	EXPECT_EQ(1, in.ev.rank);
	EXPECT_EQ(0, in.ev.joined);
	EXPECT_EQ(GROUP_STAYED, in.m[1].change);
	EXPECT_EQ(1, receive(viewer, 0));
	EXPECT_EQ(1, await_view(told, 1));
	EXPECT_EQ(2, await_view(late, 2));

	/* A suspension that has ended is not reported to a new subscriber. */
	EXPECT_EQ(0, set_int(plain, GROUP_EVENTS, GROUP_EV_VIEW));
	EXPECT_EQ(-EAGAIN, receive(plain, MSG_DONTWAIT));
}

/* A holder stays in the view for its stop time, but its queue takes no more records. */
TEST(suspension_reaches_a_member_whose_queue_has_overflowed)
{
	int fd, i;

	enter(2);
	ASSERT_LE(0, fd = join_as_holder("overflow", 30000));
	ASSERT_EQ(0, set_int(fd, GROUP_EVENTS, GROUP_EV_VIEW));
	for (i = 0; i < 1000 && !polled(fd, POLLRDHUP); i++)
		close(join("overflow"));
	ASSERT_LT(0, drain(fd));
	ASSERT_EQ(-EAGAIN, receive(fd, MSG_DONTWAIT));

	ASSERT_EQ(0, set_link(2, false));
	EXPECT_EQ(-ECONNRESET, next(fd, &in, sizeof(in), NULL));
	ASSERT_EQ(0, set_link(2, true));
}

TEST_HARNESS_MAIN
