/* SPDX-License-Identifier: GPL-2.0 */
/* Make the pending changes of a model in the kernel. */
#ifndef GSOCKCTL_CONFIG_APPLY_H
#define GSOCKCTL_CONFIG_APPLY_H

#include "config/model.h"

/**
 * struct apply - one attempt to apply a model
 * @cmd: the file, line and statement that an error message names
 * @conf: the model
 * @rollback: @conf is the configuration before a failed attempt, so the checks that
 *	protect the cluster from a change do not apply
 * @to_undo: the number of accepted requests that a failure has to undo
 */
struct apply {
	struct cmd cmd;
	struct conf *conf;
	bool rollback;
	int to_undo;
};

/* These return 0, or print an error and return the exit status. */

/* Check and make all changes, and record them in the run state. */
int conf_apply(struct apply *apply);
/* Only change the addresses of bearers and peers, and add the late bearers. */
int conf_apply_late(struct apply *apply);

#endif /* GSOCKCTL_CONFIG_APPLY_H */
