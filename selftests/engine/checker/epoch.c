// SPDX-License-Identifier: GPL-2.0
/*
 * Primary component (V10): the node views form a single lineage.
 *
 * A new lineage takes its first epoch number from the wall clock, and counts up
 * from there. So if an old lineage continues after a new one was formed, its
 * new epochs have lower numbers. One such epoch is allowed, since it may have
 * been decided earlier and installed late. It can have no successor, because
 * too few of its nodes remain. The singleton view of a node that has just
 * started is ignored. This check needs the lines in chronological order.
 */
#include <stdlib.h>
#include <string.h>
#include "internal.h"

/**
 * struct checker_epoch - a node view as first seen
 * @prev: the preceding epoch; 0 if none is known
 * @at: line number
 * @late: first seen after an epoch with a higher number
 */
struct checker_epoch {
	struct checker_epoch *next;
	u64 number;
	u64 prev;
	u32 at;
	bool late;
	u32 n;
	struct checker_node node[];
};

void checker_free_epochs(struct checker *ck)
{
	struct checker_epoch *e;

	while ((e = ck->epochs)) {
		ck->epochs = e->next;
		free(e);
	}
}

static struct checker_epoch *find(const struct checker *ck, u64 number)
{
	return checker_find(&ck->by_epoch, (struct checker_key){ { number } });
}

static void check_in_time(struct checker *ck, struct checker_epoch *e, u64 prev)
{
	struct checker_epoch *last = prev ? find(ck, prev) : NULL;

	if (!prev && e->n == 1)
		return;
	if (e->number > ck->top) {
		ck->top = e->number;
		return;
	}
	if (last && last->late)
		checker_violation(
			ck, "V10", last->at, 0,
			"epoch %llu is followed by %llu, although %llu exists",
			prev, e->number, ck->top);
	e->late = true;
}

static struct checker_epoch *new_epoch(struct checker *ck,
				       const struct checker_epoch_line *line)
{
	struct checker_epoch *e =
		checker_alloc(sizeof(*e) + line->n * sizeof(e->node[0]));

	e->number = line->epoch;
	e->at = ck->at;
	e->n = line->n;
	memcpy(e->node, line->node, line->n * sizeof(e->node[0]));
	e->next = ck->epochs;
	ck->epochs = e;
	checker_put(&ck->by_epoch, (struct checker_key){ { line->epoch } }, e);
	return e;
}

static bool same_nodes(const struct checker_epoch *e,
		       const struct checker_epoch_line *line)
{
	u32 i;

	if (e->n != line->n)
		return false;
	for (i = 0; i < e->n; i++)
		if (e->node[i].id != line->node[i].id ||
		    e->node[i].inc != line->node[i].inc)
			return false;
	return true;
}

/*
 * Check that each epoch has one predecessor and one successor. The line of
 * epoch @prev may not have been read yet.
 */
static void check_links(struct checker *ck, struct checker_epoch *e, u64 prev)
{
	struct checker_key key = { { prev, 1 } };
	struct checker_epoch *next = checker_find(&ck->by_epoch, key);

	if (e->prev && e->prev != prev)
		checker_violation(ck, "V10", e->at, 0,
				  "epoch %llu follows both %llu and %llu",
				  e->number, e->prev, prev);
	e->prev = prev;
	if (!next)
		checker_put(&ck->by_epoch, key, e);
	else if (next != e)
		checker_violation(ck, "V10", next->at, 0,
				  "epoch %llu is followed by %llu and by %llu",
				  prev, next->number, e->number);
}

/* Return the latest epoch that lists the node of @m, or NULL. */
static const struct checker_epoch *latest(const struct checker *ck,
					  const struct checker_member *m)
{
	const struct checker_epoch *e, *last = NULL;
	u32 i;

	for (e = ck->epochs; e; e = e->next)
		for (i = 0; i < e->n; i++)
			if (e->node[i].id == m->self.node &&
			    e->node[i].inc == m->self.inc &&
			    (!last || e->number > last->number))
				last = e;
	return last;
}

/*
 * Detect two lineages that coexist without further view changes. This shows
 * only at the end, if both have members.
 */
void checker_finish_epochs(struct checker *ck)
{
	const struct checker_member *m, *first = NULL;
	const struct checker_epoch *e, *one = NULL;

	for (m = ck->members; m; m = m->next) {
		if (!m->ended || !m->in || m->suspended)
			continue;
		e = latest(ck, m);
		if (e && one && e != one) {
			checker_violation(
				ck, "V10", one->at, e->at,
				"at the end %s is in epoch %llu and %s in %llu",
				first->name, one->number, m->name, e->number);
			return;
		}
		if (e && !one) {
			one = e;
			first = m;
		}
	}
}

void checker_epoch(struct checker *ck, const struct checker_epoch_line *line)
{
	struct checker_epoch *e = find(ck, line->epoch);

	if (!e) {
		e = new_epoch(ck, line);
		if (line->timed && !line->no_quorum)
			check_in_time(ck, e, line->prev);
	} else if (!same_nodes(e, line)) {
		checker_violation(ck, "V10", e->at, 0,
				  "epoch %llu has two node views", line->epoch);
	}
	if (line->prev)
		check_links(ck, e, line->prev);
}
