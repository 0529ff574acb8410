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

void checker_free_intervals(struct checker_interval *iv)
{
	struct checker_interval *next;

	for (; iv; iv = next) {
		next = iv->next;
		free(iv->delivered);
		free(iv);
	}
}

static bool is_total(const struct checker *ck, u32 id)
{
	return ck->msg[id].level >= CHECKER_TOTAL;
}

/* Return the index of the next totally ordered message from @i on, or @n. */
static u32 next_total(const struct checker *ck,
		      const struct checker_delivery *delivered, u32 n, u32 i)
{
	while (i < n && !is_total(ck, delivered[i].id))
		i++;
	return i;
}

/* Return the first message of @delivered that @m has not delivered, or NULL. */
static const struct checker_delivery *
missing(const struct checker *ck, const struct checker_member *m,
	const struct checker_delivery *delivered, u32 n)
{
	u32 i;

	for (i = 0; i < n; i++)
		if (!checker_seen(m, &ck->msg[delivered[i].id]))
			return &delivered[i];
	return NULL;
}

/*
 * Check that @m has delivered the same set as @iv. Duplicates and deliveries in
 * a wrong view have been reported already, so the @seen bitmaps suffice.
 */
static bool same_set(struct checker *ck, const struct checker_member *m,
		     const struct checker_interval *iv)
{
	const struct checker_vid *vid = &m->view->vid;
	const struct checker_delivery *delivered;

	delivered = missing(ck, m, iv->delivered, iv->n);
	if (delivered) {
		checker_violation(ck, "V2", iv->at, delivered->at,
				  "%s did not deliver message %s in view "
				  "%llu.%llu, %s did",
				  m->name, checker_msg_name(ck, delivered->id),
				  vid->epoch, vid->seq, iv->m->name);
		return false;
	}
	delivered = missing(ck, iv->m, m->delivered, m->n_delivered);
	if (delivered)
		checker_violation(
			ck, "V2", iv->at, delivered->at,
			"%s delivered message %s in view %llu.%llu, %s did not",
			m->name, checker_msg_name(ck, delivered->id),
			vid->epoch, vid->seq, iv->m->name);
	return !delivered;
}

static void same_order(struct checker *ck, const struct checker_member *m,
		       const struct checker_interval *iv)
{
	u32 i = 0, k = 0;

	for (;; i++, k++) {
		i = next_total(ck, m->delivered, m->n_delivered, i);
		k = next_total(ck, iv->delivered, iv->n, k);
		if (i == m->n_delivered || k == iv->n)
			return;
		if (m->delivered[i].id != iv->delivered[k].id)
			break;
	}
	checker_violation(ck, "V7", m->delivered[i].at, iv->delivered[k].at,
			  "in view %llu.%llu %s has message %s where %s has %s",
			  m->view->vid.epoch, m->view->vid.seq, m->name,
			  checker_msg_name(ck, m->delivered[i].id), iv->m->name,
			  checker_msg_name(ck, iv->delivered[k].id));
}

static void keep(struct checker *ck, struct checker_member *m,
		 const struct checker_view *to)
{
	struct checker_interval *iv = checker_alloc(sizeof(*iv));
	struct checker_interval **list = to ? &m->view->continued :
					      &m->view->interrupted;

	iv->m = m;
	iv->to = to;
	iv->at = ck->at;
	iv->n = m->n_delivered;
	iv->delivered = m->delivered;
	iv->next = *list;
	*list = iv;
	m->delivered = NULL;
	m->size_delivered = 0;
}

/*
 * A view that has two successors at members that were never suspended shows a
 * fork in the lineage of node views (V10).
 */
void checker_close(struct checker *ck, struct checker_member *m,
		   struct checker_view *to)
{
	struct checker_view *v = m->view;
	struct checker_interval *iv = v->continued;

	while (to && iv && iv->to != to)
		iv = iv->next;
	if (to && iv) {
		if (same_set(ck, m, iv))
			same_order(ck, m, iv);
	} else {
		if (to && v->continued && to != &ck->end &&
		    v->continued->to != &ck->end)
			checker_violation(
				ck, "V10", v->continued->at, 0,
				"view %llu.%llu is followed by %llu.%llu at %s "
				"and by %llu.%llu at %s",
				v->vid.epoch, v->vid.seq, to->vid.epoch,
				to->vid.seq, m->name,
				v->continued->to->vid.epoch,
				v->continued->to->vid.seq,
				v->continued->m->name);
		keep(ck, m, to);
	}
	m->n_delivered = 0;
}

/* ---- final checks: V7 and V8 for members that did not continue ---- */

/* Return the number of messages up to and including the last safe one. */
static u32 safe_part(const struct checker *ck,
		     const struct checker_interval *iv)
{
	u32 n = iv->n;

	while (n && ck->msg[iv->delivered[n - 1].id].level != CHECKER_SAFE)
		n--;
	return n;
}

/* Return how many of the first @n messages are totally ordered. */
static u32 totals(const struct checker *ck, const struct checker_interval *iv,
		  u32 n)
{
	u32 i, count = 0;

	for (i = 0; i < n; i++)
		count += is_total(ck, iv->delivered[i].id);
	return count;
}

/* Find the interval with the longest total order that ends in a safe message. */
static void longest_safe(const struct checker *ck,
			 struct checker_interval *list,
			 struct checker_interval **best, u32 *part,
			 u32 *longest)
{
	struct checker_interval *iv;
	u32 n, count;

	for (iv = list; iv; iv = iv->next) {
		n = safe_part(ck, iv);
		count = totals(ck, iv, n);
		if (count <= *longest)
			continue;
		*best = iv;
		*part = n;
		*longest = count;
	}
}

/*
 * Check that, up to its last safe message, @iv has the same total order as the
 * first @part messages of @ref.
 */
static void check_prefix(struct checker *ck, const struct checker_view *v,
			 const struct checker_interval *iv,
			 const struct checker_interval *ref, u32 part)
{
	u32 n = safe_part(ck, iv), i = 0, k = 0;

	for (;; i++, k++) {
		i = next_total(ck, iv->delivered, n, i);
		k = next_total(ck, ref->delivered, part, k);
		if (i == n || k == part)
			return;
		if (iv->delivered[i].id != ref->delivered[k].id)
			break;
	}
	checker_violation(ck, "V7", iv->delivered[i].at, ref->delivered[k].at,
			  "in view %llu.%llu %s has message %s where %s has "
			  "%s, before a safe message",
			  v->vid.epoch, v->vid.seq, iv->m->name,
			  checker_msg_name(ck, iv->delivered[i].id),
			  ref->m->name,
			  checker_msg_name(ck, ref->delivered[k].id));
}

/*
 * A member that does not continue may have delivered total messages in an order
 * that was lost with it. But all members that deliver a safe message must agree
 * on the order before it.
 */
static void check_safe_order(struct checker *ck, const struct checker_view *v)
{
	struct checker_interval *ref = NULL, *iv;
	u32 part = 0, longest = 0;

	longest_safe(ck, v->continued, &ref, &part, &longest);
	longest_safe(ck, v->interrupted, &ref, &part, &longest);
	if (!ref)
		return;
	for (iv = v->continued; iv; iv = iv->next)
		check_prefix(ck, v, iv, ref, part);
	for (iv = v->interrupted; iv; iv = iv->next)
		check_prefix(ck, v, iv, ref, part);
}

/* Check that all continuing members have delivered each safe message of @by. */
static void check_uniform(struct checker *ck, const struct checker_view *v,
			  const struct checker_interval *by)
{
	const struct checker_interval *iv;
	u32 i;

	for (i = 0; i < by->n; i++) {
		if (ck->msg[by->delivered[i].id].level != CHECKER_SAFE)
			continue;
		for (iv = v->continued; iv; iv = iv->next)
			if (!checker_seen(iv->m, &ck->msg[by->delivered[i].id]))
				checker_violation(
					ck, "V8", by->delivered[i].at, iv->at,
					"safe message %s was delivered by %s "
					"in view %llu.%llu, and not by %s, "
					"which continued",
					checker_msg_name(ck,
							 by->delivered[i].id),
					by->m->name, v->vid.epoch, v->vid.seq,
					iv->m->name);
	}
}

/*
 * V11: all members of a group that remain at the end are in the same view. The
 * event "end" implies that the time bound has passed.
 */
static void check_last_views(struct checker *ck)
{
	const struct checker_member *m, *first;
	struct checker_group *g;

	for (m = ck->members; m; m = m->next) {
		if (!m->ended)
			continue;
		if (m->client) {
			if (m->suspended)
				checker_violation(
					ck, "V11", 0, 0,
					"client %s is suspended at the end",
					m->name);
			continue;
		}
		g = &ck->group[m->group];
		first = g->last;
		if (!m->in || m->suspended)
			checker_violation(ck, "V11", 0, 0,
					  "%s is in no view at the end",
					  m->name);
		else if (!first)
			g->last = m;
		else if (first->view != m->view)
			checker_violation(ck, "V11", first->view->at,
					  m->view->at,
					  "at the end %s is in view %llu.%llu "
					  "and %s in %llu.%llu",
					  m->name, m->view->vid.epoch,
					  m->view->vid.seq, first->name,
					  first->view->vid.epoch,
					  first->view->vid.seq);
	}
}

void checker_finish_views(struct checker *ck)
{
	struct checker_member *m;
	struct checker_interval *iv;
	struct checker_view *v;

	check_last_views(ck);
	for (m = ck->members; m; m = m->next) {
		if (m->in)
			checker_close(ck, m,
				      m->ended && !m->interrupted ? &ck->end :
								    NULL);
		m->in = false;
	}
	for (v = ck->views; v; v = v->next) {
		check_safe_order(ck, v);
		for (iv = v->continued; iv; iv = iv->next)
			check_uniform(ck, v, iv);
		for (iv = v->interrupted; iv; iv = iv->next)
			check_uniform(ck, v, iv);
	}
}
