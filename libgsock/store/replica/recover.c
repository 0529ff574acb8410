// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Closing a term and agreeing on the next: rules R3 to R6 of toolkit.rst, after the
 * recovery of Zab (Junqueira, Reed and Serafini, 2011). All replicas of a view read the
 * same VOTE messages in the same order, so all find the same winner and the same sequencer.
 *
 * A recovery lies within one view, in which it is one round. It has three steps:
 *
 *  1. Each closed replica says hello: it sends a VOTE with the summary of its disk.
 *  2. Once the hellos suffice for a term, each voter writes a new term to its disk, and
 *     promises it in a second VOTE.
 *  3. Once a majority has promised the same term, the most recent disks begin it, and
 *     one of them is its sequencer. The other replicas catch up from that one's log.
 *
 * A term is a period in which one sequence of calls is logged, and its number
 * serves as a ballot does in Paxos. A replica without an open term is closed. A
 * disk is one database, with a random id, and the roster lists the disks that
 * vote. The founders are the empty disks from which an operator creates a
 * store.
 */
#include "replica/replica.h"

/* How long a majority waits for the other replicas, and a new term for a majority. */
#define ABSENT_MS 1000
/* How long a failover waits for a voter that is neither gone nor known to be slow. */
#define FAILOVER_MS 30
/* After so many restarts, a recovery evicts the slow members. */
#define RESTARTS_MAX 3
/* In place of a promised term, this stands for a hello. */
#define HELLO 0

/*
 * Return a term above @term. Its random half keeps two logs from sharing a term, even
 * if a disk has forgotten its promise (R4).
 */
static uint64_t next_term(uint64_t term, uint64_t nonce)
{
	uint64_t counter = (term >> TERM_COUNTER_SHIFT) + 1;

	return counter << TERM_COUNTER_SHIFT | (uint32_t)nonce;
}

static void start_absence_timer(struct rsm *r, uint64_t ms)
{
	if (!r->absence.pending)
		kit_timer_start(r->loop, &r->absence, ms);
}

/* Multicast the summary of the disk, with the promised @term or with HELLO. */
static int send_vote(struct rsm *r, uint64_t term)
{
	struct wbuf b = {};
	int err;

	err = volume_measure(r);
	if (err)
		return err;

	rsm_message(r, &b, STORE_VOTE);
	put_num(&b, r->view.epoch, 8);
	put_num(&b, r->view.seq, 8);
	put_num(&b, r->round, 4);
	put_num(&b, kit_random(r->loop), 8);
	put_num(&b, term, 8);
	disk_put(&b, &r->disk);
	damage_record_put(&b, r);
	put_num(&b, rsm_is_trimmed(r), 1);
	put_num(&b, failover_slow_ranks(r), 2);
	return rsm_multicast(r, &b);
}

int recover_close(struct rsm *r)
{
	int err;

	/* Each recovery waits again for the replicas that are absent. */
	if (r->phase != CLOSED) {
		kit_timer_stop(r->loop, &r->absence);
		r->absence_expired = false;
	}
	if (rsm_term_is_open(r))
		failover_end_term(r);
	if (!roster_quorum_present(r, &r->disk.roster))
		r->was_current = false;

	sequencer_stop(r);
	r->phase = CLOSED;
	r->dirty = true;

	/* Commit first, so that the hello describes what is on the disk. */
	calls_expire(r, true);
	err = calls_flush(r);
	if (err)
		return err;

	return send_vote(r, HELLO);
}

int recover_check_quorum(struct rsm *r)
{
	if (r->phase != SERVING || roster_quorum_present(r, &r->disk.roster))
		return 0;

	/*
	 * A minority closes its term, so that the store says what it waits for,
	 * and can be forced (R3).
	 */
	if (disk_roster_is_durable(&r->disk))
		return recover_close(r);

	/*
	 * The term may just have begun. The replicas with older disks may leave
	 * only to join again, so give them time to return.
	 */
	start_absence_timer(r, ABSENT_MS);
	return 0;
}

int recover_view(struct rsm *r)
{
	/* A request to create the store holds for only one view (R6). */
	if (!r->disk.term)
		r->disk.roster = (struct roster){};

	/* The recovery starts again, and so does its wait if the majority is gone. */
	if (r->phase == CLOSED) {
		if (!roster_quorum_present(r, &r->disk.roster))
			r->absence_expired = false;

		/*
		 * Each VOTE waits for the slowest link. If a member keeps
		 * joining and leaving, no view may last long enough (R26).
		 */
		r->restarts++;
		if (r->restarts >= RESTARTS_MAX)
			failover_evict_slow(r);
		return recover_close(r);
	}

	/* Only its sequencer knows the stream of a term, so no other may go on (R22). */
	if (rsm_term_is_open(r) && !rsm_sequencer_peer(r))
		return recover_close(r);
	return recover_check_quorum(r);
}

/* Return whether @disk, in the hands of the replica @name, can vote for @best. */
static bool may_vote(const struct disk *best, const char *name,
		     const struct disk *disk)
{
	bool creating_store = !best->term;

	/*
	 * Only the listed disk votes. Any other disk of this name, such as an
	 * empty one or a copy, may lack calls that the listed one has
	 * acknowledged, and so could complete a majority without them (R11).
	 */
	if (!roster_lists(&best->roster, name, disk->disk_id))
		return false;

	/*
	 * A disk keeps its disk id when it is forced or founds another store,
	 * but has promised nothing in this store since (R6).
	 */
	if (disk->term && disk->id != best->id)
		return false;

	/* All founders must have been given the same list of replicas (R6). */
	if (creating_store)
		return roster_equal(&disk->roster, &best->roster);
	return true;
}

/*
 * Return whether @best wins with the promises for @term. With HELLO, return whether it
 * would win if all that have said hello promised the same term.
 */
static bool wins(const struct rsm *r, const struct disk *best, uint64_t term)
{
	const struct roster *roster = &best->roster;
	bool creating_store = !best->term;
	unsigned int positions =
		0; /* a bit for each voter that supports @best */
	const struct peer *p;
	int votes;

	for_each_peer(p, r) {
		bool promised = term == HELLO || p->vote == term;

		/* Create a store only if no member can have one already (R6). */
		if (creating_store && (!p->hello || p->disk.term))
			return false;
		if (!p->hello)
			continue;

		/*
		 * Only the most recent disk of a majority is sure to have all
		 * acknowledged calls (R5).
		 */
		if (p->disk.id == best->id && disk_newer(&p->disk, best))
			return false;

		if (promised && may_vote(best, p->name, &p->disk))
			positions |= 1 << roster_find(roster, p->name);
	}

	/* A new store needs all its founders (R6), any other term a majority (R5). */
	votes = __builtin_popcount(positions);
	if (creating_store)
		return votes > 0 && votes >= roster->size;
	return votes >= roster_quorum(roster);
}

/* Return the disk that wins(), or NULL if there is none yet. */
static const struct disk *winner(const struct rsm *r, uint64_t term)
{
	const struct peer *p;

	for_each_peer(p, r)
		if (p->hello && wins(r, &p->disk, term))
			return &p->disk;
	return NULL;
}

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

/* Return the highest term that a member has promised in this round, or 0. */
static uint64_t highest_vote(const struct rsm *r)
{
	const struct peer *p;
	uint64_t term = 0;

	for_each_peer(p, r)
		if (p->vote > term)
			term = p->vote;
	return term;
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

/* Return whether to wait for further hellos, although those so far elect @best. */
static bool waits_for_voters(struct rsm *r, const struct disk *best)
{
	if (all_voters_said_hello(r, &best->roster))
		return false;

	/* Only a disk that has not been seen to have all calls can be rolled back (R26). */
	if (r->flags & GSOCK_REPLICA_WAIT_ALL && !r->was_current)
		return true;

	/* Another replica may have stopped waiting, and promised already (R4). */
	if (highest_vote(r) || r->absence_expired)
		return false;

	/* A voter that is left out may have entries that it then has to give up. */
	if (r->was_current && !fast_voter_is_unheard(r, &best->roster))
		return false;
	start_absence_timer(r, r->was_current ? FAILOVER_MS : ABSENT_MS);
	return true;
}

/*
 * Return the term to promise. No disk in the view may have promised a higher one.
 * Otherwise a term that one replica had begun alone could outrank this term and
 * its acknowledged calls (R4).
 */
static uint64_t choose_term(const struct rsm *r)
{
	uint64_t proposed = highest_vote(r), promised = 0;
	const struct peer *p;

	for_each_peer(p, r)
		if (p->hello && p->disk.promised > promised)
			promised = p->disk.promised;

	/* Support the term of the others if possible, so that it gets a majority. */
	if (proposed && proposed >= promised)
		return proposed;
	return next_term(promised, r->nonce);
}

/* A promise must survive a power failure before anybody relies on it (R4). */
static int save_promise(struct rsm *r)
{
	int err;

	err = log_begin(r);
	if (err)
		return err;
	err = log_save(r);
	if (err)
		return err;
	return log_commit(r);
}

/* Promise a new term, if the hellos suffice for one and this disk has a vote in it. */
static int promise(struct rsm *r)
{
	const struct disk *best = winner(r, HELLO);
	uint64_t term;
	int err;

	if (!best || !may_vote(best, r->name, &r->disk))
		return 0;
	if (waits_for_voters(r, best))
		return 0;

	term = choose_term(r);
	if (term <= r->disk.promised)
		return 0;

	r->disk.promised = term;
	err = save_promise(r);
	if (err)
		return err;
	return send_vote(r, term);
}

/* Log @roster as the first entry of @term, and commit it. */
static int begin_term(struct rsm *r, uint64_t term, const struct roster *roster)
{
	struct entry entry = { .term = term, .kind = ENTRY_ROSTER };
	bool founding = !r->disk.term;
	struct wbuf b = {};
	int err;

	r->disk.promised = term;
	r->disk.copied = false;

	roster_put(&b, roster);
	if (b.failed) {
		err = rsm_nomem(r);
		goto out;
	}
	entry.data = rbuf_of(b.data, b.len);

	err = log_begin(r);
	if (err)
		goto out;
	err = founding ? version_found(r) : 0;
	if (err)
		goto out;
	err = log_append(r, &entry);
	if (err)
		goto out;
	err = space_begin_term(r);
	if (err)
		goto out;
	err = log_commit(r);
out:
	free(b.data);
	return err;
}

/* Equal logs can have led to different states, which the ACKs will settle (R16). */
static void compare_hellos(struct rsm *r)
{
	const struct disk *own = &r->disk;
	struct peer *p;

	for_each_peer(p, r)
		if (p->hello && p->disk.term == own->term &&
		    p->disk.index == own->index)
			p->differs = p->disk.hash != own->hash;
}

/*
 * A disk that a rebuild has trimmed differs from others of the same log. It gives way to
 * one that is complete, and otherwise to the one with the highest hash (R20).
 */
static bool gives_way(const struct rsm *r, const struct disk *disk,
		      bool trimmed)
{
	const struct peer *p;

	if (!trimmed)
		return false;

	for_each_peer(p, r) {
		bool same_log = p->hello && p->disk.term == disk->term &&
				p->disk.index == disk->index;

		if (same_log && (!p->trimmed || p->disk.hash > disk->hash))
			return true;
	}
	return false;
}

/* Return whether @disk has the log of @best, and so can begin @term by itself (R5). */
static bool can_begin(const struct rsm *r, const struct disk *disk,
		      bool trimmed, const struct disk *best, uint64_t term)
{
	bool same_log = disk->id == best->id && !disk_newer(best, disk) &&
			!disk_newer(disk, best);

	return same_log && disk->promised <= term &&
	       !gives_way(r, disk, trimmed);
}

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

/* Return whether @a makes a better sequencer for @term than @b (R27). */
static bool is_better_sequencer(const struct rsm *r, const struct peer *a,
				const struct peer *b, const struct disk *best,
				uint64_t term)
{
	bool a_votes = may_vote(best, a->name, &a->disk);
	int a_complaints = count_complaints(r, a);
	int b_complaints = count_complaints(r, b);

	if (a_votes != may_vote(best, b->name, &b->disk))
		return a_votes;
	if (a_complaints != b_complaints)
		return a_complaints < b_complaints;

	/* The first majority of promises comes from the fastest disks and links. */
	if ((a->vote == term) != (b->vote == term))
		return a->vote == term;
	return strcmp(a->name, b->name) < 0;
}

/* Choose from the VOTEs alone, so that all replicas agree (R22). This may return NULL. */
static const struct peer *
choose_sequencer(const struct rsm *r, const struct disk *best, uint64_t term)
{
	const struct peer *p, *chosen = NULL;

	for_each_peer(p, r) {
		if (!p->hello ||
		    !can_begin(r, &p->disk, p->trimmed, best, term))
			continue;
		if (!chosen || is_better_sequencer(r, p, chosen, best, term))
			chosen = p;
	}
	return chosen;
}

/* Take the messages of @sequencer from now on, and name it to the clients that wait. */
static void open_term(struct rsm *r, uint64_t term, struct kit_addr sequencer)
{
	r->stream = (struct stream){ .term = term, .sequencer = sequencer };
	r->phase = CATCHING_UP;
	r->needs_state = false;
	r->restarts = 0;
	r->dirty = true;

	/* A joiner counts in the pre-vote, even if the sequencer never feeds it (R27). */
	r->peers[r->rank].disk_id = r->disk.disk_id;

	kit_timer_stop(r->loop, &r->absence);
	failover_begin_term(r);
	locate_announce(r);
}

int recover_follow(struct rsm *r, uint64_t term, struct kit_addr sequencer)
{
	open_term(r, term, sequencer);
	return follow_start(r);
}

/* Begin @term, as one of the disks that equal @best. */
static int begin_as_winner(struct rsm *r, const struct disk *best,
			   uint64_t term, const struct peer *sequencer)
{
	struct roster roster = best->roster;
	int err;

	/* All founders have read the same nonce, which becomes the store's id. */
	if (!r->disk.id) {
		r->disk.id = r->nonce;
		roster.origin.id = r->disk.id;
	}

	open_term(r, term, sequencer->addr);
	ack_serve(r);
	compare_hellos(r);
	r->was_current = true;
	err = begin_term(r, term, &roster);
	if (err)
		return err;

	if (sequencer != rsm_self(r))
		return follow_start(r);
	r->stream.live = true;
	sequencer_start(r);
	return 0;
}

/*
 * @best has won @term. Each disk that equals it begins the term. The others catch up if
 * they can, and otherwise join again to receive the state (R5).
 */
static int decide(struct rsm *r, const struct disk *best, uint64_t term,
		  const struct peer *sequencer)
{
	const struct disk *own = &r->disk;
	bool trimmed = rsm_is_trimmed(r);
	struct peer *p;
	int err;

	if (can_begin(r, own, trimmed, best, term))
		err = begin_as_winner(r, best, term, sequencer);
	else if (own->term && own->id == best->id && own->promised <= term &&
		 !trimmed)
		err = recover_follow(r, term, sequencer->addr);
	else
		err = REJOIN;

	/* A failover may follow in the same view (R4). */
	r->round++;
	r->nonce = 0;
	for_each_peer(p, r) {
		p->hello = false;
		p->vote = 0;
	}
	return err;
}

int recover_vote(struct rsm *r, struct peer *p, struct rbuf msg)
{
	uint64_t epoch, seq, round, nonce, term;
	const struct peer *sequencer;
	unsigned int slow_ranks;
	struct damage_record record;
	const struct disk *best;
	struct disk disk;
	bool same_view, trimmed;
	int err;

	epoch = get_num(&msg, 8);
	seq = get_num(&msg, 8);
	round = get_num(&msg, 4);
	nonce = get_num(&msg, 8);
	term = get_num(&msg, 8);
	disk_get(&msg, &disk);
	record = damage_record_get(&msg);
	trimmed = get_num(&msg, 1);
	slow_ranks = get_num(&msg, 2);
	if (!rbuf_done(&msg))
		return 0;

	/*
	 * The sender's store was forced from this one, and has gone on without
	 * this disk. So this disk must never vote again (R8).
	 */
	if (disk.parent && disk.parent == r->disk.id)
		return log_fence(r);

	/* Ignore a late VOTE: its sender reads the next view or the decision too. */
	same_view = epoch == r->view.epoch && seq == r->view.seq;
	if (!same_view || round != r->round)
		return 0;

	/* The sender has closed the open term, or could not take part in it (R3). */
	if (rsm_term_is_open(r)) {
		err = recover_close(r);
		if (err)
			return err;
	}

	/* The first VOTE of the round gives all replicas the same number, never 0. */
	if (!r->nonce)
		r->nonce = nonce | 1;
	p->hello = true;
	p->vote = term;
	p->disk = disk;
	p->voted_room = p->room;
	p->disk_id = disk.disk_id;
	p->record = record;
	p->trimmed = trimmed;
	p->slow_ranks = slow_ranks;

	if (term != HELLO) {
		best = winner(r, term);
		sequencer = best ? choose_sequencer(r, best, term) : NULL;
		if (sequencer)
			return decide(r, best, term, sequencer);
	}
	return promise(r);
}

void recover_timer(struct kit_timer *timer)
{
	struct rsm *r = container_of(timer, struct rsm, absence);
	int err = 0;

	/*
	 * A closed replica now recovers without the absent voters (R4). One that
	 * serves closes its term if the majority has not returned (R3).
	 */
	r->absence_expired = true;
	if (r->phase == CLOSED)
		err = promise(r);
	else if (!roster_quorum_present(r, &r->disk.roster))
		err = recover_close(r);

	rsm_settle(r, err);
}

bool recover_possible(const struct rsm *r)
{
	return winner(r, HELLO) != NULL;
}

int recover_found(struct rsm *r, const struct roster *founders)
{
	struct roster *roster = &r->disk.roster;
	int i;

	/* Of several requests in one view, the first applies. */
	if (roster->size || roster_find(founders, r->name) < 0)
		return 0;

	/* The state machine's memory may still hold the state of the former disk. */
	if (r->damage.emptied)
		return kit_fail(r->loop, -ESTALE,
				"%s was emptied after damage: restart it "
				"before it creates a store",
				r->name);

	*roster = *founders;
	for (i = 0; i < roster->size; i++)
		roster->disk_id[i] = roster_peer(r, roster->name[i])->disk_id;

	/* Say hello again, now with the list of founders. */
	return recover_close(r);
}

int recover_force(struct rsm *r, uint64_t number)
{
	struct roster roster;

	/* This disk is the only voter of the new store. */
	roster_parse(&roster, r->name);
	roster.disk_id[0] = r->disk.disk_id;

	/* The other disks will find their store id as the parent, and stop (R8). */
	r->disk.parent = r->disk.id;
	r->disk.id = kit_random(r->loop) | 1;

	/* The lost writes have used numbers (N1). A restore remains incomplete (N4). */
	roster.origin = r->disk.roster.origin;
	roster.origin.id = r->disk.id;
	roster.origin.number = number;

	return begin_term(r, next_term(r->disk.promised, r->disk.id), &roster);
}
