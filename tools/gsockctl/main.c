// SPDX-License-Identifier: GPL-2.0
/* Run the verb that the command line names, or a file of commands. */
#include <string.h>
#include "commands.h"
#include "config/parse.h"
#include "config/transaction.h"
#include "frontend.h"

/* Return the file after -b, or NULL. "top" has another option of that name. */
static const char *batch_file(const struct cmdline *line)
{
	const struct given *given;
	const char *file = NULL;

	for (given = line->given; given->opt; given++)
		if (given->opt == batch_option)
			file = given->value;
	return file;
}

/* Return true if @line asks to run a file, even if it does not name one. */
static bool is_batch(const struct cmdline *line)
{
	bool lacks_file = line->bad.error == OPTION_LACKS_VALUE &&
			  line->bad.opt == batch_option;

	if (line->complete || line->help || given_value(line->given, "version"))
		return false;
	return batch_file(line) || lacks_file;
}

static int run_batch(const struct cmd *cmd, const struct cmdline *line)
{
	const char *extra = line->noun_named ? line->noun->name : line->argv[0];
	const struct bad_option *bad = &line->bad;

	if (bad->error == OPTION_OF_OTHER_VERB &&
	    !strcmp(bad->opt->name, "force"))
		return usage_error(cmd,
				   "-b: put --force at the end of the line "
				   "that needs it");
	if (bad->error != OPTION_OK)
		return frontend_bad_option(cmd, line);
	if (extra)
		return usage_error(
			cmd, "-b takes a file and nothing else: '%s'", extra);
	return transact_batch(cmd, batch_file(line));
}

/* Return true for "group add", which users of ip(8) will try. */
static bool tries_to_add_group(const struct cmdline *line)
{
	if (!line->noun || line->verb || !line->argc || line->complete)
		return false;

	return !strcmp(line->noun->name, "group") &&
	       (!strcmp(line->argv[0], "add") ||
		!strcmp(line->argv[0], "create"));
}

static int run(struct cmd *cmd, const struct cmdline *line)
{
	int status;

	if (is_batch(line))
		return run_batch(cmd, line);
	if (tries_to_add_group(line))
		return usage_error(cmd,
				   "a group exists while it has members, so "
				   "join it, as with gsockctl cat; to reserve "
				   "its name, use gsockctl access add");

	if (!frontend_accepts(cmd, line, &status))
		return status;
	return cmd->verb->run(cmd);
}

int main(int argc, char **argv)
{
	struct cmdline line;
	struct cmd cmd;
	int status;

	frontend_begin(&cmd, &line, &gsockctl, argc, argv);
	cmd.details = cmd_opt(&cmd, "details");
	cmd.force = cmd_opt(&cmd, "force");

	/* A batch has no noun, but is not the default command. */
	if (is_batch(&line)) {
		cmd.is_status = cmd.is_status && line.noun_named;
		cmd_set_name(&cmd, "", "");
	}

	status = check_no_secret(&cmd, argv + 1, argc - 1);
	if (!status)
		status = run(&cmd, &line);
	cmdline_free(&line);

	if (!frontend_flush(&cmd))
		return cmd.is_status ? STATUS_UNKNOWN : EXIT_REFUSED;
	return status;
}
