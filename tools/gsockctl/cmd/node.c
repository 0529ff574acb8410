// SPDX-License-Identifier: GPL-2.0
/* gsockctl node: show and change the settings of the local node. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "cmd/node.h"
#include "args.h"
#include "conf.h"
#include "print.h"
#include "versions.h"
#include "wait.h"
#include "cmd/epoch.h"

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
		puts("standalone    off, because the host belongs to a cluster");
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
	int ret = args_count(cmd, 0, 0, "");
	struct gsock_ctx *ctx;

	if (!ret)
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
	int ms, ret = args_count(cmd, 0, 0, "");
	struct gsock_ctx *ctx;

	if (!ret)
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

/* ---- set ---- */

/*
 * The settings and their ranges. A maximum of 0 means that the value is a word.
 * @initial is the value of a new node, or NULL if restore keeps the current one.
 */
static const struct {
	const char *word;
	int attr;
	uint64_t min;
	uint64_t max;
	const char *initial;
} settings[] = {
	{ "id", GSOCK_A_NODE_ID, 1, 2147483647, NULL },
	{ "cluster", GSOCK_A_NODE_CLUSTER, 0, 0, "default" },
	{ "votes", GSOCK_A_NODE_VOTES, 0, 16, "1" },
	{ "expected-votes", GSOCK_A_NODE_EXPECTED_VOTES, 0, 4096, "0" },
	{ "partition", GSOCK_A_NODE_PARTITION, 0, 0, "primary" },
	{ "heartbeat", GSOCK_A_NODE_HEARTBEAT_MS, 10, 10000, "100" },
	{ "detect", GSOCK_A_NODE_DETECT_MS, 30, 60000, "1200" },
	{ "standalone", GSOCK_A_NODE_STANDALONE, 0, 0, NULL },
	{ "epoch-floor", GSOCK_A_NODE_EPOCH_FLOOR, 0, EPOCH_FLOOR_MAX, NULL },
	{ "epoch-limit", GSOCK_A_NODE_EPOCH_LIMIT, 0, INT64_MAX, NULL },
	{ "version", GSOCK_A_NODE_VERSION, 1, 255, "auto" },
};

#define N_SETTINGS (sizeof(settings) / sizeof(settings[0]))

static int fill_num(const struct cmd *cmd, struct gsock_settings *set, int attr,
		    uint64_t value)
{
	int err = gsock_settings_put_num(set, attr, value);

	if (cmd->conf)
		cmd->conf->settings[attr] =
			(struct setting){ value, cmd->line };
	return err ? errno_error(cmd, err) : 0;
}

static int fill_partition(const struct cmd *cmd, struct gsock_settings *set,
			  const char *value)
{
	uint32_t i;

	for (i = 0; i <= GSOCK_PARTITION_NONE; i++)
		if (!strcmp(value, partition_name(i)))
			return fill_num(cmd, set, GSOCK_A_NODE_PARTITION, i);
	return usage_error(cmd, "partition: '%s' is not primary or none",
			   value);
}

static int fill_standalone(const struct cmd *cmd, struct gsock_settings *set,
			   const char *value)
{
	enum gsock_standalone mode;

	if (!strcmp(value, "on"))
		mode = GSOCK_STANDALONE_ON;
	else if (!strcmp(value, "off"))
		mode = GSOCK_STANDALONE_OFF;
	else if (!strcmp(value, "auto"))
		mode = GSOCK_STANDALONE_AUTO;
	else
		return usage_error(
			cmd, "standalone: '%s' is not on, off or auto", value);

	if (cmd->conf)
		cmd->conf->standalone_line =
			mode == GSOCK_STANDALONE_OFF ? 0 : cmd->line;
	return fill_num(cmd, set, GSOCK_A_NODE_STANDALONE, mode);
}

static int fill_setting(const struct cmd *cmd, struct gsock_settings *set,
			size_t i, const char *value)
{
	char errbuf[PARSE_ERR_MAX];
	const char *bad = NULL;
	uint64_t num = 0;
	int ret;

	if (settings[i].attr == GSOCK_A_NODE_PARTITION)
		return fill_partition(cmd, set, value);
	if (settings[i].attr == GSOCK_A_NODE_STANDALONE)
		return fill_standalone(cmd, set, value);
	if (settings[i].attr == GSOCK_A_NODE_ID && cmd->conf)
		cmd->conf->id_line = cmd->line;
	if (!settings[i].max)
		bad = parse_cluster(value);
	else if (settings[i].attr != GSOCK_A_NODE_VERSION ||
		 strcmp(value, "auto"))
		bad = parse_num64(value, settings[i].min, settings[i].max, &num,
				  errbuf);
	if (bad)
		return usage_error(cmd, "%s: '%s' %s", settings[i].word, value,
				   bad);
	if (settings[i].max)
		return fill_num(cmd, set, settings[i].attr, num);
	ret = gsock_settings_put_str(set, settings[i].attr, value);
	return ret ? errno_error(cmd, ret) : 0;
}

int node_default_settings(const struct cmd *cmd, struct gsock_settings *set)
{
	int ret = 0;
	size_t i;

	for (i = 0; !ret && i < N_SETTINGS; i++)
		if (settings[i].initial)
			ret = fill_setting(cmd, set, i, settings[i].initial);
	return ret;
}

/* Attribute an error to the later line of two settings that contradict each other. */
static const struct cmd *conflict(struct cmd *cmd, int a, int b)
{
	const struct setting *s = cmd->conf->settings;

	snprintf(cmd->name, sizeof(cmd->name), "node set");
	cmd->line = MAX(s[a].line, s[b].line);
	return cmd;
}

int node_check_settings(struct cmd *cmd)
{
	const struct setting *s = cmd->conf->settings;
	unsigned int heartbeat = s[GSOCK_A_NODE_HEARTBEAT_MS].value;
	unsigned int detect = s[GSOCK_A_NODE_DETECT_MS].value;
	unsigned int expected = s[GSOCK_A_NODE_EXPECTED_VOTES].value;
	unsigned int votes = s[GSOCK_A_NODE_VOTES].value;

	if (detect < 3 * heartbeat)
		return usage_error(
			conflict(cmd, GSOCK_A_NODE_HEARTBEAT_MS,
				 GSOCK_A_NODE_DETECT_MS),
			"detect %u is less than 3 heartbeats of %u ms: set "
			"detect to %u or more, or lower heartbeat",
			detect, heartbeat, 3 * heartbeat);
	if (votes > 1 && !expected &&
	    s[GSOCK_A_NODE_PARTITION].value != GSOCK_PARTITION_NONE)
		return usage_error(conflict(cmd, GSOCK_A_NODE_VOTES,
					    GSOCK_A_NODE_EXPECTED_VOTES),
				   "votes: more than one vote needs "
				   "expected-votes, the total of all nodes");
	if (expected && expected < votes && !s[GSOCK_A_NODE_FORCE].value)
		return usage_error(conflict(cmd, GSOCK_A_NODE_VOTES,
					    GSOCK_A_NODE_EXPECTED_VOTES),
				   "expected-votes %u is less than the %u "
				   "votes of this node: correct either",
				   expected, votes);
	if (expected && s[GSOCK_A_NODE_STANDALONE].value)
		return usage_error(conflict(cmd, GSOCK_A_NODE_STANDALONE,
					    GSOCK_A_NODE_EXPECTED_VOTES),
				   "a standalone node has no expected-votes: "
				   "delete either setting");
	return 0;
}

bool node_votes_raised(const struct gsock_rec *node)
{
	uint64_t set = gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES);

	/* A suspended node also counts the votes of its last view. */
	return set && set < gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_LOCAL) &&
	       (!gsock_rec_num(node, GSOCK_A_NODE_EPOCH) ||
		gsock_rec_num(node, GSOCK_A_NODE_STATE) !=
			GSOCK_NODE_STATE_SUSPENDED);
}

/* Return the expected votes that the weight of @node needs, if fewer are set; else 0. */
static unsigned int weight_needs(const struct gsock_rec *node,
				 const struct conf *conf)
{
	unsigned int votes = gsock_rec_num(node, GSOCK_A_NODE_VOTES);
	unsigned int total = votes + conf_count_others(conf);

	if (votes < 2 || gsock_rec_num(node, GSOCK_A_NODE_FORCE) ||
	    gsock_rec_num(node, GSOCK_A_NODE_PARTITION) == GSOCK_PARTITION_NONE)
		return 0;
	if (gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES) >= total)
		return 0;
	return total;
}

#define WEIGHT_TEXT                                                    \
	"this node and its peers have at least %u votes, and a lower " \
	"expected-votes permits a split brain: correct votes or "      \
	"expected-votes"

void node_warn_votes(struct gsock_ctx *ctx)
{
	struct conf *conf = check_alloc(calloc(1, sizeof(*conf)));
	struct gsock_rec *node = NULL;
	bool known = !gsock_node_get(ctx, &node) &&
		     !conf_read(conf, ctx, false);

	/* Without a bearer, the node's own address counts as a peer. */
	if (known && conf->bearers.n && weight_needs(node, conf))
		fprintf(stderr, "gsockctl: warning: " WEIGHT_TEXT "\n",
			weight_needs(node, conf));
	else if (known && node_votes_raised(node))
		fprintf(stderr,
			"gsockctl: warning: expected-votes is %" PRIu64
			", but %" PRIu64
			" nodes are configured; the higher number applies: "
			"correct the setting or the peers\n",
			gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES),
			gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_LOCAL));
	gsock_rec_free(node);
	conf_free(conf);
	free(conf);
}

int node_check_weight(const struct cmd *cmd, struct gsock_ctx *ctx,
		      const struct conf *conf)
{
	struct gsock_rec *node;
	int err = gsock_node_get(ctx, &node);
	unsigned int total;

	if (err)
		return kernel_error(cmd, ctx, err);
	total = weight_needs(node, conf);
	gsock_rec_free(node);
	if (!total)
		return 0;
	return refusal(cmd, WEIGHT_TEXT, total);
}

int node_check_quorum(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	struct gsock_rec *node;
	int err = gsock_node_get(ctx, &node);
	bool lost;

	if (err)
		return kernel_error(cmd, ctx, err);
	lost = gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_DECIDED) &&
	       !gsock_rec_num(node, GSOCK_A_NODE_QUORATE);
	gsock_rec_free(node);
	if (!lost)
		return 0;
	return refusal(
		cmd, "this node has lost its quorum, and adding or deleting a "
		     "node now permits a split brain: wait for the quorum; if "
		     "the other nodes are not running, see \"Recovering\" in "
		     "gsockctl(8), or use --force");
}

int node_parse_settings(const struct cmd *cmd, struct gsock_settings *set)
{
	struct keyword words[N_SETTINGS] = {};
	size_t i;
	int ret;

	for (i = 0; i < N_SETTINGS; i++)
		words[i].word = settings[i].word;
	ret = args_keywords(cmd, 0, words, N_SETTINGS);
	for (i = 0; !ret && i < N_SETTINGS; i++)
		if (words[i].given)
			ret = fill_setting(cmd, set, i, words[i].value);
	if (ret || !cmd->force)
		return ret;
	return fill_num(cmd, set, GSOCK_A_NODE_FORCE, 1);
}

/* Warn if the version was set too late to permit a rollback. */
static void warn_version(struct gsock_ctx *ctx)
{
	struct gsock_rec *node = NULL;
	struct versions own;

	if (gsock_node_get(ctx, &node))
		return;
	own = versions_of_node(node);
	if (own.set && own.set < own.decided &&
	    !gsock_rec_num(node, GSOCK_A_NODE_STANDALONE))
		fprintf(stderr, "gsockctl: warning: " VERSION_LATE_TEXT "\n",
			own.set, own.decided);
	gsock_rec_free(node);
}

int node_set(struct cmd *cmd)
{
	struct gsock_ctx *ctx = NULL;
	struct gsock_settings *set;
	int ret;

	if (!cmd->argc)
		return usage_error(cmd, "no setting is given");
	check_alloc(gsock_settings_new(&set) ? NULL : set);
	ret = node_parse_settings(cmd, set);
	if (!ret)
		ret = open_ctx(cmd, &ctx);
	if (!ret) {
		ret = gsock_node_set(ctx, set);
		if (ret)
			ret = kernel_error(cmd, ctx, ret);
		else
			warn_version(ctx);
	}
	gsock_ctx_free(ctx);
	gsock_settings_free(set);
	return ret;
}
