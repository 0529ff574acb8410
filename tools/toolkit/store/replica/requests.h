/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The requests that clients send to this replica. */
#ifndef STORE_REPLICA_REQUESTS_H
#define STORE_REPLICA_REQUESTS_H

#include <stdbool.h>

struct kit_msg;
struct rsm;

/* Execute, decline or sequence a client's query, STORE_SINGLE or STORE_LOCATE. */
int requests_receive(struct rsm *r, const struct kit_msg *msg);

/* Return whether such a message has a request with STORE_AS_READER. */
bool requests_is_as_reader(const struct kit_msg *msg);

/* Serve the requests and the polls of readers until their turn is over. */
int requests_serve_readers(struct rsm *r);

#endif /* STORE_REPLICA_REQUESTS_H */
