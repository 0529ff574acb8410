// SPDX-License-Identifier: GPL-2.0
/*
 * Run all checks of "gsockctl status", and explain missing votes that none of
 * them does.
 *
 * A snapshot is the kernel's records at one time. The checks turn it into
 * problems, and into notes on conditions that may be intended. The quorum base
 * is the number of votes of which a quorum needs a majority. A fault is the
 * kernel's record of why a node was lost.
 */
#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include "diagnose/diagnose.h"
#include "diagnose/epoch.h"
#include "diagnose/file.h"
#include "diagnose/group.h"
#include "diagnose/key.h"
#include "diagnose/node.h"
#include "diagnose/peer.h"
#include "diagnose/slow.h"
#include "diagnose/util.h"
#include "diagnose/version.h"
#include "lookup.h"
#include "wait.h"

/* A problem is confirmed by a second snapshot, a few heartbeats after the first. */
#define CONFIRM_HEARTBEATS 4
#define CONFIRM_MAX_MS 1200

void snapshot_free(struct snapshot *snap)
{
	gsock_rec_free(snap->node);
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

/* Report the nodes that were lost. */
static void report_lost(const struct report *r)
{
	char name[NODE_TEXT_MAX], ago[AGO_TEXT_MAX], reason[REASON_TEXT_MAX];
	const struct gsock_rec *fault;

	for (fault = r->now->faults; fault; fault = gsock_rec_next(fault)) {
		uint64_t id = gsock_rec_num(fault, GSOCK_A_FAULT_NODE);

		if (find_in_view(r->now->node, id))
			continue;

		node_text(id, gsock_rec_str(fault, GSOCK_A_FAULT_HOST), name);
		ago_text(gsock_rec_num(fault, GSOCK_A_FAULT_AGE_MS), ago);
		add_msg(r->problems,
			"node %s is missing; %s ago: %s. If it is running, see "
			"gsockctl status there",
			name, ago, fault_text(fault, reason));
	}
}

/* Report the nodes of the view that have no vote, as during their removal. */
static void report_nonvoting(struct report *r)
{
	const struct gsock_rec *entry = gsock_rec_nested(r->now->node);
	char name[NODE_TEXT_MAX];

	for (; entry; entry = gsock_rec_next(entry)) {
		uint32_t id = gsock_rec_num(entry, GSOCK_A_NODE_ID);

		if (gsock_rec_num(entry, GSOCK_A_NODE_VOTES))
			continue;
		add_msg(r->problems,
			"node %s has no vote: finish its removal, or correct "
			"votes or expected-votes " IN_FILE_THERE,
			view_node_text(r->now->node, id, name));
	}
}

/*
 * Return true if a node of the view has no vote, although one is expected of
 * each peer. That explains a missing vote, whereas a lost node that no other
 * check has reported is no peer any more, and is not expected.
 */
static bool vote_was_given_up(const struct report *r)
{
	const struct gsock_rec *view = gsock_rec_nested(r->now->node);

	return !node_num(r, GSOCK_A_NODE_EXPECTED_VOTES) &&
	       find_num(view, GSOCK_A_NODE_VOTES, 0);
}

/* Explain absent nodes if no other check has found a problem that accounts for them. */
static void check_missing_votes(struct report *r)
{
	if (has_problems(r) || !votes_are_missing(r))
		return;

	if (!vote_was_given_up(r))
		report_lost(r);
	check_expected_votes(r, VOTES_BELOW_COUNTED);
	if (!has_problems(r))
		report_nonvoting(r);
	if (!has_problems(r))
		add_msg(r->problems,
			"a node that was never seen is missing: check that it "
			"runs at UDP port %u, with discovery or with this node "
			"as a peer",
			r->port);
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
		.quorum_base = quorum_base(now),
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
	check_expected_votes(r, VOTES_CONFLICTING);
	check_upgrade(r);
}

void diagnose_run(struct report *r, const struct snapshot *now,
		  const struct snapshot *before)
{
	const struct gsock_rec *group;

	report_init(r, now, before);

	check_node(r);
	check_network(r);
	check_joining(r);

	for (group = now->groups; group; group = gsock_rec_next(group))
		check_group(r, group);
	check_cluster_size(r);

	/* The last three explain no missing vote, so they must not suppress the first. */
	check_missing_votes(r);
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
