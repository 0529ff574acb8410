// SPDX-License-Identifier: GPL-2.0
/* The key-value store: transactions. */
#include "kv_test.h"

/* ---- strict serializability ---- */

static const char *const keys[] = { "k0", "k1", "k2" };

struct load {
	long long values;
	int completed;
	bool ending;
};

/* Return the value of @key among the items, or 0. */
static long long value_of(const struct kvt_result *r, const char *key)
{
	size_t i;

	for (i = 0; i < r->count; i++)
		if (!strcmp(r->item[i].key, key))
			return r->item[i].number;
	return 0;
}

/* Return whether the operation has a result; end it if it is known to have no effect. */
static bool completed(struct kvt_client *c, int op)
{
	if (c->result.error == -ECONNREFUSED)
		sim_op_end(op, "%s", "");
	else if (c->result.error && c->result.error != -ETIMEDOUT)
		sim_fail("unexpected error %d", c->result.error);
	((struct load *)c->arg)->completed += !c->result.error;
	return !c->result.error;
}

/* Read @key, and replace it if its revision or its value is still the same. */
static void swap(struct kvt_client *c, const char *key, const char *text)
{
	struct gsock_kv_op test = OP(IF_MOD_REVISION, .key = key);
	int op = sim_op_begin("%s", "");
	struct kvt_result r = kvt_run(c, KVT_OPS(GET(key)), 0, 3000);
	long long old = value_of(&r, key);
	char old_text[24];

	if (!completed(c, op))
		return;
	sim_op_end(op, "r %s %lld", key, old);
	test.num = r.item[0].mod_revision;
	sprintf(old_text, "%lld", old);
	if (old && sim_one_in(2))
		test = (struct gsock_kv_op)IF_VALUE(key, old_text);
	SIM_UNTIL(false, sim_random(100));
	op = sim_op_begin("c %s %lld %s", key, old, text);
	r = kvt_run(c, KVT_OPS(test, PUT(key, text), OP(ELSE), GET(key)), 0,
		    3000);
	if (!completed(c, op))
		return;
	SIM_CHECK(!r.failed || value_of(&r, key) != old);
	if (r.failed)
		sim_op_end(op, "r %s %lld", key, value_of(&r, key));
	else
		sim_op_end(op, "c %s %lld %s", key, old, text);
	sim_count(r.failed ? "comparisons false" : "comparisons true");
}

static void transact(struct kvt_client *c)
{
	int k = sim_random(3), op;
	const char *x = keys[k], *y = keys[(k + 1) % 3], *z = keys[(k + 2) % 3];
	struct kvt_result r;
	char text[24];

	sprintf(text, "%lld", ++((struct load *)c->arg)->values);
	switch (sim_random(5)) {
	case 0:
		op = sim_op_begin("w %s %s", y, text);
		r = kvt_run(c, KVT_OPS(GET(x), PUT(y, text)), 0, 3000);
		if (completed(c, op))
			sim_op_end(op, "r %s %lld w %s %s", x, value_of(&r, x),
				   y, text);
		break;
	case 1:
		op = sim_op_begin("w %s %s d %s a n 1", x, text, y);
		r = kvt_run(c, KVT_OPS(PUT(x, text), DEL(y), ADD("n", 1)), 0,
			    3000);
		if (completed(c, op))
			sim_op_end(op, "w %s %s d %s a n 1 r n %lld", x, text,
				   y, (long long)r.response[2].num);
		break;
	case 2:
		op = sim_op_begin("%s", "");
		r = kvt_run(c, KVT_OPS(LIST("k")), 0, 3000);
		if (completed(c, op))
			sim_op_end(op, "r %s %lld r %s %lld r %s %lld", x,
				   value_of(&r, x), y, value_of(&r, y), z,
				   value_of(&r, z));
		break;
	default:
		swap(c, x, text);
	}
}

static void load_main(struct kvt_client *c)
{
	struct load *load = c->arg;

	while (!SIM_UNTIL(c->proc->stopping || load->ending, sim_random(200)))
		transact(c);
}

static void run_transactions(enum victims victims)
{
	struct load *load = sim_alloc(sizeof(*load));
	int i, before;

	kvt_start_random(sim_one_in(2) ? 20 : 0, victims);
	for (i = 0; i < 4; i++)
		kvt_client(i % 3, load_main, load);
	SIM_AWAIT(load->completed, 10000);
	if (!kvt_nemesis(SIM_FAULTS | SIM_DISK, 15000))
		return;
	before = load->completed;
	SIM_AWAIT(load->completed > before + 20, 60000);
	kvt_finish();
}

SIM_RANDOM(kv, transactions)
{
	run_transactions(VICTIMS_NONE);
}

SIM_RANDOM(faults, transactions)
{
	run_transactions(VICTIMS_MINORITY);
}

SIM_RANDOM(repair, faults_transactions)
{
	run_transactions(VICTIMS_ALL);
}

/*
 * With "write all available copies", a copy that was down during T1 serves T2 when it
 * returns. T1 reads y and writes x, T2 reads x and writes y, and neither sees the other.
 */
SIM_SCENARIO(kv, write_all_available)
{
	struct kvt_client *c;
	struct kvt_result r;
	int i;

	kvt_start(3, 0);
	c = kvt_client(1, NULL, NULL);
	SIM_CHECK(!KVT(c, PUT("x", "1"), PUT("y", "1")).error);
	/* Each second, a replica saves what it knows to be durable. */
	sim_run(1500);
	for (i = 0; i < 3; i++)
		kvt_store.proc[i]->restart = false;
	sim_kill(kvt_store.proc[1]);
	r = KVT(c, GET("y"), PUT("x", "2"));
	SIM_CHECK(!r.error && value_of(&r, "y") == 1);
	sim_kill(kvt_store.proc[0]);
	sim_kill(kvt_store.proc[2]);
	sim_start(kvt_store.proc[1]);
	sim_run(3000);
	r = kvt_run(c, KVT_OPS(GET("x")), GSOCK_KV_STALE, 3000);
	SIM_CHECK(!r.error && value_of(&r, "x") == 1);
	SIM_CHECK(kvt_run(c, KVT_OPS(GET("x")), 0, 3000).error);
	SIM_CHECK(kvt_run(c, KVT_OPS(GET("x"), PUT("y", "2")), 0, 3000).error);
	sim_start(kvt_store.proc[2]);
	r = KVT(c, GET("x"), PUT("y", "2"));
	SIM_CHECK(!r.error && value_of(&r, "x") == 2);
}

/* ---- single transactions ---- */

SIM_SCENARIO(kv, refusals)
{
	const char *big = kvt_text('x', GSOCK_KV_VALUE_MAX + 1) + 1;
	const char *long_key = kvt_text('k', GSOCK_KV_KEY_MAX + 1) + 1;
	struct kvt_client *c;
	int64_t revision;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	SIM_CHECK(kvt_run(c, NULL, 0, 0, 30000).revision == 1);
	SIM_CHECK(!KVT(c, PUT("big", big), ADD("max", INT64_MAX),
		       ADD("min", INT64_MIN), PUT(long_key, ""))
			   .error);
	revision = KVT(c, PUT("a", "1")).revision;

	/* The store refuses these. */
	SIM_CHECK(KVT(c, DEL("a"), ADD("big", 1)).error == -EDOM);
	SIM_CHECK(KVT(c, PUT("a", "2"), ADD("max", 1)).error == -EDOM);
	SIM_CHECK(KVT(c, PUT("a", "2"), ADD("min", -1)).error == -EDOM);
	SIM_CHECK(KVT(c, DEL("a"), PUT("b", "", .lease = 7)).error == -ESRCH);
	SIM_CHECK(KVT(c, DEL("a"), PUT("b", "", .flags = GSOCK_KV_IGNORE_LEASE))
			  .error == -ENOENT);
	SIM_CHECK(KVT(c, DEL("a"), GET("a", .revision = revision + 1)).error ==
		  -ENXIO);

	/* The library refuses these. */
	SIM_CHECK(KVT(c, PUT("a", "2"), PUT("a", "3")).error == -EINVAL);
	SIM_CHECK(KVT(c, PUT("a", "2"), DEL("", .flags = GSOCK_KV_FROM_KEY))
			  .error == -EINVAL);
	SIM_CHECK(KVT(c, PUT("a", "2"), PUT("", "2")).error == -EINVAL);
	SIM_CHECK(KVT(c, PUT("a", big), PUT("b", big)).error == -EINVAL);
	SIM_CHECK(KVT(c, PUT(long_key - 1, "2")).error == -EINVAL);
	SIM_CHECK(KVT(c, PUT("a", big - 1)).error == -EINVAL);
	SIM_CHECK(KVT(c, PUT("a", "2"), OP(TXN)).error == -EINVAL);
	SIM_CHECK(KVT(c, PUT("a", "2"), OP(END)).error == -EINVAL);
	SIM_CHECK(KVT(c, DEL("a"), OP(ELSE), OP(ELSE)).error == -EINVAL);
	SIM_CHECK(KVT(c, DEL("a"), IF_VALUE("a", "1")).error == -EINVAL);
	SIM_CHECK(KVT(c, DEL("a"), OP(COMPACT)).error == -EINVAL);
	SIM_CHECK(KVT(c, DEL("a", .reserved = 1)).error == -EINVAL);
	SIM_CHECK(KVT(c, DEL("a", .end_len = 1)).error == -EINVAL);
	SIM_CHECK(KVT(c, OP(PUT, .key = "a", .len = 1)).error == -EINVAL);
	SIM_CHECK(KVT(c, DEL("a", .flags = 1U << 20)).error == -EINVAL);
	SIM_CHECK(KVT(c, { .type = 256 + GSOCK_KV_DEL, .key = "a" }).error ==
		  -EINVAL);
	SIM_CHECK(kvt_run(c, KVT_OPS(DEL("a")), GSOCK_KV_STALE, 1000).error ==
		  -EINVAL);

	SIM_CHECK(KVT(c, GET("a")).item[0].mod_revision == revision);
	SIM_CHECK(c->result.revision == revision);
}

/* Each comparison is small, but has to read a large value. */
SIM_SCENARIO(kv, too_much_work)
{
	const char *big = kvt_text('x', GSOCK_KV_VALUE_MAX);
	struct gsock_kv_op ops[70];
	struct kvt_client *c;
	size_t i;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	SIM_CHECK(!KVT(c, PUT("big", big), PUT("empty", "")).error);
	for (i = 0; i < ARRAY_SIZE(ops); i++) {
		ops[i] = (struct gsock_kv_op)IF_VALUE("big", "x");
		ops[i].flags = GSOCK_KV_GREATER;
	}
	SIM_CHECK(kvt_run(c, ops, ARRAY_SIZE(ops), 0, 30000).error == -E2BIG);

	/* The key after a range is not read. */
	for (i = 0; i < ARRAY_SIZE(ops); i++)
		ops[i] = (struct gsock_kv_op)LIST("a");
	SIM_CHECK(!kvt_run(c, ops, ARRAY_SIZE(ops), 0, 30000).error);
	SIM_CHECK(!KVT(c, IF_VALUE("empty", "")).failed);
	SIM_CHECK(KVT(c, IF_VALUE("big", "")).failed);
	SIM_CHECK(KVT(c, IF_VALUE("absent", "")).failed);
}

SIM_SCENARIO(kv, ranges)
{
	struct gsock_kv_op page = GET("a", .key_len = 2, .end = "b", .num = 2);
	struct gsock_kv_op test = OP(IF_MOD_REVISION, .key = "b");
	struct kvt_client *c;
	struct kvt_result r;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	r = KVT(c, PUT("A", "1"), PUT("a", "2"), PUT("a\xff", "5"),
		PUT("a/", "3"), PUT("a0", "4"), PUT("b", "6"));
	SIM_CHECK(!r.error);
	test.num = KVT(c, GET("b")).item[0].mod_revision;
	SIM_CHECK(KVT(c, LIST("")).count == 6);

	/* A list continues at its last key followed by a null byte. */
	r = KVT(c, page);
	SIM_CHECK(r.count == 2 && r.more && r.item[0].number == 3);
	page.key = "a/";
	page.key_len = 3;
	r = KVT(c, page);
	SIM_CHECK(r.count == 2 && !r.more && r.item[1].number == 5);

	r = KVT(c, test, DEL("a", .flags = GSOCK_KV_PREFIX), PUT("c", "7"),
		LIST(""));
	SIM_CHECK(!r.failed && r.response[0].keys == 4);
	SIM_CHECK(r.count == 3 && r.item[2].number == 7);

	/* A key that is deleted and created again has another revision. */
	SIM_CHECK(!KVT(c, DEL("b")).error && !KVT(c, PUT("b", "6")).error);
	SIM_CHECK(KVT(c, test).failed);
	test.flags = GSOCK_KV_NOT_EQUAL;
	SIM_CHECK(!KVT(c, test).failed);
}
