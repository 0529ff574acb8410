/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Following the sequencer of the open term. */
#ifndef STORE_CONSENSUS_FOLLOW_H
#define STORE_CONSENSUS_FOLLOW_H

#include "consensus/sequencer.h"
#include "port/wire.h"

struct peer;
struct rsm;

/* Ask the sequencer of the open term for what follows this log. */
int follow_start(struct rsm *r);

/* Handle a STORE_FEED of @len bytes in all. @msg is what follows its head. */
int follow_take_feed(struct rsm *r, const struct peer *p, struct rbuf msg,
		     size_t len);

/* Execute a record of the stream. Only the sequencer has a @query to reply to. */
int follow_execute(struct rsm *r, enum record_kind kind, struct rbuf body,
		   uint32_t query);

#endif /* STORE_CONSENSUS_FOLLOW_H */
