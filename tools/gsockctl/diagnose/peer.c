// SPDX-License-Identifier: GPL-2.0
/* Checks of other nodes: peers and rejected senders. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "diagnose/peer.h"
#include "diagnose/epoch.h"
#include "lookup.h"
#include "resolve.h"
#include "runstate.h"
#include "diagnose/key.h"
#include "diagnose/node.h"
#include "diagnose/util.h"
#include "diagnose/version.h"

#define MULTICAST_REMEDY                                                    \
	"check that discovery is on there, and that a switch with IGMP or " \
	"MLD snooping has a querier"

/* Return true if @peer is an address of this host, at a port where no node was seen. */
static bool is_this_host(const struct report *r, const struct gsock_rec *peer)
{
	return !gsock_rec_num(peer, GSOCK_A_PEER_NODE) &&
	       !gsock_rec_num(peer, GSOCK_A_PEER_DISCOVERED) &&
	       find_addr(r->now->bearers, peer, 0);
}

/* Return true if @peer is a configured address of another node. */
static bool is_configured(const struct gsock_rec *peer)
{
	return !gsock_rec_num(peer, GSOCK_A_PEER_SELF) &&
	       !gsock_rec_num(peer, GSOCK_A_PEER_DISCOVERED);
}

/* Return a configured peer at which the node id of @sender was last seen, or NULL. */
static const struct gsock_rec *find_known(const struct report *r,
					  const struct gsock_rec *sender)
{
	uint64_t id = gsock_rec_num(sender, GSOCK_A_REJECTED_NODE);
	const struct gsock_rec *p = id ? r->now->peers : NULL;

	while (p &&
	       !(is_configured(p) && gsock_rec_num(p, GSOCK_A_PEER_NODE) == id))
		p = gsock_rec_next(p);
	return p;
}

/* Return true if @sender has the id of this node or of another node that is up. */
static bool has_dup_id(const struct report *r, const struct gsock_rec *sender)
{
	uint64_t id = gsock_rec_num(sender, GSOCK_A_REJECTED_NODE);
	const struct gsock_rec *p = r->now->peers;

	for (; p; p = gsock_rec_next(p))
		if (gsock_rec_num(p, GSOCK_A_PEER_UP) &&
		    gsock_rec_num(p, GSOCK_A_PEER_NODE) == id &&
		    gsock_rec_num(p, GSOCK_A_PEER_INC) !=
			    gsock_rec_num(sender, GSOCK_A_REJECTED_INC))
			return true;
	return id == gsock_rec_num(r->now->node, GSOCK_A_NODE_ID);
}

/* Return true if check_rejected() explains why @peer is down. */
static bool explained_by_rejected(const struct report *r,
				  const struct gsock_rec *peer)
{
	const struct gsock_rec *rec = r->now->rejected;

	for (; rec; rec = gsock_rec_next(rec))
		if (find_known(r, rec) == peer && !has_dup_id(r, rec) &&
		    !find_addr(r->now->peers, rec, gsock_rec_port(rec)))
			return true;
	rec = find_addr(r->now->rejected, peer, 0);
	return rec && (gsock_rec_port(rec) != gsock_rec_port(peer) ||
		       gsock_rec_num(rec, GSOCK_A_REJECTED_REASON) !=
			       GSOCK_REJECT_REASON_NOT_PEER);
}

/*
 * Report that the node at @at has a duplicate id. Only the node that came first
 * is admitted.
 */
static void report_dup_id(struct report *r, unsigned int id, const char *at)
{
	const struct gsock_rec *entry = find_in_view(r->now->node, id);
	char text[NODE_TEXT_MAX];

	if (id == gsock_rec_num(r->now->node, GSOCK_A_NODE_ID))
		add_msg(r->problems,
			"duplicate node id: %s has id %u, like this node: on one of the two, gsockctl node set id NUMBER",
			at, id);
	else
		add_msg(r->problems,
			"duplicate node id: %s has the id of node %s: on one of the two, gsockctl node set id NUMBER",
			at,
			node_text(id,
				  entry ? gsock_rec_str(entry,
							GSOCK_A_NODE_HOST) :
					  "",
				  text));
}

/* Return a peer at which @node is up, or NULL. */
static const struct gsock_rec *find_up(const struct report *r,
				       unsigned int node)
{
	const struct gsock_rec *p = r->now->peers;

	while (p && !(gsock_rec_num(p, GSOCK_A_PEER_NODE) == node &&
		      gsock_rec_num(p, GSOCK_A_PEER_UP)))
		p = gsock_rec_next(p);
	return p;
}

/* Return true if nothing but the id suggests that two peers are one machine. */
static bool may_be_clone(const struct gsock_rec *a, const struct gsock_rec *b)
{
	char x[ADDR_TEXT_MAX], y[ADDR_TEXT_MAX];

	return gsock_rec_num(a, GSOCK_A_PEER_FIRST_PATH) !=
		       gsock_rec_num(b, GSOCK_A_PEER_FIRST_PATH) &&
	       strcmp(addr_text(a, x), addr_text(b, y));
}

/* Return true if a node of this cluster sends from @peer, but does not reply. */
static bool is_unverified(const struct report *r, const struct gsock_rec *peer)
{
	return gsock_rec_num(peer, GSOCK_A_PEER_UNCONFIRMED) &&
	       !gsock_rec_num(peer, GSOCK_A_PEER_REASON) &&
	       !explained_by_rejected(r, peer);
}

/*
 * Return true if the other nodes may have finished a change of keys without this
 * node. It then reads their packets, while they drop its own.
 */
static bool may_lag_in_keys(const struct report *r)
{
	return r->now->keys.node[0].keys.n > 1;
}

/*
 * Explain a peer that is down. A discovered node that left in an orderly way is
 * a problem only if no other node remains.
 */
static void check_peer_down(struct report *r, const struct gsock_rec *peer,
			    const char *at)
{
	unsigned int node = gsock_rec_num(peer, GSOCK_A_PEER_NODE);
	bool discovered = gsock_rec_num(peer, GSOCK_A_PEER_DISCOVERED);
	char ago[AGO_TEXT_MAX], text[NODE_TEXT_MAX], other[ENDPOINT_TEXT_MAX];
	const struct gsock_rec *up = discovered ? NULL : find_up(r, node);
	char key[KEY_TEXT_MAX], who[NAMED_PEER_MAX];

	if (r->rx_blocked || explained_by_rejected(r, peer) ||
	    (r->tx_blocked && is_unverified(r, peer)))
		return;
	named_peer_text(peer, who);
	node_text(node, gsock_rec_str(peer, GSOCK_A_PEER_HOST), text);
	ago_text(gsock_rec_num(peer, GSOCK_A_PEER_LAST_SEEN_MS), ago);
	if (may_lag_in_keys(r) && gsock_rec_num(peer, GSOCK_A_PEER_UNCONFIRMED))
		add_msg(r->problems,
			"%s sends, but does not reply: it may have deleted key "
			"%s, with which this node sends: see gsockctl status "
			"there. Otherwise check that UDP port %u is open there",
			who, key_text(r->now->keys.node[0].keys.used, key),
			gsock_rec_port(peer));
	else if (!node && discovered)
		add_msg(r->problems,
			"%s was discovered, but does not reply: check that UDP port %u is open there",
			at, gsock_rec_port(peer));
	else if (gsock_rec_num(peer, GSOCK_A_PEER_UNCONFIRMED))
		add_msg(r->problems,
			"%s sends, but does not reply: check that UDP port %u "
			"is open there",
			who, gsock_rec_port(peer));
	else if (!node)
		add_msg(r->problems,
			"%s was never seen: check that a node runs there "
			"with this one as a peer, and that UDP port %u is open",
			who, gsock_rec_port(peer));
	else if (up && may_be_clone(peer, up))
		add_msg(r->problems,
			"%s is down, and its node id %u is now used at %s: if "
			"that is another machine, give it an id of its own. If "
			"the node has moved, gsockctl peer del %s",
			at, node, endpoint_text(up, other), at);
	else if (up)
		add_msg(r->problems,
			"%s is down, but its node is up on another path: check "
			"this network. If the node has moved, gsockctl peer "
			"del %s",
			who, at);
	else if (has_left(r, node))
		add_msg(discovered && !r->alone ? r->notes : r->problems,
			"node %s at %s left the cluster %s ago: if it is "
			"running again, see gsockctl status there, and check "
			"that UDP port %u is open on both hosts",
			text, at, ago, gsock_rec_port(peer));
	else
		add_msg(r->problems,
			"node %s at %s has been silent for %s: check that it "
			"is running and that UDP port %u is open on both "
			"hosts. See gsockctl why %s",
			text, at, ago, gsock_rec_port(peer), text);
}

/*
 * Return true if @peer, which is not in the view, has a quorum in another one.
 * A node that was just excluded may still report the previous epoch.
 */
static bool in_other_view(const struct report *r, const struct gsock_rec *peer)
{
	uint64_t epoch = gsock_rec_num(peer, GSOCK_A_PEER_EPOCH);

	return epoch &&
	       epoch != gsock_rec_num(r->now->node, GSOCK_A_NODE_EPOCH) &&
	       epoch != gsock_rec_num(r->now->node, GSOCK_A_NODE_PREV_EPOCH);
}

/*
 * Explain a node that is up but not in the view. Flap damping applies to all
 * addresses of a node together, so report it for the first address only.
 */
static void check_not_in_view(struct report *r, const struct gsock_rec *peer,
			      const char *at)
{
	uint64_t damping = gsock_rec_num(peer, GSOCK_A_PEER_DAMPING_MS);
	unsigned int node = gsock_rec_num(peer, GSOCK_A_PEER_NODE);
	const struct gsock_rec *p = r->now->peers;
	char text[NODE_TEXT_MAX];

	node_text(node, gsock_rec_str(peer, GSOCK_A_PEER_HOST), text);
	if (in_other_view(r, peer)) {
		r->split_brain = true;
		add_msg(r->problems,
			"split brain: node %s at %s is in another view that "
			"has a quorum: compare gsockctl save here and there, "
			"and stop gsock.service on the side that is wrong",
			text, at);
		return;
	}
	if (!damping &&
	    gsock_rec_num(peer, GSOCK_A_PEER_EXPECTED_VOTES) >=
		    2 * (gsock_rec_num(r->now->node, GSOCK_A_NODE_TOTAL_VOTES) +
			 1)) {
		add_msg(r->problems,
			"node %s at %s is not admitted: with it, the view "
			"would have no majority of the votes that it expects",
			text, at);
		return;
	}
	if (admission_may_await_disks(r)) {
		add_msg(r->problems,
			"node %s at %s is up, but not in the view. Unless it is "
			"flapping or misconfigured, it waits until nodes with "
			"half of the expected votes have stored its "
			"epoch: " OTHER_DISK_TEXT,
			text, at);
		return;
	}
	if (!damping) {
		add_msg(r->problems,
			"node %s at %s is up, but not in the view: see gsockctl status there",
			text, at);
		return;
	}
	while (p != peer && !(gsock_rec_num(p, GSOCK_A_PEER_NODE) == node &&
			      gsock_rec_num(p, GSOCK_A_PEER_DAMPING_MS)))
		p = gsock_rec_next(p);
	if (p == peer)
		add_msg(r->problems,
			"node %s is flapping: it will be readmitted in %" PRIu64
			" s",
			text, (damping + 999) / 1000);
}

/* Report @peer if it was added as an alias of an address that has another node. */
static void check_alias(struct report *r, const struct gsock_rec *peer,
			const char *at)
{
	uint64_t id = gsock_rec_num(peer, GSOCK_A_PEER_CONFIG_ID);
	const struct gsock_rec *p = r->now->peers;
	char other[ENDPOINT_TEXT_MAX];

	if (!id || !gsock_rec_num(peer, GSOCK_A_PEER_UP))
		return;
	while (p != peer && !(gsock_rec_num(p, GSOCK_A_PEER_CONFIG_ID) == id &&
			      gsock_rec_num(p, GSOCK_A_PEER_UP) &&
			      gsock_rec_num(p, GSOCK_A_PEER_NODE) !=
				      gsock_rec_num(peer, GSOCK_A_PEER_NODE)))
		p = gsock_rec_next(p);
	if (p != peer)
		add_msg(r->problems,
			"%s is an alias of %s, but another node: after a "
			"restart they would count as one vote: gsockctl peer "
			"del %s, then gsockctl peer add %s",
			at, endpoint_text(p, other), at, at);
}

static void check_peer(struct report *r, const struct gsock_rec *peer)
{
	unsigned int node = gsock_rec_num(peer, GSOCK_A_PEER_NODE);
	int reason = gsock_rec_num(peer, GSOCK_A_PEER_REASON);
	char at[ENDPOINT_TEXT_MAX], who[NAMED_PEER_MAX], loss[REASON_TEXT_MAX];
	char text[PATH_TEXT_MAX];
	struct inaddr addr;

	/* check_incomplete() reports a placeholder that has a name. */
	if (gsock_rec_num(peer, GSOCK_A_PEER_SELF) ||
	    reason == GSOCK_PEER_REASON_EXPELLED ||
	    (rec_addr(peer, &addr) && is_placeholder(&addr) &&
	     *runstate_peer_name(peer)))
		return;
	endpoint_text(peer, at);
	named_peer_text(peer, who);
	check_alias(r, peer, at);
	if (check_peer_version(r, peer, at))
		return;
	if (gsock_rec_num(peer, GSOCK_A_PEER_DUP_ID))
		report_dup_id(r, gsock_rec_num(peer, GSOCK_A_PEER_DUP_ID), at);
	else if (is_this_host(r, peer))
		add_msg(r->problems,
			"peer %s is this host at another port than its bearer, and counts as a vote: gsockctl peer del %s; or add a bearer at port %u, if other nodes expect it there",
			at, at, gsock_rec_port(peer));
	else if (reason == GSOCK_PEER_REASON_RELAYED)
		add_msg(r->problems,
			"%s: %s: repair the link, route or firewall before "
			"either node restarts",
			who, path_reason_text(peer, text));
	else if (reason && reason != GSOCK_PEER_REASON_PMTU_CLAMPED)
		add_msg(r->problems, "%s: %s", who,
			gsock_peer_reason_text(reason));
	else if (!gsock_rec_num(peer, GSOCK_A_PEER_UP))
		check_peer_down(r, peer, at);
	else if (!gsock_rec_num(peer, GSOCK_A_PEER_TWO_WAY) && !r->dup_id &&
		 !r->tx_blocked)
		add_msg(r->problems,
			"asymmetric link: %s does not receive from this node: "
			"check that UDP port %u is open there",
			who, gsock_rec_port(peer));
	else if (gsock_rec_num(r->now->node, GSOCK_A_NODE_QUORATE) &&
		 !find_in_view(r->now->node, node))
		check_not_in_view(r, peer, at);
	else if (*loss_text(peer, loss))
		add_msg(r->notes,
			"the path to %s loses packets: %s. If all paths of "
			"one host do, check its link and its firewall",
			who, loss);
}

/* ---- conditions that many peers have at once ---- */

#define LISTED_MAX 3
#define PEER_LIST_MAX (LISTED_MAX * (NAMED_PEER_MAX + 2) + 32)

typedef bool peer_test(const struct gsock_rec *peer);

/* Name the first peers that are up and pass @test. Return false if there is none. */
static bool list_peers(const struct report *r, peer_test *test, char *buf)
{
	const struct gsock_rec *p = r->now->peers;
	char who[NAMED_PEER_MAX];
	unsigned int n = 0;

	for (; p; p = gsock_rec_next(p))
		if (gsock_rec_num(p, GSOCK_A_PEER_UP) && test(p) &&
		    n++ < LISTED_MAX)
			buf += sprintf(buf, "%s%s", n > 1 ? ", " : "",
				       named_peer_text(p, who));
	if (n > LISTED_MAX)
		sprintf(buf, " and %u more", n - LISTED_MAX);
	return n;
}

static bool is_clamped(const struct gsock_rec *peer)
{
	return gsock_rec_num(peer, GSOCK_A_PEER_REASON) ==
	       GSOCK_PEER_REASON_PMTU_CLAMPED;
}

static bool is_relayed_here(const struct gsock_rec *peer)
{
	return gsock_rec_num(peer, GSOCK_A_PEER_RELAYING);
}

/* A node announces itself each second, but only with a heartbeat. */
static bool lost_multicast(const struct gsock_rec *peer)
{
	return gsock_rec_num(peer, GSOCK_A_PEER_LAST_MULTICAST_MS) > 5000;
}

static bool lost_discovery(const struct gsock_rec *peer)
{
	return !is_configured(peer) && lost_multicast(peer);
}

static void check_paths(struct report *r)
{
	char list[PEER_LIST_MAX];

	if (list_peers(r, is_relayed_here, list))
		add_msg(r->problems,
			"this node relays for %s, whose direct link has "
			"failed: repair the link before this node stops",
			list);
	if (list_peers(r, is_clamped, list))
		add_msg(r->problems,
			"path MTU clamped: large datagrams to %s are lost: "
			"give the hosts and the switch ports the same MTU",
			list);
	if (!discovers(r) ||
	    gsock_rec_num(r->now->node, GSOCK_A_NODE_HEARTBEAT_MS) > 1000)
		return;
	if (list_peers(r, lost_discovery, list))
		add_msg(r->problems,
			"multicast from %s no longer arrives, so a node that "
			"restarts may not be discovered: " MULTICAST_REMEDY,
			list);
	else if (list_peers(r, lost_multicast, list))
		add_msg(r->notes,
			"multicast from %s no longer arrives, which slows a "
			"large cluster down: " MULTICAST_REMEDY,
			list);
}

/* ---- rejected senders ---- */

/*
 * Report a node with a different cluster name. If this node is alone, its own
 * name may be the wrong one.
 */
static void report_cluster_name(const struct report *r,
				struct json_object *list, const char *at,
				const char *theirs)
{
	const char *name = gsock_rec_str(r->now->node, GSOCK_A_NODE_CLUSTER);

	if (r->alone)
		add_msg(list,
			"different cluster name at %s: %s, and %s here: if both belong together, gsockctl node set cluster NAME where it is wrong",
			at, theirs, name);
	else
		add_msg(list,
			"different cluster name at %s: %s: if it belongs here, gsockctl node set cluster %s there",
			at, theirs, name);
}

/* Format the "gsockctl peer add" command that merges both addresses into one node. */
#define MERGE_MAX (2 * ENDPOINT_TEXT_MAX + 32)
static const char *merge_command(const struct gsock_rec *old,
				 const struct gsock_rec *new, char *buf)
{
	char was[ENDPOINT_TEXT_MAX], at[ENDPOINT_TEXT_MAX];

	sprintf(buf, "gsockctl peer add %s alias %s", endpoint_text(old, was),
		endpoint_text(new, at));
	return buf;
}

/* Return the first configured peer whose node is down on all its paths, or NULL. */
static const struct gsock_rec *find_down_node(const struct report *r)
{
	const struct gsock_rec *p = r->now->peers, *q;

	for (; p; p = gsock_rec_next(p)) {
		if (!is_configured(p))
			continue;
		for (q = r->now->peers; q; q = gsock_rec_next(q))
			if (gsock_rec_num(q, GSOCK_A_PEER_UP) &&
			    gsock_rec_num(q, GSOCK_A_PEER_FIRST_PATH) ==
				    gsock_rec_num(p, GSOCK_A_PEER_FIRST_PATH))
				break;
		if (!q)
			return p;
	}
	return NULL;
}

/* Report an unknown node of this cluster. Adding it as a peer adds a vote. */
static void check_unknown_sender(struct report *r, const struct gsock_rec *rec,
				 const char *at)
{
	const struct gsock_rec *old = find_down_node(r);
	char was[ENDPOINT_TEXT_MAX], merge[MERGE_MAX];

	if (!old && discovers(r)) {
		add_msg(r->problems,
			"a node of this cluster sends from %s, which is not a "
			"peer, and was not discovered: if it was removed, "
			"disable gsock.service there. "
			"Otherwise " MULTICAST_REMEDY,
			at);
		return;
	}
	if (!old) {
		add_msg(r->problems,
			"a node of this cluster sends from %s, which is not a "
			"peer: if it was removed, disable gsock.service there. "
			"Otherwise turn discovery on for all nodes; or "
			"gsockctl peer add %s here, and add this node there",
			at, at);
		return;
	}
	add_msg(r->problems,
		"a node of this cluster sends from %s, which is not a peer: if "
		"it is the node meant by %s, %s; only if it is a new one, "
		"gsockctl peer add %s",
		at, endpoint_text(old, was), merge_command(old, rec, merge),
		at);
}

/*
 * Report a node of this cluster that sends from an address that is not a peer.
 * If the node already has a vote it must not get a second one, so advise
 * merging its addresses.
 */
static void check_not_peer(struct report *r, const struct gsock_rec *rec,
			   const char *at)
{
	unsigned int id = gsock_rec_num(rec, GSOCK_A_REJECTED_NODE);
	const struct gsock_rec *old = find_known(r, rec);
	const struct gsock_rec *host = find_addr(r->now->peers, rec, 0);
	char was[ENDPOINT_TEXT_MAX], merge[MERGE_MAX], text[NODE_TEXT_MAX];

	if (!old && host && is_configured(host) &&
	    !gsock_rec_num(host, GSOCK_A_PEER_UP))
		old = host;
	if (has_dup_id(r, rec))
		report_dup_id(r, id, at);
	else if (!old)
		check_unknown_sender(r, rec, at);
	else if (old == host && !gsock_rec_num(old, GSOCK_A_PEER_UP))
		add_msg(r->problems,
			"%s: a node replies from there, but the peer was added with port %u: %s, and peer del the other, on all nodes including that one",
			at, gsock_rec_port(old),
			merge_command(old, rec, merge));
	else
		add_msg(r->problems,
			"node %s sends from %s, and is a peer at %s: on all nodes, merge both addresses so that it keeps a single vote: %s",
			node_text(id, gsock_rec_str(old, GSOCK_A_PEER_HOST),
				  text),
			at, endpoint_text(old, was),
			merge_command(old, rec, merge));
}

/* Report a sender whose datagrams are rejected. */
static void check_rejected(struct report *r, const struct gsock_rec *rec)
{
	const struct gsock_rec *peer = find_addr(r->now->peers, rec, 0);
	const struct gsock_rec *node = r->now->node;
	bool missed = r->alone || peer ||
		      gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES) <
			      gsock_rec_num(node, GSOCK_A_NODE_QUORUM_BASE);
	/* Several clusters may share a network. */
	struct json_object *list = missed ? r->problems : r->notes;
	const struct gsock_rec *same =
		find_addr(peer, rec, gsock_rec_port(rec));
	bool up = same && gsock_rec_num(same, GSOCK_A_PEER_UP);
	char at[ENDPOINT_TEXT_MAX];

	if (check_key_rejected(r, rec, list, up) || up)
		return;
	endpoint_text(rec, at);
	switch (gsock_rec_num(rec, GSOCK_A_REJECTED_REASON)) {
	case GSOCK_REJECT_REASON_CLUSTER:
		report_cluster_name(r, list, at,
				    gsock_rec_str(rec,
						  GSOCK_A_REJECTED_CLUSTER));
		break;
	case GSOCK_REJECT_REASON_VERSION:
		/* A peer that has stated its versions has a better report. */
		if (!same || !gsock_rec_num(same, GSOCK_A_PEER_VERSION_MAX))
			add_msg(list,
				"%s uses a protocol version that this node "
				"does not speak: upgrade the older of the two",
				at);
		break;
	default:
		if (!same)
			check_not_peer(r, rec, at);
		break;
	}
}

/* Return true if @rec is the first record of a node of this cluster that is no peer. */
static bool is_unknown_node(const struct report *r, const struct gsock_rec *rec)
{
	uint64_t id = gsock_rec_num(rec, GSOCK_A_REJECTED_NODE);

	return gsock_rec_num(rec, GSOCK_A_REJECTED_REASON) ==
		       GSOCK_REJECT_REASON_NOT_PEER &&
	       find_num(r->now->rejected, GSOCK_A_REJECTED_NODE, id) == rec &&
	       !find_num(r->now->peers, GSOCK_A_PEER_NODE, id) &&
	       !find_addr(r->now->peers, rec, 0);
}

/*
 * Detect nodes that were given up as lost, and have returned with their old files.
 * Their packets are dropped unread, so only their number suggests a quorum.
 */
static void check_second_cluster(struct report *r)
{
	const struct gsock_rec *rec = r->now->rejected, *node = r->now->node;
	unsigned int n = 0;

	for (; rec; rec = gsock_rec_next(rec))
		n += is_unknown_node(r, rec);
	if (!gsock_rec_num(node, GSOCK_A_NODE_QUORATE) ||
	    n <= gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES))
		return;
	r->split_brain = true;
	add_msg(r->problems,
		"a split brain is likely: %u nodes that are no peers take this "
		"node for theirs, and are enough for a quorum. Stop their "
		"programs and save their data before you change any peer: when "
		"two clusters merge, only one state survives",
		n);
}

/* Return true if several nodes send, and none of them receives from this node. */
static bool is_tx_blocked(const struct report *r)
{
	const struct gsock_rec *p = r->now->peers, *first = NULL;
	bool several = false;

	for (; p; p = gsock_rec_next(p)) {
		if (gsock_rec_num(p, GSOCK_A_PEER_TWO_WAY))
			return false;
		if (gsock_rec_num(p, GSOCK_A_PEER_SELF) ||
		    gsock_rec_num(p, GSOCK_A_PEER_REASON) ==
			    GSOCK_PEER_REASON_EXPELLED ||
		    !(gsock_rec_num(p, GSOCK_A_PEER_UP) || is_unverified(r, p)))
			continue;
		if (!first)
			first = p;
		several |= gsock_rec_num(first, GSOCK_A_PEER_FIRST_PATH) !=
			   gsock_rec_num(p, GSOCK_A_PEER_FIRST_PATH);
	}
	return several;
}

void check_peers(struct report *r)
{
	const struct gsock_rec *p = r->now->peers;
	unsigned int peers = 0, here = 0, up = 0;

	for (; p; p = gsock_rec_next(p)) {
		if (gsock_rec_num(p, GSOCK_A_PEER_SELF))
			continue;
		peers++;
		here += is_this_host(r, p);
		/*
		 * A known cause, such as a link that is down, takes precedence
		 * over a guess.
		 */
		up += gsock_rec_num(p, GSOCK_A_PEER_UP) ||
		      gsock_rec_num(p, GSOCK_A_PEER_UNCONFIRMED) ||
		      gsock_rec_num(p, GSOCK_A_PEER_VERSION_MAX) ||
		      gsock_rec_num(p, GSOCK_A_PEER_REASON) ==
			      GSOCK_PEER_REASON_UNREACHABLE;
		r->dup_id |= gsock_rec_num(p, GSOCK_A_PEER_DUP_ID) ==
			     gsock_rec_num(r->now->node, GSOCK_A_NODE_ID);
	}
	/* A suspended node still has the other nodes in its last view. */
	if (!peers &&
	    (r->alone || !gsock_rec_num(r->now->node, GSOCK_A_NODE_QUORATE)))
		check_alone(r);
	r->tx_blocked = !r->dup_id && !may_lag_in_keys(r) && is_tx_blocked(r);
	if (r->tx_blocked)
		add_msg(r->problems,
			"other nodes send, but none of them receives from this "
			"node: check that this host may send to UDP port %u, "
			"and that the port is open on theirs",
			r->port);
	r->rx_blocked = peers - here > 1 && !up && !r->now->rejected;
	if (r->rx_blocked)
		add_msg(r->problems,
			"all %u peers are down: check that they are running with this node as a peer, and that UDP port %u is open on this host",
			peers - here, r->port);
	check_second_cluster(r);
	check_paths(r);
	for (p = r->now->rejected; p; p = gsock_rec_next(p))
		check_rejected(r, p);
	for (p = r->now->peers; p; p = gsock_rec_next(p))
		check_peer(r, p);
}
