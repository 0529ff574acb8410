// SPDX-License-Identifier: GPL-2.0
/*
 * Checks the rule *Doubt* of kmod/docs/protocol.rst. A node that has stood
 * still delivers no message and accepts none until it has heard so many nodes
 * of its epoch that the others cannot have gone on without it. The engine asks
 * for more: answers to probes that it has sent since.
 */
#include "sim.h"

/* When the first node entered @epoch; 0: none has before this step. */
static u64 began_at(u64 epoch)
{
	u32 i;

	for (i = S.n_began; i--;)
		if (S.began[i].epoch == epoch)
			return S.began[i].at;
	return 0;
}

/* Called after the step in which a node has entered @epoch. */
void pause_epoch(u64 epoch)
{
	if (began_at(epoch))
		return;
	S.began = realloc(S.began, (S.n_began + 1) * sizeof(*S.began));
	if (!S.began)
		abort();
	S.began[S.n_began++] = (struct sim_began){ epoch, S.now };
}

/*
 * Called when a step begins. If the node's clock stood still as well, the node
 * cannot know that it was paused, and need not doubt.
 */
void pause_ran(struct sim_node *n)
{
	u64 now = sim_clock(n);

	if (n->ran_at && now - n->ran_at > S.detect_ns / 2) {
		n->woke_at = S.now;
		n->answered = 0;
	}
	n->ran_at = now;
}

/* Called before the engine gets a packet that was sent at @sent. */
void pause_heard(struct sim_node *n, u32 path, u64 sent)
{
	u32 from = sim_path_node(path);

	if (n->woke_at && sent >= n->woke_at)
		n->answered |= 1ULL << from;
}

/*
 * Could the nodes that it has not heard since it woke have gone on without it? Not
 * from an epoch that began after it woke.
 */
static bool others_go_on(const struct sim_node *n)
{
	struct gpe_node_info info;
	u64 left = 0;
	u32 i;

	gpe_node_info(n->engine, &info);
	if (!began_at(info.epoch) || began_at(info.epoch) >= n->woke_at)
		return false;
	for (i = 0; i < info.n_nodes; i++) {
		u32 id = info.nodes[i].id;

		if (id != n->index + 1 && !(n->answered >> (id - 1) & 1))
			left |= BIT_ULL(i);
	}
	return chain_quorum(info.nodes, info.n_nodes, info.expected_votes,
			    left);
}

/*
 * Called when the node delivers a message to a program, or accepts one from it.
 */
void pause_acts(struct sim_node *n, const char *what)
{
	if (!n->woke_at)
		return;
	if (!others_go_on(n))
		n->woke_at = 0;
	else
		sim_violation("pause",
			      "node %u %s after it stood still, and has heard "
			      "only %llx since",
			      n->index, what, n->answered);
}
