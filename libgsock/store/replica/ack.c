// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Acknowledgments between replicas (R9 in toolkit.rst), and what follows from them: the
 * durable index, the senior replica, the replacement of disks, the compaction of the log,
 * and the eviction of a replica that hangs. Calls do not wait for any of this.
 */
#include "replica/replica.h"

/* The delay of an ACK while nobody polls. */
#define LAZY_MS 50
/*
 * The least time between two ACKs for polls. Without it, a write would cost one more
 * safe multicast for each replica, and these would fill the kernel's send window long
 * before the failure of a client's node is detected.
 */
#define EAGER_MS 20
/* The log is compacted when it exceeds this size, however few entries it has. */
#define LOG_BYTES_MAX (256 << 20)
/* Entries that one compaction deletes, at most; this bounds the pause. */
#define COMPACT_MAX 2048

bool rsm_senior(const struct rsm *r)
{
	const struct peer *p;

	for_each_peer(p, r)
		if (peer_live(p) &&
		    roster_lists(&r->disk.roster, p->name, p->disk_id))
			return p == &r->peers[r->rank] && rsm_serving(r);
	return false;
}

void ack_serve(struct rsm *r)
{
	struct peer *p;

	for_each_peer(p, r)
		p->serving = false;
	r->phase = SERVING;
	r->must_ack = true;
	r->ack_pending = false;
	r->dirty = true;
}

static int send_ack(struct rsm *r)
{
	struct wbuf b = {};

	put_num(&b, STORE_ACK, 1);
	put_num(&b, r->disk.disk_id, 8);
	put_num(&b, r->disk.term, 8);
	put_num(&b, r->disk.index, 8);
	put_num(&b, r->disk.durable, 8);
	put_num(&b, !!r->polled, 1);
	r->acked = r->disk.index;
	r->must_ack = false;
	r->ack_pending = true;
	if (r->eager)
		kit_timer_start(r->loop, &r->lazy, EAGER_MS);
	return rsm_multicast(r, &b);
}

int ack_receive(struct rsm *r, struct peer *p, struct rbuf msg)
{
	uint64_t disk_id = get_num(&msg, 8);
	uint64_t term = get_num(&msg, 8), index = get_num(&msg, 8);
	uint64_t durable = get_num(&msg, 8);
	bool polled = get_num(&msg, 1);

	if (!rbuf_done(&msg) || r->phase != SERVING || term != r->disk.term ||
	    index > r->disk.index || durable > index || !disk_id)
		return 0;
	if (durable > r->disk.durable)
		r->disk.durable = durable;
	p->disk_id = disk_id;
	p->serving = true;
	p->acked = index;
	p->silent = 0;
	if (polled)
		r->eager = SILENT_TICKS;
	if (p == &r->peers[r->rank]) {
		r->ack_pending = false;
		r->heard_self = true;
	}
	/*
	 * The sender may have been taken for a voter because of its name. An ACK also
	 * follows each change of the roster, whose voters may have left meanwhile.
	 */
	return recover_check_quorum(r);
}

/* Return whether a replica of each name in the roster has the current term. */
static bool all_names_serve(const struct rsm *r)
{
	const struct peer *p;
	int i;

	for (i = 0; i < r->disk.roster.size; i++) {
		p = roster_peer(r, r->disk.roster.name[i]);
		if (!p || !p->serving)
			return false;
	}
	return true;
}

/* R9: the highest index that a majority of the disks has acknowledged in this term. */
static void advance(struct rsm *r)
{
	const struct roster *roster = &r->disk.roster;
	int i, j, n, needed = roster_quorum(roster);
	uint64_t acked[GSOCK_REPLICAS_MAX];
	const struct peer *p;

	/*
	 * Until all founders have a term, the store could be founded again (R6). Any disk
	 * with a term prevents that, so a founder may have lost its first one.
	 */
	if (!r->disk.durable && !all_names_serve(r))
		return;

	for (i = 0; i < roster->size; i++) {
		p = roster_voter(r, roster, i);
		acked[i] = p && p->serving ? p->acked : 0;
	}
	for (i = 0; i < roster->size; i++) {
		for (n = j = 0; j < roster->size; j++)
			n += acked[j] >= acked[i];
		if (n >= needed && acked[i] > r->disk.durable)
			r->disk.durable = acked[i];
	}
}

/* R11: move the vote of a name to the disk with which its replica now serves. */
static int propose_replacement(struct rsm *r)
{
	struct roster next;

	if (r->replacing || !rsm_senior(r) || !roster_settled(r) ||
	    !roster_next_replacement(r, &next))
		return 0;
	r->replacing = true;
	return rsm_propose_roster(r, &next);
}

/* Compaction is logged, because it decides which repeated calls have expired (R7). */
static int propose_compaction(struct rsm *r)
{
	uint64_t entries = r->disk.index + 1 - r->first, step, first;

	step = (entries < r->retain ? entries : r->retain) / 8 + 1;
	step = step < COMPACT_MAX ? step : COMPACT_MAX;
	first = r->first + step;
	if (r->compacting || first > r->disk.durable ||
	    (entries - step < r->retain && r->log_bytes < LOG_BYTES_MAX) ||
	    !rsm_senior(r))
		return 0;
	r->compacting = true;
	/* Catch up if the entries have come faster. */
	if (entries - step > r->retain)
		first = r->disk.index + 1 - r->retain;
	first = first < r->first + COMPACT_MAX ? first : r->first + COMPACT_MAX;
	first = htobe64(first < r->disk.durable ? first : r->disk.durable);
	return rsm_propose(r, ENTRY_COMPACT, &first, sizeof(first));
}

int ack_settle(struct rsm *r)
{
	bool behind = r->acked != r->disk.index;
	int err = 0;

	if (r->phase != SERVING)
		return 0;
	/* Waiting for the last ACK to return combines those of a busy replica. */
	if (r->must_ack ||
	    (behind && r->eager && !r->ack_pending && !r->lazy.pending))
		err = send_ack(r);
	else if (behind && !r->lazy.pending)
		kit_timer_start(r->loop, &r->lazy,
				r->eager ? EAGER_MS : LAZY_MS);
	if (err || !r->dirty)
		return err;

	advance(r);
	if (r->reported < r->disk.durable) {
		r->reported = r->disk.durable;
		if (r->ops->durable)
			r->ops->durable(r->arg, r->reported);
		err = calls_poll(r);
		if (err)
			return err;
	}

	if (!r->saved_durable && r->disk.durable) {
		err = log_begin(r);
		if (!err)
			err = log_save(r);
		if (err)
			return err;
	}

	err = propose_replacement(r);
	if (err)
		return err;
	return propose_compaction(r);
}

void ack_timer(struct kit_timer *timer)
{
	struct rsm *r = container_of(timer, struct rsm, lazy);

	r->must_ack |= r->acked != r->disk.index && !r->suspended;
	rsm_settle(r, 0);
}

int ack_tick(struct rsm *r)
{
	/* It is better to wait for a slow replica than to lose the majority. */
	bool evicts = rsm_senior(r) && roster_quorum_live(r, &r->disk.roster);
	struct peer *p;

	if (!rsm_serving(r))
		return 0;
	/* Silence counts only while this replica's own messages get through. */
	for_each_peer(p, r)
		if (r->heard_self && p->serving && p != &r->peers[r->rank] &&
		    ++p->silent >= EVICT_TICKS && evicts)
			kit_evict(r->sock, p->addr);
	r->heard_self = false;
	r->must_ack = true;
	r->compacting = false;
	r->replacing = false;
	r->polled -= !!r->polled;
	r->eager -= !!r->eager;
	if (r->saved_durable == r->disk.durable)
		return 0;
	return log_begin(r) ?: log_save(r);
}
