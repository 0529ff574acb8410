// SPDX-License-Identifier: GPL-2.0
/*
 * Run all checks of "gsockctl status".
 *
 * A snapshot is the kernel's records at one time. The checks turn it into
 * problems, and into notes on conditions that may be intended. A fault is the
 * kernel's record of why a node was lost.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "diagnose/diagnose.h"
#include "diagnose/epoch.h"
#include "diagnose/file.h"
#include "diagnose/group.h"
#include "diagnose/key.h"
#include "diagnose/node.h"
#include "diagnose/peer.h"
#include "diagnose/record.h"
#include "diagnose/slow.h"
#include "diagnose/util.h"
#include "diagnose/version.h"
#include "wait.h"

/* A problem is confirmed by a second snapshot, a few heartbeats after the first. */
#define CONFIRM_HEARTBEATS 4
#define CONFIRM_MAX_MS 1200

void snapshot_free(struct snapshot *snap)
{
	gsock_rec_free(snap->node);
	free(snap->cluster);
	gsock_rec_free(snap->bearers);
	gsock_rec_free(snap->peers);
	gsock_rec_free(snap->rejected);
	gsock_rec_free(snap->groups);
	gsock_rec_free(snap->faults);
	memset(snap, 0, sizeof(*snap));
}

int snapshot_take(struct gsock_ctx *ctx, struct snapshot *snap)
{
	int ret;

	snap->ctx = ctx;
	ret = gsock_node_get(ctx, &snap->node);
	if (ret)
		return ret;
	snap->cluster = check_alloc(malloc(sizeof(*snap->cluster)));
	ret = gsock_cluster_get(ctx, snap->cluster);
	if (ret)
		return ret;
	ret = gsock_bearer_list(ctx, &snap->bearers);
	if (ret)
		return ret;
	ret = gsock_peer_list(ctx, &snap->peers);
	if (ret)
		return ret;
	ret = gsock_rejected_list(ctx, &snap->rejected);
	if (ret)
		return ret;
	ret = gsock_fault_list(ctx, &snap->faults);
	if (ret)
		return ret;
	ret = keyring_read(&snap->keys, ctx);
	if (ret)
		return ret;

	ret = gsock_group_list(ctx, &snap->groups);
	snap->groups_unknown = ret == -ENOLINK;
	snap->groups_filtered = gsock_ctx_filtered(ctx);
	return snap->groups_unknown ? 0 : ret;
}

bool group_is_used(const struct gsock_rec *group)
{
	return gsock_rec_num(group, GSOCK_A_GROUP_LOCAL_SOCKETS) ||
	       gsock_rec_num(group, GSOCK_A_GROUP_SENT);
}

static void report_init(struct report *r, const struct snapshot *now,
			const struct snapshot *before)
{
	*r = (struct report){
		.now = now,
		.before = before,
		.problems = json_object_new_array(),
		.notes = json_object_new_array(),
		.port = GSOCK_PORT_DEFAULT,
		.alone = count_recs(gsock_rec_nested(now->node)) <= 1,
	};
	if (now->bearers)
		r->port = gsock_rec_port(now->bearers);
}

static void check_network(struct report *r)
{
	const struct gsock_rec *bearer = r->now->bearers;

	if (!bearer) {
		check_no_bearer(r);
		return;
	}

	for (; bearer; bearer = gsock_rec_next(bearer))
		check_bearer(r, bearer);
	check_size(r);
	check_heartbeats(r);
	check_incomplete(r);
	check_slow_peers(r);
	check_peers(r);
	check_upgrade(r);
}

void diagnose_run(struct report *r, const struct snapshot *now,
		  const struct snapshot *before)
{
	const struct gsock_rec *group;

	report_init(r, now, before);

	check_node(r);
	check_quorum(r);
	check_record(r);
	check_network(r);
	check_joining(r);

	for (group = now->groups; group; group = gsock_rec_next(group))
		check_group(r, group);

	/* Any problem so far may explain an absent host, but the last three checks cannot. */
	if (!has_problems(r))
		check_absent_hosts(r);
	check_stored_epoch(r);
	check_file(r);
	check_keys(r);
}

int diagnose_confirmed(struct gsock_ctx *ctx, struct snapshot snapshots[2],
		       struct report *r)
{
	uint64_t heartbeat_ms;
	int ret;

	ret = snapshot_take(ctx, &snapshots[0]);
	if (ret)
		return ret;
	diagnose_run(r, &snapshots[0], NULL);
	if (!r->needs_confirmation && !has_problems(r))
		return 0;

	heartbeat_ms = node_num(r, GSOCK_A_NODE_HEARTBEAT_MS);
	wait_ms(-1, MIN(CONFIRM_HEARTBEATS * heartbeat_ms, CONFIRM_MAX_MS));

	ret = snapshot_take(ctx, &snapshots[1]);
	if (ret)
		return ret;
	diagnose_free(r);
	diagnose_run(r, &snapshots[1], &snapshots[0]);
	return 0;
}

void diagnose_free(struct report *r)
{
	json_object_put(r->problems);
	json_object_put(r->notes);
}
