// SPDX-License-Identifier: GPL-2.0
/*
 * The toolkit's port: the requests that need the coordinator must not block the loop.
 * test_departure.sh runs this on a node that is not the coordinator.
 */
#include <sys/stat.h>
#include <gsock.h>
#include "port/loop.h"
#include "harness.h"
#include "sockets.h"

#define NOBODY 65534
#define PROMPT_MS 500

static struct {
	bool joined;
	struct kit_addr from; /* of the last message */
} seen;

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	seen.joined = true;
}

static void on_message(void *arg, const struct kit_msg *msg)
{
	seen.from = msg->from;
}

static void on_closed(void *arg, int err)
{
	abort();
}

static const struct kit_sock_ops ops = { .view = on_view,
					 .message = on_message,
					 .closed = on_closed };

/* Run @loop until @cond holds, and return whether it does. */
#define RUN_UNTIL(loop, cond)                               \
	({                                                  \
		uint64_t end = now_ms() + DEADLINE_MS;      \
		bool holds;                                 \
		while (!(holds = (cond)) && now_ms() < end) \
			gsock_loop_step(loop, 10);          \
		holds;                                      \
	})

TEST(eviction_does_not_wait_for_the_cluster)
{
	struct kit_sock_config config = { .group = "evict" };
	int client = group_socket();
	struct gsock_loop *loop;
	struct kit_sock *sock;
	uint64_t start;

	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	ASSERT_EQ(0, kit_open(loop, &config, &ops, NULL, &sock));
	ASSERT_TRUE(RUN_UNTIL(loop, seen.joined));
	ASSERT_EQ(0, gsock_connect(client, config.group));
	ASSERT_EQ(1, send(client, "x", 1, 0));
	ASSERT_TRUE(RUN_UNTIL(loop, seen.from.port));

	EXPECT_EQ(0, seteuid(NOBODY));
	EXPECT_TRUE(RUN_UNTIL(loop, kit_evict(sock, seen.from) == -EPERM));
	EXPECT_EQ(0, seteuid(0));

	ASSERT_EQ(0, system("ip link set eth0 down"));
	start = now_ms();
	EXPECT_EQ(-EAGAIN, kit_evict(sock, seen.from));
	EXPECT_GT(start + PROMPT_MS, now_ms());
	ASSERT_EQ(0, system("ip link set eth0 up"));
	EXPECT_TRUE(
		RUN_UNTIL(loop, kit_evict(sock, seen.from) == -EHOSTUNREACH));
	EXPECT_TRUE(wait_for(client, 0) & POLLERR);
}

TEST(narrowing_the_mode_does_not_wait_for_the_cluster)
{
	struct kit_sock_config config = { .group = "narrow" };
	struct group_owner owner = {};
	struct gsock_loop *loop;
	struct kit_sock *sock;
	uint64_t start;

	ASSERT_LE(0, join_with("narrow", &(struct group_props){ .mode = 0666 }, 0));
	ASSERT_EQ(0, gsock_loop_new(&loop, NULL));
	ASSERT_EQ(0, kit_open(loop, &config, &ops, NULL, &sock));
	ASSERT_TRUE(wait_for(kit_sock_fd(sock), POLLIN));

	ASSERT_EQ(0, system("ip link set eth0 down"));
	start = now_ms();
	EXPECT_EQ(0, gsock_loop_step(loop, 0));
	EXPECT_GT(start + PROMPT_MS, now_ms());
	ASSERT_EQ(0, system("ip link set eth0 up"));
	ASSERT_TRUE(RUN_UNTIL(loop, seen.joined));
	EXPECT_TRUE(
		RUN_UNTIL(loop, !gsock_get_owner(kit_sock_fd(sock), &owner, sizeof(owner))));
	EXPECT_EQ(0600, owner.mode);
}

TEST_HARNESS_MAIN
