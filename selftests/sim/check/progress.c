// SPDX-License-Identifier: GPL-2.0
/*
 * The progress of the healthy part; see "Rules of slow nodes" in protocol.rst. While a
 * minority is slow, the other nodes stay in the view and keep their leases, and no
 * view change wedges them for long.
 */
#include "sim.h"

#define STEP_NS (5 * SIM_MS)

static struct {
	u64 inc; /* 0: the node is not watched */
	u64 leases_lost;
	u64 normal_at; /* when it was last seen to be NORMAL */
} watched[SIM_NODES];

/* One second of the flush does not depend on the detection time. */
u64 progress_bound(void)
{
	return SIM_S + 5 * S.detect_ns / 3;
}

static u64 leases_lost(u32 i)
{
	return gpe_counters(S.node[i].host.engine)[GPE_CNT_LEASES_LOST];
}

void progress_watch(u64 healthy)
{
	u32 i;

	memset(watched, 0, sizeof(watched));
	for (i = 0; i < S.n_nodes; i++) {
		if (!(healthy & sim_bit(i)) || !S.node[i].host.engine)
			continue;
		watched[i].inc = S.node[i].host.engine->ctx.inc;
		watched[i].leases_lost = leases_lost(i);
		watched[i].normal_at = S.now;
	}
}

static void check_node(u32 i)
{
	const struct gpe_ctx *ctx = &S.node[i].host.engine->ctx;

	if (ctx->state == GPE_ST_NORMAL)
		watched[i].normal_at = S.now;

	if (ctx->inc != watched[i].inc)
		sim_violation("progress", "the healthy node %u was excluded", i);
	else if (leases_lost(i) != watched[i].leases_lost)
		sim_violation("progress", "the healthy node %u was suspended",
			      i);
	else if (S.now - watched[i].normal_at > progress_bound())
		sim_violation("progress",
			      "the healthy node %u is wedged for over %llu ms",
			      i, progress_bound() / SIM_MS);
}

void progress_run(u64 ns)
{
	u64 end = S.now + ns;
	u32 i;

	while (!S.failed && S.now < end) {
		sim_run(min(end, S.now + STEP_NS));
		for (i = 0; i < S.n_nodes && !S.failed; i++)
			if (watched[i].inc)
				check_node(i);
	}
}

/* Return true if the nodes in @mask have a majority of the votes that @info expects. */
static bool is_majority(u64 mask, const struct gpe_node_info *info)
{
	u32 i, votes = 0;

	for (i = 0; i < info->n_nodes; i++)
		if (mask & sim_bit(sim_index(info->nodes[i].id)))
			votes += info->nodes[i].votes;
	return info->expected_votes && 2 * votes > info->expected_votes;
}

void progress_check_random(void)
{
	struct sim_node *slow = &S.node[sim_rand(S.n_nodes)];
	struct sim_node *victim = &S.node[sim_rand(S.n_nodes)];
	u64 healthy = ~sim_bit(slow->index);
	struct gpe_node_info info;

	if (!slow->host.engine || !victim->host.engine)
		return;
	gpe_node_info(slow->host.engine, &info);
	if (!is_majority(healthy, &info))
		return;

	progress_watch(healthy);
	slow_fault_node(slow);
	progress_run(sim_rand(6 * S.detect_ns / SIM_MS) * SIM_MS);

	/* A crash needs a view change, in which the slow node may take part. */
	healthy &= ~sim_bit(victim->index);
	if (!S.failed && is_majority(healthy, &info)) {
		watched[victim->index].inc = 0;
		sim_node_crash(victim);
	}
	progress_run(3 * S.detect_ns + progress_bound());
}
