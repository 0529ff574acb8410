// SPDX-License-Identifier: GPL-2.0
/*
 * many_members GROUPS MEMBERS SECONDS: join GROUPS groups, wait until each has
 * MEMBERS members, and print "complete". Then wait until each group has lost
 * one member, and print the time between the first and the last of those views.
 * Finally send and receive a message in each group. Each step times out after
 * SECONDS.
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include "sockets.h"

struct group_set {
	int n;
	int ep;
	int *fd;
	unsigned int *members;	/* size of the latest view, by group */
	char *got_message;		/* by group */
	uint64_t first, last;	/* times of the first and the latest view event */
};

/* Drain the socket of group @i. Return -1 on an error or an unexpected event. */
static int read_one(struct group_set *c, int i)
{
	static char buf[65536];
	struct group_event ev;
	struct iovec iov = { buf, sizeof(buf) };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1 };
	ssize_t n;

	while ((n = recvmsg(c->fd[i], &m, MSG_DONTWAIT)) >= 0) {
		memcpy(&ev, buf, sizeof(ev));
		if (!(m.msg_flags & MSG_NOTIFICATION)) {
			c->got_message[i] = 1;
		} else if (ev.type == GROUP_EV_VIEW) {
			c->members[i] = ev.members;
			c->last = now_ms();
			if (!c->first)
				c->first = c->last;
		} else {
			printf("# group %d: event %u\n", i, ev.type);
			return -1;
		}
	}
	if (errno == EAGAIN)
		return 0;
	printf("# group %d: %s\n", i, strerror(errno));
	return -1;
}

/*
 * Return the number of groups whose view does not have @members members or, if
 * @members is 0, that have not delivered a message.
 */
static int count_pending(const struct group_set *c, unsigned int members)
{
	int i, n = 0;

	for (i = 0; i < c->n; i++)
		n += members ? c->members[i] != members : !c->got_message[i];
	return n;
}

static int wait_groups(struct group_set *c, unsigned int members,
		       uint64_t limit)
{
	uint64_t deadline = now_ms() + limit;
	struct epoll_event ev[64];
	int i, n;

	c->first = 0;
	while (count_pending(c, members)) {
		n = epoll_wait(c->ep, ev, 64, 100);
		for (i = 0; i < n; i++)
			if (read_one(c, ev[i].data.u32))
				return -1;
		if (now_ms() < deadline)
			continue;
		printf("# %s: %d of %d groups timed out\n",
		       members ? "the view" : "a message",
		       count_pending(c, members), c->n);
		return -1;
	}
	return 0;
}

static int join_all(struct group_set *c)
{
	struct epoll_event ev = { .events = EPOLLIN };
	char name[32];
	int i, err;

	for (i = 0; i < c->n; i++) {
		snprintf(name, sizeof(name), "many%d", i);
		c->fd[i] = group_socket();
		err = c->fd[i] < 0 ? -errno :
				     set_int(c->fd[i], GROUP_EVENTS, 15);
		if (!err)
			err = try_join(c->fd[i], name);
		if (err) {
			printf("# group %d: %s\n", i, strerror(-err));
			return -1;
		}
		ev.data.u32 = i;
		if (epoll_ctl(c->ep, EPOLL_CTL_ADD, c->fd[i], &ev))
			return -1;
	}
	return 0;
}

static int send_all(struct group_set *c)
{
	int i;

	for (i = 0; i < c->n; i++) {
		set_timeo(c->fd[i], SO_SNDTIMEO, DEADLINE_MS);
		if (send(c->fd[i], "m", 1, 0) == 1)
			continue;
		printf("# group %d: send: %s\n", i, strerror(errno));
		return -1;
	}
	return 0;
}

int main(int argc, char **argv)
{
	struct group_set c = { .n = argc > 1 ? atoi(argv[1]) : 0 };
	int members = argc > 2 ? atoi(argv[2]) : 0;
	uint64_t limit = argc > 3 ? atoi(argv[3]) * 1000ULL : 0;
	struct rlimit lim = { c.n + 64, c.n + 64 };
	uint64_t t0 = now_ms();

	if (c.n < 1 || members < 2 || setrlimit(RLIMIT_NOFILE, &lim)) {
		fprintf(stderr, "usage: many_members GROUPS MEMBERS SECONDS (as root)\n");
		return 2;
	}
	c.ep = epoll_create1(0);
	c.fd = calloc(c.n, sizeof(*c.fd));
	c.members = calloc(c.n, sizeof(*c.members));
	c.got_message = calloc(c.n, 1);
	if (!c.fd || !c.members || !c.got_message || c.ep < 0 || join_all(&c) ||
	    wait_groups(&c, members, limit))
		return 1;
	printf("complete: %d groups of %d in %d ms\n", c.n, members,
	       (int)(now_ms() - t0));
	fflush(stdout);
	if (wait_groups(&c, members - 1, limit))
		return 1;
	printf("# all groups installed the smaller view within %d ms\n",
	       (int)(c.last - c.first));
	t0 = now_ms();
	if (send_all(&c) || wait_groups(&c, 0, limit))
		return 1;
	printf("# one message in each group took %d ms\n",
	       (int)(now_ms() - t0));
	return 0;
}
