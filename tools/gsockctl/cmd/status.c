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
#include "print.h"
#include "wait.h"
#include "diagnose/diagnose.h"

/* Maximum number of problems printed. The rest are only counted. */
#define PROBLEMS_MAX 12

static int report_status(const struct report *r)
{
	if (!gsock_rec_num(r->now->node, GSOCK_A_NODE_QUORATE))
		return STATUS_NO_QUORUM;
	return json_object_array_length(r->problems) ? STATUS_DEGRADED :
						       STATUS_HEALTHY;
}

static const char *status_name(const struct report *r)
{
	static const char *const names[] = {
		[STATUS_HEALTHY] = "healthy",
		[STATUS_DEGRADED] = "degraded",
		[STATUS_NO_QUORUM] = "no quorum",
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

static void print_groups(const struct gsock_rec *group)
{
	int at = printf("groups");

	if (!group)
		fputs(" none", stdout);
	for (; group; group = gsock_rec_next(group)) {
		const char *name = gsock_rec_str(group, GSOCK_A_GROUP_NAME);

		if (at + strlen(name) + 5 > COLUMNS) {
			fputs(" ...", stdout);
			break;
		}
		at += printf(" %s", name);
	}
	putchar('\n');
}

/* Print the number of nodes in the view. */
static void print_node_count(const struct gsock_rec *entry)
{
	unsigned int n = 0;

	for (; entry; entry = gsock_rec_next(entry))
		n++;
	printf("%u node%s present, ", n, n == 1 ? "" : "s");
}

static void print_report(const struct report *r)
{
	const struct gsock_rec *node = r->now->node;
	const struct gsock_rec *entry = gsock_rec_nested(node);
	uint64_t self = gsock_rec_num(node, GSOCK_A_NODE_ID);
	char votes[VOTES_TEXT_MAX], text[NODE_TEXT_MAX];

	printf("%s: ", status_name(r));
	/* Without expected votes, only the node count reveals a missing node. */
	if (!r->quorum_base)
		print_node_count(entry);
	puts(votes_text(node, r->quorum_base, votes));
	print_list(r->problems, "");
	print_list(r->notes, "note: ");
	printf("\nnode %s, cluster %s: %s\n",
	       node_text(self, gsock_rec_str(node, GSOCK_A_NODE_HOST), text),
	       gsock_rec_str(node, GSOCK_A_NODE_CLUSTER),
	       gsock_node_state_name(gsock_rec_num(node, GSOCK_A_NODE_STATE)));
	if (entry && !gsock_rec_num(node, GSOCK_A_NODE_QUORATE))
		fputs("last ", stdout);
	fputs("view", stdout);
	if (!entry)
		fputs(" none", stdout);
	for (; entry; entry = gsock_rec_next(entry)) {
		uint64_t id = gsock_rec_num(entry, GSOCK_A_NODE_ID);

		printf("%s %s%s", entry == gsock_rec_nested(node) ? "" : ",",
		       node_text(id, gsock_rec_str(entry, GSOCK_A_NODE_HOST),
				 text),
		       id == self ? " *" : "");
	}
	putchar('\n');
	print_groups(r->now->groups);
}

static struct json_object *report_json(const struct report *r)
{
	struct json_object *obj = json_object_new_object();
	const struct gsock_rec *node = r->now->node;

	json_object_object_add(obj, "status",
			       json_object_new_string(status_name(r)));
	json_object_object_add(
		obj, "total_votes",
		json_num(gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES)));
	json_object_object_add(obj, "quorum_base", json_num(r->quorum_base));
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
	int ret = diagnose_confirmed(ctx, snapshots, &r);

	ret = ret ? kernel_error(cmd, ctx, ret) : show_report(cmd, &r);
	diagnose_free(&r);
	snapshot_free(&snapshots[0]);
	snapshot_free(&snapshots[1]);
	return ret;
}

/* Remove all durations, such as "12 s" or "300 ms", from @text. */
static void drop_times(char *text)
{
	char *to = text, unit[4];
	int len;

	while (*text) {
		if (sscanf(text, "%*[0-9] %3[a-z]%n", unit, &len) == 1 &&
		    (!strcmp(unit, "s") || !strcmp(unit, "ms")))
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
 * Take a snapshot every second and print the report when it changes. On a
 * terminal, each report replaces the previous one.
 */
static int status_watch(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	struct snapshot snapshots[2] = {};
	int n = 0, ret = 0, stop = stop_fd();
	char *prev_text = check_alloc(strdup(""));

	do {
		struct snapshot *now = &snapshots[n % 2];
		struct report r;
		char *text;

		snapshot_free(now);
		ret = snapshot_take(ctx, now);
		if (ret) {
			ret = kernel_error(cmd, ctx, ret);
			break;
		}
		diagnose_run(&r, now, n++ ? &snapshots[n % 2] : NULL);
		text = report_text(&r);
		ret = report_status(&r);
		if (strcmp(text, prev_text)) {
			if (isatty(STDOUT_FILENO) && !cmd->json)
				fputs("\033[H\033[2J", stdout);
			else if (*prev_text && !cmd->json)
				putchar('\n');
			show_report(cmd, &r);
		}
		free(prev_text);
		prev_text = text;
		diagnose_free(&r);
	} while (!fflush(stdout) && !wait_ms(stop, 1000));
	free(prev_text);
	snapshot_free(&snapshots[0]);
	snapshot_free(&snapshots[1]);
	return ret;
}

int status_run(struct cmd *cmd)
{
	struct gsock_ctx *ctx;
	int ret;

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;
	ret = cmd_opt(cmd, "watch") ? status_watch(cmd, ctx) :
				      status_once(cmd, ctx);
	gsock_ctx_free(ctx);
	return ret;
}
