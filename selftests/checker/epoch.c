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
	u64 before;
	u32 at;
	bool late;
	u32 n;
	struct checker_node node[];
};

void checker_free_epochs(struct checker *j)
{
	struct checker_epoch *e;

	while ((e = j->epochs)) {
		j->epochs = e->next;
		free(e);
	}
}

static struct checker_epoch *find(const struct checker *j, u64 number)
{
	return checker_find(&j->by_epoch, (struct checker_key){ { number } });
}

static void check_in_time(struct checker *j, struct checker_epoch *e,
			  u64 before)
{
	struct checker_epoch *last = before ? find(j, before) : NULL;

	if (!before && e->n == 1)
		return;
	if (e->number > j->top) {
		j->top = e->number;
		return;
	}
	if (last && last->late)
		checker_violation(j, "V10", last->at, 0,
				  "epoch %llu goes on in %llu, after %llu",
				  before, e->number, j->top);
	e->late = true;
}

static struct checker_epoch *new_epoch(struct checker *j,
				       const struct checker_epoch_line *line)
{
	struct checker_epoch *e =
		checker_alloc(sizeof(*e) + line->n * sizeof(e->node[0]));

	e->number = line->epoch;
	e->at = j->at;
	e->n = line->n;
	memcpy(e->node, line->node, line->n * sizeof(e->node[0]));
	e->next = j->epochs;
	j->epochs = e;
	checker_put(&j->by_epoch, (struct checker_key){ { line->epoch } }, e);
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
static void check_links(struct checker *j, struct checker_epoch *e, u64 before)
{
	struct checker_key key = { { before, 1 } };
	struct checker_epoch *next = checker_find(&j->by_epoch, key);

	if (e->before && e->before != before)
		checker_violation(j, "V10", e->at, 0,
				  "epoch %llu goes on from %llu and from %llu",
				  e->number, e->before, before);
	e->before = before;
	if (!next)
		checker_put(&j->by_epoch, key, e);
	else if (next != e)
		checker_violation(j, "V10", next->at, 0,
				  "epoch %llu is followed by %llu and by %llu",
				  before, next->number, e->number);
}

/* Return the latest epoch that lists the node of @m, or NULL. */
static const struct checker_epoch *latest(const struct checker *j,
					  const struct checker_member *m)
{
	const struct checker_epoch *e, *last = NULL;
	u32 i;

	for (e = j->epochs; e; e = e->next)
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
void checker_finish_epochs(struct checker *j)
{
	const struct checker_member *m, *first = NULL;
	const struct checker_epoch *e, *one = NULL;

	for (m = j->members; m; m = m->next) {
		if (!m->ended || !m->in || m->away)
			continue;
		e = latest(j, m);
		if (e && one && e != one) {
			checker_violation(
				j, "V10", one->at, e->at,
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

void checker_epoch(struct checker *j, const struct checker_epoch_line *line)
{
	struct checker_epoch *e = find(j, line->epoch);

	if (!e) {
		e = new_epoch(j, line);
		if (line->timed && !line->free)
			check_in_time(j, e, line->before);
	} else if (!same_nodes(e, line)) {
		checker_violation(j, "V10", e->at, 0,
				  "epoch %llu has two node views", line->epoch);
	}
	if (line->before)
		check_links(j, e, line->before);
}
