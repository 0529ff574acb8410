/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Which writes fit into the quota and the log. */
#ifndef STORE_SERVICE_SPACE_H
#define STORE_SERVICE_SPACE_H

#include "port/wire.h"
#include "state/constants.h"
#include "state/ops.h"

struct entry;
struct request;
struct rsm;

/* Return the state machine's account of its size. */
struct rsm_usage space_usage(const struct rsm *r);

/* Return whether writes that grow the store fail. */
bool space_is_full(const struct rsm *r);

/* Return whether this database takes so much more than the quota that it must not grow. */
bool space_is_oversized(const struct rsm *r);

/* As the sequencer, decline the write @rq and return true, if the log has no room for it. */
bool space_declines_write(struct rsm *r, const struct request *rq);

/* Return whether the log has room for the result of a call. If not, set @r->rejection. */
bool space_admits_result(struct rsm *r);

/* Implement rsm_admit(). If the growth does not fit, set @r->rejection. */
bool space_admits_growth(struct rsm *r, uint64_t growth);

/* Apply an ENTRY_QUOTA. */
int space_apply_quota(struct rsm *r, struct rbuf data);

/* Implement rsm_divide_quota(). */
int space_divide_quota(struct rsm *r, unsigned int shares);

/* Return the largest quota that fits the file systems of all voters that have reported. */
uint64_t space_capacity(const struct rsm *r);

/* Return the quota for a new store, or 0 if no founder knows the size of its file system. */
uint64_t space_default_quota(const struct rsm *r);

/* After ACKs, have the history compacted if it is in the way. */
void space_settle(struct rsm *r);

/*
 * Get the index, up to @limit, at which the log should begin because of its size. It
 * exceeds @needed only if the log is near its limit.
 */
int space_log_start(struct rsm *r, uint64_t limit, uint64_t needed,
		    uint64_t *first);

/*
 * Call this before @entry is logged. The write-ahead log cannot be emptied while this replica
 * sends its state. If @entry might not fit for that reason, end the transfers, and commit.
 */
int space_make_room(struct rsm *r, const struct entry *entry);

/* Write why the store is full and the remedy, or "", to @text. */
void space_explain(const struct rsm *r, char text[REASON_MAX]);

/* Age @r->space by a tick, and report when the store becomes full. */
void space_tick(struct rsm *r);

#endif /* STORE_SERVICE_SPACE_H */
