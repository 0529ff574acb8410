// SPDX-License-Identifier: GPL-2.0
/*
 * An administrator who upgrades and rolls back nodes in any order, and changes their
 * version settings at any time. After the faults, the same administrator follows the
 * advice of `gsockctl status` about nodes that are refused.
 */
#include "sim.h"

/* The number of protocol versions in a run. */
enum { VERSIONS = 4 };

/* Draw the range of a module. Most ranges are close to that of the last draw. */
static void draw_range(struct gpe_proto *proto)
{
	u32 max = sim_chance(800) ? proto->max - 1 + sim_rand(3) :
				    GPE_VERSION_FIRST + sim_rand(VERSIONS);

	proto->max = clamp_t(u32, max, GPE_VERSION_FIRST,
			     GPE_VERSION_FIRST + VERSIONS - 1);
	proto->min =
		max_t(u32, GPE_VERSION_FIRST,
		      proto->max - (sim_chance(100) ? 0 : 1 + sim_rand(2)));
}

void sim_upgrade_setup(bool plain)
{
	u64 was = sim_rng_select(SIM_SETUP, 20, 0, 0);
	u8 max = GPE_VERSION_FIRST + sim_rand(VERSIONS);
	u32 i;

	/* A snapshot would bring back the versions of an earlier start. */
	if (!plain && !S.copied && sim_chance(250)) {
		S.mix.upgrade = 1 + sim_rand(400);
		S.mix.set_version = sim_chance(400) ? 0 : sim_rand(1000);
	}
	for (i = 0; i < S.n_nodes; i++) {
		struct gpe_proto *proto = &S.node[i].proto;

		*proto = (struct gpe_proto){ GPE_VERSION_MIN, GPE_VERSION_MAX,
					     0 };
		if (!S.mix.upgrade)
			continue;
		proto->max = max;
		draw_range(proto);
	}
	S.rng = was;
}

void sim_install(struct sim_node *n, u8 min, u8 max)
{
	struct gpe_event bye = { .type = GPE_EV_GOODBYE };

	sim_trace("node %u gets versions %u to %u", n->index, min, max);
	if (n->host.engine && sim_node_chance(n, 700))
		sim_node_step(n, &bye);
	if (n->host.engine)
		sim_node_crash(n);
	n->proto.min = min;
	n->proto.max = max;
	if (!gpe_speaks(&n->proto, n->proto.set))
		n->proto.set = 0;
	sim_node_start(n);
}

void sim_set_version(struct sim_node *n, u8 version)
{
	struct gpe_event ev = { .type = GPE_EV_CONFIG };

	sim_trace("node %u sets version %u", n->index, version);
	n->proto.set = version;
	ev.config.cfg = *gpe_settings(n->host.engine);
	ev.config.cfg.proto.set = version;
	ev.config.wall_ns = sim_wall(n);
	sim_node_step(n, &ev);
}

void sim_fault_upgrade(struct sim_node *n)
{
	struct gpe_proto proto = n->proto;

	draw_range(&proto);
	if (n->paused_until <= S.now)
		sim_install(n, proto.min, proto.max);
}

void sim_fault_set_version(struct sim_node *n)
{
	u8 version = n->proto.min + sim_rand(n->proto.max - n->proto.min + 1);

	if (n->host.engine && n->paused_until <= S.now)
		sim_set_version(n, sim_chance(300) ? 0 : version);
}

/*
 * Return true if the nodes wait for the administrator before they use @version. They
 * must not if all are running, and have set no lower version.
 */
static bool needs_setting(u8 version)
{
	bool needed = sim_alive() < sim_present();
	const struct sim_node *n;

	for (n = S.node; n < S.node + S.n_nodes; n++)
		needed |= n->host.engine && n->proto.set &&
			  n->proto.set < version;
	return needed;
}

bool sim_upgrade_repair(void)
{
	u8 highest_min = 0, highest_used = 0, lowest_used = U8_MAX, need;
	struct gpe_node_info info;
	bool acted = false;
	struct sim_node *n;

	for (n = S.node; S.mix.upgrade && n < S.node + S.n_nodes; n++) {
		if (!n->host.engine)
			continue;
		gpe_node_info(n->host.engine, &info);
		highest_min = max(highest_min, n->proto.min);
		highest_used = max(highest_used, info.version);
		lowest_used = min_t(u8, lowest_used, info.version ?: U8_MAX);
	}
	need = max(highest_min, highest_used);
	for (n = S.node; n < S.node + S.n_nodes; n++) {
		if (n->host.engine && n->proto.max < need) {
			sim_install(n, n->proto.min, need);
			acted = true;
		}
	}
	if (lowest_used >= highest_min || !needs_setting(highest_min))
		return acted;
	for (n = S.node; n < S.node + S.n_nodes; n++) {
		if (n->host.engine && n->proto.set < highest_min) {
			sim_set_version(n, highest_min);
			acted = true;
		}
	}
	return acted;
}
