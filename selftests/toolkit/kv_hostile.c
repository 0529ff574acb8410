// SPDX-License-Identifier: GPL-2.0
/* The key-value store: requests that the library would not send. */
#include "client/client.h"
#include "kv/state.h"
#include "kv_test.h"

#define PICK(array, byte) ((array)[(byte) % ARRAY_SIZE(array)])
#define NO_STATUS INT32_MAX

/* The client that bypasses the library, and the request under construction. */
static struct raw {
	struct gsock_client *client;
	struct wbuf request;
	uint64_t store;
	int64_t lease;
	bool done;
} raw;

static void raw_done(void *arg, const struct gsock_result *result)
{
	int *status = arg;

	*status = result->error;
	if (!result->error && result->len)
		*status = *(const uint8_t *)result->data;
}

/* Send the first @len bytes of the request. Return -errno, or the status of the reply. */
static int raw_call(size_t len, unsigned int flags)
{
	int status = NO_STATUS;

	if (gsock_call_start(raw.client, raw.request.data, len, flags, 3000,
			     raw_done, &status))
		return -EINVAL;
	SIM_UNTIL(status != NO_STATUS, SIM_FOREVER);
	return status;
}

static int raw_send(unsigned int flags)
{
	return raw_call(raw.request.len, flags);
}

static struct wbuf *raw_begin(enum kv_request type)
{
	raw.request.len = 0;
	put_num(&raw.request, type, 1);
	return &raw.request;
}

static struct wbuf *raw_begin_txn(unsigned int flags)
{
	put_num(raw_begin(KV_TXN), flags, 1);
	return &raw.request;
}

static void raw_page(const struct kv_read *read, uint64_t store,
		     unsigned int flags)
{
	struct wbuf *b = raw_begin(KV_PAGE);

	put_num(b, flags, 1);
	put_num(b, store, 8);
	kit_kv_put_read(b, read);
}

/* Give the store a short history, and run the function in @c->arg. */
static void raw_main(struct kvt_client *c)
{
	void (*attack)(struct kvt_client *c) = c->arg;

	SIM_CHECK(!kit_client_new(c->proc->loop, "s", "kv", &raw.client));
	raw.lease = KVT(c, PUT("b", "1", .num = 20000)).response[0].lease;
	SIM_CHECK(!KVT(c, PUT("a", "0"), PUT("ab", "0")).error);
	raw.store = KVT(c, PUT("a", "1"), DEL("ab")).store;

	attack(c);
	gsock_client_free(raw.client);
	free(raw.request.data);
	raw.done = true;
}

static void raw_run(void (*attack)(struct kvt_client *c))
{
	raw = (struct raw){};
	kvt_start(3, 0);
	kvt_client(0, raw_main, attack);
	SIM_AWAIT(raw.done, 200000);
}

/* The request is refused without any of its last bytes, down to @shortest. */
static void check_truncations(size_t shortest, unsigned int flags)
{
	for (size_t len = shortest; len < raw.request.len; len++)
		SIM_CHECK(raw_call(len, flags) == EINVAL);
}

static void send_malformed(struct kvt_client *c)
{
	const struct gsock_kv_op delete = DEL("a"), put = PUT("a", "2");
	struct kv_read read = { { rbuf_of("a", 1), rbuf_of("z", 1) }, 1, 10 };
	struct kv_poll poll = { .store = raw.store, .after = 1 };
	struct wbuf ranges = {};

	/* Only a logged call may write. */
	kit_kv_put_op(raw_begin_txn(0), &delete);
	SIM_CHECK(raw_send(GSOCK_CALL_READ) == EINVAL);
	SIM_CHECK(raw_send(GSOCK_CALL_STALE) == EINVAL);
	SIM_CHECK(raw_send(KIT_CALL_POLL) == EINVAL);
	check_truncations(3, 0);

	/* The replicas do not rely on the checks of the library. */
	kit_kv_put_op(&raw.request, &put);
	SIM_CHECK(raw_send(0) == EINVAL);

	/* Only a replica may purge. */
	put_num(raw_begin(KV_PURGE), 2, 8);
	put_num(&raw.request, 2, 8);
	put_num(&raw.request, 100, 2);
	SIM_CHECK(raw_send(0) == EINVAL);

	raw_page(&read, raw.store, 0);
	SIM_CHECK(!raw_send(GSOCK_CALL_READ));
	check_truncations(1, GSOCK_CALL_READ);
	raw_page(&read, raw.store + 1, 0);
	SIM_CHECK(raw_send(GSOCK_CALL_READ) == ERANGE);
	for (read.position = 1000; read.position; read.position <<= 20) {
		raw_page(&read, raw.store, 0);
		SIM_CHECK(raw_send(GSOCK_CALL_READ) > 0);
	}

	kit_kv_put_range(&ranges, &read.keys);
	poll.ranges = kv_bytes(&ranges);
	kit_kv_put_poll(raw_begin(KV_WATCH), &poll);
	SIM_CHECK(!raw_send(KIT_CALL_POLL));
	check_truncations(1, KIT_CALL_POLL);

	/* The client knows this store, but its watch has the revisions of another. */
	poll.store = raw.store + 1;
	kit_kv_put_poll(raw_begin(KV_WATCH), &poll);
	SIM_CHECK(raw_send(KIT_CALL_POLL) == ERANGE);
	poll.store = raw.store;

	for (int i = 0; i < KV_WATCH_RANGES_MAX; i++)
		kit_kv_put_range(&ranges, &read.keys);
	poll.ranges = kv_bytes(&ranges);
	kit_kv_put_poll(raw_begin(KV_WATCH), &poll);
	SIM_CHECK(raw_send(KIT_CALL_POLL) == EINVAL);
	free(ranges.data);

	SIM_CHECK(KVT(c, GET("a")).item[0].number == 1);
}

SIM_SCENARIO(kv, malformed)
{
	raw_run(send_malformed);
}

static void ask_for_undurable_page(struct kvt_client *c)
{
	struct kv_read read = { { rbuf_of("a", 1), rbuf_of("z", 1) }, 0, 10 };
	int status;

	/* Only the first replica logs the next change. */
	sim_run(500);
	sim_break(kvt_store.proc[1], SIM_AT_WRITE, 1);
	sim_break(kvt_store.proc[2], SIM_AT_WRITE, 1);
	SIM_CHECK(kvt_run(c, KVT_OPS(PUT("a", "2")), 0, 500).error);

	read.position = kvt_store.kv[0]->last;
	raw_page(&read, raw.store, KV_DURABLE_ONLY);
	for (int tries = 0; (status = raw_send(GSOCK_CALL_STALE)) < 0; tries++)
		SIM_CHECK(tries < 10);
	SIM_CHECK(status == EAGAIN);
}

/* A change that can be undone may differ from the one that the first page came from. */
SIM_SCENARIO(kv, page_not_durable)
{
	raw_run(ask_for_undurable_page);
}

/* ---- the fuzzer ---- */

static const char *const words[] = {
	"", "a", "ab", "b", "1", "-5\n", "9223372036854775807", "1e999"
};

static int64_t fuzzed_number(struct rbuf *in)
{
	const int64_t numbers[] = { 0,	       0,	  0,  1,
				    2,	       3,	  5,  700,
				    INT32_MAX, INT64_MAX, -1, INT64_MIN,
				    raw.lease };

	return PICK(numbers, get_num(in, 1));
}

static struct rbuf fuzzed_key(struct rbuf *in)
{
	const char *word = words[get_num(in, 1) % 4];

	return rbuf_of(word, strlen(word));
}

/* Append an operation that is likely to be valid, and to meet the others. */
static void put_fuzzed_op(struct rbuf *in)
{
	struct gsock_kv_op op = { 1 + get_num(in, 1) % GSOCK_KV_TOKEN };
	unsigned int fields = get_num(in, 1);
	struct wbuf *b = &raw.request;
	size_t start = b->len;
	struct kv_op decoded;
	struct rbuf encoded;

	op.flags = 1U << get_num(in, 1) % 16 & 0x7ff;
	if (op.type <= GSOCK_KV_IF_VALUE ||
	    (op.type >= GSOCK_KV_GET && op.type <= GSOCK_KV_ADD))
		op.key = (const char *)fuzzed_key(in).data;
	if ((fields & 0x03) == 0x03)
		op.end = (const char *)fuzzed_key(in).data;
	if (op.type == GSOCK_KV_PUT || op.type == GSOCK_KV_IF_VALUE) {
		op.value = PICK(words, get_num(in, 1));
		op.len = strlen(op.value);
	}
	if (fields & 0x04)
		op.num = fuzzed_number(in);
	if (fields & 0x08)
		op.revision = fuzzed_number(in);
	if (fields & 0x10)
		op.lease = fuzzed_number(in);
	kit_kv_put_op(b, &op);

	/* Mostly drop what would only make the whole transaction invalid. */
	encoded = rbuf_of(b->data + start, b->len - start);
	if (fields < 0xf0 && kit_kv_get_op(&encoded, &decoded))
		b->len = start;
}

static void make_fuzzed_page(struct rbuf *in)
{
	struct kv_read read;

	read.keys.key = fuzzed_key(in);
	read.keys.end = fuzzed_key(in);
	read.position = fuzzed_number(in);
	read.limit = fuzzed_number(in);
	read.lease = fuzzed_number(in);
	read.flags = get_num(in, 2);
	raw_page(&read, raw.store, 0);
}

static void make_fuzzed_poll(struct rbuf *in)
{
	struct kv_poll poll = { .flags = get_num(in, 1) % 8, raw.store };
	struct wbuf ranges = {};
	struct kv_range range;

	poll.after = fuzzed_number(in);
	poll.until = fuzzed_number(in);
	poll.versions = fuzzed_number(in);
	poll.diff = fuzzed_number(in);
	poll.resume = fuzzed_number(in);
	for (int n = get_num(in, 1) % 4; n; n--) {
		range.key = fuzzed_key(in);
		range.end = fuzzed_key(in);
		kit_kv_put_range(&ranges, &range);
	}
	poll.ranges = kv_bytes(&ranges);
	kit_kv_put_poll(raw_begin(KV_WATCH), &poll);
	free(ranges.data);
}

/* The input is a series of requests: a mode, a length, and raw bytes or fields. */
static void send_fuzzed(struct kvt_client *c)
{
	static const unsigned int all_flags[] = { 0, 0, GSOCK_CALL_READ,
						  KIT_CALL_POLL };
	struct rbuf input = rbuf_of(sim->input, sim->input_len);

	for (int n = 0; n < 16 && input.len && !input.failed; n++) {
		unsigned int mode = get_num(&input, 1);
		unsigned int flags = PICK(all_flags, mode);
		struct rbuf part = get_bytes(&input, get_num(&input, 1) % 64);

		switch (mode >> 2 & 7) {
		case 0:
			raw.request.len = 0;
			put_bytes(&raw.request, part.data, part.len);
			break;
		case 1:
			make_fuzzed_page(&part);
			break;
		case 2:
			make_fuzzed_poll(&part);
			flags = KIT_CALL_POLL;
			break;
		default:
			raw_begin_txn(0);
			while (part.len && !part.failed)
				put_fuzzed_op(&part);
		}

		/* Differing results, or a replica that stops, are crashes. */
		if (raw.request.len && raw_send(flags) < 0 &&
		    flags != KIT_CALL_POLL)
			abort();
	}

	for (int i = 0; i < KVT_REPLICAS; i++)
		if (kvt_store.proc[i]->starts > 1 || !kvt_store.proc[i]->alive)
			abort();
}

SIM_FUZZER(kv, requests)
{
	raw_run(send_fuzzed);
}
