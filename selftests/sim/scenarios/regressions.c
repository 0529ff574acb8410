// SPDX-License-Identifier: GPL-2.0
/*
 * Regression scenarios for bugs that random runs hit in at most one of 10,000
 * seeds. Each is the shrunk form of such a run.
 */
#include "scenarios/steps.h"
#include "scenarios/scenario.h"

/*
 * A node with half of the votes accepts a view, and pauses. The others install
 * that view and then exclude the node. It resumes, and finds the decision in
 * its queue.
 */
static void voted_paused(void)
{
	const u32 leads = 0, votes = 1, joins = 2;

	S.none = true;
	S.node[leads].votes = 1;
	S.node[votes].votes = 2;
	S.node[joins].votes = 3;
	start(bit(leads));
	settle(bit(leads), FORM + BOUND,
	       "the first node should form a cluster");
	start(bit(votes));
	settle(bit(leads) | bit(votes), FORM + BOUND,
	       "a node with more votes should be let in");
	pass(500);
	tap(votes, leads, GPE_PK_ACCEPTED, SIM_PASS);
	tap(leads, votes, GPE_PK_INSTALL, SIM_DROP);
	start(bit(joins));
	await_said(votes, leads, GPE_PK_ACCEPTED, FORM + BOUND);
	stand_still(bit(votes), between(2000, 5000));
	tap_end();
	settle(bit(leads) | bit(joins), BOUND, "the others should go on");
	pass(5000);
	healed(GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * All nodes are suspended. The senior reaches the others before they reach each
 * other, and starts a formation. By the time of its ACCEPT, the others have
 * regained a quorum. They still accept the formation, and then the senior
 * crashes.
 */
static void formation_lost(void)
{
	u32 i, senior, rest;

	cluster();
	senior = at_rank(0, 0);
	rest = all() & ~bit(senior);
	cut(all(), all(), true);
	for (i = 0; i < S.n_nodes; i++)
		becomes(i, GPE_ST_SUSPENDED, BOUND, "all should be suspended");
	pass(sim_rand(1000));
	for (i = 0; i < S.n_nodes; i++)
		if (i != senior)
			tap(i, senior, GPE_PK_ACCEPTED, SIM_DROP);
	split(bit(senior), false);
	await_said(senior, (senior + 1) % S.n_nodes, GPE_PK_PREPARE, BOUND);
	cut(all(), all(), false);
	await_said((senior + 1) % S.n_nodes, senior, GPE_PK_ACCEPTED, BOUND);
	pass(1);
	crash(bit(senior));
	settle(rest, BOUND + 2 * GPE_BACKOFF_MAX_NS / SIM_MS,
	       "the leader dies: the others should form a cluster");
	start(bit(senior));
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * One node expects so many votes that a formation needs all nodes. The
 * formation is accepted but not decided. Then that node crashes, and the others
 * expect the right number.
 */
static void formation_large(void)
{
	u32 i, wrong = S.n_nodes - 1;
	struct gpe_cfg cfg;

	start(all());
	cfg = info_of(wrong).cfg;
	cfg.expected_votes = 2 * S.n_nodes - 1;
	cfg_set(wrong, &cfg);
	for (i = 1; i < S.n_nodes; i++)
		tap(i, 0, GPE_PK_ACCEPTED, SIM_DROP);
	for (i = 1; i < S.n_nodes; i++)
		await_said(i, 0, GPE_PK_ACCEPTED, FORM + BOUND);
	crash(bit(wrong));
	tap_end();
	settle(all() & ~bit(wrong), BOUND + 2 * GPE_BACKOFF_MAX_NS / SIM_MS,
	       "the others should form a cluster");
	start(bit(wrong));
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * Node 2 is included in a formation, and misses its decision. It accepts a
 * later formation, whose other nodes crash. It must not enter the first one,
 * which has no quorum without it.
 */
static void formation_twice(void)
{
	const u32 first = bit(0) | bit(1), second = bit(3) | bit(4);
	u32 i;

	tap(0, 2, GPE_PK_ACCEPT, SIM_DROP);
	for (i = 0; i < 4; i++)
		tap(i, 2, GPE_PK_INSTALL, SIM_DROP);
	start(first | bit(2) | bit(3));
	await_epoch(1, 0, FORM + BOUND);
	crash(bit(3));
	cut(first, second, true);
	cut(second, first, true);
	for (i = 2; i < 5; i++) {
		tap(i, 3, GPE_PK_ACCEPTED, SIM_DROP);
		tap(i, 4, GPE_PK_ACCEPTED, SIM_DROP);
	}
	start(second);
	await_said(2, 3, GPE_PK_ACCEPTED, FORM + 2 * BOUND);
	crash(second);
	tap_end();
	settle(first | bit(2), 2 * BOUND + 2 * GPE_BACKOFF_MAX_NS / SIM_MS,
	       "the three that are left should form a cluster");
	start(second);
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/*
 * Policy none. The junior of two nodes pauses and the senior crashes, so the
 * junior can never revalidate its epoch. Then it meets an older cluster.
 */
static void doubt_left(void)
{
	const u32 older = bit(0), senior = bit(1), junior = bit(2);

	S.none = true;
	split(older, true);
	start(older);
	settle(older, FORM + BOUND, "the first node should form a cluster");
	start(senior);
	settle(senior, FORM + BOUND, "the second node should form another");
	start(junior);
	settle(senior | junior, FORM + BOUND, "the third should be let in");
	stand_still(junior, between(500, 1000));
	crash(senior);
	split(older, false);
	settle(older | junior, 1000 + BOUND, "the two should be one cluster");
	start(senior);
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

static u32 deaf_one, deaf_heard;

/* Drop every other DATA packet to @lagging_node, and all its ACKs. */
static enum sim_tap every_other(u32 from, u32 to,
				const struct gpe_shim_buf *buf)
{
	u8 type = buf->data[3];

	if (from == deaf_one && type == GPE_PK_ACK)
		return SIM_DROP;
	if (to == deaf_one && type == GPE_PK_DATA)
		return deaf_heard++ & 1 ? SIM_DROP : SIM_PASS;
	return SIM_PASS;
}

/* When a node crashes, a survivor lacks more items than it can request in one step. */
static void much_lacking(void)
{
	u32 dies;

	S.n_groups = 1;
	S.n_socks = 2;
	S.mix.send = 300;
	S.mix.leave = 0;
	S.mix.crowd = 0;
	S.mix.one = 0;
	S.mix.lazy = 0;
	cluster();
	deaf_one = sim_rand(S.n_nodes);
	dies = (deaf_one + 1 + sim_rand(S.n_nodes - 1)) % S.n_nodes;
	sim_trace("-- node %u gets every other packet", deaf_one);
	S.tap = every_other;
	pass(between(300, 600));
	crash(bit(dies));
	becomes(deaf_one, GPE_ST_WEDGED, BOUND, "the node should promise");
	S.tap = NULL;
	S.working = false;
	settle(all() & ~bit(dies), BOUND, "the others should go on");
}

/*
 * A node runs as a singleton with its wall clock decades ahead. When it
 * returns, the view ids that its members read must still increase.
 */
static void clock_ahead(void)
{
	u32 a = sim_rand(S.n_nodes);

	cluster();
	wall_set(a, 30 * 365 * 86400000LL);
	sim_node_bearer(&S.node[a], false);
	settle(all() & ~bit(a), BOUND, "the others should go on");
	pass(between(300, 600));
	sim_node_bearer(&S.node[a], true);
	healed(FORM + GPE_FLAP_MIN_NS / SIM_MS);
}

/* The last ACK from node 1 to node 0, and the number of DATA packets lost to node 2. */
static struct gpe_shim_buf *old_ack;
static u32 tail_lost;

static enum sim_tap lose_tail(u32 from, u32 to, const struct gpe_shim_buf *buf)
{
	u8 type = buf->data[3];

	if (from == 1 && to == 0 && type == GPE_PK_ACK) {
		if (old_ack)
			gpe_buf_put(old_ack);
		old_ack = (struct gpe_shim_buf *)buf;
		gpe_buf_get(old_ack);
	}
	if (from != 0 || to != 2 || (type != GPE_PK_DATA && type != GPE_PK_STATUS))
		return SIM_PASS;
	tail_lost += type == GPE_PK_DATA;
	return SIM_DROP;
}

/*
 * One receiver loses the tail of a stream, which it cannot NACK. Meanwhile the
 * network duplicates an ACK of another receiver at intervals shorter than the
 * retransmission timeout.
 */
static void old_acks(void)
{
	u64 items;
	u32 i;

	S.n_groups = 1;
	S.spans[0] = all();
	S.mix = (struct sim_mix){ .send = 200, .late = 1, .level[GPE_FIFO] = 1 };
	cluster();
	old_ack = NULL;
	tail_lost = 0;
	S.tap = lose_tail;
	pass(100);
	S.working = false;
	pass(50);
	S.tap = NULL;
	if (!old_ack)
		return;
	for (i = 0; i < BOUND; i++) {
		gpe_buf_get(old_ack);
		sim_at(S.now + i * SIM_MS, SIM_EV_PACKET, 0, sim_path(1, 0), old_ack);
	}
	gpe_buf_put(old_ack);
	items = counted(bit(2), GPE_CNT_RX_ITEMS);
	pass(BOUND);
	if (tail_lost && counted(bit(2), GPE_CNT_RX_ITEMS) == items)
		failed("V11", "the last items should be sent again");
}

const struct sim_scenario sim_scenarios_regressions[] = {
	{ "voted-paused", "a node votes for a view, and stands still", 3, 3,
	  voted_paused },
	{ "formation-lost", "the leader of a formation dies", 3, 7,
	  formation_lost },
	{ "formation-large", "a formation that expects too many votes fails", 3,
	  7, formation_large },
	{ "formation-twice",
	  "a node has a seat in one formation, votes for another", 5, 5,
	  formation_twice },
	{ "doubt-left", "policy none, no node can end a doubt", 3, 3,
	  doubt_left },
	{ "much-lacking", "a node lacks many items when another dies", 10, 10,
	  much_lacking },
	{ "clock-ahead", "a node joins whose clock is decades ahead", 3, 5,
	  clock_ahead },
	{ "old-acks", "an old confirmation comes again and again", 3, 3,
	  old_acks },
	{ 0 }
};
