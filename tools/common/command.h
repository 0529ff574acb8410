/* SPDX-License-Identifier: GPL-2.0 */
/* A running command of gsockctl or gsock: its arguments, its options and its errors. */
#ifndef TOOLS_COMMAND_H
#define TOOLS_COMMAND_H

#include <stdbool.h>
#include "cmdline.h"

/* The exit statuses of all commands but "status". A verb may define further ones. */
enum { EXIT_OK, EXIT_REFUSED, EXIT_USAGE };
/* The exit statuses of "status", which are those of a monitoring plugin. */
enum { STATUS_HEALTHY, STATUS_DEGRADED, STATUS_DOWN, STATUS_UNKNOWN };

#define ERROR_MAX 256

struct gsock_loop;
struct statement;

/**
 * struct cmd - a command line or a line of a file, as passed to the handler of its verb
 * @name: noun and verb, for error messages
 * @noun: the noun of the command line, or NULL
 * @verb: its verb, or NULL
 * @subject: the first argument if @noun has a subject, or NULL; it is not in @argv
 * @argc: number of arguments; within the limits of @verb
 * @argv: the arguments, without options
 * @command: the command after "--", null-terminated, or NULL
 * @given: the options in their order, ending with a NULL @opt; see cmd_opt()
 * @json: --json was given
 * @is_status: the command is "status", so every error exits with STATUS_UNKNOWN
 * @quiet: print no errors
 * @error: with @quiet, NULL or a buffer of ERROR_MAX bytes for the last error
 * @file: the file that is being parsed, which messages name; or NULL
 * @line: line number in @file, or 0
 * @input_line: the line of the standard input that is being parsed, which messages name; or 0
 * @details: gsockctl: --details was given
 * @force: gsockctl: --force was given
 * @statement: gsockctl: while config/parse.c parses the arguments, the place for its result
 * @loop: gsock: the event loop, with the common options applied
 * @signal: gsock: the signal that the current cmd_step() has read
 * @signal_code: its si_code
 */
struct cmd {
	char name[96];
	const struct noun *noun;
	const struct verb *verb;
	const char *subject;
	int argc;
	char **argv;
	char **command;
	const struct given *given;
	bool json;

	bool is_status;
	bool quiet;
	char *error;
	const char *file;
	int line;
	unsigned int input_line;

	bool details;
	bool force;
	struct statement *statement;

	struct gsock_loop *loop;
	int signal;
	int signal_code;
};

/* Name the @program that error messages begin with. frontend_begin() does that. */
void cmd_set_program(const struct program *program);
/* Set the name of @cmd in error messages. Either word may be "". */
void cmd_set_name(struct cmd *cmd, const char *noun, const char *verb);

/*
 * Print a line to standard error, with the names of the program and of @cmd before it, and with
 * control characters escaped. Return the exit status: @status, which is 0 for a warning, or
 * STATUS_UNKNOWN for an error of "status".
 */
int cmd_error(const struct cmd *cmd, int status, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* The error of an invalid command, and that of a valid one that cannot be carried out. */
#define usage_error(cmd, ...) cmd_error(cmd, EXIT_USAGE, __VA_ARGS__)
#define refusal(cmd, ...) cmd_error(cmd, EXIT_REFUSED, __VA_ARGS__)
/* A usage error: @word, which should be a @what such as "noun", is none of @words. */
int unknown_word(const struct cmd *cmd, const struct words *words,
		 const char *word, const char *what);

/* Return the last value of the option @name, "" if it takes none, or NULL if not given. */
const char *cmd_opt(const struct cmd *cmd, const char *name);
/*
 * If the option @name was given, parse it as a time of @min to @max milliseconds into *@ms.
 * Return 0, or print an error and return the exit status.
 */
int cmd_opt_time(const struct cmd *cmd, const char *name, int min, int max,
		 int *ms);

#endif /* TOOLS_COMMAND_H */
