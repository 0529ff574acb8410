// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The keys of the other nodes, as their heartbeats report them. See "Rules of
 * keys" in protocol.rst.
 *
 * A step is a key change that a node announces in its heartbeats before it
 * makes it. The node then probes the others, and decides only on reports that
 * are as recent as the replies. So of two conflicting steps, at least one sees
 * the other.
 */
#include "detect/keys.h"
#include "detect/path.h"

void gpe_keys_report(struct gpe_node *node, struct gpe_key_report *report)
{
	const struct gpe_key_step *step = &node->detect->key_step;
	bool active = node->ctx.now < step->until_ns;

	report->keys = node->ctx.keys;
	report->step_op = active ? step->op : 0;
	report->step_id = active ? step->id : 0;
}

void gpe_keys_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_path_keys *k = &node->path[pkt->path].keys;

	k->report = pkt->hb.keys;
	if (k->key_id != pkt->key_id)
		k->key_ns = node->ctx.now;
	k->key_id = pkt->key_id;
}

const struct gpe_path_keys *
gpe_keys_fetch(struct gpe_node *node, const struct gpe_path *p, u64 since_ns)
{
	const struct gpe_path *q, *best = p;

	gpe_for_each_path_to(q, node, p->id, p->inc)
		if (q->keys.probed_ns > best->keys.probed_ns)
			best = q;
	if (best->keys.probed_ns >= since_ns)
		return &best->keys;

	gpe_for_each_path_to(q, node, p->id, p->inc)
		gpe_detect_queue(node, q, GPE_TX_PROBE);
	return NULL;
}
