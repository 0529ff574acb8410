// SPDX-License-Identifier: GPL-2.0
/*
 * Peers: addresses where other nodes listen, configured or found. The engine
 * knows each by its path. It is not told of peers that turn out to be this
 * node's own addresses.
 */
#include <linux/netlink.h>
#include "admin/peer.h"
#include "node/alloc.h"
#include "node/run.h"
#include "node/setup.h"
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

/*
 * Is this an address of this node? A bearer's address is, even if this host
 * does not have it any more. The same IP address with another port may be
 * another node's, whose packets are translated on their way.
 */
static bool gsk_addr_own(struct gsk_net *gn, const struct gsk_addr *addr)
{
	struct gsk_bearers *b = gn->bearers;
	u32 state = gsk_addr_state(gn->net, addr);
	int i;

	if (gsk_bearer_find(b, addr))
		return true;
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (gsk_bearer_used(&b->bearer[i]) &&
		    gsk_addr_equal_ip(&b->bearer[i].addr, addr))
			return false;
	return state == GSOCK_BEARER_STATE_READY ||
	       state == GSOCK_BEARER_STATE_TENTATIVE;
}

/*
 * Is this peer an address of this node? Of several addresses that were
 * configured for one node, all are if one is.
 */
static bool gsk_peer_own(struct gsk_net *gn, const struct gsk_peer *peer)
{
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++) {
		const struct gsk_peer *with = &gn->bearers->peer[i];

		if (with->used && with->config_id == peer->config_id &&
		    peer->config_id && gsk_addr_own(gn, &with->addr))
			return true;
	}
	return !peer->config_id && gsk_addr_own(gn, &peer->addr);
}

/*
 * Tells the engine of peers that are new or have changed. Peers that have
 * become this node's own addresses are removed from it.
 */
void gsk_peers_sync(struct gsk_net *gn)
{
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++) {
		struct gsk_peer *peer = &gn->bearers->peer[i];
		bool own = peer->used && gsk_peer_own(gn, peer);

		if (!peer->used || (own == peer->is_local && !peer->changed))
			continue;
		if (!own)
			gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_ADD);
		else if (!peer->is_local)
			gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_DEL);
		peer->is_local = own;
		peer->changed = false;
	}
}

static void gsk_peers_remove(struct gsk_net *gn, u64 paths)
{
	struct gsk_bearers *b = gn->bearers;
	u64 left;

	for (left = paths; left; left &= left - 1) {
		struct gsk_peer *peer = &b->peer[__ffs64(left)];

		if (!peer->used) {
			paths &= ~BIT_ULL(__ffs64(left));
			continue;
		}
		if (!peer->is_local)
			gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_DEL);
		gsk_peer_retire(gn, peer);
		peer->discovered = false;
		b->n_peers--;
	}
	/* The next peers in these slots are not lost. */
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

/* Is the peer's node in no view of this one, so that the peer may go? */
static bool gsk_peer_idle(struct gsk_net *gn, const struct gsk_peer *peer)
{
	struct gpe_peer_info info = {};

	spin_lock_bh(&gn->lock);
	if (gn->node)
		gpe_peer_info(gn->node, peer - gn->bearers->peer, &info);
	spin_unlock_bh(&gn->lock);
	return !info.in_view;
}

/*
 * A free slot, or NULL. With @make_room, a peer that was found and is not
 * needed gives up its slot.
 */
static struct gsk_peer *gsk_peer_slot(struct gsk_net *gn, bool make_room)
{
	struct gsk_bearers *b = gn->bearers;
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++)
		if (!b->peer[i].used)
			return &b->peer[i];
	for (i = 0; i < GPE_PATHS_MAX && make_room; i++) {
		if (!b->peer[i].discovered || !gsk_peer_idle(gn, &b->peer[i]))
			continue;
		gsk_peers_remove(gn, BIT_ULL(i));
		return &b->peer[i];
	}
	return NULL;
}

/*
 * Puts a peer into a slot. @of: number of the node that it was configured for;
 * @brr: the bearer that found it, NULL: it was configured. The engine is told
 * by gsk_peers_sync().
 */
static int gsk_peer_new(struct gsk_net *gn, const struct gsk_addr *addr, u32 of,
			struct gsk_bearer *brr, struct netlink_ext_ack *extack)
{
	struct gsk_bearers *b = gn->bearers;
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
	peer->config_id = of;
	peer->brr = brr;
	gsk_peer_reset(peer);
	b->n_peers++;
	return 0;
}

/* Are all these addresses peers already, configured for the same node? */
static bool gsk_peers_together(struct gsk_bearers *b,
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

/* A number for a configured node that no peer has yet. */
static u32 gsk_node_number(struct gsk_bearers *b)
{
	u32 of, i;

	do {
		of = gsk_id_next(&b->last_config_id, U32_MAX);
		for (i = 0; i < GPE_PATHS_MAX; i++)
			if (b->peer[i].used && b->peer[i].config_id == of)
				break;
	} while (i < GPE_PATHS_MAX);
	return of;
}

/*
 * Makes the peer an address of node @of, and with it all peers that were
 * configured for the same node before.
 */
static void gsk_peer_join(struct gsk_bearers *b, struct gsk_peer *peer, u32 of)
{
	u32 was = peer->config_id;
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++) {
		struct gsk_peer *with = &b->peer[i];

		if (!with->used ||
		    (with != peer && (!was || with->config_id != was)))
			continue;
		/* It is configured now, so it stays, even if no node is heard
		 * there.
		 */
		with->discovered = false;
		with->config_id = of;
		with->changed = true;
	}
}

int gsk_peer_add(struct gsk_net *gn, const struct gsk_addr *addr, u32 n,
		 struct netlink_ext_ack *extack)
{
	int err = gsk_node_start(gn);
	struct gsk_bearers *b;
	u64 made = 0;
	u32 i, of;

	if (err) {
		NL_SET_ERR_MSG(extack, "no memory or no quota for the node");
		return err;
	}
	gsk_reserve_set_memcg(gn);
	b = gn->bearers;
	of = gsk_node_number(b);
	if (gsk_peers_together(b, addr, n)) {
		NL_SET_ERR_MSG(extack, "this peer exists already");
		return -EEXIST;
	}
	for (i = 0; i < n; i++) {
		if (gsk_peer_find(b, &addr[i]))
			continue;
		err = gsk_peer_new(gn, &addr[i], of, NULL, extack);
		if (err) {
			gsk_peers_remove(gn, made);
			return err;
		}
		made |= BIT_ULL(gsk_peer_find(b, &addr[i]) - b->peer);
	}
	for (i = 0; i < n; i++)
		gsk_peer_join(b, gsk_peer_find(b, &addr[i]), of);
	gsk_peers_sync(gn);
	return 0;
}

/*
 * Makes a peer of a node that was found. Without a free slot it is found again
 * later.
 */
static void gsk_peer_found(struct gsk_net *gn,
			   const struct gsk_discovered *found)
{
	/* By now another bearer may be in the slot of the one that heard it. */
	if (found->brr->discover &&
	    found->brr->addr.family == found->addr.family &&
	    !gsk_peer_find(gn->bearers, &found->addr) &&
	    !gsk_peer_new(gn, &found->addr, 0, found->brr, NULL))
		gsk_peers_sync(gn);
}

/* Removes the peers of a mask that were found. Configured ones stay. */
static void gsk_peers_lost(struct gsk_net *gn, u64 paths)
{
	u64 left;

	for (left = paths; left; left &= left - 1)
		if (!gn->bearers->peer[__ffs64(left)].discovered)
			paths &= ~BIT_ULL(__ffs64(left));
	gsk_peers_remove(gn, paths);
}

int gsk_peer_del(struct gsk_net *gn, const struct gsk_addr *addr,
		 struct netlink_ext_ack *extack)
{
	struct gsk_bearers *b = gsk_bearers(gn);
	struct gsk_peer *peer = b ? gsk_peer_find(b, addr) : NULL;

	lockdep_assert_held(&gn->cfg_lock);
	if (!peer) {
		NL_SET_ERR_MSG(extack, "no such peer");
		return -ENOENT;
	}
	gsk_peers_remove(gn, BIT_ULL(peer - b->peer));
	return 0;
}

/**
 * gsk_peers_update() - make peers of nodes that were found, and remove lost
 *	ones
 * @gn: the node
 *
 * Both lists are taken with cfg_lock held. Otherwise another bearer or peer
 * could be in a slot before it is used here.
 *
 * Context: the worker.
 */
void gsk_peers_update(struct gsk_net *gn)
{
	struct gsk_discovered found[GSK_DISCOVERED_MAX];
	struct gsk_bearers *b = gn->bearers;
	u32 i, n;
	u64 lost;

	if (!READ_ONCE(b->n_discovered) &&
	    !READ_ONCE(gn->changed.peers_expired))
		return;
	mutex_lock(&gn->cfg_lock);
	spin_lock_bh(&gn->lock);
	n = b->n_discovered;
	memcpy(found, b->discovered, n * sizeof(found[0]));
	b->n_discovered = 0;
	lost = gn->changed.peers_expired;
	gn->changed.peers_expired = 0;
	spin_unlock_bh(&gn->lock);
	gsk_peers_lost(gn, lost);
	for (i = 0; i < n; i++)
		gsk_peer_found(gn, &found[i]);
	mutex_unlock(&gn->cfg_lock);
}
