// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Closing a term and agreeing on the next: rules R3 to R6 of toolkit.rst, after the
 * recovery of Zab (Junqueira, Reed and Serafini, 2011). All replicas of a view read the
 * same VOTE messages in the same order, so all find the same winner without a leader.
 */
#include "replica/replica.h"

/* How long a majority waits for the other replicas, and a new term for a majority. */
#define ABSENT_MS 1000

static uint64_t next_term(uint64_t term, uint64_t nonce)
{
	return ((term >> 32) + 1) << 32 | (uint32_t)nonce;
}

/* With @term 0, this is a hello. */
static int send_vote(struct rsm *r, uint64_t term)
{
	struct wbuf b = {};

	put_num(&b, STORE_VOTE, 1);
	put_num(&b, r->view.epoch, 8);
	put_num(&b, r->view.seq, 8);
	put_num(&b, kit_random(r->loop), 8);
	put_num(&b, term, 8);
	disk_put(&b, &r->disk);
	return rsm_multicast(r, &b);
}

int recover_close(struct rsm *r)
{
	if (r->phase != CLOSED) {
		kit_timer_stop(r->loop, &r->patient);
		r->waited = false;
	}
	r->phase = CLOSED;
	r->dirty = true;
	calls_expire(r, true);
	return calls_flush(r) ?: send_vote(r, 0);
}

int recover_check_quorum(struct rsm *r)
{
	if (r->phase != SERVING || roster_quorum_present(r, &r->disk.roster))
		return 0;
	/* R3. At the start of a term, the losers leave only to join again. */
	if (r->disk.durable >= r->disk.roster_index)
		return recover_close(r);
	if (!r->patient.pending)
		kit_timer_start(r->loop, &r->patient, ABSENT_MS);
	return 0;
}

int recover_view(struct rsm *r)
{
	/* R6: a request to create the store holds for one view. */
	if (!r->disk.term)
		r->disk.roster = (struct roster){};
	if (r->phase == CLOSED) {
		r->waited &= roster_quorum_present(r, &r->disk.roster);
		return recover_close(r);
	}
	r->must_ack = true;
	return recover_check_quorum(r);
}

/* Return whether @disk, in the hands of the replica @name, can vote for @best. */
static bool may_vote(const struct disk *best, const char *name,
		     const struct disk *disk)
{
	/* Any other disk of this name may lack calls that the listed one has (R11). */
	if (!roster_lists(&best->roster, name, disk->disk_id))
		return false;

	/* A disk keeps its id when it is forced, or founds another store (R6). */
	if (disk->term && disk->id != best->id)
		return false;

	/* All founders must have been given the same list of replicas (R6). */
	return best->term || roster_equal(&disk->roster, &best->roster);
}

/* Return whether @best wins with the promises for @term, or with all hellos for 0. */
static bool wins(const struct rsm *r, const struct disk *best, uint64_t term)
{
	const struct roster *roster = &best->roster;
	int needed = best->term ? roster_quorum(roster) : roster->size;
	unsigned int votes = 0;
	const struct peer *p;

	for_each_peer(p, r) {
		/* R6: found a store only if no member can have one. */
		if (!best->term && (!p->hello || p->disk.term))
			return false;
		if (!p->hello)
			continue;
		/* R5 */
		if (p->disk.id == best->id && disk_newer(&p->disk, best))
			return false;
		if ((!term || p->vote == term) &&
		    may_vote(best, p->name, &p->disk))
			votes |= 1 << roster_find(roster, p->name);
	}
	return votes && __builtin_popcount(votes) >= needed;
}

static const struct disk *winner(const struct rsm *r, uint64_t term)
{
	const struct peer *p;

	for_each_peer(p, r)
		if (p->hello && wins(r, &p->disk, term))
			return &p->disk;
	return NULL;
}

/* R4: promise a term that exceeds all earlier ones, once a term could begin. */
static int promise(struct rsm *r)
{
	const struct disk *best = winner(r, 0);
	uint64_t term = 0, promised = 0;
	const struct peer *p;
	bool all = true;
	int i, err;

	if (!best || !may_vote(best, r->name, &r->disk))
		return 0;
	for (i = 0; i < best->roster.size; i++) {
		p = roster_voter(r, &best->roster, i);
		if (best->roster.disk_id[i] && !(p && p->hello))
			all = false;
	}
	for_each_peer(p, r) {
		if (p->hello && p->disk.promised > promised)
			promised = p->disk.promised;
		term = p->vote > term ? p->vote : term;
	}
	if (!all && r->flags & GSOCK_REPLICA_WAIT_ALL)
		return 0;
	if (!all && !term && !r->waited) {
		if (!r->patient.pending)
			kit_timer_start(r->loop, &r->patient, ABSENT_MS);
		return 0;
	}
	if (!term || term < promised)
		term = next_term(promised, r->nonce);
	if (term <= r->disk.promised)
		return 0;
	r->disk.promised = term;
	err = log_begin(r) ?: log_save(r) ?: log_commit(r);
	return err ?: send_vote(r, term);
}

static int begin_term(struct rsm *r, uint64_t term, const struct roster *roster)
{
	struct entry entry = { term, ENTRY_ROSTER };
	struct wbuf b = {};
	int err;

	roster_put(&b, roster);
	entry.data = rbuf_of(b.data, b.len);
	r->disk.promised = term;
	r->disk.copied = false;

	err = b.failed ? rsm_nomem(r) : log_begin(r);
	if (!err)
		err = log_append(r, &entry);
	if (!err)
		err = log_commit(r);
	free(b.data);
	return err;
}

/* R5: each disk that equals the winner begins the term. */
static int decide(struct rsm *r, const struct disk *best, uint64_t term)
{
	struct disk *d = &r->disk;

	if (d->id != best->id || disk_newer(best, d) || disk_newer(d, best) ||
	    d->promised > term)
		return REJOIN;
	r->decided = true;
	d->id = d->id ?: r->nonce;
	kit_timer_stop(r->loop, &r->patient);
	ack_serve(r);
	return begin_term(r, term, &best->roster);
}

int recover_vote(struct rsm *r, struct peer *p, struct rbuf msg)
{
	uint64_t epoch = get_num(&msg, 8), seq = get_num(&msg, 8);
	uint64_t nonce = get_num(&msg, 8), term = get_num(&msg, 8);
	const struct disk *best;
	struct disk disk;
	int err = 0;

	disk_get(&msg, &disk);
	if (!rbuf_done(&msg))
		return 0;
	/* R8 */
	if (disk.parent && disk.parent == r->disk.id)
		return log_fence(r);
	/* The sender will read the next view or the decision, too. */
	if (epoch != r->view.epoch || seq != r->view.seq || r->decided)
		return 0;
	/* R3: the sender could not take part in this term. */
	if (r->phase == SERVING)
		err = recover_close(r);
	if (err)
		return err;
	r->nonce = r->nonce ?: nonce | 1;
	p->hello = true;
	p->vote = term;
	p->disk = disk;
	p->disk_id = disk.disk_id;
	best = term ? winner(r, term) : NULL;
	return best ? decide(r, best, term) : promise(r);
}

void recover_timer(struct kit_timer *timer)
{
	struct rsm *r = container_of(timer, struct rsm, patient);
	int err = 0;

	r->waited = true;
	if (r->phase == CLOSED)
		err = promise(r);
	else if (!roster_quorum_present(r, &r->disk.roster))
		err = recover_close(r);
	rsm_settle(r, err);
}

bool recover_possible(const struct rsm *r)
{
	return winner(r, 0);
}

int recover_found(struct rsm *r, const struct roster *founders)
{
	struct roster *roster = &r->disk.roster;
	int i;

	/* Of several requests in one view, the first applies. */
	if (roster->size || roster_find(founders, r->name) < 0)
		return 0;

	*roster = *founders;
	for (i = 0; i < roster->size; i++)
		roster->disk_id[i] = roster_peer(r, roster->name[i])->disk_id;
	return recover_close(r);
}

int recover_force(struct rsm *r)
{
	struct roster roster;

	roster_parse(&roster, r->name);
	roster.disk_id[0] = r->disk.disk_id;
	r->disk.parent = r->disk.id;
	r->disk.id = kit_random(r->loop) | 1;
	return begin_term(r, next_term(r->disk.promised, r->disk.id), &roster);
}
