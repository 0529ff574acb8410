// SPDX-License-Identifier: GPL-2.0
/*
 * A node gets its first member while multicasts of a client are in flight, which have taken
 * no credit at that node. test_client.sh creates the nodes, and slows the link of n2 down.
 */
#define _GNU_SOURCE
#include "harness.h"
#include "nodes.h"
#include "sockets.h"

enum { SIZE = 10000, MESSAGES = 100, LARGE_BUFFER = 8 << 20 };

static const struct group_props props = { .msg_max = SIZE };
static char buf[SIZE];

/* Return a socket on @node whose buffers can take all messages at once, or -1. */
static int open_large(int node)
{
	int size = LARGE_BUFFER, fd;

	enter(node);
	fd = group_socket();
	if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size)) ||
	    setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size)) ||
	    setsockopt(fd, SOL_GROUP, GROUP_PROPS, &props, sizeof(props)))
		return -1;
	set_timeo(fd, SO_SNDTIMEO, DEADLINE_MS);
	return fd;
}

TEST(messages_in_flight_do_not_evict_it)
{
	int old = open_large(1), client = open_large(2), first, received = 0;
	struct sockaddr_group group = addr_of("first");

	ASSERT_EQ(0, try_join(old, "first"));
	ASSERT_EQ(0, connect(client, (void *)&group, sizeof(group)));
	for (int i = 1; i <= MESSAGES; i++) {
		buf[0] = i;
		ASSERT_EQ(SIZE, send(client, buf, SIZE, 0));
	}

	/* The new member has room for one message, and reads only when all have arrived. */
	enter(3);
	ASSERT_LE(0, first = join_with("first", &props, 1));
	ASSERT_EQ(0, set_int(client, GROUP_FLUSH, DEADLINE_MS));
	do {
		ASSERT_EQ(SIZE, next(first, buf, SIZE, NULL));
		received++;
	} while (buf[0] != MESSAGES);
	EXPECT_LT(10, received);

	/* Reading has restored the client's credit. */
	ASSERT_EQ(SIZE, send(client, buf, SIZE, 0));
	EXPECT_EQ(SIZE, next(first, buf, SIZE, NULL));
}

TEST_HARNESS_MAIN
