// SPDX-License-Identifier: GPL-2.0
/* The key-value store: transactions, and the helpers of all its tests. */
#include <gsock/replica.h>
#include "client/client.h"
#include "kv_test.h"

/* ---- helpers ---- */

struct kvt_store kvt_store;

static void replica_changed(void *failed, int error)
{
	*(bool *)failed |= !!error;
}

static void replica_main(struct sim_proc *p)
{
	struct gsock_replica_config config = {
		.size = sizeof(config),
		.store = "s",
		.dir = "/s",
		.name = p->node->name,
		.retain = kvt_store.retain,
	};
	struct kv **kv = &kvt_store.kv[p->node->index];
	bool failed = false;

	if (kv_serve(p->loop, &config, replica_changed, &failed, kv))
		return;
	SIM_UNTIL(p->stopping || failed, SIM_FOREVER);
	if (failed)
		sim_trace("%s", gsock_loop_error(p->loop));
	kv_free(*kv);
}

void kvt_start(int nodes, uint64_t retain)
{
	int i;

	sim_cluster(nodes);
	kvt_store = (struct kvt_store){ .retain = retain };
	for (i = 0; i < KVT_REPLICAS; i++) {
		kvt_store.proc[i] =
			sim_spawn(sim_node(i), "replica", replica_main, NULL);
		kvt_store.proc[i]->restart = true;
	}
	create_store(sim_node(0), "s", "n0,n1,n2");
}

static void client_main(struct sim_proc *p)
{
	struct kvt_client *c = p->arg;

	if (gsock_kv_new(p->loop, "s", &c->kv))
		return;
	if (c->main)
		c->main(c);
	SIM_UNTIL(p->stopping, SIM_FOREVER);
	gsock_kv_free(c->kv);
}

static void client_died(struct sim_proc *p)
{
	((struct kvt_client *)p->arg)->kv = NULL;
}

struct kvt_client *kvt_client(int node, void (*main)(struct kvt_client *c),
			      void *arg)
{
	struct kvt_client *c = sim_alloc(sizeof(*c));

	*c = (struct kvt_client){ .main = main, .arg = arg };
	c->proc = sim_spawn(sim_node(node), "client", client_main, c);
	c->proc->restart = true;
	c->proc->on_death = client_died;
	return c;
}

static void call_done(void *arg, const struct gsock_kv_result *r)
{
	struct kvt_client *c = arg;
	size_t i;

	c->done = true;
	c->result = (struct kvt_result){ r->error, r->failed, r->more, r->index,
					 r->count };
	for (i = 0; i < r->count && i < KVT_ITEMS; i++) {
		snprintf(c->result.item[i].key, 16, "%s", r->items[i].key);
		c->result.item[i].number = atoll(r->items[i].value);
		c->result.item[i].version = r->items[i].version;
		c->result.item[i].lease = r->items[i].lease;
	}
}

static void call_start(struct sim_proc *p)
{
	struct kvt_client *c = p->arg;

	c->result = (struct kvt_result){};
	c->result.error = gsock_kv_start(c->kv, c->ops, c->count, c->flags,
					 c->timeout_ms, call_done, c);
	c->done = c->result.error;
}

struct kvt_result kvt_run(struct kvt_client *c, const struct gsock_kv_op *ops,
			  size_t count, unsigned int flags, int timeout_ms)
{
	c->ops = ops;
	c->count = count;
	c->flags = flags;
	c->timeout_ms = timeout_ms;
	if (sim_self()) {
		call_start(c->proc);
		SIM_UNTIL(c->done, SIM_FOREVER);
	} else {
		SIM_AWAIT(c->kv, 10000);
		SIM_CHECK(sim_call(c->proc, call_start));
		SIM_AWAIT(c->done, timeout_ms + 5000);
	}
	return c->result;
}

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

/* Read @key, and replace it if its version or its value is still the same. */
static void swap(struct kvt_client *c, const char *key, const char *text)
{
	struct gsock_kv_op test = { GSOCK_KV_IF_VERSION, 0, key };
	int op = sim_op_begin("%s", "");
	struct kvt_result r = kvt_run(c, KVT_OPS(GET(key)), 0, 3000);
	long long old = value_of(&r, key);
	char old_text[24];

	if (!completed(c, op))
		return;
	sim_op_end(op, "r %s %lld", key, old);
	test.num = r.item[0].version;
	if (old && sim_one_in(2))
		test = (struct gsock_kv_op){ GSOCK_KV_IF_VALUE, 0, key,
					     old_text,
					     sprintf(old_text, "%lld", old) };
	SIM_UNTIL(false, sim_random(100));
	op = sim_op_begin("c %s %lld %s", key, old, text);
	r = kvt_run(c,
		    KVT_OPS(test, PUT(key, text),
			    { GSOCK_KV_GET, GSOCK_KV_ELSE, key }),
		    0, 3000);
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
				   y, value_of(&r, "n"));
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

SIM_RANDOM(kv, transactions)
{
	struct load *load = sim_alloc(sizeof(*load));
	int i, before;

	kvt_start(3, sim_one_in(2) ? 20 : 0);
	for (i = 0; i < 4; i++)
		kvt_client(i % 3, load_main, load);
	SIM_AWAIT(load->completed, 10000);
	sim_nemesis(SIM_FAULTS | SIM_DISK, 15000);
	sim_recover();
	before = load->completed;
	SIM_AWAIT(load->completed > before + 20, 60000);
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
	sim_run(100);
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
	char *big = sim_alloc(GSOCK_KV_VALUE_MAX + 2);
	struct kvt_client *c;
	uint64_t index;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	memset(big, 'x', GSOCK_KV_VALUE_MAX);
	SIM_CHECK(!KVT(c, PUT("big", big), ADD("max", INT64_MAX)).error);
	index = KVT(c, PUT("a", "1")).index;
	SIM_CHECK(KVT(c, PUT("a", "2"), GET("big"), GET("big")).error ==
		  -E2BIG);
	SIM_CHECK(KVT(c, DEL("a"), ADD("big", 1)).error == -EDOM);
	SIM_CHECK(KVT(c, PUT("a", "2"), ADD("max", 1)).error == -EDOM);
	SIM_CHECK(
		KVT(c, DEL("a"), { GSOCK_KV_PUT, 0, "b", .lease = 7 }).error ==
		-ESRCH);
	SIM_CHECK(KVT(c, PUT("a", "2"), GET("a")).error == -EINVAL);
	SIM_CHECK(KVT(c, PUT("a", "2"), LIST("")).error == -EINVAL);
	SIM_CHECK(KVT(c, PUT("a", "2"), PUT("", "2")).error == -EINVAL);
	SIM_CHECK(KVT(c, PUT("a", big), PUT("b", big)).error == -EINVAL);
	SIM_CHECK(KVT(c, PUT(big, "2")).error == -EINVAL);
	big[GSOCK_KV_VALUE_MAX] = 'x';
	SIM_CHECK(KVT(c, PUT("a", big)).error == -EINVAL);
	SIM_CHECK(kvt_run(c, KVT_OPS(DEL("a")), GSOCK_KV_STALE, 1000).error ==
		  -EINVAL);
	SIM_CHECK(KVT(c, GET("a")).item[0].version == index);
}

/* Each operation skips the key "big", but has to read it. */
SIM_SCENARIO(kv, too_much_work)
{
	char *big = sim_alloc(GSOCK_KV_VALUE_MAX + 1);
	struct gsock_kv_op ops[70];
	struct kvt_client *c;
	size_t i;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	memset(big, 'x', GSOCK_KV_VALUE_MAX);
	SIM_CHECK(!KVT(c, PUT("big", big), PUT("empty", "")).error);
	for (i = 0; i < ARRAY_SIZE(ops); i++)
		ops[i] = (struct gsock_kv_op){
			GSOCK_KV_GET, GSOCK_KV_PREFIX, "b", "big", 3, 1
		};
	SIM_CHECK(kvt_run(c, ops, ARRAY_SIZE(ops), 0, 30000).error == -E2BIG);
	/* The key after a prefix is not read. */
	for (i = 0; i < ARRAY_SIZE(ops); i++)
		ops[i] = (struct gsock_kv_op)LIST("a");
	SIM_CHECK(!kvt_run(c, ops, ARRAY_SIZE(ops), 0, 30000).error);
	SIM_CHECK(!KVT(c, { GSOCK_KV_IF_VALUE, 0, "empty" }).failed);
	SIM_CHECK(KVT(c, { GSOCK_KV_IF_VALUE, 0, "big" }).failed);
	SIM_CHECK(KVT(c, { GSOCK_KV_IF_VALUE, 0, "absent" }).failed);
}

SIM_SCENARIO(kv, ranges)
{
	struct gsock_kv_op page = {
		GSOCK_KV_GET, GSOCK_KV_PREFIX, "a", "a", 1, 2
	};
	struct gsock_kv_op test = { GSOCK_KV_IF_VERSION, 0, "b" };
	struct kvt_client *c;
	struct kvt_result r;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	r = KVT(c, PUT("A", "1"), PUT("a", "2"), PUT("a\xff", "5"),
		PUT("a/", "3"), PUT("a0", "4"), PUT("b", "6"));
	SIM_CHECK(!r.error);
	test.num = KVT(c, GET("b")).item[0].version;
	SIM_CHECK(KVT(c, LIST("")).count == 6);
	r = KVT(c, page);
	SIM_CHECK(r.count == 2 && r.more && r.item[0].number == 3);
	page.value = "a/";
	page.len = 2;
	r = KVT(c, page);
	SIM_CHECK(r.count == 2 && !r.more && r.item[1].number == 5);
	r = KVT(c, test, { GSOCK_KV_DEL, GSOCK_KV_PREFIX, "a" },
		PUT("a0", "7"));
	SIM_CHECK(!r.failed && r.count == 4);
	r = KVT(c, LIST(""));
	SIM_CHECK(r.count == 3 && r.item[1].number == 7);

	/* A key that is deleted and created again has another version. */
	SIM_CHECK(!KVT(c, DEL("b")).error && !KVT(c, PUT("b", "6")).error);
	SIM_CHECK(KVT(c, test).failed);
	test.flags = GSOCK_KV_NOT;
	SIM_CHECK(!KVT(c, test).failed);
}

/* ---- requests that the library would not send ---- */

static void raw_done(void *arg, const struct gsock_result *result)
{
	*(int *)arg = result->error	  ?:
			      result->len ? *(uint8_t *)result->data :
					    0;
}

/* Send @request from the process of @c. Return -errno, or the status of the reply. */
static int raw_call(struct kvt_client *c, struct rbuf request,
		    unsigned int flags)
{
	int status = INT32_MAX;

	if (gsock_call_start(c->kv->client, request.data, request.len, flags,
			     3000, raw_done, &status))
		return -EINVAL;
	SIM_UNTIL(status != INT32_MAX, SIM_FOREVER);
	return status;
}

static void malformed_main(struct kvt_client *c)
{
	struct wbuf b = {};

	SIM_CHECK(!KVT(c, PUT("a", "1")).error);
	put_num(&b, KV_TXN, 1);
	kit_kv_put(&b, &(struct gsock_kv_op)DEL("a"));
	SIM_CHECK(raw_call(c, rbuf_of(b.data, b.len), GSOCK_CALL_READ) ==
		  EINVAL);
	SIM_CHECK(raw_call(c, rbuf_of(b.data, b.len), GSOCK_CALL_STALE) ==
		  EINVAL);
	SIM_CHECK(raw_call(c, rbuf_of(b.data, b.len), KIT_CALL_POLL) == EINVAL);
	while (b.len-- > 2)
		SIM_CHECK(raw_call(c, rbuf_of(b.data, b.len), 0) == EINVAL);
	SIM_CHECK(KVT(c, GET("a")).count == 1);
	free(b.data);
	*(bool *)c->arg = true;
}

SIM_SCENARIO(kv, malformed)
{
	bool *done = sim_alloc(sizeof(*done));

	kvt_start(3, 0);
	kvt_client(0, malformed_main, done);
	SIM_AWAIT(*done, 60000);
}

/* Turn six bytes into a record that is likely to be valid, and to meet the others. */
static void put_fuzzed_op(struct wbuf *b, const uint8_t *in, uint64_t lease)
{
	static const char *const words[] = {
		"", "a", "ab", "b", "1", "-5\n", "9223372036854775807", "1e999"
	};
	static const uint64_t nums[] = { 0,	     1,		2,
					 700,	     INT32_MAX, INT64_MAX,
					 1ULL << 63, UINT64_MAX };
	struct gsock_kv_op op = { in[0] % 12,
				  in[1] % 8,
				  words[in[2] % 4],
				  words[in[3] % 8],
				  strlen(words[in[3] % 8]),
				  nums[in[4] % 8] };

	op.lease = in[5] & 8 ? lease : nums[in[5] % 8];
	kit_kv_put(b, &op);
}

/* The input is a series of requests: a mode, a length, and raw bytes or operations. */
static void fuzz_main(struct kvt_client *c)
{
	static const unsigned int flags[] = { 0, 0, GSOCK_CALL_READ,
					      KIT_CALL_POLL };
	struct rbuf input = rbuf_of(sim->input, sim->input_len), part;
	uint64_t lease = KVT(c, { GSOCK_KV_GRANT, .num = 2000 }).item[0].lease;
	struct wbuf b = {};
	int mode, n;

	for (n = 0; n < 16 && input.len && !input.failed; n++, b.len = 0) {
		mode = get_num(&input, 1);
		part = get_bytes(&input, get_num(&input, 1));
		if (mode & 4)
			put_num(&b, KV_TXN, 1);
		while (mode & 4 && part.len >= 6)
			put_fuzzed_op(&b, get_bytes(&part, 6).data, lease);
		if (!(mode & 4))
			put_bytes(&b, part.data, part.len);
		/* Differing results, or a replica that stops, are crashes. */
		if (raw_call(c, rbuf_of(b.data, b.len), flags[mode % 4]) < 0 &&
		    flags[mode % 4] != KIT_CALL_POLL)
			abort();
	}
	free(b.data);
	*(bool *)c->arg = true;
}

SIM_FUZZER(kv, requests)
{
	bool *done = sim_alloc(sizeof(*done));

	kvt_start(3, 0);
	kvt_client(0, fuzz_main, done);
	SIM_AWAIT(*done, 100000);
}
