/* SPDX-License-Identifier: GPL-2.0 */
/* The stored list of expelled hosts. */
#ifndef GSOCKCTL_CONFIG_EXPELLED_H
#define GSOCKCTL_CONFIG_EXPELLED_H

#include "config/epoch.h"

#define EXPELLED_FILE STATE_DIR "/expelled"

/* Merge the stored expulsions into the kernel's. Return 0 or the exit status. */
int expelled_restore(const struct cmd *cmd, struct gsock_ctx *ctx);
/* Store the kernel's expulsions if they have changed. Return 0 or the exit status. */
int expelled_store(const struct cmd *cmd, struct gsock_ctx *ctx);
/* Return true if the file has exactly the expulsions of @list. */
bool expelled_is_stored(const struct gsock_rec *list);

#endif /* GSOCKCTL_CONFIG_EXPELLED_H */
