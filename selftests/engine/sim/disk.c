// SPDX-License-Identifier: GPL-2.0
/*
 * The stored epoch of an installed host. This follows gsock.service and
 * "gsockctl node track" (tools/gsockctl/config/epoch.c). A write takes time, can stall,
 * and is lost if the node crashes before its end.
 */
#include "sim.h"

/* The floor after a restart, and the limit, exceed the stored epoch by these. */
#define FLOOR_MARGIN BIT_ULL(40)
#define LIMIT_MARGIN BIT_ULL(39)

enum { WRITE_MS_MAX = 40, STALL_POLL_MS = 20 };

void disk_restore(struct sim_node *n, struct gpe_cfg *cfg)
{
	if (!S.stores_epochs)
		return;
	n->disk.writing = 0;
	cfg->epoch_limit = 1;
	if (n->disk.epoch)
		cfg->epoch_floor = n->disk.epoch + FLOOR_MARGIN;
}

static void finish_write_in(struct sim_node *n, u32 ms)
{
	sim_schedule(S.now + ms * SIM_MS, SIM_EV_DISK, n->index, n->starts,
		     NULL);
}

void disk_observe(struct sim_node *n, const struct gpe_node_info *info)
{
	if (!S.stores_epochs || n->disk.writing ||
	    info->max_epoch <= n->disk.epoch)
		return;
	n->disk.writing = info->max_epoch;
	finish_write_in(n, sim_draw(&n->rng, WRITE_MS_MAX));
}

void disk_finish_write(struct sim_node *n, u32 start)
{
	struct gpe_event ev = { .type = GPE_EV_CONFIG };
	struct gpe_cfg *cfg = &ev.config.cfg;

	if (!n->host.engine || start != n->starts)
		return;
	if (n->disk.stalled) {
		finish_write_in(n, STALL_POLL_MS);
		return;
	}
	n->disk.epoch = n->disk.writing;
	n->disk.writing = 0;

	*cfg = *gpe_settings(n->host.engine);
	if (cfg->epoch_limit >= n->disk.epoch + LIMIT_MARGIN / 2)
		return;
	sim_trace("node %u has stored epoch %llu", n->index, n->disk.epoch);
	cfg->epoch_limit = n->disk.epoch + LIMIT_MARGIN;
	ev.config.wall_ns = sim_wall(n);
	sim_node_step(n, &ev);
}

void disk_toggle_stall(struct sim_node *n)
{
	n->disk.stalled = !n->disk.stalled;
	sim_trace("node %u: its disk %s", n->index,
		  n->disk.stalled ? "stalls" : "works again");
}
