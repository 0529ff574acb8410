/* SPDX-License-Identifier: GPL-2.0 */
/*
 * A program's own list of members, kept up to date by view events. The first
 * event gives the whole list. From each later one the program takes only who
 * has left and who has joined.
 */
#ifndef FOLLOW_H
#define FOLLOW_H

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <linux/group.h>

struct follow {
	bool begun;
	unsigned int n;
	struct group_member *m;
};

static inline struct group_member *follow_find(const struct follow *f,
					       const struct group_member *m)
{
	unsigned int i;

	for (i = 0; i < f->n; i++)
		if (f->m[i].node == m->node && f->m[i].inc == m->inc &&
		    f->m[i].port == m->port)
			return &f->m[i];
	return NULL;
}

/*
 * Takes in a view event with its @n members and the @n_left that left. Returns
 * NULL if the list is that of the view then, else what is wrong.
 */
static inline const char *follow_view(struct follow *f,
				      const struct group_member *m,
				      unsigned int n,
				      const struct group_member *left,
				      unsigned int n_left)
{
	struct group_member *had;
	unsigned int i;

	f->m = realloc(f->m, (f->n + n + 1) * sizeof(*m));
	if (!f->m)
		return "no memory for the list";
	for (i = 0; i < n_left && f->begun; i++) {
		had = follow_find(f, &left[i]);
		if (!had)
			return "a member left that was not in the list";
		*had = f->m[--f->n];
	}
	for (i = 0; i < n; i++) {
		if (f->begun && m[i].change != GROUP_JOINED)
			continue;
		if (follow_find(f, &m[i]))
			return "a member joined that was in the list";
		f->m[f->n++] = m[i];
	}
	f->begun = true;
	for (i = 0; i < n; i++)
		if (!follow_find(f, &m[i]))
			return "a member of the view has never joined";
	return f->n == n ? NULL : "a member that is not in the view never left";
}

#endif /* FOLLOW_H */
