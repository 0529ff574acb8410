// SPDX-License-Identifier: GPL-2.0
/* The checker's life cycle, its members, and the reporting of violations. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "internal.h"

struct checker *checker_new(const struct checker_ops *ops, void *ctx)
{
	struct checker *j = checker_alloc(sizeof(*j));

	j->ops = ops;
	j->ctx = ctx;
	return j;
}

static void free_member(struct checker_member *m)
{
	u32 i;

	for (i = 0; i < m->size_seen; i++)
		free(m->seen[i]);
	free(m->seen);
	free(m->got);
	free(m->list);
	free(m->from);
	free(m->active);
	free(m->sends);
	free(m->name);
	free(m);
}

void checker_free(struct checker *j)
{
	struct checker_member *m;
	struct checker_view *v;
	struct checker_clock *c;
	u32 i;

	while ((m = j->members)) {
		j->members = m->next;
		free_member(m);
	}
	while ((v = j->views)) {
		j->views = v->next;
		checker_free_residences(v->went);
		checker_free_residences(v->broke);
		free(v->m);
		free(v);
	}
	while ((c = j->clocks)) {
		j->clocks = c->next;
		free(c);
	}
	checker_free_epochs(j);
	for (i = 0; i < j->size_groups; i++)
		free(j->group[i].member);
	free(j->group);
	free(j->msg);
	free(j->by_vid.slot);
	free(j->by_addr.slot);
	free(j->by_epoch.slot);
	for (i = 0; i < j->states.size; i++)
		free(j->states.slot[i].thing);
	free(j->states.slot);
	free(j);
}

void checker_at(struct checker *j, u32 at)
{
	j->at = at;
}

static void place(struct checker_report *r, u32 at)
{
	u32 i;

	for (i = 0; i < r->n_at; i++)
		if (r->at[i] == at)
			return;
	if (at)
		r->at[r->n_at++] = at;
}

void checker_violation(struct checker *j, const char *property, u32 at1,
		       u32 at2, const char *fmt, ...)
{
	struct checker_report r = { .property = property };
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(r.text, sizeof(r.text), fmt, ap);
	va_end(ap);
	place(&r, j->at);
	place(&r, at1);
	place(&r, at2);
	j->counts.violations++;
	j->ops->report(j->ctx, &r);
}

const char *checker_msg_name(struct checker *j, u32 id)
{
	char *name = j->name[j->next_name++ % 4];

	if (j->ops->msg_name)
		return j->ops->msg_name(j->ctx, id);
	snprintf(name, sizeof(j->name[0]), "%u", id);
	return name;
}

struct checker_member *checker_join(struct checker *j, u32 group,
				    const char *name)
{
	struct checker_member *m = checker_alloc(sizeof(*m));
	struct checker_group *g;

	j->group = checker_grow(j->group, group, &j->size_groups,
				sizeof(*j->group));
	g = &j->group[group];
	g->member = checker_grow(g->member, g->n_members, &g->size_members,
				 sizeof(struct checker_member *));
	m->name = strdup(name);
	m->group = group;
	m->index = g->n_members;
	g->member[g->n_members++] = m;
	m->next = j->members;
	j->members = m;
	j->counts.members++;
	return m;
}

void checker_suspended(struct checker *j, struct checker_member *m)
{
	(void)j;
	m->broken = true;
	m->away = true;
	m->outs++;
	checker_order_suspended(m);
}

void checker_resumed(struct checker *j, struct checker_member *m)
{
	(void)j;
	m->away = false;
}

void checker_exit(struct checker *j, struct checker_member *m,
		  enum checker_exit why)
{
	if (m->in)
		checker_close(j, m, NULL);
	m->in = false;
	if (why == CHECKER_LEFT)
		m->left = true;
	else
		m->outs++;
}

void checker_still_member(struct checker *j, struct checker_member *m)
{
	(void)j;
	m->ended = true;
}

void checker_finish(struct checker *j)
{
	checker_at(j, 0);
	checker_finish_epochs(j);
	checker_finish_views(j);
	checker_finish_msgs(j);
	checker_finish_order(j);
}

void checker_counts(const struct checker *j, struct checker_counts *counts)
{
	*counts = j->counts;
}
