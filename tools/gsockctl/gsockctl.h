/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Types shared by all of gsockctl. Each of these layers uses only those below it:
 *
 *	main.c, commands.c	the command line; tables of nouns, verbs and options
 *	cmd/			one file per noun
 *	diagnose/		the checks behind "gsockctl status"
 *	perf/			the two sides of "gsockctl perf"
 *	config/			the configuration: parse, model, apply
 *	key/			key files, the keys of the nodes, and their changes
 *	the other files here	arguments and errors (args.c), output (print.c),
 *				names of nodes and members, addresses, the run state
 */
#ifndef GSOCKCTL_GSOCKCTL_H
#define GSOCKCTL_GSOCKCTL_H

#include <stdbool.h>
#include <stddef.h>
#include <gsock/admin.h>
#include "cmdline.h"
#include "parse.h"

/* Exit status of the program, and of gsockctl status. */
enum { EXIT_OK, EXIT_REFUSED, EXIT_USAGE, EXIT_NO_REPLY };
enum { STATUS_HEALTHY, STATUS_DEGRADED, STATUS_NO_QUORUM, STATUS_UNKNOWN };

#define ERROR_MAX 256

#define ARRAY_SIZE(a) (sizeof(a) / sizeof((a)[0]))

struct statement;

#define NOT_CONFIGURED_TEXT                                                 \
	"this node is not configured: start gsock.service, or attach this " \
	"container; for a single machine, run 'gsockctl cluster standalone'"

/**
 * struct cmd - a command line or a line of a file, as passed to the handler of its verb
 * @name: noun and verb, for error messages
 * @noun: the noun of the command line
 * @verb: its verb
 * @argc: number of arguments after the verb; within the limits of @verb
 * @argv: those arguments
 * @given: the options of the command line; see cmd_opt()
 * @status: the command is status, so every error exits with STATUS_UNKNOWN
 * @quiet: print no usage errors
 * @error: with @quiet, NULL or a buffer of ERROR_MAX bytes for the last such error
 * @json: -j was given
 * @details: -d was given
 * @force: -f was given
 * @file: the file that contains the command, or NULL
 * @line: line number in @file, or 0
 * @statement: while config/parse.c parses the arguments, the place for its result
 */
struct cmd {
	char name[96];
	const struct noun *noun;
	const struct verb *verb;
	int argc;
	char **argv;
	const struct given *given;
	bool status;
	bool quiet;
	char *error;
	bool json;
	bool details;
	bool force;
	const char *file;
	int line;
	struct statement *statement;
};

#endif /* GSOCKCTL_GSOCKCTL_H */
