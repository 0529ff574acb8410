/* SPDX-License-Identifier: GPL-2.0 */
/* What the programs gsock and gsock-experimental do before and after a verb. */
#ifndef GSOCK_PROGRAM_H
#define GSOCK_PROGRAM_H

#include <limits.h>
#include "cmd.h"

/* The file of the running program, even if an upgrade has replaced it. */
#define PROGRAM_SELF "/proc/self/exe"

/* Like frontend_begin(), with the nouns that are linked into this program. */
void program_begin(struct cmd *cmd, struct cmdline *line, int argc,
		   char **argv);
/* Check @line, open the event loop, and run the verb. Return the exit status. */
int program_run(struct cmd *cmd, const struct cmdline *line);

/*
 * Return what to pass to execvp(3) to run our program @name. That is the one which was installed
 * beside this program, since cron has a short PATH, and is then stored in @path. Without one,
 * it is @name.
 */
const char *program_companion(const char *name, char path[PATH_MAX]);

#endif /* GSOCK_PROGRAM_H */
