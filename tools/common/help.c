// SPDX-License-Identifier: GPL-2.0
/* Help texts and completions, from the tables of nouns, verbs and options. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include "help.h"

/* The columns at which descriptions, continued syntax and the text of an option begin. */
#define TEXT_COLUMN 4
#define SYNTAX_COLUMN 12
#define OPTION_COLUMN 30

#define GRAMMAR                                                                \
	"Nouns and verbs may be abbreviated, except destructive ones; the "    \
	"first match in\n"                                                     \
	"this list applies. Words after -- are neither options nor the word "  \
	"help.\n"                                                              \
	"A TIME is written as 500ms, 1.5s, 10m or 2h, and a SIZE as 100, 64K " \
	"or 2G.\n"

/* ---- help ---- */

/* Print @text and a newline. Indent each line but the first to @column. */
static void print_lines(const char *text, int column)
{
	for (; *text; text++) {
		putchar(*text);
		if (*text == '\n')
			printf("%*s", column, "");
	}
	putchar('\n');
}

static void print_paragraph(const char *text)
{
	printf("%*s", TEXT_COLUMN, "");
	print_lines(text, TEXT_COLUMN);
}

static void print_options(const struct opt *opt)
{
	for (; opt && opt->name; opt++) {
		int width;

		if (opt->letter)
			width = printf("    -%c, --%s", opt->letter, opt->name);
		else
			width = printf("        --%s", opt->name);
		if (opt->value)
			width += printf(" %s", opt->value);

		do
			putchar(' ');
		while (++width < OPTION_COLUMN);
		print_lines(opt->what, OPTION_COLUMN);
	}
}

static void print_syntax(const struct program *program, const struct noun *noun,
			 const struct verb *verb)
{
	bool lists_options = strstr(verb->syntax, "[-");

	printf("%s %s", program->name, noun->name);
	if (*verb->name)
		printf(" %s", verb->name);
	if (verb->opts && !lists_options)
		fputs(" [OPTION]...", stdout);
	if (noun->subject)
		printf(" %s", noun->subject);
	if (*verb->syntax)
		putchar(' ');
	print_lines(verb->syntax, SYNTAX_COLUMN);
}

static void print_verb(const struct program *program, const struct noun *noun,
		       const struct verb *verb)
{
	print_syntax(program, noun, verb);
	print_paragraph(verb->what);
	if (verb->destructive)
		print_paragraph("This command is destructive, so it cannot be "
				"abbreviated.");
	print_options(verb->opts);
	if (verb->example) {
		puts("Example:");
		print_paragraph(verb->example);
	}
	putchar('\n');
}

static void print_common_options(const struct program *program)
{
	puts("Options of all commands:");
	print_options(program->opts);
	putchar('\n');
}

static void print_program(const struct program *program)
{
	const struct noun *noun, *end = program->nouns + program->n_nouns;
	const struct verb *verb;

	printf("%s\n\nNouns:\n", program->what);
	for (noun = program->nouns; noun < end; noun++)
		printf("    %-10s %s%s\n", noun->name, noun->what,
		       noun->experimental ? " (experimental)" : "");

	puts("\nCommands:");
	for (noun = program->nouns; noun < end; noun++) {
		for (verb = noun->verbs; verb->run; verb++) {
			fputs("  ", stdout);
			print_syntax(program, noun, verb);
		}
	}
	printf("  %s help [NOUN [VERB]]\n\n", program->name);

	print_common_options(program);
	puts(GRAMMAR);
	if (program->notes)
		printf("%s\n\n", program->notes);
	printf("See '%s NOUN --help', and %s(%d).\n", program->name,
	       program->name, program->section);
}

void print_help(const struct cmdline *line)
{
	const struct program *program = line->program;
	const struct verb *verb;

	if (!line->noun_named) {
		print_program(program);
		return;
	}

	if (line->noun->experimental)
		puts("Experimental: any release may change or remove these "
		     "commands.\n");
	for (verb = line->noun->verbs; verb->run; verb++)
		if (!line->verb_named || verb == line->verb)
			print_verb(program, line->noun, verb);
	print_common_options(program);

	printf("See %s", program->name);
	if (program->page_per_noun)
		printf("-%s", line->noun->page ?: line->noun->name);
	printf("(%d).\n", program->section);
}

/* ---- completion ---- */

static void complete_options(const struct opt *opt, bool after_noun)
{
	for (; opt && opt->name; opt++)
		if (!opt->alone || !after_noun)
			printf("--%s\n", opt->name);
}

/* Return the length of the word of a syntax that begins at @text. */
static int word_length(const char *text)
{
	return strcspn(text, " |[]\n");
}

/* Print the literal words among the alternatives at @text, such as "N|auto". */
static void complete_values(const char *text)
{
	do {
		int len = word_length(text);

		if (islower((unsigned char)*text))
			printf("%.*s\n", len, text);
		text += len;
	} while (*text++ == '|');
}

/* Return the next keyword of a syntax, such as "port" in "[port N]", or NULL. */
static const char *next_keyword(const char *text)
{
	for (text = strchr(text, '['); text; text = strchr(text + 1, '['))
		if (islower((unsigned char)text[1]))
			return text + 1;
	return NULL;
}

/* Print the values of the argument @last if it is a keyword, or else the keywords. */
static void complete_keywords(const char *syntax, const char *last)
{
	const char *word;

	for (word = next_keyword(syntax); word; word = next_keyword(word)) {
		size_t len = word_length(word);

		if (strlen(last) == len && !strncmp(word, last, len) &&
		    word[len] == ' ') {
			complete_values(word + len + 1);
			return;
		}
	}

	for (word = next_keyword(syntax); word; word = next_keyword(word))
		printf("%.*s\n", word_length(word), word);
}

/* Return true if @line has an option that is not a common one. */
static bool has_verb_option(const struct cmdline *line)
{
	const struct opt *own = line->verb ? line->verb->opts : NULL;

	for (; own && own->name; own++)
		if (given_value(line->given, own->name))
			return true;
	return line->bad.error != OPTION_OK;
}

static bool verb_may_follow(const struct cmdline *line)
{
	if (line->verb_named || line->argc)
		return false;

	/* An option of the nameless verb selects that verb. */
	return !line->verb || *line->verb->name || !has_verb_option(line);
}

void print_completions(const struct cmdline *line)
{
	const struct program *program = line->program;
	const struct verb *verb;
	size_t i;

	if (!line->noun_named) {
		for (i = 0; i < program->n_nouns; i++)
			puts(program->nouns[i].name);
	} else if (verb_may_follow(line)) {
		for (verb = line->noun->verbs; verb->run; verb++)
			if (*verb->name)
				puts(verb->name);
	} else if (line->verb) {
		complete_keywords(line->verb->syntax,
				  line->argc ? line->argv[line->argc - 1] : "");
	}

	if (line->verb)
		complete_options(line->verb->opts, line->noun_named);
	complete_options(program->opts, line->noun_named);
}
