/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The keys that nodes report in their heartbeats. */
#ifndef GPE_DETECT_KEYS_H
#define GPE_DETECT_KEYS_H

#include "base/node.h"
#include "wire/packet.h"

/**
 * struct gpe_path_keys - the keys of the node at a path
 * @report: from its last heartbeat
 * @key_id: the key of that heartbeat
 * @key_ns: arrival of the first heartbeat with @key_id
 * @probed_ns: @report is more recent than a probe that was sent at this time
 */
struct gpe_path_keys {
	struct gpe_key_report report;
	u32 key_id;
	u64 key_ns;
	u64 probed_ns;
};

/**
 * struct gpe_key_step - the change for which this node consults the others
 * @op, @id: see struct gpe_ev_key
 * @since_ns, @until_ns: the period in which heartbeats announce the change
 * @awaited: paths to the nodes for which the change has to wait
 */
struct gpe_key_step {
	u32 op;
	u32 id;
	u64 since_ns;
	u64 until_ns;
	struct gpe_paths awaited;
};

/* Fill in this node's part of a heartbeat. */
void gpe_keys_report(struct gpe_node *node, struct gpe_key_report *report);
/* Record the keys of the heartbeat @pkt, which is the latest on its path. */
void gpe_keys_rx(struct gpe_node *node, const struct gpe_pkt *pkt);
/*
 * Return the keys of the node at @p, if that node has replied on any path to a
 * probe sent at @since_ns or later. Otherwise probe the node, and return NULL.
 */
const struct gpe_path_keys *
gpe_keys_fetch(struct gpe_node *node, const struct gpe_path *p, u64 since_ns);

/* Return true if the node with @k is about to apply @op to the key @id. */
static inline bool gpe_keys_announce(const struct gpe_path_keys *k, u32 op,
				     u32 id)
{
	return k->report.step_op == op && k->report.step_id == id;
}

/* Return true if this node sends and accepts plain packets. */
static inline bool gpe_keys_exposed(const struct gpe_node *node)
{
	return node->n_bearers && !node->ctx.key_id;
}

#endif /* GPE_DETECT_KEYS_H */
