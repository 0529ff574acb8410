// SPDX-License-Identifier: GPL-2.0
/*
 * A member that logs everything it receives, so that logs can be compared:
 *
 *	member -g GROUP -l LOG [OPTION...]
 *
 *	-l LOG		one line per view, message and state change. No line is
 *			specific to this member, so the logs of a group's members
 *			are byte for byte identical.
 *	-t TIMELINE	human-readable log, with CLOCK_MONOTONIC timestamps
 *	-n NAME		the member's name in TIMELINE and in error messages
 *	-f FILE		send the lines of FILE, as fast as flow control allows
 *	-z SIZES	send generated messages of these sizes, e.g. "0 1 65536"
 *	-r TIMES	send the list SIZES this many times
 *	-o ORDER	order level of the messages (default: total)
 *	-b BEGIN	do not send until the file BEGIN exists
 *	-e TEXT		exit on receiving the message TEXT
 *	-m MARK		send TEXT last, once the file MARK exists
 *	-s		log a checksum of each message instead of its contents
 *	-w		use blocking sends; nothing is read while a send blocks
 *	-p		retry calls that fail for lack of memory
 *
 * On SIGTERM the member leaves the group, and then exits.
 */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <gsock.h>
#include "view_tracker.h"

static struct {
	const char *group;
	const char *name;
	const char *end;
	const char *mark;
	const char *begin;	/* NULL once sending may begin */
	int order;
	int fd;
	FILE *log;
	FILE *timeline;
	FILE *file;
	const char *sizes;	/* rest of the size list, or NULL */
	const char *all_sizes;
	int times;
	bool log_checksums;
	int flags;
	unsigned int n_generated;
	char *line;		/* next message to send */
	size_t size;
	ssize_t len;		/* length of @line, or -1 if there is none */
	bool marked;
	bool ended;
	bool joined;
	bool blocked;		/* the last send failed and will be retried */
	bool suspended;
	bool block_logged;		/* EAGAIN during this suspension was logged */
	bool retry_enomem;		/* -p */
	struct view_tracker list;
} me = {
	.name = "member",
	.order = GROUP_ORDER_TOTAL,
	.times = 1,
	.flags = MSG_DONTWAIT | MSG_NOSIGNAL,
	.len = -1,
};

static volatile sig_atomic_t leave_requested;

static void on_term(int sig)
{
	(void)sig;
	leave_requested = 1;
}

static void die(const char *what, int err)
{
	fprintf(stderr, "member %s: %s: %s\n", me.name, what, strerror(-err));
	exit(1);
}

/* Return true if a call that failed with @err is to be retried (-p). */
static bool should_retry(int err)
{
	return me.retry_enomem && (err == -ENOMEM || err == -ENOBUFS);
}

static void log_timeline(const char *fmt, ...)
{
	struct timespec now;
	va_list ap;

	if (!me.timeline)
		return;
	clock_gettime(CLOCK_MONOTONIC, &now);
	fprintf(me.timeline, "%ld.%06ld %s ", (long)now.tv_sec,
		now.tv_nsec / 1000, me.name);
	va_start(ap, fmt);
	vfprintf(me.timeline, fmt, ap);
	va_end(ap);
	fputc('\n', me.timeline);
}

/* ---- receiving ---- */

/* Format why @m left. The result is valid until the next call. */
static const char *reason_text(const struct group_member *m)
{
	static char text[64];

	snprintf(text, sizeof(text), m->signal ? "%s by signal %u" : "%s",
		 gsock_reason_name(m->reason), m->signal);
	return text;
}

static void log_members(const char *what, const struct group_member *m,
			unsigned int n, bool joined)
{
	unsigned int i;
	bool any = false;

	for (i = 0; i < n; i++) {
		if (joined && m[i].change != GROUP_JOINED)
			continue;
		fprintf(me.log, "%s %u/%u", any ? "" : what, m[i].node,
			m[i].port);
		if (m[i].change == GROUP_LEFT)
			fprintf(me.log, " (%s)", reason_text(&m[i]));
		any = true;
	}
}

static void timeline_view(const struct group_event *ev,
			  const struct gsock_rx *rx)
{
	const struct group_member *m, *left;
	unsigned int i, n, n_left;
	char text[2048] = "";
	size_t at = 0;

	m = gsock_rx_members(rx, &n);
	left = gsock_rx_left(rx, &n_left);
	for (i = 0; i < n && at < sizeof(text) - 100; i++)
		if (m[i].change == GROUP_JOINED)
			at += snprintf(text + at, sizeof(text) - at,
				       ", node %u port %u joined", m[i].node,
				       m[i].port);
	for (i = 0; i < n_left && at < sizeof(text) - 100; i++)
		at += snprintf(text + at, sizeof(text) - at,
			       ", node %u port %u left (%s)", left[i].node,
			       left[i].port, reason_text(&left[i]));
	log_timeline("view of %u members%s", ev->members, text);
}

static void log_view(const struct group_event *ev, const struct gsock_rx *rx)
{
	const struct group_member *m, *left;
	unsigned int n, n_left;
	const char *error;

	m = gsock_rx_members(rx, &n);
	left = gsock_rx_left(rx, &n_left);
	error = view_tracker_apply(&me.list, m, n, left, n_left);
	fprintf(me.log, "view %llu.%llu", ev->view.epoch, ev->view.seq);
	log_members(" members", m, n, false);
	log_members(" joined", m, n, true);
	log_members(" left", left, n_left, false);
	fputc('\n', me.log);
	if (error)
		die(error, -EPROTO);
	timeline_view(ev, rx);
	me.joined = true;
}

static void handle_event(const struct gsock_rx *rx)
{
	const struct group_event *ev = gsock_rx_event(rx);

	switch (ev->type) {
	case GROUP_EV_VIEW:
		log_view(ev, rx);
		break;
	case GROUP_EV_SUSPENDED:
		fprintf(me.log, "suspended\n");
		log_timeline("suspended: no quorum here");
		me.suspended = true;
		break;
	case GROUP_EV_RESUMED:
		fprintf(me.log, "resumed (%s)\n",
			gsock_resumed_name(ev->resumed));
		log_timeline("resumed (%s)", gsock_resumed_name(ev->resumed));
		me.suspended = false;
		break;
	case GROUP_EV_EVICTED:
		fprintf(me.log, "evicted (%s)\n",
			gsock_reason_name(ev->reason));
		log_timeline("evicted (%s)", gsock_reason_name(ev->reason));
		break;
	}
}

/* FNV-1a (Fowler, Noll, Vo). */
static unsigned int checksum(const char *data, size_t len)
{
	unsigned int sum = 2166136261U;

	while (len--)
		sum = (sum ^ (unsigned char)*data++) * 16777619U;
	return sum;
}

static void handle_message(const struct gsock_rx *rx)
{
	const struct sockaddr_group *from = gsock_rx_sender(rx);
	const struct group_msg_info *info = gsock_rx_info(rx);
	const char *data;
	size_t len;

	data = gsock_rx_data(rx, &len);
	fprintf(me.log, "message %llu.%llu %llu %s %u/%u ", info->view.epoch,
		info->view.seq, info->position, gsock_order_name(info->order),
		from->sgr_node, from->sgr_port);
	if (me.log_checksums)
		fprintf(me.log, "%zu bytes %08x\n", len, checksum(data, len));
	else
		fprintf(me.log, "%.*s\n", (int)len, data);
	if (me.end && len == strlen(me.end) && !memcmp(data, me.end, len))
		me.ended = true;
}

static void receive(struct gsock_rx *rx)
{
	int kind;

	while (!me.ended) {
		kind = gsock_recv(me.fd, rx, MSG_DONTWAIT);
		if (kind == -EAGAIN || kind == -EINTR || should_retry(kind))
			return;
		if (kind < 0)
			die("receive", kind);
		if (kind == GSOCK_MESSAGE)
			handle_message(rx);
		else if (kind == GSOCK_EVENT)
			handle_event(rx);
		else
			me.ended = true;
	}
}

/* ---- sending ---- */

/* Generate a message of the next size, with contents that differ between messages. */
static bool next_size(void)
{
	char *end;
	ssize_t i;

	if (!*me.sizes) {
		me.sizes = --me.times > 0 ? me.all_sizes : NULL;
		if (!me.sizes) {
			log_timeline("has sent all of its messages");
			return false;
		}
	}
	me.len = strtol(me.sizes, &end, 10);
	me.sizes = end + strspn(end, " ");
	if (me.size < (size_t)me.len + 1) {
		me.size = me.len + 1;
		me.line = realloc(me.line, me.size);
	}
	me.n_generated++;
	for (i = 0; i < me.len; i++)
		me.line[i] = me.n_generated * 31 + i * 7 + (i >> 8);
	return true;
}

/* Load the next message into me.line. Return false if none is available yet. */
static bool next_line(void)
{
	if (me.len >= 0)
		return true;
	if (me.sizes && next_size())
		return true;
	if (me.file) {
		me.len = getline(&me.line, &me.size, me.file);
		if (me.len > 0 && me.line[me.len - 1] == '\n')
			me.len--;
		if (me.len >= 0)
			return true;
		fclose(me.file);
		me.file = NULL;
		log_timeline("has sent all of its file");
	}
	if (!me.mark || me.marked || access(me.mark, F_OK))
		return false;
	me.marked = true;
	me.len = strlen(me.end);
	me.line = realloc(me.line, me.len + 1);
	me.size = me.len + 1;
	strcpy(me.line, me.end);
	return true;
}

static bool may_begin(void)
{
	if (me.begin && !access(me.begin, F_OK))
		me.begin = NULL;
	return !me.begin;
}

/* Send a limited batch, so that receiving is not starved. */
static void send_some(void)
{
	int i, err;

	me.blocked = false;
	for (i = 0; i < 32 && next_line(); i++) {
		err = gsock_send(me.fd, me.line, me.len, me.order, me.flags);
		if (err == -EAGAIN || should_retry(err)) {
			me.blocked = true;
			if (me.suspended && !me.block_logged)
				log_timeline("cannot send (EAGAIN)");
			me.block_logged = me.suspended;
			return;
		}
		if (err < 0)
			die("send", err);
		me.len = -1;
	}
}

/* ---- setup and main loop ---- */

static FILE *open_out(const char *path)
{
	FILE *f = fopen(path, "w");

	if (!f) {
		perror(path);
		exit(1);
	}
	/* Use line buffering, so that the log of a killed member is comparable. */
	setvbuf(f, NULL, _IOLBF, 0);
	return f;
}

static void parse_options(int argc, char **argv)
{
	int c;

	while ((c = getopt(argc, argv, "g:l:t:n:f:o:e:m:z:r:b:swp")) != -1) {
		switch (c) {
		case 'g':
			me.group = optarg;
			break;
		case 'l':
			me.log = open_out(optarg);
			break;
		case 't':
			me.timeline = open_out(optarg);
			break;
		case 'n':
			me.name = optarg;
			break;
		case 'f':
			me.file = fopen(optarg, "r");
			if (!me.file) {
				perror(optarg);
				exit(1);
			}
			break;
		case 'o':
			me.order = gsock_order_from_name(optarg);
			if (me.order < 0)
				die(optarg, me.order);
			break;
		case 'e':
			me.end = optarg;
			break;
		case 'm':
			me.mark = optarg;
			break;
		case 'z':
			me.sizes = optarg;
			me.all_sizes = optarg;
			break;
		case 'r':
			me.times = atoi(optarg);
			break;
		case 'b':
			me.begin = optarg;
			break;
		case 's':
			me.log_checksums = true;
			break;
		case 'p':
			me.retry_enomem = true;
			break;
		case 'w':
			me.flags = MSG_NOSIGNAL;
			break;
		default:
			exit(2);
		}
	}
	if (!me.group || !me.log) {
		fprintf(stderr, "member: -g GROUP and -l LOG are needed\n");
		exit(2);
	}
}

static void join(void)
{
	unsigned int all = GROUP_EV_VIEW | GROUP_EV_SUSPENDED |
			   GROUP_EV_RESUMED | GROUP_EV_EVICTED;
	int err;

	do {
		me.fd = gsock_open(SOCK_CLOEXEC);
	} while (should_retry(me.fd));
	if (me.fd < 0)
		die("socket", me.fd);
	err = gsock_set_events(me.fd, all);
	if (!err)
		err = gsock_set_info(me.fd, 1);
	if (!err) {
		do {
			err = gsock_join(me.fd, me.group);
		} while (should_retry(err));
	}
	if (err)
		die(me.group, err);
}

int main(int argc, char **argv)
{
	struct sigaction term = { .sa_handler = on_term };
	bool leaving = false;
	struct gsock_rx *rx;
	struct pollfd p;
	int err;

	parse_options(argc, argv);
	sigaction(SIGTERM, &term, NULL);
	err = gsock_rx_new(&rx, GROUP_MSG_MAX);
	if (err)
		die("memory", err);
	join();
	p.fd = me.fd;
	while (!me.ended) {
		p.events = POLLIN;
		if (!me.begin &&
		    (me.blocked || me.file || me.sizes || me.len >= 0))
			p.events |= POLLOUT;
		/* The timeout is for polling the files MARK and BEGIN. */
		if (poll(&p, 1, 50) < 0 && errno != EINTR)
			die("poll", -errno);
		if (p.revents & (POLLIN | POLLHUP | POLLERR))
			receive(rx);
		if (leave_requested && !leaving) {
			leaving = true;
			gsock_leave(me.fd);
		}
		if (me.joined && !leaving && !me.ended && may_begin())
			send_some();
	}
	gsock_rx_free(rx);
	close(me.fd);
	return 0;
}
