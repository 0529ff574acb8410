// SPDX-License-Identifier: GPL-2.0
/* The key-value store: leases end, but never early. */
#include "client/client.h"
#include "kv/codec.h"
#include "kv_test.h"
#include "replica/rsm.h"

struct leases {
	int names;
	int ended;
	bool ending;
};

/*
 * Put two keys on one lease, renew it a few times, and poll until the keys are gone.
 * A renewal counts from the time at which it was requested.
 */
static void hold_lease(struct kvt_client *c, struct leases *w)
{
	uint64_t ttl = 1 + sim_random(2500), safe = sim_ms() + ttl, asked;
	int renewals = sim_random(4), name = w->names++;
	char a[16], b[16];
	struct kvt_result r;
	int64_t id;

	sprintf(a, "a%d", name);
	sprintf(b, "b%d", name);
	r = KVT(c, PUT(a, "", .num = ttl));
	id = r.response[0].lease;
	if (r.error || KVT(c, PUT(b, "", .lease = id)).error)
		return;
	do {
		if (SIM_UNTIL(c->proc->stopping, sim_random(100)))
			return;
		asked = sim_ms();
		if (renewals && sim_one_in(8)) {
			renewals--;
			if (!KVT(c, OP(RENEW, .lease = id)).error)
				safe = asked + ttl;
		}
		r = KVT(c, GET(a), GET(b));
	} while (r.error || r.count == 2);
	SIM_CHECK(!r.count);
	if (sim_ms() < safe)
		sim_fail("a lease of %d ms has ended %d ms early", (int)ttl,
			 (int)(safe - sim_ms()));
	r = KVT(c, OP(RENEW, .lease = id));
	SIM_CHECK(r.error);
	sim_count("leases ended");
	w->ended++;
}

static void holder_main(struct kvt_client *c)
{
	struct leases *w = c->arg;

	while (!SIM_UNTIL(c->proc->stopping || w->ending, sim_random(500)))
		hold_lease(c, w);
}

static void run_leases(enum victims victims)
{
	struct leases *w = sim_alloc(sizeof(*w));
	int i, before;

	kvt_start_random(sim_one_in(2) ? 20 : 0, victims);
	for (i = 0; i < 3; i++)
		kvt_client(i, holder_main, w);
	sim_run(2000);
	if (!kvt_nemesis(SIM_FAULTS, 12000))
		return;
	before = w->ended;
	SIM_AWAIT(w->ended > before + 3, 90000);
	kvt_finish();
}

SIM_RANDOM(kv, leases)
{
	run_leases(VICTIMS_NONE);
}

SIM_RANDOM(faults, leases)
{
	run_leases(VICTIMS_MINORITY);
}

/* Return whether @key exists. */
static bool exists(struct kvt_client *c, const char *key)
{
	struct kvt_result r = KVT(c, GET(key));

	SIM_CHECK(!r.error);
	return r.count;
}

SIM_SCENARIO(kv, lease_life)
{
	struct kvt_client *c;
	int64_t id;
	int i;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	id = KVT(c, OP(GRANT, .num = 3000)).response[0].lease;
	SIM_CHECK(!KVT(c, PUT("n", "1", .lease = id),
		       PUT("freed", "", .lease = id))
			   .error);
	SIM_CHECK(
		KVT(c, ADD("n", 1), PUT("freed", ""), GET("n")).item[0].lease ==
		id);
	SIM_CHECK(KVT(c, OP(LEASES)).response[0].lease == id);

	/* The time without a majority does not count. */
	sim_crash(sim_node(1));
	sim_crash(sim_node(2));
	sim_run(20000);
	sim_recover();
	SIM_CHECK(exists(c, "n"));
	sim_run(4500);
	SIM_CHECK(!exists(c, "n") && exists(c, "freed"));

	id = KVT(c, PUT("k", "", .num = 60000)).response[0].lease;
	SIM_CHECK(!KVT(c, OP(REVOKE, .lease = id)).error);
	SIM_CHECK(!exists(c, "k") && !KVT(c, OP(LEASES)).nresponses);
	SIM_CHECK(KVT(c, OP(RENEW, .lease = id)).error == -ESRCH);

	/* Without leases, a store that only serves reads does not write. */
	sim_run(5000);
	for (i = 0; i < KVT_REPLICAS; i++)
		sim_break(kvt_store.proc[i], SIM_AT_WRITE, 1);
	SIM_CHECK(exists(c, "freed"));
	sim_run(20000);
	for (i = 0; i < KVT_REPLICAS; i++)
		SIM_CHECK(!kvt_store.proc[i]->paused);
}

/* A lease lasts for its time, and little longer, although all clocks are a tenth fast. */
SIM_SCENARIO(kv, lease_slewed)
{
	const uint64_t ttl = 60000;
	struct kvt_client *c;
	uint64_t asked;
	int i;

	kvt_start(3, 0);
	for (i = 0; i < KVT_REPLICAS; i++)
		sim_node(i)->slewed = true;
	c = kvt_client(0, NULL, NULL);

	asked = sim_ms();
	SIM_CHECK(!KVT(c, PUT("k", "", .num = ttl)).error);
	while (exists(c, "k")) {
		SIM_CHECK(sim_ms() < asked + ttl + ttl / 8);
		sim_run(100);
	}
	if (sim_ms() < asked + ttl)
		sim_fail("the lease has ended %d ms early",
			 (int)(asked + ttl - sim_ms()));
}

static void ignore(void *arg, const struct gsock_result *result)
{
}

/* Send a chain of ticks that begins at the first, as @client or else as a replica. */
static void forge_ticks(struct gsock_client *client)
{
	struct wbuf tick = {};
	int i;

	for (i = 0; i < 50; i++, tick.len = 0) {
		put_num(&tick, KV_TICK, 1);
		put_num(&tick, client ? i : 0, 8);
		put_num(&tick, i + 1, 8);
		if (client)
			gsock_call_start(client, tick.data, tick.len, 0, 1000,
					 ignore, NULL);
		else
			rsm_submit(kv_rsm(kvt_store.kv[0]), tick.data,
				   tick.len);
	}
	free(tick.data);
}

static void forge_as_client(struct sim_proc *p)
{
	struct gsock_client *client;

	SIM_CHECK(!kit_client_new(p->loop, "s", "kv", &client));
	forge_ticks(client);
	sim_run(1000);
	gsock_client_free(client);
}

static void forge_as_replica(struct sim_proc *p)
{
	forge_ticks(NULL);
}

/* A client's ticks do not count, and neither do the duplicates of two sequencers. */
SIM_SCENARIO(kv, lease_ticks)
{
	struct kvt_client *c;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	SIM_CHECK(!KVT(c, PUT("k", "", .num = 5000)).error);
	sim_spawn(sim_node(0), "forger", forge_as_client, NULL);
	sim_run(1000);
	SIM_CHECK(exists(c, "k"));
	sim_call(kvt_store.proc[0], forge_as_replica);
	sim_run(1000);
	SIM_CHECK(exists(c, "k"));
}

/* The keys of a lease end in one revision, even if they exceed a message. */
SIM_SCENARIO(kv, lease_large)
{
	struct gsock_kv_op *ops = sim_alloc(600 * sizeof(*ops));
	char *keys = sim_alloc(600 * 1001);
	struct kvt_client *c;
	int64_t id, revision;
	int i;

	/* This test is slow, and does not depend on the timing. */
	if (sim->seed % 10 != 1)
		return;
	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	id = KVT(c, OP(GRANT, .num = 60000)).response[0].lease;
	for (i = 0; i < 1200; i++) {
		sprintf(keys + i % 600 * 1001, "%01000d", i);
		ops[i % 600] = (struct gsock_kv_op)PUT(keys + i % 600 * 1001,
						       "", .lease = id);
		if (i % 600 == 599)
			SIM_CHECK(!kvt_run(c, ops, 600, 0, 30000).error);
	}
	revision = c->result.revision;
	SIM_CHECK(KVT(c, OP(REVOKE, .lease = id)).response[0].keys == 1200);
	SIM_CHECK(!KVT(c, LIST("")).count && !c->result.error);
	SIM_CHECK(c->result.revision == revision + 1);
}

/* The keys of a lease are listed, and end in one revision if it expires. */
SIM_SCENARIO(kv, lease_keys)
{
	struct kvt_client *c;
	struct kvt_watch *w;
	int64_t left;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	VERIFY(c, OP(GRANT, .lease = -5, .num = 4000));
	SIM_CHECK(VERIFY(c, OP(GRANT, .lease = -5, .num = 1)).error == -EEXIST);
	w = WATCH(c, GET("", .flags = GSOCK_KV_PREFIX | GSOCK_KV_PREV,
			 .revision = 1));
	VERIFY(c, PUT("c", "1", .lease = -5), PUT("a", "1", .lease = -5),
	       PUT("moved", "1", .lease = -5), PUT("b", "1"));
	VERIFY(c, PUT("moved", "2"));
	SIM_CHECK(VERIFY(c, LIST("", .lease = -5)).count == 2);

	sim_run(2000);
	left = VERIFY(c, OP(TIME_TO_LIVE, .lease = -5)).response[0].num;
	SIM_CHECK(left > 1000 && left <= 3000);

	/* To the model, the expiry is a revocation. */
	kvm_run(KVT_OPS(OP(REVOKE, .lease = -5)));
	kvt_await_watches(c);
	SIM_CHECK(w->check.events == 7);
	SIM_CHECK(VERIFY(c, LIST("")).count == 2);

	/* The ID is free again, and the new lease has none of the old keys. */
	SIM_CHECK(!VERIFY(c, OP(GRANT, .lease = -5, .num = 60000)).error);
	SIM_CHECK(!VERIFY(c, LIST("", .lease = -5)).count);
}

/* The numbers that the store chooses are new, also after a restart of all replicas. */
SIM_SCENARIO(kv, lease_ids_and_tokens)
{
	struct kvt_client *c;
	struct kvt_result r;
	int64_t last, taken;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	r = KVT(c, OP(GRANT, .num = 60000), PUT("k", "", .num = 60000),
		OP(TOKEN), OP(TOKEN));
	SIM_CHECK(!r.error && r.response[0].lease != r.response[1].lease);
	SIM_CHECK(r.response[3].num > r.response[2].num);
	last = r.response[3].num;

	/* A client has chosen the ID that would be next. */
	taken = last + 1;
	SIM_CHECK(!KVT(c, OP(GRANT, .lease = taken, .num = 50000)).error);
	r = KVT(c, OP(GRANT, .num = 60000));
	SIM_CHECK(!r.error && r.response[0].lease > taken);
	last = r.response[0].lease;
	r = KVT(c, OP(TIME_TO_LIVE, .lease = taken));
	SIM_CHECK(r.response[0].ttl_ms == 50000);

	/* Neither leases nor tokens use up revisions. */
	SIM_CHECK(KVT(c, OP(REVOKE, .lease = last)).revision == 2);
	last = KVT(c, OP(TOKEN)).response[0].num;
	for (int i = 0; i < KVT_REPLICAS; i++)
		sim_crash(sim_node(i));
	sim_recover();
	sim_run(5000);
	r = KVT(c, OP(TOKEN));
	SIM_CHECK(r.response[0].num > last && r.revision == 2);
}
