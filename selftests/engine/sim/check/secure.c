// SPDX-License-Identifier: GPL-2.0
/*
 * The property "secure". If S.secure is set, all groups are secure. So a plain
 * datagram must contain no group name and no payload, and no node of a view in
 * which a socket has joined may accept plain datagrams.
 */
#define _GNU_SOURCE
#include "sim.h"

void secure_check_send(const struct sim_node *n,
		       const struct gpe_act_send *send)
{
	const struct gpe_w_clear *clear = (const void *)send->hdr;

	if (!S.secure || clear->key_id)
		return;
	if (send->n_segs)
		sim_violation("secure", "node %u sends a plain payload",
			      n->index);
	else if (memmem(send->hdr, send->hdr_len, "group", 5))
		sim_violation("secure", "node %u sends a plain group name",
			      n->index);
}

static bool has_joined(const struct sim_node *n)
{
	u32 i;

	for (i = 0; i < S.n_socks; i++)
		if (n->sock[i].base.bound && n->sock[i].base.attached)
			return true;
	return false;
}

static bool accepts_plain(const struct sim_node *n)
{
	struct gpe_key_info info;

	gpe_own_keys(n->host.engine, &info);
	return n->bearer && !info.key_id;
}

void secure_observe(const struct sim_node *n, u64 epoch)
{
	struct gpe_node_info info;
	const struct sim_node *m;

	for (m = S.node; S.secure && m < S.node + S.n_nodes; m++) {
		if (!m->host.engine || !((accepts_plain(n) && has_joined(m)) ||
					 (accepts_plain(m) && has_joined(n))))
			continue;
		gpe_node_info(m->host.engine, &info);
		if (m == n || (epoch && epoch == info.epoch))
			sim_violation(
				"secure",
				"of nodes %u and %u in one view, one is "
				"in a group and one accepts plain packets",
				n->index, m->index);
	}
}
