/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Finding slow replicas, and replacing a slow sequencer. */
#ifndef STORE_CONSENSUS_FAILOVER_H
#define STORE_CONSENSUS_FAILOVER_H

#include "port/wire.h"

struct peer;
struct rsm;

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
