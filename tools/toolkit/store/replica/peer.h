/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What a replica knows about each member of its view. */
#ifndef STORE_REPLICA_PEER_H
#define STORE_REPLICA_PEER_H

#include "client/protocol.h"
#include "consensus/ack.h"
#include "consensus/election.h"
#include "consensus/failover.h"
#include "consensus/feed.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "disk/saved.h"
#include "disk/stamp.h"
#include "port/port.h"

/* A replica that has been silent for so many ticks is not live. */
#define SILENT_TICKS 3

/**
 * struct peer - a member of the view, which may be this replica
 * @addr: its address
 * @name: its label
 * @disk_id: the id of its disk, or 0 until it has sent an ACK or a VOTE
 * @serving: it has sent an ACK in the current term
 * @acked: the index in its last ACK
 * @claims: of its oldest and its newest ACK that this replica has yet to compare
 * @polled: its last ACK says that it holds polls
 * @match_index: the last index of a claim at which its hash was that of this replica
 * @differs: at a later index it was not
 * @scrubbed: its last ACK says that it has passed a scrub since damage was reported
 * @damaged: it has reported damage, and @disk has only the term and index of its stamp
 * @full: that report only says that its disk is full
 * @wants_refill: its last report asks to give up its disk, and awaits a release
 * @record: its history of damage
 * @saved: what it has saved aside
 * @has_saved_list: the last STORE_SAVED that was sent to it has named a subdirectory
 * @silent_ticks: ticks since its last ACK
 * @hello: its last VOTE is of this view, and follows the last term that has ended
 * @ballot: the one that its last VOTE supports
 * @ready: its last VOTE says that it no longer waits for absent voters
 * @overdue: it has not taken its step of the election in time, and is passed over
 * @slow_ranks: has a bit for the rank of each member that its last VOTE names as slow
 * @disk: the disk in its last VOTE
 * @newest: the newest version that it supports, or 0 until it has sent a message
 * @capacity: the largest quota that fits its file system, as of its last message
 * @feed: what the sequencer has sent to it
 * @timing: how fast it responds
 */
struct peer {
	struct kit_addr addr;
	char name[REPLICA_NAME_MAX + 1];
	uint64_t disk_id;
	bool serving;
	uint64_t acked;
	struct claim claims[2];
	bool polled;
	uint64_t match_index;
	bool differs;
	bool scrubbed;
	bool damaged;
	bool full;
	bool wants_refill;
	struct damage_record record;
	struct saved_list saved;
	bool has_saved_list;
	unsigned int silent_ticks;
	bool hello;
	struct ballot ballot;
	bool ready;
	bool overdue;
	unsigned int slow_ranks;
	struct disk disk;
	struct store_version newest;
	uint64_t capacity;
	struct feed feed;
	struct timing timing;
};

/* Return whether @p, which may be NULL, serves this state, and sends heartbeats. */
static inline bool peer_live(const struct peer *p)
{
	return p && p->serving && !p->differs && p->silent_ticks < SILENT_TICKS;
}

#endif /* STORE_REPLICA_PEER_H */
