// SPDX-License-Identifier: GPL-2.0
/* The checker's life cycle, its members, and the reporting of violations. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "internal.h"

struct checker *checker_new(const struct checker_ops *ops, void *ctx)
{
	struct checker *ck = checker_alloc(sizeof(*ck));

	ck->ops = ops;
	ck->ctx = ctx;
	return ck;
}

static void free_member(struct checker_member *m)
{
	u32 i;

	for (i = 0; i < m->size_seen; i++)
		free(m->seen[i]);
	free(m->seen);
	free(m->delivered);
	free(m->list);
	free(m->from);
	free(m->active);
	free(m->sends);
	free(m->name);
	free(m);
}

void checker_free(struct checker *ck)
{
	struct checker_member *m;
	struct checker_view *v;
	struct checker_clock *c;
	u32 i;

	while ((m = ck->members)) {
		ck->members = m->next;
		free_member(m);
	}
	while ((v = ck->views)) {
		ck->views = v->next;
		checker_free_intervals(v->continued);
		checker_free_intervals(v->interrupted);
		free(v->m);
		free(v);
	}
	while ((c = ck->clocks)) {
		ck->clocks = c->next;
		free(c);
	}
	checker_free_epochs(ck);
	for (i = 0; i < ck->size_groups; i++)
		free(ck->group[i].member);
	free(ck->group);
	free(ck->msg);
	free(ck->by_vid.slot);
	free(ck->by_addr.slot);
	free(ck->by_epoch.slot);
	for (i = 0; i < ck->states.size; i++)
		free(ck->states.slot[i].value);
	free(ck->states.slot);
	free(ck);
}

void checker_at(struct checker *ck, u32 at)
{
	ck->at = at;
}

static void add_line(struct checker_report *r, u32 at)
{
	u32 i;

	for (i = 0; i < r->n_at; i++)
		if (r->at[i] == at)
			return;
	if (at)
		r->at[r->n_at++] = at;
}

void checker_violation(struct checker *ck, const char *property, u32 at1,
		       u32 at2, const char *fmt, ...)
{
	struct checker_report r = { .property = property };
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(r.text, sizeof(r.text), fmt, ap);
	va_end(ap);
	add_line(&r, ck->at);
	add_line(&r, at1);
	add_line(&r, at2);
	ck->counts.violations++;
	ck->ops->report(ck->ctx, &r);
}

const char *checker_msg_name(struct checker *ck, u32 id)
{
	char *name = ck->name[ck->next_name++ % 4];

	if (ck->ops->msg_name)
		return ck->ops->msg_name(ck->ctx, id);
	snprintf(name, sizeof(ck->name[0]), "%u", id);
	return name;
}

struct checker_member *checker_join(struct checker *ck, u32 group,
				    const char *name)
{
	struct checker_member *m = checker_alloc(sizeof(*m));
	struct checker_group *g;

	ck->group = checker_grow(ck->group, group, &ck->size_groups,
				 sizeof(*ck->group));
	g = &ck->group[group];
	g->member = checker_grow(g->member, g->n_members, &g->size_members,
				 sizeof(struct checker_member *));
	m->name = strdup(name);
	m->group = group;
	m->index = g->n_members;
	g->member[g->n_members++] = m;
	m->next = ck->members;
	ck->members = m;
	ck->counts.members++;
	return m;
}

void checker_suspended(struct checker *ck, struct checker_member *m)
{
	(void)ck;
	m->interrupted = true;
	m->suspended = true;
	m->n_breaks++;
	checker_order_suspended(m);
}

void checker_resumed(struct checker *ck, struct checker_member *m)
{
	(void)ck;
	m->suspended = false;
}

void checker_continued(struct checker *ck, struct checker_member *m)
{
	u32 id;

	if (!m->suspended)
		return;

	/*
	 * The suspension no longer counts, also for the sends that began during
	 * it. Otherwise the next suspension would be taken for this one.
	 */
	for (id = 0; id < ck->n_msgs; id++)
		if (ck->msg[id].sender == m &&
		    ck->msg[id].n_breaks == m->n_breaks)
			ck->msg[id].n_breaks--;
	m->interrupted = false;
	m->n_breaks--;
}

void checker_exit(struct checker *ck, struct checker_member *m,
		  enum checker_exit reason)
{
	if (m->in)
		checker_close(ck, m, NULL);
	m->in = false;
	if (reason == CHECKER_LEFT)
		m->left = true;
	else
		m->n_breaks++;
}

void checker_still_member(struct checker *ck, struct checker_member *m)
{
	(void)ck;
	m->ended = true;
}

void checker_finish(struct checker *ck)
{
	checker_at(ck, 0);
	checker_finish_epochs(ck);
	checker_finish_views(ck);
	checker_finish_msgs(ck);
	checker_finish_order(ck);
}

void checker_counts(const struct checker *ck, struct checker_counts *counts)
{
	*counts = ck->counts;
}
