/* SPDX-License-Identifier: GPL-2.0 */
/* Help texts and completions, from the tables of nouns, verbs and options. */
#ifndef TOOLS_HELP_H
#define TOOLS_HELP_H

#include "cmdline.h"

/* Describe the verb that @line names, or else its noun, or else the program. */
void print_help(const struct cmdline *line);
/* Print the nouns, verbs, keywords and options that can follow @line, one per line. */
void print_completions(const struct cmdline *line);

#endif /* TOOLS_HELP_H */
