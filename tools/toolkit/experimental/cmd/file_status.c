// SPDX-License-Identifier: GPL-2.0
/*
 * Write and read the status file of a copy.
 *
 * A copy is current while its server holds a lock on the status file, and its lease has not
 * expired. The lock reveals at once that the server has ended, and the lease that it is
 * stopped. A thread renews the lease, because a server that waits for its disk is still
 * current: no writer gets its acknowledgement meanwhile.
 *
 * A file system that copies on write needs new space for each rewrite of the mapped file, and
 * raises SIGBUS if it has none. The server then detaches: it maps private memory in place of the
 * file, and gives up the lock, so that its copy is stale until it can attach again.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "file.h"
#include "file_status.h"

#define LEASE_MS 1000
#define WATCH_INTERVAL_MS 100
#define NS_PER_MS 1000000
/* A disk with less room counts as full. A file system may report a little that it cannot use. */
#define FULL_DISK_BYTES (4 << 20)

enum attachment { ATTACHED, DETACHING, DETACHED };

static struct file_status *status;
static struct gsock_loop *loop;
static sigset_t suspend_signal;
static int status_fd;
static _Atomic enum attachment attachment = DETACHED;

/* ---- the server ---- */

void status_set_current(bool current)
{
	status->current_until = current ? kit_now(loop) + LEASE_MS : 0;
}

static void *renew_lease(void *unused)
{
	const struct timespec period = { 0, FILE_HEARTBEAT_MS * NS_PER_MS };

	for (;;) {
		uint64_t lease = status->current_until;
		uint64_t renewed = kit_now(loop) + LEASE_MS;

		/*
		 * The new lease counts from before the wait, so it cannot cover a suspension
		 * whose signal is pending. The exchange does not undo a revocation.
		 */
		if (sigtimedwait(&suspend_signal, NULL, &period) > 0)
			status_set_current(false);
		else if (errno == EAGAIN && lease)
			atomic_compare_exchange_strong(&status->current_until,
						       &lease, renewed);
	}
	return NULL;
}

static void end_change(const struct copy *copy, bool replaced)
{
	status->version = history_head(&copy->history).last;
	status->size = copy->size;
	if (replaced)
		status->replaced++;
	status->sequence++;

	/* A store into a mapping raises no event of inotify(7). */
	futimens(status_fd, NULL);
}

/* Handle SIGBUS in either thread. The store that has failed is repeated in private memory. */
static void detach(int signo, siginfo_t *info, void *context)
{
	const struct flock unlock = { .l_type = F_UNLCK };
	uintptr_t offset = (uintptr_t)info->si_addr - (uintptr_t)status;
	bool is_status_fault = info->si_code > 0 && offset < sizeof(*status);
	int saved_errno = errno;

	attachment = DETACHING;
	fcntl(status_fd, F_OFD_SETLK, &unlock);

	if (!is_status_fault ||
	    mmap(status, sizeof(*status), PROT_READ | PROT_WRITE,
		 MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1,
		 0) == MAP_FAILED) {
		signal(SIGBUS, SIG_DFL);
		raise(SIGBUS);
	}

	attachment = DETACHED;
	errno = saved_errno;
}

bool status_attach(const struct copy *copy)
{
	/* No reader can prevent a read lock, since a write lock needs write permission. */
	const struct flock lock = { .l_type = F_RDLCK };
	const char *action = "map its status file";
	enum attachment seen = DETACHED;
	char detail[sizeof(status->detail)];

	if (!atomic_compare_exchange_strong(&attachment, &seen, ATTACHED))
		return seen == ATTACHED;

	memcpy(detail, status->detail, sizeof(detail));
	if (mmap(status, sizeof(*status), PROT_READ | PROT_WRITE,
		 MAP_SHARED | MAP_FIXED, status_fd, 0) == MAP_FAILED)
		copy_check(copy, -1, action);

	/* The lock must not revive an earlier lease. */
	status_set_current(false);
	status->total = 0;
	status->sequence |= 1;
	end_change(copy, true);
	memcpy(status->detail, detail, sizeof(detail));
	if (attachment != ATTACHED)
		return false;

	copy_check(copy, fcntl(status_fd, F_OFD_SETLK, &lock), action);
	return true;
}

bool status_is_attached(void)
{
	return attachment == ATTACHED;
}

void status_apply(struct copy *copy, struct incoming *in)
{
	const char *action = "write its status file";

	/* The copy must not change unless its readers see the sequence lock. */
	status_attach(copy);
	status->sequence |= 1;
	if (!status_is_attached()) {
		errno = ENOSPC;
		copy_check(copy, -1, action);
	}

	/* After a power failure, readers may come before the server has finished the change. */
	copy_check(copy, fdatasync(status_fd), action);

	copy_apply(copy, in);
	end_change(copy, in->change.kind == CHANGE_REPLACE);
}

struct file_status *status_open(const struct copy *copy)
{
	const struct sigaction on_fault = { .sa_sigaction = detach,
					    .sa_flags = SA_SIGINFO };
	const char *action = "open its status file";
	pthread_t thread;

	loop = copy->cmd->loop;
	status_fd = openat(copy->dir, "status",
			   O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	copy_check(copy, status_fd, action);
	copy_check(copy, fchmod(status_fd, copy->mode), action);
	errno = posix_fallocate(status_fd, 0, sizeof(*status));
	copy_check(copy, -errno, action);

	status = mmap(NULL, sizeof(*status), PROT_READ | PROT_WRITE,
		      MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (status == MAP_FAILED)
		copy_check(copy, -1, action);
	sigaction(SIGBUS, &on_fault, NULL);
	status_attach(copy);

	sigemptyset(&suspend_signal);
	sigaddset(&suspend_signal, FILE_SUSPEND_SIGNAL);
	pthread_sigmask(SIG_BLOCK, &suspend_signal, NULL);
	errno = pthread_create(&thread, NULL, renew_lease, NULL);
	copy_check(copy, -errno, "start a thread");
	return status;
}

/* ---- gsock file status ---- */

static bool disk_is_full(int fd)
{
	struct statvfs fs;

	return !fstatvfs(fd, &fs) && fs.f_blocks &&
	       (uint64_t)fs.f_bavail * fs.f_frsize < FULL_DISK_BYTES;
}

/*
 * Read the status of the copy at @path into @seen. Set @stale to why the copy is stale, which
 * may point into @seen, or to NULL. Return 0, or -errno; -ENOENT: no server has kept it yet.
 */
static int status_read(struct cmd *cmd, const char *path,
		       struct file_status *seen, const char **stale)
{
	struct flock lock = { .l_type = F_WRLCK };
	char *status_path = file_beside(path, "/status");
	int fd = open(status_path, O_RDONLY | O_CLOEXEC);
	int err = fd < 0 ? -errno : 0;
	bool is_full;

	free(status_path);
	memset(seen, 0, sizeof(*seen));
	if (err)
		return err;

	if (fcntl(fd, F_OFD_GETLK, &lock) || read(fd, seen, sizeof(*seen)) < 0)
		err = -errno;
	is_full = lock.l_type == F_UNLCK && disk_is_full(fd);
	close(fd);
	seen->detail[sizeof(seen->detail) - 1] = '\0';

	*stale = NULL;
	if (lock.l_type == F_UNLCK) {
		*stale = is_full ? "its disk is full, or its server is not "
				   "running" :
				   "its server is not running";
		seen->total = 0;
	} else if (!seen->current_until) {
		*stale = *seen->detail ? seen->detail : "catching up";
	} else if (seen->current_until <= kit_now(cmd->loop)) {
		*stale = "its server does not respond";
	}
	return err;
}

/* Return the status as a line without its end, which the caller frees. */
static char *format_status(const struct cmd *cmd,
			   const struct file_status *seen, const char *stale)
{
	char text[2 * KIT_ERROR_MAX], progress[FILE_PROGRESS_SIZE];
	struct json_object *obj;
	int len;

	if (cmd->json) {
		obj = json_object_new_object();
		json_add_bool(obj, "current", !stale);
		json_add_num(obj, "version", seen->version);
		json_add_num(obj, "size", seen->size);
		if (stale)
			json_add_text(obj, "reason", stale);
		if (seen->total) {
			json_add_num(obj, "received", seen->done);
			json_add_num(obj, "total", seen->total);
		}
		return json_copy(obj);
	}

	len = sprintf(text, "%s: version %" PRIu64 ", %" PRIu64 " bytes",
		      stale ? "stale" : "current", (uint64_t)seen->version,
		      (uint64_t)seen->size);
	if (stale)
		len += sprintf(text + len, "; %s", stale);
	if (seen->total)
		sprintf(text + len, "; received %s",
			file_progress(seen->done, seen->total, progress));
	return safe_copy(text);
}

/* Print the status at each change, also while no server has started. Return if output fails. */
static int watch(struct cmd *cmd)
{
	uint64_t version = 0, replaced = 0;
	char *line, *printed = NULL;
	bool was_current = false;
	struct file_status seen;
	const char *stale;
	int err;

	for (;;) {
		err = status_read(cmd, cmd->argv[0], &seen, &stale);
		if (err == -ENOENT)
			stale = "no server has kept a copy at this path yet";
		else if (err)
			stale = strerror(-err);

		/* A repair keeps the version, so it must show even if it was too quick to see. */
		if (!stale && was_current && seen.version == version &&
		    seen.replaced != replaced)
			stale = "it has been opened or fetched again";
		was_current = !stale;
		version = seen.version;
		replaced = seen.replaced;

		line = format_status(cmd, &seen, stale);
		if (!printed || strcmp(line, printed))
			puts(line);
		free(printed);
		printed = line;

		if (fflush(stdout))
			return EXIT_REFUSED;
		cmd_step(cmd, WATCH_INTERVAL_MS);
	}
}

int file_status(struct cmd *cmd)
{
	const char *path = cmd->argv[0];
	struct file_status seen;
	const char *stale;
	char *line;
	int err;

	if (cmd_opt(cmd, "watch"))
		return watch(cmd);

	err = status_read(cmd, path, &seen, &stale);
	if (err == -ENOENT)
		return cmd_error(
			cmd, EXIT_REFUSED,
			"%s is no copy of a shared file; name the PATH "
			"of 'gsock file serve'",
			path);
	if (err)
		return cmd_error(cmd, EXIT_REFUSED,
				 "%s" FILE_DIR_SUFFIX "/status: %s", path,
				 strerror(-err));

	line = format_status(cmd, &seen, stale);
	puts(line);
	free(line);
	return stale ? FILE_EXIT_STALE : EXIT_OK;
}
