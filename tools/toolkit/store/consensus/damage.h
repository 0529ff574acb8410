/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A damaged replica, and its repair. */
#ifndef STORE_CONSENSUS_DAMAGE_H
#define STORE_CONSENSUS_DAMAGE_H

#include "disk/stamp.h"
#include "port/wire.h"
#include "replica/constants.h"

struct peer;
struct rsm;

/* The size of a text that describes damage. */
#define CAUSE_MAX 512

/**
 * struct damage - this replica's own damage
 * @kind: what is wrong
 * @cause: its description
 * @outvoted: the -EUCLEAN that is being returned comes from machine_outvoted()
 * @ticks: ticks since the damage was found, or since the last damage_hear_ack()
 * @store_serves: that function was called recently
 * @delay_ticks: ticks until the next attempt at a repair
 * @delayed_by_relapses: that delay is due to @relapses, and not to an attempt that failed
 * @retry_ticks: the delay if that attempt fails
 * @repaired_ms: the time of the last repair on the clock of kit_now(), or 0
 * @relapses: how often in a row damage has soon followed a repair
 * @times_outvoted: how often in that row the replica was outvoted
 * @was_full: the disk was found full, and the replica has not served at a tick since
 * @emptied: the database was replaced by an empty one while the state machine ran
 */
struct damage {
	enum damage_kind kind;
	char cause[CAUSE_MAX];
	bool outvoted;
	unsigned int ticks;
	bool store_serves;
	unsigned int delay_ticks;
	bool delayed_by_relapses;
	unsigned int retry_ticks;
	uint64_t repaired_ms;
	unsigned int relapses;
	unsigned int times_outvoted;
	bool was_full;
	bool emptied;
};

/* Return whether @err, which has just been described, makes the replica damaged. */
bool damage_explains(const struct rsm *r, int err);

/* Record such an @err, and close the database. The replica must have no socket. */
void damage_enter(struct rsm *r, int err);

/* Send STORE_DAMAGED to each member. */
int damage_report(struct rsm *r);

/* As a damaged replica, report the damage, and try a repair when one is due. */
int damage_tick(struct rsm *r);

/* Note an ACK from a store that has a durable entry, and so can refill this damaged replica. */
void damage_hear_ack(struct rsm *r);

/* Write what is wrong with this replica, and what it waits for. */
void damage_explain(const struct rsm *r, char reason[REASON_MAX]);

/* Write what the operator can do if no replica that runs has an intact disk. */
void damage_explain_salvage(char *text, size_t size);

/* React to a new view, from which a damaged member may have left. */
void damage_view(struct rsm *r);

/* Handle STORE_DAMAGED and STORE_RELEASE. @msg follows the head. */
int damage_take_report(struct rsm *r, struct peer *p, struct rbuf msg);
int damage_take_release(struct rsm *r, struct rbuf msg);

/* As the sequencer, take the next step in the removal of a damaged disk. */
int damage_supervise(struct rsm *r);

#endif /* STORE_CONSENSUS_DAMAGE_H */
