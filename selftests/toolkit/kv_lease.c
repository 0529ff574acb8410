// SPDX-License-Identifier: GPL-2.0
/* The key-value store: leases end, but never early. */
#include "client/client.h"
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
	uint64_t ttl = 1 + sim_random(2500), safe = sim_ms() + ttl, asked, id;
	int renewals = sim_random(4), name = w->names++;
	char a[16], b[16];
	struct kvt_result r;

	sprintf(a, "a%d", name);
	sprintf(b, "b%d", name);
	r = KVT(c, { GSOCK_KV_PUT, 0, a, .num = ttl });
	id = r.item[0].lease;
	if (r.error || KVT(c, { GSOCK_KV_PUT, 0, b, .lease = id }).error)
		return;
	do {
		if (SIM_UNTIL(c->proc->stopping, sim_random(100)))
			return;
		asked = sim_ms();
		if (renewals && sim_one_in(8)) {
			renewals--;
			if (!KVT(c, { GSOCK_KV_RENEW, .lease = id }).error)
				safe = asked + ttl;
		}
		r = KVT(c, GET(a), GET(b));
	} while (r.error || r.count == 2);
	SIM_CHECK(!r.count);
	if (sim_ms() < safe)
		sim_fail("a lease of %d ms has ended %d ms early", (int)ttl,
			 (int)(safe - sim_ms()));
	r = KVT(c, { GSOCK_KV_RENEW, .lease = id });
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

SIM_RANDOM(kv, leases)
{
	struct leases *w = sim_alloc(sizeof(*w));
	int i, before;

	kvt_start(3, sim_one_in(2) ? 20 : 0);
	for (i = 0; i < 3; i++)
		kvt_client(i, holder_main, w);
	sim_run(2000);
	sim_nemesis(SIM_FAULTS, 12000);
	sim_recover();
	before = w->ended;
	SIM_AWAIT(w->ended > before + 3, 90000);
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
	uint64_t id;
	int i;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	id = KVT(c, { GSOCK_KV_GRANT, .num = 3000 }).item[0].lease;
	SIM_CHECK(!KVT(c, { GSOCK_KV_PUT, 0, "n", "1", 1, .lease = id },
		       { GSOCK_KV_PUT, 0, "freed", .lease = id })
			   .error);
	SIM_CHECK(KVT(c, ADD("n", 1), PUT("freed", "")).item[0].lease == id);
	SIM_CHECK(KVT(c, { GSOCK_KV_LEASES }).item[0].lease == id);

	/* The time without a majority does not count. */
	sim_crash(sim_node(1));
	sim_crash(sim_node(2));
	sim_run(20000);
	sim_recover();
	SIM_CHECK(exists(c, "n"));
	sim_run(4500);
	SIM_CHECK(!exists(c, "n") && exists(c, "freed"));

	id = KVT(c, { GSOCK_KV_PUT, 0, "k", .num = 60000 }).item[0].lease;
	SIM_CHECK(!KVT(c, { GSOCK_KV_REVOKE, .lease = id }).error);
	SIM_CHECK(!exists(c, "k") && !KVT(c, { GSOCK_KV_LEASES }).count);
	SIM_CHECK(KVT(c, { GSOCK_KV_RENEW, .lease = id }).error == -ESRCH);

	/* Without leases, a store that only serves reads does not write. */
	sim_run(5000);
	for (i = 0; i < KVT_REPLICAS; i++)
		sim_break(kvt_store.proc[i], SIM_AT_WRITE, 1);
	SIM_CHECK(exists(c, "freed"));
	sim_run(20000);
	for (i = 0; i < KVT_REPLICAS; i++)
		SIM_CHECK(!kvt_store.proc[i]->paused);
}

static void ignore(void *arg, const struct gsock_result *result)
{
}

/* Send a chain of ticks that begins at the first, as a client or as a replica. */
static void forge_ticks(struct sim_proc *p)
{
	struct kvt_client *c = p->arg;
	struct wbuf tick = {};
	int i;

	for (i = 0; i < 50; i++, tick.len = 0) {
		put_num(&tick, KV_TICK, 1);
		put_num(&tick, c ? i : 0, 8);
		put_num(&tick, i + 1, 8);
		if (c)
			gsock_call_start(c->kv->client, tick.data, tick.len, 0,
					 1000, ignore, NULL);
		else
			rsm_submit(kv_rsm(kvt_store.kv[0]), tick.data,
				   tick.len);
	}
	free(tick.data);
}

/* A client's ticks do not count, and neither do the duplicates of two senior replicas. */
SIM_SCENARIO(kv, lease_ticks)
{
	struct kvt_client *c;

	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	SIM_CHECK(!KVT(c, { GSOCK_KV_PUT, 0, "k", .num = 5000 }).error);
	sim_call(c->proc, forge_ticks);
	sim_run(1000);
	SIM_CHECK(exists(c, "k"));
	sim_call(kvt_store.proc[0], forge_ticks);
	sim_run(1000);
	SIM_CHECK(exists(c, "k"));
}

/* The keys of one lease can exceed the changes of one transaction. */
SIM_SCENARIO(kv, lease_large)
{
	struct gsock_kv_op *ops = sim_alloc(600 * sizeof(*ops));
	char *keys = sim_alloc(600 * 1001);
	struct kvt_client *c;
	uint64_t id;
	int i;

	/* This test is slow, and does not depend on the timing. */
	if (sim->seed % 10 != 1)
		return;
	kvt_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	id = KVT(c, { GSOCK_KV_GRANT, .num = 60000 }).item[0].lease;
	for (i = 0; i < 1200; i++) {
		sprintf(keys + i % 600 * 1001, "%01000d", i);
		ops[i % 600] = (struct gsock_kv_op){ GSOCK_KV_PUT, 0,
						     keys + i % 600 * 1001,
						     .lease = id };
		if (i % 600 == 599)
			SIM_CHECK(!kvt_run(c, ops, 600, 0, 30000).error);
	}
	SIM_CHECK(KVT(c, { GSOCK_KV_DEL, GSOCK_KV_PREFIX, "" }).error ==
		  -E2BIG);
	SIM_CHECK(!KVT(c, { GSOCK_KV_REVOKE, .lease = id }).error);
	sim_run(2000);
	SIM_CHECK(!KVT(c, LIST("")).count && !c->result.error);
}
