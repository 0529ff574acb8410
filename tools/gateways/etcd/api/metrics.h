/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* GET /metrics, in the text format of Prometheus. */
#ifndef ETCD_METRICS_H
#define ETCD_METRICS_H

#include "rpc/rpc.h"

#define METRICS_CONTENT_TYPE "text/plain; version=0.0.4; charset=utf-8"

/* Append the metrics that need no reply of the store to @out. */
void metrics_put_gateway(struct buffer *out);
/* Takes an empty request, and asks the store. Its output is the text of all metrics. */
extern const struct method metrics_method;

#endif /* ETCD_METRICS_H */
