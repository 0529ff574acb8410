// SPDX-License-Identifier: GPL-2.0
/*
 * The progress of the healthy part. A minority of the replicas, and perhaps a client, are
 * slow, stopped or dead, and later recover. Meanwhile a healthy client offers several
 * streams of requests. Each stream must keep 90 % of its rate, a median latency below
 * 20 ms, and have no pause above 100 ms. Leases must end on time, and the victims must
 * catch up while the load goes on.
 *
 * There are two exceptions. A fault of a sequencer may cost the detection time and one
 * recovery, and a new client may wait for a coordinator whose node cannot be reached
 * quickly. The simulator excludes no node for being slow, so that needs no exception.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <gsock/replica.h>
#include "client/client.h"
#include "create.h"
#include "kv/kv.h"
#include "replica/rsm.h"
#include "shard.h"

#define RATE_PERCENT 90
#define MEDIAN_MAX_MS 20
#define PAUSE_MAX_MS 100
#define FAILOVER_MS (SIM_DETECT_MS + 300)
/* The replicas replace a sequencer whose process or link is at fault without the cluster. */
#define REPLACEMENT_MS 700
#define CATCH_UP_MS 20000
#define LEASE_MS 500
/* gsock-kv(1) allows a lease to last a second longer, and a few write latencies. */
#define LEASE_LATE_MS (1000 + PAUSE_MAX_MS)

#define WARM_UP_MS 1500
#define REPLICAS_MAX 5
#define SPLIT_SHARDS 2
#define OUTSTANDING_MAX 8
#define REQUESTS_MAX 4096
#define LARGE_VALUE 4000

enum subject { SUBJECT_STORE, SUBJECT_SHARDS, SUBJECT_PROGRAM };

enum stream_kind {
	WRITES,
	READS,
	STALE_READS,
	NEW_CLIENTS, /* each connects, and reads once */
	EVENTS, /* from the start of a write until a watch reports it */
	STREAMS,
};

static const struct {
	const char *name;
	unsigned int period_ms;
	unsigned int outstanding_max;
} stream_kinds[STREAMS] = {
	[WRITES] = { "writes", 20, OUTSTANDING_MAX },
	[READS] = { "reads", 50, OUTSTANDING_MAX },
	[STALE_READS] = { "stale reads", 50, OUTSTANDING_MAX },
	[NEW_CLIENTS] = { "new clients", 200, 1 },
	[EVENTS] = { "watch events", 20 },
};

/* A request, with the times of sim_ms(). @ended is 0 while it is outstanding. */
struct request {
	struct stream *stream;
	uint64_t began;
	uint64_t ended;
};

/**
 * struct stream - the requests of one kind and one client
 * @user: the client
 * @requests: in the order in which they began
 * @count: their number
 * @outstanding: how many of them have not ended
 * @due: when the next is to begin
 */
struct stream {
	struct user *user;
	struct request requests[REQUESTS_MAX];
	int count;
	unsigned int outstanding;
	uint64_t due;
};

/* A connection to the subject, which has one of these. */
struct connection {
	struct gsock_kv *kv;
	struct gsock_client *client;
};

/**
 * struct user - a client process
 * @proc: the process
 * @prefix: of its keys in the first shard, which it watches
 * @streams: its requests
 * @main: the connection for all streams but NEW_CLIENTS
 * @newest: the connection of the last new client
 * @lease_began: when the current lease was requested, or 0
 */
struct user {
	struct sim_proc *proc;
	const char *prefix;
	struct stream streams[STREAMS];
	struct connection main;
	struct connection newest;
	uint64_t lease_began;
};

/* A replica. @rsm is NULL unless its process runs. */
struct server {
	struct sim_proc *proc;
	const char *store;
	struct rsm *rsm;
	uint64_t writes;
};

/**
 * struct world - the current run
 * @subject: what is tested
 * @replicas: the number of replicas of each shard; they are on the first nodes
 * @shards: 1 or 2
 * @retain: the length of the logs
 * @value_len: the size of a write
 * @servers: the replicas
 * @healthy: the client that is measured, on the node after the replicas
 * @other: a client on the last node, which may be a victim
 * @faults: describes the faults, for a failure
 * @unreachable: a bit for each node with a fault of its link or its power
 * @exempt_until: the targets hold from here on
 * @coordinator_away: NEW_CLIENTS has met a coordinator among @unreachable
 */
static struct world {
	enum subject subject;
	int replicas;
	int shards;
	uint64_t retain;
	size_t value_len;
	struct server servers[SPLIT_SHARDS][REPLICAS_MAX];
	struct user healthy;
	struct user other;
	char faults[256];
	uint32_t unreachable;
	uint64_t exempt_until;
	bool coordinator_away;
} *w;

/* bank_split() knows these names. */
static const char *const stores[SPLIT_SHARDS] = { "bank", "bank/1" };

/* ---- replicas ---- */

static void server_changed(void *arg, int error)
{
	struct server *s = arg;

	if (error)
		sim_fail("%sa replica has stopped: %s", w->faults,
			 gsock_loop_error(s->proc->loop));
}

static int program_query(void *arg, const void *data, size_t len,
			 const void **result, size_t *result_len)
{
	struct server *s = arg;

	*result = &s->writes;
	*result_len = sizeof(s->writes);
	return 0;
}

static int program_apply(void *arg, uint64_t index, const void *data,
			 size_t len, const void **result, size_t *result_len)
{
	struct server *s = arg;

	s->writes++;
	return program_query(s, data, len, result, result_len);
}

static int program_save(void *arg, FILE *out)
{
	struct server *s = arg;

	return fwrite(&s->writes, sizeof(s->writes), 1, out) == 1 ? 0 : -EIO;
}

static int program_load(void *arg, FILE *in)
{
	struct server *s = arg;

	return fread(&s->writes, sizeof(s->writes), 1, in) == 1 ? 0 : -EIO;
}

/* Replicas are only ever killed, so they need not free anything. */
static void server_main(struct sim_proc *p)
{
	static const struct gsock_replica_ops ops = {
		.size = sizeof(ops),
		.apply = program_apply,
		.query = program_query,
		.save = program_save,
		.load = program_load,
		.changed = server_changed,
	};
	struct server *s = p->arg;
	struct gsock_replica_config config = {
		.size = sizeof(config),
		.store = s->store,
		.dir = s->store,
		.name = p->node->name,
		.retain = w->retain,
	};
	struct gsock_replica *replica;
	struct kv *kv;

	if (w->subject == SUBJECT_PROGRAM) {
		s->writes = 0;
		SIM_CHECK(!gsock_replica_new(p->loop, &config, &ops, s,
					     &replica));
		/* The internals of a replica are first in struct gsock_replica. */
		s->rsm = *(struct rsm **)replica;
	} else {
		SIM_CHECK(!kv_serve(p->loop, &config, server_changed, s, &kv));
		s->rsm = kv_rsm(kv);
	}
	sim_run(SIM_FOREVER);
}

static void server_died(struct sim_proc *p)
{
	((struct server *)p->arg)->rsm = NULL;
}

static void split_main(struct sim_proc *p)
{
	const struct shard_map map = { SPLIT_SHARDS, { "", "b" } };

	for (int i = SPLIT_SHARDS - 1; i >= 0; i--)
		SIM_CHECK(!bank_split(i, &map));
}

static void start_servers(void)
{
	const char *founders = w->replicas == 5 ? "n0,n1,n2,n3,n4" : "n0,n1,n2";
	struct sim_node *client_node = sim_node(w->replicas);
	struct creation *creation;
	struct sim_proc *splitter;

	for (int shard = 0; shard < w->shards; shard++) {
		for (int i = 0; i < w->replicas; i++) {
			struct server *s = &w->servers[shard][i];

			s->store = stores[shard];
			s->proc = sim_spawn(sim_node(i), s->store, server_main,
					    s);
			s->proc->on_death = server_died;
		}
		creation = create_store(client_node, stores[shard], founders);
		SIM_AWAIT(creation->done, 10000);
	}

	if (w->shards > 1) {
		splitter = sim_spawn(client_node, "split", split_main, NULL);
		SIM_AWAIT(!splitter->alive, 10000);
	}
}

/* ---- clients ---- */

static struct request *request_begin(struct stream *stream)
{
	struct request *request = &stream->requests[stream->count++];

	SIM_CHECK(stream->count < REQUESTS_MAX);
	*request = (struct request){ stream, sim_ms() };
	stream->outstanding++;
	return request;
}

static void request_end(struct request *request, int error)
{
	struct user *user = request->stream->user;

	if (error && user == &w->healthy)
		sim_fail("%sa request has failed: %s", w->faults,
			 gsock_loop_error(user->proc->loop));
	request->ended = sim_ms();
	request->stream->outstanding--;
}

static void kv_done(void *request, const struct gsock_kv_result *result)
{
	request_end(request, result->error);
}

static void call_done(void *request, const struct gsock_result *result)
{
	request_end(request, result->error);
}

static void connection_open(struct connection *c)
{
	struct gsock_loop *loop = sim_self()->loop;

	if (w->subject == SUBJECT_PROGRAM)
		SIM_CHECK(!gsock_client_new(loop, stores[0], &c->client));
	else
		SIM_CHECK(!gsock_kv_new(loop, stores[0], &c->kv));
}

static void connection_close(struct connection *c)
{
	if (c->client)
		gsock_client_free(c->client);
	if (c->kv)
		gsock_kv_free(c->kv);
}

static void start_read(struct connection *c, struct request *request,
		       bool stale)
{
	const struct gsock_kv_op get = GET("b");

	if (c->kv)
		SIM_CHECK(!gsock_kv_start(c->kv, &get, 1,
					  stale ? GSOCK_KV_STALE : 0, -1,
					  kv_done, request));
	else
		SIM_CHECK(!gsock_call_start(
			c->client, "", 0,
			stale ? GSOCK_CALL_STALE : GSOCK_CALL_READ, -1,
			call_done, request));
}

/*
 * The value is the number of the write, for the watch. Each fourth write also has a key
 * of the second shard. Those are all different, so that transactions do not conflict.
 */
static void start_write(struct user *user, struct request *request)
{
	int number = request - user->streams[WRITES].requests;
	char value[LARGE_VALUE] = "", first[16], second[16];
	struct gsock_kv_op ops[] = {
		OP(PUT, .key = first, .value = value, .len = w->value_len),
		PUT(second, ""),
	};

	if (user->main.client) {
		SIM_CHECK(!gsock_call_start(user->main.client, value,
					    w->value_len, 0, -1, call_done,
					    request));
		return;
	}

	sprintf(value, "%d", number);
	sprintf(first, "%s%d", user->prefix, number % (4 * OUTSTANDING_MAX));
	sprintf(second, "b%s", first);
	SIM_CHECK(!gsock_kv_start(user->main.kv, ops, number % 4 ? 1 : 2, 0, -1,
				  kv_done, request));
	request_begin(&user->streams[EVENTS]);
}

static void start_request(struct user *user, enum stream_kind kind)
{
	struct request *request = request_begin(&user->streams[kind]);

	if (kind == WRITES) {
		start_write(user, request);
	} else if (kind == NEW_CLIENTS) {
		connection_close(&user->newest);
		connection_open(&user->newest);
		start_read(&user->newest, request, false);
	} else {
		start_read(&user->main, request, kind == STALE_READS);
	}
}

static void lease_granted(void *arg, const struct gsock_kv_result *result)
{
	SIM_CHECK(!result->error);
}

static void keep_a_lease(struct user *user)
{
	const struct gsock_kv_op put = PUT("ah-lease", "", .num = LEASE_MS);
	uint64_t counts_from = user->lease_began;

	if (!user->lease_began) {
		user->lease_began = sim_ms();
		SIM_CHECK(!gsock_kv_start(user->main.kv, &put, 1, 0, -1,
					  lease_granted, NULL));
		return;
	}

	if (counts_from < w->exempt_until)
		counts_from = w->exempt_until;
	if (sim_ms() > counts_from + LEASE_MS + LEASE_LATE_MS)
		sim_fail("%sa lease of %d ms has not ended after %ju ms",
			 w->faults, LEASE_MS, sim_ms() - user->lease_began);
}

static void watch_changed(void *arg, const struct gsock_kv_result *result)
{
	struct user *user = arg;
	struct stream *events = &user->streams[EVENTS];

	/* The other client may fall behind the history, and is not measured. */
	if (user != &w->healthy)
		return;
	if (result->error)
		sim_fail("%sthe watch has failed: %s", w->faults,
			 gsock_loop_error(user->proc->loop));

	for (size_t i = 0; i < result->count; i++) {
		const struct gsock_kv_item *item = &result->items[i];

		if (item->flags & GSOCK_KV_DELETED)
			user->lease_began = 0;
		else if (!item->lease)
			request_end(&events->requests[atoi(item->value)], 0);
	}
}

/* Start the requests that are due. Return when the next one is. */
static uint64_t offer_requests(struct user *user)
{
	uint64_t next = SIM_FOREVER;

	for (int kind = 0; kind < EVENTS; kind++) {
		struct stream *stream = &user->streams[kind];

		if (stream->due <= sim_ms()) {
			stream->due = sim_ms() + stream_kinds[kind].period_ms;
			if (stream->outstanding <
			    stream_kinds[kind].outstanding_max)
				start_request(user, kind);
		}
		if (stream->due < next)
			next = stream->due;
	}
	return next;
}

static void user_main(struct sim_proc *p)
{
	struct user *user = p->arg;
	/* The other client also gets the events of the healthy one. */
	const struct gsock_kv_op keys =
		LIST(user == &w->healthy ? user->prefix : "a");
	struct gsock_kv_watch *watch;

	for (int kind = 0; kind < STREAMS; kind++)
		user->streams[kind].user = user;
	connection_open(&user->main);
	if (user->main.kv) {
		SIM_CHECK(!gsock_kv_watch_new(user->main.kv, &keys,
					      watch_changed, user, &watch));
		sim_run(WARM_UP_MS / 3);
	}

	for (;;) {
		if (user->main.kv && user == &w->healthy)
			keep_a_lease(user);
		if (w->unreachable & 1U << sim_coordinator()->index)
			w->coordinator_away = true;
		sim_step(offer_requests(user));
	}
}

static void start_user(struct user *user, int node, const char *name,
		       const char *prefix)
{
	user->prefix = prefix;
	user->proc = sim_spawn(sim_node(node), name, user_main, user);
}

/* ---- the checker ---- */

static int compare_times(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	if (x == y)
		return 0;
	return x < y ? -1 : 1;
}

static uint64_t end_of(const struct request *request)
{
	return request->ended ?: sim_ms();
}

/*
 * Return the longest time between @from and @to in which a request was outstanding and
 * none has ended, and set *@at to its beginning.
 */
static uint64_t longest_pause(const struct stream *stream, uint64_t from,
			      uint64_t to, uint64_t *at)
{
	uint64_t longest = 0;

	for (int i = 0; i < stream->count; i++) {
		const struct request *request = &stream->requests[i];
		uint64_t begin = request->began > from ? request->began : from;
		uint64_t end = end_of(request) < to ? end_of(request) : to;

		/* Split its life at the ends of the others. */
		while (begin + longest < end) {
			uint64_t next = end;

			for (int k = 0; k < stream->count; k++) {
				uint64_t other = stream->requests[k].ended;

				if (other > begin && other < next)
					next = other;
			}
			if (next - begin > longest) {
				longest = next - begin;
				*at = begin;
			}
			begin = next;
		}
	}
	return longest;
}

static void check_stream(enum stream_kind kind, const char *phase,
			 uint64_t from, uint64_t to)
{
	const struct stream *stream = &w->healthy.streams[kind];
	/* The edges of the interval may cut one request off. */
	int offered = (to - from) / stream_kinds[kind].period_ms - 1;
	const char *name = stream_kinds[kind].name;
	uint64_t latencies[REQUESTS_MAX], pause, at;
	int count = 0;

	for (int i = 0; i < stream->count; i++) {
		const struct request *request = &stream->requests[i];

		if (request->began >= from && request->began < to)
			latencies[count++] = end_of(request) - request->began;
	}

	pause = longest_pause(stream, from, to, &at);
	if (pause > PAUSE_MAX_MS)
		sim_fail("%s%s, %s pause for %ju ms at %ju ms", w->faults, phase,
			 name, pause, at);

	if (100 * count < RATE_PERCENT * offered)
		sim_fail("%s%s, %s reach %d of %d", w->faults, phase, name,
			 count, offered);

	qsort(latencies, count, sizeof(*latencies), compare_times);
	if (latencies[count / 2] >= MEDIAN_MAX_MS)
		sim_fail("%s%s, %s have a median of %ju ms", w->faults, phase,
			 name, latencies[count / 2]);
}

/* Check the healthy client from @from until now. */
static void check_progress(const char *phase, uint64_t from)
{
	for (int kind = 0; kind < STREAMS; kind++) {
		if (kind == EVENTS && w->subject == SUBJECT_PROGRAM)
			continue;
		if (kind == NEW_CLIENTS && w->coordinator_away)
			continue;
		check_stream(kind, phase, from, sim_ms());
	}
}

/* ---- faults ---- */

enum fault {
	FAULT_LINK,
	FAULT_DISK,
	FAULT_PROCESSOR,
	FAULT_READER,
	FAULT_STOP,
	FAULT_KILL,
	FAULT_CUT,
	FAULT_CRASH,
};

static void SIM_PRINTF(1) describe(const char *fmt, ...)
{
	size_t len = strlen(w->faults);
	va_list args;

	va_start(args, fmt);
	vsnprintf(w->faults + len, sizeof(w->faults) - len, fmt, args);
	va_end(args);
}

static void hurt_process(struct sim_proc *p, enum fault fault)
{
	if (fault == FAULT_READER)
		p->read_us = 50000;
	else if (fault == FAULT_STOP)
		sim_pause(p);
	else if (fault == FAULT_KILL)
		sim_kill(p);
}

static void hurt_node(struct sim_node *node, enum fault fault)
{
	struct sim_link link;

	switch (fault) {
	case FAULT_LINK:
		link = sim_random_link();
		describe(" (%u ms, %u kbit/s, %u %% loss, %u ms down)",
			 link.delay_ms, link.kbit, link.loss, link.down_ms);
		sim_set_link(node, link);
		break;
	case FAULT_DISK:
		node->sync_min_ms = sim_one_in(2) ? 100 : 1000;
		describe(" (%u ms)", node->sync_min_ms);
		return;
	case FAULT_PROCESSOR:
		node->cpu_us = 5000;
		return;
	case FAULT_CUT:
		sim_cut(node);
		break;
	case FAULT_CRASH:
		sim_crash(node);
		break;
	default:
		return;
	}
	w->unreachable |= 1U << node->index;
}

/* Inject a random fault into the node with this @index, or into its processes. */
static void hurt(int index)
{
	static const struct {
		enum fault fault;
		const char *name;
	} faults[] = {
		{ FAULT_LINK, "slow link" },
		{ FAULT_LINK, "slow link" },
		{ FAULT_LINK, "slow link" },
		{ FAULT_DISK, "slow disk" },
		{ FAULT_DISK, "slow disk" },
		{ FAULT_PROCESSOR, "slow processor" },
		{ FAULT_READER, "slow reader" },
		{ FAULT_STOP, "stopped" },
		{ FAULT_KILL, "killed" },
		{ FAULT_CUT, "cut off" },
		{ FAULT_CRASH, "crashed" },
	};
	int chosen = sim_random(ARRAY_SIZE(faults));
	const char *role = index < w->replicas ? "replica" : "client";

	for (int shard = 0; shard < w->shards && index < w->replicas; shard++) {
		struct server *s = &w->servers[shard][index];

		if (rsm_sequencer(s->rsm)) {
			role = "sequencer";
			w->exempt_until = sim_ms() + FAILOVER_MS;
		}
		hurt_process(s->proc, faults[chosen].fault);
	}
	if (index >= w->replicas)
		hurt_process(w->other.proc, faults[chosen].fault);

	describe("%s n%d: %s", role, index, faults[chosen].name);
	hurt_node(sim_node(index), faults[chosen].fault);
	describe("; ");
	sim_count(faults[chosen].name);
}

static void hurt_minority(void)
{
	int victims = sim_random(w->replicas / 2 + 1);
	int first = sim_random(w->replicas);
	int distance = 1 + sim_random(w->replicas - 1);

	if (!victims && !sim_one_in(3))
		victims = w->replicas / 2;

	w->exempt_until = sim_ms();
	for (int i = 0; i < victims; i++)
		hurt((first + i * distance) % w->replicas);
	if (!victims || sim_one_in(3))
		hurt(w->replicas + 1);
	sim_trace("FAULTS: %s", w->faults);
}

/* ---- a fault of the sequencer, and one of a follower ---- */

/* Choose the victims among five replicas, and allow the time for one failover. */
static void choose_pair(struct server **sequencer, struct server **follower)
{
	int i = 0;

	while (!rsm_sequencer(w->servers[0][i].rsm))
		i++;
	*sequencer = &w->servers[0][i];
	*follower = &w->servers[0][(i + 1 + sim_random(4)) % w->replicas];
	w->exempt_until = sim_ms() + REPLACEMENT_MS;
}

static void slow_down_link(struct server *s, struct sim_link link)
{
	sim_set_link(s->proc->node, link);
	w->unreachable |= 1U << s->proc->node->index;
}

/* After a kill, the view without the sequencer waits for the slow link. */
static void fail_beside_slow_link(void)
{
	struct server *sequencer, *follower;

	choose_pair(&sequencer, &follower);
	if (sim_one_in(2))
		slow_down_link(follower, (struct sim_link){ .kbit = 100 });
	else
		slow_down_link(follower, (struct sim_link){ .delay_ms = 500 });
	hurt_process(sequencer->proc, sim_one_in(2) ? FAULT_STOP : FAULT_KILL);
}

static void delay_beside_stopped(void)
{
	struct server *sequencer, *follower;

	choose_pair(&sequencer, &follower);
	slow_down_link(sequencer, (struct sim_link){ .delay_ms = 150 });
	sim_pause(follower->proc);
}

/* Each restart begins several views, which all wait for the slow link. */
static void delay_beside_restarts(void)
{
	struct server *sequencer, *follower;

	choose_pair(&sequencer, &follower);
	slow_down_link(sequencer, (struct sim_link){ .delay_ms = 150 });
	for (int i = 0; i < 4; i++) {
		sim_kill(follower->proc);
		sim_start(follower->proc);
		sim_run(650);
	}
}

/* ---- runs ---- */

static void repair(void)
{
	sim_recover();
	for (int i = 0; i < sim->nodes; i++) {
		sim_set_link(sim_node(i), (struct sim_link){});
		sim_node(i)->sync_min_ms = 0;
		sim_node(i)->cpu_us = 0;
	}
	w->unreachable = 0;

	for (int shard = 0; shard < w->shards; shard++) {
		for (int i = 0; i < w->replicas; i++) {
			w->servers[shard][i].proc->read_us = 0;
			sim_start(w->servers[shard][i].proc);
		}
	}
	w->other.proc->read_us = 0;
}

/* Return whether all replicas serve, and are at most a few entries apart. */
static bool caught_up(void)
{
	for (int shard = 0; shard < w->shards; shard++) {
		uint64_t low = UINT64_MAX, high = 0, index;

		for (int i = 0; i < w->replicas; i++) {
			const struct rsm *rsm = w->servers[shard][i].rsm;

			if (!rsm || !rsm_serving(rsm))
				return false;
			index = rsm_index(rsm);
			low = index < low ? index : low;
			high = index > high ? index : high;
		}
		if (high - low > OUTSTANDING_MAX)
			return false;
	}
	return true;
}

static void run(enum subject subject, int replicas, void (*inject)(void))
{
	uint64_t repaired;

	w = sim_alloc(sizeof(*w));
	w->subject = subject;
	w->replicas = replicas;
	w->shards = subject == SUBJECT_SHARDS ? SPLIT_SHARDS : 1;
	w->retain = sim_one_in(3) ? 100 : 0;
	w->value_len = sim_one_in(2) ? LARGE_VALUE : 64;

	/* The healthy part must be fast, also in the rare delays of 50 times the usual. */
	sim->latency_us = 50;
	sim_cluster(w->replicas + 2);
	for (int i = 0; i < sim->nodes; i++) {
		sim_node(i)->sync_us = 200;
		sim_node(i)->votes = i < w->replicas;
	}

	start_servers();
	start_user(&w->healthy, w->replicas, "healthy", "ah");
	start_user(&w->other, w->replicas + 1, "other", "ao");
	sim_run(WARM_UP_MS + sim_random(1000));
	SIM_CHECK(caught_up());
	check_progress("without faults", sim_ms() - WARM_UP_MS / 2);

	inject();
	sim_run(w->exempt_until - sim_ms() + 2000 + sim_random(2000));
	check_progress("during the faults", w->exempt_until);

	repaired = sim_ms();
	repair();
	sim_run(1000);
	if (!SIM_UNTIL(caught_up(), CATCH_UP_MS))
		sim_fail("%sthe replicas have not caught up", w->faults);
	check_progress("after the repair", repaired - PAUSE_MAX_MS);
}

static void run_random(enum subject subject)
{
	run(subject, sim_one_in(3) ? 5 : 3, hurt_minority);
}

SIM_RANDOM(progress, store)
{
	run_random(SUBJECT_STORE);
}

SIM_RANDOM(progress, shards)
{
	run_random(SUBJECT_SHARDS);
}

SIM_RANDOM(progress, program)
{
	run_random(SUBJECT_PROGRAM);
}

SIM_SCENARIO(progress, sequencer_fails_beside_slow_link)
{
	run(SUBJECT_STORE, 5, fail_beside_slow_link);
}

SIM_SCENARIO(progress, sequencer_is_distant_beside_stopped)
{
	run(SUBJECT_STORE, 5, delay_beside_stopped);
}

SIM_SCENARIO(progress, sequencer_is_distant_beside_restarts)
{
	run(SUBJECT_STORE, 5, delay_beside_restarts);
}
