/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The outcomes of calls. Clients recognize etcd's errors by their exact texts. */
#ifndef ETCD_STATUS_H
#define ETCD_STATUS_H

/* The status codes of gRPC that the gateway uses. */
enum status_code {
	CODE_OK = 0,
	CODE_CANCELED = 1, /* only counted: the client has left */
	CODE_INVALID_ARGUMENT = 3,
	CODE_NOT_FOUND = 5,
	CODE_PERMISSION_DENIED = 7,
	CODE_RESOURCE_EXHAUSTED = 8,
	CODE_FAILED_PRECONDITION = 9,
	CODE_OUT_OF_RANGE = 11,
	CODE_UNIMPLEMENTED = 12,
	CODE_INTERNAL = 13,
	CODE_UNAVAILABLE = 14,
	CODE_COUNT
};

/* The bytes in the text of a status, with the null byte. A longer one is cut short. */
#define STATUS_TEXT_MAX 512

/* A status. Functions that can refuse a request return a pointer to one, or NULL. */
struct status {
	enum status_code code;
	const char *text;
};

/* The errors of etcd. */
extern const struct status status_empty_key;
extern const struct status status_key_not_found;
extern const struct status status_value_provided;
extern const struct status status_lease_provided;
extern const struct status status_too_many_ops;
extern const struct status status_duplicate_key;
extern const struct status status_invalid_sort;
extern const struct status status_request_too_large;
extern const struct status status_compacted;
extern const struct status status_future_revision;
extern const struct status status_no_space;
extern const struct status status_too_many_requests;
extern const struct status status_lease_not_found;
extern const struct status status_lease_exists;
extern const struct status status_ttl_too_large;
extern const struct status status_permission_denied;
/* The request has had no effect. */
extern const struct status status_no_leader;
/*
 * A stream has to go on at another gateway. etcd's client for Go does that by itself, whereas
 * after "no leader" it would end its watches.
 */
extern const struct status status_stopped;
/* It is unknown whether the request takes effect. */
extern const struct status status_timed_out;

/* Return a status with a text of the gateway's own. It is valid until the next call. */
const struct status *status_of(enum status_code code, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

#endif /* ETCD_STATUS_H */
