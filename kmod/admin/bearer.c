// SPDX-License-Identifier: GPL-2.0
/*
 * Bearer configuration. A bearer is a local UDP address at which the node sends
 * and receives. The IP address may be removed from its interface, and added
 * again, while the bearer exists.
 */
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

static void gsk_bearer_close(struct gsk_bearer *brr)
{
	gsk_udp_close(&brr->mcast_sock);
	gsk_udp_close(&brr->ucast_sock);
	gsk_udp_unguard(brr);
	spin_lock_bh(&brr->gn->lock);
	kfifo_reset(&brr->discovered);
	spin_unlock_bh(&brr->gn->lock);
	gsk_peer_retire(brr->gn, &brr->mcast_peer);
	/*
	 * A CPU that is transmitting may still read the bearer's address. Wait
	 * for that CPU, because the slot may be reused.
	 */
	gsk_peers_quiesce(brr->gn->bearers);
}

void gsk_bearer_exit(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	int i;

	mutex_lock(&gn->cfg_lock);
	gsk_tx_drain(gn);
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (gsk_bearer_used(&b->bearer[i]))
			gsk_bearer_close(&b->bearer[i]);
	/* Free the peers, so that the timer and worker queue no more packets. */
	for (i = 0; i < b->n_peers; i++)
		gsk_peer_retire(gn, b->peer[i]);
	mutex_unlock(&gn->cfg_lock);
}

/* Return 0, or -EBUSY if the engine refuses the first bearer. */
static int gsk_bearers_notify_engine(struct gsk_net *gn)
{
	struct gpe_event ev = { .type = GPE_EV_BEARERS,
				.random = get_random_u64() };
	int i;

	ev.bearers.count = gn->bearers->n_bearers;
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (gn->bearers->bearer[i].mcast_peer.used)
			ev.bearers.addr_hash[ev.bearers.discovering++] =
				gsk_addr_hash(&gn->bearers->bearer[i].addr);
	ev.bearers.wall_ns = ktime_get_real_ns();
	gsk_run_task(gn, &ev);
	return ev.bearers.ret;
}

static int gsk_dev_index(struct net *net, const char *name)
{
	struct net_device *dev = dev_get_by_name(net, name);
	int ifindex = dev ? dev->ifindex : 0;

	dev_put(dev);
	return ifindex;
}

/*
 * Follow the device and the address of @brr. The device may have been deleted
 * and created again, which ends its multicast memberships. If a socket cannot be
 * bound or opened, the next change tries again.
 */
static void gsk_bearer_follow(struct gsk_bearer *brr)
{
	struct net *net = brr->gn->net;
	int ifindex = gsk_dev_index(net, brr->dev_name);
	u32 state;

	if (ifindex && ifindex != brr->bound) {
		gsk_udp_rebind(brr, ifindex);
		/* Forget the routes through the old device. */
		gsk_peers_quiesce(brr->gn->bearers);
	}
	state = gsk_addr_state(net, &brr->addr, brr->bound);
	WRITE_ONCE(brr->state, state);
	if (!brr->mcast_peer.used)
		return;
	ifindex = state == GSOCK_BEARER_STATE_REMOVED ? 0 :
							gsk_addr_ifindex(brr);
	if (ifindex != brr->ifindex)
		gsk_udp_close(&brr->mcast_sock);
	if (ifindex && !rcu_access_pointer(brr->mcast_sock.sk))
		gsk_udp_mcast_open(brr, ifindex, NULL);
}

void gsk_bearer_check_addrs(struct gsk_net *gn)
{
	int i;

	mutex_lock(&gn->cfg_lock);
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (gsk_bearer_used(&gn->bearers->bearer[i]))
			gsk_bearer_follow(&gn->bearers->bearer[i]);
	gsk_peers_sync(gn);
	mutex_unlock(&gn->cfg_lock);
}

/*
 * Start discovery on @brr. If a bearer whose address was removed ran discovery
 * on the same device and port, stop that bearer's discovery and move its peers
 * to @brr.
 */
static void gsk_bearer_mcast_start(struct gsk_bearer *brr)
{
	struct gsk_bearers *b = brr->gn->bearers;
	int i, k;

	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		struct gsk_bearer *old = &b->bearer[i];

		if (!old->mcast_peer.used ||
		    READ_ONCE(old->state) != GSOCK_BEARER_STATE_REMOVED ||
		    old->addr.family != brr->addr.family ||
		    old->addr.port != brr->addr.port ||
		    old->ifindex != brr->ifindex)
			continue;
		WRITE_ONCE(old->mcast_peer.used, false);
		for (k = 0; k < b->n_peers; k++)
			if (b->peer[k]->brr == old)
				WRITE_ONCE(b->peer[k]->brr, brr);
	}
	gsk_mcast_addr(brr, &brr->mcast_peer.addr);
	WRITE_ONCE(brr->mcast_peer.brr, brr);
	gsk_peer_reset(&brr->mcast_peer);
}

int gsk_bearer_add(struct gsk_net *gn, const struct gsk_addr *addr,
		   const char *dev, bool discover,
		   struct netlink_ext_ack *extack)
{
	int bound = gsk_dev_index(gn->net, dev);
	struct gsk_bearers *b = gn->bearers;
	struct gsk_bearer *brr = NULL;
	int i, err;

	lockdep_assert_held(&gn->cfg_lock);
	/* Any user could own the namespace, and attack the packet parser. */
	if (gn->net->user_ns != &init_user_ns &&
	    !gsk_limit(gn, GSK_USERNS_BEARERS)) {
		NL_SET_ERR_MSG(extack,
			       "bearers in a user namespace are disabled: "
			       "set net.group.userns_bearers=1 on the host");
		return -EPERM;
	}
	if (*dev && !bound) {
		NL_SET_ERR_MSG(extack, "no such device");
		return -ENODEV;
	}
	gsk_reserve_set_memcg(gn);
	if (gsk_bearer_find(b, addr)) {
		NL_SET_ERR_MSG(extack, "bearer already exists");
		return -EEXIST;
	}
	for (i = 0; i < GSK_BEARERS_MAX && !brr; i++)
		if (!gsk_bearer_used(&b->bearer[i]))
			brr = &b->bearer[i];
	if (!brr) {
		NL_SET_ERR_MSG(extack, "a node has at most 4 bearers");
		return -ENOSPC;
	}
	brr->addr = *addr;
	WRITE_ONCE(brr->ucast_sock.rx.local_hash, gsk_addr_hash(addr));
	strscpy(brr->dev_name, dev, sizeof(brr->dev_name));
	brr->bound = bound;
	brr->state = gsk_addr_state(gn->net, addr, bound);
	err = gsk_udp_open(&brr->ucast_sock, addr, bound, extack);
	if (!err && discover)
		err = gsk_udp_mcast_open(brr, gsk_addr_ifindex(brr), extack);
	if (err) {
		gsk_bearer_close(brr);
		return err;
	}
	b->n_bearers++;
	if (discover)
		gsk_bearer_mcast_start(brr);
	gsk_peers_sync(gn);
	gsk_node_update_hostname(gn);
	err = gsk_bearers_notify_engine(gn);
	if (err) {
		gsk_bearer_del(gn, addr, NULL);
		NL_SET_ERR_MSG(extack,
			       "a secure group exists, and the node "
			       "accepts plain packets; use a key first");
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
	 * the engine before the bearer is closed.
	 */
	b->n_bearers--;
	WRITE_ONCE(brr->mcast_peer.used, false);
	gsk_bearers_notify_engine(gn);
	if (!b->n_bearers)
		gsk_tx_drain(gn);
	gsk_peers_del_discovered(gn, brr);
	gsk_bearer_close(brr);
	gsk_rejected_flush(gn);
	gsk_peers_sync(gn);
	return 0;
}
