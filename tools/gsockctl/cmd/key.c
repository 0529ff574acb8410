// SPDX-License-Identifier: GPL-2.0
/* gsockctl key: the keys that encrypt and authenticate the packets of the cluster. */
#include <stdio.h>
#include <string.h>
#include "cmd/key.h"
#include "args.h"
#include "key/file.h"
#include "key/ring.h"

struct json_object *key_json(uint32_t id)
{
	struct json_object *obj = json_object_new_object();
	char text[KEY_TEXT_MAX];

	json_object_object_add(obj, "id",
			       json_object_new_string(key_text(id, text)));
	return obj;
}

static void print_generated(const struct cmd *cmd, uint32_t id,
			    const char *file)
{
	struct json_object *obj;
	char path[KEY_PATH_MAX];

	if (!cmd->json) {
		printf("%08x\n", id);
		return;
	}

	if (!file)
		file = keyfile_path(id, path);
	obj = key_json(id);
	json_object_object_add(obj, "file", json_object_new_string(file));
	json_show(obj);
}

int key_generate(struct cmd *cmd)
{
	const char *file = cmd->argc ? cmd->argv[0] : NULL;
	char errbuf[KEY_ERR_MAX];
	struct gsock_ctx *ctx;
	uint32_t id;
	int ret;

	if (file && !strcmp(file, "-"))
		return usage_error(cmd, "a key is never printed: name a file");
	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	if (keyfile_generate(ctx, file, &id, errbuf))
		ret = refusal(cmd, "%s", errbuf);
	else
		print_generated(cmd, id, file);
	gsock_ctx_free(ctx);
	return ret;
}

/* ---- show ---- */

/* Store the keys of all nodes in @ids, each once. Return their number. */
#define IDS_MAX (NODES_MAX * (KEYS_MAX + 1))
static int list_ids(const struct keyring *ring, uint32_t *ids)
{
	const struct node_keys *node, *first;
	int i, n = 0;

	for (node = ring->node; node < ring->node + ring->n; node++) {
		for (i = 0; i < node->keys.n; i++) {
			first = ring->node;
			while (!keyset_has(&first->keys, node->keys.id[i]))
				first++;
			if (first == node)
				ids[n++] = node->keys.id[i];
		}
	}
	return n;
}

static const char *state_name(const struct keyring *ring, uint32_t id)
{
	if (ring->node[0].keys.used == id)
		return "used";
	return keyset_has(&ring->node[0].keys, id) ? "accepted" : "absent";
}

static struct json_object *nodes_json(const struct keyring *ring,
				      enum key_relation relation, uint32_t id)
{
	struct json_object *list = json_object_new_array(), *obj;
	const struct node_keys *node;

	for (node = ring->node; node < ring->node + ring->n; node++) {
		if (!node->id || !node_keys_match(node, relation, id))
			continue;
		obj = json_object_new_object();
		json_object_object_add(obj, "node", json_num(node->id));
		json_object_object_add(obj, "host",
				       json_object_new_string(node->host));
		json_object_array_add(list, obj);
	}
	return list;
}

static void show_json(const struct keyring *ring, const uint32_t *ids, int n)
{
	struct json_object *list = json_object_new_array(), *obj;
	int i;

	for (i = 0; i < n; i++) {
		obj = key_json(ids[i]);
		json_object_object_add(
			obj, "state",
			json_object_new_string(state_name(ring, ids[i])));
		json_object_object_add(obj, "accepted_by",
				       nodes_json(ring, KEY_ACCEPTED, ids[i]));
		json_object_object_add(obj, "used_by",
				       nodes_json(ring, KEY_USED, ids[i]));
		json_object_array_add(list, obj);
	}
	json_show(list);
}

/* Add a cell with the hosts of the matching nodes, or their ids if the hosts are unknown. */
static void nodes_cell(struct table *t, const struct keyring *ring,
		       enum key_relation relation, uint32_t id)
{
	char text[NODES_TEXT_MAX] = " -", *end = text;
	const struct node_keys *node;

	for (node = ring->node; node < ring->node + ring->n; node++) {
		if (!node->id || !node_keys_match(node, relation, id))
			continue;
		if (*node->host)
			end += sprintf(end, " %s", node->host);
		else
			end += sprintf(end, " %u", node->id);
	}

	/* Skip the space before the first name, or before the dash if there is none. */
	table_cell(t, "%s", text + 1);
}

static void show_table(const struct keyring *ring, const uint32_t *ids, int n)
{
	struct table *t = table_new(4);
	char text[KEY_TEXT_MAX];
	int i;

	table_cell(t, "KEY");
	table_cell(t, "HERE");
	table_cell(t, "USED BY");
	table_cell(t, "ACCEPTED BY");
	for (i = 0; i < n; i++) {
		table_cell(t, "%s", key_text(ids[i], text));
		table_cell(t, "%s", state_name(ring, ids[i]));
		nodes_cell(t, ring, KEY_USED, ids[i]);
		nodes_cell(t, ring, KEY_ACCEPTED, ids[i]);
	}
	table_print(t);
}

int key_show(struct cmd *cmd)
{
	struct gsock_ctx *ctx;
	uint32_t ids[IDS_MAX];
	struct keyring ring;
	int ret;

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	ret = keyring_read(&ring, ctx);
	if (ret)
		ret = kernel_error(cmd, ctx, ret);
	else if (cmd->json)
		show_json(&ring, ids, list_ids(&ring, ids));
	else
		show_table(&ring, ids, list_ids(&ring, ids));
	gsock_ctx_free(ctx);
	return ret;
}
