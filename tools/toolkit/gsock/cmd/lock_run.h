/* SPDX-License-Identifier: GPL-2.0 */
/* The verb of gsock lock that runs a command. */
#ifndef GSOCK_LOCK_RUN_H
#define GSOCK_LOCK_RUN_H

#include "cmd.h"

extern const struct opt lock_run_opts[];

/* Return the exit status of gsock-lock(1). */
int lock_run(struct cmd *cmd);

#endif /* GSOCK_LOCK_RUN_H */
