// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of "Widespread groups" in protocol.rst. The fan-out is 2, so a cluster of
 * eight nodes has IP multicast. A group there becomes widespread on six nodes, and stays
 * so on four.
 */
#include "group/table.h"
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

enum { NODES = 8, ENTER = 6, STAY = 4 };
enum { SETTLE_MS = 200, MESSAGES = 20, RESTARTS = 3 };

/* Form a cluster whose nodes all have discovery. */
static void form(void)
{
	S.multicast = true;
	gpe_shim_sets_max = GPE_SETS_DEFAULT;
	gpe_shim_fanout = 2;
	form_quiet_cluster();
	run_ms(2 * GPE_DETECT_NS / SIM_MS);
}

/* Return the @n nodes from the rank @first on. */
static u32 ranks(u32 first, u32 n)
{
	u32 mask = 0;

	while (n--)
		mask |= bit(at_rank(first + n, 0));
	return mask;
}

static const struct gpe_group *group_at(u32 node)
{
	return gpe_group_by_name(&S.node[node].host.engine->ctx,
				 S.node[node].groups[0].base.name);
}

/* On each running node, the region of the group must have @size nodes. */
static void expect_region(u32 size, const char *what)
{
	u32 i;

	run_ms(SETTLE_MS);
	for (i = 0; i < S.n_nodes && !S.failed; i++) {
		if (!S.node[i].host.engine)
			continue;
		if (!group_at(i) ||
		    gpe_set_count(group_at(i)->region.mask) != size)
			fail("region", what);
	}
}

static void leave(u32 node)
{
	if (!S.failed)
		sim_leave(sock_of(node, 0));
	run_ms(SETTLE_MS);
}

/* Crash @node, and start it again when the others have gone on. */
static void restart(u32 node)
{
	crash(bit(node));
	expect_view(all() & ~bit(node), BOUND_MS, "the rest should continue");
	start(bit(node));
	expect_view(all(), 2 * BOUND_MS, "the node should return");
}

/* Send messages of all reliable orders from @sender. All @members must read them. */
static void expect_delivery(u32 sender, u32 members)
{
	u32 read[SIM_NODES], i;

	for (i = 0; i < S.n_nodes; i++)
		read[i] = sock_of(i, 0)->n_read;

	for (i = 0; i < MESSAGES && !S.failed && !sock_of(sender, 0)->pending;
	     i++) {
		sim_multicast(sock_of(sender, 0), between(GPE_FIFO, GPE_SAFE),
			      1000);
		run_ms(10);
	}
	run_ms(SETTLE_MS);

	for (i = 0; i < S.n_nodes && !S.failed; i++) {
		sim_read(&S.node[i], true);
		if ((members & bit(i)) &&
		    sock_of(i, 0)->n_read != read[i] + MESSAGES)
			fail("V11", "a member lacks messages");
	}
}

/* The member that takes a group over the threshold restarts, and so does its node. */
static void widespread_threshold(void)
{
	u32 node[NODES], last, i;

	form();
	for (i = 0; i < NODES; i++)
		node[i] = at_rank(i, 0);
	last = node[ENTER - 1];

	join_group(ranks(0, ENTER - 1), 0, false);
	expect_region(ENTER - 1,
		      "a group below the threshold has its own region");

	for (i = 0; i < RESTARTS; i++) {
		join_group(bit(last), 0, false);
		expect_region(NODES, "a group at the threshold uses all nodes");
		leave(last);
		expect_region(NODES, "the end of a member changes the region");
	}

	join_group(bit(last), 0, false);
	restart(last);
	expect_region(NODES, "the restart of a node changes the region");

	leave(node[STAY]);
	expect_region(NODES, "a group on half of the nodes keeps its region");
	leave(node[STAY - 1]);
	expect_region(STAY - 1, "a group on few nodes has its own region");
	join_group(bit(node[STAY - 1]) | bit(node[STAY]), 0, false);
	expect_region(STAY + 1, "the group returns below the threshold");
}

/*
 * A group becomes widespread by a log entry that the next proposer lacks, and the
 * coordinator crashes. So a newcomer finds that entry unapplied in its snapshot.
 */
static void widespread_replayed(void)
{
	u32 newcomer = NODES, coordinator, proposer, i;

	form();
	crash(bit(newcomer));
	expect_view(all() & ~bit(newcomer), BOUND_MS,
		    "the rest should continue");
	run_ms(2 * GPE_FLAP_MIN_NS / SIM_MS);
	coordinator = at_rank(0, 0);
	proposer = at_rank(1, 0);
	join_group(ranks(0, ENTER - 1), 0, false);

	for (i = 0; i < NODES; i++)
		tap_log(i, proposer, SIM_DROP);
	join_group(ranks(ENTER - 1, 1), 0, false);
	run_ms(SETTLE_MS);
	crash(bit(coordinator));
	start(bit(newcomer));
	await_proposer();
	tap_end();

	expect_view(all() & ~bit(coordinator), 2 * BOUND_MS,
		    "the newcomer should join");
	expect_region(NODES, "the group stays widespread");
}

/* A node turns discovery off. That takes effect with the next epoch, on all nodes. */
static void widespread_mixed(void)
{
	u32 members, late, plain, other;

	form();
	members = ranks(0, ENTER);
	late = ranks(ENTER - 1, 1);
	plain = at_rank(between(0, NODES - 2), 0);
	other = at_rank(NODES - 1, 0);

	join_group(members & ~late, 0, false);
	sim_node_bearer(&S.node[plain], true);
	run_ms(SETTLE_MS);
	join_group(late, 0, false);
	expect_region(NODES, "the setting counts as of the start of the epoch");
	expect_delivery(__ffs64(members), members);

	restart(other);
	expect_region(ENTER,
		      "a node without discovery is in no foreign region");
	expect_delivery(__ffs64(members), members);
}

/* @node, which has no member, must have got the messages, and have kept no trace of them. */
static void expect_bystander(u32 node)
{
	const struct gpe_group *grp = group_at(node);
	const struct gpe_credit *cr;

	if (counter_sum(bit(node), GPE_CNT_RX_IP_MULTICAST) < MESSAGES)
		fail("multicast", "a widespread group should use IP multicast");
	if (counter_sum(bit(node), GPE_CNT_MSG_DELIVERED) || grp->delivered)
		fail("region", "a node without members counts deliveries");
	if (S.node[node].payload)
		fail("region", "a node without members keeps stable messages");

	/* A node with a client has entries, for the credit that the client needs. */
	list_for_each_entry(cr, &grp->credit.entries, list)
		if (cr->rx_bytes)
			fail("region",
			     "a node without members is charged credit");
}

/* The sequencer has no socket of the group, and another node only a client. */
static void widespread_bystanders(void)
{
	u32 members, sequencer, client, last;

	form();
	sequencer = at_rank(0, 0);
	client = at_rank(1, 0);
	last = at_rank(NODES - 1, 0);
	members = ranks(NODES - ENTER, ENTER);
	join_group(members, 0, false);
	join_group(bit(client), 0, true);

	/* Each way to begin a view must leave those two nodes out: an epoch, and a join. */
	restart(last);
	expect_delivery(__ffs64(members & ~bit(last)), members & ~bit(last));
	join_group(bit(last), 0, false);
	expect_region(NODES, "the group should be widespread");
	expect_delivery(last, members);
	expect_delivery(client, members);

	run_ms(SETTLE_MS);
	if (S.failed)
		return;
	expect_bystander(sequencer);
	expect_bystander(client);
}

/*
 * All members send a message at once, and each message exceeds the fixed part of the backlog
 * limit. If two nodes without members had room only for different ones, none would become stable.
 */
static void widespread_backlog(void)
{
	enum { BACKLOG = 32768, LEN = 40000, ROUNDS = 10 };
	u32 members, round, i;

	form();
	members = ranks(0, ENTER);
	join_group(members, 0, false);
	expect_region(NODES, "the group should be widespread");

	gpe_shim_backlog = BACKLOG;
	for (round = 1; round <= ROUNDS && !S.failed; round++) {
		u32 first = __ffs64(members), read = sock_of(first, 0)->n_read;

		for (i = 0; i < S.n_nodes; i++)
			if (members & bit(i))
				sim_multicast(sock_of(i, 0), GPE_SAFE, LEN);
		run_ms(BOUND_MS);

		sim_read(&S.node[first], true);
		if (sock_of(first, 0)->n_read != read + ENTER)
			fail("V11",
			     "the nodes without members stall the group");
	}
	gpe_shim_backlog = GPE_BACKLOG_DEFAULT;
}

const struct sim_scenario sim_scenarios_widespread[] = {
	{ "widespread-threshold", "a member at the threshold restarts", NODES,
	  NODES, widespread_threshold },
	{ "widespread-replayed", "a newcomer replays the decisive join",
	  NODES + 1, NODES + 1, widespread_replayed },
	{ "widespread-mixed", "a node turns discovery off", NODES, NODES,
	  widespread_mixed },
	{ "widespread-bystanders", "the sequencer's node has no member", NODES,
	  NODES, widespread_bystanders },
	{ "widespread-backlog", "nodes without members fill their backlog",
	  NODES, NODES, widespread_backlog },
	{ 0 }
};
