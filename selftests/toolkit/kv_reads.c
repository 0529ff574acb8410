// SPDX-License-Identifier: GPL-2.0
/* Stale reads, pages and watches with slow replicas and slow clients (D1 to D5). */
#include "client/protocol.h"
#include "kv/state.h"
#include "state/replica.h"
#include "kv_test.h"

#define PAUSE_MAX_MS 100
/* The time in which the replicas of an idle store learn that a write is durable. */
#define DURABLE_MS 50
/* Fits into the first page, but a standby only offers it. */
#define LARGE_VALUE 60000
#define LIST_VALUE 30000

enum fault { STOPPED, DISTANT, NARROW, BUSY, DEAD, FAULTS };

static int replicas;

/* Start a store whose healthy parts are fast, and two more nodes for clients. */
static void start(int n)
{
	replicas = n;
	kvt_start_replicas(n + 2, n, 0);
	sim_steady();
}

static struct kvt_client *client_on(int node)
{
	struct kvt_client *c = kvt_client(node, NULL, NULL);

	c->proc->step_us = 20;
	SIM_AWAIT(c->kv, 1000);
	return c;
}

static bool sequencer_is_hit;

static void inject(enum fault fault, int i)
{
	sequencer_is_hit |= rsm_sequencer(kvt_store.kv[i]->rsm);
	if (fault == STOPPED)
		sim_pause(kvt_store.proc[i]);
	else if (fault == DISTANT)
		sim_set_link(sim_node(i), (struct sim_link){ .delay_ms = 200 });
	else if (fault == NARROW)
		sim_set_link(sim_node(i), (struct sim_link){ .kbit = 1000 });
	else if (fault == BUSY)
		sim_node(i)->cpu_us = 200000;
	else
		sim_crash(sim_node(i));
}

/* The replica to which the node of @watched has last sent a request as a source. */
static int watched, source;
static size_t bytes_to_watched;

static void observe(struct sim_proc *p, const struct kit_dest *dest,
		    const void *data, size_t len)
{
	const uint8_t *bytes = data;

	if (!dest->to)
		return;
	if ((int)dest->to->node - 1 == watched)
		bytes_to_watched += len;
	if (p->node->index == watched && len > 5 && bytes[0] == STORE_SINGLE &&
	    bytes[5] == STORE_SOURCE)
		source = dest->to->node - 1;
}

static void observe_node(int node)
{
	watched = node;
	source = -1;
	bytes_to_watched = 0;
	sim->on_send = observe;
}

/* Slow down the client's source, and with five replicas another one. */
static void inject_minority(enum fault fault)
{
	SIM_CHECK(source >= 0);
	sequencer_is_hit = false;
	inject(fault, source);
	if (replicas == 5)
		inject(fault, (source + 1 + sim_random(4)) % 5);
}

static struct kvt_result read_quickly(struct kvt_client *c, const char *key)
{
	uint64_t began = sim_ms();
	struct kvt_result r =
		kvt_run(c, KVT_OPS(GET(key)), GSOCK_KV_STALE, 10000);

	if (r.error || sim_ms() - began > PAUSE_MAX_MS)
		sim_fail("a stale read took %llu ms, with error %d",
			 (unsigned long long)(sim_ms() - began), r.error);
	return r;
}

static void stale_reads(enum fault fault, const char *value)
{
	struct kvt_client *c;

	start(sim_one_in(3) ? 5 : 3);
	c = client_on(replicas);
	VERIFY(c, PUT("k", value));
	sim_run(1500);
	observe_node(replicas);
	read_quickly(c, "k");
	read_quickly(c, "k");

	inject_minority(fault);
	for (int i = 0; i < 20; i++) {
		SIM_CHECK(read_quickly(c, "k").count == 1);
		sim_run(sim_one_in(4) ? 200 : 1);
	}
	kvt_exit(c);
}

SIM_SCENARIO(reads, small_from_stopped_replica)
{
	stale_reads(STOPPED, "1");
}

SIM_SCENARIO(reads, large_from_narrow_link)
{
	stale_reads(NARROW, kvt_text('v', LARGE_VALUE));
}

SIM_SCENARIO(reads, any_fault)
{
	stale_reads(sim->seed % FAULTS,
		    kvt_text('v', sim_one_in(2) ? LARGE_VALUE : 1));
}

/*
 * A survey gets only one reply, just before the client would stop waiting for a majority. That
 * wait may then end between two readings of the clock, and the read must begin all the same.
 */
SIM_SCENARIO(reads, survey_ends_within_a_step)
{
	struct kvt_client *c;

	start(3);
	c = client_on(3);
	VERIFY(c, PUT("k", "1"));
	sim_run(1500);

	inject(STOPPED, 1);
	inject(STOPPED, 2);
	sim_node(3)->clock_read_us = 300;
	for (int i = 0; i < 100; i++) {
		struct sim_link link = { .delay_ms = 5 + i % 20 };
		struct kvt_result r;

		sim_set_link(sim_node(0), link);
		r = kvt_run(c, KVT_OPS(GET("k")), GSOCK_KV_STALE, 1000);
		SIM_CHECK(!r.error && r.count == 1);
		sim_run(200);
	}
	kvt_exit(c);
}

static int lagging;

static bool feeds_lagging_replica(struct sim_proc *p, const struct kit_dest *dest)
{
	return p->node->index < replicas && dest->to &&
	       (int)dest->to->node - 1 == lagging;
}

/* The source replies at once, but gets no more writes. The client reads often, or rarely. */
SIM_SCENARIO(reads, lagging_replica)
{
	uint64_t gap_ms = sim->seed % 2 ? 5 : 150, written_at;
	struct kvt_client *reader, *writer;

	start(3);
	reader = client_on(3);
	writer = client_on(4);
	VERIFY(writer, PUT("k", "0"));
	sim_run(1500);
	observe_node(3);

	/* The sequencer cannot lag, so find a client that reads from another replica. */
	for (;;) {
		read_quickly(reader, "k");
		if (!rsm_sequencer(kvt_store.kv[source]->rsm))
			break;
		sim_pause(kvt_store.proc[source]);
		lagging = source;
		read_quickly(reader, "k");
		sim_resume(kvt_store.proc[lagging]);
		sim_run(5);
	}
	lagging = source;
	sim->blocks = feeds_lagging_replica;

	VERIFY(writer, PUT("k", "1"));
	written_at = sim_ms();
	while (sim_ms() < written_at + 500) {
		bool is_due = sim_ms() > written_at + DURABLE_MS + PAUSE_MAX_MS;
		struct kvt_result r = read_quickly(reader, "k");

		SIM_CHECK(r.item[0].number == 1 || !is_due);
		sim_run(gap_ms);
	}
}

/* An event follows the end of its write closely, whatever ails the replica that has the poll. */
static void watch_events(enum fault fault, size_t len)
{
	struct kvt_client *writer, *watcher;
	struct kvt_watch *w;

	start(sim_one_in(3) ? 5 : 3);
	writer = client_on(replicas + 1);
	watcher = client_on(replicas);
	observe_node(replicas);
	w = WATCH(watcher, LIST("k"));
	VERIFY(writer, PUT("k", "0"));
	kvt_await_watches(watcher);
	sim_run(sim_random(5000));

	/* A slow sequencer may cost one recovery. */
	inject_minority(fault);
	if (sequencer_is_hit) {
		VERIFY(writer, PUT("other", "0"));
		sim_run(4000);
	}

	for (int i = 0; i < 8; i++) {
		VERIFY(writer, PUT("k", kvt_text('a' + i, len)));
		SIM_AWAIT(kvm_watch_complete(&w->check), PAUSE_MAX_MS);
		sim_run(sim_one_in(2) ? sim_random(3000) : 1);
	}
	kvt_exit(watcher);
}

SIM_SCENARIO(reads, watch_on_stopped_replica)
{
	watch_events(STOPPED, sim->seed % 2 ? LARGE_VALUE : 1);
}

SIM_SCENARIO(reads, watch_with_any_fault)
{
	watch_events(sim->seed % FAULTS, sim_one_in(2) ? LARGE_VALUE : 1);
}

/*
 * @n clients behind a link of @kbit list @keys values at once. The link carries little
 * else, and the writes of a healthy client do not notice.
 */
static void list_slowly(int n, uint32_t kbit, int keys)
{
	size_t data = (size_t)n * keys * LIST_VALUE;
	struct kvt_client *readers[4], *writer;
	struct gsock_kv_op list = LIST("k");
	uint64_t began, deadline;
	int i, done = 0;
	char key[16];

	start(3);
	writer = client_on(4);
	for (i = 0; i < keys; i++) {
		sprintf(key, "k%03d", i);
		VERIFY(writer, PUT(key, kvt_text('a' + i % 26, LIST_VALUE)));
	}
	sim_run(1500);

	sim_set_link(sim_node(3), (struct sim_link){ .kbit = kbit });
	observe_node(3);
	for (i = 0; i < n; i++) {
		readers[i] = client_on(3);
		kvt_begin(readers[i], &list, 1, sim->seed / 2 % 2 ? GSOCK_KV_STALE : 0, 60000);
	}

	deadline = sim_ms() + 1000 + data * 8 / kbit * 3 / 2;
	while (done < n) {
		began = sim_ms();
		SIM_CHECK(began < deadline);
		VERIFY(writer, PUT("w", "1"));
		SIM_CHECK(sim_ms() - began <= PAUSE_MAX_MS);
		sim_run(200);
		for (done = 0, i = 0; i < n; i++)
			done += readers[i]->done;
	}

	for (i = 0; i < n; i++)
		SIM_CHECK(readers[i]->result.count == (size_t)keys);
	sim_trace("%zu bytes for %zu", bytes_to_watched, data);
	SIM_CHECK(bytes_to_watched <= data + data / 8);
}

SIM_SCENARIO(reads, slow_client)
{
	list_slowly(1, sim->seed % 2 ? 1000 : 10000, 40);
}

SIM_SCENARIO(reads, four_slow_clients)
{
	list_slowly(4, sim->seed % 2 ? 1000 : 10000, 40);
}

/* Begin a large read over a slow link, and stop its source until the standbys have offered. */
static struct kvt_client *read_from_late_source(struct sim_proc **late)
{
	static const struct gsock_kv_op get = GET("k");
	struct kvt_client *c;

	start(3);
	c = client_on(3);
	VERIFY(c, PUT("k", kvt_text('v', LARGE_VALUE)));
	sim_run(1500);

	observe_node(3);
	sim_set_link(sim_node(3), (struct sim_link){ .kbit = 200 });
	kvt_begin(c, &get, 1, GSOCK_KV_STALE, 60000);
	SIM_AWAIT(source >= 0, 1000);
	*late = kvt_store.proc[source];
	sim_pause(*late);
	sim_run(200);
	return c;
}

/* The client's own link explains the delay, so it fetches no second copy. */
SIM_SCENARIO(reads, offer_precedes_result)
{
	struct sim_proc *late;
	struct kvt_client *c = read_from_late_source(&late);

	sim_resume(late);
	SIM_AWAIT(c->done, 10000);
	SIM_CHECK(c->result.count == 1 && bytes_to_watched < 2 * LARGE_VALUE);
	kvt_exit(c);
}

/* The result of a source that has left is not waited for, however slow the link is. */
SIM_SCENARIO(reads, source_departs)
{
	struct sim_proc *late;
	struct kvt_client *c = read_from_late_source(&late);

	late->restart = false;
	sim_kill(late);
	SIM_AWAIT(c->done, 6000);
	SIM_CHECK(c->result.count == 1);
	kvt_exit(c);
}

/* An event that takes much longer than an attempt crosses the link once. */
SIM_SCENARIO(reads, slow_watcher)
{
	const size_t len = 600000;
	struct kvt_client *writer, *watcher;

	start(3);
	writer = client_on(4);
	watcher = client_on(3);
	WATCH(watcher, LIST("k"));
	sim_run(1000 + sim_random(4000));

	sim_set_link(sim_node(3), (struct sim_link){ .kbit = 1000 });
	observe_node(3);
	VERIFY(writer, PUT("k", kvt_text('v', len)));
	kvt_await_watches(watcher);
	sim_run(5000);
	SIM_CHECK(bytes_to_watched <= len + len / 8);
	kvt_exit(watcher);
}

/* A replica that believes the store to be on hold declines polls, as in an election. */
static void let_replicas_decline(bool decline)
{
	for (int i = 0; i < replicas; i++)
		kvt_store.kv[i]->rsm->disk->roster.origin.holder =
			decline ? STORE_NO_HOLDER_YET : 0;
}

/* The source is stopped, and the standbys decline the poll for a while. */
SIM_SCENARIO(reads, standbys_return)
{
	struct kvt_client *writer, *watcher;
	struct kvt_watch *w;
	int follower;

	start(3);
	writer = client_on(4);
	watcher = client_on(3);
	w = WATCH(watcher, LIST("k"));
	kvt_await_watches(watcher);
	sim_run(200);

	/*
	 * The event makes the watcher poll again. Only the stopped replica does not
	 * decline, so it becomes the source.
	 */
	sim_pause(watcher->proc);
	VERIFY(writer, PUT("k", "0"));
	sim_run(200);
	follower = rsm_sequencer(kvt_store.kv[0]->rsm) ? 1 : 0;
	sim_pause(kvt_store.proc[follower]);
	let_replicas_decline(true);
	sim_resume(watcher->proc);
	sim_run(200);

	/* The event must arrive before the client checks its silent poll, after 2 s. */
	let_replicas_decline(false);
	VERIFY(writer, PUT("k", "1"));
	SIM_AWAIT(kvm_watch_complete(&w->check), 3 * PAUSE_MAX_MS);
	kvt_exit(watcher);
}

/* All replicas that have the request restart before they read it. */
SIM_SCENARIO(reads, lost_request)
{
	struct gsock_kv_op get = GET("k");
	struct kvt_client *c;

	start(3);
	c = client_on(3);
	VERIFY(c, PUT("k", "1"));
	sim_run(1500);

	for (int i = 0; i < 3; i++)
		sim_pause(kvt_store.proc[i]);
	kvt_begin(c, &get, 1, GSOCK_KV_STALE, 30000);
	sim_run(500);
	for (int i = 0; i < 3; i++) {
		sim_kill(kvt_store.proc[i]);
		sim_start(kvt_store.proc[i]);
		sim_run(200);
	}
	SIM_AWAIT(c->done, 5000);
	SIM_CHECK(c->result.count == 1);
	kvt_exit(c);
}
