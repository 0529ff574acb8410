// SPDX-License-Identifier: GPL-2.0
/* Finds the faults in the kernel's records, and says what to do about each. */
#define _GNU_SOURCE
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "print.h"
#include "diagnose/diagnose.h"

/* An address, with its port if that is not the usual one. */
#define PLACE_MAX (ADDR_TEXT_MAX + 16)

__attribute__((format(printf, 2, 3)))
static void say(struct json_object *list, const char *fmt, ...)
{
	va_list args;
	char *text;
	int n;

	va_start(args, fmt);
	n = vasprintf(&text, fmt, args);
	va_end(args);
	need(n < 0 ? NULL : text);
	json_object_array_add(list, json_object_new_string(text));
	free(text);
}

/* ---- addresses ---- */

static unsigned int port_of(const struct gsock_rec *rec)
{
	return gsock_rec_port(rec);
}

static const char *place(const struct gsock_rec *rec, char *buf)
{
	addr_text(rec, buf);
	if (port_of(rec) != GSOCK_PORT_DEFAULT)
		sprintf(buf + strlen(buf), " port %u", port_of(rec));
	return buf;
}

/* The record of a list with the same address, and @port if that is not 0. */
static const struct gsock_rec *find_addr(const struct gsock_rec *list,
					 const struct gsock_rec *rec,
					 unsigned int port)
{
	int family = 0, other = 0;
	const void *addr = gsock_rec_addr(rec, &family), *at;

	for (; list; list = gsock_rec_next(list)) {
		at = gsock_rec_addr(list, &other);
		if (addr && at && family == other &&
		    !memcmp(addr, at, family == AF_INET ? 4 : 16) &&
		    (!port || port_of(list) == port))
			return list;
	}
	return NULL;
}

/* ---- the node itself ---- */

/* Votes that the node at @peer expects; 0: none, or it is not in touch with this one. */
static unsigned int expects_at(const struct gsock_rec *peer)
{
	if (!gsock_rec_num(peer, GSOCK_A_PEER_TWO_WAY) ||
	    gsock_rec_num(peer, GSOCK_A_PEER_DUP_ID))
		return 0;
	return gsock_rec_num(peer, GSOCK_A_PEER_EXPECTED_VOTES);
}

/*
 * A view has decided how many votes are expected. Without one, the kernel tells the
 * number of this node or of its last view, but the next view needs a majority of the
 * highest number that any of its nodes expects.
 */
static unsigned int votes_of(const struct look *l)
{
	unsigned int of = gsock_rec_num(l->node, GSOCK_A_NODE_QUORUM_BASE);
	const struct gsock_rec *p = l->peers;

	if (gsock_rec_num(l->node, GSOCK_A_NODE_QUORATE))
		return of;
	for (; p; p = gsock_rec_next(p))
		of = MAX(of, expects_at(p));
	return MAX(of, gsock_rec_num(l->node, GSOCK_A_NODE_EXPECTED_LOCAL));
}

/* Are the votes here too few only because some nodes expect more than others? */
static bool is_outbid(const struct report *r)
{
	uint64_t here = gsock_rec_num(r->now->node, GSOCK_A_NODE_TOTAL_VOTES);
	uint64_t own = gsock_rec_num(r->now->node, GSOCK_A_NODE_EXPECTED_LOCAL);
	const struct gsock_rec *p = r->now->peers;

	for (; p && 2 * here <= r->votes_of; p = gsock_rec_next(p))
		if (expects_at(p) && expects_at(p) != own &&
		    2 * here > MIN(expects_at(p), own))
			return true;
	return false;
}

static void judge_node(struct report *r)
{
	const struct gsock_rec *node = r->now->node;
	bool quorate = gsock_rec_num(node, GSOCK_A_NODE_QUORATE);
	char buf[REASON_TEXT_MAX];
	const char *why = node_reason_text(node, buf);

	if (!gsock_rec_num(node, GSOCK_A_NODE_EPOCH))
		say(r->problems, "this node is in no view: %s",
		    *why ? why : gsock_node_reason_text(GSOCK_NODE_REASON_SEARCHING));
	else if (!quorate && is_outbid(r))
		say(r->problems,
		    "groups stand still, since nodes expect different numbers of votes, and the highest one counts");
	else if (!quorate)
		say(r->problems,
		    "groups stand still until more nodes are heard; if those are gone for good, see gsockctl(8)");
	else if (*why)
		say(r->problems, "%s", why);
}

/* Is a bearer of the same address family ready? It sends in the place of @bearer. */
static bool has_stand_in(const struct report *r, const struct gsock_rec *bearer)
{
	const struct gsock_rec *b = r->now->bearers;
	int family = 0, other = 0;

	gsock_rec_addr(bearer, &family);
	for (; b; b = gsock_rec_next(b))
		if (gsock_rec_addr(b, &other) && other == family &&
		    gsock_rec_num(b, GSOCK_A_BEARER_STATE) == GSOCK_BEARER_STATE_READY)
			return true;
	return false;
}

/*
 * Network managers take the address away when the cable is pulled. Without its last
 * bearer the node would go on alone. And once the bearer is deleted, a peer with its
 * address counts as another node.
 */
static void judge_gone(struct report *r, const struct gsock_rec *bearer,
		       const char *at)
{
	char first[PLACE_MAX + 32] = "";

	if (!has_stand_in(r, bearer)) {
		say(r->problems,
		    "this host does not have the address %s any more: is its link down? If the address has changed, add a bearer for the new one before you delete this one",
		    at);
		return;
	}
	if (find_addr(r->now->peers, bearer, port_of(bearer)))
		sprintf(first, "gsockctl peer del %s, then ", at);
	say(r->problems,
	    "this host does not have the address %s any more: is its link down? If another bearer has taken its place: %sgsockctl bearer del %s",
	    at, first, at);
}

static void judge_bearer(struct report *r, const struct gsock_rec *bearer)
{
	char at[PLACE_MAX];

	place(bearer, at);
	switch (gsock_rec_num(bearer, GSOCK_A_BEARER_STATE)) {
	case GSOCK_BEARER_STATE_READY:
		break;
	case GSOCK_BEARER_STATE_DUPLICATE:
		say(r->problems, "another host has the address %s, too", at);
		break;
	case GSOCK_BEARER_STATE_REMOVED:
		judge_gone(r, bearer, at);
		break;
	default:
		say(r->notes, "this host still checks the address %s", at);
		break;
	}
}

/*
 * A peer that may be another node's address, though it counts as this one's: it has no
 * bearer, and was added together with other addresses. NULL: there is none.
 */
static const struct gsock_rec *find_misnamed(const struct report *r)
{
	const struct gsock_rec *p = r->now->peers, *q;

	for (; p; p = gsock_rec_next(p)) {
		if (!gsock_rec_num(p, GSOCK_A_PEER_SELF) ||
		    find_addr(r->now->bearers, p, 0))
			continue;
		for (q = r->now->peers; q; q = gsock_rec_next(q))
			if (q != p && gsock_rec_num(q, GSOCK_A_PEER_CONFIG_ID) ==
					      gsock_rec_num(p, GSOCK_A_PEER_CONFIG_ID))
				return p;
	}
	return NULL;
}

/* Is there a peer that is, or may be, another node? */
static bool has_others(const struct report *r)
{
	const struct gsock_rec *p = r->now->peers;

	while (p && gsock_rec_num(p, GSOCK_A_PEER_SELF))
		p = gsock_rec_next(p);
	return p || find_misnamed(r);
}

/* A node without a bearer needs no quorum, whatever its other settings say. */
static void judge_no_bearer(struct report *r)
{
	const struct gsock_rec *node = r->now->node;
	bool others = has_others(r);

	if (others || gsock_rec_num(node, GSOCK_A_NODE_EXPECTED_VOTES) >
			      gsock_rec_num(node, GSOCK_A_NODE_QUORUM_BASE))
		say(r->problems,
		    "no bearer: this node expects others, but its groups go on alone, without a quorum: gsockctl bearer add ADDRESS%s",
		    others ? "" : " discover on");
	else
		say(r->notes,
		    "a cluster of its own: to join others, gsockctl bearer add ADDRESS discover on");
}

/* The node is alone, and no peer is configured that might be the reason. */
static void judge_alone(struct report *r)
{
	const struct gsock_rec *b = r->now->bearers, *misnamed = find_misnamed(r);
	bool discovers = false;
	char at[PLACE_MAX];

	for (; b; b = gsock_rec_next(b))
		discovers |= gsock_rec_num(b, GSOCK_A_BEARER_DISCOVER);
	if (!discovers && misnamed)
		say(r->problems,
		    "alone: %s counts as an address of this node, since it was added together with one: if it is not, delete the peers, and use one gsockctl peer add for each node",
		    place(misnamed, at));
	else if (!discovers)
		say(r->problems,
		    "alone: no other node is a peer and discovery is off: gsockctl peer add ADDRESS, here and there; or end the members here, gsockctl bearer del ADDRESS, and add it again with discover on");
	else
		say(r->problems,
		    "alone: no other node of cluster %s is found: do others discover, too, and is UDP port %u used and open on all hosts?",
		    gsock_rec_str(r->now->node, GSOCK_A_NODE_CLUSTER), r->port);
}

/* ---- other nodes ---- */

/* The node in the view, or NULL. */
static const struct gsock_rec *find_seat(const struct gsock_rec *node,
					 uint64_t id)
{
	const struct gsock_rec *seat = gsock_rec_nested(node);

	while (seat && gsock_rec_num(seat, GSOCK_A_NODE_ID) != id)
		seat = gsock_rec_next(seat);
	return seat;
}

/* Is the peer an address of this host, at a port where no node was heard? */
static bool is_this_host(const struct report *r, const struct gsock_rec *peer)
{
	return !gsock_rec_num(peer, GSOCK_A_PEER_NODE) &&
	       !gsock_rec_num(peer, GSOCK_A_PEER_DISCOVERED) &&
	       find_addr(r->now->bearers, peer, 0);
}

/* Was the peer added by hand, and is it another node's address? */
static bool is_configured(const struct gsock_rec *peer)
{
	return !gsock_rec_num(peer, GSOCK_A_PEER_SELF) &&
	       !gsock_rec_num(peer, GSOCK_A_PEER_DISCOVERED);
}

/* A configured peer where a node with the id of @stranger was heard last, or NULL. */
static const struct gsock_rec *find_known(const struct report *r,
					  const struct gsock_rec *stranger)
{
	uint64_t id = gsock_rec_num(stranger, GSOCK_A_REJECTED_NODE);
	const struct gsock_rec *p = id ? r->now->peers : NULL;

	while (p && !(is_configured(p) &&
		      gsock_rec_num(p, GSOCK_A_PEER_NODE) == id))
		p = gsock_rec_next(p);
	return p;
}

/* Has @stranger the id of this node, or of another one that is heard? */
static bool is_twin(const struct report *r, const struct gsock_rec *stranger)
{
	uint64_t id = gsock_rec_num(stranger, GSOCK_A_REJECTED_NODE);
	const struct gsock_rec *p = r->now->peers;

	for (; p; p = gsock_rec_next(p))
		if (gsock_rec_num(p, GSOCK_A_PEER_UP) &&
		    gsock_rec_num(p, GSOCK_A_PEER_NODE) == id &&
		    gsock_rec_num(p, GSOCK_A_PEER_INC) !=
			    gsock_rec_num(stranger, GSOCK_A_REJECTED_INC))
			return true;
	return id == gsock_rec_num(r->now->node, GSOCK_A_NODE_ID);
}

/* Does judge_stranger() say why nothing is heard from the peer? */
static bool is_strange(const struct report *r, const struct gsock_rec *peer)
{
	const struct gsock_rec *rec = r->now->strangers;

	for (; rec; rec = gsock_rec_next(rec))
		if (find_known(r, rec) == peer && !is_twin(r, rec) &&
		    !find_addr(r->now->peers, rec, port_of(rec)))
			return true;
	rec = find_addr(r->now->strangers, peer, 0);
	return rec && (port_of(rec) != port_of(peer) ||
		       gsock_rec_num(rec, GSOCK_A_REJECTED_REASON) !=
			       GSOCK_REJECT_REASON_NOT_PEER);
}

/*
 * Two nodes have the same id, and one of them is at @at. Only the one that came first
 * is let in.
 */
static void judge_twin(struct report *r, unsigned int id, const char *at)
{
	const struct gsock_rec *seat = find_seat(r->now->node, id);
	char text[NODE_TEXT_MAX];

	if (id == gsock_rec_num(r->now->node, GSOCK_A_NODE_ID))
		say(r->problems,
		    "%s has node id %u, as this node: on one of the two, gsockctl node set id NUMBER",
		    at, id);
	else
		say(r->problems,
		    "%s has the id of node %s: on one of the two, gsockctl node set id NUMBER",
		    at,
		    node_text(id, seat ? gsock_rec_str(seat, GSOCK_A_NODE_HOST) : "",
			      text));
}

static bool is_heard(const struct report *r, unsigned int node)
{
	const struct gsock_rec *p = r->now->peers;

	while (p && !(gsock_rec_num(p, GSOCK_A_PEER_NODE) == node &&
		      gsock_rec_num(p, GSOCK_A_PEER_UP)))
		p = gsock_rec_next(p);
	return p;
}

/* Has the node said goodbye? */
static bool has_left(const struct report *r, unsigned int node)
{
	const struct gsock_rec *loss = r->now->losses;

	while (loss && gsock_rec_num(loss, GSOCK_A_FAULT_NODE) != node)
		loss = gsock_rec_next(loss);
	return loss && gsock_rec_num(loss, GSOCK_A_FAULT_REASON) ==
			       GSOCK_FAULT_REASON_GOODBYE;
}

/*
 * A peer that is not heard. One that was found and has left is missed only if no
 * other node is there.
 */
static void judge_silent(struct report *r, const struct gsock_rec *peer,
			 const char *at)
{
	unsigned int node = gsock_rec_num(peer, GSOCK_A_PEER_NODE);
	bool found = gsock_rec_num(peer, GSOCK_A_PEER_DISCOVERED);
	char ago[AGO_TEXT_MAX], text[NODE_TEXT_MAX];

	if (r->deaf || is_strange(r, peer))
		return;
	node_text(node, gsock_rec_str(peer, GSOCK_A_PEER_HOST), text);
	ago_text(gsock_rec_num(peer, GSOCK_A_PEER_LAST_SEEN_MS), ago);
	if (!node && found)
		say(r->problems,
		    "%s was found, but does not answer: is UDP port %u open there?",
		    at, port_of(peer));
	else if (gsock_rec_num(peer, GSOCK_A_PEER_UNCONFIRMED))
		say(r->problems,
		    "%s sends, but does not answer: is UDP port %u open there?",
		    at, port_of(peer));
	else if (!node)
		say(r->problems,
		    "%s was never heard: does a node run there, with this one as a peer, and is UDP port %u open?",
		    at, port_of(peer));
	else if (!found && is_heard(r, node))
		say(r->problems,
		    "%s is silent, but its node is heard elsewhere: is this network down? If the node has moved, gsockctl peer del %s",
		    at, at);
	else if (has_left(r, node))
		say(found && !r->alone ? r->notes : r->problems,
		    "node %s at %s said goodbye %s ago: if it runs again, is UDP port %u open here and there?",
		    text, at, ago, port_of(peer));
	else
		say(r->problems,
		    "node %s at %s has been silent for %s: does it run, and is "
		    "UDP port %u open here and there? See gsockctl why %u",
		    text, at, ago, port_of(peer), node);
}

/*
 * A node that is heard, and is not in the view. Its addresses are held off together, so
 * one line is enough for them.
 */
static void judge_outside(struct report *r, const struct gsock_rec *peer,
			  const char *at)
{
	uint64_t hold = gsock_rec_num(peer, GSOCK_A_PEER_DAMPING_MS);
	unsigned int node = gsock_rec_num(peer, GSOCK_A_PEER_NODE);
	const struct gsock_rec *p = r->now->peers;
	char text[NODE_TEXT_MAX];

	node_text(node, gsock_rec_str(peer, GSOCK_A_PEER_HOST), text);
	if (!hold) {
		say(r->problems,
		    "node %s at %s is heard, but not in the view: see gsockctl status there",
		    text, at);
		return;
	}
	while (p != peer && !(gsock_rec_num(p, GSOCK_A_PEER_NODE) == node &&
			      gsock_rec_num(p, GSOCK_A_PEER_DAMPING_MS)))
		p = gsock_rec_next(p);
	if (p == peer)
		say(r->problems,
		    "node %s came and went: it is let in again in %" PRIu64 " s",
		    text, (hold + 999) / 1000);
}

static void judge_peer(struct report *r, const struct gsock_rec *peer)
{
	unsigned int node = gsock_rec_num(peer, GSOCK_A_PEER_NODE);
	int reason = gsock_rec_num(peer, GSOCK_A_PEER_REASON);
	char at[PLACE_MAX];

	if (gsock_rec_num(peer, GSOCK_A_PEER_SELF))
		return;
	place(peer, at);
	if (gsock_rec_num(peer, GSOCK_A_PEER_DUP_ID))
		judge_twin(r, gsock_rec_num(peer, GSOCK_A_PEER_DUP_ID), at);
	else if (is_this_host(r, peer))
		say(r->problems,
		    "peer %s is this host at another port than its bearer, and counts as a vote: gsockctl peer del %s; or add a bearer at port %u, if other nodes look for it there",
		    at, at, port_of(peer));
	else if (reason)
		say(r->problems, "%s: %s", at, gsock_peer_reason_text(reason));
	else if (!gsock_rec_num(peer, GSOCK_A_PEER_UP))
		judge_silent(r, peer, at);
	else if (!gsock_rec_num(peer, GSOCK_A_PEER_TWO_WAY) && !r->twin && !r->mute)
		say(r->problems,
		    "%s does not hear this node: is UDP port %u open there?",
		    at, port_of(peer));
	else if (gsock_rec_num(r->now->node, GSOCK_A_NODE_QUORATE) &&
		 !find_seat(r->now->node, node))
		judge_outside(r, peer, at);
}

/* ---- votes that nodes expect ---- */

/* Votes that this node expects since it counts its peers; 0: it does not. */
static unsigned int counted(const struct report *r)
{
	if (gsock_rec_num(r->now->node, GSOCK_A_NODE_EXPECTED_VOTES))
		return 0;
	return gsock_rec_num(r->now->node, GSOCK_A_NODE_EXPECTED_LOCAL);
}

/* The node there is heard, and expects other votes than this one. */
static bool is_other(const struct report *r, const struct gsock_rec *peer)
{
	return gsock_rec_num(peer, GSOCK_A_PEER_UP) &&
	       !gsock_rec_num(peer, GSOCK_A_PEER_SELF) &&
	       !gsock_rec_num(peer, GSOCK_A_PEER_DUP_ID) &&
	       gsock_rec_num(peer, GSOCK_A_PEER_EXPECTED_VOTES) !=
		       gsock_rec_num(r->now->node, GSOCK_A_NODE_EXPECTED_LOCAL);
}

/* Does a peer before this one expect the same? Then one line is enough. */
static bool is_told(const struct report *r, const struct gsock_rec *peer)
{
	const struct gsock_rec *p = r->now->peers;

	while (p != peer && !(is_other(r, p) &&
			      gsock_rec_num(p, GSOCK_A_PEER_EXPECTED_VOTES) ==
				      gsock_rec_num(peer, GSOCK_A_PEER_EXPECTED_VOTES)))
		p = gsock_rec_next(p);
	return p != peer;
}

static void say_expects(struct report *r, const struct gsock_rec *peer)
{
	unsigned int there = gsock_rec_num(peer, GSOCK_A_PEER_EXPECTED_VOTES);
	unsigned int here = gsock_rec_num(r->now->node, GSOCK_A_NODE_EXPECTED_LOCAL);
	char text[NODE_TEXT_MAX], votes[2][16] = { "no", "none" };
	bool told = gsock_rec_num(r->now->node, GSOCK_A_NODE_EXPECTED_VOTES) ||
		    gsock_rec_num(r->now->node, GSOCK_A_NODE_PARTITION);
	const char *what = "the same expected-votes";

	if (there)
		snprintf(votes[0], sizeof(votes[0]), "%u", there);
	if (here)
		snprintf(votes[1], sizeof(votes[1]), "%u", here);
	if (!there || !here)
		what = told ? "the same partition and expected-votes" :
			      "the same partition, and peers or expected-votes,";
	else if (!told)
		what = "the same peers, or expected-votes,";
	say(r->problems,
	    "node %s expects %s vote%s, this one %s: set %s on all nodes",
	    node_text(gsock_rec_num(peer, GSOCK_A_PEER_NODE),
		      gsock_rec_str(peer, GSOCK_A_PEER_HOST), text),
	    votes[0], there == 1 ? "" : "s", votes[1], what);
}

/*
 * Nodes that were told different things. A node that was told no number counts its
 * peers, and nodes get their peers one after the other. So a node that expects fewer
 * than this one has counted is named only if votes are missing, and nothing else says
 * why (@missing). One that expects more is always named, since its number counts.
 */
static void judge_expects(struct report *r, bool missing)
{
	const struct gsock_rec *p = r->now->peers;

	for (; p; p = gsock_rec_next(p)) {
		uint64_t there = gsock_rec_num(p, GSOCK_A_PEER_EXPECTED_VOTES);

		if (is_other(r, p) && !is_told(r, p) &&
		    missing == (there && there < counted(r)))
			say_expects(r, p);
	}
}

/* ---- strangers ---- */

/*
 * A node that has another cluster's name. If this one is alone, its own name may
 * be the wrong one.
 */
static void judge_name(const struct report *r, struct json_object *list,
		       const char *at, const char *theirs)
{
	const char *name = gsock_rec_str(r->now->node, GSOCK_A_NODE_CLUSTER);

	if (r->alone)
		say(list,
		    "another cluster's name at %s: %s, and %s here: if both belong together, gsockctl node set cluster NAME where it is wrong",
		    at, theirs, name);
	else
		say(list,
		    "another cluster's name at %s: %s: if it belongs here, gsockctl node set cluster %s there",
		    at, theirs, name);
}

/* "gsockctl peer add" with both addresses, into @buf of JOIN_MAX bytes. */
#define JOIN_MAX (2 * PLACE_MAX + 32)
static const char *join_text(const struct gsock_rec *old,
			     const struct gsock_rec *new, char *buf)
{
	char was[PLACE_MAX], at[PLACE_MAX];

	place(old, was);
	/* A port is for all addresses before it that have none. */
	if (port_of(old) == GSOCK_PORT_DEFAULT && port_of(new) != port_of(old))
		sprintf(was + strlen(was), " port %u", port_of(old));
	sprintf(buf, "gsockctl peer add %s %s", was, place(new, at));
	return buf;
}

/* The first configured peer whose node is not heard at any address, or NULL. */
static const struct gsock_rec *find_unheard(const struct report *r)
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

/*
 * A node that this one does not know. As a new peer it is one more expected vote, and
 * the nodes of the view need a majority of those without its help.
 */
static void judge_unknown(struct report *r, const struct gsock_rec *rec,
			  const char *at)
{
	uint64_t here = gsock_rec_num(r->now->node, GSOCK_A_NODE_TOTAL_VOTES);
	const struct gsock_rec *old = find_unheard(r);
	char was[PLACE_MAX], join[JOIN_MAX];

	if (!old) {
		say(r->problems,
		    "a node of this cluster sends from %s, which is no peer here: let all nodes discover; or gsockctl peer add %s here, and add this node there",
		    at, at);
		return;
	}
	say(r->problems,
	    "a node of this cluster sends from %s, which is no peer here: if it is the node meant by %s, %s; only if it is a new one, gsockctl peer add %s",
	    at, place(old, was), join_text(old, rec, join), at);
	if (gsock_rec_num(r->now->node, GSOCK_A_NODE_QUORATE) &&
	    counted(r) == r->votes_of && 2 * here <= r->votes_of + 1)
		say(r->notes,
		    "one more vote would suspend the groups: before you add %s as a new node, bring back a missing one, or delete its peer if it is gone for good",
		    at);
}

/*
 * A node of this cluster that sends from an address that is no peer. If it has a vote
 * already, it must not get another: so its addresses are to be named together.
 */
static void judge_no_peer(struct report *r, const struct gsock_rec *rec,
			  const char *at)
{
	unsigned int id = gsock_rec_num(rec, GSOCK_A_REJECTED_NODE);
	const struct gsock_rec *old = find_known(r, rec);
	const struct gsock_rec *host = find_addr(r->now->peers, rec, 0);
	char was[PLACE_MAX], join[JOIN_MAX], text[NODE_TEXT_MAX];

	if (!old && host && is_configured(host) &&
	    !gsock_rec_num(host, GSOCK_A_PEER_UP))
		old = host;
	if (is_twin(r, rec))
		judge_twin(r, id, at);
	else if (!old)
		judge_unknown(r, rec, at);
	else if (old == host && !gsock_rec_num(old, GSOCK_A_PEER_UP))
		say(r->problems,
		    "%s: a node answers from there, but the peer was added with port %u: %s, and peer del the other, on all nodes and on that one, too",
		    at, port_of(old), join_text(old, rec, join));
	else
		say(r->problems,
		    "node %s sends from %s, and is a peer at %s: on all nodes, name both together, so that it keeps one vote: %s",
		    node_text(id, gsock_rec_str(old, GSOCK_A_PEER_HOST), text),
		    at, place(old, was), join_text(old, rec, join));
}

/* A node whose datagrams are not taken. */
static void judge_stranger(struct report *r, const struct gsock_rec *rec)
{
	const struct gsock_rec *peer = find_addr(r->now->peers, rec, 0);
	const struct gsock_rec *node = r->now->node;
	bool missed = r->alone || peer ||
		      gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES) <
			      gsock_rec_num(node, GSOCK_A_NODE_QUORUM_BASE);
	/* Several clusters may share a network. */
	struct json_object *list = missed ? r->problems : r->notes;
	const struct gsock_rec *same = find_addr(peer, rec, port_of(rec));
	char at[PLACE_MAX];

	if (same && gsock_rec_num(same, GSOCK_A_PEER_UP))
		return;
	place(rec, at);
	switch (gsock_rec_num(rec, GSOCK_A_REJECTED_REASON)) {
	case GSOCK_REJECT_REASON_CLUSTER:
		judge_name(r, list, at,
			   gsock_rec_str(rec, GSOCK_A_REJECTED_CLUSTER));
		break;
	case GSOCK_REJECT_REASON_VERSION:
		say(list,
		    "another version of gsock at %s: install the same on all nodes",
		    at);
		break;
	default:
		if (!same)
			judge_no_peer(r, rec, at);
		break;
	}
}

/* Are several nodes heard, and does none of them hear this one? */
static bool is_mute(const struct report *r)
{
	const struct gsock_rec *p = r->now->peers;
	unsigned int first = 0;
	bool several = false;

	for (; p; p = gsock_rec_next(p)) {
		if (!gsock_rec_num(p, GSOCK_A_PEER_UP) ||
		    gsock_rec_num(p, GSOCK_A_PEER_SELF))
			continue;
		if (gsock_rec_num(p, GSOCK_A_PEER_TWO_WAY))
			return false;
		if (!first)
			first = gsock_rec_num(p, GSOCK_A_PEER_NODE);
		several |= first != gsock_rec_num(p, GSOCK_A_PEER_NODE);
	}
	return several;
}

static void judge_others(struct report *r)
{
	const struct gsock_rec *p = r->now->peers;
	unsigned int peers = 0, here = 0, up = 0;

	for (; p; p = gsock_rec_next(p)) {
		if (gsock_rec_num(p, GSOCK_A_PEER_SELF))
			continue;
		peers++;
		here += is_this_host(r, p);
		/* A known reason, such as a link that is down, beats a guess. */
		up += gsock_rec_num(p, GSOCK_A_PEER_UP) ||
		      gsock_rec_num(p, GSOCK_A_PEER_UNCONFIRMED) ||
		      gsock_rec_num(p, GSOCK_A_PEER_REASON) ==
			      GSOCK_PEER_REASON_UNREACHABLE;
		r->twin |= gsock_rec_num(p, GSOCK_A_PEER_DUP_ID) ==
			   gsock_rec_num(r->now->node, GSOCK_A_NODE_ID);
	}
	/* A suspended node still has the other nodes in its last view. */
	if (!peers &&
	    (r->alone || !gsock_rec_num(r->now->node, GSOCK_A_NODE_QUORATE)))
		judge_alone(r);
	r->mute = !r->twin && is_mute(r);
	if (r->mute)
		say(r->problems,
		    "other nodes are heard, but none of them hears this one: may this host send to UDP port %u, and is that open on theirs?",
		    r->port);
	r->deaf = peers - here > 1 && !up && !r->now->strangers;
	if (r->deaf)
		say(r->problems,
		    "none of %u peers is heard: do they run, with this node as a peer, and is UDP port %u open on this host?",
		    peers - here, r->port);
	for (p = r->now->strangers; p; p = gsock_rec_next(p))
		judge_stranger(r, p);
	for (p = r->now->peers; p; p = gsock_rec_next(p))
		judge_peer(r, p);
}

/*
 * Enough nodes are heard, but this one is in no view yet. That is so for a moment when
 * it starts, and longer if the others hold it off. Only they know for how long.
 */
static void judge_joining(struct report *r)
{
	const struct gsock_rec *node = r->now->node;
	uint64_t here = gsock_rec_num(node, GSOCK_A_NODE_TOTAL_VOTES);

	r->joining = !gsock_rec_num(node, GSOCK_A_NODE_QUORATE) && !r->twin &&
		     !gsock_rec_num(node, GSOCK_A_NODE_EPOCH) &&
		     2 * here > r->votes_of;
	if (r->joining && here > gsock_rec_num(node, GSOCK_A_NODE_VOTES))
		say(r->notes,
		    "a node that came and went waits up to 30 s to be let in: gsockctl status on another node says how long");
}

/* ---- groups ---- */

/* Has the group moved since the look before? */
static bool group_moves(struct report *r, const struct gsock_rec *group)
{
	static const int attrs[] = { GSOCK_A_GROUP_SENT,
				     GSOCK_A_GROUP_DELIVERED };
	uint64_t id = gsock_rec_num(group, GSOCK_A_GROUP_ID);
	const struct gsock_rec *was = r->before ? r->before->groups : NULL;
	size_t i;

	while (was && gsock_rec_num(was, GSOCK_A_GROUP_ID) != id)
		was = gsock_rec_next(was);
	if (!was)
		r->again = true;
	for (i = 0; was && i < 2; i++)
		if (gsock_rec_num(was, attrs[i]) !=
		    gsock_rec_num(group, attrs[i]))
			return true;
	return !was;
}

/*
 * The process of the only member that a group has on a node; 0: it has several there, and
 * only that node knows which of them is meant.
 */
static unsigned int only_member(const struct report *r, const char *group,
				unsigned int node)
{
	struct gsock_rec *members, *m;
	unsigned int pid = 0, n = 0;

	if (gsock_member_list(r->now->ctx, group, &members))
		return 0;
	for (m = members; m; m = gsock_rec_next(m)) {
		if (gsock_rec_num(m, GSOCK_A_MEMBER_NODE) != node ||
		    gsock_rec_num(m, GSOCK_A_MEMBER_CLIENT))
			continue;
		pid = gsock_rec_num(m, GSOCK_A_MEMBER_PID);
		n++;
	}
	gsock_rec_free(members);
	return n == 1 ? pid : 0;
}

/* Copies may fail once, but not again and again. */
#define STATE_TRIES 3

/* The port of a bearer of the node. State is copied by TCP at the same number. */
static unsigned int port_at(const struct report *r, unsigned int node)
{
	const struct gsock_rec *p = r->now->peers;

	while (p && gsock_rec_num(p, GSOCK_A_PEER_NODE) != node)
		p = gsock_rec_next(p);
	return p ? port_of(p) : r->port;
}

/* A member does not get the group's state, though others have it. */
static void judge_state(struct report *r, const struct gsock_rec *group)
{
	unsigned int tries = gsock_rec_num(group, GSOCK_A_GROUP_XFER_TRIES);
	unsigned int to = gsock_rec_num(group, GSOCK_A_GROUP_XFER_RECIPIENT);
	unsigned int from = gsock_rec_num(group, GSOCK_A_GROUP_XFER_DONOR);
	const struct gsock_rec *a = find_seat(r->now->node, to);
	const struct gsock_rec *b = find_seat(r->now->node, from);
	char taker[NODE_TEXT_MAX], donor[NODE_TEXT_MAX];
	const char *name = gsock_rec_str(group, GSOCK_A_GROUP_NAME);
	char port[64] = "", process[32] = "the program";
	unsigned int pid;

	if (!tries || !a || !b)
		return;
	node_text(to, gsock_rec_str(a, GSOCK_A_NODE_HOST), taker);
	node_text(from, gsock_rec_str(b, GSOCK_A_NODE_HOST), donor);
	pid = only_member(r, name, from);
	if (pid)
		snprintf(process, sizeof(process), "process %u", pid);
	if (tries < STATE_TRIES) {
		say(r->notes,
		    "group %s: node %s waits for the state from %s of node %s",
		    name, taker, process, donor);
		return;
	}
	if (to != from)
		snprintf(port, sizeof(port), "is TCP port %u open there, and ",
			 port_at(r, from));
	say(r->problems,
	    "group %s: node %s has tried %u times to fetch the state, now from node %s: %sdoes %s there give it?",
	    name, taker, tries, donor, port, process);
}

/* A slow reader's queue was dropped: the group has one copy of its state less. */
static void judge_dropped(struct report *r, const struct gsock_rec *group)
{
	unsigned int node = gsock_rec_num(group, GSOCK_A_GROUP_STATE_DISCARDED);
	const struct gsock_rec *seat = find_seat(r->now->node, node);
	char text[NODE_TEXT_MAX];

	if (seat)
		say(r->problems,
		    "group %s: a member of node %s does not read, and has lost "
		    "the state: let it go on, or end it",
		    gsock_rec_str(group, GSOCK_A_GROUP_NAME),
		    node_text(node, gsock_rec_str(seat, GSOCK_A_NODE_HOST),
			      text));
}

/* Members of another node do not read. */
static void judge_reader(struct report *r, const char *group, unsigned int node)
{
	const struct gsock_rec *seat = find_seat(r->now->node, node);
	unsigned int pid = only_member(r, group, node);
	char text[NODE_TEXT_MAX];

	node_text(node, seat ? gsock_rec_str(seat, GSOCK_A_NODE_HOST) : "", text);
	if (pid)
		say(r->problems,
		    "group %s waits for a slow reader: process %u of node %s: let it go on, or end it",
		    group, pid, text);
	else
		say(r->problems,
		    "group %s waits for a slow reader on node %s: gsockctl status there names the process",
		    group, text);
}

static void judge_group(struct report *r, const struct gsock_rec *group)
{
	unsigned int self = gsock_rec_num(r->now->node, GSOCK_A_NODE_ID);
	unsigned int waits = gsock_rec_num(group, GSOCK_A_GROUP_BLOCKED_BY);
	unsigned int asked = gsock_rec_num(group, GSOCK_A_GROUP_BLOCKING);
	unsigned int pid = gsock_rec_num(group, GSOCK_A_GROUP_SLOWEST_PID);
	const char *name = gsock_rec_str(group, GSOCK_A_GROUP_NAME);
	char process[PROCESS_TEXT_MAX], ago[AGO_TEXT_MAX];

	judge_state(r, group);
	judge_dropped(r, group);
	/* Members of other nodes may wait, and none of this one. */
	if (!waits)
		waits = gsock_rec_num(group, GSOCK_A_GROUP_SLOW_NODE);
	if (!(waits || asked) || group_moves(r, group))
		return;
	if (waits && waits != self)
		judge_reader(r, name, waits);
	if ((asked || waits == self) && pid)
		say(r->problems,
		    "group %s waits for a slow reader: process %u (%s) here has not read for %s: let it go on, or end it",
		    name, pid, process_text(pid, process),
		    ago_text(gsock_rec_num(group, GSOCK_A_GROUP_SLOWEST_IDLE_MS),
			     ago));
}

/* Names the nodes that were lost. Those that said goodbye are worth no note. */
static void say_lost(const struct report *r, struct json_object *list)
{
	const struct gsock_rec *loss = r->now->losses;
	char text[NODE_TEXT_MAX], ago[AGO_TEXT_MAX], reason[REASON_TEXT_MAX];

	for (; loss; loss = gsock_rec_next(loss)) {
		uint64_t id = gsock_rec_num(loss, GSOCK_A_FAULT_NODE);

		if (!find_seat(r->now->node, id) &&
		    (list == r->problems || !has_left(r, id)))
			say(list,
			    "node %s is missing; %s ago: %s. If it runs, see gsockctl status there",
			    node_text(id, gsock_rec_str(loss, GSOCK_A_FAULT_HOST),
				      text),
			    ago_text(gsock_rec_num(loss, GSOCK_A_FAULT_AGE_MS), ago),
			    fault_text(loss, reason));
	}
}

/* Votes are missing, and nothing else says why. */
static void judge_missing(struct report *r)
{
	say_lost(r, r->problems);
	judge_expects(r, true);
	if (!json_object_array_length(r->problems))
		say(r->problems,
		    "a node is missing that was never heard: does it run, at UDP port %u, with discovery or with this one as a peer?",
		    r->port);
}

/* ---- all together ---- */

void report_make(struct report *r, const struct look *now,
		 const struct look *before)
{
	const struct gsock_rec *seat = gsock_rec_nested(now->node), *rec;

	memset(r, 0, sizeof(*r));
	r->now = now;
	r->before = before;
	r->problems = json_object_new_array();
	r->notes = json_object_new_array();
	r->port = now->bearers ? port_of(now->bearers) : GSOCK_PORT_DEFAULT;
	r->alone = !seat || !gsock_rec_next(seat);
	r->votes_of = votes_of(now);
	judge_node(r);
	for (rec = now->bearers; rec; rec = gsock_rec_next(rec))
		judge_bearer(r, rec);
	if (now->bearers) {
		judge_others(r);
		judge_expects(r, false);
	} else {
		judge_no_bearer(r);
	}
	judge_joining(r);
	for (rec = now->groups; rec; rec = gsock_rec_next(rec))
		judge_group(r, rec);
	if (!json_object_array_length(r->problems) &&
	    gsock_rec_num(now->node, GSOCK_A_NODE_TOTAL_VOTES) <
		    gsock_rec_num(now->node, GSOCK_A_NODE_QUORUM_BASE))
		judge_missing(r);
	/* Where no votes are expected, a lost node may go on by itself. */
	if (!json_object_array_length(r->problems) &&
	    !gsock_rec_num(now->node, GSOCK_A_NODE_QUORUM_BASE))
		say_lost(r, r->notes);
}

void report_free(struct report *r)
{
	json_object_put(r->problems);
	json_object_put(r->notes);
}
