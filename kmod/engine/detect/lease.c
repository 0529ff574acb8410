// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * How long a sequencer that is cut off may go on writing the total order.
 *
 *	sequencer		another node of the view
 *	  PROBE, asks	------>	  is in the same epoch, has promised no ballot
 *	  may order for	<------	  BEAT with its word: no vote for a view without
 *	  L since PROBE		  the sequencer for W from now on
 *
 * A view without the sequencer needs the votes of a quorum, and any two quorums
 * have a node in common. L is shorter than W. So if clocks run nearly alike, a
 * sequencer that is cut off stops before the others go on: a lease (Gray and
 * Cheriton, Leases, SOSP 1989). L begins when the probe is sent, since the
 * sequencer does not know when the word was given. Packets that others send do
 * not prolong it: they do not prove that the sequencer is heard.
 *
 * W is shorter than the detection time, so that a silent node is left out
 * without delay. A sequencer that hears nothing itself does not ask for words.
 * It could not get them, and they would only hold up the others.
 *
 * There is no such guarantee where an answer takes too long. A node at such a
 * path counts as standing by the sequencer as long as both hear each other.
 */
#include "detect/lease.h"
#include "base/epoch.h"
#include "base/node.h"
#include "detect/heartbeat.h"
#include "detect/path.h"

/* L above. W is longer by an eighth, for clocks that differ. */
static u64 gpe_lease_len(const struct gpe_node *node)
{
	return div_u64(node->run.cfg.detect_ns, 2);
}

/* W above. */
static u64 gpe_word_len(const struct gpe_node *node)
{
	return div_u64(9 * node->run.cfg.detect_ns, 16);
}

bool gpe_epoch_held(const struct gpe_epoch *ep, struct gpe_set mask)
{
	return gpe_quorum(ep, mask) &&
	       (gpe_old_enough(ep, mask) || gpe_set_same(mask, gpe_all(ep)));
}

static bool gpe_silent(const struct gpe_node *node, const struct gpe_path *p)
{
	return 2 * (node->run.now - p->heard_ns) >=
	       3 * node->run.cfg.heartbeat_ns;
}

/*
 * When the last probe was sent that the node at @p has answered with its word.
 * 0: there is none in this epoch.
 */
static u64 gpe_backed_at(const struct gpe_node *node, const struct gpe_path *p)
{
	if (!p->used || !p->up || p->seat >= node->run.ep.n)
		return 0;
	if (p->rtt_ns > gpe_lease_len(node) / 2 && p->hears_me)
		return node->run.now;
	return p->backed_ns;
}

/*
 * The latest time since which a quorum has given its word, counted by when the
 * probes were sent. 0: no quorum has.
 */
static u64 gpe_stood_by(const struct gpe_node *node)
{
	u64 at[GPE_PATHS_MAX], best = 0;
	struct gpe_set mask;
	u32 i, k;

	for (i = 0; i < node->paths_end; i++)
		at[i] = gpe_backed_at(node, &node->path[i]);
	for (i = 0; i < node->paths_end; i++) {
		if (at[i] <= best)
			continue;
		mask = gpe_set_of(node->run.ep.self);
		for (k = 0; k < node->paths_end; k++)
			if (at[k] >= at[i])
				gpe_set_add(&mask, node->path[k].seat);
		if (gpe_epoch_held(&node->run.ep, mask))
			best = at[i];
	}
	return best;
}

static void gpe_lease_update(struct gpe_node *node)
{
	u64 was = node->run.lease_ns, since;

	if (node->run.ep.n <= 1 ||
	    gpe_epoch_held(&node->run.ep, gpe_set_of(node->run.ep.self))) {
		node->run.lease_ns = U64_MAX;
	} else {
		since = node->run.orders ? gpe_stood_by(node) : 0;
		node->run.lease_ns = since ? since + gpe_lease_len(node) : 0;
	}
	/* The lease is back: wake the senders that were refused without it. */
	if (node->run.now >= was && node->run.now < node->run.lease_ns)
		node->run.heard |= GPE_HEARD_AWAKE;
}

void gpe_lease_look(struct gpe_node *node)
{
	if (node->detect->orders == node->run.orders)
		return;
	node->detect->orders = node->run.orders;
	if (node->run.orders && node->run.now >= node->run.lease_ns)
		gpe_detect_restart(node);
}

void gpe_lease_reset(struct gpe_node *node)
{
	u32 i;

	for (i = 0; i < node->paths_end; i++)
		node->path[i].backed_ns = 0;
	node->run.orders = false;
	node->detect->orders = false;
	node->run.lease_ns = 0;
	gpe_lease_update(node);
}

void gpe_lease_answer(struct gpe_node *node, struct gpe_path *p, u64 sent)
{
	p->backed_ns = max(p->backed_ns, sent);
	gpe_lease_update(node);
}

u64 gpe_lease_check(struct gpe_node *node, bool *soon)
{
	u64 len = gpe_lease_len(node), left = 0, paths = 0;
	u32 i;

	if (!node->run.orders || node->run.state != GPE_ST_NORMAL)
		return 0;
	gpe_lease_update(node);
	if (node->run.lease_ns > node->run.now)
		left = node->run.lease_ns - node->run.now;
	if (3 * left > 2 * len)
		return 0;
	*soon = true;
	for (i = 0; i < node->paths_end; i++)
		if (gpe_lease_asks(node, &node->path[i]))
			paths |= BIT_ULL(i);
	return paths;
}

bool gpe_lease_asks(const struct gpe_node *node, const struct gpe_path *p)
{
	return node->run.orders && node->run.state == GPE_ST_NORMAL &&
	       p->used && p->up && p->seat < node->run.ep.n &&
	       !gpe_silent(node, p);
}

bool gpe_word_give(struct gpe_node *node, struct gpe_path *p)
{
	if (!p->ask || node->run.state != GPE_ST_NORMAL ||
	    p->seat >= node->run.ep.n)
		return false;
	p->word_ns = node->run.now;
	return true;
}

u64 gpe_word_until(const struct gpe_node *node, const struct gpe_epoch *next)
{
	u64 until = 0;
	u32 i, k;

	/* It is not known any more which node has got this word. */
	if (node->detect->word_ns)
		until = node->detect->word_ns + gpe_word_len(node);
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		if (!p->used || !p->word_ns || p->bye ||
		    (p->state != GPE_ST_NORMAL &&
		     p->beat_epoch == node->run.ep.epoch))
			continue;
		for (k = 0; k < next->n; k++)
			if (next->seat[k].id == p->id &&
			    next->seat[k].inc == p->inc)
				break;
		if (k == next->n)
			until = max(until, p->word_ns + gpe_word_len(node));
	}
	return until;
}
