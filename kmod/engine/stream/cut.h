/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The streams of an epoch that ends. The cut says which items belong to the
 * epoch; items that are missing here are fetched from nodes that hold them.
 * Part of stream/, which uses only base/ and wire/.
 */
#ifndef GPE_STREAM_CUT_H
#define GPE_STREAM_CUT_H

#include "gpe.h"

struct gpe_cut;
struct gpe_region;
struct gpe_ctx;

/*
 * Reports what this node holds, for a promise: an entry for each stream that is
 * not known to be stable or has had a marker in this epoch, and for each
 * message that was taken early. Writes up to @max entries, and returns how many
 * there are.
 */
u32 gpe_cut_report(struct gpe_ctx *ctx, struct gpe_cut *cut, u32 max);
/*
 * Sets the cut, @n entries, and begins to fetch missing items. May be called
 * again with the cut of another proposal. Returns 0 or -ENOMEM.
 */
int gpe_cut_set(struct gpe_ctx *ctx, const struct gpe_cut *cut, u32 n);
/* Are all items of the cut here? */
bool gpe_cut_complete(struct gpe_ctx *ctx);
/* Forgets the cut, since another ballot was promised. */
void gpe_cut_clear(struct gpe_ctx *ctx);
/*
 * If item @seq is of a message that the cut names by itself (gpe_cut.early): its
 * entry, else NULL.
 */
const struct gpe_cut *gpe_cut_find_early(const struct gpe_ctx *ctx,
					 const struct gpe_region *rgn, u32 rank,
					 u64 seq);
/*
 * Asks the holders for missing items, for a few ranges of each stream in a
 * round. Returns false if the output is full; the next step then goes on with
 * the next stream.
 */
bool gpe_cut_fetch(struct gpe_ctx *ctx, struct gpe_region *rgn);

#endif /* GPE_STREAM_CUT_H */
