// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Migration; see "Rules of migration" in protocol.rst, and compare RFC 9000,
 * section 9. A path stands for a vote, so a node that changes its address keeps
 * its path, and the path gets the new address.
 *
 *	packet from an unknown address,  --->  the host adds a candidate
 *	referral, or an earlier address		   |  CHALLENGE, RESPONSE
 *						   v
 *	the host exchanges the addresses  <---  the sender's path is silent
 *
 * A candidate is a short-lived path that only carries path validation. No node
 * is ever identified on it, so it has no protocol version for other packets.
 * The home of a path is its configured address. A referral tells a node the
 * address at which its sender reaches a third node.
 */
#include "detect/migrate.h"
#include "base/node.h"
#include "wire/control.h"
#include "wire/packet.h"
#include "detect/multihome.h"
#include "detect/negotiate.h"
#include "detect/path.h"
#include "detect/timeout.h"

/* In detection times: a silent path first tries its other addresses this long. */
#define GPE_RETRY_EAGER 2
/* Afterwards, it tries one at this interval. */
#define GPE_RETRY_INTERVAL 4

static bool gpe_endpoint_equal(const struct gpe_endpoint *a,
			       const struct gpe_endpoint *b)
{
	return a->port == b->port && !memcmp(a->ip, b->ip, sizeof(a->ip));
}

/* Have the host make @addr a candidate. @p only carries the request. */
static void gpe_migrate_try(struct gpe_node *node, struct gpe_path *p,
			    const struct gpe_endpoint *addr)
{
	if (!addr->port || gpe_endpoint_equal(addr, &p->mig.addr))
		return;

	p->mig.wanted = *addr;
	gpe_path_notify(node, p, GPE_PATH_ACT_TRY);
}

void gpe_migrate_configure(struct gpe_node *node, struct gpe_path *p,
			   const struct gpe_ev_peer *ev)
{
	struct gpe_path_migration *mig = &p->mig;
	bool moved = p->used && !gpe_endpoint_equal(&mig->addr, &ev->addr);
	bool new_home = !gpe_endpoint_equal(&mig->home, &ev->home);

	if (!p->used || moved)
		mig->since = node->ctx.now;
	mig->addr = ev->addr;
	mig->home = ev->home;
	mig->expected_id = ev->node;
	mig->candidate = ev->candidate;
	mig->invited = ev->invited;
	if (new_home)
		gpe_migrate_try(node, p, &mig->home);
	if (!moved)
		return;

	/* What a response has shown, or will show, holds for the old address. */
	mig->migrated = true;
	mig->unproven = true;
	p->mh.confirmed = false;
	p->proof.nonce = 0;
	p->acts &= ~GPE_PATH_ACT_EXCHANGE;
	gpe_detect_queue(node, p, GPE_TX_CHALLENGE);
}

/* ---- the paths of a node ---- */

/* Return true if @p is configured, and stands for the node @id. */
static bool gpe_path_belongs_to(const struct gpe_path *p, u32 id)
{
	if (!p->used || p->discovered)
		return false;
	if (id == p->mig.expected_id || id == p->mh.owner)
		return true;
	return id == p->id && !p->mh.redirected;
}

/* Return the time from which nothing has come from the address of @p. */
static u64 gpe_silent_since(const struct gpe_path *p)
{
	return max3(p->mig.direct_ns, p->mig.since, p->unmonitored_ns);
}

/* Return true if the address of @p has missed a heartbeat. A detour may hide that. */
static bool gpe_address_silent(const struct gpe_node *node,
			       const struct gpe_path *p)
{
	u64 since = max(gpe_silent_since(p), node->detect->silence_floor_ns);

	return gpe_heartbeat_missed(node, since, node->ctx.now);
}

bool gpe_migrate_worth_trying(const struct gpe_node *node,
			      const struct gpe_pkt *pkt)
{
	const struct gpe_path *p;

	/* Without a key, any host and any user could claim any node id. */
	if (!pkt->key_id || pkt->hop)
		return false;
	if (pkt->src == node->ctx.cfg.id)
		return true;

	gpe_for_each_path(p, node) {
		if (!gpe_path_belongs_to(p, pkt->src))
			continue;

		/* Another incarnation has restarted elsewhere, or is a clone. */
		if (p->inc != pkt->src_inc)
			return true;
		if (pkt->number > p->window.top && gpe_address_silent(node, p))
			return true;
	}
	return false;
}

/*
 * Two machines have one id, and the one at @own waits to be admitted. Return true if
 * the sender of @pkt, at @at, takes precedence. All nodes must prefer the same machine,
 * or neither would have links to all of them.
 */
static bool gpe_clone_precedes(const struct gpe_path *own,
			       const struct gpe_path *at,
			       const struct gpe_pkt *pkt)
{
	if (!own->up || own->hb.state != GPE_ST_JOINING ||
	    own->view_rank != GPE_NO_RANK)
		return false;

	/* A response that was withheld does not show that both are running. */
	if (at->proof.nonce_ns <= own->claim_ns)
		return false;

	if (pkt->epoch || gpe_endpoint_equal(&at->mig.addr, &own->mig.home))
		return true;
	return !gpe_endpoint_equal(&own->mig.addr, &own->mig.home) &&
	       pkt->src_inc < own->inc;
}

/* Return true if @own may take the address of @at, from which @pkt has come. */
static bool gpe_may_migrate(const struct gpe_node *node,
			    const struct gpe_path *own,
			    const struct gpe_path *at,
			    const struct gpe_pkt *pkt)
{
	bool confirms_home = pkt->challenge.addr_hash == at->mh.addr_hash &&
			     gpe_endpoint_equal(&at->mig.addr, &own->mig.home);

	if (own->inc == pkt->src_inc)
		return confirms_home || gpe_address_silent(node, own);
	if (gpe_clone_precedes(own, at, pkt))
		return true;

	/* The configured node takes its path back from one that got its old address. */
	if (confirms_home && pkt->src == own->mig.expected_id &&
	    own->id != pkt->src)
		return true;

	/* The challenge must be younger than all that the path has heard. */
	if (at->proof.nonce_ns <= own->heard_ns)
		return false;
	if (own->departed)
		return true;

	/* Another incarnation waits for the suspicion, so that no clone displaces a node. */
	return !own->up && gpe_address_silent(node, own) &&
	       gpe_multihome_check_id(node, pkt) == GPE_ID_FREE;
}

/* Have the host exchange the addresses of @at and @own. */
static void gpe_migrate_exchange(struct gpe_node *node, struct gpe_path *at,
				 struct gpe_path *own)
{
	/* No other candidate may follow before the host has acted. */
	own->mig.since = node->ctx.now;
	at->mig.exchange = own->nr;
	gpe_path_notify(node, at, GPE_PATH_ACT_EXCHANGE);
}

/* ---- responses ---- */

/* Return the path that is to take the address of the candidate @at, or NULL. */
static struct gpe_path *gpe_candidate_target(struct gpe_node *node,
					     const struct gpe_path *at,
					     const struct gpe_pkt *pkt)
{
	bool authentic = pkt->key_id || at->mig.invited;
	struct gpe_path *p, *target = NULL;

	gpe_for_each_path(p, node) {
		bool home = p->used && !p->discovered &&
			    gpe_endpoint_equal(&p->mig.home, &at->mig.addr);

		/* Any node may respond at a configured address, as after a replacement. */
		if (!home && !(authentic && gpe_path_belongs_to(p, pkt->src)))
			continue;
		if (!gpe_may_migrate(node, p, at, pkt))
			continue;

		if (!target ||
		    (gpe_path_belongs_to(p, pkt->src) &&
		     (home || !gpe_path_belongs_to(target, pkt->src))))
			target = p;
	}
	return target;
}

static void gpe_candidate_response(struct gpe_node *node, struct gpe_path *at,
				   struct gpe_pkt *pkt)
{
	struct gpe_path *own;

	if (pkt->src == node->ctx.cfg.id) {
		at->mig.since = node->ctx.now;
		gpe_path_refuse(node, pkt);
		return;
	}

	own = gpe_candidate_target(node, at, pkt);
	if (own) {
		gpe_migrate_exchange(node, at, own);
	} else if (!gpe_path_claim(node, pkt)) {
		/* The candidate stays while the clone responds, and so names it. */
		at->mig.since = node->ctx.now;
	}
}

/* Return true if @at stands for another node than that of its path @own. */
static bool gpe_path_is_foreign(const struct gpe_path *at,
				const struct gpe_path *own)
{
	if (!at->mh.owner && !at->mig.expected_id)
		return false;

	/* A multihomed node may have restarted with another id. */
	return !gpe_same_peer(at, own);
}

/*
 * The sender of @pkt has confirmed the address of @at, which is not its path. If it has
 * a path, it must not take a second one, whose node would then be kept out.
 */
static bool gpe_address_taken(struct gpe_node *node, struct gpe_path *at,
			      struct gpe_pkt *pkt)
{
	bool foreign = false;
	struct gpe_path *own;

	gpe_for_each_path(own, node) {
		if (own == at || !gpe_path_belongs_to(own, pkt->src))
			continue;
		if (at->discovered ? !pkt->key_id :
				     !gpe_path_is_foreign(at, own))
			return false;

		foreign = !at->discovered;
		if (gpe_may_migrate(node, own, at, pkt)) {
			gpe_migrate_exchange(node, at, own);
			return true;
		}
	}

	/* The sender does not get this path, but a clone must be refused. */
	if (foreign)
		gpe_path_claim(node, pkt);
	return foreign;
}

bool gpe_migrate_response(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *at = &node->path[pkt->path];
	bool confirms = pkt->challenge.addr_hash == at->mh.addr_hash;
	u32 rightful = at->mig.expected_id ?: at->mh.owner;
	bool at_own_path = pkt->src == rightful && !at->discovered;

	if (at->mig.candidate)
		gpe_candidate_response(node, at, pkt);
	else if (!confirms || at_own_path || !gpe_address_taken(node, at, pkt))
		return false;

	/* A nonce serves once, so that a copy of this response moves nothing. */
	at->proof.nonce = 0;
	return true;
}

/* ---- the search for nodes that are lost ---- */

/* Both ends may have migrated to addresses that no longer work. */
static void gpe_try_earlier_address(struct gpe_node *node, struct gpe_path *p)
{
	struct gpe_path_migration *mig = &p->mig;
	u64 detect_ns = node->ctx.cfg.detect_ns, now = node->ctx.now;
	bool eager = now - gpe_silent_since(p) < GPE_RETRY_EAGER * detect_ns;

	if (!gpe_address_silent(node, p) || (!eager && now < mig->retry_ns))
		return;

	mig->retry_ns = now + GPE_RETRY_INTERVAL * detect_ns;
	if (mig->try_confirmed && mig->confirmed_addr.port &&
	    !gpe_endpoint_equal(&mig->confirmed_addr, &mig->addr))
		gpe_migrate_try(node, p, &mig->confirmed_addr);
	else
		gpe_migrate_try(node, p, &mig->home);
	mig->try_confirmed = !mig->try_confirmed;
}

/* Return the id of the node that others may have to be referred to at @p, or 0. */
static u32 gpe_referral_id(const struct gpe_node *node,
			   const struct gpe_path *p)
{
	if (p->mig.candidate)
		return gpe_path_has_dup_id(node, p) ? p->dup_id : 0;
	return p->mig.migrated && p->up ? p->id : 0;
}

/* Name the address of @subject to the nodes that lack it, or to a clone's original. */
static void gpe_refer(struct gpe_node *node, const struct gpe_path *subject)
{
	u32 id = gpe_referral_id(node, subject);
	struct gpe_path *to;

	gpe_for_each_path(to, node) {
		/* A node with a detour may reach the subject only through this one. */
		bool relayed = node->ctx.now < to->fo.relaying_until;
		bool reaches = gpe_paths_have_id(node, &to->reaches, id);
		bool lacks = to->id != id && (relayed || !reaches);

		if (!to->up || !(subject->mig.candidate ? to->id == id : lacks))
			continue;
		to->mig.referral = subject->nr;
		gpe_detect_queue(node, to, GPE_TX_REFERRAL);
	}
}

/* Return true if the candidate @p has had its time to respond. */
static bool gpe_candidate_expired(const struct gpe_node *node,
				  const struct gpe_path *p)
{
	u64 age = node->ctx.now - p->mig.since;
	const struct gpe_path *own;

	if (age <= node->ctx.cfg.detect_ns + 2 * node->response_max_ns)
		return false;
	if (node->response_max_ns || age > GPE_RTT_MAX_NS)
		return true;

	/* No round trip is known, so a configured address gets the longest one. */
	gpe_for_each_path(own, node)
		if (own->used && !own->discovered &&
		    gpe_endpoint_equal(&own->mig.home, &p->mig.addr))
			return false;
	return true;
}

void gpe_migrate_tick(struct gpe_node *node)
{
	struct gpe_path *p, *subject = NULL;
	u32 subjects = 0;

	gpe_for_each_path(p, node) {
		if (p->mig.candidate && gpe_candidate_expired(node, p))
			gpe_path_notify(node, p, GPE_PATH_ACT_EXPIRED);
		else if (!gpe_endpoint_equal(&p->mig.addr, &p->mig.home) ||
			 p->mig.migrated)
			gpe_try_earlier_address(node, p);

		/* Draw one subject, so that no node gets more than one referral. */
		if (gpe_referral_id(node, p) &&
		    (u32)gpe_random64(&node->ctx) % ++subjects == 0)
			subject = p;
	}

	if (subject && node->ctx.key_id)
		gpe_refer(node, subject);
}

bool gpe_referral_send(struct gpe_node *node, const struct gpe_path *to)
{
	const struct gpe_path *subject = &node->path[to->mig.referral];
	u32 id = gpe_referral_id(node, subject);
	u8 *body;

	if (!id)
		return true;

	body = gpe_path_begin(node, to, GPE_PK_REFUSE, to->inc);
	if (!body)
		return false;

	gpe_control_end(&node->ctx, body,
			gpe_control_referral(body, id, &subject->mig.addr));
	return true;
}

void gpe_referral_rx(struct gpe_node *node, const struct gpe_pkt *pkt)
{
	struct gpe_path *from = &node->path[pkt->path];
	const struct gpe_pkt_refuse *referral = &pkt->refuse;
	bool wanted = referral->node == node->ctx.cfg.id;
	const struct gpe_path *p;

	gpe_for_each_path(p, node)
		if (gpe_path_belongs_to(p, referral->node) &&
		    gpe_address_silent(node, p))
			wanted = true;

	if (wanted && pkt->key_id)
		gpe_migrate_try(node, from, &referral->addr);
}
