// SPDX-License-Identifier: GPL-2.0
/* The options and the errors of a running command; see command.h. */
#define _GNU_SOURCE
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "command.h"
#include "output.h"

static const struct program *this_program;

void cmd_set_program(const struct program *program)
{
	this_program = program;
}

void cmd_set_name(struct cmd *cmd, const char *noun, const char *verb)
{
	snprintf(cmd->name, sizeof(cmd->name), "%s%s%s", noun, *verb ? " " : "",
		 verb);
}

/* ---- errors ---- */

/* Print "gsock NOUN VERB: PLACE: ", or "gsockctl: PLACE: NOUN VERB: ". */
static void print_prefix(const struct cmd *cmd, FILE *out)
{
	bool name_first = this_program->errors_begin_with_command;

	fputs(this_program->name, out);
	if (*cmd->name && name_first)
		fprintf(out, " %s", cmd->name);
	fputs(": ", out);

	if (cmd->file && cmd->line)
		fprintf(out, "%s:%d: ", cmd->file, cmd->line);
	else if (cmd->file)
		fprintf(out, "%s: ", cmd->file);
	else if (cmd->input_line)
		fprintf(out, "line %u: ", cmd->input_line);

	if (*cmd->name && !name_first)
		fprintf(out, "%s: ", cmd->name);
}

__attribute__((format(printf, 2, 0))) static void
print_error(const struct cmd *cmd, const char *fmt, va_list args)
{
	int cause = errno;
	char *text, *safe;
	size_t len;
	FILE *out = check_alloc(open_memstream(&text, &len));

	/* @fmt may have %m. */
	print_prefix(cmd, out);
	errno = cause;
	vfprintf(out, fmt, args);

	/* The text may quote a file name, or the words of another host. */
	safe = safe_copy(check_alloc(fclose(out) ? NULL : text));

	/* A single call keeps the line whole if other processes share standard error. */
	fprintf(stderr, "%s\n", safe);
	free(safe);
	free(text);
}

int cmd_error(const struct cmd *cmd, int status, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	if (!cmd->quiet)
		print_error(cmd, fmt, args);
	else if (cmd->error)
		vsnprintf(cmd->error, ERROR_MAX, fmt, args);
	va_end(args);

	/* A monitoring script must not take an error for a verdict on the cluster. */
	return status && cmd->is_status ? STATUS_UNKNOWN : status;
}

/* Store those of @words that begin with @prefix in @list, each after a space. */
static void list_words(const struct words *words, const char *prefix,
		       char *list, size_t size)
{
	size_t i, len = 0;

	*list = '\0';
	for (i = 0; i < words->n && len < size; i++) {
		const char *word = words->at(words->table, i);

		if (!strncmp(word, prefix, strlen(prefix)))
			len += snprintf(list + len, size - len, " %s", word);
	}
}

int unknown_word(const struct cmd *cmd, const struct words *words,
		 const char *word, const char *what)
{
	int closest = closest_word(words, word);
	char list[4 * ERROR_MAX];

	if (cmd->quiet)
		return usage_error(cmd, "unknown %s '%s'", what, word);

	if (find_word(words, word) == WORD_AMBIGUOUS) {
		list_words(words, word, list, sizeof(list));
		return usage_error(cmd,
				   "'%s' is an ambiguous %s; it matches:%s",
				   word, what, list);
	}
	if (closest >= 0)
		return usage_error(cmd, "unknown %s '%s'; did you mean '%s'?",
				   what, word,
				   words->at(words->table, closest));

	list_words(words, "", list, sizeof(list));
	return usage_error(cmd, "unknown %s '%s'; expected one of:%s", what,
			   word, list);
}

/* ---- options ---- */

const char *cmd_opt(const struct cmd *cmd, const char *name)
{
	return given_value(cmd->given, name);
}

int cmd_opt_time(const struct cmd *cmd, const char *name, int min, int max,
		 int *ms)
{
	const char *problem, *text = cmd_opt(cmd, name);
	char errbuf[PARSE_ERR_MAX];
	uint64_t value;

	if (!text)
		return 0;

	problem = parse_time(text, min, max, &value, errbuf);
	if (problem)
		return usage_error(cmd, "--%s: '%s' %s", name, text, problem);
	*ms = value;
	return 0;
}
