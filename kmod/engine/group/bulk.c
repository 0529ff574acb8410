// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Detection of bulk senders; see "Rules of traffic classes" in
 * kmod/docs/protocol.rst.
 *
 * A stream delivers in sequence, so a message waits for all that any group has
 * put into that stream before. Each set of nodes therefore has a region for the
 * normal class and one for the bulk class. A sender belongs to the bulk class if
 * it keeps much data in flight, which is what delays others on a link of any speed.
 *
 * The multicasts of a group have one order, so all nodes must move them at once:
 * a node only requests that, and the coordinator logs it (directory/class.c).
 * Unicasts are ordered only for each sender and destination, so the sender's
 * node moves them by itself.
 */
#include "group/bulk.h"
#include "base/msg.h"
#include "group/local.h"
#include "group/table.h"

/*
 * Return true if this node's stream in @rgn goes to other nodes, and all of them
 * reply. The backlog of any other stream says nothing about its senders, and a
 * change of class would wait for the node that is silent.
 */
static bool gpe_stream_flows(const struct gpe_region *rgn)
{
	return rgn->n > 1 && !rgn->cc.timeouts;
}

bool gpe_bulk_request(struct gpe_ctx *ctx, struct gpe_local *loc,
		      struct gpe_load *load, const struct gpe_region *rgn)
{
	struct gpe_group_class *class = &loc->grp->class;

	if (!gpe_stream_flows(rgn))
		return false;

	if (ctx->now >= class->renew_at) {
		class->renew_at = ctx->now + GPE_BULK_RENEW_NS;
		class->hold_until = ctx->now + GPE_BULK_HOLD_NS;
		loc->bulk_due = true;
		gpe_local_schedule(ctx, loc);
	}

	/* A slow coordinator must not stop the group, so the wait has a limit. */
	if (class->bulk || ctx->now >= class->hold_until) {
		load->level = GPE_BULK_BURST;
		return false;
	}

	gpe_timer_reduce(ctx, &ctx->groups.hold_timer, class->hold_until);
	return true;
}

struct gpe_region *gpe_unicast_region(struct gpe_ctx *ctx,
				      const struct gpe_local *loc, u32 rank)
{
	return gpe_region_pair_in(ctx, rank,
				  gpe_set_has(loc->unicast.bulk, rank));
}

/* Return true if a unicast of @loc in the region @rgn has no ACK yet. */
static bool gpe_unicast_in_flight(const struct gpe_region *rgn,
				  const struct gpe_local *loc)
{
	const struct gpe_msg *msg;

	/* The stream keeps only such messages, so its windows bound the search. */
	list_for_each_entry(msg, &rgn->own->msgs, seq)
		if (msg->type == GPE_IT_UNICAST &&
		    msg->sender.port == loc->port &&
		    gpe_msg_last_seq(msg) > rgn->own->stable)
			return true;
	return false;
}

/*
 * Move the unicasts of @loc to node @rank into the other class, if the next one
 * cannot overtake an earlier one. Return as gpe_bulk_unicast() does.
 */
static int gpe_unicast_move(struct gpe_ctx *ctx, struct gpe_local *loc,
			    u32 rank)
{
	struct gpe_region *rgn = gpe_unicast_region(ctx, loc, rank);

	if (!rgn)
		return -ENOMEM;

	/*
	 * The receiver acknowledges items that still wait for a log entry. It
	 * may take long to get that, or to reply at all, so stay in this class.
	 */
	if (rgn->commit.point < rgn->own->stable || !gpe_stream_flows(rgn))
		return 0;

	/* An ACK wakes the sender, or else the timer does. */
	if (gpe_unicast_in_flight(rgn, loc)) {
		gpe_timer_reduce(ctx, &ctx->groups.hold_timer,
				 ctx->now + GPE_BULK_HOLD_NS);
		return -EAGAIN;
	}

	GPE_ASSERT(rgn->bulk == gpe_set_has(loc->unicast.bulk, rank));
	if (rgn->bulk)
		gpe_set_del(&loc->unicast.bulk, rank);
	else
		gpe_set_add(&loc->unicast.bulk, rank);
	loc->unicast.load.round_end = 0;
	gpe_count(ctx, GPE_CNT_CLASS_CHANGES);
	return 0;
}

int gpe_bulk_unicast(struct gpe_ctx *ctx, struct gpe_local *loc,
		     const struct gpe_set *ranks, u32 len)
{
	struct gpe_unicast_class *class = &loc->unicast;
	struct gpe_set remote = *ranks;
	struct gpe_region *rgn;
	u32 rank;
	int err;

	gpe_set_del(&remote, ctx->ep.self);
	if (gpe_set_empty(remote))
		return 0;

	/* Follow one stream. A change of the destination counts as a round trip. */
	rank = gpe_set_first(remote);
	if (rank != class->rank) {
		class->rank = rank;
		class->load.round_end = 0;
	}
	rgn = gpe_unicast_region(ctx, loc, rank);
	if (!rgn)
		return -ENOMEM;

	if (gpe_load_overflows(ctx, &class->load, rgn, len) &&
	    gpe_stream_flows(rgn)) {
		class->wanted = gpe_set_or(class->wanted, remote);
		class->expires = ctx->now + GPE_BULK_KEEP_NS;
	} else if (ctx->now >= class->expires) {
		class->wanted = GPE_SET_NONE;
	}

	if (likely(gpe_set_equal(class->wanted, class->bulk)))
		return 0;

	gpe_set_for_each(rank, remote) {
		if (gpe_set_has(class->wanted, rank) ==
		    gpe_set_has(class->bulk, rank))
			continue;

		err = gpe_unicast_move(ctx, loc, rank);
		if (err)
			return err;
	}
	return 0;
}
