// SPDX-License-Identifier: GPL-2.0
/* gsockctl tap: print what is delivered to a group on this node, without joining it. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <linux/sock_diag.h>
#include "cmd/tap.h"
#include "args.h"
#include "lookup.h"
#include "print.h"
#include "wait.h"

/* The kernel limits this to net.core.rmem_max. */
#define TAP_RCVBUF (2 << 20)
/* Records to print before looking for a signal. */
#define TAP_BATCH 256

/**
 * struct tap - state of gsockctl tap
 * @cmd: the command line
 * @ctx: the netlink connection
 * @k: for the host names of nodes
 * @fd: the raw socket
 * @shown: records printed
 * @limit: records after which to stop, or 0
 * @dropped: records that were reported as dropped
 * @rec: the last record
 * @len: bytes of its data that were captured
 */
struct tap {
	const struct cmd *cmd;
	struct gsock_ctx *ctx;
	struct known k;
	int fd;
	uint64_t shown;
	uint32_t limit;
	uint32_t dropped;
	size_t len;
	union {
		struct group_tap hdr;
		/* The header of a later kernel may have any length. */
		char bytes[UINT16_MAX + GROUP_TAP_SNAPLEN];
	} rec;
};

static const char *type_name(uint32_t type)
{
	static const char *const names[] = {
		[GROUP_TAP_VIEW] = "view",
		[GROUP_TAP_SUSPENDED] = "suspended",
		[GROUP_TAP_RESUMED] = "resumed",
		[GROUP_TAP_MESSAGE] = "message",
		[GROUP_TAP_QUERY] = "query",
		[GROUP_TAP_REPLY] = "reply",
		[GROUP_TAP_DECLINE] = "decline",
	};

	return type <= GROUP_TAP_DECLINE ? names[type] : "unknown";
}

/* Return the host name of @node, or "". Ask the kernel again if the node is unknown. */
static const char *host_of(struct tap *tap, uint32_t node)
{
	const char *host = NULL;

	if (!tap->k.node || !known_host(&tap->k, node))
		known_read(&tap->k, tap->ctx);
	if (tap->k.node)
		host = known_host(&tap->k, node);
	return host ? host : "";
}

static const char *data_of(const struct tap *tap)
{
	return tap->rec.bytes + tap->rec.hdr.header_len;
}

/* Return entry @i of a view, or NULL if it was not captured. */
static const struct group_member *entry_of(const struct tap *tap, size_t i)
{
	const struct group_tap *hdr = &tap->rec.hdr;

	if (!GROUP_ENTRY_OK(hdr, i, hdr->header_len + tap->len))
		return NULL;
	return GROUP_ENTRY(hdr, i);
}

/* ---- text ---- */

static void text_member(struct tap *tap, const struct group_member *m)
{
	const char *host = host_of(tap, m->node);

	if (*host)
		printf(" %s/%u", host, m->port);
	else
		printf(" %u/%u", m->node, m->port);
}

/* Print @word and the members whose change is @change, if there are any. */
static void text_changes(struct tap *tap, const char *word, int change)
{
	const struct group_member *m;
	bool first = true;

	for (size_t i = 0; entry_of(tap, i); i++) {
		m = entry_of(tap, i);
		if (m->change != change)
			continue;
		if (first)
			fputs(word, stdout);
		first = false;

		text_member(tap, m);
		if (m->signal)
			printf(" (%s by signal %u)",
			       gsock_reason_name(m->reason), m->signal);
		else if (m->reason)
			printf(" (%s)", gsock_reason_name(m->reason));
	}
}

static void text_view(struct tap *tap, const struct group_tap *hdr)
{
	const struct group_member *m;
	char view[VIEW_TEXT_MAX];

	printf(" view %s: %u member%s:",
	       view_text(hdr->view.epoch, hdr->view.seq, view), hdr->members,
	       hdr->members == 1 ? "" : "s");

	for (size_t i = 0; entry_of(tap, i); i++) {
		m = entry_of(tap, i);
		if (m->change != GROUP_LEFT)
			text_member(tap, m);
	}
	if (tap->len < hdr->len)
		fputs(" ...", stdout);

	text_changes(tap, " joined", GROUP_JOINED);
	text_changes(tap, " left", GROUP_LEFT);
}

static void text_message(struct tap *tap, const struct group_tap *hdr)
{
	text_member(tap, &hdr->from);
	if (hdr->to_port)
		printf(" to port %u", hdr->to_port);
	if (hdr->type != GROUP_TAP_MESSAGE)
		printf(" %s %u", type_name(hdr->type), hdr->query_id);

	fputs(": ", stdout);
	print_safe(data_of(tap), tap->len);
	if (tap->len < hdr->len)
		printf(" ... (%u bytes)", hdr->len);
}

static void show_text(struct tap *tap, const struct group_tap *hdr)
{
	char clock[CLOCK_TEXT_MAX];

	fputs(clock_text(hdr->time_ns, false, clock), stdout);
	if (hdr->type >= GROUP_TAP_MESSAGE)
		text_message(tap, hdr);
	else if (hdr->type == GROUP_TAP_VIEW)
		text_view(tap, hdr);
	else
		printf(" %s", type_name(hdr->type));
	putchar('\n');
}

/* ---- JSON ---- */

static void add_member(struct tap *tap, struct json_object *obj,
		       const struct group_member *m)
{
	json_add_num(obj, "node", m->node);
	json_add_str(obj, "host", host_of(tap, m->node));
	json_add_num(obj, "port", m->port);
	json_add_id(obj, "incarnation", m->inc);
	if (m->reason)
		json_add_str(obj, "reason", gsock_reason_name(m->reason));
	if (m->signal)
		json_add_num(obj, "signal", m->signal);
}

static void add_view(struct tap *tap, struct json_object *obj)
{
	struct json_object *members = json_object_new_array();
	struct json_object *left = json_object_new_array();

	for (size_t i = 0; entry_of(tap, i); i++) {
		const struct group_member *m = entry_of(tap, i);
		struct json_object *entry = json_object_new_object();

		add_member(tap, entry, m);
		if (m->change == GROUP_LEFT) {
			json_object_array_add(left, entry);
		} else {
			json_add_bool(entry, "joined", m->change);
			json_object_array_add(members, entry);
		}
	}

	json_object_object_add(obj, "members", members);
	json_object_object_add(obj, "left", left);
}

static void show_json(struct tap *tap, const struct group_tap *hdr)
{
	struct json_object *obj = json_object_new_object();
	char clock[CLOCK_TEXT_MAX];

	json_add_str(obj, "time", clock_text(hdr->time_ns, true, clock));
	json_add_str(obj, "event", type_name(hdr->type));
	json_add_id(obj, "epoch", hdr->view.epoch);
	json_add_num(obj, "seq", hdr->view.seq);
	json_add_bool(obj, "truncated", tap->len < hdr->len);

	if (hdr->type == GROUP_TAP_VIEW)
		add_view(tap, obj);
	if (hdr->type >= GROUP_TAP_MESSAGE) {
		add_member(tap, obj, &hdr->from);
		json_add_num(obj, "to_port", hdr->to_port);
		json_add_num(obj, "query", hdr->query_id);
		json_add_str(obj, "order", gsock_order_name(hdr->order));
		json_add_num(obj, "length", hdr->len);
		json_bytes(obj, data_of(tap), tap->len);
	}
	json_line(obj);
}

/* ---- main loop ---- */

/* Report the drops up to the kernel's count @total. */
static void show_drops(struct tap *tap, uint32_t total)
{
	int32_t n = total - tap->dropped;
	struct json_object *obj;

	if (n <= 0)
		return;
	tap->dropped = total;

	if (!tap->cmd->json) {
		printf("%d record%s dropped\n", n, n == 1 ? "" : "s");
		return;
	}

	obj = json_object_new_object();
	json_add_str(obj, "event", "dropped");
	json_add_num(obj, "records", n);
	json_line(obj);
}

static uint32_t count_drops(const struct tap *tap)
{
	uint32_t info[SK_MEMINFO_VARS] = {};
	socklen_t len = sizeof(info);

	getsockopt(tap->fd, SOL_SOCKET, SO_MEMINFO, info, &len);
	return info[SK_MEMINFO_DROPS];
}

static bool is_done(const struct tap *tap)
{
	return tap->limit && tap->shown >= tap->limit;
}

/* Print the record of @len bytes in @tap->rec. */
static void show_record(struct tap *tap, size_t len)
{
	const struct group_tap *hdr = &tap->rec.hdr;

	/* Skip the types that a later kernel has added. */
	if (hdr->type > GROUP_TAP_DECLINE)
		return;

	tap->len = len - hdr->header_len;
	tap->shown++;
	if (tap->cmd->json)
		show_json(tap, hdr);
	else
		show_text(tap, hdr);
}

/* Print a batch of records. Return 0 or -errno. */
static int receive(struct tap *tap)
{
	/* If the queue empties, no later record will report these drops in time. */
	uint32_t drops = count_drops(tap);

	for (int i = 0; !is_done(tap); i++) {
		/* After a full batch, peek at the next record for the drops before it. */
		bool peek = i == TAP_BATCH;
		int flags = peek ? MSG_DONTWAIT | MSG_PEEK : MSG_DONTWAIT;
		ssize_t n = recv(tap->fd, &tap->rec, sizeof(tap->rec), flags);

		if (n < 0 && errno != EAGAIN)
			return -errno;
		if (n < 0) {
			show_drops(tap, drops);
			break;
		}

		show_drops(tap, tap->rec.hdr.dropped);
		if (peek)
			break;
		show_record(tap, n);
	}
	return fflush(stdout) ? -errno : 0;
}

/* Say what there is to see, since a tap on the wrong node looks like an idle group. */
static void announce(const struct tap *tap, const char *name)
{
	struct gsock_rec *group = NULL;
	int err = gsock_group_get(tap->ctx, name, &group);
	char view[VIEW_TEXT_MAX];

	if (err && err != -ENOENT)
		fprintf(stderr, "gsockctl: tap: %s; waiting\n",
			gsock_error_text(tap->ctx));
	else if (err)
		fprintf(stderr,
			"gsockctl: tap: there is no group %s; waiting for a "
			"member on this node\n",
			name);
	else if (!gsock_rec_num(group, GSOCK_A_GROUP_LOCAL_SOCKETS))
		fprintf(stderr,
			"gsockctl: tap: this node has no member of %s, and so "
			"receives none of its multicasts: see gsockctl member "
			"show %s\n",
			name, name);
	else
		fprintf(stderr, "gsockctl: tap: listening to %s in view %s\n",
			name, group_view_text(group, view));
	gsock_rec_free(group);
}

/* Print records until the limit, or until @stop reports a signal. Return 0 or -errno. */
static int tap_loop(struct tap *tap, int stop)
{
	enum { FD_STOP, FD_TAP, FD_N };
	struct pollfd fds[FD_N] = {
		[FD_STOP] = { .fd = stop, .events = POLLIN },
		[FD_TAP] = { .fd = tap->fd, .events = POLLIN },
	};
	int ret;

	while (!fds[FD_STOP].revents && !is_done(tap)) {
		ret = wait_any(fds, FD_N);
		if (ret < 0)
			return ret;
		ret = receive(tap);
		if (ret)
			return ret;
	}
	return 0;
}

static int run(struct tap *tap, const char *name)
{
	int size = TAP_RCVBUF, stop, ret;

	stop = stop_fd();
	if (stop < 0)
		return stop;

	tap->fd = gsock_open(SOCK_RAW | SOCK_CLOEXEC);
	if (tap->fd < 0)
		return tap->fd;
	setsockopt(tap->fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof(size));
	ret = gsock_join(tap->fd, name);
	if (ret)
		return ret;
	ret = known_read(&tap->k, tap->ctx);
	if (ret)
		return ret;

	announce(tap, name);
	ret = tap_loop(tap, stop);
	fprintf(stderr,
		"gsockctl: tap: %" PRIu64 " records shown, %u dropped\n",
		tap->shown, count_drops(tap));
	return ret;
}

int tap_run(struct cmd *cmd)
{
	const char *bad = parse_group(cmd->argv[0]);
	const char *count = cmd_opt(cmd, "count");
	struct tap tap = { .cmd = cmd, .fd = -1 };
	int ret;

	if (bad)
		return usage_error(cmd, "'%s' %s", cmd->argv[0], bad);
	if (count) {
		ret = args_num(cmd, "--count", count, 1, INT32_MAX, &tap.limit);
		if (ret)
			return ret;
	}
	ret = open_ctx(cmd, &tap.ctx);
	if (ret)
		return ret;

	ret = run(&tap, cmd->argv[0]);
	if (tap.fd >= 0)
		close(tap.fd);
	known_free(&tap.k);
	gsock_ctx_free(tap.ctx);

	if (ret == -EACCES)
		return access_error(cmd, cmd->argv[0]);
	if (ret == -ENOSPC)
		return refusal(
			cmd,
			"too many taps on this node, or of this user: end one");
	return ret ? errno_error(cmd, ret) : EXIT_OK;
}
