// SPDX-License-Identifier: GPL-2.0
/* The three quorum systems under one workload, beside the table of Gramoli's thesis. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include "figure.h"
#include "linear/linear.h"
#include "register/majority.h"
#include "simnet.h"

#define SERVERS_MAX 256
#define KEYS 64
/* Operations per server and second, half of them writes. */
#define RATE 10
/* At this capacity, the rate makes SQUARE give a zone to most servers. */
#define CAPACITY 10
#define SETTLE_S 15
#define MEASURE_S 5
#define REPLACE_MS 200
#define TIMEOUT_MS 5000
#define MISS 0.001
#define CALLS_MAX (SERVERS_MAX * RATE * (SETTLE_S + 2 * MEASURE_S) + KEYS + 1)

enum { MAJORITY, SQUARE, TIMED, SYSTEMS };

static const struct gsock_register_options systems[SYSTEMS] = {
	{ .quorums = "majority" },
	{ .quorums = "square", .capacity = CAPACITY },
	{ .quorums = "timed", .miss = MISS },
};

/**
 * struct call - an operation; a write writes the index of its call
 * @key: the register
 * @write: it is a write
 * @read: the value that a read has returned
 * @began_us: the start
 * @ended_us: the successful end, or LINEAR_NO_END
 * @floor_us: the latest start of a write to @key that had ended at @began_us
 */
struct call {
	int key;
	bool write;
	int read;
	uint64_t began_us;
	uint64_t ended_us;
	uint64_t floor_us;
};

/* A run. @stale_percent has an entry without churn, and one with churn. */
struct outcome {
	double replicas;
	double delays;
	double messages;
	double busiest;
	double stale_percent[2];
	int reads;
	int stale;
	int failed;
	enum linear_result history;
};

static struct server {
	struct simnet_host *host;
	struct gsock_register *reg;
} servers[SERVERS_MAX];
static struct call calls[CALLS_MAX];
static uint64_t floor_us[KEYS];
static int nservers, ncalls, failed;

static void serve(struct server *s, int system)
{
	s->host = simnet_host_new();
	SIMNET_CHECK(!gsock_register_serve(s->host->loop, "m", &systems[system],
					   &s->reg));
}

static void on_result(void *arg, const struct gsock_register_result *result)
{
	struct call *c = arg;

	failed += !!result->error;
	if (result->error && result->error != -ENOENT)
		return;
	c->ended_us = simnet.now_us;
	if (c->write)
		floor_us[c->key] = MAX(floor_us[c->key], c->began_us);
	else
		memcpy(&c->read, result->value, result->len);
}

static void start(int key, bool write)
{
	struct call *c = &calls[ncalls];
	char name[16];

	SIMNET_CHECK(ncalls < CALLS_MAX);
	*c = (struct call){ key,	   write,	  0,
			    simnet.now_us, LINEAR_NO_END, floor_us[key] };
	sprintf(name, "%d", key);
	SIMNET_CHECK(!gsock_register_start(servers[simnet_random(nservers)].reg,
					   name, write ? &ncalls : NULL,
					   sizeof(ncalls), TIMEOUT_MS,
					   on_result, c));
	ncalls++;
}

/* Run the workload. With @churn, a server crashes and another starts every REPLACE_MS. */
static void offer(int system, int seconds, bool churn)
{
	uint64_t replace_us = simnet.now_us, next_us;
	struct server *s;

	for (int i = 0; i < nservers * RATE * seconds; i++) {
		if (churn && simnet.now_us >= replace_us) {
			replace_us += 1000 * REPLACE_MS;
			s = &servers[simnet_random(nservers)];
			simnet_kill(s->host);
			gsock_register_free(s->reg);
			serve(s, system);
		}
		start(simnet_random(KEYS), simnet_random(2));
		next_us = simnet.now_us + 1000000 / (nservers * RATE);
		while (simnet_step(next_us))
			;
	}
}

static void begin(int system, int n)
{
	simnet_reset(n);
	memset(floor_us, 0, sizeof(floor_us));
	/* Call 0 stands for the initial value, and for the initialization. */
	calls[0] = (struct call){};
	ncalls = 1;
	for (nservers = 0; nservers < n; nservers++)
		serve(&servers[nservers], system);
	simnet_run(100);
	if (system != TIMED)
		SIMNET_CHECK(!gsock_register_start_init(
			servers->reg, GSOCK_REGISTER_REPLICAS_MAX, false,
			TIMEOUT_MS, on_result, calls));
	simnet_run(1000);
	for (int key = 0; key < KEYS; key++)
		start(key, true);
	simnet_run(1000);
	offer(system, SETTLE_S, false);
	simnet_clear_counters();
	failed = 0;
}

/* Measure the calls from @first on. */
static void measure_cost(struct outcome *o, int first)
{
	double count = ncalls - first, ended = 0;
	struct register_info info;
	struct simnet_host *h;

	for (struct call *c = calls + first; c < calls + ncalls; c++) {
		if (c->ended_us == LINEAR_NO_END)
			continue;
		o->delays += (c->ended_us - c->began_us) / 1000.0;
		ended++;
	}
	o->delays /= ended;
	for (int i = 0; i < nservers; i++) {
		h = servers[i].host;
		register_describe(servers[i].reg, &info);
		o->replicas += info.replica;
		o->messages += h->received / count;
		o->busiest = MAX(o->busiest, (h->sent + h->received) / count);
	}
}

/* A read is stale if a write has begun after that of its value, and ended before it. */
static double count_stale(struct outcome *o, int first, int end)
{
	int reads = 0, stale = 0;

	for (struct call *c = calls + first; c < calls + end; c++) {
		if (c->write || c->ended_us == LINEAR_NO_END)
			continue;
		reads++;
		stale += calls[c->read].ended_us < c->floor_us;
	}
	o->reads += reads;
	o->stale += stale;
	return 100.0 * stale / reads;
}

static enum linear_result check_history(void)
{
	struct linear *history = linear_new();
	enum linear_result result;
	char step[32];

	for (struct call *c = calls + 1; c < calls + ncalls; c++) {
		sprintf(step, "%c k%d %d", c->write ? 'w' : 'r', c->key,
			c->write ? (int)(c - calls) : c->read);
		if (c->write || c->ended_us != LINEAR_NO_END)
			SIMNET_CHECK(linear_add(history, c->began_us,
						c->ended_us, step));
	}
	result = linear_check(history);
	linear_free(history);
	return result;
}

static struct outcome run(int system, int n)
{
	struct outcome o = {};
	int first, before_churn;

	if (system == MAJORITY && n > MAJORITY_SERVERS_MAX)
		return (struct outcome){ NAN, NAN, NAN, NAN, { NAN, NAN } };
	begin(system, n);
	first = ncalls;
	offer(system, MEASURE_S, false);
	measure_cost(&o, first);
	before_churn = ncalls;
	offer(system, MEASURE_S, true);
	simnet_run(TIMEOUT_MS);
	o.stale_percent[0] = count_stale(&o, 1, before_churn);
	o.stale_percent[1] = count_stale(&o, before_churn, ncalls);
	o.failed = failed;
	o.history = check_history();
	while (nservers)
		gsock_register_free(servers[--nservers].reg);
	return o;
}

static const int sizes[] = { 8, 16, 64, SERVERS_MAX };
static struct outcome outcomes[ARRAY_SIZE(sizes)][SYSTEMS];

/* Plot the field of struct outcome at @offset. */
static void plot(size_t rows, size_t offset, const char *name,
		 const char *title, const char *y)
{
	double values[SYSTEMS];

	figure_begin(&(struct figure){
		name, title, "servers", y, .log_x = true,
		.columns = { "majority", "square", "timed" } });
	for (size_t i = 0; i < rows; i++) {
		for (int j = 0; j < SYSTEMS; j++)
			values[j] =
				*(double *)((char *)&outcomes[i][j] + offset);
		figure_row(sizes[i], values[0], values[1], values[2]);
	}
	figure_end();
}

#define PLOT(rows, field, ...) \
	plot(rows, offsetof(struct outcome, field), __VA_ARGS__)

static void check_guarantee(size_t rows, int system)
{
	int reads = 0, stale = 0, lost = 0, runs = 0, linearizable = 0;
	const struct outcome *o;
	/* A read is stale if it has missed the write, or the write its predecessor. */
	double bound;

	for (size_t i = 0; i < rows; i++) {
		o = &outcomes[i][system];
		reads += o->reads;
		stale += o->stale;
		lost += o->failed;
		runs += !!o->reads;
		linearizable += o->reads && o->history == LINEAR_OK;
	}
	bound = 2 * MISS * reads;
	target(!lost && (system == TIMED ? stale <= bound + 3 * sqrt(bound) :
					   !stale && linearizable == runs),
	       "%s: %d of %d reads are stale, %d operations fail, %d of %d "
	       "histories are linearizable",
	       systems[system].quorums, stale, reads, lost, linearizable, runs);
}

EXPERIMENT(register, comparison)
{
	size_t rows = quick ? 2 : ARRAY_SIZE(sizes);

	for (size_t i = 0; i < rows; i++)
		for (int system = 0; system < SYSTEMS; system++)
			outcomes[i][system] = run(system, sizes[i]);
	PLOT(rows, replicas, "memories-replicas",
	     "Servers that take part in quorums", "replicas");
	PLOT(rows, delays, "memories-latency",
	     "Latency; published: low, high, low", "message delays");
	PLOT(rows, messages, "memories-messages",
	     "Communication; published: high, low, low",
	     "messages received per operation");
	PLOT(rows, busiest, "memories-load", "Load of the busiest server",
	     "messages sent and received per operation");
	PLOT(rows, stale_percent[0], "memories-stale",
	     "Guarantee; published: safe, safe, high probability",
	     "% of the reads are stale");
	PLOT(rows, stale_percent[1], "memories-stale-churn",
	     "Guarantee with 5 crashes and joins per second",
	     "% of the reads are stale");
	for (int system = 0; system < SYSTEMS; system++)
		check_guarantee(rows, system);
	remark("Majorities have at most %d replicas among %d servers, all of "
	       "which receive each request.",
	       GSOCK_REGISTER_REPLICAS_MAX, MAJORITY_SERVERS_MAX);
}
