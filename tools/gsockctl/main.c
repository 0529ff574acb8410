// SPDX-License-Identifier: GPL-2.0
/* Reads the command line, and runs the verb that it names. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "gsockctl.h"

#define VERSION "0.1"

/**
 * struct line - the command line without its options
 * @words: the words
 * @n: how many
 * @plain: words from this index on came after "--"
 * @help: -h was given
 * @version: -V was given
 * @batch: value of -b, NULL without it
 * @used: letters of other options that were given; not every verb has them
 */
struct line {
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
	{ "--all", 'a' },  { "--batch", 'b' }, { "--details", 'd' },
	{ "--help", 'h' }, { "--json", 'j' },  { "--keep", 'k' },
	{ "--order", 'o' }, { "--watch", 'w' }, { "--version", 'V' },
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

/* ---- options ---- */

static int take_order(struct call *call, const char *word)
{
	call->order = word ? gsock_order_from_name(word) : -1;
	/* cat waits for its own lines, and a best-effort message may get lost. */
	if (call->order >= 0 && call->order != GROUP_ORDER_LOSSY)
		return 0;
	return usage(call,
		     "--order: %s%s%s is not an order: none, fifo, causal, total or safe",
		     word ? "'" : "", word ? word : "nothing",
		     word ? "'" : "");
}

/* The value of an option; @word is NULL if it is missing. */
static int take_value(struct call *call, struct line *line, char letter,
		      const char *word)
{
	if (letter == 'o')
		return take_order(call, word);
	line->batch = word;
	return word ? 0 : usage(call, "--batch: the name of a file is missing");
}

static int take_letter(struct call *call, struct line *line, char letter)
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
		call->json = true;
		return 0;
	case 'd':
		call->details = true;
		return 0;
	case 'w':
		call->watch = true;
		break;
	case 'a':
		call->all = true;
		break;
	case 'k':
		call->keep = true;
		break;
	case 'o':
		break;
	case 'b':
		return 0;
	default:
		return usage(call, "unknown option '-%c'; see gsockctl help",
			     letter);
	}
	if (!strchr(line->used, letter) && n + 1 < sizeof(line->used)) {
		line->used[n] = letter;
		line->used[n + 1] = 0;
	}
	return 0;
}

/*
 * Takes argv[*i], which begins with '-'. If the next word is its value, *i is
 * moved on to that.
 */
static int take_option(struct call *call, struct line *line, char **argv,
		       int *i)
{
	const struct words list = {
		sizeof(option_words) / sizeof(option_words[0]), option_at,
		option_words
	};
	const char *word = argv[*i], *letters = word + 1;
	char one[2] = "";
	int k, ret = 0;

	if (word[1] == '-') {
		k = find_word(&list, word);
		if (k < 0)
			return unknown_word(call, &list, word, "option");
		one[0] = option_words[k].letter;
		letters = one;
	}
	for (; !ret && *letters; letters++) {
		ret = take_letter(call, line, *letters);
		if (ret || (*letters != 'o' && *letters != 'b'))
			continue;
		if (letters[1])
			return take_value(call, line, *letters, letters + 1);
		if (argv[*i + 1])
			++*i;
		else
			return take_value(call, line, *letters, NULL);
		return take_value(call, line, *letters, argv[*i]);
	}
	return ret;
}

static bool is_option(const char *word)
{
	return word[0] == '-' && word[1] && (word[1] < '0' || word[1] > '9');
}

static int take_line(struct call *call, struct line *line, char **argv)
{
	int i, ret;

	line->plain = -1;
	for (i = 1; argv[i]; i++) {
		if (line->plain < 0 && !strcmp(argv[i], "--")) {
			line->plain = line->n;
			continue;
		}
		if (line->plain >= 0 || !is_option(argv[i])) {
			line->words[line->n++] = argv[i];
			continue;
		}
		ret = take_option(call, line, argv, &i);
		if (ret)
			return ret;
	}
	if (line->plain < 0)
		line->plain = line->n;
	return 0;
}

/* ---- words ---- */

/* Does the word @at ask for help? After "--" it may be the name of a group. */
static bool is_help(const struct line *line, int at)
{
	return at >= 0 && at < line->n && at < line->plain &&
	       !strcmp(line->words[at], "help");
}

/* As find_word(), but of several words that begin like that the first counts. */
static int first_word(const struct words *list, const char *word)
{
	int k = find_word(list, word);
	size_t i;

	for (i = 0; k == WORD_AMBIGUOUS; i++)
		if (!strncmp(list->at(list->table, i), word, strlen(word)))
			k = i;
	return k;
}

/* Does the command line mean status: by its first word, or by having none? */
static bool is_status(char **argv)
{
	const struct words list = { n_nouns, noun_at, nouns };
	int k;

	/* After "-b" and "-o" comes a value; status has neither option. */
	for (argv++; *argv && is_option(*argv); argv++)
		if ((*argv)[1] == '-' ? strspn(*argv + 2, "bo") :
					!!strpbrk(*argv, "bo"))
			return false;
	k = *argv ? first_word(&list, *argv) : 0;
	/* A monitor must not take a typing error for "no quorum". */
	return k < 0 ? edit_distance(*argv, "status") <= 2 :
		       nouns[k].verb->run == status;
}

/* If @word is a verb, says which nouns have it. 0: it is none. */
static int verb_alone(const struct call *call, const char *word)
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
	return *with ? usage(call, "'%s' needs a noun before it:%s", word, with) :
		       0;
}

static int find_noun(struct call *call, const char *word,
		     const struct noun **noun)
{
	const struct words list = { n_nouns, noun_at, nouns };
	int k = first_word(&list, word);

	if (k < 0)
		return verb_alone(call, word) ?:
			       unknown_word(call, &list, word, "noun");
	*noun = &nouns[k];
	snprintf(call->name, sizeof(call->name), "%s", (*noun)->name);
	return 0;
}

/* The verb that users of ip(8) mean by "list", "ls" and "delete"; else @word. */
static const char *usual_verb(const char *word)
{
	size_t len = strlen(word);

	if (len && (!strncmp("list", word, len) || !strcmp("ls", word)))
		return "show";
	return len && !strncmp("delete", word, len) ? "del" : word;
}

/* Without a verb it is show. */
static int find_verb(struct call *call, const struct line *line, int *at,
		     const struct noun *noun, const struct verb **verb)
{
	const struct words list = { noun->n, verb_at, noun->verb };
	size_t len = strlen(call->name);
	int k;

	if (!noun->verb[0].name) {
		*verb = &noun->verb[0];
		return 0;
	}
	k = first_word(&list,
		       *at < line->n ? usual_verb(line->words[*at]) : "show");
	if (k < 0)
		return unknown_word(call, &list, line->words[*at], "verb");
	*at += *at < line->n;
	*verb = &noun->verb[k];
	snprintf(call->name + len, sizeof(call->name) - len, " %s",
		 (*verb)->name);
	return 0;
}

static int run_verb(struct call *call, struct line *line, int at,
		    const struct verb *verb)
{
	const char *p;

	for (p = line->used; *p; p++)
		if (!strchr(verb->options, *p))
			return usage(call, "takes no option -%c", *p);
	call->argc = line->n - at;
	call->argv = line->words + at;
	return call->conf ? plan(call, verb->run) : verb->run(call);
}

static int run_line(struct call *call, struct line *line)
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
	ret = find_noun(call, at < line->n ? line->words[at] : "status", &noun);
	if (ret)
		return ret;
	at += at < line->n;
	if (is_help(line, at) || (line->help && at == line->n)) {
		help_noun(noun);
		return EXIT_OK;
	}
	ret = find_verb(call, line, &at, noun, &verb);
	if (ret)
		return ret;
	if (line->help || is_help(line, line->n - 1)) {
		help_verb(noun, verb);
		return EXIT_OK;
	}
	return run_verb(call, line, at, verb);
}

int run_words(struct call *call, char **words, int n)
{
	struct line line = { .words = words, .n = n };

	return run_line(call, &line);
}

int main(int argc, char **argv)
{
	struct call call = { .order = GSOCK_ORDER_DEFAULT };
	struct line line = { };
	int ret;

	call.status = is_status(argv);
	line.words = need(calloc(argc + 1, sizeof(*line.words)));
	ret = take_line(&call, &line, argv);
	if (!ret && line.version)
		puts("gsockctl " VERSION);
	else if (!ret && line.batch && line.n)
		ret = usage(&call, "-b takes a file and nothing else: '%s'",
			    line.words[0]);
	else if (!ret && line.batch)
		ret = run_file(&call, line.batch, false);
	else if (!ret)
		ret = run_line(&call, &line);
	free(line.words);
	if (fflush(stdout) || ferror(stdout)) {
		perror("gsockctl: standard output");
		ret = call.status ? STATUS_UNKNOWN : EXIT_REFUSED;
	}
	return ret;
}
