/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Reassembly of blobs, the Paxos payloads that may exceed one packet. */
#ifndef GPE_CLUSTER_REASM_H
#define GPE_CLUSTER_REASM_H

#include "wire/packet.h"

struct gpe_blob;

/* Receive window, in parts. */
#define GPE_BLOB_WINDOW 8

/* A blob that is being reassembled from one path. */
struct gpe_reasm {
	u8 kind; /* enum gpe_blob_kind; 0 if idle */
	u8 type; /* packet type that announced the blob */
	u8 received; /* bit i: part @base + i has arrived */
	u32 base; /* all parts below this have arrived */
	u32 requested; /* all parts below this were requested */
	u64 inc; /* the incarnation that sends the parts */
	u64 closing;
	struct gpe_ballot ballot;
	struct gpe_blob *blob;
	u64 progress_ns; /* arrival of the last part */
	u64 start_ns;
};

/* As a newcomer, start fetching the snapshot, unless the proposer's path is busy. */
void gpe_reasm_fetch_snapshot(struct gpe_node *node);
void gpe_reasm_drop(struct gpe_reasm *rx);
/* Return true if @v refers to the blob that @rx is reassembling. */
bool gpe_reasm_matches(const struct gpe_reasm *rx,
		       const struct gpe_pkt_ballot *v);
/* Start reassembling the blob of @v. Return false if that is not allowed now. */
bool gpe_reasm_begin(struct gpe_node *node, u16 path,
		     const struct gpe_pkt_ballot *v);
/* Store a part. Return true if the receive window has advanced. */
bool gpe_reasm_add(struct gpe_node *node, struct gpe_reasm *rx,
		   const struct gpe_pkt_ballot *v);

#endif /* GPE_CLUSTER_REASM_H */
