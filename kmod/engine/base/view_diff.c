// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Computes the joins and leaves to report with a view.
 *
 * A view marks the changes since its predecessor, but a member may have missed
 * that one: its node was excluded from the cluster, or it had view events
 * disabled. So the member gets the difference from the last view that it has
 * read. Applying the differences to its own member list always yields the view.
 */
#include "gpe_view_diff.h"
#include "base/epoch.h"

/*
 * Find @addr in the member list @m, or return NULL. Members that stay keep
 * their order, so the search starts after the previous match (*@at).
 */
static const struct gpe_member *gpe_diff_find(const struct gpe_member *m, u32 n,
					      const struct gpe_addr *addr,
					      u32 *at)
{
	u32 i, k = *at;

	for (i = 0; i < n; i++, k++) {
		if (k >= n)
			k = 0;
		if (!gpe_addr_equal(&m[k].addr, addr))
			continue;
		*at = k + 1;
		return &m[k];
	}
	return NULL;
}

/*
 * Add the incarnations of the members of @view to the Bloom filter @incs. An
 * incarnation names one run of a node; it is random, and needs no hashing.
 */
static void gpe_diff_incs(const struct gpe_view *view, u64 *incs)
{
	u32 i;

	for (i = 0; i < view->n; i++) {
		u64 inc = view->m[i].addr.inc;

		incs[inc / 64 % GPE_DIFF_INCS] |= BIT_ULL(inc % 64);
	}
}

/*
 * Return true if @addr is a member of @view. Usually an absent member's whole
 * node is absent, which the filter @incs shows without a search.
 */
static bool gpe_diff_in(struct gpe_diff *d, const struct gpe_view *view,
			const u64 *incs, const struct gpe_addr *addr)
{
	u64 word = incs[addr->inc / 64 % GPE_DIFF_INCS];

	if (!(word & BIT_ULL(addr->inc % 64)))
		return false;
	return gpe_diff_find(view->m, view->n, addr, &d->at);
}

void gpe_diff_begin(struct gpe_diff *d, const struct gpe_view *old,
		    const struct gpe_view *view, bool rejoined)
{
	memset(d, 0, sizeof(*d));
	d->old = old;
	d->view = view;
	d->rejoined = rejoined;

	d->consecutive = !old || !gpe_vid_cmp(&old->id, &view->prev);
	if (d->consecutive)
		return;

	gpe_diff_incs(old, d->old_incs);
	gpe_diff_incs(view, d->incs);
}

/* Return the leave reason of @addr; exact only if it left with this view. */
static u16 gpe_diff_reason(struct gpe_diff *d, const struct gpe_addr *addr)
{
	const struct gpe_view *view = d->view;
	const struct gpe_member *left = gpe_diff_find(
		view->m + view->n, view->n_left, addr, &d->at_left);

	if (left)
		return left->reason;
	return d->rejoined ? GPE_REASON_NODE_DOWN : GPE_REASON_MISSED;
}

/* The reader has seen the previous view, so the view's own marks are right. */
static bool gpe_diff_next_marked(struct gpe_diff *d, struct gpe_member *m)
{
	const struct gpe_view *view = d->view;

	if (d->i >= view->n + view->n_left)
		return false;

	*m = view->m[d->i++];
	if (m->change == GPE_MEMBER_STAYED)
		m->reason = 0;
	return true;
}

/* Get the next member of the new view, and mark it by a search in the old one. */
static void gpe_diff_next_present(struct gpe_diff *d, struct gpe_member *m)
{
	*m = d->view->m[d->i++];

	if (gpe_diff_in(d, d->old, d->old_incs, &m->addr)) {
		m->change = GPE_MEMBER_STAYED;
		m->reason = 0;
		return;
	}

	/*
	 * If this node was excluded and has rejoined the cluster, unknown
	 * members come from the other partition.
	 */
	m->change = GPE_MEMBER_JOINED;
	if (d->rejoined)
		m->reason = GPE_REASON_MERGED;
}

/* Get the next member of the old view that the new one lacks; false if none. */
static bool gpe_diff_next_left(struct gpe_diff *d, struct gpe_member *m)
{
	const struct gpe_view *view = d->view, *old = d->old;

	/* The index continues after the members of the new view. */
	while (d->i < view->n + old->n) {
		*m = old->m[d->i - view->n];
		d->i++;
		if (gpe_diff_in(d, view, d->incs, &m->addr))
			continue;

		m->change = GPE_MEMBER_LEFT;
		m->reason = gpe_diff_reason(d, &m->addr);
		return true;
	}
	return false;
}

bool gpe_diff_next(struct gpe_diff *d, struct gpe_member *m)
{
	if (d->consecutive)
		return gpe_diff_next_marked(d, m);

	if (d->i < d->view->n) {
		gpe_diff_next_present(d, m);
		return true;
	}
	return gpe_diff_next_left(d, m);
}
