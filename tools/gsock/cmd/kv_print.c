// SPDX-License-Identifier: GPL-2.0
/* gsock kv: the output of keys, as text and as JSON. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "kv.h"

/* Print @len bytes, escaping those in @special and all that print_safe() escapes. */
static void print_escaped(const char *text, size_t len, const char *special)
{
	size_t i, start = 0;

	for (i = 0; i < len; i++) {
		if (!strchr(special, text[i]))
			continue;
		print_safe(text + start, i - start);
		printf("\\x%02x", text[i]);
		start = i + 1;
	}
	print_safe(text + start, len - start);
}

static void print_pair(const struct gsock_kv_item *item)
{
	print_escaped(item->key, strlen(item->key), "\\ \t");
	if (item->len)
		putchar(' ');
	print_escaped(item->value, item->len, "\\");
	putchar('\n');
}

/* Add @key to @obj as "key", or as "key_hex" if it is not text. */
static void add_key(struct json_object *obj, const char *key)
{
	struct json_object *bytes = json_object_new_object();
	struct json_object *value;
	const char *name = "key";

	json_bytes(bytes, key, strlen(key));
	value = json_object_object_get(bytes, "text");
	if (!value) {
		name = "key_hex";
		value = json_object_object_get(bytes, "hex");
	}

	json_object_object_add(obj, name, json_object_get(value));
	json_object_put(bytes);
}

static struct json_object *item_json(const struct gsock_kv_item *item)
{
	struct json_object *obj = json_object_new_object();
	bool is_lease = !*item->key;

	if (!is_lease)
		add_key(obj, item->key);

	if (item->flags & GSOCK_KV_DELETED)
		json_object_object_add(obj, "deleted",
				       json_object_new_boolean(1));
	else if (!is_lease)
		json_bytes(obj, item->value, item->len);

	json_object_object_add(obj, is_lease ? "ttl_ms" : "version",
			       json_num(item->version));
	json_object_object_add(obj, "lease", json_num(item->lease));
	return obj;
}

void kv_print_result(const struct cmd *cmd, const struct gsock_kv_result *r)
{
	struct json_object *obj, *items;
	const struct gsock_kv_item *item;

	if (cmd->json) {
		obj = json_object_new_object();
		items = json_object_new_array();
		json_object_object_add(obj, "index", json_num(r->index));
		json_object_object_add(obj, "failed",
				       json_object_new_boolean(r->failed));
		json_object_object_add(obj, "more",
				       json_object_new_boolean(r->more));
		json_object_object_add(obj, "items", items);
		for (item = r->items; item < r->items + r->count; item++)
			json_object_array_add(items, item_json(item));
		json_line(obj);
		return;
	}

	for (item = r->items; item < r->items + r->count; item++) {
		if (!*item->key || item->flags & GSOCK_KV_DELETED)
			continue;
		if (cmd_opt(cmd, "long"))
			printf("%" PRIu64 " %" PRIu64 " ", item->version,
			       item->lease);
		print_pair(item);
	}
}

void kv_print_change(const struct cmd *cmd, const struct gsock_kv_item *item)
{
	if (cmd->json) {
		json_line(item_json(item));
		return;
	}

	printf("%" PRIu64 " %s ", item->version,
	       item->flags & GSOCK_KV_DELETED ? "del" : "put");
	print_pair(item);
}
