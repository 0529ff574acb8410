// SPDX-License-Identifier: GPL-2.0
/*
 * slow_ms for members that do read. A client saturates a group whose members take a
 * fixed time for each message. test_slow_consumer.sh creates the nodes n1 and n2.
 */
#define _GNU_SOURCE
#include <pthread.h>
#include "harness.h"
#include "nodes.h"
#include "sockets.h"

#define SLOW_MS (400 * time_scale())
#define MEMBERS 4

/**
 * struct consumer - a member, and the thread that reads from it
 * @node: its node; 0 ends the list
 * @ms: time that it takes for a message
 * @evicted: the expected outcome
 * @replica: takes part in state transfer
 * @polls: waits in poll(), and not in recv()
 * @fd: its socket
 */
struct consumer {
	int node;
	int ms;
	bool evicted;
	bool replica;
	bool polls;
	int fd;
};

FIXTURE(readers)
{
	struct consumer c[MEMBERS];
};
FIXTURE_VARIANT(readers)
{
	struct consumer c[MEMBERS];
};
FIXTURE_SETUP(readers)
{
	memcpy(self->c, variant->c, sizeof(self->c));
}
FIXTURE_TEARDOWN(readers)
{
}

/* clang-format off */
FIXTURE_VARIANT_ADD(readers, slow_on_another_node) {
	{ { 1, .ms = 2 }, { 1, .ms = 2, .polls = true }, { 2, .ms = 200, .evicted = true } }
};
FIXTURE_VARIANT_ADD(readers, slow_beside_a_fast_member) {
	{ { 1, .ms = 5, .polls = true }, { 1, .ms = 40, .evicted = true } }
};
FIXTURE_VARIANT_ADD(readers, about_equal) {
	{ { 1, .ms = 30 }, { 1, .ms = 35, .polls = true }, { 2, .ms = 40 } }
};
FIXTURE_VARIANT_ADD(readers, equal_with_a_fast_observer) {
	{ { 1, .ms = 0 }, { 1, .ms = 40 }, { 2, .ms = 40 } }
};
FIXTURE_VARIANT_ADD(readers, alone) {
	{ { 2, .ms = 40 } }
};
FIXTURE_VARIANT_ADD(readers, replica_with_fast_observers) {
	{ { 2, .ms = 40, .replica = true }, { 1, .ms = 0 }, { 2, .ms = 0 } }
};
/* clang-format on */

static void *consume(void *arg)
{
	struct consumer *c = arg;
	char byte;

	while ((!c->polls || wait_for(c->fd, POLLIN)) &&
	       recv(c->fd, &byte, 1, MSG_TRUNC) > 0)
		usleep(c->ms * 1000 * time_scale());
	return NULL;
}

static bool is_evicted(const struct consumer *c)
{
	struct group_status st = {};

	status_of(c->fd, &st);
	return st.state == GROUP_STATUS_EVICTED;
}

/* Join with a receive buffer in which the client's node gets credit for 60 messages. */
static int start(struct consumer *c, const char *name)
{
	struct group_xfer state = { .flags = GROUP_XFER_DONATE };
	struct group_props props = { .msg_max = 1, .slow_ms = SLOW_MS };
	struct group_event ev;
	int rcvbuf = 32000;
	pthread_t thread;

	enter(c->node);
	c->fd = group_socket();
	setsockopt(c->fd, SOL_SOCKET, SO_RCVBUF, &rcvbuf, sizeof(rcvbuf));
	setsockopt(c->fd, SOL_GROUP, GROUP_PROPS, &props, sizeof(props));
	if (c->replica)
		setsockopt(c->fd, SOL_GROUP, GROUP_XFER, &state,
			   sizeof(state));
	if (try_join(c->fd, name) || !wait_for(c->fd, POLLOUT) ||
	    (c->replica && next(c->fd, &ev, sizeof(ev), NULL) < 0))
		return -1;
	return pthread_create(&thread, NULL, consume, c);
}

TEST_F(readers, only_the_outlier_is_evicted)
{
	struct consumer *c, *last = self->c;
	struct sockaddr_group group;
	char name[32];
	uint64_t end, evicted_after = 0, begin;
	int fd, blocked = 0;

	sprintf(name, "readers%d", getpid());
	group = addr_of(name);
	for (c = self->c; c->node; last = c++) {
		ASSERT_EQ(0, start(c, name));
	}
	enter(1);
	fd = group_socket();
	ASSERT_EQ(0, connect(fd, (struct sockaddr *)&group, sizeof(group)));
	begin = now_ms();
	for (end = begin + 15 * SLOW_MS; now_ms() < end;) {
		if (send(fd, "x", 1, MSG_DONTWAIT | MSG_NOSIGNAL) < 0) {
			blocked++;
			poll(&(struct pollfd){ fd, POLLOUT, 0 }, 1, 50);
		}
		if (!evicted_after && is_evicted(last))
			evicted_after = now_ms() - begin;
	}
	EXPECT_LT(10, blocked);
	for (c = self->c; c->node; c++) {
		EXPECT_EQ(c->evicted, is_evicted(c));
	}
	if (evicted_after) {
		TH_LOG("evicted after %d ms", (int)evicted_after);
		EXPECT_LE(2 * SLOW_MS, evicted_after);
		EXPECT_GT(4 * SLOW_MS, evicted_after);
	}
}

TEST_HARNESS_MAIN
