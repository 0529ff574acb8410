// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Tells the reader of a view which members have joined and which have left.
 *
 * The marks in a view say what has changed since the view before. The reader
 * may not have read that one: its node was out of the cluster, or it did not
 * ask for views. So it is told the difference from the view that it has read
 * last. If it changes its own list of members accordingly, the list always
 * agrees with the view.
 */
#include "base/epoch.h"

static bool gpe_diff_same(const struct gpe_addr *a, const struct gpe_addr *b)
{
	return a->port == b->port && a->node == b->node && a->inc == b->inc;
}

/*
 * Finds a member in a list, or NULL. Members that stay keep their order, so the
 * search begins behind the one that was found last (*@at).
 */
static const struct gpe_member *gpe_diff_find(const struct gpe_member *m, u32 n,
					      const struct gpe_addr *addr,
					      u32 *at)
{
	u32 i, k = *at;

	for (i = 0; i < n; i++, k++) {
		if (k >= n)
			k = 0;
		if (!gpe_diff_same(&m[k].addr, addr))
			continue;
		*at = k + 1;
		return &m[k];
	}
	return NULL;
}

/* Enters the incarnations of the view's nodes into the set @incs. */
static void gpe_diff_incs(const struct gpe_view *view, u64 *incs)
{
	u32 i;

	for (i = 0; i < view->n; i++) {
		u64 inc = view->m[i].addr.inc;

		incs[inc / 64 % GPE_DIFF_INCS] |= BIT_ULL(inc % 64);
	}
}

/*
 * Is this member in @view? If it is not, most often its whole node is not,
 * which @incs shows without a search.
 */
static bool gpe_diff_in(struct gpe_diff *d, const struct gpe_view *view,
			const u64 *incs, const struct gpe_addr *addr)
{
	return (incs[addr->inc / 64 % GPE_DIFF_INCS] &
		BIT_ULL(addr->inc % 64)) &&
	       gpe_diff_find(view->m, view->n, addr, &d->at);
}

void gpe_diff_begin(struct gpe_diff *d, const struct gpe_view *old,
		    const struct gpe_view *view, bool away)
{
	memset(d, 0, sizeof(*d));
	d->old = old;
	d->view = view;
	d->rejoined = away;
	d->consecutive = !old || !gpe_vid_cmp(&old->id, &view->prev);
	if (d->consecutive)
		return;
	gpe_diff_incs(old, d->old_incs);
	gpe_diff_incs(view, d->incs);
}

/* Why a member has left. The view itself says so if it has left since @prev. */
static u16 gpe_diff_reason(struct gpe_diff *d, const struct gpe_addr *addr)
{
	const struct gpe_view *view = d->view;
	const struct gpe_member *left = gpe_diff_find(
		view->m + view->n, view->n_left, addr, &d->at_left);

	if (left)
		return left->reason;
	return d->rejoined ? GPE_REASON_NODE_DOWN : GPE_REASON_MISSED;
}

bool gpe_diff_next(struct gpe_diff *d, struct gpe_member *m)
{
	const struct gpe_view *view = d->view, *old = d->old;

	if (d->i < view->n ||
	    (d->consecutive && d->i < view->n + view->n_left)) {
		*m = view->m[d->i++];
		if (!d->consecutive)
			m->change = !gpe_diff_in(d, old, d->old_incs, &m->addr);
		if (!m->change)
			m->reason = 0;
		/* A member that is new to a node that comes back was elsewhere. */
		if (m->change == 1 && !d->consecutive && d->rejoined)
			m->reason = GPE_REASON_MERGED;
		return true;
	}
	while (!d->consecutive && d->i < view->n + old->n) {
		*m = old->m[d->i++ - view->n];
		if (gpe_diff_in(d, view, d->incs, &m->addr))
			continue;
		m->change = 2;
		m->reason = gpe_diff_reason(d, &m->addr);
		return true;
	}
	return false;
}
