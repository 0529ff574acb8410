/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSOCKCTL_PERF_SERVER_H
#define GSOCKCTL_PERF_SERVER_H

#include "perf/session.h"

/* Serve one client after another until a signal. Return the exit status. */
int perf_serve(const struct cmd *cmd, const struct perf_options *options);

#endif /* GSOCKCTL_PERF_SERVER_H */
