// SPDX-License-Identifier: GPL-2.0
/* Check a command line before its verb runs; see frontend.h. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "frontend.h"
#include "help.h"
#include "init.h"

/* An unknown noun within this edit distance of "status" is taken for a typo. */
#define TYPO_DISTANCE 2

/* Return true if the command is, or was meant to be, "status". */
static bool is_status(const struct cmdline *line)
{
	char **word;

	if (line->noun)
		return !strcmp(line->noun->name, "status");
	if (line->argc &&
	    edit_distance(line->argv[0], "status") <= TYPO_DISTANCE)
		return true;

	/* A faulty option may have hidden the noun, or taken it as its value. */
	for (word = line->words; line->begins_with_option && *word; word++)
		if (!strcmp(*word, "status"))
			return true;
	return false;
}

void frontend_begin(struct cmd *cmd, struct cmdline *line,
		    const struct program *program, int argc, char **argv)
{
	if (!argc)
		exit(EXIT_USAGE);
	end_on_signals_as_init();
	if (!reserve_standard_streams())
		exit(EXIT_REFUSED);

	cmd_set_program(program);
	cmdline_parse(line, program, argc - 1, argv + 1);
	*cmd = (struct cmd){
		.noun = line->noun,
		.verb = line->verb,
		.subject = line->subject,
		.argc = line->argc,
		.argv = line->argv,
		.command = line->command,
		.given = line->given,
		.json = given_value(line->given, "json"),
		.is_status = is_status(line),
	};
	if (line->noun)
		cmd_set_name(cmd, line->noun->name,
			     line->verb ? line->verb->name : "");
}

bool frontend_flush(const struct cmd *cmd)
{
	if (!fflush(stdout) && !ferror(stdout))
		return true;

	refusal(cmd, "cannot write to standard output");
	return false;
}

/* A usage error that consists of @fault and @detail, and of where the help is. */
static int refer_to_help(const struct cmd *cmd, const struct cmdline *line,
			 const char *fault, const char *detail)
{
	return usage_error(cmd, "%s%s; see '%s %s%s--help'", fault, detail,
			   line->program->name,
			   line->noun_named ? line->noun->name : "",
			   line->noun_named ? " " : "");
}

/* ---- nouns and verbs ---- */

/* If the unknown noun is a verb, list the nouns that have it. */
static int report_unknown_noun(const struct cmd *cmd,
			       const struct program *program)
{
	const struct words names = noun_words(program);
	const char *word = cmd->argv[0];
	char nouns[ERROR_MAX] = "";
	const struct verb *verb;
	size_t i;

	for (i = 0; *word && i < program->n_nouns; i++) {
		const struct noun *noun = &program->nouns[i];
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

static int report_unknown_verb(const struct cmd *cmd,
			       const struct program *program)
{
	const struct words names = verb_words(cmd->noun);
	const char *word = cmd->argv[0];
	const struct verb *meant = suggest_verb(cmd->noun, word);
	const struct verb *next = NULL;

	/* If the next word is a verb, the fault is the order of the words. */
	if (cmd->argc > 1)
		next = find_verb(cmd->noun, cmd->argv[1]);
	if (next && !strcmp(next->name, cmd->argv[1]))
		return usage_error(cmd,
				   "unknown verb '%s'; write '%s %s %s %s ...'",
				   word, program->name, cmd->noun->name,
				   next->name, word);

	if (meant)
		return usage_error(cmd, "unknown verb '%s'; did you mean '%s'?",
				   word, meant->name);
	return unknown_word(cmd, &names, word, "verb");
}

/* Report the word in the place of the noun or the verb, which has named none. */
static int report_unknown_word(const struct cmd *cmd,
			       const struct cmdline *line)
{
	const struct program *program = line->program;
	const char *word = cmd->argv[0];
	const char *full = refused_abbreviation(program, cmd->noun, word);

	if (is_sibling_noun(line))
		return usage_error(cmd,
				   "'%s' is a noun of %s; see '%s %s --help'",
				   word, program->sibling, program->sibling,
				   word);
	if (full)
		return usage_error(cmd, WRITE_IN_FULL, full);
	if (!cmd->noun)
		return report_unknown_noun(cmd, program);
	return report_unknown_verb(cmd, program);
}

/* ---- options ---- */

/* Report an option that the verb does not have. */
static int report_foreign_option(const struct cmd *cmd,
				 const struct cmdline *line)
{
	const struct bad_option *bad = &line->bad;
	bool is_unknown = bad->error == OPTION_UNKNOWN;
	/* Unless the line has a "--", the word may belong after one. */
	bool may_be_argument = cmd->verb && !cmdline_has_separator(line);
	char fault[ERROR_MAX];

	snprintf(fault, sizeof(fault),
		 is_unknown ? "unknown option '%s'" : "takes no option %s",
		 bad->text);

	if (is_unknown && bad->opt)
		return usage_error(cmd, "%s; did you mean '--%s'?", fault,
				   bad->opt->name);
	if (may_be_argument && verb_takes_command(cmd->verb))
		return refer_to_help(cmd, line, fault,
				     "; the command must follow '--'");
	if (may_be_argument && line->program->arguments_are_data &&
	    cmd->verb->max)
		return refer_to_help(cmd, line, fault,
				     "; an argument that begins with a dash "
				     "must follow '--'");
	return refer_to_help(cmd, line, fault, "");
}

int frontend_bad_option(const struct cmd *cmd, const struct cmdline *line)
{
	const struct bad_option *bad = &line->bad;

	switch (bad->error) {
	case OPTION_AMBIGUOUS:
		return usage_error(cmd, "'%s' is an ambiguous option",
				   bad->text);
	case OPTION_LACKS_VALUE:
		if (bad->opt->missing)
			return usage_error(cmd, "%s", bad->opt->missing);
		return usage_error(cmd, "%s needs a value", bad->text);
	case OPTION_TAKES_NO_VALUE:
		return usage_error(cmd, "%s takes no value", bad->text);
	default:
		return report_foreign_option(cmd, line);
	}
}

/* ---- arguments ---- */

static int report_syntax(const struct cmd *cmd, const struct cmdline *line)
{
	const char *subject = cmd->noun->subject;
	const char *syntax = cmd->verb->syntax;
	char fault[ERROR_MAX];

	snprintf(fault, sizeof(fault), "expected %s%s", subject ?: "",
		 subject && *syntax ? " " : "");
	return refer_to_help(cmd, line, fault, syntax);
}

/* Return 0 if the verb has the arguments that it needs, or else the exit status. */
static int check_arguments(const struct cmd *cmd, const struct cmdline *line)
{
	const struct verb *verb = cmd->verb;
	bool lacks_subject = cmd->noun->subject && !cmd->subject;
	bool lacks_command = verb_takes_command(verb) && !cmd->command;

	if (cmd->argc < verb->min && verb->missing)
		return usage_error(cmd, "%s is missing", verb->missing);
	if (cmd->argc < verb->min || lacks_subject || lacks_command)
		return report_syntax(cmd, line);
	if (cmd->argc > verb->max)
		return usage_error(cmd, "too many arguments: '%s'",
				   cmd->argv[verb->max]);
	return 0;
}

/* ---- the whole line ---- */

/* Return 0 if each word of @line is known, or else the exit status. */
static int check_words(const struct cmd *cmd, const struct cmdline *line)
{
	/* Whoever has tried the option of another verb is best served by the help. */
	bool helps_with_option = line->help &&
				 line->bad.error == OPTION_OF_OTHER_VERB;

	/* The word after an unknown option may be its value, and not a wrong noun. */
	if (!cmd->noun && line->begins_with_option &&
	    line->bad.error == OPTION_UNKNOWN)
		return frontend_bad_option(cmd, line);

	/* Without a verb, there is no telling whether an option is valid. */
	if (!cmd->verb && cmd->argc)
		return report_unknown_word(cmd, line);
	if (line->bad.error == OPTION_OK || helps_with_option)
		return 0;
	if (cmd->noun && !cmd->verb)
		return refer_to_help(cmd, line, "a verb is missing", "");
	return frontend_bad_option(cmd, line);
}

bool frontend_accepts(const struct cmd *cmd, const struct cmdline *line,
		      int *status)
{
	*status = EXIT_OK;
	if (line->complete) {
		print_completions(line);
		return false;
	}

	*status = check_words(cmd, line);
	if (*status)
		return false;

	if (line->help) {
		print_help(line);
		return false;
	}
	if (cmd_opt(cmd, "version")) {
		printf("%s %s\n", line->program->name, VERSION);
		return false;
	}

	/* The help shows what is missing. */
	if (!cmd->verb) {
		print_help(line);
		*status = refer_to_help(cmd, line,
					cmd->noun ? "a verb" : "a noun",
					" is missing");
		return false;
	}

	*status = check_arguments(cmd, line);
	return !*status;
}
