/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The reply of an instance of a service; see toolkit.rst. */
#ifndef KIT_SERVICE_H
#define KIT_SERVICE_H

#include <gsock/service.h>
#include "port/port.h"

/**
 * struct service_reply - what an instance says about itself
 * @ttl_ms: its time to live; 0 if it is listed for as long as it is a member
 * @left_ms: how much of that time is left
 * @attrs: its attributes; points into the message
 */
struct service_reply {
	uint32_t ttl_ms;
	uint32_t left_ms;
	const char *attrs;
};

/* Return whether the @len bytes at @data are a valid reply. */
bool service_decode(const void *data, size_t len, struct service_reply *reply);
/* Return whether the valid attributes @attrs include each line of @match. */
bool service_matches(const char *attrs, const char *match);
/* Return the loop of @service. */
struct gsock_loop *service_loop(const struct gsock_service *service);

#endif /* KIT_SERVICE_H */
