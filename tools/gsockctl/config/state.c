// SPDX-License-Identifier: GPL-2.0
/* The directory in which a host keeps what its node must remember across a reboot. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "config/state.h"

/* The module has this sysctl only in the initial network namespace. */
#define INITIAL_NETNS_SYSCTL "/proc/sys/net/group/userns_sockets"
/* The kernel's PROC_PID_INIT_INO, the fixed inode number of the initial PID namespace. */
#define INITIAL_PIDNS_INODE 0xeffffffcU
/* In /proc/PID/stat, the start time is this many fields after the name of the command. */
#define START_TIME_FIELD 20

#define PROC_PATH_MAX 64

/* ---- writing ---- */

static int make_dir(void)
{
	if (mkdir(STATE_DIR, 0755))
		return errno == EEXIST ? 0 : -errno;
	return sync_entry(STATE_DIR);
}

int state_draft_open(struct draft *draft, const char *path)
{
	return make_dir() ?: draft_open(draft, path, masked_mode(0644));
}

int state_draft_commit(struct draft *draft, const char *text)
{
	return draft_commit(draft, text, strlen(text), REPLACE_DURABLY);
}

int state_store(const char *path, const char *text)
{
	struct draft draft;
	int err = state_draft_open(&draft, path);

	return err ? err : state_draft_commit(&draft, text);
}

static int overwrite(int fd, const char *text)
{
	ssize_t len = strlen(text), written;
	struct stat st;

	if (fstat(fd, &st))
		return -errno;
	if (st.st_size != len)
		return -ERANGE;

	written = pwrite(fd, text, len, 0);
	if (written < 0 || fdatasync(fd))
		return -errno;
	return written == len ? 0 : -ENOSPC;
}

int state_overwrite(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	int err;

	if (fd < 0)
		return -errno;
	err = overwrite(fd, text);
	close(fd);
	return err;
}

/* ---- the owner ---- */

bool is_same_file(const char *path, const char *other_path)
{
	struct stat a, b;

	return !stat(path, &a) && !stat(other_path, &b) &&
	       a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

bool state_in_container(void)
{
	struct stat ns;

	return !stat("/proc/self/ns/pid", &ns) &&
	       ns.st_ino != INITIAL_PIDNS_INODE;
}

/* Return the start of process @pid in clock ticks, or ULLONG_MAX if it has ended. */
static unsigned long long start_time(int pid)
{
	char path[PROC_PATH_MAX], text[1024] = "";
	const char *field;
	FILE *f;
	int i;

	snprintf(path, sizeof(path), "/proc/%d/stat", pid);
	f = fopen(path, "re");
	if (!f)
		return ULLONG_MAX;
	text[fread(text, 1, sizeof(text) - 1, f)] = 0;
	fclose(f);

	/* The name of the command is in parentheses, and may contain anything. */
	field = strrchr(text, ')');
	for (i = 0; field && i < START_TIME_FIELD; i++)
		field = strchr(field + 1, ' ');
	return field ? strtoull(field, NULL, 10) : ULLONG_MAX;
}

/* Only the processes of our own user namespace, and of those below it, can be inspected. */
static bool is_in_lower_userns(int pid)
{
	char path[PROC_PATH_MAX];

	snprintf(path, sizeof(path), "/proc/%d/ns/user", pid);
	return !access(path, F_OK) && !is_same_file(path, "/proc/self/ns/user");
}

/* Return true if process @pid has our @dir at that path, or if we may not find out. */
static bool may_see(int pid, const char *dir)
{
	char path[PROC_PATH_MAX];

	snprintf(path, sizeof(path), "/proc/%d/root%s", pid, dir);
	if (access(path, F_OK))
		return errno == EACCES;
	return is_same_file(path, dir);
}

/* Return the oldest process that may see @dir, or 0 if /proc shows none. */
static int oldest_to_see(const char *dir)
{
	unsigned long long oldest_start = ULLONG_MAX;
	DIR *proc = opendir("/proc");
	const struct dirent *entry;
	int oldest = 0;

	if (!proc)
		return 0;

	while ((entry = readdir(proc))) {
		int pid = atoi(entry->d_name);
		unsigned long long start;

		/* In a user namespace, any user can pretend to have mounted the directory. */
		if (!pid || is_in_lower_userns(pid) || !may_see(pid, dir))
			continue;
		start = start_time(pid);
		if (start < oldest_start) {
			oldest_start = start;
			oldest = pid;
		}

		/* No process is older than init. */
		if (oldest == 1)
			break;
	}
	closedir(proc);
	return oldest;
}

/*
 * The directory belongs to the system that has mounted it, and so to the network namespace
 * of the oldest process that sees it. That is init, on a machine as in a container.
 */
bool state_is_own(bool of_machine)
{
	const char *dir = access(STATE_DIR, F_OK) ? STATE_PARENT : STATE_DIR;
	char netns[PROC_PATH_MAX];

	if (!access(INITIAL_NETNS_SYSCTL, F_OK))
		return true;

	/* A container cannot see the older processes of its host. */
	if (of_machine && state_in_container())
		return false;
	if (access(dir, W_OK) && errno == EACCES)
		return false;

	snprintf(netns, sizeof(netns), "/proc/%d/ns/net", oldest_to_see(dir));
	return is_same_file(netns, "/proc/self/ns/net");
}
