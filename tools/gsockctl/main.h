/* SPDX-License-Identifier: GPL-2.0 */
/* Command dispatch. */
#ifndef GSOCKCTL_MAIN_H
#define GSOCKCTL_MAIN_H

#include "gsockctl.h"

/* Run the command in @words, which contain no options. Return the exit status. */
int run_words(struct cmd *cmd, char **words, int n);

#endif /* GSOCKCTL_MAIN_H */
