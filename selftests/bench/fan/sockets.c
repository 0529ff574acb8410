// SPDX-License-Identifier: GPL-2.0
/* What the systems with sockets share: options, addresses, and messages in byte streams. */
#include <err.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "fan.h"

/* The nodes are 10.0.0.1, 10.0.0.2 and so on. */
#define NETWORK 0x0a000000
#define FIRST_PORT 10000
#define PORTS 20000
/* The buffer of an input has room for so many bytes besides one message. */
#define READ_AHEAD (1 << 20)

/**
 * struct input - a byte stream from a sender
 * @sender: the sender's node
 * @data: a buffer of input_capacity() bytes
 * @start: the offset of the first message that is incomplete
 * @end: the offset behind the bytes that were read
 */
struct input {
	unsigned int sender;
	char *data;
	size_t start, end;
};

static struct input inputs[NODES_MAX];
static struct pollfd input_fds[NODES_MAX];
static int output_fds[NODES_MAX];
static unsigned int n_inputs, n_outputs;

void set_int(int fd, int level, int name, int value)
{
	if (setsockopt(fd, level, name, &value, sizeof(value)))
		err(2, "option %d of level %d", name, level);
}

struct sockaddr_in node_address(unsigned int node)
{
	return (struct sockaddr_in){
		.sin_family = AF_INET,
		.sin_port = htons(FIRST_PORT + run.id % PORTS),
		.sin_addr.s_addr = htonl(node ? NETWORK + node : INADDR_ANY),
	};
}

void stream_add_output(int fd)
{
	output_fds[n_outputs++] = fd;
}

void stream_send(const void *msg, size_t len)
{
	for (unsigned int i = 0; i < n_outputs; i++)
		if (write(output_fds[i], msg, len) != (ssize_t)len)
			err(1, "write");
}

static size_t input_capacity(void)
{
	return READ_AHEAD + run.size_max;
}

void stream_add_input(int fd, unsigned int sender)
{
	char *data = malloc(input_capacity());

	if (!data)
		err(2, "malloc");
	/* Page faults are no part of the measurement. */
	explicit_bzero(data, input_capacity());

	inputs[n_inputs] = (struct input){ .sender = sender, .data = data };
	input_fds[n_inputs++] = (struct pollfd){ .fd = fd, .events = POLLIN };
}

/* Read as much as fits, and check the complete messages where they lie. */
static void read_input(struct input *in, int fd)
{
	ssize_t n = read(fd, in->data + in->end, input_capacity() - in->end);
	size_t len;

	if (n < 0)
		err(1, "read");
	if (!n)
		errx(1, "the stream of node %u has ended", in->sender);
	in->end += n;

	while (in->end - in->start >= (len = expected_len(in->sender))) {
		received(in->data + in->start, len);
		in->start += len;
	}

	if (in->start == in->end || in->start > READ_AHEAD) {
		in->end -= in->start;
		memmove(in->data, in->data + in->start, in->end);
		in->start = 0;
	}
}

void stream_recv(bool wait)
{
	if (n_inputs == 1) {
		read_input(inputs, input_fds[0].fd);
		return;
	}

	if (poll(input_fds, n_inputs, -1) < 0)
		err(1, "poll");
	for (unsigned int i = 0; i < n_inputs; i++)
		if (input_fds[i].revents)
			read_input(&inputs[i], input_fds[i].fd);
}
