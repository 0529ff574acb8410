/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Types shared by all of gsockctl. Each of these layers uses only those below it:
 *
 *	main.c, commands.c	running a command; tables of nouns, verbs and options
 *	cmd/			one file per noun
 *	diagnose/		the checks behind "gsockctl status"
 *	perf/			the two sides of "gsockctl perf"
 *	config/			the configuration: parse, model, apply
 *	key/			key files, the keys of the nodes, and their changes
 *	the other files here	arguments and the kernel's errors (args.c), output (print.c),
 *				names of nodes and members, addresses, the run state
 *	../common/		what gsock uses too: checking the command line (frontend.c),
 *				and reporting errors (command.c)
 */
#ifndef GSOCKCTL_GSOCKCTL_H
#define GSOCKCTL_GSOCKCTL_H

#include <stdbool.h>
#include <stddef.h>
#include <gsock/admin.h>
#include "command.h"
#include "parse.h"

/* The exit status of a query that has not been answered. */
#define EXIT_NO_REPLY 3

#define ARRAY_SIZE(a) (sizeof(a) / sizeof((a)[0]))

#define NOT_CONFIGURED_TEXT                                                 \
	"this node is not configured: start gsock.service, or attach this " \
	"container; for a single machine, run 'gsockctl cluster standalone'"

#endif /* GSOCKCTL_GSOCKCTL_H */
