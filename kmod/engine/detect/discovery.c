// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Discovery of nodes by multicast; see "Rules of discovery" in protocol.rst. A
 * HELLO of the same cluster from an unknown address makes the engine's caller add
 * a path. Path validation then establishes identity and liveness, as HELLO cannot.
 *
 * A HELLO lists hashes of its sender's bearers, and counts only if it comes from
 * one of them. Otherwise one recorded HELLO with forged sources could fill the
 * path table.
 */
#include "detect/discovery.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/packet.h"
#include "detect/migrate.h"
#include "detect/path.h"

/* Return true if the HELLO @pkt lists @addr_hash among its sender's bearers. */
static bool gpe_hello_names(const struct gpe_pkt *pkt, u64 addr_hash)
{
	u32 i;

	for (i = 0; i < pkt->hello.n; i++)
		if (pkt->hello.addr_hash[i] == addr_hash)
			return true;
	return false;
}

/* Drop a packet from an unknown address. Its sender may be a peer that has moved. */
static void gpe_unknown_source_rx(struct gpe_node *node,
				  struct gpe_ev_packet *ev,
				  const struct gpe_pkt *pkt)
{
	gpe_count(&node->ctx, GPE_CNT_DROP_PATH);
	ev->candidate = !ev->by_mcast && gpe_migrate_worth_trying(node, pkt);
}

void gpe_discovery_rx(struct gpe_node *node, struct gpe_ev_packet *ev)
{
	struct gpe_pkt *pkt = node->pkt;
	int reason = gpe_wire_decode(&node->ctx, ev, pkt);

	/* The decoder returns the drop counter plus 1. */
	if (reason)
		gpe_count(&node->ctx, reason - 1);
	else if (pkt->src_inc == node->ctx.inc)
		gpe_count(&node->ctx, GPE_CNT_DROP_SELF);
	else if (pkt->type == GPE_PK_HELLO && node->ctx.n_discovering &&
		 gpe_hello_names(pkt, ev->src_hash))
		ev->discovered = true;
	else
		gpe_unknown_source_rx(node, ev, pkt);
}

void gpe_discovery_refresh(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	u32 i, used = 0;

	for (i = 0; i < node->paths_end; i++)
		if (node->path[i].used)
			used++;

	/* A HELLO may be a replay, and must not keep the table full. */
	if (used <= GPE_PATHS_MAX / 2 && gpe_hello_names(pkt, p->mh.addr_hash))
		p->hello_ns = node->ctx.now;
}

void gpe_discovery_tick(struct gpe_node *node)
{
	const struct gpe_ctx *ctx = &node->ctx;

	if (!ctx->n_discovering)
		return;

	/* After joining, go on at a lower rate, so that partitions still meet. */
	if (ctx->state != GPE_ST_JOINING &&
	    ctx->now - node->hello_ns < GPE_HELLO_NS)
		return;

	node->hello_ns = ctx->now;
	node->detect->due_types |= BIT(GPE_TX_HELLO);
}

/* Return true if @p is the best path to a node of the view. */
static bool gpe_discovery_needed(const struct gpe_node *node,
				 const struct gpe_path *p)
{
	return p->view_rank != GPE_NO_RANK &&
	       gpe_path_lookup(node, p->id, p->inc) == p - node->path;
}

void gpe_discovery_expire(struct gpe_node *node)
{
	struct gpe_path *p;

	gpe_for_each_path(p, node) {
		u64 silence, limit;

		if (!p->discovered || p->mig.candidate ||
		    gpe_discovery_needed(node, p))
			continue;

		silence = node->ctx.now - max(gpe_path_heard(p), p->hello_ns);
		limit = p->id ? GPE_DISCOVERED_KEEP_NS :
				GPE_DISCOVERED_UNCONFIRMED_NS;
		if (silence > limit)
			gpe_path_notify(node, p, GPE_PATH_ACT_EXPIRED);
	}
}

bool gpe_discovery_send(struct gpe_node *node)
{
	struct gpe_ctx *ctx = &node->ctx;
	u8 *body;
	u32 len;

	body = gpe_control_begin(ctx, (struct gpe_dests){}, GPE_PK_HELLO, 0,
				 GPE_VERSION_FIRST);
	if (!body)
		return false;

	gpe_send_current(ctx)->mcast = true;
	len = gpe_control_hello(body, node->bearer_hash, ctx->n_discovering);
	gpe_control_end(ctx, body, len);
	gpe_count(ctx, GPE_CNT_TX_PACKETS);
	return true;
}
