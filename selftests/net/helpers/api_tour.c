// SPDX-License-Identifier: GPL-2.0
/*
 * api_tour [large | hold | client]: exercise once each socket feature that
 * chaos_member does not use, on the nodes n1 and n2. With an argument, create a
 * large group instead, hold a lock on n3, or multicast as a client of the current
 * node. selftests/debug/fail_alloc.sh runs this program under allocation failures,
 * so each call may fail with ENOMEM, and must succeed when it is retried.
 */
#define _GNU_SOURCE
#include <err.h>
#include <signal.h>
#include "holds.h"
#include "nodes.h"
#include "sockets.h"

#define MUST(call) do {				\
	while ((call) < 0)			\
		if (errno != ENOMEM)		\
			err(1, "%s", #call);	\
} while (0)

static int member(int node)
{
	int fd;

	enter(node);
	MUST(fd = join("tour"));
	set_timeo(fd, SO_RCVTIMEO, 3 * DEADLINE_MS);
	return fd;
}

static int send_with(int fd, int kind, int type, const void *data, size_t len)
{
	struct sockaddr_group to = addr_of("tour");
	struct { struct cmsghdr head; char data[64]; } ctl = {
		.head = { CMSG_LEN(len), SOL_GROUP, type }
	};
	struct iovec iov = { "?", 1 };
	struct msghdr msg = { &to, sizeof(to), &iov, 1, &ctl, CMSG_SPACE(len), 0 };

	to.sgr_kind = kind;
	memcpy(ctl.data, data, len);
	return sendmsg(fd, &msg, 0);
}

/* Join with enough members that the view needs several pages. */
static int large_group(void)
{
	int i, fd;

	enter(1);
	for (i = 0; i < 400; i++) {
		MUST(fd = group_socket());
		MUST(try_join(fd, "large"));
	}
	MUST(join("large"));
	return 0;
}

/* Hold a lock until a signal ends the program. */
static int hold_lock(void)
{
	enter(3);
	MUST(join_as_holder("held", 100));
	dprintf(STDOUT_FILENO, "held\n");
	return pause();
}

/* Send one datagram that is larger than those of the directory log. */
static int client_multicast(void)
{
	struct sockaddr_group group = addr_of("flood");
	static char payload[800];
	int fd;

	MUST(fd = group_socket());
	MUST(connect(fd, (struct sockaddr *)&group, sizeof(group)));
	MUST(send(fd, payload, sizeof(payload), 0));
	return 0;
}

/* Let a client come and go, and expect @member to learn of its departure. */
static void client_leaves(int member)
{
	struct sockaddr_group group = addr_of("tour");
	struct group_event ev = {};
	int client;

	MUST(set_int(member, GROUP_EVENTS, GROUP_EV_CLIENT_LEFT));
	MUST(client = group_socket());
	MUST(connect(client, (struct sockaddr *)&group, sizeof(group)));
	close(client);

	while (ev.type != GROUP_EV_CLIENT_LEFT)
		MUST(recv(member, &ev, sizeof(ev), 0));
}

/* Without a donor's join, the coordinator first learns of a replica by its request. */
static void replica_without_donor(void)
{
	struct group_xfer state = { .flags = GROUP_XFER_RECEIVE };
	struct group_event ev;
	int fd;

	MUST(fd = group_socket());
	MUST(setsockopt(fd, SOL_GROUP, GROUP_XFER, &state, sizeof(state)));
	MUST(try_join(fd, "tour"));
	set_timeo(fd, SO_RCVTIMEO, 3 * DEADLINE_MS);
	MUST(recv(fd, &ev, sizeof(ev), 0));
	if (ev.state != GROUP_STATE_WAIT)
		errx(1, "state event %u without a donor", ev.state);
}

/* Only a user other than root has a quota, and only a large payload has page batches. */
static void unprivileged_large_message(void)
{
	static char payload[65536];
	int fd;

	MUST(seteuid(1000));
	MUST(fd = join("quota"));
	MUST(send(fd, payload, sizeof(payload), 0));
	MUST(seteuid(0));
}

static int tour(void)
{
	struct group_query query = { .replies = 1, .timeout_ms = 500 };
	struct group_owner owner = { -1, -1, 0600 };
	int a = member(1), b = member(2), on = 1, lossy = GROUP_ORDER_LOSSY, i;
	struct sockaddr_group self;
	socklen_t len = sizeof(self);
	struct group_member dest;
	char byte;

	MUST(setsockopt(a, SOL_GROUP, GROUP_OWNER, &owner, sizeof(owner)));
	MUST(setsockopt(a, SOL_SOCKET, SO_TIMESTAMP, &on, sizeof(on)));
	/* SIGURG is ignored, in case the node is suspended. */
	MUST(set_int(a, GROUP_SUSPEND_SIGNAL, SIGURG));
	MUST(getsockname(a, (void *)&self, &len));
	dest = (struct group_member){ self.sgr_node, self.sgr_port,
				      .inc = self.sgr_inc };
	MUST(send_with(b, 0, GROUP_CMSG_TO, &dest, sizeof(dest)));
	MUST(recv(a, &byte, 1, 0));

	/* The kernel declines for the replica. An anycast goes to b, and times out. */
	replica_without_donor();
	MUST(set_int(a, GROUP_LOOPBACK, 0));
	for (i = 0; i < 6; i++) {
		drain(b);
		query.id = i + 1;
		MUST(send_with(a, i % 2 ? GROUP_ADDR_ANY : 0, GROUP_CMSG_QUERY,
			       &query, sizeof(query)));
		MUST(recv(a, &byte, 1, 0));
		MUST(send_with(a, 0, GROUP_CMSG_ORDER, &lossy, sizeof(lossy)));
	}
	client_leaves(a);
	unprivileged_large_message();
	return 0;
}

int main(int argc, char **argv)
{
	if (argc < 2)
		return tour();
	if (!strcmp(argv[1], "client"))
		return client_multicast();
	return strcmp(argv[1], "hold") ? large_group() : hold_lock();
}
