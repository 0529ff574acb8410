/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The wrappers of system calls return -errno, and leave the caller's errno unchanged. */
#ifndef GSOCK_RESULT_H
#define GSOCK_RESULT_H

#include <errno.h>
#include <sys/types.h>

/* Return the result @ret of a system call, or -errno. Restore errno to @saved_errno. */
static inline ssize_t syscall_result(ssize_t ret, int saved_errno)
{
	if (ret < 0)
		ret = -errno;

	errno = saved_errno;
	return ret;
}

#endif /* GSOCK_RESULT_H */
