/* SPDX-License-Identifier: GPL-2.0 */
/* The way from main() to a verb, which gsockctl and gsock share. */
#ifndef TOOLS_FRONTEND_H
#define TOOLS_FRONTEND_H

#include "command.h"

/*
 * Prepare the process, parse the arguments of main() into @line, and describe them in @cmd, which
 * points into @line. This prints nothing. It exits if the process cannot be prepared.
 */
void frontend_begin(struct cmd *cmd, struct cmdline *line,
		    const struct program *program, int argc, char **argv);

/*
 * Return true if @line is complete and valid, so that its verb is to run. Otherwise print the
 * help, the version or the completions that it asks for, or its error, and set *@status to the
 * exit status.
 */
bool frontend_accepts(const struct cmd *cmd, const struct cmdline *line,
		      int *status);

/* Report the invalid option of @line, and return the exit status. */
int frontend_bad_option(const struct cmd *cmd, const struct cmdline *line);

/* Flush the standard output. If any of it was not written, say so and return false. */
bool frontend_flush(const struct cmd *cmd);

#endif /* TOOLS_FRONTEND_H */
