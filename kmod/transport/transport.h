/* SPDX-License-Identifier: GPL-2.0 */
/* Types of the UDP transport. A bearer is a local address, a peer a remote one. */
#ifndef GSK_TRANSPORT_TRANSPORT_H
#define GSK_TRANSPORT_TRANSPORT_H

#include <linux/hashtable.h>
#include <linux/if.h>
#include <linux/in6.h>
#include <linux/kfifo.h>
#include <linux/ratelimit.h>
#include <linux/socket.h>
#include <linux/group_netlink.h>
#include <net/dst_cache.h>
#include "core/net.h"
#include "transport/budget.h"
#include "transport/key.h"

struct netlink_ext_ack;

#define GSK_BEARERS_MAX GPE_BEARERS_MAX
/* Maximum number of unicast sockets of a bearer; see udp_share.c. */
#define GSK_UDP_SOCKS_MAX 8
/* Maximum number of addresses of one node in a netlink request. */
#define GSK_PEER_ADDRS_MAX 8
/* Maximum discovered nodes that a bearer queues; others are found again. */
#define GSK_DISCOVERED_MAX 8
/* Maximum number of peers that are candidates; see engine/detect/migrate.c. */
#define GSK_CANDIDATES_MAX 32
/* Maximum number of datagrams and of payload bytes in a GSO packet. */
#define GSK_GSO_MAX_SEGS 64
#define GSK_GSO_MAX_SIZE (65535 - 48)
/* Headroom for the link-layer, IP and UDP headers. */
#define GSK_HEADROOM (LL_MAX_HEADER + 40 + 8)

/* A UDP endpoint. With AF_INET, the address is @v6.s6_addr32[0]. */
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
 * struct gsk_rx_state - receive progress of a UDP socket
 * @off: bytes of the current packet that have been processed
 * @seg: length of each of its datagrams; the last one may be shorter
 * @key_id: key of the datagram at @off, once gsk_auth_next() has accepted it
 * @buf: private copy of the packet's bytes from offset @base to @opened, which
 *	are authentic and decrypted. GSK_AUTH_BUF bytes
 * @base: see @buf
 * @opened: see @buf; at most @off if no such datagram is left
 * @cost: work for the recent authentic packets: opening them, and gsk_net.cost
 * @auth_cost: work for authentication in this call, see GSK_AUTH_BUDGET
 * @last_forged: jiffies of the last datagram that was forged or may have been
 *	replayed; other CPUs read it
 * @local_hash: gsk_addr_hash() of the bearer, or 0 for the multicast socket
 * @src_hash: gsk_addr_hash() of the current source, if that is not a peer
 * @by_mcast: the socket is bound to a multicast address
 * @congested: the socket has a backlog, so best-effort datagrams are dropped
 * @forged: @last_forged was set since gsk_udp_forgery_begin() cleared this flag
 * @fresh: result of gsk_run_rx(), see struct gpe_ev_packet
 * @newest: likewise
 * @discovered: likewise
 * @candidate: likewise
 */
struct gsk_rx_state {
	u32 off;
	u32 seg;
	u32 key_id;
	u8 *buf;
	u32 base;
	u32 opened;
	u64 cost;
	u32 auth_cost;
	unsigned long last_forged;
	u64 local_hash;
	u64 src_hash;
	bool by_mcast;
	bool congested;
	bool forged;
	bool fresh;
	bool newest;
	bool discovered;
	bool candidate;
};

struct gsk_bearer;

/**
 * struct gsk_udp - a slot for a UDP socket of a bearer; freed only with its node
 * @brr: the bearer
 * @sk: NULL if closed; written under cfg_lock. A softirq may continue to use a
 *	closed socket, which is freed after a grace period
 * @shares: the bearer has further unicast sockets, with which this one shares the
 *	receive buffer and the forgery budget; written under cfg_lock, read without it
 * @rx_pending: sk_data_ready() calls since the queue was last seen empty. If
 *	not 0, a CPU is draining the queue or @rx_work will, even if @sk is
 *	replaced
 * @rx_work: drains the queue when a softirq has exhausted its budget
 * @rx_fallback: does so if that worker is starved
 * @rx_deferred: no CPU is draining the queue although @rx_pending is not 0.
 *	Whoever clears this flag, by xchg(), has to continue
 * @rx: receive progress. This field and the following ones belong to the CPU
 *	that drains the queue
 * @rx_budget_start: the jiffy to which @rx.cost applies
 * @rx_pause_end: the forgery budget allows no packet before this time, in ns of
 *	CLOCK_MONOTONIC; or 0
 * @rx_skb: a partly processed GSO packet, or NULL
 */
struct gsk_udp {
	struct gsk_bearer *brr;
	struct sock __rcu *sk;
	bool shares;
	atomic_t rx_pending;
	struct delayed_work rx_work;
	struct gsk_fallback rx_fallback;
	int rx_deferred;
	struct gsk_rx_state rx;
	unsigned long rx_budget_start;
	u64 rx_pause_end;
	struct sk_buff *rx_skb;
};

/**
 * struct gsk_skb_cb - control block of a packet in a transmit queue
 * @gso_size: length of each datagram; the last one may be shorter
 * @gso_segs: number of datagrams
 * @lossy: the datagrams carry best-effort messages
 * @probe: the datagram is a probe, which a PMTU clamp must not fragment
 * @bulk: the datagrams are in the bulk traffic class
 * @port_probe: see struct gpe_act_send
 */
struct gsk_skb_cb {
	u32 gso_size;
	u32 gso_segs;
	bool lossy;
	bool probe;
	bool bulk;
	bool port_probe;
};

static inline struct gsk_skb_cb *gsk_skb_cb(const struct sk_buff *skb)
{
	BUILD_BUG_ON(sizeof(struct gsk_skb_cb) > sizeof(skb->cb));
	return (struct gsk_skb_cb *)skb->cb;
}

/**
 * struct gsk_peer - a slot for a remote address; freed only with its node
 * @path: its index in gsk_bearers.peer, which is the engine's path number
 * @hash: entry in gsk_bearers.peer_hash while @used; written under cfg_lock
 * @ip_hash: likewise, in gsk_bearers.peer_ip_hash
 * @used: the slot is in use; read in softirq context. This field and those up
 *	to @brr are written under cfg_lock
 * @is_local: hidden from the engine, because the address belongs to this node
 *	or has not been checked yet
 * @changed: modified since it was last reported to the engine
 * @config_id: shared by the addresses configured for one node; 0 if discovered
 * @brr: the bearer that discovered the peer and sends to it, or NULL to use
 *	@src
 * @candidate: see struct gpe_ev_peer; such a peer is not listed
 * @try_home: the worker is to make @home a candidate; also set under gn->lock
 * @node: the node id that the configuration expects, or 0
 * @remote: another node is expected or has been up here, so the peer counts as a host even
 *	if this host gets its address; also set under gn->lock
 * @target: the peer to which the worker is to give the port of this candidate, or NULL;
 *	under gn->lock
 * @home: the configured address, by which netlink names the peer; unique
 * @addr: @home, or another port of it; changes only while the slot is not @used
 * @flow_hash: hash of @addr, from which its packets get their skb->hash
 * @queue: transmit queue, under its own lock; the tail packet may still grow
 * @bulk_queue: the same for the bulk class, which is sent last; under @queue.lock
 * @queue_bytes: truesize of both queues; written under the lock, read without it
 * @bulk_bytes: the part of that in @bulk_queue; under the lock
 * @tx_lock: held by the CPU that transmits to the peer. The data path only uses
 *	trylock; configuration changes wait for it
 * @dst_cache: the route; allocated only while the slot is in use; under @tx_lock
 * @dst_bearer: the bearer whose route is in @dst_cache
 * @mtu: the value of @route_mtu that was last reported to the engine
 * @route_mtu: maximum UDP payload that the path carries without fragmentation
 * @no_gso: GSO packets must not be used on this path. This field and the following
 *	ones are cleared when the slot is reused
 * @mtu_clamp: upper bound of @route_mtu after a PMTU black hole, or 0; written
 *	under gn->lock
 * @bulk_port: the further source port that the peer has offered, or 0; written under
 *	gn->lock, read without it
 * @bulk_port_until: jiffies until which the path is known to pass this node's bulk
 *	port, or 0; likewise. Cleared under @tx_lock when it has passed
 * @src: result of source address selection; under @tx_lock
 * @src_expires: jiffies at which @src is selected again
 * @rx_bearers: atomic mask of the bearers that have received a fresh datagram
 *	from the peer since @src was selected
 * @src_rotor: round-robin index of @src while the peer is down
 * @up: the engine receives heartbeats on this path; written under gn->lock
 * @last_rx_down: jiffies of the last authentic datagram received while down,
 *	or 0; lockless, since it is only displayed
 * @last_rx_mcast: jiffies of the last fresh IP multicast, or 0; likewise
 * @unreachable: there is no route, or no carrier; written under @tx_lock
 * @unreachable_reported: @unreachable as known to the engine; under cfg_lock
 * @tx_packets: datagrams sent
 * @tx_bytes: UDP payload sent
 * @tx_drops: datagrams dropped before they were sent
 * @rx_packets: datagrams received
 * @rx_bytes: UDP payload received
 */
struct gsk_peer {
	u32 path;
	struct hlist_node hash;
	struct hlist_node ip_hash;
	bool used;
	bool is_local;
	bool changed;
	u32 config_id;
	struct gsk_bearer *brr;
	bool candidate;
	bool try_home;
	u32 node;
	bool remote;
	struct gsk_peer *target;
	struct gsk_addr home;
	struct gsk_addr addr;
	u32 flow_hash;
	struct sk_buff_head queue;
	struct sk_buff_head bulk_queue;
	u32 queue_bytes;
	u32 bulk_bytes;
	spinlock_t tx_lock;
	struct dst_cache dst_cache;
	const struct gsk_bearer *dst_bearer;
	u32 mtu;
	u32 route_mtu;
	bool no_gso;
	u32 mtu_clamp;
	__be16 bulk_port;
	unsigned long bulk_port_until;
	struct gsk_bearer *src;
	u64 src_expires;
	unsigned long rx_bearers;
	u32 src_rotor;
	bool up;
	unsigned long last_rx_down;
	unsigned long last_rx_mcast;
	bool unreachable;
	bool unreachable_reported;
	atomic64_t tx_packets;
	atomic64_t tx_bytes;
	atomic64_t tx_drops;
	atomic64_t rx_packets;
	atomic64_t rx_bytes;
};

/**
 * struct gsk_bearer - a local address with its sockets
 * @gn: the node
 * @tx_sk: the socket of @ucast_socks[0], which also transmits; NULL while the bearer's
 *	slot is free. Written under cfg_lock
 * @ucast_socks: receive the unicasts to @addr. An entry is NULL until it is first
 *	needed, and is then set under cfg_lock, with release semantics
 * @forgeries_end: when one processor would have finished with all forgeries that
 *	@ucast_socks have processed, in ns of CLOCK_MONOTONIC
 * @guard: reserves the port; shared by the bearers with that port; under cfg_lock
 * @addr: local address
 * @dev_name: the device or VRF to which the bearer is bound, or ""
 * @bound: index of that device, or 0; written under cfg_lock, read without it
 * @state: enum gsock_bearer_state; only a ready bearer sends. Written by the
 *	worker and by gsk_addr_ready()
 * @ifindex: the device that has or last had @addr, if discovery is on, which is
 *	while @mcast_peer is in use; written under cfg_lock, read without it
 * @mcast_sock: receives the announcements and streams of other nodes; closed
 *	while @addr is removed, and NULL until it is first needed; under cfg_lock
 * @mcast_peer: the multicast group, as destination of this node's multicasts
 * @discovered: nodes for the worker to add as peers; under gn->lock
 */
struct gsk_bearer {
	struct gsk_net *gn;
	struct sock __rcu *tx_sk;
	struct gsk_udp *ucast_socks[GSK_UDP_SOCKS_MAX];
	atomic64_t forgeries_end;
	struct socket *guard;
	struct gsk_addr addr;
	char dev_name[IFNAMSIZ];
	int bound;
	u32 state;
	int ifindex;
	struct gsk_udp *mcast_sock;
	struct gsk_peer mcast_peer;
	DECLARE_KFIFO(discovered, struct gsk_addr, GSK_DISCOVERED_MAX);
};

static inline bool gsk_bearer_used(const struct gsk_bearer *brr)
{
	return rcu_access_pointer(brr->tx_sk);
}

/**
 * struct gsk_rejected - a sender whose datagrams are rejected
 * @addr: source address
 * @reason: enum gsock_reject_reason
 * @key_id: the key that the datagram names
 * @cluster: the sender's cluster, see gsk_cluster_hash()
 * @sender: the sender's node id and incarnation
 * @last_seen: CLOCK_BOOTTIME of the last sampled datagram; 0 in a free entry
 */
struct gsk_rejected {
	struct gsk_addr addr;
	u32 reason;
	u32 key_id;
	u64 cluster;
	struct gpe_addr sender;
	u64 last_seen;
};

#define GSK_REJECTED_MAX 8

/* An entry of the fault log; see admin/faultlog.c. */
struct gsk_fault {
	struct gpe_fault f; /* f.node is 0 in an unused entry */
	u64 at; /* boot time, ns */
	struct gsk_addr addr; /* address at which the node was suspected */
	bool renamed; /* the node is running under another id */
	u32 member_port; /* evicted member */
	char group[GROUP_NAME_MAX + 1];
	struct gpe_perm perm; /* of @group; decides who may see that name */
};

#define GSK_FAULTLOG_SIZE 16

/**
 * struct gsk_sealq - outgoing datagrams that have yet to be sealed
 * @lock: protects the lists and their sizes; nests inside gn->lock and @seal_lock
 * @list: struct gsk_dgram, in the order in which the engine has sent them
 * @bulk: the same for the bulk class, which is sealed last
 * @bytes: memory of both lists, including the datagram that is being sealed; also
 *	read without the lock
 * @bulk_bytes: the part of that in @bulk; likewise
 * @seal_lock: held by the CPU that seals. The data path only uses trylock;
 *	configuration changes wait for it
 */
struct gsk_sealq {
	spinlock_t lock;
	struct list_head list;
	struct list_head bulk;
	u32 bytes;
	u32 bulk_bytes;
	spinlock_t seal_lock;
};

/**
 * struct gsk_bearers - the transport state of a node
 * @bearer: slots for the local addresses
 * @peer: slots for the remote addresses, indexed by path number
 * @n_peers: slots that exist; only grows, under cfg_lock, see gsk_n_peers()
 * @peer_hash: the peers by address, see gsk_peer_find()
 * @peer_ip_hash: the peers by IP address alone, see gsk_peer_find_bulk()
 * @bulk_guard: reserves @bulk_port while there is a bearer, or NULL; under cfg_lock
 * @bulk_port: source port of the bulk class, or 0; written under cfg_lock, read
 *	without it
 * @n_bearers: bearers in use; under cfg_lock
 * @last_config_id: the gsk_peer.config_id that was allocated last
 * @keys: the accepted keys
 * @rejected: recently rejected senders; under gn->lock
 * @rejected_ratelimit: samples about one datagram per ms for @rejected, since anybody
 *	can flood us. Allows a burst, as the heartbeats of a cluster arrive together
 * @sealq: datagrams on their way from the engine to the transmit queues
 * @tx_pending: peers with queued packets; bits are set under gn->lock only
 * @mcast_pending: multicast packets are queued; an int, for xchg()
 * @tx_deferred: peers that were left to @tx_work; atomic
 * @tx_work: sends the packets that exceeded a budget
 * @tx_fallback: does so if that worker is starved
 * @tx_rotor: the peer at which round-robin transmission resumes
 * @budget: the node's softirq transmit budget on each CPU
 * @tx_frag: page fragment for outgoing datagrams; under gn->lock
 * @stats: storage of gsk_net.stats; here, to keep unused namespaces small
 * @left: likewise, of gsk_net.left
 * @faults: GPE_ACT_FAULT reports, for the worker; here for the same reason
 * @changed: likewise, peers whose state has changed; under gn->lock
 * @expired: likewise, discovered peers to be removed; atomic
 * @candidates: likewise, addresses to be added as candidates; under gn->lock
 * @faultlog: the most recent fault of each node; under cfg_lock
 * @rx_hdr: copy of the headers that the engine is parsing; under gn->lock
 */
struct gsk_bearers {
	struct gsk_bearer bearer[GSK_BEARERS_MAX];
	struct gsk_peer *peer[GPE_PATHS_MAX];
	u32 n_peers;
	DECLARE_HASHTABLE(peer_hash, 8);
	DECLARE_HASHTABLE(peer_ip_hash, 8);
	struct socket *bulk_guard;
	__be16 bulk_port;
	u32 n_bearers;
	u32 last_config_id;
	struct gsk_keys keys;
	struct gsk_rejected rejected[GSK_REJECTED_MAX];
	struct ratelimit_state rejected_ratelimit;
	struct gsk_sealq sealq;
	DECLARE_BITMAP(tx_pending, GPE_PATHS_MAX);
	int mcast_pending;
	DECLARE_BITMAP(tx_deferred, GPE_PATHS_MAX);
	struct work_struct tx_work;
	struct gsk_fallback tx_fallback;
	u32 tx_rotor;
	struct gsk_budget __percpu *budget;
	struct page_frag tx_frag;
	atomic64_t stats[GPE_CNT_N];
	struct gsk_net_left left;
	DECLARE_KFIFO(faults, struct gpe_fault, GPE_FAULTS_MAX);
	DECLARE_BITMAP(changed, GPE_PATHS_MAX);
	DECLARE_BITMAP(expired, GPE_PATHS_MAX);
	DECLARE_KFIFO(candidates, struct gsk_addr, GSK_DISCOVERED_MAX);
	struct gsk_fault faultlog[GSK_FAULTLOG_SIZE];
	u8 rx_hdr[GPE_HDR_MAX];
};

static inline u32 gsk_n_peers(const struct gsk_bearers *b)
{
	/* Pairs with smp_store_release() in gsk_peer_alloc(). */
	return smp_load_acquire(&b->n_peers);
}

/* Iterate @p over the slots for peers, used or not. */
#define gsk_for_each_peer(p, b) \
	for (u32 p##_nr = 0;    \
	     p##_nr < gsk_n_peers(b) && ((p) = (b)->peer[p##_nr]); p##_nr++)

#endif /* GSK_TRANSPORT_TRANSPORT_H */
