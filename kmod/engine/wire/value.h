/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Paxos payloads: the value (the next node view, its record, and the cut: where each
 * stream of the closing epoch ends) and the promise. The only allocations are for the
 * record and the cut of a decoded value.
 */
#ifndef GPE_WIRE_VALUE_H
#define GPE_WIRE_VALUE_H

#include "base/epoch.h"
#include "wire/packet.h"

/**
 * struct gpe_cut - cut entry: the part of a stream that belongs to its epoch
 * @region: the stream's region
 * @rank: the stream's sender, as a rank of the closing epoch
 * @holder: rank of a surviving node that has all the items
 * @seq: last item
 * @marked_index: highest directory log index of a flush marker up to @seq
 *
 * In a promise, an entry describes what the acceptor holds of the stream. A
 * stream without an entry ends at its stable mark, the last item that all nodes
 * have acknowledged: every surviving node has exactly that much.
 */
struct gpe_cut {
	struct gpe_region_id region;
	u64 seq;
	u64 marked_index;
	u16 rank;
	u16 holder;
};

/**
 * struct gpe_value - the value that Paxos decides: the next node view
 * @closing: the epoch that ends, 0 if the value founds a new cluster
 * @next: the new epoch; @next.self and the paths are not part of the value
 * @record: the cluster record of @next
 * @renews: formation: the epoch of the record that @record renews, or 0
 * @blank: formation: ranks of @next that had no record
 * @survivors: ranks of @next that were in the closing epoch
 * @old_rank: their ranks in the closing epoch
 * @bye: ranks of the closing epoch that sent GOODBYE
 * @cut: @n_cut entries
 */
struct gpe_value {
	u64 closing;
	struct gpe_epoch next;
	struct gpe_record *record;
	u64 renews;
	struct gpe_set blank;
	struct gpe_set survivors;
	u16 old_rank[GPE_NODES_MAX];
	struct gpe_set bye;
	u32 n_cut;
	struct gpe_cut *cut;
};

/* Decoded promise (Paxos phase 1b). */
struct gpe_promise {
	u64 epoch; /* the acceptor refuses formations up to this */
	u64 max_epoch; /* a new value must exceed this */
	u64 epoch_limit; /* see struct gpe_cfg */
	struct gpe_ballot accepted;
	u32 n_cut;
	u32 cuts_len; /* bytes of these entries */
	u32 value_len; /* 0: nothing accepted */
	const u8 *cuts;
	const u8 *value;
};

/* Return the encoded size of the @n entries at @cut. */
u32 gpe_cuts_len(const struct gpe_cut *cut, u32 n);
/* Encode the @n entries at @cut. */
void gpe_cuts_put(u8 *p, const struct gpe_cut *cut, u32 n);
/* Decode the first entry in @len bytes; return its size, or 0 if it is malformed. */
u32 gpe_cut_get(const u8 *p, u32 len, struct gpe_cut *cut);
/*
 * Compare cut entries: the directory's region sorts first, then by region and
 * sender.
 */
int gpe_cut_cmp(const void *left, const void *right);
/* Return the encoded size of @val. Above GPE_BLOB_MAX it cannot be sent. */
u32 gpe_value_len(const struct gpe_value *val);
/* Encode @val into gpe_value_len() bytes. */
void gpe_value_put(u8 *p, const struct gpe_value *val);
/*
 * Decode and validate the value in @len bytes at @p. Return 0, -EINVAL or
 * -ENOMEM. On success the caller must release @val by gpe_value_free().
 */
int gpe_value_get(const u8 *p, u32 len, struct gpe_value *val);
void gpe_value_free(struct gpe_value *val);
/* Return the survivors of @val as ranks of the closing epoch. */
struct gpe_set gpe_value_survivors(const struct gpe_value *val);
/* Return the encoded size of @pr; reads only cuts_len and value_len. */
u32 gpe_promise_len(const struct gpe_promise *pr);
/*
 * Encode a promise into gpe_promise_len() bytes, except for its cut entries.
 * Return where the caller must write those @pr->n_cut entries.
 */
u8 *gpe_promise_put(u8 *p, const struct gpe_promise *pr);
/*
 * Decode and validate a promise; return 0 or -EINVAL. @pr points into @p, and
 * the accepted value in it is not validated yet. The cut entries must be sorted.
 */
int gpe_promise_get(const u8 *p, u32 len, struct gpe_promise *pr);

#endif /* GPE_WIRE_VALUE_H */
