// SPDX-License-Identifier: GPL-2.0
/* The store and the clients of kv_test.h. */
#include <gsock/replica.h>
#include "db/db.h"
#include "kv/state.h"
#include "kv_test.h"

struct kvt_store kvt_store;

/* The state of the model when the last of its transactions had returned. */
static struct {
	int64_t revision;
	int64_t oldest;
} acked;

static void replica_changed(void *first_error, int error)
{
	if (!*(int *)first_error)
		*(int *)first_error = error;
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
	int err = 0;

	err = kv_serve(p->loop, &config, replica_changed, &err, kv);
	SIM_UNTIL(p->stopping || err, SIM_FOREVER);
	if (err)
		sim_trace("%s", gsock_loop_error(p->loop));
	if (err && sim->on_exit_error)
		sim->on_exit_error(p->node, err, gsock_loop_error(p->loop));
	if (*kv)
		kv_free(*kv);
}

static void replica_died(struct sim_proc *p)
{
	kvt_store.kv[p->node->index] = NULL;
}

void kvt_attach(const char *store)
{
	kvt_store = (struct kvt_store){ .name = store };
	kvm_reset();
	acked.revision = acked.oldest = 0;
}

void kvt_start_replicas(int nodes, int replicas, uint64_t retain)
{
	static const char *const founders[] = {
		[1] = "n0", [3] = "n0,n1,n2", [5] = "n0,n1,n2,n3,n4"
	};

	sim_cluster(nodes);
	kvt_attach("s");
	kvt_store.replicas = replicas;
	kvt_store.retain = retain;
	kvm.auto_compacts = retain;
	for (int i = 0; i < replicas; i++) {
		kvt_store.proc[i] =
			sim_spawn(sim_node(i), "replica", replica_main, NULL);
		kvt_store.proc[i]->restart = true;
		kvt_store.proc[i]->on_death = replica_died;
	}
	create_store(sim_node(0), "s", founders[replicas]);
}

void kvt_start(int nodes, uint64_t retain)
{
	kvt_start_replicas(nodes, KVT_REPLICAS, retain);
}

void kvt_start_random(uint64_t retain, enum victims victims)
{
	int replicas = victims && sim_one_in(4) ? 5 : KVT_REPLICAS;

	kvt_start_replicas(replicas, replicas, retain);
	kvt_store.victims = victims;
}

static struct rsm *rsm_of(int index)
{
	return kvt_store.kv[index] ? kvt_store.kv[index]->rsm : NULL;
}

bool kvt_nemesis(unsigned int faults, uint64_t ms)
{
	const struct faulty_store store = { kvt_store.replicas,
					    kvt_store.victims, "/s", rsm_of };

	/* SIM_DISK would strike any replica, and not only a minority. */
	if (kvt_store.victims)
		return disk_faults_run(store, faults & ~SIM_DISK, ms / 2);

	sim_nemesis(faults, ms);
	sim_recover();
	return true;
}

void kvt_finish(void)
{
	if (kvt_store.victims)
		disk_faults_finish();
}

static void client_main(struct sim_proc *p)
{
	struct kvt_client *c = p->arg;

	if (gsock_kv_new(p->loop, kvt_store.name, &c->kv))
		return;
	if (c->main)
		c->main(c);
	SIM_UNTIL(p->stopping, SIM_FOREVER);
	while (!LIST_EMPTY(&c->watches))
		kvt_unwatch(LIST_FIRST(&c->watches));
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
	c->result = (struct kvt_result){
		.error = r->error,
		.failed = r->failed,
		.more = r->more,
		.revision = r->revision,
		.store = r->store,
		.count = r->count,
		.nresponses = r->nresponses,
	};
	for (i = 0; i < r->count && i < KVT_ITEMS; i++) {
		snprintf(c->result.item[i].key, 16, "%s", r->items[i].key);
		c->result.item[i].number = atoll(r->items[i].value);
		c->result.item[i].hash =
			db_hash(0, r->items[i].value, r->items[i].len);
		c->result.item[i].mod_revision = r->items[i].mod_revision;
		c->result.item[i].lease = r->items[i].lease;
	}
	for (i = 0; i < r->nresponses && i < KVT_ITEMS; i++)
		c->result.response[i] = r->responses[i];

	if (r->error)
		sim_trace("error %d: %s", r->error,
			  gsock_loop_error(c->proc->loop));
	if (c->expected)
		kvm_check(c->expected, r);
}

static void call_start(struct sim_proc *p)
{
	struct kvt_client *c = p->arg;

	c->result = (struct kvt_result){};
	c->result.error = gsock_kv_start(c->kv, c->ops, c->count, c->flags,
					 c->timeout_ms, call_done, c);
	c->done = c->result.error;
}

void kvt_begin(struct kvt_client *c, const struct gsock_kv_op *ops,
	       size_t count, unsigned int flags, int timeout_ms)
{
	c->ops = ops;
	c->count = count;
	c->flags = flags;
	c->timeout_ms = timeout_ms;
	if (sim_self()) {
		call_start(c->proc);
		return;
	}

	SIM_AWAIT(c->kv, 10000);
	SIM_CHECK(sim_call(c->proc, call_start));
}

struct kvt_result kvt_run(struct kvt_client *c, const struct gsock_kv_op *ops,
			  size_t count, unsigned int flags, int timeout_ms)
{
	kvt_begin(c, ops, count, flags, timeout_ms);
	if (sim_self())
		SIM_UNTIL(c->done, SIM_FOREVER);
	else
		SIM_AWAIT(c->done, timeout_ms + 5000);
	return c->result;
}

char *kvt_text(char byte, size_t len)
{
	return memset(sim_alloc(len + 1), byte, len);
}

/* ---- comparison with the model ---- */

void kvt_verify_begin(struct kvt_client *c, const struct gsock_kv_op *ops,
		      size_t count, unsigned int flags)
{
	c->expected = kvm_run(ops, count);
	kvt_begin(c, ops, count, flags, 30000);
}

struct kvt_result kvt_verify_end(struct kvt_client *c)
{
	SIM_AWAIT(c->done, 60000);
	/* A transaction that the library refuses has no callback. */
	if (!c->expected->checked)
		kvm_check_error(c->expected, c->result.error);
	kvm_expected_free(c->expected);
	c->expected = NULL;

	acked.revision = kvm.revision;
	acked.oldest = kvm.oldest;
	return c->result;
}

struct kvt_result kvt_verify(struct kvt_client *c,
			     const struct gsock_kv_op *ops, size_t count)
{
	kvt_verify_begin(c, ops, count, 0);
	return kvt_verify_end(c);
}

static void watch_changed(void *arg, const struct gsock_kv_result *r)
{
	struct kvt_watch *w = arg;

	SIM_CHECK(w->watch);
	kvm_check_watch(&w->check, r);
	if (w->then)
		w->then(w);
}

/* The argument of the next two functions, which sim_call() cannot pass. */
static struct kvt_watch *subject;

static void subject_start(struct sim_proc *p)
{
	struct kvt_watch *w = subject;

	w->check.error = gsock_kv_watch_new(w->client->kv, &w->check.keys,
					    watch_changed, w, &w->watch);
	if (w->check.error)
		SIM_CHECK(w->check.error == -ENOMEM && kvm.lacks_memory);
}

static void subject_end(struct sim_proc *p)
{
	struct kvt_watch *w = subject;

	gsock_kv_watch_free(w->watch);
	w->watch = NULL;
}

static void call_for(struct kvt_watch *w, void (*fn)(struct sim_proc *p))
{
	struct kvt_watch *outer = subject;

	if (!sim_self())
		SIM_AWAIT(w->client->kv, 10000);

	/* A callback can come here while the script waits in sim_call(). */
	subject = w;
	if (sim_self())
		fn(sim_self());
	else
		SIM_CHECK(sim_call(w->client->proc, fn));
	subject = outer;
}

struct kvt_watch *kvt_watch(struct kvt_client *c, struct gsock_kv_op keys)
{
	struct kvt_watch *w = sim_alloc(sizeof(*w));

	w->check = (struct kvm_watch){ keys, acked.revision, acked.oldest };
	w->client = c;
	call_for(w, subject_start);
	LIST_INSERT_HEAD(&c->watches, w, link);
	return w;
}

void kvt_unwatch(struct kvt_watch *w)
{
	w->then = NULL;
	LIST_REMOVE(w, link);
	call_for(w, subject_end);
}

void kvt_await_watches(struct kvt_client *c)
{
	uint64_t deadline = sim_ms() + 30000;
	struct kvt_watch *w = LIST_FIRST(&c->watches);

	while (w) {
		if (kvm_watch_complete(&w->check)) {
			w = LIST_NEXT(w, link);
			continue;
		}
		if (sim_ms() > deadline)
			sim_fail("a watch is stuck before revision %lld",
				 (long long)w->check.next);

		/* Callbacks may change the list meanwhile. */
		sim_run(100);
		w = LIST_FIRST(&c->watches);
	}
}

void kvt_exit(struct kvt_client *c)
{
	c->proc->restart = false;
	sim_stop(c->proc);
	SIM_AWAIT(!c->proc->alive, 10000);
}
