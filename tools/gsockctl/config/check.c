// SPDX-License-Identifier: GPL-2.0
/*
 * Checks of a configuration as a whole: its lines against each other, and its
 * votes.
 *
 * Unless the expected votes are set, a node counts one for itself and for each
 * node among its peers. That count is too low if a node's weight, its own
 * votes, is more than 1.
 *
 * The setting force makes the kernel accept votes that it would otherwise
 * refuse.
 */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include "config/check.h"
#include "args.h"
#include "versions.h"

/* The kernel demands a detection time of at least this many heartbeat intervals. */
#define DETECT_HEARTBEATS_MIN 3

/* ---- the lines of a file ---- */

/* Attribute an error to the later line of two settings that contradict each other. */
static const struct cmd *blame_later(struct cmd *cmd, const struct setting *a,
				     const struct setting *b)
{
	cmd_set_name(cmd, "node", "set");
	cmd->line = MAX(a->line, b->line);
	return cmd;
}

/*
 * Check the settings as the kernel would on a new node. Its own verdict would come too
 * late: status must tell now whether the file will work at the next boot.
 * The settings that the file omits have their defaults in @attr, with the line 0.
 */
static int check_settings(struct cmd *cmd, const struct setting *attr)
{
	const struct setting *heartbeat = &attr[GSOCK_A_NODE_HEARTBEAT_MS];
	const struct setting *detect = &attr[GSOCK_A_NODE_DETECT_MS];
	const struct setting *votes = &attr[GSOCK_A_NODE_VOTES];
	const struct setting *expected = &attr[GSOCK_A_NODE_EXPECTED_VOTES];
	const struct setting *standalone = &attr[GSOCK_A_NODE_STANDALONE];
	uint64_t detect_min = DETECT_HEARTBEATS_MIN * heartbeat->value;

	if (detect->value < detect_min)
		return usage_error(blame_later(cmd, heartbeat, detect),
				   "detect %" PRIu64
				   "ms is less than 3 heartbeats of %" PRIu64
				   "ms: set detect to %" PRIu64
				   "ms or more, or lower heartbeat",
				   detect->value, heartbeat->value, detect_min);

	if (!expected->value && votes->value > 1)
		return usage_error(blame_later(cmd, votes, expected),
				   "votes: more than one vote needs "
				   "expected-votes, the total of all nodes");
	if (!expected->value)
		return 0;

	if (expected->value < votes->value && !attr[GSOCK_A_NODE_FORCE].given)
		return usage_error(blame_later(cmd, votes, expected),
				   "expected-votes %" PRIu64
				   " is less than the %" PRIu64
				   " votes of this node: correct either",
				   expected->value, votes->value);
	if (standalone->value)
		return usage_error(blame_later(cmd, standalone, expected),
				   "a standalone node has no expected-votes: "
				   "delete either setting");
	return 0;
}

int conf_check_lines(struct cmd *cmd, const struct conf *conf)
{
	const struct setting *id = &conf->settings.attr[GSOCK_A_NODE_ID];
	bool has_endpoints = endpoint_count_live(&conf->bearers) ||
			     endpoint_count_live(&conf->peers);

	cmd_set_name(cmd, "", "");
	if (conf_standalone_line(conf) && has_endpoints) {
		cmd->line = conf_standalone_line(conf);
		return usage_error(cmd, "a standalone node has no bearers "
					"or peers; delete this line");
	}

	/* The other checks need a whole configuration. */
	if (!conf_is_restore(conf))
		return 0;

	if (id->given && conf->self_id) {
		cmd->line = id->line;
		return usage_error(
			cmd, "with \"bearer add " NAME_SELF "\", each "
			     "node has an id of its own; delete this one");
	}
	if (conf->key_line && !conf->use_line) {
		cmd->line = conf->key_line;
		return usage_error(
			cmd, "key: no line sets the key in use: add \"key use "
			     "ID\", or for plain packets \"key use none\"");
	}
	return check_settings(cmd, conf->settings.attr);
}

/* ---- votes ---- */

#define WEIGHT_TEXT                                                    \
	"this node and its peers have at least %u votes, and a lower " \
	"expected-votes permits a split brain: correct votes or "      \
	"expected-votes"

/* Return the expected votes that the weight of @node needs, if fewer are set; else 0. */
static unsigned int unmet_total(const struct gsock_rec *node,
				const struct conf *conf)
{
	unsigned int votes = gsock_rec_num(node, GSOCK_A_NODE_VOTES);
	unsigned int total;

	if (votes <= 1 || gsock_rec_num(node, GSOCK_A_NODE_FORCE))
		return 0;

	total = votes + conf_count_others(conf);
	if (gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES) >= total)
		return 0;
	return total;
}

int conf_check_weight(const struct cmd *cmd, const struct conf *conf)
{
	struct gsock_rec *node;
	unsigned int total;
	int err;

	err = gsock_node_get(conf->ctx, &node);
	if (err)
		return kernel_error(cmd, conf->ctx, err);
	total = unmet_total(node, conf);
	gsock_rec_free(node);

	return total ? refusal(cmd, WEIGHT_TEXT, total) : 0;
}

bool node_lost_quorum(const struct gsock_rec *node)
{
	return gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_DECIDED) &&
	       !gsock_rec_num(node, GSOCK_A_NODE_QUORATE);
}

int conf_check_quorum(const struct cmd *cmd, const struct conf *conf)
{
	struct gsock_rec *node;
	bool lost;
	int err;

	err = gsock_node_get(conf->ctx, &node);
	if (err)
		return kernel_error(cmd, conf->ctx, err);
	lost = node_lost_quorum(node);
	gsock_rec_free(node);

	if (!lost)
		return 0;
	return refusal(
		cmd, "this node has lost its quorum, and adding or deleting a "
		     "node now permits a split brain: wait for the quorum; if "
		     "the other nodes are not running, see \"Recovering\" in "
		     "gsockctl(8), or use --force");
}

bool node_votes_raised(const struct gsock_rec *node)
{
	uint64_t set = gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES);
	bool suspended = gsock_rec_num(node, GSOCK_A_NODE_STATE) ==
			 GSOCK_NODE_STATE_SUSPENDED;

	/* A suspended node also counts the votes of its last view. */
	if (suspended && gsock_rec_num(node, GSOCK_A_NODE_EPOCH))
		return false;
	return set && set < gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_LOCAL);
}

/* Like unmet_total(), for the peers that the kernel has now. */
static unsigned int current_unmet_total(struct gsock_ctx *ctx,
					const struct gsock_rec *node)
{
	struct conf *conf = conf_new(CONF_BATCH);
	unsigned int total = 0;

	/* Without a bearer, the node's own address would count as another node. */
	if (!conf_read(conf, ctx) && conf->bearers.n)
		total = unmet_total(node, conf);
	conf_free(conf);
	return total;
}

void warn_votes(struct gsock_ctx *ctx)
{
	struct gsock_rec *node;
	unsigned int total;

	if (gsock_node_get(ctx, &node))
		return;

	total = current_unmet_total(ctx, node);
	if (total)
		fprintf(stderr, "gsockctl: warning: " WEIGHT_TEXT "\n", total);
	else if (node_votes_raised(node))
		fprintf(stderr,
			"gsockctl: warning: expected-votes is %" PRIu64
			", but %" PRIu64
			" nodes are configured; the higher number applies: "
			"correct the setting or the peers\n",
			gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES),
			gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_LOCAL));
	gsock_rec_free(node);
}

void warn_version(struct gsock_ctx *ctx)
{
	struct gsock_rec *node;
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
