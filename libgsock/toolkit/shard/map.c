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
	unsigned int count = get_num(b, 1);
	unsigned int i;

	memset(map, 0, sizeof(*map));
	if (!count || count > SHARDS_MAX)
		b->failed = true;

	for (i = 1; i < count && !b->failed; i++) {
		strcpy(map->first[i], get_text(b, SHARD_KEY_MAX));
		if (strcmp(map->first[i - 1], map->first[i]) >= 0)
			b->failed = true;
	}

	map->count = b->failed ? 1 : count;
}

uint32_t kit_shard_of(const struct shard_map *map, const struct gsock_kv_op *op)
{
	unsigned int lease_shard = op->lease >> SHARD_LEASE_SHIFT;
	unsigned int i = map->count - 1;
	uint32_t shards = 0;

	if (op->lease && lease_shard <= i)
		shards = shard_bit(lease_shard);
	if (!*op->key && !(op->flags & GSOCK_KV_PREFIX))
		return shards;

	/* Descend to the shard of the key. A prefix may extend into those above it. */
	while (strcmp(map->first[i], op->key) > 0) {
		if (kv_matches(op, map->first[i]))
			shards |= shard_bit(i);
		i--;
	}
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
		bool uses_lease = op.lease || op.type >= GSOCK_KV_GRANT;
		bool has_ttl = op.type == GSOCK_KV_PUT && op.num;
		bool has_limit = (op.flags & GSOCK_KV_PREFIX) && op.num;

		if (uses_lease || has_ttl)
			return "a transaction with a lease or a time to live "
			       "must stay within one shard";

		if (has_limit &&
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
	size_t digits;

	if (!slash)
		return -1;

	digits = strspn(slash + 1, "0123456789");
	if (digits < 1 || digits > 2 || slash[1 + digits])
		return -1;
	return atoi(slash + 1);
}

char *kit_shard_name(const char *name, unsigned int shard,
		     char buf[SHARD_NAME_SIZE])
{
	int len = strlen(name);

	if (kit_shard_number(name) >= 0)
		len = strrchr(name, '/') - name;

	/* The first shard has the name of the store. */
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
	if (err)
		return kit_fail(loop, -err, "%s", get_text(reply, reply->len));
	return 0;
}
