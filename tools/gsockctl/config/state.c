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
	int fd, err;

	if (mkdir(STATE_DIR, 0755) && errno != EEXIST)
		return -errno;

	/* The nodes of other network namespaces may be writing the same file. */
	snprintf(new, sizeof(new), "%s.new%d", path, getpid());
	fd = open(new, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	written = fd >= 0 && dprintf(fd, "%" PRIu64 "\n", value) > 0;

	/* The content reaches the disk before its name, and the name before the return. */
	if (!sync_close(fd) || !written || rename(new, path)) {
		err = -errno;
		unlink(new);
		return err;
	}
	return sync_close(open(STATE_DIR, O_RDONLY | O_CLOEXEC)) ? 0 : -errno;
}

/* Only the initial user namespace, or one that equals it, maps all user ids at once. */
static bool in_user_namespace(void)
{
	FILE *map = fopen("/proc/self/uid_map", "re");
	unsigned int count;
	bool maps_all;

	if (!map)
		return false;
	maps_all = fscanf(map, "%*u %*u %u", &count) == 1 && count == UINT_MAX;
	fclose(map);
	return !maps_all;
}

bool state_is_foreign(void)
{
	const char *dir = access(STATE_DIR, F_OK) ? STATE_PARENT : STATE_DIR;

	return in_user_namespace() && access(dir, W_OK);
}
