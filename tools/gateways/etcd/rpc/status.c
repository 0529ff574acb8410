// SPDX-License-Identifier: LGPL-2.1-or-later
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "rpc/status.h"

#define OWN_PREFIX "gsock-etcd: "

#define ETCD_ERROR(name, code, text)                                     \
	const struct status status_##name = { CODE_##code, "etcdserver:" \
							   " " text }

ETCD_ERROR(empty_key, INVALID_ARGUMENT, "key is not provided");
ETCD_ERROR(key_not_found, INVALID_ARGUMENT, "key not found");
ETCD_ERROR(value_provided, INVALID_ARGUMENT, "value is provided");
ETCD_ERROR(lease_provided, INVALID_ARGUMENT, "lease is provided");
ETCD_ERROR(too_many_ops, INVALID_ARGUMENT,
	   "too many operations in txn request");
ETCD_ERROR(duplicate_key, INVALID_ARGUMENT,
	   "duplicate key given in txn request");
ETCD_ERROR(invalid_sort, INVALID_ARGUMENT, "invalid sort option");
ETCD_ERROR(request_too_large, INVALID_ARGUMENT, "request is too large");
ETCD_ERROR(compacted, OUT_OF_RANGE,
	   "mvcc: required revision has been compacted");
ETCD_ERROR(future_revision, OUT_OF_RANGE,
	   "mvcc: required revision is a future revision");
ETCD_ERROR(no_space, RESOURCE_EXHAUSTED, "mvcc: database space exceeded");
ETCD_ERROR(too_many_requests, RESOURCE_EXHAUSTED, "too many requests");
ETCD_ERROR(lease_not_found, NOT_FOUND, "requested lease not found");
ETCD_ERROR(lease_exists, FAILED_PRECONDITION, "lease already exists");
ETCD_ERROR(ttl_too_large, OUT_OF_RANGE, "too large lease TTL");
ETCD_ERROR(permission_denied, PERMISSION_DENIED, "permission denied");
ETCD_ERROR(no_leader, UNAVAILABLE, "no leader");
ETCD_ERROR(stopped, UNAVAILABLE, "server stopped");
ETCD_ERROR(timed_out, UNAVAILABLE, "request timed out");

const struct status *status_of(enum status_code code, const char *fmt, ...)
{
	static char text[STATUS_TEXT_MAX] = OWN_PREFIX;
	static struct status status = { .text = text };
	va_list args;

	va_start(args, fmt);
	vsnprintf(text + strlen(OWN_PREFIX), sizeof(text) - strlen(OWN_PREFIX),
		  fmt, args);
	va_end(args);

	status.code = code;
	return &status;
}
