// SPDX-License-Identifier: GPL-2.0
/* gsockctl node: the verbs show and forget. */
#include <inttypes.h>
#include <stdio.h>
#include "cmd/node.h"
#include "args.h"
#include "print.h"
#include "versions.h"
#include "wait.h"

static const struct field node_fields[] = {
	{ "id", GSOCK_A_NODE_ID, FIELD_NUM },
	{ "incarnation", GSOCK_A_NODE_INC, FIELD_ID },
	{ "host", GSOCK_A_NODE_HOST, FIELD_STR },
	{ "cluster", GSOCK_A_NODE_CLUSTER, FIELD_STR },
	{ "state", GSOCK_A_NODE_STATE, FIELD_STATE },
	{ "reason", GSOCK_A_NODE_REASON, FIELD_NODE_REASON },
	{ "reason_text", GSOCK_A_NODE_REASON, FIELD_NODE_TEXT },
	{ "epoch", GSOCK_A_NODE_EPOCH, FIELD_ID },
	{ "prev_epoch", GSOCK_A_NODE_PREV_EPOCH, FIELD_ID },
	{ "quorate", GSOCK_A_NODE_QUORATE, FIELD_BOOL },
	{ "votes", GSOCK_A_NODE_VOTES, FIELD_NUM },
	{ "expected_votes", GSOCK_A_NODE_EXPECTED_VOTES, FIELD_NUM },
	{ "expected_decided", GSOCK_A_NODE_EXPECTED_DECIDED, FIELD_NUM },
	{ "total_votes", GSOCK_A_NODE_TOTAL_VOTES, FIELD_NUM },
	{ "quorum_base", GSOCK_A_NODE_QUORUM_BASE, FIELD_NUM },
	{ "expected_local", GSOCK_A_NODE_EXPECTED_LOCAL, FIELD_NUM },
	{ "partition", GSOCK_A_NODE_PARTITION, FIELD_PARTITION },
	{ "standalone", GSOCK_A_NODE_STANDALONE, FIELD_BOOL },
	{ "standalone_auto", GSOCK_A_NODE_STANDALONE_AUTO, FIELD_BOOL },
	{ "forced", GSOCK_A_NODE_FORCE, FIELD_BOOL },
	{ "epoch_floor", GSOCK_A_NODE_EPOCH_FLOOR, FIELD_ID },
	{ "epoch_limit", GSOCK_A_NODE_EPOCH_LIMIT, FIELD_ID },
	{ "max_epoch", GSOCK_A_NODE_MAX_EPOCH, FIELD_ID },
	{ "version", GSOCK_A_NODE_VERSION, FIELD_NUM },
	{ "version_min", GSOCK_A_NODE_VERSION_MIN, FIELD_NUM },
	{ "version_max", GSOCK_A_NODE_VERSION_MAX, FIELD_NUM },
	{ "version_decided", GSOCK_A_NODE_VERSION_DECIDED, FIELD_NUM },
	{ "heartbeat_ms", GSOCK_A_NODE_HEARTBEAT_MS, FIELD_NUM },
	{ "detect_ms", GSOCK_A_NODE_DETECT_MS, FIELD_NUM },
	{ "addr_family", GSOCK_A_NODE_ADDR_FAMILY, FIELD_NUM },
	{ "groups", GSOCK_A_NODE_GROUPS, FIELD_NUM },
	{ "awaits_donors", GSOCK_A_NODE_AWAITS_DONORS, FIELD_BOOL },
	{ "ballots", GSOCK_A_NODE_BALLOTS, FIELD_NUM },
	{ "view_changes", GSOCK_A_NODE_VIEW_CHANGES, FIELD_NUM },
	{}
};

static const struct field view_node_fields[] = {
	{ "id", GSOCK_A_NODE_ID, FIELD_NUM },
	{ "incarnation", GSOCK_A_NODE_INC, FIELD_ID },
	{ "host", GSOCK_A_NODE_HOST, FIELD_STR },
	{ "votes", GSOCK_A_NODE_VOTES, FIELD_NUM },
	{}
};

/* Return "yes" or "no", or "none" if no votes are expected and quorums do not apply. */
static const char *quorum_word(const struct gsock_rec *node)
{
	if (!gsock_rec_num(node, GSOCK_A_NODE_EPOCH))
		return "no";
	if (!gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_DECIDED))
		return "none";
	return gsock_rec_num(node, GSOCK_A_NODE_QUORATE) ? "yes" : "no";
}

struct json_object *node_json(const struct gsock_rec *node)
{
	struct json_object *obj = rec_json(node, node_fields);

	json_object_object_add(obj, "nodes",
			       recs_json(gsock_rec_nested(node),
					 view_node_fields));
	return obj;
}

static void show_quorum(const struct gsock_rec *node)
{
	uint64_t set = gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES);
	char votes[VOTES_TEXT_MAX];

	printf("quorum        %s: %s\n", quorum_word(node),
	       votes_text(node, gsock_rec_num(node, GSOCK_A_NODE_QUORUM_BASE),
			  votes));
	printf("settings      votes %" PRIu64 ", expected-votes %" PRIu64
	       "%s\n",
	       gsock_rec_num(node, GSOCK_A_NODE_VOTES), set,
	       !set ? " (one for each node configured)" :
	       gsock_rec_num(node, GSOCK_A_NODE_FORCE) ? " (forced)" :
							 "");
	if (gsock_rec_num(node, GSOCK_A_NODE_STANDALONE))
		puts("standalone    on");
	else if (suspended_by_host(node))
		puts("standalone    off, because the host belongs to a "
		     "cluster");
}

static void show_version(const struct gsock_rec *node)
{
	struct versions own = versions_of_node(node);
	char text[VERSIONS_TEXT_MAX];

	if (own.decided)
		printf("version       %u", own.decided);
	else
		printf("version       none");
	printf("; this node speaks %s\n", versions_text(own, text));
}

/* Add a cell with the versions of the node with incarnation @inc among @peers. */
static void show_peer_versions(struct table *t, const struct gsock_rec *peers,
			       uint64_t inc)
{
	char text[VERSIONS_TEXT_MAX];

	while (peers && !(gsock_rec_num(peers, GSOCK_A_PEER_UP) &&
			  gsock_rec_num(peers, GSOCK_A_PEER_INC) == inc))
		peers = gsock_rec_next(peers);
	table_cell(t, "%s",
		   peers ? versions_text(versions_of_peer(peers), text) : "-");
}

static void show_peer_relay(struct table *t, const struct gsock_rec *peers,
			    uint64_t inc)
{
	char text[PATH_TEXT_MAX];

	while (peers && !(gsock_rec_num(peers, GSOCK_A_PEER_RELAY) &&
			  gsock_rec_num(peers, GSOCK_A_PEER_INC) == inc))
		peers = gsock_rec_next(peers);
	table_cell(t, "%s", peers ? path_reason_text(peers, text) : "");
}

/* Print the nodes of the view in rank order, and mark the local node with a star. */
static void show_view(const struct gsock_rec *node,
		      const struct gsock_rec *peers, bool details)
{
	struct gsock_rec *entry = gsock_rec_nested(node);
	char text[VERSIONS_TEXT_MAX];
	struct table *t;
	int rank = 0;

	if (!entry) {
		puts("view          none");
		return;
	}
	puts("view");
	t = table_new(6 + details);
	table_cell(t, "  rank");
	table_cell(t, "node");
	table_cell(t, "host");
	table_cell(t, "votes");
	if (details)
		table_cell(t, "incarnation");
	table_cell(t, "speaks");
	table_cell(t, "%s", "");
	for (; entry; entry = gsock_rec_next(entry)) {
		uint64_t id = gsock_rec_num(entry, GSOCK_A_NODE_ID);
		uint64_t inc = gsock_rec_num(entry, GSOCK_A_NODE_INC);
		bool self = id == gsock_rec_num(node, GSOCK_A_NODE_ID) &&
			    inc == gsock_rec_num(node, GSOCK_A_NODE_INC);

		table_cell(t, "  %d", rank++);
		table_cell(t, "%" PRIu64, id);
		table_cell(t, "%s", host_text(entry, GSOCK_A_NODE_HOST));
		table_cell(t, "%" PRIu64,
			   gsock_rec_num(entry, GSOCK_A_NODE_VOTES));
		if (details)
			table_cell(t, "%" PRIu64, inc);
		if (self)
			table_cell(t, "%s",
				   versions_text(versions_of_node(node), text));
		else
			show_peer_versions(t, peers, inc);
		if (self)
			table_cell(t, "* this node");
		else
			show_peer_relay(t, peers, inc);
	}
	table_print(t);
}

static void show_epoch(const struct gsock_rec *node)
{
	uint64_t before = gsock_rec_num(node, GSOCK_A_NODE_PREV_EPOCH);

	printf("epoch         %" PRIu64,
	       gsock_rec_num(node, GSOCK_A_NODE_EPOCH));
	if (before)
		printf(" after %" PRIu64, before);
	puts("");
}

/* Print the values that only -d shows. */
static void show_node_details(const struct gsock_rec *node)
{
	printf("incarnation   %" PRIu64 "\n",
	       gsock_rec_num(node, GSOCK_A_NODE_INC));
	show_epoch(node);
	printf("view changes  %" PRIu64 ", ballots started here %" PRIu64 "\n",
	       gsock_rec_num(node, GSOCK_A_NODE_VIEW_CHANGES),
	       gsock_rec_num(node, GSOCK_A_NODE_BALLOTS));
	printf("family        %" PRIu64 "\n",
	       gsock_rec_num(node, GSOCK_A_NODE_ADDR_FAMILY));
}

static void show_node(const struct gsock_rec *node,
		      const struct gsock_rec *peers, bool details)
{
	const char *host = gsock_rec_str(node, GSOCK_A_NODE_HOST);
	char reason[REASON_TEXT_MAX];

	node_reason_text(node, reason);
	printf("node          %" PRIu64 "%s%s\n",
	       gsock_rec_num(node, GSOCK_A_NODE_ID), *host ? " on " : "", host);
	printf("cluster       %s\n", gsock_rec_str(node, GSOCK_A_NODE_CLUSTER));
	printf("state         %s%s%s\n",
	       gsock_node_state_name(gsock_rec_num(node, GSOCK_A_NODE_STATE)),
	       *reason ? ": " : "", reason);
	show_quorum(node);
	printf("partition     %s\n",
	       partition_name(gsock_rec_num(node, GSOCK_A_NODE_PARTITION)));
	printf("heartbeat     %" PRIu64 " ms, detection after %" PRIu64 " ms\n",
	       gsock_rec_num(node, GSOCK_A_NODE_HEARTBEAT_MS),
	       gsock_rec_num(node, GSOCK_A_NODE_DETECT_MS));
	show_version(node);
	printf("groups        %" PRIu64 "\n",
	       gsock_rec_num(node, GSOCK_A_NODE_GROUPS));
	if (details)
		show_node_details(node);
	show_view(node, peers, details);
}

int node_show(struct cmd *cmd)
{
	struct gsock_rec *node = NULL, *peers = NULL;
	struct gsock_ctx *ctx;
	int ret;

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;
	ret = gsock_node_get(ctx, &node);
	if (!ret && !cmd->json)
		ret = gsock_peer_list(ctx, &peers);
	if (ret)
		ret = kernel_error(cmd, ctx, ret);
	else if (cmd->json)
		json_show(node_json(node));
	else
		show_node(node, peers, cmd->details);
	gsock_rec_free(node);
	gsock_rec_free(peers);
	gsock_ctx_free(ctx);
	return ret;
}

/* ---- forget ---- */

/* Return 1 if groups may still wait for absent nodes, else 0, or -errno. */
static int awaits_donors(struct gsock_ctx *ctx)
{
	struct gsock_rec *node;
	int ret = gsock_node_get(ctx, &node);

	if (!ret)
		ret = gsock_rec_num(node, GSOCK_A_NODE_AWAITS_DONORS);
	gsock_rec_free(node);
	return ret;
}

int node_forget(struct cmd *cmd)
{
	enum { POLL_MS = 50, TIMEOUT_MS = 10000 };
	struct gsock_ctx *ctx;
	int ms, ret;

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;
	ret = gsock_node_forget(ctx);
	for (ms = 0; !ret && ms < TIMEOUT_MS && (ret = awaits_donors(ctx)) > 0;
	     ms += POLL_MS)
		ret = wait_ms(-1, POLL_MS);
	if (ret)
		ret = kernel_error(cmd, ctx, ret);
	else if (ms >= TIMEOUT_MS)
		ret = refusal(cmd, "not confirmed within 10 seconds, or the "
				   "view has changed: see gsockctl status");
	gsock_ctx_free(ctx);
	return ret;
}
