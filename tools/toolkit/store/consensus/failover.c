// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Finding slow replicas, and replacing a slow sequencer: rule R25 of toolkit.rst.
 *
 * Each replica probes all others. The response time of a peer is the round trip of a probe,
 * which waits for its link and for its process, plus the time that it needs for a commit.
 * A peer is slow only in comparison with the majority that remains without it. So a
 * replica that is slow itself, or whose peers are equally slow, suspects nobody.
 *
 * A failover helps only if another voter would do better. So the time that a probe spends
 * behind the work of either process does not count, since the next sequencer would have the
 * same work. And a delay that the others have recently had too must persist for longer.
 *
 * Probes and their echoes say whether the sender suspects the sequencer. Like the pre-vote
 * of Raft, that lets only a majority close the term. No safety rule depends on this file.
 */
#include <sys/param.h>
#include "client/protocol.h"
#include "consensus/failover.h"
#include "consensus/term.h"
#include "db/db.h"
#include "disk/roster.h"
#include "port/port.h"
#include "port/wire.h"
#include "service/lag.h"
#include "state/consensus.h"
#include "state/constants.h"
#include "state/peer.h"
#include "state/replica.h"
#include "state/view.h"

/* The interval of probes until a tick after the last call. Otherwise it is a tick. */
#define PROBE_MS 100
/* A response time is slow above SLOW_MS, and above SLOW_FACTOR times the alternative. */
#define SLOW_MS 4
#define SLOW_FACTOR 4
/* A slow response adds a point to the score, and more if it stands out above SEVERE_MS. */
#define SEVERE_MS 15
#define SEVERE_POINTS 4
/* Any other response takes so many points off. */
#define FAST_POINTS 2
/* The score of a slow peer. A sequencer is suspected at this score times the backoff. */
#define SLOW_SCORE 12
/* A failover has not helped if the next sequencer is slow within this time. */
#define PROBATION_MS 2000
/* The backoff then grows by this factor, up to five minutes of probes. */
#define BACKOFF_FACTOR 4
#define BACKOFF_MAX 1024
/* No backoff protects a sequencer that has been silent for so long. */
#define SILENCE_MS 2000
/* Transfers that have outlasted their terms excuse delays of this multiple of their time. */
#define TRANSFER_MARGIN 3
/* A transfer is remembered for this multiple of its time. */
#define TRANSFER_MEMORY 32
/*
 * A round trip is a stall if it exceeds SLOW_FACTOR times the last one by SEVERE_MS, as after
 * a lost packet. One that does so by LONG_STALL_MS counts as several.
 */
#define LONG_STALL_MS 50
#define LONG_STALL_WEIGHT 3
/* A peer flaps after so many stalls, each within STALL_MEMORY_MS of the one before. */
#define FLAP_STALLS 9
#define STALL_MEMORY_MS 5000
/* The history of stalls has this unit, and each tick takes one part in HISTORY_TICKS off. */
#define HISTORY_UNIT 256
#define HISTORY_TICKS 64

/* ---- response times ---- */

/* Return the part of that time which a load does not explain. */
static uint64_t delay_ms(const struct rsm *r, const struct peer *p)
{
	const struct timing *t = &p->timing;

	return MAX(t->round_trip_ms - t->work_ms, peer_silence_ms(r, p)) +
	       t->commit_ms;
}

/* Return the longest response time of @p in the last one or two ticks. */
static uint64_t worst_response_ms(const struct rsm *r, const struct peer *p)
{
	const uint64_t *worst = p->timing.worst_ms;

	if (p == rsm_self(r))
		worst = r->lag.late_ms;
	return MAX(peer_response_ms(r, p), MAX(worst[0], worst[1]));
}

void failover_tick(struct rsm *r)
{
	struct peer *p;

	for_each_peer(p, r) {
		struct timing *t = &p->timing;

		t->worst_ms[1] = t->worst_ms[0];
		t->worst_ms[0] = 0;
		t->stall_history -= howmany(t->stall_history, HISTORY_TICKS);
	}
}

void failover_note_idle(struct rsm *r)
{
	struct failover *f = &r->failover;
	uint64_t now = kit_now(r->loop);

	/* Unlike the time of day, the processor time costs a system call. */
	if (now == f->idle_at)
		return;
	f->idle_at = now;
	f->idle_work_ms = db_processor_time_ms();
}

/*
 * Return the most work that can have delayed the message that is being read, and advance
 * *@since_ms. The message has arrived after the socket was last empty, and after the
 * processor time *@since_ms.
 */
static uint64_t work_ahead_ms(const struct rsm *r, uint64_t *since_ms)
{
	uint64_t from_ms = MAX(*since_ms, r->failover.idle_work_ms);

	*since_ms = db_processor_time_ms();
	return *since_ms - MIN(from_ms, *since_ms);
}

static bool is_voter(const struct rsm *r, const struct peer *p)
{
	return !p->damaged &&
	       roster_lists(&r->disk->roster, p->name, p->disk_id);
}

/* Return whether @suspect is much slower than this replica and a majority without it. */
static bool responds_slowly(const struct rsm *r, const struct peer *suspect)
{
	uint64_t ms = delay_ms(r, suspect);
	const struct peer *p;
	int faster = 0;

	if (ms <= SLOW_MS || ms <= SLOW_FACTOR * lag_commit_ms(r))
		return false;

	for_each_peer(p, r)
		if (is_voter(r, p) && SLOW_FACTOR * peer_response_ms(r, p) < ms)
			faster++;
	return faster >= roster_quorum(&r->disk->roster);
}

/* Return whether @ms is far beyond any recent response of a majority, and so is no jitter. */
static bool stands_out(const struct rsm *r, uint64_t ms)
{
	const struct peer *p;
	int steadier = 0;

	for_each_peer(p, r)
		if (is_voter(r, p) &&
		    SLOW_FACTOR * worst_response_ms(r, p) < ms)
			steadier++;
	return steadier >= roster_quorum(&r->disk->roster);
}

static bool is_severe(const struct rsm *r, const struct peer *p)
{
	uint64_t ms = delay_ms(r, p);

	return ms > SEVERE_MS && stands_out(r, ms);
}

static void update_score(struct rsm *r, struct peer *p, unsigned int limit)
{
	struct timing *t = &p->timing;

	if (!responds_slowly(r, p))
		t->score -= MIN(t->score, FAST_POINTS);
	else if (is_severe(r, p))
		t->score += SEVERE_POINTS;
	else
		t->score++;
	t->score = MIN(t->score, limit);

	if (!t->score)
		t->slow_since = 0;
	else if (t->score >= SLOW_SCORE && !t->slow_since)
		t->slow_since = kit_now(r->loop);
}

static unsigned int recent_stalls(const struct rsm *r, const struct peer *p)
{
	if (kit_now(r->loop) - p->timing.stalled_at > STALL_MEMORY_MS)
		return 0;
	return p->timing.stalls;
}

/* Count a stall if the delay @ms of @p is one, after a round trip of @previous_ms. */
static void note_stall(struct rsm *r, struct peer *p, uint64_t ms,
		       uint64_t previous_ms)
{
	uint64_t excess_ms = ms - MIN(ms, SLOW_FACTOR * previous_ms);
	unsigned int weight = excess_ms > LONG_STALL_MS ? LONG_STALL_WEIGHT : 1;
	struct timing *t = &p->timing;

	if (excess_ms <= SEVERE_MS)
		return;

	t->stall_history += weight * HISTORY_UNIT;
	if (stands_out(r, ms)) {
		t->stalls = recent_stalls(r, p) + weight;
		t->stalled_at = kit_now(r->loop);
	}
}

/* The echo of @p has arrived. It says that the probe has waited behind @peer_work_ms. */
static void note_echo(struct rsm *r, struct peer *p, uint64_t peer_work_ms)
{
	struct timing *t = &p->timing;
	uint64_t previous_ms = t->round_trip_ms;
	uint64_t work_ms = peer_work_ms + work_ahead_ms(r, &t->probe_work_ms);
	uint64_t wait_ms;

	t->round_trip_ms = peer_silence_ms(r, p);
	t->work_ms = MIN(work_ms, t->round_trip_ms);
	t->worst_ms[0] = MAX(t->worst_ms[0], t->round_trip_ms);
	t->probing = false;

	wait_ms = t->round_trip_ms - t->work_ms;
	note_stall(r, p, wait_ms, previous_ms);

	/*
	 * Take back the points for a silence that has turned out to be work. A wait that is
	 * shorter than the interval of probes would have earned none of them.
	 */
	if (wait_ms < PROBE_MS || !responds_slowly(r, p))
		t->score = MIN(t->score, t->probe_score);
}

/*
 * Return whether @suspect stalls much more often than a majority without it. Its score does
 * not show that, because the fast responses between the stalls take the points off.
 */
static bool flaps(const struct rsm *r, const struct peer *suspect)
{
	unsigned int history = suspect->timing.stall_history;
	const struct peer *p;
	int steadier = 0;

	if (recent_stalls(r, suspect) < FLAP_STALLS)
		return false;

	for_each_peer(p, r)
		if (is_voter(r, p) &&
		    SLOW_FACTOR * p->timing.stall_history < history)
			steadier++;
	return steadier >= roster_quorum(&r->disk->roster);
}

unsigned int failover_slow_ranks(const struct rsm *r)
{
	unsigned int rank, ranks = 0;

	for (rank = 0; rank < r->npeers; rank++)
		if (r->peers[rank].timing.slow_since ||
		    flaps(r, &r->peers[rank]))
			ranks |= 1 << rank;
	return ranks;
}

/* ---- the pre-vote ---- */

static uint64_t recent_transfer_ms(const struct rsm *r)
{
	const struct failover *f = &r->failover;
	uint64_t age_ms = kit_now(r->loop) - f->transfer_at;

	return age_ms < TRANSFER_MEMORY * f->transfer_ms ? f->transfer_ms : 0;
}

/*
 * An echo waits behind the records that were sent before it. If each sequencer were replaced
 * during that silence, a large call would never be executed on slow links.
 */
void failover_note_late_feed(struct rsm *r, const struct peer *p, uint64_t term,
			     size_t len)
{
	uint64_t ms = MIN(peer_silence_ms(r, p), len / STORE_BYTES_PER_MS_MIN);
	uint64_t previous_ms = recent_transfer_ms(r);
	struct failover *f = &r->failover;

	/* A much shorter transfer neither confirms nor replaces the previous one. */
	if (ms < MAX(PROBE_MS, previous_ms / TRANSFER_MARGIN))
		return;

	/* The records of a single term may be late because their sender was stopped. */
	if (term != f->transfer_term)
		f->transfer_recurs = previous_ms != 0;
	f->transfer_term = term;
	f->transfer_ms = ms;
	f->transfer_at = kit_now(r->loop);
}

/* Return whether the delay of @p is one that large records cause with any sequencer. */
static bool transfer_explains_delay(const struct rsm *r, const struct peer *p)
{
	return r->failover.transfer_recurs &&
	       delay_ms(r, p) < TRANSFER_MARGIN * recent_transfer_ms(r);
}

/* Return the open term if this replica suspects its sequencer, or else 0. */
static uint64_t suspected_term(const struct rsm *r)
{
	const struct peer *p = rsm_sequencer_peer(r);

	if (!p || transfer_explains_delay(r, p))
		return 0;
	if (flaps(r, p))
		return r->stream.term;
	if (!p->timing.slow_since)
		return 0;
	if (p->timing.score < SLOW_SCORE * r->failover.backoff &&
	    peer_silence_ms(r, p) < SILENCE_MS)
		return 0;
	return r->stream.term;
}

static void warn_of_failover(const struct rsm *r)
{
	const struct peer *p = rsm_sequencer_peer(r);

	if (flaps(r, p))
		db_warn("replica %s of store %s is replaced as the sequencer, "
			"because it stalls often",
			p->name, r->store);
	else
		db_warn("replica %s of store %s is replaced as the sequencer, "
			"because it is slow: %llu ms",
			p->name, r->store,
			(unsigned long long)peer_response_ms(r, p));
}

/* Close the term if a majority of the voters suspects its sequencer. */
static int count_suspicions(struct rsm *r)
{
	uint64_t term = suspected_term(r);
	const struct peer *p;
	int count = 0;

	if (!term)
		return 0;

	for_each_peer(p, r)
		if (is_voter(r, p) &&
		    (p == rsm_self(r) || p->timing.suspected_term == term))
			count++;
	if (count < roster_quorum(&r->disk->roster))
		return 0;

	warn_of_failover(r);
	return term_close(r);
}

void failover_end_term(struct rsm *r)
{
	const struct peer *sequencer = rsm_sequencer_peer(r);
	struct failover *f = &r->failover;
	uint64_t needed_ms = f->backoff * SLOW_SCORE * PROBE_MS;
	bool slow_at_once;

	/* A sequencer whose slowness stands out is found sooner. */
	if (sequencer && is_severe(r, sequencer))
		needed_ms /= SEVERE_POINTS;
	slow_at_once = kit_now(r->loop) - f->began_at <
		       needed_ms + PROBATION_MS;

	/* If the role itself makes a replica slow, a rotation would never end. */
	if (slow_at_once && f->follows_failover && sequencer)
		f->backoff = MIN(f->backoff * BACKOFF_FACTOR, BACKOFF_MAX);
	else
		f->backoff = 1;
	f->follows_failover = sequencer != NULL;
}

/* A sequencer that is fast after its probation shows that the role makes no replica slow. */
static void end_probation(struct rsm *r)
{
	const struct peer *p = rsm_sequencer_peer(r);
	struct failover *f = &r->failover;

	if (!p || p == rsm_self(r) || p->timing.score ||
	    kit_now(r->loop) - f->began_at < PROBATION_MS)
		return;

	f->backoff = 1;
	f->follows_failover = false;
}

/* ---- probes ---- */

/* Send STORE_PROBE, or the STORE_ECHO of a probe that has waited behind @work_ms. */
static int send_timing(struct rsm *r, const struct peer *p,
		       enum store_message type, uint64_t work_ms)
{
	struct wbuf b = {};
	int err;

	rsm_message(r, &b, type);
	put_num(&b, r->disk->disk_id, 8);
	put_num(&b, suspected_term(r), 8);
	put_num(&b, MIN(lag_commit_ms(r), UINT32_MAX), 4);
	put_num(&b, MIN(work_ms, UINT32_MAX), 4);
	lag_put_report(&b, r, p);
	err = rsm_unicast(r, p, &b);
	free(b.data);
	return err;
}

int failover_take_timing(struct rsm *r, struct peer *p, unsigned int type,
			 struct rbuf msg)
{
	uint64_t disk_id = get_num(&msg, 8);
	uint64_t suspected = get_num(&msg, 8);
	uint64_t commit_ms = get_num(&msg, 4);
	uint64_t work_ms = get_num(&msg, 4);
	struct lag_report report = lag_get_report(&msg);
	struct timing *t = &p->timing;
	int err;

	if (!rbuf_done(&msg))
		return 0;
	t->suspected_term = suspected;
	t->commit_ms = commit_ms;
	t->report = report;

	/* A replica that is catching up sends no ACKs, but does not hang. */
	if (!p->serving)
		p->silent_ticks = 0;

	/* Only a replica with an open term probes, and so has the disk that it will keep. */
	if (type == STORE_PROBE) {
		p->disk_id = disk_id;
		err = send_timing(r, p, STORE_ECHO,
				  work_ahead_ms(r, &t->echo_work_ms));
		if (err)
			return err;
	} else if (t->probing) {
		note_echo(r, p, work_ms);
	}
	return count_suspicions(r);
}

int failover_probe(struct rsm *r)
{
	const struct peer *sequencer = rsm_sequencer_peer(r);
	struct peer *p;
	int err;

	for_each_peer(p, r) {
		unsigned int backoff = p == sequencer ? r->failover.backoff : 1;

		if (p != rsm_self(r))
			update_score(r, p, SLOW_SCORE * backoff);
	}
	end_probation(r);

	/* A peer gets one probe at a time, so none pile up at one that hangs. */
	for_each_peer(p, r) {
		if (p == rsm_self(r) || p->timing.probing)
			continue;

		p->timing.probing = true;
		p->timing.probed_at = kit_now(r->loop);
		p->timing.probe_score = p->timing.score;
		p->timing.probe_work_ms = db_processor_time_ms();
		err = send_timing(r, p, STORE_PROBE, 0);
		if (err)
			return err;
	}
	return count_suspicions(r);
}

void failover_schedule_probes(struct rsm *r)
{
	struct failover *f = &r->failover;

	if (f->busy_probes)
		f->busy_probes--;
	kit_timer_start(r->loop, &f->timer,
			f->busy_probes ? PROBE_MS : TICK_MS);
}

void failover_note_activity(struct rsm *r)
{
	struct failover *f = &r->failover;

	if (!f->busy_probes)
		kit_timer_start(r->loop, &f->timer, 0);
	f->busy_probes = TICK_MS / PROBE_MS;
}

void failover_begin_term(struct rsm *r)
{
	struct failover *f = &r->failover;

	f->began_at = kit_now(r->loop);
	f->backoff = MAX(f->backoff, 1);
	f->busy_probes = 0;
	kit_timer_start(r->loop, &f->timer, TICK_MS);
}
