// SPDX-License-Identifier: GPL-2.0
/*
 * checker FILE...: reads a history from one or more files, and reports violated
 * properties (kmod/docs/protocol.rst) with the lines involved.
 */
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "history.h"

enum { PROPERTIES = 14 };

/* A history, and its violations per property, of which @limit are printed. */
struct run {
	struct hist h;
	u32 limit;
	u32 found[PROPERTIES];
};

static void report(void *ctx, const struct checker_report *r)
{
	struct run *c = ctx;
	u32 nr = strtoul(r->property + 1, NULL, 10), i;
	char location[256];

	if (c->found[nr]++ >= c->limit && c->limit)
		return;
	printf("%s: %s", r->property, r->text);
	for (i = 0; i < r->n_at; i++) {
		hist_location(&c->h, r->at[i], location, sizeof(location));
		printf("%s%s", i ? ", " : " [", location);
	}
	puts(r->n_at ? "]" : "");
}

static const char *msg_name(void *ctx, u32 id)
{
	struct run *c = ctx;

	return c->h.msgs.name[id];
}

static const struct checker_ops ops = { report, msg_name };

/* Check one history. Return 0 if it is correct, 1 if not, 2 if it is malformed. */
static int check_files(char **path, int n, u32 limit, const char *label)
{
	struct run c = { .limit = limit };
	struct checker_counts counts;
	struct checker *ck;
	u32 i;

	for (i = 0; i < (u32)n; i++) {
		if (!hist_read(&c.h, path[i]))
			continue;
		fflush(stdout);
		fprintf(stderr, "checker: %s\n", c.h.error);
		hist_free(&c.h);
		return 2;
	}
	ck = checker_new(&ops, &c);
	hist_feed(&c.h, ck);
	checker_counts(ck, &counts);
	for (i = 0; i < PROPERTIES; i++)
		if (limit && c.found[i] > limit)
			printf("V%u: %u more\n", i, c.found[i] - limit);
	printf("checker: %s%s%u lines, %u members, %u messages, %u views, %llu violations\n",
	       label, *label ? ": " : "", c.h.n_lines, counts.members,
	       counts.messages, counts.views, counts.violations);
	checker_free(ck);
	hist_free(&c.h);
	return !!counts.violations;
}

static void usage(FILE *f)
{
	fputs("usage: checker [--each] [--limit N] FILE...\nChecks a history "
	      "of group members, JSON lines in one file or several.\n  --each  "
	      "   each file is a separate history\n  --limit N  show N "
	      "violations of each property, 0: all (10)\nExit status: 0 all "
	      "properties hold, 1 violations, 2 invalid input.\n",
	      f);
}

static u32 limit_of(const char *text)
{
	char *end;
	unsigned long n;

	errno = 0;
	n = strtoul(text, &end, 10);
	if (errno || *end || *text < '0' || *text > '9' || n > UINT32_MAX) {
		fprintf(stderr, "checker: --limit needs a number, not \"%s\"\n",
			text);
		exit(2);
	}
	return n;
}

int main(int argc, char **argv)
{
	static const struct option opts[] = {
		{ "each", 0, 0, 'e' }, { "limit", 1, 0, 'l' },
		{ "help", 0, 0, 'h' }, { 0 }
	};
	int c, ret, status = 0;
	bool each = false;
	u32 limit = 10;

	while ((c = getopt_long(argc, argv, "", opts, NULL)) != -1) {
		switch (c) {
		case 'e':
			each = true;
			break;
		case 'l':
			limit = limit_of(optarg);
			break;
		case 'h':
			usage(stdout);
			return 0;
		default:
			usage(stderr);
			return 2;
		}
	}
	if (optind == argc) {
		usage(stderr);
		return 2;
	}
	if (!each)
		return check_files(argv + optind, argc - optind, limit, "");
	for (; optind < argc; optind++) {
		ret = check_files(argv + optind, 1, limit, argv[optind]);
		if (ret > status)
			status = ret;
	}
	return status;
}
