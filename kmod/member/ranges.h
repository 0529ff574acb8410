/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Sets of ranges of the delivery log. The log is shared by all local members,
 * so a socket cannot remove a record that it is not to read: it remembers the
 * position, and its cursor skips the record later.
 */
#ifndef GSK_MEMBER_RANGES_H
#define GSK_MEMBER_RANGES_H

#include <linux/string.h>
#include <linux/types.h>

/* The log positions from @from up to, but not including, @to. May be empty. */
struct gsk_range {
	u64 from;
	u64 to;
};

/* @n ranges in ascending order. The owner provides @range, and bounds @n. */
struct gsk_ranges {
	struct gsk_range *range;
	u32 n;
};

/* Return the index of the first range that ends after @pos, or @set->n. */
static inline u32 gsk_ranges_search(const struct gsk_ranges *set, u64 pos)
{
	u32 low = 0, high = set->n;

	while (low < high) {
		u32 mid = (low + high) / 2;

		if (set->range[mid].to <= pos)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

static inline bool gsk_ranges_contain(const struct gsk_ranges *set, u64 pos)
{
	u32 i = gsk_ranges_search(set, pos);

	return i < set->n && set->range[i].from <= pos;
}

static inline bool gsk_ranges_end_at(const struct gsk_ranges *set, u64 pos)
{
	return set->n && set->range[set->n - 1].to == pos;
}

/* Add a range at the end or, if @extend, extend the last range up to @to. */
static inline void gsk_ranges_add(struct gsk_ranges *set, u64 from, u64 to,
				  bool extend)
{
	if (!extend)
		set->range[set->n++].from = from;
	set->range[set->n - 1].to = to;
}

/* Remove the ranges that lie wholly before @pos, and return their number. */
static inline u32 gsk_ranges_trim(struct gsk_ranges *set, u64 pos)
{
	u32 n = gsk_ranges_search(set, pos);

	if (!n)
		return 0;
	set->n -= n;
	memmove(set->range, set->range + n, set->n * sizeof(*set->range));
	return n;
}

#endif /* GSK_MEMBER_RANGES_H */
