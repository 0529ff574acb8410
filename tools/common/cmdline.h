/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The command line of gsockctl and gsock:
 *
 *	PROGRAM NOUN [VERB] [OPTION | ARGUMENT]... [-- WORD...]
 *
 * As in ip(8), nouns and verbs may be abbreviated, and the first match applies. A
 * destructive command must be written in full. An option may also precede its verb,
 * and a negative number is an argument.
 *
 * A program describes its commands in tables. The parser, the help texts and the
 * completions all work from these tables. The parser prints nothing; frontend.c
 * reports what it has found.
 */
#ifndef TOOLS_CMDLINE_H
#define TOOLS_CMDLINE_H

#include <stdbool.h>
#include <stddef.h>
#include "parse.h"

/* A running command; see command.h. */
struct cmd;

/**
 * struct opt - an option; a table of options ends with a NULL @name
 * @name: the long form, without the dashes
 * @letter: the short form, or 0
 * @value: placeholder for its value, such as "TIME"; NULL if it takes none
 * @what: description, for the help text; may have several lines
 * @missing: the error message if the value is missing, or NULL for a general one
 * @alone: the option replaces a command, so it is not completed after a noun
 */
struct opt {
	const char *name;
	char letter;
	const char *value;
	const char *what;
	const char *missing;
	bool alone;
};

/**
 * struct verb - a subcommand of a noun; a table of verbs ends with a NULL @run
 * @name: the word; "" for the verb that applies when no other is named
 * @run: returns the exit status
 * @syntax: the arguments, for the help text. A lower-case word after "[" is completed
 *	as a keyword. If they contain "-- ", the words after "--" are a command,
 *	which must be given.
 * @what: description, for the help text; may have several lines
 * @min: least number of arguments
 * @max: greatest number of arguments
 * @opts: the options besides the common ones, or NULL
 * @missing: what is missing if there are fewer than @min arguments, or NULL
 * @example: sample command lines, for the help text, or NULL
 * @destructive: it discards data or state, or ends the work of others. No abbreviation
 *	selects it, nor its noun if @name is "".
 */
struct verb {
	const char *name;
	int (*run)(struct cmd *cmd);
	const char *syntax;
	const char *what;
	int min;
	int max;
	const struct opt *opts;
	const char *missing;
	const char *example;
	bool destructive;
};

/**
 * struct noun - the first word of a command line
 * @name: the word
 * @subject: placeholder for a first argument that all its verbs take, or NULL. The
 *	syntax and the limits of each verb describe the further arguments.
 * @what: description, for the help text
 * @verbs: the verbs; an empty table if another program has them
 * @experimental: any release may change or remove it, which the help text says
 * @page: the noun whose manual page describes this one too, or NULL
 */
struct noun {
	const char *name;
	const char *subject;
	const char *what;
	const struct verb *verbs;
	bool experimental;
	const char *page;
};

/**
 * struct program - all commands of a program
 * @name: the name of the program
 * @what: the first line of its help text
 * @notes: the last paragraph of its help text, or NULL
 * @section: the section of its manual pages
 * @page_per_noun: each noun has a manual page, PROGRAM-NOUN
 * @nouns: the nouns
 * @n_nouns: the number of @nouns
 * @opts: the common options, which all commands accept; one of them is "help"
 * @default_noun: the noun of a command line that has none, or NULL
 * @default_verb: the verb of a command line that has none, or NULL
 * @arguments_are_data: a last word "help" after other arguments is an argument too,
 *	such as the value of a key, and does not ask for the help text
 * @errors_begin_with_command: an error begins with "PROGRAM NOUN VERB: ", and not with
 *	"PROGRAM: NOUN VERB: "
 * @sibling: the other program, with which users confuse this one
 * @sibling_nouns: the nouns that only @sibling has, ending with NULL
 */
struct program {
	const char *name;
	const char *what;
	const char *notes;
	int section;
	bool page_per_noun;
	const struct noun *nouns;
	size_t n_nouns;
	const struct opt *opts;
	const char *default_noun;
	const char *default_verb;
	bool arguments_are_data;
	bool errors_begin_with_command;
	const char *sibling;
	const char *const *sibling_nouns;
};

/* An option as it was given, after @argc arguments. @value is "" if it takes none. */
struct given {
	const struct opt *opt;
	const char *value;
	int argc;
};

enum option_error {
	OPTION_OK,
	OPTION_UNKNOWN,
	/* An abbreviation matches several options. */
	OPTION_AMBIGUOUS,
	/* The option is one of another verb. */
	OPTION_OF_OTHER_VERB,
	OPTION_LACKS_VALUE,
	OPTION_TAKES_NO_VALUE,
};

/**
 * struct bad_option - the first invalid option of a command line
 * @error: the fault, or OPTION_OK if all options are valid
 * @text: the option with its dashes and without a value, truncated if necessary
 * @opt: the option; for OPTION_UNKNOWN a similar one. May be NULL.
 */
struct bad_option {
	enum option_error error;
	char text[64];
	const struct opt *opt;
};

/**
 * struct cmdline - a parsed command line, whose strings are those of main()
 * @program: the tables
 * @noun: the noun, or NULL. An unknown noun is @argv[0].
 * @verb: the verb, or NULL. An unknown verb is @argv[0].
 * @noun_named: a word has named @noun, so it is not the default
 * @verb_named: a word has named @verb, so it is not the default
 * @subject: the first argument if @noun has a subject, or NULL; it is not in @argv
 * @argc: the number of arguments, which has not been checked against @verb
 * @argv: the arguments, without options, ending with NULL
 * @command: the command after "--", ending with NULL; or NULL
 * @given: the options in their order, ending with a NULL @opt
 * @n_given: the number of options in @given
 * @help: the option --help or the word "help" was given
 * @complete: the first word is "--complete", which completion.bash passes
 * @begins_with_option: the first word is an option
 * @bad: the first invalid option
 * @words: storage for @command
 */
struct cmdline {
	const struct program *program;
	const struct noun *noun;
	const struct verb *verb;
	bool noun_named;
	bool verb_named;
	const char *subject;
	int argc;
	char **argv;
	char **command;
	struct given *given;
	size_t n_given;
	bool help;
	bool complete;
	bool begins_with_option;
	struct bad_option bad;
	char **words;
};

/* Parse the @argc words of @argv, which follow the name of the program, into @line. */
void cmdline_parse(struct cmdline *line, const struct program *program,
		   int argc, char **argv);
void cmdline_free(struct cmdline *line);
/* Return true if one of the words of @line is "--". */
bool cmdline_has_separator(const struct cmdline *line);

/* Return the last value in @given of the option with the long form @name, or NULL. */
const char *given_value(const struct given *given, const char *name);
/* Return true if the words after "--" are a command for @verb to run. */
bool verb_takes_command(const struct verb *verb);

/* Return the noun, or the verb of @noun, that @word names, or NULL. */
const struct noun *find_noun(const struct program *program, const char *word);
const struct verb *find_verb(const struct noun *noun, const char *word);

/*
 * The next two explain a @word that names nothing. Return the full name of the destructive
 * verb of @noun that it abbreviates, or of such a noun if @noun is NULL; or return NULL.
 */
const char *refused_abbreviation(const struct program *program,
				 const struct noun *noun, const char *word);
/* Return the verb of @noun that @word most likely means, or NULL. */
const struct verb *suggest_verb(const struct noun *noun, const char *word);
/* The message for the result of refused_abbreviation(). */
#define WRITE_IN_FULL                                                         \
	"'%s' cannot be abbreviated, because it is destructive; write it in " \
	"full"

/* Return true if the noun of @line is unknown, but the program's sibling has it. */
bool is_sibling_noun(const struct cmdline *line);

/* Return the names of the nouns, or of the verbs of @noun, for error messages. */
struct words noun_words(const struct program *program);
struct words verb_words(const struct noun *noun);

#endif /* TOOLS_CMDLINE_H */
