// SPDX-License-Identifier: GPL-2.0
/*
 * The votes in the kernel's cluster record. Its quorum decides which nodes can form a ring,
 * so a daemon that owns the node keeps the record in step with votes.c (R8 and R9 in
 * corosync.rst).
 *
 * A daemon is isolated while the kernel has no quorum. It then cannot send messages, but
 * the kernel's heartbeats still tell which nodes are alive.
 */
#include <sys/param.h>
#include "service/service.h"

#define UPDATE_INTERVAL_MS 200
/* The time that a ring has to form after a forced record, besides the kernel's detection time. */
#define FORMATION_MS 10000
/* A limit on the votes of a record that leaves out no node. */
#define ALL_VOTES UINT32_MAX

/**
 * struct survey - the nodes that an isolated daemon hears
 * @n_peers: how many they are
 * @hears_quorum: one of them has the kernel's quorum
 * @alive: the voters among them and this node
 */
struct survey {
	unsigned int n_peers;
	bool hears_quorum;
	struct kernel_record alive;
};

static bool owns_node(const struct daemon *daemon)
{
	return daemon->host->get_record;
}

/* ---- records ---- */

static uint32_t votes_in(const struct kernel_record *record, uint32_t kernel_id)
{
	for (unsigned int i = 0; i < record->n; i++)
		if (record->hosts[i].id == kernel_id)
			return record->hosts[i].votes;
	return 0;
}

static uint32_t total_votes(const struct kernel_record *record)
{
	uint32_t total = 0;

	for (unsigned int i = 0; i < record->n; i++)
		total += record->hosts[i].votes;
	return total;
}

/* A record is open, so a node without votes needs no entry. */
static void add_host(struct kernel_record *record, uint32_t node_id,
		     uint32_t votes)
{
	uint32_t id = config_kernel_id(node_id);

	if (votes && record->n < CONFIG_NODES_MAX && !votes_in(record, id))
		record->hosts[record->n++] = (struct kernel_host){ id, votes };
}

static bool records_equal(const struct kernel_record *a,
			  const struct kernel_record *b)
{
	for (unsigned int i = 0; i < a->n; i++)
		if (votes_in(b, a->hosts[i].id) != a->hosts[i].votes)
			return false;
	return a->n == b->n && a->detect_ms == b->detect_ms;
}

/* Return true if the hosts of @alive have more than half of the votes of @record. */
static bool is_majority(const struct kernel_record *alive,
			const struct kernel_record *record)
{
	uint32_t present = 0;

	for (unsigned int i = 0; i < alive->n; i++)
		present += votes_in(record, alive->hosts[i].id);
	return 2 * present > total_votes(record);
}

void kernel_record_of_config(const struct config *config,
			     struct kernel_record *record)
{
	*record = (struct kernel_record){ .detect_ms = config->detect_ms };
	for (unsigned int i = 0; i < config->n_nodes; i++)
		add_host(record, config->nodes[i].id, config->nodes[i].votes);
}

/* A node may still have the votes that were set at run time, or those of the file again. */
static uint32_t most_votes_of(struct daemon *daemon,
			      const struct config_node *node)
{
	const struct voter *voter = votes_find(daemon, node->id);

	return voter ? MAX(voter->votes, node->votes) : node->votes;
}

/* Make @record one of the members of the ring. */
static void list_members(struct daemon *daemon, struct kernel_record *record)
{
	const struct node_set *members = &daemon->ring.members;

	*record = (struct kernel_record){
		.detect_ms = daemon->config->detect_ms,
	};
	for (uint32_t i = 0; i < members->n; i++)
		add_host(record, members->ids[i],
			 votes_find(daemon, members->ids[i])->votes);
}

/*
 * Add the absent nodes of the file to @record, until it has @expected votes. Votes that no
 * node has, such as that of a quorum device, are left out, since they could prevent a ring.
 */
static void add_absent(struct daemon *daemon, struct kernel_record *record,
		       uint32_t expected)
{
	const struct config *config = daemon->config;

	for (unsigned int i = 0; i < config->n_nodes; i++) {
		const struct config_node *node = &config->nodes[i];
		uint32_t total = total_votes(record);

		if (total >= expected)
			return;
		if (!node_set_has(&daemon->ring.members, node->id))
			add_host(record, node->id,
				 MIN(most_votes_of(daemon, node),
				     expected - total));
	}
}

static bool survey_peers(struct daemon *daemon, struct survey *survey)
{
	struct peer_status peers[CONFIG_NODES_MAX] = {};
	const struct config *config = daemon->config;

	if (!daemon->host->get_peers(daemon, peers))
		return false;

	*survey = (struct survey){};
	list_members(daemon, &survey->alive);
	for (unsigned int i = 0; i < config->n_nodes; i++) {
		const struct config_node *node = &config->nodes[i];

		if (node == config->self || !peers[i].is_up)
			continue;

		survey->n_peers++;
		if (peers[i].quorate)
			survey->hears_quorum = true;
		add_host(&survey->alive, node->id, most_votes_of(daemon, node));
	}
	return true;
}

/* Return true if the nodes that are alive would have the quorum of a ring with @expected votes. */
static bool would_have_quorum(struct daemon *daemon,
			      const struct survey *survey, uint32_t expected)
{
	struct kernel_record all = survey->alive;

	add_absent(daemon, &all, expected);
	return is_majority(&survey->alive, &all);
}

/* ---- requests to an isolated daemon ---- */

/* Fill in @survey, and return CS_OK if this daemon may change any number now. */
static cs_error_t check_change(struct daemon *daemon, struct survey *survey)
{
	if (!owns_node(daemon)) {
		log_warning("cannot change the votes: the kernel has no "
			    "quorum, and /etc/gsock.conf configures it; see "
			    "\"Lost nodes\" in gsock-corosync(8)");
		return CS_ERR_NOT_SUPPORTED;
	}
	if (!survey_peers(daemon, survey))
		return CS_ERR_TRY_AGAIN;

	if (survey->hears_quorum) {
		log_warning("cannot change the votes: another node reports a "
			    "quorum; try again, or see gsockctl status");
		return CS_ERR_TRY_AGAIN;
	}
	return CS_OK;
}

cs_error_t kernel_votes_force(struct daemon *daemon, uint32_t expected)
{
	struct survey survey;
	cs_error_t error = check_change(daemon, &survey);

	if (error != CS_OK)
		return error;

	/* With a lower number, the nodes that are alive could have two majorities (R9). */
	if (expected < total_votes(&survey.alive)) {
		log_warning("cannot set the expected votes to %u: the nodes "
			    "that are alive have %u; if all others are off, "
			    "set that number",
			    expected, total_votes(&survey.alive));
		return CS_ERR_INVALID_PARAM;
	}
	if (would_have_quorum(daemon, &survey, expected) &&
	    !daemon->host->force_record(daemon, &survey.alive))
		return CS_ERR_TRY_AGAIN;

	log_notice("this node has set the expected votes to %u", expected);
	votes_set_expected(daemon, expected);
	daemon->votes.forced_until =
		daemon->now + daemon->config->detect_ms + FORMATION_MS;
	return CS_OK;
}

cs_error_t kernel_votes_check_alone(struct daemon *daemon)
{
	struct survey survey;
	cs_error_t error = check_change(daemon, &survey);

	if (error != CS_OK || !survey.n_peers)
		return error;

	log_warning("cannot change the votes: the nodes that are alive have "
		    "no ring; if all others are off, first run "
		    "corosync-quorumtool -e %u",
		    total_votes(&survey.alive));
	return CS_ERR_NOT_SUPPORTED;
}

/* Two isolated nodes that reload such a file would each have a quorum, until they merge (R9). */
bool daemon_may_reload(struct daemon *daemon, const struct config *config)
{
	bool one_node_suffices = config->two_node && !config->wait_for_all;

	if (!one_node_suffices || daemon->votes.quorate)
		return true;
	if (!owns_node(daemon) || !daemon_is_isolated(daemon))
		return true;
	return kernel_votes_check_alone(daemon) == CS_OK;
}

/* ---- updating the kernel ---- */

/* Return true if the @current record denies the nodes a quorum that Corosync gives them (R8). */
static bool record_is_obstacle(struct daemon *daemon,
			       const struct survey *survey,
			       const struct kernel_record *current)
{
	const struct votes *votes = &daemon->votes;
	bool lacks_votes = total_votes(current) < daemon->config->node_votes;

	if (is_majority(&survey->alive, current) && !current->is_changing)
		return false;
	if (votes->quorate)
		return would_have_quorum(daemon, survey, votes->expected);

	/* Any other record may be newer than this node's file. */
	if (!votes->reload_unrecorded && !lacks_votes)
		return false;

	/* A lowered number does not count, since a merge takes the highest. */
	return would_have_quorum(daemon, survey, ALL_VOTES);
}

static void update_in_isolation(struct daemon *daemon,
				const struct kernel_record *current)
{
	struct survey survey;

	if (!survey_peers(daemon, &survey) || survey.hears_quorum)
		return;
	if (record_is_obstacle(daemon, &survey, current))
		daemon->host->force_record(daemon, &survey.alive);
}

/* Ask for a record with the votes of the ring, unless the @current one has them (R8). */
static void update_in_ring(struct daemon *daemon,
			   const struct kernel_record *current)
{
	struct kernel_record wanted;

	if (current->is_changing)
		return;

	list_members(daemon, &wanted);
	add_absent(daemon, &wanted, daemon->votes.expected);
	if (records_equal(&wanted, current)) {
		daemon->votes.reload_unrecorded = false;
		return;
	}

	/*
	 * A ring without the quorum may have outdated numbers. Only one daemon asks, since
	 * daemons with different files would undo each other's changes.
	 */
	if (daemon->votes.quorate && ring_is_senior(&daemon->ring))
		daemon->host->change_record(daemon, &wanted);
}

void kernel_votes_run(struct daemon *daemon)
{
	struct votes *votes = &daemon->votes;
	struct kernel_record current;

	if (!owns_node(daemon))
		votes->update_kernel_at = NEVER;
	if (daemon->now < votes->update_kernel_at)
		return;

	votes->update_kernel_at = daemon->now + UPDATE_INTERVAL_MS;
	if (!daemon->host->get_record(daemon, &current))
		return;

	if (daemon_is_isolated(daemon))
		update_in_isolation(daemon, &current);
	else
		update_in_ring(daemon, &current);
}
