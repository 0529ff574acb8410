// SPDX-License-Identifier: GPL-2.0
/*
 * The votes of the kernel's node. Its quorum decides which nodes can form a ring, so a
 * daemon that owns the node gives it the numbers of votes.c (R8 to R11 in corosync.rst).
 *
 * A daemon is isolated while the kernel has no quorum. It then cannot send messages, but
 * the kernel's heartbeats still tell which nodes are alive, and how many votes they expect.
 */
#include <string.h>
#include <sys/param.h>
#include "service/service.h"

#define UPDATE_INTERVAL_MS 200

/*
 * No cluster has more votes than this, and the kernel accepts twice as many. A node that
 * expects ANNOUNCEMENT_BASE + N votes announces that the administrator has set N.
 */
#define ANNOUNCEMENT_BASE (CONFIG_NODES_MAX * CONFIG_VOTES_MAX)

/**
 * struct survey - the nodes that an isolated daemon hears; a number is 0 if there is no such node
 * @n_peers: how many they are
 * @isolated_votes: the votes of those without a quorum, and of this node
 * @quorate_expected: the most votes that one with a quorum expects
 * @isolated_expected: the most votes that another one expects, unless it announces
 * @announced: the highest number that one has begun to announce while it was heard
 */
struct survey {
	unsigned int n_peers;
	uint32_t isolated_votes;
	uint32_t quorate_expected;
	uint32_t isolated_expected;
	uint32_t announced;
};

static bool owns_node(const struct daemon *daemon)
{
	return daemon->host->set_votes;
}

static uint32_t own_votes(struct daemon *daemon)
{
	return votes_find(daemon, own_id(daemon))->votes;
}

/* A node may still have the votes that were set at run time, or those of the file again. */
static uint32_t most_votes_of(struct daemon *daemon,
			      const struct config_node *node)
{
	const struct voter *voter = votes_find(daemon, node->id);

	return voter ? MAX(voter->votes, node->votes) : node->votes;
}

/* Votes that no node has, such as that of a quorum device, must not prevent a ring. */
static uint32_t expected_of_nodes(struct daemon *daemon)
{
	const struct config *config = daemon->config;
	uint32_t total = 0;

	for (unsigned int i = 0; i < config->n_nodes; i++)
		total += most_votes_of(daemon, &config->nodes[i]);
	return MIN(daemon->votes.expected, total);
}

/* A daemon that dies while it announces leaves the number in its kernel (R10). */
static void track_announcers(struct daemon *daemon,
			     const struct peer_status *peers)
{
	bool *may_announce = daemon->votes.may_announce;

	for (unsigned int i = 0; i < daemon->config->n_nodes; i++) {
		if (!peers[i].is_up)
			may_announce[i] = false;
		else if (peers[i].expected <= ANNOUNCEMENT_BASE)
			may_announce[i] = true;
	}
}

static void end_announcements(struct daemon *daemon)
{
	struct votes *votes = &daemon->votes;

	votes->announce_until = 0;
	memset(votes->may_announce, 0, sizeof(votes->may_announce));
}

static bool survey_peers(struct daemon *daemon, struct survey *survey)
{
	struct peer_status peers[CONFIG_NODES_MAX] = {};
	const struct config *config = daemon->config;

	if (!daemon->host->get_peers(daemon, peers))
		return false;
	track_announcers(daemon, peers);

	*survey = (struct survey){ .isolated_votes = own_votes(daemon) };
	for (unsigned int i = 0; i < config->n_nodes; i++) {
		const struct config_node *node = &config->nodes[i];
		uint32_t expected = peers[i].expected;

		if (node == config->self || !peers[i].is_up)
			continue;

		survey->n_peers++;
		if (peers[i].quorate) {
			survey->quorate_expected =
				MAX(survey->quorate_expected, expected);
			continue;
		}

		survey->isolated_votes += most_votes_of(daemon, node);
		if (expected <= ANNOUNCEMENT_BASE)
			survey->isolated_expected =
				MAX(survey->isolated_expected, expected);
		else if (daemon->votes.may_announce[i])
			survey->announced = MAX(survey->announced,
						expected - ANNOUNCEMENT_BASE);
	}
	return true;
}

/* ---- requests to an isolated daemon ---- */

/* Fill in @survey, and return CS_OK if this daemon may change any number now. */
static cs_error_t check_change(struct daemon *daemon, struct survey *survey)
{
	if (!owns_node(daemon)) {
		log_warning("cannot change the votes: /etc/gsock.conf sets "
			    "those of the kernel, which has no quorum; see "
			    "\"Lost nodes\" in gsock-corosync(8)");
		return CS_ERR_NOT_SUPPORTED;
	}
	if (!survey_peers(daemon, survey))
		return CS_ERR_TRY_AGAIN;

	if (survey->quorate_expected) {
		log_warning("cannot change the votes: another node reports a "
			    "quorum; try again, or see gsockctl status");
		return CS_ERR_TRY_AGAIN;
	}
	return CS_OK;
}

cs_error_t kernel_votes_announce(struct daemon *daemon, uint32_t expected)
{
	struct survey survey;
	cs_error_t error = check_change(daemon, &survey);

	if (error != CS_OK)
		return error;

	/* With a lower number, the nodes that are alive could have two majorities (R9). */
	if (expected < survey.isolated_votes) {
		log_warning("cannot set the expected votes to %u: the nodes "
			    "that are alive have %u; if all others are off, "
			    "set that number",
			    expected, survey.isolated_votes);
		return CS_ERR_INVALID_PARAM;
	}

	log_notice("this node has set the expected votes to %u", expected);
	votes_set_expected(daemon, expected);
	daemon->votes.announce_until = daemon->now + daemon->config->detect_ms;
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
		    survey.isolated_votes);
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

/* Only an announcement counts, since a low number as such may be from an old file (R10). */
static void adopt_announcement(struct daemon *daemon,
			       const struct survey *survey)
{
	uint32_t announced = survey->announced;

	if (!announced || announced >= daemon->votes.expected)
		return;

	/* This node may hear more nodes than the one that has checked the number. */
	if (survey->quorate_expected || announced < survey->isolated_votes)
		return;

	log_notice("another node has announced %u expected votes", announced);
	votes_set_expected(daemon, announced);
}

/* End this node's announcement if it @is_adopted by all, or too old. Return true if it goes on. */
static bool continue_announcement(struct daemon *daemon, bool is_adopted)
{
	struct votes *votes = &daemon->votes;

	if (!votes->announce_until)
		return false;
	if (!is_adopted && daemon->now < votes->announce_until)
		return true;

	if (!is_adopted)
		log_warning("another node still expects more votes; run "
			    "corosync-quorumtool -e %u there too",
			    votes->expected);
	votes->announce_until = 0;
	return false;
}

/* Return the votes that the kernel of an isolated daemon is to expect. */
static uint32_t expected_in_isolation(struct daemon *daemon)
{
	struct survey survey;
	uint32_t expected, admissible;

	if (!survey_peers(daemon, &survey))
		return expected_of_nodes(daemon);

	adopt_announcement(daemon, &survey);
	expected = expected_of_nodes(daemon);

	if (continue_announcement(daemon, survey.isolated_expected <= expected))
		return ANNOUNCEMENT_BASE + expected;

	if (!survey.quorate_expected)
		return expected;

	/*
	 * A cluster admits nodes only if it has a majority of their number with them.
	 * That holds for twice their votes, of which they are no majority alone (R11).
	 */
	admissible = MAX(survey.quorate_expected, 2 * survey.isolated_votes);
	return MIN(expected, admissible);
}

void kernel_votes_run(struct daemon *daemon)
{
	struct votes *votes = &daemon->votes;
	uint32_t expected;

	if (!owns_node(daemon))
		votes->update_kernel_at = NEVER;
	if (daemon->now < votes->update_kernel_at)
		return;

	if (daemon_is_isolated(daemon)) {
		expected = expected_in_isolation(daemon);
	} else {
		expected = expected_of_nodes(daemon);
		end_announcements(daemon);
	}

	daemon->host->set_votes(daemon, own_votes(daemon), expected);
	votes->update_kernel_at = daemon->now + UPDATE_INTERVAL_MS;
}
