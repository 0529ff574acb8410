// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Windowed blob reassembly, one per path. paxos_msg.c describes the protocol.
 *
 * A blob is named by its kind, instance (@closing) and ballot. All parts below
 * @base have arrived, and bit i of @received stands for part @base + i.
 */
#include "cluster/reasm.h"
#include "base/node.h"
#include "wire/packet.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "cluster/paxos.h"

/* RTOs without progress after which another blob may replace a reassembly. */
#define GPE_REASM_STALL 5
/*
 * A decision whose download takes over GPE_REASM_SLOW RTOs is also fetched from
 * another node, up to GPE_REASM_SOURCES nodes at a time.
 */
#define GPE_REASM_SLOW 5
#define GPE_REASM_SOURCES 4

void gpe_reasm_drop(struct gpe_reasm *rx)
{
	gpe_blob_put(rx->blob);
	memset(rx, 0, sizeof(*rx));
}

bool gpe_reasm_matches(const struct gpe_reasm *rx,
		       const struct gpe_pkt_ballot *v)
{
	return rx->kind == v->kind && rx->closing == v->closing &&
	       !gpe_ballot_cmp(&rx->ballot, &v->ballot);
}

/* Return true if the blob of @v may replace the one in progress on @path. */
static bool gpe_reasm_can_replace(const struct gpe_node *node, u16 path,
				  const struct gpe_pkt_ballot *v)
{
	const struct gpe_reasm *rx = &node->cluster->peer[path].reasm;

	/*
	 * The path is idle, or the new blob is a decision, which ends all
	 * ballots.
	 */
	if (!rx->kind || v->kind == GPE_BK_DECISION)
		return true;

	/* The snapshot of an epoch that has ended will never arrive. */
	if (rx->kind == GPE_BK_DIR && v->closing > rx->closing)
		return true;

	if (node->ctx.now - rx->progress_ns >
	    GPE_REASM_STALL * gpe_path_rto(node, path))
		return true;

	return rx->closing == v->closing &&
	       gpe_ballot_cmp(&v->ballot, &rx->ballot) > 0;
}

/*
 * Return true if @v is a decision, and one is being fetched on other paths.
 * Every node of an epoch offers it, and it can be 32 MiB. One more source is
 * allowed whenever all current ones are slow.
 */
static bool gpe_reasm_is_redundant(const struct gpe_node *node, u16 path,
				   const struct gpe_pkt_ballot *v)
{
	u32 i, sources = 0;

	if (v->kind != GPE_BK_DECISION)
		return false;

	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_reasm *rx = &node->cluster->peer[i].reasm;
		bool slow;

		if (i == path || rx->kind != GPE_BK_DECISION)
			continue;

		slow = node->ctx.now - rx->start_ns >
		       GPE_REASM_SLOW * gpe_path_rto(node, i);
		if (!slow)
			return true;
		sources++;
	}
	return sources >= GPE_REASM_SOURCES;
}

bool gpe_reasm_begin(struct gpe_node *node, u16 path,
		     const struct gpe_pkt_ballot *v)
{
	struct gpe_reasm *rx = &node->cluster->peer[path].reasm;

	if (!gpe_reasm_can_replace(node, path, v) ||
	    gpe_reasm_is_redundant(node, path, v))
		return false;

	gpe_reasm_drop(rx);
	rx->inc = node->path[path].inc;
	rx->kind = v->kind;
	rx->closing = v->closing;
	rx->ballot = v->ballot;
	rx->progress_ns = node->ctx.now;
	rx->start_ns = node->ctx.now;
	return true;
}

bool gpe_reasm_add(struct gpe_node *node, struct gpe_reasm *rx,
		   const struct gpe_pkt_ballot *v)
{
	u32 nr = v->off / GPE_BLOB_PART;

	GPE_ASSERT(gpe_reasm_matches(rx, v));
	GPE_ASSERT(v->off + v->len <= rx->blob->len);
	GPE_ASSERT(!(rx->received & 1));

	/* Ignore a duplicate, and a part outside the window. */
	if (nr < rx->base || nr >= rx->base + GPE_BLOB_WINDOW ||
	    (rx->received & BIT(nr - rx->base)))
		return false;

	memcpy(rx->blob->data + v->off, v->part, v->len);
	rx->received |= BIT(nr - rx->base);
	rx->progress_ns = node->ctx.now;

	/* Slide the window over the parts that have arrived without a gap. */
	if (!(rx->received & 1))
		return false;
	while (rx->received & 1) {
		rx->received >>= 1;
		rx->base++;
	}
	return true;
}

void gpe_reasm_fetch_snapshot(struct gpe_node *node)
{
	const struct gpe_proposal *prop = &node->cluster->prop;
	struct gpe_pkt_ballot req = {
		.kind = GPE_BK_DIR,
		.closing = prop->closing,
		.ballot = prop->ballot,
	};

	GPE_ASSERT(prop->newcomer);
	GPE_ASSERT(prop->path < node->paths_end);

	if (!gpe_reasm_matches(&node->cluster->peer[prop->path].reasm, &req) &&
	    gpe_reasm_begin(node, prop->path, &req))
		gpe_paxos_queue(node, prop->path, GPE_DUE_GET);
}
