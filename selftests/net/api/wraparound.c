// SPDX-License-Identifier: GPL-2.0
/*
 * Ports and query numbers at their wrap: see kmod/docs/identifiers.rst. Each test
 * has a network namespace of its own, so that others see the usual ports.
 */
#define _GNU_SOURCE
#include <pthread.h>
#include <sched.h>
#include "harness.h"
#include "sockets.h"

/* The next identifier that the module allocates follows @id. */
static int continue_from(uint32_t id)
{
	char text[16];

	snprintf(text, sizeof(text), "%u", id);
	return put_file("/sys/kernel/debug/gsock/last_id", text);
}

static struct sockaddr_group name_of(int fd)
{
	struct sockaddr_group addr = {};
	socklen_t len = sizeof(addr);

	getsockname(fd, (struct sockaddr *)&addr, &len);
	return addr;
}

TEST(ports_wrap_and_skip_those_in_use)
{
	static const uint32_t port[] = { 1, INT32_MAX, 2, 3 };
	int i, fd[ARRAY_SIZE(port)];

	ASSERT_EQ(0, unshare(CLONE_NEWNET));
	for (i = 0; i < ARRAY_SIZE(port); i++) {
		fd[i] = join("wrap");
		ASSERT_EQ(port[i], name_of(fd[i]).sgr_port);
		if (!i)
			ASSERT_EQ(0, continue_from(INT32_MAX - 1));
	}
	for (i = 1; i < ARRAY_SIZE(port); i++) {
		struct sockaddr_group to = name_of(fd[i]);
		int got = 0;

		ASSERT_EQ(sizeof(i), sendto(fd[0], &i, sizeof(i), 0,
					    (struct sockaddr *)&to, sizeof(to)));
		ASSERT_EQ(sizeof(got), next(fd[i], &got, sizeof(got), NULL));
		EXPECT_EQ(i, got);
	}
}

/* The control message of a query or an answer. Both begin with their number. */
struct control {
	struct cmsghdr head;
	struct group_reply body;
};

static int send_as(int fd, struct sockaddr_group *to, int type, uint32_t number)
{
	struct control c = { { CMSG_LEN(sizeof(c.body)), SOL_GROUP, type },
			     { .id = number } };
	struct msghdr msg = { .msg_name = to, .msg_namelen = to ? sizeof(*to) : 0,
			      .msg_control = &c, .msg_controllen = sizeof(c) };

	return sendmsg(fd, &msg, 0) ? -errno : 0;
}

/* The number of the next message, or 0 if no message of this @type comes. */
static uint32_t read_as(int fd, int type)
{
	struct control c = {};
	struct msghdr msg = { .msg_control = &c, .msg_controllen = sizeof(c) };

	if (!wait_for(fd, POLLIN) || recvmsg(fd, &msg, 0))
		return 0;
	return c.head.cmsg_type == type ? c.body.id : 0;
}

FIXTURE(query) {
	int asker, member;
	struct sockaddr_group addr;
};

FIXTURE_SETUP(query)
{
	ASSERT_EQ(0, unshare(CLONE_NEWNET));
	self->asker = join("wrap");
	self->member = join("wrap");
	self->addr = name_of(self->asker);
	ASSERT_EQ(0, set_int(self->asker, GROUP_LOOPBACK, 0));
}

FIXTURE_TEARDOWN(query)
{
}

TEST_F(query, numbers_wrap_and_skip_those_in_use)
{
	static const uint32_t wire[] = { 1, UINT32_MAX, 2, 3 };
	int i;

	for (i = 0; i < ARRAY_SIZE(wire); i++) {
		ASSERT_EQ(0, send_as(self->asker, NULL, GROUP_CMSG_QUERY,
				     100 + i));
		ASSERT_EQ(wire[i], read_as(self->member, GROUP_CMSG_QUERY));
		if (!i)
			ASSERT_EQ(0, continue_from(UINT32_MAX - 1));
	}
	while (i--) {
		ASSERT_EQ(0, send_as(self->member, &self->addr,
				     GROUP_CMSG_REPLY, wire[i]));
		EXPECT_EQ(100 + i, read_as(self->asker, GROUP_CMSG_REPLY));
	}
}

static void *ask_second(void *fd)
{
	return (void *)(long)send_as(*(int *)fd, NULL, GROUP_CMSG_QUERY, 102);
}

/* The next view looks at a query whose sender has ended, and its stack with it. */
TEST_F(query, outlives_its_thread_after_a_wrap)
{
	pthread_t thread;
	void *err;

	ASSERT_EQ(0, send_as(self->asker, NULL, GROUP_CMSG_QUERY, 101));
	ASSERT_EQ(0, continue_from(UINT32_MAX));
	ASSERT_EQ(0, pthread_create(&thread, NULL, ask_second, &self->asker));
	ASSERT_EQ(0, pthread_join(thread, &err));
	ASSERT_EQ(NULL, err);
	close(self->member);
	EXPECT_EQ(101, read_as(self->asker, GROUP_CMSG_REPLY));
	EXPECT_EQ(102, read_as(self->asker, GROUP_CMSG_REPLY));
}

TEST_HARNESS_MAIN
