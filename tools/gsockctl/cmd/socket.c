// SPDX-License-Identifier: GPL-2.0
/*
 * gsockctl socket: list the open group sockets of all processes. Every socket
 * pins the module, so the list covers all network namespaces. /proc identifies
 * the descriptors, and each socket is then queried through a duplicate from
 * pidfd_getfd(), which does not affect it.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "cmd/socket.h"
#include "args.h"
#include "print.h"

/**
 * struct scan - result of scanning /proc
 * @table: one row per socket
 * @array: the same as JSON
 * @hidden: number of processes that this user may not inspect
 */
struct scan {
	struct table *table;
	struct json_object *array;
	int hidden;
};

/* Return true if descriptor @fd of process @pid is a group socket. */
static bool is_group_socket(int pid, int fd)
{
	char path[64], text[32];
	ssize_t n;

	snprintf(path, sizeof(path), "/proc/%d/fd/%d", pid, fd);
	/* Call getxattr() only on sockets: a file may be on a hung file system. */
	n = readlink(path, text, sizeof(text));
	if (n < 8 || memcmp(text, "socket:[", 8))
		return false;
	n = getxattr(path, "system.sockprotoname", text, sizeof(text));
	return n >= 5 && !strncmp(text, "GROUP", n);
}

/* Query the socket. If it may not be duplicated, report an unknown state. */
static void query_socket(int pid, int fd, struct sockaddr_group *addr,
			 struct group_status *status)
{
	int pidfd = syscall(SYS_pidfd_open, pid, 0);
	int dup_fd = pidfd < 0 ? -1 : syscall(SYS_pidfd_getfd, pidfd, fd, 0);

	memset(addr, 0, sizeof(*addr));
	memset(status, 0, sizeof(*status));
	if (dup_fd < 0 || gsock_self(dup_fd, addr) ||
	    gsock_get_status(dup_fd, status))
		status->state = ~0u;
	if (dup_fd >= 0)
		close(dup_fd);
	if (pidfd >= 0)
		close(pidfd);
}

static void add_socket(struct scan *scan, int pid, int fd)
{
	struct json_object *obj = json_object_new_object();
	struct sockaddr_group addr;
	struct group_status status;
	const char *state;
	char command[PROCESS_TEXT_MAX];

	process_text(pid, command);
	query_socket(pid, fd, &addr, &status);
	state = gsock_status_name(status.state);
	table_cell(scan->table, "%d", pid);
	table_cell(scan->table, "%s", command);
	table_cell(scan->table, "%s", *addr.sgr_name ? addr.sgr_name : "-");
	table_cell(scan->table, "%s", state);
	table_cell(scan->table, "%" PRIu32, status.queued);
	json_object_object_add(obj, "process", json_object_new_int(pid));
	json_object_object_add(obj, "command", json_object_new_string(command));
	json_object_object_add(obj, "descriptor", json_object_new_int(fd));
	json_object_object_add(obj, "group",
			       json_object_new_string(addr.sgr_name));
	json_object_object_add(obj, "state", json_object_new_string(state));
	json_object_object_add(obj, "queued",
			       json_object_new_int64(status.queued));
	json_object_array_add(scan->array, obj);
}

static void scan_process(struct scan *scan, int pid)
{
	struct dirent *entry;
	char path[32];
	DIR *dir;

	snprintf(path, sizeof(path), "/proc/%d/fd", pid);
	dir = opendir(path);
	if (!dir) {
		scan->hidden += errno == EACCES;
		return;
	}
	while ((entry = readdir(dir))) {
		int fd = atoi(entry->d_name);

		if (*entry->d_name != '.' && is_group_socket(pid, fd))
			add_socket(scan, pid, fd);
	}
	closedir(dir);
}

int socket_show(struct cmd *cmd)
{
	static const char *const headers[] = { "PROCESS", "COMMAND", "GROUP",
					       "STATE", "UNREAD" };
	struct scan scan = { .table = NULL };
	struct dirent *entry;
	int ret = args_count(cmd, 0, 0, "");
	size_t i;
	DIR *dir;

	if (ret)
		return ret;
	ret = gsock_family();
	dir = ret < 0 ? NULL : opendir("/proc");
	if (!dir)
		return errno_error(cmd, ret < 0 ? ret : -errno);
	scan.table = table_new(sizeof(headers) / sizeof(headers[0]));
	scan.array = json_object_new_array();
	for (i = 0; i < sizeof(headers) / sizeof(headers[0]); i++)
		table_cell(scan.table, "%s", headers[i]);
	while ((entry = readdir(dir)))
		if (atoi(entry->d_name) > 0)
			scan_process(&scan, atoi(entry->d_name));
	closedir(dir);
	if (scan.hidden)
		fprintf(stderr,
			"gsockctl: socket show: %d processes of other users "
			"were skipped; run as root to see all\n",
			scan.hidden);
	if (cmd->json) {
		json_show(scan.array);
		table_free(scan.table);
		return EXIT_OK;
	}
	if (json_object_array_length(scan.array))
		table_print(scan.table);
	else
		table_free(scan.table);
	json_object_put(scan.array);
	return EXIT_OK;
}
