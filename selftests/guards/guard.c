// SPDX-License-Identifier: GPL-2.0
/* See guard.h. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "guard.h"

static void log_guard(const char *path, const char *name)
{
	int saved_errno = errno;
	int fd = open(path, O_WRONLY | O_APPEND);

	if (fd < 0 || dprintf(fd, "%s\n", name) < 0) {
		perror(path);
		abort();
	}
	close(fd);
	errno = saved_errno;
}

enum guard_state guard_look_up(const char *name)
{
	const char *disabled = getenv("GUARD_DISABLED");
	const char *log = getenv("GUARD_LOG");

	if (log)
		log_guard(log, name);
	if (disabled && !strcmp(disabled, name))
		return GUARD_OFF;
	return GUARD_ON;
}
