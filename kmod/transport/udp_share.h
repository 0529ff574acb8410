/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_UDP_SHARE_H
#define GSK_TRANSPORT_UDP_SHARE_H

#include "transport/auth.h"

/* Receive buffer of a multicast socket, and of a bearer's unicast sockets together. */
#define GSK_UDP_RCVBUF (8 << 20)
/* Receive buffer that a unicast socket has, however much the others hold. */
#define GSK_UDP_RCVBUF_MIN (GSK_UDP_RCVBUF / GSK_UDP_SOCKS_MAX)

int gsk_udp_n_socks(const struct net *net);
int gsk_udp_steer(struct sock *sk, int n_socks);
void gsk_udp_share_rcvbuf(const struct gsk_udp *udp, struct sock *sk);
void gsk_udp_forgery_end(struct gsk_udp *udp, u64 start);

/*
 * Call this before a packet of @udp is processed. Return the time to pass to
 * gsk_udp_forgery_end() afterwards, or 0 if the packet is not to be timed. So only a
 * socket that is under attack reads the clock.
 */
static inline u64 gsk_udp_forgery_begin(struct gsk_udp *udp)
{
	if (!READ_ONCE(udp->shares) || !gsk_auth_recently_forged(&udp->rx))
		return 0;

	udp->rx.forged = false;
	return ktime_get_ns();
}

/* Return true while @udp has to wait for the forgery budget. The caller drains @udp. */
static inline bool gsk_udp_paused(struct gsk_udp *udp)
{
	if (unlikely(udp->rx_pause_end) && ktime_get_ns() >= udp->rx_pause_end)
		udp->rx_pause_end = 0;
	return udp->rx_pause_end;
}

#endif /* GSK_TRANSPORT_UDP_SHARE_H */
