// SPDX-License-Identifier: GPL-2.0
/* The toolkit's port: departures of clients, eviction and the type tag. */
#include <gsock.h>
#include "port/port.h"
#include "harness.h"
#include "sockets.h"

static struct {
	bool joined;
	struct kit_addr from; /* of the last message */
	struct kit_addr watched;
	int departures; /* of @watched */
	int error;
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

static void on_client_left(void *arg, struct kit_addr client)
{
	seen.departures += kit_addr_equal(client, seen.watched);
}

static void on_closed(void *arg, int err)
{
	seen.error = err;
}

static const struct kit_sock_ops ops = { .view = on_view,
					 .message = on_message,
					 .client_left = on_client_left,
					 .closed = on_closed };

/* Run @loop until @cond holds, and return its final value. */
#define RUN_UNTIL(loop, cond)                          \
	({                                             \
		uint64_t end = now_ms() + DEADLINE_MS; \
		while (!(cond) && now_ms() < end)      \
			gsock_loop_step(loop, 10);     \
		!!(cond);                              \
	})

static int client(void)
{
	int fd = group_socket();

	return gsock_connect(fd, "port") ?: fd;
}

TEST(departures_survive_lost_events)
{
	struct kit_sock_config config = { .group = "port", .type = "a/1" };
	struct gsock_loop_options options = { .mode = 0600 };
	struct kit_sock *sock, *other;
	struct kit_addr stays;
	struct gsock_loop *loop;
	int fd, i;

	ASSERT_EQ(0, gsock_loop_new(&loop, &options));
	ASSERT_EQ(0, kit_open(loop, &config, &ops, NULL, &sock));
	ASSERT_TRUE(RUN_UNTIL(loop, seen.joined));
	ASSERT_EQ(1, send(client(), "x", 1, 0));
	ASSERT_TRUE(RUN_UNTIL(loop, seen.from.port));
	stays = seen.from;
	fd = client();
	ASSERT_EQ(1, send(fd, "x", 1, 0));
	ASSERT_TRUE(RUN_UNTIL(loop, seen.from.port != stays.port));
	seen.watched = seen.from;
	/* The kernel keeps the first event and the last ones, but not that of @fd. */
	close(client());
	for (i = 0; i < GROUP_DEPARTURES_MAX + 10; i++)
		close(i == 3 ? fd : client());
	EXPECT_TRUE(RUN_UNTIL(loop, seen.departures));

	seen.watched = stays;
	seen.departures = 0;
	EXPECT_EQ(0, kit_evict(sock, stays));
	EXPECT_TRUE(RUN_UNTIL(loop, seen.departures));
	EXPECT_EQ(-EHOSTUNREACH, kit_evict(sock, stays));

	config.type = "a/2";
	config.client = true;
	i = kit_open(loop, &config, &ops, NULL, &other);
	EXPECT_TRUE(i == -EPROTOTYPE ||
		    RUN_UNTIL(loop, seen.error == -EPROTOTYPE));
}

TEST_HARNESS_MAIN
