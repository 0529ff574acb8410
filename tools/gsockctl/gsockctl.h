/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Types shared by all of gsockctl.
 *
 *	main.c, commands.c	command line; table of nouns and verbs
 *	args.c, addr.c		arguments and error messages
 *	print.c			output
 *	nodename.c, names.c	names of nodes; names of members
 *	lookup.c		the node that an argument names
 *	conf.c			model of the configuration, for batch files
 *	confname.c, resolve.c	names of hosts and devices in it; their addresses
 *	runstate.c		what the kernel does not know of it
 *	keyfile.c, keyring.c	key files; the keys of the nodes
 *	keychange.c		checked changes of this node's keys
 *	cmd/			one file per noun
 *	diagnose/		the checks behind "gsockctl status"
 */
#ifndef GSOCKCTL_GSOCKCTL_H
#define GSOCKCTL_GSOCKCTL_H

#include <stdbool.h>
#include <stddef.h>
#include <gsock.h>
#include "parse.h"

/* Exit status of the program, and of gsockctl status. */
enum { EXIT_OK, EXIT_REFUSED, EXIT_USAGE };
enum { STATUS_HEALTHY, STATUS_DEGRADED, STATUS_NO_QUORUM, STATUS_UNKNOWN };

#define ERROR_MAX 256

struct conf;

/**
 * struct cmd - a parsed command, as passed to the handler of its verb
 * @name: noun and verb, for error messages
 * @argc: number of arguments after the verb
 * @argv: those arguments
 * @status: the command is status, so every error exits with STATUS_UNKNOWN
 * @quiet: print no usage errors
 * @error: with @quiet, NULL or a buffer of ERROR_MAX bytes for the last such error
 * @json: -j was given
 * @details: -d was given
 * @watch: -w was given
 * @all: -a was given
 * @keep: -k was given
 * @secure: -s was given
 * @force: -f was given
 * @order: argument of -o, or GROUP_ORDER_DEFAULT
 * @count, @interval, @timeout: arguments of -c, -i and -W, or NULL
 * @file: batch file that contains the command, or NULL
 * @line: line number in @file, or 0
 * @conf: if not NULL, apply the change to this model instead of the kernel
 */
struct cmd {
	char name[96];
	int argc;
	char **argv;
	bool status;
	bool quiet;
	char *error;
	bool json;
	bool details;
	bool watch;
	bool all;
	bool keep;
	bool secure;
	bool force;
	int order;
	const char *count;
	const char *interval;
	const char *timeout;
	const char *file;
	int line;
	struct conf *conf;
};

#endif /* GSOCKCTL_GSOCKCTL_H */
