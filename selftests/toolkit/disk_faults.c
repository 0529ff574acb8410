// SPDX-License-Identifier: GPL-2.0
/*
 * Random damage to the disks of some or all replicas, the victims. The workload checks
 * what its clients see. The checkers of this file:
 *
 * - Only a disk that a fault has struck is ever called corrupt, and no replica stops.
 * - No disk returns without an entry or a vote that it has revealed, unless the test has
 *   rolled it back as a whole. No disk loses its vote to a single fault in its stamp.
 * - No term begins without an entry that a majority had.
 * - Each replica votes again without an operator, and the others have named it. The store
 *   may instead wait only if no majority of its voters is intact, and must name a command.
 * - After a scrub, all replicas have the same rows, as read without the product's code.
 */
#include <stdio.h>
#include <sys/param.h>
#include "consensus/damage.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "disk/stamp.h"
#include "disk/sums.h"
#include "replica/rsm.h"
#include "state/quorum.h"
#include "disk_faults.h"
#include "state/constants.h"
#include "state/peer.h"
#include "state/replica.h"

/* A replica that has been damaged again and again waits for up to 17 minutes. */
#define REPAIR_MS (20 * 60 * 1000)
/* The scrub of a small store must have found any damage after this time. */
#define SCRUB_MS 70000
#define DISK_BYTES (64 << 20)
#define PATH_BYTES 128
/* A damaged replica tries its files again at least twice in this time. */
#define REOPEN_MS 70000
#define STAMP_RECORDS 2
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
 * @end: the end of its log, as last revealed
 * @current_term: likewise its vote
 * @had: the newest value of @end, even if the disk was rolled back since
 * @damages: the value of sim_node.damages when the replica last gave up its files
 * @stamp_faults: counts the faults that were aimed at its stamp
 * @wal_end: the end of the last commit in its write-ahead log, in bytes
 * @was_damaged: the replica has reported damage since it got @disk_id
 * @moved_aside: the replica has given up damaged files
 * @named: another replica has logged that this one is damaged
 */
struct known_disk {
	bool victim;
	uint64_t disk_id;
	struct mark end;
	uint64_t current_term;
	struct mark had;
	unsigned int damages;
	unsigned int stamp_faults;
	size_t wal_end;
	bool was_damaged;
	bool moved_aside;
	bool named;
};

/**
 * struct faults - the current run
 * @store: the store
 * @known: for each replica
 * @wal_frames: the length of a write-ahead log that causes a checkpoint
 * @term: the highest term that has begun
 */
static struct faults {
	struct faulty_store store;
	struct known_disk known[FAULTS_REPLICAS_MAX];
	int wal_frames;
	uint64_t term;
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

static struct mark end_of(const struct rsm *r)
{
	return (struct mark){ r->disk->term, r->disk->index };
}

/* @r has won an election, and begins the term with its own log. */
static void check_term(const struct rsm *r)
{
	int holders = 0;

	/* A slow candidate has been passed over, and its term will have no majority. */
	if (r->election.ballot.term < faults->term)
		return;

	for_each_replica(i)
	{
		if (is_newer(faults->known[i].had, end_of(r)))
			holders++;
	}
	if (holders >= majority())
		sim_fail("a term begins without an entry that a majority had");
}

static void note_new_disk(struct known_disk *disk, const struct rsm *r)
{
	if (disk->current_term && !disk->was_damaged &&
	    disk->stamp_faults < STAMP_RECORDS)
		sim_fail("%s has given up its disk id without a cause",
			 r->name);

	disk->disk_id = r->disk->disk_id;
	disk->end = (struct mark){};
	disk->had = (struct mark){};
	disk->current_term = 0;
	disk->was_damaged = false;
}

/* @r sends a message outside a transaction, and so may reveal all that it has. */
static void observe(struct known_disk *disk, const struct rsm *r)
{
	if (disk->disk_id != r->disk->disk_id)
		note_new_disk(disk, r);

	if (is_newer(disk->end, end_of(r)))
		sim_fail("%s has forgotten the entries after %lu in silence",
			 r->name, r->disk->index);
	if (disk->current_term > r->disk->current_term)
		sim_fail("%s has forgotten a vote in silence", r->name);

	disk->end = end_of(r);
	disk->current_term = r->disk->current_term;
	if (is_newer(disk->end, disk->had))
		disk->had = disk->end;
	faults->term = MAX(faults->term, r->disk->term);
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

	if (sqlite3_get_autocommit(r->storage.db.sql))
		observe(&faults->known[index], r);
	if (!dest->reply.id && *(const uint8_t *)data == STORE_BEGIN)
		check_term(r);
	sqlite3_wal_hook(r->storage.db.sql, on_commit, &faults->known[index]);

	/* A small store fits into SQLite's cache, and would never read its files. */
	if (faults->known[index].victim && sim_one_in(20))
		sqlite3_db_release_memory(r->storage.db.sql);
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
		if (!disk->victim ||
		    faults->store.victims == VICTIMS_ROLLED_BACK)
			sim_fail("a healthy disk is accused: %s", warning);
		disk->was_damaged = true;
		count_detection(warning);
	}
	if (strstr(warning, "has moved its damaged files")) {
		if (node->damages == disk->damages)
			sim_fail("a healthy disk is given up: %s", warning);
		disk->damages = node->damages;
		disk->moved_aside = true;
		sim_count("repaired: refilled");
	}
}

static void on_exit_error(struct sim_node *node, int error, const char *errmsg)
{
	/* A supervisor starts the replica again, and these faults pass. */
	if (error != -EIO && error != -ENOSPC)
		sim_fail("%s has stopped: %s", node->name, errmsg);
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

static void damage_stamp(struct sim_node *node, enum sim_damage kind)
{
	/* Each record is at the beginning of a block. */
	long offset =
		sim_random(STAMP_RECORDS) * DB_PAGE_BYTES + sim_random(64);

	if (sim_damage(node, path_of(STAMP_FILE), kind, offset))
		faults->known[node->index].stamp_faults++;
}

static void damage_a_file(struct sim_node *node)
{
	if (sim_one_in(6))
		damage_stamp(node, sim_random(SIM_DAMAGE_KINDS));
	else
		sim_damage_randomly(node, path_of(DB_FILE), NULL);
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

	/* A read that fails cannot be told from a bad sector. */
	if (node->disk_fault == SIM_DISK_DEAD)
		node->damages++;
	sim_run(sim_random(2000));
	node->disk_fault = SIM_DISK_OK;
}

/* Have a bare majority that includes @victim acknowledge entries, and then lose power. */
static void crash_bare_majority(struct sim_node *victim)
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
}

/* In the first majority after that, only @victim has had those entries. */
static void boot_victim_first(struct sim_node *victim)
{
	sim_boot(victim);
	for_each_replica(i) sim_heal(sim_node(i));
	sim_run(sim_random(10000));
	for_each_replica(i) sim_boot(sim_node(i));
}

static void damage_the_only_copy(struct sim_node *victim)
{
	crash_bare_majority(victim);
	sim_damage(victim, path_of(DB_FILE "-wal"), sim_random(SIM_TORN_WRITE),
		   sim_one_in(10) ? 0 : recent_offset(victim));
	if (sim_one_in(4))
		damage_stamp(victim, sim_random(SIM_TORN_WRITE));
	boot_victim_first(victim);
}

/*
 * Take the whole disk back to an earlier moment. A restored snapshot does that, and so does a
 * power failure of a device that has dropped all syncs since that moment.
 */
static void roll_back(struct sim_node *victim)
{
	struct known_disk *disk = &faults->known[victim->index];
	struct sim_disk *earlier = sim_disk_copy(victim);

	if (sim_one_in(2)) {
		crash_bare_majority(victim);
	} else {
		sim_run(sim_random(3000));
		sim_crash(victim);
	}

	sim_disk_replace(victim, earlier);
	sim_count("disks rolled back");
	disk->end = (struct mark){};
	disk->current_term = 0;
	boot_victim_first(victim);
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

	if (faults->store.victims == VICTIMS_ROLLED_BACK) {
		roll_back(node);
		return;
	}
	if (faults->store.victims == VICTIMS_ALL && sim_one_in(12)) {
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
			j) if (!peer_live(roster_voter(r, &r->disk->roster,
						       j))) return false;
	}
	return true;
}

/* Return whether replica @i finds its files corrupt, and a fault has really struck them. */
static bool is_corrupt(int i)
{
	const struct damage *damage = &faults->store.rsm_of(i)->damage;

	return damage->kind == DAMAGE_CORRUPT &&
	       sim_node(i)->damages > faults->known[i].damages;
}

/* Return the replica with the most recent intact disk, or NULL. All replicas must run. */
static const struct rsm *newest_intact(void)
{
	const struct rsm *newest = NULL;

	for_each_replica(i)
	{
		const struct rsm *r = faults->store.rsm_of(i);

		if (is_corrupt(i) || !r->disk->term)
			continue;
		if (!newest || is_newer(end_of(r), end_of(newest)))
			newest = r;
	}
	return newest;
}

/* Return whether all replicas run, and the most recent roster lists too few intact disks. */
static bool lacks_intact_majority(void)
{
	const struct rsm *newest;
	int intact = 0;

	for_each_replica(i)
	{
		const struct rsm *r = faults->store.rsm_of(i);

		if (!r || (r->damage.kind && !is_corrupt(i)))
			return false;
	}

	newest = newest_intact();
	if (!newest)
		return true;

	for_each_replica(i)
	{
		if (!is_corrupt(i) &&
		    roster_lists(&newest->disk->roster, sim_node(i)->name,
				 faults->known[i].disk_id))
			intact++;
	}
	return intact < roster_quorum(&newest->disk->roster);
}

static void check_advice(void)
{
	const char *command = newest_intact() ? "'gsock store force s n" :
						"'gsock store salvage ";

	for_each_replica(i)
	{
		if (strstr(rsm_errmsg(faults->store.rsm_of(i)), command))
			return;
	}
	sim_fail("the store waits, but no replica names %s", command);
}

/* Return true once the store has all its voters, or false if it rightly waits. */
static bool await_repair(void)
{
	uint64_t deadline = sim_ms() + REPAIR_MS;
	uint64_t had_majority = sim_ms();

	for (; sim_ms() < deadline; sim_run(100)) {
		if (all_vote())
			return true;

		if (faults->store.victims != VICTIMS_ALL ||
		    !lacks_intact_majority())
			had_majority = sim_ms();
		if (sim_ms() - had_majority > REOPEN_MS) {
			check_advice();
			sim_count("runs that wait without an intact majority");
			return false;
		}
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
	return await_repair();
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

		if (r->storage.batch || r->disk->index != r->storage.stamp.index ||
		    r->disk->index != faults->store.rsm_of(0)->disk->index)
			return false;
	}
	return true;
}

/* The log of the others and their status must name a replica that was refilled. */
static void check_named(int index)
{
	const struct known_disk *disk = &faults->known[index];
	uint64_t count = faults->store.rsm_of(index)->storage.stamp.record.count;

	SIM_CHECK(disk->victim || !count);
	SIM_CHECK(!disk->moved_aside || disk->named);
	for_each_replica(i) SIM_CHECK(
		roster_peer(faults->store.rsm_of(i), sim_node(index)->name)
			->record.count == count);
}

bool disk_faults_finish(void)
{
	const struct rsm *r;

	sim_kill_all("client");
	sim_run(SCRUB_MS);
	if (!await_repair())
		return false;
	sim_run(2 * TICK_MS);
	SIM_AWAIT(all_vote() && all_have_committed_the_same(), 30000);

	/* The snapshots of a program may differ; its results are in the log. */
	r = faults->store.rsm_of(0);
	for (unsigned int n = 0; storage_table(&r->storage, n); n++)
		if (n < TABLE_STATE_MACHINE || !r->ops->local_tables)
			compare_table(storage_table(&r->storage, n));

	for_each_replica(i) check_named(i);
	sim_count("runs that end with equal rows");
	return true;
}
