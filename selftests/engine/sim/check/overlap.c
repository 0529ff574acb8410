// SPDX-License-Identifier: GPL-2.0
/*
 * Checks in true time that all who use the resource of a lock have the same count, and are
 * no more than that count. A holder uses it until the latest deadline that it was given,
 * even if its node is paused or its process has died. Only a release, or the crash of the
 * node, ends the use earlier.
 *
 * The one exception is a forced break, by which the administrator asserts that the absent
 * holders have stopped. It covers those whose grant precedes it in the directory log, and that
 * have not stayed in the view. Until its place in the log is known, it covers all holders of
 * its lock.
 */
#include "holder/holder.h"

/* For each lock, the latest place that a forced break can have. */
static struct log_position forced[SIM_LOCKS];

void overlap_reset(void)
{
	memset(forced, 0, sizeof(forced));
}

static bool precedes(struct log_position a, struct log_position b)
{
	return a.epoch < b.epoch || (a.epoch == b.epoch && a.seq < b.seq);
}

/* Return how far the node of @s has applied the log; without a view, the end of its epoch. */
static struct log_position position_of(const struct lock_sock *s)
{
	struct log_position at = { s->node->lease_epoch, 0 };
	const struct gpe_view *view = lock_sock_view(s);

	if (!view)
		at.seq = U64_MAX;
	else if (view->id.epoch == s->node->host.engine->ctx.ep.epoch)
		at.seq = view->id.seq;
	return at;
}

void overlap_granted(struct lock_sock *s)
{
	s->claim.granted = position_of(s);
}

/* Return whether @s is in @view, and has not rejoined as a holder. */
static bool has_stayed_in(const struct gpe_view *view,
			  const struct lock_sock *s)
{
	const struct gpe_member *m;

	for (m = view->m; m < view->m + view->n; m++)
		if (gpe_is_self(s->node->host.engine, &m->addr) &&
		    m->addr.port == s->base.port)
			return m->ident && !m->ident->hold.resumed;
	return false;
}

/* Keep a forced break at the place @at from covering the holders in its @view. */
static void spare_present_holders(const struct gpe_view *view,
				  struct log_position at)
{
	struct lock_sock *s;
	struct sim_node *n;

	for (n = S.node; n < S.node + S.n_nodes; n++)
		for_each_lock_sock(s, n)
			if (s->claim.until > S.now &&
			    precedes(s->claim.granted, at) &&
			    has_stayed_in(view, s))
				s->claim.granted = at;
}

void overlap_join_ended(struct lock_sock *s, const struct gpe_view *view)
{
	if (!s->claim.forcing)
		return;

	if (view)
		spare_present_holders(view, position_of(s));

	s->claim.forcing = false;
	if (s->joined)
		S.lock_stats[LOCK_FORCED_BREAKS]++;
	if (precedes(forced[s->lock], position_of(s)))
		forced[s->lock] = position_of(s);
}

static bool is_user(const struct lock_sock *s)
{
	return s->claim.until > S.now &&
	       !precedes(s->claim.granted, forced[s->lock]);
}

static void check_users(const struct lock_sock *s)
{
	const struct lock_sock *other, *conflict = NULL;
	const struct sim_node *n;
	u32 users = 1;

	for (n = S.node; n < S.node + S.n_nodes; n++) {
		for_each_lock_sock(other, n) {
			if (other == s || other->lock != s->lock)
				continue;
			if (other->claim.forcing)
				return;
			if (!is_user(other))
				continue;

			users++;
			if (users > s->opt.count ||
			    other->opt.count != s->opt.count)
				conflict = other;
		}
	}
	if (!conflict)
		return;

	sim_violation("overlap",
		      "port %u of node %u holds lock %u, which port %u of node "
		      "%u may use for another %llu ms",
		      s->base.port, s->node->index, s->lock,
		      conflict->base.port, conflict->node->index,
		      (conflict->claim.until - S.now) / SIM_MS);
}

void overlap_use(struct lock_sock *s, u64 deadline)
{
	s->claim.until = max(s->claim.until, sim_clock_when(s->node, deadline));
	if (is_user(s))
		check_users(s);
}
