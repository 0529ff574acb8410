// SPDX-License-Identifier: GPL-2.0
/*
 * State transfer in the simulated applications, and the check of V12. An
 * application's state is a checksum over all multicasts that it has read. A
 * recipient starts from the sum that its donor sends (channel.c).
 * The history checker verifies that all synced members have the same sum in
 * each view.
 *
 * Only some groups use state transfer. Transfers take time, and some fail.
 */
#include "group/local.h"
#include "group/table.h"
#include "group/xfer.h"
#include "sim.h"

void xfer_reset(void)
{
	state_reset();
}

void *sim_grow(void *list, u32 n, size_t size)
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
bool xfer_enabled(u32 group)
{
	return S.xfers && !dgram_enabled(group) &&
	       (S.xfers_everywhere || !((S.seed + group) % 3));
}

/* Return the maximum number of concurrent recipients per donor in @group. */
static u32 max_recipients(u32 group)
{
	return (S.seed + group) % 2 ? 1 : GPE_RECIPIENTS_DEFAULT;
}

static bool donates(u32 port)
{
	return port % 4 != 3;
}

void xfer_join(struct sim_sock *s, struct gpe_ev_join *join)
{
	if (!xfer_enabled(s->group))
		return;
	s->xfer.flags = GPE_XFER_RECEIVE;
	if (donates(s->base.port))
		s->xfer.flags |= GPE_XFER_DONATE;
	if (s->base.port % 8 == 5)
		s->xfer.flags |= GPE_XFER_EXISTING;
	if (s->base.port % 2 && state_may_force(s->group))
		s->xfer.flags |= GPE_XFER_FORCE;
	join->xfer_flags = s->xfer.flags;
	state_hint(join->hint, s->base.port);
	join->props.max_recipients = max_recipients(s->group);
}

void xfer_message(struct sim_sock *s, u64 id)
{
	u64 x = (id + 1) * 0x9e3779b97f4a7c15ULL;

	if (s->xfer.creator)
		sim_violation("initial-state",
			      "n%u-%u reads a message before there is a state",
			      s->node->index + 1, s->base.port);
	s->xfer.sum += x ^ x >> 29;
}

/* Report the state at a new view. @rejoined: the node has been suspended meanwhile. */
void xfer_view(struct sim_sock *s, const struct gpe_view *view, bool rejoined)
{
	if (view->n == 1 && view->n_joined)
		s->xfer.creator = s->xfer.flags & GPE_XFER_DONATE;
	else if (rejoined)
		s->xfer.creator = false;
	if (rejoined) {
		s->xfer.synced = false;
		s->xfer.receiving = false;
		s->xfer.waiting = false;
		s->xfer.conflict = false;
	}
	if (s->xfer.synced && s->base.attached && s->base.local)
		check_state(s->member, &view->id, s->xfer.sum);
}

static bool is_sock(const struct sim_sock *s, const struct gpe_addr *addr)
{
	return addr->port == s->base.port &&
	       gpe_is_self(s->node->host.engine, addr);
}

static void donate(struct sim_sock *s, const struct gpe_xfer_rec *rec)
{
	const struct gpe_group *grp = s->base.local->grp;
	const struct gpe_replica *rep;
	u32 n = 0;

	check_donor(s->member, &rec->vid);
	state_donate(s, rec);
	if (!grp || !grp->xfer)
		return;
	list_for_each_entry(rep, &grp->xfer->replicas, list)
		if (rep->receiving &&
		    gpe_addr_equal(&rep->donor, &rec->donor) &&
		    ++n > max_recipients(s->group))
			sim_violation(
				"limits",
				"n%u-%u has too many concurrent recipients",
				s->node->index + 1, s->base.port);
}

static void bootstrap(struct sim_sock *s, const struct gpe_xfer_rec *rec)
{
	bool chosen = is_sock(s, &rec->recipient);

	state_bootstrap(s, rec, chosen);
	s->xfer.creator = false;
	s->xfer.stale = !chosen;
	s->xfer.synced = false;
	s->xfer.receiving = false;
}

void xfer_record(struct sim_sock *s, const struct gpe_xfer_rec *rec)
{
	static const char *const kinds[] = {
		[GPE_XFER_INITIAL] = "is founded",
		[GPE_XFER_FROM_DONOR] = "comes from a donor",
		[GPE_XFER_WAIT] = "is awaited",
		[GPE_XFER_KEEP] = "is resumed",
		[GPE_XFER_CONFLICT] = "is in conflict",
	};

	if (s->xfer.flags && gpe_is_bootstrap(rec->kind))
		bootstrap(s, rec);
	if (rec->kind == GPE_XFER_FROM_DONOR && is_sock(s, &rec->donor)) {
		bool has_state = !s->xfer.stale && s->base.local;

		if (has_state)
			donate(s, rec);
		chan_donate(s, rec, has_state);
	}
	if (!is_sock(s, &rec->recipient))
		return;
	sim_trace_group(s->group, "n%u-%u: state %s, in view %llu.%llu",
			s->node->index + 1, s->base.port, kinds[rec->kind],
			rec->vid.epoch, rec->vid.seq);
	s->xfer.stale = false;
	s->xfer.waiting = rec->kind == GPE_XFER_WAIT;
	s->xfer.conflict = rec->kind == GPE_XFER_CONFLICT;
	if (s->xfer.waiting || s->xfer.conflict)
		return;
	s->xfer.receiving = rec->kind == GPE_XFER_FROM_DONOR;
	s->xfer.synced = !s->xfer.receiving;
	s->xfer.lost = false;
	s->xfer.vid = rec->vid;
	if (!s->xfer.receiving)
		return;
	/* The donor's state includes all messages before this view. */
	s->xfer.sum = 0;
	s->xfer.queued = 0;
	s->xfer.recipient = rec->recipient;
	s->xfer.donor = rec->donor;
	chan_receive(s, rec);
}

static void report_result(struct sim_sock *s, enum gpe_xfer_result result)
{
	struct gpe_event ev = { .type = GPE_EV_XFER };
	struct sim_state old = s->state;

	ev.xfer.handle = &s->base.local;
	ev.xfer.vid = s->xfer.vid;
	ev.xfer.result = result;
	if (result == GPE_XFER_COMPLETE)
		state_install(s);
	s->xfer.receiving = false;
	s->xfer.synced = result == GPE_XFER_COMPLETE;
	s->xfer.lost = result == GPE_XFER_LOST;
	sim_node_step(s->node, &ev);
	/* The transfer was cancelled, so the application keeps its old state. */
	if (ev.xfer.ret && s->base.bound && s->xfer.synced &&
	    !memcmp(&s->xfer.vid, &ev.xfer.vid, sizeof(ev.xfer.vid))) {
		s->xfer.synced = false;
		s->state = old;
	}
}

void xfer_received(struct sim_sock *s, bool complete, u64 sum)
{
	/* Sometimes the program fails to install a complete state. */
	complete &= !S.faults || sim_node_chance(s->node, 900);
	if (complete && S.failed_installs) {
		S.failed_installs--;
		complete = false;
	}
	if (complete)
		s->xfer.sum += sum;
	report_result(s, complete ? GPE_XFER_COMPLETE : GPE_XFER_RETRY);
}

void xfer_lose(struct sim_node *n)
{
	struct sim_sock *s;

	for (s = n->sock; s < n->sock + S.n_socks; s++)
		if (s->base.bound && s->xfer.receiving)
			report_result(s, GPE_XFER_LOST);
}

/* Let the members of @n abandon their transfers at random, and request them again. */
void xfer_work(struct sim_node *n)
{
	u32 i;

	for (i = 0; i < S.n_socks && !S.failed; i++) {
		struct sim_sock *s = &n->sock[i];

		if (!s->base.bound || s->closing || !s->xfer.flags)
			continue;
		if (s->xfer.receiving && S.faults && sim_node_chance(n, 2))
			report_result(s, GPE_XFER_LOST);
		else if (s->xfer.lost && sim_node_chance(n, 100))
			report_result(s, GPE_XFER_RETRY);
		else if (!s->xfer.receiving)
			state_work(s);
	}
}

/* Return true if the member still lacks the state although a donor exists. */
bool xfer_pending(const struct sim_sock *s)
{
	return s->xfer.flags && !s->xfer.synced && state_has_donor(s->group);
}
