// SPDX-License-Identifier: GPL-2.0
/*
 * Exempts the bearers' sockets from net.ipv4.udp_mem, the one limit for the
 * unread datagrams of all UDP sockets of a host. At that limit every socket
 * drops, so any user could cut this node off. The receive buffer still limits
 * each bearer.
 *
 * Kernels without sk_bypass_prot_mem have no interface for this: SO_RESERVE_MEM
 * does not work for UDP, and encap_rcv, which bypasses the queue, has GRO packets
 * segmented first. There an open socket uses a copy of its struct proto that
 * differs only in the limit.
 */
#include <net/sock.h>
#include "transport/transport.h"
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
/* For IPv4 and IPv6; each is filled in once, under gsk_mem_lock. */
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
 * Both structures point to the same counters, so the change is safe at any time.
 * A softirq that has read the old pointer ends within the grace period that
 * unloading waits for.
 */
void gsk_udp_mem_restore(struct sock *sk)
{
	WRITE_ONCE(sk->sk_prot, sk->sk_prot_creator);
}

#endif
