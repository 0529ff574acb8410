// SPDX-License-Identifier: GPL-2.0
/* Parse the command line, in the style of ip(8), and dispatch to the verb. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "main.h"
#include "args.h"
#include "commands.h"
#include "conf.h"
#include "keyfile.h"
#include "cmd/batch.h"
#include "cmd/status.h"

/**
 * struct cmdline - the command line after its options have been removed
 * @words: the remaining arguments
 * @n: number of @words
 * @plain: index of the first argument after "--"
 * @help: -h was given
 * @version: -V was given
 * @batch: argument of -b, or NULL
 * @used: letters of the options given that only some verbs accept
 */
struct cmdline {
	char **words;
	int n;
	int plain;
	bool help;
	bool version;
	const char *batch;
	char used[8];
};

static const struct option_word {
	const char *word;
	char letter;
} option_words[] = {
	{ "--all", 'a' },   { "--batch", 'b' },	 { "--details", 'd' },
	{ "--help", 'h' },  { "--json", 'j' },	 { "--keep", 'k' },
	{ "--order", 'o' }, { "--watch", 'w' },	 { "--version", 'V' },
	{ "--force", 'f' }, { "--secure", 's' },
	{ "--count", 'c' }, { "--interval", 'i' }, { "--timeout", 'W' },
};

static const char *option_at(const void *table, size_t i)
{
	return ((const struct option_word *)table)[i].word;
}

static const char *noun_at(const void *table, size_t i)
{
	return ((const struct noun *)table)[i].name;
}

static const char *verb_at(const void *table, size_t i)
{
	return ((const struct verb *)table)[i].name;
}

/* Like find_word(), but resolve an ambiguous prefix to the first match. */
static int first_word(const struct words *list, const char *word)
{
	int k = find_word(list, word);
	size_t i;

	for (i = 0; k == WORD_AMBIGUOUS; i++)
		if (!strncmp(list->at(list->table, i), word, strlen(word)))
			k = i;
	return k;
}

/* ---- options ---- */

static int parse_order(struct cmd *cmd, const char *word)
{
	cmd->order = word ? gsock_order_from_name(word) : -1;
	/* cat waits for its own lines, and a best-effort message may be lost. */
	if (cmd->order >= 0 && cmd->order != GROUP_ORDER_LOSSY)
		return 0;
	return usage_error(
		cmd,
		"--order: %s%s%s is not an order: none, fifo, causal, total or safe",
		word ? "'" : "", word ? word : "nothing", word ? "'" : "");
}

/* The options that take an argument. */
#define VALUE_LETTERS "bciWo"

/* Parse the argument of such an option. @word is NULL if it is missing. */
static int parse_value(struct cmd *cmd, struct cmdline *line, char letter,
		       const char *word)
{
	if (letter == 'o')
		return parse_order(cmd, word);
	if (letter != 'b') {
		*(letter == 'c' ? &cmd->count :
		  letter == 'i' ? &cmd->interval :
				  &cmd->timeout) = word;
		return word ? 0 :
			      usage_error(cmd, "-%c: a number is missing",
					  letter);
	}
	line->batch = word;
	return word ? 0 :
		      usage_error(cmd,
				  "--batch: the name of a file is missing");
}

static int parse_letter(struct cmd *cmd, struct cmdline *line, char letter)
{
	size_t n = strlen(line->used);

	switch (letter) {
	case 'h':
		line->help = true;
		return 0;
	case 'V':
		line->version = true;
		return 0;
	case 'j':
		cmd->json = true;
		return 0;
	case 'd':
		cmd->details = true;
		return 0;
	case 'w':
		cmd->watch = true;
		break;
	case 'a':
		cmd->all = true;
		break;
	case 'k':
		cmd->keep = true;
		break;
	case 's':
		cmd->secure = true;
		break;
	case 'f':
		cmd->force = true;
		break;
	case 'o':
	case 'c':
	case 'i':
	case 'W':
		break;
	case 'b':
		return 0;
	default:
		return usage_error(
			cmd, "unknown option '-%c'; see gsockctl help", letter);
	}
	if (!strchr(line->used, letter) && n + 1 < sizeof(line->used)) {
		line->used[n] = letter;
		line->used[n + 1] = 0;
	}
	return 0;
}

/*
 * Parse argv[*i], which begins with '-'. Advance *i if the option consumes the
 * next argument.
 */
static int parse_option(struct cmd *cmd, struct cmdline *line, char **argv,
			int *i)
{
	const struct words list = { sizeof(option_words) /
					    sizeof(option_words[0]),
				    option_at, option_words };
	const char *word = argv[*i], *letters = word + 1;
	char one[2] = "";
	int k, ret = 0;

	if (word[1] == '-') {
		k = find_word(&list, word);
		if (k < 0)
			return unknown_word(cmd, &list, word, "option");
		one[0] = option_words[k].letter;
		letters = one;
	}
	for (; !ret && *letters; letters++) {
		ret = parse_letter(cmd, line, *letters);
		if (ret || !strchr(VALUE_LETTERS, *letters))
			continue;
		if (letters[1])
			return parse_value(cmd, line, *letters, letters + 1);
		if (argv[*i + 1])
			++*i;
		else
			return parse_value(cmd, line, *letters, NULL);
		return parse_value(cmd, line, *letters, argv[*i]);
	}
	return ret;
}

static bool is_option(const char *word)
{
	return word[0] == '-' && word[1] && (word[1] < '0' || word[1] > '9');
}

/* Return true if the verb of @line parses the option @word itself. */
static bool is_own_option(const struct cmdline *line, const char *word)
{
	const struct words list = { n_nouns, noun_at, nouns };
	int k = line->n ? first_word(&list, line->words[0]) : -1;

	return k >= 0 && !strcmp(nouns[k].verb->options, OWN_OPTIONS) &&
	       strcmp(word, "-h") && strcmp(word, "--help") &&
	       strcmp(word, "-j") && strcmp(word, "--json");
}

static int parse_cmdline(struct cmd *cmd, struct cmdline *line, char **argv)
{
	int i, ret;

	line->plain = -1;
	for (i = 1; argv[i]; i++) {
		if (line->plain < 0 && !strcmp(argv[i], "--")) {
			line->plain = line->n;
			continue;
		}
		if (line->plain >= 0 || !is_option(argv[i]) ||
		    is_own_option(line, argv[i])) {
			line->words[line->n++] = argv[i];
			continue;
		}
		ret = parse_option(cmd, line, argv, &i);
		if (ret)
			return ret;
	}
	if (line->plain < 0)
		line->plain = line->n;
	return 0;
}

/* ---- nouns and verbs ---- */

/* Return true if argument @at is "help". After "--" that word is a group name. */
static bool is_help(const struct cmdline *line, int at)
{
	return at >= 0 && at < line->n && at < line->plain &&
	       !strcmp(line->words[at], "help");
}

/* Return true if the command is status, explicitly or because it has no noun. */
static bool is_status(char **argv)
{
	const struct words list = { n_nouns, noun_at, nouns };
	int k;

	/* status accepts none of the options that take an argument. */
	for (argv++; *argv && is_option(*argv); argv++)
		if ((*argv)[1] == '-' ? strspn(*argv + 2, "bcito") :
					!!strpbrk(*argv, VALUE_LETTERS))
			return false;
	k = *argv ? first_word(&list, *argv) : 0;
	/* A monitoring script must not mistake a usage error (2) for "no quorum" (2). */
	return k < 0 ? edit_distance(*argv, "status") <= 2 :
		       nouns[k].verb->run == status_run;
}

/*
 * If @word is a verb, print the nouns that have it and return the exit status.
 * Otherwise return 0.
 */
static int report_missing_noun(const struct cmd *cmd, const char *word)
{
	char with[128] = "";
	size_t i, v;

	for (i = 0; i < n_nouns; i++)
		for (v = 0; v < nouns[i].n; v++)
			if (nouns[i].verb[v].name &&
			    !strcmp(nouns[i].verb[v].name, word))
				snprintf(with + strlen(with),
					 sizeof(with) - strlen(with), " %s",
					 nouns[i].name);
	return *with ? usage_error(cmd, "'%s' needs a noun before it:%s", word,
				   with) :
		       0;
}

static int find_noun(struct cmd *cmd, const char *word,
		     const struct noun **noun)
{
	const struct words list = { n_nouns, noun_at, nouns };
	int k = first_word(&list, word);

	if (k < 0)
		return report_missing_noun(cmd, word) ?:
			       unknown_word(cmd, &list, word, "noun");
	*noun = &nouns[k];
	snprintf(cmd->name, sizeof(cmd->name), "%s", (*noun)->name);
	return 0;
}

/* Map the ip(8) verbs "list", "ls" and "delete" to ours. Return any other @word as is. */
static const char *verb_alias(const char *word)
{
	size_t len = strlen(word);

	if (len && (!strncmp("list", word, len) || !strcmp("ls", word)))
		return "show";
	return len && !strncmp("delete", word, len) ? "del" : word;
}

/* Look up the verb of @noun. The default is "show". */
static int find_verb(struct cmd *cmd, const struct cmdline *line, int *at,
		     const struct noun *noun, const struct verb **verb)
{
	const struct words list = { noun->n, verb_at, noun->verb };
	size_t len = strlen(cmd->name);
	int k;

	if (!noun->verb[0].name) {
		*verb = &noun->verb[0];
		return 0;
	}
	if (*at == line->n && find_word(&list, "show") < 0)
		return usage_error(cmd,
				   "a verb is missing; see gsockctl %s help",
				   noun->name);
	k = first_word(&list,
		       *at < line->n ? verb_alias(line->words[*at]) : "show");
	if (k < 0)
		return unknown_word(cmd, &list, line->words[*at], "verb");
	*at += *at < line->n;
	*verb = &noun->verb[k];
	snprintf(cmd->name + len, sizeof(cmd->name) - len, " %s",
		 (*verb)->name);
	return 0;
}

static int run_verb(struct cmd *cmd, struct cmdline *line, int at,
		    const struct verb *verb)
{
	const char *p;

	for (p = line->used; *p; p++)
		if (!strchr(verb->options, *p))
			return usage_error(cmd, "takes no option -%c", *p);
	cmd->argc = line->n - at;
	cmd->argv = line->words + at;
	return cmd->conf ? conf_plan(cmd, verb->run) : verb->run(cmd);
}

static int run_line(struct cmd *cmd, struct cmdline *line)
{
	const struct noun *noun = NULL;
	const struct verb *verb = NULL;
	int at = 0, ret;

	if (is_help(line, 0)) {
		line->help = true;
		at++;
	}
	if (at == line->n && line->help) {
		help_all();
		return EXIT_OK;
	}
	ret = find_noun(cmd, at < line->n ? line->words[at] : "status", &noun);
	if (ret)
		return ret;
	at += at < line->n;
	if (is_help(line, at) || (line->help && at == line->n)) {
		help_noun(noun);
		return EXIT_OK;
	}
	ret = find_verb(cmd, line, &at, noun, &verb);
	if (ret)
		return ret;
	if (line->help || is_help(line, line->n - 1)) {
		help_verb(noun, verb);
		return EXIT_OK;
	}
	return run_verb(cmd, line, at, verb);
}

/* Refuse a secret among the @n @words before an error message can repeat it. */
static int check_no_secret(const struct cmd *cmd, char **words, int n)
{
	while (n--)
		if (keyfile_is_secret(words[n]))
			return usage_error(
				cmd,
				"a secret key is accepted only in a key file, "
				"because other users may see %s: generate a "
				"new key, and name its id",
				cmd->file ? "this file" : "a command line");
	return 0;
}

int run_words(struct cmd *cmd, char **words, int n)
{
	struct cmdline line = { .words = words, .n = n };

	/* Of the options, a file has only this one, as the last word. */
	cmd->force = !strcmp(words[n - 1], "--force");
	if (cmd->force) {
		line.used[0] = 'f';
		line.n--;
	}
	return check_no_secret(cmd, words, n) ?: run_line(cmd, &line);
}

int main(int argc, char **argv)
{
	struct cmd cmd = { .order = GROUP_ORDER_DEFAULT };
	struct cmdline line = {};
	int ret;

	cmd.status = is_status(argv);
	line.words = check_alloc(calloc(argc + 1, sizeof(*line.words)));
	ret = check_no_secret(&cmd, argv + 1, argc - 1) ?:
		      parse_cmdline(&cmd, &line, argv);
	if (!ret && line.version)
		puts("gsockctl " VERSION);
	else if (!ret && line.batch && cmd.force)
		ret = usage_error(
			&cmd,
			"-b: put --force at the end of the line that needs it");
	else if (!ret && line.batch && line.n)
		ret = usage_error(&cmd,
				  "-b takes a file and nothing else: '%s'",
				  line.words[0]);
	else if (!ret && line.batch)
		ret = batch_run_file(&cmd, line.batch, false);
	else if (!ret)
		ret = run_line(&cmd, &line);
	free(line.words);
	if (fflush(stdout) || ferror(stdout)) {
		perror("gsockctl: standard output");
		ret = cmd.status ? STATUS_UNKNOWN : EXIT_REFUSED;
	}
	return ret;
}
