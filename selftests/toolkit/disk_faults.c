// SPDX-License-Identifier: GPL-2.0
/*
 * Random damage to the disks of some or all replicas, the victims. The workload checks
 * what its clients see. The checkers of this file:
 *
 * - Only a victim is ever called damaged, and no replica stops.
 * - No disk returns without commits that it had, unless the damage has left no trace of them.
 * - No term begins without an entry that a majority had, unless a disk has so forgotten it.
 *   The other replicas that have the entry must then report the conflict, and keep it.
 * - Each replica votes again without an operator, and the others have named it.
 *   With damage everywhere, the store may instead wait, and say that a needed row is lost.
 * - After a scrub, all replicas have the same rows, as read without the product's code.
 */
#include <stdio.h>
#include <sys/param.h>
#include "disk_faults.h"
#include "replica/replica.h"

/* A replica that has been damaged again and again waits for up to 17 minutes. */
#define REPAIR_MS (20 * 60 * 1000)
/* The scrub of a small store must have found any damage after this time. */
#define SCRUB_MS 70000
#define DISK_BYTES (64 << 20)
#define PATH_BYTES 128
/* Damage to the frame that ends a commit joins that commit to the last, torn one. */
#define COMMITS_PER_DAMAGE 2
#define RECENT_MAX 64
#define WAL_HEADER_BYTES 32
#define FRAME_BYTES (24 + DB_PAGE_BYTES)

/* The end of a log. */
struct mark {
	uint64_t term;
	uint64_t index;
};

/**
 * struct known_disk - what the checkers know about the disk of one replica
 * @victim: the disk gets damaged
 * @disk_id: its id
 * @recent: the ends of its log after its last commits, the newest first
 * @had: the newest of those, even if the disk has forgotten it
 * @damages: the value of sim_node.damages when the replica last opened its files
 * @starts: the number of the process that has done so
 * @wal_end: the end of the last commit in its write-ahead log, in bytes
 * @moved_aside: the replica has given up damaged files
 * @named: another replica has logged that this one is damaged
 * @reported: the replica has reported entries that the store lacks
 * @must_keep: it has an acknowledged entry that the store has lost
 */
struct known_disk {
	bool victim;
	uint64_t disk_id;
	struct mark recent[RECENT_MAX];
	struct mark had;
	unsigned int damages;
	int starts;
	size_t wal_end;
	bool moved_aside;
	bool named;
	bool reported;
	struct mark must_keep;
};

/**
 * struct faults - the current run
 * @store: the store
 * @known: for each replica
 * @wal_frames: the length of a write-ahead log that causes a checkpoint
 * @term: the highest term that has begun
 * @forgot: a disk has lost commits without a trace
 * @lost: the store has lost an acknowledged entry because of that
 */
static struct faults {
	struct faulty_store store;
	struct known_disk known[FAULTS_REPLICAS_MAX];
	int wal_frames;
	uint64_t term;
	bool forgot;
	bool lost;
} *faults;

#define for_each_replica(i) for (int i = 0; i < faults->store.replicas; i++)

static int majority(void)
{
	return faults->store.replicas / 2 + 1;
}

/* The result is valid until the next call. */
static const char *path_of(const char *file)
{
	static char path[PATH_BYTES];

	snprintf(path, sizeof(path), "%s/%s", faults->store.dir, file);
	return path;
}

/* ---- what the disks have ---- */

static bool is_newer(struct mark a, struct mark b)
{
	return a.term != b.term ? a.term > b.term : a.index > b.index;
}

/* The disk of @node has returned with a log that ends at @end, and does not know it. */
static void note_forgetting(struct sim_node *node, struct mark end)
{
	struct known_disk *disk = &faults->known[node->index];
	unsigned int commits = 0;

	while (commits < RECENT_MAX && is_newer(disk->recent[commits], end))
		commits++;
	if (commits > COMMITS_PER_DAMAGE * (node->damages - disk->damages))
		sim_fail("%s has lost %u commits in silence, after %u damages",
			 node->name, commits, node->damages - disk->damages);

	sim_trace("FORGOTTEN: %u commits", commits);
	if (!faults->forgot)
		sim_count("runs in which a disk lost commits without a trace");
	faults->forgot = true;
	memset(disk->recent, 0, sizeof(disk->recent));
}

/* A term begins with a log that ends at @base. */
static void check_term(struct mark base)
{
	int holders = 0;

	for_each_replica(i) if (is_newer(faults->known[i].had, base)) holders++;
	if (holders < majority() || faults->lost)
		return;
	if (!faults->forgot)
		sim_fail("a term begins without an entry that a majority had");

	sim_trace("LOST: the entries after %lu", base.index);
	sim_count("runs in which the store lost a write for that reason");
	faults->lost = true;
	for_each_replica(i)
	{
		struct known_disk *disk = &faults->known[i];

		disk->reported = false;
		if (!disk->victim && is_newer(disk->had, base))
			disk->must_keep = disk->had;
	}

	sim_kill_all("client");
	if (faults->store.on_loss)
		faults->store.on_loss();
}

/* The stamp in memory follows each commit, and a replica sends only what it has committed. */
static void observe(struct sim_proc *p, const struct rsm *r)
{
	struct known_disk *disk = &faults->known[p->node->index];
	const struct mark end = { r->stamp.term, r->stamp.index };

	if (disk->disk_id != r->stamp.disk_id) {
		memset(disk->recent, 0, sizeof(disk->recent));
		disk->had = end;
		disk->disk_id = r->stamp.disk_id;
	}
	if (is_newer(disk->recent[0], end))
		note_forgetting(p->node, end);

	if (end.term > faults->term && faults->term)
		check_term(disk->recent[0]);
	faults->term = MAX(faults->term, end.term);

	if (is_newer(end, disk->recent[0])) {
		memmove(disk->recent + 1, disk->recent,
			sizeof(disk->recent) - sizeof(*disk->recent));
		disk->recent[0] = end;
	}
	if (is_newer(end, disk->had))
		disk->had = end;

	/* Each start empties the write-ahead log, and so ends the effect of earlier damage. */
	if (disk->starts != p->starts)
		disk->damages = p->node->damages;
	disk->starts = p->starts;
}

/* Do as SQLite's automatic checkpoint does, but early enough for a short run to have many. */
static int on_commit(void *arg, sqlite3 *db, const char *name, int frames)
{
	struct known_disk *disk = arg;

	disk->wal_end = WAL_HEADER_BYTES + (size_t)frames * FRAME_BYTES;
	if (frames >= faults->wal_frames)
		sqlite3_wal_checkpoint(db, name);
	return SQLITE_OK;
}

static void on_send(struct sim_proc *p, const struct kit_dest *dest,
		    const void *data, size_t len)
{
	int index = p->node->index;
	struct rsm *r;

	if (index >= faults->store.replicas)
		return;
	r = faults->store.rsm_of(index);
	if (!r || r->loop != p->loop || r->phase == DAMAGED)
		return;

	observe(p, r);
	sqlite3_wal_hook(r->db.sql, on_commit, &faults->known[index]);

	/* A small store fits into SQLite's cache, and would never read its files. */
	if (faults->known[index].victim && sim_one_in(20))
		sqlite3_db_release_memory(r->db.sql);
}

/* ---- what the replicas say ---- */

static void count_detection(const char *warning)
{
	static const struct {
		const char *text;
		const char *counter;
	} causes[] = {
		{ "wrong checksum", "detected: a wrong checksum" },
		{ "no checksum", "detected: a missing checksum" },
		{ "not what was written", "detected: not what was written" },
		{ "cannot be read", "detected: a failed read" },
		{ "has lost commits", "detected: lost commits" },
		{ "does not have the rows", "detected: a wrong sum" },
		{ "I/O error", "detected: a failed write or sync" },
		{ "cannot write", "detected: a failed write or sync" },
		{ "", "detected: other damage" },
	};
	size_t i = 0;

	while (!strstr(warning, causes[i].text))
		i++;
	sim_count(causes[i].counter);
}

static void on_warning(struct sim_node *node, const char *warning)
{
	struct known_disk *disk = &faults->known[node->index];
	int subject;

	if (sscanf(warning, "replica n%d", &subject) == 1 &&
	    strstr(warning, "reports damage"))
		faults->known[subject].named = true;

	if (strstr(warning, "is damaged: ")) {
		if (!disk->victim)
			sim_fail("a healthy disk is accused: %s", warning);
		count_detection(warning);
	}
	if (strstr(warning, "has moved its damaged files")) {
		disk->moved_aside = true;
		sim_count("repaired: refilled");
	}
	if (strstr(warning, "has log entries that store"))
		disk->reported = true;
}

static void on_exit_error(struct sim_node *node, int error, const char *errmsg)
{
	/* A supervisor starts the replica again, and these faults pass. */
	if (error == -EIO || error == -ENOSPC)
		return;

	if (!faults->lost || error != -ESTALE ||
	    !strstr(errmsg, "has acknowledged calls"))
		sim_fail("%s has stopped: %s", node->name, errmsg);
	faults->known[node->index].reported = true;
}

/* ---- the faults ---- */

static struct sim_node *random_victim(void)
{
	int index;

	do
		index = sim_random(faults->store.replicas);
	while (!faults->known[index].victim);
	return sim_node(index);
}

/* Return an offset in the write-ahead log, which is often in one of the last commits. */
static long recent_offset(const struct sim_node *node)
{
	size_t end = faults->known[node->index].wal_end;
	size_t span = DB_PAGE_BYTES << sim_random(8);

	return end ? end - 1 - sim_random(MIN(end, span)) : 0;
}

/* Damage a write other than the next, which is always to the same kind of place. */
static void damage_later_write(struct sim_node *node)
{
	static const enum sim_damage kinds[] = { SIM_TORN_WRITE, SIM_LOST_WRITE,
						 SIM_MISDIRECTED_WRITE };
	enum sim_damage kind = kinds[sim_random(ARRAY_SIZE(kinds))];
	size_t wal_end = faults->known[node->index].wal_end;
	const char *db = path_of(DB_FILE);

	if (sim_one_in(2))
		sim_damage(node, db, kind, sim_random(sim_file_size(node, db)));
	else if (sim_one_in(8))
		sim_damage(node, path_of(DB_FILE "-wal"), kind, 0);
	else
		sim_damage(node, path_of(DB_FILE "-wal"), kind,
			   wal_end + sim_random(8 * FRAME_BYTES));
}

static void damage_a_file(struct sim_node *node)
{
	char stamp[PATH_BYTES];

	strcpy(stamp, path_of(STAMP_FILE));
	sim_damage_randomly(node, path_of(DB_FILE), stamp);
}

/* Leave the disk of @node little or no space, or give the space back. */
static void fill_or_free(struct sim_node *node)
{
	if (node->disk_size && node->disk_size < DISK_BYTES) {
		node->disk_size = DISK_BYTES;
		return;
	}

	node->disk_size = sim_disk_used(node) + 1 + sim_random(100000);
	sim_trace("FULL DISK on %s", node->name);
	sim_count("full disks");
}

/* For a while, no write to the disk of @node succeeds, or none that needs space. */
static void fail_for_a_while(struct sim_node *node)
{
	node->disk_fault = SIM_DISK_FULL + sim_random(3);
	sim_trace("DISK FAULT %d on %s", node->disk_fault, node->name);
	sim_count(node->disk_fault == SIM_DISK_FULL ? "full disks" :
						      "failing disks");
	sim_run(sim_random(2000));
	node->disk_fault = SIM_DISK_OK;
}

/*
 * The worst case for damage. Entries are acknowledged by a bare majority that includes
 * @victim, whose log is damaged in a power failure. The next majority has no other copy.
 */
static void damage_the_only_copy(struct sim_node *victim)
{
	bool behind[FAULTS_REPLICAS_MAX] = {};

	for (int n = faults->store.replicas - majority(); n;) {
		int i = sim_random(faults->store.replicas);

		if (i == victim->index || behind[i])
			continue;
		behind[i] = true;
		sim_cut(sim_node(i));
		n--;
	}
	sim_run(SIM_DETECT_MS + sim_random(2000));

	for_each_replica(i) if (!behind[i]) sim_crash(sim_node(i));
	sim_damage(victim, path_of(DB_FILE "-wal"), sim_random(SIM_TORN_WRITE),
		   sim_one_in(10) ? 0 : recent_offset(victim));

	sim_boot(victim);
	for_each_replica(i) sim_heal(sim_node(i));
	sim_run(sim_random(10000));
	for_each_replica(i) sim_boot(sim_node(i));
}

/* No replica has the time to be repaired before the next one is damaged. */
static void damage_all_at_once(void)
{
	for_each_replica(i)
	{
		const char *file = sim_one_in(2) ? DB_FILE : DB_FILE "-wal";

		sim_crash(sim_node(i));
		sim_damage(sim_node(i), path_of(file),
			   sim_random(SIM_TORN_WRITE), SIM_ANYWHERE);
	}
	for_each_replica(i) sim_boot(sim_node(i));
}

static void inject(void)
{
	struct sim_node *node = random_victim();

	/* The copy that must be kept is the subject of the rest of such a run. */
	if (faults->lost)
		return;

	if (faults->store.victims == VICTIMS_ALL && sim_one_in(6)) {
		damage_all_at_once();
		return;
	}

	switch (sim_random(12)) {
	case 0:
		damage_the_only_copy(node);
		return;
	case 1:
		fill_or_free(node);
		return;
	case 2:
		fail_for_a_while(node);
		return;
	case 3:
	case 4:
	case 5:
		damage_later_write(node);
		break;
	default:
		damage_a_file(node);
	}

	/* The power fails before the replica has read what was damaged. */
	if (sim_one_in(4)) {
		sim_run(sim_random(300));
		sim_crash(node);
		sim_boot(node);
	}
}

static void inject_some(void)
{
	do {
		inject();
		sim_run(sim_random(500));
	} while (!sim_one_in(3));
}

/* ---- the end of a run ---- */

/* Return whether each replica serves, and counts each other one as a voter. */
static bool all_vote(void)
{
	for_each_replica(i)
	{
		const struct rsm *r = faults->store.rsm_of(i);

		if (!r || !rsm_serving(r) || !roster_settled(r))
			return false;
		for_each_replica(
			j) if (!peer_live(roster_voter(r, &r->disk.roster,
						       j))) return false;
	}
	return true;
}

static bool lacks_a_row(void)
{
	for_each_replica(i)
	{
		const struct rsm *r = faults->store.rsm_of(i);

		if (r && strstr(rsm_errmsg(r), "start all replicas")) {
			sim_trace("WAITS: %s", rsm_errmsg(r));
			return true;
		}
	}
	return false;
}

/* Return whether the store has all its voters and all acknowledged entries. */
static bool await_repair(void)
{
	uint64_t deadline = sim_ms() + REPAIR_MS;

	while (!all_vote() && !faults->lost && sim_ms() < deadline)
		sim_run(100);
	if (all_vote() || faults->lost)
		return !faults->lost;

	if (faults->store.victims == VICTIMS_ALL && lacks_a_row()) {
		sim_count("runs that wait for a row that is lost");
		return false;
	}

	for_each_replica(i)
	{
		const struct rsm *r = faults->store.rsm_of(i);

		if (!r || *rsm_errmsg(r))
			sim_fail("n%d does not return: %s", i,
				 r ? rsm_errmsg(r) : "it does not run");
	}
	sim_fail("all replicas serve, but not all vote");
}

static bool has_entry(struct sim_node *node, const char *path, struct mark mark)
{
	sqlite3 *db = sim_db_inspect(node, path);
	sqlite3_stmt *row = NULL;
	bool found = false;

	if (db && !sqlite3_prepare_v2(db, "SELECT term FROM log WHERE idx = ?",
				      -1, &row, NULL)) {
		sqlite3_bind_int64(row, 1, mark.index);
		found = sqlite3_step(row) == SQLITE_ROW &&
			(uint64_t)sqlite3_column_int64(row, 0) == mark.term;
	}
	sqlite3_finalize(row);
	sqlite3_close(db);
	return found;
}

/* Return whether any database of @node, in use or saved, has the entry at @mark. */
static bool keeps(struct sim_node *node, struct mark mark)
{
	const char *path;

	for (int n = 0; (path = sim_list(node, faults->store.dir, n)); n++)
		if (!strcmp(strrchr(path, '.') ?: "", ".db") &&
		    has_entry(node, path, mark))
			return true;
	return false;
}

static void check_conflict(void)
{
	for_each_replica(i)
	{
		const struct known_disk *disk = &faults->known[i];

		if (!disk->must_keep.index)
			continue;
		SIM_AWAIT(disk->reported, REPAIR_MS);
		sim_run(5 * TICK_MS);
		SIM_CHECK(keeps(sim_node(i), disk->must_keep));
		sim_count("conflicts reported, with the other copy kept");
	}
}

bool disk_faults_run(struct faulty_store store, unsigned int kinds, uint64_t ms)
{
	faults = sim_alloc(sizeof(*faults));
	faults->store = store;
	faults->wal_frames = 10 + sim_random(100);
	for (int n = store.replicas - majority(); n; n--)
		faults->known[sim_random(store.replicas)].victim = true;
	if (store.victims == VICTIMS_ALL)
		for_each_replica(i) faults->known[i].victim = true;

	sim->on_send = on_send;
	sim->on_warning = on_warning;
	sim->on_exit_error = on_exit_error;
	sim->fault = inject_some;

	/* Each replica sends a heartbeat meanwhile, which shows what it has. */
	SIM_AWAIT(all_vote(), 30000);
	sim_run(TICK_MS + sim_random(TICK_MS));
	inject_some();
	sim_nemesis(kinds, ms);

	sim_recover();
	for_each_replica(i)
	{
		sim_disarm(sim_node(i));
		if (sim_node(i)->disk_size)
			sim_node(i)->disk_size = DISK_BYTES;
	}
	if (await_repair())
		return true;
	check_conflict();
	return false;
}

/* Return the rows of @table as text, in the order of their keys. Free it with sqlite3_free(). */
static char *dump_table(struct sim_node *node, const char *table)
{
	sqlite3 *db = sim_db_inspect(node, path_of(DB_FILE));
	sqlite3_str *text = sqlite3_str_new(NULL);
	sqlite3_stmt *row;
	char sql[80];
	int code;

	snprintf(sql, sizeof(sql), "SELECT * FROM %s ORDER BY 1", table);
	SIM_CHECK(db && !sqlite3_prepare_v2(db, sql, -1, &row, NULL));
	sqlite3_str_appendall(text, table);
	while ((code = sqlite3_step(row)) == SQLITE_ROW) {
		for (int i = 0; i < sqlite3_column_count(row); i++) {
			struct rbuf value = db_blob(row, i);

			sqlite3_str_appendf(text, " %llx",
					    db_hash(0, value.data, value.len));
		}
	}
	SIM_CHECK(code == SQLITE_DONE);

	sqlite3_finalize(row);
	sqlite3_close(db);
	return sqlite3_str_finish(text);
}

static void compare_table(const char *table)
{
	char *first = dump_table(sim_node(0), table);

	for (int i = 1; i < faults->store.replicas; i++) {
		char *rows = dump_table(sim_node(i), table);

		if (strcmp(first, rows))
			sim_fail("the table %s differs on n0 and n%d", table,
				 i);
		sqlite3_free(rows);
	}
	sqlite3_free(first);
}

static bool all_have_committed_the_same(void)
{
	for_each_replica(i)
	{
		const struct rsm *r = faults->store.rsm_of(i);

		if (r->batch || r->disk.index != r->stamp.index ||
		    r->disk.index != faults->store.rsm_of(0)->disk.index)
			return false;
	}
	return true;
}

/* The log of the others and their status must name a replica that was refilled. */
static void check_named(int index)
{
	const struct known_disk *disk = &faults->known[index];
	uint64_t count = faults->store.rsm_of(index)->stamp.record.count;

	SIM_CHECK(disk->victim || !count);
	SIM_CHECK(!disk->moved_aside || disk->named);
	for_each_replica(i) SIM_CHECK(
		roster_peer(faults->store.rsm_of(i), sim_node(index)->name)
			->record.count == count);
}

void disk_faults_finish(void)
{
	const struct rsm *r;

	sim_kill_all("client");
	sim_run(SCRUB_MS);
	if (!await_repair()) {
		check_conflict();
		return;
	}
	sim_run(2 * TICK_MS);
	SIM_AWAIT(all_vote() && all_have_committed_the_same(), 30000);

	/* The snapshots of a program may differ; its results are in the log. */
	r = faults->store.rsm_of(0);
	for (unsigned int n = 0; rsm_table(r, n); n++)
		if (n < TABLE_STATE_MACHINE || !r->ops->local_tables)
			compare_table(rsm_table(r, n));

	for_each_replica(i) check_named(i);
	sim_count("runs that end with equal rows");
}
