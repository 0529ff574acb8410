// SPDX-License-Identifier: GPL-2.0
/*
 * V12: state transfer. The state of a program is the sum of all messages to all
 * members that it has read. A member that joins begins with the sum that its
 * donor had at the cut. Then all members that have the state must have the same
 * sum whenever they read the same view: the judge checks that.
 *
 * Programs of some groups take part. Copies take time, and some of them fail. Now and
 * then a member loses its state, as a slow reader does.
 */
#include "sim.h"

/* The state that a donor has given at a cut. */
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
 * A donor that is heard of no more, or a slow one, has failed after this. It may
 * read of the copy a round trip later than the taker.
 */
#define PATIENCE_NS (2 * SIM_S + 2 * S.rtt_ns)

void copy_reset(void)
{
	free(all.gift);
	memset(&all, 0, sizeof(all));
}

/* Makes room for one more entry, 64 at a time. */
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
 * Do programs in this group transfer its state? That draws no random numbers: a
 * seed has the same faults, whether programs take part or not.
 */
bool copy_group(u32 group)
{
	return S.copies && !((S.seed + group) % 3);
}

/* Members that a donor of this group gives the state at once. */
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
 * Has rank 0 agreed that the member gives up its state? The kernel drops its queue in
 * that step, however much later the program runs. A member that is gone may have.
 */
static bool is_shed(const struct sim_sock *s)
{
	return !s->local || gpe_xfer_status(s->node->engine, s->local,
					    GPE_XFER_IS_DISCARDED);
}

/* @anew: the node was out of the cluster, and others went on without it. */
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

/* @s begins with an empty state in @epoch: no member there may have kept an older one. */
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
	/* Messages that it has read before the cut are in the donor's state. */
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

/* Some of the node's copies end now. */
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

/* Has the member not got the state yet, though others could give it? */
bool copy_due(const struct sim_sock *s)
{
	return s->copy.share && !s->copy.has && !s->copy.waits;
}
