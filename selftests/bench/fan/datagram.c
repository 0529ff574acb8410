// SPDX-License-Identifier: GPL-2.0
/* UDP multicast and TIPC groups, with one socket and one datagram for each message. */
#include <err.h>
#include <sys/socket.h>
#include <linux/tipc.h>
#include "fan.h"

#define MULTICAST_GROUP 0xef010101
/* UDP has no flow control. With this buffer it loses nothing. */
#define UDP_BUFFER (256 << 20)

static int fd;

static void datagram_send(const void *msg, size_t len)
{
	if (send(fd, msg, len, 0) < 0)
		err(1, "send");
}

static void datagram_recv(bool wait)
{
	ssize_t len = recv(fd, buf, sizeof(buf), 0);

	if (len < 0)
		err(1, "recv");
	received(buf, len);
}

static void udp_open(int arg)
{
	struct sockaddr_in group = node_address(run.node);
	struct ip_mreq req = { .imr_interface = group.sin_addr };
	int option = IP_ADD_MEMBERSHIP;
	int failed;

	group.sin_addr.s_addr = htonl(MULTICAST_GROUP);
	req.imr_multiaddr = group.sin_addr;
	fd = socket(AF_INET, SOCK_DGRAM, 0);
	set_int(fd, SOL_SOCKET, SO_RCVBUFFORCE, UDP_BUFFER);
	set_int(fd, IPPROTO_IP, IP_MULTICAST_LOOP, 0);

	if (is_sender(run.node))
		option = IP_MULTICAST_IF;
	if (setsockopt(fd, IPPROTO_IP, option, &req, sizeof(req)))
		err(2, "multicast");

	if (is_sender(run.node))
		failed = connect(fd, (struct sockaddr *)&group, sizeof(group));
	else
		failed = bind(fd, (struct sockaddr *)&group, sizeof(group));
	if (failed)
		err(2, "multicast");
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

/* The sender gets an event for each member that joins. */
static void tipc_connect(void)
{
	for (unsigned int i = 1; is_sender(run.node) && i < run.nodes; i++)
		if (recv(fd, buf, sizeof(buf), 0) < 0)
			err(2, "waiting for members");
}

const struct system datagram_systems[] = {
	{
		.name = "udp",
		.open = udp_open,
		.send = datagram_send,
		.recv = datagram_recv,
		.one_sender = true,
	},
	{
		.name = "tipc",
		.open = tipc_open,
		.connect = tipc_connect,
		.send = datagram_send,
		.recv = datagram_recv,
		.one_sender = true,
	},
	{},
};
