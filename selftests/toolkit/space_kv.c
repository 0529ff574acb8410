// SPDX-License-Identifier: GPL-2.0
/* A key-value store that is full: rules SP1, SP2 and SP4 of toolkit.rst. */
#include "kv_ops.h"
#include "kv_test.h"
#include "disk/log.h"
#include "service/space.h"
#include "state/constants.h"
#include "state/replica.h"

#define KB 1024
#define DISK (4096 * KB)

static void fail_on_full_disk(struct sim_node *node, const char *warning)
{
	if (strstr(warning, "the disk is full"))
		sim_fail("a commit has failed: %s", warning);
}

static struct kvt_client *start_on_small_disks(void)
{
	int i;

	kvt_start(KVT_REPLICAS, 0);
	for (i = 0; i < KVT_REPLICAS; i++)
		sim_node(i)->disk_size = DISK;
	sim->on_warning = fail_on_full_disk;
	sim_run(2000);
	return kvt_client(0, NULL, NULL);
}

/* Put keys below "junk/" until the store is full. */
static void fill(struct kvt_client *c, const char *value)
{
	char key[16];
	int i, err = 0;

	for (i = 0; !err; i++) {
		SIM_CHECK(i < 1000);
		snprintf(key, sizeof(key), "junk/%d", i);
		err = KVT(c, PUT(key, value)).error;
	}
	SIM_CHECK(err == -ENOSPC);
}

/* Put @n empty keys below "tiny/". */
static void put_tiny_keys(struct kvt_client *c, int n)
{
	struct gsock_kv_op ops[200];
	char keys[200][16];
	size_t i;

	while (n > 0) {
		for (i = 0; i < ARRAY_SIZE(ops); i++) {
			snprintf(keys[i], sizeof(keys[i]), "tiny/%d", n--);
			ops[i] = (struct gsock_kv_op)PUT(keys[i], "");
		}
		SIM_CHECK(!kvt_run(c, ops, i, 0, 30000).error);
	}
}

static struct rsm_usage usage_of(int i)
{
	return space_usage(kv_rsm(kvt_store.kv[i]));
}

SIM_SCENARIO(space, kv_is_full)
{
	struct kvt_client *c = start_on_small_disks();
	const char *value = kvt_text('x', 20 * KB);
	int64_t lease;

	lease = KVT(c, OP(GRANT, .num = 600000)).response[0].lease;
	SIM_CHECK(!KVT(c, PUT("a", "1", .lease = lease)).error);
	fill(c, value);

	SIM_CHECK(KVT(c, GET("a")).count == 1);
	SIM_CHECK(!KVT(c, OP(RENEW, .lease = lease), OP(TOKEN)).error);
	SIM_CHECK(!KVT(c, OP(COMPACT)).error);

	/* The size that a replica finds at its start is the one that the others have counted. */
	sim_kill(kvt_store.proc[1]);
	sim_run(5000);
	SIM_CHECK(usage_of(1).live == usage_of(0).live);

	/* The next write waits for the compaction, and does not fail. */
	SIM_CHECK(!KVT(c, DEL("junk/", .flags = GSOCK_KV_PREFIX)).error);
	SIM_CHECK(!KVT(c, PUT("b", kvt_text('x', 100 * KB))).error);
}

/* Overwrites fill the disks with history, several times over. */
SIM_SCENARIO(space, kv_history_gives_way)
{
	struct kvt_client *c = start_on_small_disks();
	const char *value = kvt_text('x', 100 * KB);
	int i;

	for (i = 0; i < 50; i++)
		SIM_CHECK(!KVT(c, PUT("a", value)).error);
}

SIM_SCENARIO(space, kv_write_that_never_fits)
{
	struct kvt_client *c = start_on_small_disks();
	static struct gsock_kv_op ops[850];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(ops); i++) {
		char *key = sim_alloc(GSOCK_KV_KEY_MAX);

		snprintf(key, GSOCK_KV_KEY_MAX, "%01000zu", i);
		ops[i] = (struct gsock_kv_op)PUT(key, "");
	}

	SIM_CHECK(kvt_run(c, ops, i, 0, 30000).error == -ENOSPC);
	SIM_CHECK(!KVT(c, PUT("a", "1")).error);
}

/* The calls are small, but the log has their results too. */
SIM_SCENARIO(space, kv_results_are_limited)
{
	struct kvt_client *c = start_on_small_disks();
	struct kvt_client *clients[20];
	const struct rsm *r = kv_rsm(kvt_store.kv[0]);
	size_t i;

	SIM_CHECK(!KVT(c, PUT("a", kvt_text('x', 60 * KB))).error);
	for (i = 0; i < ARRAY_SIZE(clients); i++) {
		clients[i] = kvt_client(0, NULL, NULL);
		SIM_CHECK(!KVT(clients[i], OP(TOKEN)).error);
	}

	/* All calls are numbered before any is executed. */
	sim_pause(kvt_store.proc[1]);
	sim_pause(kvt_store.proc[2]);
	for (i = 0; i < ARRAY_SIZE(clients); i++)
		kvt_begin(clients[i], KVT_OPS(GET("a"), OP(TOKEN)), 0, 5000);
	sim_run(100);
	sim_resume(kvt_store.proc[1]);
	sim_resume(kvt_store.proc[2]);

	SIM_CHECK(!SIM_UNTIL(log_size(&r->storage) > 400 * KB, 5000));
	SIM_CHECK(!KVT(c, DEL("a")).error);
}

/* Fill the store with the largest transactions of leased keys that it admits. */
SIM_SCENARIO(space, kv_leased_keys_fit)
{
	static const int lengths[] = { 1010, 900, 300 };
	struct kvt_client *c = start_on_small_disks();
	int64_t lease = KVT(c, OP(GRANT, .num = 6000000)).response[0].lease;
	int len = lengths[sim->seed % ARRAY_SIZE(lengths)];
	static struct gsock_kv_op ops[512];
	int count = ARRAY_SIZE(ops), keys = 0, err;

	while (count) {
		for (int i = 0; i < count; i++) {
			char *key = sim_alloc(len + 1);

			snprintf(key, len + 1, "%0*d", len, keys++);
			ops[i] = (struct gsock_kv_op)PUT(key, "",
							 .lease = lease);
		}
		err = kvt_run(c, ops, count, 0, 30000).error;
		SIM_CHECK(!err || err == -ENOSPC);
		if (err)
			count /= 2;
	}

	sim_kill(kvt_store.proc[1]);
	sim_run(5000);
	SIM_CHECK(usage_of(1).live == usage_of(0).live);
	SIM_CHECK(!space_is_oversized(kv_rsm(kvt_store.kv[0])));
	SIM_CHECK(!KVT(c, DEL("0", .flags = GSOCK_KV_PREFIX)).error);
	SIM_CHECK(!KVT(c, GET("a")).error);
}

SIM_SCENARIO(space, kv_long_keys)
{
	struct kvt_client *c = start_on_small_disks();
	char key[GSOCK_KV_KEY_MAX];
	int i, err = 0;

	for (i = 0; !err; i++) {
		snprintf(key, sizeof(key), "%01000d", i);
		err = KVT(c, PUT(key, "")).error;
	}
	SIM_CHECK(err == -ENOSPC);

	SIM_CHECK(!KVT(c, DEL("0", .flags = GSOCK_KV_PREFIX)).error);
	SIM_AWAIT(!usage_of(0).live && usage_of(0).history < 64 * KB, 10000);
	sim_run(TICK_MS);
	SIM_CHECK(!KVT(c, PUT("a", "1")).error);
}

/* Nobody asks for a compaction, and no write waits for one. */
SIM_SCENARIO(space, kv_is_emptied)
{
	struct kvt_client *c = start_on_small_disks();
	struct sim_node *node;

	put_tiny_keys(c, 2000);
	fill(c, kvt_text('x', 5 * KB));
	sim_run(1000);

	node = sim_node(0);
	SIM_CHECK(sim_file_size(node, "/s/replica.db") > 600 * KB);
	SIM_CHECK(!KVT(c, DEL("tiny/", .flags = GSOCK_KV_PREFIX)).error);
	SIM_CHECK(!KVT(c, DEL("junk/", .flags = GSOCK_KV_PREFIX)).error);
	SIM_AWAIT(sim_file_size(node, "/s/replica.db") < 500 * KB, 12000);
}
