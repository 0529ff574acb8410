/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The requests that go to one replica: stale reads and polls. */
#ifndef KIT_CLIENT_SINGLE_H
#define KIT_CLIENT_SINGLE_H

#include "port/port.h"

struct call;
struct gsock_client;

/**
 * struct single_call - the part of a call that single.c keeps; initially zero
 * @timer: ends the attempt
 * @query: the id of the current attempt, or 0
 * @sent_at: when that was sent, on the clock of kit_now()
 * @backoff: the time for an attempt has been doubled so many times
 */
struct single_call {
	struct kit_timer timer;
	uint32_t query;
	uint64_t sent_at;
	unsigned int backoff;
};

/**
 * struct single_client - the part of a client that single.c keeps; initially zero
 * @transfer_ms: the time that the largest result would take at the speed of the last large one
 */
struct single_client {
	uint64_t transfer_ms;
};

/* Begin an attempt with the request of @call, whose header is up to date. */
void single_attempt(struct call *call);
/* End the attempt of @call. Return false if single.c was making none. */
bool single_abandon(struct call *call);
/* Handle the reply @msg. Return false if it belongs to no query of single.c. */
bool single_reply(struct gsock_client *c, const struct kit_msg *msg);
/* The socket of @c is about to be closed. */
void single_disconnect(struct gsock_client *c);

#endif /* KIT_CLIENT_SINGLE_H */
