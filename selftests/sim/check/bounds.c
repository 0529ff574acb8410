// SPDX-License-Identifier: GPL-2.0
/*
 * Limits of time, memory and steps.
 *
 * V11: once faults are over, all nodes have to share one view within this time,
 * and no member may wait any more. The time is the sum of these
 * (kmod/docs/protocol.rst):
 *
 *	10 detection times,
 *	1 s to form a cluster, if no chain is left,
 *	0.5 s until a node asks to be let in,
 *	2 s until ballots that met are tried again,
 *	1 s for a node that does not get ready,
 *	1 s to be found, if no peers are configured,
 *	40 of the slowest round trips,
 *	40 heartbeats until a path that lost data counts as good again,
 *	the hold-off of nodes that came and went: 1 s, doubling to 30 s.
 *
 * The last one is by far the longest. It is worked out from what each node has
 * seen: how often each other node left the view, and how many ballots of its
 * own came to nothing, since a node that is let in and does not get ready is
 * held off as well.
 */
#include "sim.h"

static void seen_going(struct sim_node *n, u32 id)
{
	u32 i = id - 1;
	u64 ns;

	if (n->left[i] < 8)
		n->left[i]++;
	ns = min_t(u64, GPE_FLAP_MIN_NS << (n->left[i] - 1), GPE_FLAP_MAX_NS);
	/* Nodes that still come and go long after the last fault get no more
	 * time.
	 */
	if (!S.healed || S.now < S.healed + 10 * S.detect_ns + 4 * SIM_S)
		S.hold_until = max(S.hold_until, S.now + ns);
}

static bool still_in(const struct gpe_node_entry *e,
		     const struct gpe_node_info *info)
{
	u32 i;

	for (i = 0; i < info->n_nodes; i++)
		if (info->nodes[i].id == e->id && info->nodes[i].inc == e->inc)
			return true;
	return false;
}

/*
 * Memory that a node may hold when nothing is under way: three times what was
 * measured. Besides, it keeps four decisions. Each has 24 bytes for each stream
 * of the epoch that it closed, and there are streams for pairs of nodes and for
 * groups.
 */
static u64 quiet_bytes(const struct gpe_node_info *info)
{
	u64 members = (u64)S.n_nodes * S.n_socks;
	u64 streams = (u64)info->n_nodes * (info->n_nodes + info->groups);

	return 256 * 1024 + 4 * 24 * streams +
	       info->groups * (4096 + info->n_nodes * 512ULL) +
	       info->regions * info->n_nodes * 1024ULL + members * 1024;
}

/*
 * A node may hold more than that while all its windows are full and a control
 * message arrives in parts.
 */
static void check_bytes(const struct sim_node *n,
			const struct gpe_node_info *info)
{
	u64 streams = (u64)(info->regions + 1) * max(info->n_nodes, 1U);
	u64 most = quiet_bytes(info) + GPE_BLOB_MAX +
		   streams * GPE_WINDOW_RX * GPE_CELL_SIZE;

	if (n->bytes > most)
		sim_violation("memory",
			      "node %u holds %llu bytes, %llu are enough",
			      n->index, n->bytes, most);
}

/*
 * Checks the memory of messages, in which each buffer counts whole. For each
 * group with members here, these may have unread messages of up to twice their
 * limit, and messages of up to one limit may have been sent from here and not
 * be confirmed. One group more is allowed for, since the last member of one may
 * just have left. Less than half of all that was ever seen.
 */
static void check_payload(const struct sim_node *n)
{
	const u64 each = 3ULL * SIM_LIMIT;
	u64 groups[DIV_ROUND_UP(SIM_GROUPS, 64)] = { 0 };
	u64 most = each;
	u32 i;

	if (n->payload <= 2 * each)
		return;
	for (i = 0; i < S.n_socks; i++)
		if (n->sock[i].bound)
			groups[n->sock[i].group / 64] |=
				BIT_ULL(n->sock[i].group % 64);
	for (i = 0; i < ARRAY_SIZE(groups); i++)
		most += each * hweight64(groups[i]);
	if (n->payload > most)
		sim_violation(
			"memory",
			"node %u holds %llu bytes of messages, %llu are enough",
			n->index, n->payload, most);
}

/*
 * Rank 0 counts the members of all groups, since a node may have only its share
 * of them. A count that is too high would refuse members for no reason.
 */
static void check_shares(const struct sim_node *n,
			 const struct gpe_node_info *info)
{
	struct gpe_group_info grp = { 0 };
	u32 members = 0;

	if (!info->n_nodes || info->nodes[0].id != n->index + 1)
		return;
	while (!gpe_group_next(n->engine, grp.gid, &grp))
		members += grp.view->n + grp.view->n_clients;
	if (members != info->members)
		sim_violation("table",
			      "node %u counts %u members, there are %u",
			      n->index, info->members, members);
}

/*
 * All nodes of a cluster have to know the same owner of a group. Each group of
 * the simulator has its number as gid.
 */
static void check_owners(const struct sim_node *n,
			 const struct gpe_node_info *info)
{
	struct gpe_group_info grp = { 0 }, other;
	const struct gpe_perm *p = &grp.props.perm, *q = &other.props.perm;
	u32 i;

	while (!gpe_group_next(n->engine, grp.gid, &grp)) {
		if (p->gid != strtoul(grp.name + 5, NULL, 10) ||
		    p->mode != GPE_MODES)
			sim_violation("owner",
				      "node %u: %s has gid %u and mode %o",
				      n->index, grp.name, p->gid, p->mode);
		for (i = 0; i < n->index; i++) {
			struct gpe_node *engine = S.node[i].engine;
			struct gpe_node_info there;

			if (!engine)
				continue;
			gpe_node_info(engine, &there);
			if (there.epoch == info->epoch &&
			    !gpe_group_find(engine, grp.name, &other) &&
			    other.gid == grp.gid && p->uid != q->uid)
				sim_violation("owner",
					      "node %u: %s belongs to user %u, "
					      "on node %u to %u",
					      n->index, grp.name, p->uid, i,
					      q->uid);
		}
	}
}

/* A member that has asked for another owner of its group must get an answer. */
static void check_wishes(const struct sim_node *n)
{
	u32 i;

	for (i = 0; i < S.n_socks; i++)
		if (n->sock[i].bound && !n->sock[i].closing &&
		    gpe_perm_result(n->sock[i].local) == -EAGAIN)
			sim_violation("owner",
				      "n%u-%u has got no answer about its "
				      "group's owner",
				      n->index + 1, n->sock[i].port);
}

/* Called when all messages were read and are stable. */
void sim_bound_quiet(struct sim_node *n)
{
	struct gpe_node_info info;

	gpe_node_info(n->engine, &info);
	check_shares(n, &info);
	check_owners(n, &info);
	check_wishes(n);
	if (n->payload)
		sim_violation("memory",
			      "node %u holds %llu bytes of messages that all "
			      "have read",
			      n->index, n->payload);
	if (n->bytes > quiet_bytes(&info))
		sim_violation("memory",
			      "node %u holds %llu bytes when all is quiet, "
			      "%llu are enough",
			      n->index, n->bytes, quiet_bytes(&info));
}

/*
 * How many steps may follow each other because the engine has more to do. At
 * most 12 were ever seen.
 */
u32 sim_bound_rounds(void)
{
	return 64 + 4 * (S.n_groups + S.n_socks);
}

/*
 * Called after each step, while @n->last_epoch is still that of the step
 * before.
 */
void sim_bound_observe(struct sim_node *n, const struct gpe_node_info *info)
{
	u32 i;

	check_bytes(n, info);
	check_payload(n);
	S.most.nodes = max(S.most.nodes, info->n_nodes);
	S.most.groups = max(S.most.groups, info->groups);
	S.most.regions = max(S.most.regions, info->regions);
	if (info->ballots != n->last_ballots) {
		n->last_ballots = info->ballots;
		for (i = 0; i < S.n_nodes; i++)
			if (i != n->index && S.node[i].last_epoch != info->epoch)
				seen_going(n, i + 1);
	}
	if (info->epoch == n->last_epoch)
		return;
	for (i = 0; i < n->last_n; i++)
		if (n->last_nodes[i].id != n->index + 1 &&
		    !still_in(&n->last_nodes[i], info))
			seen_going(n, n->last_nodes[i].id);
	n->last_n = info->n_nodes;
	memcpy(n->last_nodes, info->nodes,
	       info->n_nodes * sizeof(info->nodes[0]));
}

/* The time by which the cluster has to have settled. */
u64 sim_bound(void)
{
	return max(S.healed, S.hold_until) + 10 * S.detect_ns +
	       (S.find ? GPE_HELLO_NS : 0) + 40 * S.rtt_ns +
	       (S.mix.eat || S.mix.hole ? 40 * S.heartbeat_ns : 0) +
	       1000 * SIM_MS + 500 * SIM_MS + 2000 * SIM_MS + 1000 * SIM_MS;
}
