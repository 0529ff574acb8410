// SPDX-License-Identifier: GPL-2.0
/*
 * gsockctl socket: list the open group sockets. sock_diag describes them, and /proc
 * tells which processes have them. Every socket pins the module, so the list also
 * covers the network namespaces of these processes.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "cmd/socket.h"
#include "args.h"
#include "print.h"

/**
 * struct holder - a descriptor of a group socket
 * @ino: the socket's inode
 * @net: inode of the process's network namespace; 0 once that has been dumped
 * @pid: the process
 * @fd: the number of the descriptor there
 * @transfer: it belongs to a state transfer, which sock_diag does not list
 * @listed: it has its row
 */
struct holder {
	unsigned long long ino;
	ino_t net;
	int pid;
	int fd;
	bool transfer;
	bool listed;
};

/**
 * struct scan - the list that is being made
 * @table: one row per descriptor, or per socket if no descriptor is visible
 * @array: the same as JSON
 * @holders: the descriptors in /proc, sorted by inode
 * @n: their number
 * @hidden: number of processes that this user may not inspect
 */
struct scan {
	struct table *table;
	struct json_object *array;
	struct holder *holders;
	size_t n;
	int hidden;
};

/* ---- descriptors ---- */

static ino_t net_of(int pid)
{
	struct stat st;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/ns/net", pid);
	return stat(path, &st) ? 0 : st.st_ino;
}

static void scan_descriptor(struct scan *scan, int pid, int fd)
{
	struct holder h = { .pid = pid, .fd = fd };
	char path[64], link[40] = "", proto[32] = "";

	snprintf(path, sizeof(path), "/proc/%d/fd/%d", pid, fd);
	/* Call getxattr() only on sockets: a file may be on a hung file system. */
	if (readlink(path, link, sizeof(link) - 1) < 0 ||
	    sscanf(link, "socket:[%llu]", &h.ino) != 1)
		return;
	if (getxattr(path, "system.sockprotoname", proto, sizeof(proto) - 1) <
	    0)
		return;
	h.transfer = !strcmp(proto, "GROUP_XFER");
	if (!h.transfer && strcmp(proto, "GROUP"))
		return;

	h.net = net_of(pid);
	scan->holders = reallocarray(scan->holders, scan->n + 1, sizeof(h));
	if (!scan->holders)
		err(EXIT_REFUSED, "socket show");
	scan->holders[scan->n++] = h;
}

static void scan_process(struct scan *scan, int pid)
{
	struct dirent *entry;
	char path[32];
	DIR *dir;

	snprintf(path, sizeof(path), "/proc/%d/fd", pid);
	dir = opendir(path);
	if (!dir) {
		if (errno == EACCES)
			scan->hidden++;
		return;
	}

	while ((entry = readdir(dir)))
		if (*entry->d_name != '.')
			scan_descriptor(scan, pid, atoi(entry->d_name));
	closedir(dir);
}

static int by_inode(const void *a, const void *b)
{
	const struct holder *x = a, *y = b;

	if (x->ino == y->ino)
		return 0;
	return x->ino < y->ino ? -1 : 1;
}

static int scan_processes(struct scan *scan)
{
	DIR *dir = opendir("/proc");
	struct dirent *entry;

	if (!dir)
		return -errno;

	while ((entry = readdir(dir)))
		if (atoi(entry->d_name) > 0)
			scan_process(scan, atoi(entry->d_name));
	closedir(dir);

	if (scan->n)
		qsort(scan->holders, scan->n, sizeof(*scan->holders), by_inode);
	return 0;
}

/* ---- rows ---- */

/* Add a cell whose value is unknown. JSON has no key for it. */
static void add_unknown(struct scan *scan)
{
	table_cell(scan->table, "-");
}

/* Add a cell to the table, and a key to @obj. */
static void add_number(struct scan *scan, struct json_object *obj,
		       const char *key, unsigned int value)
{
	table_cell(scan->table, "%u", value);
	json_object_object_add(obj, key, json_object_new_int64(value));
}

static void add_text(struct scan *scan, struct json_object *obj,
		     const char *key, const char *text)
{
	if (!text) {
		add_unknown(scan);
		return;
	}
	table_cell(scan->table, "%s", text);
	json_add_str(obj, key, text);
}

/* Add a row. Any pointer but @scan may be NULL, though not both @h and @msg. */
static void add_row(struct scan *scan, struct holder *h,
		    const struct group_diag_msg *msg,
		    const struct sockaddr_group *addr,
		    const struct group_status *status)
{
	struct json_object *obj = json_object_new_object();
	char command[PROCESS_TEXT_MAX];
	const char *state;

	if (h) {
		add_number(scan, obj, "process", h->pid);
		add_text(scan, obj, "command", process_text(h->pid, command));
	} else {
		add_unknown(scan);
		add_unknown(scan);
	}

	if (msg)
		state = gsock_status_name(msg->gdiag_state);
	else
		state = h->transfer ? "transfer" : "unknown";
	add_text(scan, obj, "group", addr ? addr->sgr_name : NULL);
	add_text(scan, obj, "state", state);

	if (status)
		add_number(scan, obj, "queued", status->queued);
	else
		add_unknown(scan);
	if (msg) {
		add_number(scan, obj, "recv_q", msg->gdiag_rqueue);
		add_number(scan, obj, "send_q", msg->gdiag_wqueue);
	} else {
		add_unknown(scan);
		add_unknown(scan);
	}

	if (h) {
		json_add_num(obj, "descriptor", h->fd);
		h->listed = true;
	}
	json_object_array_add(scan->array, obj);
}

static void add_socket(const struct group_diag_msg *msg,
		       const struct sockaddr_group *addr,
		       const struct group_status *status, void *arg)
{
	struct holder key = { .ino = msg->gdiag_ino }, *h = NULL;
	struct scan *scan = arg;

	if (scan->n)
		h = bsearch(&key, scan->holders, scan->n, sizeof(key),
			    by_inode);
	if (!h) {
		add_row(scan, NULL, msg, addr, status);
		return;
	}

	/* Several descriptors may share the socket, and bsearch() finds any of them. */
	while (h > scan->holders && h[-1].ino == key.ino)
		h--;
	for (; h < scan->holders + scan->n && h->ino == key.ino; h++)
		add_row(scan, h, msg, addr, status);
}

/* ---- namespaces ---- */

static void net_done(struct scan *scan, ino_t net)
{
	size_t i;

	for (i = 0; i < scan->n; i++)
		if (scan->holders[i].net == net)
			scan->holders[i].net = 0;
}

/* Dump the namespace of @h's process, if this user may enter it and come back. */
static int dump_other(struct scan *scan, const struct holder *h, int home)
{
	char path[32];
	int fd, ret = 0;

	snprintf(path, sizeof(path), "/proc/%d/ns/net", h->pid);
	net_done(scan, h->net);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return 0;

	/* The first call changes nothing, but proves that the way back is open. */
	if (!setns(home, CLONE_NEWNET) && !setns(fd, CLONE_NEWNET)) {
		ret = gsock_socket_dump(add_socket, scan);
		if (setns(home, CLONE_NEWNET))
			err(EXIT_REFUSED, "socket show: setns");
	}
	close(fd);
	return ret;
}

static int dump_all(struct scan *scan)
{
	int home = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	int ret = gsock_socket_dump(add_socket, scan);
	size_t i;

	net_done(scan, net_of(getpid()));
	for (i = 0; i < scan->n && !ret; i++)
		if (scan->holders[i].net)
			ret = dump_other(scan, &scan->holders[i], home);

	/* What remains are transfers, and sockets in namespaces that are closed to us. */
	for (i = 0; i < scan->n; i++)
		if (!scan->holders[i].listed)
			add_row(scan, &scan->holders[i], NULL, NULL, NULL);

	if (home >= 0)
		close(home);
	return ret;
}

/* Print the list, and free both of its forms. */
static void print_scan(const struct cmd *cmd, struct scan *scan)
{
	if (scan->hidden)
		fprintf(stderr,
			"gsockctl: socket show: %d processes of other users "
			"were skipped; run as root to see all\n",
			scan->hidden);

	if (cmd->json) {
		json_show(scan->array);
		table_free(scan->table);
		return;
	}

	if (json_object_array_length(scan->array))
		table_print(scan->table);
	else
		table_free(scan->table);
	json_object_put(scan->array);
}

int socket_show(struct cmd *cmd)
{
	static const char *const headers[] = { "PROCESS", "COMMAND", "GROUP",
					       "STATE",	  "UNREAD",  "RECV-Q",
					       "SEND-Q" };
	struct scan scan = {
		.table = table_with_headers(headers, ARRAY_SIZE(headers)),
		.array = json_object_new_array(),
	};
	int ret;

	ret = scan_processes(&scan);
	if (!ret)
		ret = dump_all(&scan);
	free(scan.holders);
	if (ret) {
		table_free(scan.table);
		json_object_put(scan.array);
		return errno_error(cmd, ret);
	}

	print_scan(cmd, &scan);
	return EXIT_OK;
}
