/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSOCKCTL_PERF_CLIENT_H
#define GSOCKCTL_PERF_CLIENT_H

#include "perf/session.h"

/* Run one measurement, and print its results. Return the exit status. */
int perf_measure(const struct cmd *cmd, const struct perf_options *options);

#endif /* GSOCKCTL_PERF_CLIENT_H */
