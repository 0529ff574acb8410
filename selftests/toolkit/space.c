// SPDX-License-Identifier: GPL-2.0
/* Stores that are full: rules SP1 to SP6 of toolkit.rst. */
#include "disk/roster.h"
#include "state/quorum.h"
#include "depot.h"
#include "state/constants.h"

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
			sim_file_size(node, OTHER) + DISK -
				sim_disk_used(node));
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

	/*
	 * After a failover, retries would expire, because the log holds few such calls. So
	 * prevent a new one, and let the client learn of any earlier one.
	 */
	sim_steady();
	depot_read();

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

/* Stop all replicas, cleanly or not, and start them again. */
static void restart_all(void)
{
	int i;

	for (i = 0; i < 3; i++) {
		if (sim_one_in(2))
			sim_kill(H(i)->proc);
		sim_stop(H(i)->proc);
	}
	for (i = 0; i < 3; i++)
		SIM_AWAIT(!H(i)->proc->alive, DEPOT_WAIT_MS);

	for (i = 0; i < 3; i++)
		depot_run(i, 1);
	for (i = 0; i < 3; i++)
		depot_await(i);
}

static void fail_on_full_disk(struct sim_node *node, const char *warning)
{
	if (strstr(warning, "the disk is full"))
		sim_fail("a commit has failed: %s", warning);
}

/* From now on, each commit must fit. A term may still end, if its sequencer is slow (R25). */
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
	restart_all();
	depot_run(3, 1);
	depot_await(3);
	SIM_CHECK(depot_call(DEPOT_ADD, 1) == -ENOSPC);
	for (i = 0; i < DEPOT_HOSTS; i++)
		SIM_CHECK(H(i)->rsm->disk->quota == 10 * ITEM);

	depot_set_quota(11 * ITEM);
	SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
	SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	depot_check_equal();
}

/* The program keeps the size of its state to itself. */
SIM_SCENARIO(space, unreported_state_is_limited)
{
	depot_start(DISK, 1);
	depot->hides_size = true;
	forbid_failed_commits();
	fill_store();

	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
	await_room();
	depot_check_equal();
}

/* ---- SP2 ---- */

SIM_SCENARIO(space, quota_fits_the_smallest_disk)
{
	int i;

	depot_create(16 * DISK);
	sim_node(sim->seed % 3)->disk_size = DISK;
	for (i = 0; i < 3; i++)
		depot_run(i, 1);
	SIM_AWAIT(depot->creation->done, DEPOT_WAIT_MS);

	forbid_failed_commits();
	fill_store();
	depot_check_equal();
}

SIM_SCENARIO(space, clients_fill_the_disks)
{
	depot_start(DISK, 1);
	forbid_failed_commits();
	SIM_CHECK(strstr(fill_store()->text, "raise its quota"));
	SIM_CHECK(depot_read()->bytes > DISK / 8);
	sim->on_warning = NULL;

	restart_all();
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
SIM_SCENARIO(space, snapshot_transfer_fits)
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

/* Make one replica of a full store log a call that the store will lack. Return its node. */
static struct sim_node *log_surplus_call(enum depot_command command,
					 size_t size)
{
	int i, sequencer = 0, paused, logger;

	depot_start(DISK, 1);
	for (i = 0; i < 4; i++) {
		fill_store();
		sim_run(1500);
	}

	/* An idle replica writes its commit index once more. */
	sim_run(2 * TICK_MS);

	while (!rsm_sequencer(H(sequencer)->rsm))
		SIM_CHECK(++sequencer < 3);
	paused = (sequencer + 1) % 3;
	logger = (sequencer + 2) % 3;

	/* Only one replica logs the last call before a power failure. */
	sim_break(H(sequencer)->proc, SIM_AT_WRITE, 1);
	sim_pause(H(paused)->proc);
	SIM_CHECK(depot_end(depot_begin(command, size, 500)) == -ETIMEDOUT);
	for (i = 0; i < 3; i++)
		sim_kill(H(i)->proc);
	depot_run(sequencer, 1);
	depot_run(paused, 1);
	SIM_CHECK(!depot_call(DEPOT_TOUCH, 0));

	depot_run(logger, 1);
	depot_await(logger);
	return sim_node(logger);
}

/* The disk has no room for a third copy, beside its own state and the transfer (R12). */
SIM_SCENARIO(space, lacking_entries_fit)
{
	SIM_CHECK(
		sim_list(log_surplus_call(DEPOT_TOUCH, 0), "/data/saved-", 0));
}

SIM_SCENARIO(space, rejected_surplus_is_obsolete)
{
	struct sim_node *node = log_surplus_call(DEPOT_ADD, ITEM);

	SIM_CHECK(!sim_list(node, "/data/saved-", 0));
	SIM_CHECK(sim_list(node, "/data/obsolete-", 0));
}

/* ---- SP3 ---- */

/* Neither catching up nor the replay of a restart may execute the call. */
SIM_SCENARIO(space, rejected_call_stays_rejected)
{
	uint64_t index;

	depot_start(0, 1);
	depot_set_quota(ITEM);
	sim_run(200);
	sim_kill(H(2)->proc);
	index = rsm_index(H(0)->rsm);
	SIM_CHECK(depot_call(DEPOT_ADD, 2 * ITEM) == -ENOSPC);
	SIM_CHECK(rsm_index(H(0)->rsm) > index);

	depot_set_quota(10 * ITEM);
	depot_run(1, 1);
	depot_run(2, 1);
	depot_await(1);
	depot_await(2);
	depot_check_equal();
	SIM_CHECK(!depot_read()->bytes);
	SIM_CHECK(!H(2)->rsm->storage.stamp.record.count);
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

/* Both attempts are numbered before either is executed. */
SIM_SCENARIO(space, retry_follows_in_the_queue)
{
	struct depot_call *call;
	int i;

	depot_start(0, 1);
	depot_read();
	for (i = 0; i < 3; i++)
		if (!rsm_sequencer(H(i)->rsm))
			sim_pause(H(i)->proc);

	call = depot_begin(DEPOT_ADD, 1, -1);
	sim_run(STORE_ATTEMPT_MS + 500);
	for (i = 0; i < 3; i++)
		sim_resume(H(i)->proc);
	SIM_CHECK(!depot_end(call) && call->bytes == 1);
	SIM_CHECK(depot_read()->bytes == 1);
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

/* The rejected calls are larger than a disk. */
SIM_SCENARIO(space, client_hammers_a_full_store)
{
	depot_start(DISK, 1);
	forbid_failed_commits();
	fill_store();
	SIM_CHECK(burst(DEPOT_ADD, 100 * KB) == 0);
	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
}

SIM_SCENARIO(space, call_exceeds_the_disk)
{
	depot_start(DISK, 1);
	forbid_failed_commits();
	SIM_CHECK(depot_call(DEPOT_TOUCH, 1000 * KB) == -ENOSPC);
}

/* ---- SP5 ---- */

static bool is_full(int i)
{
	return H(i)->rsm && H(i)->rsm->damage.kind == DAMAGE_FULL;
}

/* For @ms, another program takes each byte that becomes free on the first @n disks. */
static void keep_filling(int n, int ms)
{
	for (; ms > 0; ms -= 100) {
		for (int i = 0; i < n; i++)
			fill_disk(i);
		sim_run(100);
	}
}

SIM_SCENARIO(space, one_disk_is_full)
{
	uint64_t disk_id;

	depot_start(DISK, 1);
	disk_id = H(0)->rsm->disk->disk_id;
	fill_disk(0);
	for (int i = 0; i < 20; i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	keep_filling(1, 8000);
	SIM_CHECK(is_full(0) && roster_peer(H(1)->rsm, "n0")->full);
	SIM_CHECK(!rsm_hears_of_damage(H(1)->rsm));

	/* The reserve has paid for the last checkpoint. */
	SIM_CHECK(!sim_file_size(sim_node(0), DEPOT_DB "-wal"));

	/* The same process comes back, with the same disk. */
	free_disks();
	depot_check_equal();
	SIM_CHECK(H(0)->proc->starts == 1 && !H(0)->rsm->storage.stamp.record.count);
	SIM_CHECK(H(0)->rsm->disk->disk_id == disk_id);
}

/* Full disks have lost nothing, and are no reason to force the store. */
SIM_SCENARIO(space, two_disks_are_full)
{
	struct depot_call *call;
	const char *reason;

	depot_start(DISK, 1);
	SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	keep_filling(2, 100);
	call = depot_begin(DEPOT_ADD, 5 * ITEM, -1);
	keep_filling(2, 5000);

	reason = rsm_errmsg(H(2)->rsm);
	SIM_CHECK(strstr(reason, "n0 is full; n1 is full; free some space"));
	SIM_CHECK(!strstr(reason, "force") && call->error == 1);
	SIM_CHECK(depot_force("n2") == -EINVAL);

	free_disks();
	SIM_CHECK(!depot_end(call));
	SIM_CHECK(depot_read()->bytes == 6 * ITEM);
	depot_check_equal();
}

/* The failure in between must not keep the damage out of the replica's log and record. */
SIM_SCENARIO(space, full_disk_fails_and_is_corrupt)
{
	struct sim_node *node;

	depot_start(DISK, 1);
	node = sim_node(2);
	fill_disk(2);
	for (int i = 0; i < 20; i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	SIM_AWAIT(is_full(2), DEPOT_WAIT_MS);

	sim_file_resize(node, OTHER, 0);
	node->disk_fault = SIM_DISK_EIO;
	SIM_AWAIT(H(2)->rsm->damage.kind == DAMAGE_FAILING, DEPOT_WAIT_MS);
	SIM_CHECK(sim_damage(node, DEPOT_DB, SIM_JUNK_SECTOR, 0));
	node->disk_fault = 0;

	depot_await(2);
	SIM_CHECK(H(2)->rsm->storage.stamp.record.count == 1);
}

/* Space on a spare would not bring the majority back. */
SIM_SCENARIO(space, full_spare_allows_force)
{
	depot_start(DISK, 1);
	depot_run(3, 1);
	depot_await(3);
	sim_node(3)->disk_size = KB;
	for (int i = 0; i < 20; i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	SIM_AWAIT(is_full(3), DEPOT_WAIT_MS);
	sim_run(2 * TICK_MS);

	sim_kill(H(0)->proc);
	sim_kill(H(1)->proc);
	SIM_AWAIT(strstr(rsm_errmsg(H(2)->rsm), "store force"), 10000);
	SIM_CHECK(roster_peer(H(2)->rsm, "n3")->full);
	SIM_CHECK(!depot_force("n2"));
}

SIM_SCENARIO(space, disks_fill_during_an_outage)
{
	int i;

	depot_start(DISK, 1);
	SIM_CHECK(!depot_call(DEPOT_ADD, ITEM));
	for (i = 0; i < 3; i++)
		sim_kill(H(i)->proc);
	fill_disks();
	for (i = 0; i < 3; i++)
		depot_run(i, 1);

	keep_filling(3, 3000);
	for (i = 0; i < 3; i++)
		SIM_CHECK(strstr(rsm_errmsg(H(i)->rsm), "free some space"));

	free_disks();
	SIM_CHECK(depot_read()->bytes == ITEM);
}

static bool somebody_sends_snapshot(void)
{
	int i;

	for (i = 0; i < 3; i++)
		if (!LIST_EMPTY(&H(i)->rsm->snapshots))
			return true;
	return false;
}

static int restarted_transfers;

static void count_restarts(struct sim_node *node, const char *warning)
{
	fail_on_full_disk(node, warning);
	if (strstr(warning, "restarts a snapshot transfer"))
		restarted_transfers++;
}

/* A sender cannot empty its write-ahead log, through which more than its disk holds passes. */
SIM_SCENARIO(space, sender_outlasts_a_slow_transfer)
{
	int i;

	depot_start(DISK, 1);

	/* The replacement of a slow sequencer would end the transfer before the disk is full. */
	sim_steady();

	/* The state must not fit into the window of the feed. */
	depot_set_quota(700 * KB);
	for (i = 0; i < 7; i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, 100 * KB));

	/* With this entry, the snapshot exceeds the follower's window. */
	SIM_CHECK(!depot_call(DEPOT_TOUCH, 100 * KB));
	restarted_transfers = 0;
	sim->on_warning = count_restarts;

	depot_run(3, 1);
	SIM_AWAIT(somebody_sends_snapshot(), DEPOT_WAIT_MS);
	sim_pause(H(3)->proc);
	for (i = 0; i < 40; i++)
		SIM_CHECK(!depot_call(DEPOT_TOUCH, 100 * KB));
	sim->on_warning = NULL;
	SIM_CHECK(restarted_transfers);

	sim_resume(H(3)->proc);
	depot_check_equal();
}

/* The state does not fit on a new disk. */
SIM_SCENARIO(space, transfer_exceeds_the_disk)
{
	int i;

	depot_start(0, 1);
	for (i = 0; i < (depot->tables ? 25 : 50); i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, 50 * KB));

	sim_node(3)->disk_size = DISK / 2;
	depot_run(3, 1);
	SIM_AWAIT(is_full(3), 10000);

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
	restart_all();
	depot_check_equal();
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

/* Whatever clients write, no disk becomes full, and the store can be emptied. */
SIM_RANDOM(space, deletion_after_any_burst)
{
	size_t largest = (size_t)(25 * KB) << sim_random(5);
	struct depot_call *calls[12];
	size_t i;

	depot_start(DISK, 1);
	forbid_failed_commits();
	for (i = sim_random(8); i; i--)
		depot_call(DEPOT_ADD, 1 + sim_random(100 * KB));

	for (i = 0; i < ARRAY_SIZE(calls); i++)
		calls[i] = depot_begin(sim_one_in(4) ? DEPOT_TOUCH : DEPOT_ADD,
				       1 + sim_random(largest), 10000);
	for (i = 0; i < ARRAY_SIZE(calls); i++)
		depot_end(calls[i]);

	SIM_CHECK(!depot_call(DEPOT_CLEAR, 0));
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
			   write_for_ever,
			   sim_alloc(sizeof(struct depot_call)));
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
