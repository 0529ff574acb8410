// SPDX-License-Identifier: GPL-2.0
/*
 * Fairness: one user tries to monopolize resources that all users of a node
 * share, the worker and the bearer's receive queue. test_quota.sh runs this on
 * two nodes.
 */
#define _GNU_SOURCE
#include <signal.h>
#include <sys/resource.h>
#include <linux/netlink.h>
#include "nodes.h"
#include "sockets.h"
#include "harness.h"

enum { NOBODY = 65534 };

FIXTURE(starve) { pid_t attacker; };

FIXTURE_SETUP(starve)
{
	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 4096, 4096 }));
	enter(1);
}

FIXTURE_TEARDOWN(starve)
{
	if (self->attacker > 0 && !kill(self->attacker, SIGKILL))
		waitpid(self->attacker, NULL, 0);
}

/*
 * Create and destroy groups forever, with enough netlink listeners to slow
 * notifications.
 */
static void churn(int ready)
{
	struct sockaddr_nl all = { .nl_family = AF_NETLINK, .nl_groups = ~0U };
	struct group_props p = { .msg_max = 1, .mode = 0666 };
	char name[16];
	int i, fd, bit;

	/* Find the netlink multicast groups that this user may subscribe to. */
	for (bit = 0; bit < 32; bit++) {
		struct sockaddr_nl one = { .nl_family = AF_NETLINK, .nl_groups = 1U << bit };

		fd = socket(AF_NETLINK, SOCK_RAW, NETLINK_GENERIC);
		if (bind(fd, (void *)&one, sizeof(one)))
			all.nl_groups &= ~one.nl_groups;
	}
	for (i = 0; i < 1000; i++)
		if (bind(socket(AF_NETLINK, SOCK_RAW, NETLINK_GENERIC), (void *)&all,
			 sizeof(all)))
			abort();
	for (i = 0;; i++) {
		snprintf(name, sizeof(name), "churn%d", i % 100);
		fd = join_with(name, &p, 1);
		if (i >= 100)
			close(fd);
		if (i == 400)
			close(ready);
	}
}

TEST_F(starve, overrun_client_is_evicted_despite_notifications)
{
	struct sockaddr_group to = addr_of("server");
	int server = join("server"), client = group_socket(), ready[2], i;
	static const char text[GROUP_MSG_MAX];
	socklen_t len = sizeof(to);
	char c;

	ASSERT_EQ(0, connect(client, (void *)&to, len));
	ASSERT_EQ(0, getsockname(client, (void *)&to, &len));
	ASSERT_EQ(0, pipe(ready));
	self->attacker = fork();
	if (!self->attacker && !setuid(NOBODY))
		churn(ready[1]);
	close(ready[1]);
	ASSERT_EQ(0, read(ready[0], &c, 1));
	for (i = 0; i < 3; i++)
		sendto(server, text, sizeof(text), 0, (void *)&to, len);
	EXPECT_TRUE(wait_for(client, POLLHUP) & POLLHUP);
	EXPECT_EQ(0, waitpid(self->attacker, NULL, WNOHANG));
}

static long udp_overflows(void)
{
	FILE *f = fopen("/proc/thread-self/net/snmp", "r");
	char line[1024];
	long n = -1;

	while (fgets(line, sizeof(line), f))
		sscanf(line, "Udp: %*d %*d %*d %*d %ld", &n);
	fclose(f);
	return n;
}

static int lossy_member(void)
{
	struct group_props props = { .msg_max = 1000 };
	int fd = socket(AF_GROUP, SOCK_DGRAM, 0);

	/* Keep the buffer small, so that many sockets fit into the limit of one user. */
	setsockopt(fd, SOL_GROUP, GROUP_PROPS, &props, sizeof(props));
	setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){ 1 }, sizeof(int));
	return try_join(fd, "flood") ?: fd;
}

/* With so many members, each delivery exhausts the lock budget, and a backlog builds up. */
TEST_F(starve, best_effort_flood_does_not_starve_heartbeats)
{
	static const char text[1000];
	int i, fd;

	ASSERT_EQ(0, seteuid(NOBODY));
	for (i = 0; i < 4000; i++) {
		ASSERT_LE(0, fd = lossy_member());
	}
	ASSERT_TRUE(wait_for(fd, POLLOUT));
	ASSERT_EQ(0, seteuid(0));
	enter(2);
	ASSERT_EQ(0, seteuid(NOBODY));
	ASSERT_LE(0, fd = lossy_member());
	ASSERT_EQ(0, set_int(fd, GROUP_LOOPBACK, 0));
	for (i = 0; i < 9000; i++)
		ASSERT_EQ(sizeof(text), send(fd, text, sizeof(text), 0));
	ASSERT_EQ(0, seteuid(0));
	enter(1);
	EXPECT_EQ(0, udp_overflows());
}

TEST_HARNESS_MAIN
