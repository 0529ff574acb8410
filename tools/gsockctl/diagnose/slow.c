// SPDX-License-Identifier: GPL-2.0
/*
 * Checks for slow nodes and links.
 *
 * The kernel reports the present round trip to each peer, and for how long that has
 * exceeded a 24th of the detection time. It gives the peer reason "slow" if it no
 * longer waits for the peer, because a quorum replies far sooner or more often. A
 * shorter delay slows down only the groups with a member there, and may be mere distance.
 */
#include <inttypes.h>
#include "diagnose/slow.h"
#include "diagnose/util.h"
#include "lookup.h"

/* A delay that the kernel tolerates is reported once it has lasted this long. */
#define LASTING_MS 3000
/* A peer stands out if its round trip is this many times the shortest one. */
#define STANDS_OUT_FACTOR 4
/* Loss keeps a peer slow while more than this share of the probes is lost. */
#define LOSSY_SHARE 8
/* With more lost probes than this, a node can be excluded. */
#define PROBES_LOST_TOLERATED 16

static bool is_remote_and_up(const struct gsock_rec *peer)
{
	return gsock_rec_num(peer, GSOCK_A_PEER_UP) &&
	       !gsock_rec_num(peer, GSOCK_A_PEER_SELF);
}

static uint64_t delay_ms(const struct gsock_rec *peer)
{
	return gsock_rec_num(peer, GSOCK_A_PEER_DELAY_US) / 1000;
}

static uint64_t delayed_ms(const struct gsock_rec *peer)
{
	return gsock_rec_num(peer, GSOCK_A_PEER_DELAYED_MS);
}

/* Return the peer that replies soonest, or NULL. Count the peers that are up in *@n. */
static const struct gsock_rec *find_fastest(const struct report *r,
					    unsigned int *n)
{
	const struct gsock_rec *peer, *fastest = NULL;

	*n = 0;
	for (peer = r->now->peers; peer; peer = gsock_rec_next(peer)) {
		if (!is_remote_and_up(peer) ||
		    !gsock_rec_num(peer, GSOCK_A_PEER_DELAY_US))
			continue;
		if (!fastest || delay_ms(peer) < delay_ms(fastest))
			fastest = peer;
		++*n;
	}
	return fastest;
}

static bool is_lossy(const struct gsock_rec *peer)
{
	char loss[REASON_TEXT_MAX];

	return *loss_text(peer, loss) &&
	       LOSSY_SHARE * gsock_rec_num(peer, GSOCK_A_PEER_PROBES_LOST) >
		       gsock_rec_num(peer, GSOCK_A_PEER_PROBES);
}

static void report_lossy(struct report *r, const struct gsock_rec *peer)
{
	unsigned int node = gsock_rec_num(peer, GSOCK_A_PEER_NODE);
	char name[NODE_TEXT_MAX], at[ENDPOINT_TEXT_MAX], loss[REASON_TEXT_MAX];

	add_msg(r->problems,
		"node %s at %s loses packets: %s%s. If gsockctl status on a "
		"third node names it too, check its cable, its switch port and "
		"their load, and otherwise the link from here",
		peer_node_text(peer, name), endpoint_text(peer, at),
		loss_text(peer, loss),
		find_in_view(r->now->node, node) ?
			"" :
			"; it is readmitted when the loss has ended");
}

/* Report a peer that the kernel no longer waits for. */
static void report_slow(struct report *r, const struct gsock_rec *peer)
{
	unsigned int node = gsock_rec_num(peer, GSOCK_A_PEER_NODE);
	char name[NODE_TEXT_MAX], at[ENDPOINT_TEXT_MAX], ago[AGO_TEXT_MAX];

	if (is_lossy(peer)) {
		report_lossy(r, peer);
		return;
	}

	add_msg(r->problems,
		"node %s at %s is slow: its replies have been late for %s, and "
		"took %" PRIu64 " ms%s. If gsockctl status on a third node "
		"names it too, relieve its link or processor, and otherwise "
		"the link from here. If it is that far away, raise detect to "
		"more than six round trips: gsockctl cluster set detect TIME",
		peer_node_text(peer, name), endpoint_text(peer, at),
		ago_text(delayed_ms(peer), ago), delay_ms(peer),
		find_in_view(r->now->node, node) ?
			"" :
			"; it is readmitted when they have been timely for "
			"a while");
}

static void note_lagging(struct report *r, const struct gsock_rec *peer,
			 const struct gsock_rec *fastest)
{
	char name[NODE_TEXT_MAX], other[NODE_TEXT_MAX];
	char at[ENDPOINT_TEXT_MAX], ago[AGO_TEXT_MAX];

	add_msg(r->notes,
		"node %s at %s has been lagging for %s: a round trip takes "
		"%" PRIu64 " ms, against %" PRIu64 " ms to node %s. Groups "
		"with a member there run at its pace: unless it is that far "
		"away, check its link and its load",
		peer_node_text(peer, name), endpoint_text(peer, at),
		ago_text(delayed_ms(peer), ago), delay_ms(peer),
		delay_ms(fastest), peer_node_text(fastest, other));
}

/* Even the fastest of @n peers is slow, so the cause is probably on this side. */
static void report_all_lagging(struct report *r,
			       const struct gsock_rec *fastest, unsigned int n)
{
	bool excludes = 2 * delay_ms(fastest) >
			node_num(r, GSOCK_A_NODE_DETECT_MS);
	char name[NODE_TEXT_MAX], ago[AGO_TEXT_MAX];

	ago_text(delayed_ms(fastest), ago);
	if (n == 1)
		add_msg(excludes ? r->problems : r->notes,
			"node %s or this node has been lagging for %s: a round "
			"trip takes %" PRIu64 " ms: unless they are that far "
			"apart, check their links and their load",
			peer_node_text(fastest, name), ago, delay_ms(fastest));
	else
		add_msg(excludes ? r->problems : r->notes,
			"this node has been lagging for %s: a round trip to "
			"any peer takes %" PRIu64 " ms or more: unless it is "
			"that far away, check its link and its load",
			ago, delay_ms(fastest));
}

/* If the paths to all of several peers lose much, the cause is probably on this side. */
static void check_own_loss(struct report *r)
{
	const struct gsock_rec *peer;
	unsigned int n = 0;

	for (peer = r->now->peers; peer; peer = gsock_rec_next(peer)) {
		if (!is_remote_and_up(peer))
			continue;
		if (gsock_rec_num(peer, GSOCK_A_PEER_PROBES_LOST) <=
		    PROBES_LOST_TOLERATED)
			return;
		n++;
	}

	if (n > 1)
		add_msg(r->problems,
			"this node loses over a quarter of its probes to every "
			"peer, for which the others may exclude it: check its "
			"cable, its switch port and their load");
}

void check_slow_peers(struct report *r)
{
	const struct gsock_rec *peer, *fastest;
	unsigned int n;

	check_own_loss(r);

	fastest = find_fastest(r, &n);
	if (!fastest)
		return;
	if (delayed_ms(fastest) >= LASTING_MS)
		report_all_lagging(r, fastest, n);

	for (peer = r->now->peers; peer; peer = gsock_rec_next(peer)) {
		bool stands_out = delay_ms(peer) >
				  STANDS_OUT_FACTOR * delay_ms(fastest);

		if (!is_remote_and_up(peer))
			continue;

		if (gsock_rec_num(peer, GSOCK_A_PEER_REASON) ==
		    GSOCK_PEER_REASON_SLOW)
			report_slow(r, peer);
		else if (stands_out && delayed_ms(peer) >= LASTING_MS)
			note_lagging(r, peer, fastest);
	}
}
