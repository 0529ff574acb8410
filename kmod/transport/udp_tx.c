// SPDX-License-Identifier: GPL-2.0
/*
 * UDP transmission over IPv4 and IPv6: routing, path MTU, GSO and IP
 * fragmentation. A datagram that exceeds the current path MTU got its sequence
 * number before the MTU shrank, so the protocol cannot split it again. It is
 * sent alone and without DF, for the local IP stack or a router to fragment.
 *
 * A clamp is a datagram size below the route's MTU. The engine sets one for a black
 * hole: a path that loses large datagrams without an ICMP error.
 *
 * The bulk traffic class is a flow of its own in as many ways as the path permits:
 * by skb->hash for the local qdisc, by its IPv6 flow label, by its DSCP if the
 * operator has set one, and by its source port where the engine has validated that.
 */
#include <linux/udp.h>
#include <net/dst.h>
#include <net/ip.h>
#include <net/ip6_checksum.h>
#include <net/ip6_route.h>
#include <net/route.h>
#include <net/udp.h>
#include "transport/addr.h"
#include "transport/udp_tx.h"
#include "compat/udp.h"

/* Maximum bytes of best-effort messages queued in the qdisc and the device. */
#define GSK_LOSSY_WMEM (128 << 10)
/*
 * The bits of skb->hash that are set in the bulk class and clear in the other. A qdisc
 * takes either the high or the low bits, so the classes never share one of its queues.
 */
#define GSK_HASH_BULK 0x80000001U
/* The DSCP is the upper six bits of the TOS or traffic class field (RFC 2474). */
#define GSK_DSCP_SHIFT 2
#define GSK_UDP_HDRS_V4 (sizeof(struct iphdr) + sizeof(struct udphdr))
#define GSK_UDP_HDRS_V6 (sizeof(struct ipv6hdr) + sizeof(struct udphdr))

/* How well a bearer suits a peer, from worst to best. */
enum gsk_route_score {
	GSK_ROUTE_UNUSABLE,
	GSK_ROUTE_OTHER_DEVICE, /* the route leaves by another device */
	GSK_ROUTE_GATEWAY, /* through a gateway on the bearer's own link */
	GSK_ROUTE_DIRECT, /* the peer is on that link */
};

/**
 * struct gsk_udp_out - the state of one burst to a peer
 * @peer: destination
 * @sk: the bearer's socket
 * @dst: the route
 * @fl: the flow key, which also supplies the addresses and destination port
 * @route_len: maximum UDP payload that the route carries without fragmentation
 * @max_len: the same, or a PMTU clamp if that is lower
 * @frag_size: size of IP fragments including headers, or 0 for the route's MTU.
 *	This is an estimate, so it is not stored in the shared route
 * @brr: the bearer
 * @sport: source port of the current packet
 * @tos: its TOS or traffic class field
 * @label: its IPv6 flow label
 */
struct gsk_udp_out {
	struct gsk_peer *peer;
	struct sock *sk;
	struct dst_entry *dst;
	struct flowi fl;
	u32 route_len;
	u32 max_len;
	u32 frag_size;
	const struct gsk_bearer *brr;
	__be16 sport;
	u8 tos;
	__be32 label;
};

/*
 * Set the datagram size from the route's MTU and any clamp after a PMTU black
 * hole. The worker reports a change to the engine.
 */
static void gsk_udp_update_mtu(struct gsk_bearer *brr, struct gsk_udp_out *out,
			       u32 hdrs)
{
	u32 mtu = dst_mtu(out->dst), clamp = READ_ONCE(out->peer->mtu_clamp);
	bool minimal = clamp && clamp < GPE_PMTU_BASE;

	/* Every IPv6 link carries a UDP payload of GPE_PMTU_BASE bytes. */
	if (minimal && out->peer->addr.family == AF_INET6)
		clamp = GPE_PMTU_BASE;

	out->route_len = mtu > hdrs ? mtu - hdrs : 0;
	out->max_len = out->route_len;
	out->frag_size = 0;
	if (clamp && clamp < out->max_len) {
		out->max_len = clamp;
		out->frag_size = clamp + hdrs;
	}

	/*
	 * Avoid GSO with IPsec, and if only the smallest datagrams arrive,
	 * since the device's segmentation may then be broken.
	 */
	WRITE_ONCE(out->peer->no_gso, dst_xfrm(out->dst) || minimal);

	mtu = max_t(u32, out->max_len, GPE_FRAG_MIN);
	if (READ_ONCE(out->peer->route_mtu) == mtu)
		return;
	WRITE_ONCE(out->peer->route_mtu, mtu);
	gsk_net_schedule_flag(brr->gn, &brr->gn->changed.peers);
}

/* Fill in the flow key. Return the length of the IP and UDP headers. */
static u32 gsk_udp_init_flow(const struct gsk_bearer *brr,
			     struct gsk_udp_out *out)
{
	const struct gsk_addr *to = &out->peer->addr;
	struct flowi6 *fl6 = &out->fl.u.ip6;
	struct flowi4 *fl4 = &out->fl.u.ip4;

	if (out->peer == &brr->mcast_peer)
		out->fl.flowi_oif = READ_ONCE(brr->ifindex);
	else
		out->fl.flowi_oif = READ_ONCE(brr->bound);
	out->fl.flowi_proto = IPPROTO_UDP;

	if (to->family == AF_INET) {
		fl4->daddr = to->v6.s6_addr32[0];
		fl4->saddr = brr->addr.v6.s6_addr32[0];
		fl4->fl4_sport = brr->addr.port;
		fl4->fl4_dport = to->port;
		return GSK_UDP_HDRS_V4;
	}

	fl6->daddr = to->v6;
	fl6->saddr = brr->addr.v6;
	fl6->fl6_sport = brr->addr.port;
	fl6->fl6_dport = to->port;
	return GSK_UDP_HDRS_V6;
}

/* Look up the route for the flow key. Return it with a reference, or an ERR_PTR. */
static struct dst_entry *gsk_udp_lookup(const struct gsk_bearer *brr,
					struct gsk_udp_out *out)
{
	struct net *net = brr->gn->net;
	struct rtable *rt;

	if (out->peer->addr.family == AF_INET) {
		rt = ip_route_output_flow(net, &out->fl.u.ip4, out->sk);
		return IS_ERR(rt) ? ERR_CAST(rt) : &rt->dst;
	}
	if (!IS_ENABLED(CONFIG_IPV6))
		return ERR_PTR(-EAFNOSUPPORT);
	return ip6_dst_lookup_flow(net, out->sk, &out->fl.u.ip6, NULL);
}

static bool gsk_udp_gateway(const struct gsk_udp_out *out)
{
	if (out->peer->addr.family == AF_INET)
		return ((struct rtable *)out->dst)->rt_uses_gateway;
	return ((struct rt6_info *)out->dst)->rt6i_flags & RTF_GATEWAY;
}

/* Rate the route from @brr to @peer; higher is better. Called under RCU. */
u32 gsk_udp_route_score(struct gsk_bearer *brr, struct gsk_peer *peer)
{
	struct gsk_udp_out out = { .peer = peer };
	enum gsk_route_score score;

	out.sk = rcu_dereference(brr->tx_sk);
	if (!out.sk)
		return GSK_ROUTE_UNUSABLE;

	gsk_udp_init_flow(brr, &out);
	out.dst = gsk_udp_lookup(brr, &out);
	if (IS_ERR(out.dst))
		return GSK_ROUTE_UNUSABLE;

	if (!netif_carrier_ok(out.dst->dev))
		score = GSK_ROUTE_UNUSABLE;
	else if (out.dst->dev->ifindex != gsk_addr_ifindex(brr))
		score = GSK_ROUTE_OTHER_DEVICE;
	else if (gsk_udp_gateway(&out))
		score = GSK_ROUTE_GATEWAY;
	else
		score = GSK_ROUTE_DIRECT;

	dst_release(out.dst);
	return score;
}

/* Record whether @peer is unreachable. The worker reports changes to the engine. */
static void gsk_udp_set_unreachable(struct gsk_net *gn, struct gsk_peer *peer,
				    bool unreachable)
{
	if (READ_ONCE(peer->unreachable) == unreachable)
		return;
	WRITE_ONCE(peer->unreachable, unreachable);
	peer->src_expires = 0;
	gsk_net_schedule_flag(gn, &gn->changed.peers);
}

/* Return the peer's cached route or look it up, with a reference; NULL if none. */
static struct dst_entry *gsk_udp_cached_route(const struct gsk_bearer *brr,
					      struct gsk_udp_out *out)
{
	struct dst_cache *cache = &out->peer->dst_cache;
	struct dst_entry *dst;

	if (out->peer->dst_bearer != brr) {
		out->peer->dst_bearer = brr;
		dst_cache_reset(cache);
	}

	dst = dst_cache_get(cache);
	if (dst)
		return dst;

	dst = gsk_udp_lookup(brr, out);
	if (IS_ERR(dst))
		return NULL;
	if (out->peer->addr.family == AF_INET)
		dst_cache_set_ip4(cache, dst, out->fl.u.ip4.saddr);
#if IS_ENABLED(CONFIG_IPV6)
	else
		dst_cache_set_ip6(cache, dst, &out->fl.u.ip6.saddr);
#endif
	return dst;
}

/* Set @out->dst, which the caller releases. Return true if the peer is reachable. */
static bool gsk_udp_route(struct gsk_bearer *brr, struct gsk_udp_out *out)
{
	u32 hdrs = gsk_udp_init_flow(brr, out);
	bool reachable;

	out->dst = gsk_udp_cached_route(brr, out);

	/*
	 * Do not send without carrier. The ARP or ND request would be lost too,
	 * and is repeated only after a second, even if the link returns sooner.
	 * Look the route up again, since another one may take over.
	 */
	reachable = out->dst && netif_carrier_ok(out->dst->dev);
	gsk_udp_set_unreachable(brr->gn, out->peer, !reachable);
	if (reachable)
		gsk_udp_update_mtu(brr, out, hdrs);
	else
		dst_cache_reset(&out->peer->dst_cache);
	return reachable;
}

static void gsk_udp_set_gso(struct sk_buff *skb)
{
	static_assert(GSK_GSO_MAX_SEGS <= UDP_MAX_SEGMENTS);

	skb_shinfo(skb)->gso_size = gsk_skb_cb(skb)->gso_size;
	skb_shinfo(skb)->gso_segs = gsk_skb_cb(skb)->gso_segs;
	skb_shinfo(skb)->gso_type = SKB_GSO_UDP_L4;

	/* udp_set_csum() does this only for packets that are not GSO. */
	skb->ip_summed = CHECKSUM_PARTIAL;
	skb->csum_start = skb_headroom(skb) - sizeof(struct udphdr);
	skb->csum_offset = offsetof(struct udphdr, check);
}

static void gsk_udp_push_header(const struct gsk_udp_out *out,
				struct sk_buff *skb, __be16 dport)
{
	struct udphdr *udp = skb_push(skb, sizeof(*udp));

	skb_reset_transport_header(skb);
	udp->source = out->sport;
	udp->dest = dport;
	udp->len = htons(skb->len);
	dst_hold(out->dst);
	skb_dst_set(skb, out->dst);
}

/* Like udp_tunnel_xmit_skb(), but fragment to @out->frag_size, not the route's MTU. */
static void gsk_udp_xmit_frag_v4(const struct gsk_udp_out *out,
				 struct sk_buff *skb)
{
	const struct flowi4 *fl = &out->fl.u.ip4;
	struct net *net = sock_net(out->sk);
	struct iphdr *ip;

	gsk_udp_push_header(out, skb, fl->fl4_dport);
	udp_set_csum(false, skb, fl->saddr, fl->daddr, skb->len);

	memset(IPCB(skb), 0, sizeof(*IPCB(skb)));
	IPCB(skb)->frag_max_size = out->frag_size;

	ip = skb_push(skb, sizeof(*ip));
	skb_reset_network_header(skb);
	memset(ip, 0, sizeof(*ip));
	ip->version = 4;
	ip->ihl = sizeof(*ip) / 4;
	ip->tos = out->tos;
	ip->protocol = IPPROTO_UDP;
	ip->ttl = ip4_dst_hoplimit(out->dst);
	ip->saddr = fl->saddr;
	ip->daddr = fl->daddr;
	__ip_select_ident(net, ip, 1);

	ip_local_out(net, out->sk, skb);
}

static void gsk_udp_xmit_frag_v6(const struct gsk_udp_out *out,
				 struct sk_buff *skb)
{
	const struct flowi6 *fl = &out->fl.u.ip6;
	struct ipv6hdr *ip;

	gsk_udp_push_header(out, skb, fl->fl6_dport);
	udp6_set_csum(false, skb, &fl->saddr, &fl->daddr, skb->len);

	memset(IP6CB(skb), 0, sizeof(*IP6CB(skb)));
	IP6CB(skb)->frag_max_size = max_t(u32, out->frag_size, IPV6_MIN_MTU);

	ip = skb_push(skb, sizeof(*ip));
	skb_reset_network_header(skb);
	ip6_flow_hdr(ip, out->tos, out->label);
	ip->nexthdr = IPPROTO_UDP;
	ip->hop_limit = ip6_dst_hoplimit(out->dst);
	ip->saddr = fl->saddr;
	ip->daddr = fl->daddr;

	skb->ignore_df = true;
	ip6_local_out(sock_net(out->sk), out->sk, skb);
}

/*
 * Charge a best-effort packet to the socket until the device has sent it, or
 * drop it and return false if too many are queued. No window limits these
 * packets, so they could fill the device queue and displace heartbeats and
 * reliable messages.
 */
static bool gsk_udp_charge_lossy(struct gsk_udp_out *out, struct sk_buff *skb)
{
	if (sk_wmem_alloc_get(out->sk) > GSK_LOSSY_WMEM) {
		atomic64_add(gsk_skb_cb(skb)->gso_segs, &out->peer->tx_drops);
		kfree_skb(skb);
		return false;
	}
	skb_set_owner_w(skb, out->sk);
	return true;
}

/* Send @skb over IPv4. Unless it @fits the path, routers may fragment it. */
static void gsk_udp_xmit_v4(const struct gsk_udp_out *out, struct sk_buff *skb,
			    bool fits)
{
	const struct flowi4 *fl = &out->fl.u.ip4;
	__be16 df = fits ? htons(IP_DF) : 0;
	u8 ttl = 1;

	/* Multicast stays on the link. */
	if (!ipv4_is_multicast(fl->daddr))
		ttl = ip4_dst_hoplimit(out->dst);

	dst_hold(out->dst);
	udp_tunnel_xmit_skb((struct rtable *)out->dst, out->sk, skb, fl->saddr,
			    fl->daddr, out->tos, ttl, df, out->sport,
			    fl->fl4_dport, false, false, 0);
}

/* Send @skb over IPv6. Unless it @fits the path, this host may fragment it. */
static void gsk_udp_xmit_v6(struct gsk_udp_out *out, struct sk_buff *skb,
			    bool fits)
{
#if IS_ENABLED(CONFIG_IPV6)
	struct flowi6 *fl = &out->fl.u.ip6;
	u8 hop_limit = 1;

	if (!ipv6_addr_is_multicast(&fl->daddr))
		hop_limit = ip6_dst_hoplimit(out->dst);
	skb->ignore_df = !fits;

	dst_hold(out->dst);
	udp_tunnel6_xmit_skb(out->dst, out->sk, skb, NULL, &fl->saddr,
			     &fl->daddr, out->tos, hop_limit, out->label,
			     out->sport, fl->fl6_dport, false, 0);
#endif
}

/* Return true if the path to @peer is known to pass this node's bulk port. */
static bool gsk_udp_bulk_port_works(struct gsk_peer *peer)
{
	unsigned long until = READ_ONCE(peer->bulk_port_until);

	if (!until)
		return false;
	if (time_before(jiffies, until))
		return true;

	/* Otherwise it would become valid again when jiffies wraps around. */
	cmpxchg(&peer->bulk_port_until, until, 0);
	return false;
}

/*
 * Keep all packets of the flow @hash in one queue of the qdisc and of the device.
 *
 * Transmit packet steering (XPS) selects the device's queue by the sending CPU, and a
 * node sends from any CPU, so its packets would overtake each other. A flow has no
 * connected socket to remember its queue. It therefore names a fixed CPU, counted
 * from 1. If that CPU has no queue, the stack selects one by the hash.
 */
static void gsk_udp_set_flow(struct sk_buff *skb, u32 hash)
{
	skb_set_hash(skb, hash, PKT_HASH_TYPE_L4);
#ifdef CONFIG_XPS
	skb->sender_cpu = 1 + reciprocal_scale(hash, nr_cpu_ids);
#endif
}

/* Give @skb and @out the marks of the traffic class of @skb. */
static void gsk_udp_classify(struct gsk_udp_out *out, struct sk_buff *skb)
{
	const struct gsk_skb_cb *cb = gsk_skb_cb(skb);
	const struct gsk_net *gn = out->brr->gn;
	u32 hash = out->peer->flow_hash;
	__be16 bulk_port;

	out->sport = out->brr->addr.port;
	if (!cb->bulk) {
		out->tos = READ_ONCE(gn->dscp) << GSK_DSCP_SHIFT;
		out->label = 0;
		gsk_udp_set_flow(skb, hash & ~GSK_HASH_BULK);
		return;
	}

	hash |= GSK_HASH_BULK;
	out->tos = READ_ONCE(gn->bulk_dscp) << GSK_DSCP_SHIFT;
	/* Labels that no socket has leased are in the upper half of the range. */
	out->label = (htonl(hash) & IPV6_FLOWLABEL_MASK) |
		     IPV6_FLOWLABEL_STATELESS_FLAG;
	gsk_udp_set_flow(skb, hash);

	bulk_port = READ_ONCE(gn->bearers->bulk_port);
	if (bulk_port && (cb->port_probe || gsk_udp_bulk_port_works(out->peer)))
		out->sport = bulk_port;
}

/* Count and send one packet, which may consist of several datagrams. */
static void gsk_udp_xmit(struct gsk_udp_out *out, struct sk_buff *skb)
{
	const struct gsk_skb_cb *cb = gsk_skb_cb(skb);
	bool ipv4 = out->peer->addr.family == AF_INET;
	/* A PMTU probe is to find out whether the clamp is still needed. */
	u32 max_len = cb->probe ? out->route_len : out->max_len;
	bool fits = cb->gso_size <= max_len;

	if (cb->lossy && !gsk_udp_charge_lossy(out, skb))
		return;

	atomic64_add(cb->gso_segs, &out->peer->tx_packets);
	atomic64_add(skb->len, &out->peer->tx_bytes);
	if (cb->gso_segs > 1)
		gsk_udp_set_gso(skb);
	gsk_udp_classify(out, skb);

	/* The IP stack does not know the clamp, so it has to be told the size. */
	if (!fits && out->frag_size) {
		if (ipv4)
			gsk_udp_xmit_frag_v4(out, skb);
		else if (IS_ENABLED(CONFIG_IPV6))
			gsk_udp_xmit_frag_v6(out, skb);
		return;
	}

	if (ipv4)
		gsk_udp_xmit_v4(out, skb, fits);
	else
		gsk_udp_xmit_v6(out, skb, fits);
}

/*
 * Segment and send a GSO packet that the current route cannot carry.
 * skb_gso_segment() needs IP and UDP headers, which are added only afterwards,
 * when it is known whether each datagram has to be fragmented.
 */
static void gsk_udp_segment(struct gsk_udp_out *out, struct sk_buff *skb)
{
	u32 seg = gsk_skb_cb(skb)->gso_size, off, len;

	for (off = 0; off < skb->len; off += len) {
		struct sk_buff *one;

		len = min(seg, skb->len - off);
		one = pskb_extract(skb, off, len, GFP_ATOMIC | __GFP_NOWARN);
		if (!one || skb_cow_head(one, GSK_HEADROOM)) {
			atomic64_inc(&out->peer->tx_drops);
			kfree_skb(one);
			continue;
		}

		*gsk_skb_cb(one) = *gsk_skb_cb(skb);
		gsk_skb_cb(one)->gso_size = len;
		gsk_skb_cb(one)->gso_segs = 1;
		gsk_udp_xmit(out, one);
	}
	consume_skb(skb);
}

/*
 * Send and dequeue all packets of @list, or none if @peer is unreachable.
 * Called under RCU, with softirqs disabled.
 */
void gsk_udp_send(struct gsk_bearer *brr, struct gsk_peer *peer,
		  struct sk_buff_head *list)
{
	struct gsk_udp_out out = { .peer = peer, .brr = brr };
	struct sk_buff *skb;

	out.sk = rcu_dereference(brr->tx_sk);
	if (!out.sk || !gsk_udp_route(brr, &out))
		goto release;

	while ((skb = __skb_dequeue(list))) {
		const struct gsk_skb_cb *cb = gsk_skb_cb(skb);
		bool gso_usable = cb->gso_size <= out.max_len && !peer->no_gso;

		if (cb->gso_segs > 1 && !gso_usable)
			gsk_udp_segment(&out, skb);
		else
			gsk_udp_xmit(&out, skb);
	}
release:
	dst_release(out.dst);
}
