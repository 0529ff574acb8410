// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * What a database needs from the operating system besides SQLite; see db.h.
 *
 * A stamp is a small file beside a database, in which its owner notes what the
 * database must contain. Its identity comes from the inode, so that a copy of
 * the directory can be told from the original.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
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

/* Return whether a user other than root and this one can write to a directory. */
static bool others_can_write(const struct stat *st)
{
	bool trusted_owner = st->st_uid == 0 || st->st_uid == geteuid();

	return !trusted_owner || st->st_mode & S_IWOTH;
}

int db_create(struct gsock_loop *loop, const char *dir, const char *path)
{
	struct stat st;
	bool exists;

	exists = !mkdir(dir, 0700) || errno == EEXIST;
	if (!exists || stat(dir, &st))
		return kit_fail(
			loop, -errno, "cannot create %s: %m%s", dir,
			errno == ENOENT ? "; create or mount its parent" : "");

	/* Whoever can plant a database chooses the data, and can read all later data. */
	if (others_can_write(&st))
		return kit_fail(
			loop, -EPERM,
			"another user can write to %s: run as its owner, and "
			"remove the write permission for others",
			dir);
	sync_parent(dir);

	/*
	 * Create the file privately, and check that it is writable. SQLite would
	 * fall back to reading, and then fail for an unrelated reason.
	 */
	exists = !mknod(path, S_IFREG | 0600, 0) || errno == EEXIST;
	if (!exists || faccessat(AT_FDCWD, path, W_OK, AT_EACCESS))
		return kit_fail(loop, -errno, "cannot write %s: %m", path);
	return 0;
}

int db_stamp_open(struct gsock_loop *loop, const char *dir, const char *file,
		  void *data, size_t len, uint64_t *identity)
{
	int parent, fd = -1, err;
	struct statx st;

	parent = open(dir, O_RDONLY | O_CLOEXEC);
	if (parent < 0)
		goto fail;
	fd = openat(parent, file, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || fsync(parent))
		goto fail;

	if (read(fd, data, len) < 0)
		goto fail;

	/* Inode numbers are reused at once, so add the birth time, or 0 if unknown. */
	if (statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &st))
		goto fail;
	*identity = st.stx_ino ^ (st.stx_btime.tv_sec << 32) ^
		    st.stx_btime.tv_nsec;

	close(parent);
	return fd;

fail:
	err = kit_fail(loop, -errno, "cannot open %s/%s: %m", dir, file);
	close(fd);
	close(parent);
	return err;
}

int db_stamp_write(int fd, const void *data, size_t len, bool sync)
{
	ssize_t n = pwrite(fd, data, len, 0);

	if (n < 0 || (sync && fsync(fd)))
		return -errno;
	return (size_t)n == len ? 0 : -ENOSPC;
}

void db_stamp_close(int fd)
{
	close(fd);
}

void db_warn(const char *fmt, ...)
{
	va_list args;

	flockfile(stderr);
	fprintf(stderr, "%s: ", program_invocation_short_name);
	va_start(args, fmt);
	vfprintf(stderr, fmt, args);
	va_end(args);
	fputc('\n', stderr);
	funlockfile(stderr);
}

void db_host_name(char name[DB_HOST_MAX + 1])
{
	memset(name, 0, DB_HOST_MAX + 1);
	gethostname(name, DB_HOST_MAX);
	name[strcspn(name, ".")] = 0;
}
