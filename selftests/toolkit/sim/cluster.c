// SPDX-License-Identifier: GPL-2.0
/*
 * Nodes, leases and node views. Nodes outside the primary component only exchange
 * datagrams, so here every partition is a set of nodes that are cut off singly.
 */
#include "internal.h"

#define FOREACH_NODE(node)                      \
	for (struct node *node = cluster.nodes; \
	     node < cluster.nodes + sim->nodes; node++)
/* Wall clocks may put the epoch of a new cluster this far above what its nodes remember. */
#define WALL_CLOCKS 1000000000

struct cluster cluster;

static bool connected(const struct node *node)
{
	return node->pub.up && !node->pub.cut;
}

/* Return whether the running incarnation of @node is in the node view. */
static bool admitted(const struct node *node)
{
	return node->pub.up && node->pub.in_view && node->view_inc == node->inc;
}

static bool survives(const struct node *node)
{
	return connected(node) && admitted(node);
}

bool node_active(const struct node *node)
{
	return admitted(node) && !node->pub.suspended;
}

bool node_reaches(const struct node *a, const struct node *b)
{
	return node_active(a) && node_active(b) &&
	       (a == b || (!a->pub.cut && !b->pub.cut));
}

static bool majority(bool (*counts)(const struct node *))
{
	int lead = 0;

	FOREACH_NODE(node)
	lead += counts(node) ? node->pub.votes : -node->pub.votes;
	return lead > 0;
}

static void suspend(void *arg)
{
	struct node *node = arg;

	TRACE("%s is suspended", node->pub.name);
	node->pub.suspended = true;
	groups_suspend(node);
}

static void next_epoch(bool forms)
{
	uint64_t epoch = 0;
	int n = 0;

	FOREACH_NODE(node)
	if (connected(node))
		epoch = MAX(epoch, node->epoch);
	epoch += forms ? random_between(1, WALL_CLOCKS) : 1;
	cluster.view = (struct group_view_id){ epoch };
	FOREACH_NODE(node)
	{
		if (!connected(node))
			continue;
		node->epoch = epoch;
		node->installed = sim->now_us;
		if (sim_one_in(++n))
			cluster.coordinator = node;
	}
	TRACE("epoch %ju has %d nodes", epoch, n);
}

/* Make the connected nodes the node view, after excluding the nodes @gone. */
static void install(uint32_t gone, bool forms)
{
	bool complete = true;

	next_epoch(forms);
	if (forms)
		cluster.formed = sim->now_us;
	groups_exclude(gone);
	FOREACH_NODE(node)
	{
		if (gone & node_bit(node)) {
			TRACE("%s is excluded", node->pub.name);
			node->pub.in_view = false;
			/* Only a node that takes part in a formation can keep its addresses. */
			if (!forms || !connected(node) || sim_one_in(2))
				node->inc = sim_random(0);
		}
		if (connected(node)) {
			node->pub.in_view = true;
			node->view_inc = node->inc;
		}
		complete &= node->pub.in_view || !node->pub.votes;
	}
	cluster.incomplete = (cluster.incomplete || forms) && !complete;
}

/*
 * If a majority of the node view is still connected, it continues without the others.
 * Otherwise a majority of all nodes forms a new cluster, in which all members rejoin.
 * Either must wait until the leases of the excluded nodes have ended.
 */
static void settle(void *arg)
{
	bool forms = !majority(survives), joins = false;
	uint64_t when = 0;
	uint32_t gone = 0;

	if (!majority(connected))
		return;
	FOREACH_NODE(node)
	{
		joins |= connected(node) && !admitted(node);
		if (node->pub.in_view && (forms || !survives(node))) {
			gone |= node_bit(node);
			when = MAX(when, node->exclude_at);
		}
	}
	if (when > sim->now_us) {
		event_at(&cluster.settle, when, settle, NULL);
		return;
	}
	if (gone || joins)
		install(gone, forms);
	FOREACH_NODE(node)
	{
		if (!connected(node))
			continue;
		node->exclude_at = NEVER;
		if (node->pub.suspended) {
			TRACE("%s has a lease", node->pub.name);
			node->pub.suspended = false;
			groups_resume(node);
		}
	}
	groups_kick();
}

/* Start or stop the end of each lease, after the topology has changed. */
static void review(void)
{
	bool quorum = majority(survives);
	uint64_t end;

	FOREACH_NODE(node)
	{
		if (quorum && survives(node) && !node->pub.suspended) {
			event_cancel(&node->lease);
			node->exclude_at = NEVER;
		} else if (node->pub.in_view && node->exclude_at == NEVER) {
			end = sim->now_us +
			      random_between(DETECT_US / 2, DETECT_US * 2 / 3);
			if (admitted(node))
				event_at(&node->lease, end, suspend, node);
			node->exclude_at = sim_one_in(4) ?
						   end + random_between(1, MS) :
						   sim->now_us + DETECT_US;
		}
	}
	event_at(&cluster.settle, sim->now_us + random_between(MS, 100 * MS),
		 settle, NULL);
	groups_kick();
}

static void power_on(struct node *node)
{
	node->pub.up = true;
	node->pub.suspended = true;
	node->inc = sim_random(0);
	node->epoch = 0;
	node->installed = sim->now_us;
	node->ports = 0;
	node->clock_us = random_between(5000 * MS, 100000 * MS) - sim->now_us;
}

void sim_cluster(int nodes)
{
	SIM_CHECK(!sim->nodes && nodes > 0 && nodes <= SIM_NODES_MAX);
	memset(&cluster, 0, sizeof(cluster));
	sim->nodes = nodes;
	FOREACH_NODE(node)
	{
		node->pub.index = node - cluster.nodes;
		sprintf(node->pub.name, "n%d", node->pub.index);
		node->pub.disk = disk_new();
		node->pub.sync_us = sim_one_in(2) ? 200 : 2000;
		node->pub.votes = 1;
		power_on(node);
	}
	settle(NULL);
}

void sim_steady(void)
{
	sim->latency_us = 100;
	for (int i = 0; i < sim->nodes; i++)
		sim_node(i)->sync_us = 200;
}

struct sim_node *sim_node(int index)
{
	SIM_CHECK(index >= 0 && index < sim->nodes);
	return &cluster.nodes[index].pub;
}

struct sim_node *sim_coordinator(void)
{
	return &cluster.coordinator->pub;
}

void sim_cut(struct sim_node *node)
{
	TRACE("CUT %s", node->name);
	node->cut = true;
	node->side = 0;
	review();
}

void sim_partition(uint32_t nodes)
{
	for (int i = 0; i < sim->nodes; i++) {
		if (nodes & 1U << i) {
			sim_cut(sim_node(i));
			sim_node(i)->side = nodes;
		}
	}
}

void sim_heal(struct sim_node *node)
{
	if (!node->cut)
		return;
	TRACE("HEAL %s", node->name);
	node->cut = false;
	review();
}

void sim_crash(struct sim_node *node)
{
	if (!node->up)
		return;
	TRACE("CRASH %s", node->name);
	node->up = false;
	event_cancel(&node_of(node)->lease);
	procs_crash(node_of(node));
	disk_lose_power(node->disk);
	review();
	proc_leave_if_dead();
}

void sim_boot(struct sim_node *node)
{
	if (node->up)
		return;
	TRACE("BOOT %s", node->name);
	power_on(node_of(node));
	procs_boot(node_of(node));
	review();
}
