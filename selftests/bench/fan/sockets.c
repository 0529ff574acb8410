// SPDX-License-Identifier: GPL-2.0
/* The systems with a socket interface: AF_GROUP, TCP, TIPC and UDP multicast. */
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include <linux/tipc.h>
#include "fan.h"

#define FDS_MAX 1000
#define STREAM_BUFFER 65536
#define MULTICAST_GROUP 0xef010101
/* UDP has no flow control. With this buffer it loses nothing. */
#define UDP_BUFFER (256 << 20)

static int fds[FDS_MAX];
static unsigned int n_fds;
static FILE *stream;

static int add_fd(int fd)
{
	if (fd < 0 || n_fds == FDS_MAX)
		err(2, "socket %u", n_fds);
	return fds[n_fds++] = fd;
}

static void set_int(int fd, int level, int name, int value)
{
	if (setsockopt(fd, level, name, &value, sizeof(value)))
		err(2, "option %d of level %d", name, level);
}

/* The messages use the sockets in turn. */
static void send_next(const void *msg)
{
	static unsigned int i;

	if (send(fds[i++ % n_fds], msg, run.size, 0) < 0)
		err(1, "send");
}

static void recv_next(bool wait)
{
	static unsigned int i;

	do {
		ssize_t len = recv(fds[i % n_fds], buf, sizeof(buf),
				   wait ? 0 : MSG_DONTWAIT);

		if (len < 0 && errno == EAGAIN)
			return;
		if (len < 0)
			err(1, "recv");
		received(buf, len);
		i++;
	} while (!wait);
}

/* ---- byte streams: one write for each receiver, and buffered reads ---- */

static void stream_send(const void *msg)
{
	unsigned int i;

	for (i = 0; i < n_fds; i++)
		if (write(fds[i], msg, run.size) != (ssize_t)run.size)
			err(1, "write");
}

static void stream_accept(int fd)
{
	stream = fdopen(accept(fd, NULL, NULL), "r");
	if (!stream)
		err(2, "accept");
	setvbuf(stream, malloc(STREAM_BUFFER), _IOFBF, STREAM_BUFFER);
}

static void stream_recv(bool wait)
{
	received(buf, fread(buf, 1, run.size, stream));
}

/* ---- AF_GROUP ---- */

static void group_bind(int fd, unsigned int nr)
{
	struct sockaddr_group a = { .sgr_family = AF_GROUP };

	snprintf(a.sgr_name, sizeof(a.sgr_name), "fan%u.%u", run.id, nr);
	if (bind(fd, (struct sockaddr *)&a, sizeof(a)))
		err(2, "%s", a.sgr_name);
}

static const struct group_event *group_event(int fd)
{
	if (recv(fd, buf, sizeof(buf), 0) < (ssize_t)sizeof(struct group_event))
		err(2, "waiting for an event");
	return (struct group_event *)buf;
}

static void group_open(int order)
{
	while (n_fds < run.groups) {
		int fd = add_fd(socket(AF_GROUP, SOCK_SEQPACKET, 0));

		set_int(fd, SOL_GROUP, GROUP_EVENTS, GROUP_EV_VIEW);
		set_int(fd, SOL_GROUP, GROUP_ORDER, order);
		group_bind(fd, n_fds);
	}
}

static void group_connect(void)
{
	unsigned int i;

	for (i = 0; i < n_fds; i++) {
		while (group_event(fds[i])->members < run.nodes)
			;
		set_int(fds[i], SOL_GROUP, GROUP_EVENTS, 0);
	}
}

/* ---- a state transfer, in which the messages are the writes of the donor ---- */

static int state_fd;

static void state_join(int flags, unsigned int event)
{
	struct group_xfer state = { .flags = flags };

	state_fd = socket(AF_GROUP, SOCK_SEQPACKET, 0);
	set_int(state_fd, SOL_GROUP, GROUP_EVENTS, 0);
	if (setsockopt(state_fd, SOL_GROUP, GROUP_XFER, &state, sizeof(state)))
		err(2, "GROUP_XFER");
	group_bind(state_fd, 0);
	while (group_event(state_fd)->state != event)
		;
}

static void state_open(int arg)
{
	if (run.node == 1)
		state_join(GROUP_XFER_DONATE, GROUP_STATE_NONE);
}

static void state_connect(void)
{
	if (run.node > 1) {
		state_join(GROUP_XFER_RECEIVE, GROUP_STATE_RECIPIENT);
		stream_accept(state_fd);
	}
	while (run.node == 1 && n_fds < run.nodes - 1)
		if (group_event(state_fd)->state == GROUP_STATE_DONOR)
			add_fd(accept(state_fd, NULL, NULL));
}

/* ---- TCP and UDP ---- */

static struct sockaddr *inet(uint32_t host)
{
	static struct sockaddr_in a = { .sin_family = AF_INET };

	a.sin_port = htons(10000 + run.id % 20000);
	a.sin_addr.s_addr = htonl(host);
	return (struct sockaddr *)&a;
}

static void tcp_open(int arg)
{
	if (run.node > 1 &&
	    (bind(add_fd(socket(AF_INET, SOCK_STREAM, 0)), inet(INADDR_ANY),
		  sizeof(struct sockaddr_in)) ||
	     listen(fds[0], 1)))
		err(2, "listen");
}

static void tcp_connect(void)
{
	unsigned int node;

	if (run.node > 1)
		stream_accept(fds[0]);
	for (node = 2; run.node == 1 && node <= run.nodes; node++) {
		int fd = add_fd(socket(AF_INET, SOCK_STREAM, 0));

		set_int(fd, IPPROTO_TCP, TCP_NODELAY, 1);
		if (connect(fd, inet(0x0a000000 + node), sizeof(struct sockaddr_in)))
			err(2, "connect");
	}
}

static void udp_open(int arg)
{
	struct ip_mreq req = { { htonl(MULTICAST_GROUP) },
			       { htonl(0x0a000000 + run.node) } };
	int fd = add_fd(socket(AF_INET, SOCK_DGRAM, 0));
	struct sockaddr *a = inet(MULTICAST_GROUP);

	set_int(fd, SOL_SOCKET, SO_RCVBUFFORCE, UDP_BUFFER);
	set_int(fd, IPPROTO_IP, IP_MULTICAST_LOOP, 0);
	if (run.node == 1 ?
		    setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &req, sizeof(req)) ||
			    connect(fd, a, sizeof(struct sockaddr_in)) :
		    setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &req, sizeof(req)) ||
			    bind(fd, a, sizeof(struct sockaddr_in)))
		err(2, "multicast");
}

/* ---- TIPC: a message without an address goes to all other members of a group ---- */

static void tipc_open(int arg)
{
	struct tipc_group_req req = {
		.type = TIPC_RESERVED_TYPES + run.id,
		.scope = TIPC_CLUSTER_SCOPE,
		.flags = run.node == 1 ? TIPC_GROUP_MEMBER_EVTS : 0,
	};

	if (setsockopt(add_fd(socket(AF_TIPC, SOCK_RDM, 0)), SOL_TIPC,
		       TIPC_GROUP_JOIN, &req, sizeof(req)))
		err(2, "TIPC_GROUP_JOIN");
}

/* The sender gets an event for each member that joins. */
static void tipc_connect(void)
{
	unsigned int i;

	for (i = 1; run.node == 1 && i < run.nodes; i++)
		if (recv(fds[0], buf, sizeof(buf), 0) < 0)
			err(2, "waiting for members");
}

#define ORDER(name, order) \
	{ name, group_open, group_connect, send_next, recv_next, true, order }

const struct system socket_systems[] = {
	ORDER("none", GROUP_ORDER_NONE),
	ORDER("fifo", GROUP_ORDER_FIFO),
	ORDER("causal", GROUP_ORDER_CAUSAL),
	ORDER("total", GROUP_ORDER_TOTAL),
	ORDER("safe", GROUP_ORDER_SAFE),
	{ "state", state_open, state_connect, stream_send, stream_recv, false, 0 },
	{ "tcp", tcp_open, tcp_connect, stream_send, stream_recv, false, 0 },
	{ "udp", udp_open, NULL, send_next, recv_next, false, 0 },
	{ "tipc", tipc_open, tipc_connect, send_next, recv_next, false, 0 },
	{},
};
