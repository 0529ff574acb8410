// SPDX-License-Identifier: GPL-2.0
/*
 * Damage to a majority of the replicas of a program (R19 and R20). The checkers of
 * replica.c watch each scenario: no acknowledged call is lost, and no result is wrong.
 */
#include "replica.h"
#include "replica/replica.h"

#define WAL_PATH DB_PATH "-wal"
/* With this padding, each entry has a page of its own. */
#define LARGE 1500
#define ENTRIES 8

static const struct rsm *rsm_of(int host)
{
	return *(const struct rsm **)bed->host[host].replica;
}

static uint64_t query(int host, const char *sql, uint64_t arg)
{
	sqlite3 *db = sim_db_inspect(sim_node(host), DB_PATH);
	sqlite3_stmt *row;
	uint64_t result;

	SIM_CHECK(db && !sqlite3_prepare_v2(db, sql, -1, &row, NULL));
	sqlite3_bind_int64(row, 1, arg);
	SIM_CHECK(sqlite3_step(row) == SQLITE_ROW);
	result = sqlite3_column_int64(row, 0);
	sqlite3_finalize(row);
	sqlite3_close(db);
	return result;
}

/* Return the offset of the hash of the entry at @index in the file @path. */
static long entry_offset(int host, const char *path, uint64_t index)
{
	uint64_t hash =
		query(host, "SELECT hash FROM log WHERE idx = ?", index);
	size_t len;
	uint8_t *file = sim_file(sim_node(host), path, &len);
	uint8_t *found = NULL, *next = file;

	/* A page that was split may have left a copy, which precedes the row. */
	hash = htobe64(hash);
	while ((next = memmem(next + 1, file + len - next - 1, &hash, 8)))
		found = next;
	SIM_CHECK(found);
	return found - file;
}

static void damage_entry(int host, uint64_t index)
{
	sim_damage(sim_node(host), DB_PATH, SIM_FLIPPED_BIT,
		   entry_offset(host, DB_PATH, index));
}

static long root_offset(int host, const char *table)
{
	char sql[80];

	snprintf(sql, sizeof(sql),
		 "SELECT rootpage FROM sqlite_master WHERE name = '%s'", table);
	return (query(host, sql, 0) - 1) * DB_PAGE_BYTES;
}

static void zero_page(int host, long offset)
{
	for (long at = 0; at < DB_PAGE_BYTES; at += SIM_SECTOR)
		sim_damage(sim_node(host), DB_PATH, SIM_ZEROED_SECTOR,
			   offset + at);
}

/* Stop all replicas, which leaves all pages in the database file. */
static void stop_all(void)
{
	for (int i = 0; i < bed->hosts; i++)
		sim_pause(bed->host[i].proc);
	for (int i = 0; i < bed->hosts; i++) {
		sim_stop(bed->host[i].proc);
		sim_resume(bed->host[i].proc);
	}
	for (int i = 0; i < bed->hosts; i++)
		SIM_AWAIT(!bed->host[i].proc->alive, 5000);
}

static void start_all(void)
{
	for (int i = 0; i < bed->hosts; i++)
		host_start(i);
}

static void await_all(void)
{
	for (int i = 0; i < bed->hosts; i++)
		SIM_AWAIT(bed->host[i].serves, RECOVERY_MS);
}

/* Make ENTRIES large calls, and stop. Return the index of the first. */
static uint64_t fill(void)
{
	struct job *job = NULL;

	for (int i = 0; i < ENTRIES; i++) {
		job = start_write(LARGE, RECOVERY_MS);
		SIM_CHECK(!await(job));
	}
	sim_run(2 * TICK_MS);
	stop_all();
	return job->index - ENTRIES + 1;
}

static uint64_t prepare(int hosts)
{
	bed_start(hosts, hosts);
	return fill();
}

/* Like prepare(), but the snapshot follows the large calls. */
static uint64_t prepare_snapshot(int hosts)
{
	bed_start(hosts, hosts);
	bed->closes = true;
	return fill();
}

/* Expect all replicas to serve with a log that still has, or lacks, the entry at @index. */
static void expect_repair(uint64_t index, bool kept)
{
	start_all();
	await_all();
	writes(1);
	for (int i = 0; i < bed->hosts; i++) {
		SIM_CHECK((rsm_first(rsm_of(i)) <= index) == kept);
		SIM_CHECK(rsm_of(i)->stamp.record.count <= 1);
	}
	bed_finish();
}

static void expect_wait(const char *text)
{
	struct job *job;

	start_all();
	SIM_AWAIT(strstr(bed->host[0].errmsg, text), RECOVERY_MS);
	SIM_CHECK(strstr(bed->host[0].errmsg, "gsock store salvage"));

	job = start_read(20000);
	SIM_CHECK(await(job) && strstr(job->text, "gsock store salvage"));
}

SIM_SCENARIO(repair, different_entries)
{
	int hosts = 2 + sim->seed % 4;
	uint64_t first = prepare(hosts);

	for (int i = 0; i < hosts; i++)
		damage_entry(i, first + i);
	expect_repair(first, true);
}

/* Only one replica of five has the entry, and it starts late. */
SIM_SCENARIO(repair, one_of_five)
{
	uint64_t first = prepare(5);

	for (int i = 0; i < 4; i++) {
		damage_entry(i, first);
		host_start(i);
	}
	SIM_AWAIT(strstr(bed->host[0].errmsg, "salvage"), RECOVERY_MS);
	expect_repair(first, true);
}

SIM_SCENARIO(repair, unneeded_entry)
{
	int hosts = sim->seed % 2 ? 3 : 1;
	uint64_t first = prepare_snapshot(hosts);

	for (int i = 0; i < hosts; i++)
		damage_entry(i, first + 1);
	expect_repair(first, false);
}

/* An entry that is not needed is not given up at once either. */
SIM_SCENARIO(repair, late_replica)
{
	uint64_t first = prepare_snapshot(3);

	for (int i = 0; i < 2; i++) {
		damage_entry(i, first);
		host_start(i);
	}
	sim_run(5 * TICK_MS);
	expect_repair(first, true);
}

SIM_SCENARIO(repair, needed_entry)
{
	uint64_t first = prepare(3);

	for (int i = 0; i < 3; i++)
		damage_entry(i, first + 1);
	expect_wait("all commands after the snapshot");
}

/* No row is lost with the first page, an interior page, or the free space of a page. */
SIM_SCENARIO(repair, structure)
{
	int hosts = sim->seed % 2 ? 3 : 1;
	uint64_t first = prepare(hosts);

	for (int i = 0; i < hosts; i++) {
		long free_space[] = { root_offset(i, "replica") + 100,
				      root_offset(i, "terms") + 100,
				      root_offset(i, "snapshot") + 100 };

		zero_page(i, root_offset(i, "log"));
		zero_page(i, 0);
		for (size_t j = 0; j < ARRAY_SIZE(free_space); j++)
			sim_damage(sim_node(i), DB_PATH, SIM_FLIPPED_BIT,
				   free_space[j]);
	}
	expect_repair(first, true);
}

SIM_SCENARIO(repair, summary_and_snapshot)
{
	uint64_t first = prepare(3);

	zero_page(0, root_offset(0, "replica"));
	zero_page(1, root_offset(1, "snapshot"));
	zero_page(2, root_offset(2, "terms"));
	expect_repair(first, true);
}

/* Two replicas have only their stamps, and the third has all that those record. */
SIM_SCENARIO(repair, lost_files)
{
	uint64_t first = prepare(3);

	for (int i = 0; i < 2; i++)
		sim_file_write(sim_node(i), DB_PATH, "junk", 4 * i);
	expect_repair(first, true);
}

/* Likewise, but the third has missed calls, so its state must not stand in. */
SIM_SCENARIO(repair, lagging_source)
{
	bed_start(3, 3);
	writes(1);
	sim_kill(bed->host[2].proc);
	fill();
	for (int i = 0; i < 2; i++)
		sim_file_write(sim_node(i), DB_PATH, "junk", 4);
	expect_wait("a log that reaches index");
}

/* SQLite would drop the commits behind a bad frame, which later frames have superseded. */
SIM_SCENARIO(repair, write_ahead_log)
{
	int hosts = sim->seed % 2 ? 3 : 1;

	bed_start(hosts, hosts);
	writes(5);
	sim_run(2 * TICK_MS);
	for (int i = 0; i < hosts; i++)
		sim_kill(bed->host[i].proc);
	for (int i = 0; i < hosts; i++)
		sim_damage(sim_node(i), WAL_PATH, SIM_ZEROED_SECTOR,
			   sim->seed / 2 % 2 * DB_PAGE_BYTES);
	expect_repair(1, true);
}

/* The scrub finds the damage. All snapshots are lost, but the programs have the state. */
SIM_SCENARIO(repair, while_running)
{
	uint64_t first = prepare(3);

	start_all();
	await_all();
	for (int i = 0; i < 3; i++) {
		long snapshot = root_offset(i, "snapshot");

		damage_entry(i, first + i);
		zero_page(i, snapshot);
	}

	bed_load(1);
	SIM_AWAIT(!bed->host[0].serves, 2 * RECOVERY_MS);
	for (int i = 0; i < 3; i++)
		SIM_AWAIT(rsm_of(i)->stamp.record.count, RECOVERY_MS);
	expect_repair(first, true);
	SIM_CHECK(bed->host[0].proc->starts == 2);
}

/* The entry that a trimmed log replaces may be that of a call that is repeated. */
SIM_SCENARIO(repair, at_most_once)
{
	uint64_t first = prepare_snapshot(1);
	struct sim_proc *p = bed->host[0].proc;
	struct job *job;

	host_start(0);
	writes(1);
	sim_run(2 * TICK_MS + TICK_MS / 2);
	SIM_CHECK(!await(start_read(RECOVERY_MS)));

	sim_break(p, SIM_AT_SYNCED, 1);
	job = start_write(0, RECOVERY_MS);
	SIM_AWAIT(p->paused, TICK_MS);
	sim_kill(p);
	damage_entry(0, first);
	host_start(0);
	SIM_CHECK(await(job) == -ETIMEDOUT);
	expect_repair(first, false);
}

/* An entry with its result exceeds the largest message. */
SIM_SCENARIO(repair, largest_row)
{
	struct job *job;

	bed_start(2, 2);
	job = start_write(GSOCK_CALL_MAX - 64, RECOVERY_MS);
	SIM_CHECK(!await(job));
	fill();
	damage_entry(0, job->index);
	damage_entry(1, job->index + 2);
	expect_repair(job->index, true);
}

/* Repair n0 alone, which drops the entry at @index. */
static void trim_alone(uint64_t index)
{
	damage_entry(0, index);
	host_start(0);
	SIM_AWAIT(strstr(sim_node(0)->warning, "were compacted"), RECOVERY_MS);
	SIM_AWAIT(rsm_of(0)->phase == CLOSED, RECOVERY_MS);
}

/* A trimmed disk and a complete one are the only majority. */
SIM_SCENARIO(repair, trimmed_gives_way)
{
	uint64_t first = prepare_snapshot(3);

	trim_alone(first);
	host_start(1);
	writes(1);
	SIM_CHECK(rsm_first(rsm_of(0)) <= first);
	expect_repair(first, true);
}

/* Likewise, but the complete one is ahead, or behind a term of trimmed ones. */
SIM_SCENARIO(repair, trimmed_transfer)
{
	uint64_t first = prepare_snapshot(3);

	if (sim->seed % 2) {
		host_start(1);
		host_start(2);
		writes(1);
		stop_all();
		trim_alone(first);
		host_start(1);
	} else {
		damage_entry(1, first);
		host_start(1);
		trim_alone(first);
		writes(1);
		sim_kill(bed->host[1].proc);
		host_start(2);
	}
	writes(1);
	bed_finish();
}

/* Each replica loses power at some step of its repair. */
SIM_RANDOM(repair, crashes)
{
	int hosts = sim_one_in(2) ? 3 : 1;
	bool same = hosts == 1 || sim_one_in(2);
	uint64_t first = prepare_snapshot(hosts);

	for (int i = 0; i < hosts; i++)
		damage_entry(i, same ? first : first + i);
	start_all();

	for (int round = 0; round < 6; round++) {
		struct sim_proc *p = bed->host[sim_random(hosts)].proc;

		sim_break(p, SIM_AT_WRITE | SIM_AT_SYNC | SIM_AT_SYNCED,
			  1 + sim_random(220));
		if (!SIM_UNTIL(p->paused, 15000))
			break;
		if (sim_list(p->node, "/data/rebuilt.db", 0))
			sim_count("crashes while the files are swapped");
		sim_crash(p->node);
		sim_boot(p->node);
		start_all();
	}
	bed_finish();
}

/* A crash at each step in which the files are swapped. */
SIM_SCENARIO(repair, swap)
{
	uint64_t first = prepare_snapshot(1);
	struct sim_proc *p = bed->host[0].proc;

	damage_entry(0, first);
	host_start(0);
	SIM_AWAIT(sim_list(p->node, "/data/rebuilding.db", 0), RECOVERY_MS);
	while (!sim_list(p->node, "/data/rebuilt.db", 0)) {
		sim_break(p, SIM_AT_WRITE, 1);
		sim_resume(p);
		SIM_AWAIT(p->paused, RECOVERY_MS);
	}

	for (int step = 0; sim_list(p->node, "/data/rebuilt.db", 0); step++) {
		SIM_CHECK(step < 10);
		sim_crash(p->node);
		sim_boot(p->node);
		host_start(0);
		sim_break(p, SIM_AT_WRITE, 2);
		SIM_AWAIT(p->paused, RECOVERY_MS);
	}
	*p->node->warning = 0;
	sim_resume(p);
	SIM_AWAIT(bed->host[0].serves, RECOVERY_MS);
	SIM_CHECK(!*p->node->warning);
	bed_finish();
}

/* Each replica has random damage, while one copy of each byte is left. */
SIM_RANDOM(repair, everywhere)
{
	int hosts = sim_one_in(4) ? 5 : 3;
	size_t len;

	bed_start(hosts, hosts);
	bed->closes = sim_one_in(2);
	bed_load(2);
	sim_run(sim_random(3000));
	fill();

	for (int i = 0; i < hosts; i++) {
		sim_file(sim_node(i), DB_PATH, &len);
		sim_damage(sim_node(i), DB_PATH, sim_random(SIM_TORN_WRITE),
			   (sim_random(len / DB_PAGE_BYTES / hosts) * hosts +
			    i) * DB_PAGE_BYTES +
				   sim_random(DB_PAGE_BYTES));
	}
	start_all();
	sim_nemesis(SIM_KILL | SIM_CRASH | SIM_CUT | SIM_PAUSE, 8000);
	bed_finish();
}
