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

#define FIRST_BUFFER 65536

/* Convert the result @ret of a system call into a value or -errno; restore errno. */
static ssize_t result(ssize_t ret, int saved)
{
	if (ret < 0)
		ret = -errno;
	errno = saved;
	return ret;
}

/*
 * Return 0 if @fd is the descriptor of a transfer, or else -errno. On a group's
 * socket, the same system calls would multicast the snapshot and leave the group.
 */
static int check_transfer(int fd)
{
	socklen_t len = sizeof(int);
	int saved = errno, type, family;

	if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &len) ||
	    getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &len))
		return result(-1, saved);
	return type == SOCK_STREAM && family == gsock_family() ? 0 : -EINVAL;
}

int gsock_set_xfer(int fd, const struct group_xfer *state, size_t size)
{
	int saved = errno;

	return result(setsockopt(fd, gsock_level(), GROUP_XFER, state, size),
		      saved);
}

int gsock_state_accept(int fd)
{
	int saved = errno;

	return result(accept4(fd, NULL, NULL, SOCK_CLOEXEC), saved);
}

int gsock_state_send(int xfer, const void *data, size_t len)
{
	int saved = errno;
	size_t done;
	ssize_t n = check_transfer(xfer);

	if (n)
		return n;
	for (done = 0; done < len; done += n) {
		n = write(xfer, (const char *)data + done, len - done);
		if (n < 0)
			return result(n, saved);
	}
	return result(shutdown(xfer, SHUT_WR), saved);
}

/* Enlarge the buffer *@buf of *@size bytes, up to @max. Return 0 or -ENOMEM. */
static int grow(char **buf, size_t *size, size_t max)
{
	size_t step = *size ? *size : FIRST_BUFFER;
	size_t want = step < max - *size ? *size + step : max;
	char *larger = realloc(*buf, want ? want : 1);

	if (!larger)
		return -ENOMEM;
	*buf = larger;
	*size = want;
	return 0;
}

int gsock_state_recv(int xfer, size_t max, void **data, size_t *len)
{
	size_t size = 0, done = 0;
	char *buf = NULL, extra;
	int saved = errno;
	ssize_t n = check_transfer(xfer);

	if (n)
		return n;
	do {
		n = done == size ? grow(&buf, &size, max) : 0;
		if (n)
			break;
		if (done < size)
			n = result(read(xfer, buf + done, size - done), saved);
		else
			n = result(read(xfer, &extra, 1), saved);
		if (n > 0 && done == size)
			n = -EMSGSIZE;
		done += n > 0 ? n : 0;
	} while (n > 0);
	if (n) {
		free(buf);
	} else {
		*data = buf;
		*len = done;
	}
	errno = saved;
	return n;
}

int gsock_state_confirm(int xfer)
{
	int saved = errno, err = check_transfer(xfer);

	return err ? err : result(shutdown(xfer, SHUT_RD), saved);
}
