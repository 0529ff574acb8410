// SPDX-License-Identifier: GPL-2.0
/* Tests of the simulator's disks, with a program that counts in a database. */
#include <sqlite3.h>
#include "sim.h"

#define PATH "/counter.db"
#define READ "SELECT min(n) + 1000000 * (max(n) - min(n)) FROM t"

/* @committed is the last value whose commit has returned; @record adds it to the history. */
static struct world {
	const char *pragmas;
	bool record;
	int committed;
	int lost;
	int error;
} * w;

/* Return the counter. All rows have it, so a transaction that is torn shows. */
static int read_counter(sqlite3 *db)
{
	sqlite3_stmt *stmt;
	int n = -1;

	if (!sqlite3_prepare_v2(db, READ, -1, &stmt, NULL) &&
	    sqlite3_step(stmt) == SQLITE_ROW)
		n = sqlite3_column_int(stmt, 0);
	sqlite3_finalize(stmt);
	return n;
}

static int exec(sqlite3 *db, const char *sql)
{
	w->error = sqlite3_exec(db, sql, NULL, NULL, NULL);
	return w->error;
}

static void count(struct sim_proc *p)
{
	sqlite3 *db, *reader;
	int n = -1;

	sqlite3_open(PATH, &db);
	sqlite3_open(PATH, &reader);
	if (!exec(db, w->pragmas) &&
	    !exec(db, "CREATE TABLE IF NOT EXISTS t AS SELECT 0 AS n, "
		      "zeroblob(3000) AS b FROM (VALUES (1), (2), (3))"))
		n = read_counter(db);
	SIM_CHECK(n < 1000000);
	if (n >= 0) {
		w->lost += n < w->committed;
		w->committed = n;
	}
	while (n >= 0 && !SIM_UNTIL(p->stopping, 100)) {
		int op = w->record ? sim_op_begin("a n 1") : -1;

		if (exec(db, "UPDATE t SET n = n + 1, b = randomblob(3000)"))
			break;
		w->committed++;
		if (op >= 0)
			sim_op_end(op, "a n 1 r n %d", w->committed);
		n = read_counter(reader);
		SIM_CHECK(n < 0 || n == w->committed);
	}
	sqlite3_close(reader);
	sqlite3_close(db);
}

static struct sim_proc *start(const char *pragmas)
{
	struct sim_proc *p;

	w = sim_alloc(sizeof(*w));
	w->pragmas = pragmas;
	sim_cluster(1);
	p = sim_spawn(sim_node(0), "counter", count, NULL);
	SIM_AWAIT(w->committed, 2000);
	return p;
}

#define WAL "PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 20; "

/* Stop the process at twenty points, and return how many commits were lost. */
static int interrupt(const char *pragmas, bool crash)
{
	struct sim_proc *p = start(pragmas);

	for (int i = 0; i < 20; i++) {
		sim_break(p, SIM_AT_ANY, 1 + sim_random(30));
		SIM_AWAIT(p->paused, 5000);
		if (crash)
			sim_crash(p->node);
		sim_kill(p);
		sim_boot(p->node);
		sim_start(p);
		sim_run(500);
	}
	return w->lost;
}

SIM_SCENARIO(model, kill_keeps_unsynchronized_writes)
{
	SIM_CHECK(!interrupt(WAL "PRAGMA synchronous = OFF", false));
}

SIM_SCENARIO(model, crash_drops_unsynchronized_writes)
{
	SIM_CHECK(interrupt(WAL "PRAGMA synchronous = NORMAL", true));
}

SIM_SCENARIO(model, crash_keeps_commits)
{
	SIM_CHECK(!interrupt(sim->seed % 2 ? WAL "PRAGMA synchronous = FULL" :
					     "PRAGMA synchronous = EXTRA",
			     true));
}

SIM_SCENARIO(model, disk_faults_and_copies)
{
	struct sim_proc *p = start(WAL "PRAGMA synchronous = FULL");
	struct sim_disk *copy = sim_disk_copy(p->node);
	sqlite3 *db = sim_db_inspect(p->node, PATH);

	SIM_CHECK(read_counter(db) == 1 && !sqlite3_close(db));
	p->node->disk_fault = SIM_DISK_FULL;
	SIM_AWAIT(!p->alive, 1000);
	SIM_CHECK(w->error == SQLITE_FULL);
	p->node->disk_fault = SIM_DISK_OK;
	sim_start(p);
	SIM_AWAIT(w->committed == 3, 2000);
	p->node->disk_fault = SIM_DISK_EIO;
	SIM_AWAIT(!p->alive, 1000);
	SIM_CHECK(w->error == SQLITE_IOERR && !w->lost);
	p->node->disk_fault = SIM_DISK_OK;

	sim_disk_replace(p->node, copy);
	sim_start(p);
	SIM_AWAIT(w->lost && w->committed == 1, 1000);
	sim_kill(p);
	sim_disk_replace(p->node, NULL);
	SIM_CHECK(!sim_db_inspect(p->node, PATH));
}

#define OLD "an old text"
#define NEW "A NEW TEXT!"

/* Overwrite OLD with NEW, and record in w->error whether that is reported to fail. */
static void overwrite(struct sim_proc *p)
{
	char text[sizeof(NEW)];
	uint64_t inode;
	int fd = sim_open("/file", &inode);

	w->error = sim_read(fd, text, sizeof(text), 0) ?:
			   sim_write(fd, NEW, sizeof(NEW), 0, true);
}

SIM_SCENARIO(model, damage)
{
	struct sim_proc *p = start(WAL "PRAGMA synchronous = FULL");
	char contents[1 << 16] = OLD;

	for (int kind = 0; kind < SIM_DAMAGE_KINDS; kind++) {
		bool silent = kind != SIM_BAD_SECTOR && kind < SIM_FAILED_READ;

		sim_file_write(p->node, "/file", contents, sizeof(contents));
		SIM_CHECK(sim_damage(p->node, "/file", kind, 0));
		if (kind < SIM_BAD_SECTOR) {
			SIM_CHECK(sim_file_find(p->node, "/file", OLD, 0) < 0);
			continue;
		}

		SIM_CHECK(sim_call(p, overwrite) && silent == !w->error);
		sim_crash(p->node);
		SIM_CHECK(sim_file_find(p->node, "/file", NEW, 0) != 0);
		sim_disk_replace(p->node, NULL);
		sim_boot(p->node);
		w->committed = 0;
		sim_start(p);
		SIM_AWAIT(w->committed, 5000);
	}
}

/*
 * After a failed sync, a commit is visible but never reaches the disk, and a power failure
 * would drop all commits behind it. So, like a replica, each start writes the pages again.
 */
SIM_RANDOM(model, linearizable)
{
	struct sim_proc *p = start(WAL "PRAGMA synchronous = EXTRA; "
				       "PRAGMA wal_checkpoint(TRUNCATE)");
	int before;

	sim_op_end(sim_op_begin("%s", ""), "w n %d", w->committed);
	w->record = p->restart = true;
	sim_nemesis(SIM_FAULTS | SIM_DISK | SIM_NOMEM, 10000);
	sim_recover();
	before = w->committed;
	SIM_AWAIT(w->committed > before + 2, 5000);
}
