// SPDX-License-Identifier: GPL-2.0
/*
 * State transfer in the simulated applications, and the check of V12. An
 * application's state is a checksum over all multicasts that it has read. A
 * recipient starts from the sum that its donor had at the view of the transfer.
 * The history checker verifies that all synced members have the same sum in
 * each view.
 *
 * Only some groups use state transfer. Transfers take time, and some fail.
 * Occasionally a member loses its state, as a slow consumer does.
 */
#include "sim.h"

/* The state that a donor has provided for one transfer. */
struct gift {
	struct gpe_vid vid;
	struct gpe_addr taker;
	struct gpe_addr donor;
	u64 token;
	u64 sum;
};

static struct {
	struct gift *gift;
	u32 n_gifts;
} all;

/*
 * A transfer fails if the donor has provided no state after this time. The
 * donor may read its record one round trip later than the recipient.
 */
#define PATIENCE_NS (2 * SIM_S + 2 * S.rtt_ns)

void copy_reset(void)
{
	free(all.gift);
	memset(&all, 0, sizeof(all));
}

/* Grow an array of @n entries for one more, in steps of 64. */
static void *grow(void *list, u32 n, size_t size)
{
	if (n % 64)
		return list;
	list = realloc(list, (n + 64) * size);
	if (!list)
		abort();
	return list;
}

/*
 * Return true if @group uses state transfer. This draws no random number, so
 * the faults of a seed do not depend on it.
 */
bool copy_group(u32 group)
{
	return S.copies && !((S.seed + group) % 3);
}

/* Return the maximum number of concurrent recipients per donor in @group. */
static u32 takers(u32 group)
{
	return (S.seed + group) % 2 ? 1 : GPE_RECIPIENTS_DEFAULT;
}

void copy_join(struct sim_sock *s, struct gpe_ev_join *join)
{
	if (!copy_group(s->group))
		return;
	s->copy.share = s->port % 4 == 3 ? GPE_XFER_RECEIVE :
					   GPE_XFER_RECEIVE | GPE_XFER_DONATE;
	join->xfer_flags = s->copy.share;
	join->props.max_recipients = takers(s->group);
}

void copy_message(struct sim_sock *s, u64 id)
{
	u64 x = (id + 1) * 0x9e3779b97f4a7c15ULL;

	if (s->copy.first)
		sim_violation("founding",
			      "n%u-%u reads a message before there is a state",
			      s->node->index + 1, s->port);
	s->copy.sum += x ^ x >> 29;
}

/*
 * Return true if the coordinator has let the member discard its state, or if
 * the member is gone. The module drops the queue in that step, before the
 * application runs.
 */
static bool is_shed(const struct sim_sock *s)
{
	return !s->local || gpe_xfer_status(s->node->engine, s->local,
					    GPE_XFER_IS_DISCARDED);
}

/* Report the state at a new view. @rejoined: the node has been suspended meanwhile. */
void copy_view(struct sim_sock *s, const struct gpe_view *view, bool anew)
{
	if (view->n == 1 && view->n_joined)
		s->copy.first = s->copy.share;
	else if (anew || (!view->n_joined && !view->n_left))
		s->copy.first = false;
	if (anew) {
		s->copy.has = false;
		s->copy.takes = false;
		s->copy.waits = false;
	}
	if (s->copy.has && s->attached && !is_shed(s))
		check_state(s->member, &view->id, s->copy.sum);
}

static bool is_sock(const struct sim_sock *s, const struct gpe_addr *addr)
{
	return addr->port == s->port && gpe_is_self(s->node->engine, addr);
}

static void give_state(struct sim_sock *s, const struct gpe_xfer_rec *rec)
{
	char name[GPE_NAME_MAX + 1];
	u32 i, n = 0;

	check_gives(s->member, &rec->vid);
	all.gift = grow(all.gift, all.n_gifts, sizeof(*all.gift));
	all.gift[all.n_gifts++] = (struct gift){ rec->vid, rec->recipient,
						 rec->donor, rec->token,
						 s->copy.sum };
	snprintf(name, sizeof(name), "group%u", s->group);
	for (i = 0; i < all.n_gifts; i++)
		n += gpe_addr_equal(&all.gift[i].donor, &rec->donor) &&
		     gpe_xfer_is_current(s->node->engine, name,
					 &all.gift[i].taker, all.gift[i].token);
	if (n > takers(s->group))
		sim_violation("table",
			      "n%u-%u gives the state to %u members at once",
			      s->node->index + 1, s->port, n);
}

static u64 epoch_of(const struct sim_node *n)
{
	struct gpe_node_info info;

	gpe_node_info(n->engine, &info);
	return info.epoch;
}

/* Check that @s may start with an empty state: no member in @epoch has an older one. */
static void begins_empty(const struct sim_sock *s, u64 epoch)
{
	u32 i, k;

	for (i = 0; i < S.n_nodes; i++) {
		const struct sim_node *n = &S.node[i];

		if (!n->engine || epoch_of(n) != epoch)
			continue;
		for (k = 0; k < S.n_socks; k++) {
			const struct sim_sock *t = &n->sock[k];

			if (t->bound && !t->closing && t->group == s->group &&
			    t->copy.kept && t->copy.kept < epoch && !is_shed(t))
				sim_violation("founding",
					      "n%u-%u begins with nothing, "
					      "n%u-%u has kept a state",
					      s->node->index + 1, s->port,
					      i + 1, t->port);
		}
	}
}

void copy_told(struct sim_sock *s, const struct gpe_xfer_rec *rec)
{
	if (is_sock(s, &rec->recipient))
		s->copy.stale = false;
	if (rec->kind == GPE_XFER_FROM_DONOR && is_sock(s, &rec->donor) &&
	    !s->copy.stale && !is_shed(s))
		give_state(s, rec);
	if (!is_sock(s, &rec->recipient))
		return;
	sim_trace_group(s->group, "n%u-%u: state %s, cut at %llu.%llu",
			s->node->index + 1, s->port,
			rec->kind == GPE_XFER_INITIAL	 ? "begins" :
			rec->kind == GPE_XFER_FROM_DONOR ? "is given" :
							   "is with nobody",
			rec->vid.epoch, rec->vid.seq);
	if (rec->kind == GPE_XFER_INITIAL && !s->copy.ever)
		begins_empty(s, rec->vid.epoch);
	s->copy.ever |= rec->kind == GPE_XFER_INITIAL;
	s->copy.waits = rec->kind == GPE_XFER_WAIT;
	s->copy.takes = rec->kind == GPE_XFER_FROM_DONOR;
	s->copy.has = rec->kind == GPE_XFER_INITIAL;
	s->copy.lost = false;
	s->copy.vid = rec->vid;
	if (!s->copy.takes)
		return;
	/* The donor's state includes all messages before this view. */
	s->copy.sum = 0;
	s->copy.taker = rec->recipient;
	s->copy.since = S.now;
}

static const struct gift *gift_for(const struct sim_sock *s)
{
	u32 i;

	for (i = all.n_gifts; i--;) {
		const struct gift *g = &all.gift[i];

		if (gpe_addr_equal(&g->taker, &s->copy.taker) &&
		    g->vid.seq == s->copy.vid.seq &&
		    g->vid.epoch == s->copy.vid.epoch)
			return g;
	}
	return NULL;
}

static void tell_engine(struct sim_sock *s, enum gpe_xfer_result result)
{
	struct gpe_event ev = { .type = GPE_EV_XFER };

	ev.xfer.handle = &s->local;
	ev.xfer.vid = s->copy.vid;
	ev.xfer.result = result;
	if (result != GPE_XFER_DISCARD) {
		s->copy.stale |= s->copy.has;
		s->copy.ever |= result == GPE_XFER_COMPLETE;
		s->copy.kept = 0;
		s->copy.takes = false;
		s->copy.has = result == GPE_XFER_COMPLETE;
		s->copy.lost = result == GPE_XFER_LOST;
	}
	sim_node_step(s->node, &ev);
}

static void take_state(struct sim_sock *s)
{
	const struct gift *g = gift_for(s);

	if ((!g && S.now < s->copy.since + PATIENCE_NS) ||
	    sim_luck(s->node, 950))
		return;
	if (!g || (S.faults && sim_luck(s->node, 200))) {
		tell_engine(s, GPE_XFER_RETRY);
		return;
	}
	s->copy.sum += g->sum;
	tell_engine(s, GPE_XFER_COMPLETE);
}

/* Randomly complete, fail or restart the state transfers of @n. */
void copy_work(struct sim_node *n)
{
	u32 i;

	for (i = 0; i < S.n_socks && !S.bad; i++) {
		struct sim_sock *s = &n->sock[i];

		if (!s->bound || s->closing)
			continue;
		if (s->copy.has && s->local &&
		    gpe_xfer_status(n->engine, s->local, GPE_XFER_HAS_STATE))
			s->copy.kept = s->copy.vid.epoch;
		if (s->copy.has && is_shed(s))
			tell_engine(s, GPE_XFER_LOST);
		else if ((s->copy.has || s->copy.takes) && S.faults &&
			 sim_luck(n, 2))
			tell_engine(s, GPE_XFER_LOST);
		else if (s->copy.has && S.faults && sim_luck(n, 5))
			tell_engine(s, GPE_XFER_DISCARD);
		else if (s->copy.lost && sim_luck(n, 100))
			tell_engine(s, GPE_XFER_RETRY);
		else if (s->copy.takes)
			take_state(s);
	}
}

/* Return true if the member still lacks the state although a donor exists. */
bool copy_due(const struct sim_sock *s)
{
	return s->copy.share && !s->copy.has && !s->copy.waits;
}
