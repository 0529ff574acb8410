// SPDX-License-Identifier: GPL-2.0
/*
 * Peer configuration. A peer is a configured or discovered address of another
 * node, and its index is the engine's path number. Peers that are addresses of
 * the local node are hidden from the engine.
 */
#include <linux/netlink.h>
#include "admin/peer.h"
#include "node/alloc.h"
#include "node/run.h"
#include "transport/addr.h"
#include "transport/txqueue.h"

void gsk_peer_notify_engine(struct gsk_net *gn, struct gsk_peer *peer,
			    enum gpe_ev_type type)
{
	struct gpe_event ev = { .type = type };

	ev.peer.path = peer - gn->bearers->peer;
	ev.peer.mtu = peer->mtu;
	ev.peer.discovered = peer->discovered;
	ev.peer.config_id = peer->config_id;
	ev.peer.unreachable = peer->unreachable_reported;
	gsk_run_task(gn, &ev);
}

static bool gsk_addr_present(struct gsk_net *gn, const struct gsk_addr *addr,
			     int bound)
{
	u32 state = gsk_addr_state(gn->net, addr, bound);

	return state == GSOCK_BEARER_STATE_READY ||
	       state == GSOCK_BEARER_STATE_TENTATIVE;
}

/*
 * Return true if @addr belongs to this node, in the VRF of any of its bearers. The
 * address of a bearer does, even after it was removed from its interface. The IP
 * address of a bearer with a different port may be another node behind NAT.
 */
static bool gsk_addr_is_local(struct gsk_net *gn, const struct gsk_addr *addr)
{
	struct gsk_bearers *b = gn->bearers;
	bool local = !b->n_bearers && gsk_addr_present(gn, addr, 0);
	int i;

	if (gsk_bearer_find(b, addr))
		return true;
	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		if (!gsk_bearer_used(&b->bearer[i]))
			continue;
		if (gsk_addr_equal_ip(&b->bearer[i].addr, addr))
			return false;
		local |= gsk_addr_present(gn, addr, b->bearer[i].bound);
	}
	return local;
}

/* Return true if @peer, or any address configured together with it, is local. */
static bool gsk_peer_is_local(struct gsk_net *gn, const struct gsk_peer *peer)
{
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++) {
		const struct gsk_peer *other = &gn->bearers->peer[i];

		if (other->used && other->config_id == peer->config_id &&
		    peer->config_id && gsk_addr_is_local(gn, &other->addr))
			return true;
	}
	return !peer->config_id && gsk_addr_is_local(gn, &peer->addr);
}

void gsk_peers_sync(struct gsk_net *gn)
{
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++) {
		struct gsk_peer *peer = &gn->bearers->peer[i];
		bool is_local = peer->used && gsk_peer_is_local(gn, peer);

		if (!peer->used ||
		    (is_local == peer->is_local && !peer->changed))
			continue;
		if (!is_local)
			gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_ADD);
		else if (!peer->is_local)
			gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_DEL);
		peer->is_local = is_local;
		peer->changed = false;
	}
}

static void gsk_peers_remove(struct gsk_net *gn, u64 paths)
{
	struct gsk_bearers *b = gn->bearers;
	u64 rest;

	for (rest = paths; rest; rest &= rest - 1) {
		struct gsk_peer *peer = &b->peer[__ffs64(rest)];

		if (!peer->used) {
			paths &= ~BIT_ULL(__ffs64(rest));
			continue;
		}
		if (!peer->is_local)
			gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_DEL);
		gsk_peer_retire(gn, peer);
		peer->discovered = false;
	}
	/* A pending expiry must not remove the next peer in one of these slots. */
	spin_lock_bh(&gn->lock);
	WRITE_ONCE(gn->changed.peers_expired,
		   gn->changed.peers_expired & ~paths);
	spin_unlock_bh(&gn->lock);
}

void gsk_peers_del_discovered(struct gsk_net *gn, const struct gsk_bearer *brr)
{
	u64 paths = 0;
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++) {
		struct gsk_peer *peer = &gn->bearers->peer[i];

		if (peer->brr != brr)
			continue;
		if (peer->discovered)
			paths |= BIT_ULL(i);
		else
			WRITE_ONCE(peer->brr, NULL);
	}
	gsk_peers_remove(gn, paths);
}

/* Return true if the node at @peer is not currently in the cluster. */
static bool gsk_peer_idle(struct gsk_net *gn, const struct gsk_peer *peer)
{
	struct gpe_peer_info info = {};

	spin_lock_bh(&gn->lock);
	gpe_peer_info(gn->node, peer - gn->bearers->peer, &info);
	spin_unlock_bh(&gn->lock);
	return !info.in_view;
}

/*
 * Return a free peer slot, or NULL. With @reclaim, remove if necessary a
 * discovered peer whose node is not in the cluster.
 */
static struct gsk_peer *gsk_peer_slot(struct gsk_net *gn, bool reclaim)
{
	struct gsk_bearers *b = gn->bearers;
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++)
		if (!b->peer[i].used)
			return &b->peer[i];
	for (i = 0; i < GPE_PATHS_MAX && reclaim; i++) {
		if (!b->peer[i].discovered || !gsk_peer_idle(gn, &b->peer[i]))
			continue;
		gsk_peers_remove(gn, BIT_ULL(i));
		return &b->peer[i];
	}
	return NULL;
}

/*
 * Create a peer: either configured, with @config_id, or discovered by the
 * bearer @brr. gsk_peers_sync() reports the peer to the engine.
 */
static int gsk_peer_new(struct gsk_net *gn, const struct gsk_addr *addr,
			u32 config_id, struct gsk_bearer *brr,
			struct netlink_ext_ack *extack)
{
	struct gsk_peer *peer;

	lockdep_assert_held(&gn->cfg_lock);
	peer = gsk_peer_slot(gn, !brr);
	if (!peer) {
		NL_SET_ERR_MSG(extack, "a node has at most 64 peers");
		return -ENOSPC;
	}
	peer->addr = *addr;
	peer->discovered = brr;
	peer->is_local = true;
	peer->config_id = config_id;
	peer->brr = brr;
	gsk_peer_reset(peer);
	return 0;
}

/* Return true if all @n addresses are already configured as one node. */
static bool gsk_peers_same_node(struct gsk_bearers *b,
				const struct gsk_addr *addr, u32 n)
{
	const struct gsk_peer *first = gsk_peer_find(b, &addr[0]), *peer;
	u32 i;

	for (i = 0; i < n; i++) {
		peer = gsk_peer_find(b, &addr[i]);
		if (!peer || !peer->config_id ||
		    peer->config_id != first->config_id)
			return false;
	}
	return true;
}

/* Return an unused config_id, which groups the addresses of one node. */
static u32 gsk_config_id_alloc(struct gsk_bearers *b)
{
	u32 config_id, i;

	do {
		config_id = gsk_id_next(&b->last_config_id, U32_MAX);
		for (i = 0; i < GPE_PATHS_MAX; i++)
			if (b->peer[i].used &&
			    b->peer[i].config_id == config_id)
				break;
	} while (i < GPE_PATHS_MAX);
	return config_id;
}

/* Assign @config_id to @peer and to all peers that were configured together with it. */
static void gsk_peer_merge(struct gsk_bearers *b, struct gsk_peer *peer,
			   u32 config_id)
{
	u32 old_id = peer->config_id;
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++) {
		struct gsk_peer *other = &b->peer[i];

		if (!other->used ||
		    (other != peer && (!old_id || other->config_id != old_id)))
			continue;
		/* A configured peer does not expire. */
		other->discovered = false;
		other->config_id = config_id;
		other->changed = true;
	}
}

int gsk_peer_add(struct gsk_net *gn, const struct gsk_addr *addr, u32 n,
		 struct netlink_ext_ack *extack)
{
	struct gsk_bearers *b = gn->bearers;
	u64 created = 0;
	u32 i, config_id;
	int err;

	gsk_reserve_set_memcg(gn);
	config_id = gsk_config_id_alloc(b);
	if (gsk_peers_same_node(b, addr, n)) {
		NL_SET_ERR_MSG(extack, "peer already exists");
		return -EEXIST;
	}
	for (i = 0; i < n; i++) {
		if (gsk_peer_find(b, &addr[i]))
			continue;
		err = gsk_peer_new(gn, &addr[i], config_id, NULL, extack);
		if (err) {
			gsk_peers_remove(gn, created);
			return err;
		}
		created |= BIT_ULL(gsk_peer_find(b, &addr[i]) - b->peer);
	}
	for (i = 0; i < n; i++)
		gsk_peer_merge(b, gsk_peer_find(b, &addr[i]), config_id);
	gsk_peers_sync(gn);
	return 0;
}

/* Add a discovered peer. If no slot is free, its next announcement retries. */
static void gsk_peer_add_discovered(struct gsk_net *gn,
				    const struct gsk_discovered *found)
{
	/* The slot of the bearer may have been reused since the announcement. */
	if (found->brr->discover &&
	    found->brr->addr.family == found->addr.family &&
	    !gsk_peer_find(gn->bearers, &found->addr) &&
	    !gsk_peer_new(gn, &found->addr, 0, found->brr, NULL))
		gsk_peers_sync(gn);
}

/* Remove the discovered peers among @paths. Configured peers stay. */
static void gsk_peers_expire(struct gsk_net *gn, u64 paths)
{
	u64 rest;

	for (rest = paths; rest; rest &= rest - 1)
		if (!gn->bearers->peer[__ffs64(rest)].discovered)
			paths &= ~BIT_ULL(__ffs64(rest));
	gsk_peers_remove(gn, paths);
}

int gsk_peer_del(struct gsk_net *gn, const struct gsk_addr *addr,
		 struct netlink_ext_ack *extack)
{
	struct gsk_bearers *b = gn->bearers;
	struct gsk_peer *peer = gsk_peer_find(b, addr);

	lockdep_assert_held(&gn->cfg_lock);
	if (!peer) {
		NL_SET_ERR_MSG(extack, "no such peer");
		return -ENOENT;
	}
	gsk_peers_remove(gn, BIT_ULL(peer - b->peer));
	return 0;
}

/*
 * Take the lists of discovered and of expired peers under cfg_lock, so that no
 * bearer or peer slot is reused before the lists are processed.
 */
void gsk_peers_update(struct gsk_net *gn)
{
	struct gsk_discovered found[GSK_DISCOVERED_MAX];
	struct gsk_bearers *b = gn->bearers;
	u32 i, n;
	u64 expired;

	if (!READ_ONCE(b->n_discovered) &&
	    !READ_ONCE(gn->changed.peers_expired))
		return;
	mutex_lock(&gn->cfg_lock);
	spin_lock_bh(&gn->lock);
	n = b->n_discovered;
	memcpy(found, b->discovered, n * sizeof(found[0]));
	b->n_discovered = 0;
	expired = gn->changed.peers_expired;
	gn->changed.peers_expired = 0;
	spin_unlock_bh(&gn->lock);
	gsk_peers_expire(gn, expired);
	for (i = 0; i < n; i++)
		gsk_peer_add_discovered(gn, &found[i]);
	mutex_unlock(&gn->cfg_lock);
}
