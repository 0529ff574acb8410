// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Encoding and validation of Paxos values, cut entries and promises.
 *
 * Input from the network is untrusted. In a validated value, all node sets lie
 * within their view and node ids are unique.
 */
#include "wire/value.h"
#include "base/epoch.h"
#include "wire/control.h"

#define GPE_CUT_DIR	1
#define GPE_CUT_EARLY	2
#define GPE_CUT_WIDE 0x80 /* struct gpe_w_wide follows */

static u32 gpe_cut_put(u8 *p, const struct gpe_cut *cut)
{
	struct gpe_w_cut *w = (void *)p;

	w->region = gpe_set_low_to_wire(cut->region.mask);
	w->seq = cpu_to_be64(cut->seq);
	w->marked_index = cpu_to_be64(cut->marked_index);
	w->rank = cut->rank;
	w->holder = cut->holder;
	w->flags = (cut->region.tag == GPE_TAG_DIR ? GPE_CUT_DIR : 0) |
		   (cut->early ? GPE_CUT_EARLY : 0);
	w->sequencer = gpe_tag_to_wire(cut->region.tag);
	if (!gpe_wide_len(cut->region.mask, cut->region.tag))
		return sizeof(*w);
	w->flags |= GPE_CUT_WIDE;
	return sizeof(*w) + gpe_wide_put(p + sizeof(*w), &cut->region.mask,
					 cut->region.tag, cut->rank,
					 cut->holder);
}

u32 gpe_cuts_len(const struct gpe_cut *cut, u32 n)
{
	u32 len = n * GPE_LEN(cut);

	while (n--)
		len += gpe_wide_len(cut[n].region.mask, cut[n].region.tag);
	return len;
}

void gpe_cuts_put(u8 *p, const struct gpe_cut *cut, u32 n)
{
	while (n--)
		p += gpe_cut_put(p, cut++);
}

u32 gpe_cut_get(const u8 *p, u32 len, struct gpe_cut *cut)
{
	const struct gpe_w_cut *w = (const void *)p;
	const struct gpe_w_wide *wide = (const void *)(w + 1);
	u32 size = sizeof(*w), sequencer;

	if (len < size)
		return 0;
	cut->region.mask = gpe_set_low_from_wire(w->region);
	cut->region.tag = 0;
	cut->seq = be64_to_cpu(w->seq);
	cut->marked_index = be64_to_cpu(w->marked_index);
	cut->rank = w->rank;
	cut->holder = w->holder;
	cut->early = w->flags & GPE_CUT_EARLY;
	sequencer = w->sequencer;
	if (w->flags & GPE_CUT_WIDE) {
		size += gpe_wide_get(p + size, len - size, &cut->region);
		if (size == sizeof(*w))
			return 0;
		cut->rank |= wide->rank << 8;
		cut->holder |= wide->holder << 8;
		sequencer |= wide->sequencer << 8;
	}
	if ((cut->early && (!cut->first || cut->first > cut->seq)) ||
	    cut->rank >= GPE_NODES_MAX || cut->holder >= GPE_NODES_MAX ||
	    (w->flags & ~GPE_CUT_WIDE) > GPE_CUT_EARLY ||
	    !gpe_tag_from_wire(&cut->region, w->flags & GPE_CUT_DIR,
			       sequencer) ||
	    cut->seq >= GPE_EPOCH_LIMIT ||
	    cut->marked_index >= GPE_EPOCH_LIMIT ||
	    !gpe_set_has(cut->region.mask, cut->rank) ||
	    !gpe_set_has(cut->region.mask, cut->holder))
		return 0;
	return size;
}

int gpe_cut_cmp(const void *left, const void *right)
{
	const struct gpe_cut *a = left, *b = right;
	int c = (b->region.tag == GPE_TAG_DIR) - (a->region.tag == GPE_TAG_DIR);

	c = c ?: gpe_region_id_cmp(a->region, b->region);
	c = c ?: cmp_int(a->rank, b->rank) ?: cmp_int(a->early, b->early);
	return c || !a->early ? c : cmp_int(a->seq, b->seq);
}

u32 gpe_value_len(const struct gpe_value *val)
{
	return GPE_LEN(value) + val->next.n * GPE_LEN(epoch_node) +
	       gpe_set_wire_len(val->bye) + gpe_cuts_len(val->cut, val->n_cut);
}

void gpe_value_put(u8 *p, const struct gpe_value *val)
{
	struct gpe_w_value *w = (void *)p;
	u32 i;

	w->closing = cpu_to_be64(val->closing);
	w->epoch = cpu_to_be64(val->next.epoch);
	w->expected = cpu_to_be32(val->next.expected);
	w->n = cpu_to_be16(val->next.n);
	w->version = val->next.version;
	w->minority_of = cpu_to_be16(val->next.minority_of);
	w->survivors = cpu_to_be16(gpe_set_count(val->survivors));
	w->bye_len = gpe_set_wire_len(val->bye);
	w->n_cut = cpu_to_be32(val->n_cut);
	for (i = 0; i < val->next.n; i++)
		w->nodes[i] = (struct gpe_w_epoch_node){
			.node.id = cpu_to_be32(val->next.nodes[i].id),
			.node.inc = cpu_to_be64(val->next.nodes[i].inc),
			.votes = val->next.nodes[i].votes,
			.old_rank = cpu_to_be16(val->old_rank[i]),
		};
	p = (u8 *)(w->nodes + val->next.n);
	p += gpe_set_put(p, &val->bye, w->bye_len);
	gpe_cuts_put(p, val->cut, val->n_cut);
}

struct gpe_set gpe_value_survivors(const struct gpe_value *val)
{
	struct gpe_set survivors = GPE_SET_NONE;
	u32 i;

	gpe_set_for_each(i, val->survivors)
		gpe_set_add(&survivors, val->old_rank[i]);
	return survivors;
}

static bool gpe_value_nodes_ok(const u8 *p, struct gpe_value *val)
{
	const struct gpe_w_epoch_node *w = (const void *)p;
	u32 i, j;

	for (i = 0; i < val->next.n; i++, w++) {
		struct gpe_epoch_node *en = &val->next.nodes[i];

		en->id = be32_to_cpu(w->node.id);
		en->inc = be64_to_cpu(w->node.inc);
		en->votes = w->votes;
		en->path = GPE_NO_PATH;
		val->old_rank[i] = be16_to_cpu(w->old_rank);
		if (!en->id || !en->inc || w->votes > GPE_VOTES_MAX ||
		    val->old_rank[i] >= GPE_NODES_MAX || w->zero)
			return false;
		for (j = 0; j < i; j++)
			if (val->next.nodes[j].id == en->id)
				return false;
		/* Surviving nodes keep their order, so old ranks ascend. */
		if (gpe_set_has(val->survivors, i) && i &&
		    val->old_rank[i] <= val->old_rank[i - 1])
			return false;
		if (!gpe_set_has(val->survivors, i) && val->old_rank[i])
			return false;
	}
	return true;
}

/* Decode the @len bytes at @p into @val->cut; return false if they are invalid. */
static bool gpe_cuts_ok(const u8 *p, u32 len, struct gpe_value *val)
{
	struct gpe_set survivors = gpe_value_survivors(val);
	struct gpe_cut *cut = val->cut;
	u32 i, size;

	for (i = 0; i < val->n_cut; i++, p += size, len -= size) {
		size = gpe_cut_get(p, len, &cut[i]);
		if (!size || !gpe_set_has(survivors, cut[i].holder) ||
		    (i && gpe_cut_cmp(&cut[i - 1], &cut[i]) >= 0))
			return false;
	}
	return !len;
}

/* Decode all but the nodes and the cut. Return the offset of the cut, or 0. */
static u32 gpe_value_head(const u8 *p, u32 len, struct gpe_value *val)
{
	const struct gpe_w_value *w = (const void *)p;
	u32 survivors, bye;

	if (len < GPE_LEN(value) || len > GPE_BLOB_MAX)
		return 0;
	val->closing = be64_to_cpu(w->closing);
	val->next.epoch = be64_to_cpu(w->epoch);
	val->next.expected = be32_to_cpu(w->expected);
	val->next.n = be16_to_cpu(w->n);
	val->next.version = w->version;
	val->next.minority_of = be16_to_cpu(w->minority_of);
	val->n_cut = be32_to_cpu(w->n_cut);
	survivors = be16_to_cpu(w->survivors);
	bye = GPE_LEN(value) + val->next.n * GPE_LEN(epoch_node);
	if (!val->next.n || val->next.n > GPE_NODES_MAX ||
	    val->next.minority_of > GPE_VOTES_MAX * GPE_NODES_MAX ||
	    val->next.epoch <= val->closing ||
	    val->next.epoch >= GPE_EPOCH_LIMIT ||
	    val->next.expected > GPE_EXPECTED_MAX || survivors > val->next.n ||
	    len < bye + w->bye_len ||
	    val->n_cut > (len - bye - w->bye_len) / GPE_LEN(cut) ||
	    !gpe_set_get(p + bye, w->bye_len, &val->bye))
		return 0;
	val->survivors = gpe_set_below(survivors);
	if (val->closing ? !survivors :
			   survivors || val->n_cut || !gpe_set_empty(val->bye))
		return 0;
	return bye + w->bye_len;
}

int gpe_value_get(const u8 *p, u32 len, struct gpe_value *val)
{
	u32 at;

	memset(val, 0, sizeof(*val));
	at = gpe_value_head(p, len, val);
	if (!at || !gpe_value_nodes_ok(p + GPE_LEN(value), val) ||
	    gpe_set_intersects(gpe_value_survivors(val), val->bye))
		return -EINVAL;
	if (!val->n_cut)
		return at == len ? 0 : -EINVAL;
	val->cut = gpe_alloc((size_t)val->n_cut * sizeof(*val->cut));
	if (!val->cut)
		return -ENOMEM;
	if (gpe_cuts_ok(p + at, len - at, val))
		return 0;
	gpe_value_free(val);
	return -EINVAL;
}

void gpe_value_free(struct gpe_value *val)
{
	gpe_free(val->cut);
	val->cut = NULL;
	val->n_cut = 0;
}

u32 gpe_promise_len(const struct gpe_promise *pr)
{
	return GPE_LEN(promise) + pr->cuts_len + pr->value_len;
}

u8 *gpe_promise_put(u8 *p, const struct gpe_promise *pr)
{
	struct gpe_w_promise *w = (void *)p;

	w->epoch = cpu_to_be64(pr->epoch);
	w->max_epoch = cpu_to_be64(pr->max_epoch);
	w->epoch_limit = cpu_to_be64(pr->epoch_limit);
	w->accepted_nr = cpu_to_be64(pr->accepted.nr);
	w->accepted_id = cpu_to_be32(pr->accepted.id);
	w->value_len = cpu_to_be32(pr->value_len);
	w->n_cut = cpu_to_be32(pr->n_cut);
	if (pr->value_len)
		memcpy(p + GPE_LEN(promise) + pr->cuts_len, pr->value,
		       pr->value_len);
	return p + GPE_LEN(promise);
}

int gpe_promise_get(const u8 *p, u32 len, struct gpe_promise *pr)
{
	const struct gpe_w_promise *w = (const void *)p;
	struct gpe_cut cut[2];
	u32 i, at = 0, size;

	if (len < GPE_LEN(promise) || len > GPE_BLOB_MAX)
		return -EINVAL;
	pr->epoch = be64_to_cpu(w->epoch);
	pr->max_epoch = be64_to_cpu(w->max_epoch);
	pr->epoch_limit = be64_to_cpu(w->epoch_limit);
	pr->accepted.nr = be64_to_cpu(w->accepted_nr);
	pr->accepted.id = be32_to_cpu(w->accepted_id);
	pr->value_len = be32_to_cpu(w->value_len);
	pr->n_cut = be32_to_cpu(w->n_cut);
	pr->cuts = p + GPE_LEN(promise);
	if (pr->epoch >= GPE_EPOCH_LIMIT || pr->max_epoch >= GPE_EPOCH_LIMIT ||
	    pr->accepted.nr >= GPE_EPOCH_LIMIT ||
	    pr->value_len > len - GPE_LEN(promise) ||
	    !pr->accepted.id != !pr->value_len)
		return -EINVAL;
	pr->cuts_len = len - GPE_LEN(promise) - pr->value_len;
	pr->value = pr->cuts + pr->cuts_len;
	for (i = 0; i < pr->n_cut; i++, at += size) {
		size = gpe_cut_get(pr->cuts + at, pr->cuts_len - at,
				   &cut[i % 2]);
		if (!size ||
		    (i && gpe_cut_cmp(&cut[!(i % 2)], &cut[i % 2]) >= 0))
			return -EINVAL;
	}
	return at == pr->cuts_len ? 0 : -EINVAL;
}
