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

static void gsk_peer_notify_engine(struct gsk_net *gn, struct gsk_peer *peer,
				   enum gpe_ev_type type)
{
	struct gpe_event ev = { .type = type };

	ev.peer.path = peer - gn->bearers->peer;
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

/* Return the mask of the peers with @config_id; 0 selects the discovered ones. */
static u64 gsk_peers_with_id(const struct gsk_bearers *b, u32 config_id)
{
	u64 paths = 0;
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++)
		if (b->peer[i].used && b->peer[i].config_id == config_id)
			paths |= BIT_ULL(i);
	return paths;
}

/* Return the mask of @peer and of all peers that were configured together with it. */
static u64 gsk_peer_aliases(const struct gsk_bearers *b,
			    const struct gsk_peer *peer)
{
	return peer->config_id ? gsk_peers_with_id(b, peer->config_id) :
				 BIT_ULL(peer - b->peer);
}

/* Return true if @peer, or any address configured together with it, is local. */
static bool gsk_peer_is_local(struct gsk_net *gn, const struct gsk_peer *peer)
{
	struct gsk_bearers *b = gn->bearers;
	u64 paths;

	for (paths = gsk_peer_aliases(b, peer); paths; paths &= paths - 1)
		if (gsk_addr_is_local(gn, &b->peer[__ffs64(paths)].addr))
			return true;
	return false;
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

		if (!peer->is_local)
			gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_DEL);
		gsk_peer_retire(gn, peer);
	}
	/* A pending expiry must not remove the next peer in one of these slots. */
	spin_lock_bh(&gn->lock);
	gn->changed.peers_expired &= ~paths;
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
		if (!peer->config_id)
			paths |= BIT_ULL(i);
		else
			WRITE_ONCE(peer->brr, NULL);
	}
	gsk_peers_remove(gn, paths);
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
 * not in @keep, and whose node is not in the cluster. Return false, and remove
 * none, if that does not suffice.
 */
static bool gsk_peers_make_room(struct gsk_net *gn, int n, u64 keep)
{
	u64 paths = gsk_peers_with_id(gn->bearers, 0) & ~keep, idle = 0;
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++)
		n -= !gn->bearers->peer[i].used;
	for (; paths && n > 0; paths &= paths - 1) {
		if (!gsk_peer_idle(gn, __ffs64(paths)))
			continue;
		idle |= BIT_ULL(__ffs64(paths));
		n--;
	}
	if (n > 0)
		return false;
	gsk_peers_remove(gn, idle);
	return true;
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
	for (peer = b->peer; peer < b->peer + GPE_PATHS_MAX; peer++) {
		if (peer->used)
			continue;
		peer->addr = *addr;
		peer->is_local = true;
		peer->config_id = config_id;
		peer->brr = brr;
		gsk_peer_reset(peer);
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
	u64 known = 0;

	lockdep_assert_held(&gn->cfg_lock);
	gsk_reserve_set_memcg(gn);
	for (i = 0; i < n; i++) {
		peer = gsk_peer_find(b, &addr[i]);
		if (peer)
			known |= gsk_peer_aliases(b, peer);
		else
			n_new++;
	}
	/* Nothing changes if all addresses are configured as one node. */
	if (!n_new && peer->config_id && known == gsk_peer_aliases(b, peer)) {
		NL_SET_ERR_MSG(extack, "peer already exists");
		return -EEXIST;
	}
	if (!gsk_peers_make_room(gn, n_new, known)) {
		NL_SET_ERR_MSG(extack, "a node has at most 64 peers");
		return -ENOSPC;
	}
	do {
		config_id = gsk_id_next(&b->last_config_id, U32_MAX);
	} while (gsk_peers_with_id(b, config_id));
	for (i = 0; i < n; i++)
		gsk_peer_new(b, &addr[i], config_id, NULL);
	/* A discovered peer becomes a configured one, which does not expire. */
	for (; known; known &= known - 1) {
		peer = &b->peer[__ffs64(known)];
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
	gsk_peers_remove(gn, BIT_ULL(peer - b->peer));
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
		if (brr->discover && brr->addr.family == found[i].family &&
		    gsk_peer_new(gn->bearers, &found[i], 0, brr))
			gsk_peers_sync(gn);
}

/*
 * Take the lists of discovered and of expired peers under cfg_lock, so that no
 * bearer or peer slot is reused before the lists are processed.
 */
void gsk_peers_update(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	u64 expired = 0;
	int i;

	mutex_lock(&gn->cfg_lock);
	spin_lock_bh(&gn->lock);
	swap(expired, gn->changed.peers_expired);
	spin_unlock_bh(&gn->lock);
	/* A peer that has been configured since it expired stays. */
	gsk_peers_remove(gn, expired & gsk_peers_with_id(b, 0));
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		gsk_peers_add_discovered(&b->bearer[i]);
	mutex_unlock(&gn->cfg_lock);
}

void gsk_peers_update_mtu(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	int i;

	mutex_lock(&gn->cfg_lock);
	for (i = 0; i < GPE_PATHS_MAX; i++) {
		struct gsk_peer *peer = &b->peer[i];
		u32 mtu = READ_ONCE(peer->route_mtu);
		bool unreachable = READ_ONCE(peer->unreachable);

		if (!peer->used || peer->is_local ||
		    (peer->mtu == mtu &&
		     peer->unreachable_reported == unreachable))
			continue;
		peer->mtu = mtu;
		peer->unreachable_reported = unreachable;
		gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_ADD);
	}
	mutex_unlock(&gn->cfg_lock);
}
