// SPDX-License-Identifier: GPL-2.0
/*
 * Models an application that maintains its member list from the reported joins
 * and leaves. As in the module, gpe_diff_next() compares each view with the
 * last one that the application has read. The history checker covers
 * applications that read every view; this file also serves one that skips
 * views.
 */
#include "sim.h"
#include "check/view_diff.h"

static struct gpe_view *copy_of(const struct gpe_view *v)
{
	size_t size = sizeof(*v) + (v->n + v->n_left) * sizeof(v->m[0]);
	struct gpe_view *copy = malloc(size);

	if (!copy)
		abort();
	memcpy(copy, v, size);
	return copy;
}

static u32 find(const struct sim_tracker *f, const struct gpe_addr *addr)
{
	u32 i;

	for (i = 0; i < f->n; i++)
		if (f->list[i].port == addr->port &&
		    f->list[i].node == addr->node && f->list[i].inc == addr->inc)
			break;
	return i;
}

static void apply_entry(struct sim_tracker *f, const struct gpe_member *m,
			bool first)
{
	u32 at = find(f, &m->addr);

	if (m->change == 2 && !first && at < f->n)
		f->list[at] = f->list[--f->n];
	else if (m->change == 2 && !first)
		f->wrong = true;
	else if (m->change != 2 && (first || m->change == 1) && at < f->n)
		f->wrong = true;
	else if (m->change != 2 && (first || m->change == 1))
		f->list[f->n++] = m->addr;
}

void sim_tracker_read(struct sim_tracker *f, const struct gpe_view *v)
{
	struct gpe_member m;
	struct gpe_diff diff;
	u32 i;

	f->list = realloc(f->list, (f->n + v->n + 1) * sizeof(*f->list));
	if (!f->list)
		abort();
	gpe_diff_begin(&diff, f->last, v, f->rejoined);
	f->n_joined = 0;
	f->n_left = 0;
	free(f->changes);
	f->changes = calloc(v->n + (f->last ? f->last->n : 0) + v->n_left + 1,
			    sizeof(*f->changes));
	if (!f->changes)
		abort();
	/* Departed members come last, so all joins precede the leaves. */
	while (gpe_diff_next(&diff, &m)) {
		if (m.change == 1)
			f->changes[f->n_joined++] = m.addr;
		else if (m.change == 2)
			f->changes[f->n_joined + f->n_left++] = m.addr;
		apply_entry(f, &m, !f->last);
	}
	for (i = 0; i < v->n; i++)
		f->wrong |= find(f, &v->m[i].addr) == f->n;
	f->wrong |= f->n != v->n;
	free(f->last);
	f->last = copy_of(v);
	f->rejoined = false;
}

void sim_tracker_free(struct sim_tracker *f)
{
	free(f->last);
	free(f->list);
	free(f->changes);
}
