// SPDX-License-Identifier: GPL-2.0
/*
 * Damage to all replicas of a key-value store: its repair (R19 and R20), and what can be
 * salvaged (R21). The results are compared with the model.
 */
#include "kv/salvage.h"
#include "kv_ops.h"
#include "kv_test.h"

#define DB_PATH "/s/" DB_FILE
#define RECOVERY_MS 60000
#define KEYS 6
#define VALUE_BYTES 1500

static struct {
	struct kvt_client *client;
	/* For salvage(). */
	bool takes_older;
	char findings[512];
	char keys[512];
	struct kv_salvage result;
} *w;

/* Return a value that begins with @text. Two or three such values fill a page. */
static const char *value(const char *text)
{
	char *value = kvt_text('.', VALUE_BYTES);

	return memcpy(value, text, strlen(text));
}

static void replica_died(struct sim_proc *p)
{
	kvt_store.kv[p->node->index] = NULL;
}

/* Each key kN has the values oldN and then newN; k0 is deleted in the end. */
static void fill(void)
{
	char key[8], text[8];

	w = sim_alloc(sizeof(*w));
	kvt_start(KVT_REPLICAS + 1, 0);
	w->client = kvt_client(KVT_REPLICAS, NULL, NULL);
	w->client->proc->immune = true;
	for (int i = 0; i < KVT_REPLICAS; i++)
		kvt_store.proc[i]->on_death = replica_died;

	for (int i = 0; i < 2 * KEYS; i++) {
		snprintf(key, sizeof(key), "k%d", i % KEYS);
		snprintf(text, sizeof(text), "%s%d", i < KEYS ? "old" : "new",
			 i % KEYS);
		VERIFY(w->client, PUT(key, value(text)));
	}
	VERIFY(w->client, DEL("k0"));
	sim_run(2000);
}

static void stop_all(void)
{
	for (int i = 0; i < KVT_REPLICAS; i++) {
		kvt_store.proc[i]->restart = false;
		sim_stop(kvt_store.proc[i]);
	}
	for (int i = 0; i < KVT_REPLICAS; i++)
		SIM_AWAIT(!kvt_store.proc[i]->alive, 5000);
}

static void start_all(void)
{
	for (int i = 0; i < KVT_REPLICAS; i++) {
		kvt_store.proc[i]->restart = true;
		sim_start(kvt_store.proc[i]);
	}
}

static void damage(int replica, const char *text)
{
	SIM_CHECK(sim_damage_text(sim_node(replica), DB_PATH, SIM_FLIPPED_BIT,
				  text));
}

static void damage_all(const char *text)
{
	for (int i = 0; i < KVT_REPLICAS; i++)
		damage(i, text);
}

/* Zero the root page of a table or an index. */
static void destroy_root(int replica, const char *name)
{
	struct db db = { .sql = sim_db_inspect(sim_node(replica), DB_PATH) };
	uint64_t root;

	SIM_CHECK(!db_root_page(&db, name, &root) && root);
	sqlite3_close(db.sql);
	for (long at = 0; at < DB_PAGE_BYTES; at += SIM_SECTOR)
		sim_damage(sim_node(replica), DB_PATH, SIM_ZEROED_SECTOR,
			   (root - 1) * DB_PAGE_BYTES + at);
}

static const char *errmsg(int replica)
{
	if (!kvt_store.kv[replica])
		return "down";
	return rsm_errmsg(kv_rsm(kvt_store.kv[replica]));
}

/* Expect the current values of the model, and with @history, the first ones too. */
static void expect_repair(bool history)
{
	struct kvt_watch *watch;

	kvm.auto_compacts = !history;
	start_all();
	VERIFY(w->client, LIST("k"));
	if (history)
		VERIFY(w->client, LIST("k", .revision = KEYS + 1));
	else
		SIM_CHECK(
			KVT(w->client, LIST("k", .revision = 2 * KEYS)).error ==
			-ERANGE);

	watch = WATCH(w->client, LIST("k"));
	sim_run(1000);
	VERIFY(w->client, PUT("k0", "again"), PUT("k1", "again"), DEL("k2"));
	kvt_await_watches(w->client);
	kvt_unwatch(watch);

	/* The purge walks over what the repair has left. */
	SIM_CHECK(!KVT(w->client, OP(COMPACT)).error);
	sim_run(10000);
	VERIFY(w->client, LIST("k"));
	for (int i = 0; i < KVT_REPLICAS; i++) {
		SIM_AWAIT(!*errmsg(i), RECOVERY_MS);
		SIM_CHECK(kv_rsm(kvt_store.kv[i])->stamp.record.count <= 1);
	}
}

SIM_SCENARIO(repair, different_values)
{
	fill();
	stop_all();
	damage(0, "new1");
	damage(1, "new2");
	damage(2, sim->seed % 2 ? "new3" : "new2");
	expect_repair(true);
}

/* The damaged value shares its page with current ones. */
SIM_SCENARIO(repair, superseded_value)
{
	fill();
	stop_all();
	damage_all("old5");
	expect_repair(false);
}

SIM_SCENARIO(repair, keys_from_history)
{
	fill();
	stop_all();
	for (int i = 0; i < KVT_REPLICAS; i++) {
		destroy_root(i, "kv_by_lease");
		destroy_root(i, "kv_history");
		destroy_root(i, "kv");
	}
	expect_repair(true);
}

/* Only the stamps have the sums. */
SIM_SCENARIO(repair, last_entries)
{
	struct kvt_client *c;

	fill();
	c = w->client;
	VERIFY(c, IF_VALUE("k1", "only in the log"), PUT("k1", "never"));
	sim_run(2000);
	stop_all();
	for (int i = 0; i < KVT_REPLICAS; i++) {
		long at = sim_file_find(sim_node(i), DB_PATH, "only in the", 0);

		sim_damage(sim_node(i), DB_PATH, SIM_ZEROED_SECTOR, at);
	}
	expect_repair(true);
}

/* Each replica has another bad row in the one page of a table without row checksums. */
SIM_SCENARIO(repair, one_page)
{
	static const char *const ids[] = { "lease id", "LEASE ID", "Lease Id" };

	fill();
	for (int i = 0; i < KVT_REPLICAS; i++) {
		struct rbuf id = rbuf_of(ids[i], 4);

		/* The time to live spells the beginning of the text. */
		SIM_CHECK(!KVT(w->client, OP(GRANT, .num = get_num(&id, 4)))
				   .error);
	}
	sim_run(2000);
	stop_all();
	for (int i = 0; i < KVT_REPLICAS; i++)
		damage(i, strndupa(ids[i], 4));
	expect_repair(true);
}

/* The table kv has several levels, and overflow pages. Only it can name the key. */
SIM_SCENARIO(repair, current_value)
{
	struct gsock_kv_op puts[100];

	fill();
	for (size_t i = 0; i < ARRAY_SIZE(puts); i++) {
		char *key = kvt_text('m', GSOCK_KV_KEY_MAX);

		key[1] = '!' + i % 50;
		key[2] = '!' + i / 50;
		puts[i] = (struct gsock_kv_op)PUT(key, "");
	}
	SIM_CHECK(!kvt_run(w->client, puts, ARRAY_SIZE(puts), 0, 30000).error);
	sim_run(2000);
	stop_all();
	damage_all("new3");
	start_all();
	sim_run(1000);
	SIM_AWAIT(strstr(errmsg(0), "the value of the key k3"), RECOVERY_MS);
	SIM_CHECK(kvt_run(w->client, KVT_OPS(GET("k3")), GSOCK_KV_STALE, 3000)
			  .error);
}

/* Between its attempts, a replica must not advise the operator to replace its device. */
SIM_SCENARIO(repair, remedy_stays_the_same)
{
	fill();
	stop_all();
	damage_all("new3");
	start_all();
	sim_run(20000);
	for (int second = 0; second < 60; second++) {
		sim_run(1000);
		if (!strstr(errmsg(0), "rebuilt"))
			sim_fail("the replica says '%s'", errmsg(0));
	}
}

/* However long the disks have been full, the store returns soon after they have room. */
SIM_SCENARIO(repair, full_disks)
{
	fill();
	stop_all();
	for (int i = 0; i < KVT_REPLICAS; i++) {
		char text[8];

		snprintf(text, sizeof(text), "new%d", i + 1);
		damage(i, text);
		sim_node(i)->disk_size = sim_disk_used(sim_node(i));
	}
	start_all();
	sim_run(140000);
	SIM_CHECK(strstr(errmsg(0), "free some space"));

	for (int i = 0; i < KVT_REPLICAS; i++)
		sim_node(i)->disk_size = 0;
	SIM_AWAIT(!*errmsg(0), 20000);
	VERIFY(w->client, LIST("k"));
}

/* Without the list of keys, the former value would pass for the current one. */
SIM_SCENARIO(repair, current_value_and_keys)
{
	fill();
	stop_all();
	damage_all("new3");
	for (int i = 0; i < KVT_REPLICAS; i++)
		destroy_root(i, "kv");
	start_all();
	sim_run(1000);
	SIM_AWAIT(strstr(errmsg(0), "all rows of the table kv"), RECOVERY_MS);
}

/* The only replica that runs has a write that no majority has, and has lost the one before. */
SIM_SCENARIO(repair, no_stale_read_of_trimmed_state)
{
	struct kvt_result res;

	fill();
	sim_run(2500);
	sim_break(kvt_store.proc[1], SIM_AT_WRITE, 1);
	sim_break(kvt_store.proc[2], SIM_AT_WRITE, 1);
	kvt_run(w->client, KVT_OPS(PUT("k1", "1")), 0, 500);
	for (int i = 0; i < KVT_REPLICAS; i++) {
		kvt_store.proc[i]->restart = false;
		sim_kill(kvt_store.proc[i]);
	}

	SIM_CHECK(sim_damage_text(sim_node(0), DB_PATH "-wal", SIM_FLIPPED_BIT,
				  "old5"));
	sim_start(kvt_store.proc[0]);
	SIM_AWAIT(strstr(sim_node(0)->warning, "were compacted"), RECOVERY_MS);
	res = kvt_run(w->client, KVT_OPS(GET("k1")), GSOCK_KV_STALE, 3000);
	SIM_CHECK(res.error);
}

/* Each replica has random damage in other pages, and is restarted or finds it by itself. */
SIM_RANDOM(repair, store)
{
	bool running = sim_one_in(3);
	size_t len;

	fill();
	stop_all();
	if (running) {
		start_all();
		VERIFY(w->client, LIST("k"));
	}

	for (int n = sim_random(3) * KVT_REPLICAS; n >= -2; n--) {
		int i = (n + KVT_REPLICAS) % KVT_REPLICAS;
		long page;

		sim_file(sim_node(i), DB_PATH, &len);
		page = sim_random(len / DB_PAGE_BYTES / KVT_REPLICAS);
		sim_damage(sim_node(i), DB_PATH, sim_random(SIM_TORN_WRITE),
			   (page * KVT_REPLICAS + i) * DB_PAGE_BYTES +
				   sim_random(DB_PAGE_BYTES));
	}

	start_all();
	sim_nemesis(SIM_KILL | SIM_CRASH | SIM_PAUSE, running ? 45000 : 5000);
	sim_recover();
	for (int i = 0; i < KVT_REPLICAS; i++)
		SIM_AWAIT(!*errmsg(i), 2 * RECOVERY_MS);
	SIM_AWAIT(w->client->kv, RECOVERY_MS);
	VERIFY(w->client, LIST("k"));
}

/* ---- salvaging ---- */

static void append(char *list, struct rbuf key, const char *text)
{
	sprintf(list + strlen(list), "%.*s=%.4s ", (int)key.len, key.data,
		text);
}

static void note_finding(void *arg, const struct kv_finding *f)
{
	static const char *const words[] = { "miss", "outd", "unco" };

	append(w->findings, f->key, words[f->loss]);
}

static int note_key(void *arg, const struct backup_key *key)
{
	append(w->keys, key->key, (const char *)key->value.data);
	return 0;
}

static void salvage_main(struct sim_proc *p)
{
	struct backup_info info = { .epoch = 1, .count = 1 };
	char *paths[] = { "/s" };
	struct rebuild *rb;
	struct backup b;

	w->result = (struct kv_salvage){ w->takes_older, note_finding };
	SIM_CHECK(!rebuild_new(&rb, p->loop, "/out", &kv_ops, NULL));
	rb->keeps_partial = true;
	rebuild_add(rb, 0, 0);
	SIM_CHECK(!rebuild_run(rb, paths) && !rebuild_copy(rb, rb->sources));
	SIM_CHECK(!rebuild_run(rb, paths));

	SIM_CHECK(!backup_open(&b, p->loop, "/out") && !backup_begin(&b));
	SIM_CHECK(!backup_clear(&b) && !kv_salvage(rb, &b, &w->result));
	SIM_CHECK(!backup_commit(&b, &info) &&
		  !backup_scan(&b, note_key, NULL));
	backup_close(&b);
	rebuild_free(rb);
}

static void expect_salvage(const char *keys, const char *findings)
{
	struct sim_proc *p;

	*w->keys = 0;
	*w->findings = 0;
	p = sim_spawn(sim_node(0), "salvage", salvage_main, NULL);
	SIM_AWAIT(!p->alive, RECOVERY_MS);
	if (strcmp(w->keys, keys) || strcmp(w->findings, findings))
		sim_fail("keys: %s; findings: %s", w->keys, w->findings);
}

SIM_SCENARIO(repair, salvage)
{
	fill();
	stop_all();
	damage(0, "old1");
	expect_salvage("k1=new1 k2=new2 k3=new3 k4=new4 k5=new5 ", "");

	damage(0, "new3");
	expect_salvage("k1=new1 k2=new2 k4=new4 k5=new5 ", "k3=miss ");
	w->takes_older = true;
	expect_salvage("k1=new1 k2=new2 k3=old3 k4=new4 k5=new5 ", "k3=outd ");
	SIM_CHECK(!w->result.incomplete && w->result.shard.revision == 14);

	destroy_root(0, "kv");
	expect_salvage("k1=new1 k2=new2 k3=old3 k4=new4 k5=new5 ",
		       "k0=unco k1=unco k2=unco k3=unco k4=unco k5=unco ");
	SIM_CHECK(w->result.incomplete);
}

/* Read a database in which the input has changed bytes. */
SIM_FUZZER(repair, reader)
{
	struct rbuf b = rbuf_of(sim->input, sim->input_len);
	struct sim_proc *p;
	uint8_t *file;
	size_t len;

	fill();
	stop_all();
	file = sim_file(sim_node(0), DB_PATH, &len);
	while (b.len >= 4) {
		size_t offset = get_num(&b, 1) * DB_PAGE_BYTES;

		offset += get_num(&b, 2) % DB_PAGE_BYTES;
		file[offset % len] = get_num(&b, 1);
	}
	p = sim_spawn(sim_node(0), "salvage", salvage_main, NULL);
	SIM_AWAIT(!p->alive, RECOVERY_MS);
}
