/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The diagnosis behind "gsockctl status": derive problems and their remedies from
 * the kernel's records. The other files of this folder contain the checks.
 */
#ifndef GSOCKCTL_DIAGNOSE_DIAGNOSE_H
#define GSOCKCTL_DIAGNOSE_DIAGNOSE_H

#include "gsockctl.h"
#include "key/ring.h"
#include "print.h"

/* A consumer that has had records for this long, and has read none, counts as idle. */
#define CONSUMER_IDLE_MS 1000

/* The kernel's records at one time, and the connection for further requests. */
struct snapshot {
	struct gsock_ctx *ctx;
	struct gsock_rec *node;
	struct gsock_cluster *cluster;
	struct gsock_rec *bearers;
	struct gsock_rec *peers;
	struct gsock_rec *rejected;
	struct gsock_rec *groups;
	bool groups_unknown; /* as without a quorum; @groups is then NULL */
	bool groups_filtered; /* some exist that this user may not read */
	struct gsock_rec *faults;
	struct keyring keys;
};

/* Fill the zeroed @snap. Return 0 or -errno. Either way, call snapshot_free(). */
int snapshot_take(struct gsock_ctx *ctx, struct snapshot *snap);
void snapshot_free(struct snapshot *snap);
/* Return true if this node has members of @group, or has sent to it. */
bool group_is_used(const struct gsock_rec *group);

/**
 * struct report - the diagnosis of a snapshot
 * @now: the snapshot
 * @before: the previous snapshot, or NULL
 * @problems: JSON array of messages
 * @notes: JSON array of messages about conditions that may be intended
 * @port: UDP port of the first bearer
 * @alone: the view contains no other node
 * @rx_blocked: there are several peers, and nothing is received from any
 * @tx_blocked: several nodes are up, but none of them receives from this node
 * @joining: a quorum is reachable, but this node is in no view yet
 * @dup_id: another node has the id of this node, or its peer
 * @bad_version: this node does not speak the version of a peer or of its view
 * @split_brain: this node and a peer are in different views that have a quorum
 * @needs_confirmation: a group may be stalled; only a second snapshot can confirm it
 */
struct report {
	const struct snapshot *now;
	const struct snapshot *before;
	struct json_object *problems;
	struct json_object *notes;
	unsigned int port;
	bool alone;
	bool rx_blocked;
	bool tx_blocked;
	bool joining;
	bool dup_id;
	bool bad_version;
	bool split_brain;
	bool needs_confirmation;
};

/*
 * Fill @r from the snapshot @now. @before may be NULL. Both snapshots must outlive
 * the report, which the caller frees with diagnose_free().
 */
void diagnose_run(struct report *r, const struct snapshot *now,
		  const struct snapshot *before);
/*
 * Take a snapshot and fill @r. If there may be a problem, wait a few heartbeats, and
 * report only what a second snapshot confirms. Return 0 or -errno. Either way, free
 * @r and both @snapshots, all of which must have been zeroed.
 */
int diagnose_confirmed(struct gsock_ctx *ctx, struct snapshot snapshots[2],
		       struct report *r);
void diagnose_free(struct report *r);

#endif /* GSOCKCTL_DIAGNOSE_DIAGNOSE_H */
