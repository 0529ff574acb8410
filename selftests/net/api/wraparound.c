// SPDX-License-Identifier: GPL-2.0
/*
 * Wraparound of port numbers and query ids; see kmod/docs/identifiers.rst. Each
 * test has its own network namespace, so that other tests see ordinary port
 * numbers.
 */
#define _GNU_SOURCE
#include <pthread.h>
#include <sched.h>
#include "harness.h"
#include "sockets.h"
#include "netns.h"

NEEDS_GUEST("it uses debugfs")

/* Make the module allocate the identifier after @id next. */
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

	ASSERT_EQ(0, enter_new_netns());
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

/* The control message of a query or a reply. Both begin with the id. */
struct control {
	struct cmsghdr head;
	struct group_reply body;
};

static int send_as(int fd, struct sockaddr_group *to, int type, uint32_t id)
{
	struct control c = { { CMSG_LEN(sizeof(c.body)), SOL_GROUP, type },
			     { .id = id } };
	struct msghdr msg = { .msg_name = to, .msg_namelen = to ? sizeof(*to) : 0,
			      .msg_control = &c, .msg_controllen = sizeof(c) };

	return sendmsg(fd, &msg, 0) ? -errno : 0;
}

/* Return the id in the next message, or 0 if no message of @type arrives. */
static uint32_t read_as(int fd, int type)
{
	struct control c = {};
	struct msghdr msg = { .msg_control = &c, .msg_controllen = sizeof(c) };

	if (!wait_for(fd, POLLIN) || recvmsg(fd, &msg, 0))
		return 0;
	return c.head.cmsg_type == type ? c.body.id : 0;
}

FIXTURE(query) {
	int requester, member;
	struct sockaddr_group addr;
};

FIXTURE_SETUP(query)
{
	ASSERT_EQ(0, enter_new_netns());
	self->requester = join("wrap");
	self->member = join("wrap");
	self->addr = name_of(self->requester);
	ASSERT_EQ(0, set_int(self->requester, GROUP_LOOPBACK, 0));
}

FIXTURE_TEARDOWN(query)
{
}

TEST_F(query, ids_wrap_and_skip_those_in_use)
{
	static const uint32_t wire[] = { 1, UINT32_MAX, 2, 3 };
	int i;

	for (i = 0; i < ARRAY_SIZE(wire); i++) {
		ASSERT_EQ(0, send_as(self->requester, NULL, GROUP_CMSG_QUERY,
				     100 + i));
		ASSERT_EQ(wire[i], read_as(self->member, GROUP_CMSG_QUERY));
		if (!i)
			ASSERT_EQ(0, continue_from(UINT32_MAX - 1));
	}
	while (i--) {
		ASSERT_EQ(0, send_as(self->member, &self->addr,
				     GROUP_CMSG_REPLY, wire[i]));
		EXPECT_EQ(100 + i, read_as(self->requester, GROUP_CMSG_REPLY));
	}
}

static void *send_second_query(void *fd)
{
	return (void *)(long)send_as(*(int *)fd, NULL, GROUP_CMSG_QUERY, 102);
}

/* A view change visits a query whose sending thread has exited and freed its stack. */
TEST_F(query, outlives_its_thread_after_a_wrap)
{
	pthread_t thread;
	void *err;

	ASSERT_EQ(0, send_as(self->requester, NULL, GROUP_CMSG_QUERY, 101));
	ASSERT_EQ(0, continue_from(UINT32_MAX));
	ASSERT_EQ(0, pthread_create(&thread, NULL, send_second_query,
				    &self->requester));
	ASSERT_EQ(0, pthread_join(thread, &err));
	ASSERT_EQ(NULL, err);
	close(self->member);
	EXPECT_EQ(101, read_as(self->requester, GROUP_CMSG_REPLY));
	EXPECT_EQ(102, read_as(self->requester, GROUP_CMSG_REPLY));
}

TEST_HARNESS_MAIN
