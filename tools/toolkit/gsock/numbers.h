/* SPDX-License-Identifier: GPL-2.0 */
/* The number from which a store continues when it is created or recovered. */
#ifndef GSOCK_NUMBERS_H
#define GSOCK_NUMBERS_H

#include "cmd.h"

/* Return the value of --number, or else the time of day in microseconds. */
uint64_t cmd_next_number(const struct cmd *cmd);
/* Report that @store has been renumbered. */
void cmd_print_renumbered(const struct cmd *cmd, const char *store,
			  uint64_t number);

#endif /* GSOCK_NUMBERS_H */
