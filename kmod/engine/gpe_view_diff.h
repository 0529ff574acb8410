/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Difference between two views: the joins and leaves to report to a member. */
#ifndef GPE_VIEW_DIFF_H
#define GPE_VIEW_DIFF_H

#include "gpe_view.h"

#define GPE_DIFF_INCS 8

/**
 * struct gpe_diff - iterator over the difference between two views
 * @consecutive: @view directly follows @old, or @old is NULL, so
 *	gpe_member.change in @view is already correct
 * @i: index of the next entry
 * @at: search hint: where the next search in a member list starts
 * @at_left: search hint for the list of members that left @view
 * @old_incs, @incs: Bloom filters of the incarnations in @old and @view
 *
 * The other fields are the arguments of gpe_diff_begin(). Each entry costs at
 * most one pass over a view.
 */
struct gpe_diff {
	const struct gpe_view *old;
	const struct gpe_view *view;
	bool rejoined;
	bool consecutive;
	u32 i;
	u32 at;
	u32 at_left;
	u64 old_incs[GPE_DIFF_INCS];
	u64 incs[GPE_DIFF_INCS];
};

/**
 * gpe_diff_begin() - start comparing a view with the last one a member has read
 * @d: the iterator to initialise
 * @old: the view read last, or NULL if @view is the first
 * @view: the view being read
 * @rejoined: this node was excluded from the cluster between the two
 *
 * Both views must stay valid while @d is in use.
 */
void gpe_diff_begin(struct gpe_diff *d, const struct gpe_view *old,
		    const struct gpe_view *view, bool rejoined);
/*
 * Store the next entry in @m, or return false at the end. The members of the
 * view come first, in the view's order, marked as stayed (without a reason) or
 * joined. The members that have left follow.
 */
bool gpe_diff_next(struct gpe_diff *d, struct gpe_member *m);

#endif /* GPE_VIEW_DIFF_H */
