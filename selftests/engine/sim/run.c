// SPDX-License-Identifier: GPL-2.0
/*
 * One simulated run. The seed determines the cluster, the workload and the
 * fault probabilities. Safety is checked throughout. After the faults have
 * ended, the cluster must converge within the bound of V11.
 */
#include "sim.h"
#include "history.h"
#include "cluster/reconfig.h"
#include "scenarios/scenario.h"

/*
 * Draw a probability below @limit. It is 0 in 40 % of the cases, so that many
 * runs combine only a few kinds of faults.
 */
static u32 draw(u32 limit)
{
	return sim_chance(400) ? 0 : sim_rand(limit);
}

/* Like draw(), but 0 in 75 % of the cases. */
static u32 rare(u32 limit)
{
	return sim_chance(750) ? 0 : sim_rand(limit);
}

/*
 * Return true for an unusually large cluster. Heartbeats grow quadratically
 * with the number of nodes, so such a run costs as much as a hundred others.
 */
static bool big(void)
{
	return S.n_nodes > SIM_NODES_TYPICAL;
}

static void draw_mix(void)
{
	static u32 *const noise[] = {
		&S.mix.loss,	      &S.mix.dup,     &S.mix.reorder,
		&S.mix.corrupt,	      &S.mix.stale,   &S.mix.big,
		&S.mix.slow_consumer, &S.mix.unicast, &S.mix.defer,
	};
	u32 i, sum = 0;

	S.mix = (struct sim_mix){
		.loss = draw(200),
		.dup = draw(100),
		.reorder = draw(300),
		.corrupt = rare(2000),
		.crash = draw(200),
		.goodbye = draw(500),
		.pause = draw(200),
		.suspend = rare(150),
		.freeze = rare(150),
		.jump = rare(200),
		.wall = rare(200),
		.partition = draw(300),
		.oneway = draw(200),
		.link = rare(400),
		.no_rx = rare(200),
		.no_tx = rare(200),
		.flap = rare(200),
		.lossy_link = rare(400),
		.mtu = rare(300),
		.bearer = rare(150),
		.peer = rare(100),
		.nomem = rare(300),
		.stale = rare(20),
		.leave = 1 + draw(50),
		.big = draw(100),
		.slow_consumer = draw(800),
		.send = 20 + sim_rand(200),
		.unicast = draw(200),
		.defer = draw(900),
		.defer_ms = 1 + sim_rand(sim_chance(200) ? 40 : 2),
	};
	for (i = 0; i < ARRAY_SIZE(noise); i++)
		if (*noise[i] && !sim_enabled(SIM_MIX, 0, 0, i))
			*noise[i] = 0;
	if (big())
		S.mix.send = 1 + S.mix.send * SIM_NODES_TYPICAL / S.n_nodes;

	/* The weight of FIFO is the sum of two draws. */
	while (!sum) {
		u32 more_fifo = draw(100);

		for (i = GPE_FIFO; i <= GPE_SAFE; i++)
			sum += S.mix.level[i] = draw(100);
		S.mix.level[GPE_FIFO] += more_fifo;
		sum += more_fifo;
	}
}

/*
 * Draw the nodes on which a group has members: all, a random subset, or one or
 * two. This produces many different regions.
 */
static u64 draw_group_nodes(void)
{
	u64 all = U64_MAX >> (64 - min(S.n_nodes, 64U));
	u64 mask = (u64)sim_rand(U32_MAX) << 32 | sim_rand(U32_MAX);

	if (sim_chance(400))
		return all;
	if (sim_chance(300))
		mask = sim_bit(sim_rand(S.n_nodes));
	return all & (mask | sim_bit(sim_rand(S.n_nodes)));
}

static u32 draw_nodes(u32 nodes)
{
	u32 usual = 2 + sim_rand(SIM_NODES_TYPICAL - 1);
	u32 many = SIM_NODES_TYPICAL + 1 +
		   sim_rand(1 + sim_rand(SIM_NODES_DRAWN - SIM_NODES_TYPICAL));

	if (nodes)
		return nodes;
	return sim_chance(10) ? many : usual;
}

static void draw_network(bool plain)
{
	static const u32 sizes[] = { 1280, 1472, 1472, 1472, 8972 };
	u32 mtu = sizes[sim_rand(ARRAY_SIZE(sizes))];
	u32 a, b, delay = 20000 + sim_rand(!plain && sim_chance(200) ?
						   5000000 : 200000);

	for (a = 0; a < S.n_nodes; a++)
		for (b = 0; b < S.n_nodes; b++)
			S.link[a][b].mtu = mtu;
	sim_delays(delay);
	if (plain || sim_chance(700))
		return;
	/* Enough bandwidth for heartbeats and some messages. */
	S.rate = (2 + sim_rand(60)) * 1000000ULL * DIV_ROUND_UP(S.n_nodes, 7);
	S.queue = 100000 + sim_rand(1000000);
}

/* Draw the votes of a supplied record; in many runs each node has one. */
static void draw_votes(bool equal)
{
	u32 i;

	sim_rng_select(SIM_SETUP, 1, 0, 0);
	equal |= sim_chance(400);
	for (i = 0; i < S.n_nodes; i++)
		S.node[i].votes = equal ? 1 : 1 + sim_rand(3);
}

/*
 * Draw the optional features: discovery, high latency, reduced engine limits,
 * clients, best-effort messages, datagram groups and MSG_MORE.
 */
static void draw_features(bool plain)
{
	u64 was = sim_rng_select(SIM_SETUP, 2, 0, 0);

	S.discovery = !plain && sim_chance(100);
	if (S.discovery)
		S.mix.peer = 0;
	S.mix.black_hole = rare(200);
	/* A few networks have satellite latencies, up to 3 s one way. */
	if (!plain && sim_chance(30))
		sim_delays(SIM_MS << sim_rand(12));
	gpe_shim_sets_max = GPE_SETS_DEFAULT;
	if (!plain && sim_chance(250))
		gpe_shim_sets_max = sim_rand(4);
	/*
	 * Simulated groups are small, so lower the size at which views are rate
	 * limited, and vary the delay.
	 */
	S.mix.mass_change = rare(60);
	gpe_shim_large_group = GPE_LARGE_GROUP_DEFAULT;
	gpe_shim_large_group_ns = GPE_LARGE_GROUP_NS_DEFAULT;
	if (sim_chance(400)) {
		gpe_shim_large_group = sim_rand(6);
		gpe_shim_large_group_ns = sim_rand(2 * SIM_MS);
	}
	S.mix.type_loss = rare(200);
	S.mix.client = sim_chance(500) ? 0 : sim_rand(600);
	S.mix.lossy = sim_chance(500) ? 0 : sim_rand(300);
	gpe_shim_marker_deps = plain || sim_chance(800) ?
				       GPE_MARKER_DEPS_DEFAULT :
				       1 + sim_rand(3);
	gpe_shim_fanout =
		S.seed % 2 ? 2 : 2 + S.seed / 2 % (GPE_FANOUT_DEFAULT - 1);
	gpe_shim_floor_regions = S.seed % 5 ? 1 + S.seed / 5 % 3 :
					      GPE_FLOOR_REGIONS_DEFAULT;
	gpe_shim_vec_send = S.seed % 3 ? GPE_VEC_MAX : 1 + S.seed % 2;
	S.gro = !plain && S.seed % 5 < 2;
	S.uniform = S.gro && S.seed % 10 == 6;
	S.mix.more = plain ? 0 : draw(1000);
	S.dgrams = sim_chance(150);
	gpe_shim_unsolicited_max = sim_chance(600) ? GPE_UNSOLICITED_MAX_DEFAULT :
						     sim_rand(4);
	/* Histories cannot describe clients or best-effort messages. */
	if (plain || sim_hist_enabled()) {
		S.mix.client = 0;
		S.mix.lossy = 0;
		S.dgrams = false;
	}
	S.rng = was;
}

void sim_default_classes(void)
{
	gpe_shim_bulk_round = GPE_BULK_ROUND_DEFAULT;
	gpe_shim_bulk_burst = GPE_BULK_BURST_DEFAULT;
	gpe_shim_bulk_keep_ns = GPE_BULK_KEEP_NS_DEFAULT;
	S.bulk_delay = 0;
	S.one_port = 0;
}

/*
 * Simulated applications send little. So in a third of the runs, little suffices
 * for the bulk class, which ends soon, has a queue of its own, and meets firewalls.
 */
static void draw_classes(bool plain)
{
	u64 was = sim_rng_select(SIM_SETUP, 53, 0, 0);

	bulk_reset();
	sim_default_classes();
	if (!plain && sim_chance(333)) {
		gpe_shim_bulk_round = sim_rand(200);
		gpe_shim_bulk_burst = 200 << sim_rand(7);
		gpe_shim_bulk_keep_ns = 30 * SIM_MS << sim_rand(6);
		S.bulk_delay = sim_chance(300) ? 0 : sim_rand(40 * SIM_MS);
		S.one_port = sim_chance(300) ? sim_rand(U32_MAX) : 0;
	}
	S.rng = was;
}

/* Draw the number of networks, and whether the nodes are behind NAT. */
static void draw_multihoming(bool plain)
{
	u64 was = sim_rng_select(SIM_SETUP, 3, 0, 0);

	S.n_networks = 1;
	if (!plain && sim_chance(300)) {
		S.n_networks = 2 + sim_rand(SIM_NETWORKS - 1);
		S.mix.nic = S.n_networks > 1 ? sim_rand(400) : 0;
	}
	S.nat = !plain && !S.discovery && sim_chance(100);
	S.rng = was;
}

/* Draw the faults that leave groups without a synced donor. */
static void draw_restarts(bool plain)
{
	u64 was = sim_rng_select(SIM_SETUP, 14, 0, 0);

	if (!plain && sim_chance(400)) {
		S.mix.restart = draw(150);
		S.mix.reboot = draw(80);
		S.mix.kill_all = draw(300);
		S.mix.late_config = draw(400);
		S.mix.forget = rare(300);
	}
	S.rng = was;
}

/* Draw IP multicast for streams. Its faults outlast all others. */
static void draw_multicast(bool plain)
{
	u64 was = sim_rng_select(SIM_SETUP, 31, 0, 0);

	if (!plain && (S.discovery || sim_chance(500))) {
		S.multicast = true;
		S.mix.mcast = draw(400);
		S.mcast_loss = rare(500);
		if (sim_chance(200))
			S.mcast_cut = BIT_ULL(sim_rand(S.n_nodes));
	}
	S.rng = was;
}

/* Draw the attacker, and the nodes of which snapshots are taken. */
static void draw_attacks(bool plain)
{
	u64 was = sim_rng_select(SIM_SETUP, 15, 0, 0);

	if (!plain && sim_chance(350)) {
		S.mix.replay = draw(800);
		S.mix.redirect = draw(500);
		S.mix.reflect = draw(400);
		S.mix.relay = draw(400);
		S.captures = S.mix.replay;
	}
	/* A history must not end early, as a run with a snapshot may. */
	if (!plain && sim_chance(150) && !sim_hist_enabled()) {
		S.copied = -sim_bit(sim_rand(S.n_nodes));
		S.mix.snapshot = 200 + sim_rand(800);
		S.mix.restore = 30 + sim_rand(300);
		S.mix.clone = draw(200);
	}
	S.rng = was;
}

/* Draw changes of addresses. Only nodes that keep their ids can be followed. */
static void draw_migration(bool plain)
{
	u64 was = sim_rng_select(SIM_SETUP, 54, 0, 0);

	if (!plain && !S.discovery && !S.copied &&
	    !S.operator&& S.n_nodes <= SIM_MIGRATION_NODES && sim_chance(200)) {
		address_enable();
		S.mix.address = draw(600);
		S.mix.reboot = 0;
	}
	S.rng = was;
}

/*
 * Draw whether the run has an operator. Its share of the runs has few faults that rule out
 * holders. The operator would change a given size, and histories have no format for it.
 */
static void draw_operator(const struct sim_case *c)
{
	bool possible = !c->scenario && !big() && !c->nodes && !c->groups &&
			!sim_hist_enabled();
	u64 was = sim_rng_select(SIM_SETUP, 57, 0, 0);

	S.operator= possible &&(sim_chance(333) || c->operator);
	if (S.operator)
		S.copied = 0;
	if (S.operator&& sim_chance(800))
		S.mix.freeze = S.mix.jump = 0;
	S.rng = was;
}

/*
 * Draw where the nodes get their records from: from their files, from their disks, or
 * only from each other. A snapshot would roll back any record but a supplied one.
 */
static void draw_hosts(bool plain)
{
	u64 was = sim_rng_select(SIM_SETUP, 32, 0, 0);

	S.supplied = plain || S.copied || (!S.operator&& sim_chance(300));
	if (!S.supplied && sim_chance(700)) {
		S.disks = sim_chance(800) ? U64_MAX : sim_rand(U32_MAX);
		S.never_standalone = sim_chance(700);
		S.mix.disk = draw(500);
	}
	S.rng = was;
}

static void draw_slowness(bool plain)
{
	u64 was = sim_rng_select(SIM_SETUP, 55, 0, 0);

	if (!plain && sim_chance(400)) {
		S.mix.slow_node = draw(400);
		S.mix.slow_link = draw(200);
	}
	S.rng = was;
}

/*
 * Draw whether programs use locks. No lock can be exclusive if a clock stops, jumps or is
 * rolled back with a snapshot, so a run has either those faults or holders.
 */
static void draw_holders(const struct sim_case *c)
{
	bool clocks_fail = S.mix.freeze || S.mix.jump || S.copied;
	u64 was;

	S.fault_spacing = 1;
	if (c->scenario || c->holders == SIM_HOLDERS_NONE ||
	    (clocks_fail && c->holders != SIM_HOLDERS_ALL))
		return;

	was = sim_rng_select(SIM_SETUP, 56, 0, 0);
	S.mix.freeze = 0;
	S.mix.jump = 0;
	S.copied = 0;
	locks_setup();

	/* A lock passes on only if a quorum lasts for longer than the holder's times. */
	if (!big() && (sim_chance(500) || S.operator)) {
		S.fault_spacing = 4;
		S.mix.send /= S.fault_spacing;
		S.mix.leave = DIV_ROUND_UP(S.mix.leave, S.fault_spacing);
		S.mix.mass_change /= S.fault_spacing;
	}
	S.slewing = sim_chance(500);
	S.rng = was;
}

/* Apply --groups, with enough sockets for two members per group if possible. */
static void set_groups(u32 groups)
{
	if (!groups)
		return;
	S.n_groups = groups;
	S.n_socks = max(S.n_socks, DIV_ROUND_UP(2 * groups, S.n_nodes));
	S.n_socks = min_t(u32, S.n_socks, SIM_SOCKS);
}

static void setup(const struct sim_case *c)
{
	const struct sim_scenario *scenario = c->scenario;
	u32 i;

	S.seed = c->seed;
	S.now = 1000 * SIM_MS;
	sim_rng_select(SIM_SETUP, 0, 0, 0);
	S.n_nodes = scenario ? scenario->min_nodes +
				       sim_rand(scenario->max_nodes -
						scenario->min_nodes + 1) :
			       draw_nodes(c->nodes);
	sim_watchdog(S.n_nodes);
	S.n_groups = 1 + sim_rand(sim_chance(250) ? 24 : 4);
	S.n_socks = 1 + sim_rand(12);
	if (sim_chance(big() ? 300 : 20)) {
		S.n_groups = 1 + sim_rand(SIM_GROUPS);
		S.n_socks = 1 + sim_rand(SIM_SOCKS);
	}
	/* Give nodes of a large cluster fewer sockets, to bound the run time. */
	if (big())
		S.n_socks = 1 + S.n_socks * SIM_NODES_TYPICAL / S.n_nodes;
	set_groups(c->groups);
	S.heartbeat_ns = GPE_HEARTBEAT_NS;
	S.detect_ns = SIM_DETECT_NS;
	if (!scenario && sim_chance(200)) {
		S.heartbeat_ns = (20 + sim_rand(180)) * SIM_MS;
		S.detect_ns = (300 + sim_rand(200)) * S.heartbeat_ns / 100;
		S.detect_ns -= S.detect_ns % SIM_MS;
	}
	gpe_shim_neighbors = GPE_NEIGHBORS_DEFAULT;
	if (S.seed % 4 == 2)
		gpe_shim_neighbors = S.seed % 16 == 14 ? 4 : 2;
	/* With few heartbeats in a detection time, the alert would never end. */
	if (!scenario && S.seed % 4 == 2 &&
	    S.n_nodes > gpe_shim_neighbors + 1 && !big())
		S.heartbeat_ns = max(S.detect_ns / SIM_MS / 10, 10ULL) * SIM_MS;
	draw_mix();
	draw_network(scenario);
	if (scenario)
		S.mix.peer = 0;
	for (i = 0; i < S.n_groups; i++) {
		S.group_nodes[i] = draw_group_nodes();
		S.first_join[i] = c->groups ? S.group_nodes[i] : 0;
	}
	S.faults = true;
	S.working = true;
	draw_features(scenario);
	draw_multihoming(scenario);
	draw_classes(scenario);
	draw_restarts(scenario);
	draw_multicast(scenario);
	draw_attacks(scenario);
	draw_operator(c);
	draw_hosts(scenario);
	draw_migration(scenario);
	draw_slowness(scenario);
	draw_holders(c);
	S.xfers = !scenario;
	/* With relays, few failed links would lead to the search for a clique. */
	S.no_relay = !scenario && S.seed % 5 == 0;
	check_init();
	for (i = 0; i < S.n_nodes; i++) {
		S.node[i].index = i;
		S.node[i].absent = !sim_enabled(SIM_NODE, i, 0, 0);
		S.node[i].rng = S.rng + i * 0x2545f4914f6cdd1dULL;
		S.node[i].entropy = ~S.node[i].rng;
	}
	draw_votes(scenario);
	if (S.operator)
		operator_setup();
	sim_upgrade_setup(scenario);
	primary_reset();
}

/* Return true if @n has not converged yet. @up is the number of running nodes. */
static bool unconverged(struct sim_node *n, u32 up, struct gpe_node_info *info)
{
	gpe_node_info(n->host.engine, info);
	return info->state != GPE_ST_NORMAL || info->n_nodes != up ||
	       !repair_is_complete(n) || !version_settled(info) ||
	       sim_node_waiting(n) || validation_stray_path(n) != GPE_NO_PATH;
}

/* Return true if all nodes are in one view, whatever their programs wait for. */
static bool in_one_view(void)
{
	struct gpe_node_info info;
	const struct sim_node *n;

	for (n = S.node; n < S.node + S.n_nodes; n++) {
		if (!n->host.engine)
			continue;
		gpe_node_info(n->host.engine, &info);
		if (info.state != GPE_ST_NORMAL ||
		    info.n_nodes != sim_present())
			return false;
	}
	return true;
}

static bool converged(void)
{
	struct gpe_node_info info;
	u32 i, up = sim_alive();
	u64 epoch = 0;

	if (S.copy == SIM_COPY_RUNS || (!up && sim_present()))
		return false;
	for (i = 0; i < S.n_nodes; i++) {
		if (!S.node[i].host.engine)
			continue;
		if (unconverged(&S.node[i], up, &info) ||
		    (epoch && epoch != info.epoch))
			return false;
		epoch = info.epoch;
	}
	return true;
}

/*
 * Name the most basic condition of convergence that a node lacks. The shrinker
 * tells failures apart by this text.
 */
static const char *unconverged_cause(void)
{
	bool record = false, state = false, apart = false, version = false;
	const char *waiting = NULL;
	struct gpe_node_info info;
	const struct sim_node *n;

	for (n = S.node; n < S.node + S.n_nodes; n++) {
		if (!n->host.engine)
			continue;
		gpe_node_info(n->host.engine, &info);
		record |= !repair_is_complete(n);
		state |= info.state != GPE_ST_NORMAL;
		apart |= info.n_nodes != sim_alive();
		version |= info.n_nodes && !version_settled(&info);
		if (!waiting)
			waiting = sim_node_waiting(n);
	}

	if (state)
		return "a node is joining, wedged or suspended";
	if (apart)
		return "a view does not consist of the running nodes";
	if (record)
		return "the record is not as requested, or not stored";
	if (version)
		return "the version does not rise";
	return waiting ?: "the nodes are in two views";
}

static void trace_records(void)
{
	const struct sim_node *n;

	for_each_present(n)
		if (record_info(n).rec)
			sim_trace(
				"node %u, in state %u, ends with the record %s",
				n->index, n->host.engine->ctx.state,
				record_text(record_of(n)));
}

static void report_unconverged(void)
{
	struct gpe_node_info info;
	char text[160] = "";
	u32 i, at = 0, up = sim_alive();

	for (i = 0; i < S.n_nodes && at < sizeof(text) - 60; i++) {
		struct sim_node *n = &S.node[i];

		if (!n->host.engine || !unconverged(n, up, &info))
			continue;
		if (validation_stray_path(n) != GPE_NO_PATH)
			sim_violation("residue",
				      "node %u keeps a wrong node on path %u",
				      i, validation_stray_path(n));
		at += snprintf(text + at, sizeof(text) - at,
			       " %u:%u/%u of %u votes %s(reason %u)", i,
			       info.state, info.n_nodes, info.expected_votes,
			       sim_node_waiting(n) ?: "", info.reason);
	}
	if (S.copy == SIM_COPY_RUNS)
		sim_violation("V11",
			      "the copy of node %u keeps its incarnation",
			      S.node[SIM_COPY].index);
	trace_records();
	state_check_waiting();
	sim_violation("V11", "not converged, %u up: %s (node:state/nodes)%s",
		      up, unconverged_cause(), text);
	check_unsettled();
}

static void teardown(void)
{
	u32 i;

	snapshot_discard();
	for (i = 0; i < S.n_nodes; i++) {
		if (S.node[i].host.engine)
			sim_node_crash(&S.node[i]);
		sim_node_destroy(&S.node[i]);
	}
	sim_net_clear();
	attack_reset();
	validation_reset();
	agreement_reset();
	check_free();
	xfer_reset();
	version_reset();
	free(S.epochs);
	S.failed &= !S.voided;
	if (!S.failed && (gpe_shim_allocs || gpe_shim_bufs))
		sim_violation("memory", "%ld objects, %ld buffers leaked",
			      gpe_shim_allocs, gpe_shim_bufs);
}

void sim_run(u64 until)
{
	while (!S.failed && sim_next(until))
		;
}

/* Run until *@seen has reached @size, but for at most ten seconds. */
static void await_size(const u32 *seen, u32 size)
{
	u64 end = S.now + 10 * SIM_S;

	while (!S.failed && *seen < size && S.now < end) {
		sim_upgrade_repair();
		sim_run(S.now + 100 * SIM_MS);
	}
}

/*
 * Form the whole cluster and @groups groups before faults and programs begin, which
 * would otherwise keep a large run below its size.
 */
static void grow_to_size(u32 groups)
{
	u32 i;

	/* A resumed snapshot could end the run before its checks. */
	S.mix.snapshot = S.mix.restore = S.mix.clone = 0;
	S.faults = false;
	S.working = false;
	await_size(&S.max.nodes, sim_present());
	for (i = 0; i < groups; i++) {
		struct sim_node *n = &S.node[i % S.n_nodes];
		u32 sock = i / S.n_nodes;

		if (!n->host.engine ||
		    !sim_enabled(SIM_JOIN, n->index, 0, sock))
			continue;
		S.first_join[i] = 0;
		sim_join(n, &n->sock[sock], i, false);
	}
	await_size(&S.max.groups, groups);
	S.faults = true;
	S.working = true;
}

/*
 * Before the other faults begin, check that a slow node does not hold up the rest.
 * That needs a network on which the rest is fast.
 */
static void run_slow_node(void)
{
	u64 was = sim_rng_select(SIM_SETUP, 54, 0, 0);

	if (S.mix.slow_node && S.n_nodes > 2 && !big() && !S.rate &&
	    16 * S.rtt_ns < S.detect_ns) {
		S.faults = false;
		sim_run(S.now + 2 * SIM_S);
		if (!S.failed && in_one_view())
			progress_check_random();
		S.faults = true;
	}
	S.rng = was;
}

/* Start all nodes, and inject random faults for some seconds. */
static void run_random_faults(const struct sim_case *c)
{
	u64 unit = S.fault_spacing * SIM_MS;
	u32 i;

	for (i = 0; i < S.n_nodes; i++)
		sim_node_start(&S.node[i]);
	/* The other seeds test the formation under faults. */
	if (c->nodes && big() && S.seed % 2)
		grow_to_size(c->groups);
	/* The first formation needs all hosts, so faults could prevent it for the whole run. */
	else if (!S.supplied && S.seed % 8)
		await_size(&S.max.nodes, sim_present());
	run_slow_node();
	sim_schedule(S.now + 500 * unit, SIM_EV_FAULT, 0, 0, NULL);
	if (S.operator)
		sim_schedule(S.now, SIM_EV_OPERATOR, 0, 0, NULL);
	sim_run(S.now + (2000 + sim_rand(big() ? 1500 : 6000)) * unit);
}

/* Return true if a program of @n has a transfer to finish, or has to leave its group. */
static bool programs_have_work(const struct sim_node *n)
{
	const struct sim_sock *s;

	if (!n->host.engine)
		return false;

	for (s = n->sock; s < n->sock + S.n_socks; s++)
		if (s->base.local && gpe_is_evicted(s->base.local))
			return true;
	return n->chans;
}

/* The return of a group to the normal class ends regions long after its last message. */
static bool is_draining(const struct sim_node *n)
{
	const struct gpe_node *engine = n->host.engine;

	return n->payload ||
	       (engine && engine->ctx.regions.n_ended >= GPE_FLOOR_REGIONS);
}

/*
 * Return the round trips in which @n must drain. A large message needs one for each
 * window, so V11 allows 40. Bit errors outlast the other faults, and can keep the
 * congestion window at a few datagrams. Each fragment then gets a round trip.
 */
static u32 drain_trips(const struct sim_node *n)
{
	const struct gpe_node *engine = n->host.engine;

	if (!S.mix.corrupt || !engine || !n->payload)
		return 40;
	return 40 + n->payload / engine->ctx.frag_len;
}

/* Let the packets in flight arrive. */
static void drain(void)
{
	u32 i, trips = 4;

	sim_run(S.now + (big() ? 1000 : 3000) * SIM_MS + trips * S.rtt_ns);
	sim_run(max(S.now, S.healed + sim_bound_pacing()));
	/* What was queued on a slow link still leaves at that link's rate. */
	for (i = 0; i < S.n_nodes; i++)
		sim_run(max(S.now,
			    max(S.node[i].busy_until, S.node[i].port.full_at) +
				    SIM_S));
	/* The programs of a paused node wait for the planned end of the pause. */
	for (i = 0; i < S.n_nodes; i++)
		if (programs_have_work(&S.node[i]) && S.now < S.late_at + SIM_S)
			sim_run(S.late_at + SIM_S);
	for (i = 0; i < S.n_nodes; i++) {
		u32 limit = drain_trips(&S.node[i]);

		for (; is_draining(&S.node[i]) && trips < limit; trips++)
			sim_run(S.now + S.rtt_ns);
	}
}

static void await_convergence(void)
{
	/* A host that is still booting may need a repair too. */
	if (S.booted_at > S.now)
		sim_run(S.booted_at);

	while (!S.failed && S.now < sim_bound_time() && !converged()) {
		if (sim_upgrade_repair() || validation_repair() ||
		    repair_hosts())
			S.healed = S.now;
		sim_run(S.now + 100 * SIM_MS);
	}
	if (!S.failed && !converged())
		report_unconverged();
}

/* Check that datagram groups and locks work, and let the packets in flight arrive. */
static void complete_work(void)
{
	const struct sim_sock *unheard = dgram_probe();

	if (unheard && converged())
		dgram_violation(unheard, "does not reach all members");
	if (S.holders)
		locks_check_progress();
	drain();
}

/*
 * Return true if the record warns of unlisted holders, and no node is about to clear that
 * flag. The view change that clears it may come a minute after the cluster has formed.
 */
static bool awaits_unlisted_holders(void)
{
	const struct sim_node *n;

	for_each_present(n) {
		const struct gpe_record *rec = record_info(n).rec;

		if (!n->host.engine)
			continue;
		if (!rec || !rec->unlisted_holders ||
		    gpe_reconfig_due(n->host.engine))
			return false;
	}
	return true;
}

/* Let the cluster converge, and then complete its work. */
static void settle(void)
{
	bool awaited;

	await_convergence();
	awaited = awaits_unlisted_holders();
	complete_work();

	/*
	 * The wait for unlisted holders has ended meanwhile, which takes a view change. The
	 * run must not end during it: on a slow network it suspends members for a while.
	 */
	if (!S.failed && awaited && !awaits_unlisted_holders() &&
	    !converged()) {
		S.healed = S.now;
		await_convergence();
		complete_work();
	}
}

void sim_run_case(const struct sim_case *c)
{
	u32 i;

	setup(c);
	if (c->scenario)
		sim_scenario_run(c->scenario);
	else
		run_random_faults(c);
	sim_heal();
	settle();
	/*
	 * A pause that sim_heal() ended early has left packets in flight that
	 * are seconds old. They count as a fault, so the bound of V11 starts at
	 * their arrival.
	 */
	if (!S.failed && S.late_at && S.late_at <= S.now && !converged()) {
		S.healed = S.late_at;
		settle();
	}
	bulk_check_ended();
	detour_check_ended();
	if (!c->scenario && !big() && S.seed % 7 == 0)
		detour_check_link();
	for (i = 0; i < S.n_nodes && !S.failed; i++)
		if (S.node[i].host.engine)
			sim_read(&S.node[i], true);
	/* Check for lost messages before leaks, since that report is more useful. */
	if (!S.failed)
		check_end();
	for (i = 0; i < S.n_nodes && !S.failed; i++)
		if (S.node[i].host.engine)
			sim_bound_quiescent(&S.node[i]);
	teardown();
}
