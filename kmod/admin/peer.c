// SPDX-License-Identifier: GPL-2.0
/*
 * Peer configuration. Peers that are addresses of the local node are hidden from
 * the engine.
 *
 * The addresses that were configured together belong to one node, and share a
 * config_id. A discovered peer has the config_id 0, and expires when the engine
 * says so. peer->brr is the bearer that has discovered the peer.
 *
 * A configured peer is named by its home, the address that it was given. Its
 * present port follows the node (engine/detect/migrate.c). A candidate is
 * like a discovered peer, but only serves to find out which node has an address.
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
	gsk_addr_to_endpoint(&peer->addr, &ev.peer.addr);
	gsk_addr_to_endpoint(&peer->home, &ev.peer.home);
	ev.peer.node = peer->node;
	ev.peer.candidate = peer->candidate;
	ev.peer.unreachable = peer->unreachable_reported;

	gsk_run_task(gn, &ev);
}

/* Return true if an interface in the VRF of the device @bound has @addr. */
static bool gsk_addr_present(struct gsk_net *gn, const struct gsk_addr *addr,
			     int bound)
{
	u32 state = gsk_addr_state(gn->net, addr, bound);

	return state == GSOCK_BEARER_STATE_READY ||
	       state == GSOCK_BEARER_STATE_TENTATIVE;
}

/* Return true if @addr belongs to this node, in the VRF of any of its bearers. */
static bool gsk_addr_is_local(struct gsk_net *gn, const struct gsk_addr *addr)
{
	struct gsk_bearers *b = gn->bearers;
	bool local = false;
	int i;

	/* This holds even after the address was removed from its interface. */
	if (gsk_bearer_find(b, addr))
		return true;

	if (!b->n_bearers)
		local = gsk_addr_present(gn, addr, 0);

	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		const struct gsk_bearer *brr = &b->bearer[i];

		if (!gsk_bearer_used(brr))
			continue;

		/* Another port at a bearer's IP address may be a node behind NAT. */
		if (gsk_addr_equal_ip(&brr->addr, addr))
			return false;
		if (gsk_addr_present(gn, addr, brr->bound))
			local = true;
	}
	return local;
}

static u32 gsk_own_id(struct gsk_net *gn)
{
	struct gpe_cfg cfg;

	gsk_node_get_cfg(gn, &cfg);
	return cfg.id;
}

/* Return true if @peer stands for this node, whose id is @own_id. */
static bool gsk_peer_is_self(struct gsk_net *gn, const struct gsk_peer *peer,
			     u32 own_id)
{
	if (peer->node == own_id)
		return true;

	/* This host may have been given the address of another, which must still count. */
	if (READ_ONCE(peer->remote))
		return false;
	return gsk_addr_is_local(gn, &peer->addr);
}

/* Return the peer that is named @home, or NULL. */
static struct gsk_peer *gsk_peer_find_home(const struct gsk_bearers *b,
					   const struct gsk_addr *home)
{
	struct gsk_peer *peer;

	gsk_for_each_peer(peer, b)
		if (peer->used && gsk_addr_equal(&peer->home, home))
			return peer;
	return NULL;
}

/* Count the peers that have @config_id, and add them to @paths unless that is NULL. */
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

/* Add to @paths the used @peer, and the addresses that were configured with it. */
static void gsk_peer_mark_node(const struct gsk_bearers *b,
			       const struct gsk_peer *peer,
			       unsigned long *paths)
{
	if (peer->config_id)
		gsk_peers_with_id(b, peer->config_id, paths);
	else
		__set_bit(peer->path, paths);
}

void gsk_peers_sync(struct gsk_net *gn)
{
	DECLARE_BITMAP(local, GPE_PATHS_MAX) = {};
	struct gsk_bearers *b = gn->bearers;
	struct gsk_peer *peer;
	u32 own_id;

	if (!b->n_peers)
		return;
	own_id = gsk_own_id(gn);

	/* If one address of a configured node is local, that node is this one. */
	gsk_for_each_peer(peer, b)
		if (peer->used && gsk_peer_is_self(gn, peer, own_id))
			gsk_peer_mark_node(b, peer, local);

	gsk_for_each_peer(peer, b) {
		bool is_local = test_bit(peer->path, local);

		if (!peer->used)
			continue;
		if (is_local == peer->is_local && !peer->changed)
			continue;

		/* GPE_EV_PEER_ADD also updates a peer that the engine knows. */
		if (!is_local)
			gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_ADD);
		else if (!peer->is_local)
			gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_DEL);
		WRITE_ONCE(peer->is_local, is_local);
		peer->changed = false;
	}
}

static void gsk_peer_remove(struct gsk_net *gn, struct gsk_peer *peer)
{
	struct gsk_peer *other;

	if (!peer->is_local)
		gsk_peer_notify_engine(gn, peer, GPE_EV_PEER_DEL);
	gsk_peer_retire(gn, peer);

	/* A pending expiry or migration must not affect the next peer in this slot. */
	clear_bit(peer->path, gn->bearers->expired);
	spin_lock_bh(&gn->lock);
	gsk_for_each_peer(other, gn->bearers)
		if (other == peer || other->target == peer)
			other->target = NULL;
	spin_unlock_bh(&gn->lock);
}

static void gsk_peer_hash(struct gsk_bearers *b, struct gsk_peer *peer)
{
	hash_add_rcu(b->peer_hash, &peer->hash, gsk_addr_key(&peer->addr));
	hash_add_rcu(b->peer_ip_hash, &peer->ip_hash,
		     gsk_addr_ip_key(&peer->addr));
}

/* Let @peer lead to @addr. gsk_peers_sync() must follow. */
static void gsk_peer_relocate(struct gsk_net *gn, struct gsk_peer *peer,
			      struct gsk_addr addr)
{
	gsk_peer_retire(gn, peer);
	peer->addr = addr;
	peer->changed = true;
	gsk_peer_publish(peer);
	gsk_peer_hash(gn->bearers, peer);
}

/* Send the peer that has migrated to @addr home, and so on for the one that is there. */
static void gsk_addr_vacate(struct gsk_net *gn, struct gsk_addr addr)
{
	struct gsk_peer *peer = gsk_peer_find(gn->bearers, &addr);

	/* Each round leaves one more peer at home, so the loop ends. */
	while (peer &&
	       (peer->candidate || !gsk_addr_equal(&peer->addr, &peer->home))) {
		struct gsk_peer *next;

		if (peer->candidate) {
			gsk_peer_remove(gn, peer);
			return;
		}
		next = gsk_peer_find(gn->bearers, &peer->home);
		gsk_peer_relocate(gn, peer, peer->home);
		peer = next;
	}
}

void gsk_peers_del_discovered(struct gsk_net *gn, const struct gsk_bearer *brr)
{
	struct gsk_peer *peer;

	gsk_for_each_peer(peer, gn->bearers) {
		/* Without a bearer, the engine has no timer that would expire it. */
		if (peer->used && peer->candidate)
			gsk_peer_remove(gn, peer);
		if (peer->brr != brr)
			continue;

		/* A peer that was configured later stays, and uses another bearer. */
		if (peer->config_id)
			WRITE_ONCE(peer->brr, NULL);
		else
			gsk_peer_remove(gn, peer);
	}
}

/* Return true if @peer was only discovered, and its node is not in the cluster. */
static bool gsk_peer_evictable(struct gsk_net *gn, const struct gsk_peer *peer)
{
	struct gpe_peer_info info = {};

	if (!peer->used || peer->config_id)
		return false;

	spin_lock_bh(&gn->lock);
	gpe_peer_info(gn->node, peer->path, &info);
	spin_unlock_bh(&gn->lock);
	return !info.in_view;
}

/*
 * Allocate slots until @n are free, or the table has its full size. Return how many
 * are still missing, or -EDQUOT or -ENOMEM.
 */
static int gsk_peers_grow(struct gsk_net *gn, int n)
{
	struct gsk_bearers *b = gn->bearers;
	struct gsk_peer *peer;
	int n_free = 0;

	gsk_for_each_peer(peer, b)
		if (!peer->used)
			n_free++;

	while (n_free < n && b->n_peers < GPE_PATHS_MAX) {
		int err = gsk_node_add_slot(gn);

		if (err)
			return err;
		n_free++;
	}
	return max(n - n_free, 0);
}

/*
 * Ensure that @n slots are free. If the table is full, evict peers that are not in
 * @keep, but only if that suffices. Return 0, -ENOSPC, -EDQUOT or -ENOMEM.
 */
static int gsk_peers_make_room(struct gsk_net *gn, int n,
			       const unsigned long *keep)
{
	DECLARE_BITMAP(victims, GPE_PATHS_MAX) = {};
	struct gsk_bearers *b = gn->bearers;
	struct gsk_peer *peer;
	int missing;
	u32 path;

	missing = gsk_peers_grow(gn, n);
	if (missing < 0)
		return missing;

	gsk_for_each_peer(peer, b) {
		if (!missing)
			break;
		if (test_bit(peer->path, keep) || !gsk_peer_evictable(gn, peer))
			continue;
		__set_bit(peer->path, victims);
		missing--;
	}
	if (missing)
		return -ENOSPC;

	for_each_set_bit(path, victims, GPE_PATHS_MAX)
		gsk_peer_remove(gn, b->peer[path]);
	return 0;
}

/*
 * Create a peer: configured, with @config_id; discovered by the bearer @brr; or, with
 * neither, a candidate. Return NULL if the address is in use, or if no slot is free.
 */
static struct gsk_peer *gsk_peer_new(struct gsk_bearers *b,
				     const struct gsk_addr *addr, u32 config_id,
				     struct gsk_bearer *brr)
{
	bool candidate = !config_id && !brr;
	struct gsk_peer *peer;

	if (gsk_peer_find(b, addr))
		return NULL;
	if (!candidate && gsk_peer_find_home(b, addr))
		return NULL;

	gsk_for_each_peer(peer, b) {
		if (peer->used)
			continue;

		peer->addr = *addr;
		/* A candidate has no name, since its address may be the home of a peer. */
		peer->home = candidate ? (struct gsk_addr){} : *addr;
		/* Hide it from the engine until gsk_peers_sync() has checked it. */
		WRITE_ONCE(peer->is_local, true);
		peer->config_id = config_id;
		peer->brr = brr;
		peer->candidate = candidate;
		peer->try_home = false;
		peer->node = 0;
		peer->remote = candidate;
		gsk_peer_reset(peer);
		gsk_peer_hash(b, peer);
		return peer;
	}
	return NULL;
}

/* Return a configuration id that no peer has. */
static u32 gsk_config_id_new(struct gsk_bearers *b)
{
	u32 config_id;

	do {
		config_id = gsk_id_next(&b->last_config_id, U32_MAX);
	} while (gsk_peers_with_id(b, config_id, NULL));
	return config_id;
}

/* Return true if @paths, which includes the whole node of @peer, is just that node. */
static bool gsk_peers_are_one_node(const struct gsk_bearers *b,
				   const struct gsk_peer *peer,
				   const unsigned long *paths)
{
	return peer->config_id &&
	       bitmap_weight(paths, GPE_PATHS_MAX) ==
		       gsk_peers_with_id(b, peer->config_id, NULL);
}

int gsk_peer_add(struct gsk_net *gn, const struct gsk_addr *addr, u32 n,
		 struct netlink_ext_ack *extack)
{
	DECLARE_BITMAP(known, GPE_PATHS_MAX) = {};
	struct gsk_bearers *b = gn->bearers;
	u32 i, path, config_id, n_new = 0;
	struct gsk_peer *peer = NULL;
	int err;

	lockdep_assert_held(&gn->cfg_lock);
	gsk_reserve_set_memcg(gn);

	/* An address that is known already brings in the others of its node. */
	for (i = 0; i < n; i++) {
		peer = gsk_peer_find_home(b, &addr[i]);
		if (peer)
			gsk_peer_mark_node(b, peer, known);
		else
			n_new++;
	}
	if (!n_new && gsk_peers_are_one_node(b, peer, known)) {
		NL_SET_ERR_MSG(extack, "peer already exists");
		return -EEXIST;
	}

	err = gsk_peers_make_room(gn, n_new, known);
	if (err == -ENOSPC)
		NL_SET_ERR_MSG(extack, "a node has at most 1024 peers");
	if (err)
		return err;

	/* Give all addresses one id. A discovered peer thereby ceases to expire. */
	config_id = gsk_config_id_new(b);
	for (i = 0; i < n; i++) {
		if (gsk_peer_find_home(b, &addr[i]))
			continue;
		gsk_addr_vacate(gn, addr[i]);
		gsk_peer_new(b, &addr[i], config_id, NULL);
	}
	for_each_set_bit(path, known, GPE_PATHS_MAX) {
		b->peer[path]->config_id = config_id;
		b->peer[path]->changed = true;
	}

	gsk_peers_sync(gn);
	return 0;
}

int gsk_peer_del(struct gsk_net *gn, const struct gsk_addr *addr,
		 struct netlink_ext_ack *extack)
{
	struct gsk_peer *peer = gsk_peer_find_home(gn->bearers, addr);

	lockdep_assert_held(&gn->cfg_lock);

	if (!peer) {
		NL_SET_ERR_MSG(extack, "no such peer");
		return -ENOENT;
	}

	gsk_peer_remove(gn, peer);
	return 0;
}

/* Give @peer a new home, and go there at once: the old one is no longer configured. */
static void gsk_peer_rename(struct gsk_net *gn, struct gsk_peer *peer,
			    const struct gsk_addr *home)
{
	struct gsk_peer *other = gsk_peer_find_home(gn->bearers, home);

	if (other == peer)
		return;

	if (other && !other->config_id) {
		gsk_peer_remove(gn, other);
		other = NULL;
	}
	if (other) {
		other->home = peer->home;
		other->changed = true;
	}
	peer->home = *home;

	gsk_addr_vacate(gn, peer->addr);
	if (other)
		gsk_addr_vacate(gn, other->addr);
}

int gsk_peer_set(struct gsk_net *gn, const struct gsk_addr *addr,
		 const struct gsk_addr *home, u32 node,
		 struct netlink_ext_ack *extack)
{
	struct gsk_peer *peer = gsk_peer_find_home(gn->bearers, addr);

	lockdep_assert_held(&gn->cfg_lock);

	if (!peer || !peer->config_id) {
		NL_SET_ERR_MSG(extack, "no such peer");
		return -ENOENT;
	}

	peer->node = node;
	peer->changed = true;
	if (node)
		WRITE_ONCE(peer->remote, node != gsk_own_id(gn));
	gsk_peer_rename(gn, peer, home);
	gsk_peers_sync(gn);
	return 0;
}

/* Make @addr a candidate, unless a peer is there, or there are too many candidates. */
static void gsk_peer_try(struct gsk_net *gn, const struct gsk_addr *addr)
{
	struct gsk_bearers *b = gn->bearers;
	struct gsk_peer *peer;
	u32 candidates = 0;

	lockdep_assert_held(&gn->cfg_lock);
	if (!b->n_bearers || !addr->port || gsk_peer_find(b, addr))
		return;

	gsk_for_each_peer(peer, b)
		if (peer->used && peer->candidate)
			candidates++;
	if (candidates >= GSK_CANDIDATES_MAX || gsk_peers_grow(gn, 1))
		return;

	gsk_peer_new(b, addr, 0, NULL);
	gsk_peers_sync(gn);
}

static void gsk_peers_add_candidates(struct gsk_net *gn)
{
	struct gsk_addr found[GSK_DISCOVERED_MAX];
	struct gsk_peer *peer;
	u32 i, n;

	spin_lock_bh(&gn->lock);
	n = kfifo_out(&gn->bearers->candidates, found, GSK_DISCOVERED_MAX);
	spin_unlock_bh(&gn->lock);

	for (i = 0; i < n; i++)
		gsk_peer_try(gn, &found[i]);

	gsk_for_each_peer(peer, gn->bearers) {
		if (!peer->used || !READ_ONCE(peer->try_home))
			continue;
		WRITE_ONCE(peer->try_home, false);
		gsk_peer_try(gn, &peer->home);
	}
}

/* Carry out GPE_ACT_PEER_MIGRATE, if the engine has requested it for @candidate. */
static void gsk_peer_migrate(struct gsk_net *gn, struct gsk_peer *candidate)
{
	struct gsk_addr addr = candidate->addr;
	struct gsk_peer *target;

	spin_lock_bh(&gn->lock);
	target = candidate->target;
	candidate->target = NULL;
	spin_unlock_bh(&gn->lock);

	/* The peer may have been given another home since the request. */
	if (!target || !gsk_addr_equal_ip(&target->home, &addr))
		return;

	gsk_peer_remove(gn, candidate);
	gsk_peer_relocate(gn, target, addr);
	gsk_peers_sync(gn);
}

/* Create peers for the addresses that @brr has discovered. */
static void gsk_peers_add_discovered(struct gsk_bearer *brr)
{
	struct gsk_addr found[GSK_DISCOVERED_MAX];
	struct gsk_net *gn = brr->gn;
	u32 i, n;

	spin_lock_bh(&gn->lock);
	n = kfifo_out(&brr->discovered, found, GSK_DISCOVERED_MAX);
	spin_unlock_bh(&gn->lock);

	for (i = 0; i < n; i++) {
		/* The slot of the bearer may have been reused since the announcement. */
		if (!brr->mcast_peer.used ||
		    brr->addr.family != found[i].family)
			continue;

		/* Discovery evicts no peer. A later announcement tries again. */
		if (gsk_peers_grow(gn, 1))
			continue;

		if (gsk_peer_new(gn->bearers, &found[i], 0, brr))
			gsk_peers_sync(gn);
	}
}

/* Report a change of the path MTU or of the reachability of @peer to the engine. */
static void gsk_peer_update_route(struct gsk_net *gn, struct gsk_peer *peer)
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

	gsk_cfg_lock(gn);

	gsk_for_each_peer(peer, b)
		if (peer->used && READ_ONCE(peer->target))
			gsk_peer_migrate(gn, peer);

	gsk_for_each_peer(peer, b) {
		bool expired = test_and_clear_bit(peer->path, b->expired);

		if (!peer->used)
			continue;

		/* A peer that has been configured since it expired stays. */
		if (expired && !peer->config_id)
			gsk_peer_remove(gn, peer);
		else if (!peer->is_local)
			gsk_peer_update_route(gn, peer);
	}

	for (i = 0; i < GSK_BEARERS_MAX; i++)
		gsk_peers_add_discovered(&b->bearer[i]);
	gsk_peers_add_candidates(gn);

	gsk_cfg_unlock(gn);
}
