/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Telling clients which replica is the sequencer. */
#ifndef STORE_CONSENSUS_LOCATE_H
#define STORE_CONSENSUS_LOCATE_H

#include "port/wire.h"

struct kit_msg;
struct rsm;

/* Handle @msg, a STORE_LOCATE. @b is what follows its first byte. */
void locate_take_request(struct rsm *r, const struct kit_msg *msg,
			 struct rbuf b);

/* A term has begun: tell the clients that have asked recently. */
void locate_announce(struct rsm *r);

/* Forget the clients that have asked before the previous tick. */
void locate_tick(struct rsm *r);

#endif /* STORE_CONSENSUS_LOCATE_H */
