// SPDX-License-Identifier: GPL-2.0
/* Check the command line, and run the verb that it names. */
#include <stdio.h>
#include <string.h>
#include "args.h"
#include "commands.h"
#include "help.h"
#include "config/parse.h"
#include "config/transaction.h"
#include "init.h"

/* An unknown noun within this edit distance of "status" is taken for a typo. */
#define TYPO_DISTANCE 2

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

/*
 * Return true if the command is, or was meant to be, status. A monitoring script must
 * not mistake a usage error (2) for "no quorum" (2).
 */
static bool is_status(const struct cmdline *line)
{
	bool lacks_batch_file = line->bad.error == OPTION_LACKS_VALUE &&
				line->bad.opt == batch_option;

	if (line->noun_named)
		return !strcmp(line->noun->name, "status");
	if (batch_file(line) || lacks_batch_file)
		return false;

	/* The line has no noun, which means status, or an unknown one. */
	if (line->noun)
		return true;
	return line->argc &&
	       edit_distance(line->argv[0], "status") <= TYPO_DISTANCE;
}

/* ---- errors in the command line ---- */

static int report_unknown_option(const struct cmd *cmd,
				 const struct bad_option *bad)
{
	if (bad->opt)
		return usage_error(cmd,
				   "unknown option '%s'; did you mean '--%s'?",
				   bad->text, bad->opt->name);
	return usage_error(cmd, "unknown option '%s'; see gsockctl help",
			   bad->text);
}

static int report_bad_option(const struct cmd *cmd, const struct cmdline *line)
{
	const struct bad_option *bad = &line->bad;

	switch (bad->error) {
	case OPTION_AMBIGUOUS:
		return usage_error(cmd, "'%s' is an ambiguous option",
				   bad->text);
	case OPTION_OF_OTHER_VERB:
		if (batch_file(line) && !strcmp(bad->opt->name, "force"))
			return usage_error(cmd, "-b: put --force at the end of "
						"the line that needs it");
		return usage_error(cmd, "takes no option %s", bad->text);
	case OPTION_LACKS_VALUE:
		if (bad->opt->missing)
			return usage_error(cmd, "%s", bad->opt->missing);
		return usage_error(cmd, "%s needs a value", bad->text);
	case OPTION_TAKES_NO_VALUE:
		return usage_error(cmd, "%s takes no value", bad->text);
	default:
		return report_unknown_option(cmd, bad);
	}
}

/* Report the unknown noun @word. If it is a verb, list the nouns that have it. */
static int report_unknown_noun(const struct cmd *cmd, const char *word)
{
	const struct words names = noun_words(&gsockctl);
	const struct verb *verb;
	char nouns[128] = "";
	size_t i;

	for (i = 0; *word && i < gsockctl.n_nouns; i++) {
		const struct noun *noun = &gsockctl.nouns[i];
		size_t len = strlen(nouns);

		for (verb = noun->verbs; verb->run; verb++)
			if (!strcmp(verb->name, word))
				snprintf(nouns + len, sizeof(nouns) - len,
					 " %s", noun->name);
	}

	if (*nouns)
		return usage_error(cmd, "'%s' needs a noun before it:%s", word,
				   nouns);
	return unknown_word(cmd, &names, word, "noun");
}

/* Return true for "group add", which users of ip(8) will try. */
static bool tries_to_add_group(const struct cmd *cmd)
{
	const char *word = cmd->argv[0];

	return !strcmp(cmd->noun->name, "group") &&
	       (!strcmp(word, "add") || !strcmp(word, "create"));
}

/* Report the word in the place of the noun or verb, which has named none. */
static int report_unknown_word(const struct cmd *cmd)
{
	const char *word = cmd->argv[0];
	const char *full = refused_abbreviation(&gsockctl, cmd->noun, word);
	const struct verb *meant;
	struct words names;

	if (full)
		return usage_error(cmd, WRITE_IN_FULL, full);
	if (!cmd->noun)
		return report_unknown_noun(cmd, word);
	if (tries_to_add_group(cmd))
		return usage_error(cmd,
				   "a group exists while it has members, so "
				   "join it, as with gsockctl cat; to reserve "
				   "its name, use gsockctl access add");

	meant = suggest_verb(cmd->noun, word);
	if (meant)
		return usage_error(cmd, "unknown verb '%s'; did you mean '%s'?",
				   word, meant->name);
	names = verb_words(cmd->noun);
	return unknown_word(cmd, &names, word, "verb");
}

/* ---- running the command ---- */

static int run_batch(const struct cmd *cmd, const struct cmdline *line)
{
	const char *extra = line->noun_named ? line->noun->name : line->argv[0];

	if (extra)
		return usage_error(
			cmd, "-b takes a file and nothing else: '%s'", extra);
	return transact_batch(cmd, batch_file(line));
}

static int run_verb(struct cmd *cmd, const struct cmdline *line)
{
	const struct verb *verb = cmd->verb;
	int ret;

	if (!verb && cmd->argc)
		return report_unknown_word(cmd);
	if (line->help) {
		print_help(line);
		return EXIT_OK;
	}
	if (!verb)
		return usage_error(cmd,
				   "a verb is missing; see gsockctl %s help",
				   cmd->noun->name);

	ret = args_count(cmd, verb->min, verb->max, verb->missing);
	if (ret)
		return ret;
	return verb->run(cmd);
}

static int run(struct cmd *cmd, const struct cmdline *line)
{
	bool helps_with_option = line->help &&
				 line->bad.error == OPTION_OF_OTHER_VERB;

	if (line->complete) {
		print_completions(line);
		return EXIT_OK;
	}

	if (line->noun && !batch_file(line))
		cmd_set_name(cmd, line->noun->name,
			     line->verb ? line->verb->name : "");

	/* The options that follow a noun of the other command are not the fault. */
	if (sibling_noun(line))
		return usage_error(cmd, SIBLING_NOUN, sibling_noun(line),
				   gsockctl.sibling);

	/* Whoever has tried the option of another verb is best served by the help. */
	if (line->bad.error != OPTION_OK && !helps_with_option)
		return report_bad_option(cmd, line);

	if (cmd_opt(cmd, "version")) {
		puts("gsockctl " VERSION);
		return EXIT_OK;
	}
	if (batch_file(line))
		return run_batch(cmd, line);
	return run_verb(cmd, line);
}

int main(int argc, char **argv)
{
	struct cmdline line;
	struct cmd cmd;
	int ret;

	if (!argc)
		return EXIT_USAGE;
	end_on_signals_as_init();
	if (!reserve_standard_streams())
		return EXIT_REFUSED;

	cmdline_parse(&line, &gsockctl, argc - 1, argv + 1);
	cmd = (struct cmd){
		.noun = line.noun,
		.verb = line.verb,
		.argc = line.argc,
		.argv = line.argv,
		.given = line.given,
		.status = is_status(&line),
		.json = given_value(line.given, "json"),
		.details = given_value(line.given, "details"),
		.force = given_value(line.given, "force"),
	};

	ret = check_no_secret(&cmd, argv + 1, argc - 1);
	if (!ret)
		ret = run(&cmd, &line);
	cmdline_free(&line);

	if (fflush(stdout) || ferror(stdout)) {
		perror("gsockctl: standard output");
		return cmd.status ? STATUS_UNKNOWN : EXIT_REFUSED;
	}
	return ret;
}
