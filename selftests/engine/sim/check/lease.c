// SPDX-License-Identifier: GPL-2.0
/*
 * Checks V15 of kmod/docs/protocol.rst. An epoch is "in use" once a node has
 * delivered or accepted something in it. From then on, each node that it leaves
 * behind must have suspended its members, and must deliver and accept nothing
 * until it is in a later epoch. That check knows nothing of leases. Few runs exclude a
 * node at the worst moment, so a lease by proxy is also compared with the grants.
 */
#include "detect/path.h"
#include "sim.h"

/**
 * struct lease_epoch - an epoch, in the order of first installation
 * @lineage: index of the formation from which it descends
 * @primary: it has a record, and V10 is assumed, so no other lineage may run beside it
 * @in_use: a node has delivered or accepted something in it
 * @inc: by node index: the incarnation that it includes, or 0
 */
struct lease_epoch {
	u64 number;
	u32 lineage;
	bool primary;
	bool in_use;
	u64 inc[SIM_NODES];
};

/* Return the index of the epoch @number, or S.n_epochs if it is unknown. */
static u32 find(u64 number)
{
	u32 i = S.n_epochs;

	while (i--)
		if (S.epochs[i].number == number)
			return i;
	return S.n_epochs;
}

static void learn(const struct sim_node *n, const struct gpe_node_info *info)
{
	u32 i, before = find(info->prev_epoch);
	struct lease_epoch *e;

	S.epochs = realloc(S.epochs, (S.n_epochs + 1) * sizeof(*S.epochs));
	if (!S.epochs)
		abort();
	e = &S.epochs[S.n_epochs];
	*e = (struct lease_epoch){ .number = info->epoch,
				   .lineage = S.n_epochs,
				   .primary = record_of(n) && !S.two_quorums };
	if (before < S.n_epochs)
		e->lineage = S.epochs[before].lineage;
	for (i = 0; i < info->n_nodes; i++)
		e->inc[sim_index(info->nodes[i].id)] = info->nodes[i].inc;
	S.n_epochs++;
}

/* Return true if the grant of @g lets it omit @rank within @left, less a quarter. */
static bool is_free(const struct sim_node *g, u32 rank, u64 left)
{
	const struct gpe_lease_peer *peer =
		&g->host.engine->detect->lease.peer[rank];

	return peer->released || peer->granted_ns < sim_clock(g) + left * 5 / 4;
}

/* @n has a longer lease. Unless it is direct, no quorum may be free to omit @n. */
static void check_proxy(const struct sim_node *n)
{
	const struct gpe_node *engine = n->host.engine;
	const struct gpe_epoch *ep = &engine->ctx.ep;
	struct gpe_set direct = gpe_set_of(ep->self), free = GPE_SET_NONE;
	u64 end = engine->ctx.lease_ns, now = sim_clock(n);
	const struct sim_node *g;
	u32 rank;

	for (rank = 0; rank < ep->n; rank++)
		if (engine->detect->lease.peer[rank].held_ns >= end)
			gpe_set_add(&direct, rank);
	if (gpe_quorum(ep, direct) || end <= now || S.clock_fault)
		return;
	S.proxy_leases++;
	for (g = S.node; g < S.node + S.n_nodes; g++)
		if (g != n && g->host.engine &&
		    g->host.engine->ctx.ep.epoch == ep->epoch &&
		    is_free(g, ep->self, end - now))
			gpe_set_add(&free, g->host.engine->ctx.ep.self);
	if (gpe_quorum(ep, free))
		sim_violation("V15",
			      "node %u has a lease of %llu ms by proxy, but "
			      "the grants of a quorum end too early",
			      n->index, (end - now) / SIM_MS);
}

/* Record the epoch of @n after a step, before its actions are executed. */
void lease_observe(struct sim_node *n, const struct gpe_node_info *info)
{
	u64 end = n->host.engine->ctx.lease_ns;

	if (end > n->lease_end && info->epoch == n->last_epoch)
		check_proxy(n);
	n->lease_end = end;
	n->lease_inc = info->inc;
	if (!info->epoch || info->epoch == n->last_epoch)
		return;
	n->lease_epoch = find(info->epoch);
	if (n->lease_epoch == S.n_epochs)
		learn(n, info);
}

/* Return true if the epoch of index @i continues without @n. */
static bool leaves_behind(u32 i, const struct sim_node *n)
{
	const struct lease_epoch *e = &S.epochs[i];
	const struct lease_epoch *own = &S.epochs[n->lease_epoch];

	if (i <= n->lease_epoch)
		return false;
	if (e->lineage != own->lineage)
		return e->primary && own->primary;
	return e->inc[n->id ? sim_index(n->id) : n->index] != n->lease_inc;
}

/*
 * Return true if @n has a member that it should have suspended by now. A node
 * that is paused, or whose next step is deferred, cannot.
 */
static bool has_running_member(const struct sim_node *n)
{
	return n->host.engine && !n->host.more &&
	       n->paused_until + SIM_MS <= S.now && check_is_running(n);
}

/* Check that @n may deliver a record or accept a message; @what says which. */
void lease_check(const struct sim_node *n, const char *what)
{
	struct lease_epoch *e = &S.epochs[n->lease_epoch];
	u32 i;

	/* V15 assumes that clocks neither stop nor jump. */
	if (S.clock_fault)
		return;
	for (i = n->lease_epoch + 1; i < S.n_epochs; i++)
		if (S.epochs[i].in_use && leaves_behind(i, n))
			sim_violation("V15",
				      "node %u %s in epoch %llu, although "
				      "epoch %llu continues without it",
				      n->index, what, e->number,
				      S.epochs[i].number);
	for (i = 0; i < S.n_nodes && !e->in_use; i++)
		if (has_running_member(&S.node[i]) &&
		    leaves_behind(n->lease_epoch, &S.node[i]))
			sim_violation("V15",
				      "node %u %s in epoch %llu, before node "
				      "%u has suspended its members",
				      n->index, what, e->number, i);
	e->in_use = true;
}
