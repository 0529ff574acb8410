// SPDX-License-Identifier: GPL-2.0
/*
 * Check the command line, and run the verb that it names.
 *
 * A command is "gsock NOUN VERB ...". Each noun, such as lock, has a file in
 * cmd/, whose NOUN() places it in the linker section between __start_nouns and
 * __stop_nouns.
 */
#include <pwd.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>
#include "cmd.h"
#include "help.h"
#include "init.h"

/* A group's mode permits reading and writing, at least to its owner. */
#define MODE_MIN 0600UL
#define MODE_MAX 0666UL

static const struct opt common_opts[] = {
	{ "json", 'j', NULL, "print JSON" },
	{ "mode", 0, "MODE", "permissions of a new group (0600)" },
	{ "owner", 0, "USER", "also trust the groups of this user" },
	{ "secure", 0, NULL, "run only while all packets are encrypted" },
	{ "help", 'h', NULL, "print help" },
	{ "version", 'V', NULL, "print the version", .alone = true },
	{}
};

static const char *const gsockctl_nouns[] = {
	"access", "bearer", "cat",    "cluster", "container", "counters",
	"group",  "key",    "member", "metrics", "monitor",   "node",
	"peer",	  "perf",   "ping",   "restore", "save",      "socket",
	"tap",	  "top",    "why",    NULL
};

/* main() adds the number of nouns, which only the linker knows. */
static struct program program = {
	.name = "gsock",
	.what = "Usage: gsock NOUN [VERB] [OPTION]... [ARGUMENT]...",
	.section = 1,
	.page_per_noun = true,
	.nouns = __start_nouns,
	.opts = common_opts,
	.arguments_are_data = true,
	.sibling = "gsockctl",
	.sibling_nouns = gsockctl_nouns,
};

/* ---- errors in the command line ---- */

static int report_unknown_noun(const struct cmd *cmd)
{
	const struct words nouns = noun_words(&program);
	const char *word = cmd->argv[0];
	int closest = closest_word(&nouns, word);

	if (closest >= 0)
		return cmd_error(cmd, EXIT_USAGE,
				 "unknown noun '%s'; did you mean '%s'?", word,
				 program.nouns[closest].name);
	return cmd_error(cmd, EXIT_USAGE,
			 "unknown noun '%s'; see 'gsock --help'", word);
}

/* Report the unknown word in the place of the verb. */
static int report_bad_verb(const struct cmd *cmd)
{
	const struct noun *noun = cmd->noun;
	const char *word = cmd->argv[0];
	const char *full = refused_abbreviation(&program, noun, word);
	const struct verb *meant = suggest_verb(noun, word);
	const struct verb *next = NULL;

	if (full)
		return cmd_error(cmd, EXIT_USAGE, WRITE_IN_FULL, full);

	/* If the next word is a verb, the fault is the order of the words. */
	if (cmd->argc > 1)
		next = find_verb(noun, cmd->argv[1]);
	if (next && !strcmp(next->name, cmd->argv[1]))
		return cmd_error(
			cmd, EXIT_USAGE,
			"unknown verb '%s'; write 'gsock %s %s %s ...'", word,
			noun->name, next->name, word);

	if (meant)
		return cmd_error(cmd, EXIT_USAGE,
				 "unknown verb '%s'; did you mean '%s'?", word,
				 meant->name);
	return cmd_error(cmd, EXIT_USAGE,
			 "unknown verb '%s'; see 'gsock %s --help'", word,
			 noun->name);
}

static int report_unknown_option(const struct cmd *cmd,
				 const struct cmdline *line)
{
	const struct bad_option *bad = &line->bad;
	bool misspelled = bad->error == OPTION_UNKNOWN && bad->opt;

	if (misspelled)
		cmd_error(cmd, EXIT_USAGE,
			  "unrecognized option '%s'; did you mean '--%s'?",
			  bad->text, bad->opt->name);
	else
		cmd_error(cmd, EXIT_USAGE, "unrecognized option '%s'",
			  bad->text);
	if (!cmd->verb)
		return EXIT_USAGE;

	/* Unless the line has a "--", the word may belong after one. */
	if (!cmdline_has_separator(line) && verb_takes_command(cmd->verb))
		return cmd_error(cmd, EXIT_USAGE,
				 "the command must follow '--'; "
				 "see 'gsock %s --help'",
				 cmd->noun->name);
	if (!cmdline_has_separator(line) && !misspelled)
		return cmd_error(cmd, EXIT_USAGE,
				 "see 'gsock %s --help' for the options; an "
				 "argument that begins with a dash must "
				 "follow '--'",
				 cmd->noun->name);
	return cmd_error(cmd, EXIT_USAGE, "see 'gsock %s --help'",
			 cmd->noun->name);
}

static int report_bad_option(const struct cmd *cmd, const struct cmdline *line)
{
	const struct bad_option *bad = &line->bad;

	/* Without a verb, there is no telling whether the option is valid. */
	if (cmd->noun && !cmd->verb && !cmd->argc)
		return cmd_error(cmd, EXIT_USAGE,
				 "a verb is missing; see 'gsock %s --help'",
				 cmd->noun->name);
	if (cmd->noun && !cmd->verb)
		return report_bad_verb(cmd);
	if (!cmd->noun && cmd->argc)
		return report_unknown_noun(cmd);

	if (bad->error == OPTION_LACKS_VALUE)
		return cmd_error(cmd, EXIT_USAGE, "%s needs a value",
				 bad->text);
	if (bad->error == OPTION_TAKES_NO_VALUE)
		return cmd_error(cmd, EXIT_USAGE, "%s takes no value",
				 bad->text);
	if (bad->error == OPTION_AMBIGUOUS)
		return cmd_error(cmd, EXIT_USAGE, "option '%s' is ambiguous",
				 bad->text);
	return report_unknown_option(cmd, line);
}

static int report_syntax(const struct cmd *cmd)
{
	const struct noun *noun = cmd->noun;
	const char *syntax = cmd->verb->syntax;

	if (noun->subject)
		return cmd_error(cmd, EXIT_USAGE,
				 "expected %s %s; see 'gsock %s --help'",
				 noun->subject, syntax, noun->name);
	return cmd_error(cmd, EXIT_USAGE, "expected %s; see 'gsock %s --help'",
			 *syntax ? syntax : "no argument", noun->name);
}

/* Check that there is a verb, with the arguments that it needs. */
static int check_words(const struct cmd *cmd, const struct cmdline *line)
{
	const struct verb *verb = cmd->verb;
	bool lacks_command;

	if (!verb) {
		print_help(line);
		return EXIT_USAGE;
	}

	if (cmd->noun->subject && !cmd->subject)
		return report_syntax(cmd);

	lacks_command = verb_takes_command(verb) && !cmd->command;
	if (cmd->argc < verb->min || cmd->argc > verb->max || lacks_command)
		return report_syntax(cmd);
	return 0;
}

/* ---- the common options ---- */

static int parse_mode(const struct cmd *cmd, struct gsock_loop_options *options)
{
	const char *text = cmd_opt(cmd, "mode");
	unsigned long mode;
	char *end;

	options->mode = MODE_MIN;
	if (!text)
		return 0;

	mode = strtoul(text, &end, 8);
	if (*end || (mode & ~MODE_MAX) || (mode & MODE_MIN) != MODE_MIN)
		return cmd_error(
			cmd, EXIT_USAGE,
			"--mode: '%s' is not an octal mode from 0600 to 0666",
			text);
	options->mode = mode;
	return 0;
}

static int parse_owner(const struct cmd *cmd,
		       struct gsock_loop_options *options)
{
	const char *text = cmd_opt(cmd, "owner");
	const struct passwd *user;

	if (!text)
		return 0;

	user = getpwnam(text);
	if (user) {
		options->owner = user->pw_uid;
		return 0;
	}

	if (text[strspn(text, "0123456789")])
		return cmd_error(cmd, EXIT_USAGE,
				 "--owner: there is no user '%s'", text);
	options->owner = cmd_num(cmd, "owner", 0, UINT32_MAX - 1, 0);
	return 0;
}

static void report_unconfigured(void)
{
	fputs("gsock: waiting: " KIT_NOT_CONFIGURED "\n", stderr);
}

static int open_loop(struct cmd *cmd)
{
	struct gsock_loop_options options = GSOCK_INIT(options);
	int status, err;

	if (cmd_opt(cmd, "secure"))
		options.flags |= GSOCK_LOOP_SECURE;
	status = parse_mode(cmd, &options);
	if (status)
		return status;
	status = parse_owner(cmd, &options);
	if (status)
		return status;

	err = gsock_loop_new(&cmd->loop, &options);
	if (err)
		return cmd_error(cmd, EXIT_REFUSED, "%s", strerror(-err));
	cmd->loop->on_unconfigured = report_unconfigured;
	return 0;
}

/* ---- running the command ---- */

static int run(struct cmd *cmd, const struct cmdline *line)
{
	int status;

	if (line->complete) {
		print_completions(line);
		return EXIT_OK;
	}
	if (sibling_noun(line))
		return cmd_error(cmd, EXIT_USAGE, SIBLING_NOUN,
				 sibling_noun(line), program.sibling);
	if (line->bad.error != OPTION_OK)
		return report_bad_option(cmd, line);
	if (!cmd->noun && cmd->argc)
		return report_unknown_noun(cmd);
	if (!cmd->verb && cmd->argc)
		return report_bad_verb(cmd);
	if (line->help) {
		print_help(line);
		return EXIT_OK;
	}
	if (cmd_opt(cmd, "version")) {
		puts("gsock " VERSION);
		return EXIT_OK;
	}

	status = check_words(cmd, line);
	if (status)
		return status;
	status = open_loop(cmd);
	if (status)
		return status;
	return cmd->verb->run(cmd);
}

int main(int argc, char **argv)
{
	static struct cmdline line;
	static struct cmd cmd;
	int status;

	if (!argc)
		return EXIT_USAGE;
	end_on_signals_as_init();
	if (!reserve_standard_streams())
		return EXIT_REFUSED;
	/* Statistics take a mutex for each allocation, and nothing reads them. */
	sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);

	program.n_nouns = __stop_nouns - __start_nouns;
	cmdline_parse(&line, &program, argc - 1, argv + 1);
	cmd = (struct cmd){
		.noun = line.noun,
		.verb = line.verb,
		.subject = line.subject,
		.argc = line.argc,
		.argv = line.argv,
		.command = line.command,
		.given = line.given,
		.json = given_value(line.given, "json"),
	};
	status = run(&cmd, &line);

	/* The status must still tell whether a change has been made. */
	if (fflush(stdout) || ferror(stdout))
		return cmd_error(&cmd, status ? status : EX_IOERR,
				 "cannot write to standard output");
	return status;
}
