// SPDX-License-Identifier: GPL-2.0
/*
 * Bearer configuration. The IP address of a bearer may be removed from its
 * interface, and added again, while the bearer exists.
 *
 * A bearer that discovers peers announces the node by IP multicast; its
 * mcast_peer is the multicast group as a destination. A node without a key gets
 * no bearer while it has a secure socket.
 */
#include <linux/ipv6.h>
#include <linux/netlink.h>
#include <linux/random.h>
#include "admin/bearer.h"
#include "admin/peer.h"
#include "core/sysctl.h"
#include "node/alloc.h"
#include "node/run.h"
#include "node/setup.h"
#include "transport/addr.h"
#include "transport/mcast.h"
#include "transport/rejected.h"
#include "transport/txqueue.h"
#include "transport/udp_rx.h"

/* Close the sockets of @brr, which may be only partly open, and free its slot. */
static void gsk_bearer_close(struct gsk_bearer *brr)
{
	struct gsk_net *gn = brr->gn;

	gsk_udp_mcast_close(brr);
	gsk_udp_ucast_close(brr);
	gsk_udp_unguard(brr);

	spin_lock_bh(&gn->lock);
	kfifo_reset(&brr->discovered);
	spin_unlock_bh(&gn->lock);
	gsk_peer_retire(gn, &brr->mcast_peer);

	/*
	 * A CPU that is transmitting may still read the bearer's address. Wait
	 * for that CPU, because the slot may be reused.
	 */
	gsk_peers_quiesce(gn->bearers);
}

void gsk_bearer_exit(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	int i;

	gsk_cfg_lock(gn);

	gsk_tx_drain(gn);
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (gsk_bearer_used(&b->bearer[i]))
			gsk_bearer_close(&b->bearer[i]);
	b->n_bearers = 0;
	gsk_udp_bulk_close(gn);

	/* Retire the peers, so that the timer and worker queue no more packets. */
	for (i = 0; i < b->n_peers; i++)
		gsk_peer_retire(gn, b->peer[i]);

	gsk_cfg_unlock(gn);
}

/* Return true if @brr announces the node by multicast, and discovers others. */
static bool gsk_bearer_discovers(const struct gsk_bearer *brr)
{
	return brr->mcast_peer.used;
}

/* Report the bearers to the engine. Return 0, or -EBUSY if it refuses the first. */
static int gsk_bearers_notify_engine(struct gsk_net *gn)
{
	struct gpe_event ev = { .type = GPE_EV_BEARERS,
				.random = get_random_u64() };
	struct gsk_bearers *b = gn->bearers;
	int i;

	ev.bearers.count = b->n_bearers;
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (gsk_bearer_discovers(&b->bearer[i]))
			ev.bearers.addr_hash[ev.bearers.discovering++] =
				gsk_addr_hash(&b->bearer[i].addr);
	ev.bearers.bulk_port = ntohs(b->bulk_port);
	ev.bearers.wall_ns = ktime_get_real_ns();

	gsk_run_task(gn, &ev);
	return ev.bearers.ret;
}

/* Return the index of the device @name, or 0 if there is none. */
static int gsk_dev_index(struct net *net, const char *name)
{
	struct net_device *dev = dev_get_by_name(net, name);
	int ifindex = dev ? dev->ifindex : 0;

	dev_put(dev);
	return ifindex;
}

/*
 * Move @brr to the device @ifindex, which has replaced its previous one. This takes new
 * sockets, because a socket that changes its device leaves its SO_REUSEPORT group.
 */
static void gsk_bearer_rebind(struct gsk_bearer *brr, int ifindex)
{
	if (gsk_udp_ucast_open(brr, ifindex, NULL))
		return;
	WRITE_ONCE(brr->bound, ifindex);

	/* Discovery has to start again, since it sets an option of the sending socket. */
	gsk_udp_mcast_close(brr);

	/* Forget the routes through the old device. */
	gsk_peers_quiesce(brr->gn->bearers);
}

/*
 * Follow the device and the address of @brr. If a socket cannot be bound or opened,
 * the next change tries again.
 */
static void gsk_bearer_follow(struct gsk_bearer *brr)
{
	struct net *net = brr->gn->net;
	int bound = gsk_dev_index(net, brr->dev_name);
	int mcast_ifindex = 0;
	u32 state;

	/* A device that was deleted and created again has a new index. */
	if (bound && bound != brr->bound)
		gsk_bearer_rebind(brr, bound);

	state = gsk_addr_state(net, &brr->addr, brr->bound);
	WRITE_ONCE(brr->state, state);
	if (!gsk_bearer_discovers(brr))
		return;

	/* A multicast membership belongs to one device: the one with the address. */
	if (state != GSOCK_BEARER_STATE_REMOVED)
		mcast_ifindex = gsk_addr_ifindex(brr);
	if (mcast_ifindex != brr->ifindex)
		gsk_udp_mcast_close(brr);
	if (mcast_ifindex && !gsk_udp_mcast_is_open(brr))
		gsk_udp_mcast_open(brr, mcast_ifindex, NULL);
}

void gsk_bearer_check_addrs(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	int i;

	gsk_cfg_lock(gn);
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (gsk_bearer_used(&b->bearer[i]))
			gsk_bearer_follow(&b->bearer[i]);
	gsk_peers_sync(gn);
	gsk_cfg_unlock(gn);
}

/* Return true if @old ran discovery where @brr will, until its address was removed. */
static bool gsk_bearer_succeeds(const struct gsk_bearer *brr,
				const struct gsk_bearer *old)
{
	return gsk_bearer_discovers(old) &&
	       READ_ONCE(old->state) == GSOCK_BEARER_STATE_REMOVED &&
	       old->addr.family == brr->addr.family &&
	       old->addr.port == brr->addr.port && old->ifindex == brr->ifindex;
}

static void gsk_bearer_mcast_start(struct gsk_bearer *brr)
{
	struct gsk_bearers *b = brr->gn->bearers;
	int i, path;

	/* If the host's address has changed, take over the peers of the old bearer. */
	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		struct gsk_bearer *old = &b->bearer[i];

		if (!gsk_bearer_succeeds(brr, old))
			continue;

		WRITE_ONCE(old->mcast_peer.used, false);
		for (path = 0; path < b->n_peers; path++)
			if (b->peer[path]->brr == old)
				WRITE_ONCE(b->peer[path]->brr, brr);
	}

	gsk_mcast_addr(brr, &brr->mcast_peer.addr);
	WRITE_ONCE(brr->mcast_peer.brr, brr);
	gsk_peer_reset(&brr->mcast_peer);
}

static struct gsk_bearer *gsk_bearer_find_unused(struct gsk_bearers *b)
{
	int i;

	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (!gsk_bearer_used(&b->bearer[i]))
			return &b->bearer[i];
	return NULL;
}

/* Open the sockets of @brr, whose address and device are set: all of them, or none. */
static int gsk_bearer_open(struct gsk_bearer *brr, bool discover,
			   struct netlink_ext_ack *extack)
{
	int err;

	err = gsk_udp_ucast_open(brr, brr->bound, extack);
	if (err)
		goto err_close;

	if (discover) {
		err = gsk_udp_mcast_open(brr, gsk_addr_ifindex(brr), extack);
		if (err)
			goto err_close;
	}
	return 0;

err_close:
	gsk_bearer_close(brr);
	return err;
}

int gsk_bearer_add(struct gsk_net *gn, const struct gsk_addr *addr,
		   const char *dev, bool discover,
		   struct netlink_ext_ack *extack)
{
	int bound = gsk_dev_index(gn->net, dev);
	struct gsk_bearers *b = gn->bearers;
	struct gsk_bearer *brr;
	int err;

	lockdep_assert_held(&gn->cfg_lock);

	/* Any user could own the namespace, and attack the packet parser. */
	if (gn->net->user_ns != &init_user_ns &&
	    !gsk_limit(gn, GSK_USERNS_BEARERS)) {
		NL_SET_ERR_MSG(extack,
			       "bearers in a user namespace are disabled: "
			       "set net.group.userns_bearers=1 on the host");
		return -EPERM;
	}
	if (addr->family == AF_INET6 && !ipv6_mod_enabled()) {
		NL_SET_ERR_MSG(extack, "IPv6 is disabled in this kernel: "
				       "use an IPv4 address");
		return -EPFNOSUPPORT;
	}
	if (*dev && !bound) {
		NL_SET_ERR_MSG(extack, "no such device");
		return -ENODEV;
	}

	/* With a bearer, remote nodes can cause allocations, for which someone pays. */
	gsk_reserve_set_memcg(gn);

	if (gsk_bearer_find(b, addr)) {
		NL_SET_ERR_MSG(extack, "bearer already exists");
		return -EEXIST;
	}
	brr = gsk_bearer_find_unused(b);
	if (!brr) {
		NL_SET_ERR_MSG(extack, "a node has at most 4 bearers");
		return -ENOSPC;
	}

	brr->addr = *addr;
	strscpy(brr->dev_name, dev, sizeof(brr->dev_name));
	brr->bound = bound;
	brr->state = gsk_addr_state(gn->net, addr, bound);
	err = gsk_bearer_open(brr, discover, extack);
	if (err)
		return err;

	gsk_udp_bulk_open(gn);
	b->n_bearers++;
	if (discover)
		gsk_bearer_mcast_start(brr);

	/* The new address may be that of a peer, which thereby turns out to be local. */
	gsk_peers_sync(gn);
	gsk_node_update_hostname(gn);

	err = gsk_bearers_notify_engine(gn);
	if (err) {
		gsk_bearer_del(gn, addr, NULL);
		NL_SET_ERR_MSG(extack, "a secure group exists, and the node "
				       "is not encrypted; use a key first");
	}
	return err;
}

int gsk_bearer_del(struct gsk_net *gn, const struct gsk_addr *addr,
		   struct netlink_ext_ack *extack)
{
	struct gsk_bearers *b = gn->bearers;
	struct gsk_bearer *brr = gsk_bearer_find(b, addr);

	lockdep_assert_held(&gn->cfg_lock);

	if (!brr) {
		NL_SET_ERR_MSG(extack, "no such bearer");
		return -ENOENT;
	}

	/*
	 * The engine sends GOODBYE when its last bearer is deleted, so notify
	 * the engine, and transmit, before the bearer is closed.
	 */
	b->n_bearers--;
	WRITE_ONCE(brr->mcast_peer.used, false);
	gsk_bearers_notify_engine(gn);
	if (!b->n_bearers)
		gsk_tx_drain(gn);

	gsk_peers_del_discovered(gn, brr);
	gsk_bearer_close(brr);
	if (b->n_bearers)
		gsk_bearers_notify_engine(gn);
	else
		gsk_udp_bulk_close(gn);

	gsk_rejected_flush(gn);
	gsk_peers_sync(gn);
	return 0;
}
