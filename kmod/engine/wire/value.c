// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Values, entries of the cut, and promises as bytes. All numbers are
 * big-endian. Fields with their bytes:
 *
 *   value     closing 8, epoch 8, expected 4, n 1, 0, part_of 2, old 8, bye 8,
 *             n_cut 4, n times: id 4, inc 8, votes 1, old_rank 1, 2 x 0;
 *             n_cut entries
 *   entry     region 8, seq 8, marked_change 8, rank 1, holder 1, flags 1, 0
 *   promise   epoch 8, max_epoch 8, accepted 8 + 4, value_len 4, n_cut 4,
 *             n_cut entries, value
 *
 * Bytes from the network are not trusted. In a value that passes the checks,
 * sets of nodes lie within their view, and node ids are unique.
 */
#include "wire/value.h"
#include "base/epoch.h"
#include "wire/control.h"
#include "wire/set.h"

#define GPE_VALUE_LEN	44
#define GPE_SEAT_LEN	16
#define GPE_PROMISE_LEN	36
/* Flags of an entry. */
#define GPE_CUT_DIR	1
#define GPE_CUT_EARLY	2

void gpe_cut_put(u8 *p, const struct gpe_cut *cut)
{
	gpe_put_set(cut->region, p);
	put_unaligned_be64(cut->seq, p + 8);
	put_unaligned_be64(cut->marked_change, p + 16);
	p[24] = cut->rank;
	p[25] = cut->holder;
	p[26] = (cut->dir ? GPE_CUT_DIR : 0) | (cut->early ? GPE_CUT_EARLY : 0);
	p[27] = 0;
}

bool gpe_cut_get(const u8 *p, struct gpe_cut *cut)
{
	cut->region = gpe_get_set(p);
	cut->seq = get_unaligned_be64(p + 8);
	cut->marked_change = get_unaligned_be64(p + 16);
	cut->rank = p[24];
	cut->holder = p[25];
	cut->dir = p[26] & GPE_CUT_DIR;
	cut->early = p[26] & GPE_CUT_EARLY;
	if (cut->early &&
	    (!cut->marked_change || cut->marked_change > cut->seq))
		return false;
	return cut->rank < GPE_NODES_MAX && cut->holder < GPE_NODES_MAX &&
	       p[26] <= GPE_CUT_EARLY && !p[27] && cut->seq < GPE_EPOCH_TOP &&
	       cut->marked_change < GPE_EPOCH_TOP &&
	       gpe_set_has(cut->region, cut->rank) &&
	       gpe_set_has(cut->region, cut->holder);
}

int gpe_cut_cmp(const struct gpe_cut *a, const struct gpe_cut *b)
{
	int c = gpe_set_cmp(a->region, b->region);

	if (a->dir != b->dir)
		return a->dir ? -1 : 1;
	if (c)
		return c;
	if (a->rank != b->rank)
		return (int)a->rank - (int)b->rank;
	if (a->early != b->early)
		return a->early ? 1 : -1;
	if (!a->early || a->seq == b->seq)
		return 0;
	return a->seq < b->seq ? -1 : 1;
}

u32 gpe_value_len(const struct gpe_value *val)
{
	return GPE_VALUE_LEN + val->next.n * GPE_SEAT_LEN +
	       val->n_cut * GPE_CUT_LEN;
}

void gpe_value_put(u8 *p, const struct gpe_value *val)
{
	u32 i;

	put_unaligned_be64(val->closing, p);
	put_unaligned_be64(val->next.epoch, p + 8);
	put_unaligned_be32(val->next.expected, p + 16);
	p[20] = val->next.n;
	p[21] = 0;
	put_unaligned_be16(val->next.part_of, p + 22);
	gpe_put_set(val->old, p + 24);
	gpe_put_set(val->bye, p + 32);
	put_unaligned_be32(val->n_cut, p + 40);
	p += GPE_VALUE_LEN;
	for (i = 0; i < val->next.n; i++, p += GPE_SEAT_LEN) {
		put_unaligned_be32(val->next.seat[i].id, p);
		put_unaligned_be64(val->next.seat[i].inc, p + 4);
		p[12] = val->next.seat[i].votes;
		p[13] = val->old_rank[i];
		p[14] = 0;
		p[15] = 0;
	}
	for (i = 0; i < val->n_cut; i++, p += GPE_CUT_LEN)
		gpe_cut_put(p, &val->cut[i]);
}

/* Ranks of the closing epoch that are in the next one. */
static struct gpe_set gpe_value_stay(const struct gpe_value *val)
{
	struct gpe_set stay = GPE_SET_NONE;
	u32 i;

	for (i = 0; i < val->next.n; i++)
		if (gpe_set_has(val->old, i))
			gpe_set_add(&stay, val->old_rank[i]);
	return stay;
}

static bool gpe_seats_ok(const u8 *p, struct gpe_value *val)
{
	u32 i, j;

	for (i = 0; i < val->next.n; i++, p += GPE_SEAT_LEN) {
		struct gpe_seat *seat = &val->next.seat[i];

		seat->id = get_unaligned_be32(p);
		seat->inc = get_unaligned_be64(p + 4);
		seat->votes = p[12];
		seat->path = GPE_NO_PATH;
		val->old_rank[i] = p[13];
		if (!seat->id || !seat->inc || p[12] > GPE_VOTES_MAX ||
		    p[13] >= GPE_NODES_MAX || p[14] || p[15])
			return false;
		for (j = 0; j < i; j++)
			if (val->next.seat[j].id == seat->id)
				return false;
		/* Nodes that stay keep their order, so old ranks ascend. */
		if (gpe_set_has(val->old, i) && i &&
		    val->old_rank[i] <= val->old_rank[i - 1])
			return false;
		if (!gpe_set_has(val->old, i) && val->old_rank[i])
			return false;
	}
	return true;
}

static bool gpe_cuts_ok(const u8 *p, const struct gpe_value *val)
{
	struct gpe_cut cut, prev;
	struct gpe_set stay = gpe_value_stay(val);
	u32 i;

	for (i = 0; i < val->n_cut; i++, p += GPE_CUT_LEN) {
		if (!gpe_cut_get(p, &cut) || !gpe_set_has(stay, cut.holder))
			return false;
		if (i && gpe_cut_cmp(&prev, &cut) >= 0)
			return false;
		prev = cut;
	}
	return true;
}

static bool gpe_value_head(const u8 *p, u32 len, struct gpe_value *val)
{
	if (len < GPE_VALUE_LEN || len > GPE_BLOB_MAX)
		return false;
	val->closing = get_unaligned_be64(p);
	val->next.epoch = get_unaligned_be64(p + 8);
	val->next.expected = get_unaligned_be32(p + 16);
	val->next.n = p[20];
	val->next.part_of = get_unaligned_be16(p + 22);
	val->old = gpe_get_set(p + 24);
	val->bye = gpe_get_set(p + 32);
	val->n_cut = get_unaligned_be32(p + 40);
	if (!val->next.n || val->next.n > GPE_NODES_MAX || p[21] ||
	    val->next.part_of > GPE_VOTES_MAX * GPE_NODES_MAX ||
	    val->next.epoch <= val->closing ||
	    val->next.epoch >= GPE_EPOCH_TOP ||
	    val->next.expected > GPE_EXPECTED_MAX ||
	    val->n_cut > GPE_BLOB_MAX / GPE_CUT_LEN)
		return false;
	if (!gpe_set_subset(val->old, gpe_all(&val->next)) ||
	    !gpe_set_dense(val->old)) /* newcomers come last */
		return false;
	if (val->closing ? gpe_set_empty(val->old) :
			   !gpe_set_empty(val->old) || val->n_cut ||
				   !gpe_set_empty(val->bye))
		return false;
	return len == gpe_value_len(val);
}

int gpe_value_get(const u8 *p, u32 len, struct gpe_value *val)
{
	const u8 *cuts;
	u32 i;

	memset(val, 0, sizeof(*val));
	if (!gpe_value_head(p, len, val))
		return -EINVAL;
	cuts = p + GPE_VALUE_LEN + val->next.n * GPE_SEAT_LEN;
	if (!gpe_seats_ok(p + GPE_VALUE_LEN, val) || !gpe_cuts_ok(cuts, val) ||
	    gpe_set_meet(gpe_value_stay(val), val->bye))
		return -EINVAL;
	if (!val->n_cut)
		return 0;
	val->cut = gpe_alloc((size_t)val->n_cut * sizeof(*val->cut));
	if (!val->cut)
		return -ENOMEM;
	for (i = 0; i < val->n_cut; i++)
		gpe_cut_get(cuts + i * GPE_CUT_LEN, &val->cut[i]);
	return 0;
}

void gpe_value_free(struct gpe_value *val)
{
	gpe_free(val->cut);
	val->cut = NULL;
	val->n_cut = 0;
}

u32 gpe_promise_len(const struct gpe_promise *pr)
{
	return GPE_PROMISE_LEN + pr->n_cut * GPE_CUT_LEN + pr->value_len;
}

u8 *gpe_promise_put(u8 *p, const struct gpe_promise *pr)
{
	put_unaligned_be64(pr->epoch, p);
	put_unaligned_be64(pr->max_epoch, p + 8);
	put_unaligned_be64(pr->accepted.nr, p + 16);
	put_unaligned_be32(pr->accepted.id, p + 24);
	put_unaligned_be32(pr->value_len, p + 28);
	put_unaligned_be32(pr->n_cut, p + 32);
	if (pr->value_len)
		memcpy(p + GPE_PROMISE_LEN + pr->n_cut * GPE_CUT_LEN, pr->value,
		       pr->value_len);
	return p + GPE_PROMISE_LEN;
}

int gpe_promise_get(const u8 *p, u32 len, struct gpe_promise *pr)
{
	struct gpe_cut cut;
	u32 i;

	if (len < GPE_PROMISE_LEN || len > GPE_BLOB_MAX)
		return -EINVAL;
	pr->epoch = get_unaligned_be64(p);
	pr->max_epoch = get_unaligned_be64(p + 8);
	pr->accepted.nr = get_unaligned_be64(p + 16);
	pr->accepted.id = get_unaligned_be32(p + 24);
	pr->value_len = get_unaligned_be32(p + 28);
	pr->n_cut = get_unaligned_be32(p + 32);
	pr->cuts = p + GPE_PROMISE_LEN;
	if (pr->epoch >= GPE_EPOCH_TOP || pr->max_epoch >= GPE_EPOCH_TOP ||
	    pr->accepted.nr >= GPE_EPOCH_TOP ||
	    pr->n_cut > GPE_BLOB_MAX / GPE_CUT_LEN ||
	    pr->value_len > GPE_BLOB_MAX || len != gpe_promise_len(pr) ||
	    !pr->accepted.id != !pr->value_len)
		return -EINVAL;
	pr->value = pr->cuts + pr->n_cut * GPE_CUT_LEN;
	for (i = 0; i < pr->n_cut; i++)
		if (!gpe_cut_get(pr->cuts + i * GPE_CUT_LEN, &cut))
			return -EINVAL;
	return 0;
}
