// SPDX-License-Identifier: LGPL-2.1-or-later
/* What a database needs from the operating system besides SQLite; see db.h. */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "db/db.h"

/* SQLite synchronizes the directory, but not its entry in the parent. */
static void sync_parent(const char *dir)
{
	int fd = open(dir, O_PATH | O_CLOEXEC);
	int parent = openat(fd, "..", O_RDONLY | O_CLOEXEC);

	/* The parent may be unreadable, and then the directory is hardly new. */
	fsync(parent);
	close(parent);
	close(fd);
}

int db_create(struct gsock_loop *loop, const char *dir, const char *path)
{
	struct stat st;

	if ((mkdir(dir, 0700) && errno != EEXIST) || stat(dir, &st))
		return kit_fail(loop, -errno, "cannot create %s: %m", dir);
	/* Whoever can plant a database chooses the data, and can read all later data. */
	if ((st.st_uid && st.st_uid != geteuid()) || st.st_mode & S_IWOTH)
		return kit_fail(
			loop, -EPERM,
			"another user can write to %s: run as its owner, and "
			"remove the write permission for others",
			dir);
	sync_parent(dir);
	if (mknod(path, S_IFREG | 0600, 0) && errno != EEXIST)
		return kit_fail(loop, -errno, "cannot create %s: %m", path);
	return 0;
}

void db_host_name(char name[DB_HOST_MAX + 1])
{
	memset(name, 0, DB_HOST_MAX + 1);
	gethostname(name, DB_HOST_MAX);
	name[strcspn(name, ".")] = 0;
}
