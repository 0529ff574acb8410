/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Finding slow replicas, and replacing a slow sequencer. */
#ifndef STORE_CONSENSUS_FAILOVER_H
#define STORE_CONSENSUS_FAILOVER_H

#include "port/port.h"
#include "port/wire.h"
#include "service/lag.h"

struct peer;
struct rsm;

/**
 * struct timing - how fast a peer responds; times are those of kit_now()
 * @probing: it owes the echo of a probe
 * @probed_at: when that was sent
 * @probe_score: the value of @score then
 * @probe_work_ms: this replica's db_processor_time_ms() then
 * @echo_work_ms: likewise, when it last returned a probe of the peer
 * @round_trip_ms: of the last probe that has returned
 * @work_ms: the part of that for which either process was working on other messages
 * @worst_ms: the longest round trip in this tick, and in the one before
 * @commit_ms: how long its commits take, by its own report
 * @suspected_term: the term whose sequencer it finds too slow, or 0
 * @score: rises with each slow response, and falls with each other
 * @slow_since: when it was found to be slow, or 0 if it is not
 * @stalls: how many round trips have taken far longer than the one before, in a series
 * @stalled_at: when the last of them has ended
 * @stall_history: an exponentially decaying sum of all such round trips
 * @report: its last report, for the status
 */
struct timing {
	bool probing;
	uint64_t probed_at;
	unsigned int probe_score;
	uint64_t probe_work_ms;
	uint64_t echo_work_ms;
	uint64_t round_trip_ms;
	uint64_t work_ms;
	uint64_t worst_ms[2];
	uint64_t commit_ms;
	uint64_t suspected_term;
	unsigned int score;
	uint64_t slow_since;
	unsigned int stalls;
	uint64_t stalled_at;
	unsigned int stall_history;
	struct lag_report report;
};

/**
 * struct failover - this replica's part in replacing a slow sequencer
 * @timer: sends the next probes
 * @busy_probes: so many more rounds of probes follow each other closely
 * @began_at: when the open term began here
 * @follows_failover: the sequencer of the term before it has not failed, but was replaced
 * @backoff: multiplies the time for which the sequencer must be slow
 * @transfer_ms: for how long a former sequencer was silent while its records were on their way
 * @transfer_at: when they arrived
 * @transfer_term: their term
 * @transfer_recurs: the records of another recent term were late too
 * @idle_at: when the socket was last found empty
 * @idle_work_ms: db_processor_time_ms() then
 */
struct failover {
	struct kit_timer timer;
	unsigned int busy_probes;
	uint64_t began_at;
	bool follows_failover;
	unsigned int backoff;
	uint64_t transfer_ms;
	uint64_t transfer_at;
	uint64_t transfer_term;
	bool transfer_recurs;
	uint64_t idle_at;
	uint64_t idle_work_ms;
};

/* Return a bit for the rank of each member that is slow, or that flaps. */
unsigned int failover_slow_ranks(const struct rsm *r);

/* The socket is empty, so the next message waits only behind the work from now on. */
void failover_note_idle(struct rsm *r);

/* A STORE_FEED of @len bytes has arrived from @p after the end of its @term. */
void failover_note_late_feed(struct rsm *r, const struct peer *p, uint64_t term,
			     size_t len);

/* Age what is remembered of the response times. */
void failover_tick(struct rsm *r);

/* A client depends on the sequencer now, so watch that closely. The term must be open. */
void failover_note_activity(struct rsm *r);

/* failover.timer has expired: start it for the next round of probes. */
void failover_schedule_probes(struct rsm *r);

/* Send a round of probes, and close the term if a majority suspects its sequencer. */
int failover_probe(struct rsm *r);

/* Handle STORE_PROBE or STORE_ECHO. */
int failover_take_timing(struct rsm *r, struct peer *p, unsigned int type,
			 struct rbuf msg);

/* The term has just been opened. */
void failover_begin_term(struct rsm *r);

/* The term is about to be closed. */
void failover_end_term(struct rsm *r);

#endif /* STORE_CONSENSUS_FAILOVER_H */
