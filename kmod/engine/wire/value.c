// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Encoding and validation of Paxos values, cut entries and promises.
 *
 * Input from the network is untrusted. In a validated value, all node sets lie
 * within their view and node ids are unique. No two nodes have the same host.
 *
 * A value closes one epoch, and names the next. The survivors come first, and
 * then the newcomers. The set "bye" has the old ranks of nodes that have sent
 * GOODBYE. The value of a formation closes no epoch.
 *
 * Each entry of the cut names its cut holder.
 */
#include "wire/value.h"
#include "base/epoch.h"
#include "wire/record.h"

/* gpe_w_cut.flags */
#define GPE_CUT_DIR 1
#define GPE_CUT_BULK 0x40
#define GPE_CUT_WIDE 0x80 /* struct gpe_w_wide follows */

static u32 gpe_cut_put(u8 *p, const struct gpe_cut *cut)
{
	struct gpe_w_cut *w = (void *)p;

	w->region = gpe_set_low_to_wire(cut->region.mask);
	w->seq = cpu_to_be64(cut->seq);
	w->marked_index = cpu_to_be64(cut->marked_index);
	w->rank = cut->rank;
	w->holder = cut->holder;
	w->zero = 0;

	w->flags = 0;
	if (cut->region.tag == GPE_TAG_DIR)
		w->flags |= GPE_CUT_DIR;
	if (cut->region.tag & GPE_TAG_BULK)
		w->flags |= GPE_CUT_BULK;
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

/* Return true if the decoded entry @cut is consistent. */
static bool gpe_cut_ok(const struct gpe_cut *cut)
{
	if (cut->seq >= GPE_EPOCH_LIMIT || cut->marked_index >= GPE_EPOCH_LIMIT)
		return false;

	/* The sender and the cut holder are nodes of the region. */
	if (cut->rank >= GPE_NODES_MAX || cut->holder >= GPE_NODES_MAX)
		return false;
	return gpe_set_has(cut->region.mask, cut->rank) &&
	       gpe_set_has(cut->region.mask, cut->holder);
}

u32 gpe_cut_get(const u8 *p, u32 len, struct gpe_cut *cut)
{
	const struct gpe_w_cut *w = (const void *)p;
	const struct gpe_w_wide *wide = (const void *)(w + 1);
	u32 size = sizeof(*w);

	if (len < size)
		return 0;

	cut->region.mask = gpe_set_low_from_wire(w->region);
	cut->region.tag = 0;
	cut->seq = be64_to_cpu(w->seq);
	cut->marked_index = be64_to_cpu(w->marked_index);
	cut->rank = w->rank;
	cut->holder = w->holder;

	/*
	 * The extension has what the fixed fields lack room for: more nodes,
	 * the high bytes of ranks, and the generation of the region.
	 */
	if (w->flags & GPE_CUT_WIDE) {
		size += gpe_wide_get(p + size, len - size, &cut->region);
		if (size == sizeof(*w))
			return 0;
		cut->rank |= wide->rank << 8;
		cut->holder |= wide->holder << 8;
	}

	if (w->flags & ~(GPE_CUT_DIR | GPE_CUT_BULK | GPE_CUT_WIDE))
		return 0;
	if (w->zero || !gpe_tag_from_wire(&cut->region, w->flags & GPE_CUT_DIR,
					  w->flags & GPE_CUT_BULK))
		return 0;
	return gpe_cut_ok(cut) ? size : 0;
}

int gpe_cut_cmp(const void *left, const void *right)
{
	const struct gpe_cut *a = left, *b = right;
	bool a_dir = a->region.tag == GPE_TAG_DIR;
	bool b_dir = b->region.tag == GPE_TAG_DIR;
	int cmp;

	if (a_dir != b_dir)
		return a_dir ? -1 : 1;

	cmp = gpe_region_id_cmp(a->region, b->region);
	if (cmp)
		return cmp;
	return cmp_int(a->rank, b->rank);
}

u32 gpe_value_len(const struct gpe_value *val)
{
	return GPE_LEN(value) + val->next.n * GPE_LEN(epoch_node) +
	       gpe_set_wire_len(val->bye) + gpe_record_len(val->record) +
	       gpe_cuts_len(val->cut, val->n_cut);
}

void gpe_value_put(u8 *p, const struct gpe_value *val)
{
	u32 record_len = gpe_record_len(val->record);
	struct gpe_w_value *w = (void *)p;
	u32 i;

	w->closing = cpu_to_be64(val->closing);
	w->epoch = cpu_to_be64(val->next.epoch);
	w->renews = cpu_to_be64(val->renews);
	w->record_len = cpu_to_be16(record_len);
	w->n = cpu_to_be16(val->next.n);
	w->version = val->next.version;
	w->ip_multicast = val->next.ip_multicast;
	w->survivors = cpu_to_be16(gpe_set_count(val->survivors));
	w->bye_len = gpe_set_wire_len(val->bye);
	w->n_cut = cpu_to_be32(val->n_cut);

	for (i = 0; i < val->next.n; i++)
		w->nodes[i] = (struct gpe_w_epoch_node){
			.node.id = cpu_to_be32(val->next.nodes[i].id),
			.node.inc = cpu_to_be64(val->next.nodes[i].inc),
			.host = cpu_to_be16(val->next.nodes[i].host),
			.blank = gpe_set_has(val->blank, i),
			.old_rank = cpu_to_be16(val->old_rank[i]),
		};

	p = (u8 *)(w->nodes + val->next.n);
	p += gpe_set_put(p, &val->bye, w->bye_len);
	gpe_record_put(p, val->record);
	gpe_cuts_put(p + record_len, val->cut, val->n_cut);
}

struct gpe_set gpe_value_survivors(const struct gpe_value *val)
{
	struct gpe_set survivors = GPE_SET_NONE;
	u32 i;

	gpe_set_for_each(i, val->survivors)
		gpe_set_add(&survivors, val->old_rank[i]);
	return survivors;
}

/* Decode the nodes at @p into @val; return false if they are invalid. */
static bool gpe_value_nodes_ok(const u8 *p, struct gpe_value *val)
{
	const struct gpe_w_epoch_node *w = (const void *)p;
	u32 i, j;

	for (i = 0; i < val->next.n; i++, w++) {
		struct gpe_epoch_node *en = &val->next.nodes[i];

		en->id = be32_to_cpu(w->node.id);
		en->inc = be64_to_cpu(w->node.inc);
		en->host = be16_to_cpu(w->host);
		en->path = GPE_NO_PATH;
		val->old_rank[i] = be16_to_cpu(w->old_rank);

		if (!en->id || !en->inc || val->old_rank[i] >= GPE_NODES_MAX)
			return false;

		/* Only a formation tells which nodes are blank. */
		if (w->blank > 1 || (w->blank && val->closing))
			return false;
		if (w->blank)
			gpe_set_add(&val->blank, i);

		/* Node ids are unique. */
		for (j = 0; j < i; j++)
			if (val->next.nodes[j].id == en->id)
				return false;

		/*
		 * Survivors keep their order, so old ranks ascend. Newcomers
		 * have none.
		 */
		if (gpe_set_has(val->survivors, i)) {
			if (i && val->old_rank[i] <= val->old_rank[i - 1])
				return false;
		} else if (val->old_rank[i]) {
			return false;
		}
	}
	return true;
}

/* Return true if the nodes and the epoch of @val are consistent with its record. */
static bool gpe_value_hosts_ok(const struct gpe_value *val)
{
	const struct gpe_record *rec = val->record;
	struct gpe_hosts taken = {};
	u32 i;

	for (i = 0; i < val->next.n; i++) {
		u16 host = val->next.nodes[i].host;

		if (host == GPE_NO_HOST)
			continue;
		if (host >= rec->n || !gpe_hosts_add(&taken, host))
			return false;
	}

	if (val->closing)
		return !val->renews && rec->id.epoch <= val->next.epoch;
	return val->renews < val->next.epoch &&
	       rec->id.epoch == val->next.epoch;
}

/* Decode the @len bytes at @p into @val->cut; return false if they are invalid. */
static bool gpe_cuts_ok(const u8 *p, u32 len, struct gpe_value *val)
{
	struct gpe_set survivors = gpe_value_survivors(val);
	struct gpe_cut *cut = val->cut;
	u32 i;

	for (i = 0; i < val->n_cut; i++) {
		u32 size = gpe_cut_get(p, len, &cut[i]);

		if (!size || !gpe_set_has(survivors, cut[i].holder))
			return false;

		/* The entries are sorted, without duplicates. */
		if (i && gpe_cut_cmp(&cut[i - 1], &cut[i]) >= 0)
			return false;

		p += size;
		len -= size;
	}
	return !len;
}

/* Decode all but the nodes, the record and the cut. Return the offset of the cut, or 0. */
static u32 gpe_value_head(const u8 *p, u32 len, struct gpe_value *val)
{
	const struct gpe_w_value *w = (const void *)p;
	struct gpe_epoch *next = &val->next;
	u32 survivors, bye_off, cut_off;

	if (len < GPE_LEN(value) || len > GPE_BLOB_MAX)
		return 0;

	val->closing = be64_to_cpu(w->closing);
	next->epoch = be64_to_cpu(w->epoch);
	val->renews = be64_to_cpu(w->renews);
	next->n = be16_to_cpu(w->n);
	next->version = w->version;
	next->ip_multicast = w->ip_multicast;
	val->n_cut = be32_to_cpu(w->n_cut);
	survivors = be16_to_cpu(w->survivors);

	if (!next->n || next->n > GPE_NODES_MAX || survivors > next->n)
		return 0;
	if (next->epoch <= val->closing || next->epoch >= GPE_EPOCH_LIMIT)
		return 0;
	if (w->ip_multicast > 1)
		return 0;
	val->survivors = gpe_set_below(survivors);

	/* The length bounds the number of cut entries, and so their allocation. */
	bye_off = GPE_LEN(value) + next->n * GPE_LEN(epoch_node);
	cut_off = bye_off + w->bye_len + be16_to_cpu(w->record_len);
	if (len < cut_off || val->n_cut > (len - cut_off) / GPE_LEN(cut))
		return 0;
	if (!gpe_set_get(p + bye_off, w->bye_len, &val->bye))
		return 0;

	/*
	 * A successor has a survivor. A formation has nothing of an earlier
	 * epoch.
	 */
	if (val->closing && !survivors)
		return 0;
	if (!val->closing &&
	    (survivors || val->n_cut || !gpe_set_empty(val->bye)))
		return 0;
	return cut_off;
}

/* Decode the record of the value at @p, which ends at @cut_off, and weigh the view. */
static int gpe_value_record_get(const u8 *p, u32 cut_off, struct gpe_value *val)
{
	const struct gpe_w_value *w = (const void *)p;
	u32 len = be16_to_cpu(w->record_len);
	int err;

	err = gpe_record_get(p + cut_off - len, len, &val->record);
	if (err)
		return err;
	if (!gpe_value_hosts_ok(val))
		return -EINVAL;

	gpe_epoch_weigh(&val->next, val->record);
	return 0;
}

static int gpe_value_cut_get(const u8 *p, u32 len, struct gpe_value *val)
{
	if (!val->n_cut)
		return len ? -EINVAL : 0;

	val->cut = gpe_alloc((size_t)val->n_cut * sizeof(*val->cut));
	if (!val->cut)
		return -ENOMEM;
	return gpe_cuts_ok(p, len, val) ? 0 : -EINVAL;
}

int gpe_value_get(const u8 *p, u32 len, struct gpe_value *val)
{
	u32 cut_off;
	int err;

	memset(val, 0, sizeof(*val));
	cut_off = gpe_value_head(p, len, val);
	if (!cut_off || !gpe_value_nodes_ok(p + GPE_LEN(value), val))
		return -EINVAL;

	/* A node that has sent GOODBYE is no survivor. */
	if (gpe_set_intersects(gpe_value_survivors(val), val->bye))
		return -EINVAL;

	err = gpe_value_record_get(p, cut_off, val);
	if (!err)
		err = gpe_value_cut_get(p + cut_off, len - cut_off, val);
	if (err)
		gpe_value_free(val);
	return err;
}

void gpe_value_free(struct gpe_value *val)
{
	gpe_free(val->record);
	val->record = NULL;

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

/*
 * Return true if the cut entries of @pr are valid, sorted, and fill their
 * space.
 */
static bool gpe_promise_cuts_ok(const struct gpe_promise *pr)
{
	struct gpe_cut cut, prev;
	u32 i, at = 0;

	for (i = 0; i < pr->n_cut; i++) {
		u32 size = gpe_cut_get(pr->cuts + at, pr->cuts_len - at, &cut);

		if (!size)
			return false;
		if (i && gpe_cut_cmp(&prev, &cut) >= 0)
			return false;

		prev = cut;
		at += size;
	}
	return at == pr->cuts_len;
}

int gpe_promise_get(const u8 *p, u32 len, struct gpe_promise *pr)
{
	const struct gpe_w_promise *w = (const void *)p;
	bool has_ballot, has_value;

	if (len < GPE_LEN(promise) || len > GPE_BLOB_MAX)
		return -EINVAL;

	pr->epoch = be64_to_cpu(w->epoch);
	pr->max_epoch = be64_to_cpu(w->max_epoch);
	pr->epoch_limit = be64_to_cpu(w->epoch_limit);
	pr->accepted.nr = be64_to_cpu(w->accepted_nr);
	pr->accepted.id = be32_to_cpu(w->accepted_id);
	pr->value_len = be32_to_cpu(w->value_len);
	pr->n_cut = be32_to_cpu(w->n_cut);
	if (pr->epoch >= GPE_EPOCH_LIMIT || pr->max_epoch >= GPE_EPOCH_LIMIT ||
	    pr->accepted.nr >= GPE_EPOCH_LIMIT)
		return -EINVAL;

	/* An accepted value comes with the ballot in which it was accepted. */
	has_ballot = pr->accepted.id;
	has_value = pr->value_len;
	if (has_ballot != has_value || pr->value_len > len - GPE_LEN(promise))
		return -EINVAL;

	pr->cuts = p + GPE_LEN(promise);
	pr->cuts_len = len - GPE_LEN(promise) - pr->value_len;
	pr->value = pr->cuts + pr->cuts_len;
	return gpe_promise_cuts_ok(pr) ? 0 : -EINVAL;
}
