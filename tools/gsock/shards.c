// SPDX-License-Identifier: GPL-2.0
/* gsock store split and gsock store shards. */
#include <errno.h>
#include <stdio.h>
#include "client/protocol.h"
#include "shard/map.h"
#include "shards.h"

#define TIMEOUT_MS 10000
#define SUBMITS_MAX 100

/*
 * Send @request to a shard of the store. Return an error, or else the first byte of the
 * reply's fields. Set *@map, if given, to what the reply has.
 */
static int ask(struct cmd *cmd, unsigned int shard, struct rbuf request,
	       unsigned int flags, struct shard_map *map)
{
	struct gsock_client *client = NULL;
	struct gsock_result res = {};
	char name[SHARD_NAME_SIZE];
	struct rbuf reply;
	void *data = NULL;
	int ret;

	ret = kit_shard_client(cmd->loop, cmd->argv[0], shard, &client);
	if (!ret)
		ret = gsock_call(client, request.data, request.len, flags,
				 cmd_time(cmd, "timeout", TIMEOUT_MS) ?: -1,
				 &data, &res.len);
	res.data = data;
	if (ret)
		kit_fail(cmd->loop, 0, "%s: %s",
			 kit_shard_name(cmd->argv[0], shard, name),
			 gsock_loop_error(cmd->loop));
	else if (flags != KIT_CALL_ADMIN)
		ret = kit_shard_reply(cmd->loop, &res, &reply);
	if (!ret && map)
		kit_shard_get_map(&reply, map);
	else if (!ret && flags != KIT_CALL_ADMIN)
		ret = get_num(&reply, 1);
	free(data);
	gsock_client_free(client);
	return ret;
}

/* Submit @split, the end of the operator's request @submit, until @shard has the map. */
static int assign(struct cmd *cmd, unsigned int shard, struct rbuf submit,
		  struct rbuf split)
{
	int i, ret = 0;

	for (i = 0; i < SUBMITS_MAX && !ret; i++) {
		ret = ask(cmd, shard, submit, KIT_CALL_ADMIN, NULL);
		if (!ret)
			ret = ask(cmd, shard, split, GSOCK_CALL_READ, NULL);
	}
	return ret   ?:
		       kit_fail(cmd->loop, -EAGAIN,
				"shard %u has not logged its range: repeat the "
				"command",
				shard);
}

int store_split(struct cmd *cmd)
{
	struct shard_map map = { cmd->argc };
	struct wbuf request = {};
	struct rbuf split;
	int i, ret = 0;
	size_t head;

	if (kit_shard_number(cmd->argv[0]) >= 0)
		return cmd_error(cmd, EXIT_USAGE,
				 "%s is a shard, and cannot be split again",
				 cmd->argv[0]);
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
		ret = ask(cmd, i, split, GSOCK_CALL_READ, NULL);
	for (i = cmd->argc - 1; i >= 0 && ret >= 0; i--)
		ret = assign(cmd, i, rbuf_of(request.data, request.len), split);
	free(request.data);
	return ret < 0 ? cmd_failed(cmd) : EXIT_OK;
}

int store_shards(struct cmd *cmd)
{
	static const uint8_t mark[10] = { SHARD_MARK };
	struct json_object *all, *obj;
	char name[SHARD_NAME_SIZE];
	struct shard_map map;
	unsigned int i;

	if (ask(cmd, 0, rbuf_of(mark, sizeof(mark)), GSOCK_CALL_READ, &map))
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
