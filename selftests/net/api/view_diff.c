// SPDX-License-Identifier: GPL-2.0
/*
 * View differences. A program that applies the joins and leaves of view events has the
 * correct member list, even after its node rejoins. To force a rejoin, the test makes the
 * node search for peers, and then makes it standalone again, with a new incarnation.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <sched.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <linux/sockios.h>
#include <gsock.h>
#include "view_tracker.h"
#include "sockets.h"
#include "harness.h"
#include "netns.h"

/* A member's reconstructed member list, last event and event counts. */
struct reader {
	int fd;
	struct view_tracker list;
	struct group_event ev;
	unsigned int resumed; /* GROUP_RESUMED_REJOINED events */
	unsigned int views;
	unsigned int merged; /* joins with GROUP_REASON_MERGED */
	unsigned int down; /* leaves with GROUP_REASON_NODE_DOWN */
	const char *error;
};

/* Enter a new network namespace, so that the node of other tests is not disturbed. */
static int new_node(void)
{
	return enter_new_netns();
}

static int force_rejoin(void)
{
	return system("gsockctl node set standalone off && gsockctl node set "
		      "standalone on");
}

static void apply_view(struct reader *r, const struct group_member *m)
{
	unsigned int i;

	for (i = 0; i < r->ev.left; i++)
		r->down += m[r->ev.members + i].reason ==
			   GROUP_REASON_NODE_DOWN;
	for (i = 0; i < r->ev.members; i++)
		r->merged += m[i].change == GROUP_JOINED &&
			     m[i].reason == GROUP_REASON_MERGED;
	r->views++;
	if (!r->error)
		r->error = view_tracker_apply(&r->list, m, r->ev.members,
					      m + r->ev.members, r->ev.left);
}

/*
 * Read events up to a view of @n members that follows at least @resumed
 * rejoins. Return an error message, or "" on success.
 */
static const char *read_up_to(struct reader *r, unsigned int n,
			      unsigned int resumed)
{
	static _Alignas(8) char buf[65536];
	int flags, next_len;
	ssize_t len;

	do {
		if (!wait_for(r->fd, POLLIN) ||
		    ioctl(r->fd, SIOCINQ, &next_len))
			return "timed out waiting for an event";
		len = next(r->fd, buf, sizeof(buf), &flags);
		if (len < (ssize_t)sizeof(r->ev) ||
		    !(flags & MSG_NOTIFICATION))
			return "a record is not an event";
		memcpy(&r->ev, buf, sizeof(r->ev));
		if (len != next_len || len != r->ev.len)
			return "event length differs from SIOCINQ or from its "
			       "header";
		if (r->ev.type == GROUP_EV_RESUMED &&
		    r->ev.resumed != GROUP_RESUMED_REJOINED)
			return "resumed without GROUP_RESUMED_REJOINED";
		r->resumed += r->ev.type == GROUP_EV_RESUMED;
		if (r->ev.type == GROUP_EV_VIEW)
			apply_view(r, (void *)(buf + sizeof(r->ev)));
	} while (!r->error && (r->ev.type != GROUP_EV_VIEW ||
			       r->ev.members != n || r->resumed < resumed));
	return r->error ? r->error : "";
}

TEST(view_events_reconstruct_the_member_list)
{
	struct reader a = { 0 }, b = { 0 }, c = { 0 };
	unsigned int i;
	int d;

	ASSERT_EQ(0, new_node());
	a.fd = join_events("follow");
	b.fd = join_events("follow");
	c.fd = join_events("follow");
	d = join_events("follow");
	ASSERT_LE(0, d);
	ASSERT_STREQ("", read_up_to(&a, 4, 0));
	ASSERT_STREQ("", read_up_to(&b, 4, 0));
	ASSERT_STREQ("", read_up_to(&c, 4, 0));
	/*
	 * Member a reads each event promptly, b reads all events later, and c
	 * reads no views for the duration.
	 */
	ASSERT_EQ(0, set_int(c.fd, GROUP_EVENTS, GROUP_EV_RESUMED));
	for (i = 1; i <= 5; i++) {
		ASSERT_EQ(0, force_rejoin());
		ASSERT_STREQ("", read_up_to(&a, 4, i));
		/* All four members have left with their old addresses. */
		EXPECT_EQ(4 * i, a.down);
		EXPECT_EQ(4 * i, a.merged);
	}
	ASSERT_STREQ("", read_up_to(&b, 4, 5));
	EXPECT_EQ(20, b.down);
	EXPECT_EQ(20, b.merged);
	EXPECT_EQ(5, drain(c.fd));
	ASSERT_EQ(0, set_int(c.fd, GROUP_EVENTS, 15));
	close(d);
	ASSERT_STREQ("", read_up_to(&c, 3, 0));
	EXPECT_EQ(4, c.down);
	/* This time c misses only views while it is unsubscribed; there is no rejoin. */
	ASSERT_EQ(0, set_int(c.fd, GROUP_EVENTS, 0));
	d = join("follow");
	close(b.fd);
	ASSERT_STREQ("", read_up_to(&a, 4, 5));
	ASSERT_STREQ("", read_up_to(&a, 3, 5));
	ASSERT_EQ(0, set_int(c.fd, GROUP_EVENTS, 15));
	ASSERT_EQ(0, shutdown(c.fd, SHUT_WR));
	c.down = 0;
	ASSERT_STREQ("", read_up_to(&c, 2, 0));
	EXPECT_EQ(0, c.down);
	EXPECT_EQ(2, c.ev.left);
	close(a.fd);
	close(c.fd);
	close(d);
}

TEST_HARNESS_MAIN
