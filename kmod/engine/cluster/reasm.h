/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Control messages that are larger than a packet are fetched in parts. May use
 * all layers below. Blob: such a message. Assembly: the blob that is coming by
 * a path (struct gpe_reasm).
 */
#ifndef GPE_CLUSTER_REASM_H
#define GPE_CLUSTER_REASM_H

#include "gpe.h"

struct gpe_ballot;
struct gpe_pkt_ballot;
struct gpe_reasm;

/* Asks for a blob of the present proposal, unless the assembly is busy. */
void gpe_reasm_fetch(struct gpe_node *node, u8 path, u8 kind);
/* Parts of the assembly of @path that are here. */
u64 gpe_reasm_progress(const struct gpe_node *node, u8 path);
/* Drops all assemblies, and all packets that are due. */
void gpe_reasm_drop_all(struct gpe_node *node);
void gpe_reasm_drop(struct gpe_reasm *rx);
/* Is the packet about the blob that is being assembled? */
bool gpe_reasm_matches(const struct gpe_reasm *rx,
		       const struct gpe_pkt_ballot *v);
void gpe_reasm_begin(struct gpe_node *node, struct gpe_reasm *rx, u8 kind,
		     u64 closing, const struct gpe_ballot *ballot);
/* May the blob of @v take the place of the one that comes by @path? */
bool gpe_reasm_can_replace(const struct gpe_node *node, u8 path,
			   const struct gpe_pkt_ballot *v);
/*
 * Does the decision of @v come from another node already? All nodes of an epoch offer
 * it to one that lacks it, and each copy may have 5 MB. If a copy takes long, one more
 * node may send it: the first one may be slow, or broken.
 */
bool gpe_reasm_is_redundant(const struct gpe_node *node, u8 path,
			    const struct gpe_pkt_ballot *v);
/* Number of parts of a blob of @total bytes. */
u32 gpe_blob_parts(u32 total);
/*
 * Puts a part in its place. True: all parts before it are here as well, so more
 * can be asked for.
 */
bool gpe_reasm_add(struct gpe_node *node, struct gpe_reasm *rx,
		   const struct gpe_pkt_ballot *v);

#endif /* GPE_CLUSTER_REASM_H */
