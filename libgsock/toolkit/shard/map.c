// SPDX-License-Identifier: LGPL-2.1-or-later
/* Which shard has which keys, and how shards are named. */
#include <errno.h>
#include <stdio.h>
#include "port/port.h"
#include "shard/map.h"

void kit_shard_put_map(struct wbuf *b, const struct shard_map *map)
{
	unsigned int i;

	put_num(b, map->count, 1);
	for (i = 1; i < map->count; i++)
		put_text(b, map->first[i]);
}

void kit_shard_get_map(struct rbuf *b, struct shard_map *map)
{
	unsigned int count = get_num(b, 1), i;

	memset(map, 0, sizeof(*map));
	b->failed |= !count || count > SHARDS_MAX;
	for (i = 1; i < count && !b->failed; i++) {
		strcpy(map->first[i], get_text(b, SHARD_KEY_MAX));
		b->failed |= strcmp(map->first[i - 1], map->first[i]) >= 0;
	}
	map->count = b->failed ? 1 : count;
}

uint32_t kit_shard_of(const struct shard_map *map, const struct gsock_kv_op *op)
{
	unsigned int i = map->count - 1, lease = op->lease >> SHARD_LEASE_SHIFT;
	uint32_t shards = op->lease && lease <= i ? shard_bit(lease) : 0;

	if (!*op->key && !(op->flags & GSOCK_KV_PREFIX))
		return shards;
	for (; strcmp(map->first[i], op->key) > 0; i--)
		if (kv_matches(op, map->first[i]))
			shards |= shard_bit(i);
	return shards | shard_bit(i);
}

uint32_t kit_shard_span(const struct shard_map *map, struct rbuf ops)
{
	struct gsock_kv_op op;
	uint32_t shards = 0;

	while (kit_kv_get(&ops, &op))
		shards |= kit_shard_of(map, &op);
	return shards;
}

const char *kit_shard_check(const struct shard_map *map, struct rbuf ops)
{
	struct gsock_kv_op op;
	size_t len = ops.len;

	while (kit_kv_get(&ops, &op)) {
		if (op.lease || op.type >= GSOCK_KV_GRANT ||
		    (op.type == GSOCK_KV_PUT && op.num))
			return "a transaction with a lease or a time to live "
			       "must stay within one shard";
		if (op.flags & GSOCK_KV_PREFIX && op.num &&
		    __builtin_popcount(kit_shard_of(map, &op)) > 1 &&
		    kv_record_size(&op) != len)
			return "a limit on a prefix that spans shards needs a "
			       "transaction of its own";
	}
	return NULL;
}

int kit_shard_number(const char *name)
{
	const char *slash = strrchr(name, '/');
	size_t digits = slash ? strspn(slash + 1, "0123456789") : 0;

	return digits - 1 < 2 && !slash[1 + digits] ? atoi(slash + 1) : -1;
}

char *kit_shard_name(const char *name, unsigned int shard,
		     char buf[SHARD_NAME_SIZE])
{
	int len = kit_shard_number(name) < 0 ? (int)strlen(name) :
					       strrchr(name, '/') - name;

	snprintf(buf, SHARD_NAME_SIZE, shard ? "%.*s/%u" : "%.*s", len, name,
		 shard);
	return buf;
}

int kit_shard_client(struct gsock_loop *loop, const char *name,
		     unsigned int shard, struct gsock_client **client)
{
	char buf[SHARD_NAME_SIZE];

	return kit_client_new(loop, kit_shard_name(name, shard, buf), "kv",
			      client);
}

int kit_shard_reply(struct gsock_loop *loop, const struct gsock_result *res,
		    struct rbuf *reply)
{
	int err;

	if (res->error)
		return res->error;
	*reply = rbuf_of(res->data, res->len);
	err = get_num(reply, 1);
	return err ? kit_fail(loop, -err, "%s", get_text(reply, reply->len)) :
		     0;
}
