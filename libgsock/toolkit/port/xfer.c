// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The port's state transfers on Linux; port.h specifies the functions.
 *
 * A transfer is a byte stream with a descriptor of its own, from the donor, a
 * member that has the group's state, to a member that needs it.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>
#include "port/loop.h"

struct kit_xfer {
	struct gsock_loop *loop;
	struct kit_watch watch;
	bool donor;
	void (*ready)(void *arg);
	void *arg;
};

static void xfer_ready(struct kit_watch *watch, uint32_t events)
{
	struct kit_xfer *x = container_of(watch, struct kit_xfer, watch);

	x->ready(x->arg);
}

int kit_xfer_accept(struct gsock_loop *loop, struct kit_sock *sock, bool donor,
		    void (*ready)(void *arg), void *arg, struct kit_xfer **xfer)
{
	struct kit_xfer *x;
	int fd, err;

	/* On a group socket, this takes the transfer that an event has offered. */
	fd = accept4(kit_sock_fd(sock), NULL, NULL,
		     SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (fd < 0)
		return -errno;

	x = malloc(sizeof(*x));
	if (!x) {
		close(fd);
		return -ENOMEM;
	}
	*x = (struct kit_xfer){
		.loop = loop,
		.watch = { .fd = fd, .fn = xfer_ready },
		.donor = donor,
		.ready = ready,
		.arg = arg,
	};

	err = kit_watch(loop, &x->watch, donor ? EPOLLOUT : EPOLLIN);
	if (err) {
		kit_xfer_close(x);
		return err;
	}

	*xfer = x;
	return 0;
}

ssize_t kit_xfer_io(struct kit_xfer *x, void *data, size_t len)
{
	ssize_t n = x->donor ? write(x->watch.fd, data, len) :
			       read(x->watch.fd, data, len);

	return n < 0 ? -errno : n;
}

int kit_xfer_finish(struct kit_xfer *x)
{
	if (shutdown(x->watch.fd, x->donor ? SHUT_WR : SHUT_RD))
		return -errno;
	return 0;
}

void kit_xfer_close(struct kit_xfer *x)
{
	if (!x)
		return;
	kit_watch(x->loop, &x->watch, 0);
	close(x->watch.fd);
	free(x);
}
