// SPDX-License-Identifier: GPL-2.0
/*
 * Checks the rule *Revalidation* of kmod/docs/protocol.rst. After a pause, a
 * node neither delivers nor accepts messages until it has heard from so many
 * nodes of its epoch that the rest cannot have excluded it. The engine is
 * stricter: it requires replies to new probes.
 */
#include "sim.h"

/* Return the time at which @epoch was first installed, or 0 if not before this step. */
static u64 epoch_start(u64 epoch)
{
	u32 i;

	for (i = S.n_epoch_starts; i--;)
		if (S.epoch_start[i].epoch == epoch)
			return S.epoch_start[i].at;
	return 0;
}

/* Record that a node has installed @epoch in the step that just ended. */
void pause_epoch(u64 epoch)
{
	if (epoch_start(epoch))
		return;
	S.epoch_start = realloc(S.epoch_start, (S.n_epoch_starts + 1) *
						       sizeof(*S.epoch_start));
	if (!S.epoch_start)
		abort();
	S.epoch_start[S.n_epoch_starts++] =
		(struct sim_epoch_start){ epoch, S.now };
}

/*
 * Detect a pause at the start of a step. A node whose clock was stopped too
 * cannot notice the pause, and need not revalidate.
 */
void pause_step(struct sim_node *n)
{
	u64 now = sim_clock(n);

	if (n->ran_at && now - n->ran_at > S.detect_ns / 2) {
		n->woke_at = S.now;
		n->heard = 0;
	}
	n->ran_at = now;
}

/* Record that @n is about to receive a packet that was sent at the time @sent. */
void pause_heard(struct sim_node *n, u32 path, u64 sent)
{
	u32 from = sim_path_node(path);

	if (n->woke_at && sent >= n->woke_at)
		n->heard |= 1ULL << from;
}

/*
 * Return true if the nodes from which @n has not heard since its pause form a
 * quorum. An epoch that began after the pause needs no revalidation.
 */
static bool unheard_have_quorum(const struct sim_node *n)
{
	struct gpe_node_info info;
	u64 unheard = 0;
	u32 i;

	gpe_node_info(n->host.engine, &info);
	if (!epoch_start(info.epoch) || epoch_start(info.epoch) >= n->woke_at)
		return false;
	for (i = 0; i < info.n_nodes; i++) {
		u32 id = info.nodes[i].id;

		if (sim_index(id) != n->index &&
		    !(n->heard >> sim_index(id) & 1))
			unheard |= BIT_ULL(i);
	}
	return primary_quorum(info.nodes, info.n_nodes, info.expected_votes,
			      unheard);
}

/* Check that @n may deliver a message or accept one; @what says which. */
void pause_check(struct sim_node *n, const char *what)
{
	if (!n->woke_at)
		return;
	if (!unheard_have_quorum(n))
		n->woke_at = 0;
	else
		sim_violation("revalidation",
			      "node %u %s after a pause, but has heard only "
			      "from %llx",
			      n->index, what, n->heard);
}
