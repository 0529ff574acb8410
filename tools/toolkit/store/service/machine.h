/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The state machine on its database. */
#ifndef STORE_SERVICE_MACHINE_H
#define STORE_SERVICE_MACHINE_H

#include <stdint.h>

struct rsm;

/* Describe @err, the result of a callback of the state machine, if it is negative. */
int machine_check(struct rsm *r, int err);

/* Fail, because the entry at @index is durable with another hash than this replica's. */
int machine_outvoted(struct rsm *r, uint64_t index);

/* Open or create the database, check it, and load it. Close it after a failure too. */
int machine_open(struct rsm *r);

/* After damage, unload the state machine and close the database. */
void machine_close(struct rsm *r);

/* Read @r->disk, and have the state machine load its tables, in a transaction. */
int machine_load(struct rsm *r);

/* Tell the state machine that its statements are about to lose their meaning. */
void machine_unload(struct rsm *r);

/* Undo the open transaction, if there is one, on the disk and in memory. */
int machine_roll_back(struct rsm *r);

/* Delete the entries before the index @first, and their history, in the open transaction. */
int machine_compact(struct rsm *r, uint64_t first);

#endif /* STORE_SERVICE_MACHINE_H */
