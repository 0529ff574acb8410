// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Migration; see "Rules of migration" in protocol.rst, and compare RFC 9000,
 * section 9. The home of a path is its configured address. Only the host gives a
 * path another IP address. The engine follows a node to another port of that
 * address, which NAT may assign at any time.
 *
 *	packet from an unknown port,     --->  the host adds a candidate
 *	or the home of a silent path		   |  CHALLENGE, RESPONSE
 *						   v
 *	the host gives the path that port  <---  the sender's path is silent
 *
 * A candidate is a short-lived path that only carries path validation. No node
 * is ever identified on it, so it has no protocol version for other packets.
 */
#include "detect/migrate.h"
#include "base/node.h"
#include "wire/packet.h"
#include "detect/path.h"

static bool gpe_same_ip(const struct gpe_endpoint *a,
			const struct gpe_endpoint *b)
{
	return !memcmp(a->ip, b->ip, sizeof(a->ip));
}

static bool gpe_endpoint_equal(const struct gpe_endpoint *a,
			       const struct gpe_endpoint *b)
{
	return a->port == b->port && gpe_same_ip(a, b);
}

/* Return true if @p has followed its node to another port than the configured one. */
static bool gpe_path_migrated(const struct gpe_path *p)
{
	return !p->discovered && p->mig.addr.port != p->mig.home.port;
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

	/* An attacker can make a path migrate, which must not hide the address of its node. */
	if (!p->used || new_home || !gpe_path_migrated(p))
		p->mh.addr_hash = ev->addr_hash;
	if (moved || new_home)
		p->mh.confirmed = false;
	if (!moved)
		return;

	/* What a response has shown, or will show, holds for the old address. */
	mig->unproven = true;
	p->proof.nonce = 0;
	gpe_detect_queue(node, p, GPE_TX_CHALLENGE);
}

/* Return true if @p is configured, and stands for the node @id. */
static bool gpe_path_belongs_to(const struct gpe_path *p, u32 id)
{
	if (!p->used || p->discovered)
		return false;
	return id == p->mig.expected_id || (id == p->id && !p->mh.redirected);
}

/* Return true if the address of @p has missed a heartbeat. A detour may hide that. */
static bool gpe_address_silent(const struct gpe_node *node,
			       const struct gpe_path *p)
{
	u64 since = max3(p->mig.direct_ns, p->mig.since, p->unmonitored_ns);

	since = max(since, node->detect->silence_floor_ns);
	return gpe_heartbeat_missed(node, since, node->ctx.now);
}

bool gpe_migrate_worth_trying(const struct gpe_node *node,
			      const struct gpe_pkt *pkt)
{
	const struct gpe_path *p;

	/* Without a key, any user of a host could claim the id of its node. */
	if (!pkt->key_id || pkt->hop)
		return false;

	gpe_for_each_path(p, node) {
		if (!gpe_path_belongs_to(p, pkt->src))
			continue;

		if (p->inc != pkt->src_inc)
			return true;
		if (pkt->number > p->window.top && gpe_address_silent(node, p))
			return true;
	}
	return false;
}

/* Return true if @own may take the port of the candidate @at, from which @pkt has come. */
static bool gpe_may_migrate(const struct gpe_node *node,
			    const struct gpe_path *own,
			    const struct gpe_path *at,
			    const struct gpe_pkt *pkt)
{
	bool silent = gpe_address_silent(node, own);
	bool belongs = gpe_path_belongs_to(own, pkt->src);

	if (!own->used || own->discovered)
		return false;

	/* No machine at another port may keep out the one at the configured port. */
	if (gpe_endpoint_equal(&at->mig.addr, &own->mig.home))
		return silent || (belongs && own->inc != pkt->src_inc);

	if (!gpe_same_ip(&at->mig.addr, &own->mig.home))
		return false;
	return silent && belongs;
}

static void gpe_candidate_response(struct gpe_node *node, struct gpe_path *at,
				   const struct gpe_pkt *pkt)
{
	struct gpe_path *own;

	gpe_for_each_path(own, node) {
		if (!gpe_may_migrate(node, own, at, pkt))
			continue;

		/* No other candidate may follow before the host has acted. */
		own->mig.since = node->ctx.now;
		at->mig.target = own->nr;
		gpe_path_notify(node, at, GPE_PATH_ACT_MIGRATE);
		return;
	}
}

/* Return true if the configuration has another node at @at, and the node @id elsewhere. */
static bool gpe_configured_elsewhere(const struct gpe_node *node,
				     const struct gpe_path *at, u32 id)
{
	const struct gpe_path *p;

	if (!at->mig.expected_id || id == at->mig.expected_id || id == at->id)
		return false;

	gpe_for_each_path(p, node)
		if (p->mig.expected_id == id)
			return true;
	return false;
}

bool gpe_migrate_response(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *at = &node->path[pkt->path];

	if (!at->mig.candidate)
		return gpe_configured_elsewhere(node, at, pkt->src);

	gpe_candidate_response(node, at, pkt);

	/* A nonce serves once, so that a copy of this response moves nothing. */
	at->proof.nonce = 0;
	return true;
}

/* Return the time that a candidate has to respond. */
static u64 gpe_candidate_lifetime(const struct gpe_node *node)
{
	if (!node->response_max_ns)
		return GPE_RTT_MAX_NS;
	return node->ctx.cfg.detect_ns + 2 * node->response_max_ns;
}

void gpe_migrate_tick(struct gpe_node *node)
{
	u64 lifetime = gpe_candidate_lifetime(node);
	struct gpe_path *p;

	gpe_for_each_path(p, node) {
		if (p->mig.candidate && node->ctx.now - p->mig.since > lifetime)
			gpe_path_notify(node, p, GPE_PATH_ACT_EXPIRED);

		/* Both ends may have migrated to ports that no longer work. */
		if (gpe_path_migrated(p) && gpe_address_silent(node, p))
			gpe_path_notify(node, p, GPE_PATH_ACT_TRY);
	}
}
