/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Sets of nodes. An element is a number below GPE_NODES_MAX, usually a rank. Only
 * this file, wire/set.h and wire/region.h depend on the representation.
 *
 * Sets are values, and most operations are on the path of every message. So they
 * are unrolled loops with constant indexes, which lets the compiler keep a set in
 * registers; those of linux/bitmap.h are function calls above one word.
 */
#ifndef GPE_BASE_SET_H
#define GPE_BASE_SET_H

#include "gpe.h"

#define GPE_SET_WORDS (GPE_NODES_MAX / 64)

/* A bitmap of nodes, lowest word first. A zeroed set is empty. */
struct gpe_set {
	u64 bits[GPE_SET_WORDS];
};

#define GPE_SET_NONE ((struct gpe_set){})

#define gpe_for_each_word(i) \
	_Pragma("GCC unroll 16") for (int i = 0; i < GPE_SET_WORDS; i++)

static __always_inline bool gpe_set_empty(struct gpe_set set)
{
	u64 any = 0;

	gpe_for_each_word(i)
		any |= set.bits[i];
	return !any;
}

/* Return true if all elements of @set are below 64. */
static __always_inline bool gpe_set_narrow(struct gpe_set set)
{
	set.bits[0] = 0;
	return gpe_set_empty(set);
}

/* The elements that an iteration has yet to visit, less @base. */
struct gpe_set_iter {
	struct gpe_set left;
	u32 base;
};

/* Take the lowest element from @it into *@nr. Return false if none is left. */
static __always_inline bool gpe_set_next(struct gpe_set_iter *it, u32 *nr)
{
	u64 *bits = it->left.bits;

	/*
	 * Shift the words down instead of indexing them. With constant indices
	 * only, the compiler can keep the set in registers.
	 */
	for (; !bits[0]; it->base += 64) {
		if (likely(gpe_set_narrow(it->left)))
			return false;
		gpe_for_each_word(i)
			bits[i] = i + 1 < GPE_SET_WORDS ? bits[i + 1] : 0;
	}

	/* Find the lowest bit, and clear it. */
	*nr = it->base + __ffs64(bits[0]);
	bits[0] &= bits[0] - 1;
	return true;
}

/* Iterate the u32 @nr over a snapshot of @set, in ascending order. */
#define gpe_set_for_each(nr, set)                        \
	for (struct gpe_set_iter nr##_it = { (set), 0 }; \
	     gpe_set_next(&nr##_it, &(nr));)

static __always_inline void gpe_set_add(struct gpe_set *set, u32 nr)
{
	if (likely(nr < 64))
		set->bits[0] |= BIT_ULL(nr);
	else
		set->bits[nr / 64] |= BIT_ULL(nr % 64);
}

static __always_inline void gpe_set_del(struct gpe_set *set, u32 nr)
{
	if (likely(nr < 64))
		set->bits[0] &= ~BIT_ULL(nr);
	else
		set->bits[nr / 64] &= ~BIT_ULL(nr % 64);
}

static __always_inline struct gpe_set gpe_set_of(u32 nr)
{
	struct gpe_set set = GPE_SET_NONE;

	if (likely(nr < 64))
		return (struct gpe_set){ { BIT_ULL(nr) } };
	gpe_for_each_word(i)
		set.bits[i] = nr / 64 == (u32)i ? BIT_ULL(nr % 64) : 0;
	return set;
}

/* Return the set of 0 to @n - 1; @n is at most GPE_NODES_MAX. */
static inline struct gpe_set gpe_set_below(u32 n)
{
	struct gpe_set set = GPE_SET_NONE;
	u32 i;

	for (i = 0; i < n / 64; i++)
		set.bits[i] = U64_MAX;
	if (n % 64)
		set.bits[i] = BIT_ULL(n % 64) - 1;
	return set;
}

static __always_inline bool gpe_bits_has(const u64 *bits, u32 nr)
{
	if (likely(nr < 64))
		return (bits[0] >> nr) & 1;
	return (bits[nr / 64] >> (nr % 64)) & 1;
}

static __always_inline u32 gpe_bits_index(const u64 *bits, u32 nr)
{
	u32 i, n = 0;

	for (i = 0; i < nr / 64; i++)
		n += hweight64(bits[i]);
	return n + hweight64(bits[i] & (BIT_ULL(nr % 64) - 1));
}

/* These two have a variable index. As functions, they would copy @set. */
#define gpe_set_has(set, nr) gpe_bits_has((set).bits, nr)
/*
 * Return the number of elements below @nr, which must be in @set. This is the
 * index of @nr in an array with one entry per element.
 */
#define gpe_set_index(set, nr) gpe_bits_index((set).bits, nr)
/* The same, and faster for most sets. @dense is gpe_set_dense(@set). */
#define gpe_set_index_dense(set, dense, nr) \
	(likely((nr) < (dense)) ? (nr) : gpe_set_index(set, nr))

static __always_inline u32 gpe_set_count(struct gpe_set set)
{
	u32 n = 0;

	gpe_for_each_word(i)
		n += hweight64(set.bits[i]);
	return n;
}

/* Return the lowest element of @set, which must not be empty. */
static __always_inline u32 gpe_set_first(struct gpe_set set)
{
	gpe_for_each_word(i)
		if (set.bits[i])
			return 64 * i + __ffs64(set.bits[i]);
	return 0;
}

/* The inverse of gpe_set_index(). @index must be below the count of @set. */
static inline u32 gpe_set_nth(struct gpe_set set, u32 index)
{
	u32 i = 0;

	while (i < GPE_SET_WORDS - 1 && index >= hweight64(set.bits[i]))
		index -= hweight64(set.bits[i++]);

	/* Remove the lower elements of that word. */
	while (index--)
		set.bits[i] &= set.bits[i] - 1;
	return 64 * i + __ffs64(set.bits[i]);
}

/* Return the lowest number that is not in @set. */
static inline u32 gpe_set_dense(struct gpe_set set)
{
	gpe_for_each_word(i)
		if (~set.bits[i])
			return 64 * i + __ffs64(~set.bits[i]);
	return GPE_NODES_MAX;
}

static __always_inline struct gpe_set gpe_set_or(struct gpe_set a,
						 struct gpe_set b)
{
	gpe_for_each_word(i)
		a.bits[i] |= b.bits[i];
	return a;
}

static __always_inline struct gpe_set gpe_set_and(struct gpe_set a,
						  struct gpe_set b)
{
	gpe_for_each_word(i)
		a.bits[i] &= b.bits[i];
	return a;
}

static __always_inline struct gpe_set gpe_set_minus(struct gpe_set a,
						    struct gpe_set b)
{
	gpe_for_each_word(i)
		a.bits[i] &= ~b.bits[i];
	return a;
}

static __always_inline bool gpe_set_intersects(struct gpe_set a,
					       struct gpe_set b)
{
	return !gpe_set_empty(gpe_set_and(a, b));
}

static __always_inline bool gpe_set_subset(struct gpe_set a, struct gpe_set b)
{
	return gpe_set_empty(gpe_set_minus(a, b));
}

static __always_inline bool gpe_set_equal(struct gpe_set a, struct gpe_set b)
{
	gpe_for_each_word(i)
		a.bits[i] ^= b.bits[i];
	return gpe_set_empty(a);
}

/*
 * Compare two sets word by word, the lowest word first; return -1, 0 or 1. The
 * order is part of the protocol, because the entries of a cut are sorted by it.
 */
static __always_inline int gpe_set_cmp(struct gpe_set a, struct gpe_set b)
{
	gpe_for_each_word(i)
		if (a.bits[i] != b.bits[i])
			return a.bits[i] < b.bits[i] ? -1 : 1;
	return 0;
}

#endif /* GPE_BASE_SET_H */
