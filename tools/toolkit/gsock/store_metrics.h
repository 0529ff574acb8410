/* SPDX-License-Identifier: GPL-2.0 */
/* The output of "gsock store metrics". */
#ifndef GSOCK_STORE_METRICS_H
#define GSOCK_STORE_METRICS_H

#include "cmd.h"

/*
 * Write the metrics for @status, which is the JSON of "gsock store status", or NULL if
 * the store could not be asked. Return the exit status.
 */
int store_metrics_write(const struct cmd *cmd, struct json_object *status);

#endif /* GSOCK_STORE_METRICS_H */
