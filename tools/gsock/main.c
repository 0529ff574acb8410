// SPDX-License-Identifier: GPL-2.0
/* Parse the command line, and run the verb that it names. */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <pwd.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>
#include "help.h"

/* Options of one verb, including the common ones. */
#define OPTS_MAX 32
/* getopt_long() returns this plus the index for an option without a letter. */
#define LONG_ONLY 256

const struct opt common_opts[] = {
	{ "json", 'j', NULL, "print JSON" },
	{ "mode", 0, "MODE", "permissions of a new group (0600)" },
	{ "owner", 0, "USER", "also trust the groups of this user" },
	{ "unsafe", 0, NULL, "run even if the cluster has no quorum rule" },
	{ "help", 'h', NULL, "print help" },
	{ "version", 'V', NULL, "print the version" },
	{}
};

/* Return the number of words of the common option at @word: 0 if it is none. */
static int common_words(const char *word)
{
	const struct opt *o;
	size_t len = strcspn(word, "=");

	for (o = common_opts; o->name && word[0] == '-' && word[1]; o++) {
		if (word[1] == o->letter && !word[2])
			return 1;
		if (word[1] == '-' && len == 2 + strlen(o->name) &&
		    !strncmp(word + 2, o->name, len - 2))
			return o->value && !word[len] ? 2 : 1;
	}
	return 0;
}

static char **skip_common(char **argv)
{
	int n;

	while (*argv && (n = common_words(*argv)))
		argv += argv[1] ? n : 1;
	return argv;
}

/* Return the first word that is no common option, or NULL if it is another option. */
static char **next_word(char **argv)
{
	argv = skip_common(argv);
	return *argv && **argv != '-' ? argv : NULL;
}

static char *take_word(char **word)
{
	char *taken = *word;

	for (; *word; word++)
		word[0] = word[1];
	return taken;
}

/* Remove noun, subject and verb from @argv. Return whether a word named the verb. */
static bool find_verb(struct cmd *cmd, char **argv)
{
	char **word = next_word(argv);
	const struct noun *n;
	const struct verb *v;

	for_each_noun(n)
		if (word && !strcmp(*word, n->name))
			cmd->noun = n;
	if (!cmd->noun)
		return false;
	take_word(word);
	word = next_word(argv);
	if (word && cmd->noun->subject) {
		cmd->subject = take_word(word);
		word = next_word(argv);
	}
	for (v = cmd->noun->verbs; v->run; v++) {
		if (!*v->name) {
			cmd->verb = v;
		} else if (word && !strcmp(*word, v->name)) {
			cmd->verb = v;
			take_word(word);
			return true;
		}
	}
	return false;
}

/* The tables for getopt_long(), and the option behind each of their entries. */
struct getopt_tables {
	const struct opt *opt[OPTS_MAX];
	struct option longs[OPTS_MAX + 1];
	char letters[2 * OPTS_MAX + 2];
	int n;
};

static void add_opts(struct getopt_tables *t, const struct opt *o)
{
	for (; o && o->name && t->n < OPTS_MAX; o++, t->n++) {
		t->opt[t->n] = o;
		t->longs[t->n] =
			(struct option){ o->name, !!o->value, NULL,
					 o->letter ?: LONG_ONLY + t->n };
		if (o->letter)
			sprintf(strchr(t->letters, 0), "%c%s", o->letter,
				o->value ? ":" : "");
	}
}

/* Sort the words into options, arguments and the command. */
static int parse_words(struct cmd *cmd, char **argv)
{
	struct getopt_tables t = { .letters = "-" };
	struct given *given = cmd->given;
	int argc = 0, c, i;

	while (argv[argc])
		argc++;
	add_opts(&t, common_opts);
	add_opts(&t, cmd->verb ? cmd->verb->opts : NULL);
	/* Without a verb, getopt would call the verb's valid options unknown. */
	opterr = !cmd->noun || cmd->verb;
	while ((c = getopt_long(argc, argv, t.letters, t.longs, NULL)) != -1) {
		if (c == '?')
			return -EINVAL;
		if (c == 1)
			cmd->argv[cmd->argc++] = optarg;
		for (i = 0; i < t.n; i++)
			if (t.longs[i].val == c)
				*given++ = (struct given){ t.opt[i],
							   optarg ?: "",
							   cmd->argc };
	}
	if (cmd->verb && strstr(cmd->verb->syntax, "-- "))
		cmd->command = argv[optind] ? argv + optind : NULL;
	else
		while (optind < argc)
			cmd->argv[cmd->argc++] = argv[optind++];
	return 0;
}

/* Report that the place of the verb has an unknown word, or an option. */
static int bad_verb(const struct cmd *cmd)
{
	const struct noun *n = cmd->noun;
	char problem[80] = "an option precedes the verb";

	if (cmd->argc)
		snprintf(problem, sizeof(problem), "unknown verb '%.60s'",
			 cmd->argv[0]);
	return cmd_error(cmd, EXIT_USAGE,
			 "%s; write 'gsock %s%s%s VERB ...', and see "
			 "'gsock %s --help'",
			 problem, n->name, n->subject ? " " : "",
			 n->subject ?: "", n->name);
}

static int check_words(const struct cmd *cmd)
{
	const struct verb *v = cmd->verb;
	const struct noun *n = cmd->noun;

	if (!n && cmd->argc)
		return cmd_error(cmd, EXIT_USAGE,
				 "unknown noun '%s'; see 'gsock --help'",
				 cmd->argv[0]);
	if (!v && cmd->argc)
		return bad_verb(cmd);
	if (!v) {
		help(cmd, false);
		return EXIT_USAGE;
	}
	if (cmd->argc < v->min || cmd->argc > v->max ||
	    (strstr(v->syntax, "-- ") && !cmd->command))
		return cmd_error(cmd, EXIT_USAGE,
				 "expected %s; see 'gsock %s --help'",
				 *v->syntax ? v->syntax : "no argument",
				 n->name);
	return 0;
}

/* Report why parse_words() has failed, or add to the message of getopt. */
static int bad_option(const struct cmd *cmd)
{
	if (cmd->verb)
		return cmd_error(cmd, EXIT_USAGE,
				 "%s must follow '--'; see 'gsock %s --help'",
				 strstr(cmd->verb->syntax, "-- ") ?
					 "the command" :
					 "an argument that begins with a dash",
				 cmd->noun->name);
	if (cmd->noun)
		return bad_verb(cmd);
	return cmd->argc ? check_words(cmd) : EXIT_USAGE;
}

static int open_loop(struct cmd *cmd)
{
	const char *mode = cmd_opt(cmd, "mode"), *owner = cmd_opt(cmd, "owner");
	struct gsock_loop_options options = {
		.size = sizeof(options),
		.flags = cmd_opt(cmd, "unsafe") ? GSOCK_LOOP_UNSAFE : 0,
	};
	const struct passwd *user = owner ? getpwnam(owner) : NULL;
	unsigned long bits = 0600;
	char *end = "";
	int err;

	if (mode)
		bits = strtoul(mode, &end, 8);
	if (*end || bits & ~0666UL || (bits & 0600) != 0600)
		return cmd_error(
			cmd, EXIT_USAGE,
			"--mode: '%s' is not an octal mode from 0600 to 0666",
			mode);
	if (owner && !user && owner[strspn(owner, "0123456789")])
		return cmd_error(cmd, EXIT_USAGE,
				 "--owner: there is no user '%s'", owner);
	options.mode = bits;
	options.owner = user ? user->pw_uid :
			       cmd_num(cmd, "owner", 0, UINT32_MAX - 1, 0);
	err = gsock_loop_new(&cmd->loop, &options);
	if (err)
		return cmd_error(cmd, EXIT_REFUSED, "%s", strerror(-err));
	cmd->loop->single_threaded = true;
	return 0;
}

static int run(struct cmd *cmd, char **argv)
{
	/* completion.bash passes the words before the cursor after this one. */
	bool completing = argv[1] && !strcmp(argv[1], "--complete");
	bool helping = argv[1] && !strcmp(argv[1], "help");
	bool named;

	if (completing || helping)
		take_word(argv + 1);
	named = find_verb(cmd, argv + 1);
	argv[0] = "gsock";
	if (completing)
		complete(cmd, named || *skip_common(argv + 1));
	else if (parse_words(cmd, argv))
		return bad_option(cmd);
	else if (helping || cmd_opt(cmd, "help"))
		help(cmd, named);
	else if (cmd_opt(cmd, "version"))
		puts("gsock " VERSION);
	else {
		cmd->json = cmd_opt(cmd, "json");
		return check_words(cmd)	      ?:
			       open_loop(cmd) ?:
						cmd->verb->run(cmd);
	}
	return EXIT_OK;
}

int main(int argc, char **argv)
{
	static struct cmd cmd;
	size_t letters = 1;
	int status, i;

	/* A socket must not take the place of a closed stream. Using it still fails. */
	for (i = STDIN_FILENO; i <= STDERR_FILENO; i++)
		if (fcntl(i, F_GETFD) < 0 &&
		    open("/dev/null", (i ? O_RDONLY : O_WRONLY) | O_CLOEXEC) <
			    0)
			return EXIT_REFUSED;
	/* Statistics take a mutex for each allocation, and nothing reads them. */
	sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
	/* One word can hold as many short options as it has letters. */
	for (i = 0; i < argc; i++)
		letters += strlen(argv[i]);
	cmd.given = check_alloc(calloc(letters, sizeof(*cmd.given)));
	cmd.argv = check_alloc(calloc(argc + 1, sizeof(*cmd.argv)));
	status = argc ? run(&cmd, argv) : EXIT_USAGE;
	/* The status must still tell whether a change has been made. */
	if (fflush(stdout) || ferror(stdout))
		return cmd_error(&cmd, status ?: EX_IOERR,
				 "cannot write to standard output");
	return status;
}
