// SPDX-License-Identifier: GPL-2.0
/*
 * A client of a key-value store that prints what it does.
 *
 *	kit_history random STORE ID	random operations, until it is killed
 *	kit_history read STORE ID	read each key once
 *	kit_history count STORE		add to the key "n", and print each sum
 *
 * An operation has a line "NAME BEGIN ? STEPS" before it starts, and a line "NAME BEGIN
 * END STEPS" if its outcome becomes known. The last line of each NAME, without NAME, is
 * the input of `linearizable`. ID must be unique among the processes.
 */
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <gsock/kv.h>
#include <time.h>
#include "port/port.h"
#include "seed.h"

#define WORKERS 3
#define TIMEOUT_MS 2500
#define THINK_MS 500
#define OPS_MAX 4
#define STEPS_LEN 256

/* Single operations use the first keys, transactions the next, and ADD the last. */
static const char *const keys[] = { "a", "b", "t0", "t1", "t2", "t3", "n" };
enum { SINGLES = 2, FIRST_TXN = SINGLES, TXNS = 4, COUNTER = SINGLES + TXNS };

/* One operation at a time. @values has the decimal value of each of @ops. */
struct worker {
	struct kit_timer think;
	struct gsock_kv_op ops[OPS_MAX];
	int key[OPS_MAX];
	char values[OPS_MAX][24];
	int n;
	uint64_t name;
	uint64_t begin;
};

static struct gsock_loop *loop;
static struct gsock_kv *kv;
/* The source of unique names and values. */
static uint64_t serial;
/* What this process has last seen of each key, so that most comparisons hold. */
static uint64_t seen[ARRAY_SIZE(keys)];
static int unread;

static uint64_t now_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * UINT64_C(1000000) + t.tv_nsec / 1000;
}

static void add_op(struct worker *w, uint32_t type, int key, uint64_t value)
{
	struct gsock_kv_op *op = &w->ops[w->n];
	char *text = w->values[w->n];

	w->key[w->n++] = key;
	sprintf(text, "%" PRIu64, value);
	*op = (struct gsock_kv_op){ type, .key = keys[key] };
	if (type == GSOCK_KV_IF_VALUE && !value) {
		op->type = GSOCK_KV_IF_VERSION;
	} else if (type == GSOCK_KV_IF_VALUE || type == GSOCK_KV_PUT) {
		op->value = text;
		op->len = strlen(text);
	} else if (type == GSOCK_KV_ADD) {
		op->num = value;
	}
}

/* Return the value that the GET or ADD at position @op has returned. */
static uint64_t value_read(const struct gsock_kv_result *result, uint32_t op)
{
	for (size_t i = 0; i < result->nresponses; i++) {
		const struct gsock_kv_response *r = &result->responses[i];

		if (r->op != op)
			continue;
		if (r->count)
			return strtoull(r->items->value, NULL, 10);

		/* This is the sum of an ADD, and 0 for a GET that has found nothing. */
		return r->num;
	}
	return 0;
}

/* Write what the operation has done or, without @result, what it may do. */
static void describe(struct worker *w, const struct gsock_kv_result *result,
		     char *at)
{
	for (int i = 0; i < w->n; i++) {
		const char *key = w->ops[i].key, *value = w->values[i];
		uint32_t type = w->ops[i].type;

		if (type == GSOCK_KV_IF_VERSION || type == GSOCK_KV_IF_VALUE) {
			at += sprintf(at, " %c %s %s",
				      result && result->failed ? 'n' : 'r', key,
				      value);
		} else if (result && result->failed) {
			continue;
		} else if (type != GSOCK_KV_GET) {
			at += sprintf(at, " %c %s %s",
				      type == GSOCK_KV_ADD ? 'a' : 'w', key,
				      value);
			seen[w->key[i]] = strtoull(value, NULL, 10);
		}
		if (result && (type == GSOCK_KV_GET || type == GSOCK_KV_ADD)) {
			seen[w->key[i]] = value_read(result, i);
			at += sprintf(at, " r %s %" PRIu64, key,
				      seen[w->key[i]]);
		}
	}
}

static void done(void *arg, const struct gsock_kv_result *result)
{
	char steps[STEPS_LEN] = "";
	struct worker *w = arg;

	if (result->error && result->error != -ETIMEDOUT &&
	    result->error != -ECONNREFUSED)
		errx(1, "%s", gsock_loop_error(loop));
	if (!result->error)
		describe(w, result, steps);
	if (result->error != -ETIMEDOUT)
		printf("%" PRIu64 " %" PRIu64 " %" PRIu64 "%s\n", w->name,
		       w->begin, now_us(), steps);
	if (w->think.fn)
		kit_timer_start(loop, &w->think, random() % THINK_MS);
	else
		unread -= !result->error;
}

static void start(struct worker *w, gsock_kv_fn *fn)
{
	if (gsock_kv_start(kv, w->ops, w->n, 0, TIMEOUT_MS, fn, w))
		errx(1, "%s", gsock_loop_error(loop));
}

static void start_logged(struct worker *w)
{
	char steps[STEPS_LEN] = "";

	w->name = ++serial;
	w->begin = now_us();
	describe(w, NULL, steps);
	printf("%" PRIu64 " %" PRIu64 " ?%s\n", w->name, w->begin, steps);
	start(w, done);
}

static void start_random(struct kit_timer *timer)
{
	struct worker *w = container_of(timer, struct worker, think);
	int one = random() % SINGLES, x = random() % TXNS;
	int y = FIRST_TXN + (x + 1 + random() % (TXNS - 1)) % TXNS;
	int kind = random() % 12;

	x += FIRST_TXN;
	w->n = 0;
	if (kind < 3) {
		add_op(w, GSOCK_KV_GET, one, 0);
	} else if (kind < 5) {
		if (kind == 3)
			add_op(w, GSOCK_KV_IF_VALUE, one, seen[one]);
		add_op(w, GSOCK_KV_PUT, one, ++serial);
	} else if (kind == 5) {
		add_op(w, GSOCK_KV_DEL, one, 0);
	} else if (kind < 8) {
		add_op(w, GSOCK_KV_ADD, COUNTER, 1);
	} else if (kind < 10) {
		for (int i = 0; i < TXNS; i++)
			add_op(w, GSOCK_KV_GET, FIRST_TXN + i, 0);
	} else {
		/* A write that depends on another key would show write skew. */
		if (kind == 10)
			add_op(w, GSOCK_KV_IF_VALUE, x, seen[x]);
		else
			add_op(w, GSOCK_KV_PUT, x, ++serial);
		add_op(w, GSOCK_KV_PUT, y, ++serial);
	}
	start_logged(w);
}

static void counted(void *arg, const struct gsock_kv_result *result)
{
	if (!result->error)
		printf("acknowledged %" PRIu64 "\n", value_read(result, 0));
	start(arg, counted);
}

int main(int argc, char **argv)
{
	static struct worker workers[ARRAY_SIZE(keys)];
	uint64_t end = UINT64_MAX;

	if (argc < 3 || (argc < 4 && strcmp(argv[1], "count")))
		errx(2, "usage: kit_history random|read|count STORE [ID]");
	if (gsock_loop_new(&loop, NULL) || gsock_kv_new(loop, argv[2], &kv))
		errx(1, "cannot create the client");
	setlinebuf(stdout);
	serial = argc > 3 ? atol(argv[3]) * 10000000 : 0;
	srandom(test_seed() + serial);
	unread = ARRAY_SIZE(keys);
	for (int i = 0; i < (int)ARRAY_SIZE(keys); i++) {
		struct worker *w = &workers[i];

		if (!strcmp(argv[1], "read")) {
			end = now_us() + 2000 * TIMEOUT_MS;
			add_op(w, GSOCK_KV_GET, i, 0);
			start_logged(w);
		} else if (!strcmp(argv[1], "count")) {
			add_op(w, GSOCK_KV_ADD, COUNTER, 1);
			start(w, counted);
		} else if (i < WORKERS) {
			w->think.fn = start_random;
			kit_timer_start(loop, &w->think, 0);
		}
	}
	while (unread && now_us() < end)
		gsock_loop_step(loop, TIMEOUT_MS);
	return !!unread;
}
