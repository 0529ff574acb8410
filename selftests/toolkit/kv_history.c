// SPDX-License-Identifier: GPL-2.0
/* The history of the key-value store: pages, old revisions, watches and compaction. */
#include <sqlite3.h>
#include "db/db.h"
#include "kv/state.h"
#include "shard/shard.h"
#include "client/protocol.h"
#include "kv_test.h"

/* Compacted history is deleted within this time. */
#define PURGE_MS 8000
#define DATABASE "/s/replica.db"

#define PREFIX_PREV (GSOCK_KV_PREFIX | GSOCK_KV_PREV)

/* The slow scenarios do not depend on the timing, so few seeds need to run them. */
static bool skip_seed(void)
{
	return sim->seed % 10 != 1;
}

/* The slowest ones run only in the extended tests, which try a hundred seeds. */
static bool skip_short_run(void)
{
	return sim->seed % 100 != 11;
}

static const char *numbered(const char *prefix, int n)
{
	char *key = sim_alloc(strlen(prefix) + 8);

	sprintf(key, "%s%05d", prefix, n);
	return key;
}

/* Set @count keys with @prefix to @value, in one transaction. */
static void fill(struct kvt_client *c, const char *prefix, int count,
		 const char *value)
{
	struct gsock_kv_op *ops = sim_alloc(count * sizeof(*ops));

	for (int i = 0; i < count; i++)
		ops[i] = (struct gsock_kv_op)PUT(numbered(prefix, i), value);
	SIM_CHECK(!kvt_verify(c, ops, count).error);
	free(ops);
}

static struct kvt_client *connected_client(int node)
{
	struct kvt_client *c = kvt_client(node, NULL, NULL);

	SIM_CHECK(!kvt_verify(c, NULL, 0).error);
	return c;
}

/* ---- results of many pages ---- */

static int requests;

static struct sim_proc *paging;

static void break_at_request(struct sim_proc *p, const struct kit_dest *dest,
			     const void *data, size_t len)
{
	const uint8_t *bytes = data;
	bool to_source = len > 5 && bytes[0] == STORE_SINGLE &&
			 bytes[5] == STORE_SOURCE;

	if (p == paging && (to_source || dest->query.id))
		sim_break(p, SIM_AT_SEND, 1);
}

/* Pause @c before its next request. Return false if its call has ended instead. */
static bool pause_at_next_page(struct kvt_client *c)
{
	paging = c->proc;
	sim->on_send = break_at_request;
	sim_resume(c->proc);
	SIM_AWAIT(c->proc->paused || c->done, 30000);
	sim->on_send = NULL;
	return !c->done;
}

/* Change, delete and insert keys all over the range "k", and discard the history. */
static void interfere(struct kvt_client *c)
{
	char value[16];

	sprintf(value, "%d", requests++);
	VERIFY(c, PUT(numbered("k", sim_random(10)), value),
	       DEL(numbered("k", 10 + sim_random(10))),
	       PUT(numbered("k0000", sim_random(10)), value), PUT("kz", value));
	if (sim_one_in(2))
		VERIFY(c, OP(COMPACT));
	sim_run(150);
}

SIM_SCENARIO(kv, pages)
{
	const struct gsock_kv_op ops[] = {
		LIST("k", .num = 19),
		PUT("k00020", "new", .flags = GSOCK_KV_PREV),
		GET("k00019", .end = "l"),
		DEL("k", .end = "k00015", .flags = GSOCK_KV_PREV),
		LIST("k"),
		LIST("k", .revision = 2),
	};
	struct kvt_client *reader, *writer;

	kvt_start(3, 0);
	sim->latency_us = 100;
	writer = connected_client(0);
	reader = connected_client(1);
	fill(writer, "k", 21, kvt_text('v', 30000));

	requests = 0;
	kvt_verify_begin(reader, ops, ARRAY_SIZE(ops), 0);
	while (pause_at_next_page(reader))
		interfere(writer);
	SIM_CHECK(!kvt_verify_end(reader).error && requests >= 6);

	/* A stale read is a snapshot too. By now, all replicas have the last write. */
	fill(writer, "k", 21, kvt_text('w', 30000));
	sim_run(2000);
	requests = 0;
	kvt_verify_begin(reader, KVT_OPS(LIST("k")), GSOCK_KV_STALE);

	/* The first request follows a survey, and must precede the next write. */
	SIM_CHECK(pause_at_next_page(reader));
	while (pause_at_next_page(reader))
		interfere(writer);
	SIM_CHECK(!kvt_verify_end(reader).error && requests >= 2);
	kvt_exit(reader);
}

/* A client that is slower than compaction gets an error, and not a part of its result. */
SIM_SCENARIO(kv, pages_overtaken)
{
	const struct gsock_kv_op read = LIST("k");
	const struct gsock_kv_op delete = DEL("k", .flags = PREFIX_PREV);
	bool deletes = sim->seed % 2;
	struct kvt_client *reader, *writer;

	kvt_start(3, 0);
	writer = connected_client(0);
	reader = connected_client(1);
	fill(writer, "k", 12, kvt_text('v', 30000));

	kvt_verify_begin(reader, deletes ? &delete : &read, 1, 0);
	reader->expected->may_lose = true;
	SIM_CHECK(pause_at_next_page(reader));
	fill(writer, "k", 12, "new");
	VERIFY(writer, PUT("other", "1"));
	VERIFY(writer, OP(COMPACT));
	sim_run(PURGE_MS);

	sim_resume(reader->proc);
	SIM_CHECK(kvt_verify_end(reader).error ==
		  (deletes ? -EOVERFLOW : -ERANGE));
	kvt_exit(reader);
}

/* The keys "a" and "z" always have the same value, and a page ends between them. */
static struct pair {
	int attempts;
	int snapshots;
	uint64_t middle_hash;
} *pair;

static void pair_writer_main(struct kvt_client *c)
{
	char text[16];

	while (!SIM_UNTIL(c->proc->stopping, sim_random(200))) {
		sprintf(text, "%d", ++pair->attempts);
		kvt_run(c, KVT_OPS(PUT("a", text), PUT("z", text)), 0, 3000);
	}
}

static void pair_reader_main(struct kvt_client *c)
{
	while (!SIM_UNTIL(c->proc->stopping, sim_random(1000))) {
		unsigned int flags = sim_one_in(2) ? GSOCK_KV_STALE : 0;
		struct kvt_result r =
			kvt_run(c, KVT_OPS(LIST("")), flags, 3000);

		if (r.error)
			continue;
		SIM_CHECK(r.count == 3 && r.item[0].number == r.item[2].number);
		SIM_CHECK(r.item[2].mod_revision == r.revision);
		SIM_CHECK(r.item[1].hash == pair->middle_hash);
		sim_count("snapshots");
		pair->snapshots++;
	}
}

static void run_pairs(enum victims victims)
{
	const char *middle = kvt_text('v', 66000);
	int before;

	kvt_start_random(sim_one_in(2) ? 20 : 0, victims);
	pair = sim_alloc(sizeof(*pair));
	pair->middle_hash = db_hash(0, middle, strlen(middle));
	VERIFY(connected_client(0), PUT("a", "0"), PUT("m", middle),
	       PUT("z", "0"));
	sim_run(1500);

	for (int i = 0; i < KVT_REPLICAS; i++) {
		kvt_client(i, pair_writer_main, NULL);
		kvt_client(i, pair_reader_main, NULL);
	}
	if (!kvt_nemesis(SIM_FAULTS, 6000))
		return;
	before = pair->snapshots;
	SIM_AWAIT(pair->snapshots > before + 5, 60000);
	kvt_finish();
}

SIM_RANDOM(kv, pages_with_faults)
{
	run_pairs(VICTIMS_NONE);
}

SIM_RANDOM(faults, pages)
{
	run_pairs(VICTIMS_MINORITY);
}

/* The largest transactions: as deep as possible, and with as many responses. */
SIM_SCENARIO(kv, most_operations)
{
	struct gsock_kv_op *ops =
		sim_alloc((GSOCK_KV_OPS_MAX + 1) * sizeof(*ops));
	const int depth = 128;
	struct kvt_client *c;
	int i;

	kvt_start(3, 0);
	c = connected_client(0);
	for (i = 0; i < depth; i++) {
		ops[i].type = GSOCK_KV_TXN;
		ops[depth + 2 + i].type = GSOCK_KV_END;
	}
	ops[depth] = (struct gsock_kv_op)PUT("k", kvt_text('v', 100));
	ops[depth + 1] = (struct gsock_kv_op)GET("k");
	SIM_CHECK(kvt_verify(c, ops, 2 * depth + 2).count == 1);
	ops[depth] = (struct gsock_kv_op)OP(TXN);
	ops[depth + 1] = (struct gsock_kv_op)OP(END);
	SIM_CHECK(kvt_run(c, ops, 2 * depth + 2, 0, 0).error == -EINVAL);

	for (i = 0; i <= GSOCK_KV_OPS_MAX; i++)
		ops[i] = (struct gsock_kv_op)GET("k");
	SIM_CHECK(!kvt_verify(c, ops, GSOCK_KV_OPS_MAX).error);
	SIM_CHECK(kvt_run(c, ops, GSOCK_KV_OPS_MAX + 1, 0, 0).error == -EINVAL);
}

/* Each deletion has to pass the keys that the earlier ones have deleted. */
SIM_SCENARIO(kv, repeated_deletions)
{
	const size_t count = GSOCK_KV_OPS_MAX;
	struct gsock_kv_op *ops = sim_alloc(count * sizeof(*ops));
	struct kvt_client *c;

	if (skip_short_run())
		return;
	kvt_start(3, 0);
	c = connected_client(0);
	fill(c, "a", 600, "v");
	fill(c, "b", 600, "v");
	for (size_t i = 0; i < count; i++)
		ops[i] = (struct gsock_kv_op)DEL("", .flags = GSOCK_KV_PREFIX);
	SIM_CHECK(kvt_run(c, ops, count, 0, 30000).error == -E2BIG);
	SIM_CHECK(kvt_verify(c, ops, 3).response[0].keys == 1200);
}

/* ---- a long history ---- */

/* Return the instructions that SQLite has run for one state machine since the last call. */
static int take_work(void)
{
	int work = 0;

	for (int i = 0; i < KV_SQL_COUNT; i++)
		work += sqlite3_stmt_status(kvt_store.kv[0]->sql[i],
					    SQLITE_STMTSTATUS_VM_STEP, true);
	return work;
}

static void read_revisions(struct kvt_client *c)
{
	struct gsock_kv_op ops[100];
	int64_t oldest = kvm.compacted ?: 1;

	for (size_t i = 0; i < ARRAY_SIZE(ops); i++)
		ops[i] = (struct gsock_kv_op)LIST(
			"hot", .revision = oldest + sim_random(kvm.revision -
							       oldest + 1));
	ops[0].revision = oldest;
	SIM_CHECK(!kvt_verify(c, ops, ARRAY_SIZE(ops)).error);
}

/* To follow each version of the hot key would take 40,000 instructions. */
#define OLD_READ_WORK 10000
#define USUAL_WORK 1000

static void check_cheap(struct kvt_client *c, struct gsock_kv_op op)
{
	int limit = op.revision ? OLD_READ_WORK : USUAL_WORK;
	int work;

	/* The replica may be behind the majority that has replied. */
	sim_run(200);
	take_work();
	SIM_CHECK(!kvt_verify(c, &op, 1).error);
	sim_run(200);
	work = take_work();
	if (!work || work > limit)
		sim_fail("operation %u takes %d instructions of SQLite",
			 op.type, work);
}

#define CHECK_CHEAP(c, op) check_cheap(c, (struct gsock_kv_op)op)

/* All replicas make the first pages at once, so old versions count towards their limit. */
static void check_reply_is_bounded(struct kvt_client *c)
{
	struct gsock_kv_op ops[200];

	for (size_t i = 0; i < ARRAY_SIZE(ops); i++)
		ops[i] = (struct gsock_kv_op)GET("hot", .revision = 3);
	kvt_verify_begin(c, ops, ARRAY_SIZE(ops), 0);
	SIM_CHECK(pause_at_next_page(c));
	sim_resume(c->proc);
	kvt_verify_end(c);
}

SIM_SCENARIO(kv, hot_key)
{
	struct kvt_client *c;
	int i;

	if (skip_seed())
		return;
	kvt_start(3, 0);
	c = connected_client(0);

	VERIFY(c, OP(GRANT, .lease = 7, .num = 3600000));
	for (i = 0; i < 2100; i++) {
		if (sim_one_in(300))
			VERIFY(c, DEL("hot"));
		else if (sim_one_in(10))
			VERIFY(c, ADD("hot", 1), ADD("hot2", 1));
		else
			VERIFY(c, ADD("hot", 1));
	}
	read_revisions(c);

	CHECK_CHEAP(c, GET("hot", .revision = 3));
	CHECK_CHEAP(c, LIST("", .revision = 1000));
	CHECK_CHEAP(c, LIST(""));
	CHECK_CHEAP(c, PUT("hot", "1", .lease = 7));
	CHECK_CHEAP(c, LIST("", .lease = 7));
	CHECK_CHEAP(c, OP(REVOKE, .lease = 7));

	check_reply_is_bounded(c);

	/* Compaction removes rows that the remaining ones point at. */
	for (i = 0; i < 3; i++) {
		VERIFY(c, OP(COMPACT,
			     .revision = kvm.compacted + 1 + sim_random(650)));
		sim_run(PURGE_MS);
		for (int j = 0; j < 40; j++)
			VERIFY(c, ADD("hot", 1), ADD("hot2", 1));
		read_revisions(c);
	}
}

static int64_t rows_of(const char *table)
{
	sqlite3 *db = sim_db_inspect(sim_node(0), DATABASE);
	sqlite3_stmt *stmt;
	char sql[64];
	int64_t rows;

	sprintf(sql, "SELECT count(*) FROM %s", table);
	SIM_CHECK(db && !sqlite3_prepare_v2(db, sql, -1, &stmt, NULL));
	SIM_CHECK(sqlite3_step(stmt) == SQLITE_ROW);
	rows = sqlite3_column_int64(stmt, 0);
	sqlite3_finalize(stmt);
	sqlite3_close(db);
	return rows;
}

/* Overwrite some keys, and create and delete others that never come back. */
static void churn(struct kvt_client *c, int rounds)
{
	const char *value = kvt_text('v', 300);

	while (rounds--) {
		const char *once = numbered("t", kvm.revision);

		fill(c, "k", 10, value);
		fill(c, once, 5, value);
		VERIFY(c, DEL(once, .flags = GSOCK_KV_PREFIX));
		sim_run(500);
	}
}

static size_t database_size(void)
{
	sqlite3 *db = sim_db_inspect(sim_node(0), DATABASE);
	sqlite3_int64 size = 0;

	SIM_CHECK(db);
	sqlite3_free(sqlite3_serialize(db, "main", &size, 0));
	sqlite3_close(db);
	SIM_CHECK(size > 0);
	return size;
}

SIM_SCENARIO(kv, history_levels_off)
{
	struct kvt_client *c;
	size_t size;

	if (skip_seed())
		return;
	kvt_start(3, 40);
	c = connected_client(0);
	VERIFY(c, PUT("old", "1"));
	churn(c, 40);
	size = database_size();
	churn(c, 80);
	SIM_CHECK(database_size() < size + size / 4);

	/* The rest is compacted without further writes, but no more than that. */
	sim_run(PURGE_MS);
	SIM_CHECK(rows_of("kv_history") <= 100 && rows_of("kv") <= 40);
	SIM_CHECK(!VERIFY(c, LIST("", .revision = kvm.revision - 4)).error);
	SIM_CHECK(KVT(c, GET("old", .revision = 2)).error == -ERANGE);

	VERIFY(c, PUT("old", "2"));
	SIM_CHECK(!KVT(c, OP(COMPACT)).error);
	VERIFY(c, LIST(""));
	sim_run(PURGE_MS);
	SIM_CHECK(rows_of("kv_history") <= 12 && rows_of("kv") == 11);
}

/* Few changes, but large ones. */
SIM_SCENARIO(kv, history_byte_limit)
{
	const char *value = kvt_text('v', GSOCK_KV_VALUE_MAX);
	struct kvt_client *c;

	if (skip_short_run())
		return;
	kvt_start(3, 0);
	c = connected_client(0);
	sim_crash(sim_node(2)); /* saves a third of the time */
	for (int i = 0; i < 140; i++) {
		SIM_CHECK(!KVT(c, PUT("k", value)).error);
		if (i != 125)
			continue;
		sim_run(PURGE_MS);
		SIM_CHECK(!KVT(c, GET("k", .revision = 2)).error);
	}

	sim_run(PURGE_MS);
	SIM_CHECK(KVT(c, GET("k", .revision = 2)).error == -ERANGE);
	SIM_CHECK(KVT(c, GET("k", .revision = 41)).count == 1);
	SIM_CHECK(kvt_store.kv[0]->history_bytes <= 128 << 20);
}

/* Change a row as a fault of the memory would, before the page gets its checksum. */
static void falsify_row(struct sim_proc *p)
{
	static const char *const faults[] = {
		"UPDATE kv_history SET value = CAST('2' AS BLOB)",
		"UPDATE kv SET version = 2",
	};
	struct kv *kv = kvt_store.kv[p->node->index];

	SIM_CHECK(!sqlite3_exec(sqlite3_db_handle(kv->sql[0]),
				faults[sim->seed % ARRAY_SIZE(faults)], NULL,
				NULL, NULL));
}

/* What one replica serves alone is verified by the checksums of the rows. */
SIM_SCENARIO(kv, row_checksum)
{
	struct kvt_client *c;

	kvt_start(3, 0);
	c = connected_client(0);
	VERIFY(c, PUT("k", "1"));
	sim_run(2000);
	sim_call(kvt_store.proc[0], falsify_row);

	for (int i = 0; i < 2 * KVT_REPLICAS; i++) {
		kvt_verify_begin(c, KVT_OPS(GET("k")), GSOCK_KV_STALE);
		kvt_verify_end(c);
	}
}

/* Read all changes as the sender of a backup does. Return the error of the replica. */
static int read_for_backup(struct kv *kv)
{
	struct wbuf request = {}, reply = {};
	int err;

	put_num(&request, 0, 1); /* flags */
	put_num(&request, 0, 8); /* after */
	put_num(&request, kv->last, 8); /* until */
	put_num(&request, kv->last, 8); /* since */
	put_num(&request, 1, 8); /* epoch */
	SIM_CHECK(shard_changes(kv, kv_bytes(&request), &reply));
	free(request.data);
	free(reply.data);

	err = kv->error;
	kv->error = 0;
	return err;
}

static void back_up_damaged_rows(struct sim_proc *p)
{
	static const char *const faults[] = {
		"UPDATE kv_history SET value = CAST('2' AS BLOB) WHERE id = 2",
		"DELETE FROM kv_history WHERE id = 2",
	};
	struct kv *kv = kvt_store.kv[p->node->index];
	sqlite3 *db = sqlite3_db_handle(kv->sql[0]);

	for (size_t i = 0; i < ARRAY_SIZE(faults); i++) {
		SIM_CHECK(!read_for_backup(kv));
		SIM_CHECK(!sqlite3_exec(db, "SAVEPOINT intact", NULL, NULL, NULL));
		SIM_CHECK(!sqlite3_exec(db, faults[i], NULL, NULL, NULL));

		/* The last change is left out, so that a gap does not show as an early end. */
		kv->last--;
		SIM_CHECK(read_for_backup(kv) == -EUCLEAN);
		kv->last++;

		SIM_CHECK(!sqlite3_exec(db, "ROLLBACK TO intact; RELEASE intact",
					NULL, NULL, NULL));
	}
}

/* A backup gets neither a falsified change, nor a history with a gap. */
SIM_SCENARIO(kv, backup_of_damaged_rows)
{
	struct kvt_client *c;

	kvt_start(3, 0);
	c = connected_client(0);
	VERIFY(c, PUT("a", "1"));
	VERIFY(c, PUT("b", "1"));
	VERIFY(c, PUT("c", "1"));
	sim_run(2000);
	sim_call(kvt_store.proc[0], back_up_damaged_rows);
}

/* ---- watches ---- */

/* An event with its previous value exceeds a message, and so does one revision. */
SIM_SCENARIO(kv, watch_large_events)
{
	const char *key = kvt_text('k', GSOCK_KV_KEY_MAX);
	struct kvt_client *c;

	if (skip_seed())
		return;
	kvt_start(3, 0);
	c = connected_client(0);
	WATCH(c, GET("", .flags = PREFIX_PREV));
	WATCH(c, GET("m00003"));
	for (int i = 0; i < 2; i++)
		VERIFY(c, PUT(key, kvt_text('a' + i, GSOCK_KV_VALUE_MAX),
			      .flags = GSOCK_KV_PREV));
	fill(c, "m", 7, kvt_text('v', 100000));
	VERIFY(c, DEL("", .flags = PREFIX_PREV));

	WATCH(c, GET("", .flags = PREFIX_PREV, .revision = 3));
	kvt_await_watches(c);
	kvt_exit(c);
}

/* A revision has more events than a replica examines for one reply. */
SIM_SCENARIO(kv, watch_long_revision)
{
	struct kvt_client *c;

	if (skip_short_run())
		return;
	kvt_start(3, 0);
	c = connected_client(0);
	WATCH(c, GET("c00999"));
	WATCH(c, GET("a00000", .flags = GSOCK_KV_PREV));
	for (char prefix[] = "a"; kvm.nkeys <= KV_SCAN_MAX; ++*prefix)
		fill(c, prefix, GSOCK_KV_OPS_MAX, "v");
	VERIFY(c, GET("", .flags = GSOCK_KV_PREFIX | GSOCK_KV_COUNT, .num = 1));
	VERIFY(c, DEL("", .flags = GSOCK_KV_PREFIX));
	kvt_await_watches(c);

	/* The reads have to pass thousands of deleted keys. */
	VERIFY(c, PUT("z", "1"), LIST(""), LIST("", .revision = 2));
	WATCH(c, GET("", .flags = PREFIX_PREV, .revision = kvm.revision - 1));
	kvt_await_watches(c);

	VERIFY(c, OP(COMPACT));
	sim_run(PURGE_MS + 5000);
	SIM_CHECK(rows_of("kv_history") == 1 && rows_of("kv") == 1);
}

/* A count passes keys that were since overwritten, deleted or created. */
SIM_SCENARIO(kv, count_at_revision)
{
	const unsigned int flags = GSOCK_KV_PREFIX | GSOCK_KV_COUNT_ONLY;
	struct kvt_client *c;

	kvt_start(3, 0);
	c = connected_client(0);
	fill(c, "a", 10, "v");
	VERIFY(c, PUT("a00003", "w"), DEL("a00004"), DEL("a00005"));
	VERIFY(c, PUT("a00005", "w"), PUT("b", "v"));

	/* This count is in the middle of a revision. */
	VERIFY(c, PUT("c", "v"), GET("", .flags = flags), PUT("d", "v"));
	for (int64_t revision = 1; revision <= kvm.revision; revision++)
		VERIFY(c, GET("", .flags = flags, .revision = revision));
}

/* Writes wait for each step of a purge, so a large backlog must not make the steps large. */
SIM_SCENARIO(kv, purge_in_small_steps)
{
	const int keys = 1000, step_rows_max = 200;
	struct kvt_client *c;
	int entries;

	kvt_start(3, 0);
	c = connected_client(0);
	fill(c, "a", keys, "v");
	fill(c, "a", keys, "w");
	VERIFY(c, OP(COMPACT));

	entries = rows_of("log");
	sim_run(PURGE_MS);
	SIM_CHECK(rows_of("kv_history") == keys);
	SIM_CHECK(rows_of("log") - entries >= 2 * keys / step_rows_max);
}

#define CROWD_KEYS 200

static struct {
	struct kvt_watch *watch[2000];
	const char *key[CROWD_KEYS];
	int replacements;
} *crowd;

static void replace_some_watch(struct kvt_watch *caller);

static void add_watch(struct kvt_client *c, size_t slot)
{
	int first = sim_random(CROWD_KEYS - 5);
	struct gsock_kv_op keys = GET(crowd->key[first]);

	if (sim_one_in(5))
		keys.end = crowd->key[first + 1 + sim_random(5)];
	if (sim_one_in(200))
		keys = (struct gsock_kv_op)LIST("");
	if (sim_one_in(3))
		keys.flags |= GSOCK_KV_PREV;
	if (sim_one_in(2))
		keys.revision = 1 + sim_random(kvm.revision + 10);

	crowd->watch[slot] = kvt_watch(c, keys);
	crowd->watch[slot]->then = replace_some_watch;
}

/* Free the watch whose callback runs, or one that may be next, and start another. */
static void replace_some_watch(struct kvt_watch *caller)
{
	size_t slot = sim_random(ARRAY_SIZE(crowd->watch));

	if (!crowd->replacements || !sim_one_in(8))
		return;
	crowd->replacements--;

	if (sim_one_in(2))
		for (slot = 0; crowd->watch[slot] != caller; slot++)
			;
	kvt_unwatch(crowd->watch[slot]);
	add_watch(caller->client, slot);
}

static void add_all_watches(struct sim_proc *p)
{
	for (size_t slot = 0; slot < ARRAY_SIZE(crowd->watch); slot++)
		add_watch(p->arg, slot);
}

SIM_SCENARIO(kv, watch_crowd)
{
	struct kvt_client *writer, *watcher;
	int i;

	kvt_start(3, 0);
	crowd = sim_alloc(sizeof(*crowd));
	for (i = 0; i < CROWD_KEYS; i++)
		crowd->key[i] = numbered("k", i);
	writer = connected_client(0);
	watcher = connected_client(1);

	for (i = 0; i < 80; i++) {
		if (i == 20)
			sim_call(watcher->proc, add_all_watches);
		crowd->replacements = 20;
		VERIFY(writer, ADD(crowd->key[sim_random(CROWD_KEYS / 2)], 1),
		       ADD(crowd->key[CROWD_KEYS - 1 - sim_random(50)], 1));
		if (sim_one_in(10))
			VERIFY(writer, DEL(crowd->key[sim_random(CROWD_KEYS)],
					   .end = "k00120"));
		sim_run(sim_random(30));
	}
	kvt_await_watches(watcher);
	kvt_exit(watcher);
}

static int replacements;

static void replace_at_once(struct kvt_watch *w)
{
	replacements++;
	WATCH(w->client, GET("other"))->then = replace_at_once;
	kvt_unwatch(w);
}

/* Watches that start all the time do not keep an earlier one from catching up. */
SIM_SCENARIO(kv, watch_behind_new_ones)
{
	struct kvt_client *c;
	struct kvt_watch *w;

	kvt_start(3, 0);
	sim->latency_us = 1000;
	c = connected_client(0);
	fill(c, "k", 4, kvt_text('v', 140000));
	WATCH(c, GET("other"))->then = replace_at_once;
	w = WATCH(c, LIST("k", .revision = 1));
	SIM_AWAIT(w->check.started, 5000);
	replacements = 0;
	SIM_AWAIT(w->check.events == 4, 5000);
	SIM_CHECK(replacements <= 3);
}

static void watch_history_again(struct kvt_watch *w)
{
	if (!w->check.events)
		return;
	WATCH(w->client, LIST("k", .revision = 1))->then = watch_history_again;
	w->then = NULL;
}

static void start_rewinding_and_new(struct sim_proc *p)
{
	struct kvt_client *c = p->arg;

	WATCH(c, LIST("k", .revision = 1))->then = watch_history_again;
	c->arg = WATCH(c, GET("other"));
}

/* Watches of the whole history that start all the time do not keep a new one from its events. */
SIM_SCENARIO(kv, watch_beside_rewinding_ones)
{
	struct kvt_client *c;
	struct kvt_watch *w;

	kvt_start(3, 0);
	sim->latency_us = 1000;
	c = connected_client(0);
	for (int i = 0; i < 8; i++)
		VERIFY(c, PUT("k", kvt_text('v', 140000)));

	sim_call(c->proc, start_rewinding_and_new);
	w = c->arg;
	SIM_AWAIT(w->check.started, 5000);
	VERIFY(c, PUT("other", "v"));
	SIM_AWAIT(w->check.events == 1, 5000);
}

static bool departed;

static void depart_after_event(struct kvt_watch *w)
{
	if (!w->check.events)
		return;
	departed = true;
	kvt_unwatch(w);
}

static void start_old_and_new(struct sim_proc *p)
{
	struct kvt_client *c = p->arg;

	WATCH(c, LIST("k", .revision = 1))->then = depart_after_event;
	c->arg = WATCH(c, LIST("k"));
}

/* A new watch does not wait for the history that one has wanted which has since ended. */
SIM_SCENARIO(kv, watch_after_departed)
{
	struct kvt_client *c;
	struct kvt_watch *w;

	if (skip_seed())
		return;

	kvt_start(3, 0);
	c = connected_client(0);
	for (int i = 0; i < 48; i++)
		VERIFY(c, PUT("k", kvt_text('v', 140000)));

	sim->latency_us = 5000;
	departed = false;
	sim_call(c->proc, start_old_and_new);
	w = c->arg;
	SIM_AWAIT(departed, 5000);
	VERIFY(c, PUT("k", "new"));

	/* The history has at least 24 pages, and each would take a round trip of 10 ms. */
	SIM_AWAIT(w->check.events == 1, 120);
}

/* Compaction overtakes a watcher at any of its requests, also within a revision. */
SIM_RANDOM(kv, watch_overtaken)
{
	const char *value = kvt_text('v', 50000);
	struct kvt_client *writer, *watcher;
	struct kvt_watch *w, *again;
	int i;

	kvt_start(3, 0);
	writer = connected_client(0);
	watcher = connected_client(1);
	w = WATCH(watcher, GET("k", .flags = PREFIX_PREV));
	w->check.may_lag = true;
	SIM_AWAIT(w->check.started, 5000);

	sim_break(watcher->proc, SIM_AT_SEND, 1 + sim_random(3));
	for (i = 0; i < 2; i++)
		fill(writer, "k", 6, value);
	VERIFY(writer, DEL("k", .flags = GSOCK_KV_PREFIX));
	VERIFY(writer, PUT("k", "last"));
	VERIFY(writer, OP(COMPACT, .revision = 3 + sim_random(3)));
	sim_run(PURGE_MS);
	sim_break(watcher->proc, 0, 0);
	sim_resume(watcher->proc);
	kvt_await_watches(watcher);
	sim_count(w->check.error ? "watches overtaken" : "watches complete");

	/* The revision of the compaction can be watched, and no earlier one. */
	w = WATCH(watcher, LIST("k", .revision = kvm.compacted - 1));
	again = WATCH(watcher, GET("k", .flags = PREFIX_PREV,
				   .revision = kvm.compacted));
	kvt_await_watches(watcher);
	SIM_CHECK(w->check.error == -ERANGE && !again->check.error);
	kvt_exit(watcher);
}

/* A watch of a key that does not change keeps up with the store. */
SIM_SCENARIO(kv, watch_idle)
{
	bool automatic = sim->seed % 2;
	struct kvt_client *writer, *watcher;
	struct kvt_watch *w, *future;

	kvt_start(3, automatic ? 10 : 0);
	writer = connected_client(0);
	watcher = connected_client(1);
	w = WATCH(watcher, GET("idle"));
	future = WATCH(watcher, GET("idle", .revision = 50));
	SIM_AWAIT(w->check.started, 5000);

	for (int i = 0; i < 60; i++) {
		fill(writer, "k", 3, "v");
		if (!automatic)
			VERIFY(writer, OP(COMPACT));
		sim_run(i == 30 ? 2 * PURGE_MS : 250);
	}
	sim_run(2000);
	SIM_CHECK(KVT(writer, GET("k", .revision = 40)).error == -ERANGE);

	VERIFY(writer, PUT("idle", "1"));
	kvt_await_watches(watcher);
	SIM_CHECK(w->check.events == 1 && future->check.events == 1);
}

/*
 * The last change before a pause reaches an idle watch before a purge could: it takes up
 * to a second until the replica's next sample, one for that to age, and one in the client.
 */
SIM_SCENARIO(kv, watch_progress)
{
	struct kvt_client *c;
	struct kvt_watch *w;

	kvt_start(3, 0);
	c = connected_client(0);
	w = WATCH(c, GET("idle"));
	for (int i = 0; i < 40; i++) {
		sim_run(sim_random(2000));
		VERIFY(c, ADD("k", 1));
		SIM_AWAIT(w->check.next > kvm.revision, 3300);
	}
}

/* ---- allocations that fail ---- */

/* Each allocation of a call fails in turn. A write must not claim to have no effect. */
SIM_SCENARIO(kv, client_lacks_memory)
{
	const char *value = kvt_text('v', 40000);
	struct kvt_client *c, *writer;
	bool reached = true;

	kvt_start(3, 0);
	writer = connected_client(0);
	c = connected_client(1);
	for (int n = 1; reached; n++) {
		int64_t before;
		int error;

		fill(writer, "k", 3, value);
		before = kvm.revision;
		c->proc->fail_alloc = n;
		error = KVT(c, DEL("k", .flags = PREFIX_PREV)).error;
		reached = !c->proc->fail_alloc;
		c->proc->fail_alloc = 0;
		SIM_CHECK(error ? reached : c->result.count == 3);

		sim_run(100);
		if (kvt_run(writer, NULL, 0, 0, 30000).revision == before) {
			SIM_CHECK(error && error != -EOVERFLOW);
			continue;
		}
		SIM_CHECK(!error || error == -EOVERFLOW || error == -ETIMEDOUT);
		kvm_run(KVT_OPS(DEL("k", .flags = PREFIX_PREV)));
	}
	kvt_exit(c);
}

/* A watch may end for lack of memory, but it must not skip an event or hang. */
SIM_SCENARIO(kv, watch_lacks_memory)
{
	struct kvt_client *c, *writer;
	bool reached = true;

	kvt_start(3, 0);
	kvm.lacks_memory = true;
	writer = connected_client(0);
	c = connected_client(1);
	for (int n = 1; reached; n++) {
		int64_t old = kvm.revision;

		fill(writer, "k", 3, "1");
		c->proc->fail_alloc = n;
		WATCH(c, GET("k", .flags = PREFIX_PREV));
		kvt_await_watches(c);
		WATCH(c, GET("k", .flags = PREFIX_PREV, .revision = old));
		fill(writer, "k", 3, "2");
		kvt_await_watches(c);
		reached = !c->proc->fail_alloc;
		c->proc->fail_alloc = 0;

		while (!LIST_EMPTY(&c->watches))
			kvt_unwatch(LIST_FIRST(&c->watches));
	}
	kvt_exit(c);
}

/* A replica that lacks memory may stop, but it must not differ from the others. */
SIM_RANDOM(kv, replica_lacks_memory)
{
	struct sim_proc *victim;
	struct kvt_client *c;

	kvt_start(3, 0);
	c = connected_client(0);
	victim = kvt_store.proc[sim_random(KVT_REPLICAS)];
	WATCH(c, GET("", .flags = PREFIX_PREV));
	for (int i = 0; i < 12; i++) {
		victim->fail_alloc = 1 + sim_random(30);
		VERIFY(c, ADD("a", 1), DEL("b", .flags = PREFIX_PREV), OP(TXN),
		       PUT("c", "3", .flags = GSOCK_KV_PREV), LIST(""),
		       OP(END));
		VERIFY(c, PUT("b1", "1"), PUT("b2", "2"));
		victim->fail_alloc = 0;
		sim_run(victim->alive ? 100 : 3000);
	}
	kvt_await_watches(c);

	/* Now a majority needs the victim. */
	sim_run(3000);
	sim_crash(sim_node(victim->node->index == 1 ? 2 : 1));
	SIM_CHECK(!VERIFY(c, LIST(""), LIST("", .revision = 10)).error);
}
