// SPDX-License-Identifier: GPL-2.0
/*
 * Scenarios of the cluster record; see "Rules of quorum" in protocol.rst. Most of them
 * leave some hosts with an outdated record, or with none, beside the current quorum.
 * check/primary.c reports it if both sides go on. What is left to repair at the end of a
 * scenario is done by repair.c.
 */
#include "scenarios/hosts.h"
#include "scenarios/scenario.h"

/* Long enough for a formation that must not happen. */
enum { WATCH_MS = FORM_MS + BOUND_MS };

static void small_workload(void)
{
	S.n_groups = 1;
	S.n_socks = 2;
}

/* Form a cluster of all nodes, and then change it to @hosts, unless that is NULL. */
static void form_as(const char *hosts)
{
	small_workload();
	form_cluster();
	await_final(0);
	if (hosts)
		change_hosts(0, hosts);
}

static void exclude(u32 mask)
{
	split(mask, true);
	expect_view(all() & ~mask, BOUND_MS, "the others should go on");
}

/* Connect the nodes in @mask with each other, and with nobody else. */
static void gather(u32 mask)
{
	cut(mask, mask, false);
	split(mask, true);
}

static void expect_result(int ret, int wanted, const char *what)
{
	if (!S.failed && ret != wanted)
		fail("record", what);
}

/* ---- the first formation ---- */

static void first_needs_all(void)
{
	u32 missing = bit(sim_rand(S.n_nodes));

	if (S.seed % 2)
		use_disks();
	else
		use_volatile_hosts();
	S.discovery = sim_chance(300);
	S.nameless = sim_chance(300);
	small_workload();

	start(all() & ~missing);
	expect_no_quorum(all(), WATCH_MS,
			 "the first formation needs all hosts");
	form_cluster();
}

/*
 * Any three of five discovered machines may found the cluster. A founder loses its power
 * before it has stored the record, and then meets the other two machines.
 */
static void founder_forgets(void)
{
	const u32 founders = bit(0) | bit(1), others = all() & ~founders;

	use_disks();
	S.discovery = true;
	S.bootstrap_expect = 3;
	small_workload();

	start(founders | bit(2));
	await_epoch(2, 0, WATCH_MS);
	/* A write can take no time at all. */
	if (S.node[2].disk.record)
		return;
	stall_disks(bit(2));
	run_ms(BOUND_MS);

	split(founders, true);
	crash(bit(2));
	/* A heartbeat that is still on its way would end a mark. */
	run_ms(FORM_MS);
	stall_disks(0);
	start(others);
	expect_view(others, REUNION_MS,
		    "three blank machines should form a cluster");
	await_final(2);
	expect_no_quorum(founders, 1000,
			 "the first record should be provisional");

	wipe(founders);
}

/* Enough blank machines arrive for a first formation, but they hear a host of a cluster. */
static void record_heard(void)
{
	use_disks();
	S.discovery = true;
	S.bootstrap_expect = 2;
	small_workload();

	start(bit(0) | bit(1));
	await_final(0);
	run_ms(500);
	crash(all());

	start(all() & ~bit(1));
	expect_no_quorum(all(), 2 * WATCH_MS, "no second cluster should start");
}

/* Two pairs of machines have each started an open cluster, and then discover each other. */
static void two_clusters(void)
{
	const u32 first = bit(0) | bit(1), second = all() & ~first;

	use_disks();
	S.discovery = true;
	S.bootstrap_expect = 2;
	S.two_quorums = true;
	S.working = false;

	split(first, true);
	start(all());
	await_final(0);
	await_final(2);
	run_ms(500);

	split(first, false);
	expect_same_view(first, WATCH_MS, "neither cluster should yield");
	expect_same_view(second, 500, "neither cluster should yield");

	crash(second);
	start(bit(2));
	run_ms(WATCH_MS);
	expect_same_view(first, 500,
			 "a host of another cluster should stay out");
	wipe(second);
}

/* A volatile host restarts, and runs standalone until it is configured. */
static void standalone_joins(void)
{
	use_volatile_hosts();
	form_as(NULL);
	crash(bit(0));
	expect_view(all() & ~bit(0), BOUND_MS, "the others should go on");

	S.mix.late_config = 1000;
	S.faults = true;
	sim_node_start(&S.node[0]);
	S.faults = false;
	expect_view(all(), FORM_MS + REUNION_MS, "the host should be admitted");
}

/* ---- later formations ---- */

static void majority_restarts(void)
{
	u32 rest = all() & ~bit(sim_rand(S.n_nodes));

	use_disks();
	form_as(NULL);
	crash(all());
	start(rest);
	expect_view(rest, REUNION_MS, "a majority should start by itself");
}

/* The proposer of a formation returns blank, so the others must not wait for its ballot. */
static void proposer_wiped(void)
{
	const u32 rest = all() & ~bit(0);

	use_disks();
	form_as(NULL);
	crash(all());
	tap(1, 0, GPE_PK_ACCEPTED, SIM_DROP);
	tap(2, 0, GPE_PK_ACCEPTED, SIM_DROP);
	start(all());
	await_sent(1, 0, GPE_PK_ACCEPTED, REUNION_MS);

	wipe(bit(0));
	tap_end();
	start(bit(0));
	expect_view(rest, 2 * REUNION_MS, "the others should form a cluster");
}

/* Node 0 misses a change. Node 1, which would complete its majority, restarts. */
static void outdated_pair(void)
{
	form_as("11100");
	exclude(bit(0));
	change_hosts(2, "00111");

	gather(bit(0) | bit(1));
	reboot(bit(1));
	run_ms(WATCH_MS);
	expect_view(all() & ~bit(0) & ~bit(1), BOUND_MS,
		    "the voters should go on");
}

static void outdated_record(void)
{
	use_disks();
	outdated_pair();
}

static void blank_voter(void)
{
	use_volatile_hosts();
	outdated_pair();
}

/* All hosts of node 0's outdated record meet, but the blank ones have further peers. */
static void blank_peers(void)
{
	const u32 old = bit(0) | bit(1) | bit(2);

	use_volatile_hosts();
	form_as("111--");
	split(bit(0), true);
	change_hosts(1, "11100");
	expect_view(all() & ~bit(0), REUNION_MS, "the new hosts should join");
	change_hosts(1, "00011");

	gather(old);
	sim_node_peer(&S.node[0], 3, false);
	sim_node_peer(&S.node[0], 4, false);
	reboot(bit(1) | bit(2));
	run_ms(WATCH_MS);

	sim_node_peer(&S.node[0], 3, true);
	sim_node_peer(&S.node[0], 4, true);
}

/* A majority of volatile hosts restarts. With all hosts, they keep their record. */
static void blank_majority(void)
{
	use_volatile_hosts();
	form_as("21111");
	crash(all() & ~bit(0));

	start(all() & ~bit(4));
	run_ms(BOUND_MS);
	expect_no_quorum(all(), WATCH_MS, "blank hosts are no majority");

	start(all());
	expect_view(all(), REUNION_MS, "all hosts should form a cluster");
	if (!S.failed && !has_hosts(4, "21111"))
		fail("record", "the record should outlast the restart");
}

/* Likewise, while the files name a machine that the record does not list. */
static void unlisted_peer(void)
{
	const u32 hosts = all() & ~bit(3);

	use_volatile_hosts();
	form_as("111-");
	reboot(bit(1) | bit(2));
	expect_view(hosts, REUNION_MS, "the hosts should form a cluster");
}

/*
 * Only node 0 has stored a joint record when the power fails. The others go on without that
 * change, which must not come back later.
 */
static void change_lost(void)
{
	const u32 others = all() & ~bit(0);

	use_disks();
	form_as(NULL);
	stall_disks(others);
	request_hosts(0, "211");
	await_joint(all());
	run_ms(500);
	crash(all());
	stall_disks(0);

	start(others);
	await_final(1);
	run_ms(500);
	reboot(all());
	expect_view(all(), REUNION_MS, "all should form a cluster");
	await_final(0);
	if (!S.failed && !has_hosts(0, "111"))
		fail("record",
		     "a change that was passed over should not return");
}

/*
 * Node 2 promises a formation to node 1, which has restarted. Before that proposal arrives,
 * node 2 votes for the next epoch of node 0, and is suspended again.
 */
static void lapsed_promise(void)
{
	use_disks();
	S.heartbeat_ns = 10 * SIM_MS;
	S.detect_ns = 60 * SIM_MS;
	S.working = false;
	form_as(NULL);

	cut(all(), all(), true);
	reboot(bit(1));
	run_ms(FORGOTTEN_GRANT_MS);
	tap(2, 1, GPE_PK_PREPARE, SIM_DROP);
	tap(1, 2, GPE_PK_ACCEPT, SIM_DROP);
	tap(2, 0, GPE_PK_PREPARE, SIM_DROP);
	tap(2, 0, GPE_PK_ACCEPTED, SIM_DROP);
	gather(bit(1) | bit(2));
	await_sent(1, 2, GPE_PK_ACCEPT, BOUND_MS);
	tap(1, 2, GPE_PK_PREPARE, SIM_DROP);

	cut(bit(0), bit(2), false);
	cut(bit(2), bit(0), false);
	await_sent(2, 0, GPE_PK_ACCEPTED, BOUND_MS);
	split(bit(0), true);
	expect_state(2, GPE_ST_SUSPENDED, BOUND_MS,
		     "the node should be suspended");

	tap(1, 2, GPE_PK_ACCEPT, SIM_PASS);
	await_sent(2, 1, GPE_PK_ACCEPTED, BOUND_MS);
	if (!S.failed && n_sent(2, 1, GPE_PK_ACCEPTED))
		fail("record",
		     "the promise for the formation should have lapsed");
	tap_end();
}

/* ---- changes ---- */

/* During a change, one side has a majority of the old votes, and the other of the new. */
static void joint_split(void)
{
	use_disks();
	form_as("11100");
	stall_disks(all());
	request_hosts(0, "00111");
	await_joint(all());

	split(bit(0) | bit(1), true);
	run_ms(BOUND_MS);
	expect_no_quorum(all(), WATCH_MS, "a quorum needs both configurations");
}

/* Likewise, and all hosts restart with the joint record. */
static void joint_restart(void)
{
	u32 i;

	use_disks();
	form_as("11100");
	request_hosts(0, "00111");
	await_joint(all());

	/* No ballot ends the change, while the hosts store it. */
	cut(all(), all(), true);
	run_ms(4 * SIM_WRITE_MS_MAX);
	crash(all());
	gather(bit(0) | bit(1));
	gather(bit(2) | bit(3) | bit(4));
	start(all());
	expect_no_quorum(all(), 2 * WATCH_MS,
			 "a formation needs both configurations");

	/* Even a view without a quorum would renew the record, which may be outdated. */
	for (i = 0; i < S.n_nodes; i++)
		if (!S.failed && info_of(i).epoch)
			fail("V10", "one configuration should form no view");
}

/* The old majority stores nothing of a change, and restarts apart from the new one. */
static void joint_unstored(void)
{
	const u32 old = bit(0) | bit(1);

	use_disks();
	form_as("11100");
	stall_disks(old);
	request_hosts(2, "00111");
	run_ms(BOUND_MS);

	split(old, true);
	crash(old);
	stall_disks(0);
	start(old);
	expect_view(old, REUNION_MS, "the old majority should form a cluster");
}

/* The power fails at some moment of a change. A change that all have stored is finished. */
static void change_interrupted(void)
{
	bool stored = true;
	u32 i;

	use_disks();
	form_as("11100");
	request_hosts(sim_rand(S.n_nodes), "-0111");
	await_joint(bit(0));
	run_ms(sim_rand(4 * SIM_WRITE_MS_MAX));

	crash(all());
	for (i = 0; i < S.n_nodes; i++)
		stored &= !has_hosts(i, "11100");
	start(all());
	await_final(2);
	if (!S.failed && stored && !has_hosts(2, "-0111"))
		fail("record", "the next cluster should finish the change");
}

static void changes_refused(void)
{
	struct sim_node *n = &S.node[0];
	struct gpe_event ack = { .type = GPE_EV_RECORD };

	use_disks();
	form_as(NULL);
	exclude(bit(2));
	expect_result(draft_submit(n, GPE_RECORD_CHANGE, draft_of(0, "113")),
		      -EDEADLK, "a change should not cost the quorum");
	expect_result(draft_submit(n, GPE_RECORD_FORCE, draft_of(0, "1--")),
		      -EISCONN, "a node with a quorum should refuse a force");

	ack.record.op = GPE_RECORD_STORED;
	ack.record.revision = record_info(n).revision;
	stall_disks(all());
	request_hosts(0, "211");
	await_joint(bit(0) | bit(1));
	expect_result(draft_submit(n, GPE_RECORD_CHANGE, draft_of(0, "121")),
		      -EBUSY, "there should be one change at a time");

	sim_node_step(n, &ack);
	expect_result(ack.record.ret, -ESTALE,
		      "an old acknowledgement should not count");
}

/* ---- admission and removal ---- */

/* Node 3 stays out while it is unlisted, and also until the change that adds it has ended. */
static void added_host_waits(void)
{
	const u32 old = all() & ~bit(3);

	use_disks();
	form_as("111-");
	expect_view(old, BOUND_MS, "the removed host should leave");
	wipe(bit(3));
	start(bit(3));
	run_ms(WATCH_MS);

	stall_disks(old);
	request_hosts(0, "1110");
	await_joint(old);
	expect_same_view(old, WATCH_MS, "the added host should wait");

	stall_disks(0);
	expect_view(all(), REUNION_MS, "the added host should be admitted");
}

/* While the disks have the joint record, the removed host could return after a restart. */
static void removal_unstored(void)
{
	use_disks();
	form_as(NULL);
	crash(bit(0));
	expect_view(all() & ~bit(0), BOUND_MS, "the others should go on");
	request_hosts(1, "-11");
	stall_final(1, "-11");

	run_ms(BOUND_MS);
	if (!S.failed && !record_of(&S.node[1])->unlisted_holders)
		fail("record",
		     "the flag should stay until the removal is stored");
}

/* A removed host is to get most votes while it is still in the view, which it then leaves. */
static void removal_undone(void)
{
	use_disks();
	form_as(NULL);
	request_hosts(1, "-11");
	await_joint(all());
	stall_final(1, "-11");
	run_ms(100);

	if (draft_submit(&S.node[1], GPE_RECORD_CHANGE, draft_of(1, "311")) !=
	    -EBUSY)
		fail("record",
		     "the change should wait until the host has left");
	stall_disks(0);
	expect_view(all() & ~bit(0), BOUND_MS, "the removed host should leave");
}

/* The removed host stays until the final record is stored, then leaves, and stays out. */
static void removed_host(void)
{
	const u32 rest = all() & ~bit(0);

	use_disks();
	form_as(NULL);
	request_hosts(0, "-11");
	await_joint(all());
	stall_final(0, "-11");
	run_ms(100);
	expect_same_view(all(), 2000,
			 "the removed host should wait for the disks");

	stall_disks(0);
	expect_view(rest, BOUND_MS, "the removed host should leave");
	run_ms(BOUND_MS);
	reboot(bit(0));
	expect_same_view(rest, WATCH_MS, "the removed host should stay out");
}

/* A reinstalled host is another host. It gets its vote back by a replacement. */
static void reinstalled(void)
{
	const u32 rest = all() & ~bit(2);

	use_disks();
	form_as(NULL);
	wipe(bit(2));
	expect_view(rest, BOUND_MS, "the others should go on");
	start(bit(2));
	run_ms(WATCH_MS);

	change_hosts(0, "111");
	expect_view(all(), REUNION_MS, "the host should be admitted");
}

static void rename_host(u32 i, const char *name)
{
	struct gpe_cfg cfg = info_of(i).cfg;

	strcpy(cfg.host, name);
	cfg_set(i, &cfg);
}

/* A second machine has the name of a volatile host that is in the view. */
static void same_name(void)
{
	const u32 rest = all() & ~bit(3);

	use_volatile_hosts();
	form_as("111-");
	crash(bit(3));
	run_ms(BOUND_MS);

	sim_node_start(&S.node[3]);
	rename_host(3, "host0");
	run_ms(WATCH_MS);
	expect_same_view(rest, 500, "the second machine should stay out");
	crash(bit(3));
}

/* A volatile host keeps its name while it has a record. A new node id is like a restart. */
static void volatile_renamed(void)
{
	struct gpe_cfg cfg;

	use_volatile_hosts();
	S.working = false;
	form_as(NULL);
	rename_host(0, "other");
	if (!S.failed && strcmp(info_of(0).cfg.host, "host0"))
		fail("record",
		     "the host should keep the name that the record has");

	cfg = info_of(0).cfg;
	cfg.id += SIM_NODES;
	S.node[0].id = cfg.id;
	cfg_set(0, &cfg);
	if (!S.failed && record_of(&S.node[0]))
		fail("record", "a node with a new id should be blank");
}

/* ---- force ---- */

/*
 * Three of five hosts are lost, and one survivor has an older record. Only a volatile host
 * may be forced from that. One of the lost hosts returns after all.
 */
static void majority_lost(void)
{
	const u32 kept = bit(0) | bit(1);
	int ret;

	if (S.seed % 2)
		use_disks();
	else
		use_volatile_hosts();
	form_as(NULL);
	exclude(bit(0));
	change_hosts(1, "11112");
	crash(all() & ~kept);
	split(bit(0), false);
	run_ms(BOUND_MS);

	ret = operator_force(&S.node[0], kept);
	if (S.disks) {
		expect_result(ret, -EREMOTE,
			      "the older record should not be forced");
		ret = operator_force(&S.node[1], kept);
	}
	expect_result(ret, 0, "the force should be permitted");
	expect_view(kept, REUNION_MS, "the forced hosts should form a cluster");
	await_final(1);
	run_ms(BOUND_MS);

	start(bit(2));
	expect_same_view(kept, WATCH_MS, "a host that returns should stay out");
	if (!S.failed && !has_hosts(1, "11---"))
		fail("record", "the forced record should prevail");
	wipe(bit(3) | bit(4));
}

/* The host with most votes is lost. Of the three that are forced, one is cut off at once. */
static void force_interrupted(void)
{
	const u32 kept = all() & ~bit(3);

	use_disks();
	form_as("1114");
	wipe(bit(3));
	run_ms(BOUND_MS);
	expect_result(operator_force(&S.node[0], all()), -EHOSTUNREACH,
		      "a force should list only hosts that are reached");
	expect_result(operator_force(&S.node[0], kept), 0,
		      "the force should be permitted");

	split(bit(2), true);
	expect_no_quorum(kept, 2 * WATCH_MS,
			 "a forced record needs all its hosts");
	split(bit(2), false);
	expect_view(kept, REUNION_MS, "the forced hosts should form a cluster");
}

/* A majority has restarted, and has yet to wait for forgotten leases. */
static void force_needless(void)
{
	use_disks();
	form_as(NULL);
	crash(all());
	start(bit(0) | bit(1));
	run_ms(FORM_MS);
	expect_result(operator_force(&S.node[0], bit(0)), -EISCONN,
		      "a majority should refuse a force");
}

/* A volatile majority has restarted. It is blank, but all hosts together can form a cluster. */
static void force_beside_blank(void)
{
	const u64 *counters;
	u64 ballots;
	int ms;

	use_volatile_hosts();
	form_as(NULL);
	crash(bit(1) | bit(2));
	run_ms(BOUND_MS);
	counters = gpe_counters(S.node[0].host.engine);
	ballots = counters[GPE_CNT_BALLOTS];
	start(bit(1) | bit(2));

	/* The force comes during the ballot of the formation, which the delay prolongs. */
	slow_delay(&S.node[1], 20 * SIM_MS, 20 * SIM_MS);
	for (ms = 0; ms < REUNION_MS && counters[GPE_CNT_BALLOTS] == ballots; ms++)
		run_ms(1);
	expect_result(operator_force(&S.node[0], all()), -EISCONN,
		      "a node that reaches all hosts should refuse a force");
	expect_view(all(), REUNION_MS, "the hosts should form a cluster");
}

/*
 * The only voter has not stored a change when the host with the new votes is lost. So the
 * voter goes on by itself, and hands the cluster over to a new machine. If node 1 had been
 * forced meanwhile, the voter would later help that record to a second quorum.
 */
static void force_unstored(void)
{
	const u32 kept = bit(0) | bit(1);

	use_disks();
	form_as("100-");
	run_ms(BOUND_MS);
	wipe(bit(3));
	stall_disks(bit(0));
	request_hosts(0, "103-");
	await_joint(kept | bit(2));
	run_ms(500);
	wipe(bit(2));
	reboot(kept);
	stall_disks(0);
	run_ms(FORM_MS);
	operator_force(&S.node[1], kept);

	split(bit(1), true);
	start(bit(3));
	expect_view(bit(0), REUNION_MS, "the voter should form a cluster");
	change_hosts(0, "1--0");
	expect_view(bit(0) | bit(3), REUNION_MS, "the new host should join");
	change_hosts(0, "1--2");

	gather(kept);
	reboot(bit(0));
	run_ms(2 * WATCH_MS);
}

/*
 * A formation renews a joint record, and the old voter does not store the renewal. Then the
 * host with the new votes is lost. Node 2 cannot tell whether the voter's record has the change,
 * so neither host can be forced until node 2 is stopped.
 */
static void force_unrenewed(void)
{
	const u32 voters = bit(0) | bit(1), kept = bit(0) | bit(2);

	use_disks();
	form_as("100");
	run_ms(BOUND_MS);
	stall_disks(bit(1));
	request_hosts(0, "130");
	await_joint(all());
	run_ms(500);

	/* The disks stall after they have stored the promises, but before the formation. */
	crash(all());
	stall_disks(0);
	start(all());
	run_ms(FORM_MS / 2);
	stall_disks(voters);
	expect_view(all(), REUNION_MS, "the hosts should renew the record");
	run_ms(500);

	wipe(bit(1));
	reboot(kept);
	stall_disks(0);
	run_ms(WATCH_MS);
	expect_result(operator_force(&S.node[0], kept), -EREMOTE,
		      "the older record should not be forced");
	expect_result(operator_force(&S.node[2], kept), -EBUSY,
		      "the outdated voter should prevent a force");

	crash(bit(2));
	run_ms(BOUND_MS);
	expect_result(operator_force(&S.node[0], bit(0)), 0,
		      "the force should be permitted once node 2 is stopped");
	expect_view(bit(0), REUNION_MS, "the voter should form a cluster");

	start(bit(2));
	expect_no_quorum(bit(2), WATCH_MS, "the stopped host should stay out");
	wipe(bit(2));
}

/* A node is forced while the others go on, and reach far higher epochs. They yield. */
static void false_force(void)
{
	const u32 others = all() & ~bit(0);

	use_disks();
	S.two_quorums = true;
	form_as(NULL);
	exclude(bit(0));
	expect_state(0, GPE_ST_SUSPENDED, BOUND_MS,
		     "the node should be suspended");
	force_alone(0);
	expect_view(bit(0), REUNION_MS,
		    "the forced node should form a cluster");

	reboot(others);
	expect_view(others, REUNION_MS, "the others should form a cluster");
	split(bit(0), false);
	expect_view(all(), 2 * REUNION_MS, "the lower generation should yield");
	if (!S.failed && !has_hosts(1, "1--"))
		fail("record", "the forced record should prevail");
}

/* Likewise, but a forced pair is changing its view when it meets the others. */
static void false_force_wedged(void)
{
	const u32 pair = bit(0) | bit(1), others = all() & ~pair;
	u32 senior;
	u64 inc;

	use_disks();
	S.two_quorums = true;
	form_as(NULL);
	exclude(pair);
	expect_state(0, GPE_ST_SUSPENDED, BOUND_MS, "node 0 should be suspended");
	expect_state(1, GPE_ST_SUSPENDED, BOUND_MS, "node 1 should be suspended");
	expect_result(operator_force(&S.node[0], pair), 0,
		      "the force should be permitted");
	expect_view(pair, REUNION_MS, "the forced hosts should form a cluster");
	await_final(0);

	reboot(others);
	expect_view(others, REUNION_MS, "the others should form a cluster");

	/* The senior stays wedged while it waits for the promise of the junior. */
	senior = at_rank(0, 0);
	inc = info_of(senior).inc;
	tap(at_rank(1, 0), senior, GPE_PK_PROMISE, SIM_DROP);
	request_hosts(senior, "21---");
	expect_state(senior, GPE_ST_WEDGED, BOUND_MS, "a ballot should begin");
	split(pair, false);
	run_ms(200);
	tap_end();

	run_ms(WATCH_MS);
	if (!S.failed && info_of(senior).inc != inc)
		fail("record", "the forced cluster should go on");
	wipe(others);
}

/* The hosts that a force has given up return while the forced host is down. */
static void force_outlived(void)
{
	const u32 others = all() & ~bit(0);

	use_disks();
	form_as(NULL);
	crash(others);
	expect_state(0, GPE_ST_SUSPENDED, BOUND_MS,
		     "the node should be suspended");
	force_alone(0);
	expect_view(bit(0), REUNION_MS,
		    "the forced node should form a cluster");
	await_final(0);

	S.two_quorums = true;
	crash(bit(0));
	start(others);
	expect_view(others, REUNION_MS, "the others should form a cluster");
	start(bit(0));
	run_ms(REUNION_MS);
	if (!S.failed && !has_hosts(0, "1--"))
		fail("record", "the host should keep its forced record");

	wipe(others);
	expect_view(bit(0), REUNION_MS, "it should go on once they are off");
}

const struct sim_scenario sim_scenarios_record[] = {
	{ "first-needs-all", "a host is missing at the first start", 2, 5,
	  first_needs_all },
	{ "founder-forgets", "a founder reboots without the first record", 5, 5,
	  founder_forgets },
	{ "record-heard", "blank machines discover a host with a record", 4, 4,
	  record_heard },
	{ "two-clusters", "two clusters discover each other", 4, 4,
	  two_clusters },
	{ "standalone-joins", "a volatile standalone node gets peers", 3, 3,
	  standalone_joins },
	{ "majority-restarts", "a majority starts from its disks", 3, 5,
	  majority_restarts },
	{ "proposer-wiped", "the proposer of a formation loses its disk", 3, 3,
	  proposer_wiped },
	{ "outdated-record", "an outdated host meets one that has rebooted", 5,
	  5, outdated_record },
	{ "blank-voter", "likewise, and the hosts are volatile", 5, 5,
	  blank_voter },
	{ "blank-peers", "all hosts of an outdated record meet", 5, 5,
	  blank_peers },
	{ "blank-majority", "a majority of volatile hosts restarts", 5, 5,
	  blank_majority },
	{ "unlisted-peer", "likewise, beside a peer that is not listed", 4, 4,
	  unlisted_peer },
	{ "change-lost", "a formation passes over a joint record", 3, 3,
	  change_lost },
	{ "lapsed-promise", "a node votes in an epoch during a formation", 3, 3,
	  lapsed_promise },
	{ "joint-split", "a partition separates the old and the new majority",
	  5, 5, joint_split },
	{ "joint-restart", "likewise, and all hosts restart", 5, 5,
	  joint_restart },
	{ "joint-unstored", "the old majority does not store a change", 5, 5,
	  joint_unstored },
	{ "change-interrupted", "the power fails during a change", 5, 5,
	  change_interrupted },
	{ "changes-refused", "requests are unsafe, early or outdated", 3, 3,
	  changes_refused },
	{ "added-host-waits", "a host is added while the disks are stalled", 4,
	  4, added_host_waits },
	{ "removal-unstored", "no disk stores the end of a removal", 3, 3,
	  removal_unstored },
	{ "removal-undone", "a host gets votes while it is leaving", 3, 3,
	  removal_undone },
	{ "removed-host", "a host removes itself", 3, 3, removed_host },
	{ "reinstalled", "a host returns with an empty disk", 3, 3,
	  reinstalled },
	{ "same-name", "two volatile machines have one name", 4, 4, same_name },
	{ "volatile-renamed", "a volatile host gets another name and id", 3, 3,
	  volatile_renamed },
	{ "majority-lost", "the hosts that are left are forced", 5, 5,
	  majority_lost },
	{ "force-interrupted", "a forced host is cut off", 4, 4,
	  force_interrupted },
	{ "force-needless", "a force precedes the formation of a majority", 3,
	  3, force_needless },
	{ "force-beside-blank", "a force precedes a formation with blank hosts",
	  3, 3, force_beside_blank },
	{ "force-unstored", "a force follows a change that a majority lacks", 4,
	  4, force_unstored },
	{ "force-unrenewed", "likewise, but it lacks only a renewal", 3, 3,
	  force_unrenewed },
	{ "false-force", "a host is forced beside a quorum", 3, 3,
	  false_force },
	{ "false-force-wedged",
	  "a forced pair changes its view beside a quorum", 5, 5,
	  false_force_wedged },
	{ "force-outlived",
	  "the lost hosts return while the forced one is down", 3, 3,
	  force_outlived },
	{ 0 }
};
