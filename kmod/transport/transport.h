/* SPDX-License-Identifier: GPL-2.0 */
/* Bearers are addresses of this node, peers are addresses of other nodes. */
#ifndef GSK_TRANSPORT_TRANSPORT_H
#define GSK_TRANSPORT_TRANSPORT_H

#include <linux/in6.h>
#include <linux/socket.h>
#include <linux/group_netlink.h>
#include "core/net.h"
#include "transport/budget.h"

struct dst_entry;
struct netlink_ext_ack;

#define GSK_BEARERS_MAX 4
/* Most addresses of one node in one request. */
#define GSK_PEER_ADDRS_MAX 8
/* Most datagrams in one super-packet, and most bytes, without headers. */
#define GSK_GSO_MAX_SEGS 64
#define GSK_GSO_MAX_SIZE (65535 - 48)
/* Room in front of a datagram for UDP, IP and the link. */
#define GSK_HEADROOM (LL_MAX_HEADER + 40 + 8)

/**
 * struct gsk_addr - a UDP address
 * @family: AF_INET or AF_INET6
 * @port: network byte order
 * @v6: IPv6; @v6.s6_addr32[0] is the IPv4 address
 */
struct gsk_addr {
	sa_family_t family;
	__be16 port;
	struct in6_addr v6;
};

static inline bool gsk_addr_equal_ip(const struct gsk_addr *a,
				     const struct gsk_addr *b)
{
	return a->family == b->family &&
	       !memcmp(&a->v6, &b->v6,
		       a->family == AF_INET ? 4 : sizeof(a->v6));
}

static inline bool gsk_addr_equal(const struct gsk_addr *a,
				  const struct gsk_addr *b)
{
	return a->port == b->port && gsk_addr_equal_ip(a, b);
}

/**
 * struct gsk_rx_state - how far the packets of one UDP socket have been handled
 * @off: bytes of the present packet
 * @cost: sum of gsk_net.cost over the last packets
 * @congested: the socket has a backlog: best-effort datagrams are dropped
 */
struct gsk_rx_state {
	u32 off;
	u64 cost;
	bool congested;
};

struct gsk_bearer;

/**
 * struct gsk_udp - a UDP socket of a bearer; in a slot, so never moved
 * @brr: the bearer
 * @sk: the socket, NULL: closed. Written under cfg_lock. A softirq that has
 *	read it may go on using a socket that is closed meanwhile: the kernel
 *	frees that one a grace period later
 * @rx_pending: calls of the receive callback since the queue was last seen empty.
 *	Not 0: a CPU is emptying the queue, or @rx_work will; this also holds
 *	when another socket takes the place of @sk
 * @rx_work: empties the rest of the queue when a softirq has done its share
 * @rx: progress of whoever empties the queue; so are the fields below
 * @rx_budget_start: jiffies from when @rx counts its cost
 * @rx_skb: a packet of which datagrams are left, or NULL
 */
struct gsk_udp {
	struct gsk_bearer *brr;
	struct sock __rcu *sk;
	atomic_t rx_pending;
	struct work_struct rx_work;
	struct gsk_rx_state rx;
	unsigned long rx_budget_start;
	struct sk_buff *rx_skb;
};

/**
 * struct gsk_skb_cb - about a packet in a transmit queue, in its cb
 * @gso_size: bytes of each datagram but the last, which may be shorter
 * @gso_segs: datagrams
 * @lossy: they are best-effort messages
 */
struct gsk_skb_cb {
	u32 gso_size;
	u32 gso_segs;
	bool lossy;
};

static inline struct gsk_skb_cb *gsk_skb_cb(const struct sk_buff *skb)
{
	BUILD_BUG_ON(sizeof(struct gsk_skb_cb) > sizeof(skb->cb));
	return (struct gsk_skb_cb *)skb->cb;
}

/**
 * struct gsk_peer - a remote address
 * @used: slot in use; under cfg_lock, read in softirq
 * @discovered: not configured, but found (discover.c); under cfg_lock
 * @is_local: the engine was not told of this peer: the address is this node's own,
 *	or has not been checked yet; under cfg_lock
 * @changed: the peer has changed since the engine was told of it; under cfg_lock
 * @config_id: number of the node that it was configured for, 0: it was found; under
 *	cfg_lock
 * @brr: the bearer that found it and sends to it, NULL: see @src; written under
 *	cfg_lock, read when packets are sent
 * @src: the bearer that sends to it, where several have its address family
 *	(way.c); chosen anew at @src_expires; under @tx_lock
 * @rx_bearers: mask of the bearers that the peer has sent to since @src was chosen;
 *	atomic
 * @src_rotor: counts the choices of @src while no node is heard there, so that
 *	each bearer has its turn
 * @up: a node is heard there; written under gn->lock, read when packets are
 *	sent
 * @last_rx_down: when the last datagram came while it was not @up, in jiffies; 0: none
 *	did. Written without a lock, since it is only shown
 * @unreachable: nothing can be sent there: no route, or the link is down; under
 *	@tx_lock, read by the worker
 * @unreachable_reported: the value of @unreachable that the engine was told last; under cfg_lock
 * @addr: remote address
 * @queue: packets to be sent, each one datagram or several of one size; the
 *	last one may grow until it is taken out. Its own lock
 * @queue_bytes: memory held by @queue, bytes; written under its lock, read without
 *	it to see whether there is anything
 * @tx_lock: held by the CPU that transmits to this peer. Senders try it and
 *	never wait for it; configuration does
 * @dst: route of the last burst, with a reference, NULL: none. Used again in the
 *	tick @dst_stamp, if the bearer @dst_bearer sends; under @tx_lock
 * @mtu: largest datagram that passes unfragmented, as the engine was told last
 * @route_mtu: the same, as the route says now
 * @no_gso: the route cannot take super-packets
 * @mtu_clamp: larger datagrams than this were lost though the route takes them, 0:
 *	none were
 */
struct gsk_peer {
	bool used;
	bool discovered;
	bool is_local;
	bool changed;
	u32 config_id;
	struct gsk_bearer *brr;
	struct gsk_bearer *src;
	u64 src_expires;
	unsigned long rx_bearers;
	u32 src_rotor;
	bool up;
	unsigned long last_rx_down;
	bool unreachable;
	bool unreachable_reported;
	struct gsk_addr addr;
	struct sk_buff_head queue;
	u32 queue_bytes;
	spinlock_t tx_lock;
	struct dst_entry *dst;
	const struct gsk_bearer *dst_bearer;
	unsigned long dst_stamp;
	u32 mtu;
	u32 route_mtu;
	bool no_gso;
	u32 mtu_clamp;
	atomic64_t tx_packets;
	atomic64_t tx_bytes;
	atomic64_t tx_drops;
	atomic64_t rx_packets;
	atomic64_t rx_bytes;
};

/**
 * struct gsk_bearer - an address of this node; in a slot, so never moved
 * @gn: the node
 * @ucast_sock: its socket; without one the slot is free
 * @addr: local address
 * @state: enum gsock_bearer_state; only a ready bearer sends. Written by the
 *	worker, and by gsk_addr_ready()
 * @discover: finds nodes that were not configured, and is found by them
 * @ifindex: device of @addr, if @discover
 * @listener: TCP socket for state transfer, NULL: closed. Under cfg_lock
 * @listener_ready: the callback that its connections get
 * @mcast_sock: the socket that hears them, in a multicast group; if @discover
 * @mcast_peer: that multicast group, as a peer: this node announces itself there
 */
struct gsk_bearer {
	struct gsk_net *gn;
	struct gsk_udp ucast_sock;
	struct gsk_addr addr;
	u32 state;
	bool discover;
	int ifindex;
	struct socket *listener;
	void (*listener_ready)(struct sock *sk);
	struct gsk_udp mcast_sock;
	struct gsk_peer mcast_peer;
};

static inline bool gsk_bearer_used(const struct gsk_bearer *brr)
{
	return rcu_access_pointer(brr->ucast_sock.sk);
}

/**
 * struct gsk_discovered - a node that is to become a peer
 * @addr: where it is
 * @brr: the bearer that heard it
 */
struct gsk_discovered {
	struct gsk_addr addr;
	struct gsk_bearer *brr;
};

/**
 * struct gsk_rejected - a node whose datagrams are not taken
 * @addr: where it is
 * @reason: enum gsock_reject_reason
 * @cluster: see gsk_cluster_hash()
 * @sender: its id and incarnation
 * @last_seen: when its last datagram was looked at, 0: the entry is empty
 */
struct gsk_rejected {
	struct gsk_addr addr;
	u32 reason;
	u64 cluster;
	struct gpe_addr sender;
	u64 last_seen;
};

#define GSK_REJECTED_MAX 8

/* Most nodes that are noted until the worker runs. Others are found again. */
#define GSK_DISCOVERED_MAX 8

/**
 * struct gsk_bearers - the bearers and peers of a node
 * @n_bearers: bearers in use, under cfg_lock
 * @n_peers: peers in use, under cfg_lock
 * @last_config_id: number given last to a node that peers were configured for
 * @discovered: nodes that are to become peers, under gn->lock
 * @n_discovered: how many
 * @rejected: nodes whose datagrams are not taken, under gn->lock
 * @rejected_ratelimit: limits the rate of such datagrams: each look moves it on by 1 ms
 * @tx_pending: mask of peers with a queue that is not empty
 * @mcast_pending: packets wait for the multicast groups; an int, since not every
 *	processor can exchange a byte
 * @tx_deferred: mask of peers that were left to @tx_work
 * @tx_work: sends packets that were too many for one go
 * @tx_rotor: the peer that is sent to first next time
 * @budget: what softirqs may send on each processor
 * @tx_frag: where the next datagram's bytes go; under gn->lock
 * @rx_unknown: datagrams from an address that is no peer's
 * @rx_empty: datagrams without a byte
 * @rx_csum: datagrams whose checksum was wrong
 * @rx_errors: ICMP errors about datagrams sent
 * @stats: gsk_net.stats points here, so that an unused namespace stays small
 * @rx_hdr: private copy of the header part that the engine parses; under gn->lock
 */
struct gsk_bearers {
	struct gsk_bearer bearer[GSK_BEARERS_MAX];
	struct gsk_peer peer[GPE_PATHS_MAX];
	u32 n_bearers;
	u32 n_peers;
	u32 last_config_id;
	struct gsk_discovered discovered[GSK_DISCOVERED_MAX];
	u32 n_discovered;
	struct gsk_rejected rejected[GSK_REJECTED_MAX];
	u64 rejected_ratelimit;
	atomic64_t tx_pending;
	int mcast_pending;
	atomic64_t tx_deferred;
	struct work_struct tx_work;
	u32 tx_rotor;
	struct gsk_budget __percpu *budget;
	struct page_frag tx_frag;
	atomic64_t rx_unknown;
	atomic64_t rx_empty;
	atomic64_t rx_csum;
	atomic64_t rx_errors;
	u64 stats[GSK_GLUE_COUNTERS];
	u8 rx_hdr[GPE_HDR_MAX];
};

#endif /* GSK_TRANSPORT_TRANSPORT_H */
