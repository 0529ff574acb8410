// SPDX-License-Identifier: GPL-2.0
/* gsockctl monitor: print netlink notifications until SIGINT or SIGTERM. */
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "cmd/monitor.h"
#include "args.h"
#include "left.h"
#include "print.h"
#include "wait.h"
#include "cmd/group.h"
#include "cmd/node.h"
#include "cmd/peer.h"

/* Wake up this often to fetch the departures from private groups. */
#define FETCH_INTERVAL_MS 1000

static const char *now_text(bool json, char *buf)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return clock_text(now.tv_sec * 1000000000ULL + now.tv_nsec, json, buf);
}

/* ---- JSON ---- */

static struct json_object *event_json(const char *event)
{
	struct json_object *obj = json_object_new_object();
	char buf[CLOCK_TEXT_MAX];

	json_add_str(obj, "time", now_text(true, buf));
	json_add_str(obj, "event", event);
	return obj;
}

static void show_json(const struct gsock_rec *rec)
{
	struct json_object *obj;

	switch (gsock_rec_cmd(rec)) {
	case GSOCK_CMD_NODE_NTF:
		obj = event_json("node");
		json_object_object_add(obj, "node", node_json(rec));
		break;
	case GSOCK_CMD_PEER_NTF:
		obj = event_json("peer");
		json_object_object_add(obj, "peer", rec_json(rec, peer_fields));
		break;
	case GSOCK_CMD_GROUP_NTF:
		obj = event_json("group");
		json_object_object_add(obj, "group",
				       rec_json(rec, group_fields));
		break;
	case GSOCK_CMD_LEFT_GET:
	case GSOCK_CMD_LEFT_NTF:
		obj = event_json("left");
		json_object_object_add(obj, "left", left_json(rec));
		break;
	default:
		return;
	}
	json_line(obj);
}

/* ---- text ---- */

static void show_node(const struct gsock_rec *rec, bool details)
{
	const struct gsock_rec *entry = gsock_rec_nested(rec);
	char name[NODE_TEXT_MAX], reason[REASON_TEXT_MAX];

	printf("node %s: %s", node_rec_text(rec, name),
	       gsock_node_state_name(gsock_rec_num(rec, GSOCK_A_NODE_STATE)));
	if (*node_reason_text(rec, reason))
		printf(" (%s)", reason);
	if (details)
		printf(", epoch %" PRIu64,
		       gsock_rec_num(rec, GSOCK_A_NODE_EPOCH));

	printf(", quorum %s, nodes",
	       gsock_rec_num(rec, GSOCK_A_NODE_QUORATE) ? "yes" : "no");
	if (!entry)
		fputs(" none", stdout);
	for (; entry; entry = gsock_rec_next(entry))
		printf(" %s%s", node_rec_text(entry, name),
		       gsock_rec_next(entry) ? "," : "");
}

static void show_peer(const struct gsock_rec *rec)
{
	char buf[ADDR_TEXT_MAX], text[NODE_TEXT_MAX];

	printf("peer %s port %" PRIu64 ": %s, node %s", addr_text(rec, buf),
	       gsock_rec_num(rec, GSOCK_A_PEER_PORT),
	       gsock_rec_num(rec, GSOCK_A_PEER_UP) ? "up" : "down",
	       peer_node_text(rec, text));
}

static void show_group(const struct gsock_rec *rec)
{
	char view[VIEW_TEXT_MAX];

	printf("group %s: view %s, %" PRIu64 " members, %" PRIu64 " local",
	       gsock_rec_str(rec, GSOCK_A_GROUP_NAME),
	       group_view_text(rec, view),
	       gsock_rec_num(rec, GSOCK_A_GROUP_MEMBERS),
	       gsock_rec_num(rec, GSOCK_A_GROUP_LOCAL_SOCKETS));
}

static void show_text(const struct gsock_rec *rec, bool details)
{
	char buf[CLOCK_TEXT_MAX];

	printf("%s ", now_text(false, buf));
	switch (gsock_rec_cmd(rec)) {
	case GSOCK_CMD_NODE_NTF:
		show_node(rec, details);
		break;
	case GSOCK_CMD_PEER_NTF:
		show_peer(rec);
		break;
	case GSOCK_CMD_GROUP_NTF:
		show_group(rec);
		break;
	case GSOCK_CMD_LEFT_GET:
	case GSOCK_CMD_LEFT_NTF:
		left_print(rec);
		break;
	default:
		printf("notification %d", gsock_rec_cmd(rec));
		break;
	}
	putchar('\n');
}

/* ---- main loop ---- */

static void show_lost(bool json)
{
	char buf[CLOCK_TEXT_MAX];

	if (json)
		json_line(event_json("lost"));
	else
		printf("%s notifications were lost: receive buffer overrun\n",
		       now_text(false, buf));
}

static void show(const struct cmd *cmd, const struct gsock_rec *rec)
{
	if (cmd->json)
		show_json(rec);
	else
		show_text(rec, cmd->details);
}

/*
 * Add the departure @rec to the set @seen. Return true if it is to be printed: the set
 * @old exists, and lacked it. The sets are JSON objects, of which only the keys matter.
 */
static bool record_departure(struct json_object *old, struct json_object *seen,
			     const struct gsock_rec *rec)
{
	char key[GROUP_NAME_MAX + 96];
	bool known;

	snprintf(key, sizeof(key),
		 "%" PRIu64 ".%" PRIu64 " %" PRIu64 "/%" PRIu64 " %s",
		 gsock_rec_num(rec, GSOCK_A_MEMBER_EPOCH),
		 gsock_rec_num(rec, GSOCK_A_MEMBER_SEQ),
		 gsock_rec_num(rec, GSOCK_A_MEMBER_NODE),
		 gsock_rec_num(rec, GSOCK_A_MEMBER_PORT),
		 gsock_rec_str(rec, GSOCK_A_MEMBER_GROUP_NAME));

	known = !old || json_object_object_get_ex(old, key, NULL);
	json_object_object_add(seen, key, NULL);
	return !known;
}

/*
 * Only root gets the notifications of private groups. Fetch the
 * departures that the caller may see instead, and print those that @old lacks; none
 * if it is NULL. Return the set that replaces @old.
 */
static struct json_object *show_private(const struct cmd *cmd,
					struct gsock_ctx *ctx,
					struct json_object *old)
{
	struct json_object *seen = json_object_new_object();
	struct gsock_rec *list = NULL, *rec;

	if (gsock_left_list(ctx, &list) && old) {
		json_object_put(seen);
		return old;
	}

	for (rec = list; rec; rec = gsock_rec_next(rec))
		if (record_departure(old, seen, rec))
			show(cmd, rec);
	gsock_rec_free(list);
	json_object_put(old);
	return seen;
}

/* Print all pending notifications. Return 0 or -errno. */
static int show_all(struct gsock_mon *mon, const struct cmd *cmd,
		    struct json_object *seen)
{
	struct gsock_rec *rec;
	int ret;

	for (;;) {
		ret = gsock_mon_next(mon, &rec);
		if (ret == -EAGAIN)
			return 0;
		if (ret && ret != -ENOBUFS)
			return ret;

		/* show_private() may have printed a departure already. */
		if (ret == -ENOBUFS)
			show_lost(cmd->json);
		else if (gsock_rec_cmd(rec) != GSOCK_CMD_LEFT_NTF ||
			 record_departure(seen, seen, rec))
			show(cmd, rec);
		gsock_rec_free(rec);

		if (fflush(stdout))
			return -errno;
	}
}

static int watch(const struct cmd *cmd, struct gsock_ctx *ctx,
		 struct gsock_mon *mon, struct json_object **seen)
{
	enum { FD_MONITOR, FD_STOP, FD_N };
	struct pollfd fds[FD_N] = {
		[FD_MONITOR] = { .fd = gsock_mon_fd(mon), .events = POLLIN },
		[FD_STOP] = { .fd = stop_fd(), .events = POLLIN },
	};
	time_t fetched = time(NULL);
	int ret;

	if (fds[FD_STOP].fd < 0)
		return fds[FD_STOP].fd;

	while (!fds[FD_STOP].revents) {
		if (poll(fds, FD_N, FETCH_INTERVAL_MS) < 0 && errno != EINTR)
			return -errno;
		ret = show_all(mon, cmd, *seen);
		if (ret)
			return ret;

		/* Fetch at most once a second, however many notifications arrive. */
		if (fetched == time(NULL))
			continue;
		fetched = time(NULL);
		*seen = show_private(cmd, ctx, *seen);
		if (fflush(stdout))
			return -errno;
	}
	return 0;
}

/* No notification tells of a quorum that was lost before the monitor began. */
static void warn_without_quorum(struct gsock_ctx *ctx)
{
	struct gsock_rec *node;

	if (gsock_node_get(ctx, &node))
		return;
	if (!gsock_rec_num(node, GSOCK_A_NODE_QUORATE))
		warnx("this node has no quorum; see gsockctl status");
	gsock_rec_free(node);
}

int monitor_run(struct cmd *cmd)
{
	struct json_object *seen;
	struct gsock_ctx *ctx;
	struct gsock_mon *mon;
	int ret = open_ctx(cmd, &ctx);

	if (ret)
		return ret;

	seen = show_private(cmd, ctx, NULL);
	ret = gsock_mon_new(&mon);
	if (!ret) {
		warn_without_quorum(ctx);
		ret = watch(cmd, ctx, mon, &seen);
		gsock_mon_free(mon);
	}

	json_object_put(seen);
	gsock_ctx_free(ctx);
	return ret ? errno_error(cmd, ret) : EXIT_OK;
}
