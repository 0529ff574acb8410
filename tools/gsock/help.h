/* SPDX-License-Identifier: GPL-2.0 */
/* Help texts and completions, from the tables of nouns, verbs and options. */
#ifndef GSOCK_HELP_H
#define GSOCK_HELP_H

#include "cmd.h"

/* Describe the verb of @cmd if @named, or else its noun, or else the program. */
void help(const struct cmd *cmd, bool named);
/* Print the words that can follow those of @cmd, one per line; no verb if @past_verb. */
void complete(const struct cmd *cmd, bool past_verb);

#endif /* GSOCK_HELP_H */
