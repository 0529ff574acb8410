// SPDX-License-Identifier: GPL-2.0
/*
 * gsockctl status: report the health of the node, with a remedy for each
 * problem.
 *
 * Many conditions are transient: a node that has just started is not yet known
 * to all others, and flow control blocks a sender now and then. A problem is
 * therefore reported only if a second snapshot confirms it.
 */
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "cmd/status.h"
#include "args.h"
#include "lookup.h"
#include "print.h"
#include "wait.h"
#include "diagnose/diagnose.h"

/* Maximum number of problems printed. The rest are only counted. */
#define PROBLEMS_MAX 12
#define WATCH_INTERVAL_MS 1000
#define CLEAR_SCREEN "\033[H\033[2J"

static int report_status(const struct report *r)
{
	if (!gsock_rec_num(r->now->node, GSOCK_A_NODE_QUORATE))
		return STATUS_DOWN;
	if (json_object_array_length(r->problems))
		return STATUS_DEGRADED;
	return STATUS_HEALTHY;
}

static const char *status_name(const struct report *r)
{
	static const char *const names[] = {
		[STATUS_HEALTHY] = "healthy",
		[STATUS_DEGRADED] = "degraded",
		[STATUS_DOWN] = "no quorum",
	};

	return r->joining ? "joining" : names[report_status(r)];
}

/* ---- output ---- */

/* Print one item. Wrap it on a terminal; for a pipe, keep it on one line. */
static void print_item(const char *before, const char *text)
{
	size_t capacity = COLUMNS - printf("  %s", before);
	const char *end;

	while (strlen(text) > capacity && isatty(STDOUT_FILENO)) {
		end = memrchr(text, ' ', capacity + 1);
		if (!end)
			break;
		printf("%.*s\n", (int)(end - text), text);
		capacity = COLUMNS - printf("      ");
		text = end + 1;
	}
	puts(text);
}

static void print_list(const struct json_object *list, const char *before)
{
	size_t i, n = json_object_array_length(list);

	for (i = 0; i < n && i < PROBLEMS_MAX; i++)
		print_item(before, json_object_get_string(
					   json_object_array_get_idx(list, i)));
	if (n > PROBLEMS_MAX)
		printf("  %sand %zu more: gsockctl -j status lists all\n",
		       before, n - PROBLEMS_MAX);
}

/* List as many groups as fit on one line. */
static void print_groups(const struct snapshot *snap)
{
	const struct gsock_rec *group = snap->groups;
	int column = printf("groups");

	if (snap->groups_unknown)
		fputs(" unknown", stdout);
	else if (!group && snap->groups_filtered)
		fputs(" exist, but this user may not read them", stdout);
	else if (!group)
		fputs(" none", stdout);
	for (; group; group = gsock_rec_next(group)) {
		const char *name = gsock_rec_str(group, GSOCK_A_GROUP_NAME);

		/* Leave room for the ellipsis after this name. */
		if (column + 1 + strlen(name) + strlen(" ...") > COLUMNS) {
			fputs(" ...", stdout);
			break;
		}
		column += printf(" %s", name);
	}
	putchar('\n');
}

/* List the nodes of the view, with an asterisk after this one. */
static void print_view(const struct gsock_rec *node)
{
	const struct gsock_rec *first = gsock_rec_nested(node), *entry;
	char name[NODE_TEXT_MAX];

	if (!first) {
		puts("view none");
		return;
	}

	fputs(gsock_rec_num(node, GSOCK_A_NODE_QUORATE) ? "view" : "last view",
	      stdout);
	for (entry = first; entry; entry = gsock_rec_next(entry)) {
		if (entry != first)
			putchar(',');
		printf(" %s", node_rec_text(entry, name));
		if (same_num(entry, node, GSOCK_A_NODE_ID))
			fputs(" *", stdout);
	}
	putchar('\n');
}

static void print_report(const struct report *r)
{
	const struct gsock_rec *node = r->now->node;
	char votes[VOTES_TEXT_MAX], name[NODE_TEXT_MAX];

	printf("%s: ", status_name(r));
	puts(votes_text(node, votes));

	print_list(r->problems, "");
	print_list(r->notes, "note: ");

	printf("\nnode %s, cluster %s: %s\n", node_rec_text(node, name),
	       gsock_rec_str(node, GSOCK_A_NODE_CLUSTER),
	       gsock_node_state_name(gsock_rec_num(node, GSOCK_A_NODE_STATE)));
	print_view(node);
	print_groups(r->now);
	puts("This covers only the nodes. For what runs on them, see 'gsock "
	     "status'.");
}

static struct json_object *report_json(const struct report *r)
{
	struct json_object *obj = json_object_new_object();
	const struct gsock_rec *node = r->now->node;

	json_add_str(obj, "status", status_name(r));
	json_add_num(obj, "total_votes",
		     gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES));
	json_add_num(obj, "cluster_votes",
		     gsock_rec_num(node, GSOCK_A_NODE_CLUSTER_VOTES));
	json_object_object_add(obj, "problems", json_object_get(r->problems));
	json_object_object_add(obj, "notes", json_object_get(r->notes));
	return obj;
}

/* ---- the command ---- */

/* Print a report and return the matching exit status. */
static int show_report(const struct cmd *cmd, const struct report *r)
{
	if (!cmd->json)
		print_report(r);
	else if (cmd_opt(cmd, "watch"))
		json_line(report_json(r));
	else
		json_show(report_json(r));
	return report_status(r);
}

static int status_once(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	struct snapshot snapshots[2] = {};
	struct report r = {};
	int ret;

	ret = diagnose_confirmed(ctx, snapshots, &r);
	if (ret)
		ret = kernel_error(cmd, ctx, ret);
	else
		ret = show_report(cmd, &r);

	diagnose_free(&r);
	snapshot_free(&snapshots[0]);
	snapshot_free(&snapshots[1]);
	return ret;
}

/* Return the length of the duration at the start of @text, such as "12 s", or 0. */
static int duration_len(const char *text)
{
	char unit[4];
	int len;

	if (sscanf(text, "%*[0-9] %3[a-z]%n", unit, &len) != 1)
		return 0;
	return !strcmp(unit, "s") || !strcmp(unit, "ms") ? len : 0;
}

/* Remove all durations, such as "12 s" or "300 ms", from @text. */
static void drop_times(char *text)
{
	char *to = text;

	while (*text) {
		int len = duration_len(text);

		if (len)
			text += len;
		else
			*to++ = *text++;
	}
	*to = 0;
}

/*
 * Serialize a report in order to detect changes. Unless the output is a
 * terminal, omit durations, so that the passing of time alone adds nothing to a
 * log.
 */
static char *report_text(const struct report *r)
{
	struct json_object *obj = report_json(r);
	char *text = check_alloc(strdup(json_object_to_json_string(obj)));

	json_object_put(obj);
	if (!isatty(STDOUT_FILENO))
		drop_times(text);
	return text;
}

/*
 * Print @r unless its serialized form equals *@last, which is NULL at first. On a
 * terminal, each report replaces the previous one. Update *@last.
 */
static void show_if_changed(const struct cmd *cmd, const struct report *r,
			    char **last)
{
	char *text = report_text(r);

	if (*last && !strcmp(text, *last)) {
		free(text);
		return;
	}

	if (!cmd->json && isatty(STDOUT_FILENO))
		fputs(CLEAR_SCREEN, stdout);
	else if (!cmd->json && *last)
		putchar('\n');
	show_report(cmd, r);

	free(*last);
	*last = text;
}

/* Take a snapshot every second, and print the report when it changes. */
static int status_watch(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	struct snapshot snapshots[2] = {};
	struct snapshot *now = &snapshots[0], *before = NULL;
	int ret, stop = stop_fd();
	char *last = NULL;
	struct report r;

	do {
		snapshot_free(now);
		ret = snapshot_take(ctx, now);
		if (ret) {
			ret = kernel_error(cmd, ctx, ret);
			break;
		}

		diagnose_run(&r, now, before);
		show_if_changed(cmd, &r, &last);
		ret = report_status(&r);
		diagnose_free(&r);

		/* The two snapshots take turns. */
		before = now;
		now = now == &snapshots[0] ? &snapshots[1] : &snapshots[0];
	} while (!fflush(stdout) && !wait_ms(stop, WATCH_INTERVAL_MS));

	free(last);
	snapshot_free(&snapshots[0]);
	snapshot_free(&snapshots[1]);
	return ret;
}

/* A container sees little more of its host's @node than whether that has a quorum. */
static int status_of_container(const struct cmd *cmd,
			       const struct gsock_rec *node)
{
	const char *name = gsock_rec_str(node, GSOCK_A_NODE_CONTAINER);
	bool works = gsock_rec_num(node, GSOCK_A_NODE_QUORATE) &&
		     gsock_rec_num(node, GSOCK_A_NODE_STATE) !=
			     GSOCK_NODE_STATE_SUSPENDED;
	const char *verdict = works ? "attached" : "no quorum";
	struct json_object *obj;
	char text[NODE_TEXT_MAX];

	if (cmd->json) {
		obj = check_alloc(json_object_new_object());
		json_add_str(obj, "status", verdict);
		json_add_str(obj, "container", name);
		json_show(obj);
	} else {
		printf("%s: the container %s uses node %s; for details, run "
		       "gsockctl status on its host\n",
		       verdict, name, node_rec_text(node, text));
	}
	return works ? STATUS_HEALTHY : STATUS_DOWN;
}

int status_run(struct cmd *cmd)
{
	struct gsock_rec *node = NULL;
	struct gsock_ctx *ctx;
	int ret;

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	if (cmd_opt(cmd, "watch"))
		ret = status_watch(cmd, ctx);
	else if (!gsock_node_get(ctx, &node) &&
		 gsock_rec_has(node, GSOCK_A_NODE_CONTAINER))
		ret = status_of_container(cmd, node);
	else
		ret = status_once(cmd, ctx);
	gsock_rec_free(node);
	gsock_ctx_free(ctx);
	return ret;
}
