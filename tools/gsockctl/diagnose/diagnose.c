// SPDX-License-Identifier: GPL-2.0
/* Run all checks of "gsockctl status", and explain missing votes that none of them does. */
#include <string.h>
#include "diagnose/diagnose.h"
#include "diagnose/epoch.h"
#include "diagnose/group.h"
#include "diagnose/key.h"
#include "diagnose/node.h"
#include "diagnose/peer.h"
#include "diagnose/util.h"
#include "diagnose/version.h"
#include "wait.h"

void snapshot_free(struct snapshot *snap)
{
	gsock_rec_free(snap->node);
	gsock_rec_free(snap->bearers);
	gsock_rec_free(snap->peers);
	gsock_rec_free(snap->rejected);
	gsock_rec_free(snap->groups);
	gsock_rec_free(snap->faults);
	gsock_rec_free(snap->expulsions);
	memset(snap, 0, sizeof(*snap));
}

int snapshot_take(struct gsock_ctx *ctx, struct snapshot *snap)
{
	int ret = gsock_node_get(ctx, &snap->node);

	snap->ctx = ctx;
	ret = ret ? ret : gsock_bearer_list(ctx, &snap->bearers);
	ret = ret ? ret : gsock_peer_list(ctx, &snap->peers);
	ret = ret ? ret : gsock_rejected_list(ctx, &snap->rejected);
	ret = ret ? ret : gsock_fault_list(ctx, &snap->faults);
	ret = ret ? ret : gsock_expulsion_list(ctx, &snap->expulsions);
	ret = ret ? ret : keyring_read(&snap->keys, ctx);
	return ret ? ret : gsock_group_list(ctx, &snap->groups);
}

bool group_is_used(const struct gsock_rec *group)
{
	return gsock_rec_num(group, GSOCK_A_GROUP_LOCAL_SOCKETS) ||
	       gsock_rec_num(group, GSOCK_A_GROUP_SENT);
}

/*
 * Report the nodes that were lost. In the notes, omit those that left in an
 * orderly way.
 */
static void report_lost(const struct report *r, struct json_object *list)
{
	const struct gsock_rec *fault = r->now->faults;
	char text[NODE_TEXT_MAX], ago[AGO_TEXT_MAX], reason[REASON_TEXT_MAX];

	for (; fault; fault = gsock_rec_next(fault)) {
		uint64_t id = gsock_rec_num(fault, GSOCK_A_FAULT_NODE);

		if (!find_in_view(r->now->node, id) &&
		    (list == r->problems || !has_left(r, id)))
			add_msg(list,
				"node %s is missing; %s ago: %s. If it is running, see gsockctl status there",
				node_text(id,
					  gsock_rec_str(fault,
							GSOCK_A_FAULT_HOST),
					  text),
				ago_text(gsock_rec_num(fault,
						       GSOCK_A_FAULT_AGE_MS),
					 ago),
				fault_text(fault, reason));
	}
}

/* Explain missing votes that no other check accounts for. */
static void check_missing_votes(struct report *r)
{
	report_lost(r, r->problems);
	check_expected_votes(r, true);
	if (!json_object_array_length(r->problems))
		add_msg(r->problems,
			"a node that was never seen is missing: check that it runs at UDP port %u, with discovery or with this node as a peer",
			r->port);
}

/* Report the expelled hosts. One whose vote is not missing is no problem. */
static void check_expulsions(struct report *r)
{
	const struct gsock_rec *e = r->now->expulsions, *node = r->now->node;
	bool missed = gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES) <
		      r->quorum_base;

	for (; e; e = gsock_rec_next(e)) {
		const char *host = gsock_rec_str(e, GSOCK_A_EXPULSION_HOST);
		bool self =
			!strcmp(host, gsock_rec_str(node, GSOCK_A_NODE_HOST));

		if (gsock_rec_num(e, GSOCK_A_EXPULSION_EXPELLED))
			add_msg(self || missed ? r->problems : r->notes,
				"%s is expelled, and its groups are suspended: "
				"to undo that, gsockctl node readmit %s",
				self ? "this node" : host, host);
	}
}

void diagnose_run(struct report *r, const struct snapshot *now,
		  const struct snapshot *before)
{
	const struct gsock_rec *entry = gsock_rec_nested(now->node), *rec;

	memset(r, 0, sizeof(*r));
	r->now = now;
	r->before = before;
	r->problems = json_object_new_array();
	r->notes = json_object_new_array();
	r->port = now->bearers ? gsock_rec_port(now->bearers) :
				 GSOCK_PORT_DEFAULT;
	r->alone = !entry || !gsock_rec_next(entry);
	r->quorum_base = quorum_base(now);
	check_expulsions(r);
	/* An expelled node has no links, which the other checks would misread. */
	if (gsock_rec_num(now->node, GSOCK_A_NODE_REASON) ==
	    GSOCK_NODE_REASON_EXPELLED)
		return;
	check_node(r);
	for (rec = now->bearers; rec; rec = gsock_rec_next(rec))
		check_bearer(r, rec);
	if (now->bearers) {
		check_size(r);
		check_heartbeats(r);
		check_incomplete(r);
		check_peers(r);
		check_expected_votes(r, false);
		check_upgrade(r);
	} else {
		check_no_bearer(r);
	}
	check_joining(r);
	for (rec = now->groups; rec; rec = gsock_rec_next(rec))
		check_group(r, rec);
	check_state_protection(r);
	if (!json_object_array_length(r->problems) &&
	    gsock_rec_num(now->node, GSOCK_A_NODE_TOTAL_VOTES) <
		    gsock_rec_num(now->node, GSOCK_A_NODE_QUORUM_BASE))
		check_missing_votes(r);
	/* Where no votes are expected, a lost node may continue as a separate cluster. */
	if (!json_object_array_length(r->problems) &&
	    !gsock_rec_num(now->node, GSOCK_A_NODE_QUORUM_BASE))
		report_lost(r, r->notes);
	/* Last, because these problems explain no missing vote. */
	check_stored_epoch(r);
	check_file(r);
	check_keys(r);
}

/* Return the interval between two snapshots: a few heartbeats. */
static int gap_ms(const struct snapshot *snap)
{
	uint64_t heartbeat_ms =
		gsock_rec_num(snap->node, GSOCK_A_NODE_HEARTBEAT_MS);

	return heartbeat_ms < 300 ? 4 * heartbeat_ms : 1200;
}

int diagnose_confirmed(struct gsock_ctx *ctx, struct snapshot snapshots[2],
		       struct report *r)
{
	int ret = snapshot_take(ctx, &snapshots[0]);

	if (ret)
		return ret;
	diagnose_run(r, &snapshots[0], NULL);
	if (!r->needs_second && !json_object_array_length(r->problems))
		return 0;
	wait_ms(-1, gap_ms(&snapshots[0]));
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
