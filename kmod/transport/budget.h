/* SPDX-License-Identifier: GPL-2.0 */
/*
 * How much softirqs may send on a processor before a task has its turn. One
 * softirq takes many packets, and for each of them there may be a whole burst
 * to send. The nodes that send there share the number: none can use up another
 * one's part. This file uses nothing of the kernel, so that unit tests can run
 * it.
 */
#ifndef GSK_TRANSPORT_BUDGET_H
#define GSK_TRANSPORT_BUDGET_H

/* Datagrams in one turn, for all nodes together; workers send the rest. */
#define GSK_BUDGET_TOTAL 256
/* No node's share is less, however many there are. */
#define GSK_BUDGET_MIN 16

/**
 * struct gsk_budget_round - of one processor
 * @nr: counts turns
 * @nodes: how many have sent in this one
 * @prev_nodes: and in the one before
 * @start: when it began, any unit
 */
struct gsk_budget_round {
	u64 nr;
	u32 nodes;
	u32 prev_nodes;
	unsigned long start;
};

/**
 * struct gsk_budget - of one node on one processor
 * @round: number of the turn that @left belongs to, plus 1
 * @left: datagrams it may still send then
 */
struct gsk_budget {
	u64 round;
	int left;
};

/* A task has run: each node gets a new share. */
static inline void gsk_budget_round_next(struct gsk_budget_round *turn,
					 unsigned long now)
{
	turn->start = now;
	if (!turn->nodes)
		return;
	turn->prev_nodes = turn->nodes;
	turn->nodes = 0;
	turn->nr++;
}

/* How many datagrams this node may send now. */
static inline int gsk_budget_left(struct gsk_budget_round *turn,
				  struct gsk_budget *share)
{
	u32 nodes;

	/* One more, since a share that has never been used has 0. */
	if (share->round == turn->nr + 1)
		return share->left;
	turn->nodes++;
	nodes = turn->nodes > turn->prev_nodes ? turn->nodes : turn->prev_nodes;
	share->round = turn->nr + 1;
	share->left = GSK_BUDGET_TOTAL / nodes;
	if (share->left < GSK_BUDGET_MIN)
		share->left = GSK_BUDGET_MIN;
	return share->left;
}

#endif /* GSK_TRANSPORT_BUDGET_H */
