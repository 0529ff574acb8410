// SPDX-License-Identifier: GPL-2.0
/* The service "votequorum", the interface of votes.c; see votequorum_overview(3). */
#include <string.h>
#include "service/service.h"

/* ---- events ---- */

static bool is_tracker(const struct client *client)
{
	return client->service == SERVICE_VOTEQUORUM && client->is_tracking;
}

static uint32_t node_state(const struct voter *voter)
{
	return voter->is_member ? VOTEQUORUM_NODESTATE_MEMBER :
				  VOTEQUORUM_NODESTATE_DEAD;
}

static const struct device_state *own_device(struct daemon *daemon)
{
	return &votes_find(daemon, own_id(daemon))->device;
}

static bool device_is_registered(struct daemon *daemon)
{
	return own_device(daemon)->flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED;
}

static void notify_nodes(struct client *client, uint64_t context)
{
	const struct ring *ring = &client->daemon->ring;
	struct ipc_votes_nodelist event = {
		.context = context,
		.ring = { .nodeid = ring->members.ids[0], .seq = ring->seq },
		.n = ring->members.n,
	};

	memcpy(event.nodes, ring->members.ids, event.n * sizeof(*event.nodes));
	client_notify(client, VOTES_EVENT_NODELIST, &event,
		      SIZE_WITH(event, nodes, event.n), NULL, 0);
}

static void notify_quorum(struct client *client, uint64_t context)
{
	const struct votes *votes = &client->daemon->votes;
	struct ipc_votes_quorum event = {
		.quorate = votes->quorate,
		.context = context,
		.n = votes->n_voters,
	};

	for (unsigned int i = 0; i < votes->n_voters; i++) {
		event.nodes[i].nodeid = votes->voters[i].id;
		event.nodes[i].state = node_state(&votes->voters[i]);
	}
	if (device_is_registered(client->daemon))
		event.nodes[event.n++].nodeid = VOTEQUORUM_QDEVICE_NODEID;

	client_notify(client, VOTES_EVENT_QUORUM, &event,
		      SIZE_WITH(event, nodes, event.n), NULL, 0);
}

void votequorum_report_nodes(struct daemon *daemon)
{
	struct client *client;

	for_each_client(client, daemon)
		if (is_tracker(client))
			notify_nodes(client, client->context);
}

void votequorum_report(struct daemon *daemon)
{
	struct client *client;

	for_each_client(client, daemon)
		if (is_tracker(client))
			notify_quorum(client, client->context);
}

void votequorum_report_expected(struct daemon *daemon)
{
	struct ipc_votes_expected event = {
		.expected_votes = daemon->votes.expected,
	};
	struct client *client;

	for_each_client(client, daemon) {
		if (!is_tracker(client))
			continue;
		event.context = client->context;
		client_notify(client, VOTES_EVENT_EXPECTED, &event,
			      sizeof(event), NULL, 0);
	}
}

/* ---- votes ---- */

/* Return the name under which this or any other node has registered the device, or "". */
static const char *device_name(struct daemon *daemon)
{
	const struct votes *votes = &daemon->votes;

	if (device_is_registered(daemon))
		return own_device(daemon)->name;

	for (unsigned int i = 0; i < votes->n_voters; i++)
		if (votes->voters[i].is_member && *votes->voters[i].device.name)
			return votes->voters[i].device.name;
	return "";
}

static cs_error_t handle_getinfo(const struct call *call)
{
	const struct ipc_number *node = call->request;
	struct votequorum_info *info = call->response;
	struct daemon *daemon = call->daemon;
	const struct votes *votes = &daemon->votes;
	const struct voter *voter =
		votes_find(daemon, node->value ?: own_id(daemon));

	if (!voter)
		return CS_ERR_NOT_EXIST;

	info->node_id = voter->id;
	info->node_state = node_state(voter);
	info->node_votes = voter->votes;
	info->node_expected_votes = voter->is_member ? votes->expected :
						       voter->expected;
	info->highest_expected = votes->expected;
	info->total_votes = votes_present(daemon, voter);
	info->quorum = votes_needed(daemon, votes->expected);
	info->qdevice_votes = daemon->config->device.votes;
	strcpy(info->qdevice_name, device_name(daemon));

	info->flags = voter->device.flags;
	if (votes->quorate)
		info->flags |= VOTEQUORUM_INFO_QUORATE;
	if (daemon->config->two_node)
		info->flags |= VOTEQUORUM_INFO_TWONODE;
	if (daemon->config->wait_for_all)
		info->flags |= VOTEQUORUM_INFO_WAIT_FOR_ALL;
	if (daemon->config->tie_breaker)
		info->flags |= VOTEQUORUM_INFO_AUTO_TIE_BREAKER;
	return CS_OK;
}

static cs_error_t handle_setexpected(const struct call *call)
{
	const struct ipc_number *expected = call->request;
	struct daemon *daemon = call->daemon;
	uint32_t needed = votes_needed(daemon, expected->value);
	uint32_t present =
		votes_present(daemon, votes_find(daemon, own_id(daemon)));

	if (!expected->value || expected->value < present)
		return CS_ERR_INVALID_PARAM;
	if (daemon->votes.quorate && needed > present)
		return CS_ERR_INVALID_PARAM;

	if (daemon_is_isolated(daemon))
		return kernel_votes_force(daemon, expected->value);

	votes_send_expected(daemon, call->client, expected->value);
	return NO_RESPONSE;
}

static cs_error_t handle_setvotes(const struct call *call)
{
	const struct ipc_votes_set *request = call->request;
	struct daemon *daemon = call->daemon;
	const struct voter *voter = votes_find(daemon, request->node);
	uint64_t present =
		votes_present(daemon, votes_find(daemon, own_id(daemon)));

	if (!voter)
		return CS_ERR_NAME_NOT_FOUND;

	/* As in Corosync, the ring must have the quorum afterwards. */
	if (voter->is_member)
		present = present - voter->votes + request->votes;
	if (present < votes_needed(daemon, daemon->votes.expected))
		return CS_ERR_INVALID_PARAM;

	if (daemon_is_isolated(daemon)) {
		cs_error_t error = kernel_votes_check_alone(daemon);

		if (error != CS_OK)
			return error;
	}

	votes_send_node_votes(daemon, call->client, request->node,
			      request->votes, 0);
	return NO_RESPONSE;
}

static cs_error_t handle_trackstart(const struct call *call)
{
	const struct ipc_votes_track *request = call->request;
	struct client *client = call->client;

	if (request->flags & (CS_TRACK_CURRENT | CS_TRACK_CHANGES)) {
		notify_nodes(client, request->context);
		notify_quorum(client, request->context);
	}
	if (client->is_tracking)
		return CS_ERR_EXIST;

	client->context = request->context;
	client->is_tracking = request->flags &
			      (CS_TRACK_CHANGES | CS_TRACK_CHANGES_ONLY);
	return CS_OK;
}

static cs_error_t handle_trackstop(const struct call *call)
{
	if (!call->client->is_tracking)
		return CS_ERR_NOT_EXIST;

	call->client->is_tracking = false;
	return CS_OK;
}

/* ---- the quorum device ---- */

static bool name_is_valid(const char name[DEVICE_NAME_SIZE])
{
	return *name && memchr(name, '\0', DEVICE_NAME_SIZE);
}

/* Return CS_OK if the device is registered under @name. */
static cs_error_t check_device(struct daemon *daemon,
			       const char name[DEVICE_NAME_SIZE])
{
	if (!device_is_registered(daemon))
		return CS_ERR_NOT_EXIST;
	if (!name_is_valid(name) || strcmp(name, own_device(daemon)->name))
		return CS_ERR_INVALID_PARAM;
	return CS_OK;
}

static cs_error_t handle_device_register(const struct call *call)
{
	const struct ipc_device_name *request = call->request;
	struct daemon *daemon = call->daemon;
	const char *known = device_name(daemon);

	if (!daemon->config->device.votes)
		return CS_ERR_ACCESS;
	if (!name_is_valid(request->name))
		return CS_ERR_INVALID_PARAM;
	if (*known && strcmp(known, request->name))
		return CS_ERR_EXIST;

	if (!device_is_registered(daemon))
		votes_set_device(daemon, VOTEQUORUM_INFO_QDEVICE_REGISTERED,
				 request->name);
	return CS_OK;
}

static cs_error_t handle_device_unregister(const struct call *call)
{
	const struct ipc_device_name *request = call->request;
	cs_error_t error = check_device(call->daemon, request->name);

	if (error == CS_OK)
		votes_set_device(call->daemon, 0, "");
	return error;
}

static cs_error_t handle_device_update(const struct call *call)
{
	const struct ipc_device_update *request = call->request;
	struct daemon *daemon = call->daemon;
	cs_error_t error = check_device(daemon, request->old_name);

	if (error != CS_OK)
		return error;
	if (!name_is_valid(request->new_name))
		return CS_ERR_INVALID_PARAM;

	votes_set_device(daemon, own_device(daemon)->flags, request->new_name);
	return CS_OK;
}

static cs_error_t handle_device_poll(const struct call *call)
{
	const struct ipc_device_poll *request = call->request;
	cs_error_t error = check_device(call->daemon, request->name);
	struct ipc_ring_id ring = ring_id(call->daemon);

	if (error != CS_OK)
		return error;

	/* A vote is valid only for the ring for which the device has given it. */
	if (request->ring.nodeid != ring.node || request->ring.seq != ring.seq)
		return CS_ERR_MESSAGE_ERROR;

	votes_device_polled(call->daemon, request->cast_vote);
	return CS_OK;
}

/*
 * The flag would let a node share the vote that the device gives another node of its
 * ring. Two nodes in one ring have the quorum anyway, so it is only displayed.
 */
static cs_error_t handle_device_master_wins(const struct call *call)
{
	const struct ipc_device_master_wins *request = call->request;
	const struct device_state *device = own_device(call->daemon);
	cs_error_t error = check_device(call->daemon, request->name);
	uint32_t flags = device->flags & ~VOTEQUORUM_INFO_QDEVICE_MASTER_WINS;

	if (error != CS_OK)
		return error;

	if (request->allow)
		flags |= VOTEQUORUM_INFO_QDEVICE_MASTER_WINS;
	votes_set_device(call->daemon, flags, device->name);
	return CS_OK;
}

/* All responses but the first are VOTES_RESPONSE_STATUS, which is 0. */
static const struct request_type requests[] = {
	[VOTES_REQUEST_GETINFO] = {
		.handler = handle_getinfo,
		.response_id = VOTES_RESPONSE_GETINFO,
		.request_len = sizeof(struct ipc_number),
		.response_len = sizeof(struct votequorum_info),
	},
	[VOTES_REQUEST_SETEXPECTED] = {
		.handler = handle_setexpected,
		.request_len = sizeof(struct ipc_number),
		.sends = true,
	},
	[VOTES_REQUEST_SETVOTES] = {
		.handler = handle_setvotes,
		.request_len = sizeof(struct ipc_votes_set),
		.sends = true,
	},
	[VOTES_REQUEST_TRACKSTART] = {
		.handler = handle_trackstart,
		.request_len = sizeof(struct ipc_votes_track),
	},
	[VOTES_REQUEST_TRACKSTOP] = {
		.handler = handle_trackstop,
	},
	[VOTES_REQUEST_DEVICE_REGISTER] = {
		.handler = handle_device_register,
		.request_len = sizeof(struct ipc_device_name),
	},
	[VOTES_REQUEST_DEVICE_UNREGISTER] = {
		.handler = handle_device_unregister,
		.request_len = sizeof(struct ipc_device_name),
	},
	[VOTES_REQUEST_DEVICE_UPDATE] = {
		.handler = handle_device_update,
		.request_len = sizeof(struct ipc_device_update),
	},
	[VOTES_REQUEST_DEVICE_POLL] = {
		.handler = handle_device_poll,
		.request_len = sizeof(struct ipc_device_poll),
	},
	[VOTES_REQUEST_DEVICE_MASTER_WINS] = {
		.handler = handle_device_master_wins,
		.request_len = sizeof(struct ipc_device_master_wins),
	},
};

const struct service votequorum_service = {
	.name = "votequorum",
	.requests = requests,
	.n_requests = ARRAY_SIZE(requests),
	.reports_quorum = true,
};
