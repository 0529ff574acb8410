/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The receiving side of Raft's InstallSnapshot. */
#ifndef STORE_CONSENSUS_INSTALL_H
#define STORE_CONSENSUS_INSTALL_H

#include "port/wire.h"

struct rsm;

/* Handle RECORD_SNAPSHOT, which opens a transaction, and RECORD_CHUNK, which may commit it. */
int install_start(struct rsm *r, struct rbuf summary);
int install_take_chunk(struct rsm *r, struct rbuf chunk);

/* End the transfer, if there is one, and with @undo, restore the former state. */
int install_stop(struct rsm *r, bool undo);

#endif /* STORE_CONSENSUS_INSTALL_H */
