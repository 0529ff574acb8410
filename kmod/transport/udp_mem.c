// SPDX-License-Identifier: GPL-2.0
/*
 * Exempt the bearers' sockets from net.ipv4.udp_mem, the host-wide limit on
 * unread UDP datagrams. At that limit every socket drops packets, so any user
 * could disconnect the node. The receive buffer still limits each bearer. A
 * socket is exempted before it is bound, and restored before sock_release().
 *
 * Kernels without sk_bypass_prot_mem have no interface for this: SO_RESERVE_MEM
 * does not work for UDP, and encap_rcv bypasses the queue but has GRO packets
 * segmented first. On those kernels the socket uses a copy of its struct proto
 * that differs only in the limit.
 */
#include <net/sock.h>
#include "transport/udp_mem.h"

#ifdef GSK_HAVE_BYPASS_PROT_MEM

void gsk_udp_mem_exempt(struct sock *sk)
{
	sk->sk_bypass_prot_mem = 1;
}

void gsk_udp_mem_restore(struct sock *sk)
{
}

#else

static long gsk_mem_limits[3] = { LONG_MAX, LONG_MAX, LONG_MAX };
/* Copies of UDP's proto for IPv4 and IPv6; set up once, under gsk_mem_lock. */
static struct proto gsk_mem_prot[2];
static DEFINE_MUTEX(gsk_mem_lock);

void gsk_udp_mem_exempt(struct sock *sk)
{
	struct proto *copy = &gsk_mem_prot[sk->sk_family == AF_INET6];

	mutex_lock(&gsk_mem_lock);
	if (!copy->sysctl_mem) {
		*copy = *sk->sk_prot;
		copy->sysctl_mem = gsk_mem_limits;
	}
	mutex_unlock(&gsk_mem_lock);
	WRITE_ONCE(sk->sk_prot, copy);
}

/*
 * Remove the pointer into this module, since a packet in a qdisc can keep the
 * socket alive after unload. Both structures share their counters, so the
 * switch is safe at any time. Unload waits a grace period for users of the old
 * pointer.
 */
void gsk_udp_mem_restore(struct sock *sk)
{
	WRITE_ONCE(sk->sk_prot, sk->sk_prot_creator);
}

#endif
