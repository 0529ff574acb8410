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
#include "node/setup.h"
#include "transport/addr.h"
#include "transport/txqueue.h"

static void gsk_peer_notify_engine(struct gsk_net *gn, struct gsk_peer *peer,
				   enum gpe_ev_type type)
{
	struct gpe_event ev = { .type = type };

	ev.peer.path = peer->path;
	ev.peer.mtu = peer->mtu;
	ev.peer.addr_hash = gsk_addr_hash(&peer->addr);
	ev.peer.discovered = !peer->config_id;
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

/* Add to @paths the peers with @config_id, 0 for discovered; return their number. */
static u32 gsk_peers_with_id(const struct gsk_bearers *b, u32 config_id,
			     unsigned long *paths)
{
	const struct gsk_peer *peer;
	u32 n = 0;

	gsk_for_each_peer(peer, b) {
		if (!peer->used || peer->config_id != config_id)
			continue;
		if (paths)
			__set_bit(peer->path, paths);
		n++;
	}
	return n;
}

/* Find out for each peer whether it, or one configured together with it, is local. */
static void gsk_peers_find_local(struct gsk_net *gn, unsigned long *local)
{
	const struct gsk_peer *peer;

	gsk_for_each_peer(peer, gn->bearers) {
		if (!peer->used || !gsk_addr_is_local(gn, &peer->addr))
			continue;
		__set_bit(peer->path, local);
		if (peer->config_id)
			gsk_peers_with_id(gn->bearers, peer->config_id, local);
	}
}

void gsk_peers_sync(struct gsk_net *gn)
{
	DECLARE_BITMAP(local, GPE_PATHS_MAX) = {};
	struct gsk_peer *peer;

	gsk_peers_find_local(gn, local);
	gsk_for_each_peer(peer, gn->bearers) {
		bool is_local = test_bit(peer->path, local);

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

static void gsk_peer_remove(struct gsk_net *gn, struct gsk_peer *peer)
{
	if (!peer->is_local)
		gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_DEL);
	gsk_peer_retire(gn, peer);
	/* A pending expiry must not remove the next peer in this slot. */
	clear_bit(peer->path, gn->bearers->expired);
}

void gsk_peers_del_discovered(struct gsk_net *gn, const struct gsk_bearer *brr)
{
	struct gsk_peer *peer;

	gsk_for_each_peer(peer, gn->bearers) {
		if (peer->brr != brr)
			continue;
		if (!peer->config_id)
			gsk_peer_remove(gn, peer);
		else
			WRITE_ONCE(peer->brr, NULL);
	}
}

/* Return true if the node on @path is not currently in the cluster. */
static bool gsk_peer_idle(struct gsk_net *gn, u32 path)
{
	struct gpe_peer_info info = {};

	spin_lock_bh(&gn->lock);
	gpe_peer_info(gn->node, path, &info);
	spin_unlock_bh(&gn->lock);
	return !info.in_view;
}

/*
 * Ensure that @n slots are free. If necessary, remove discovered peers that are
 * not in @keep, and whose node is not in the cluster. With @keep NULL, or if that does
 * not suffice, remove none. Return 0, -ENOSPC, -EDQUOT or -ENOMEM.
 */
static int gsk_peers_make_room(struct gsk_net *gn, int n,
			       const unsigned long *keep)
{
	DECLARE_BITMAP(idle, GPE_PATHS_MAX) = {};
	struct gsk_bearers *b = gn->bearers;
	struct gsk_peer *peer;
	u32 path;

	gsk_for_each_peer(peer, b)
		n -= !peer->used;
	for (; n > 0 && b->n_peers < GPE_PATHS_MAX; n--) {
		int err = gsk_node_add_slot(gn);

		if (err)
			return err;
	}
	gsk_for_each_peer(peer, b) {
		if (n <= 0 || !keep || !peer->used || peer->config_id ||
		    test_bit(peer->path, keep) ||
		    !gsk_peer_idle(gn, peer->path))
			continue;
		__set_bit(peer->path, idle);
		n--;
	}
	if (n > 0)
		return -ENOSPC;
	for_each_set_bit(path, idle, GPE_PATHS_MAX)
		gsk_peer_remove(gn, b->peer[path]);
	return 0;
}

/*
 * Create a peer: either configured, with @config_id, or discovered by the
 * bearer @brr. gsk_peers_sync() reports the peer to the engine. Return false if
 * the peer exists, or if no slot is free.
 */
static bool gsk_peer_new(struct gsk_bearers *b, const struct gsk_addr *addr,
			 u32 config_id, struct gsk_bearer *brr)
{
	struct gsk_peer *peer;

	if (gsk_peer_find(b, addr))
		return false;
	gsk_for_each_peer(peer, b) {
		if (peer->used)
			continue;
		peer->addr = *addr;
		peer->is_local = true;
		peer->config_id = config_id;
		peer->brr = brr;
		gsk_peer_reset(peer);
		hash_add_rcu(b->peer_hash, &peer->hash, gsk_addr_key(addr));
		return true;
	}
	return false;
}

int gsk_peer_add(struct gsk_net *gn, const struct gsk_addr *addr, u32 n,
		 struct netlink_ext_ack *extack)
{
	struct gsk_bearers *b = gn->bearers;
	u32 i, config_id, n_new = 0;
	struct gsk_peer *peer = NULL;
	DECLARE_BITMAP(known, GPE_PATHS_MAX) = {};
	int err;

	lockdep_assert_held(&gn->cfg_lock);
	gsk_reserve_set_memcg(gn);
	for (i = 0; i < n; i++) {
		peer = gsk_peer_find(b, &addr[i]);
		if (!peer)
			n_new++;
		else if (peer->config_id)
			gsk_peers_with_id(b, peer->config_id, known);
		else
			__set_bit(peer->path, known);
	}
	/* Nothing changes if all addresses are configured as one node. */
	if (!n_new && peer->config_id &&
	    bitmap_weight(known, GPE_PATHS_MAX) ==
		    gsk_peers_with_id(b, peer->config_id, NULL)) {
		NL_SET_ERR_MSG(extack, "peer already exists");
		return -EEXIST;
	}
	err = gsk_peers_make_room(gn, n_new, known);
	if (err == -ENOSPC)
		NL_SET_ERR_MSG(extack, "a node has at most 1024 peers");
	if (err)
		return err;
	do {
		config_id = gsk_id_next(&b->last_config_id, U32_MAX);
	} while (gsk_peers_with_id(b, config_id, NULL));
	for (i = 0; i < n; i++)
		gsk_peer_new(b, &addr[i], config_id, NULL);
	/* A discovered peer becomes a configured one, which does not expire. */
	for_each_set_bit(i, known, GPE_PATHS_MAX) {
		peer = b->peer[i];
		peer->config_id = config_id;
		peer->changed = true;
	}
	gsk_peers_sync(gn);
	return 0;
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
	gsk_peer_remove(gn, peer);
	return 0;
}

/* Add what @brr has discovered. If no slot is free, a later announcement retries. */
static void gsk_peers_add_discovered(struct gsk_bearer *brr)
{
	struct gsk_addr found[GSK_DISCOVERED_MAX];
	struct gsk_net *gn = brr->gn;
	u32 i, n;

	spin_lock_bh(&gn->lock);
	n = kfifo_out(&brr->discovered, found, GSK_DISCOVERED_MAX);
	spin_unlock_bh(&gn->lock);
	/* The slot of the bearer may have been reused since the announcement. */
	for (i = 0; i < n; i++)
		if (brr->mcast_peer.used &&
		    brr->addr.family == found[i].family &&
		    !gsk_peers_make_room(gn, 1, NULL) &&
		    gsk_peer_new(gn->bearers, &found[i], 0, brr))
			gsk_peers_sync(gn);
}

/* Report a change of the path MTU or of the reachability of @peer to the engine. */
static void gsk_peer_update_mtu(struct gsk_net *gn, struct gsk_peer *peer)
{
	bool unreachable = READ_ONCE(peer->unreachable);
	u32 mtu = READ_ONCE(peer->route_mtu);

	if (peer->mtu == mtu && peer->unreachable_reported == unreachable)
		return;
	peer->mtu = mtu;
	peer->unreachable_reported = unreachable;
	gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_ADD);
}

/*
 * Take the lists of discovered and of expired peers under cfg_lock, so that no
 * bearer or peer slot is reused before the lists are processed.
 */
void gsk_peers_update(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	struct gsk_peer *peer;
	int i;

	mutex_lock(&gn->cfg_lock);
	gsk_for_each_peer(peer, b) {
		/* A peer that has been configured since it expired stays. */
		if (test_and_clear_bit(peer->path, b->expired) && peer->used &&
		    !peer->config_id)
			gsk_peer_remove(gn, peer);
		else if (peer->used && !peer->is_local)
			gsk_peer_update_mtu(gn, peer);
	}
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		gsk_peers_add_discovered(&b->bearer[i]);
	mutex_unlock(&gn->cfg_lock);
}
