// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * State transfer, for a snapshot that fits into one buffer. gsock.h specifies the
 * arguments and results. This file does not depend on libnl.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>
#include "gsock.h"
#include "result.h"

/* Bytes that are allocated for a snapshot at first. The buffer doubles when it is full. */
#define INITIAL_BUFFER_SIZE 65536

/*
 * Return 0 if @fd is the descriptor of a transfer, or else -errno. On a group's
 * socket, the same system calls would multicast the snapshot and leave the group.
 */
static int check_transfer(int fd)
{
	socklen_t len = sizeof(int);
	int saved_errno = errno;
	int type, family, expected;

	if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &len) ||
	    getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &len))
		return syscall_result(-1, saved_errno);

	if (type != SOCK_STREAM)
		return -EINVAL;

	/* Looking up the family takes a descriptor, and the transfer may have got the last. */
	expected = gsock_family();
	if (family != expected && expected != -EMFILE && expected != -ENFILE)
		return -EINVAL;
	return 0;
}

int gsock_set_xfer(int fd, const struct group_xfer *state, size_t size)
{
	int saved_errno = errno;
	int ret = setsockopt(fd, gsock_level(), GROUP_XFER, state, size);

	return syscall_result(ret, saved_errno);
}

int gsock_state_accept(int fd)
{
	int saved_errno = errno;
	int xfer = accept4(fd, NULL, NULL, SOCK_CLOEXEC);

	return syscall_result(xfer, saved_errno);
}

int gsock_state_send(int xfer, const void *data, size_t len)
{
	int saved_errno = errno;
	size_t sent = 0;
	int err;

	err = check_transfer(xfer);
	if (err)
		return err;

	while (sent < len) {
		ssize_t n = write(xfer, (const char *)data + sent, len - sent);

		if (n < 0)
			return syscall_result(n, saved_errno);
		sent += n;
	}

	/* The end of file tells the recipient that the snapshot is complete. */
	return syscall_result(shutdown(xfer, SHUT_WR), saved_errno);
}

/* A snapshot that is being received. @len of the @size bytes at @data are used. */
struct snapshot {
	char *data;
	size_t len;
	size_t size;
};

/* Enlarge the buffer of @snapshot, up to @max bytes. Return 0 or -ENOMEM. */
static int grow(struct snapshot *snapshot, size_t max)
{
	size_t step = snapshot->size ? snapshot->size : INITIAL_BUFFER_SIZE;
	size_t size = max;
	char *data;

	if (step < max - snapshot->size)
		size = snapshot->size + step;

	/* With a size of 0, realloc() would free the buffer. */
	data = realloc(snapshot->data, size ? size : 1);
	if (!data)
		return -ENOMEM;

	snapshot->data = data;
	snapshot->size = size;
	return 0;
}

/* Return 0 if @xfer is at the end of file, -EMSGSIZE if it has more data, or -errno. */
static int expect_eof(int xfer)
{
	char excess;
	ssize_t n = read(xfer, &excess, 1);

	if (n < 0)
		return -errno;
	return n ? -EMSGSIZE : 0;
}

/* Read up to the end of file. Return 0 or -errno; the caller frees @snapshot->data. */
static int read_snapshot(int xfer, struct snapshot *snapshot, size_t max)
{
	for (;;) {
		ssize_t n;

		if (snapshot->len == snapshot->size && grow(snapshot, max))
			return -ENOMEM;
		if (snapshot->len == max)
			return expect_eof(xfer);

		n = read(xfer, snapshot->data + snapshot->len,
			 snapshot->size - snapshot->len);
		if (n < 0)
			return -errno;
		if (n == 0)
			return 0;
		snapshot->len += n;
	}
}

int gsock_state_recv(int xfer, size_t max, void **data, size_t *len)
{
	struct snapshot snapshot = {};
	int saved_errno = errno;
	int err;

	err = check_transfer(xfer);
	if (err)
		return err;

	err = read_snapshot(xfer, &snapshot, max);
	if (err) {
		free(snapshot.data);
	} else {
		*data = snapshot.data;
		*len = snapshot.len;
	}

	errno = saved_errno;
	return err;
}

int gsock_state_confirm(int xfer)
{
	int saved_errno = errno;
	int err;

	err = check_transfer(xfer);
	if (err)
		return err;

	return syscall_result(shutdown(xfer, SHUT_RD), saved_errno);
}
