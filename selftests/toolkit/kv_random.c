// SPDX-License-Identifier: GPL-2.0
/* Random transactions and watches, compared with the model; also over shards. */
#include "kv_test.h"
#include "shard.h"

#define TXN_OPS_MAX 96
#define DEPTH_MAX 3
#define WATCHES 8
#define HOUR_MS 3600000

#define PICK(array) ((array)[sim_random(ARRAY_SIZE(array))])

/* clang-format off */
#define BYTES(text) { text, sizeof(text) - 1 }
/* clang-format on */

struct bytes {
	const char *data;
	size_t len;
};

/* Neighbours in byte order, prefixes of each other, and the bounds of the shards. */
static const struct bytes short_keys[] = {
	BYTES("\0"),	    BYTES("\0\0"), BYTES("a"),	   BYTES("a\0"),
	BYTES("a\0b"),	    BYTES("a/1"),  BYTES("a/2"),   BYTES("a\xff"),
	BYTES("b"),	    BYTES("b\0"),  BYTES("b1"),	   BYTES("b\xff"),
	BYTES("b\xff\xff"), BYTES("c"),	   BYTES("c\x80"), BYTES("\xff"),
	BYTES("\xff\xff"),
};

static const struct bytes short_values[] = {
	BYTES(""),   BYTES("1"), BYTES("-7"),
	BYTES("12"), BYTES("x"), BYTES("\0z"),
};

static const int64_t lease_ids[] = { 1, 2, -3, INT64_MAX, INT64_MIN };

/* The transaction under construction. @large is NULL if all values are short. */
static struct {
	struct gsock_kv_op ops[TXN_OPS_MAX];
	size_t count;
	const char *long_key;
	const char *large;
	size_t large_bytes;
} txn;

static void generator_start(void)
{
	txn.long_key = kvt_text('b', GSOCK_KV_KEY_MAX);
	txn.large = sim->seed % 3 ? NULL : kvt_text('v', 150000);
}

static struct bytes random_key(void)
{
	if (sim_one_in(30))
		return (struct bytes){ txn.long_key, GSOCK_KV_KEY_MAX };
	return PICK(short_keys);
}

static void set_key(struct gsock_kv_op *op)
{
	struct bytes key = random_key();

	op->key = key.data;
	op->key_len = key.len;
}

/* Choose a range, which is a single key except once in @rarity times. */
static void set_range(struct gsock_kv_op *op, int rarity)
{
	struct bytes end = random_key();

	set_key(op);
	if (!sim_one_in(rarity))
		return;

	if (sim_one_in(2)) {
		op->end = end.data;
		op->end_len = end.len;
		return;
	}
	op->flags |= sim_one_in(3) ? GSOCK_KV_FROM_KEY : GSOCK_KV_PREFIX;
	if (sim_one_in(4)) {
		op->key = sim_one_in(2) ? NULL : "";
		op->key_len = 0;
	}
}

static void set_value(struct gsock_kv_op *op)
{
	struct bytes value = PICK(short_values);

	op->value = value.data;
	op->len = value.len;
	if (txn.large && txn.large_bytes < 700000 && sim_one_in(6)) {
		op->value = txn.large;
		op->len = sim_random(150000);
		txn.large_bytes += op->len;
	}
}

static void maybe_flag(struct gsock_kv_op *op, uint32_t flag, int rarity)
{
	if (sim_one_in(rarity))
		op->flags |= flag;
}

/* Return a revision that is mostly recent, and sometimes compacted or in the future. */
static int64_t random_revision(void)
{
	int64_t age = sim_random(sim_one_in(3) ? 60 : 12);

	return age > kvm.revision ? 1 : kvm.revision + 1 - age;
}

static int64_t random_lease(void)
{
	if (kvm.nleases && !sim_one_in(6))
		return kvm.leases[sim_random(kvm.nleases)].id;
	return PICK(lease_ids);
}

static struct gsock_kv_op *add_op(uint32_t type)
{
	SIM_CHECK(txn.count < TXN_OPS_MAX);
	txn.ops[txn.count] = (struct gsock_kv_op){ .type = type };
	return &txn.ops[txn.count++];
}

static void add_comparison(void)
{
	static const uint32_t relations[] = { 0, GSOCK_KV_NOT_EQUAL,
					      GSOCK_KV_LESS, GSOCK_KV_GREATER };
	struct gsock_kv_op *op = add_op(GSOCK_KV_IF_VERSION + sim_random(5));

	op->flags = PICK(relations);
	set_range(op, 3);
	if (op->type == GSOCK_KV_IF_VALUE)
		set_value(op);
	else if (op->type == GSOCK_KV_IF_VERSION)
		op->num = sim_random(4);
	else if (kvm.sharded || sim_one_in(3))
		op->num = 0;
	else if (op->type == GSOCK_KV_IF_LEASE)
		op->num = random_lease();
	else
		op->num = random_revision();
}

static void add_get(void)
{
	struct gsock_kv_op *op = add_op(GSOCK_KV_GET);

	set_range(op, sim_one_in(4) ? 0 : 1);
	maybe_flag(op, GSOCK_KV_KEYS_ONLY, 6);
	maybe_flag(op, sim_one_in(3) ? GSOCK_KV_COUNT_ONLY : GSOCK_KV_COUNT, 3);
	if (sim_one_in(3))
		op->num = 1 + sim_random(5);
	if (kvm.sharded)
		return;

	if (sim_one_in(3))
		op->revision = random_revision();
	else if (kvm.nleases && sim_one_in(6))
		op->lease = kvm.leases[sim_random(kvm.nleases)].id;
}

static void add_put(void)
{
	struct gsock_kv_op *op = add_op(GSOCK_KV_PUT);

	set_key(op);
	maybe_flag(op, GSOCK_KV_PREV, 2);
	if (sim_one_in(15))
		op->flags |= GSOCK_KV_IGNORE_VALUE;
	else
		set_value(op);
	if (sim_one_in(15))
		op->flags |= GSOCK_KV_IGNORE_LEASE;
	else if (kvm.nleases && sim_one_in(4))
		op->lease = random_lease();
}

static void add_add(void)
{
	struct gsock_kv_op *op = add_op(GSOCK_KV_ADD);

	set_key(op);
	maybe_flag(op, GSOCK_KV_PREV, 2);
	op->num = sim_one_in(10) ? INT64_MAX : (int64_t)sim_random(20) - 10;
}

static void add_delete(void)
{
	struct gsock_kv_op *op = add_op(GSOCK_KV_DEL);

	set_range(op, 3);
	maybe_flag(op, GSOCK_KV_PREV, 2);
	if (op->flags & GSOCK_KV_PREV)
		maybe_flag(op, GSOCK_KV_KEYS_ONLY, 4);
}

static void add_single_shard_op(void)
{
	if (kvm.sharded)
		add_get();
	else if (sim_one_in(3))
		add_op(GSOCK_KV_TOKEN);
	else
		add_op(sim_one_in(2) ? GSOCK_KV_RENEW : GSOCK_KV_TIME_TO_LIVE)
			->lease = random_lease();
}

static void add_txn(int depth);

static void add_branch(int depth)
{
	static void (*const adders[])(void) = {
		add_get,    add_get,
		add_get,    add_get,
		add_put,    add_put,
		add_put,    add_put,
		add_put,    add_put,
		add_add,    add_delete,
		add_delete, add_single_shard_op,
	};

	for (int n = sim_random(5); n && txn.count < TXN_OPS_MAX / 2; n--) {
		if (depth == DEPTH_MAX || !sim_one_in(6)) {
			PICK(adders)();
			continue;
		}
		add_op(GSOCK_KV_TXN);
		add_txn(depth + 1);
		add_op(GSOCK_KV_END);
	}
}

static void add_txn(int depth)
{
	for (int n = sim_random(3); n; n--)
		add_comparison();
	add_branch(depth);
	if (sim_one_in(3))
		return;
	add_op(GSOCK_KV_ELSE);
	add_branch(depth);
}

/* Add an operation that must be alone in its transaction. */
static void add_solitary_op(void)
{
	struct gsock_kv_op *op = add_op(GSOCK_KV_GRANT);

	switch (sim_random(6)) {
	case 0:
		op->type = GSOCK_KV_REVOKE;
		op->lease = random_lease();
		break;
	case 1:
		op->type = GSOCK_KV_LEASES;
		op->lease = sim_one_in(2) ? 0 : random_lease();
		break;
	case 2:
		op->type = GSOCK_KV_COMPACT;
		op->revision = sim_one_in(5) ? 0 : random_revision();
		break;
	default:
		op->lease = PICK(lease_ids);
		op->num = HOUR_MS + sim_random(1000);
	}
}

static bool is_wanted(void)
{
	if (kvm.sharded && kvm_reads_own_write(txn.ops, txn.count))
		return false;
	return !kvm_writes_twice(txn.ops, txn.count) || sim_one_in(4);
}

static void generate(void)
{
	do {
		txn.count = txn.large_bytes = 0;
		if (!kvm.sharded && sim_one_in(8))
			add_solitary_op();
		else
			add_txn(0);
	} while (!is_wanted());
}

static void trace_txn(void)
{
	for (const struct gsock_kv_op *op = txn.ops; op < txn.ops + txn.count;
	     op++)
		sim_trace("op %td: type %u flags %#x key %.3s:%zu end %.3s:%zu "
			  "len %zu num %lld revision %lld lease %lld",
			  op - txn.ops, op->type, op->flags, op->key ?: "",
			  op->key_len, op->end ?: "", op->end_len, op->len,
			  (long long)op->num, (long long)op->revision,
			  (long long)op->lease);
}

static void verify_random_txn(struct kvt_client *c)
{
	struct kvt_result r;

	generate();
	trace_txn();
	r = kvt_verify(c, txn.ops, txn.count);
	sim_count(r.error ? "transactions refused" : "transactions");
}

static struct gsock_kv_op random_selection(void)
{
	struct gsock_kv_op keys;

	do {
		keys = (struct gsock_kv_op){ .type = GSOCK_KV_GET };
		set_range(&keys, sim_one_in(4) ? 0 : 1);
	} while (kvm_range_is_empty(&keys));
	return keys;
}

/* Keep a mirror, which may lag by a few revisions, and read it now and then. */
static void mirror_main(struct kvt_client *c)
{
	struct gsock_kv_bounds bounds =
		GSOCK_INIT(bounds, .versions = sim_random(4));
	const struct gsock_kv_op keys = random_selection();
	struct gsock_kv_mirror *mirror;
	struct gsock_kv_result *copy;

	SIM_CHECK(!gsock_kv_mirror_new(c->kv, &keys, &bounds, NULL, NULL,
				       &mirror));
	while (!SIM_UNTIL(c->proc->stopping, sim_random(300))) {
		if (gsock_kv_mirror_get(mirror, NULL, 0, &copy))
			continue;
		kvm_check_copy(&keys, copy);
		sim_count("mirror reads");
		free(copy);
	}
	gsock_kv_mirror_free(mirror);
}

static struct kvt_watch *random_watch(struct kvt_client *c)
{
	struct gsock_kv_op keys = random_selection();
	struct kvt_watch *w;

	maybe_flag(&keys, GSOCK_KV_PREV, 2);
	if (!sim_one_in(3))
		keys.revision = random_revision() + sim_random(4);

	w = kvt_watch(c, keys);
	sim_count("watches");
	return w;
}

/* Disturb one replica, or all of them. Between calls, so that each has a known outcome. */
static void disturb(struct kvt_client *c)
{
	int victim = sim_random(KVT_REPLICAS);

	switch (sim_random(3)) {
	case 0:
		sim_kill(kvt_store.proc[victim]);
		break;
	case 1:
		sim_crash(sim_node(victim));
		break;
	default:
		for (int i = 0; i < KVT_REPLICAS; i++)
			sim_crash(sim_node(i));
	}
	sim_run(sim_random(2000));
	sim_recover();
	sim_run(3000);
	SIM_CHECK(!VERIFY(c, LIST("")).error);
}

SIM_RANDOM(kv, model)
{
	struct kvt_client *writer, *watcher, *mirror;
	struct kvt_watch *w[WATCHES];
	int i, step;

	kvt_start(KVT_REPLICAS + 1, 0);
	sim_node(KVT_REPLICAS)->votes = 0;
	generator_start();
	writer = kvt_client(KVT_REPLICAS, NULL, NULL);
	watcher = sim_one_in(2) ? writer : kvt_client(KVT_REPLICAS, NULL, NULL);
	mirror = kvt_client(KVT_REPLICAS, mirror_main, NULL);
	for (i = 0; i < WATCHES; i++)
		w[i] = random_watch(watcher);

	for (step = 0; step < 200; step++) {
		verify_random_txn(writer);
		if (sim_one_in(6)) {
			i = sim_random(WATCHES);
			kvt_unwatch(w[i]);
			w[i] = random_watch(watcher);
		}
		if (sim_one_in(20))
			kvt_await_watches(watcher);
		/* The store deletes compacted history only after some seconds. */
		if (sim_one_in(60)) {
			kvt_await_watches(watcher);
			sim_run(6000);
		}
		if (sim_one_in(100)) {
			kvt_await_watches(watcher);
			disturb(writer);
		}
	}
	kvt_await_watches(watcher);
	kvt_exit(watcher);
	kvt_exit(mirror);
}

SIM_RANDOM(shard, model)
{
	struct kvt_client *c;

	bank_open(2 + sim_random(2), 0);
	kvt_attach("bank");
	kvm.sharded = true;
	generator_start();
	c = kvt_client(BANK_REPLICAS, NULL, NULL);
	SIM_CHECK(!KVT(c, DEL("", .flags = GSOCK_KV_PREFIX)).error);

	for (int step = 0; step < 80; step++)
		verify_random_txn(c);
	VERIFY(c, LIST(""));
	kvt_exit(c);
}
