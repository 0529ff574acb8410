// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Discovery. A node multicasts HELLO on each local address (bearer) that has
 * discovery enabled: with every heartbeat while it is joining, then once a
 * second. A HELLO of the same cluster from an unknown address makes the
 * engine's caller add a path. Identity and liveness are then established by
 * heartbeats; a HELLO proves neither.
 *
 * A discovered path expires after a long silence unless the view needs it, and
 * sooner if no node ever replied on it. Forged addresses therefore occupy the
 * table only briefly. While half of the path table is free, every HELLO renews
 * its path, so that the operator can see a node that is discovered but mute.
 */
#include "detect/discovery.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "detect/path.h"

void gpe_discovery_rx(struct gpe_node *node, struct gpe_ev_packet *ev)
{
	struct gpe_pkt *pkt = node->pkt;
	int reason = gpe_wire_decode(&node->ctx, ev, pkt);

	if (reason)
		gpe_count(&node->ctx, reason - 1);
	else if (pkt->src_inc == node->ctx.inc)
		gpe_count(&node->ctx, GPE_CNT_DROP_SELF);
	else if (pkt->type == GPE_PK_HELLO)
		ev->discovered = true;
	else
		gpe_count(&node->ctx, GPE_CNT_DROP_PATH);
}

void gpe_discovery_refresh(struct gpe_node *node, u8 path)
{
	u32 i, used = 0;

	for (i = 0; i < node->paths_end; i++)
		used += node->path[i].used;
	if (used <= GPE_PATHS_MAX / 2)
		node->path[path].hello_ns = node->ctx.now;
}

void gpe_discovery_tick(struct gpe_node *node)
{
	if (!node->n_discovering ||
	    (node->ctx.state != GPE_ST_JOINING &&
	     node->ctx.now - node->hello_ns < GPE_HELLO_NS))
		return;
	node->hello_ns = node->ctx.now;
	node->hello_due = true;
}

/* Return true if @path is the best path to a node of the view. */
static bool gpe_discovery_needed(const struct gpe_node *node, u32 path)
{
	const struct gpe_path *p = &node->path[path];

	return p->view_rank != GPE_NO_PATH &&
	       gpe_path_lookup(node, p->id, p->inc) == path;
}

void gpe_discovery_expire(struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];
		u64 keep = p->id ? GPE_DISCOVERED_KEEP_NS :
				   GPE_DISCOVERED_UNCONFIRMED_NS;

		if (p->used && p->discovered &&
		    !gpe_discovery_needed(node, i) &&
		    node->ctx.now - max(p->heard_ns, p->hello_ns) > keep)
			node->act_expired |= BIT_ULL(i);
	}
}

void gpe_discovery_output(struct gpe_node *node)
{
	u32 len;
	u8 *p;

	if (!node->hello_due)
		return;
	if (node->n_discovering && node->ctx.state != GPE_ST_STOPPED) {
		p = gpe_send_begin(&node->ctx, 0, GPE_WIRE_HDR);
		if (!p)
			return;
		node->ctx.out->act[node->ctx.out->n - 1].send.mcast = true;
		len = gpe_wire_open(&node->ctx, p, GPE_PK_HELLO, 0);
		gpe_wire_close(p, len);
		gpe_send_end(&node->ctx, len);
		gpe_count(&node->ctx, GPE_CNT_TX_PACKETS);
	}
	node->hello_due = false;
}
