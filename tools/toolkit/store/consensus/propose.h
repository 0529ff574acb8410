/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The entries that a replica wants to have logged. */
#ifndef STORE_CONSENSUS_PROPOSE_H
#define STORE_CONSENSUS_PROPOSE_H

#include "disk/log.h"

struct roster;
struct rsm;

/* Ask the sequencer to have an entry logged. It may never be. */
int rsm_propose(struct rsm *r, enum entry_kind kind, const void *data,
		size_t len);

/* Likewise for an ENTRY_ROSTER with @roster. */
int rsm_propose_roster(struct rsm *r, const struct roster *roster);

/* Propose an entry that has no effect but to take an index. */
int rsm_propose_no_op(struct rsm *r);

/* Implement rsm_submit(). */
int rsm_propose_command(struct rsm *r, const void *data, size_t len);

#endif /* STORE_CONSENSUS_PROPOSE_H */
