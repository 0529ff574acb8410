// SPDX-License-Identifier: GPL-2.0
/*
 * Checks of the configuration file, which the next boot applies.
 *
 * Any difference from the running node is a problem, since a host that comes back with other
 * peers or votes can form a second cluster. A missing file is only worth a note: such a node
 * comes back unconfigured, and grants nothing.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "diagnose/file.h"
#include "config/check.h"
#include "config/diff.h"
#include "config/file.h"
#include "diagnose/util.h"
#include "versions.h"

/* The number of differing lines that are quoted for the node, and for the file. */
#define QUOTED_LINES_MAX 4

/* Record an error in @saved if it sets a version that the loaded module does not speak. */
static void check_saved_version(const struct report *r, struct conf *saved)
{
	const struct setting *version =
		&saved->settings.attr[GSOCK_A_NODE_VERSION];
	struct versions own = versions_of_node(r->now->node);
	char range[VERSIONS_TEXT_MAX];

	if (!version->value)
		return;
	if (version->value >= own.min && version->value <= own.max)
		return;

	saved->error_line = version->line;
	snprintf(saved->error, sizeof(saved->error),
		 "node set: version: this module speaks only %s",
		 range_text(own, range));
}

/* Print a sentence about the lines that @conf, which is @who, has and @other lacks. */
static void print_missing(const char *who, const struct conf *conf,
			  const struct conf *other, FILE *f)
{
	char *lines = conf_lines_missing(conf, other);
	char *rest = lines;
	int n;

	for (n = 0; *rest; n++) {
		const char *line = strsep(&rest, "\n");

		if (!n)
			fprintf(f, "Only %s has \"%s\"", who, line);
		else if (n < QUOTED_LINES_MAX)
			fprintf(f, ", \"%s\"", line);
	}

	if (n > QUOTED_LINES_MAX)
		fprintf(f, " and %d more", n - QUOTED_LINES_MAX);
	if (n)
		fputs(". ", f);
	free(lines);
}

static const char *remedy_text(const struct report *r, const struct conf *saved)
{
	/* A reload refuses such a file, but a start would not. */
	if (node_lost_quorum(r->now->node) && conf_changes_nodes(saved))
		return "This node has lost its quorum, and could form a second "
		       "cluster with other peers: give the file the peers that "
		       "gsockctl save prints, before any restart";

	return "Make the file say what is intended (gsockctl save prints what "
	       "runs), and then run systemctl reload-or-restart gsock";
}

static void check_differences(struct report *r, const struct conf *running,
			      const struct conf *saved)
{
	char *text = NULL;
	size_t size;
	FILE *f = check_alloc(open_memstream(&text, &size));

	print_missing("the node", running, saved, f);
	print_missing("the file", saved, running, f);
	check_alloc(fclose(f) ? NULL : text);

	if (*text)
		add_msg(r->problems,
			CONF_FILE " differs from the running node, so a reboot "
				  "would change it. %s%s",
			text, remedy_text(r, saved));
	free(text);
}

static void report_no_file(struct report *r)
{
	if (!is_configured_by_corosync(r))
		add_msg(r->notes,
			"this node is not saved, and will not come back after "
			"a reboot: gsockctl save >" CONF_FILE
			", and systemctl enable gsock");
	else if (has_problems(r))
		add_msg(r->notes, "gsock-corosync configures this node: change "
				  "corosync.conf instead of " CONF_FILE);
}

/* Read the file into @saved, and report why if that fails. Return true on success. */
static bool read_file(struct report *r, struct conf *saved)
{
	/* A file that is loaded needs no name server, and neither does a stopped node. */
	enum lookup lookup = r->now->bearers ? LOOKUP_NEW : LOOKUP_NONE;
	bool valid;

	saved->may_wait = true;
	valid = conf_read_saved(r->now->ctx, saved, lookup);
	if (valid)
		check_saved_version(r, saved);

	if (saved->error_line)
		add_msg(r->problems,
			"this node cannot start at boot: " CONF_FILE
			":%d: %s. Correct the line, and run systemctl "
			"reload-or-restart gsock",
			saved->error_line, saved->error);
	else if (!valid && *saved->error)
		add_msg(r->notes, "the file was not compared with the node: %s",
			saved->error);
	return valid && !saved->error_line;
}

static void check_saved(struct report *r, const struct conf *running)
{
	struct conf *saved = conf_new(CONF_RESTORE);
	bool valid = read_file(r, saved);
	bool has_bearer = r->now->bearers;
	bool runs = has_bearer || node_num(r, GSOCK_A_NODE_STANDALONE);

	if (valid && saved->has_statement && runs)
		check_differences(r, running, saved);
	else if (valid && !saved->has_statement && has_bearer)
		report_no_file(r);
	conf_free(saved);
}

void check_file(struct report *r)
{
	struct conf *running = conf_new(CONF_BATCH);

	if (!conf_read_running(r->now->ctx, running))
		check_saved(r, running);
	conf_free(running);
}
