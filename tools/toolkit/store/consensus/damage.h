/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A damaged replica, and its repair. */
#ifndef STORE_CONSENSUS_DAMAGE_H
#define STORE_CONSENSUS_DAMAGE_H

#include "port/wire.h"

struct peer;
struct rsm;

/* Return whether @err, which has just been described, makes the replica damaged. */
bool damage_explains(const struct rsm *r, int err);

/* Record such an @err, and close the database. The replica must have no socket. */
void damage_enter(struct rsm *r, int err);

/* Send STORE_DAMAGED to each member. */
int damage_report(struct rsm *r);

/* As a damaged replica, report the damage, and try a repair when one is due. */
int damage_tick(struct rsm *r);

/* Note an ACK from a store that has a durable entry, and so can refill this damaged replica. */
void damage_hear_ack(struct rsm *r);

/* React to a new view, from which a damaged member may have left. */
void damage_view(struct rsm *r);

/* Handle STORE_DAMAGED and STORE_RELEASE. @msg follows the head. */
int damage_take_report(struct rsm *r, struct peer *p, struct rbuf msg);
int damage_take_release(struct rsm *r, struct rbuf msg);

/* As the sequencer, take the next step in the removal of a damaged disk. */
int damage_supervise(struct rsm *r);

#endif /* STORE_CONSENSUS_DAMAGE_H */
