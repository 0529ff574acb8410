// SPDX-License-Identifier: GPL-2.0
/*
 * GROUP_XFER: who founds, keeps, donates and receives the state. The versions are those
 * of "Rules of bootstrap" in kmod/docs/protocol.rst.
 */
#include "internal.h"

#define ANCESTORS 4
#define ROLES (GROUP_XFER_RECEIVE | GROUP_XFER_DONATE)

/* Each bootstrap starts a timeline, which branches off @parent at @branch. */
struct timeline {
	const struct timeline *parent;
	struct position branch;
};

static bool after(const struct position *a, const struct position *b)
{
	if (a->view.epoch != b->view.epoch)
		return a->view.epoch > b->view.epoch;
	if (a->view.seq != b->view.seq)
		return a->view.seq > b->view.seq;
	return a->safe > b->safe;
}

/* Return whether the state on @timeline is known to contain the state @v. */
static bool superseded(const struct version *v, const struct timeline *timeline)
{
	const struct timeline *own = v->timeline, *up;
	const struct position *end = &v->end;
	int i, k;

	if (!v->changed.view.epoch)
		return true;
	for (i = 0; own && i < ANCESTORS && !after(&v->changed, end); i++) {
		if (own == timeline)
			return true;
		for (up = timeline, k = 0; up && k < ANCESTORS;
		     up = up->parent, k++)
			if (up->parent == own &&
			    !after(&v->changed, &up->branch))
				return true;
		end = &own->branch;
		own = own->parent;
	}
	return false;
}

bool state_is_donor(const struct kit_sock *s)
{
	return s->config.state.flags & GROUP_XFER_DONATE;
}

bool state_pending(const struct group *g)
{
	bool donors = false;

	for (int i = 0; i < g->view->n; i++) {
		const struct peer *peer = g->view->members[i];

		if (state_is_donor(peer->sock) && peer->holding != LACKING)
			return false;
		donors |= state_is_donor(peer->sock);
	}
	return donors;
}

/* ---- decisions, at the end of the log ---- */

static bool announce(struct group *g, struct peer *peer, uint32_t state)
{
	struct record rec = { REC_STATE, .peer = peer,
			      .timeline = g->timeline };

	group_repeat_view(g);
	rec.ev = (struct group_event){ GROUP_EV_STATE, sizeof(rec.ev),
				       g->view->id, .state = state,
				       .header_len = sizeof(rec.ev),
				       .entry_len =
					       sizeof(struct group_member) };
	if (state == GROUP_STATE_RECIPIENT)
		rec.transfer = peer->transfer;
	group_append(g, &rec);
	peer->notified = state;
	return true;
}

static bool requests(const struct peer *peer)
{
	return peer->sock->config.state.flags && peer->holding == LACKING &&
	       !peer->reason;
}

bool state_requested(const struct group *g)
{
	for (int i = 0; i < g->view->n; i++) {
		const struct peer *peer = g->view->members[i];

		if (requests(peer) && peer->notified != GROUP_STATE_WAIT &&
		    peer->notified != GROUP_STATE_CONFLICT)
			return true;
	}
	return false;
}

/* Return whether a returning node still has to rejoin. Forget the nodes that have. */
static bool barrier_active(struct group *g)
{
	struct kit_sock *s;

	TAILQ_FOREACH(s, &g->socks, group_link)
		if (state_is_donor(s) && s->was_in && !s->peer && !s->error &&
		    s->node->pub.in_view)
			return true;
	for (int i = 0; i < sim->nodes; i++)
		if (cluster.nodes[i].pub.in_view)
			g->absent &= ~node_bit(&cluster.nodes[i]);
	return false;
}

/* Return the donor with the best version, or NULL if the group must wait. */
static struct peer *bootstrap_choose(const struct group *g)
{
	bool force = !g->absent && !cluster.incomplete;
	struct peer *best = NULL;
	int ties = 0;

	for (int i = 0; i < g->view->n; i++) {
		struct peer *peer = g->view->members[i];
		const struct version *v = &peer->sock->version;
		uint32_t flags = peer->sock->config.state.flags;

		if (!(flags & GROUP_XFER_DONATE))
			continue;
		force |= !!(flags & GROUP_XFER_FORCE);
		if (!v->timeline && flags & GROUP_XFER_EXISTING)
			continue;
		if (!best || after(&v->end, &best->sock->version.end))
			ties = 0;
		else if (after(&best->sock->version.end, &v->end))
			continue;
		if (sim_one_in(++ties))
			best = peer;
	}
	return force ? best : NULL;
}

static bool bootstrap(struct group *g, struct peer *chosen)
{
	const struct version *v = &chosen->sock->version;

	g->timeline = NEW(struct timeline, v->timeline, v->end);
	for (int i = 0; i < g->view->n; i++) {
		struct peer *peer = g->view->members[i];

		if (peer->holding == RECEIVING)
			xfers_abort(peer->sock, false);
		peer->holding = LACKING;
		peer->transfer = NULL;
		peer->notified = 0;
	}
	chosen->holding = SYNCED;
	return announce(g, chosen,
			v->timeline ? GROUP_STATE_KEEP : GROUP_STATE_NONE);
}

/* Give @peer a donor, or tell it why it has none. */
static bool serve(struct group *g, struct peer *peer)
{
	struct peer *donor = NULL;
	int n = 0;

	for (int i = 0; i < g->view->n; i++)
		if (g->view->members[i]->holding == SYNCED &&
		    state_is_donor(g->view->members[i]->sock) &&
		    sim_one_in(++n))
			donor = g->view->members[i];
	if (peer->notified == GROUP_STATE_CONFLICT)
		return false;
	if (!donor)
		return peer->notified != GROUP_STATE_WAIT &&
		       announce(g, peer, GROUP_STATE_WAIT);
	if (!superseded(&peer->sock->version, g->timeline))
		return announce(g, peer, GROUP_STATE_CONFLICT);
	if (sim->now_us < peer->retry_at)
		return false;
	peer->holding = RECEIVING;
	peer->transfer = xfer_new(donor, peer);
	return announce(g, peer, GROUP_STATE_RECIPIENT);
}

bool state_work(struct group *g)
{
	const struct view *view = g->view;
	struct peer *chosen;

	if (state_pending(g)) {
		if (barrier_active(g))
			return false;
		chosen = bootstrap_choose(g);
		if (chosen)
			return bootstrap(g, chosen);
	}
	for (int i = 0; i < view->n; i++)
		if (requests(view->members[i]) && serve(g, view->members[i]))
			return true;
	return false;
}

int kit_set_xfer(struct kit_sock *s, const struct group_xfer *state)
{
	sock_check(s);
	if ((state->flags ^ s->config.state.flags) & ROLES)
		return -EISCONN;
	if (state->flags & GROUP_XFER_DISCARD) {
		if (s->peer && s->peer->holding == SYNCED)
			return -EBUSY;
		if (s->peer && s->version.timeline)
			s->peer->notified = 0;
		s->version = (struct version){};
	}
	s->config.state = *state;
	group_kick(s->group);
	return 0;
}

/* ---- delivery, at a socket's cursor ---- */

static void deliver_event(struct kit_sock *s, const struct record *rec)
{
	uint32_t state = rec->ev.state;
	bool founds = state == GROUP_STATE_NONE || state == GROUP_STATE_KEEP;
	struct position here = { rec->ev.view };
	struct record event = *rec;

	if (rec->peer != s->peer && founds) {
		s->holding = LACKING;
		s->receiving = NULL;
	}
	if (rec->transfer && xfer_donor(rec->transfer) == s->peer)
		event.ev.state = GROUP_STATE_DONOR;
	else if (rec->peer != s->peer)
		return;
	if (founds) {
		s->holding = SYNCED;
		s->version.timeline = rec->timeline;
		s->version.end = here;
	} else if (event.ev.state == GROUP_STATE_RECIPIENT) {
		s->holding = RECEIVING;
		s->receiving = rec->transfer;
		s->incoming = (struct version){ rec->timeline, here, here };
	}
	queue_push(s, &event);
}

void state_deliver(struct kit_sock *s, const struct record *rec)
{
	struct version *v = s->holding == SYNCED ? &s->version : &s->incoming;

	if (rec->type == REC_STATE) {
		deliver_event(s, rec);
	} else if (rec->type == REC_VIEW) {
		v->end = (struct position){ rec->view->id };
	} else if (rec->type == REC_MESSAGE) {
		v->end.safe += rec->msg->order == GROUP_ORDER_SAFE;
		v->changed = v->end;
	}
}
