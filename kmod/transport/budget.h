/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Transmit budget: limits the datagrams that softirqs send on one CPU in a
 * round, which lasts until a task transmits there, or for at most 20 ms. One
 * softirq receives many packets, and each can trigger a whole burst. Each
 * active node (network namespace) gets an equal share, so that no node can
 * starve another. This file has no kernel dependencies, for the unit tests.
 */
#ifndef GSK_TRANSPORT_BUDGET_H
#define GSK_TRANSPORT_BUDGET_H

/* Datagrams per round for all nodes together; workers send the rest. */
#define GSK_BUDGET_TOTAL 256
/* Minimum share of a node, however many nodes are active. */
#define GSK_BUDGET_MIN 16

/**
 * struct gsk_budget_round - the current round of a CPU
 * @nr: round number
 * @nodes: number of nodes that have sent in this round
 * @prev_nodes: the same for the previous round
 * @start: start time, in the caller's unit
 */
struct gsk_budget_round {
	u64 nr;
	u32 nodes;
	u32 prev_nodes;
	unsigned long start;
};

/**
 * struct gsk_budget - the budget of one node on one CPU
 * @round: number of the round to which @left applies, plus 1; 0 if never used
 * @left: datagrams that the node may still send in that round
 */
struct gsk_budget {
	u64 round;
	int left;
};

/* Start a new round, in which each node gets a new share. */
static inline void gsk_budget_round_next(struct gsk_budget_round *round,
					 unsigned long now)
{
	round->start = now;
	if (!round->nodes)
		return;
	round->prev_nodes = round->nodes;
	round->nodes = 0;
	round->nr++;
}

/* Return the number of datagrams that a node may still send in this round. */
static inline int gsk_budget_left(struct gsk_budget_round *round,
				  struct gsk_budget *budget)
{
	u32 nodes;

	if (budget->round == round->nr + 1)
		return budget->left;
	round->nodes++;
	nodes = round->nodes > round->prev_nodes ? round->nodes :
						   round->prev_nodes;
	budget->round = round->nr + 1;
	budget->left = GSK_BUDGET_TOTAL / nodes;
	if (budget->left < GSK_BUDGET_MIN)
		budget->left = GSK_BUDGET_MIN;
	return budget->left;
}

#endif /* GSK_TRANSPORT_BUDGET_H */
