/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Electing the sequencer of the next term. */
#ifndef STORE_CONSENSUS_ELECTION_H
#define STORE_CONSENSUS_ELECTION_H

#include "port/port.h"

struct rsm;

/* A bid of the replica at @candidate to be the sequencer of @term; none if that is 0. */
struct ballot {
	uint64_t term;
	struct kit_addr candidate;
};

/**
 * struct election - this replica's part in choosing the next sequencer
 * @ballot: the one that it supports, which may be its own
 * @timer: runs while it waits for the replica at @awaited to stand or to begin its term
 * @awaited: that replica
 * @backoff: how often that time has been doubled
 * @commit_ms: how long the last vote has taken to write
 */
struct election {
	struct ballot ballot;
	struct kit_timer timer;
	struct kit_addr awaited;
	unsigned int backoff;
	uint64_t commit_ms;
};

/* Return whether the disks that have said hello suffice for a term. */
bool election_possible(const struct rsm *r);

/* As a closed replica, stand, vote or begin a term, if the VOTEs call for that. */
int election_step(struct rsm *r);

/* election.timer has expired: stop waiting for the replica that was due. */
void election_pass_over(struct rsm *r);

/* Forget the hellos and this replica's ballot. */
void election_reset(struct rsm *r);

#endif /* STORE_CONSENSUS_ELECTION_H */
