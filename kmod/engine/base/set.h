/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Sets of nodes. An element is a number below GPE_NODES_MAX, usually a rank.
 *
 * Only this file and wire/set.h depend on the representation. Other sets, such
 * as sets of paths, are plain u64 masks.
 */
#ifndef GPE_BASE_SET_H
#define GPE_BASE_SET_H

#include "gpe.h"

/* A bitmap of nodes, passed by value. A zeroed set is empty. */
struct gpe_set {
	u64 bits;
};

static_assert(GPE_NODES_MAX <= 8 * sizeof(struct gpe_set));

#define GPE_SET_NONE ((struct gpe_set){ 0 })

/* Iterate the u32 @nr over a snapshot of @set, in ascending order. */
#define gpe_set_for_each(nr, set)                                             \
	for (struct gpe_set nr##_left = (set);                                \
	     nr##_left.bits && ((nr) = gpe_set_first(nr##_left), true);      \
	     nr##_left.bits &= nr##_left.bits - 1)

static inline struct gpe_set gpe_set_of(u32 nr)
{
	return (struct gpe_set){ 1ULL << nr };
}

/* Return the set of 0 to @n - 1; @n is at most GPE_NODES_MAX. */
static inline struct gpe_set gpe_set_below(u32 n)
{
	return (struct gpe_set){ n ? ~0ULL >> (64 - n) : 0 };
}

static inline void gpe_set_add(struct gpe_set *set, u32 nr)
{
	set->bits |= 1ULL << nr;
}

static inline void gpe_set_del(struct gpe_set *set, u32 nr)
{
	set->bits &= ~(1ULL << nr);
}

static inline bool gpe_set_has(struct gpe_set set, u32 nr)
{
	return set.bits >> nr & 1;
}

static inline bool gpe_set_empty(struct gpe_set set)
{
	return !set.bits;
}

static inline u32 gpe_set_count(struct gpe_set set)
{
	return hweight64(set.bits);
}

/* Return the lowest element of @set, which must not be empty. */
static inline u32 gpe_set_first(struct gpe_set set)
{
	return __ffs64(set.bits);
}

/* Return true if @set has no gaps, that is, if it is some gpe_set_below(). */
static inline bool gpe_set_dense(struct gpe_set set)
{
	return !(set.bits & (set.bits + 1));
}

/*
 * Return the number of elements below @nr, which must be in @set. This is the
 * index of @nr in an array with one entry per element.
 */
static inline u32 gpe_set_index(struct gpe_set set, u32 nr)
{
	/* Fast path: most sets are dense, and a population count is slower. */
	if (gpe_set_dense(set))
		return nr;
	return hweight64(set.bits & ((1ULL << nr) - 1));
}

static inline struct gpe_set gpe_set_or(struct gpe_set a, struct gpe_set b)
{
	return (struct gpe_set){ a.bits | b.bits };
}

static inline struct gpe_set gpe_set_and(struct gpe_set a, struct gpe_set b)
{
	return (struct gpe_set){ a.bits & b.bits };
}

static inline struct gpe_set gpe_set_minus(struct gpe_set a, struct gpe_set b)
{
	return (struct gpe_set){ a.bits & ~b.bits };
}

static inline bool gpe_set_intersects(struct gpe_set a, struct gpe_set b)
{
	return a.bits & b.bits;
}

static inline bool gpe_set_subset(struct gpe_set a, struct gpe_set b)
{
	return !(a.bits & ~b.bits);
}

static inline bool gpe_set_equal(struct gpe_set a, struct gpe_set b)
{
	return a.bits == b.bits;
}

/*
 * Compare two sets as numbers; return -1, 0 or 1. The order is part of the
 * protocol, because the entries of a cut are sorted by it.
 */
static inline int gpe_set_cmp(struct gpe_set a, struct gpe_set b)
{
	return a.bits == b.bits ? 0 : a.bits < b.bits ? -1 : 1;
}

#endif /* GPE_BASE_SET_H */
