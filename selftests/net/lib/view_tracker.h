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
	struct group_member *m;
};

static inline struct group_member *
view_tracker_find(const struct view_tracker *f, const struct group_member *m)
{
	unsigned int i;

	for (i = 0; i < f->n; i++)
		if (f->m[i].node == m->node && f->m[i].inc == m->inc &&
		    f->m[i].port == m->port)
			return &f->m[i];
	return NULL;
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
		*entry = f->m[--f->n];
	}
	for (i = 0; i < n; i++) {
		if (f->initialized && m[i].change != GROUP_JOINED)
			continue;
		if (view_tracker_find(f, &m[i]))
			return "a member joined that was in the list";
		f->m[f->n++] = m[i];
	}
	f->initialized = true;
	for (i = 0; i < n; i++)
		if (!view_tracker_find(f, &m[i]))
			return "a member of the view has never joined";
	return f->n == n ? NULL : "a member that is not in the view never left";
}

#endif /* VIEW_TRACKER_H */
