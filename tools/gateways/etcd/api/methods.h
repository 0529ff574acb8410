/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The methods of etcd's services, by their paths. */
#ifndef ETCD_METHODS_H
#define ETCD_METHODS_H

#include "rpc/rpc.h"

/* The release of etcd whose behaviour the tests compare. Clients parse these as numbers. */
#define ETCD_VERSION "3.5.16"
#define ETCD_CLUSTER_VERSION "3.5.0"

/* Return the method with this gRPC path, or NULL. Set *@error to the reason, or to NULL. */
const struct method *method_for_grpc(const char *path,
				     const struct status **error);
/* Likewise for a path of the JSON interface. An unknown path gives CODE_NOT_FOUND. */
const struct method *method_for_json(const char *path,
				     const struct status **error);

typedef void method_fn(void *arg, const char *path,
		       const struct method *method);
/* Call @fn for each method that is implemented, with its gRPC path. */
void methods_for_each(method_fn *fn, void *arg);

#endif /* ETCD_METHODS_H */
