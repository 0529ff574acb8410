// SPDX-License-Identifier: GPL-2.0
/*
 * gsockctl status: says whether all is well. If not, it says what is wrong and
 * what to do.
 *
 * For a moment all kinds of things look wrong: a node that was just started is
 * not heard by all others yet, and a sender has to wait for a reader now and
 * then. So what is found is reported only if it is there at a second look.
 */
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "gsockctl.h"
#include "print.h"
#include "diagnose/diagnose.h"
#include "wait.h"

/* So many problems are printed; the others are counted. */
#define PROBLEMS_MAX 12

static void look_free(struct look *l)
{
	gsock_rec_free(l->node);
	gsock_rec_free(l->bearers);
	gsock_rec_free(l->peers);
	gsock_rec_free(l->strangers);
	gsock_rec_free(l->groups);
	gsock_rec_free(l->losses);
	memset(l, 0, sizeof(*l));
}

static int look_take(struct gsock_ctx *ctx, struct look *l)
{
	int ret = gsock_node_get(ctx, &l->node);

	l->ctx = ctx;
	ret = ret ? ret : gsock_bearer_list(ctx, &l->bearers);
	ret = ret ? ret : gsock_peer_list(ctx, &l->peers);
	ret = ret ? ret : gsock_rejected_list(ctx, &l->strangers);
	ret = ret ? ret : gsock_fault_list(ctx, &l->losses);
	return ret ? ret : gsock_group_list(ctx, &l->groups);
}

static int report_status(const struct report *r)
{
	if (!gsock_rec_num(r->now->node, GSOCK_A_NODE_QUORATE))
		return STATUS_NO_QUORUM;
	return json_object_array_length(r->problems) ? STATUS_DEGRADED :
						       STATUS_WELL;
}

static const char *status_name(const struct report *r)
{
	static const char *const names[] = {
		[STATUS_WELL] = "well",
		[STATUS_DEGRADED] = "degraded",
		[STATUS_NO_QUORUM] = "no quorum",
	};

	return r->joining ? "joining" : names[report_status(r)];
}

/* ---- output ---- */

/* On a terminal a long text is broken between words. Programs get one line. */
static void print_item(const char *before, const char *text)
{
	size_t room = COLUMNS - printf("  %s", before);
	const char *end;

	while (strlen(text) > room && isatty(STDOUT_FILENO)) {
		end = memrchr(text, ' ', room + 1);
		if (!end)
			break;
		printf("%.*s\n", (int)(end - text), text);
		room = COLUMNS - printf("      ");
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
		printf("  %s%zu more\n", before, n - PROBLEMS_MAX);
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

/* How many nodes are in the view. */
static void print_seats(const struct gsock_rec *seat)
{
	unsigned int n = 0;

	for (; seat; seat = gsock_rec_next(seat))
		n++;
	printf("%u node%s here, ", n, n == 1 ? "" : "s");
}

static void print_report(const struct report *r)
{
	const struct gsock_rec *node = r->now->node;
	const struct gsock_rec *seat = gsock_rec_nested(node);
	uint64_t self = gsock_rec_num(node, GSOCK_A_NODE_ID);
	char votes[VOTES_TEXT_MAX], text[NODE_TEXT_MAX];

	printf("%s: ", status_name(r));
	/* Nothing else in this line would tell that a node is missing. */
	if (!r->votes_of)
		print_seats(seat);
	puts(votes_text(node, r->votes_of, votes));
	print_list(r->problems, "");
	print_list(r->notes, "note: ");
	printf("\nnode %s, cluster %s: %s\n",
	       node_text(self, gsock_rec_str(node, GSOCK_A_NODE_HOST), text),
	       gsock_rec_str(node, GSOCK_A_NODE_CLUSTER),
	       gsock_node_state_name(gsock_rec_num(node, GSOCK_A_NODE_STATE)));
	if (seat && !gsock_rec_num(node, GSOCK_A_NODE_QUORATE))
		fputs("last ", stdout);
	fputs("view", stdout);
	if (!seat)
		fputs(" none", stdout);
	for (; seat; seat = gsock_rec_next(seat)) {
		uint64_t id = gsock_rec_num(seat, GSOCK_A_NODE_ID);

		printf("%s %s%s", seat == gsock_rec_nested(node) ? "" : ",",
		       node_text(id, gsock_rec_str(seat, GSOCK_A_NODE_HOST),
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
		obj, "votes_here",
		json_num(gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES)));
	json_object_object_add(obj, "votes_of", json_num(r->votes_of));
	json_object_object_add(obj, "problems", json_object_get(r->problems));
	json_object_object_add(obj, "notes", json_object_get(r->notes));
	return obj;
}

/* ---- the verb ---- */

/* Prints a report, and returns the exit status that belongs to it. */
static int show_report(const struct call *call, const struct report *r)
{
	if (!call->json)
		print_report(r);
	else if (call->watch)
		json_line(report_json(r));
	else
		json_show(report_json(r));
	return report_status(r);
}

/* Until the second look each node sends a few heartbeats. */
static int gap_ms(const struct look *l)
{
	uint64_t beat = gsock_rec_num(l->node, GSOCK_A_NODE_HEARTBEAT_MS);

	return beat < 300 ? 4 * beat : 1200;
}

static int look_once(const struct call *call, struct gsock_ctx *ctx)
{
	struct look first = { }, second = { };
	struct report r;
	int ret = look_take(ctx, &first);

	if (ret) {
		look_free(&first);
		return refused(call, ctx, ret);
	}
	report_make(&r, &first, NULL);
	if (r.again || json_object_array_length(r.problems)) {
		wait_ms(-1, gap_ms(&first));
		ret = look_take(ctx, &second);
		if (!ret) {
			report_free(&r);
			report_make(&r, &second, &first);
		}
	}
	ret = ret ? refused(call, ctx, ret) : show_report(call, &r);
	report_free(&r);
	look_free(&first);
	look_free(&second);
	return ret;
}

/* Removes each time, such as "12 s" or "300 ms", from @text. */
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
 * One text for all that is wrong, to see whether it has changed. A log gets no new
 * report only because time has passed.
 */
static char *report_text(const struct report *r)
{
	struct json_object *obj = report_json(r);
	char *text = need(strdup(json_object_to_json_string(obj)));

	json_object_put(obj);
	if (!isatty(STDOUT_FILENO))
		drop_times(text);
	return text;
}

/*
 * Looks each second, and reports what each look finds. On a terminal the last
 * report is all that is shown.
 */
static int look_on(const struct call *call, struct gsock_ctx *ctx)
{
	struct look looks[2] = { };
	int n = 0, ret = 0, stop = stop_fd();
	char *said = need(strdup(""));

	do {
		struct look *now = &looks[n % 2];
		struct report r;
		char *text;

		look_free(now);
		ret = look_take(ctx, now);
		if (ret) {
			ret = refused(call, ctx, ret);
			break;
		}
		report_make(&r, now, n++ ? &looks[n % 2] : NULL);
		text = report_text(&r);
		ret = report_status(&r);
		if (strcmp(text, said)) {
			if (isatty(STDOUT_FILENO) && !call->json)
				fputs("\033[H\033[2J", stdout);
			else if (*said && !call->json)
				putchar('\n');
			show_report(call, &r);
		}
		free(said);
		said = text;
		report_free(&r);
	} while (!fflush(stdout) && !wait_ms(stop, 1000));
	free(said);
	look_free(&looks[0]);
	look_free(&looks[1]);
	return ret;
}

int status(struct call *call)
{
	struct gsock_ctx *ctx;
	int ret = take_words(call, 0, 0, "");

	if (!ret)
		ret = take_ctx(call, &ctx);
	if (ret)
		return ret;
	ret = call->watch ? look_on(call, ctx) : look_once(call, ctx);
	gsock_ctx_free(ctx);
	return ret;
}
