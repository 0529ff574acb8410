/* SPDX-License-Identifier: GPL-2.0 */
/* The stored settings that determine how long a new cluster waits for an absent host. */
#ifndef GSOCKCTL_CONFIG_WAITS_H
#define GSOCKCTL_CONFIG_WAITS_H

#include "gsockctl.h"
#include "config/settings.h"

/* Return true if @settings gives one of the stored settings. */
bool waits_are_given(const struct settings *settings);
/* Raise the maxima for locks in @settings, which gives both, to the stored ones. Print a note. */
void waits_keep_maxima(struct settings *settings);

/*
 * The following return 0, or print an error and return the exit status. A value that has to
 * be stored, but cannot be, is an error.
 */

/*
 * Send @settings to a node that has a bearer and keeps it, and store them as needed. If
 * waits_are_given(), the caller holds runstate_lock().
 */
int waits_send_settings(const struct cmd *cmd, struct gsock_ctx *ctx,
			const struct settings *settings);
/* Reconcile the node with the stored settings before its first bearer, under that lock. */
int waits_start(const struct cmd *cmd, struct gsock_ctx *ctx);

#endif /* GSOCKCTL_CONFIG_WAITS_H */
