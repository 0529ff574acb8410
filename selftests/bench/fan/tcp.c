// SPDX-License-Identifier: GPL-2.0
/* TCP, with a connection from each sender to each other node. */
#include <err.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include "fan.h"

#define LARGE_WRITE 65536

/* Without TCP_NODELAY, Nagle's algorithm combines small writes. */
static bool nodelay;
static int listener;
static int outputs[NODES_MAX];
static unsigned int n_outputs;

/* The messages that wait for a large write. */
static char pending[LARGE_WRITE];
static size_t pending_len;

static void tcp_open(int arg)
{
	struct sockaddr_in any = node_address(0);

	nodelay = arg;
	listener = socket(AF_INET, SOCK_STREAM, 0);
	if (bind(listener, (struct sockaddr *)&any, sizeof(any)) ||
	    listen(listener, NODES_MAX))
		err(2, "listen");
}

static void connect_to(unsigned int node)
{
	struct sockaddr_in to = node_address(node);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	if (connect(fd, (struct sockaddr *)&to, sizeof(to)))
		err(2, "connect");
	set_int(fd, IPPROTO_TCP, TCP_NODELAY, nodelay);

	outputs[n_outputs++] = fd;
	stream_add_output(fd);
}

static void accept_sender(void)
{
	struct sockaddr_in from;
	socklen_t len = sizeof(from);
	int fd = accept(listener, (struct sockaddr *)&from, &len);

	if (fd < 0)
		err(2, "accept");

	/* The last byte of an address is its node. */
	stream_add_input(fd, ntohl(from.sin_addr.s_addr) & 0xff);
}

static void tcp_connect(void)
{
	unsigned int node;

	for (node = 1; node <= run.nodes; node++)
		if (node != run.node && is_sender(run.node))
			connect_to(node);
	for (node = 1; node <= run.nodes; node++)
		if (node != run.node && is_sender(node))
			accept_sender();
}

/* The last segment would otherwise wait for a delayed ACK. */
static void flush_nagle(void)
{
	for (unsigned int i = 0; i < n_outputs; i++) {
		set_int(outputs[i], IPPROTO_TCP, TCP_NODELAY, 1);
		set_int(outputs[i], IPPROTO_TCP, TCP_NODELAY, 0);
	}
}

static void flush_pending(void)
{
	if (pending_len)
		stream_send(pending, pending_len);
	pending_len = 0;
}

static void send_buffered(const void *msg, size_t len)
{
	if (pending_len + len > LARGE_WRITE)
		flush_pending();

	/* A message that would be alone in the buffer need not be copied. */
	if (len > LARGE_WRITE / 2 && !pending_len) {
		stream_send(msg, len);
		return;
	}
	memcpy(pending + pending_len, msg, len);
	pending_len += len;
}

#define TCP(tcp_name, tcp_send, tcp_flush, tcp_nodelay) \
	{                                               \
		.name = tcp_name,                       \
		.open = tcp_open,                       \
		.connect = tcp_connect,                 \
		.send = tcp_send,                       \
		.flush = tcp_flush,                     \
		.recv = stream_recv,                    \
		.arg = tcp_nodelay,                     \
	}

const struct system tcp_systems[] = {
	TCP("tcp", stream_send, flush_nagle, false),
	TCP("nodelay", stream_send, NULL, true),
	TCP("tcp-64k", send_buffered, flush_pending, true),
	{},
};
