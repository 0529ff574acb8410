// SPDX-License-Identifier: GPL-2.0
/*
 * Checks of the local node: quorum, bearers and expected votes.
 *
 * Each node has its own number of expected votes, which is set or else counted
 * from its peers (EXPECTED_LOCAL), and a view agrees on one (EXPECTED_DECIDED).
 * A node whose epoch is 0 is in no view.
 *
 * A node has an epoch limit once gsock.service has had it store its epochs.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include "diagnose/node.h"
#include "diagnose/util.h"
#include "config/file.h"
#include "resolve.h"
#include "config/epoch.h"
#include "config/check.h"

#define RETRY_TEXT                                                           \
	"gsock-track.service keeps trying, and gsockctl restore prints the " \
	"cause"

/*
 * A view of more than FULL_MESH_NODES sends heartbeats to neighbors only, provided that
 * the detection time has at least NEIGHBOR_HEARTBEATS intervals.
 */
#define FULL_MESH_NODES 9
#define NEIGHBOR_HEARTBEATS 8

static bool is_majority(uint64_t votes, uint64_t of)
{
	return 2 * votes > of;
}

/* Return the votes that the node at @peer expects, or 0 without two-way connectivity. */
static unsigned int expected_by(const struct gsock_rec *peer)
{
	if (!gsock_rec_num(peer, GSOCK_A_PEER_TWO_WAY) ||
	    gsock_rec_num(peer, GSOCK_A_PEER_DUP_ID))
		return 0;
	return gsock_rec_num(peer, GSOCK_A_PEER_EXPECTED_VOTES);
}

/*
 * A view has agreed on the expected votes. Without a quorum, the kernel reports
 * the value of this node or of its last view, but the next view needs a
 * majority of the highest value that any of its nodes expects.
 */
unsigned int quorum_base(const struct snapshot *snap)
{
	unsigned int base = gsock_rec_num(snap->node, GSOCK_A_NODE_QUORUM_BASE);
	const struct gsock_rec *p = snap->peers;

	if (gsock_rec_num(snap->node, GSOCK_A_NODE_QUORATE))
		return base;

	for (; p; p = gsock_rec_next(p))
		base = MAX(base, expected_by(p));
	return MAX(base,
		   gsock_rec_num(snap->node, GSOCK_A_NODE_EXPECTED_LOCAL));
}

/*
 * Return true if the quorum is missing only because nodes disagree on the
 * expected votes.
 */
static bool expected_votes_conflict(const struct report *r)
{
	uint64_t present = node_num(r, GSOCK_A_NODE_TOTAL_VOTES);
	uint64_t own = node_num(r, GSOCK_A_NODE_EXPECTED_LOCAL);
	const struct gsock_rec *p;

	if (is_majority(present, r->quorum_base))
		return false;

	for (p = r->now->peers; p; p = gsock_rec_next(p)) {
		uint64_t theirs = expected_by(p);

		if (theirs && theirs != own &&
		    is_majority(present, MIN(theirs, own)))
			return true;
	}
	return false;
}

/*
 * Report a higher number of expected votes that the view has not adopted. The
 * absent votes are then enough to form a cluster, and no node can tell whether
 * they exist.
 */
static void check_votes_waiting(struct report *r)
{
	const struct gsock_rec *node = r->now->node;
	unsigned int own = gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_LOCAL);
	unsigned int view = gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_DECIDED);
	unsigned int present = gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES);

	if (view && own > view && is_majority(own - present, own))
		add_msg(r->problems,
			"a split brain is possible: this node expects %u "
			"votes, but the view has only %u and still expects %u, "
			"so new nodes that cannot reach it could form a second "
			"cluster. Start new nodes one at a time, each once the "
			"previous one is reachable from here, or correct "
			"expected-votes or the peers " IN_ALL_FILES,
			own, present, view);
}

/* The last resort is a note, so that it follows the causes. */
static void report_no_quorum(struct report *r)
{
	if (expected_votes_conflict(r)) {
		add_msg(r->problems,
			"groups are suspended: the nodes disagree on the "
			"expected votes, and the highest value applies");
		return;
	}

	add_msg(r->problems,
		"groups are suspended until more nodes are reachable");
	add_msg(r->notes,
		"only if the missing nodes will never run again: stop "
		"gsock.service on all remaining nodes, delete the lost nodes "
		"from /etc/gsock.conf, and start it; see \"Recovering\" in "
		"gsockctl(8)");
}

/* Report the kernel's reason, with the text @reason, on a node that has a quorum. */
static void report_reason(struct report *r, const char *reason)
{
	switch (node_num(r, GSOCK_A_NODE_REASON)) {
	case GSOCK_NODE_REASON_NO_LEASE:
		add_msg(r->problems,
			"groups are suspended: %s; they resume when its "
			"heartbeats are acknowledged in time. If this lasts or "
			"recurs, look for outages, pauses and long round trips "
			"(gsockctl peer show), or raise detect to more than "
			"six round trips " IN_ALL_FILES,
			reason);
		break;
	case GSOCK_NODE_REASON_HIGH_RTT:
		add_msg(r->problems,
			"%s. Groups stop whenever the lease cannot be "
			"renewed in time: find the slow links with "
			"gsockctl peer show, or raise detect to more than six "
			"round trips " IN_ALL_FILES,
			reason);
		break;
	default:
		if (*reason)
			add_msg(r->problems, "%s", reason);
		break;
	}
}

static void report_votes_raised(struct report *r)
{
	unsigned int set = node_num(r, GSOCK_A_NODE_EXPECTED_VOTES);
	unsigned int counted = node_num(r, GSOCK_A_NODE_EXPECTED_LOCAL);

	add_msg(r->problems,
		"expected-votes is %u, but %u nodes are configured, and the "
		"higher number applies: correct the setting or the "
		"peers " IN_ALL_FILES,
		set, counted);
}

/* Discovery admits further nodes, but only a person raises the expected votes. */
static void check_surplus_votes(struct report *r)
{
	unsigned int set = node_num(r, GSOCK_A_NODE_EXPECTED_VOTES);
	unsigned int present = node_num(r, GSOCK_A_NODE_TOTAL_VOTES);

	if (set && present > set)
		add_msg(r->problems,
			"expected-votes is %u, but %u votes are present, so a "
			"reboot can cause a split brain: raise "
			"it " IN_ALL_FILES,
			set, present);
}

void check_node(struct report *r)
{
	bool quorate = node_num(r, GSOCK_A_NODE_QUORATE);
	char buf[REASON_TEXT_MAX];
	const char *reason = node_reason_text(r->now->node, buf);

	/* check_no_bearer() reports this. */
	if (node_num(r, GSOCK_A_NODE_REASON) == GSOCK_NODE_REASON_NO_BEARER)
		return;

	if (!node_num(r, GSOCK_A_NODE_EPOCH)) {
		if (!*reason)
			reason = gsock_node_reason_text(
				GSOCK_NODE_REASON_SEARCHING);
		add_msg(r->problems, "this node is in no view: %s", reason);
	} else if (!quorate) {
		report_no_quorum(r);
	} else {
		report_reason(r, reason);
	}

	if (quorate)
		check_votes_waiting(r);
	if (node_votes_raised(r->now->node))
		report_votes_raised(r);
	else
		check_surplus_votes(r);
}

/*
 * Return true if a ready bearer of the same address family transmits instead of
 * @bearer.
 */
static bool has_backup(const struct report *r, const struct gsock_rec *bearer)
{
	const struct gsock_rec *b;
	int family = 0, other = 0;

	gsock_rec_addr(bearer, &family);
	for (b = r->now->bearers; b; b = gsock_rec_next(b)) {
		if (!gsock_rec_addr(b, &other) || other != family)
			continue;
		if (gsock_rec_num(b, GSOCK_A_BEARER_STATE) ==
		    GSOCK_BEARER_STATE_READY)
			return true;
	}
	return false;
}

/*
 * Report a bearer whose address was removed, without advising its deletion too
 * early. Network managers remove the address when the cable is pulled, and a
 * node without any bearer leaves its cluster. Once the bearer is deleted, a
 * peer with its address also counts as another node.
 */
static void check_removed_addr(struct report *r, const struct gsock_rec *bearer,
			       const char *at)
{
	if (!has_backup(r, bearer)) {
		add_msg(r->problems,
			"address %s was removed from this host: check its "
			"link. The node waits for that address. If it has "
			"changed, correct this host's name or its line in "
			"/etc/gsock.conf, and restart gsock.service",
			at);
		return;
	}

	add_msg(r->problems,
		"address %s was removed from this host: check its link. If "
		"another bearer has replaced it, delete it as a bearer and as "
		"a peer " IN_FILE_HERE,
		at);
}

void check_bearer(struct report *r, const struct gsock_rec *bearer)
{
	char at[ENDPOINT_TEXT_MAX];

	endpoint_text(bearer, at);
	switch (gsock_rec_num(bearer, GSOCK_A_BEARER_STATE)) {
	case GSOCK_BEARER_STATE_READY:
		break;
	case GSOCK_BEARER_STATE_DUPLICATE:
		add_msg(r->problems,
			"duplicate address: another host also has %s", at);
		break;
	case GSOCK_BEARER_STATE_REMOVED:
		check_removed_addr(r, bearer, at);
		break;
	default:
		add_msg(r->notes,
			"address %s is tentative: duplicate address detection "
			"is in progress",
			at);
		break;
	}
}

/* Return true if @peer was added in one command with another address. */
static bool has_alias(const struct report *r, const struct gsock_rec *peer)
{
	uint64_t id = gsock_rec_num(peer, GSOCK_A_PEER_CONFIG_ID);
	const struct gsock_rec *p;

	for (p = r->now->peers; p; p = gsock_rec_next(p))
		if (p != peer && gsock_rec_num(p, GSOCK_A_PEER_CONFIG_ID) == id)
			return true;
	return false;
}

/*
 * Return a peer that counts as a local address only because it was added
 * together with one, and that has no bearer: it may belong to another node.
 * Return NULL if there is none.
 */
static const struct gsock_rec *find_misgrouped(const struct report *r)
{
	const struct gsock_rec *p;

	for (p = r->now->peers; p; p = gsock_rec_next(p)) {
		if (!gsock_rec_num(p, GSOCK_A_PEER_SELF))
			continue;
		if (!find_addr(r->now->bearers, p, 0) && has_alias(r, p))
			return p;
	}
	return NULL;
}

void check_incomplete(struct report *r)
{
	struct conf *conf = conf_new(CONF_BATCH);
	const struct endpoint *p = conf->recorded.at;
	char ip[INET6_ADDRSTRLEN];

	conf_read(conf, r->now->ctx);
	for (; p < conf->recorded.at + conf->recorded.n; p++) {
		inet_ntop(p->addr.family, p->addr.bytes, ip, sizeof(ip));
		if (p->late)
			add_msg(r->problems,
				"bearer %s could not be added: check its "
				"network; " RETRY_TEXT,
				is_placeholder(&p->addr) ? p->addr.name : ip);
		else if (is_placeholder(&p->addr))
			add_msg(r->problems,
				"peer %s has no address, and counts as absent: "
				"check DNS and /etc/hosts; " RETRY_TEXT,
				p->addr.name);
	}
	conf_free(conf);
}

/* Advise starting the service: after a mere "gsockctl restore", nothing would store epochs. */
static void report_service_down(struct report *r)
{
	struct conf *saved = conf_new(CONF_RESTORE);

	conf_read_saved(r->now->ctx, saved, LOOKUP_NONE);
	if (conf_file_is_absent())
		add_msg(r->problems,
			"no bearer: groups are suspended, because the service "
			"needs " CONF_FILE ": copy it from another node, or "
			"run gsockctl cluster init HOST...; for a single "
			"machine, run gsockctl cluster standalone");
	else if (conf_standalone_line(saved))
		add_msg(r->problems,
			"groups are suspended until gsock.service has started "
			"and stored an epoch: systemctl start gsock, and check "
			"the disk of " STATE_DIR ". To go on, although fencing "
			"tokens could then fall after a reboot: gsockctl node "
			"set standalone on");
	else
		add_msg(r->problems,
			"no bearer: groups are suspended, because "
			"gsock.service is stopped or has failed: systemctl "
			"start gsock. journalctl -u gsock shows what it lacks, "
			"such as a name or an address");
	conf_free(saved);
}

void check_no_bearer(struct report *r)
{
	if (node_num(r, GSOCK_A_NODE_STANDALONE))
		add_msg(r->notes,
			"single-node cluster: to add nodes, see \"Growing from "
			"a standalone machine\" in the administrator's guide");
	else if (!node_num(r, GSOCK_A_NODE_CONFIGURED))
		add_msg(r->problems, NOT_CONFIGURED_TEXT);
	else
		report_service_down(r);
}

void check_size(struct report *r)
{
	const struct gsock_rec *p;
	unsigned int n = 1;

	/* Count this node, and each other node at its first path. */
	for (p = r->now->peers; p; p = gsock_rec_next(p)) {
		if (gsock_rec_num(p, GSOCK_A_PEER_SELF))
			continue;
		if (gsock_rec_num(p, GSOCK_A_PEER_PATH) ==
		    gsock_rec_num(p, GSOCK_A_PEER_FIRST_PATH))
			n++;
	}

	if (n > VIEW_NODES_MAX)
		add_msg(r->problems,
			"%u nodes are configured or discovered, but a view has "
			"at most %d, and no more are admitted: remove nodes, "
			"or name the addresses of one node with "
			"alias, " IN_ALL_FILES,
			n, VIEW_NODES_MAX);
}

void check_heartbeats(struct report *r)
{
	unsigned int nodes = count_recs(gsock_rec_nested(r->now->node));
	unsigned int heartbeat = node_num(r, GSOCK_A_NODE_HEARTBEAT_MS);
	unsigned int detect = node_num(r, GSOCK_A_NODE_DETECT_MS);

	if (nodes > FULL_MESH_NODES && detect < NEIGHBOR_HEARTBEATS * heartbeat)
		add_msg(r->notes,
			"detect %ums is less than %d heartbeats of %ums, so "
			"every node is sent heartbeats, not only neighbors: "
			"raise detect, or lower heartbeat, " IN_ALL_FILES,
			detect, NEIGHBOR_HEARTBEATS, heartbeat);
}

/* Explain why the node is alone when it has no peer that could be the cause. */
void check_alone(struct report *r)
{
	const struct gsock_rec *misgrouped = find_misgrouped(r);
	const struct gsock_rec *node = r->now->node;
	uint64_t expected = gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES);
	char at[ENDPOINT_TEXT_MAX];

	/* A cluster of one by configuration. */
	if (expected && expected <= gsock_rec_num(node, GSOCK_A_NODE_VOTES) &&
	    !misgrouped)
		return;

	if (!discovers(r) && misgrouped)
		add_msg(r->problems,
			"alone: %s counts as an address of this node, because "
			"it was added together with one: if that is wrong, "
			"give each node a peer line of its own " IN_ALL_FILES,
			endpoint_text(misgrouped, at));
	else if (!discovers(r))
		add_msg(r->problems,
			"alone: no other node is a peer and discovery is off: "
			"copy the file of another node, with a line \"peer add "
			"HOST\" for each node; only for a cluster of one, put "
			"\"node set "
			"expected-votes 1\" " IN_FILE_HERE);
	else
		add_msg(r->problems,
			"alone: no other node of cluster %s was discovered: "
			"check that all nodes have discovery on, that UDP "
			"port %u is used and open on all hosts, and that the "
			"network passes multicast",
			gsock_rec_str(node, GSOCK_A_NODE_CLUSTER), r->port);
}

/* ---- expected votes ---- */

/* Return the votes that this node has counted from its peers, or 0 if they are set. */
static unsigned int counted_votes(const struct report *r)
{
	if (node_num(r, GSOCK_A_NODE_EXPECTED_VOTES))
		return 0;
	return node_num(r, GSOCK_A_NODE_EXPECTED_LOCAL);
}

/* Return true if @peer is up and its expected votes differ from ours. */
static bool expects_differently(const struct report *r,
				const struct gsock_rec *peer)
{
	return gsock_rec_num(peer, GSOCK_A_PEER_UP) &&
	       !gsock_rec_num(peer, GSOCK_A_PEER_SELF) &&
	       !gsock_rec_num(peer, GSOCK_A_PEER_DUP_ID) &&
	       gsock_rec_num(peer, GSOCK_A_PEER_EXPECTED_VOTES) !=
		       node_num(r, GSOCK_A_NODE_EXPECTED_LOCAL);
}

/* Return true if an earlier peer has the same differing value, and was reported. */
static bool already_reported(const struct report *r,
			     const struct gsock_rec *peer)
{
	uint64_t votes = gsock_rec_num(peer, GSOCK_A_PEER_EXPECTED_VOTES);
	const struct gsock_rec *p;

	for (p = r->now->peers; p != peer; p = gsock_rec_next(p))
		if (expects_differently(r, p) &&
		    gsock_rec_num(p, GSOCK_A_PEER_EXPECTED_VOTES) == votes)
			return true;
	return false;
}

static void report_expected_votes(struct report *r,
				  const struct gsock_rec *peer)
{
	unsigned int theirs = gsock_rec_num(peer, GSOCK_A_PEER_EXPECTED_VOTES);
	unsigned int own = node_num(r, GSOCK_A_NODE_EXPECTED_LOCAL);
	const char *settings = "the same peers, or expected-votes,";
	char name[NODE_TEXT_MAX];

	if (node_num(r, GSOCK_A_NODE_EXPECTED_VOTES))
		settings = "the same expected-votes";
	add_msg(r->problems,
		"node %s expects %u vote%s, this one %u: set %s " IN_ALL_FILES,
		peer_node_text(peer, name), theirs, theirs == 1 ? "" : "s", own,
		settings);
}

static enum votes_difference votes_difference(const struct report *r,
					      const struct gsock_rec *peer)
{
	uint64_t theirs = gsock_rec_num(peer, GSOCK_A_PEER_EXPECTED_VOTES);

	if (theirs < counted_votes(r))
		return VOTES_BELOW_COUNTED;
	return VOTES_CONFLICTING;
}

void check_expected_votes(struct report *r, enum votes_difference kind)
{
	const struct gsock_rec *p;

	for (p = r->now->peers; p; p = gsock_rec_next(p)) {
		if (!expects_differently(r, p) || already_reported(r, p))
			continue;
		if (votes_difference(r, p) == kind)
			report_expected_votes(r, p);
	}
}

/* Report a node that relies on discovery alone, which cannot count absent nodes. */
void check_cluster_size(struct report *r)
{
	const struct gsock_rec *p;

	if (!discovers(r) || node_num(r, GSOCK_A_NODE_EXPECTED_VOTES))
		return;
	for (p = r->now->peers; p; p = gsock_rec_next(p))
		if (!gsock_rec_num(p, GSOCK_A_PEER_DISCOVERED) &&
		    !gsock_rec_num(p, GSOCK_A_PEER_SELF))
			return;

	add_msg(r->problems,
		"discovery cannot tell the size of the cluster, so this node "
		"forms none by itself: put \"node set expected-votes N\", "
		"with one vote for each node, " IN_ALL_FILES);
}

/* ---- joining ---- */

/* Explain why a node that hears a running cluster does not form its own. */
static void check_other_view(struct report *r)
{
	const struct gsock_rec *p;
	char name[NODE_TEXT_MAX];

	for (p = r->now->peers; p; p = gsock_rec_next(p))
		if (gsock_rec_num(p, GSOCK_A_PEER_TWO_WAY) &&
		    gsock_rec_num(p, GSOCK_A_PEER_EPOCH))
			break;
	if (!p)
		return;

	add_msg(r->problems,
		"node %s is in a view with a quorum, so this node forms no "
		"other cluster: to be admitted, it must reach every node of "
		"that view, and expect the same votes. See gsockctl status "
		"there",
		peer_node_text(p, name));
}

/* Return true if this node has no quorum yet, but reaches enough votes for one. */
static bool reaches_quorum(const struct report *r)
{
	if (!r->now->bearers || node_num(r, GSOCK_A_NODE_QUORATE))
		return false;

	/* A node that has counted only itself waits for others to be configured. */
	if (r->quorum_base == 1 && !node_num(r, GSOCK_A_NODE_EXPECTED_VOTES))
		return false;
	return is_majority(node_num(r, GSOCK_A_NODE_TOTAL_VOTES),
			   r->quorum_base);
}

/*
 * Detect a node that reaches a quorum but is in no view yet. That lasts a
 * moment at startup, and longer under flap damping, whose duration only the
 * other nodes know.
 */
void check_joining(struct report *r)
{
	bool reaches_others = node_num(r, GSOCK_A_NODE_TOTAL_VOTES) >
			      node_num(r, GSOCK_A_NODE_VOTES);

	/* The node is in a view, or check_peers() has found why it cannot be. */
	if (node_num(r, GSOCK_A_NODE_EPOCH) || r->dup_id || r->bad_version)
		return;

	check_other_view(r);
	r->joining = reaches_quorum(r);
	if (r->joining && reaches_others)
		add_msg(r->notes,
			"this node reaches a quorum, and waits for a view: if "
			"that lasts, see gsockctl status on each other node");
}
