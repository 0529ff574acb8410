/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Closing a term and opening the next, and the messages of an election. */
#ifndef STORE_CONSENSUS_TERM_H
#define STORE_CONSENSUS_TERM_H

#include "disk/log.h"
#include "port/wire.h"

struct peer;
struct roster;
struct rsm;

/*
 * Return a term above @term. Its random half keeps two logs from sharing a term, even
 * if a disk has forgotten its vote (R4).
 */
static inline uint64_t term_after(uint64_t term, uint64_t random)
{
	uint64_t counter = (term >> TERM_COUNTER_SHIFT) + 1;

	return counter << TERM_COUNTER_SHIFT | (uint32_t)random;
}

/* Close the term if it is open, and say hello. */
int term_close(struct rsm *r);

/* Close an open term if the view lacks a majority of the listed disks. */
int term_check_quorum(struct rsm *r);

/* React to a new view. */
int term_take_view(struct rsm *r);

/* Send this replica's VOTE to the member @to, or if that is NULL, to all. */
int term_send_vote(struct rsm *r, const struct peer *to);

/* Name the open term and its sequencer to @p. */
int term_send_open(struct rsm *r, const struct peer *p);

/* Return whether the sender of the VOTE @msg, of any version, has missed the open term. */
bool term_vote_is_outdated(const struct rsm *r, struct rbuf msg);

/* Handle STORE_VOTE, STORE_BEGIN and STORE_TERM. @msg follows the head. */
int term_take_vote(struct rsm *r, struct peer *p, struct rbuf msg);
int term_take_begin(struct rsm *r, const struct peer *p, struct rbuf msg);
int term_take_open(struct rsm *r, struct rbuf msg);

/* At the end of a batch, act on the VOTEs that it has brought. */
int term_step(struct rsm *r);

/* Announce and begin the term of this replica's ballot, which has won. */
int term_begin(struct rsm *r);

/* Have @r->absence_expired set after @ms, unless such a wait has begun already. */
void term_wait_for_absent(struct rsm *r, uint64_t ms);

/* As a closed replica, repeat the VOTE, in case a BEGIN has not reached all members. */
int term_tick(struct rsm *r);

/*
 * Offer this empty disk, until the next view, to found a store. The replicas that
 * @founders names must have said hello; their disks become the voters.
 */
int term_found_store(struct rsm *r, const struct roster *founders);

/* Begin a new store from this disk, whose numbers continue from @number. */
int term_force_store(struct rsm *r, uint64_t number);

#endif /* STORE_CONSENSUS_TERM_H */
