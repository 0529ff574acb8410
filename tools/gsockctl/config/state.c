// SPDX-License-Identifier: GPL-2.0
/* The numbers that a host remembers across a reboot, each in a file of its own. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "config/state.h"
#include "args.h"

int state_read(const char *path, uint64_t *value)
{
	char text[32] = "", errbuf[PARSE_ERR_MAX];
	FILE *f = fopen(path, "re");

	*value = 0;
	if (!f)
		return errno == ENOENT ? 0 : -errno;

	if (!fgets(text, sizeof(text), f))
		*text = 0;
	fclose(f);

	text[strcspn(text, "\n")] = 0;
	return parse_num64(text, 0, INT64_MAX, value, errbuf) ? -EBADMSG : 0;
}

/* Flush and close @fd, which may be the result of a failed open(). */
static bool sync_close(int fd)
{
	bool synced = fd >= 0 && !fsync(fd);

	return fd >= 0 && !close(fd) && synced;
}

int state_store(const char *path, uint64_t value)
{
	char new[PATH_MAX];
	bool written;
	int fd;

	if (mkdir(STATE_DIR, 0755) && errno != EEXIST)
		return -errno;

	snprintf(new, sizeof(new), "%s.new", path);
	fd = open(new, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	written = fd >= 0 && dprintf(fd, "%" PRIu64 "\n", value) > 0;

	/* The content reaches the disk before its name, and the name before the return. */
	if (!sync_close(fd) || !written || rename(new, path) ||
	    !sync_close(open(STATE_DIR, O_RDONLY | O_CLOEXEC)))
		return -errno;
	return 0;
}
