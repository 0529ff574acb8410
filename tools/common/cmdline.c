// SPDX-License-Identifier: GPL-2.0
/*
 * The parser of command lines. The valid options depend on the verb, and the verb may
 * follow options, so there are two passes. The first finds the noun and the verb, and
 * removes them. The second sorts the other words into options and arguments.
 */
#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "cmdline.h"
#include "output.h"

/* The most options that are valid at one place of a command line. */
#define SCOPE_MAX 256

/* ---- nouns and verbs ---- */

/* Another word for a verb; a table of them ends with a NULL @word. */
struct synonym {
	const char *word;
	const char *verb;
};

/* These are accepted, as by ip(8). */
static const struct synonym synonyms[] = {
	{ "list", "show" }, { "ls", "show" },	 { "show", "list" },
	{ "ls", "list" },   { "delete", "del" }, {},
};

/* These verbs of other tools are only answered with a suggestion. */
static const struct synonym foreign_verbs[] = {
	{ "set", "put" },
	{ "remove", "del" },
	{ "rm", "del" },
	{ "create", "init" },
	{ "show", "status" },
	{ "status", "show" },
	{ "keep-alive", "keep" },
	{ "timetolive", "show" },
	{},
};

static const char *noun_at(const void *table, size_t i)
{
	return ((const struct noun *)table)[i].name;
}

static const char *verb_at(const void *table, size_t i)
{
	return ((const struct verb *)table)[i].name;
}

struct words noun_words(const struct program *program)
{
	return (struct words){ program->n_nouns, noun_at, program->nouns };
}

struct words verb_words(const struct noun *noun)
{
	struct words list = { 0, verb_at, noun->verbs };

	while (noun->verbs[list.n].run)
		list.n++;
	return list;
}

static bool abbreviates(const char *word, const char *name)
{
	return *word && !strncmp(name, word, strlen(word));
}

static const struct verb *verb_by_name(const struct noun *noun,
				       const char *name)
{
	const struct verb *verb;

	for (verb = noun->verbs; verb->run; verb++)
		if (!strcmp(verb->name, name))
			return verb;
	return NULL;
}

/* Return the verb that applies if none is named, as in "lock NAME", or NULL. */
static const struct verb *nameless_verb(const struct noun *noun)
{
	return verb_by_name(noun, "");
}

static const struct verb *verb_by_synonym(const struct noun *noun,
					  const struct synonym *table,
					  const char *word)
{
	for (; table->word; table++) {
		const struct verb *verb = verb_by_name(noun, table->verb);

		if (verb && !strcmp(table->word, word))
			return verb;
	}
	return NULL;
}

static bool noun_is_destructive(const struct noun *noun)
{
	const struct verb *verb = nameless_verb(noun);

	return verb && verb->destructive;
}

const struct noun *find_noun(const struct program *program, const char *word)
{
	const struct noun *noun, *end = program->nouns + program->n_nouns;

	for (noun = program->nouns; noun < end; noun++)
		if (!strcmp(word, noun->name))
			return noun;

	for (noun = program->nouns; noun < end; noun++)
		if (abbreviates(word, noun->name) && !noun_is_destructive(noun))
			return noun;
	return NULL;
}

const struct verb *find_verb(const struct noun *noun, const char *word)
{
	const struct verb *verb = verb_by_name(noun, word);

	if (!verb)
		verb = verb_by_synonym(noun, synonyms, word);
	if (verb)
		return verb;

	/* In "lock s", the word is the name of a lock. */
	if (nameless_verb(noun))
		return NULL;

	for (verb = noun->verbs; verb->run; verb++)
		if (abbreviates(word, verb->name) && !verb->destructive)
			return verb;
	return abbreviates(word, "list") ? verb_by_name(noun, "show") : NULL;
}

const char *refused_abbreviation(const struct program *program,
				 const struct noun *noun, const char *word)
{
	const struct words names = noun ? verb_words(noun) :
					  noun_words(program);
	size_t i;

	/* Any other name that @word abbreviates would have been accepted. */
	for (i = 0; i < names.n; i++)
		if (abbreviates(word, names.at(names.table, i)))
			return names.at(names.table, i);
	return NULL;
}

bool is_sibling_noun(const struct cmdline *line)
{
	const char *const *noun;

	if (line->noun || !line->argc)
		return false;

	for (noun = line->program->sibling_nouns; *noun; noun++)
		if (!strcmp(*noun, line->argv[0]))
			return true;
	return false;
}

const struct verb *suggest_verb(const struct noun *noun, const char *word)
{
	const struct verb *verb = verb_by_synonym(noun, foreign_verbs, word);
	const struct words names = verb_words(noun);
	int closest;

	if (verb)
		return verb;
	closest = closest_word(&names, word);
	return closest < 0 ? NULL : &noun->verbs[closest];
}

bool verb_takes_command(const struct verb *verb)
{
	return strstr(verb->syntax, "-- ");
}

/* ---- options ---- */

/* The options that are valid at some place. Of two with one letter, the first applies. */
struct scope {
	const struct opt *opt[SCOPE_MAX];
	size_t n;
};

static const char *opt_at(const void *table, size_t i)
{
	return ((const struct scope *)table)->opt[i]->name;
}

static bool scope_has(const struct scope *scope, const char *name)
{
	size_t i;

	for (i = 0; i < scope->n; i++)
		if (!strcmp(scope->opt[i]->name, name))
			return true;
	return false;
}

/* Add those options of the table @opt, which may be NULL, whose names are new. */
static void scope_add(struct scope *scope, const struct opt *opt)
{
	for (; opt && opt->name; opt++) {
		if (scope_has(scope, opt->name))
			continue;
		assert(scope->n < SCOPE_MAX);
		scope->opt[scope->n++] = opt;
	}
}

static void scope_add_noun(struct scope *scope, const struct noun *noun)
{
	const struct verb *verb;

	for (verb = noun->verbs; verb->run; verb++)
		scope_add(scope, verb->opts);
}

/* Return the options that may precede a verb that is not known yet. */
static struct scope leading_scope(const struct cmdline *line)
{
	const struct program *program = line->program;
	struct scope scope = {};
	size_t i;

	scope_add(&scope, program->opts);
	if (line->noun)
		scope_add_noun(&scope, line->noun);
	for (i = 0; i < program->n_nouns; i++)
		scope_add_noun(&scope, &program->nouns[i]);
	return scope;
}

/* Find the option @text, which is "-x" or "--name". A name may be abbreviated. */
static enum option_error scope_find(const struct scope *scope, const char *text,
				    const struct opt **opt)
{
	const struct words names = { scope->n, opt_at, scope };
	size_t i;
	int found;

	if (text[1] != '-') {
		for (i = 0; i < scope->n; i++) {
			*opt = scope->opt[i];
			if ((*opt)->letter == text[1])
				return OPTION_OK;
		}
		*opt = NULL;
		return OPTION_UNKNOWN;
	}

	found = find_word(&names, text + 2);
	if (found >= 0) {
		*opt = scope->opt[found];
		return OPTION_OK;
	}

	*opt = NULL;
	if (found == WORD_AMBIGUOUS)
		return OPTION_AMBIGUOUS;
	found = closest_word(&names, text + 2);
	if (found >= 0)
		*opt = scope->opt[found];
	return OPTION_UNKNOWN;
}

/* Return the option that @line->bad.text names, or set @line->bad and return NULL. */
static const struct opt *find_option(struct cmdline *line,
				     const struct scope *scope)
{
	struct bad_option *bad = &line->bad;
	const struct opt *other;
	struct scope all;

	bad->error = scope_find(scope, bad->text, &bad->opt);
	if (bad->error == OPTION_OK)
		return bad->opt;
	if (bad->error == OPTION_AMBIGUOUS)
		return NULL;

	all = leading_scope(line);
	if (scope_find(&all, bad->text, &other) == OPTION_OK) {
		bad->error = OPTION_OF_OTHER_VERB;
		bad->opt = other;
	}
	return NULL;
}

static void add_given(struct cmdline *line, const struct opt *opt,
		      const char *value)
{
	line->given[line->n_given++] = (struct given){ opt, value, line->argc };
	line->given[line->n_given].opt = NULL;
}

/*
 * The next three functions parse the option word at @word. They return the number of
 * words that they have used, or 0 after setting @line->bad.
 */

/* Record @opt with the value @attached to it or, if that is NULL, with the next word. */
static int take_value(struct cmdline *line, const struct opt *opt, char **word,
		      const char *attached)
{
	if (attached) {
		add_given(line, opt, attached);
		return 1;
	}
	if (!word[1]) {
		line->bad.error = OPTION_LACKS_VALUE;
		return 0;
	}
	add_given(line, opt, word[1]);
	return 2;
}

/* Parse "--name", "--name=VALUE" or "--name VALUE". */
static int parse_long(struct cmdline *line, const struct scope *scope,
		      char **word)
{
	const char *equals = strchr(*word, '=');
	int len = strcspn(*word, "=");
	const struct opt *opt;

	snprintf(line->bad.text, sizeof(line->bad.text), "%.*s", len, *word);
	opt = find_option(line, scope);
	if (!opt)
		return 0;

	if (opt->value)
		return take_value(line, opt, word, equals ? equals + 1 : NULL);
	if (equals) {
		line->bad.error = OPTION_TAKES_NO_VALUE;
		return 0;
	}
	add_given(line, opt, "");
	return 1;
}

/* Parse letters, of which the last may have a value: "-ks", "-ofifo" or "-ko fifo". */
static int parse_letters(struct cmdline *line, const struct scope *scope,
			 char **word)
{
	const struct opt *opt;
	const char *letter;

	for (letter = *word + 1; *letter; letter++) {
		const char *rest = letter + 1;

		sprintf(line->bad.text, "-%c", *letter);
		opt = find_option(line, scope);
		if (!opt)
			return 0;

		if (opt->value)
			return take_value(line, opt, word, *rest ? rest : NULL);
		add_given(line, opt, "");
	}
	return 1;
}

static int parse_option(struct cmdline *line, const struct scope *scope,
			char **word)
{
	if ((*word)[1] == '-')
		return parse_long(line, scope, word);
	return parse_letters(line, scope, word);
}

static bool is_separator(const char *word)
{
	return !strcmp(word, "--");
}

static bool is_option(const char *word)
{
	if (word[0] != '-' || !word[1] || is_separator(word))
		return false;
	return !isdigit((unsigned char)word[1]);
}

const char *given_value(const struct given *given, const char *name)
{
	const char *value = NULL;

	for (; given->opt; given++)
		if (!strcmp(given->opt->name, name))
			value = given->value;
	return value;
}

/* ---- the first pass ---- */

static void forget_options(struct cmdline *line)
{
	line->n_given = 0;
	line->given[0].opt = NULL;
	line->bad.error = OPTION_OK;
}

/* Remove the word at @word from its list, and return it. */
static char *take_word(char **word)
{
	char *taken = *word;

	for (; *word; word++)
		word[0] = word[1];
	return taken;
}

/* Return the place of the first word that may be a noun or a verb, or NULL. */
static char **next_word(struct cmdline *line)
{
	/* In "lock -x show" and "cat -- help", the word is an argument. */
	bool verb_optional = line->noun && nameless_verb(line->noun);
	char **word = line->words;
	struct scope scope = {};

	if (verb_optional)
		scope_add(&scope, line->program->opts);
	else
		scope = leading_scope(line);

	while (*word && is_option(*word)) {
		int used = parse_option(line, &scope, word);

		forget_options(line);
		if (!used && verb_optional)
			return NULL;
		word += used ? used : 1;
	}

	if (*word && is_separator(*word)) {
		if (verb_optional)
			return NULL;
		word++;
	}
	return *word ? word : NULL;
}

/* Like next_word(), but first remove the word "help", unless "--" precedes it. */
static char **next_word_after_help(struct cmdline *line)
{
	char **word = next_word(line);

	if (!word || strcmp(*word, "help"))
		return word;
	if (word > line->words && is_separator(word[-1]))
		return word;

	take_word(word);
	line->help = true;
	return next_word(line);
}

/* Return true if @place has a noun, and all words before it are options of that noun. */
static bool follows_own_options(struct cmdline *line, char **place)
{
	const struct noun *noun = find_noun(line->program, *place);
	char **word = line->words;
	struct scope scope = {};
	int used = 1;

	if (!noun)
		return false;
	scope_add(&scope, line->program->opts);
	scope_add_noun(&scope, noun);

	while (word < place && used && is_option(*word)) {
		used = parse_option(line, &scope, word);
		forget_options(line);
		word += used;
	}
	return word == place;
}

/*
 * Return the place of the noun, for which @guess is the first candidate. A letter can have a
 * value for one noun and none for another, so a guess may be wrong if options precede it.
 */
static char **noun_place_from(struct cmdline *line, char **guess)
{
	char **word;

	if (follows_own_options(line, guess))
		return guess;

	for (word = line->words; *word; word++)
		if (follows_own_options(line, word))
			return word;
	return guess;
}

/* Find the noun. Return the place in @line->words where it was. */
static char **take_noun(struct cmdline *line)
{
	const struct program *program = line->program;
	char **word = next_word_after_help(line);

	if (!word) {
		if (program->default_noun)
			line->noun = find_noun(program, program->default_noun);
		return line->words;
	}

	word = noun_place_from(line, word);
	line->noun = find_noun(program, *word);
	line->noun_named = line->noun;
	if (line->noun)
		take_word(word);
	return word;
}

bool cmdline_has_separator(const struct cmdline *line)
{
	char **word;

	for (word = line->words; *word; word++)
		if (is_separator(*word))
			return true;
	return false;
}

static void take_verb(struct cmdline *line)
{
	const struct program *program = line->program;
	const struct noun *noun = line->noun;
	/* "lock list -- COMMAND" and "lock help -- COMMAND" must run the command. */
	bool literal = nameless_verb(noun) && cmdline_has_separator(line);
	char **word = literal ? next_word(line) : next_word_after_help(line);

	if (word && **word)
		line->verb = literal ? verb_by_name(noun, *word) :
				       find_verb(noun, *word);
	if (line->verb) {
		take_word(word);
		line->verb_named = true;
		return;
	}

	/* Any other word is an argument of the nameless verb, if there is one. */
	line->verb = nameless_verb(noun);
	if (!line->verb && !word && program->default_verb)
		line->verb = find_verb(noun, program->default_verb);
}

/* ---- the second pass ---- */

/* Return the valid options. After the noun, the verb may redefine a common option. */
static struct scope verb_scope(const struct cmdline *line, bool after_noun)
{
	const struct opt *own = line->verb ? line->verb->opts : NULL;
	struct scope scope = {};

	if (after_noun)
		scope_add(&scope, own);
	scope_add(&scope, line->program->opts);
	scope_add(&scope, own);
	return scope;
}

/* Parse the words up to "--". Return the first word after that. */
static char **parse_words(struct cmdline *line, char **noun_place)
{
	struct bad_option first_bad = {};
	char **word = line->words;

	while (*word && !is_separator(*word)) {
		struct scope scope;
		int used;

		if (!is_option(*word)) {
			line->argv[line->argc++] = *word++;
			continue;
		}

		scope = verb_scope(line, word >= noun_place);
		used = parse_option(line, &scope, word);

		/* The later options may tell what the user has meant. */
		if (!used && first_bad.error == OPTION_OK)
			first_bad = line->bad;
		word += used ? used : 1;
	}

	line->bad = first_bad;
	return *word ? word + 1 : word;
}

static void take_trailing_help(struct cmdline *line)
{
	if (!line->argc || strcmp(line->argv[line->argc - 1], "help"))
		return;
	if (line->argc > 1 && line->program->arguments_are_data)
		return;

	line->argv[--line->argc] = NULL;
	line->help = true;
}

/* Handle the words after "--", of which there may be none. */
static void take_literal_words(struct cmdline *line, char **word)
{
	if (!*word)
		take_trailing_help(line);

	if (*word && line->verb && verb_takes_command(line->verb)) {
		line->command = word;
		return;
	}
	while (*word)
		line->argv[line->argc++] = *word++;
}

static void take_subject(struct cmdline *line)
{
	if (!line->verb || !line->noun->subject || !line->argc)
		return;

	line->subject = take_word(line->argv);
	line->argc--;
}

static void *new_array(size_t n, size_t size)
{
	/* One more element ends the list. */
	return check_alloc(calloc(n + 1, size));
}

void cmdline_parse(struct cmdline *line, const struct program *program,
		   int argc, char **argv)
{
	char **noun_place, **literal;
	size_t letters = 0;
	int i;

	*line = (struct cmdline){ .program = program };
	line->words = new_array(argc, sizeof(*line->words));
	line->argv = new_array(argc, sizeof(*line->argv));
	for (i = 0; i < argc; i++) {
		line->words[i] = argv[i];
		letters += strlen(argv[i]);
	}
	/* One word can hold as many short options as it has letters. */
	line->given = new_array(letters, sizeof(*line->given));

	line->begins_with_option = argc && is_option(argv[0]);
	line->complete = argc && !strcmp(argv[0], "--complete");
	if (line->complete)
		take_word(line->words);

	noun_place = take_noun(line);
	if (line->noun)
		take_verb(line);

	literal = parse_words(line, noun_place);
	take_literal_words(line, literal);
	take_subject(line);
	if (given_value(line->given, "help"))
		line->help = true;
}

void cmdline_free(struct cmdline *line)
{
	free(line->words);
	free(line->argv);
	free(line->given);
}
