/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Detection of bulk senders, and the traffic class of their messages. */
#ifndef GPE_GROUP_BULK_H
#define GPE_GROUP_BULK_H

#include "base/ctx.h"
#include "stream/region.h"
#include "group/load.h"
#include "group/local.h"
#include "group/table.h"

/*
 * Return true if a message of @len bytes for this node's stream in @rgn would
 * overflow @load. The message is not counted yet, since it may be refused.
 */
static inline bool gpe_load_overflows(const struct gpe_ctx *ctx,
				      struct gpe_load *load,
				      const struct gpe_region *rgn, u32 len)
{
	GPE_ASSERT(load->level <= GPE_BULK_BURST);

	if (unlikely(rgn->own->stable >= load->round_end)) {
		/* An idle stream has no round trips that could drain the bucket. */
		if (ctx->now - load->round_start >= GPE_BULK_IDLE_NS)
			load->level = 0;

		load->level -= min_t(u32, load->level, GPE_BULK_ROUND);
		load->round_start = ctx->now;
		load->round_end = rgn->own->top + 1;
	}
	return load->level + len + GPE_BULK_OVERHEAD > GPE_BULK_BURST;
}

/* Count an accepted message of @len bytes. */
static inline void gpe_load_add(struct gpe_load *load, u32 len)
{
	load->level = min_t(u32, load->level + len + GPE_BULK_OVERHEAD,
			    GPE_BULK_BURST);
}

/* The slow path of gpe_bulk_multicast(), for a message that overflows the load. */
bool gpe_bulk_request(struct gpe_ctx *ctx, struct gpe_local *loc,
		      struct gpe_load *load, const struct gpe_region *rgn);

/**
 * gpe_bulk_multicast() - count a multicast, and request the bulk class if it needs that
 * @ctx: the node
 * @loc: the sender, which has window space and credit
 * @load: the load of its group's multicasts on this node's stream in @rgn
 * @rgn: the region of its group or, for a client, that of the route to the ingress node
 * @len: length of the message in bytes
 *
 * Return: true if the sender must wait for the change of class. It is then woken
 * within GPE_BULK_HOLD_NS, and the message does not count.
 */
static inline bool gpe_bulk_multicast(struct gpe_ctx *ctx,
				      struct gpe_local *loc,
				      struct gpe_load *load,
				      const struct gpe_region *rgn, u32 len)
{
	struct gpe_group_class *class = &loc->grp->class;

	/* The load matters again when the next request is due. */
	if (unlikely(class->bulk) && ctx->now < class->renew_at)
		return false;

	if (unlikely(gpe_load_overflows(ctx, load, rgn, len)))
		return gpe_bulk_request(ctx, loc, load, rgn);

	gpe_load_add(load, len);
	return false;
}

/**
 * gpe_bulk_unicast() - choose the class for the next unicast of a socket
 * @ctx: the node
 * @loc: the sender
 * @ranks: the nodes that get a copy
 * @len: length of the message in bytes
 *
 * Return: 0, after which gpe_unicast_region() gives the streams to use; -ENOMEM; or
 * -EAGAIN if the sender must wait. It is then woken within GPE_BULK_HOLD_NS.
 */
int gpe_bulk_unicast(struct gpe_ctx *ctx, struct gpe_local *loc,
		     const struct gpe_set *ranks, u32 len);

/* Count a copy of that unicast, which goes to node @rank in @rgn. */
static inline void gpe_bulk_unicast_sent(struct gpe_local *loc,
					 const struct gpe_region *rgn, u32 rank,
					 u32 len)
{
	if (rank == loc->unicast.rank && rgn->n > 1)
		gpe_load_add(&loc->unicast.load, len);
}

/* Return the region for the unicasts of @loc to node @rank; NULL if out of memory. */
struct gpe_region *gpe_unicast_region(struct gpe_ctx *ctx,
				      const struct gpe_local *loc, u32 rank);

#endif /* GPE_GROUP_BULK_H */
