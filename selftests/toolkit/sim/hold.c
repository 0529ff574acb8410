// SPDX-License-Identifier: GPL-2.0
/*
 * GROUP_HOLD, as group-hold(7) specifies it. All nodes of a cluster have the same
 * records of absent holders, so the record of a holder is kept in its socket.
 */
#include "internal.h"

#define MARGIN_US (100 * MS)
/* The default tolerance plus the default stop time. */
#define BASE_GUARD_MS 1200
/* The sum of the longest times. */
#define MAX_GUARD_MS (GROUP_HOLD_TOLERANCE_MAX_MS + GROUP_HOLD_STOP_MAX_MS)
#define FOREACH_HOLD(s, g) \
	for (struct kit_sock *s = (g)->holds; s; s = s->hold.next)

static bool is_member(const struct kit_sock *s)
{
	return s->peer && !s->peer->left_at;
}

static bool is_held(const struct kit_sock *s)
{
	return s->hold.flags & GROUP_HOLD_HELD;
}

static bool is_interrupted(const struct kit_sock *s)
{
	return s->node->pub.suspended || !is_member(s) || !s->view;
}

static void add_rival(struct group_hold_status *rivals,
		      const struct kit_sock *s)
{
	uint32_t count = s->config.hold.count;

	if (!rivals->rivals) {
		rivals->node = s->node->pub.index + 1;
		rivals->pid = s->pid;
	}
	rivals->count = !rivals->rivals || rivals->count == count ? count : 1;
	rivals->rivals++;
}

/* Return for how long the kernel awaits a holder whose times add up to @guard_ms. */
static uint64_t awaited_us(uint64_t guard_ms)
{
	return guard_ms * MS * 5 / 4 + MARGIN_US;
}

static bool has_turn(const struct group_hold_status *ahead,
		     const struct kit_sock *s)
{
	uint32_t count = s->config.hold.count;

	return !ahead->rivals ||
	       (ahead->count == count && ahead->rivals < count);
}

int hold_open(struct kit_sock *s)
{
	const struct group_hold *hold = &s->config.hold;

	if (hold->tolerance_ms > GROUP_HOLD_TOLERANCE_MAX_MS ||
	    hold->stop_ms > GROUP_HOLD_STOP_MAX_MS)
		return -ERANGE;

	if (hold->count) {
		s->hold.next = s->group->holds;
		s->group->holds = s;
	}
	return 0;
}

/* ---- the holder's node ---- */

static void on_timer(void *arg)
{
	struct kit_sock *s = arg;

	hold_update(s);
	group_kick(s->group);
}

/* Evict @s, which may be outside its group at present. */
static void evict(struct kit_sock *s, int reason)
{
	if (is_member(s))
		group_leave(s, reason);
	else if (!s->closed && !s->error)
		queue_end(s, -ECONNRESET);
}

static void lose(struct kit_sock *s)
{
	s->hold.stop_end = sim->now_us + s->config.hold.stop_ms * MS;
	event_at(&s->hold.timer, s->hold.stop_end + MARGIN_US, on_timer, s);
	evict(s, GROUP_REASON_EVICTED);
}

static void update_waiter(struct kit_sock *s)
{
	if (!s->hold.turn || s->closed || s->error)
		return;
	if (sim->now_us < s->hold.turn_end) {
		event_at(&s->hold.timer, s->hold.turn_end, on_timer, s);
		return;
	}

	s->hold.late = true;
	evict(s, GROUP_REASON_OVERRUN);
}

static void update_holder(struct kit_sock *s)
{
	const struct group_hold *times = &s->config.hold;
	struct hold *hold = &s->hold;

	if (is_interrupted(s) && !hold->outage_end) {
		hold->outage_end = sim->now_us;
		if (hold->recorded)
			hold->outage_end += times->tolerance_ms * MS;
	}
	if (!is_interrupted(s) && hold->recorded)
		hold->outage_end = 0;

	if (s->closed || s->error ||
	    (hold->outage_end && sim->now_us >= hold->outage_end))
		lose(s);
	else if (hold->outage_end)
		event_at(&hold->timer, hold->outage_end, on_timer, s);
}

void hold_update(struct kit_sock *s)
{
	bool outlives = s->hold.flags & GROUP_HOLD_ON_CLOSE && s->node->pub.up;

	if (s->closed && !outlives)
		s->hold.flags = 0;

	if (!is_held(s))
		update_waiter(s);
	else if (!s->hold.stop_end)
		update_holder(s);
}

bool hold_lingers(const struct kit_sock *s)
{
	return is_held(s) && sim->now_us < s->hold.stop_end + MARGIN_US;
}

void hold_view(struct kit_sock *s, const struct view *view)
{
	struct group_hold_status ahead = {};

	if (!s->config.hold.count)
		return;

	for (int i = 0; i < view->n && view->members[i]->sock != s; i++)
		if (view->members[i]->identity.hold_count)
			add_rival(&ahead, view->members[i]->sock);
	if (!s->hold.turn && has_turn(&ahead, s)) {
		s->hold.turn = true;
		s->hold.turn_end = sim->now_us + GROUP_TURN_MS * MS;
	}
	hold_update(s);
}

bool hold_read_view(struct kit_sock *s, const struct view *view)
{
	bool skips = s->hold.behind && !s->hold.turn;

	s->hold.behind = s->config.hold.count;
	return !skips;
}

int kit_set_hold(struct kit_sock *s, uint32_t flags)
{
	bool takes = flags & GROUP_HOLD_HELD && !is_held(s);

	sock_check(s);
	if (takes && (!s->hold.turn || s->error || is_interrupted(s)))
		return -EAGAIN;

	if (takes)
		s->hold.outage_end = 0;
	s->hold.flags = flags;
	s->hold.turn_end = sim->now_us + GROUP_TURN_MS * MS;
	hold_update(s);
	group_kick(s->group);
	return 0;
}

/* ---- the directory ---- */

/* The join becomes stable once it has reached all nodes of the view. */
static void record(void *arg)
{
	struct kit_sock *s = arg;

	if (!is_member(s) || s->closed)
		return;

	for (int i = 0; i < sim->nodes; i++) {
		struct node *node = node_of(sim_node(i));

		if (node->pub.in_view && !node_reaches(s->node, node)) {
			event_at(&s->hold.record, sim->now_us + 50 * MS, record,
				 s);
			return;
		}
	}
	s->hold.recorded = true;
	hold_update(s);
}

static void force(struct group *g)
{
	g->forced_at = sim->now_us;
	FOREACH_HOLD(s, g) {
		s->hold.absent_until = 0;
	}
}

void hold_joined(struct kit_sock *s)
{
	uint64_t stop_us = s->config.hold.stop_ms * MS;
	struct hold *hold = &s->hold;

	if (s->config.hold.flags & GROUP_HOLD_FORCE && !s->was_in)
		force(s->group);
	if (!s->config.hold.count)
		return;

	s->peer->identity.hold_count = s->config.hold.count;
	hold->turn = false;
	hold->forgotten = false;
	hold->recorded = false;
	event_at(&hold->record, sim->now_us + random_between(MS, 10 * MS),
		 record, s);
	if (!is_held(s))
		return;

	/* The quorum confirms the hold only if it is still waiting for the holder. */
	s->peer->identity.hold_flags = GROUP_HOLD_HELD;
	if (hold->absent_until < sim->now_us + stop_us)
		lose(s);
	hold->absent_until = 0;
}

void holds_exclude(struct group *g, uint32_t nodes)
{
	struct group_hold_status survivors = {};

	for (int i = 0; i < g->view->n; i++) {
		const struct peer *peer = g->view->members[i];
		struct kit_sock *s = peer->sock;
		const struct group_hold *times = &s->config.hold;

		if (!times->count)
			continue;
		if (!(nodes & node_bit(s->node)))
			add_rival(&survivors, s);
		else if (s->hold.recorded &&
			 (peer->identity.hold_flags || has_turn(&survivors, s)))
			s->hold.absent_until =
				sim->now_us +
				awaited_us(times->tolerance_ms + times->stop_ms);
	}

	/* A new cluster has no records. */
	if (cluster.formed == sim->now_us)
		FOREACH_HOLD(s, g) {
			s->hold.absent_until = 0;
			s->hold.forgotten = true;
		}
}

/* Return until when @g may have holders of an earlier cluster. */
static uint64_t unknown_until(const struct group *g)
{
	uint64_t guard_ms = cluster.incomplete ? MAX_GUARD_MS : BASE_GUARD_MS;
	uint64_t until = cluster.formed + awaited_us(guard_ms);

	if (g->forced_at > cluster.formed)
		return 0;

	/* The kernel lets those of the present nodes rejoin first, even if they have lost. */
	FOREACH_HOLD(s, g) {
		uint64_t stop_end = s->hold.stop_end;

		if (cluster.incomplete || !s->hold.forgotten || !is_held(s))
			continue;
		if (!stop_end)
			stop_end = s->hold.outage_end + s->config.hold.stop_ms * MS;
		until = MAX(until, stop_end + MARGIN_US);
	}
	return until;
}

static void get_rivals(const struct kit_sock *me,
		       struct group_hold_status *status)
{
	const struct group *g = me->group;
	uint64_t until = unknown_until(g);
	bool ahead = true;

	if (until > sim->now_us)
		status->flags |= GROUP_HOLD_IS_UNKNOWN;

	FOREACH_HOLD(s, g) {
		if (s->hold.absent_until <= sim->now_us)
			continue;
		add_rival(status, s);
		status->absent++;
		until = MAX(until, s->hold.absent_until);
	}
	if (until > sim->now_us)
		status->wait_ms = (until - sim->now_us) / MS + 1;

	for (int i = 0; me->config.hold.count && i < g->view->n; i++) {
		const struct peer *peer = g->view->members[i];

		if (peer->sock == me)
			ahead = false;
		else if (peer->identity.hold_count &&
			 (ahead || peer->identity.hold_flags))
			add_rival(status, peer->sock);
	}
}

void kit_get_hold(struct kit_sock *s, struct group_hold_status *status)
{
	struct hold *hold = &s->hold;

	sock_check(s);
	*status = (struct group_hold_status){};
	hold->turn_end = sim->now_us + GROUP_TURN_MS * MS;

	if (hold->late)
		status->flags |= GROUP_HOLD_IS_LATE;
	if (hold->recorded)
		status->flags |= GROUP_HOLD_IS_RECORDED;
	if (hold->stop_end)
		status->remaining_ms =
			(int64_t)(hold->stop_end - sim->now_us) / 1000;
	else if (is_held(s))
		status->remaining_ms = s->config.hold.stop_ms;

	if (is_member(s))
		get_rivals(s, status);
	else
		status->flags |= GROUP_HOLD_IS_UNKNOWN;
}
