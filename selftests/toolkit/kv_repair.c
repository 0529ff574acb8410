// SPDX-License-Identifier: GPL-2.0
/* What can be salvaged from a damaged replica of a key-value store (R21). */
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

static void damage(int replica, const char *text)
{
	SIM_CHECK(sim_damage_text(sim_node(replica), DB_PATH, SIM_FLIPPED_BIT,
				  text));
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
