// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The keys of the other nodes, as their heartbeats report them, and the conditions
 * for secure groups. See "Rules of keys" in protocol.rst.
 *
 * A plain packet is one without encryption, and counts as the key "none". A
 * secure group exists only among nodes that refuse plain packets. A node holds
 * secure data while it knows of such a group, or may retransmit its items.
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
	report->secure = gpe_secure_held(&node->ctx);

	/* Replies to earlier probes no longer count for a secure join. */
	if (!report->secure)
		node->detect->secure_ns = 0;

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

/*
 * Check that all nodes of the view refuse plain packets, before a secure join.
 * Return 0, -ENOKEY if one accepts them, or -EAGAIN if that is not known yet.
 */
int gpe_keys_check_view(struct gpe_node *node)
{
	struct gpe_detect *det = node->detect;
	const struct gpe_epoch *ep = &node->ctx.ep;
	struct gpe_set others =
		gpe_set_minus(gpe_all(ep), gpe_set_of(ep->self));
	bool undecided = false;
	u32 rank;

	if (gpe_keys_exposed(node))
		return -ENOKEY;

	/*
	 * Only a report from after our heartbeats announce secure data counts.
	 * A node that adds the key "none" later will see that announcement.
	 */
	if (!det->secure_ns)
		det->secure_ns = node->ctx.now;

	gpe_set_for_each(rank, others) {
		const struct gpe_path_keys *keys = NULL;
		u16 path = ep->nodes[rank].path;

		if (path != GPE_NO_PATH)
			keys = gpe_keys_fetch(node, &node->path[path],
					      det->secure_ns);
		if (!keys) {
			undecided = true;
			continue;
		}

		if (!keys->report.keys.no_plain)
			return -ENOKEY;

		/* The node is about to accept plain packets: key id 0. */
		if (gpe_keys_announce(keys, GPE_KEY_ADD, 0))
			undecided = true;
	}
	return undecided ? -EAGAIN : 0;
}

bool gpe_keys_exclude(const struct gpe_node *node, const struct gpe_path *p)
{
	if (!node->ctx.keys.no_plain || !gpe_secure_held(&node->ctx))
		return false;

	/* A node that accepts plain packets could leak the secure directory. */
	return p->view_rank >= node->ctx.ep.n && !p->keys.report.keys.no_plain;
}
