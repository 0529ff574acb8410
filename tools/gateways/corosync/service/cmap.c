// SPDX-License-Identifier: GPL-2.0
/* The configuration map; see cmap_overview(3) and cmap_keys(7). It is local to a node. */
#include <stdio.h>
#include <string.h>
#include "service/service.h"

/* Clients cannot add a key beyond this number, so that the daemon's own have room. */
#define CLIENT_KEYS_MAX (MAP_KEYS_MAX / 2)

/* Setting this key is a command, which `pcs quorum unblock` uses. */
#define CANCEL_WAIT_KEY "quorum.cancel_wait_for_all"

#define TRACK_EVENTS (CMAP_TRACK_ADD | CMAP_TRACK_DELETE | CMAP_TRACK_MODIFY)

enum { ITERATOR_HANDLE, TRACKER_HANDLE };

/* An iterator over the keys with @prefix, which has last returned @last. */
struct iterator {
	struct handle handle;
	char prefix[MAP_KEY_SIZE];
	char last[MAP_KEY_SIZE];
};

/* A subscription to the CMAP_TRACK_* of @type for @key; the library knows it as @cookie. */
struct tracker {
	struct handle handle;
	char key[MAP_KEY_SIZE];
	uint32_t type;
	uint64_t cookie;
};

/* A write to these keys would have no effect on the daemon, so it is refused. */
static const char *const read_only_prefixes[] = {
	"config.",  "logging.", "nodelist.", "quorum.",
	"runtime.", "system.",	"totem.",    "uidgid.config.",
};

/* ---- tracking ---- */

static void put_key(struct ipc_cmap_key *to, const char *key)
{
	to->len = strlen(key);
	strcpy(to->text, key);
}

static bool tracks(const struct tracker *tracker, const char *key,
		   uint32_t event)
{
	if (tracker->handle.kind != TRACKER_HANDLE || !(tracker->type & event))
		return false;
	if (tracker->type & CMAP_TRACK_PREFIX)
		return has_prefix(key, tracker->key);
	return !strcmp(key, tracker->key);
}

static void notify_trackers(struct client *client,
			    struct ipc_cmap_notify *event, const void *values)
{
	for (size_t i = 0; i < client->handles.n; i++) {
		const struct tracker *tracker = client->handles.items[i];

		if (!tracks(tracker, event->key.text, event->event))
			continue;
		event->cookie = tracker->cookie;
		client_notify(client, CMAP_EVENT_NOTIFY, event, sizeof(*event),
			      values, event->new_len + event->old_len);
	}
}

static void on_change(void *context, const struct map_entry *old,
		      const struct map_entry *new)
{
	struct ipc_cmap_notify event = { .event = CMAP_TRACK_MODIFY };
	struct daemon *daemon = context;
	char values[2 * MAP_VALUE_MAX + 2];
	struct client *client;

	put_key(&event.key, new ? new->key : old->key);
	if (new) {
		event.new_type = new->type;
		event.new_len = new->len;
		memcpy(values, new->value, new->len);
	} else {
		event.event = CMAP_TRACK_DELETE;
	}
	if (old) {
		event.old_type = old->type;
		event.old_len = old->len;
		memcpy(values + event.new_len, old->value, old->len);
	} else {
		event.event = CMAP_TRACK_ADD;
	}

	for_each_client(client, daemon)
		if (client->service == SERVICE_CMAP && !client->uses_stats)
			notify_trackers(client, &event, values);
}

/* ---- the daemon's keys ---- */

void cmap_load_config(struct daemon *daemon, const struct config *old)
{
	const struct map *new = &daemon->config->map;
	const struct map_entry *entry;
	size_t i;

	for (i = 0; old && i < old->map.entries.n; i++) {
		entry = old->map.entries.items[i];
		if (!map_find(new, entry->key))
			map_delete(&daemon->map, entry->key);
	}

	for (i = 0; i < new->entries.n; i++) {
		entry = new->entries.items[i];

		/* A client has no business with the secret of the kernel's node. */
		if (strcmp(entry->key, "totem.key"))
			map_set(&daemon->map, entry->key, entry->type,
				entry->value, entry->len);
	}
}

static const char *member_key(char key[MAP_KEY_SIZE], uint32_t node,
			      const char *name)
{
	snprintf(key, MAP_KEY_SIZE, "runtime.members.%u.%s", node, name);
	return key;
}

void cmap_set_config_version(struct daemon *daemon, uint32_t node,
			     uint64_t version)
{
	char key[MAP_KEY_SIZE];

	map_set_number(&daemon->map, member_key(key, node, "config_version"),
		       CMAP_VALUETYPE_UINT64, version);
}

static void set_member_addresses(struct daemon *daemon, uint32_t id)
{
	const struct config_node *node = config_find_node(daemon->config, id);
	char list[CONFIG_LINKS_MAX * (INET6_ADDRSTRLEN + sizeof("r(0) ip() "))];
	char key[MAP_KEY_SIZE], text[INET6_ADDRSTRLEN];
	size_t len = 0;

	*list = '\0';
	for (int link = 0; node && link < CONFIG_LINKS_MAX; link++)
		if (node->links[link].family)
			len += sprintf(list + len, "r(%d) ip(%s) ", link,
				       ip_address_text(&node->links[link],
						       text));
	map_set_string(&daemon->map, member_key(key, id, "ip"), list);
}

static void member_joined(struct daemon *daemon, uint32_t id)
{
	struct map *map = &daemon->map;
	char key[MAP_KEY_SIZE];

	set_member_addresses(daemon, id);
	member_key(key, id, "join_count");
	map_set_number(map, key, CMAP_VALUETYPE_UINT32,
		       map_number(map, key, 0) + 1);
	map_set_string(map, member_key(key, id, "status"), "joined");
}

void cmap_ring_changed(struct daemon *daemon, const struct ring_change *change)
{
	char key[MAP_KEY_SIZE];
	unsigned int i;

	for (i = 0; i < change->left.n; i++)
		map_set_string(&daemon->map,
			       member_key(key, change->left.ids[i], "status"),
			       "left");
	for (i = 0; i < change->joined.n; i++)
		member_joined(daemon, change->joined.ids[i]);
	for (i = 0; i < change->n_states; i++)
		cmap_set_config_version(daemon, change->states[i].id,
					change->states[i].config_version);
}

void cmap_start(struct daemon *daemon)
{
	daemon->map.changed = on_change;
	daemon->map.context = daemon;

	cmap_load_config(daemon, NULL);
	member_joined(daemon, own_id(daemon));
	cmap_set_config_version(daemon, own_id(daemon),
				daemon->config->version);
}

/* ---- requests ---- */

/* Copy the key of a request to @key. One that is too long becomes one that is invalid. */
static void get_key(char key[MAP_KEY_SIZE], const struct ipc_cmap_key *from)
{
	if (from->len >= MAP_KEY_SIZE) {
		strcpy(key, "?");
		return;
	}
	memcpy(key, from->text, from->len);
	key[from->len] = '\0';
}

static const struct map *readable_map(const struct call *call)
{
	static const struct map empty;

	return call->client->uses_stats ? &empty : &call->daemon->map;
}

static cs_error_t check_writable(const struct call *call, const char *key)
{
	if (call->client->uses_stats)
		return CS_ERR_NOT_SUPPORTED;

	for (size_t i = 0; i < ARRAY_SIZE(read_only_prefixes); i++)
		if (has_prefix(key, read_only_prefixes[i]))
			return CS_ERR_ACCESS;
	return CS_OK;
}

static cs_error_t cancel_wait(struct daemon *daemon,
			      const struct ipc_cmap_item *request)
{
	if (request->type != CMAP_VALUETYPE_UINT8 || request->len != 1)
		return CS_ERR_INVALID_PARAM;
	if (queue_is_full(daemon))
		return CS_ERR_TRY_AGAIN;

	if (request->value[0]) {
		message_begin(daemon, MESSAGE_CANCEL_WAIT);
		message_send(daemon, NULL, 0);
	}
	return map_set_number(&daemon->map, CANCEL_WAIT_KEY,
			      CMAP_VALUETYPE_UINT8, 0);
}

static cs_error_t handle_set(const struct call *call)
{
	const struct ipc_cmap_item *request = call->request;
	struct map *map = &call->daemon->map;
	char key[MAP_KEY_SIZE];
	cs_error_t error;

	if (request->len != call->len - sizeof(*request))
		return CS_ERR_INVALID_PARAM;

	get_key(key, &request->key);
	if (!strcmp(key, CANCEL_WAIT_KEY) && !call->client->uses_stats)
		return cancel_wait(call->daemon, request);

	error = check_writable(call, key);
	if (error != CS_OK)
		return error;
	if (map->entries.n >= CLIENT_KEYS_MAX && !map_find(map, key))
		return CS_ERR_NO_SPACE;

	return map_set(map, key, request->type, request->value, request->len);
}

static cs_error_t handle_delete(const struct call *call)
{
	char key[MAP_KEY_SIZE];
	cs_error_t error;

	get_key(key, call->request);
	error = check_writable(call, key);
	if (error != CS_OK)
		return error;

	return map_delete(&call->daemon->map, key);
}

static cs_error_t handle_adjust(const struct call *call)
{
	const struct ipc_cmap_adjust *request = call->request;
	struct map *map = &call->daemon->map;
	const struct map_entry *entry;
	char key[MAP_KEY_SIZE];
	cs_error_t error;

	get_key(key, &request->key);
	error = check_writable(call, key);
	if (error != CS_OK)
		return error;

	entry = map_find(map, key);
	if (!entry)
		return CS_ERR_NOT_EXIST;
	if (!map_type_is_integer(entry->type))
		return CS_ERR_INVALID_PARAM;

	return map_set_number(map, key, entry->type,
			      map_number(map, key, 0) + request->step);
}

static cs_error_t handle_get(const struct call *call)
{
	const struct ipc_cmap_get *request = call->request;
	struct ipc_cmap_value *response = call->response;
	const struct map_entry *entry;
	char key[MAP_KEY_SIZE];

	get_key(key, &request->key);
	entry = map_find(readable_map(call), key);
	if (!entry)
		return CS_ERR_NOT_EXIST;

	response->len = entry->len;
	response->type = entry->type;
	if (!request->capacity)
		return CS_OK;
	if (request->capacity < entry->len)
		return CS_ERR_INVALID_PARAM;

	client_respond(call->client, CMAP_REQUEST_GET, CS_OK, response,
		       sizeof(*response), entry->value, entry->len);
	return NO_RESPONSE;
}

static void *find_handle(const struct call *call, int kind)
{
	const struct ipc_handle *request = call->request;

	return handle_find(call->client, kind, request->value);
}

static cs_error_t handle_iter_init(const struct call *call)
{
	struct ipc_handle *response = call->response;
	struct iterator *iterator =
		handle_new(call->client, ITERATOR_HANDLE, sizeof(*iterator));

	if (!iterator)
		return CS_ERR_NO_RESOURCES;

	get_key(iterator->prefix, call->request);
	response->value = iterator->handle.value;
	return CS_OK;
}

static cs_error_t handle_iter_next(const struct call *call)
{
	struct iterator *iterator = find_handle(call, ITERATOR_HANDLE);
	struct ipc_cmap_item *response = call->response;
	const struct map_entry *entry;

	if (!iterator)
		return CS_ERR_BAD_HANDLE;

	entry = map_next(readable_map(call), iterator->prefix, iterator->last);
	if (!entry)
		return CS_ERR_NO_SECTIONS;

	strcpy(iterator->last, entry->key);
	put_key(&response->key, entry->key);
	response->len = entry->len;
	response->type = entry->type;
	return CS_OK;
}

static cs_error_t handle_iter_finalize(const struct call *call)
{
	struct iterator *iterator = find_handle(call, ITERATOR_HANDLE);

	if (!iterator)
		return CS_ERR_BAD_HANDLE;

	handle_free(call->client, &iterator->handle);
	return CS_OK;
}

static cs_error_t handle_track_add(const struct call *call)
{
	const struct ipc_cmap_track *request = call->request;
	struct ipc_handle *response = call->response;
	struct tracker *tracker;

	if (request->type & ~(TRACK_EVENTS | CMAP_TRACK_PREFIX))
		return CS_ERR_INVALID_PARAM;

	tracker = handle_new(call->client, TRACKER_HANDLE, sizeof(*tracker));
	if (!tracker)
		return CS_ERR_NO_RESOURCES;

	get_key(tracker->key, &request->key);
	tracker->type = request->type;
	tracker->cookie = request->cookie;
	response->value = tracker->handle.value;
	return CS_OK;
}

static cs_error_t handle_track_delete(const struct call *call)
{
	struct tracker *tracker = find_handle(call, TRACKER_HANDLE);
	struct ipc_handle *response = call->response;

	if (!tracker)
		return CS_ERR_BAD_HANDLE;

	response->value = tracker->cookie;
	handle_free(call->client, &tracker->handle);
	return CS_OK;
}

static cs_error_t handle_set_map(const struct call *call)
{
	const struct ipc_number *map = call->request;

	if (call->client->handles.n)
		return CS_ERR_BUSY;
	if (map->value != CMAP_MAP_ICMAP && map->value != CMAP_MAP_STATS)
		return CS_ERR_NOT_EXIST;

	call->client->uses_stats = map->value == CMAP_MAP_STATS;
	return CS_OK;
}

static const struct request_type requests[] = {
	[CMAP_REQUEST_SET] = {
		.handler = handle_set,
		.response_id = CMAP_REQUEST_SET,
		.request_len = sizeof(struct ipc_cmap_item),
	},
	[CMAP_REQUEST_DELETE] = {
		.handler = handle_delete,
		.response_id = CMAP_REQUEST_DELETE,
		.request_len = sizeof(struct ipc_cmap_key),
	},
	[CMAP_REQUEST_GET] = {
		.handler = handle_get,
		.response_id = CMAP_REQUEST_GET,
		.request_len = sizeof(struct ipc_cmap_get),
		.response_len = sizeof(struct ipc_cmap_value),
	},
	[CMAP_REQUEST_ADJUST] = {
		.handler = handle_adjust,
		.response_id = CMAP_REQUEST_ADJUST,
		.request_len = sizeof(struct ipc_cmap_adjust),
	},
	[CMAP_REQUEST_ITER_INIT] = {
		.handler = handle_iter_init,
		.response_id = CMAP_REQUEST_ITER_INIT,
		.request_len = sizeof(struct ipc_cmap_key),
		.response_len = sizeof(struct ipc_handle),
	},
	[CMAP_REQUEST_ITER_NEXT] = {
		.handler = handle_iter_next,
		.response_id = CMAP_REQUEST_ITER_NEXT,
		.request_len = sizeof(struct ipc_handle),
		.response_len = sizeof(struct ipc_cmap_item),
	},
	[CMAP_REQUEST_ITER_FINALIZE] = {
		.handler = handle_iter_finalize,
		.response_id = CMAP_REQUEST_ITER_FINALIZE,
		.request_len = sizeof(struct ipc_handle),
	},
	[CMAP_REQUEST_TRACK_ADD] = {
		.handler = handle_track_add,
		.response_id = CMAP_REQUEST_TRACK_ADD,
		.request_len = sizeof(struct ipc_cmap_track),
		.response_len = sizeof(struct ipc_handle),
	},
	[CMAP_REQUEST_TRACK_DELETE] = {
		.handler = handle_track_delete,
		.response_id = CMAP_REQUEST_TRACK_DELETE,
		.request_len = sizeof(struct ipc_handle),
		.response_len = sizeof(struct ipc_handle),
	},
	[CMAP_REQUEST_SET_MAP] = {
		.handler = handle_set_map,
		.response_id = CMAP_RESPONSE_SET_MAP,
		.request_len = sizeof(struct ipc_number),
	},
};

const struct service cmap_service = {
	.name = "cmap",
	.requests = requests,
	.n_requests = ARRAY_SIZE(requests),
};
