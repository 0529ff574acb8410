// SPDX-License-Identifier: GPL-2.0
/* A TIPC group, with one socket and one datagram for each message. */
#include <err.h>
#include <sys/socket.h>
#include <linux/tipc.h>
#include "fan.h"

static int fd;

static void tipc_send(const void *msg, size_t len)
{
	if (send(fd, msg, len, 0) < 0)
		err(1, "send");
}

static void tipc_recv(bool wait)
{
	ssize_t len = recv(fd, buf, sizeof(buf), 0);

	if (len < 0)
		err(1, "recv");
	received(buf, len);
}

/* A message without an address goes to all other members of the group. */
static void tipc_open(int arg)
{
	struct tipc_group_req req = {
		.type = TIPC_RESERVED_TYPES + run.id,
		.scope = TIPC_CLUSTER_SCOPE,
		.flags = is_sender(run.node) ? TIPC_GROUP_MEMBER_EVTS : 0,
	};

	fd = socket(AF_TIPC, SOCK_RDM, 0);
	if (setsockopt(fd, SOL_TIPC, TIPC_GROUP_JOIN, &req, sizeof(req)))
		err(2, "TIPC_GROUP_JOIN");
}

/* A sender gets an event for each member that joins. */
static void tipc_connect(void)
{
	for (unsigned int i = 1; is_sender(run.node) && i < run.nodes; i++)
		if (recv(fd, buf, sizeof(buf), 0) < 0)
			err(2, "waiting for members");
}

const struct system tipc_systems[] = {
	{
		.name = "tipc",
		.open = tipc_open,
		.connect = tipc_connect,
		.send = tipc_send,
		.recv = tipc_recv,
	},
	{},
};
