// SPDX-License-Identifier: GPL-2.0
/*
 * GROUP_SECURE. test_secure.sh provides a cluster of three nodes that refuse plain
 * packets, and each test leaves them so.
 */
#define _GNU_SOURCE
#include <sys/wait.h>
#include "harness.h"
#include "netns.h"
#include "nodes.h"
#include "sockets.h"

/* Run a shell command on the current node. Return true if it succeeds. */
static bool run(const char *command)
{
	return !system(command);
}

static int open_with(uint32_t flags)
{
	struct group_props props = { .flags = flags };
	int fd = group_socket();

	if (setsockopt(fd, SOL_GROUP, GROUP_PROPS, &props, sizeof(props)))
		return -errno;
	set_timeo(fd, SO_SNDTIMEO, DEADLINE_MS);
	return fd;
}

/* Join @name on the current node. Return the socket, or the error of either kind. */
static int member(const char *name, uint32_t flags)
{
	struct sockaddr_group a = addr_of(name);
	int fd = open_with(flags), err = 0;
	socklen_t len = sizeof(err);

	if (bind(fd, (struct sockaddr *)&a, sizeof(a)))
		err = errno;
	else if (!wait_for(fd, POLLOUT))
		err = ETIMEDOUT;
	else
		getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &len);
	if (err)
		close(fd);
	return err ? -err : fd;
}

static int client(const char *name, uint32_t flags)
{
	struct sockaddr_group a = addr_of(name);
	int fd = open_with(flags);

	return connect(fd, (struct sockaddr *)&a, sizeof(a)) ? -errno : fd;
}

static uint32_t flags_of(int fd)
{
	struct group_props props = { .flags = -1 };
	socklen_t len = sizeof(props);

	getsockopt(fd, SOL_GROUP, GROUP_PROPS, &props, &len);
	return props.flags;
}

TEST(unknown_flags_are_invalid)
{
	EXPECT_EQ(-EINVAL, open_with(1));
	EXPECT_EQ(-EINVAL, open_with(GROUP_MANAGED << 1));
}

TEST(plain_node_refuses_bind_and_connect)
{
	ASSERT_EQ(0, enter_new_netns());
	ASSERT_TRUE(run("ip link set lo up && gsockctl bearer add 127.0.0.1 -f"));
	EXPECT_EQ(-ENOKEY, member("a", GROUP_SECURE));
	EXPECT_EQ(-ENOKEY, client("a", GROUP_SECURE));
}

TEST(property_belongs_to_the_group)
{
	enter(1);
	EXPECT_EQ(GROUP_SECURE, flags_of(member("b", GROUP_SECURE)));
	EXPECT_EQ(0, flags_of(member("c", 0)));
	enter(2);
	EXPECT_EQ(GROUP_SECURE, flags_of(member("b", 0)));
	EXPECT_EQ(GROUP_SECURE, flags_of(client("b", 0)));
	EXPECT_EQ(-EPROTOTYPE, member("c", GROUP_SECURE));
	EXPECT_EQ(-EPROTOTYPE, client("c", GROUP_SECURE));
}

TEST(standalone_group_needs_a_key_before_a_bearer)
{
	int fd;

	ASSERT_EQ(0, enter_new_netns());
	ASSERT_TRUE(run("ip link set lo up"));
	fd = member("d", GROUP_SECURE);
	ASSERT_LE(0, fd);
	EXPECT_TRUE(run("gsockctl bearer add 127.0.0.1 -f 2>&1 | grep secure"));
	EXPECT_FALSE(run("gsockctl bearer show | grep 127"));
	EXPECT_EQ(1, send(fd, "x", 1, MSG_DONTWAIT));
	EXPECT_TRUE(run("gsockctl key use $(cat /tmp/test_key)"));
	EXPECT_TRUE(run("gsockctl bearer add 127.0.0.1"));
}

TEST_HARNESS_MAIN
