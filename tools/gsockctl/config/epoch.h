/* SPDX-License-Identifier: GPL-2.0 */
/* The stored epoch, which keeps view ids growing across reboots. */
#ifndef GSOCKCTL_CONFIG_EPOCH_H
#define GSOCKCTL_CONFIG_EPOCH_H

#include "gsockctl.h"
#include "config/state.h"

/* Set the epoch floor from the stored epoch, if any. Return 0 or the exit status. */
int epoch_restore(const struct cmd *cmd, struct gsock_ctx *ctx);
/*
 * Store the first epoch of a node that is about to become standalone, because such a
 * node does not wait for its epoch limit. Do nothing if it has no limit, or is already
 * standalone. Call epoch_restore() first. Return 0 or the exit status.
 */
int epoch_reserve(const struct cmd *cmd, struct gsock_ctx *ctx);
/*
 * Store the highest epoch that the node knows, and then raise its limit. *@stored is
 * the number that this process has written last, or 0. Return 0 or the exit status.
 */
int epoch_update(const struct cmd *cmd, struct gsock_ctx *ctx,
		 uint64_t *stored);

/* Show that "node track" stores epochs, until the returned socket is closed. Or -1. */
int epoch_announce_tracker(void);
/* Return true if "node track" is known to store no epochs in this network namespace. */
bool epoch_tracker_is_absent(void);

#define EPOCH_FILE STATE_DIR "/epoch"
/* Set *@epoch to the stored epoch, or to 0 if none is. Return 0 or -errno. */
int epoch_read(uint64_t *epoch);
/* Describe the error @err of epoch_read(). */
const char *epoch_read_error(int err);

#endif /* GSOCKCTL_CONFIG_EPOCH_H */
