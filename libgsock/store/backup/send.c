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

enum phase { MARK, COPY, CHANGES };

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
 * @at: the shard that the phase has reached
 * @fresh: the round needs a new epoch from the first shard
 * @alone: the changes are fetched from one replica, which costs less than from all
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
	unsigned int at;
	bool fresh;
	bool alone;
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
static struct wbuf *frame(struct sender *s, int type)
{
	s->buf.len = 0;
	put_num(&s->buf, type, 1);
	put_num(&s->buf, 0, FRAME_HEAD - 1);
	return &s->buf;
}

static int frame_end(struct sender *s)
{
	struct wbuf *b = &s->buf;
	size_t len = b->len;

	b->len = 1;
	put_num(b, len - FRAME_HEAD, 4);
	put_num(b, ~(len - FRAME_HEAD), 4);
	b->len = len;
	s->sum = backup_sum(s->sum, b->data, b->failed ? 0 : len);
	put_num(b, s->sum, FRAME_TAIL);
	return b->failed ? kv_no_memory(s->loop) :
			   s->ops->write(s->arg, b->data, b->len);
}

static int malformed(struct sender *s)
{
	return kit_fail(s->loop, -EPROTO, "the store's reply is malformed");
}

/* Stream items or changes. Leases are not copied, and so their keys count as absent. */
static int send_records(struct sender *s, struct rbuf records)
{
	struct wbuf *b = frame(s, FRAME_RECORDS);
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
	return b->len == FRAME_HEAD && !b->failed ? 0 : frame_end(s);
}

static int send_begin(struct sender *s)
{
	struct wbuf *b = frame(s, FRAME_BEGIN);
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
	s->at = 0;
	s->fresh = true;
	s->alone = false;
}

/* The handlers of replies return the delay before the next request, or an error. */

static int marked(struct sender *s, struct rbuf reply, uint64_t index)
{
	struct source *src = &s->sources[s->at];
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
	if (s->fresh) {
		s->copied &= map.count == s->map.count;
		s->map = map;
		s->epoch = epoch;
		s->fresh = false;
	} else if (memcmp(&map, &s->map, sizeof(map))) {
		return kit_fail(s->loop, -EXDEV,
				"shard %u has other ranges than its store",
				s->at);
	} else if (epoch != s->epoch) {
		/* Another sender has overtaken this round. */
		s->epoch = epoch + 1;
		next_round(s);
		return kit_random(s->loop) % s->epoch_ms;
	}
	if (in_doubt)
		return s->epoch_ms / 20;
	if (++s->at < s->map.count)
		return 0;
	s->at = 0;
	s->phase = s->copied ? CHANGES : COPY;
	s->alone = s->copied;
	/* Give the replicas time to learn that the marks are durable. */
	return s->copied ? s->epoch_ms / 10 : send_begin(s);
}

/* The current shard has delivered all that belongs to this round. */
static int next_shard(struct sender *s)
{
	uint64_t elapsed = kit_now(s->loop) - s->began;
	bool commit = s->phase == CHANGES;
	struct wbuf *b;

	s->sources[s->at].after = s->sources[s->at].since - 1;
	s->key[0] = 0;
	if (++s->at < s->map.count)
		return 0;
	s->copied = true;
	next_round(s);
	if (!commit)
		return 0;
	b = frame(s, FRAME_COMMIT);
	put_num(b, s->epoch, 8);
	put_num(b, s->time_ms, 8);
	return frame_end(s) ?:
		       elapsed < (uint64_t)s->epoch_ms ?
		       s->epoch_ms - (int)elapsed :
		       0;
}

static int got_page(struct sender *s, struct rbuf vote)
{
	struct gsock_result result = {};
	struct rbuf items;
	bool more;
	int err;

	get_bytes(&vote, 9);
	result.data = vote.data;
	result.len = vote.len;
	err = kit_shard_reply(s->loop, &result, &items);
	if (err)
		return err;
	more = get_num(&items, 1) & KV_MORE;
	get_num(&items, 8);
	return send_records(s, items) ?: more ? 0 : next_shard(s);
}

static int got_changes(struct sender *s, struct rbuf reply)
{
	struct rbuf changes = get_bytes(&reply, reply.len - 8);
	struct source *src = &s->sources[s->at];

	src->after = get_num(&reply, 8);
	return send_records(s, changes)	       ?:
		       src->after < src->until ? 0 :
						 next_shard(s);
}

static void replied(void *arg, const struct gsock_result *res)
{
	struct sender *s = arg;
	struct source *src = &s->sources[s->at];
	struct rbuf reply;
	int ret;

	ret = shard_again(res) ? -ERANGE :
				 kit_shard_reply(s->loop, res, &reply);
	if (s->alone && (ret || res->store != src->store)) {
		s->alone = false;
		ret = 0;
	} else if (!res->error && src->store && res->store != src->store) {
		ret = kit_fail(s->loop, -ESTALE,
			       "the store was forced or created again");
	} else if (ret == -ERANGE) {
		/* The history is gone, or the store was split: copy again. */
		s->copied = false;
		s->key[0] = 0;
		next_round(s);
		ret = 0;
	} else if (!ret) {
		src->store = res->store;
		if (s->phase == MARK)
			ret = marked(s, reply, res->index);
		else if (s->phase == COPY)
			ret = got_page(s, reply);
		else
			ret = got_changes(s, reply);
	}
	if (ret < 0)
		s->error = ret;
	else
		kit_timer_start(s->loop, &s->timer, ret);
}

/* Build the next request. Return the flags of its call. */
static unsigned int put_request(struct sender *s, struct wbuf *b)
{
	struct gsock_kv_op page = { GSOCK_KV_GET, GSOCK_KV_PREFIX, "",
				    s->key,	  strlen(s->key),  UINT64_MAX };
	const struct source *src = &s->sources[s->at];

	if (s->phase == MARK) {
		put_num(b, SHARD_MARK, 1);
		put_num(b, s->epoch, 8);
		put_num(b, s->fresh, 1);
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
	put_num(b, s->alone, 1);
	/* A poll would make the replicas send an ACK for each write. */
	return s->alone ? GSOCK_CALL_STALE : GSOCK_CALL_READ;
}

static void send_request(struct kit_timer *timer)
{
	struct sender *s = container_of(timer, struct sender, timer);
	struct gsock_client **client = &s->sources[s->at].client;
	unsigned int flags;

	if (s->fresh) {
		s->began = kit_now(s->loop);
		s->time_ms = s->ops->clock(s->arg);
	}
	s->buf.len = 0;
	flags = put_request(s, &s->buf);
	if (s->buf.failed)
		s->error = kv_no_memory(s->loop);
	else if (!*client)
		s->error = kit_shard_client(s->loop, s->name, s->at, client);
	if (!s->error)
		s->error = gsock_call_start(*client, s->buf.data, s->buf.len,
					    flags,
					    s->alone ? s->epoch_ms / 4 : -1,
					    replied, s);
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
	*s = (struct sender){ loop, ops, arg, epoch_ms };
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
	struct gsock_client *client = s->sources[s->at].client;

	kit_shard_name(s->name, s->at, shard);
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
