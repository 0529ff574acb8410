/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Wire form of a node set: big-endian words of 64 ranks, the lowest first, and only
 * as many as the set needs. The enclosing structure tells their number.
 */
#ifndef GPE_WIRE_SET_H
#define GPE_WIRE_SET_H

#include "base/set.h"

/* Return the length of @set on the wire: at least one word. */
static __always_inline u32 gpe_set_wire_len(struct gpe_set set)
{
	u32 words = 1;

	gpe_for_each_word(i)
		if (set.bits[i])
			words = i + 1;
	return words * sizeof(__be64);
}

/* Write the first @len bytes of the wire form of @set; return @len. */
static inline u32 gpe_set_put(u8 *p, const struct gpe_set *set, u32 len)
{
	u32 i;

	for (i = 0; i < len / sizeof(__be64); i++)
		put_unaligned_be64(set->bits[i], p + i * sizeof(__be64));
	return len;
}

/* Decode the @len bytes at @p. Return false if no set has that length. */
static inline bool gpe_set_get(const u8 *p, u32 len, struct gpe_set *set)
{
	u32 i;

	*set = GPE_SET_NONE;
	if (!len || len > sizeof(*set) || len % sizeof(__be64))
		return false;
	for (i = 0; i < len / sizeof(__be64); i++)
		set->bits[i] = get_unaligned_be64(p + i * sizeof(__be64));
	return true;
}

/* Word @i of @set; @i is below GPE_SET_WORDS. */
static inline __be64 gpe_set_word_to_wire(const struct gpe_set *set, u32 i)
{
	return cpu_to_be64(set->bits[i]);
}

static inline void gpe_set_word_from_wire(struct gpe_set *set, u32 i, __be64 w)
{
	set->bits[i] = be64_to_cpu(w);
}

/* A set of ranks below 64, in a field of fixed size. */
static __always_inline __be64 gpe_set_low_to_wire(struct gpe_set set)
{
	return cpu_to_be64(set.bits[0]);
}

static __always_inline struct gpe_set gpe_set_low_from_wire(__be64 w)
{
	return (struct gpe_set){ { be64_to_cpu(w) } };
}

#endif /* GPE_WIRE_SET_H */
