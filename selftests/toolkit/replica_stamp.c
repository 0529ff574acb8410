// SPDX-License-Identifier: GPL-2.0
/*
 * A disk that has forgotten an acknowledged write must know that (R10), and the store must
 * then wait for a majority of intact disks (R18). The checkers of replica.c apply.
 */
#include "disk/stamp.h"
#include "replica/rsm.h"
#include "replica.h"
#include "state/constants.h"
#include "state/replica.h"

#define H(i) (&bed->host[i])
#define P(i) (bed->host[i].proc)
#define WAL_PATH DB_PATH "-wal"
#define STAMP_PATH "/data/" STAMP_FILE
#define RECORDS 2
#define RECORD_OFFSET(n) ((n) * 4096)
/* A commit synchronizes the write-ahead log, and then the stamp. */
#define SYNC_OF_LOG 1
#define SYNC_OF_STAMP 2
/* After this time, an idle replica has saved its commit index, and writes no more. */
#define IDLE_MS (3 * TICK_MS)

static void start_idle(int hosts)
{
	bed_start(hosts, hosts);
	writes(1);
	sim_run(IDLE_MS);
}

/* The hosts boot again, but do not start their replicas. */
static void fail_power(void)
{
	for (int i = 0; i < bed->hosts; i++)
		sim_crash(sim_node(i));
	for (int i = 0; i < bed->hosts; i++)
		sim_boot(sim_node(i));
}

static void start_all(void)
{
	for (int i = 0; i < bed->hosts; i++)
		host_start(i);
}

/* Return an offset in the last commit of replica @i. */
static long last_commit(int i)
{
	return sim_file_size(sim_node(i), WAL_PATH) - 100;
}

static void flip_in_log(int i, long offset)
{
	SIM_CHECK(sim_damage(sim_node(i), WAL_PATH, SIM_FLIPPED_BIT, offset));
}

static void expect_lost_commits(int i)
{
	SIM_AWAIT(host_rsm(i) && host_rsm(i)->phase == DAMAGED, RECOVERY_MS);
	SIM_CHECK(strstr(host_rsm(i)->damage.cause, "has lost commits"));
}

static void expect_value(const struct job *write)
{
	struct job *read = start_read(RECOVERY_MS);

	SIM_CHECK(!await(read) && read->value == write->id);
}

/* Have only replicas 0 and 1 of three acknowledge a write. */
static struct job *write_without_third(void)
{
	struct job *write;

	start_idle(3);
	sim_kill(P(2));
	sim_run(IDLE_MS);
	write = start_write(0, RECOVERY_MS);
	SIM_CHECK(!await(write));
	return write;
}

/* Replica 1 has lost @write, and replica 2 never had it. */
static void expect_wait_for_first(const struct job *write)
{
	host_start(1);
	host_start(2);
	SIM_CHECK(await(start_read(30000)) == -ECONNREFUSED);
	expect_lost_commits(1);
	SIM_CHECK(strstr(H(2)->errmsg, "loses the later writes of n1"));
	SIM_CHECK(strstr(H(2)->errmsg, "and run 'gsock store salvage"));

	host_start(0);
	expect_value(write);
	SIM_AWAIT(H(1)->serves, 8 * TICK_MS);
	bed_finish();
}

/* To SQLite, this looks like a commit that the power failure has interrupted. */
SIM_SCENARIO(stamp, last_commit_is_damaged)
{
	struct job *write = write_without_third();
	long offset = last_commit(1);

	fail_power();
	flip_in_log(1, offset);
	expect_wait_for_first(write);
}

SIM_SCENARIO(stamp, earlier_commit_is_damaged)
{
	struct job *write = write_without_third();
	long offset = last_commit(1);

	sim_run(IDLE_MS);
	fail_power();
	flip_in_log(1, offset);
	expect_wait_for_first(write);
}

SIM_SCENARIO(stamp, database_is_lost)
{
	struct job *write = write_without_third();

	fail_power();
	sim_file_resize(sim_node(1), DB_PATH, 0);
	sim_file_resize(sim_node(1), WAL_PATH, 0);
	expect_wait_for_first(write);
}

/* One bad record costs no vote, and the start repairs it before the other one fails. */
SIM_SCENARIO(stamp, record_is_damaged)
{
	start_idle(1);
	for (int kind = 0; kind <= SIM_BAD_SECTOR; kind++) {
		for (int n = 0; n < RECORDS; n++) {
			sim_kill(P(0));
			SIM_CHECK(sim_damage(sim_node(0), STAMP_PATH, kind,
					     RECORD_OFFSET(n)));
			host_start(0);
			SIM_AWAIT(H(0)->serves, RECOVERY_MS);
		}
	}
}

/* Either record alone reveals the loss of the last write, also in a store of one replica. */
SIM_SCENARIO(stamp, record_and_commit_are_damaged)
{
	struct sim_disk *intact;

	start_idle(1);
	sim_kill(P(0));
	intact = sim_disk_copy(sim_node(0));
	bed->may_forget = true;

	for (int i = 0; i < 2 * RECORDS; i++) {
		long record = RECORD_OFFSET(i % RECORDS), commit;
		bool loses_write = i < RECORDS;

		sim_kill(P(0));
		sim_disk_replace(sim_node(0), intact);
		host_start(0);
		SIM_CHECK(!await(start_read(RECOVERY_MS)));

		if (loses_write)
			sim_damage(sim_node(0), STAMP_PATH, SIM_LOST_WRITE,
				   record);
		writes(1);
		commit = last_commit(0);
		fail_power();
		if (!loses_write)
			sim_damage(sim_node(0), STAMP_PATH, SIM_BAD_SECTOR,
				   record);

		flip_in_log(0, commit);
		host_start(0);
		expect_lost_commits(0);
	}
}

static bool any_is_paused(void)
{
	for (int i = 0; i < bed->hosts; i++)
		if (P(i)->paused)
			return true;
	return false;
}

/* Wherever in a commit the power fails, sound disks need no operator and no refill. */
SIM_SCENARIO(stamp, power_fails_in_a_commit)
{
	start_idle(1 + sim->seed % 3);
	for (int round = 0; round < 8; round++) {
		struct job *write;

		for (int i = 0; i < bed->hosts; i++)
			sim_break(P(i), SIM_AT_SYNC,
				  sim_one_in(3) ? SYNC_OF_LOG : SYNC_OF_STAMP);
		write = start_write(0, RECOVERY_MS);
		SIM_AWAIT(any_is_paused(), TICK_MS);
		sim_run(100);
		SIM_CHECK(write->error == 1);

		fail_power();
		start_all();
		SIM_CHECK(!await(write));
		sim_run(IDLE_MS);
		for (int i = 0; i < bed->hosts; i++)
			SIM_CHECK(H(i)->serves &&
				  !host_rsm(i)->storage.stamp.record.count);
	}
}

/* After a restart, the hello reveals an entry whose stamp was missing, or only in the cache. */
SIM_SCENARIO(stamp, database_is_ahead)
{
	uint64_t revealed;

	start_idle(2);
	if (sim->seed % 2)
		sim_break(P(0), SIM_AT_SYNC, SYNC_OF_STAMP);
	else
		sim_break(P(0), SIM_AT_SYNCED, SYNC_OF_LOG);
	start_write(0, 100);
	SIM_AWAIT(P(0)->paused, TICK_MS);
	revealed = rsm_index(host_rsm(0));
	sim_kill(P(0));
	sim_kill(P(1));

	host_start(0);
	sim_break(P(0), SIM_AT_SEND, 1);
	SIM_AWAIT(P(0)->paused, RECOVERY_MS);
	fail_power();
	sim_file_resize(sim_node(0), DB_PATH, 0);
	sim_file_resize(sim_node(0), WAL_PATH, 0);

	host_start(0);
	expect_lost_commits(0);
	SIM_CHECK(host_rsm(0)->storage.stamp.index == revealed);
}

/* The database has the write, but the reply must wait until the stamp has it too. */
SIM_SCENARIO(stamp, sync_fails)
{
	struct job *write;

	start_idle(1);
	sim_damage(sim_node(0), STAMP_PATH, SIM_FAILED_SYNC, SIM_ANYWHERE);
	write = start_write(0, RECOVERY_MS);
	SIM_AWAIT(strstr(H(0)->errmsg, "cannot write " STAMP_PATH), TICK_MS);
	sim_run(100);
	SIM_CHECK(write->error == 1);

	SIM_CHECK(!await(write));
	expect_value(write);
}

/* Neither a read nor the commit of the commit index pays for a second sync. */
SIM_SCENARIO(stamp, one_write_for_each_entry)
{
	uint64_t serial;

	start_idle(1);
	serial = host_rsm(0)->storage.stamp.serial;
	writes(1);
	SIM_CHECK(!await(start_read(RECOVERY_MS)));
	sim_run(IDLE_MS);
	SIM_CHECK(host_rsm(0)->storage.stamp.serial == serial + 1);
}

/* Only replica 0 is intact. The store waits, and the command that it names revives it. */
static void force_intact_disk(int hosts)
{
	struct job *write;

	start_idle(hosts);
	write = start_write(0, RECOVERY_MS);
	SIM_CHECK(!await(write));
	sim_run(IDLE_MS);
	fail_power();
	for (int i = 1; i < hosts; i++)
		flip_in_log(i, last_commit(i) / 2);

	start_all();
	SIM_CHECK(await(start_read(RECOVERY_MS)) == -ECONNREFUSED);
	SIM_CHECK(strstr(H(0)->errmsg, "run 'gsock store force s n0'"));
	SIM_CHECK(strstr(H(1)->errmsg, "see 'gsock store status s'"));

	bed->may_fail = true;
	SIM_CHECK(!await(start_admin(STORE_FORCE, "n0", RECOVERY_MS)));
	expect_value(write);

	for (int i = 1; i < hosts; i++) {
		SIM_AWAIT(H(i)->error == -ESTALE, RECOVERY_MS);
		SIM_CHECK(sim_file_size(sim_node(i), WAL_PATH));
		host_wipe(i);
		host_start(i);
		SIM_CHECK(!await(start_admin(STORE_ADD, sim_node(i)->name,
					     RECOVERY_MS)));
	}
	bed_finish();
}

SIM_SCENARIO(stamp, one_of_two_is_forced)
{
	force_intact_disk(2);
}

SIM_SCENARIO(stamp, one_of_three_is_forced)
{
	force_intact_disk(3);
}

/* An empty replica must not advise the operator to create the store again. */
SIM_SCENARIO(stamp, no_disk_is_intact)
{
	start_idle(2);
	fail_power();
	flip_in_log(0, last_commit(0) / 2);
	host_start(0);
	sim_run(2 * IDLE_MS);
	for (int second = 0; second < 60; second++) {
		SIM_CHECK(strstr(rsm_errmsg(host_rsm(0)),
				 "'gsock store salvage DIR... OUTPUT'"));
		sim_run(1000);
	}

	host_wipe(1);
	host_start(1);
	SIM_AWAIT(strstr(H(1)->errmsg, "gsock store salvage"), RECOVERY_MS);
}
