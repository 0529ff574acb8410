// SPDX-License-Identifier: GPL-2.0
/* ZeroMQ's publish and subscribe over TCP. A publisher blocks rather than drop a message. */
#include <arpa/inet.h>
#include <err.h>
#include <stdio.h>
#include <zmq.h>
#include "fan.h"

static void *context, *publisher, *subscriber;

static int check(int result, const char *what)
{
	if (result < 0)
		errx(1, "ZeroMQ: %s: %s", what, zmq_strerror(zmq_errno()));
	return result;
}

static void enable(void *socket, int option)
{
	int on = 1;

	check(zmq_setsockopt(socket, option, &on, sizeof(on)), "option");
}

static const char *endpoint(unsigned int node)
{
	struct sockaddr_in address = node_address(node);
	static char text[32];

	snprintf(text, sizeof(text), "tcp://%s:%u", inet_ntoa(address.sin_addr),
		 ntohs(address.sin_port));
	return text;
}

static void pubsub_open(int arg)
{
	context = zmq_ctx_new();
	if (!is_sender(run.node))
		return;

	/* Unlike PUB, XPUB tells when a subscriber has arrived. */
	publisher = zmq_socket(context, ZMQ_XPUB);
	enable(publisher, ZMQ_XPUB_VERBOSE);
	enable(publisher, ZMQ_XPUB_NODROP);
	check(zmq_bind(publisher, endpoint(run.node)), "bind");
}

static void pubsub_connect(void)
{
	unsigned int node;

	subscriber = zmq_socket(context, ZMQ_SUB);
	check(zmq_setsockopt(subscriber, ZMQ_SUBSCRIBE, "", 0), "subscribe");
	for (node = 1; node <= run.nodes; node++)
		if (node != run.node && is_sender(node))
			check(zmq_connect(subscriber, endpoint(node)),
			      "connect");

	for (node = 1; publisher && node < run.nodes; node++)
		check(zmq_recv(publisher, buf, sizeof(buf), 0), "subscribers");
}

static void pubsub_send(const void *msg, size_t len)
{
	check(zmq_send(publisher, msg, len, 0), "send");
}

/* zmq_recv() would copy the message once more. */
static void pubsub_recv(bool wait)
{
	zmq_msg_t msg;

	zmq_msg_init(&msg);
	check(zmq_msg_recv(&msg, subscriber, 0), "receive");
	received(zmq_msg_data(&msg), zmq_msg_size(&msg));
	zmq_msg_close(&msg);
}

const struct system zmq_systems[] = {
	{
		.name = "zmq",
		.open = pubsub_open,
		.connect = pubsub_connect,
		.send = pubsub_send,
		.recv = pubsub_recv,
	},
	{},
};
