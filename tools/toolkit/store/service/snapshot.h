/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The sending side of Raft's InstallSnapshot. */
#ifndef STORE_SERVICE_SNAPSHOT_H
#define STORE_SERVICE_SNAPSHOT_H

#include <stdbool.h>

struct peer;
struct rbuf;
struct rsm;
struct snapshot;
struct wbuf;

/* Commit, take a snapshot for the follower @p, and append its @summary. */
int snapshot_start(struct rsm *r, const struct peer *p, struct wbuf *summary);

/* Return the snapshot that is being sent to @p, or NULL. */
struct snapshot *snapshot_find(const struct rsm *r, const struct peer *p);

/* Get the next @chunk, which is valid until the next call. An empty one frees @snap. */
int snapshot_next_chunk(struct snapshot *snap, struct rbuf *chunk);

/* Drop the snapshots whose followers have left, or no longer wait for them. */
void snapshot_prune(struct rsm *r);

/* Drop all snapshots. If the term goes on, their followers get new ones. */
void snapshot_stop(struct rsm *r);

/* Return whether this replica holds a snapshot open for a follower. */
bool snapshot_in_progress(const struct rsm *r);

#endif /* STORE_SERVICE_SNAPSHOT_H */
