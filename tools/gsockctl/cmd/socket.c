// SPDX-License-Identifier: GPL-2.0
/*
 * gsockctl socket: the group sockets that processes have open, in all network
 * namespaces, since each of them keeps the module loaded. /proc tells which
 * descriptors are group sockets. A copy of the descriptor tells the rest; when
 * the copy is closed the socket stays as it was.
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
#include "gsockctl.h"
#include "print.h"

/**
 * struct found - the search
 * @table: a row for each socket
 * @array: the same as JSON
 * @hidden: processes that this user may not look into
 */
struct found {
	struct table *table;
	struct json_object *array;
	int hidden;
};

/* Is this descriptor of a process a group socket? */
static bool is_group_socket(int pid, int fd)
{
	char path[64], text[32];
	ssize_t n;

	snprintf(path, sizeof(path), "/proc/%d/fd/%d", pid, fd);
	/* Other files are not asked: theirs may be a file system that hangs. */
	n = readlink(path, text, sizeof(text));
	if (n < 8 || memcmp(text, "socket:[", 8))
		return false;
	n = getxattr(path, "system.sockprotoname", text, sizeof(text));
	return n >= 5 && !strncmp(text, "GROUP", n);
}

/* Asks the socket. Without permission for a copy the state is "unknown". */
static void ask_socket(int pid, int fd, struct sockaddr_group *addr,
		       struct group_status *status)
{
	int of = syscall(SYS_pidfd_open, pid, 0);
	int copy = of < 0 ? -1 : syscall(SYS_pidfd_getfd, of, fd, 0);

	memset(addr, 0, sizeof(*addr));
	memset(status, 0, sizeof(*status));
	if (copy < 0 || gsock_self(copy, addr) ||
	    gsock_get_status(copy, status))
		status->state = ~0u;
	if (copy >= 0)
		close(copy);
	if (of >= 0)
		close(of);
}

static void add_socket(struct found *found, int pid, int fd)
{
	struct json_object *obj = json_object_new_object();
	struct sockaddr_group addr;
	struct group_status status;
	const char *state;
	char command[PROCESS_TEXT_MAX];

	process_text(pid, command);
	ask_socket(pid, fd, &addr, &status);
	state = gsock_state_name(status.state);
	table_cell(found->table, "%d", pid);
	table_cell(found->table, "%s", command);
	table_cell(found->table, "%s", *addr.sgr_name ? addr.sgr_name : "-");
	table_cell(found->table, "%s", state);
	table_cell(found->table, "%" PRIu32, status.queued);
	json_object_object_add(obj, "process", json_object_new_int(pid));
	json_object_object_add(obj, "command", json_object_new_string(command));
	json_object_object_add(obj, "descriptor", json_object_new_int(fd));
	json_object_object_add(obj, "group",
			       json_object_new_string(addr.sgr_name));
	json_object_object_add(obj, "state", json_object_new_string(state));
	json_object_object_add(obj, "queued",
			       json_object_new_int64(status.queued));
	json_object_array_add(found->array, obj);
}

static void search_process(struct found *found, int pid)
{
	struct dirent *entry;
	char path[32];
	DIR *dir;

	snprintf(path, sizeof(path), "/proc/%d/fd", pid);
	dir = opendir(path);
	if (!dir) {
		found->hidden += errno == EACCES;
		return;
	}
	while ((entry = readdir(dir))) {
		int fd = atoi(entry->d_name);

		if (*entry->d_name != '.' && is_group_socket(pid, fd))
			add_socket(found, pid, fd);
	}
	closedir(dir);
}

int socket_show(struct call *call)
{
	static const char *const heads[] = { "PROCESS", "COMMAND", "GROUP",
					     "STATE", "UNREAD" };
	struct found found = { .table = NULL };
	struct dirent *entry;
	int ret = take_words(call, 0, 0, "");
	size_t i;
	DIR *dir;

	if (ret)
		return ret;
	ret = gsock_family();
	dir = ret < 0 ? NULL : opendir("/proc");
	if (!dir)
		return failed(call, ret < 0 ? ret : -errno);
	found.table = table_new(sizeof(heads) / sizeof(heads[0]));
	found.array = json_object_new_array();
	for (i = 0; i < sizeof(heads) / sizeof(heads[0]); i++)
		table_cell(found.table, "%s", heads[i]);
	while ((entry = readdir(dir)))
		if (atoi(entry->d_name) > 0)
			search_process(&found, atoi(entry->d_name));
	closedir(dir);
	if (found.hidden)
		fprintf(stderr,
			"gsockctl: socket show: %d processes of other users "
			"are left out; root sees all\n",
			found.hidden);
	if (call->json) {
		json_show(found.array);
		table_free(found.table);
		return EXIT_OK;
	}
	if (json_object_array_length(found.array))
		table_print(found.table);
	else
		table_free(found.table);
	json_object_put(found.array);
	return EXIT_OK;
}
