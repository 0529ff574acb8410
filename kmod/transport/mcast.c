// SPDX-License-Identifier: GPL-2.0
/*
 * Nodes that find each other. A bearer that discovers has a second socket, in a
 * multicast group of its link. The engine's announcements are sent to that
 * group. When a datagram comes from an address that is no peer, the engine says
 * whether a node of this cluster sent it. If so, the worker makes the address a
 * peer, and from then on it is treated like one that was configured.
 */
#include <linux/igmp.h>
#include <linux/in.h>
#include <net/sock.h>
#include "transport/mcast.h"

/* Administratively scoped (RFC 2365); it does not leave the link. */
#define GSK_MCAST_V4 0xefff1b6a /* 239.255.27.106 */
/* Transient, of link-local scope (RFC 4291). */
static const struct in6_addr gsk_everybody_v6 = {
	{ { 0xff, 0x12, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x47, 0x53, 0x1b, 0x6a } }
};

void gsk_mcast_addr(const struct gsk_bearer *brr, struct gsk_addr *addr)
{
	*addr = brr->addr;
	if (addr->family == AF_INET)
		addr->v6.s6_addr32[0] = htonl(GSK_MCAST_V4);
	else
		addr->v6 = gsk_everybody_v6;
}

int gsk_mcast_join(const struct gsk_bearer *brr, struct socket *own,
		   struct socket *ear)
{
	struct ip_mreqn v4 = {
		.imr_multiaddr.s_addr = htonl(GSK_MCAST_V4),
		.imr_ifindex = brr->ifindex,
	};
	struct ipv6_mreq v6 = {
		.ipv6mr_multiaddr = gsk_everybody_v6,
		.ipv6mr_ifindex = brr->ifindex,
	};
	int off = 0, err;

	/* A tunnel socket of IPv4 has no loop anyway. */
	if (brr->addr.family == AF_INET)
		return ear->ops->setsockopt(ear, SOL_IP, IP_ADD_MEMBERSHIP,
					    KERNEL_SOCKPTR(&v4), sizeof(v4));
	err = own->ops->setsockopt(own, SOL_IPV6, IPV6_MULTICAST_LOOP,
				   KERNEL_SOCKPTR(&off), sizeof(off));
	return err ? err :
		     ear->ops->setsockopt(ear, SOL_IPV6, IPV6_ADD_MEMBERSHIP,
					  KERNEL_SOCKPTR(&v6), sizeof(v6));
}

void gsk_mcast_add_discovered(struct gsk_bearer *brr,
			      const struct gsk_addr *from)
{
	struct gsk_net *gn = brr->gn;
	struct gsk_bearers *b = gn->bearers;
	u32 i;

	spin_lock_bh(&gn->lock);
	for (i = 0; i < b->n_discovered; i++)
		if (gsk_addr_equal(&b->discovered[i].addr, from))
			break;
	/* The bearer may be closed while this runs. Either @discover is off
	 * already, or gsk_mcast_flush_discovered() comes later and removes the entry.
	 */
	if (i < GSK_DISCOVERED_MAX && READ_ONCE(brr->discover)) {
		b->discovered[i].addr = *from;
		b->discovered[i].brr = brr;
		WRITE_ONCE(b->n_discovered, max(b->n_discovered, i + 1));
		gsk_net_schedule_locked(gn);
	}
	spin_unlock_bh(&gn->lock);
}

void gsk_mcast_flush_discovered(struct gsk_bearer *brr)
{
	struct gsk_bearers *b = brr->gn->bearers;
	u32 i, n = 0;

	spin_lock_bh(&brr->gn->lock);
	for (i = 0; i < b->n_discovered; i++)
		if (b->discovered[i].brr != brr)
			b->discovered[n++] = b->discovered[i];
	WRITE_ONCE(b->n_discovered, n);
	spin_unlock_bh(&brr->gn->lock);
}
