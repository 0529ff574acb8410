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
	{ "total_votes", GSOCK_A_NODE_TOTAL_VOTES, FIELD_NUM },
	{ "cluster_votes", GSOCK_A_NODE_CLUSTER_VOTES, FIELD_NUM },
	{ "bootstrap_expect", GSOCK_A_NODE_BOOTSTRAP_EXPECT, FIELD_NUM },
	{ "bootstrap_hosts", GSOCK_A_NODE_BOOTSTRAP_HOSTS, FIELD_NUM },
	{ "standalone", GSOCK_A_NODE_STANDALONE, FIELD_BOOL },
	{ "configured", GSOCK_A_NODE_CONFIGURED, FIELD_BOOL },
	{ "epoch_floor", GSOCK_A_NODE_EPOCH_FLOOR, FIELD_ID },
	{ "epoch_limit", GSOCK_A_NODE_EPOCH_LIMIT, FIELD_ID },
	{ "max_epoch", GSOCK_A_NODE_MAX_EPOCH, FIELD_ID },
	{ "version", GSOCK_A_NODE_VERSION, FIELD_NUM },
	{ "version_min", GSOCK_A_NODE_VERSION_MIN, FIELD_NUM },
	{ "version_max", GSOCK_A_NODE_VERSION_MAX, FIELD_NUM },
	{ "version_decided", GSOCK_A_NODE_VERSION_DECIDED, FIELD_NUM },
	{ "heartbeat_ms", GSOCK_A_NODE_HEARTBEAT_MS, FIELD_NUM },
	{ "detect_ms", GSOCK_A_NODE_DETECT_MS, FIELD_NUM },
	{ "dscp", GSOCK_A_NODE_DSCP, FIELD_NUM },
	{ "bulk_dscp", GSOCK_A_NODE_BULK_DSCP, FIELD_NUM },
	{ "addr_family", GSOCK_A_NODE_ADDR_FAMILY, FIELD_NUM },
	{ "groups", GSOCK_A_NODE_GROUPS, FIELD_OPT_NUM },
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

static const char *quorum_word(const struct gsock_rec *node)
{
	if (!gsock_rec_num(node, GSOCK_A_NODE_EPOCH))
		return "no";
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
	uint64_t expect = gsock_rec_num(node, GSOCK_A_NODE_BOOTSTRAP_EXPECT);
	char votes[VOTES_TEXT_MAX];

	printf("quorum        %s: %s\n", quorum_word(node),
	       votes_text(node, votes));
	if (expect)
		printf("settings      bootstrap-expect %" PRIu64 "\n", expect);

	if (gsock_rec_num(node, GSOCK_A_NODE_STANDALONE))
		puts("standalone    on");
	else if (!gsock_rec_num(node, GSOCK_A_NODE_CONFIGURED))
		puts("configured    no; see gsockctl status");
}

static void show_dscp(const struct gsock_rec *node)
{
	uint64_t dscp = gsock_rec_num(node, GSOCK_A_NODE_DSCP);
	uint64_t bulk_dscp = gsock_rec_num(node, GSOCK_A_NODE_BULK_DSCP);

	if (dscp || bulk_dscp)
		printf("dscp          %" PRIu64 ", for bulk traffic %" PRIu64
		       "\n",
		       dscp, bulk_dscp);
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

/* Return a peer of the node with incarnation @inc whose attribute @attr is not 0. */
static const struct gsock_rec *find_peer_with(const struct gsock_rec *peer,
					      uint64_t inc, int attr)
{
	for (; peer; peer = gsock_rec_next(peer))
		if (gsock_rec_num(peer, GSOCK_A_PEER_INC) == inc &&
		    gsock_rec_num(peer, attr))
			return peer;
	return NULL;
}

/* Add the last two cells for another node: its versions, and its relay if it has one. */
static void show_peer_cells(struct table *t, const struct gsock_rec *peers,
			    uint64_t inc)
{
	char versions[VERSIONS_TEXT_MAX], path[PATH_TEXT_MAX];
	const struct gsock_rec *up, *relayed;

	up = find_peer_with(peers, inc, GSOCK_A_PEER_UP);
	table_cell(t, "%s",
		   up ? versions_text(versions_of_peer(up), versions) : "-");

	relayed = find_peer_with(peers, inc, GSOCK_A_PEER_RELAY);
	table_cell(t, "%s", relayed ? path_reason_text(relayed, path) : "");
}

static struct table *new_view_table(bool details)
{
	struct table *t = table_new(details ? 7 : 6);

	table_cell(t, "  rank");
	table_cell(t, "node");
	table_cell(t, "host");
	table_cell(t, "votes");
	if (details)
		table_cell(t, "incarnation");
	table_cell(t, "speaks");
	table_cell(t, "%s", "");
	return t;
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
	t = new_view_table(details);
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

		if (self) {
			table_cell(t, "%s",
				   versions_text(versions_of_node(node), text));
			table_cell(t, "* this node");
		} else {
			show_peer_cells(t, peers, inc);
		}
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
	printf("heartbeat     %" PRIu64 " ms, detection after %" PRIu64 " ms\n",
	       gsock_rec_num(node, GSOCK_A_NODE_HEARTBEAT_MS),
	       gsock_rec_num(node, GSOCK_A_NODE_DETECT_MS));
	show_dscp(node);
	show_version(node);
	if (gsock_rec_has(node, GSOCK_A_NODE_GROUPS))
		printf("groups        %" PRIu64 "\n",
		       gsock_rec_num(node, GSOCK_A_NODE_GROUPS));
	else
		puts("groups        unknown");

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

enum { FORGET_POLL_MS = 50, FORGET_TIMEOUT_MS = 10000 };

/* Wait until no group waits for absent nodes any more. Return the exit status. */
static int confirm_forget(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	struct gsock_rec *node;
	bool waiting;
	int ms, err;

	for (ms = 0; ms < FORGET_TIMEOUT_MS; ms += FORGET_POLL_MS) {
		err = gsock_node_get(ctx, &node);
		if (err)
			return kernel_error(cmd, ctx, err);
		waiting = gsock_rec_num(node, GSOCK_A_NODE_AWAITS_DONORS);
		gsock_rec_free(node);

		if (!waiting)
			return EXIT_OK;
		wait_ms(-1, FORGET_POLL_MS);
	}
	return refusal(cmd, "not confirmed within 10 seconds, or the view has "
			    "changed: see gsockctl status");
}

int node_forget(struct cmd *cmd)
{
	struct gsock_ctx *ctx;
	int err, ret;

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	err = gsock_node_forget(ctx);
	ret = err ? kernel_error(cmd, ctx, err) : confirm_forget(cmd, ctx);
	gsock_ctx_free(ctx);
	return ret;
}
