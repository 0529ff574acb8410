// SPDX-License-Identifier: GPL-2.0
/*
 * The check of V14, and the applications' and the administrator's part in it.
 * The check does not use the engine's timelines: it keeps the set of safe
 * messages in each replica's state, as a linked list that shares its tail with
 * the list of the donor.
 */
#include "group/local.h"
#include "sim.h"

/* A safe message, and the index of the one before it. Index 0 ends a list. */
struct link {
	u32 id;
	u32 prev;
};

/* What a donor has provided for the transfers of view @vid. */
struct snapshot {
	struct gpe_vid vid;
	struct gpe_addr donor;
	struct sim_state state;
};

static struct {
	struct link *link;
	u32 n_links;
	struct snapshot *snapshot;
	u32 n_snapshots;
	bool forced[SIM_GROUPS];
} all;

/* The messages of the list that is being searched have the current @stamp. */
static u32 seen[SIM_MSGS], stamp;

void state_reset(void)
{
	free(all.link);
	free(all.snapshot);
	memset(&all, 0, sizeof(all));
}

static u32 append(u32 list, u32 id)
{
	all.link = sim_grow(all.link, all.n_links, sizeof(*all.link));
	all.link[all.n_links] = (struct link){ id, list };
	return ++all.n_links;
}

/* Return the id of a message that is in list @part but not in @whole, or -1. */
static int missing(u32 part, u32 whole)
{
	for (stamp++; whole; whole = all.link[whole - 1].prev)
		seen[all.link[whole - 1].id] = stamp;
	for (; part; part = all.link[part - 1].prev)
		if (seen[all.link[part - 1].id] != stamp)
			return all.link[part - 1].id;
	return -1;
}

/* Return true if @s is a running member that donates the state of its group. */
static bool is_donor(const struct sim_sock *s)
{
	return s->base.bound && !s->closing && s->xfer.flags & GPE_XFER_DONATE;
}

/* Return the donor of @group after @s, starting with NULL; NULL at the end. */
static const struct sim_sock *next_donor(const struct sim_sock *s, u32 group)
{
	u32 i = s ? s->node->index : 0, k = s ? s - s->node->sock + 1 : 0;

	for (; i < S.n_nodes; i++, k = 0)
		for (; S.node[i].host.engine && k < S.n_socks; k++)
			if (is_donor(&S.node[i].sock[k]) &&
			    S.node[i].sock[k].group == group)
				return &S.node[i].sock[k];
	return NULL;
}

bool state_has_donor(u32 group)
{
	return next_donor(NULL, group);
}

void state_message(struct sim_sock *s, u64 id)
{
	if (id >= SIM_MSGS)
		return;
	if (s->xfer.receiving)
		s->xfer.queued = append(s->xfer.queued, id);
	else if (s->xfer.synced && s->base.local)
		s->state.safe = append(s->state.safe, id);
}

/* A cluster waits only for the donors on hosts with votes. */
static bool is_awaited(const struct sim_node *n, const struct gpe_record *rec)
{
	const struct gpe_host *entry = record_entry(rec, n);

	return entry && entry->votes[GPE_OLD];
}

void state_note_absent(struct sim_node *n, const struct gpe_record *rec)
{
	u32 i;

	if (is_awaited(n, rec))
		return;
	for (i = 0; i < S.n_socks; i++)
		if (n->sock[i].state.exists)
			n->sock[i].state.given_up = true;
}

/* V14 (a): the chosen @s has all safe messages that a living donor has read. */
static void check_choice(const struct sim_sock *s)
{
	const struct sim_sock *t = NULL;
	int id;

	if (all.forced[s->group] || S.forgotten || S.two_quorums || s->closing)
		return;
	while ((t = next_donor(t, s->group))) {
		if (t->state.standalone || t->state.given_up || !t->base.local)
			continue;

		/* The view of this step has not been reported yet. */
		if (t->node->last_epoch != s->node->host.engine->ctx.ep.epoch &&
		    !is_awaited(t->node, record_of(s->node)))
			continue;

		id = missing(t->state.safe, s->state.safe);
		if (id >= 0)
			sim_violation("V14",
				      "the group starts from n%u-%u, without "
				      "message %d that n%u-%u has read",
				      s->node->index + 1, s->base.port, id,
				      t->node->index + 1, t->base.port);
	}
}

void state_bootstrap(struct sim_sock *s, const struct gpe_xfer_rec *rec,
		     bool chosen)
{
	bool alone;

	all.forced[s->group] |= rec->forced;
	if (rec->forced && !state_may_force(s->group))
		sim_violation("V14", "a bootstrap is forced without a request");
	if (!chosen)
		return;
	if ((rec->kind == GPE_XFER_KEEP) != s->state.exists ||
	    (!s->state.exists && s->xfer.flags & GPE_XFER_EXISTING))
		sim_violation("initial-state", "n%u-%u is wrongly told to %s",
			      s->node->index + 1, s->base.port,
			      rec->kind == GPE_XFER_KEEP ? "resume" : "found");
	if (!(s->xfer.flags & GPE_XFER_DONATE))
		sim_violation("initial-state", "n%u-%u is chosen, but no donor",
			      s->node->index + 1, s->base.port);
	alone = !record_of(s->node);
	s->state.standalone = alone &&
			      (s->state.standalone || !s->state.exists);
	/* To declare a node of a cluster standalone is to force it. */
	all.forced[s->group] |= alone && !s->state.standalone;
	if (!alone)
		check_choice(s);
	s->state.exists = true;
}

void state_donate(const struct sim_sock *s, const struct gpe_xfer_rec *rec)
{
	u8 hint[GPE_HINT_LEN];

	state_hint(hint, rec->recipient.port);
	if (memcmp(hint, rec->hint, sizeof(hint)))
		sim_violation("V12",
			      "n%u-%u gets the hint of another recipient",
			      s->node->index + 1, s->base.port);
	all.snapshot =
		sim_grow(all.snapshot, all.n_snapshots, sizeof(*all.snapshot));
	all.snapshot[all.n_snapshots++] =
		(struct snapshot){ rec->vid, rec->donor, s->state };
}

/* V14 (b): the state that @s installs has all safe messages of its old one. */
void state_install(struct sim_sock *s)
{
	const struct snapshot *snap = all.snapshot + all.n_snapshots - 1;
	u32 at;
	int id;

	while (memcmp(&snap->vid, &s->xfer.vid, sizeof(snap->vid)) ||
	       !gpe_addr_equal(&snap->donor, &s->xfer.donor))
		snap--;
	id = missing(s->state.safe, snap->state.safe);
	if (id >= 0)
		sim_violation("V14",
			      "n%u-%u is given a state without message %d, "
			      "which it has read",
			      s->node->index + 1, s->base.port, id);
	s->state = snap->state;
	s->state.given_up = false;
	for (at = s->xfer.queued; at; at = all.link[at - 1].prev)
		s->state.safe = append(s->state.safe, all.link[at - 1].id);
}

/* V14 (c): with all nodes in one view, no group has only donors that wait. */
void state_check_waiting(void)
{
	const struct sim_sock *s;
	struct gpe_node_info info;
	u32 group;

	for (group = 0; group < S.n_groups; group++) {
		s = next_donor(NULL, group);
		if (!s)
			continue;
		gpe_node_info(s->node->host.engine, &info);
		while (s && s->xfer.waiting)
			s = next_donor(s, group);
		if (!s && info.quorate && info.n_nodes == sim_present())
			sim_violation("V14",
				      "all nodes are present, but the donors "
				      "of group %u wait",
				      group);
	}
}

/* ---- applications and the administrator ---- */

bool state_may_force(u32 group)
{
	return !((S.seed + group) % 15);
}

/* Most recipients have no hint, so that they can share a log entry. */
void state_hint(u8 *hint, u32 port)
{
	memset(hint, port % 3 ? 0 : port, GPE_HINT_LEN);
}

/* Set the options of @s again, with the additional @flags. */
static void set_options(struct sim_sock *s, u8 flags)
{
	struct gpe_event ev = { .type = GPE_EV_XFER };
	struct sim_state old = s->state;

	ev.xfer.handle = &s->base.local;
	ev.xfer.result = GPE_XFER_OPTIONS;
	ev.xfer.flags = s->xfer.flags | flags;
	state_hint(ev.xfer.hint, s->base.port);
	/* The step may already deliver a bootstrap record. */
	if (flags & GPE_XFER_RESET) {
		memset(&s->state, 0, sizeof(s->state));
		s->xfer.conflict = false;
	}
	if (flags & GPE_XFER_RESET && s->base.local->xfer_state > GPE_LX_RECEIVING)
		s->state = old;
	sim_node_step(s->node, &ev);
}

void state_forget(struct sim_node *n)
{
	struct gpe_event ev = { .type = GPE_EV_FORGET };

	sim_trace("node %u: absent nodes are forgotten", n->index);
	S.forgotten = true;
	sim_node_step(n, &ev);
}

void state_work(struct sim_sock *s)
{
	struct sim_node *n = s->node;

	if (s->xfer.synced || !s->base.local)
		return;
	if (s->xfer.flags & GPE_XFER_EXISTING && !S.faults) {
		s->xfer.flags &= ~GPE_XFER_EXISTING;
		set_options(s, 0);
	} else if (s->xfer.conflict ? sim_node_chance(n, S.faults ? 20 : 300) :
				      S.faults && !s->xfer.stale &&
					      sim_node_chance(n, 2)) {
		set_options(s, GPE_XFER_RESET);
	} else if (!S.faults && S.healed && sim_alive() < sim_present() &&
		   sim_node_chance(n, 50)) {
		state_forget(n);
	}
}
