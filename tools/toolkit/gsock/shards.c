// SPDX-License-Identifier: GPL-2.0
/* gsock store split and gsock store shards. */
#include <errno.h>
#include <stdio.h>
#include "client/protocol.h"
#include "shard/map.h"
#include "shards.h"

#define TIMEOUT_MS 10000
#define SUBMITS_MAX 100

/* Send @request to @shard, and wait for the reply. The caller frees *@data. */
static int call_shard(struct cmd *cmd, const char *store, unsigned int shard,
		      struct rbuf request, unsigned int flags, void **data,
		      size_t *len)
{
	struct gsock_client *client = NULL;
	char name[SHARD_NAME_SIZE];
	int timeout_ms, err;

	err = kit_shard_client(cmd->loop, store, shard, &client);
	if (!err) {
		/* A store is split before a backup is restored into it. */
		kit_client_bypass_hold(client);
		timeout_ms = cmd_time(cmd, "timeout", TIMEOUT_MS);
		err = gsock_call(client, request.data, request.len, flags,
				 timeout_ms ? timeout_ms : -1, data, len);
	}
	if (err)
		kit_fail(cmd->loop, 0, "%s: %s",
			 kit_shard_name(store, shard, name),
			 gsock_loop_error(cmd->loop));

	gsock_client_free(client);
	return err;
}

/*
 * Send @request to @shard as a read. If @map is given, set it from the reply and return
 * 0. Otherwise return the first byte of the reply's fields. Errors are negative.
 */
static int read_shard(struct cmd *cmd, const char *store, unsigned int shard,
		      struct rbuf request, struct shard_map *map)
{
	struct gsock_result res = {};
	struct rbuf reply;
	void *data = NULL;
	int ret;

	ret = call_shard(cmd, store, shard, request, GSOCK_CALL_READ, &data,
			 &res.len);
	if (ret)
		goto out;

	res.data = data;
	ret = kit_shard_reply(cmd->loop, &res, &reply);
	if (ret)
		goto out;

	if (map)
		kit_shard_get_map(&reply, map);
	else
		ret = get_num(&reply, 1);
out:
	free(data);
	return ret;
}

/*
 * Send the operator's request @submit until @shard has the map. @split is the end of
 * @submit, and as a read tells whether it has. Return 1, or an error.
 */
static int assign(struct cmd *cmd, unsigned int shard, struct rbuf submit,
		  struct rbuf split)
{
	int i, ret;

	for (i = 0; i < SUBMITS_MAX; i++) {
		void *data = NULL;
		size_t len = 0;

		ret = call_shard(cmd, cmd->argv[0], shard, submit,
				 KIT_CALL_ADMIN, &data, &len);
		free(data);
		if (ret)
			return ret;

		ret = read_shard(cmd, cmd->argv[0], shard, split, NULL);
		if (ret)
			return ret;
	}
	return kit_fail(cmd->loop, -EAGAIN,
			"shard %u has not logged its range: repeat the "
			"command",
			shard);
}

int store_split(struct cmd *cmd)
{
	struct shard_map map = { .count = cmd->argc };
	struct wbuf request = {};
	struct rbuf split;
	int i, ret = 0;
	size_t head;

	if (kit_shard_number(cmd->argv[0]) >= 0)
		return cmd_error(cmd, EXIT_USAGE,
				 "%s is a shard, and cannot be split again",
				 cmd->argv[0]);

	/* Each argument after the name of the store is the first key of a shard. */
	for (i = 1; i < cmd->argc; i++) {
		if (i == SHARDS_MAX || strlen(cmd->argv[i]) > SHARD_KEY_MAX)
			return cmd_error(cmd, EXIT_USAGE,
					 "a store can be split at %d keys of "
					 "up to %d bytes",
					 SHARDS_MAX - 1, SHARD_KEY_MAX);
		if (strcmp(map.first[i - 1], cmd->argv[i]) >= 0)
			return cmd_error(cmd, EXIT_USAGE,
					 "the ranges would overlap or be "
					 "empty: '%s' must sort after '%s'",
					 cmd->argv[i], map.first[i - 1]);
		strcpy(map.first[i], cmd->argv[i]);
	}

	put_num(&request, STORE_SUBMIT, 1);
	put_text(&request, "");
	head = request.len;
	put_num(&request, SHARD_SPLIT, 1);
	kit_shard_put_map(&request, &map);
	check_alloc(request.failed ? NULL : request.data);
	split = rbuf_of(request.data + head, request.len - head);

	/* Check all shards first. The first shard comes last, as clients then use the rest. */
	for (i = 0; i < cmd->argc && ret >= 0; i++)
		ret = read_shard(cmd, cmd->argv[0], i, split, NULL);
	for (i = cmd->argc - 1; i >= 0 && ret >= 0; i--)
		ret = assign(cmd, i, rbuf_of(request.data, request.len), split);

	free(request.data);
	return ret < 0 ? cmd_failed(cmd) : EXIT_OK;
}

static int read_map(struct cmd *cmd, const char *store, struct shard_map *map)
{
	static const uint8_t mark[10] = { SHARD_MARK };

	/* As a read, a mark changes nothing, and its reply begins with the map. */
	return read_shard(cmd, store, 0, rbuf_of(mark, sizeof(mark)), map);
}

int store_count_shards(struct cmd *cmd, const char *store)
{
	struct shard_map map;
	int err = read_map(cmd, store, &map);

	return err ? err : (int)map.count;
}

int store_shards(struct cmd *cmd)
{
	struct json_object *all, *obj;
	char name[SHARD_NAME_SIZE];
	struct shard_map map;
	unsigned int i;

	if (read_map(cmd, cmd->argv[0], &map))
		return cmd_failed(cmd);

	all = check_alloc(json_object_new_array());
	for (i = 0; i < map.count; i++) {
		kit_shard_name(cmd->argv[0], i, name);
		obj = check_alloc(json_object_new_object());
		json_object_object_add(obj, "store",
				       json_object_new_string(name));
		json_object_object_add(obj, "from",
				       json_object_new_string(map.first[i]));
		json_object_array_add(all, obj);

		if (cmd->json)
			continue;
		printf("%-*s from '", (int)strlen(cmd->argv[0]) + 4, name);
		print_safe(map.first[i], strlen(map.first[i]));
		puts("'");
	}

	if (cmd->json)
		json_show(all);
	else
		json_object_put(all);
	return EXIT_OK;
}
