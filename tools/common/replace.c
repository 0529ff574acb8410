// SPDX-License-Identifier: GPL-2.0
/* Replace a file atomically; see replace.h. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "replace.h"

mode_t masked_mode(mode_t mode)
{
	/* The mask can only be read by setting it. */
	mode_t mask = umask(0);

	umask(mask);
	return mode & ~mask;
}

int sync_entry(const char *path)
{
	int fd = open(dirname(strdupa(path)), O_RDONLY | O_CLOEXEC);
	int err;

	if (fd < 0)
		return -errno;

	err = fsync(fd) ? -errno : 0;
	close(fd);
	return err;
}

int draft_open(struct draft *draft, const char *path, mode_t mode)
{
	int err;

	draft->dir = AT_FDCWD;
	draft->path = path;
	if (snprintf(draft->temp, PATH_MAX, "%s.XXXXXX", path) >= PATH_MAX)
		return -ENAMETOOLONG;

	draft->fd = mkostemp(draft->temp, O_CLOEXEC);
	if (draft->fd < 0)
		return -errno;

	err = fchmod(draft->fd, mode) ? -errno : 0;
	if (err)
		draft_discard(draft);
	return err;
}

int draft_open_at(struct draft *draft, int dir, const char *path,
		  const char *temp)
{
	draft->dir = dir;
	draft->path = path;
	snprintf(draft->temp, PATH_MAX, "%s", temp);

	draft->fd = openat(dir, temp, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
			   DEFFILEMODE);
	return draft->fd < 0 ? -errno : 0;
}

void draft_discard(struct draft *draft)
{
	close(draft->fd);
	unlinkat(draft->dir, draft->temp, 0);
}

/* Write @data to @fd, and close it. Return 0 or -errno. */
static int complete_file(int fd, const char *data, size_t len,
			 unsigned int flags)
{
	size_t done = 0;
	int err = 0;

	while (done < len && !err) {
		ssize_t n = write(fd, data + done, len - done);

		if (n < 0)
			err = -errno;
		else
			done += n;
	}

	if (!err && (flags & REPLACE_DURABLY) && fsync(fd))
		err = -errno;
	if (close(fd) && !err)
		err = -errno;
	return err;
}

static int give_name(const struct draft *draft, unsigned int flags)
{
	int dir = draft->dir;

	/* Unlike a rename, a link never replaces a file. */
	if (flags & REPLACE_NOTHING)
		return linkat(dir, draft->temp, dir, draft->path, 0) ? -errno :
								       0;
	return renameat(dir, draft->temp, dir, draft->path) ? -errno : 0;
}

int draft_commit(struct draft *draft, const void *data, size_t len,
		 unsigned int flags)
{
	/* The content reaches the disk before its name, and the name before the return. */
	int err = complete_file(draft->fd, data, len, flags);

	if (!err)
		err = give_name(draft, flags);
	if (err || (flags & REPLACE_NOTHING))
		unlinkat(draft->dir, draft->temp, 0);
	if (err)
		return err;

	return flags & REPLACE_DURABLY ? sync_entry(draft->path) : 0;
}

int replace_file(const char *path, mode_t mode, const void *data, size_t len,
		 unsigned int flags)
{
	struct draft draft;
	int err = draft_open(&draft, path, mode);

	return err ?: draft_commit(&draft, data, len, flags);
}
