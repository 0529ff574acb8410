/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Sets of nodes. A node has a number below GPE_NODES_MAX there: its rank in an
 * epoch, or its index in another set. Part of base/, which uses no other part
 * of the engine.
 *
 * Only this file and wire/set.h, which turns a set into bytes, know how a set is
 * stored. Sets of other things, as of paths, are plain u64 masks.
 */
#ifndef GPE_BASE_SET_H
#define GPE_BASE_SET_H

#include "gpe.h"

/**
 * struct gpe_set - a set of nodes
 * @bits: bit i: node i is in the set
 *
 * It is passed by value. All bytes 0: the set is empty.
 */
struct gpe_set {
	u64 bits;
};

static_assert(GPE_NODES_MAX <= 8 * sizeof(struct gpe_set));

/* The empty set. */
#define GPE_SET_NONE ((struct gpe_set){ 0 })

/**
 * gpe_set_for_each() - go through a set, in ascending order
 * @nr: a variable of type u32: the node
 * @set: the set as it is when the loop begins
 */
#define gpe_set_for_each(nr, set)                                             \
	for (struct gpe_set nr##_left = (set);                                \
	     nr##_left.bits && ((nr) = gpe_set_first(nr##_left), true);      \
	     nr##_left.bits &= nr##_left.bits - 1)

/**
 * gpe_set_of() - the set of one node
 * @nr: the node
 *
 * Return: the set.
 */
static inline struct gpe_set gpe_set_of(u32 nr)
{
	return (struct gpe_set){ 1ULL << nr };
}

/**
 * gpe_set_below() - the set of the first nodes
 * @n: how many, at most GPE_NODES_MAX
 *
 * Return: the nodes from 0 to @n - 1.
 */
static inline struct gpe_set gpe_set_below(u32 n)
{
	return (struct gpe_set){ n ? ~0ULL >> (64 - n) : 0 };
}

/**
 * gpe_set_add() - put a node into a set
 * @set: the set
 * @nr: the node; it may be there already
 */
static inline void gpe_set_add(struct gpe_set *set, u32 nr)
{
	set->bits |= 1ULL << nr;
}

/**
 * gpe_set_del() - take a node out of a set
 * @set: the set
 * @nr: the node; it need not be there
 */
static inline void gpe_set_del(struct gpe_set *set, u32 nr)
{
	set->bits &= ~(1ULL << nr);
}

/**
 * gpe_set_has() - is a node in a set?
 * @set: the set
 * @nr: the node
 *
 * Return: true if it is.
 */
static inline bool gpe_set_has(struct gpe_set set, u32 nr)
{
	return set.bits >> nr & 1;
}

/**
 * gpe_set_empty() - is there no node in a set?
 * @set: the set
 *
 * Return: true if there is none.
 */
static inline bool gpe_set_empty(struct gpe_set set)
{
	return !set.bits;
}

/**
 * gpe_set_count() - count the nodes of a set
 * @set: the set
 *
 * Return: how many there are.
 */
static inline u32 gpe_set_count(struct gpe_set set)
{
	return hweight64(set.bits);
}

/**
 * gpe_set_first() - the lowest node of a set
 * @set: the set, which is not empty
 *
 * Return: the node.
 */
static inline u32 gpe_set_first(struct gpe_set set)
{
	return __ffs64(set.bits);
}

/**
 * gpe_set_dense() - are the nodes of a set the first ones, without a gap?
 * @set: the set
 *
 * Return: true if it is gpe_set_below() of some number.
 */
static inline bool gpe_set_dense(struct gpe_set set)
{
	return !(set.bits & (set.bits + 1));
}

/**
 * gpe_set_index() - the index of a node among those of a set
 * @set: the set
 * @nr: a node that is in it
 *
 * Return: how many nodes of @set are below @nr. Arrays with an entry for each
 * node of a set have this as their index.
 */
static inline u32 gpe_set_index(struct gpe_set set, u32 nr)
{
	/* Most sets are dense, and to count bits takes longer. */
	if (gpe_set_dense(set))
		return nr;
	return hweight64(set.bits & ((1ULL << nr) - 1));
}

/**
 * gpe_set_or() - join two sets
 * @a: a set
 * @b: another one
 *
 * Return: the nodes that are in @a or in @b.
 */
static inline struct gpe_set gpe_set_or(struct gpe_set a, struct gpe_set b)
{
	return (struct gpe_set){ a.bits | b.bits };
}

/**
 * gpe_set_and() - what two sets have in common
 * @a: a set
 * @b: another one
 *
 * Return: the nodes that are in both.
 */
static inline struct gpe_set gpe_set_and(struct gpe_set a, struct gpe_set b)
{
	return (struct gpe_set){ a.bits & b.bits };
}

/**
 * gpe_set_minus() - take one set out of another
 * @a: a set
 * @b: the nodes to be left out
 *
 * Return: the nodes of @a that are not in @b.
 */
static inline struct gpe_set gpe_set_minus(struct gpe_set a, struct gpe_set b)
{
	return (struct gpe_set){ a.bits & ~b.bits };
}

/**
 * gpe_set_intersects() - have two sets a node in common?
 * @a: a set
 * @b: another one
 *
 * Return: true if they have.
 */
static inline bool gpe_set_intersects(struct gpe_set a, struct gpe_set b)
{
	return a.bits & b.bits;
}

/**
 * gpe_set_subset() - is a set part of another?
 * @a: a set, which may be empty
 * @b: the larger one
 *
 * Return: true if all nodes of @a are in @b.
 */
static inline bool gpe_set_subset(struct gpe_set a, struct gpe_set b)
{
	return !(a.bits & ~b.bits);
}

/**
 * gpe_set_equal() - have two sets the same nodes?
 * @a: a set
 * @b: another one
 *
 * Return: true if they have.
 */
static inline bool gpe_set_equal(struct gpe_set a, struct gpe_set b)
{
	return a.bits == b.bits;
}

/**
 * gpe_set_cmp() - compare two sets, to sort by them
 * @a: a set
 * @b: another one
 *
 * All nodes of a cluster sort alike, since cuts are sorted by sets.
 *
 * Return: below 0, 0 or above 0. The set with the higher node that the other
 * one lacks comes last.
 */
static inline int gpe_set_cmp(struct gpe_set a, struct gpe_set b)
{
	return a.bits == b.bits ? 0 : a.bits < b.bits ? -1 : 1;
}

#endif /* GPE_BASE_SET_H */
