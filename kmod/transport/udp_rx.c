// SPDX-License-Identifier: GPL-2.0
/*
 * The bearers' UDP sockets and the receive path, for IPv4 and IPv6.
 *
 * Each socket is set up as a UDP tunnel socket, so an ICMP error updates the
 * route's path MTU but does not set sk_err; an unreachable peer is left to the
 * failure detector. There is no encap_rcv: packets pass through the receive
 * queue. With UDP_GRO they stay aggregated there, which is four times as fast
 * as encap_rcv, for which they are segmented first.
 * sk_data_ready() drains the queue in softirq context. It may be called under a
 * lock that UDP sockets share, so nothing here may wait for another socket.
 *
 * A bearer has several unicast sockets, which processors drain in parallel; see
 * udp_share.c. Its guard is a wildcard socket that only reserves the port.
 *
 * A packet is an skb, which may hold several datagrams. A datagram is fresh if
 * it shows the engine that the peer is alive, which a replay does not. Three
 * budgets bound one pass over the queue: for packets, for all work on authentic
 * datagrams (rx.cost), and for authentication, even if it fails (rx.auth_cost).
 */
#include <linux/cred.h>
#include <linux/netlink.h>
#include <linux/udp.h>
#include <net/ip.h>
#include <net/udp.h>
#include "node/run.h"
#include "transport/addr.h"
#include "transport/auth.h"
#include "transport/mcast.h"
#include "transport/udp_mem.h"
#include "transport/udp_rx.h"
#include "transport/udp_share.h"
#include "compat/udp.h"

/*
 * Backlog above which best-effort messages are dropped unprocessed. They have
 * no flow control, so they could fill the queue and displace all heartbeats.
 */
#define GSK_UDP_CONGESTED (GSK_UDP_RCVBUF_MIN / 2)
/* Maximum number of packets processed in one softirq call. */
#define GSK_RX_BUDGET 64

/* ---- receive ---- */

static void gsk_udp_source(const struct sk_buff *skb, struct gsk_addr *from)
{
	from->port = udp_hdr(skb)->source;
	if (ip_hdr(skb)->version == 4) {
		from->family = AF_INET;
		from->v6.s6_addr32[0] = ip_hdr(skb)->saddr;
	} else {
		from->family = AF_INET6;
		from->v6 = ipv6_hdr(skb)->saddr;
	}
}

/* Handle a unicast from an unknown address, which may be a new port of a peer. */
static void gsk_udp_unknown_source(struct gsk_net *gn, struct gsk_rx_state *rx,
				   const struct gsk_addr *from,
				   struct sk_buff *skb)
{
	if (rx->seg > GSK_AUTH_CONTROL_MAX ||
	    !gsk_peer_has_ip(gn->bearers, from) ||
	    !gsk_auth_unknown_source(gn, skb, rx)) {
		gsk_inc_stat(gn, GPE_CNT_DROP_PATH);
		return;
	}

	/* No HELLO names this hash, so a unicast discovers nothing. */
	rx->src_hash = 0;
	gsk_run_rx(gn, GPE_PATHS_MAX, READ_ONCE(gn->peers_gen), skb, rx);
	if (!rx->candidate)
		return;

	spin_lock_bh(&gn->lock);
	gsk_candidate_queue(gn, from);
	spin_unlock_bh(&gn->lock);
}

/*
 * Handle a packet whose source is not a peer. Only link-local multicast serves
 * discovery; a unicast packet could come from anywhere.
 */
static void gsk_udp_rejected(struct gsk_udp *udp, const struct gsk_addr *from,
			     struct sk_buff *skb)
{
	struct gsk_net *gn = udp->brr->gn;
	struct gsk_rx_state *rx = &udp->rx;

	gsk_auth_identify(gn, from, skb, rx, false);
	if (!rx->by_mcast) {
		gsk_udp_unknown_source(gn, rx, from, skb);
		return;
	}
	if (skb->len - rx->off > GSK_AUTH_CONTROL_MAX) {
		gsk_inc_stat(gn, GPE_CNT_DROP_PATH);
		return;
	}

	if (!gsk_auth_next(gn, from, skb, rx))
		return;

	rx->src_hash = gsk_addr_hash(from);
	gsk_run_rx(gn, GPE_PATHS_MAX, READ_ONCE(gn->peers_gen), skb, rx);
	if (rx->discovered)
		gsk_mcast_add_discovered(udp->brr, from);
}

/* Pass the datagrams that gsk_auth_next() has accepted from @peer to the engine. */
static void gsk_udp_accepted(struct gsk_udp *udp, struct gsk_peer *peer,
			     const struct gsk_addr *from, u32 gen,
			     struct sk_buff *skb)
{
	struct gsk_net *gn = udp->brr->gn;
	int nr = udp->brr - gn->bearers->bearer;
	struct gsk_rx_state *rx = &udp->rx;

	if (unlikely(!READ_ONCE(peer->up))) {
		WRITE_ONCE(peer->last_rx_down, jiffies);
		gsk_auth_identify(gn, from, skb, rx, true);
	}

	gsk_run_rx(gn, peer->path, gen, skb, rx);

	/* A replayed datagram must not influence how this node sends. */
	if (!rx->fresh) {
		if (rx->key_id && !rx->newest)
			gsk_auth_set_forged(rx);
		return;
	}

	if (rx->by_mcast)
		WRITE_ONCE(peer->last_rx_mcast, jiffies);

	/* The peer knows this bearer, which thus qualifies as a source address. */
	if (!rx->by_mcast && !test_bit(nr, &peer->rx_bearers))
		set_bit(nr, &peer->rx_bearers);
}

/* Return the length of each datagram of @skb; the last one may be shorter. */
static u32 gsk_udp_segment_len(const struct sk_buff *skb)
{
	/* With UFO, as from a tap device, gso_size is the IP fragment size. */
	if (skb_is_gso(skb) && (skb_shinfo(skb)->gso_type & SKB_GSO_UDP_L4))
		return skb_shinfo(skb)->gso_size;
	return skb->len;
}

/* Return true if the datagram at @off has the GPE_CLEAR_* @flag. */
static bool gsk_udp_has_flag(const struct sk_buff *skb, u32 off, u8 flag)
{
	struct gpe_w_clear clear;

	if (skb_copy_bits(skb, off, &clear, sizeof(clear)))
		return false;
	return clear.magic == htons(GPE_MAGIC) && (clear.flags & flag);
}

/* Process a packet from @udp->rx.off on. Return true if datagrams remain. */
static bool gsk_udp_packet(struct gsk_udp *udp, struct sk_buff *skb)
{
	struct gsk_net *gn = udp->brr->gn;
	struct gsk_rx_state *rx = &udp->rx;
	struct gsk_addr from;
	struct gsk_peer *peer;
	u32 gen;

	if (!skb->len) {
		gsk_inc_stat(gn, GPE_CNT_DROP_SHORT);
		return false;
	}
	rx->seg = gsk_udp_segment_len(skb);
	gsk_udp_source(skb, &from);

	/* Read before the peer lookup; pairs with gsk_peer_retire(). */
	gen = smp_load_acquire(&gn->peers_gen);
	peer = gsk_peer_find(gn->bearers, &from);

	/*
	 * By multicast, take streams only from peers that are up. From others take a
	 * HELLO, which may be the last datagram behind those of a stream.
	 */
	if (rx->by_mcast && !(peer && READ_ONCE(peer->up))) {
		rx->off = rounddown(skb->len - 1, rx->seg);
		if (gsk_udp_has_flag(skb, rx->off, GPE_CLEAR_MCAST))
			return false;
	}

	/*
	 * The bulk class may come from a second port. NAT makes the probes of that
	 * port fail, which is no fault to report as a rejected sender.
	 */
	if (!peer && !rx->by_mcast &&
	    gsk_udp_has_flag(skb, 0, GPE_CLEAR_BULK)) {
		peer = gsk_peer_find_bulk(gn->bearers, &from);
		if (!peer) {
			gsk_inc_stat(gn, GPE_CNT_BULK_PORT_REFUSED);
			return false;
		}
		from.port = peer->addr.port;
	}

	if (!peer) {
		gsk_udp_rejected(udp, &from, skb);
		return false;
	}

	/* A candidate is no peer yet, and status must show one that never becomes one. */
	if (unlikely(peer->candidate))
		gsk_auth_identify(gn, &from, skb, rx, false);

	/* A packet that is resumed has been counted already. */
	if (!rx->off) {
		atomic64_add(DIV_ROUND_UP(skb->len, rx->seg),
			     &peer->rx_packets);
		atomic64_add(skb->len, &peer->rx_bytes);
	}

	while (gsk_auth_next(gn, &from, skb, rx)) {
		gsk_udp_accepted(udp, peer, &from, gen, skb);
		if (rx->off >= skb->len || rx->cost >= GSK_LOCK_BUDGET)
			break;
	}
	return rx->off < skb->len;
}

/* Process a packet and free it, or keep the remainder for @udp->rx_work. */
static void gsk_udp_consume(struct gsk_udp *udp, struct sk_buff *skb)
{
	u64 start = gsk_udp_forgery_begin(udp);
	bool remains = gsk_udp_packet(udp, skb);

	if (unlikely(start))
		gsk_udp_forgery_end(udp, start);

	if (remains) {
		udp->rx_skb = skb;
		return;
	}

	udp->rx_skb = NULL;
	udp->rx.off = 0;
	udp->rx.opened = 0;
	consume_skb(skb);
}

/* Count a dropped packet as the stack would. */
static void gsk_udp_count_drop(struct sock *sk, int mib)
{
	__UDPX_INC_STATS(sk, mib);
	__UDPX_INC_STATS(sk, UDP_MIB_INERRORS);
	sk_drops_inc(sk);
}

/*
 * Process queued packets. Return true if the queue is empty, false if *@budget,
 * GSK_LOCK_BUDGET, GSK_AUTH_BUDGET or the forgery budget ran out. Read from the current
 * socket of @udp, which may have replaced the one whose callback led here: while
 * rx_pending is not 0, the callback of the new socket leaves its packets to this call.
 */
static bool gsk_udp_drain(struct gsk_udp *udp, int *budget)
{
	struct sock *sk = rcu_dereference(udp->sk);
	struct sk_buff *skb;
	int off, err;

	if (gsk_udp_paused(udp))
		return false;
	if (udp->rx_skb)
		gsk_udp_consume(udp, udp->rx_skb);
	if (!sk)
		return !udp->rx_skb;

	while (*budget && udp->rx.cost < GSK_LOCK_BUDGET &&
	       udp->rx.auth_cost < GSK_AUTH_BUDGET && !udp->rx_pause_end) {
		/* This is much cheaper than a failing __skb_recv_udp(). */
		if (skb_queue_empty_lockless(&udp_sk(sk)->reader_queue) &&
		    skb_queue_empty_lockless(&sk->sk_receive_queue))
			return true;

		off = 0;
		skb = __skb_recv_udp(sk, MSG_DONTWAIT, &off, &err);
		if (!skb) {
			if (err == -EAGAIN)
				return true;
			continue;
		}

		--*budget;
		udp->rx.congested = sk_rmem_alloc_get(sk) > GSK_UDP_CONGESTED;
		/* UDP has used this field as dev_scratch. */
		skb->dev = NULL;

		/*
		 * One checksum test suffices even for a GSO packet: either GRO
		 * has verified each segment, or a local sender built the
		 * packet.
		 */
		if (udp_lib_checksum_complete(skb)) {
			gsk_udp_count_drop(sk, UDP_MIB_CSUMERRORS);
			consume_skb(skb);
			continue;
		}

		gsk_udp_consume(udp, skb);
	}
	return false;
}

/*
 * Return true if the backlog is to be processed by the softirqs that add to it.
 * A forgery is queued faster than it is refused, and no window limits its sender.
 * The worker could not keep up, and the full queue would drop the heartbeats.
 */
static bool gsk_udp_flooded(const struct gsk_udp *udp)
{
	const struct sock *sk = rcu_dereference(udp->sk);

	if (!gsk_auth_recently_forged(&udp->rx) || !sk)
		return false;
	return sk_rmem_alloc_get(sk) > GSK_UDP_CONGESTED;
}

/*
 * Discard the backlog of a flooded socket if it is nearly full. A full queue drops
 * packets without calling sk_data_ready(), so no softirq would take over, and
 * the queue would stay full for as long as the flood lasts.
 */
static void gsk_udp_shed(struct gsk_udp *udp)
{
	struct sock *sk = rcu_dereference(udp->sk);
	int left = GSK_UDP_RCVBUF / SKB_TRUESIZE(0), off = 0, err;
	struct sk_buff *skb;

	if (!sk || sk_rmem_alloc_get(sk) < READ_ONCE(sk->sk_rcvbuf) / 8 * 7)
		return;

	/* The flood goes on meanwhile, so discard no more than the queue can hold. */
	while (left--) {
		skb = __skb_recv_udp(sk, MSG_DONTWAIT, &off, &err);
		if (!skb)
			return;

		gsk_udp_count_drop(sk, UDP_MIB_RCVBUFERRORS);
		skb->dev = NULL;
		kfree_skb(skb);
	}
}

/* Leave the socket to the worker or, in a flood, to the next packet's softirq. */
static void gsk_udp_defer(struct gsk_udp *udp)
{
	bool flooded = gsk_udp_flooded(udp);
	unsigned long delay = flooded || udp->rx_pause_end ? 1 : 0;

	if (flooded)
		gsk_udp_shed(udp);

	/* Pairs with xchg() in gsk_udp_rx_resume(). */
	smp_store_release(&udp->rx_deferred, 1);
	queue_delayed_work(gsk_wq, &udp->rx_work, delay);
	gsk_fallback_arm(&udp->rx_fallback);
}

/*
 * Drain the socket. To keep packets in order, only the CPU that raised
 * @udp->rx_pending from 0, or that cleared @udp->rx_deferred, runs this.
 */
static void gsk_udp_rx(struct gsk_udp *udp)
{
	int budget = GSK_RX_BUDGET, seen;

	/* Budget per jiffy, not per call: one softirq makes many calls. */
	if (time_after(jiffies, udp->rx_budget_start))
		udp->rx.cost = 0;
	udp->rx_budget_start = jiffies;
	udp->rx.auth_cost = 0;

	/* Go on until no callback has come since the queue was seen empty. */
	do {
		/* Pairs with atomic_fetch_inc(): the counted packets are in the queue. */
		seen = atomic_read_acquire(&udp->rx_pending);
		if (!gsk_udp_drain(udp, &budget)) {
			gsk_udp_defer(udp);
			return;
		}
	} while (atomic_sub_return(seen, &udp->rx_pending));
}

/* Continue to drain the socket with a new budget, unless another CPU does. */
static void gsk_udp_rx_resume(struct gsk_udp *udp)
{
	if (!xchg(&udp->rx_deferred, 0))
		return;
	udp->rx.cost = 0;
	gsk_udp_rx(udp);
}

static void gsk_udp_rx_work(struct work_struct *work)
{
	struct gsk_udp *udp = container_of(work, struct gsk_udp, rx_work.work);

	gsk_fallback_postpone(&udp->rx_fallback);
	local_bh_disable();
	rcu_read_lock();
	gsk_udp_rx_resume(udp);
	rcu_read_unlock();
	local_bh_enable();
}

static void gsk_udp_rx_fallback(struct gsk_fallback *fallback)
{
	gsk_udp_rx_resume(container_of(fallback, struct gsk_udp, rx_fallback));
}

static void gsk_udp_ready(struct sock *sk)
{
	struct gsk_udp *udp;

	rcu_read_lock();
	udp = rcu_dereference_sk_user_data(sk);
	if (udp) {
		/* Below this backlog, even the smallest buffer has room. */
		if (sk_rmem_alloc_get(sk) > GSK_UDP_CONGESTED)
			gsk_udp_share_rcvbuf(udp, sk);

		if (atomic_fetch_inc(&udp->rx_pending) == 0)
			gsk_udp_rx(udp);
		else if (gsk_udp_flooded(udp))
			gsk_udp_rx_resume(udp);
	}
	rcu_read_unlock();
}

/* ---- open and close, under cfg_lock ---- */

/*
 * Allocate a slot for a socket of @brr. Return NULL if out of memory. This is not
 * inlined, so that fault injection covers the allocations of all slots at once.
 */
static noinline struct gsk_udp *gsk_udp_alloc(struct gsk_bearer *brr,
					      bool mcast)
{
	struct gsk_udp *udp = kzalloc(sizeof(*udp), GFP_KERNEL_ACCOUNT);

	if (!udp)
		return NULL;

	udp->rx.buf = kvmalloc(GSK_AUTH_BUF, GFP_KERNEL_ACCOUNT);
	if (!udp->rx.buf) {
		kfree(udp);
		return NULL;
	}

	udp->brr = brr;
	udp->rx.by_mcast = mcast;
	INIT_DELAYED_WORK(&udp->rx_work, gsk_udp_rx_work);
	gsk_fallback_setup(&udp->rx_fallback, brr->gn->net,
			   gsk_udp_rx_fallback);
	return udp;
}

/* Call @fn for each slot that a bearer of @b has allocated. */
static void gsk_udp_for_each(struct gsk_bearers *b,
			     void (*fn)(struct gsk_udp *udp))
{
	struct gsk_bearer *brr;
	int i;

	for (brr = b->bearer; brr < b->bearer + GSK_BEARERS_MAX; brr++) {
		for (i = 0; i < GSK_UDP_SOCKS_MAX; i++)
			if (brr->ucast_socks[i])
				fn(brr->ucast_socks[i]);
		if (brr->mcast_sock)
			fn(brr->mcast_sock);
	}
}

static void gsk_udp_stop_fallback(struct gsk_udp *udp)
{
	gsk_fallback_stop(&udp->rx_fallback);
}

/* Stop the fallbacks of the transport, a grace period before gsk_udp_exit(). */
void gsk_udp_stop(struct gsk_bearers *b)
{
	gsk_fallback_stop(&b->tx_fallback);
	gsk_udp_for_each(b, gsk_udp_stop_fallback);
}

static void gsk_udp_free(struct gsk_udp *udp)
{
	cancel_delayed_work_sync(&udp->rx_work);
	kfree_skb(udp->rx_skb);
	kvfree(udp->rx.buf);
	kfree(udp);
}

/*
 * Stop deferred receiving, and free the slots. All sockets were closed at least a grace
 * period ago. Only the callback of an open socket looks at other slots than its own.
 */
void gsk_udp_exit(struct gsk_bearers *b)
{
	gsk_udp_for_each(b, gsk_udp_free);
}

static int gsk_udp_setopt(struct socket *sock, int level, int name, int val)
{
	sockptr_t arg = KERNEL_SOCKPTR(&val);

	if (level == SOL_SOCKET)
		return sock_setsockopt(sock, level, name, arg, sizeof(val));
	return sock->ops->setsockopt(sock, level, name, arg, sizeof(val));
}

/* Make the bound @sock a tunnel socket whose packets go to @udp. */
static void gsk_udp_setup(struct gsk_udp *udp, struct socket *sock)
{
	struct udp_tunnel_sock_cfg tunnel = {
		.sk_user_data = udp,
		.encap_type = 1,
	};
	struct sock *sk = sock->sk;

	/* Like SO_RCVBUF, this doubles its argument. */
	sock_set_rcvbuf(sk, GSK_UDP_RCVBUF / 2);
	/* SO_SNDBUFFORCE would fail for the owner of a user namespace. */
	WRITE_ONCE(sk->sk_sndbuf, GSK_UDP_RCVBUF);
	sk->sk_allocation = GFP_ATOMIC;

	/* Busy polling from sk_data_ready() would recurse. Zero is always allowed. */
	if (IS_ENABLED(CONFIG_NET_RX_BUSY_POLL))
		gsk_udp_setopt(sock, SOL_SOCKET, SO_BUSY_POLL, 0);

	setup_udp_tunnel_sock(udp->brr->gn->net, sk, &tunnel);
	if (gsk_udp_setopt(sock, SOL_UDP, UDP_GRO, 1))
		pr_debug("gsock: cannot enable UDP_GRO on a bearer\n");

	write_lock_bh(&sk->sk_callback_lock);
	sk->sk_data_ready = gsk_udp_ready;
	write_unlock_bh(&sk->sk_callback_lock);
}

static int gsk_udp_bind_to(struct socket *sock, const struct gsk_addr *addr)
{
	struct sockaddr_in6 v6 = { .sin6_family = AF_INET6,
				   .sin6_port = addr->port,
				   .sin6_addr = addr->v6 };
	struct sockaddr_in v4 = { .sin_family = AF_INET,
				  .sin_port = addr->port,
				  .sin_addr.s_addr = addr->v6.s6_addr32[0] };

	if (addr->family == AF_INET)
		return kernel_bind(sock, (struct sockaddr_unsized *)&v4,
				   sizeof(v4));
	return kernel_bind(sock, (struct sockaddr_unsized *)&v6, sizeof(v6));
}

static void gsk_udp_release(struct socket *sock)
{
	gsk_udp_mem_restore(sock->sk);
	sock_release(sock);
}

/*
 * Create a UDP socket that belongs to no user. The sockets of one user can share a port
 * by SO_REUSEPORT. A process of the owner could thus bind beside the guard, or join a
 * bearer's sockets and steer their packets to itself, and would need no capability.
 */
static int gsk_udp_create(struct net *net, int family, struct socket **sock)
{
	struct cred *no_user = prepare_creds();
	const struct cred *old;
	int err;

	if (!no_user)
		return -ENOMEM;
	no_user->fsuid = INVALID_UID;

	old = override_creds(no_user);
	err = sock_create_kern(net, family, SOCK_DGRAM, IPPROTO_UDP, sock);
	revert_creds(old);

	put_cred(no_user);
	return err;
}

/*
 * Bind a new socket of @brr to @addr, and to the device @ifindex unless that is 0.
 *
 * Two sockets share a port only if both have SO_REUSEPORT when the second is bound.
 * The guard gets the option after its bind, so it fails if anyone has the port.
 */
static int gsk_udp_bind(struct gsk_bearer *brr, struct socket *sock,
			const struct gsk_addr *addr, int ifindex)
{
	int err;

	sock_set_reuseport(sock->sk);

	if (addr->family == AF_INET6) {
		err = gsk_udp_setopt(sock, SOL_IPV6, IPV6_V6ONLY, 1);
		if (err)
			return err;
	}

	/*
	 * The address may be in duplicate address detection. If the bearer exists
	 * already, its new device may not have the address yet. The option of IPv4
	 * serves both families.
	 */
	if (brr->state == GSOCK_BEARER_STATE_TENTATIVE ||
	    gsk_bearer_used(brr)) {
		err = gsk_udp_setopt(sock, SOL_IP, IP_FREEBIND, 1);
		if (err)
			return err;
	}

	if (ifindex) {
		err = sock_bindtoindex(sock->sk, ifindex, true);
		if (err)
			return err;
	}

	return gsk_udp_bind_to(sock, addr);
}

/*
 * Create and bind a socket of @brr, which has its guard.
 * udp_sock_create() is unsuitable because it binds at once, and
 * gsk_udp_mem_exempt() must precede the first packet that is charged.
 */
static int gsk_udp_socket(struct gsk_bearer *brr, const struct gsk_addr *addr,
			  int ifindex, struct socket **sock)
{
	int err;

	err = gsk_udp_create(brr->gn->net, addr->family, sock);
	if (err)
		return err;
	gsk_udp_mem_exempt((*sock)->sk);

	/* Softirqs may still use the socket after gsk_udp_close(). */
	sock_set_flag((*sock)->sk, SOCK_RCU_FREE);

	err = gsk_udp_bind(brr, *sock, addr, ifindex);
	if (err)
		gsk_udp_release(*sock);
	return err;
}

/*
 * Create a guard: a socket that holds @port, or an ephemeral port for 0, on all
 * addresses and devices, and receives nothing.
 */
static int gsk_udp_reserve(struct net *net, __be16 port, struct socket **sock)
{
	struct gsk_addr any = { ipv6_mod_enabled() ? AF_INET6 : AF_INET, port };
	int err;

	err = gsk_udp_create(net, any.family, sock);
	if (err)
		return err;
	gsk_udp_mem_exempt((*sock)->sk);

	/* It covers IPv4 too, whatever net.ipv6.bindv6only says. */
	if (any.family == AF_INET6)
		err = gsk_udp_setopt(*sock, SOL_IPV6, IPV6_V6ONLY, 0);
	if (!err)
		err = gsk_udp_bind_to(*sock, &any);
	if (err) {
		gsk_udp_release(*sock);
		return err;
	}

	/*
	 * Receive nothing, as if connected to a port that no node uses. A real
	 * connect() would narrow the guard to one local address.
	 */
	inet_sk((*sock)->sk)->inet_dport = htons(1);
	return 0;
}

static struct socket *gsk_udp_find_guard(const struct gsk_bearer *brr)
{
	const struct gsk_bearer *all = brr->gn->bearers->bearer;
	int i;

	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (all[i].guard && all[i].addr.port == brr->addr.port)
			return all[i].guard;
	return NULL;
}

/*
 * Reserve the port of @brr on all addresses and devices. Otherwise any user could
 * bind the port on another device and receive the bearer's packets, or on another
 * address and send with the bearer's address as the source (IP_PKTINFO).
 */
static int gsk_udp_guard(struct gsk_bearer *brr)
{
	struct socket *sock = gsk_udp_find_guard(brr);
	int err;

	/* Bearers with the same port share their guard. */
	if (!sock) {
		err = gsk_udp_reserve(brr->gn->net, brr->addr.port, &sock);
		if (err)
			return err;

		err = gsk_udp_setopt(sock, SOL_SOCKET, SO_REUSEPORT, 1);
		if (err) {
			gsk_udp_release(sock);
			return err;
		}
	}

	brr->guard = sock;
	return 0;
}

/*
 * Reserve a source port for the bulk class, unless the node has one. Peers accept it
 * like the bearer's port, so no user must be able to send from it. The node works
 * without one, should all ephemeral ports be in use.
 */
void gsk_udp_bulk_open(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	struct socket *sock;

	lockdep_assert_held(&gn->cfg_lock);
	if (b->bulk_guard || gsk_udp_reserve(gn->net, 0, &sock))
		return;

	b->bulk_guard = sock;
	WRITE_ONCE(b->bulk_port, inet_sk(sock->sk)->inet_sport);
}

/* Release that port, if there is one. The node has no bearer. */
void gsk_udp_bulk_close(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	struct gsk_peer *peer;

	lockdep_assert_held(&gn->cfg_lock);
	if (!b->bulk_guard)
		return;

	WRITE_ONCE(b->bulk_port, 0);
	gsk_udp_release(b->bulk_guard);
	b->bulk_guard = NULL;

	/* The next port has to be validated again. */
	gsk_for_each_peer(peer, b)
		WRITE_ONCE(peer->bulk_port_until, 0);
}

/* Release the port of the closed bearer @brr, unless another bearer has it. */
void gsk_udp_unguard(struct gsk_bearer *brr)
{
	struct socket *sock = brr->guard;

	brr->guard = NULL;
	if (sock && !gsk_udp_find_guard(brr))
		gsk_udp_release(sock);
}

static void gsk_udp_explain(int err, struct netlink_ext_ack *extack)
{
	if (err == -EADDRINUSE)
		NL_SET_ERR_MSG(extack,
			       "UDP port is in use; stop the process that "
			       "'ss -uapn' shows there, or choose a port below "
			       "1024, which only root can take");
	else if (err == -EADDRNOTAVAIL)
		NL_SET_ERR_MSG(extack, "not an address of this node, or in "
				       "another VRF than the bearer's device");
	else
		NL_SET_ERR_MSG(extack, "cannot open a UDP socket");
}

/* Return the socket of the slot @udp, or NULL if there is no such slot or socket. */
static struct sock *gsk_udp_sk(const struct gsk_udp *udp)
{
	if (!udp)
		return NULL;
	return rcu_dereference_protected(
		udp->sk, lockdep_is_held(&udp->brr->gn->cfg_lock));
}

/*
 * Close the socket of @udp, if any. Unlike udp_tunnel_sock_release(), do not wait for
 * a grace period: this runs in netlink requests and in namespace exit, which would
 * delay other namespaces. A softirq may continue to use @sk, which is
 * SOCK_RCU_FREE, and @udp, which lives as long as the namespace. It never uses
 * the struct socket.
 */
static void gsk_udp_close(struct gsk_udp *udp)
{
	struct sock *sk = gsk_udp_sk(udp);

	if (!sk)
		return;
	RCU_INIT_POINTER(udp->sk, NULL);
	rcu_assign_sk_user_data(sk, NULL);
	gsk_udp_release(sk->sk_socket);
}

/* Give the bound @sock to the closed slot @udp, and start to receive. */
static void gsk_udp_start(struct gsk_udp *udp, struct socket *sock)
{
	/* Publish the socket before the callback, which reads from it. */
	rcu_assign_pointer(udp->sk, sock->sk);
	gsk_udp_setup(udp, sock);

	/* Process packets that arrived before the callback was set. */
	local_bh_disable();
	gsk_udp_ready(sock->sk);
	local_bh_enable();
}

/* Ensure that the slot *@udp of @brr exists. Return 0 or -ENOMEM. */
static int gsk_udp_need_slot(struct gsk_bearer *brr, struct gsk_udp **udp)
{
	if (*udp)
		return 0;

	/* Pairs with smp_load_acquire() in gsk_udp_backlog(). */
	smp_store_release(udp, gsk_udp_alloc(brr, udp == &brr->mcast_sock));
	return *udp ? 0 : -ENOMEM;
}

/* Fill @socks with the @n sockets of an SO_REUSEPORT group for @brr: all, or none. */
static int gsk_udp_ucast_sockets(struct gsk_bearer *brr, int ifindex,
				 struct socket **socks, int n)
{
	int i, err;

	for (i = 0; i < n; i++) {
		err = gsk_udp_socket(brr, &brr->addr, ifindex, &socks[i]);
		if (err)
			goto err_release;
	}

	if (n > 1) {
		err = gsk_udp_steer(socks[0]->sk, n);
		if (err)
			goto err_release;
	}
	return 0;

err_release:
	while (i--)
		gsk_udp_release(socks[i]);
	return err;
}

/**
 * gsk_udp_ucast_open() - open the unicast sockets of a bearer, or replace them
 * @brr: the bearer, whose address and state are set
 * @ifindex: the device to which the sockets are bound, or 0. If @brr has sockets
 *	already, this must be another device than theirs
 * @extack: gets the reason for a failure; may be NULL
 *
 * Context: under cfg_lock; may sleep.
 * Return: 0, or a negative errno. The previous sockets then remain, and so does the
 * guard, which gsk_udp_unguard() releases.
 */
int gsk_udp_ucast_open(struct gsk_bearer *brr, int ifindex,
		       struct netlink_ext_ack *extack)
{
	struct socket *socks[GSK_UDP_SOCKS_MAX];
	int n = gsk_udp_n_socks(brr->gn->net);
	int i, err;

	lockdep_assert_held(&brr->gn->cfg_lock);
	for (i = 0; i < n; i++) {
		err = gsk_udp_need_slot(brr, &brr->ucast_socks[i]);
		if (err)
			return err;
	}

	err = gsk_udp_guard(brr);
	if (!err)
		err = gsk_udp_ucast_sockets(brr, ifindex, socks, n);
	if (err) {
		gsk_udp_explain(err, extack);
		return err;
	}

	/* A replacement does not clear @tx_sk, since the bearer would then seem unused. */
	rcu_assign_pointer(brr->tx_sk, socks[0]->sk);
	for (i = 0; i < GSK_UDP_SOCKS_MAX; i++)
		gsk_udp_close(brr->ucast_socks[i]);

	for (i = 0; i < n; i++) {
		struct gsk_udp *udp = brr->ucast_socks[i];

		WRITE_ONCE(udp->rx.local_hash, gsk_addr_hash(&brr->addr));
		WRITE_ONCE(udp->shares, n > 1);
		gsk_udp_start(udp, socks[i]);
	}
	return 0;
}

/* Close the unicast sockets of @brr, if it has any. */
void gsk_udp_ucast_close(struct gsk_bearer *brr)
{
	int i;

	RCU_INIT_POINTER(brr->tx_sk, NULL);
	for (i = 0; i < GSK_UDP_SOCKS_MAX; i++)
		gsk_udp_close(brr->ucast_socks[i]);
}

bool gsk_udp_mcast_is_open(const struct gsk_bearer *brr)
{
	return gsk_udp_sk(brr->mcast_sock);
}

/* Close the discovery socket of @brr, if it has one. */
void gsk_udp_mcast_close(struct gsk_bearer *brr)
{
	gsk_udp_close(brr->mcast_sock);
}

/* Return true if a bearer runs discovery on the same device, family and port. */
static bool gsk_udp_mcast_in_use(const struct gsk_bearer *brr, int ifindex)
{
	int i;

	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		const struct gsk_bearer *other = &brr->gn->bearers->bearer[i];

		if (gsk_udp_mcast_is_open(other) &&
		    other->guard == brr->guard && other->ifindex == ifindex &&
		    other->addr.family == brr->addr.family)
			return true;
	}
	return false;
}

/*
 * Open the discovery socket of @brr, which has its unicast sockets, and join its
 * multicast group on @ifindex.
 */
int gsk_udp_mcast_open(struct gsk_bearer *brr, int ifindex,
		       struct netlink_ext_ack *extack)
{
	struct gsk_addr group;
	struct socket *sock;
	int err;

	if (!ifindex) {
		NL_SET_ERR_MSG(extack, "no device has this address");
		return -EADDRNOTAVAIL;
	}

	WRITE_ONCE(brr->ifindex, ifindex);
	if (gsk_udp_mcast_in_use(brr, ifindex)) {
		NL_SET_ERR_MSG(extack, "another bearer already uses this "
				       "device and port for discovery");
		return -EADDRINUSE;
	}

	err = gsk_udp_need_slot(brr, &brr->mcast_sock);
	if (err)
		return err;

	gsk_mcast_addr(brr, &group);
	err = gsk_udp_socket(brr, &group, ifindex, &sock);
	if (err) {
		gsk_udp_explain(err, extack);
		return err;
	}
	gsk_udp_start(brr->mcast_sock, sock);

	err = gsk_mcast_join(brr, gsk_udp_sk(brr->ucast_socks[0])->sk_socket,
			     sock);
	if (err) {
		NL_SET_ERR_MSG(extack, "cannot join the multicast group");
		gsk_udp_mcast_close(brr);
	}
	return err;
}
