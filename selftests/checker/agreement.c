// SPDX-License-Identifier: GPL-2.0
/*
 * Agreement on the messages between two views: virtual synchrony (V2), total
 * order (V7) and safe delivery (V8). Also the final view (V11).
 *
 * Of the members that continue to the same next view, only one interval is
 * kept, since the others must equal it. The intervals of members that do not
 * continue are all kept until the end, when it is known which messages preceded
 * a safe message at any member.
 */
#include <stdlib.h>
#include "internal.h"

void checker_free_residences(struct checker_residence *st)
{
	struct checker_residence *next;

	for (; st; st = next) {
		next = st->next;
		free(st->got);
		free(st);
	}
}

static bool is_total(const struct checker *j, u32 id)
{
	return j->msg[id].level >= CHECKER_TOTAL;
}

/* Return the index of the next totally ordered message from @i on, or @n. */
static u32 next_total(const struct checker *j,
		      const struct checker_delivery *got, u32 n, u32 i)
{
	while (i < n && !is_total(j, got[i].id))
		i++;
	return i;
}

/* Return the first message of @delivered that @m has not delivered, or NULL. */
static const struct checker_delivery *
missing(const struct checker *j, const struct checker_member *m,
	const struct checker_delivery *got, u32 n)
{
	u32 i;

	for (i = 0; i < n; i++)
		if (!checker_seen(m, &j->msg[got[i].id]))
			return &got[i];
	return NULL;
}

/*
 * Check that @m has delivered the same set as @iv. Duplicates and deliveries in
 * a wrong view have been reported already, so the @seen bitmaps suffice.
 */
static bool same_set(struct checker *j, const struct checker_member *m,
		     const struct checker_residence *st)
{
	const struct checker_vid *vid = &m->view->vid;
	const struct checker_delivery *got;

	got = missing(j, m, st->got, st->n);
	if (got) {
		checker_violation(j, "V2", st->at, got->at,
				  "%s did not deliver message %s in view "
				  "%llu.%llu, %s did",
				  m->name, checker_msg_name(j, got->id),
				  vid->epoch, vid->seq, st->m->name);
		return false;
	}
	got = missing(j, st->m, m->got, m->n_got);
	if (got)
		checker_violation(
			j, "V2", st->at, got->at,
			"%s delivered message %s in view %llu.%llu, %s did not",
			m->name, checker_msg_name(j, got->id), vid->epoch,
			vid->seq, st->m->name);
	return !got;
}

static void same_order(struct checker *j, const struct checker_member *m,
		       const struct checker_residence *st)
{
	u32 i = 0, k = 0;

	for (;; i++, k++) {
		i = next_total(j, m->got, m->n_got, i);
		k = next_total(j, st->got, st->n, k);
		if (i == m->n_got || k == st->n)
			return;
		if (m->got[i].id != st->got[k].id)
			break;
	}
	checker_violation(j, "V7", m->got[i].at, st->got[k].at,
			  "in view %llu.%llu %s has message %s where %s has %s",
			  m->view->vid.epoch, m->view->vid.seq, m->name,
			  checker_msg_name(j, m->got[i].id), st->m->name,
			  checker_msg_name(j, st->got[k].id));
}

static void keep(struct checker *j, struct checker_member *m,
		 const struct checker_view *to)
{
	struct checker_residence *st = checker_alloc(sizeof(*st));
	struct checker_residence **list = to ? &m->view->went : &m->view->broke;

	st->m = m;
	st->to = to;
	st->at = j->at;
	st->n = m->n_got;
	st->got = m->got;
	st->next = *list;
	*list = st;
	m->got = NULL;
	m->size_got = 0;
}

/*
 * A view that has two successors at members that were never suspended shows a
 * fork in the lineage of node views (V10).
 */
void checker_close(struct checker *j, struct checker_member *m,
		   struct checker_view *to)
{
	struct checker_view *v = m->view;
	struct checker_residence *st = v->went;

	while (to && st && st->to != to)
		st = st->next;
	if (to && st) {
		if (same_set(j, m, st))
			same_order(j, m, st);
	} else {
		if (to && v->went && to != &j->end && v->went->to != &j->end)
			checker_violation(
				j, "V10", v->went->at, 0,
				"view %llu.%llu is followed by %llu.%llu at %s "
				"and by %llu.%llu at %s",
				v->vid.epoch, v->vid.seq, to->vid.epoch,
				to->vid.seq, m->name, v->went->to->vid.epoch,
				v->went->to->vid.seq, v->went->m->name);
		keep(j, m, to);
	}
	m->n_got = 0;
}

/* ---- final checks: V7 and V8 for members that did not continue ---- */

/* Return the number of messages up to and including the last safe one. */
static u32 safe_part(const struct checker *j,
		     const struct checker_residence *st)
{
	u32 n = st->n;

	while (n && j->msg[st->got[n - 1].id].level != CHECKER_SAFE)
		n--;
	return n;
}

/* Return how many of the first @n messages are totally ordered. */
static u32 totals(const struct checker *j, const struct checker_residence *st,
		  u32 n)
{
	u32 i, count = 0;

	for (i = 0; i < n; i++)
		count += is_total(j, st->got[i].id);
	return count;
}

/* Find the interval with the longest total order that ends in a safe message. */
static void longest_safe(const struct checker *j,
			 struct checker_residence *list,
			 struct checker_residence **best, u32 *part, u32 *most)
{
	struct checker_residence *st;
	u32 n, count;

	for (st = list; st; st = st->next) {
		n = safe_part(j, st);
		count = totals(j, st, n);
		if (count <= *most)
			continue;
		*best = st;
		*part = n;
		*most = count;
	}
}

/*
 * Check that, up to its last safe message, @iv has the same total order as the
 * first @part messages of @ref.
 */
static void check_prefix(struct checker *j, const struct checker_view *v,
			 const struct checker_residence *st,
			 const struct checker_residence *ref, u32 part)
{
	u32 n = safe_part(j, st), i = 0, k = 0;

	for (;; i++, k++) {
		i = next_total(j, st->got, n, i);
		k = next_total(j, ref->got, part, k);
		if (i == n || k == part)
			return;
		if (st->got[i].id != ref->got[k].id)
			break;
	}
	checker_violation(j, "V7", st->got[i].at, ref->got[k].at,
			  "in view %llu.%llu %s has message %s where %s has "
			  "%s, and a safe one later",
			  v->vid.epoch, v->vid.seq, st->m->name,
			  checker_msg_name(j, st->got[i].id), ref->m->name,
			  checker_msg_name(j, ref->got[k].id));
}

/*
 * A member that does not continue may have delivered total messages in an order
 * that was lost with it. But all members that deliver a safe message must agree
 * on the order before it.
 */
static void check_safe_order(struct checker *j, const struct checker_view *v)
{
	struct checker_residence *ref = NULL, *st;
	u32 part = 0, most = 0;

	longest_safe(j, v->went, &ref, &part, &most);
	longest_safe(j, v->broke, &ref, &part, &most);
	if (!ref)
		return;
	for (st = v->went; st; st = st->next)
		check_prefix(j, v, st, ref, part);
	for (st = v->broke; st; st = st->next)
		check_prefix(j, v, st, ref, part);
}

/* Check that all continuing members have delivered each safe message of @by. */
static void check_uniform(struct checker *j, const struct checker_view *v,
			  const struct checker_residence *by)
{
	const struct checker_residence *st;
	u32 i;

	for (i = 0; i < by->n; i++) {
		if (j->msg[by->got[i].id].level != CHECKER_SAFE)
			continue;
		for (st = v->went; st; st = st->next)
			if (!checker_seen(st->m, &j->msg[by->got[i].id]))
				checker_violation(
					j, "V8", by->got[i].at, st->at,
					"safe message %s was delivered by %s "
					"in view %llu.%llu, and not by %s, "
					"which went on",
					checker_msg_name(j, by->got[i].id),
					by->m->name, v->vid.epoch, v->vid.seq,
					st->m->name);
	}
}

/*
 * V11: all members of a group that remain at the end are in the same view. The
 * event "end" implies that the time bound has passed.
 */
static void check_last_views(struct checker *j)
{
	const struct checker_member *m, *first;
	struct checker_group *g;

	for (m = j->members; m; m = m->next) {
		if (!m->ended)
			continue;
		if (m->client) {
			if (m->away)
				checker_violation(
					j, "V11", 0, 0,
					"client %s is suspended at the end",
					m->name);
			continue;
		}
		g = &j->group[m->group];
		first = g->last;
		if (!m->in || m->away)
			checker_violation(j, "V11", 0, 0,
					  "%s is in no view at the end",
					  m->name);
		else if (!first)
			g->last = m;
		else if (first->view != m->view)
			checker_violation(j, "V11", first->view->at,
					  m->view->at,
					  "at the end %s is in view %llu.%llu "
					  "and %s in %llu.%llu",
					  m->name, m->view->vid.epoch,
					  m->view->vid.seq, first->name,
					  first->view->vid.epoch,
					  first->view->vid.seq);
	}
}

void checker_finish_views(struct checker *j)
{
	struct checker_member *m;
	struct checker_residence *st;
	struct checker_view *v;

	check_last_views(j);
	for (m = j->members; m; m = m->next) {
		if (m->in)
			checker_close(j, m,
				      m->ended && !m->broken ? &j->end : NULL);
		m->in = false;
	}
	for (v = j->views; v; v = v->next) {
		check_safe_order(j, v);
		for (st = v->went; st; st = st->next)
			check_uniform(j, v, st);
		for (st = v->broke; st; st = st->next)
			check_uniform(j, v, st);
	}
}
