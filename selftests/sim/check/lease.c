// SPDX-License-Identifier: GPL-2.0
/*
 * Checks the rule *Lease* of kmod/docs/protocol.rst. Once any node has
 * installed a view that excludes a node, the excluded node delivers no total
 * message sent after that time. It may still deliver earlier messages.
 */
#include "sim.h"

static u64 sent_at[SIM_MSGS];

/*
 * Return true if the lease's assumptions hold: clocks neither stop nor jump,
 * and round trips are short.
 */
static bool assumptions_hold(void)
{
	u32 a, b;

	if (S.mix.freeze || S.mix.jump || S.mix.stale || S.rate)
		return false;
	for (a = 0; a < S.n_nodes; a++)
		for (b = 0; b < S.n_nodes; b++)
			if (S.link[a][b].delay > S.detect_ns / 50)
				return false;
	return true;
}

void lease_sent(u64 id)
{
	sent_at[id] = S.now;
}

/* Record which nodes of the previous epoch the new epoch in @info excludes. */
void lease_epoch(const struct gpe_node_info *info)
{
	u32 i, k;

	for (i = 0; i < S.n_nodes; i++) {
		struct sim_node *n = &S.node[i];

		if (!info->prev_epoch || n->last_epoch != info->prev_epoch ||
		    n->excluded_epoch == info->prev_epoch)
			continue;
		for (k = 0; k < info->n_nodes; k++)
			if (sim_index(info->nodes[k].id) == n->index)
				break;
		if (k < info->n_nodes)
			continue;
		n->excluded_epoch = info->prev_epoch;
		n->excluded_at = S.now;
	}
}

void lease_check(const struct sim_node *n, u64 id)
{
	if (id < SIM_MSGS && n->excluded_epoch &&
	    n->excluded_epoch == n->last_epoch &&
	    sent_at[id] > n->excluded_at && assumptions_hold())
		sim_violation("lease",
			      "node %u delivers total message %llu, sent %llu "
			      "us after its exclusion",
			      n->index, id,
			      (sent_at[id] - n->excluded_at) / 1000);
}
