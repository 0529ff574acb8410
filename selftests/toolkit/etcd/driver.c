// SPDX-License-Identifier: GPL-2.0
/*
 * The library and three replicas of the key-value store in the simulator, for
 * differential.py. Each line of the input is a command, and gets one line of JSON:
 *
 *	txn OP...		run a transaction, and print its result
 *	watch ID OP		start a watch, and print its first result
 *	events ID REVISION	print the watch's next results, until one reaches REVISION
 *	unwatch ID
 *	sleep MS		let simulated time pass
 *
 * An OP is the fields type, flags, key, end, value, num, revision and lease. Bytes are
 * hexadecimal, after an "x". The argument of the program is the simulator's seed.
 */
#include "kv_test.h"
#include "sim/internal.h"

#define WATCHES_MAX 64
#define TIMEOUT_MS 30000

/* @out collects the results of the watch in @text, each preceded by a comma. */
static struct watch {
	struct gsock_kv_watch *watch;
	FILE *out;
	char *text;
	size_t len;
	bool started;
	int error;
	int64_t revision;
} watches[WATCHES_MAX];

static char *rest_of_line;
static bool finished;

void __real_free(void *ptr);

/* ---- input ---- */

static char *next_word(void)
{
	char *word = strsep(&rest_of_line, " \n");

	SIM_CHECK(word);
	return word;
}

static int64_t next_number(void)
{
	return strtoll(next_word(), NULL, 10);
}

static int nibble(char digit)
{
	return digit <= '9' ? digit - '0' : digit - 'a' + 10;
}

/* Decode the next word in its place. */
static const char *next_bytes(size_t *len)
{
	char *word = next_word();

	*len = strlen(word) / 2;
	for (size_t i = 0; i < *len; i++)
		word[i] = nibble(word[2 * i + 1]) << 4 |
			  nibble(word[2 * i + 2]);
	return *len ? word : NULL;
}

static struct gsock_kv_op next_op(void)
{
	struct gsock_kv_op op = {};

	op.type = next_number();
	op.flags = next_number();
	op.key = next_bytes(&op.key_len);
	op.end = next_bytes(&op.end_len);
	op.value = next_bytes(&op.len);
	op.num = next_number();
	op.revision = next_number();
	op.lease = next_number();
	return op;
}

static struct watch *next_watch(void)
{
	uint64_t id = next_number();

	SIM_CHECK(id < WATCHES_MAX);
	return &watches[id];
}

/* ---- output ---- */

#define PRINT_FIELD(out, from, field) \
	fprintf(out, "\"" #field "\":%lld,", (long long)(from)->field)

static void print_bytes(FILE *out, const char *name, const char *data,
			size_t len)
{
	static const char digits[] = "0123456789abcdef";

	fprintf(out, "\"%s\":\"", name);
	for (size_t i = 0; i < len; i++) {
		putc_unlocked(digits[(uint8_t)data[i] >> 4], out);
		putc_unlocked(digits[data[i] & 15], out);
	}
	fputs("\",", out);
}

static void print_item(FILE *out, const struct gsock_kv_item *item)
{
	fputc('{', out);
	print_bytes(out, "key", item->key, item->key_len);
	print_bytes(out, "value", item->value, item->len);
	PRINT_FIELD(out, item, op);
	PRINT_FIELD(out, item, flags);
	PRINT_FIELD(out, item, create_revision);
	PRINT_FIELD(out, item, mod_revision);
	PRINT_FIELD(out, item, version);
	PRINT_FIELD(out, item, lease);

	fputs("\"prev\":", out);
	if (item->prev)
		print_item(out, item->prev);
	else
		fputs("null", out);
	fputc('}', out);
}

static void print_items(FILE *out, const struct gsock_kv_item *items,
			size_t count)
{
	fputs("\"items\":[", out);
	for (size_t i = 0; i < count; i++) {
		fputs(i ? "," : "", out);
		print_item(out, &items[i]);
	}
	fputc(']', out);
}

static void print_response(FILE *out, const struct gsock_kv_response *r)
{
	fputc('{', out);
	PRINT_FIELD(out, r, op);
	PRINT_FIELD(out, r, failed);
	PRINT_FIELD(out, r, more);
	PRINT_FIELD(out, r, revision);
	PRINT_FIELD(out, r, keys);
	PRINT_FIELD(out, r, num);
	PRINT_FIELD(out, r, lease);
	PRINT_FIELD(out, r, ttl_ms);
	print_items(out, r->items, r->count);
	fputc('}', out);
}

/* The items of a transaction appear only in its responses. */
static void print_result(FILE *out, const struct gsock_kv_result *r)
{
	fputc('{', out);
	PRINT_FIELD(out, r, error);
	PRINT_FIELD(out, r, failed);
	PRINT_FIELD(out, r, revision);
	PRINT_FIELD(out, r, oldest);

	fputs("\"responses\":[", out);
	for (size_t i = 0; i < r->nresponses; i++) {
		fputs(i ? "," : "", out);
		print_response(out, &r->responses[i]);
	}
	fputs("],", out);
	print_items(out, r->items, r->nresponses ? 0 : r->count);
	fputc('}', out);
}

static void print_error(int error)
{
	print_result(stdout, &(struct gsock_kv_result){ .error = error });
}

/* ---- commands ---- */

static void txn_done(void *done, const struct gsock_kv_result *result)
{
	print_result(stdout, result);
	*(bool *)done = true;
}

static void run_txn(struct gsock_kv *kv)
{
	static struct gsock_kv_op ops[GSOCK_KV_OPS_MAX];
	bool done = false;
	size_t count = 0;
	int err;

	while (*rest_of_line && count < GSOCK_KV_OPS_MAX)
		ops[count++] = next_op();

	err = gsock_kv_start(kv, ops, count, 0, TIMEOUT_MS, txn_done, &done);
	if (err)
		print_error(err);
	else
		SIM_AWAIT(done, 2 * TIMEOUT_MS);
}

static void watch_changed(void *arg, const struct gsock_kv_result *result)
{
	struct watch *w = arg;

	if (!w->out)
		w->out = open_memstream(&w->text, &w->len);
	fputc(',', w->out);
	print_result(w->out, result);

	w->started = true;
	w->error = result->error;
	w->revision = result->revision;
}

static void flush_watch(struct watch *w)
{
	if (!w->out) {
		fputs("[]", stdout);
		return;
	}

	fclose(w->out);
	printf("[%s]", w->text + 1);
	/* The C library has allocated this behind the simulator's back. */
	__real_free(w->text);
	w->out = NULL;
}

static void start_watch(struct gsock_kv *kv)
{
	struct watch *w = next_watch();
	struct gsock_kv_op keys = next_op();
	int err;

	*w = (struct watch){};
	err = gsock_kv_watch_new(kv, &keys, watch_changed, w, &w->watch);
	if (err)
		watch_changed(w, &(struct gsock_kv_result){ .error = err });
	SIM_AWAIT(w->started, TIMEOUT_MS);
	flush_watch(w);
}

static void print_events(void)
{
	struct watch *w = next_watch();
	int64_t revision = next_number();

	SIM_AWAIT(w->error || w->revision >= revision, TIMEOUT_MS);
	flush_watch(w);
}

static void end_watch(void)
{
	struct watch *w = next_watch();

	gsock_kv_watch_free(w->watch);
	flush_watch(w);
}

static void run_command(struct gsock_kv *kv)
{
	const char *command = next_word();

	if (!strcmp(command, "txn")) {
		run_txn(kv);
	} else if (!strcmp(command, "watch")) {
		start_watch(kv);
	} else if (!strcmp(command, "events")) {
		print_events();
	} else if (!strcmp(command, "unwatch")) {
		end_watch();
	} else {
		SIM_CHECK(!strcmp(command, "sleep"));
		sim_run(next_number());
		fputs("null", stdout);
	}
	putchar('\n');
	fflush(stdout);
}

/* Simulated time is paused while the client waits for input. */
static void client_main(struct kvt_client *c)
{
	size_t size = 0;
	char *line = NULL;

	while (getline(&line, &size, stdin) > 0) {
		rest_of_line = line;
		run_command(c->kv);
	}
	finished = true;
}

static void script(void)
{
	kvt_start(KVT_REPLICAS, 0);
	kvt_client(0, client_main, NULL);
	SIM_AWAIT(finished, SIM_FOREVER / 2);
}

int main(int argc, char **argv)
{
	const struct test test = { "driver", SIM_KIND_SCENARIO, script };
	const char *failure;

	failure = run_test(&test, argc > 1 ? atoll(argv[1]) : 1, NULL, 0);
	if (failure)
		fprintf(stderr, "kv-driver: %s\n", failure);
	return failure ? EXIT_FAILURE : EXIT_SUCCESS;
}
