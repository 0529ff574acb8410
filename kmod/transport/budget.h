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
#define GSK_SHARE_ALL	256
/* No node's share is less, however many there are. */
#define GSK_SHARE_LEAST	16

/**
 * struct gsk_turn - of one processor
 * @nr: counts turns
 * @nodes: how many have sent in this one
 * @before: and in the one before
 * @since: when it began, any unit
 */
struct gsk_turn {
	u64 nr;
	u32 nodes;
	u32 before;
	unsigned long since;
};

/**
 * struct gsk_share - of one node on one processor
 * @nr: number of the turn that @left belongs to, plus 1
 * @left: datagrams it may still send then
 */
struct gsk_share {
	u64 nr;
	int left;
};

/* A task has run: each node gets a new share. */
static inline void gsk_turn_next(struct gsk_turn *turn, unsigned long now)
{
	turn->since = now;
	if (!turn->nodes)
		return;
	turn->before = turn->nodes;
	turn->nodes = 0;
	turn->nr++;
}

/* How many datagrams this node may send now. */
static inline int gsk_share_left(struct gsk_turn *turn, struct gsk_share *share)
{
	u32 nodes;

	/* One more, since a share that has never been used has 0. */
	if (share->nr == turn->nr + 1)
		return share->left;
	turn->nodes++;
	nodes = turn->nodes > turn->before ? turn->nodes : turn->before;
	share->nr = turn->nr + 1;
	share->left = GSK_SHARE_ALL / nodes;
	if (share->left < GSK_SHARE_LEAST)
		share->left = GSK_SHARE_LEAST;
	return share->left;
}

#endif /* GSK_TRANSPORT_BUDGET_H */
