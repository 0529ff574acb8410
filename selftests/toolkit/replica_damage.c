// SPDX-License-Identifier: GPL-2.0
/* Damage to a minority of the replicas: R13 to R18. The checkers of replica.c apply. */
#include <stdio.h>
#include "consensus/feed.h"
#include "consensus/propose.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "disk/saved.h"
#include "disk/scrub.h"
#include "disk/stamp.h"
#include "disk/sums.h"
#include "state/quorum.h"
#include "replica.h"
#include "replica/rsm.h"
#include "service/machine.h"
#include "state/constants.h"
#include "state/peer.h"
#include "state/replica.h"

#define H(i) (&bed->host[i])
#define P(i) (bed->host[i].proc)
#define WAL_PATH DB_PATH "-wal"
#define STAMP_PATH "/data/" STAMP_FILE
/* The scrub of a small store must have found any damage after this time. */
#define SCRUB_MS 45000
/* This is well below the pause between two scrubs. */
#define PROMPT_MS 8000

static uint64_t damage_count(int i)
{
	const struct rsm *r = host_rsm(i);

	/* The replica announces new damage only when its stamp has recorded that. */
	if (!r || (r->damage.kind && r->phase != DAMAGED))
		return 0;
	return r->storage.stamp.record.count;
}

static bool is_damaged(int i)
{
	return host_rsm(i) && host_rsm(i)->phase == DAMAGED;
}

static int count_files(int i, const char *prefix, const char *suffix)
{
	const char *path;
	int n, count = 0;

	for (n = 0; (path = sim_list(sim_node(i), prefix, n)); n++)
		if (!strcmp(path + strlen(path) - strlen(suffix), suffix))
			count++;
	return count;
}

static int damaged_copies(int i)
{
	return count_files(i, "/data/damaged-", DB_FILE);
}

static void start_quiet(int hosts)
{
	bed_start(hosts, hosts);
	writes(3);
	sim_run(2 * TICK_MS);
}

/* Stop replica @i in order, which moves its write-ahead log into its database. */
static void stop(int i)
{
	sim_stop(P(i));
	SIM_AWAIT(!P(i)->alive, 1000);
}

static void start(int i)
{
	host_start(i);
	SIM_AWAIT(H(i)->serves, PROMPT_MS);
}

static void expect_cause(int i, const char *cause)
{
	if (!strstr(host_rsm(i)->damage.cause, cause))
		sim_fail("the cause is '%s'", host_rsm(i)->damage.cause);
}

static bool knows_of_damage(int observer, int i)
{
	const struct peer *p =
		roster_peer(host_rsm(observer), sim_node(i)->name);

	return p && p->record.count;
}

/* Replica @i must find damage within @ms, and then vote again with a new disk. */
static void expect_refill(int i, int ms, const char *cause)
{
	int other = i ? 0 : 1;

	SIM_AWAIT(damage_count(i) == 1, ms);
	expect_cause(i, cause);
	SIM_AWAIT(H(i)->serves, PROMPT_MS);
	SIM_CHECK(damaged_copies(i) == 1 && damage_count(i) == 1);

	/* The others can still name it. */
	SIM_AWAIT(knows_of_damage(other, i), 2 * TICK_MS);
	SIM_CHECK(!damage_count(other));

	sim_kill(P(other));
	writes(1);
	bed_finish();
}

static const char *unseen_sql;

static void run_unseen(struct sim_proc *p)
{
	struct rsm *r = host_rsm(p->node->index);

	sums_track(&r->storage, false);
	SIM_CHECK(!db_exec(&r->storage.db, unseen_sql, ""));
	SIM_CHECK(sqlite3_changes(r->storage.db.sql) > 0);
	sums_track(&r->storage, true);
}

/* Change rows of the idle replica @i as bad memory would: the pages get valid checksums. */
static void change_unseen(int i, const char *sql)
{
	unseen_sql = sql;
	SIM_CHECK(sim_call(P(i), run_unseen));
}

#define CHANGE_ENTRY                                                          \
	"UPDATE log SET seq = seq + 1 WHERE idx = (SELECT max(idx) - 1 FROM " \
	"log)"
#define CHANGE_SNAPSHOT                                                       \
	"UPDATE snapshot SET data = zeroblob(length(data)) || 'x' WHERE seq " \
	"= 1"

/* ---- R13 ---- */

static void checkpoint(struct sim_proc *p)
{
	sqlite3_wal_checkpoint_v2(host_rsm(p->node->index)->storage.db.sql, NULL,
				  SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
}

/* The replica has its pages in its cache, so only the scrub reads them. */
SIM_SCENARIO(damage, page_at_rest)
{
	static const enum sim_damage kinds[] = { SIM_FLIPPED_BIT,
						 SIM_JUNK_SECTOR,
						 SIM_ZEROED_SECTOR,
						 SIM_BAD_SECTOR };
	long page = sim->seed % 2 ? 0 : 2 + sim_random(3);

	start_quiet(3);
	sim_call(P(2), checkpoint);
	SIM_CHECK(sim_damage(sim_node(2), DB_PATH, kinds[sim_random(4)],
			     (page + 1) * DB_PAGE_BYTES - 100));
	expect_refill(2, SCRUB_MS, "the block at byte");
}

static void delete_wal(struct sim_proc *p)
{
	SIM_CHECK(!sim_unlink(DB_PATH "-wal"));
}

/* Commits to the open file would succeed, and be gone at the next start. */
SIM_SCENARIO(damage, file_is_deleted)
{
	start_quiet(3);
	SIM_CHECK(sim_call(P(2), delete_wal));
	expect_refill(2, 2 * TICK_MS, "deleted or truncated");
}

SIM_SCENARIO(damage, write_ahead_log_at_rest)
{
	size_t len;

	start_quiet(3);
	len = sim_file_size(sim_node(2), WAL_PATH);
	SIM_CHECK(sim_damage(sim_node(2), WAL_PATH, SIM_FLIPPED_BIT,
			     sim->seed % 2 ? 40 : sim_random(len)));
	expect_refill(2, SCRUB_MS, "of the -wal file");
}

/* The checkpoint would give the damaged page a valid checksum, and SQLite ignores its error. */
SIM_SCENARIO(damage, checkpoint_reads_damage)
{
	start_quiet(3);
	SIM_CHECK(sim_damage(sim_node(2), WAL_PATH, SIM_FLIPPED_BIT,
			     sim_file_size(sim_node(2), WAL_PATH) - 100));
	sim_call(P(2), checkpoint);
	expect_refill(2, 2 * TICK_MS, "of the -wal file");
}

/* The former version of the page has a valid checksum. */
SIM_SCENARIO(damage, lost_write)
{
	start_quiet(3);
	sim_call(P(2), checkpoint);
	writes(1);
	sim_run(2 * TICK_MS);
	sim_damage(sim_node(2), DB_PATH, SIM_LOST_WRITE, SIM_ANYWHERE);
	sim_call(P(2), checkpoint);
	expect_refill(2, SCRUB_MS, "is not what was written");
}

/* A checkpoint by sqlite3(1) leaves pages without checksums, but with the right rows. */
SIM_SCENARIO(damage, checksums_are_missing)
{
	size_t len, at;
	uint8_t *file;

	start_quiet(1);
	stop(0);
	file = sim_file(sim_node(0), DB_PATH, &len);
	for (at = DB_PAGE_BYTES; at <= len; at += DB_PAGE_BYTES)
		memset(file + at - DB_CHECKSUM_BYTES, 0, DB_CHECKSUM_BYTES);
	start(0);
	sim_run(SCRUB_MS);
	SIM_CHECK(!damage_count(0));
}

/* Start three replicas whose snapshots have @bytes of FILLER. */
static void start_with_filler(size_t bytes)
{
	bed_create(3, 3);
	bed->filler_bytes = bytes;
	for (int i = 0; i < 3; i++)
		host_start(i);
	writes(3);
	sim_run(2 * TICK_MS);
}

/*
 * Return an offset at which @path of replica 2 has FILLER in an overflow page. SQLite keeps
 * the end of a long row in such pages, and no other page has so much FILLER in one piece.
 */
static long find_overflow(const char *path)
{
	char text[DB_PAGE_BYTES - 32] = "";
	long offset;

	while (strlen(text) + strlen(FILLER) < sizeof(text))
		strcat(text, FILLER);
	offset = sim_file_find(sim_node(2), path, text, 0);
	SIM_CHECK(offset >= 0);
	return offset;
}

static long damaged_offset;

/* Damage an overflow page, and have the idle replica find that with @read. */
static void read_damaged_overflow(void (*read)(struct sim_proc *p))
{
	start_with_filler(16 * DB_PAGE_BYTES);
	sim_call(P(2), checkpoint);
	damaged_offset = find_overflow(DB_PATH);
	sim_damage(sim_node(2), DB_PATH, SIM_FLIPPED_BIT, damaged_offset);

	SIM_CHECK(sim_call(P(2), read));
	expect_refill(2, 2 * TICK_MS, "has a wrong checksum");
}

static void read_rows(struct sim_proc *p)
{
	struct db *db = &host_rsm(p->node->index)->storage.db;
	uint64_t sum;

	sqlite3_db_release_memory(db->sql);
	SIM_CHECK(sums_scan(db, "snapshot", &sum) == -EUCLEAN);
}

/* How SQLite reads a long row depends on its version and on its build. */
SIM_SCENARIO(damage, long_row_is_read)
{
	read_damaged_overflow(read_rows);
}

static void read_part_of_page(struct sim_proc *p)
{
	sqlite3 *sql = host_rsm(p->node->index)->storage.db.sql;
	char text[sizeof(FILLER)];
	sqlite3_file *file;

	sqlite3_file_control(sql, NULL, SQLITE_FCNTL_FILE_POINTER, &file);
	SIM_CHECK(file->pMethods->xRead(file, text, sizeof(text),
					damaged_offset) == SQLITE_CORRUPT);
}

/* From version 3.45 on, SQLite reads only the part of an overflow page that it needs. */
SIM_SCENARIO(damage, part_of_page_is_read)
{
	read_damaged_overflow(read_part_of_page);
}

/* The rows are intact, but the last page could not be verified from now on. */
SIM_SCENARIO(damage, last_page_is_cut_short)
{
	size_t size;

	start_with_filler(16 * DB_PAGE_BYTES);
	stop(2);
	size = sim_file_size(sim_node(2), DB_PATH);
	sim_file_resize(sim_node(2), DB_PATH, size - DB_CHECKSUM_BYTES / 2);
	host_start(2);
	expect_refill(2, 1000, "has a wrong checksum");
}

/* The start has verified the snapshot, and then writes one of its pages to the database. */
SIM_SCENARIO(damage, write_is_torn_during_start)
{
	start_with_filler(32 * DB_PAGE_BYTES);
	sim_kill(P(2));
	sim_damage(sim_node(2), DB_PATH, SIM_TORN_WRITE, 16 * DB_PAGE_BYTES);
	host_start(2);
	expect_refill(2, SCRUB_MS, "is not what was written");
}

/* This exceeds SQLite's cache, and still fits into the write-ahead log. */
#define UNCACHED_BYTES (3 << 20)

/*
 * Start replica 2 after a power failure. Damage its write-ahead log at @offset when the
 * replica has verified its rows, and is about to copy that log to its database.
 */
static void damage_during_start(long offset)
{
	sim_crash(sim_node(2));
	sim_boot(sim_node(2));
	host_start(2);
	sim_break(P(2), SIM_AT_SYNC, 1);
	SIM_AWAIT(P(2)->paused, PROMPT_MS);

	SIM_CHECK(sim_damage(sim_node(2), WAL_PATH, SIM_FLIPPED_BIT, offset));
	sim_resume(P(2));
	expect_refill(2, PROMPT_MS, "of the -wal file");
}

/* The command would have another result, as if the program had changed. */
SIM_SCENARIO(damage, entry_changes_during_start)
{
	enum { PAD_BYTES = 100000 };
	size_t first_entry;

	start_quiet(3);
	first_entry = sim_file_size(sim_node(2), WAL_PATH);

	/* An entry has the padding twice, in its command and in its result. */
	for (size_t n = 0; n < UNCACHED_BYTES; n += 2 * PAD_BYTES)
		SIM_CHECK(!await(start_write(PAD_BYTES, 5000)));
	sim_run(2 * TICK_MS);
	damage_during_start(first_entry + PAD_BYTES);
}

/* No result would show that the program has another state. */
SIM_SCENARIO(damage, snapshot_changes_during_start)
{
	start_with_filler(UNCACHED_BYTES);
	damage_during_start(find_overflow(WAL_PATH));
}

/* ---- R14 ---- */

/* Zeros replace the end of a long command, and with it the page's checksum. */
SIM_SCENARIO(damage, zeros_while_stopped)
{
	size_t len;

	start_quiet(3);
	SIM_CHECK(!await(start_write(3 * DB_PAGE_BYTES, 5000)));
	writes(1);
	stop(2);
	len = sim_file_size(sim_node(2), DB_PATH);
	SIM_CHECK(sim_damage(sim_node(2), DB_PATH, SIM_ZEROED_SECTOR,
			     len - 2 * DB_PAGE_BYTES - 1));
	host_start(2);
	expect_refill(2, 1000, "is corrupt");
}

SIM_SCENARIO(damage, snapshot_changes_while_stopped)
{
	start_quiet(3);
	change_unseen(2, CHANGE_SNAPSHOT);
	stop(2);
	host_start(2);
	expect_refill(2, 1000, "the table snapshot");
}

static void roll_back(struct sim_proc *p)
{
	struct rsm *r = host_rsm(p->node->index);

	rsm_check(r, machine_roll_back(r));
}

/* After a broken transfer, a program loads rows that were last verified long ago. */
static void change_before_load(const char *sql, const char *cause)
{
	start_with_filler(DB_PAGE_BYTES);
	change_unseen(2, sql);
	SIM_CHECK(sim_call(P(2), roll_back));
	expect_refill(2, 1000, cause);
}

SIM_SCENARIO(damage, entry_changes_before_load)
{
	change_before_load("UPDATE log SET result = x'00' WHERE idx ="
			   " (SELECT min(idx) FROM log WHERE kind = 0)",
			   "the table log");
}

SIM_SCENARIO(damage, snapshot_changes_before_load)
{
	change_before_load("UPDATE snapshot SET data = CAST(substr(data, 1, "
			   "length(data) - 1) || 'x' AS BLOB) WHERE seq = 2",
			   "the table snapshot");
}

/* The files are intact, so a refill would hide that the program differs from the others. */
SIM_SCENARIO(damage, changed_program_is_refused)
{
	start_quiet(3);
	stop(2);
	bed->may_fail = H(2)->lies = true;
	host_start(2);
	SIM_AWAIT(H(2)->error, PROMPT_MS);
	SIM_CHECK(H(2)->error == -EBADMSG);
	SIM_CHECK(strstr(H(2)->errmsg, "the program has changed"));

	SIM_AWAIT(!P(2)->alive, 1000);
	H(2)->lies = false;
	start(2);
	SIM_CHECK(!damage_count(2));
}

/* The disk has forgotten a change of the roster, but not its entry. */
SIM_SCENARIO(damage, summary_is_outdated)
{
	start_quiet(3);
	change_unseen(2, "UPDATE replica SET roster_index = 0");
	stop(2);
	host_start(2);
	expect_refill(2, 1000, "the log is corrupt");
}

static void propose_quota(struct sim_proc *p)
{
	uint64_t bytes = htobe64(1 << 30);

	SIM_CHECK(!rsm_propose(host_rsm(p->node->index), ENTRY_QUOTA, &bytes,
			       sizeof(bytes)));
}

static void forget_quota(struct sim_proc *p)
{
	struct rsm *r = host_rsm(p->node->index);
	uint64_t quota = r->disk->quota;

	r->disk->quota = 0;
	SIM_CHECK(!log_begin(&r->storage) && !log_save(&r->storage));

	/* A lost write affects only the summary, and not the stamp. */
	r->disk->quota = quota;
	SIM_CHECK(!log_commit(&r->storage));
}

/* Likewise for the quota. The former summary has a valid checksum. */
SIM_SCENARIO(damage, quota_is_outdated)
{
	start_quiet(3);
	SIM_CHECK(sim_call(P(0), propose_quota));
	SIM_AWAIT(host_rsm(2)->disk->quota, 1000);

	SIM_CHECK(sim_call(P(2), forget_quota));
	stop(2);
	host_start(2);
	expect_refill(2, 1000, "the log is corrupt");
}

static void close_replica(struct sim_proc *p)
{
	struct host *h = p->arg;

	gsock_replica_close(h->replica);
	h->replica = NULL;
	p->stopping = true;
}

/* One replica takes a snapshot of its own. */
SIM_SCENARIO(damage, snapshots_may_differ)
{
	int i;

	start_quiet(3);
	sim_call(P(2), close_replica);
	stop(2);
	writes(2);
	start(2);
	writes(2);
	sim_run(SCRUB_MS);
	for (i = 0; i < 3; i++)
		SIM_CHECK(!damage_count(i));
}

/* ---- R15 ---- */

SIM_SCENARIO(damage, scrub_adds_up_rows)
{
	start_quiet(3);
	change_unseen(2, sim->seed % 2 ? CHANGE_ENTRY : CHANGE_SNAPSHOT);
	expect_refill(2, SCRUB_MS, "does not have the rows");
}

/* The log needs several steps, between which entries are added and deleted. */
SIM_SCENARIO(damage, scrub_under_load)
{
	const struct scrub *scrub;
	int i;

	bed_create(1, 1);
	H(0)->config.retain = 12;
	start(0);
	for (i = 0; i < 12; i++)
		SIM_CHECK(!await(start_write(60000, 5000)));

	scrub = &host_rsm(0)->storage.scrub;
	SIM_AWAIT(scrub->key, 2 * SCRUB_MS);
	for (i = 0; scrub->steps; i++) {
		SIM_CHECK(i < 100 && !await(start_write(60000, 5000)));
		sim_run(100);
	}
	SIM_CHECK(i > 3 && !damage_count(0));
}

SIM_SCENARIO(damage, scrub_does_not_write)
{
	start_quiet(3);
	sim_run(5 * TICK_MS);
	sim_break(P(0), SIM_AT_WRITE | SIM_AT_SYNC, 1);
	SIM_AWAIT(host_rsm(0)->storage.scrub.steps, SCRUB_MS);
	SIM_AWAIT(!host_rsm(0)->storage.scrub.steps, SCRUB_MS);
	SIM_CHECK(!P(0)->paused);
}

/* ---- R16 ---- */

/* Replica @i computes a wrong result for one write. */
static void err_once(int i)
{
	struct job *job;

	H(i)->lies = true;
	job = start_write(0, RECOVERY_MS);
	SIM_CHECK(!await(job));
	SIM_AWAIT(rsm_index(host_rsm(i)) >= job->index, PROMPT_MS);
	H(i)->lies = false;
}

SIM_SCENARIO(damage, state_is_outvoted)
{
	int victim = sim->seed % 2 ? 0 : 2;

	start_quiet(3);
	err_once(victim);
	expect_refill(victim, 3 * TICK_MS, "differs from that of a majority");
}

/* The first attempt of a read gets only two replies, of which one is often wrong. */
SIM_SCENARIO(damage, result_is_outvoted)
{
	bool named = false;
	struct job *job;
	int i;

	start_quiet(3);
	H(0)->lies = true;
	for (i = 0; i < 20; i++) {
		job = start_read(5000);
		SIM_CHECK(!await(job));
		named |= strstr(bed_client_errmsg(),
				"outvoted the result of n0") != NULL;
	}
	SIM_CHECK(named);
}

/* Only the sequencer sends large results, until the client finds that the replicas differ. */
SIM_SCENARIO(damage, large_result_is_outvoted)
{
	struct job *job[3];
	int i, sequencer = 0;

	start_quiet(5);
	while (!rsm_sequencer(host_rsm(sequencer)))
		sequencer++;
	H(sequencer)->lies = true;
	/* It stops if it gets to replay the calls after its repair. */
	bed->may_fail = true;
	for (i = 0; i < 3; i++)
		job[i] = start_write(GSOCK_CALL_MAX - 16, RECOVERY_MS);
	bed->client->step_us = 100000;
	for (i = 0; i < 3; i++)
		SIM_CHECK(!await(job[i]));
}

/* Two voters differ, and the third is down. Its own computation settles the dispute. */
SIM_SCENARIO(damage, third_replica_decides)
{
	uint64_t durable;

	start_quiet(3);
	sim_kill(P(2));
	durable = rsm_commit_index(host_rsm(1));
	bed->may_fail = H(0)->lies = true;
	SIM_CHECK(await(start_write(0, 1000)) == -ETIMEDOUT);
	H(0)->lies = false;

	/* The results agree again, but the states do not. */
	SIM_CHECK(await(start_write(0, 3000)) == -ETIMEDOUT);
	SIM_CHECK(rsm_commit_index(host_rsm(0)) == durable);
	SIM_CHECK(strstr(H(1)->errmsg, "n0 is different"));
	SIM_CHECK(!damage_count(0) && !damage_count(1));

	host_start(2);
	SIM_AWAIT(damage_count(0), PROMPT_MS);
	SIM_CHECK(!damage_count(1) && !damage_count(2));
	bed_finish();
}

/* A copy of either state would outvote the other by chance, so the operator must choose. */
SIM_SCENARIO(damage, disputed_state_is_not_copied)
{
	start_quiet(3);
	host_wipe(2);
	bed->may_fail = H(0)->lies = true;
	SIM_CHECK(await(start_write(0, 1000)) == -ETIMEDOUT);
	H(0)->lies = false;

	host_start(2);
	sim_run(PROMPT_MS);
	SIM_CHECK(host_rsm(2) && !rsm_index(host_rsm(2)));
	SIM_CHECK(strstr(H(1)->errmsg, "gsock store force"));

	SIM_CHECK(!await(start_admin(STORE_FORCE, "n1", 5000)));
	SIM_AWAIT(H(0)->error == -ESTALE, PROMPT_MS);
	writes(1);
}

/* ---- R17 ---- */

/* The sequencer has an entry that it did not write, and that replica 2 lacks. */
SIM_SCENARIO(damage, sender_verifies_entries)
{
	int sequencer;

	start_quiet(3);
	stop(2);
	writes(3);
	sim_run(2 * TICK_MS);
	sequencer = await_sequencer();
	change_unseen(sequencer, CHANGE_ENTRY);

	host_start(2);
	SIM_AWAIT(damage_count(sequencer), PROMPT_MS);
	expect_cause(sequencer, "log entry");
	bed_finish();
	SIM_CHECK(!damage_count(2));
}

/* Replica 0 is the only sender, and has a row that it did not write. */
SIM_SCENARIO(damage, sender_verifies_tables)
{
	start_quiet(3);
	stop(2);
	writes(3);
	sim_run(2 * TICK_MS);
	change_unseen(0, CHANGE_ENTRY);
	sim_pause(P(1));
	host_wipe(2);

	host_start(2);
	SIM_AWAIT(damage_count(0), 2 * PROMPT_MS);
	expect_cause(0, "the table log");
	sim_run(100);
	SIM_CHECK(!rsm_index(host_rsm(2)));
}

/* To the recipient, a row that was changed on its way is one with another hash. */
SIM_SCENARIO(damage, recipient_verifies_tables)
{
	int i;

	start_quiet(3);
	for (i = 0; i < 3; i++)
		SIM_CHECK(!await(start_write(FEED_WINDOW / 2, 5000)));
	host_wipe(2);
	host_start(2);
	SIM_AWAIT(host_rsm(2) && host_rsm(2)->install &&
			  host_rsm(2)->storage.sums.table[TABLE_LOG],
		  PROMPT_MS);
	host_rsm(2)->storage.sums.table[TABLE_LOG]++;
	SIM_AWAIT(H(2)->serves, PROMPT_MS);
	SIM_CHECK(strstr(sim_node(2)->warning, "with a wrong sum"));
}

/* The stamp says which disk this is. Without it, the replica has only its name. */
SIM_SCENARIO(damage, database_cannot_be_opened)
{
	start_quiet(3);
	stop(2);
	SIM_CHECK(sim_damage(sim_node(2), DB_PATH, SIM_JUNK_SECTOR, 0));
	host_start(2);
	expect_refill(2, 1000, "corrupt");
}

SIM_SCENARIO(damage, commits_are_lost)
{
	start_quiet(3);
	sim_kill(P(2));
	sim_file_resize(sim_node(2), WAL_PATH, 0);
	host_start(2);
	expect_refill(2, 1000, "has lost commits");
}

static void reset_write_ahead_log(struct sim_proc *p)
{
	SIM_CHECK(!sqlite3_wal_checkpoint_v2(host_rsm(p->node->index)->storage.db.sql,
					     NULL, SQLITE_CHECKPOINT_RESTART,
					     NULL, NULL));
}

/* SQLite drops all commits behind a bad frame or header, and reports nothing. */
SIM_SCENARIO(damage, hole_in_write_ahead_log)
{
	enum { FRAME, HEADER, NEW_HEADER, PLACES };

	start_quiet(3);
	for (int place = 0; place < PLACES; place++) {
		struct sim_node *node = sim_node(place);
		size_t end;

		sim_call(P(place), checkpoint);
		if (place == NEW_HEADER) {
			/* The former log is so short that the new one covers it. */
			writes(1);
			sim_run(2 * TICK_MS);
			sim_call(P(place), reset_write_ahead_log);
			sim_damage(node, WAL_PATH, SIM_LOST_WRITE, 0);
		}
		writes(1);
		sim_run(2 * TICK_MS);
		end = sim_file_size(node, WAL_PATH);
		writes(3);
		sim_run(2 * TICK_MS);

		sim_crash(node);
		if (place != NEW_HEADER)
			sim_damage(node, WAL_PATH, SIM_FLIPPED_BIT,
				   place == FRAME ? end - 100 : 20);
		sim_boot(node);
		host_start(place);
		SIM_AWAIT(damage_count(place) == 1, PROMPT_MS);
		expect_cause(place, "has lost commits");
		SIM_AWAIT(H(place)->serves, PROMPT_MS);
	}
	bed_finish();
}

/* A disk whose writes fail keeps its files and its vote, and returns when they work. */
SIM_SCENARIO(damage, writes_fail_for_a_while)
{
	uint64_t disk_id;

	start_quiet(3);
	disk_id = host_rsm(2)->disk->disk_id;
	sim_node(2)->disk_fault = SIM_DISK_EIO;
	writes(2);
	sim_run(PROMPT_MS);
	SIM_CHECK(strstr(H(2)->errmsg, "n2 is damaged"));
	SIM_CHECK(roster_lists(&host_rsm(0)->disk->roster, "n2", disk_id));

	sim_node(2)->disk_fault = SIM_DISK_OK;
	SIM_AWAIT(H(2)->serves, RECOVERY_MS);
	SIM_CHECK(host_rsm(2)->disk->disk_id == disk_id && damage_count(2) == 1);
	bed_finish();
}

/* Nothing can refill a disk before the store exists, but the error passes. */
SIM_SCENARIO(damage, read_fails_once)
{
	bed_create(3, 3);
	host_start(0);
	sim_run(TICK_MS);
	stop(0);
	sim_damage(sim_node(0), DB_PATH, SIM_FAILED_READ, 2 * DB_PAGE_BYTES);
	host_start(0);
	SIM_AWAIT(is_damaged(0), 1000);
	bed_finish();
}

static int unlucky_founder;

static void fail_at_first_term(struct sim_proc *p, const struct kit_dest *dest,
			       const void *data, size_t len)
{
	if (unlucky_founder >= 0 || *(const uint8_t *)data != STORE_BEGIN)
		return;
	unlucky_founder = (p->node->index + 1) % bed->hosts;
	sim_node(unlucky_founder)->disk_fault = SIM_DISK_DEAD;
}

/* The others serve, but can refill nobody until this founder has their term too (R6). */
SIM_SCENARIO(damage, read_fails_in_first_term)
{
	unlucky_founder = -1;
	bed_create(3, 3);
	sim->on_send = fail_at_first_term;
	for (int i = 0; i < 3; i++)
		host_start(i);
	SIM_AWAIT(unlucky_founder >= 0, PROMPT_MS);
	SIM_AWAIT(host_rsm(unlucky_founder)->damage.kind == DAMAGE_CORRUPT,
		  PROMPT_MS);
	bed_finish();
}

/* Here the journal restores a valid header, after the damaged one was read. */
SIM_SCENARIO(damage, header_is_junk_during_creation)
{
	/* The first transaction takes three syncs, and the journal of the second takes two. */
	enum { SYNCS = 5 };

	start_quiet(3);
	host_wipe(2);
	host_start(2);
	sim_break(P(2), SIM_AT_SYNCED, SYNCS);
	SIM_AWAIT(P(2)->paused, PROMPT_MS);

	sim_crash(sim_node(2));
	SIM_CHECK(sim_damage(sim_node(2), DB_PATH, SIM_JUNK_SECTOR, 0));
	bed_finish();
}

/* SQLite's journal takes the new database back to an empty file, after its header was read. */
SIM_SCENARIO(damage, first_write_is_lost)
{
	start_quiet(3);
	host_wipe(2);
	sim_file_resize(sim_node(2), DB_PATH, 0);
	sim_damage(sim_node(2), DB_PATH, SIM_LOST_WRITE, 0);
	host_start(2);
	do {
		sim_break(P(2), SIM_AT_SYNCED, 1);
		sim_resume(P(2));
		SIM_AWAIT(P(2)->paused, PROMPT_MS);
	} while (!sim_file_size(sim_node(2), DB_PATH));

	sim_crash(sim_node(2));
	bed_finish();
}

static void empty_write_ahead_log(struct sim_proc *p)
{
	bool done;

	SIM_CHECK(!db_checkpoint(&host_rsm(p->node->index)->storage.db, &done) && done);
}

/* The scrub cannot find damage in a truncated log, so a power failure must not bring it back. */
SIM_SCENARIO(damage, truncated_log_stays_empty)
{
	start_quiet(1);
	SIM_CHECK(sim_call(P(0), empty_write_ahead_log));
	sim_crash(sim_node(0));
	SIM_CHECK(!sim_file_size(sim_node(0), WAL_PATH));
}

/* ---- R18 ---- */

static void damage_and_restart(int i)
{
	stop(i);
	SIM_CHECK(sim_damage(sim_node(i), DB_PATH, SIM_JUNK_SECTOR,
			     3 * DB_PAGE_BYTES - 1));
	host_start(i);
}

static void hang_at_removal(struct sim_proc *p, const struct kit_dest *dest,
			    const void *data, size_t len)
{
	if (p != P(2) && *(const uint8_t *)data == STORE_RECEIPT)
		sim_break(p, SIM_AT_WRITE, 1);
}

/* Only the sequencer logs the removal, so the damaged disk may yet be needed. */
SIM_SCENARIO(damage, removal_must_be_durable)
{
	start_quiet(3);
	sim->on_send = hang_at_removal;
	damage_and_restart(2);
	SIM_AWAIT(P(0)->paused || P(1)->paused, PROMPT_MS);
	sim_run(2 * TICK_MS);
	SIM_CHECK(is_damaged(2) && !damaged_copies(2));

	sim->on_send = NULL;
	bed_finish();
}

/* Replica 1 has damage that it has not found yet, so it must not become indispensable. */
SIM_SCENARIO(damage, others_scrub_first)
{
	start_quiet(3);
	change_unseen(1, CHANGE_ENTRY);
	damage_and_restart(2);
	SIM_AWAIT(damage_count(1), 2 * TICK_MS);
	SIM_CHECK(roster_voters(&host_rsm(0)->disk->roster) == 3);
}

/* A replica has passed each start, and failed again, while no majority could refill it. */
SIM_SCENARIO(damage, reopening_delays_no_refill)
{
	start_quiet(3);
	stop(0);
	stop(1);
	while (host_rsm(2)->damage.delay_ticks < 30) {
		SIM_AWAIT(host_rsm(2)->phase == CLOSED, RECOVERY_MS);
		sim_damage(sim_node(2), DB_PATH, SIM_FAILED_READ, SIM_ANYWHERE);
		SIM_AWAIT(is_damaged(2), SCRUB_MS);
	}

	host_start(0);
	host_start(1);
	SIM_AWAIT(H(2)->serves, PROMPT_MS);
}

SIM_SCENARIO(damage, one_disk_at_a_time)
{
	start_quiet(5);
	stop(3);
	damage_and_restart(4);
	SIM_CHECK(sim_damage(sim_node(3), DB_PATH, SIM_JUNK_SECTOR, 0));
	host_start(3);
	SIM_AWAIT((H(3)->serves && H(4)->serves) ||
			  roster_voters(&host_rsm(0)->disk->roster) < 4,
		  2 * PROMPT_MS);
	SIM_CHECK(H(3)->serves && H(4)->serves);
	bed_finish();
}

SIM_SCENARIO(damage, power_fails_during_the_repair)
{
	start_quiet(3);
	damage_and_restart(2);
	SIM_AWAIT(is_damaged(2), 1000);
	sim_break(P(2), SIM_AT_WRITE | SIM_AT_SYNC, 1 + sim_random(40));
	SIM_AWAIT(P(2)->paused || H(2)->serves, PROMPT_MS);
	sim_crash(sim_node(2));
	bed_finish();
	SIM_AWAIT(H(2)->serves, PROMPT_MS);
	SIM_CHECK(damaged_copies(2) == 1);
}

/* Each refill leaves one copy, and the third is not attempted. */
SIM_SCENARIO(damage, refills_end)
{
	uint64_t i;

	start_quiet(3);
	for (i = 1; i <= 3; i++) {
		SIM_AWAIT(H(2)->serves, PROMPT_MS);
		err_once(2);
		SIM_AWAIT(damage_count(2) == i, PROMPT_MS);
	}
	sim_run(PROMPT_MS);
	SIM_CHECK(strstr(H(2)->errmsg, "Refilling it has not helped"));
	SIM_CHECK(damaged_copies(2) == 1);
	writes(1);

	/* The log has a result that the program does not compute again. */
	stop(2);
	start(2);
}

SIM_SCENARIO(damage, copy_yields_its_space)
{
	int i;

	start_quiet(3);
	for (i = 0; i < 4; i++)
		SIM_CHECK(!await(start_write(200000, 5000)));
	damage_and_restart(2);
	SIM_AWAIT(damaged_copies(2) && H(2)->serves, PROMPT_MS);
	sim_node(2)->disk_size = 4 << 20;
	SIM_AWAIT(!damaged_copies(2), PROMPT_MS);
}

/* Make replica 0 log a write that never becomes durable, and stop it. */
static void log_alone(void)
{
	int i;

	others_hang_at_next_entry(0);
	SIM_CHECK(await(start_write(0, 500)) == -ETIMEDOUT);
	for (i = 0; i < 3; i++)
		sim_kill(P(i));
	host_start(1);
	host_start(2);
	writes(1);
}

/* After a rollback, that write would have been acknowledged (R12). */
SIM_SCENARIO(damage, lacking_entries_are_kept)
{
	start_quiet(3);
	log_alone();
	sim_file_resize(sim_node(0), WAL_PATH, 0);
	start(0);
	damage_and_restart(0);
	SIM_AWAIT(damage_count(0) == 2 && H(0)->serves, PROMPT_MS);
	SIM_CHECK(count_files(0, "/data/saved-", DB_FILE) == 1);
}

/* Without the stamp, nothing tells whether the files have such a write. */
SIM_SCENARIO(damage, files_without_stamp_are_kept)
{
	start_quiet(3);
	log_alone();
	sim_file_resize(sim_node(0), WAL_PATH, 0);
	sim_file_write(sim_node(0), DB_PATH, "junk", 4);
	sim_file_write(sim_node(0), STAMP_PATH, "junk", 4);
	start(0);
	expect_cause(0, "corrupt");
	SIM_CHECK(count_files(0, "/data/saved-", DB_FILE) == 1);
}

/* Each write that the store lacks stays, without a copy of the database, and is listed. */
SIM_SCENARIO(damage, surplus_writes_are_kept)
{
	const struct saved_list *list;
	int i;

	start_quiet(3);
	for (i = 0; i <= SAVED_LIST_MAX; i++) {
		log_alone();
		start(0);
	}
	SIM_CHECK(!count_files(0, "/data/saved-", DB_FILE));
	SIM_CHECK(count_files(0, "/data/saved-", "entries.db") == i);

	list = &roster_peer(host_rsm(1), "n0")->saved;
	SIM_AWAIT(list->truncated, PROMPT_MS);
	SIM_CHECK(list->dir->bytes && !list->dir->expendable);
}

/* The client repeats its write in the next term, so the first entry is of no value. */
SIM_SCENARIO(damage, obsolete_entries_are_removed)
{
	struct job *job;
	int round, i;

	start_quiet(3);
	for (round = 0; round < 3; round++) {
		others_hang_at_next_entry(0);
		job = start_write(0, RECOVERY_MS);
		sim_run(500);
		for (i = 0; i < 3; i++)
			sim_kill(P(i));
		host_start(1);
		host_start(2);
		SIM_CHECK(!await(job));
		start(0);
	}
	SIM_CHECK(!count_files(0, "/data/saved-", "entries.db"));
	SIM_CHECK(count_files(0, "/data/obsolete-", "entries.db") == 1);
}

/* No majority can remove a disk of a store of one or two replicas. */
SIM_SCENARIO(damage, small_store_keeps_its_files)
{
	int hosts = 1 + sim->seed % 2;

	start_quiet(hosts);
	stop(0);
	if (hosts == 2)
		stop(1);
	sim_file_write(sim_node(0), DB_PATH, "junk", 4);
	host_start(0);
	sim_run(PROMPT_MS);
	SIM_CHECK(strstr(rsm_errmsg(host_rsm(0)), "n0 is damaged"));
	SIM_CHECK(sim_file_size(sim_node(0), DB_PATH) == 4);
	SIM_CHECK(await(start_read(3000)) == -ECONNREFUSED);
}
