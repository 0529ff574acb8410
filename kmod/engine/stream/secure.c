// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The items of a secure group can outlive the group, and are retransmitted until
 * they are stable. Items are not marked, so the end of the last secure object
 * marks the position of each stream instead.
 *
 * A secure group is one whose data must never be sent unencrypted. Its objects
 * are sockets, directory entries and state transfer channels. While this node
 * has one, or the items up to those positions are not stable (received by all),
 * it must not begin to accept unencrypted packets. Log entries count too,
 * because they contain the names of groups.
 */
#include "stream/secure.h"
#include "stream/region.h"

/* Return the log in the directory's region, and this node's stream in any other. */
static const struct gpe_stream *gpe_secure_stream(const struct gpe_region *rgn)
{
	return rgn->dir ? rgn->stream[GPE_COORDINATOR] : rgn->own;
}

void gpe_secure_put(struct gpe_ctx *ctx, bool secure)
{
	struct gpe_region *rgn;

	if (!secure)
		return;

	ctx->n_secure--;
	if (ctx->n_secure)
		return;

	list_for_each_entry(rgn, &ctx->regions.list, all)
		rgn->secure_seq = gpe_secure_stream(rgn)->cum;
	ctx->secure_items = true;
}

/* A parent may retransmit this node's items until it knows that they are stable. */
static bool gpe_secure_forwarded(struct gpe_region *rgn)
{
	u32 rank;

	if (rgn->dir || rgn->tree.depth == 1)
		return false;

	gpe_set_for_each(rank, rgn->receivers)
		if (gpe_ack_of(rgn, rank)->stable < rgn->secure_seq)
			return true;
	return false;
}

void gpe_secure_poll(struct gpe_ctx *ctx)
{
	struct gpe_region *rgn;

	if (!ctx->secure_items)
		return;

	list_for_each_entry(rgn, &ctx->regions.list, all)
		if (gpe_secure_stream(rgn)->stable < rgn->secure_seq ||
		    gpe_secure_forwarded(rgn))
			return;
	ctx->secure_items = false;
}
