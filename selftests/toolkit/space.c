// SPDX-License-Identifier: GPL-2.0
/* Stores that are full: rules SP1 to SP7 of toolkit.rst. */
#include "depot.h"

#define H(i) (&depot->host[i])
#define KB 1024
#define DISK (4096 * KB)
#define ITEM (20 * KB)
#define BURST 60
/* The file of another program. */
#define OTHER "/other"

/* Add items until the store is full. Return the call that was refused. */
static struct depot_call *fill_store(void)
{
	struct depot_call *call;
	int i;

	for (i = 0; i < DISK / ITEM; i++) {
		call = depot_begin(DEPOT_ADD, ITEM, DEPOT_WAIT_MS);
		if (depot_end(call))
			break;
	}
	if (call->error != -ENOSPC)
		sim_fail("the error is %d: %s", call->error, call->text);
	return call;
}

/* Have another program take the last free byte of disk @i. */
static void fill_disk(int i)
{
	struct sim_node *node = sim_node(i);

	sim_file_resize(node, OTHER,
			sim_file_size(node, OTHER) + DISK - sim_disk_used(node));
}

static void fill_disks(void)
{
	int i;

	for (i = 0; i < 3; i++)
		fill_disk(i);
}

static void free_disks(void)
{
	int i;

	for (i = 0; i < 3; i++)
		sim_file_resize(sim_node(i), OTHER, 0);
}

/* Start BURST calls at once. Return how many succeed; the others must get -ENOSPC. */
static int burst(enum depot_command command, size_t size)
{
	struct depot_call *calls[BURST];
	int i, succeeded = 0;

	for (i = 0; i < BURST; i++)
		calls[i] = depot_begin(command, size, DEPOT_WAIT_MS);
	for (i = 0; i < BURST; i++) {
		if (!depot_end(calls[i]))
			succeeded++;
		else if (calls[i]->error != -ENOSPC)
			sim_fail("%s", calls[i]->text);
	}
	return succeeded;
}

static void await_room(void)
{
	uint64_t deadline = sim_ms() + 10000;

	while (depot_call(DEPOT_ADD, ITEM)) {
		SIM_CHECK(sim_ms() < deadline);
		sim_run(200);
	}
}

/* The store is empty, and so not full, but its last snapshot still takes the room. */
SIM_SCENARIO(space, snapshot_is_outdated)
{
	depot_start(DISK, 1);
	fill_store();
	SIM_CHECK(!depot_call(DEPOT_TOUCH, 0));
	sim_run(3 * TICK_MS);
	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
	sim_run(3 * TICK_MS);

	depot_call(DEPOT_ADD, 10 * ITEM);
	sim_run(3 * TICK_MS);
	SIM_CHECK(!depot_call(DEPOT_ADD, 10 * ITEM));
}

/* The entries that replica 2 lacks fit only into its reserve file. */
SIM_SCENARIO(space, laggard_has_full_disk)
{
	int i;

	depot_start(DISK, 1);
	sim_kill(H(2)->proc);
	fill_disk(2);
	for (i = 0; i < 6; i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));

	depot_run(2, 1);
	depot_await(2);
}

/* Stop all replicas, cleanly or not. With @greedy, what that frees is taken. */
static void restart_all(bool greedy)
{
	int i;

	/* A full disk has no room for a full transfer, so none must fall behind. */
	sim_run(200);
	for (i = 0; i < 3; i++) {
		if (sim_one_in(2))
			sim_kill(H(i)->proc);
		sim_stop(H(i)->proc);
	}
	for (i = 0; i < 3; i++)
		SIM_AWAIT(!H(i)->proc->alive, DEPOT_WAIT_MS);

	if (greedy)
		fill_disks();
	for (i = 0; i < 3; i++)
		depot_run(i, 1);
	for (i = 0; i < 3; i++)
		depot_await(i);
}

static void fail_on_full_disk(struct sim_node *node, const char *warning)
{
	if (strstr(warning, "keeps trying"))
		sim_fail("a commit has failed: %s", warning);
}

/* From now on, each commit must fit. A term may still end, if its sequencer is slow (R27). */
static void forbid_failed_commits(void)
{
	sim->on_warning = fail_on_full_disk;
}

/* ---- SP1 ---- */

SIM_SCENARIO(space, quota)
{
	int i;

	depot_start(0, 1);
	depot_set_quota(10 * ITEM);
	SIM_CHECK(strstr(fill_store()->text, "gsock store quota s"));
	SIM_CHECK(depot_read()->bytes == 10 * ITEM);
	SIM_CHECK(!depot_call(DEPOT_TOUCH, 10));

	/* The quota survives a restart, and reaches a new disk. */
	restart_all(false);
	depot_run(3, 1);
	depot_await(3);
	SIM_CHECK(depot_call(DEPOT_ADD, 1) == -ENOSPC);
	for (i = 0; i < DEPOT_HOSTS; i++)
		SIM_CHECK(H(i)->rsm->disk.quota == 10 * ITEM);

	depot_set_quota(11 * ITEM);
	SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
	SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	depot_check_equal();
}

/* ---- SP2 ---- */

SIM_SCENARIO(space, clients_fill_the_disks)
{
	depot_start(DISK, 1);
	forbid_failed_commits();
	SIM_CHECK(strstr(fill_store()->text, "free some space"));
	SIM_CHECK(depot_read()->bytes > DISK / 5);
	sim->on_warning = NULL;

	restart_all(false);
	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
	await_room();
	depot_check_equal();
}

SIM_SCENARIO(space, burst)
{
	int added;

	depot_start(DISK, 1);
	forbid_failed_commits();
	added = burst(DEPOT_ADD, 100 * KB);
	SIM_CHECK(added > 0 && added < BURST);
	SIM_CHECK(depot_read()->bytes == (uint64_t)added * 100 * KB);
}

/* A replica that has missed much of a full store receives all of it, beside its own. */
SIM_SCENARIO(space, full_transfer_fits)
{
	int round;

	depot_start(DISK, 1);
	for (round = 0; round < 4; round++) {
		fill_store();
		sim_run(1500);
	}
	sim_kill(H(2)->proc);
	SIM_CHECK(burst(DEPOT_TOUCH, ITEM) == BURST);

	depot_run(2, 1);
	depot_await(2);
	SIM_CHECK(rsm_received(H(2)->rsm) > depot_read()->bytes);
}

/* The disk has no room for a third copy, beside its own state and the transfer (R12). */
SIM_SCENARIO(space, lacking_entries_fit)
{
	int i;

	depot_start(DISK, 1);
	for (i = 0; i < 4; i++) {
		fill_store();
		sim_run(1500);
	}

	/* Only one replica logs the last call before a power failure. */
	sim_break(H(0)->proc, SIM_AT_WRITE, 1);
	sim_pause(H(1)->proc);
	SIM_CHECK(depot_end(depot_begin(DEPOT_TOUCH, 0, 500)) == -ETIMEDOUT);
	for (i = 0; i < 3; i++)
		sim_kill(H(i)->proc);
	depot_run(0, 1);
	depot_run(1, 1);
	SIM_CHECK(!depot_call(DEPOT_TOUCH, 0));

	depot_run(2, 1);
	depot_await(2);
	SIM_CHECK(sim_list(sim_node(2), "/data/saved-", 0));
}

SIM_SCENARIO(space, one_disk_is_full)
{
	int i;

	depot_start(DISK, 1);
	fill_disk(0);
	sim_run(2000);
	SIM_CHECK(strstr(sim_node(0)->warning, "the disk is full"));
	for (i = 0; i < 40; i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	SIM_AWAIT(H(0)->rsm->volume.failures, 5000);

	/* The same process comes back. */
	free_disks();
	depot_check_equal();
	SIM_CHECK(H(0)->proc->starts == 1);
}

SIM_SCENARIO(space, two_disks_are_full)
{
	depot_start(DISK, 1);
	fill_disk(0);
	fill_disk(1);
	sim_run(2000);
	SIM_CHECK(depot_call(DEPOT_ADD, ITEM) == -ENOSPC);
}

/* The first call of a term must not meet the capacity of the last. */
SIM_SCENARIO(space, disks_fill_during_an_outage)
{
	int i;

	depot_start(DISK, 1);
	for (i = 0; i < 3; i++)
		sim_kill(H(i)->proc);
	fill_disks();
	for (i = 0; i < 3; i++)
		depot_run(i, 1);

	SIM_AWAIT(H(0)->rsm && H(0)->rsm->role != ROLE_NONE, DEPOT_WAIT_MS);
	SIM_CHECK(space_is_full(H(0)->rsm));
}

/* ---- SP3 ---- */

SIM_SCENARIO(space, rejected_calls_are_not_logged)
{
	uint64_t index;

	depot_start(0, 1);
	depot_set_quota(ITEM);
	SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	sim_run(3000);

	index = rsm_index(H(0)->rsm);
	SIM_CHECK(burst(DEPOT_ADD, KB) == 0);
	SIM_CHECK(rsm_index(H(0)->rsm) == index);
}

/* The call that has filled the store is repeated, because its replies were lost. */
SIM_SCENARIO(space, retry_finds_its_result)
{
	struct depot_call *call;
	uint64_t index;
	int i;

	depot_start(0, 1);
	depot_set_quota(ITEM);
	depot_read();
	for (i = 0; i < 3; i++)
		sim_node(i)->sync_min_ms = 100;

	index = rsm_index(H(0)->rsm);
	call = depot_begin(DEPOT_ADD, ITEM, -1);
	SIM_AWAIT(rsm_index(H(0)->rsm) > index, 5000);
	sim_cut(sim_node(DEPOT_CLIENT_NODE));
	sim_run(3000);
	sim_heal(sim_node(DEPOT_CLIENT_NODE));
	SIM_CHECK(!depot_end(call));
}

SIM_SCENARIO(space, rejection_needs_a_majority)
{
	depot_start(0, 1);
	depot_set_quota(ITEM);
	depot_read();
	sim_pause(H(1)->proc);
	sim_pause(H(2)->proc);
	SIM_CHECK(depot_end(depot_begin(DEPOT_ADD, 2 * ITEM, 1000)) ==
		  -ETIMEDOUT);
}

/* ---- SP4 ---- */

/* Calls that add nothing to the state still take space in the log. */
SIM_SCENARIO(space, log_is_bounded)
{
	depot_start(DISK, 1);
	forbid_failed_commits();
	SIM_CHECK(burst(DEPOT_TOUCH, 100 * KB) == BURST);
}

SIM_SCENARIO(space, call_exceeds_the_disk)
{
	depot_start(DISK, 1);
	forbid_failed_commits();
	fill_disks();
	sim_run(2000);
	SIM_CHECK(depot_call(DEPOT_TOUCH, 1000 * KB) == -ENOSPC);
}

/* ---- SP5 ---- */

SIM_SCENARIO(space, another_program_fills_the_disks)
{
	int i;

	depot_start(DISK, 1);
	for (i = 0; i < 10; i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	sim_run(200);
	fill_disks();
	sim_run(2000);

	/* The replica's own files may still have room for a few items. */
	fill_store();

	/* The other program takes each byte that becomes free. */
	for (i = 0; i < 300; i++) {
		SIM_CHECK(!depot_call(DEPOT_TOUCH, 4 * KB));
		fill_disks();
		if (i % 30 == 0)
			restart_all(true);
	}
	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));

	free_disks();
	await_room();
	depot_check_equal();
}

/* Make a call that adds nothing, while another program takes each byte that becomes free. */
static void touch_beside_greedy_program(void)
{
	struct depot_call *call;

	call = depot_begin(DEPOT_TOUCH, 4 * KB, DEPOT_WAIT_MS);
	while (call->error > 0) {
		fill_disks();
		sim_run(1);
	}
	SIM_CHECK(!depot_end(call));
}

static uint64_t reserve_and_wal(int i)
{
	return sim_file_size(sim_node(i), "/data/replica.db-reserve") +
	       sim_file_size(sim_node(i), "/data/replica.db-wal");
}

/* Each restart moves the write-ahead log into the reserve file, which then gives it up again. */
SIM_SCENARIO(space, reserve_does_not_erode)
{
	uint64_t at_first[3];
	int round, i;

	depot_start(DISK, 1);
	for (i = 0; i < 10; i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	for (i = 0; i < 3; i++)
		sim_node(i)->sync_min_ms = 2;
	sim_run(2000);
	fill_disks();
	sim_run(2000);
	for (i = 0; i < 3; i++)
		at_first[i] = H(i)->rsm->volume.reserved;

	for (round = 0; round < 5; round++) {
		restart_all(true);
		for (i = 0; i < 30; i++)
			touch_beside_greedy_program();
	}

	/* The database may have grown by the entries of its log. */
	for (i = 0; i < 3; i++)
		SIM_CHECK(reserve_and_wal(i) + 100 * KB > at_first[i]);
}

/* The store has admitted writes for which there is no space any more. */
SIM_SCENARIO(space, burst_meets_full_disks)
{
	struct depot_call *calls[BURST];
	int i;

	depot_start(DISK, 1);
	SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	fill_disks();
	for (i = 0; i < BURST; i++)
		calls[i] = depot_begin(DEPOT_ADD, 200 * KB, 20000);
	for (i = 0; i < BURST; i++)
		if (depot_end(calls[i]) && calls[i]->error != -ENOSPC)
			sim_fail("%s", calls[i]->text);

	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
	restart_all(true);
	depot_check_equal();
}

/* Return whether replica @i has lost no more of its reserve than growth may take. */
static bool keeps_its_reserve(int i)
{
	const struct volume *v = &H(i)->rsm->volume;

	/* The entries after the last call may have taken a few pages. */
	return reserve_and_wal(i) + v->wal_limit + 16 * KB >= v->reserve;
}

/* All or most of a write fits into the blocks of the write-ahead log, but not its snapshot. */
SIM_SCENARIO(space, growth_leaves_room_for_a_snapshot)
{
	int i, err;

	depot_start(DISK, 1);
	for (i = 0; i < 3; i++)
		while (sim_file_size(sim_node(i), DEPOT_DB "-wal") < H(i)->rsm->volume.wal_limit)
			SIM_CHECK(!depot_call(DEPOT_TOUCH, 0));

	fill_disks();
	err = depot_call(DEPOT_ADD, sim->seed & 2 ? 260 * KB : 140 * KB);
	SIM_CHECK(!err || err == -ENOSPC);
	sim_run(2 * TICK_MS);

	/* Only a replica that has had to catch up may have lost more. */
	SIM_CHECK(keeps_its_reserve(0) || keeps_its_reserve(1) ||
		  keeps_its_reserve(2));

	/* These calls need compactions of the log. */
	for (i = 0; i < 20; i++)
		SIM_CHECK(!depot_call(DEPOT_TOUCH, 4 * KB));
	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
}

/* Fill all disks but that of one follower, before the store can learn of it. */
static void fill_most_disks(void)
{
	int i, spared = rsm_sequencer(H(0)->rsm) ? 1 : 0;

	for (i = 0; i < 3; i++)
		if (i != spared)
			fill_disk(i);
}

/* Only one replica commits a write, and the others use up their reserve files to get it. */
SIM_SCENARIO(space, deletion_precedes_the_snapshot)
{
	int i;

	depot_start(DISK, 1);
	SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	sim_run(200);

	/* Tables have the item a second time, beside the log. */
	fill_most_disks();
	depot_call(DEPOT_ADD, depot->tables ? 100 * KB : 230 * KB);

	/* No further commit fails, so the replicas forget the first failure. */
	sim_run(10 * TICK_MS);
	for (i = 0; i < 3; i++)
		SIM_CHECK(rsm_serving(H(i)->rsm) && !H(i)->rsm->volume.failures);

	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
	for (i = 0; i < 20; i++)
		SIM_CHECK(!depot_call(DEPOT_TOUCH, 4 * KB));
	depot_check_equal();
}

/* A restart must not take a state that its snapshot has for one that is yet to be saved. */
SIM_SCENARIO(space, restart_keeps_the_reserve)
{
	uint64_t reserve;

	depot_start(DISK, 1);
	SIM_CHECK(burst(DEPOT_ADD, 10 * KB) == BURST);
	sim_run(2000);
	reserve = H(0)->rsm->volume.reserve;

	depot_run(0, 1);
	depot_await(0);
	SIM_CHECK(H(0)->rsm->volume.reserve <= reserve);
}

static bool somebody_donates(void)
{
	int i;

	for (i = 0; i < 3; i++)
		if (!LIST_EMPTY(&H(i)->rsm->donations))
			return true;
	return false;
}

/* A donor cannot empty its write-ahead log, through which more than its disk holds passes. */
SIM_SCENARIO(space, donor_outlasts_a_slow_transfer)
{
	int i;

	depot_start(DISK, 1);
	for (i = 0; i < 6; i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, 100 * KB));
	forbid_failed_commits();

	depot_run(3, 1);
	SIM_AWAIT(somebody_donates(), DEPOT_WAIT_MS);
	sim_pause(H(3)->proc);
	for (i = 0; i < 40; i++)
		SIM_CHECK(!depot_call(DEPOT_TOUCH, 100 * KB));
	sim->on_warning = NULL;

	sim_resume(H(3)->proc);
	depot_check_equal();
}

/* The state fits into the write-ahead log of a new disk, but not a second time. */
SIM_SCENARIO(space, transfer_exceeds_the_disk)
{
	int i;

	depot_start(0, 1);
	for (i = 0; i < (depot->tables ? 25 : 50); i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, 50 * KB));

	sim_node(3)->disk_size = DISK;
	depot_run(3, 1);
	SIM_AWAIT(H(3)->rsm && H(3)->rsm->volume.failures, 10000);

	/* The replica can still start. */
	depot_run(3, 1);
	sim_run(1000);
	sim_node(3)->disk_size = 0;
	depot_check_equal();
}

/* ---- SP6 ---- */

SIM_SCENARIO(space, files_shrink)
{
	int i;

	depot_start(0, 1);
	SIM_CHECK(burst(DEPOT_ADD, 50 * KB) == BURST);
	sim_run(2000);
	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
	sim_run(30000);
	for (i = 0; i < 3; i++)
		SIM_CHECK(sim_disk_used(sim_node(i)) < 1200 * KB);

	/* The pages that have moved must still be right. */
	restart_all(false);
	depot_check_equal();
}

/* ---- SP7 ---- */

/* Only one replica commits a write, and the reserve files of the others are too small for it. */
SIM_SCENARIO(space, longest_log_does_not_fit)
{
	depot_start(DISK, 1);
	SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	sim_run(200);

	fill_most_disks();
	SIM_CHECK(depot_call(DEPOT_ADD, 500 * KB) == -ENOSPC);
	SIM_CHECK(depot_read()->bytes == ITEM);
	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
	depot_check_equal();
}

static bool somebody_waits_with(const char *text)
{
	int i;

	for (i = 0; i < 3; i++)
		if (H(i)->proc->alive && strstr(H(i)->rsm->wait_reason, text))
			return true;
	return false;
}

/* The replica that leaves must not send the operator to look for a fault of the cluster. */
SIM_SCENARIO(space, leaving_replica_names_the_cause)
{
	struct depot_call *call;

	depot_start(DISK, 1);
	SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	sim_run(200);

	fill_most_disks();
	call = depot_begin(DEPOT_ADD, 500 * KB, DEPOT_WAIT_MS);
	SIM_AWAIT(somebody_waits_with("most disks"), DEPOT_WAIT_MS);
	depot_end(call);

	depot_check_equal();
	SIM_CHECK(!somebody_waits_with("most disks"));
}

/* A full replica is absent between its attempts, which is no reason to force the store. */
SIM_SCENARIO(space, absent_majority_may_be_full)
{
	depot_start(DISK, 1);
	sim_kill(H(2)->proc);
	fill_disk(2);
	SIM_CHECK(!depot_call(DEPOT_ADD, 500 * KB));
	sim_kill(H(0)->proc);
	depot_run(2, 1);

	SIM_AWAIT(H(2)->rsm && H(2)->rsm->volume.failures > 1, DEPOT_WAIT_MS);
	SIM_AWAIT(strstr(H(1)->rsm->wait_reason, "disks may be full"),
		  DEPOT_WAIT_MS);

	free_disks();
	SIM_CHECK(depot_read()->bytes == 500 * KB);
}

/* ---- random loads on small disks ---- */

static void write_for_ever(struct sim_proc *p)
{
	struct depot_call *call = p->arg;
	struct gsock_client *client;
	uint8_t *data = calloc(1, 100 * KB);

	SIM_CHECK(!gsock_client_new(p->loop, "s", &client));
	while (!p->stopping) {
		*data = sim_one_in(4) ? DEPOT_TOUCH : DEPOT_ADD;
		if (sim_one_in(100))
			*data = DEPOT_CLEAR;

		depot_start_call(client, data, 1 + sim_random(100 * KB), call);
		SIM_UNTIL(p->stopping || call->error != 1, SIM_FOREVER);
		sim_count(call->error == -ENOSPC ? "rejected calls" :
						   "other calls");
		SIM_UNTIL(p->stopping, sim_random(300));
	}
	gsock_client_free(client);
	free(data);
}

static bool somebody_needs_a_transfer(void)
{
	int i;

	for (i = 0; i < 3; i++)
		if (H(i)->rsm->needs_state)
			return true;
	return false;
}

/* The disks fill at any moment of a burst, and stay full. */
SIM_RANDOM(space, deletion_after_any_burst)
{
	size_t largest = (size_t)(25 * KB) << sim_random(5);
	struct depot_call *calls[12];
	size_t i;

	depot_start(DISK, 1);
	for (i = sim_random(8); i; i--)
		depot_call(DEPOT_ADD, 1 + sim_random(100 * KB));

	for (i = 0; i < ARRAY_SIZE(calls); i++)
		calls[i] = depot_begin(sim_one_in(4) ? DEPOT_TOUCH : DEPOT_ADD,
				       1 + sim_random(largest), 10000);
	sim_run(sim_random(1 << sim_random(8)));
	fill_disks();
	for (i = 0; i < ARRAY_SIZE(calls); i++)
		depot_end(calls[i]);

	/* The store may wait for space only if its majority needs a full transfer (SP7). */
	if (depot_call(DEPOT_CLEAR, 0)) {
		SIM_AWAIT(somebody_needs_a_transfer(), DEPOT_WAIT_MS);
		sim_count("stores that wait for space");
		free_disks();
		SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
	}
	SIM_CHECK(!depot_call(DEPOT_TOUCH, 4 * KB));
}

static void fill_or_free_a_disk(void)
{
	int i = sim_random(3);

	if (sim_one_in(2))
		fill_disk(i);
	else
		sim_file_resize(sim_node(i), OTHER, 0);
}

SIM_RANDOM(space, chaos)
{
	struct sim_proc *writer;
	int i;

	depot_start(DISK, 1);
	for (i = 0; i < 3; i++)
		H(i)->proc->restart = true;
	writer = sim_spawn(sim_node(DEPOT_CLIENT_NODE), "writer",
			   write_for_ever, sim_alloc(sizeof(struct depot_call)));
	writer->immune = true;

	sim->fault = fill_or_free_a_disk;
	sim_nemesis(SIM_KILL | SIM_STOP | SIM_PAUSE, 20000);
	sim_recover();
	sim_kill(writer);

	free_disks();
	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
	await_room();
	depot_check_equal();
}
