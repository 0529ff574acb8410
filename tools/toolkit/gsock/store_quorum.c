// SPDX-License-Identifier: GPL-2.0
/*
 * A store needs a majority of its replicas, and their hosts need the quorum of the cluster.
 * With three replicas on five voting hosts, for example, two replicas are not enough.
 * Sets of replicas are bit masks here.
 */
#include <string.h>
#include <gsock/admin.h>
#include <gsock/replica.h>
#include "store_quorum.h"

/* Return the member of @members that is the replica @name, or NULL. */
static const struct gsock_rec *find_replica(const struct gsock_rec *members,
					    const char *name)
{
	const struct gsock_rec *m;

	for (m = members; m; m = gsock_rec_next(m))
		if (!gsock_rec_has(m, GSOCK_A_MEMBER_CLIENT) &&
		    !strcmp(gsock_rec_str(m, GSOCK_A_MEMBER_LABEL), name))
			return m;
	return NULL;
}

/* Return whether a replica of @set runs on @host. @host_ids has the node id of each. */
static bool runs_any(const struct gsock_rec *host, const uint32_t *host_ids,
		     unsigned int set)
{
	int i;

	for (i = 0; i < GSOCK_REPLICAS_MAX; i++)
		if (set & 1U << i &&
		    host_ids[i] == gsock_rec_num(host, GSOCK_A_NODE_ID))
			return true;
	return false;
}

/* Return the votes of the hosts of @set, according to the view of @node. */
static uint64_t votes_of(const struct gsock_rec *node, const uint32_t *host_ids,
			 unsigned int set)
{
	const struct gsock_rec *host;
	uint64_t votes = 0;

	for (host = gsock_rec_nested(node); host; host = gsock_rec_next(host))
		if (runs_any(host, host_ids, set))
			votes += gsock_rec_num(host, GSOCK_A_NODE_VOTES);
	return votes;
}

static bool a_majority_lacks_quorum(const struct gsock_rec *node,
				    const struct gsock_rec *members,
				    const char *const *voters, int count)
{
	uint64_t all_votes = gsock_rec_num(node, GSOCK_A_NODE_CLUSTER_VOTES);
	uint32_t host_ids[GSOCK_REPLICAS_MAX] = {};
	const struct gsock_rec *member;
	unsigned int running = 0, set;
	int i;

	for (i = 0; i < count; i++) {
		member = find_replica(members, voters[i]);
		if (!member)
			continue;
		host_ids[i] = gsock_rec_num(member, GSOCK_A_MEMBER_NODE);
		running |= 1U << i;
	}
	if (votes_of(node, host_ids, running) >= all_votes)
		return false;

	for (set = 1; set <= running; set++) {
		if (set & ~running || __builtin_popcount(set) <= count / 2)
			continue;
		if (2 * votes_of(node, host_ids, set) <= all_votes)
			return true;
	}
	return false;
}

bool store_needs_other_hosts(const char *group, const char *const *voters,
			     int count)
{
	struct gsock_rec *node = NULL, *members = NULL;
	struct gsock_ctx *ctx;
	bool needs = false;

	if (gsock_ctx_new(&ctx))
		return false;

	if (!gsock_node_get(ctx, &node) &&
	    !gsock_member_list(ctx, group, &members))
		needs = a_majority_lacks_quorum(node, members, voters, count);

	gsock_rec_free(members);
	gsock_rec_free(node);
	gsock_ctx_free(ctx);
	return needs;
}
