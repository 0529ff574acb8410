/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Electing the sequencer of the next term. */
#ifndef STORE_CONSENSUS_ELECTION_H
#define STORE_CONSENSUS_ELECTION_H

#include <stdbool.h>

struct rsm;

/* Return whether the disks that have said hello suffice for a term. */
bool election_possible(const struct rsm *r);

/* As a closed replica, stand, vote or begin a term, if the VOTEs call for that. */
int election_step(struct rsm *r);

/* election.timer has expired: stop waiting for the replica that was due. */
void election_pass_over(struct rsm *r);

/* Forget the hellos and this replica's ballot. */
void election_reset(struct rsm *r);

#endif /* STORE_CONSENSUS_ELECTION_H */
