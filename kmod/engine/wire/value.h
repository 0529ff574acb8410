/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Contents of ballots: the value, which is the next node view with the cut of
 * the closing epoch, and the promise of a node. Part of wire/, which uses
 * only base/ and allocates nothing but the cut of a value.
 */
#ifndef GPE_WIRE_VALUE_H
#define GPE_WIRE_VALUE_H

#include "gpe.h"
#include "base/epoch.h"
#include "wire/packet.h"

/**
 * struct gpe_cut - an entry of the cut: what of a stream belongs to its epoch
 * @region: the nodes of the region; with @dir it is the directory's region
 * @rank: the stream's sender, in the ranks of the closing epoch
 * @holder: a node of the proposal that holds all of it
 * @seq: last item
 * @marked_change: highest change of a marker up to @seq
 * @early: a single message of order none, beyond the end of the stream: its items
 *	are @first to @seq
 *
 * In a promise, an entry says what a node holds of the stream. If a stream has
 * no entry in the cut, it ends at its stable mark: all old nodes have exactly
 * that much.
 */
struct gpe_cut {
	struct gpe_set region;
	u64 seq;
	union {
		u64 marked_change;
		u64 first;
	};
	u8 rank;
	u8 holder;
	bool dir;
	bool early;
};

/**
 * struct gpe_value - what a ballot decides: the next node view
 * @closing: the epoch that ends, 0: a formation
 * @next: the new epoch; @next.self and the paths are not part of the value
 * @survivors: ranks of @next that come from the closing epoch
 * @old_rank: their ranks in the closing epoch
 * @bye: ranks of the closing epoch that said goodbye
 * @cut: @n_cut entries
 */
struct gpe_value {
	u64 closing;
	struct gpe_epoch next;
	struct gpe_set survivors;
	u8 old_rank[GPE_NODES_MAX];
	struct gpe_set bye;
	u32 n_cut;
	struct gpe_cut *cut;
};

/* The body of a promise. */
struct gpe_promise {
	u64 epoch;		/* current epoch of its node, 0: none */
	u64 max_epoch;
	struct gpe_ballot accepted;
	u32 n_cut;
	u32 value_len;		/* 0: nothing accepted */
	const u8 *cuts;
	const u8 *value;
};

#define GPE_CUT_LEN GPE_LEN(cut)

void gpe_cut_put(u8 *p, const struct gpe_cut *cut);
/* Decodes GPE_CUT_LEN bytes; false if a field is out of its range. */
bool gpe_cut_get(const u8 *p, struct gpe_cut *cut);
/*
 * The order of entries: the directory's region first, then by region and
 * sender. Of one stream, its contiguous part comes first, then single messages
 * beyond it.
 */
int gpe_cut_cmp(const struct gpe_cut *a, const struct gpe_cut *b);
/*
 * Bytes of an encoded value. It cannot be sent if that is above GPE_BLOB_MAX.
 */
u32 gpe_value_len(const struct gpe_value *val);
/* Encodes a value into gpe_value_len() bytes. */
void gpe_value_put(u8 *p, const struct gpe_value *val);
/**
 * gpe_value_get() - decode and check a value
 * @p: its bytes
 * @len: how many
 * @val: out: the value, to be freed by gpe_value_free()
 *
 * Return: 0, -EINVAL, or -ENOMEM; only after 0 there is something to free.
 */
int gpe_value_get(const u8 *p, u32 len, struct gpe_value *val);
void gpe_value_free(struct gpe_value *val);
/* Bytes of an encoded promise; only @pr->n_cut and @pr->value_len are read. */
u32 gpe_promise_len(const struct gpe_promise *pr);
/*
 * Encodes a promise, but not its entries, into gpe_promise_len() bytes. Returns
 * where the caller has to put the @pr->n_cut entries.
 */
u8 *gpe_promise_put(u8 *p, const struct gpe_promise *pr);
/**
 * gpe_promise_get() - decode and check a promise
 * @p: its bytes
 * @len: how many
 * @pr: out: the promise, which points into @p; its value is not checked yet
 *
 * Return: 0 or -EINVAL.
 */
int gpe_promise_get(const u8 *p, u32 len, struct gpe_promise *pr);

#endif /* GPE_WIRE_VALUE_H */
