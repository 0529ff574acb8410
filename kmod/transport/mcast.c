// SPDX-License-Identifier: GPL-2.0
/*
 * Peer discovery by link-local multicast. A discovering bearer has a second
 * socket, which joins a multicast group, and sends the engine's announcements
 * to that group. For a datagram from an unknown address, the engine checks
 * whether the sender belongs to this cluster. If so, the worker adds the
 * address as a peer, which is then treated like a configured one. The streams of
 * large regions use the same group.
 */
#include <linux/igmp.h>
#include <linux/in.h>
#include <net/sock.h>
#include "transport/mcast.h"

/* The IPv4 discovery group: administratively scoped (RFC 2365), TTL 1. */
#define GSK_MCAST_V4 0xefff1b6a /* 239.255.27.106 */
/* The IPv6 discovery group: transient, of link-local scope (RFC 4291). */
static const struct in6_addr gsk_mcast_v6 = {
	{ { 0xff, 0x12, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x47, 0x53, 0x1b, 0x6a } }
};

void gsk_mcast_addr(const struct gsk_bearer *brr, struct gsk_addr *addr)
{
	*addr = brr->addr;
	if (addr->family == AF_INET)
		addr->v6.s6_addr32[0] = htonl(GSK_MCAST_V4);
	else
		addr->v6 = gsk_mcast_v6;
}

/* Join the discovery group on @mcast, and disable loopback of what @ucast sends. */
int gsk_mcast_join(const struct gsk_bearer *brr, struct socket *ucast,
		   struct socket *mcast)
{
	struct ip_mreqn v4 = {
		.imr_multiaddr.s_addr = htonl(GSK_MCAST_V4),
		.imr_ifindex = brr->ifindex,
	};
	struct ipv6_mreq v6 = {
		.ipv6mr_multiaddr = gsk_mcast_v6,
		.ipv6mr_ifindex = brr->ifindex,
	};
	int off = 0, err;

	/* An IPv4 tunnel socket has multicast loopback off already. */
	if (brr->addr.family == AF_INET)
		return mcast->ops->setsockopt(mcast, SOL_IP, IP_ADD_MEMBERSHIP,
					      KERNEL_SOCKPTR(&v4), sizeof(v4));

	err = ucast->ops->setsockopt(ucast, SOL_IPV6, IPV6_MULTICAST_LOOP,
				     KERNEL_SOCKPTR(&off), sizeof(off));
	if (err)
		return err;
	return mcast->ops->setsockopt(mcast, SOL_IPV6, IPV6_ADD_MEMBERSHIP,
				      KERNEL_SOCKPTR(&v6), sizeof(v6));
}

/* Have the worker add @from as a peer. If too many wait, it will announce again. */
void gsk_mcast_add_discovered(struct gsk_bearer *brr,
			      const struct gsk_addr *from)
{
	struct gsk_net *gn = brr->gn;

	spin_lock_bh(&gn->lock);
	kfifo_put(&brr->discovered, *from);
	WRITE_ONCE(gn->changed.peers, 1);
	gsk_net_schedule_locked(gn);
	spin_unlock_bh(&gn->lock);
}
