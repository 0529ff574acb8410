// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The sender of a backup, which is an ordinary client of the shards. Each round has a
 * mark logged at all shards, and then fetches the changes before the mark. The first
 * round copies the keys instead; the changes of the second make that copy consistent.
 */
#include <errno.h>
#include <stdio.h>
#include "backup/backup.h"
#include "kv/client.h"

/* Bytes in a vote before its result: the outcome of the comparisons, and the epoch. */
#define VOTE_HEAD 9

/* A round has the phase MARK, and then one of the others. A phase visits each shard. */
enum phase {
	MARK, /* have the shard begin the epoch of this round */
	COPY, /* read all keys, page by page */
	CHANGES, /* fetch the changes of the earlier epochs */
};

/**
 * struct source - a shard
 * @client: its client
 * @store: its store id, or 0 until that is known
 * @after: the stream has the changes up to this index
 * @since: the index of the mark of this round
 * @until: no change of an earlier epoch has a higher index than this
 */
struct source {
	struct gsock_client *client;
	uint64_t store;
	uint64_t after;
	uint64_t since;
	uint64_t until;
};

/**
 * struct sender - a sender
 * @loop: the event loop
 * @ops: the owner
 * @arg: passed to @ops
 * @epoch_ms: the interval between rounds
 * @error: what has ended the sender
 * @name: the name of the store
 * @map: its ranges
 * @sources: its shards
 * @phase: the phase of the round
 * @shard: the shard that the phase has reached
 * @new_epoch: the round needs a new epoch from the first shard
 * @one_replica: the changes are fetched from one replica, which costs less than from all
 * @copied: the stream has a copy of all keys
 * @epoch: the epoch that the marks of this round begin
 * @began: when the round began, on the clock of kit_now()
 * @time_ms: the same, on the wall clock
 * @key: the last key that was copied from the current shard
 * @buf: the request or frame under construction
 * @sum: the checksum of the stream
 * @timer: sends the next request
 */
struct sender {
	struct gsock_loop *loop;
	const struct sender_ops *ops;
	void *arg;
	int epoch_ms;
	int error;
	char name[GROUP_NAME_MAX + 1];
	struct shard_map map;
	struct source sources[SHARDS_MAX];
	enum phase phase;
	unsigned int shard;
	bool new_epoch;
	bool one_replica;
	bool copied;
	uint64_t epoch;
	uint64_t began;
	uint64_t time_ms;
	char key[GSOCK_KV_KEY_MAX + 1];
	struct wbuf buf;
	uint64_t sum;
	struct kit_timer timer;
};

/* Begin a frame in @s->buf. The caller appends the payload, and calls frame_end(). */
static struct wbuf *frame_begin(struct sender *s, int type)
{
	s->buf.len = 0;
	put_num(&s->buf, type, 1);
	put_num(&s->buf, 0, FRAME_HEAD - 1);
	return &s->buf;
}

/* Complete the frame in @s->buf, and write it. */
static int frame_end(struct sender *s)
{
	struct wbuf *b = &s->buf;
	size_t len = b->len;

	/* Go back, and fill in the length that follows the type. */
	b->len = 1;
	put_num(b, len - FRAME_HEAD, 4);
	put_num(b, ~(len - FRAME_HEAD), 4);
	b->len = len;

	if (!b->failed)
		s->sum = backup_sum(s->sum, b->data, len);
	put_num(b, s->sum, FRAME_TAIL);
	if (b->failed)
		return kv_no_memory(s->loop);

	return s->ops->write(s->arg, b->data, b->len);
}

static int malformed(struct sender *s)
{
	return kit_fail(s->loop, -EPROTO, "the store's reply is malformed");
}

/* Stream items or changes. Leases are not copied, and so their keys count as absent. */
static int send_records(struct sender *s, struct rbuf records)
{
	struct wbuf *b = frame_begin(s, FRAME_RECORDS);
	struct gsock_kv_op op;
	bool absent;

	while (kit_kv_get(&records, &op)) {
		if (!*op.key)
			continue;

		absent = op.lease || op.flags & GSOCK_KV_DELETED;
		put_text(b, op.key);
		put_num(b, !absent, 1);
		put_blob(b, op.value, absent ? 0 : op.len);
		if (s->phase == COPY)
			snprintf(s->key, sizeof(s->key), "%s", op.key);
	}
	if (!rbuf_done(&records))
		return malformed(s);

	/* Send no empty frame. */
	if (b->len == FRAME_HEAD && !b->failed)
		return 0;
	return frame_end(s);
}

static int send_begin(struct sender *s)
{
	struct wbuf *b = frame_begin(s, FRAME_BEGIN);
	uint64_t shards = 0;
	unsigned int i;

	for (i = 1; i < s->map.count; i++)
		shards += s->sources[i].store;

	put_num(b, BACKUP_VERSION, 1);
	put_num(b, s->sources[0].store, 8);
	put_num(b, shards, 8);
	put_text(b, s->name);
	return frame_end(s);
}

static void next_round(struct sender *s)
{
	s->phase = MARK;
	s->shard = 0;
	s->new_epoch = true;
	s->one_replica = false;
}

/* The handlers of replies return the delay before the next request, or an error. */

static int marked(struct sender *s, struct rbuf reply, uint64_t index)
{
	struct source *src = &s->sources[s->shard];
	struct shard_map map;
	uint64_t epoch;
	bool in_doubt;

	kit_shard_get_map(&reply, &map);
	epoch = get_num(&reply, 8);
	src->since = get_num(&reply, 8);
	src->until = index;
	in_doubt = get_num(&reply, 1);
	if (!rbuf_done(&reply))
		return malformed(s);

	/* The first shard sets the epoch and the map, and the others must agree. */
	if (s->new_epoch) {
		if (map.count != s->map.count)
			s->copied = false;
		s->map = map;
		s->epoch = epoch;
		s->new_epoch = false;
	} else if (memcmp(&map, &s->map, sizeof(map))) {
		return kit_fail(s->loop, -EXDEV,
				"shard %u has other ranges than its store",
				s->shard);
	} else if (epoch != s->epoch) {
		/* Another sender has overtaken this round. */
		s->epoch = epoch + 1;
		next_round(s);
		return kit_random(s->loop) % s->epoch_ms;
	}

	/* A prepared transaction may still commit in an earlier epoch: ask again. */
	if (in_doubt)
		return s->epoch_ms / 20;
	if (++s->shard < s->map.count)
		return 0;

	s->shard = 0;
	s->phase = s->copied ? CHANGES : COPY;
	s->one_replica = s->copied;
	if (!s->copied)
		return send_begin(s);

	/* Give the replicas time to learn that the marks are durable. */
	return s->epoch_ms / 10;
}

static int send_commit(struct sender *s)
{
	struct wbuf *b = frame_begin(s, FRAME_COMMIT);

	put_num(b, s->epoch, 8);
	put_num(b, s->time_ms, 8);
	return frame_end(s);
}

/* The current shard has delivered all that belongs to this round. */
static int next_shard(struct sender *s)
{
	uint64_t elapsed = kit_now(s->loop) - s->began;
	struct source *src = &s->sources[s->shard];
	bool commit = s->phase == CHANGES;
	int err;

	src->after = src->since - 1;
	s->key[0] = 0;
	if (++s->shard < s->map.count)
		return 0;

	s->copied = true;
	next_round(s);

	/* A copy is not consistent until the changes of the next round are applied. */
	if (!commit)
		return 0;

	err = send_commit(s);
	if (err)
		return err;

	if (elapsed >= (uint64_t)s->epoch_ms)
		return 0;
	return s->epoch_ms - (int)elapsed;
}

static int got_page(struct sender *s, struct rbuf vote)
{
	struct gsock_result result = {};
	struct rbuf items;
	bool more;
	int err;

	/* The page was read with SHARD_PREPARE, so it is the result within a vote. */
	get_bytes(&vote, VOTE_HEAD);
	result.data = vote.data;
	result.len = vote.len;
	err = kit_shard_reply(s->loop, &result, &items);
	if (err)
		return err;

	more = get_num(&items, 1) & KV_MORE;
	get_num(&items, 8); /* the index */
	err = send_records(s, items);
	if (err)
		return err;

	return more ? 0 : next_shard(s);
}

/* The reply has changes, and then the index up to which they are complete. */
static int got_changes(struct sender *s, struct rbuf reply)
{
	struct rbuf changes = get_bytes(&reply, reply.len - 8);
	struct source *src = &s->sources[s->shard];
	int err;

	src->after = get_num(&reply, 8);
	err = send_records(s, changes);
	if (err)
		return err;

	return src->after < src->until ? 0 : next_shard(s);
}

static int handle_reply(struct sender *s, const struct gsock_result *res)
{
	struct source *src = &s->sources[s->shard];
	struct rbuf reply;
	int err;

	if (shard_again(res))
		err = -ERANGE;
	else
		err = kit_shard_reply(s->loop, res, &reply);

	/* One replica may be out of date, so repeat the request as a linearizable read. */
	if (s->one_replica && (err || res->store != src->store)) {
		s->one_replica = false;
		return 0;
	}

	if (!res->error && src->store && res->store != src->store)
		return kit_fail(s->loop, -ESTALE,
				"the store was forced or created again");

	/* The history is gone, or the store was split: copy again. */
	if (err == -ERANGE) {
		s->copied = false;
		s->key[0] = 0;
		next_round(s);
		return 0;
	}
	if (err)
		return err;

	src->store = res->store;
	switch (s->phase) {
	case MARK:
		return marked(s, reply, res->index);
	case COPY:
		return got_page(s, reply);
	default:
		return got_changes(s, reply);
	}
}

static void replied(void *arg, const struct gsock_result *res)
{
	struct sender *s = arg;
	int delay_ms = handle_reply(s, res);

	if (delay_ms < 0)
		s->error = delay_ms;
	else
		kit_timer_start(s->loop, &s->timer, delay_ms);
}

/* Build the next request. Return the flags of its call. */
static unsigned int put_request(struct sender *s, struct wbuf *b)
{
	struct gsock_kv_op page = {
		.type = GSOCK_KV_GET,
		.flags = GSOCK_KV_PREFIX,
		.key = "",
		.value = s->key,
		.len = strlen(s->key),
		.num = UINT64_MAX,
	};
	const struct source *src = &s->sources[s->shard];

	if (s->phase == MARK) {
		put_num(b, SHARD_MARK, 1);
		put_num(b, s->epoch, 8);
		put_num(b, s->new_epoch, 1);
		return 0;
	}

	if (s->phase == COPY) {
		/* As a read, this ignores locks and returns only durable values. */
		put_num(b, SHARD_PREPARE, 1);
		put_num(b, 0, 8);
		put_num(b, false, 1);
		kit_shard_put_map(b, &s->map);
		kit_kv_put(b, &page);
		return GSOCK_CALL_READ;
	}

	put_num(b, SHARD_CHANGES, 1);
	put_num(b, src->after, 8);
	put_num(b, src->until, 8);
	put_num(b, src->since, 8);
	put_num(b, s->epoch, 8);
	put_num(b, s->one_replica, 1);

	/* A poll would make the replicas send an ACK for each write. */
	return s->one_replica ? GSOCK_CALL_STALE : GSOCK_CALL_READ;
}

static void send_request(struct kit_timer *timer)
{
	struct sender *s = container_of(timer, struct sender, timer);
	struct gsock_client **client = &s->sources[s->shard].client;
	unsigned int flags;
	int timeout_ms;

	if (s->new_epoch) {
		s->began = kit_now(s->loop);
		s->time_ms = s->ops->clock(s->arg);
	}

	s->buf.len = 0;
	flags = put_request(s, &s->buf);
	if (s->buf.failed)
		s->error = kv_no_memory(s->loop);
	else if (!*client)
		s->error = kit_shard_client(s->loop, s->name, s->shard, client);
	if (s->error)
		return;

	timeout_ms = s->one_replica ? s->epoch_ms / 4 : -1;
	s->error = gsock_call_start(*client, s->buf.data, s->buf.len, flags,
				    timeout_ms, replied, s);
}

int sender_new(struct gsock_loop *loop, const char *store, int epoch_ms,
	       const struct sender_ops *ops, void *arg, struct sender **sender)
{
	struct sender *s;

	if (kit_shard_number(store) >= 0)
		return kit_fail(loop, -EINVAL,
				"%s is a shard: name the whole store", store);

	s = malloc(sizeof(*s));
	if (!s)
		return kv_no_memory(loop);

	*s = (struct sender){
		.loop = loop,
		.ops = ops,
		.arg = arg,
		.epoch_ms = epoch_ms,
	};
	snprintf(s->name, sizeof(s->name), "%s", store);
	next_round(s);
	s->timer.fn = send_request;
	kit_timer_start(loop, &s->timer, 0);
	*sender = s;
	return 0;
}

int sender_error(const struct sender *s)
{
	return s->error;
}

const char *sender_errmsg(const struct sender *s, char shard[SHARD_NAME_SIZE])
{
	struct gsock_client *client = s->sources[s->shard].client;

	kit_shard_name(s->name, s->shard, shard);
	return client ? gsock_client_errmsg(client) : "";
}

void sender_free(struct sender *s)
{
	unsigned int i;

	if (!s)
		return;

	kit_timer_stop(s->loop, &s->timer);
	for (i = 0; i < SHARDS_MAX; i++)
		gsock_client_free(s->sources[i].client);
	free(s->buf.data);
	free(s);
}
