// SPDX-License-Identifier: LGPL-2.1-or-later
/* The calls of the services Cluster, Maintenance and Auth that have a meaning here. */
#include "api/api.h"
#include "api/methods.h"
#include "backend/members.h"

static void handle_members(struct rpc *rpc, const void *request)
{
	Etcd__MemberListResponse response = ETCD__MEMBER_LIST_RESPONSE__INIT;

	/* As in etcd, this header has no revision. */
	response.header = new_header(&rpc->arena, 0);
	response.n_members = members_list(&rpc->arena, &response.members);
	rpc_reply(rpc, &response);
}

static void respond_status(void *arg, const struct gsock_result *status)
{
	Etcd__StatusResponse response = ETCD__STATUS_RESPONSE__INIT;
	int64_t revision = store_revision();
	Etcd__Member **members;
	struct rpc *rpc = arg;

	/* The gateways are equals, but clients look the leader up in the member list. */
	members_list(&rpc->arena, &members);
	response.leader = members[0]->id;

	/* Tools take a difference between the sizes for a reason to defragment. */
	response.dbsize = store_size_of(status);
	response.dbsizeinuse = response.dbsize;

	response.header = new_header(&rpc->arena, revision);
	response.version = ETCD_VERSION;
	response.raftterm = RAFT_TERM;
	response.raftindex = revision;
	response.raftappliedindex = revision;
	rpc_reply(rpc, &response);
}

static void revision_was_read(struct rpc *rpc,
			      const struct gsock_kv_result *result)
{
	if (store_read_status(respond_status, rpc))
		rpc_finish(rpc, &status_too_many_requests);
}

static void handle_status(struct rpc *rpc, const void *request)
{
	unary_submit(rpc, NULL, 0, revision_was_read);
}

static void release_status(struct rpc *rpc)
{
	store_cancel_status(rpc);
	unary_release(rpc);
}

/* A full store resumes by itself, so no alarm is ever active. */
static void handle_alarm(struct rpc *rpc, const void *request)
{
	Etcd__AlarmResponse response = ETCD__ALARM_RESPONSE__INIT;
	const Etcd__AlarmRequest *alarm = request;

	if (alarm->action == ETCD__ALARM_REQUEST__ALARM_ACTION__ACTIVATE) {
		rpc_finish(rpc, status_of(CODE_UNIMPLEMENTED,
					  "alarms cannot be raised: limit the "
					  "store with 'gsock store quota'"));
		return;
	}

	response.header = new_header(&rpc->arena, store_revision());
	rpc_reply(rpc, &response);
}

/* The replicas return free space by themselves. */
static void handle_defragment(struct rpc *rpc, const void *request)
{
	Etcd__DefragmentResponse response = ETCD__DEFRAGMENT_RESPONSE__INIT;

	rpc_reply(rpc, &response);
}

static void handle_auth_status(struct rpc *rpc, const void *request)
{
	Etcd__AuthStatusResponse response = ETCD__AUTH_STATUS_RESPONSE__INIT;

	/* This is the revision of an etcd that has never had users. */
	response.authrevision = 1;
	response.header = new_header(&rpc->arena, store_revision());
	rpc_reply(rpc, &response);
}

const struct method members_method =
	UNARY_METHOD(member_list_request, handle_members);
const struct method status_method = {
	.request = &etcd__status_request__descriptor,
	.state_size = sizeof(struct unary),
	.handle = handle_status,
	.release = release_status,
};
const struct method alarm_method = UNARY_METHOD(alarm_request, handle_alarm);
const struct method defragment_method =
	UNARY_METHOD(defragment_request, handle_defragment);
const struct method auth_status_method =
	UNARY_METHOD(auth_status_request, handle_auth_status);
