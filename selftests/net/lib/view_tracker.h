/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Track a group's membership from the joins and leaves in view events, to check
 * them against the full member lists. Only the first event is copied in full.
 */
#ifndef VIEW_TRACKER_H
#define VIEW_TRACKER_H

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <linux/group.h>

struct view_tracker {
	bool initialized;
	unsigned int n;
	struct group_member *m; /* sorted by view_tracker_cmp() */
};

static inline int view_tracker_cmp(const void *first, const void *second)
{
	const struct group_member *a = first, *b = second;

	if (a->node != b->node)
		return a->node < b->node ? -1 : 1;
	if (a->inc != b->inc)
		return a->inc < b->inc ? -1 : 1;
	if (a->port != b->port)
		return a->port < b->port ? -1 : 1;
	return 0;
}

static inline struct group_member *
view_tracker_find(const struct view_tracker *f, const struct group_member *m)
{
	return bsearch(m, f->m, f->n, sizeof(*m), view_tracker_cmp);
}

/*
 * Apply a view event with the @n members @m and the @n_left departed members
 * @left. Return NULL if the tracked list then equals the view, else an error
 * message.
 */
static inline const char *view_tracker_apply(struct view_tracker *f,
					     const struct group_member *m,
					     unsigned int n,
					     const struct group_member *left,
					     unsigned int n_left)
{
	struct group_member *entry;
	unsigned int i;

	f->m = realloc(f->m, (f->n + n + 1) * sizeof(*m));
	if (!f->m)
		return "no memory for the list";
	for (i = 0; i < n_left && f->initialized; i++) {
		entry = view_tracker_find(f, &left[i]);
		if (!entry)
			return "a member left that was not in the list";
		f->n--;
		memmove(entry, entry + 1, (f->m + f->n - entry) * sizeof(*m));
	}

	for (i = 0; i < n; i++)
		if (!f->initialized || m[i].change == GROUP_JOINED)
			f->m[f->n++] = m[i];
	f->initialized = true;
	qsort(f->m, f->n, sizeof(*m), view_tracker_cmp);
	for (i = 1; i < f->n; i++)
		if (!view_tracker_cmp(&f->m[i - 1], &f->m[i]))
			return "a member joined that was in the list";

	for (i = 0; i < n; i++)
		if (!view_tracker_find(f, &m[i]))
			return "a member of the view has never joined";
	return f->n == n ? NULL : "a member that is not in the view never left";
}

#endif /* VIEW_TRACKER_H */
