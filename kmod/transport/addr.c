// SPDX-License-Identifier: GPL-2.0
/*
 * Address lookup, and tracking of the namespace's local IP addresses, which can
 * come and go while UDP sockets (bearers) are bound to them. A configured peer
 * address may also turn out to be local, since tools give every node the same
 * list. After each change of an address or a device, the worker rechecks all
 * bearers and peers.
 *
 * Peers live in slots, which are reused, and freed only with the node.
 */
#include <linux/in6.h>
#include <linux/inetdevice.h>
#include <linux/ipv6.h>
#include <linux/jhash.h>
#include <linux/notifier.h>
#include <net/addrconf.h>
#include <net/if_inet6.h>
#include <net/route.h>
#include "transport/addr.h"
#include "compat/blake2s.h"

void gsk_addr_to_endpoint(const struct gsk_addr *addr, struct gpe_endpoint *to)
{
	struct in6_addr ip = addr->v6;

	if (addr->family == AF_INET)
		ipv6_addr_set_v4mapped(addr->v6.s6_addr32[0], &ip);
	memcpy(to->ip, &ip, sizeof(to->ip));
	to->port = ntohs(addr->port);
}

bool gsk_addr_is_unicast(const struct gsk_addr *addr)
{
	/* This also detects 0.0.0.0, because the unused bytes are zero. */
	if (ipv6_addr_any(&addr->v6))
		return false;

	if (addr->family == AF_INET)
		return !ipv4_is_multicast(addr->v6.s6_addr32[0]);
	return !ipv6_addr_is_multicast(&addr->v6);
}

/* Have the worker make @addr a candidate. If too many wait, a later packet does. */
void gsk_candidate_queue(struct gsk_net *gn, const struct gsk_addr *addr)
{
	lockdep_assert_held(&gn->lock);
	kfifo_put(&gn->bearers->candidates, *addr);
	WRITE_ONCE(gn->changed.peers, 1);
	gsk_net_schedule_locked(gn);
}

/* Return the address hash, by which packets name a bearer; see packets.rst. */
u64 gsk_addr_hash(const struct gsk_addr *addr)
{
	struct in6_addr ip = addr->v6;
	u8 in[sizeof(ip) + sizeof(addr->port)], out[BLAKE2S_HASH_SIZE];

	if (addr->family == AF_INET)
		ipv6_addr_set_v4mapped(addr->v6.s6_addr32[0], &ip);
	memcpy(in, &ip, sizeof(ip));
	memcpy(in + sizeof(ip), &addr->port, sizeof(addr->port));

	blake2s(NULL, 0, in, sizeof(in), out, sizeof(out));
	return get_unaligned_be64(out);
}

/*
 * Return true if the VRF of @dev (NULL: none) has @addr without a @banned flag. A peer
 * can have an IPv6 address even after a boot with ipv6.disable=1, when the kernel has no
 * table of such addresses.
 */
static bool gsk_addr_v6(struct net *net, const struct in6_addr *addr,
			const struct net_device *dev, u32 banned)
{
	return ipv6_mod_enabled() &&
	       ipv6_chk_addr_and_flags(net, addr, dev, true, 1, banned);
}

/* Return the state of the IP address of @addr in the VRF of @dev, which may be NULL. */
static u32 gsk_addr_state_rcu(struct net *net, const struct gsk_addr *addr,
			      const struct net_device *dev)
{
	const struct in6_addr *ip = &addr->v6;

	if (addr->family == AF_INET) {
		if (inet_addr_type_dev_table(net, dev, ip->s6_addr32[0]) ==
		    RTN_LOCAL)
			return GSOCK_BEARER_STATE_READY;
		return GSOCK_BEARER_STATE_REMOVED;
	}

	/* Each test bans less than the one before. A duplicate is also tentative. */
	if (gsk_addr_v6(net, ip, dev, IFA_F_TENTATIVE))
		return GSOCK_BEARER_STATE_READY;
	if (gsk_addr_v6(net, ip, dev, IFA_F_DADFAILED))
		return GSOCK_BEARER_STATE_TENTATIVE;
	if (gsk_addr_v6(net, ip, dev, 0))
		return GSOCK_BEARER_STATE_DUPLICATE;
	return GSOCK_BEARER_STATE_REMOVED;
}

/*
 * Return the enum gsock_bearer_state of the IP address of @addr for a socket that
 * is bound to the device @bound, or to none if that is 0. As for bind(), any
 * device of the same VRF may have the address.
 */
u32 gsk_addr_state(struct net *net, const struct gsk_addr *addr, int bound)
{
	struct net_device *dev;
	u32 state;

	rcu_read_lock();
	dev = bound ? dev_get_by_index_rcu(net, bound) : NULL;
	if (bound && !dev)
		state = GSOCK_BEARER_STATE_REMOVED;
	else
		state = gsk_addr_state_rcu(net, addr, dev);
	rcu_read_unlock();
	return state;
}

/*
 * Return true if the address of @brr is usable. The kernel does not notify the
 * end of duplicate address detection, so such an address is polled on each send.
 */
bool gsk_addr_ready(struct gsk_bearer *brr)
{
	u32 state = READ_ONCE(brr->state);

	if (state != GSOCK_BEARER_STATE_TENTATIVE)
		return state == GSOCK_BEARER_STATE_READY;

	state = gsk_addr_state(brr->gn->net, &brr->addr, READ_ONCE(brr->bound));
	WRITE_ONCE(brr->state, state);
	return state == GSOCK_BEARER_STATE_READY;
}

static bool gsk_dev_has_addr(struct net_device *dev,
			     const struct gsk_addr *addr)
{
	struct in_device *in_dev = __in_dev_get_rcu(dev);

	if (addr->family == AF_INET)
		return in_dev &&
		       inet_confirm_addr(dev_net(dev), in_dev, 0,
					 addr->v6.s6_addr32[0], RT_SCOPE_HOST);
	return ipv6_mod_enabled() &&
	       ipv6_chk_addr_and_flags(dev_net(dev), &addr->v6, dev, false, 1,
				       0);
}

/*
 * Return the index of the link of @brr, or 0: the device that it is bound to or,
 * if that is none or a VRF, the device in there that has its address.
 */
int gsk_addr_ifindex(const struct gsk_bearer *brr)
{
	int bound = READ_ONCE(brr->bound), ifindex = 0;
	struct net *net = brr->gn->net;
	struct net_device *dev;

	if (bound && !netif_index_is_l3_master(net, bound))
		return bound;

	rcu_read_lock();
	for_each_netdev_rcu(net, dev) {
		if (l3mdev_master_ifindex_rcu(dev) == bound &&
		    gsk_dev_has_addr(dev, &brr->addr)) {
			ifindex = dev->ifindex;
			break;
		}
	}

	/* A route can make an address local too, such as 127.0.0.2. */
	if (!ifindex && !bound && brr->addr.family == AF_INET) {
		dev = __ip_dev_find(net, brr->addr.v6.s6_addr32[0], false);
		ifindex = dev ? dev->ifindex : 0;
	}
	rcu_read_unlock();
	return ifindex;
}

/* Return the bearer with address @addr, or NULL. The caller holds cfg_lock. */
struct gsk_bearer *gsk_bearer_find(struct gsk_bearers *b,
				   const struct gsk_addr *addr)
{
	int i;

	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (gsk_bearer_used(&b->bearer[i]) &&
		    gsk_addr_equal(&b->bearer[i].addr, addr))
			return &b->bearer[i];
	return NULL;
}

/* Return the key of @addr in gsk_bearers.peer_hash. */
u32 gsk_addr_key(const struct gsk_addr *addr)
{
	return jhash2((__force const u32 *)addr->v6.s6_addr32,
		      addr->family == AF_INET ? 1 : 4, (__force u32)addr->port);
}

/* Likewise, in gsk_bearers.peer_ip_hash. */
u32 gsk_addr_ip_key(const struct gsk_addr *addr)
{
	struct gsk_addr ip = *addr;

	ip.port = 0;
	return gsk_addr_key(&ip);
}

/*
 * Return the other node that is now at @addr, or NULL. Under cfg_lock or in a softirq. If
 * another slot is reused meanwhile, a softirq may miss its peer and drop a packet.
 */
struct gsk_peer *gsk_peer_find(struct gsk_bearers *b,
			       const struct gsk_addr *addr)
{
	struct gsk_peer *peer;

	/* Slots are never freed, so this needs no RCU read lock. */
	hash_for_each_possible_rcu(b->peer_hash, peer, hash, gsk_addr_key(addr),
				   true)
		/* Pairs with smp_store_release() in gsk_peer_publish(). */
		if (smp_load_acquire(&peer->used) &&
		    !READ_ONCE(peer->is_local) &&
		    gsk_addr_equal(&peer->addr, addr))
			return peer;
	return NULL;
}

/*
 * Like gsk_peer_find(), for the peer that has offered @addr as the source of its bulk
 * class. That peer must be up, since any user of its host can bind the port afterwards.
 */
struct gsk_peer *gsk_peer_find_bulk(struct gsk_bearers *b,
				    const struct gsk_addr *addr)
{
	struct gsk_peer *peer;

	if (!addr->port)
		return NULL;

	hash_for_each_possible_rcu(b->peer_ip_hash, peer, ip_hash,
				   gsk_addr_ip_key(addr), true)
		/* Pairs with smp_store_release() in gsk_peer_publish(). */
		if (smp_load_acquire(&peer->used) && READ_ONCE(peer->up) &&
		    READ_ONCE(peer->bulk_port) == addr->port &&
		    gsk_addr_equal_ip(&peer->addr, addr))
			return peer;
	return NULL;
}

/* Return true if a peer has the IP address of @addr. Lockless, like gsk_peer_find(). */
bool gsk_peer_has_ip(struct gsk_bearers *b, const struct gsk_addr *addr)
{
	struct gsk_peer *peer;

	hash_for_each_possible_rcu(b->peer_ip_hash, peer, ip_hash,
				   gsk_addr_ip_key(addr), true)
		/* Pairs with smp_store_release() in gsk_peer_publish(). */
		if (smp_load_acquire(&peer->used) &&
		    gsk_addr_equal_ip(&peer->addr, addr))
			return true;
	return false;
}

/* Have the worker check all addresses, if the namespace has a node. */
static void gsk_addr_changed(struct net *net)
{
	struct gsk_net *gn = gsk_net(net);

	if (gsk_bearers(gn))
		gsk_net_schedule_flag(gn, &gn->changed.addrs);
}

static int gsk_addr_v4_event(struct notifier_block *nb, unsigned long event,
			     void *ptr)
{
	struct in_ifaddr *ifa = ptr;

	gsk_addr_changed(dev_net(ifa->ifa_dev->dev));
	return NOTIFY_DONE;
}

static int gsk_addr_v6_event(struct notifier_block *nb, unsigned long event,
			     void *ptr)
{
	struct inet6_ifaddr *ifa = ptr;

	gsk_addr_changed(dev_net(ifa->idev->dev));
	return NOTIFY_DONE;
}

/* A device that enters or leaves a VRF keeps its IPv4 addresses, but is restarted. */
static int gsk_addr_dev_event(struct notifier_block *nb, unsigned long event,
			      void *ptr)
{
	if (event == NETDEV_UP || event == NETDEV_CHANGENAME)
		gsk_addr_changed(dev_net(netdev_notifier_info_to_dev(ptr)));
	return NOTIFY_DONE;
}

static struct notifier_block gsk_addr_dev_nb = {
	.notifier_call = gsk_addr_dev_event,
};

static struct notifier_block gsk_addr_v4_nb = {
	.notifier_call = gsk_addr_v4_event,
};

static struct notifier_block gsk_addr_v6_nb = {
	.notifier_call = gsk_addr_v6_event,
};

/* Register the notifiers. Must follow gsk_pernet_init(). */
int gsk_addr_init(void)
{
	int err = register_netdevice_notifier(&gsk_addr_dev_nb);

	if (err)
		return err;

	err = register_inetaddr_notifier(&gsk_addr_v4_nb);
	if (!err && IS_ENABLED(CONFIG_IPV6))
		err = register_inet6addr_notifier(&gsk_addr_v6_nb);

	/* Unregistering an address notifier that is not registered is harmless. */
	if (err)
		gsk_addr_exit();
	return err;
}

void gsk_addr_exit(void)
{
	if (IS_ENABLED(CONFIG_IPV6))
		unregister_inet6addr_notifier(&gsk_addr_v6_nb);
	unregister_inetaddr_notifier(&gsk_addr_v4_nb);
	unregister_netdevice_notifier(&gsk_addr_dev_nb);
}
