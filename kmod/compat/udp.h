/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The UDP tunnel and IPv6 routing interfaces of the newest kernel; see compat.h.
 * The macros have the names of kernel functions, so the headers that declare
 * those functions have to come first.
 */
#ifndef GSK_COMPAT_UDP_H
#define GSK_COMPAT_UDP_H

#include <net/ipv6.h>
#include <net/udp_tunnel.h>

#ifndef GSK_HAVE_TUNNEL_SK
#define setup_udp_tunnel_sock(net, sk, cfg) \
	setup_udp_tunnel_sock(net, (sk)->sk_socket, cfg)
#endif

#ifndef GSK_HAVE_IPCB_FLAGS
#define udp_tunnel_xmit_skb(rt, sk, skb, src, dst, tos, ttl, df, sport, dport, \
			    xnet, nocheck, flags)                              \
	udp_tunnel_xmit_skb(rt, sk, skb, src, dst, tos, ttl, df, sport, dport, \
			    xnet, nocheck)
#endif

#ifndef GSK_HAVE_IP6CB_FLAGS
#define udp_tunnel6_xmit_skb(dst, sk, skb, dev, saddr, daddr, prio, ttl, \
			     label, sport, dport, nocheck, flags)        \
	udp_tunnel6_xmit_skb(dst, sk, skb, dev, saddr, daddr, prio, ttl, \
			     label, sport, dport, nocheck)
#endif

/* Where IPv6 can be a module, the stub avoids a dependency on that module. */
#ifdef GSK_HAVE_IPV6_STUB
#include <net/ipv6_stubs.h>
#define ip6_dst_lookup_flow ipv6_stub->ipv6_dst_lookup_flow
#endif

#endif /* GSK_COMPAT_UDP_H */
