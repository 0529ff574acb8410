/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Reassembly of blobs, the Paxos payloads that may exceed one packet. */
#ifndef GPE_CLUSTER_REASM_H
#define GPE_CLUSTER_REASM_H

#include "gpe.h"
#include "wire/packet.h"

struct gpe_blob;

/* Receive window, in parts. */
#define GPE_BLOB_WINDOW 8

/* A blob that is being reassembled from one path. */
struct gpe_reasm {
	u8 kind;		/* enum gpe_blob_kind; 0 if idle */
	u8 type;		/* packet type that announced the blob */
	u8 received;		/* bit i: part @base + i has arrived */
	u32 base;		/* all parts below this have arrived */
	u32 requested;		/* all parts below this were requested */
	u64 closing;
	struct gpe_ballot ballot;
	struct gpe_blob *blob;
	u64 progress_ns;	/* arrival of the last part */
	u64 start_ns;
};

/* Start fetching a blob of the current proposal, unless @path is busy. */
void gpe_reasm_fetch(struct gpe_node *node, u8 path, u8 kind);
/* Return the number of parts received in the reassembly on @path. */
u64 gpe_reasm_progress(const struct gpe_node *node, u8 path);
/* Drop all reassemblies and all queued Paxos packets. */
void gpe_reasm_drop_all(struct gpe_node *node);
void gpe_reasm_drop(struct gpe_reasm *rx);
/* Return true if @v refers to the blob that @rx is reassembling. */
bool gpe_reasm_matches(const struct gpe_reasm *rx,
		       const struct gpe_pkt_ballot *v);
void gpe_reasm_begin(struct gpe_node *node, struct gpe_reasm *rx, u8 kind,
		     u64 closing, const struct gpe_ballot *ballot);
/* Return true if the blob of @v may replace the one in progress on @path. */
bool gpe_reasm_can_replace(const struct gpe_node *node, u8 path,
			   const struct gpe_pkt_ballot *v);
/*
 * Return true if the decision in @v is already being fetched on other paths.
 * Every node of an epoch offers it, and it can be 7 MB. One more source is
 * allowed whenever all current ones are slow.
 */
bool gpe_reasm_is_redundant(const struct gpe_node *node, u8 path,
			    const struct gpe_pkt_ballot *v);
/* Return the number of parts in a blob of @total bytes. */
u32 gpe_blob_parts(u32 total);
/* Store a part. Return true if the receive window has advanced. */
bool gpe_reasm_add(struct gpe_node *node, struct gpe_reasm *rx,
		   const struct gpe_pkt_ballot *v);

#endif /* GPE_CLUSTER_REASM_H */
