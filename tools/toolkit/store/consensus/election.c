// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Electing the sequencer of the next term: rules R4 to R6 and R24 of toolkit.rst, after the
 * election of Raft (Ongaro and Ousterhout, 2014). It needs only a majority of the voters.
 *
 * Each closed replica sends its VOTE to all members whenever that changes (term.c). The
 * VOTE has the summary of its disk, and the ballot that it supports: a term, and the
 * candidate for that term's sequencer. A VOTE without a ballot is a hello.
 *
 *  1. Once the hellos suffice for a term, the best replica stands with a new ballot.
 *  2. Each voter whose disk is not more recent writes that term down, and supports it.
 *  3. Once it has a majority, the candidate writes the term down too, and begins it.
 *
 * The replicas may have read different VOTEs, so several may stand, and the highest term
 * prevails. A replica that is due to take the next step, but does not, is passed over.
 * Safety depends neither on who stands nor on any timer.
 */
#include <sys/param.h>
#include "consensus/election.h"
#include "consensus/term.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "port/invariant.h"
#include "port/port.h"
#include "state/consensus.h"
#include "state/peer.h"
#include "state/quorum.h"
#include "state/replica.h"
#include "state/view.h"

/* How long a majority waits for the other replicas. */
#define ABSENT_MS 1000

/* How long a failover waits for a voter that is neither gone nor known to be slow. */
#define FAILOVER_MS 30
/* The time for the next step of the replica that is due, besides that of its commit. */
#define STEP_TIMEOUT_MS 200
/* That time doubles with each replica that is passed over, at most so often. */
#define BACKOFF_MAX 7

/* ---- majorities ---- */

static bool ballot_equal(const struct ballot *a, const struct ballot *b)
{
	return a->term == b->term && kit_addr_equal(a->candidate, b->candidate);
}

/* Return whether @disk, in the hands of the replica @name, can vote for @best. */
static bool may_vote(const struct disk *best, const char *name,
		     const struct disk *disk)
{
	/*
	 * Only the listed disk votes. Any other disk of this name, such as an
	 * empty one or a copy, may lack calls that the listed one has
	 * acknowledged, and so could complete a majority without them (R11).
	 */
	if (!roster_lists(&best->roster, name, disk->disk_id))
		return false;

	/*
	 * A disk keeps its disk id when it is forced or founds another store,
	 * but has not voted in this store since (R6).
	 */
	if (disk->term && disk->id != best->id)
		return false;

	/* Only the most recent disk of a majority is sure to have all acknowledged calls (R5). */
	return !disk_newer(disk, best);
}

/*
 * Return whether enough replicas support @ballot, whose candidate has the disk @best.
 * Without a ballot, return whether those that have said hello would be enough.
 */
static bool has_majority(const struct rsm *r, const struct disk *best,
			 const struct ballot *ballot)
{
	const struct roster *roster = &best->roster;
	bool creating_store = !best->term;
	unsigned int positions = 0;
	const struct peer *p;
	int votes;

	for_each_peer(p, r) {
		bool supports = p->hello &&
				(!ballot || ballot_equal(&p->ballot, ballot));

		/* Any member may have a store already, or be about to create another (R6). */
		if (creating_store && (!supports || p->disk.term))
			return false;
		if (!supports || !may_vote(best, p->name, &p->disk))
			continue;

		/* A founder has a roster once it has accepted the operator's request. */
		if (!creating_store || p->disk.roster.size)
			positions |= 1 << roster_find(roster, p->name);
	}

	/* A new store needs all its founders (R6), any other term a majority (R5). */
	votes = __builtin_popcount(positions);
	if (creating_store)
		return votes > 0 && votes >= roster->size;
	return votes >= roster_quorum(roster);
}

/* Only a disk that has not been seen to have all calls can have been rolled back (R24). */
static bool must_hear_all(const struct rsm *r)
{
	return r->flags & GSOCK_REPLICA_WAIT_ALL && !r->was_current;
}

/* Return whether @candidate could win, and no more recent disk would have to give way. */
static bool is_electable(const struct rsm *r, const struct peer *candidate)
{
	const struct disk *disk = &candidate->disk;
	const struct peer *p;

	for_each_peer(p, r) {
		if (!p->hello || (p->overdue && !must_hear_all(r)))
			continue;
		if (p->disk.id == disk->id && disk_newer(&p->disk, disk))
			return false;
	}
	return candidate->hello && has_majority(r, disk, NULL);
}

bool election_possible(const struct rsm *r)
{
	const struct peer *p;

	for_each_peer(p, r)
		if (is_electable(r, p))
			return true;
	return false;
}

/* ---- who is due ---- */

/* Return how many hellos name @suspect as slow. */
static int count_complaints(const struct rsm *r, const struct peer *suspect)
{
	const struct peer *p;
	int count = 0;

	for_each_peer(p, r)
		if (p->hello && p->slow_ranks & 1 << (suspect - r->peers))
			count++;
	return count;
}

/* Return whether @a makes a better sequencer than @b (R25). Both are electable. */
static bool is_better_sequencer(const struct rsm *r, const struct peer *a,
				const struct peer *b)
{
	bool a_votes = may_vote(&a->disk, a->name, &a->disk);
	int a_complaints = count_complaints(r, a);
	int b_complaints = count_complaints(r, b);

	if (a_votes != may_vote(&b->disk, b->name, &b->disk))
		return a_votes;
	if (a_complaints != b_complaints)
		return a_complaints < b_complaints;
	return strcmp(a->name, b->name) < 0;
}

/* Return the best replica to stand, or NULL. */
static const struct peer *find_favourite(const struct rsm *r)
{
	const struct peer *p, *best = NULL;

	for_each_peer(p, r) {
		if (p->overdue || !is_electable(r, p))
			continue;
		if (!best || is_better_sequencer(r, p, best))
			best = p;
	}
	return best;
}

/* Return the candidate of the highest ballot that is worth waiting for, or NULL. */
static const struct peer *find_leading_candidate(const struct rsm *r)
{
	const struct peer *p, *candidate, *leading = NULL;
	uint64_t term = 0;

	for_each_peer(p, r) {
		if (!p->hello || p->ballot.term <= term)
			continue;

		candidate = rsm_find_peer(r, p->ballot.candidate);
		if (!candidate || candidate->overdue)
			continue;
		if (candidate == rsm_self(r) && !is_electable(r, candidate))
			continue;

		leading = candidate;
		term = p->ballot.term;
	}
	return leading;
}

/* ---- waiting for voters ---- */

static bool all_voters_said_hello(const struct rsm *r,
				  const struct roster *roster)
{
	const struct peer *p;
	int i;

	for (i = 0; i < roster->size; i++) {
		if (!roster->disk_id[i])
			continue;
		p = roster_voter(r, roster, i);
		if (!p || !p->hello)
			return false;
	}
	return true;
}

/* Return whether a voter that is present, and not known to be slow, has yet to say hello. */
static bool fast_voter_is_unheard(const struct rsm *r,
				  const struct roster *roster)
{
	const struct peer *p;

	for_each_peer(p, r)
		if (!p->hello && !p->timing.slow_since &&
		    roster_lists(roster, p->name, p->disk_id))
			return true;
	return false;
}

static bool another_has_stopped_waiting(const struct rsm *r)
{
	const struct peer *p;

	for_each_peer(p, r)
		if (p->hello && (p->ready || p->ballot.term))
			return true;
	return false;
}

/* Return whether to wait for further hellos, although those so far may elect @best. */
static bool waits_for_voters(struct rsm *r, const struct disk *best)
{
	/* Even a sole voter must give the others the time to name a store that runs (R6). */
	if (all_voters_said_hello(r, &best->roster))
		return rsm_is_joining(r);
	if (must_hear_all(r))
		return true;
	if (r->absence_expired || another_has_stopped_waiting(r))
		return false;

	/* A voter that is left out may have entries that it then has to give up. */
	if (r->was_current && !fast_voter_is_unheard(r, &best->roster))
		return false;
	term_wait_for_absent(r, r->was_current ? FAILOVER_MS : ABSENT_MS);
	return true;
}

/* ---- the voter ---- */

/* A vote must survive a power failure before anybody relies on it (R4). */
static int save_vote(struct rsm *r, uint64_t term)
{
	uint64_t began_at = kit_now(r->loop);
	int err;

	/* A disk votes at most once in each term (R4). */
	KIT_ASSERT(term > r->disk->current_term);

	r->disk->current_term = term;
	err = log_begin(&r->storage);
	if (err)
		return err;
	err = log_save(&r->storage);
	if (err)
		return err;
	err = log_commit(&r->storage);

	r->election.commit_ms = kit_now(r->loop) - began_at;
	return err;
}

/* Return whether @p stands, and this replica can support its ballot. */
static bool is_acceptable(const struct rsm *r, const struct peer *p)
{
	uint64_t term = p->ballot.term;

	if (!p->hello || !kit_addr_equal(p->ballot.candidate, p->addr))
		return false;

	/* A disk votes at most once in each term, and so for one candidate (R4). */
	if (term <= r->disk->current_term || term <= r->election.ballot.term)
		return false;

	if (must_hear_all(r) &&
	    !(all_voters_said_hello(r, &p->disk.roster) && is_electable(r, p)))
		return false;

	/* A new store also needs the support of the members that get no vote in it (R6). */
	if (!p->disk.term && !r->disk->term)
		return true;
	return may_vote(&p->disk, r->name, r->disk);
}

/* Support the highest ballot that is acceptable, if there is one. */
static int grant_vote(struct rsm *r)
{
	const struct peer *p, *chosen = NULL;
	int err;

	for_each_peer(p, r) {
		if (!is_acceptable(r, p))
			continue;
		if (!chosen || p->ballot.term > chosen->ballot.term)
			chosen = p;
	}
	if (!chosen)
		return 0;

	if (may_vote(&chosen->disk, r->name, r->disk)) {
		err = save_vote(r, chosen->ballot.term);
		if (err)
			return err;
	}

	/* The candidate's time for its next step begins now. */
	kit_timer_stop(r->loop, &r->election.timer);
	KIT_ASSERT(chosen->ballot.term > r->election.ballot.term);
	r->election.ballot = chosen->ballot;
	return term_send_vote(r, NULL);
}

void election_pass_over(struct rsm *r)
{
	struct peer *p = rsm_find_peer(r, r->election.awaited);

	if (p)
		p->overdue = true;

	/* If the whole majority is slow, its candidates must stop interrupting each other. */
	r->election.backoff = MIN(r->election.backoff + 1, BACKOFF_MAX);
	r->dirty = true;
}

/* Give @due, another replica, some time to stand or to begin its term. */
static int await_step(struct rsm *r, const struct peer *due)
{
	struct election *e = &r->election;
	uint64_t ms = STEP_TIMEOUT_MS + 2 * e->commit_ms;

	if (e->timer.pending && kit_addr_equal(e->awaited, due->addr))
		return 0;

	e->awaited = due->addr;
	kit_timer_start(r->loop, &e->timer, ms << e->backoff);

	/* It may still be waiting for absent voters, which this VOTE ends. */
	return due->ballot.term ? 0 : term_send_vote(r, due);
}

/* ---- the candidate ---- */

static bool stands(const struct rsm *r)
{
	const struct ballot *ballot = &r->election.ballot;

	return ballot->term &&
	       kit_addr_equal(ballot->candidate, rsm_self(r)->addr);
}

/* Return the highest term that is known to be in use, apart from this replica's candidacy. */
static uint64_t highest_rival_term(const struct rsm *r)
{
	uint64_t term = r->ended;
	const struct peer *p;

	for_each_peer(p, r) {
		bool supports = stands(r) &&
				ballot_equal(&p->ballot, &r->election.ballot);

		if (p->hello && !supports)
			term = MAX(term,
				   MAX(p->disk.current_term, p->ballot.term));
	}
	return term;
}

/*
 * Stand for a term above all others, unless this replica does so already. It votes in
 * nothing yet. Otherwise a slow replica, which stands because of hellos that are long out of
 * date, would have to refuse the term that the others have begun meanwhile (R4).
 */
static int stand(struct rsm *r)
{
	struct ballot *ballot = &r->election.ballot;
	uint64_t above = highest_rival_term(r);

	if (stands(r) && ballot->term > above)
		return 0;

	above = MAX(above, MAX(r->disk->current_term, ballot->term));
	ballot->term = term_after(above, kit_random(r->loop));
	ballot->candidate = rsm_self(r)->addr;
	return term_send_vote(r, NULL);
}

/* A majority supports this replica's candidacy. Vote in its term, and then begin it. */
static int win(struct rsm *r)
{
	uint64_t term = r->election.ballot.term;
	int err;

	/*
	 * Its own vote returns behind all that has arrived during the commit. So a
	 * candidate whose disk is slow learns that it was passed over, and logs no
	 * entry that it would have to give up.
	 */
	if (rsm_self(r)->disk.current_term == term)
		return term_begin(r);
	if (r->disk->current_term >= term)
		return 0;

	err = save_vote(r, term);
	if (err)
		return err;
	return term_send_vote(r, NULL);
}

/* ---- steps ---- */

int election_step(struct rsm *r)
{
	const struct peer *due;
	int err;

	KIT_ASSERT(r->phase == CLOSED);

	err = grant_vote(r);
	if (err)
		return err;
	if (stands(r) && has_majority(r, r->disk, &r->election.ballot))
		return win(r);

	due = find_leading_candidate(r);
	if (!due)
		due = find_favourite(r);
	if (due && waits_for_voters(r, &due->disk))
		due = NULL;

	if (due && due != rsm_self(r))
		return await_step(r, due);

	kit_timer_stop(r->loop, &r->election.timer);
	return due ? stand(r) : 0;
}

void election_reset(struct rsm *r)
{
	struct peer *p;

	kit_timer_stop(r->loop, &r->election.timer);
	r->election.ballot = (struct ballot){};

	for_each_peer(p, r) {
		p->hello = false;
		p->overdue = false;
	}
}
