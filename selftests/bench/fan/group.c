// SPDX-License-Identifier: GPL-2.0
/* AF_GROUP: messages in each order, batches, and state transfers. No buffer size is set. */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include "fan.h"

/* A socket for each group. The messages use them in turn. */
static int *fds;

static int group_socket(int events)
{
	int fd = socket(AF_GROUP, SOCK_SEQPACKET, 0);

	if (fd < 0)
		err(2, "socket");
	set_int(fd, SOL_GROUP, GROUP_EVENTS, events);
	return fd;
}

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

/* ---- messages ---- */

static void group_open(int order)
{
	fds = calloc(run.groups, sizeof(*fds));
	if (!fds)
		err(2, "calloc");

	for (unsigned int i = 0; i < run.groups; i++) {
		fds[i] = group_socket(GROUP_EV_VIEW);
		set_int(fds[i], SOL_GROUP, GROUP_ORDER, order);
		group_bind(fds[i], i);
	}
}

/* The first sender uses safe order, and all others @order. */
static void mixed_open(int order)
{
	group_open(run.node == run.first_sender ? GROUP_ORDER_SAFE : order);
}

static void group_connect(void)
{
	for (unsigned int i = 0; i < run.groups; i++) {
		while (group_event(fds[i])->members < run.nodes)
			;
		set_int(fds[i], SOL_GROUP, GROUP_EVENTS, 0);
	}
}

static void group_send(const void *msg, size_t len)
{
	static unsigned int turn;

	if (send(fds[turn++ % run.groups], msg, len, 0) < 0)
		err(1, "send");
}

static void group_recv(bool wait)
{
	static unsigned int turn;

	do {
		ssize_t len = recv(fds[turn % run.groups], buf, sizeof(buf),
				   wait ? 0 : MSG_DONTWAIT);

		if (len < 0 && errno == EAGAIN)
			return;
		if (len < 0)
			err(1, "recv");
		received(buf, len);
		turn++;
	} while (!wait);
}

/* ---- batches, in total order ---- */

/* A batch is sent when it has this many bytes, or GROUP_BATCH_MAX messages. */
#define BATCH_BYTES 65536

/* Room for GROUP_CMSG_BATCH. */
union batch_control {
	struct cmsghdr cmsg;
	char space[CMSG_SPACE(GROUP_BATCH_MAX * sizeof(uint32_t))];
};

/* The messages that have yet to be sent. */
static struct {
	union batch_control control;
	unsigned int count;
	size_t len;
	char data[BATCH_BYTES + GROUP_MSG_MAX];
} batch;

static uint32_t *batch_lens(union batch_control *control)
{
	return (uint32_t *)CMSG_DATA(&control->cmsg);
}

static void batch_open(int order)
{
	if (run.groups > 1)
		errx(2, "-g: batches use only one group");

	group_open(order);
	set_int(fds[0], SOL_GROUP, GROUP_BATCH, 1);
}

static void batch_flush(void)
{
	size_t lens_size = batch.count * sizeof(uint32_t);
	struct iovec iov = { batch.data, batch.len };
	struct msghdr msg = {
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = &batch.control,
		.msg_controllen = CMSG_SPACE(lens_size),
	};

	if (!batch.count)
		return;

	batch.control.cmsg.cmsg_len = CMSG_LEN(lens_size);
	batch.control.cmsg.cmsg_level = SOL_GROUP;
	batch.control.cmsg.cmsg_type = GROUP_CMSG_BATCH;
	if (sendmsg(fds[0], &msg, 0) < 0)
		err(1, "sendmsg");

	batch.count = 0;
	batch.len = 0;
}

static void batch_send(const void *msg, size_t len)
{
	memcpy(batch.data + batch.len, msg, len);
	batch_lens(&batch.control)[batch.count++] = len;
	batch.len += len;

	if (batch.count == GROUP_BATCH_MAX || batch.len >= BATCH_BYTES)
		batch_flush();
}

/* Pass on the messages of one recvmsg(). Return false if none was ready. */
static bool batch_recv_once(int flags)
{
	struct iovec iov = { buf, sizeof(buf) };
	union batch_control control;
	struct msghdr msg = {
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = sizeof(control),
	};
	ssize_t len = recvmsg(fds[0], &msg, flags);
	const uint32_t *lens = batch_lens(&control);
	size_t count, offset = 0;

	if (len < 0 && errno == EAGAIN)
		return false;
	if (len < 0)
		err(1, "recvmsg");

	if (!msg.msg_controllen) {
		received(buf, len);
		return true;
	}

	count = (control.cmsg.cmsg_len - CMSG_LEN(0)) / sizeof(*lens);
	for (size_t i = 0; i < count; i++) {
		received(buf + offset, lens[i]);
		offset += lens[i];
	}
	return true;
}

static void batch_recv(bool wait)
{
	if (wait) {
		batch_recv_once(0);
		return;
	}

	while (batch_recv_once(MSG_DONTWAIT))
		;
}

/* ---- a state transfer, in which the messages are the writes of the donor ---- */

static int state_fd;

static void state_join(int flags, unsigned int state)
{
	struct group_xfer xfer = { .flags = flags };

	state_fd = group_socket(0);
	if (setsockopt(state_fd, SOL_GROUP, GROUP_XFER, &xfer, sizeof(xfer)))
		err(2, "GROUP_XFER");
	group_bind(state_fd, 0);
	while (group_event(state_fd)->state != state)
		;
}

static int state_accept(void)
{
	int fd = accept(state_fd, NULL, NULL);

	if (fd < 0)
		err(2, "accept");
	return fd;
}

static void state_open(int arg)
{
	if (is_sender(run.node))
		state_join(GROUP_XFER_DONATE, GROUP_STATE_NONE);
}

static void state_connect(void)
{
	if (!is_sender(run.node)) {
		state_join(GROUP_XFER_RECEIVE, GROUP_STATE_RECIPIENT);
		stream_add_input(state_accept(), run.first_sender);
		return;
	}

	for (unsigned int i = 1; i < run.nodes; i++) {
		while (group_event(state_fd)->state != GROUP_STATE_DONOR)
			;
		stream_add_output(state_accept());
	}
}

#define ORDER(order_name, order)          \
	{                                 \
		.name = order_name,       \
		.open = group_open,       \
		.connect = group_connect, \
		.send = group_send,       \
		.recv = group_recv,       \
		.loopback = true,         \
		.arg = order,             \
	}

const struct system group_systems[] = {
	ORDER("fifo", GROUP_ORDER_FIFO),
	ORDER("causal", GROUP_ORDER_CAUSAL),
	ORDER("total", GROUP_ORDER_TOTAL),
	ORDER("safe", GROUP_ORDER_SAFE),
	{
		.name = "safe-beside-total",
		.open = mixed_open,
		.connect = group_connect,
		.send = group_send,
		.recv = group_recv,
		.loopback = true,
		.arg = GROUP_ORDER_TOTAL,
	},
	{
		.name = "batch",
		.open = batch_open,
		.connect = group_connect,
		.send = batch_send,
		.flush = batch_flush,
		.recv = batch_recv,
		.loopback = true,
		.arg = GROUP_ORDER_TOTAL,
	},
	{
		.name = "state",
		.open = state_open,
		.connect = state_connect,
		.send = stream_send,
		.recv = stream_recv,
		.one_sender = true,
	},
	{},
};
