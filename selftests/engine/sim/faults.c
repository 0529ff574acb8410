// SPDX-License-Identifier: GPL-2.0
/*
 * Random fault injection. The seed determines the probability of each kind of
 * fault. The effect of a fault depends only on its number and kind, so the
 * shrinker can omit the others.
 */
#include <stddef.h>
#include "wire/packet.h"
#include "sim.h"

/* Faults that are undone later. Bits 8 and up of the argument hold the peer node. */
enum undo {
	UNDO_FLAP,
	UNDO_BEARER,
	UNDO_NOMEM,
	UNDO_PEER,
	UNDO_MTU,
	UNDO_CLONE,
};

static bool runs(const struct sim_node *n)
{
	return n->host.engine && n->paused_until <= S.now;
}

u32 sim_alive(void)
{
	u32 i, n = 0;

	for (i = 0; i < S.n_nodes; i++)
		n += !!S.node[i].host.engine;
	return n;
}

u32 sim_present(void)
{
	u32 i, n = 0;

	for (i = 0; i < S.n_nodes; i++)
		n += !S.node[i].absent;
	return n;
}

static u32 another(const struct sim_node *n)
{
	u32 i = sim_rand(S.n_nodes - 1);

	return i < n->index ? i : i + 1;
}

static void undo_in(struct sim_node *n, u32 ms, enum undo what, u32 to)
{
	sim_schedule(S.now + ms * SIM_MS, SIM_EV_UNDO, n->index, what | to << 8,
		     NULL);
}

/* ---- nodes ---- */

static void crash(struct sim_node *n)
{
	struct gpe_event bye = { .type = GPE_EV_GOODBYE };

	if (!n->host.engine || sim_alive() < 2)
		return;
	if (runs(n) && sim_chance(S.mix.goodbye)) {
		sim_trace("node %u sends GOODBYE", n->index);
		sim_node_step(n, &bye);
	}
	sim_node_crash(n);
}

/* Stop the applications and the node in good order, and start both again. */
static void restart(struct sim_node *n)
{
	struct gpe_event bye = { .type = GPE_EV_GOODBYE };

	if (!runs(n))
		return;
	sim_trace("node %u restarts in good order", n->index);
	sim_close(n, SIM_GROUPS);
	sim_node_step(n, &bye);
	sim_node_crash(n);
	sim_node_start(n);
}

/*
 * Reboot a majority of the nodes at once, beginning with @n. Some get another
 * id. If wall clocks fail in this run, theirs are set back by up to a day.
 */
static void reboot_majority(struct sim_node *n)
{
	u32 i;

	for (i = 0; i <= S.n_nodes / 2; i++) {
		struct sim_node *m = &S.node[(n->index + i) % S.n_nodes];

		if (!runs(m))
			continue;
		sim_node_crash(m);
		if (sim_chance(300))
			m->id = (m->id ? m->id : m->index + 1) + SIM_NODES;
		if (S.mix.wall)
			sim_wall_set(m, -(s64)sim_rand(86400) * (s64)SIM_S);
		sim_node_start(m);
	}
}

/* End the members of one group on all nodes that are in a view with a quorum. */
static void kill_all(struct sim_node *n)
{
	u32 group = sim_rand(S.n_groups);
	struct gpe_node_info info;

	sim_trace("the members of group %u end", group);
	for (n = S.node; n < S.node + S.n_nodes; n++) {
		if (!runs(n))
			continue;
		gpe_node_info(n->host.engine, &info);
		if (info.quorate)
			sim_close(n, group);
	}
}

static void forget(struct sim_node *n)
{
	if (runs(n))
		state_forget(n);
}

bool sim_delay_config(struct sim_node *n)
{
	if (!S.faults || !sim_node_chance(n, S.mix.late_config))
		return false;
	sim_trace("node %u is not configured yet", n->index);
	/* Standalone nodes number their epochs by their clocks, which differ. */
	n->clock.wall += 1000 * (n->index + 1);
	undo_in(n, sim_draw(&n->rng, 1000), UNDO_BEARER, 0);
	return true;
}

static void pause_for(struct sim_node *n, u32 ms, bool drop)
{
	n->paused_until = S.now + ms * SIM_MS;
	n->drop_paused = drop;
	sim_trace("node %u pauses for %u ms%s", n->index, ms,
		  drop ? ", and drops packets" : "");
}

static void pause(struct sim_node *n)
{
	if (runs(n))
		pause_for(n, sim_rand(2000), false);
}

static void suspend(struct sim_node *n)
{
	if (runs(n))
		pause_for(n, sim_rand(5000), true);
}

static void freeze(struct sim_node *n)
{
	if (!runs(n))
		return;
	pause_for(n, sim_rand(5000), sim_chance(500));
	sim_trace("node %u: its clock stops too", n->index);
	sim_clock_stop(n, n->paused_until);
	sim_node_rearm(n);
}

static void jump(struct sim_node *n)
{
	u32 ms = sim_rand(sim_chance(500) ? 400 : 10000);

	if (!runs(n))
		return;
	sim_trace("node %u: its clock jumps by %u ms", n->index, ms);
	sim_clock_jump(n, ms * SIM_MS);
	sim_node_rearm(n);
}

static void wall(struct sim_node *n)
{
	struct gpe_event ev = { .type = GPE_EV_CONFIG };
	struct gpe_node_info info;
	s64 s = (s64)sim_rand(20000) - 10000;

	if (sim_chance(500))
		s *= 20000;
	sim_wall_set(n, s * (s64)SIM_S);
	sim_trace("node %u: wall clock off by %lld s", n->index, s);
	if (!runs(n))
		return;
	gpe_node_info(n->host.engine, &info);
	ev.config.cfg = info.cfg;
	ev.config.wall_ns = sim_wall(n);
	sim_node_step(n, &ev);
}

static void nomem(struct sim_node *n)
{
	n->nomem = 1 + sim_rand(sim_chance(200) ? 1000 : 200);
	sim_trace("node %u: %u of 1000 allocations fail", n->index, n->nomem);
	undo_in(n, sim_rand(1500), UNDO_NOMEM, 0);
}

/* ---- snapshots, of the node that has a copy ---- */

static struct sim_node *original(void)
{
	return &S.node[S.node[SIM_COPY].index];
}

static void snapshot(struct sim_node *n)
{
	(void)n;
	if (S.copy == SIM_COPY_FOLLOWS && runs(original()) &&
	    original()->bearer)
		snapshot_take();
}

static void restore(struct sim_node *n)
{
	n = original();
	if (S.copy != SIM_COPY_TAKEN)
		return;
	if (n->host.engine)
		sim_node_crash(n);
	snapshot_resume(sim_chance(500));
}

static void clone(struct sim_node *n)
{
	n = original();
	if (S.copy != SIM_COPY_TAKEN || !n->host.engine)
		return;
	snapshot_resume(sim_chance(500));
	undo_in(n, sim_rand(2000), UNDO_CLONE, 0);
}

/* If @n and its clone both run, stop one of them. */
static void end_clone(struct sim_node *n)
{
	if (!snapshot_runs_for(n->index) || !n->host.engine)
		return;
	if (sim_chance(500)) {
		sim_node_crash(n);
		snapshot_poll();
		return;
	}
	sim_trace("node %u: its clone is stopped", n->index);
	snapshot_discard();
}

/* ---- links ---- */

static void cut(u64 from, u64 to)
{
	u32 a, b;

	for (a = 0; a < S.n_nodes; a++)
		for (b = 0; b < S.n_nodes; b++)
			if ((from & sim_bit(a)) && (to & sim_bit(b)))
				S.cut[a][b] = true;
}

static u64 random_nodes(void)
{
	u64 all = U64_MAX >> (64 - min(S.n_nodes, 64U));
	u64 mask = (u64)sim_rand(U32_MAX) << 32 | sim_rand(U32_MAX);

	return mask & all;
}

void sim_partition(struct sim_node *n)
{
	u64 side = random_nodes();

	(void)n;
	sim_trace("partition: %llx", side);
	cut(side, ~side);
	cut(~side, side);
}

static void cut_oneway(struct sim_node *n)
{
	u64 side = random_nodes();

	(void)n;
	sim_trace("cut: from %llx to the rest", side);
	cut(side, ~side);
}

static void cut_link(struct sim_node *n)
{
	u32 to = another(n);

	sim_trace("cut: from %u to %u", n->index, to);
	S.cut[n->index][to] = true;
}

static void cut_rx(struct sim_node *n)
{
	sim_trace("node %u cannot receive", n->index);
	cut(~sim_bit(n->index), sim_bit(n->index));
}

static void cut_tx(struct sim_node *n)
{
	sim_trace("node %u cannot send", n->index);
	cut(sim_bit(n->index), ~sim_bit(n->index));
}

static void flap(struct sim_node *n)
{
	u32 i;

	if (!n->flaps)
		n->flaps = 2 * (1 + sim_rand(6));
	n->flaps--;
	sim_trace("node %u: links %s", n->index, n->flaps & 1 ? "down" : "up");
	for (i = 0; i < S.n_nodes; i++) {
		S.cut[i][n->index] = n->flaps & 1;
		S.cut[n->index][i] = n->flaps & 1;
	}
	if (n->flaps)
		undo_in(n, 20 + sim_rand(600), UNDO_FLAP, 0);
}

static void lossy_link(struct sim_node *n)
{
	struct sim_link *l = &S.link[n->index][another(n)];

	l->loss = 100 + sim_rand(900);
	sim_trace("node %u: one link loses %u of 1000", n->index, l->loss);
}

/* Change the MTU of a link. The host learns of the change after a delay. */
static void mtu(struct sim_node *n)
{
	static const u32 sizes[] = { 576, 1280, 1472, 4000, 8972, 60000 };
	u32 to = another(n);

	S.link[n->index][to].mtu = sizes[sim_rand(ARRAY_SIZE(sizes))];
	S.link[n->index][to].unclamped = 0;
	sim_trace("from %u to %u: mtu %u", n->index, to,
		  S.link[n->index][to].mtu);
	undo_in(n, 1 + sim_rand(100), UNDO_MTU, to);
}

/* Create a PMTU black hole: a link drops large datagrams without an ICMP error. */
static void black_hole(struct sim_node *n)
{
	u32 to = another(n);

	S.link[n->index][to].pmtu = GPE_PMTU_MIN + sim_rand(1000);
	sim_trace("from %u to %u: datagrams above %u bytes are lost", n->index,
		  to, S.link[n->index][to].pmtu);
}

/* Toggle the node's interface to one of the networks. */
static void toggle_nic(struct sim_node *n)
{
	u32 network = sim_rand(S.n_networks);

	S.nic_down[network] ^= sim_bit(n->index);
	sim_trace("node %u: interface %u %s", n->index, network,
		  S.nic_down[network] & sim_bit(n->index) ? "down" : "up");
}

/* Make a link drop some or all stream packets of certain types, but no heartbeats. */
static void type_loss(struct sim_node *n)
{
	static const u32 kinds[] = {
		BIT(GPE_PK_DATA), BIT(GPE_PK_ACK), BIT(GPE_PK_STATUS),
		BIT(GPE_PK_CREDIT), BIT(GPE_PK_N) - BIT(GPE_PK_DATA),
	};
	u32 to = another(n);
	struct sim_link *l = &S.link[n->index][to];

	l->drop_types = kinds[sim_rand(ARRAY_SIZE(kinds))];
	l->drop_rate = sim_chance(500) ? 1000 : 300 + sim_rand(700);
	sim_trace("from %u to %u: %u of 1000 packets of types %x are lost",
		  n->index, to, l->drop_rate, l->drop_types);
}

static void toggle_mcast(struct sim_node *n)
{
	if (sim_chance(500))
		S.mcast_cut ^= BIT_ULL(n->index);
	else
		S.mcast_cut = S.mcast_cut ? 0 : U64_MAX;
	sim_trace("IP multicast does not reach %llx", S.mcast_cut);
}

static void bearer(struct sim_node *n)
{
	if (!runs(n) || !n->bearer)
		return;
	sim_trace("node %u: bearer removed", n->index);
	sim_node_bearer(n, false);
	undo_in(n, sim_rand(3000), UNDO_BEARER, 0);
}

static void peer(struct sim_node *n)
{
	u32 to = another(n);

	if (!runs(n) || S.node[to].absent)
		return;
	sim_trace("node %u: address of %u removed", n->index, to);
	sim_node_peer(n, to, false);
	undo_in(n, 1 + sim_rand(2000), UNDO_PEER, to);
}

static void restore_links(struct sim_node *n)
{
	u32 a, b;

	(void)n;
	memset(S.cut, 0, sizeof(S.cut));
	memset(S.nic_down, 0, sizeof(S.nic_down));
	for (a = 0; a < S.n_nodes; a++)
		for (b = 0; b < S.n_nodes; b++)
			S.link[a][b].loss = S.link[a][b].pmtu =
				S.link[a][b].drop_types = S.link[a][b].rate = 0;
	sim_trace("all links are up");
}

static void start(struct sim_node *n)
{
	if (!n->host.engine && n->paused_until <= S.now)
		sim_node_start(n);
}

/* ---- scheduling ---- */

static const u32 always = 1000, third = 300;

static const struct {
	const u32 *chance;
	void (*make)(struct sim_node *n);
} faults[] = {
	{ &always, start },
	{ &third, restore_links },
	{ &S.mix.crash, crash },
	{ &S.mix.pause, pause },
	{ &S.mix.suspend, suspend },
	{ &S.mix.freeze, freeze },
	{ &S.mix.jump, jump },
	{ &S.mix.wall, wall },
	{ &S.mix.nomem, nomem },
	{ &S.mix.partition, sim_partition },
	{ &S.mix.oneway, cut_oneway },
	{ &S.mix.link, cut_link },
	{ &S.mix.no_rx, cut_rx },
	{ &S.mix.no_tx, cut_tx },
	{ &S.mix.flap, flap },
	{ &S.mix.lossy_link, lossy_link },
	{ &S.mix.mtu, mtu },
	{ &S.mix.bearer, bearer },
	{ &S.mix.peer, peer },
	{ &S.mix.black_hole, black_hole },
	{ &S.mix.nic, toggle_nic },
	{ &S.mix.type_loss, type_loss },
	{ &S.mix.restart, restart },
	{ &S.mix.reboot, reboot_majority },
	{ &S.mix.kill_all, kill_all },
	{ &S.mix.forget, forget },
	{ &S.mix.replay, attack_random_replay },
	{ &S.mix.redirect, attack_random_redirect },
	{ &S.mix.reflect, attack_random_reflect },
	{ &S.mix.relay, attack_random_relay },
	{ &S.mix.restore, restore },
	{ &S.mix.clone, clone },
	{ &S.mix.snapshot, snapshot },
	{ &S.mix.upgrade, sim_fault_upgrade },
	{ &S.mix.set_version, sim_fault_set_version },
	{ &S.mix.mcast, toggle_mcast },
	{ &S.mix.disk, disk_toggle_stall },
	{ &S.mix.slow_node, slow_fault_node },
	{ &S.mix.slow_link, slow_fault_link },
	{ &S.mix.slow_node, slow_end },
	{ &S.mix.address, address_fault },
};

void sim_fault(void)
{
	u64 was = S.rng;
	u32 i, nr = S.n_faults++;

	if (!S.faults)
		return;
	sim_rng_select(SIM_FAULT, nr, 0, 0);
	sim_schedule(S.now + (50 + sim_rand(400)) * SIM_MS * S.fault_spacing,
		     SIM_EV_FAULT, 0, 0, NULL);
	for (i = 0; i < ARRAY_SIZE(faults) && !S.failed; i++) {
		sim_rng_select(SIM_FAULT, nr, i + 1, 0);
		if (sim_chance(*faults[i].chance) &&
		    sim_enabled(SIM_FAULT, 0, nr, i))
			faults[i].make(&S.node[sim_rand(S.n_nodes)]);
	}
	S.rng = was;
}

void sim_undo(struct sim_node *n, u32 what)
{
	u64 was = sim_rng_select(SIM_UNDO, n->index, what, S.n_faults);
	u32 to = what >> 8;

	if (n->paused_until > S.now) {
		sim_schedule(n->paused_until, SIM_EV_UNDO, n->index, what,
			     NULL);
		return;
	}
	switch ((enum undo)(what & 0xff)) {
	case UNDO_FLAP:
		if (S.faults)
			flap(n);
		break;
	case UNDO_BEARER:
		if (n->host.engine && !n->bearer)
			sim_node_configure(n);
		break;
	case UNDO_NOMEM:
		n->nomem = 0;
		break;
	case UNDO_PEER:
	case UNDO_MTU:
		if (n->host.engine)
			sim_node_peer(n, to, true);
		break;
	case UNDO_CLONE:
		end_clone(n);
		break;
	}
	S.rng = was;
}

static void heal_node(struct sim_node *n)
{
	u32 i;

	n->flaps = 0;
	n->nomem = 0;
	n->disk.stalled = false;
	if (n->paused_until > S.now) {
		S.late_at = max(S.late_at, n->paused_until);
		/* The pause may have deferred a boot. */
		if (S.operator && !n->host.engine)
			S.booted_at = max(S.booted_at, n->paused_until);
		n->paused_until = S.now;
		sim_clock_resume(n);
		if (n->host.engine)
			sim_node_rearm(n);
	}
	if (!n->host.engine)
		return;
	if (!n->bearer)
		sim_node_bearer(n, true);
	for (i = 0; i < S.n_nodes; i++)
		sim_node_peer(n, i, true);
}

/*
 * End all faults and attacks: restore the links, resume paused nodes and restart
 * crashed ones. Some nodes stay down, until repair_hosts() finds that they are needed.
 */
void sim_heal(void)
{
	u32 i;

	S.healed = S.now;
	S.faults = false;
	S.working = false;
	S.rate = 0;
	restore_links(NULL);
	sim_trace("faults end");
	S.copied = 0;
	end_clone(original());
	if (S.copy != SIM_COPY_RUNS)
		snapshot_discard();
	for (i = 0; i < S.n_nodes; i++) {
		slow_end(&S.node[i]);
		heal_node(&S.node[i]);
	}
	if (S.operator)
		repair_files();
	if (slow_network_defeats_lease())
		slow_raise_detection(S.rtt_ns);
	if (S.migration)
		address_follow_names();
	for (i = 0; i < S.n_nodes; i++)
		if (!S.node[i].host.engine && sim_chance(600))
			sim_node_start(&S.node[i]);
}
