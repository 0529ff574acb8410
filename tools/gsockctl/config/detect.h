/* SPDX-License-Identifier: GPL-2.0 */
/* The stored detection time, which determines how long a new cluster waits for a lease. */
#ifndef GSOCKCTL_CONFIG_DETECT_H
#define GSOCKCTL_CONFIG_DETECT_H

#include "gsockctl.h"
#include "config/settings.h"

/*
 * The following return 0, or print an error and return the exit status. A detection time
 * that has to be stored, but cannot be, is an error.
 */

/*
 * Send @settings to a node that has a bearer and keeps it. If they give a detection time,
 * store that first; the caller then holds runstate_lock().
 */
int detect_send_settings(const struct cmd *cmd, struct gsock_ctx *ctx,
			 const struct settings *settings);
/* Reconcile the node with the stored time before its first bearer, under that lock. */
int detect_start(const struct cmd *cmd, struct gsock_ctx *ctx);

#endif /* GSOCKCTL_CONFIG_DETECT_H */
