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
#define GSK_PEER_ADDRS 8
/* Most datagrams in one super-packet, and most bytes, without headers. */
#define GSK_SUPER_SEGS 64
#define GSK_SUPER_MAX (65535 - 48)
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

static inline bool gsk_addr_same_ip(const struct gsk_addr *a,
				    const struct gsk_addr *b)
{
	return a->family == b->family &&
	       !memcmp(&a->v6, &b->v6,
		       a->family == AF_INET ? 4 : sizeof(a->v6));
}

static inline bool gsk_addr_same(const struct gsk_addr *a,
				 const struct gsk_addr *b)
{
	return a->port == b->port && gsk_addr_same_ip(a, b);
}

/**
 * struct gsk_rx - how far the packets of one UDP socket have been handled
 * @off: bytes of the present packet
 * @cost: sum of gsk_net.cost over the last packets
 * @congested: the socket has a backlog: best-effort datagrams are dropped
 */
struct gsk_rx {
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
 * @rx_due: calls of the receive callback since the queue was last seen empty.
 *	Not 0: a CPU is emptying the queue, or @rx_work will; this also holds
 *	when another socket takes the place of @sk
 * @rx_work: empties the rest of the queue when a softirq has done its share
 * @rx: progress of whoever empties the queue; so are the fields below
 * @rx_at: jiffies from when @rx counts its cost
 * @rx_skb: a packet of which datagrams are left, or NULL
 */
struct gsk_udp {
	struct gsk_bearer *brr;
	struct sock __rcu *sk;
	atomic_t rx_due;
	struct work_struct rx_work;
	struct gsk_rx rx;
	unsigned long rx_at;
	struct sk_buff *rx_skb;
};

/**
 * struct gsk_super - about a packet in a transmit queue, in its cb
 * @seg: bytes of each datagram but the last, which may be shorter
 * @segs: datagrams
 * @lossy: they are best-effort messages
 */
struct gsk_super {
	u32 seg;
	u32 segs;
	bool lossy;
};

static inline struct gsk_super *gsk_super(const struct sk_buff *skb)
{
	BUILD_BUG_ON(sizeof(struct gsk_super) > sizeof(skb->cb));
	return (struct gsk_super *)skb->cb;
}

/**
 * struct gsk_peer - a remote address
 * @used: slot in use; under cfg_lock, read in softirq
 * @found: not configured, but found (discover.c); under cfg_lock
 * @own: the engine was not told of this peer: the address is this node's own,
 *	or has not been checked yet; under cfg_lock
 * @due: the peer has changed since the engine was told of it; under cfg_lock
 * @of: number of the node that it was configured for, 0: it was found; under
 *	cfg_lock
 * @brr: the bearer that found it and sends to it, NULL: see @way; written under
 *	cfg_lock, read when packets are sent
 * @way: the bearer that sends to it, where several have its address family
 *	(way.c); chosen anew at @way_until; under @tx_lock
 * @heard_by: mask of the bearers that the peer has sent to since @way was chosen;
 *	atomic
 * @way_turn: counts the choices of @way while no node is heard there, so that
 *	each bearer has its turn
 * @up: a node is heard there; written under gn->lock, read when packets are
 *	sent
 * @down_rx: when the last datagram came while it was not @up, in jiffies; 0: none
 *	did. Written without a lock, since it is only shown
 * @cut: nothing can be sent there: no route, or the link is down; under
 *	@tx_lock, read by the worker
 * @cut_told: the value of @cut that the engine was told last; under cfg_lock
 * @addr: remote address
 * @queue: packets to be sent, each one datagram or several of one size; the
 *	last one may grow until it is taken out. Its own lock
 * @queued: memory held by @queue, bytes; written under its lock, read without
 *	it to see whether there is anything
 * @tx_lock: held by the CPU that transmits to this peer. Senders try it and
 *	never wait for it; configuration does
 * @dst: route of the last burst, with a reference, NULL: none. Used again in the
 *	tick @dst_at, if the bearer @dst_by sends; under @tx_lock
 * @mtu: largest datagram that passes unfragmented, as the engine was told last
 * @mtu_seen: the same, as the route says now
 * @single: the route cannot take super-packets
 * @narrow: larger datagrams than this were lost though the route takes them, 0:
 *	none were
 */
struct gsk_peer {
	bool used;
	bool found;
	bool own;
	bool due;
	u32 of;
	struct gsk_bearer *brr;
	struct gsk_bearer *way;
	u64 way_until;
	unsigned long heard_by;
	u32 way_turn;
	bool up;
	unsigned long down_rx;
	bool cut;
	bool cut_told;
	struct gsk_addr addr;
	struct sk_buff_head queue;
	u32 queued;
	spinlock_t tx_lock;
	struct dst_entry *dst;
	const struct gsk_bearer *dst_by;
	unsigned long dst_at;
	u32 mtu;
	u32 mtu_seen;
	bool single;
	u32 narrow;
	atomic64_t tx_packets;
	atomic64_t tx_bytes;
	atomic64_t tx_drops;
	atomic64_t rx_packets;
	atomic64_t rx_bytes;
};

/**
 * struct gsk_bearer - an address of this node; in a slot, so never moved
 * @gn: the node
 * @own: its socket; without one the slot is free
 * @addr: local address
 * @state: enum gsock_bearer_state; only a ready bearer sends. Written by the
 *	worker, and by gsk_addr_ready()
 * @discover: finds nodes that were not configured, and is found by them
 * @ifindex: device of @addr, if @discover
 * @listener: TCP socket for state transfer, NULL: closed. Under cfg_lock
 * @listener_ready: the callback that its connections get
 * @ear: the socket that hears them, in a multicast group; if @discover
 * @everybody: that multicast group, as a peer: this node announces itself there
 */
struct gsk_bearer {
	struct gsk_net *gn;
	struct gsk_udp own;
	struct gsk_addr addr;
	u32 state;
	bool discover;
	int ifindex;
	struct socket *listener;
	void (*listener_ready)(struct sock *sk);
	struct gsk_udp ear;
	struct gsk_peer everybody;
};

static inline bool gsk_bearer_used(const struct gsk_bearer *brr)
{
	return rcu_access_pointer(brr->own.sk);
}

/**
 * struct gsk_found - a node that is to become a peer
 * @addr: where it is
 * @brr: the bearer that heard it
 */
struct gsk_found {
	struct gsk_addr addr;
	struct gsk_bearer *brr;
};

/**
 * struct gsk_stranger - a node whose datagrams are not taken
 * @addr: where it is
 * @what: enum gsock_stranger
 * @cluster: see gsk_cluster_hash()
 * @sender: its id and incarnation
 * @seen: when its last datagram was looked at, 0: the entry is empty
 */
struct gsk_stranger {
	struct gsk_addr addr;
	u32 what;
	u64 cluster;
	struct gpe_addr sender;
	u64 seen;
};

#define GSK_STRANGERS_MAX 8

/* Most nodes that are noted until the worker runs. Others are found again. */
#define GSK_FOUND_MAX 8

/**
 * struct gsk_bearers - the bearers and peers of a node
 * @n: bearers in use, under cfg_lock
 * @n_peers: peers in use, under cfg_lock
 * @n_nodes: number given last to a node that peers were configured for
 * @found: nodes that are to become peers, under gn->lock
 * @n_found: how many
 * @stranger: nodes whose datagrams are not taken, under gn->lock
 * @stranger_at: limits the rate of such datagrams: each look moves it on by 1 ms
 * @tx_pending: mask of peers with a queue that is not empty
 * @all_pending: packets wait for the multicast groups; an int, since not every
 *	processor can exchange a byte
 * @tx_left: mask of peers that were left to @tx_work
 * @tx_work: sends packets that were too many for one go
 * @tx_turn: the peer that is sent to first next time
 * @share: what softirqs may send on each processor
 * @tx_frag: where the next datagram's bytes go; under gn->lock
 * @rx_unknown: datagrams from an address that is no peer's
 * @rx_empty: datagrams without a byte
 * @rx_csum: datagrams whose checksum was wrong
 * @rx_errors: ICMP errors about datagrams sent
 * @tally: gsk_net.tally points here, so that an unused namespace stays small
 * @rx_hdr: private copy of the header part that the engine parses; under gn->lock
 */
struct gsk_bearers {
	struct gsk_bearer bearer[GSK_BEARERS_MAX];
	struct gsk_peer peer[GPE_PATHS_MAX];
	u32 n;
	u32 n_peers;
	u32 n_nodes;
	struct gsk_found found[GSK_FOUND_MAX];
	u32 n_found;
	struct gsk_stranger stranger[GSK_STRANGERS_MAX];
	u64 stranger_at;
	atomic64_t tx_pending;
	int all_pending;
	atomic64_t tx_left;
	struct work_struct tx_work;
	u32 tx_turn;
	struct gsk_share __percpu *share;
	struct page_frag tx_frag;
	atomic64_t rx_unknown;
	atomic64_t rx_empty;
	atomic64_t rx_csum;
	atomic64_t rx_errors;
	u64 tally[GSK_TALLIES];
	u8 rx_hdr[GPE_HDR_MAX];
};

#endif /* GSK_TRANSPORT_TRANSPORT_H */
