/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The name of a region on the wire, in stream packets and in cut entries. */
#ifndef GPE_WIRE_REGION_H
#define GPE_WIRE_REGION_H

#include "wire/format.h"

/* Complete @id->tag. Return false if there can be no such region. */
static inline bool gpe_tag_from_wire(struct gpe_region_id *id, bool dir,
				     bool bulk)
{
	if (bulk)
		id->tag |= GPE_TAG_BULK;
	if (!dir)
		return true;

	/* The directory's region is in the normal class, and has no generation. */
	if (id->tag)
		return false;
	id->tag = GPE_TAG_DIR;
	return true;
}

/* Return the length of struct gpe_w_wide for a region; 0 if it needs none. */
static __always_inline u32 gpe_wide_len(struct gpe_set mask, u64 tag)
{
	if (likely(gpe_set_narrow(mask) && !GPE_GENERATION(tag)))
		return 0;
	return GPE_LEN(wide) + gpe_set_wire_len(mask) - sizeof(__be64);
}

/* Write struct gpe_w_wide for a region that needs it. Return its length. */
static inline u32 gpe_wide_put(u8 *p, const struct gpe_set *mask, u64 tag,
			       u32 rank, u32 holder)
{
	struct gpe_w_wide *w = (void *)p;
	u32 i, len = gpe_wide_len(*mask, tag);

	w->words = (len - sizeof(*w)) / sizeof(__be64);
	w->generation = cpu_to_be32(GPE_GENERATION(tag));
	w->rank = rank >> 8;
	w->zero = 0;
	w->holder = holder >> 8;
	for (i = 1; i < GPE_SET_WORDS && i <= w->words; i++)
		w->word[i - 1] = gpe_set_word_to_wire(mask, i);
	return len;
}

/*
 * Complete @id from the struct gpe_w_wide in the @len bytes at @p. Return the
 * length of that, or 0 if it is malformed or longer than @id needs.
 */
static inline u32 gpe_wide_get(const u8 *p, u32 len, struct gpe_region_id *id)
{
	const struct gpe_w_wide *w = (const void *)p;
	u32 i, size;

	if (len < sizeof(*w) || w->zero ||
	    (!w->words && gpe_set_empty(id->mask)))
		return 0;

	id->tag = (u64)be32_to_cpu(w->generation) << 32;
	size = sizeof(*w) + w->words * sizeof(__be64);
	if (size > len)
		return 0;

	for (i = 1; i < GPE_SET_WORDS && i <= w->words; i++)
		gpe_set_word_from_wire(&id->mask, i, w->word[i - 1]);
	return size == gpe_wide_len(id->mask, id->tag) ? size : 0;
}

#endif /* GPE_WIRE_REGION_H */
