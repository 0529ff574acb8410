// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Closing a term and agreeing on the next: rules R3 to R6 of toolkit.rst, after the
 * recovery of Zab (Junqueira, Reed and Serafini, 2011). All replicas of a view read the
 * same VOTE messages in the same order, so all find the same winner without a leader.
 *
 * A recovery lies within one view, and has three steps:
 *
 *  1. Each closed replica says hello: it sends a VOTE with the summary of its disk.
 *  2. Once the hellos suffice for a term, each voter writes a new term to its disk, and
 *     promises it in a second VOTE.
 *  3. Once a majority has promised the same term, the most recent disks begin it. The
 *     other replicas join again, and receive the state.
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

static void start_absence_timer(struct rsm *r)
{
	if (!r->absence.pending)
		kit_timer_start(r->loop, &r->absence, ABSENT_MS);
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
	put_num(&b, kit_random(r->loop), 8);
	put_num(&b, term, 8);
	disk_put(&b, &r->disk);
	damage_record_put(&b, r);
	put_num(&b, rsm_is_trimmed(r), 1);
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
	 * The term may just have begun. The replicas with older disks then leave
	 * only to join again, so give them time to return.
	 */
	start_absence_timer(r);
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
		return recover_close(r);
	}

	/* A new member has yet to learn of this replica's disk and index. */
	r->must_ack = true;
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

/* Return the highest term that a member has promised in this view, or 0. */
static uint64_t highest_vote(const struct rsm *r)
{
	const struct peer *p;
	uint64_t term = 0;

	for_each_peer(p, r)
		if (p->vote > term)
			term = p->vote;
	return term;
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

	/*
	 * A majority gives the absent voters some time, unless another replica
	 * has stopped waiting and promised already (R4).
	 */
	if (!all_voters_said_hello(r, &best->roster)) {
		if (r->flags & GSOCK_REPLICA_WAIT_ALL)
			return 0;
		if (!highest_vote(r) && !r->absence_expired) {
			start_absence_timer(r);
			return 0;
		}
	}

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
static bool gives_way(const struct rsm *r)
{
	const struct disk *own = &r->disk;
	const struct peer *p;

	if (!rsm_is_trimmed(r))
		return false;

	for_each_peer(p, r) {
		bool same_log = p->hello && p->disk.term == own->term &&
				p->disk.index == own->index;

		if (same_log && (!p->trimmed || p->disk.hash > own->hash))
			return true;
	}
	return false;
}

/*
 * @best has won @term. Each disk that equals it begins the term. The others join
 * again, and receive the state (R5).
 */
static int decide(struct rsm *r, const struct disk *best, uint64_t term)
{
	struct roster roster = best->roster;
	struct disk *own = &r->disk;
	bool same_log = own->id == best->id && !disk_newer(best, own) &&
			!disk_newer(own, best);

	if (!same_log || own->promised > term)
		return REJOIN;
	if (gives_way(r))
		return REJOIN;

	/* All founders have read the same nonce, which becomes the store's id. */
	if (!own->id) {
		own->id = r->nonce;
		roster.origin.id = own->id;
	}

	r->decided = true;
	kit_timer_stop(r->loop, &r->absence);
	ack_serve(r);
	compare_hellos(r);
	return begin_term(r, term, &roster);
}

int recover_vote(struct rsm *r, struct peer *p, struct rbuf msg)
{
	uint64_t epoch, seq, nonce, term;
	struct damage_record record;
	const struct disk *best;
	struct disk disk;
	bool same_view, trimmed;
	int err;

	epoch = get_num(&msg, 8);
	seq = get_num(&msg, 8);
	nonce = get_num(&msg, 8);
	term = get_num(&msg, 8);
	disk_get(&msg, &disk);
	record = damage_record_get(&msg);
	trimmed = get_num(&msg, 1);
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
	if (!same_view || r->decided)
		return 0;

	/* The sender could not take part in the open term, so begin another (R3). */
	if (r->phase == SERVING) {
		err = recover_close(r);
		if (err)
			return err;
	}

	/* The first VOTE of the view gives all replicas the same number, never 0. */
	if (!r->nonce)
		r->nonce = nonce | 1;
	p->hello = true;
	p->vote = term;
	p->disk = disk;
	p->disk_id = disk.disk_id;
	p->record = record;
	p->trimmed = trimmed;

	if (term != HELLO) {
		best = winner(r, term);
		if (best)
			return decide(r, best, term);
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
