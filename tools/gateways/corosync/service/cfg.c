// SPDX-License-Identifier: GPL-2.0
/* The service "cfg" of <corosync/cfg.h>: shutdown, reload, addresses and links. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include "service/service.h"

/* Time for the trackers to reply to a shutdown, unless a client has set the key. */
#define SHUTDOWN_TIMEOUT_KEY "cfg.shutdown_timeout"
#define SHUTDOWN_TIMEOUT_MS 5000

#define REASON_SIZE 256

static_assert(CONFIG_LINKS_MAX == CFG_MAX_LINKS, "all links can be reported");

/* ---- shutdown ---- */

void cfg_on_stop(struct daemon *daemon, uint32_t sender, struct reader *message)
{
	log_notice("node %u is shutting down", sender);
	if (sender == own_id(daemon) && daemon->state == DAEMON_RUNNING)
		daemon->state = DAEMON_STOPPED;
}

/* The id of the victim and the reason follow. */
void cfg_on_kill(struct daemon *daemon, uint32_t sender, struct reader *message)
{
	uint32_t victim = get_u32(message);
	char reason[REASON_SIZE];

	get_string(message, reason, sizeof(reason));
	if (message->failed || victim != own_id(daemon))
		return;

	for (char *c = reason; *c; c++)
		if (!isprint((unsigned char)*c))
			*c = '?';
	log_error("killed by node %u: %s", sender, reason);
	daemon->state = DAEMON_FAILED;
}

static cs_error_t handle_kill_node(const struct call *call)
{
	const struct ipc_cfg_kill *request = call->request;
	const char *reason = (const char *)request->reason.value;
	struct buffer *message;

	if (!node_set_has(&call->daemon->ring.members, request->node))
		return CS_ERR_NOT_EXIST;

	message = message_begin(call->daemon, MESSAGE_KILL);
	put_u32(message, request->node);
	put_counted(message, reason,
		    strnlen(reason,
			    MIN(request->reason.length, REASON_SIZE - 1)));
	message_send(call->daemon, NULL, 0);
	return CS_OK;
}

static bool any_vote_is(struct daemon *daemon, enum shutdown_vote vote)
{
	struct client *client;

	for_each_client(client, daemon)
		if (client->shutdown_vote == vote)
			return true;
	return false;
}

static void end_vote(struct daemon *daemon)
{
	struct client *client;

	for_each_client(client, daemon)
		client->shutdown_vote = NOT_ASKED;
	daemon->shutdown = (struct shutdown){ .deadline = NEVER };
}

/* Decide when all trackers have replied, or the time is up. Silence is a refusal. */
void cfg_run(struct daemon *daemon)
{
	const struct shutdown *shutdown = &daemon->shutdown;
	bool is_incomplete, is_refused;

	if (!shutdown->client)
		return;

	is_incomplete = any_vote_is(daemon, ASKED);
	if (is_incomplete && daemon->now < shutdown->deadline)
		return;

	is_refused = is_incomplete || any_vote_is(daemon, REFUSED);
	if (shutdown->flags == COROSYNC_CFG_SHUTDOWN_FLAG_REGARDLESS)
		is_refused = false;

	client_complete(shutdown->client, CFG_RESPONSE_TRY_SHUTDOWN,
			is_refused ? CS_ERR_BUSY : CS_OK);
	if (!is_refused)
		daemon_stop(daemon);
	end_vote(daemon);
}

static void ask_tracker(struct client *client)
{
	const struct shutdown *shutdown = &client->daemon->shutdown;
	struct ipc_number event = { .value = shutdown->flags };

	if (!shutdown->client || client == shutdown->client)
		return;

	client->shutdown_vote = ASKED;
	client_notify(client, CFG_EVENT_SHUTDOWN, &event, sizeof(event), NULL,
		      0);
}

static cs_error_t handle_try_shutdown(const struct call *call)
{
	const struct ipc_number *flags = call->request;
	struct daemon *daemon = call->daemon;
	uint32_t timeout_ms = map_number(&daemon->map, SHUTDOWN_TIMEOUT_KEY,
					 SHUTDOWN_TIMEOUT_MS);
	struct client *client;

	if (flags->value == COROSYNC_CFG_SHUTDOWN_FLAG_IMMEDIATE) {
		daemon_stop(daemon);
		return CS_OK;
	}
	if (daemon->shutdown.client)
		return CS_ERR_EXIST;

	daemon->shutdown = (struct shutdown){
		.client = call->client,
		.flags = flags->value,
		.deadline = daemon->now + timeout_ms,
	};
	for_each_client(client, daemon)
		if (client->service == SERVICE_CFG && client->is_tracking)
			ask_tracker(client);
	cfg_run(daemon);
	return NO_RESPONSE;
}

static cs_error_t handle_reply_to_shutdown(const struct call *call)
{
	const struct ipc_number *agrees = call->request;

	if (call->client->shutdown_vote == NOT_ASKED)
		return CS_ERR_ACCESS;

	call->client->shutdown_vote = agrees->value ? AGREED : REFUSED;
	cfg_run(call->daemon);
	return CS_OK;
}

static cs_error_t handle_trackstart(const struct call *call)
{
	if (!call->client->is_tracking)
		ask_tracker(call->client);
	call->client->is_tracking = true;
	return CS_OK;
}

/* A client that goes away withdraws its request, and has no objection to another's. */
static void stop_tracking(struct client *client)
{
	struct daemon *daemon = client->daemon;

	client->is_tracking = false;
	client->shutdown_vote = NOT_ASKED;
	if (client == daemon->shutdown.client)
		end_vote(daemon);
	cfg_run(daemon);
}

static cs_error_t handle_trackstop(const struct call *call)
{
	stop_tracking(call->client);
	return CS_OK;
}

/* ---- reload ---- */

static void set_reloading(struct daemon *daemon, bool is_reloading)
{
	map_set_number(&daemon->map, "config.totemconfig_reload_in_progress",
		       CMAP_VALUETYPE_UINT8, is_reloading);
	map_set_number(&daemon->map, "config.reload_in_progress",
		       CMAP_VALUETYPE_UINT8, is_reloading);
}

static cs_error_t reload(struct daemon *daemon)
{
	struct config *new = daemon->host->reload(daemon);
	struct config *old = daemon->config;

	if (!new)
		return CS_ERR_INVALID_PARAM;

	daemon->config = new;
	daemon_update_ring(daemon);
	cmap_load_config(daemon, old);
	votes_reloaded(daemon);

	if (new->version != old->version) {
		put_u64(message_begin(daemon, MESSAGE_CONFIG_VERSION),
			new->version);
		message_send(daemon, NULL, 0);
	}
	config_free(old);
	return CS_OK;
}

/* The id of the client follows. It learns only the result of its own node. */
void cfg_on_reload(struct daemon *daemon, uint32_t sender,
		   struct reader *message)
{
	struct client *client =
		message_client(daemon, sender, get_u32(message), SERVICE_CFG);
	cs_error_t error;

	if (message->failed)
		return;

	if (sender == own_id(daemon))
		daemon->reload_requested = false;

	log_notice("node %u has requested a reload", sender);
	set_reloading(daemon, true);
	error = reload(daemon);
	map_set_number(&daemon->map, "config.reload_status",
		       CMAP_VALUETYPE_INT32, error);
	set_reloading(daemon, false);
	client_complete(client, CFG_RESPONSE_RELOAD, error);
}

/* The sender's new config_version follows. */
void cfg_on_config_version(struct daemon *daemon, uint32_t sender,
			   struct reader *message)
{
	uint64_t version = get_u64(message);

	if (!message->failed)
		cmap_set_config_version(daemon, sender, version);
}

/* A reload occupies every daemon, so a batch of many would stall the whole ring. */
static cs_error_t handle_reload(const struct call *call)
{
	if (call->daemon->reload_requested)
		return CS_ERR_TRY_AGAIN;

	call->daemon->reload_requested = true;
	put_u32(message_begin(call->daemon, MESSAGE_RELOAD), call->client->id);
	message_send(call->daemon, NULL, 0);
	return NO_RESPONSE;
}

static cs_error_t handle_reopen_log(const struct call *call)
{
	return log_reopen() ? CS_ERR_LIBRARY : CS_OK;
}

/* ---- addresses and links ---- */

static cs_error_t handle_local_get(const struct call *call)
{
	struct ipc_number *response = call->response;

	response->value = own_id(call->daemon);
	return CS_OK;
}

/* The response has one family, so it lacks the links of the other. */
static cs_error_t handle_node_addresses(const struct call *call)
{
	struct ipc_cfg_addresses *response = call->response;
	const struct ipc_number *id = call->request;
	const struct config_node *node = config_find_node(
		call->daemon->config, id->value ?: own_id(call->daemon));

	if (!node)
		return CS_ERR_NOT_EXIST;

	for (int link = 0; link < CONFIG_LINKS_MAX; link++) {
		const struct ip_address *address = &node->links[link];

		if (!response->family)
			response->family = address->family;
		if (address->family && address->family == (int)response->family)
			memcpy(response->addresses[response->n++],
			       address->bytes, sizeof(address->bytes));
	}
	return CS_OK;
}

static cs_error_t handle_node_status(const struct call *call)
{
	struct corosync_cfg_node_status_v1 *response = call->response;
	const struct ipc_cfg_node_status *request = call->request;
	const struct config *config = call->daemon->config;
	const struct config_node *node =
		config_find_node(config, request->node);
	struct link_status links[CONFIG_LINKS_MAX];

	if (!node)
		return CS_ERR_FAILED_OPERATION;
	if (request->version != CFG_NODE_STATUS_V1)
		return CS_ERR_NOT_SUPPORTED;

	response->version = CFG_NODE_STATUS_V1;
	response->nodeid = node->id;
	call->daemon->host->get_links(call->daemon, node, links);

	for (int i = 0; i < CONFIG_LINKS_MAX; i++) {
		struct corosync_knet_link_status_v1 *link =
			&response->link_status[i];

		if (!node->links[i].family)
			continue;
		link->enabled = true;
		link->connected = links[i].connected;
		link->mtu = links[i].mtu;
		ip_address_text(&config->self->links[i], link->src_ipaddr);
		ip_address_text(&node->links[i], link->dst_ipaddr);
		if (link->connected)
			response->reachable = true;
	}
	return CS_OK;
}

/* Return the node of @config with the lowest id above @id, or NULL. */
static const struct config_node *next_node(const struct config *config,
					   uint32_t id)
{
	const struct config_node *next = NULL;

	for (unsigned int i = 0; i < config->n_nodes; i++) {
		const struct config_node *node = &config->nodes[i];

		if (node->id > id && (!next || node->id < next->id))
			next = node;
	}
	return next;
}

/* The state of a link has such a character for each node, as with kronosnet. */
static const char *link_state(const struct link_status *link, bool is_own)
{
	if (is_own)
		return "n";
	return link->connected ? "3" : "1";
}

static cs_error_t handle_ring_status(const struct call *call)
{
	struct ipc_cfg_ring_status *response = call->response;
	const struct config *config = call->daemon->config;
	const struct config_node *node = next_node(config, 0);
	struct link_status links[CONFIG_LINKS_MAX];
	char text[INET6_ADDRSTRLEN];

	for (; node; node = next_node(config, node->id)) {
		call->daemon->host->get_links(call->daemon, node, links);
		response->n = 0;

		for (int i = 0; i < CONFIG_LINKS_MAX; i++) {
			if (!node->links[i].family)
				continue;
			sprintf(response->names[response->n], "%d %s", i,
				ip_address_text(&config->self->links[i], text));
			strcat(response->states[response->n++],
			       link_state(&links[i], node == config->self));
		}
	}
	return CS_OK;
}

static const struct request_type requests[] = {
	[CFG_REQUEST_RING_STATUS] = {
		.handler = handle_ring_status,
		.response_id = CFG_RESPONSE_RING_STATUS,
		.response_len = sizeof(struct ipc_cfg_ring_status),
	},
	[CFG_REQUEST_KILL_NODE] = {
		.handler = handle_kill_node,
		.response_id = CFG_RESPONSE_KILL_NODE,
		.request_len = sizeof(struct ipc_cfg_kill),
		.sends = true,
	},
	[CFG_REQUEST_TRY_SHUTDOWN] = {
		.handler = handle_try_shutdown,
		.response_id = CFG_RESPONSE_TRY_SHUTDOWN,
		.request_len = sizeof(struct ipc_number),
		.sends = true,
	},
	[CFG_REQUEST_REPLY_TO_SHUTDOWN] = {
		.handler = handle_reply_to_shutdown,
		.response_id = CFG_RESPONSE_REPLY_TO_SHUTDOWN,
		.request_len = sizeof(struct ipc_number),
	},
	[CFG_REQUEST_NODE_ADDRESSES] = {
		.handler = handle_node_addresses,
		.response_id = CFG_RESPONSE_NODE_ADDRESSES,
		.request_len = sizeof(struct ipc_number),
		.response_len = sizeof(struct ipc_cfg_addresses),
	},
	[CFG_REQUEST_LOCAL_GET] = {
		.handler = handle_local_get,
		.response_id = CFG_RESPONSE_LOCAL_GET,
		.response_len = sizeof(struct ipc_number),
	},
	[CFG_REQUEST_RELOAD] = {
		.handler = handle_reload,
		.response_id = CFG_RESPONSE_RELOAD,
		.sends = true,
	},
	[CFG_REQUEST_REOPEN_LOG] = {
		.handler = handle_reopen_log,
		.response_id = CFG_RESPONSE_REOPEN_LOG,
	},
	[CFG_REQUEST_NODE_STATUS] = {
		.handler = handle_node_status,
		.response_id = CFG_RESPONSE_NODE_STATUS,
		.request_len = sizeof(struct ipc_cfg_node_status),
		.response_len = sizeof(struct corosync_cfg_node_status_v1),
	},
	[CFG_REQUEST_TRACKSTART] = {
		.handler = handle_trackstart,
		.response_id = CFG_RESPONSE_TRACKSTART,
	},
	[CFG_REQUEST_TRACKSTOP] = {
		.handler = handle_trackstop,
		.response_id = CFG_RESPONSE_TRACKSTOP,
	},
};

const struct service cfg_service = {
	.name = "cfg",
	.requests = requests,
	.n_requests = ARRAY_SIZE(requests),
	.disconnect = stop_tracking,
};
