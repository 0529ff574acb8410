// SPDX-License-Identifier: GPL-2.0
/* gsock store split and gsock store shards. */
#include <stdio.h>
#include "shard/map.h"
#include "shards.h"

#define TIMEOUT_MS 10000

/* Send @request to a shard of the store. Set *@map, if given, to what the reply has. */
static int ask(struct cmd *cmd, unsigned int shard, const struct wbuf *request,
	       unsigned int flags, struct shard_map *map)
{
	struct gsock_client *client = NULL;
	struct gsock_result res = {};
	char name[SHARD_NAME_SIZE];
	struct rbuf reply;
	void *data = NULL;
	int err;

	check_alloc(request->failed ? NULL : request->data);
	res.error = kit_shard_client(cmd->loop, cmd->argv[0], shard, &client);
	if (!res.error)
		res.error =
			gsock_call(client, request->data, request->len, flags,
				   cmd_time(cmd, "timeout", TIMEOUT_MS) ?: -1,
				   &data, &res.len);
	if (res.error)
		kit_fail(cmd->loop, 0, "%s: %s",
			 kit_shard_name(cmd->argv[0], shard, name),
			 gsock_loop_error(cmd->loop));
	res.data = data;
	err = kit_shard_reply(cmd->loop, &res, &reply);
	if (!err && map)
		kit_shard_get_map(&reply, map);
	free(data);
	gsock_client_free(client);
	return err;
}

int store_split(struct cmd *cmd)
{
	struct shard_map map = { cmd->argc };
	struct wbuf request = {};
	int i, err = 0;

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
	put_num(&request, SHARD_SPLIT, 1);
	kit_shard_put_map(&request, &map);
	/* Check all shards first. The first shard comes last, as clients then use the rest. */
	for (i = 0; i < cmd->argc && !err; i++)
		err = ask(cmd, i, &request, GSOCK_CALL_READ, NULL);
	for (i = cmd->argc - 1; i >= 0 && !err; i--)
		err = ask(cmd, i, &request, 0, NULL);
	free(request.data);
	return err ? cmd_failed(cmd) : EXIT_OK;
}

int store_shards(struct cmd *cmd)
{
	static const uint8_t mark[10] = { SHARD_MARK };
	struct wbuf request = { (uint8_t *)mark, sizeof(mark) };
	struct json_object *all, *obj;
	char name[SHARD_NAME_SIZE];
	struct shard_map map;
	unsigned int i;

	if (ask(cmd, 0, &request, GSOCK_CALL_READ, &map))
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
