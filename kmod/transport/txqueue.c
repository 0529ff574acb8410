// SPDX-License-Identifier: GPL-2.0
/*
 * Queues of datagrams to peers. The parts of a datagram are valid only under
 * gn->lock. So they are copied there, into pages, once for all peers that get
 * the datagram. Consecutive datagrams of one size to one peer become one packet
 * that refers to these pages; it is cut up as late as possible: by the device,
 * or not at all. Packets are sent without the lock, by one CPU at a time for
 * each peer, so that their order is kept.
 *
 * The network does not say when it is full. The windows of the streams limit
 * how much is under way. A queue at its limit drops datagrams, and the protocol
 * repairs that.
 */
#include <linux/local_lock.h>
#include <linux/slab.h>
#include <linux/user_namespace.h>
#include <net/dst.h>
#include <net/sock.h>
#include "core/buf.h"
#include "transport/srcaddr.h"
#include "transport/txqueue.h"
#include "transport/udp_tx.h"

/* Most memory of packets that wait for one peer, bytes. */
#define GSK_TXQ_MAX (8 << 20)
/* Beyond this, best-effort messages are dropped, since no window limits them. */
#define GSK_TXQ_LOSSY (128 << 10)
/*
 * Most datagrams that are sent in one go, with softirqs off; the worker sends
 * the rest.
 */
#define GSK_TX_BURST 256
/* Before a path is known: an Ethernet frame's worth, less IPv6 and UDP. */
#define GSK_MTU_INIT (1500 - 48)
/*
 * A datagram up to this length is copied into its packet's head, and not into a
 * page, if it begins a packet.
 */
#define GSK_LINEAR_MAX 256
#define GSK_PIECES DIV_ROUND_UP(GPE_DGRAM_MAX, PAGE_SIZE)
/*
 * Most bursts in which a node sends its last datagrams. After that the rest is
 * dropped, and the goodbye with it.
 */
#define GSK_DRAIN_BURSTS 16

/**
 * struct gsk_dgram - a datagram on its way into the queues
 * @send: as the engine gave it
 * @n: its pieces, 0 until it has been copied into pages
 * @piece: the page of each, with a reference; all but the last have PAGE_SIZE bytes
 * @off: where each begins in its page
 */
struct gsk_dgram {
	const struct gpe_act_send *send;
	u32 n;
	u32 off[GSK_PIECES];
	struct page *piece[GSK_PIECES];
};

/*
 * A turn also ends after this time: on a processor where no task runs, none can
 * end it.
 */
#define GSK_BUDGET_ROUND_MAX (HZ / 50)

/**
 * struct gsk_tx_cpu - transmit state of a processor
 * @lock: protects @turn and the struct gsk_budget of each node on this processor;
 *	taken with softirqs off, which alone excludes no task on PREEMPT_RT
 * @turn: the present turn
 */
struct gsk_tx_cpu {
	local_lock_t lock;
	struct gsk_budget_round turn;
};

static DEFINE_PER_CPU(struct gsk_tx_cpu, gsk_tx_cpu) = {
	.lock = INIT_LOCAL_LOCK(lock),
};

/*
 * Returns how many datagrams this node may still send from softirqs of this
 * processor, after it has raised that number to @least.
 */
static int gsk_tx_budget(struct gsk_bearers *b, int least)
{
	struct gsk_budget *share;
	struct gsk_budget_round *turn;
	int left;

	local_lock(&gsk_tx_cpu.lock);
	turn = this_cpu_ptr(&gsk_tx_cpu.turn);
	share = this_cpu_ptr(b->budget);
	if (jiffies - turn->start > GSK_BUDGET_ROUND_MAX)
		gsk_budget_round_next(turn, jiffies);
	left = max(gsk_budget_left(turn, share), least);
	share->left = left;
	local_unlock(&gsk_tx_cpu.lock);
	return left;
}

static void gsk_tx_share_set(struct gsk_bearers *b, int left)
{
	local_lock(&gsk_tx_cpu.lock);
	this_cpu_write(b->budget->left, left);
	local_unlock(&gsk_tx_cpu.lock);
}

/* A task runs on this processor, so softirqs there get a new turn. */
static void gsk_tx_turn(void)
{
	if (!this_cpu_read(gsk_tx_cpu.turn.nodes))
		return;
	local_bh_disable();
	local_lock(&gsk_tx_cpu.lock);
	gsk_budget_round_next(this_cpu_ptr(&gsk_tx_cpu.turn), jiffies);
	local_unlock(&gsk_tx_cpu.lock);
	local_bh_enable();
}

void gsk_tx_reserve_hb(struct gsk_net *gn)
{
	/* One to each peer, even if the share is used up. This is not for nodes
	 * in other user namespaces: any user may make those, with a thousand
	 * nodes.
	 */
	gsk_tx_budget(gn->bearers,
		      gn->net->user_ns == &init_user_ns ? GPE_PATHS_MAX : 0);
}

static void gsk_peer_init(struct gsk_peer *peer)
{
	skb_queue_head_init(&peer->queue);
	spin_lock_init(&peer->tx_lock);
}

static void gsk_tx_work(struct work_struct *work)
{
	struct gsk_bearers *b = container_of(work, struct gsk_bearers, tx_work);

	gsk_tx_flush(b->bearer[0].gn);
}

struct gsk_bearers *gsk_bearers_new(struct gsk_net *gn)
{
	struct gsk_bearers *b = kvzalloc(sizeof(*b),
					 GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	int i;

	if (!b)
		return NULL;
	b->budget = alloc_percpu_gfp(struct gsk_budget, GFP_KERNEL_ACCOUNT);
	if (!b->budget) {
		kvfree(b);
		return NULL;
	}
	for (i = 0; i < GPE_PATHS_MAX; i++)
		gsk_peer_init(&b->peer[i]);
	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		struct gsk_bearer *brr = &b->bearer[i];

		brr->gn = gn;
		brr->mcast_peer.brr = brr;
		gsk_peer_init(&brr->mcast_peer);
	}
	INIT_WORK(&b->tx_work, gsk_tx_work);
	return b;
}

static void gsk_peer_purge(struct gsk_peer *peer)
{
	struct sk_buff_head list;

	__skb_queue_head_init(&list);
	spin_lock_bh(&peer->queue.lock);
	skb_queue_splice_init(&peer->queue, &list);
	WRITE_ONCE(peer->queue_bytes, 0);
	spin_unlock_bh(&peer->queue.lock);
	__skb_queue_purge(&list);
}

/*
 * Waits until a CPU that transmits to the peer now has finished, and gives back
 * the peer's route. This also happens each time a bearer has closed its socket.
 * Without one no route is looked up, so none is left when the namespace ends.
 */
static void gsk_peer_settle(struct gsk_peer *peer)
{
	spin_lock_bh(&peer->tx_lock);
	dst_release(peer->dst);
	peer->dst = NULL;
	spin_unlock_bh(&peer->tx_lock);
}

/*
 * When this returns, no CPU queues a packet for @peer, sends to it, or takes a
 * received packet for one of its own. So the slot may be used again. Waiting
 * for a grace period would do as well, but this runs in netlink requests and at
 * the end of a namespace, and other namespaces wait for both.
 */
void gsk_peer_retire(struct gsk_net *gn, struct gsk_peer *peer)
{
	spin_lock_bh(&gn->lock);
	WRITE_ONCE(peer->used, false);
	/* Pairs with smp_load_acquire() in gsk_udp_packet(). */
	smp_store_release(&gn->peers_gen, gn->peers_gen + 1);
	spin_unlock_bh(&gn->lock);
	gsk_peer_purge(peer);
	/* A CPU that transmits after this finds an empty queue. */
	gsk_peer_settle(peer);
	WRITE_ONCE(peer->brr, NULL);
}

void gsk_peers_wait_tx(struct gsk_bearers *b)
{
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++)
		gsk_peer_settle(&b->peer[i]);
}

void gsk_peer_reset(struct gsk_peer *peer)
{
	peer->mtu = GSK_MTU_INIT;
	peer->route_mtu = GSK_MTU_INIT;
	peer->no_gso = false;
	peer->mtu_clamp = 0;
	peer->src = NULL;
	peer->src_rotor = 0;
	peer->rx_bearers = 0;
	peer->up = false;
	peer->last_rx_down = 0;
	peer->unreachable = false;
	peer->unreachable_reported = false;
	atomic64_set(&peer->tx_packets, 0);
	atomic64_set(&peer->tx_bytes, 0);
	atomic64_set(&peer->tx_drops, 0);
	atomic64_set(&peer->rx_packets, 0);
	atomic64_set(&peer->rx_bytes, 0);
	/* Softirqs may look at the address from here on. */
	smp_store_release(&peer->used, true);
}

void gsk_bearers_free(struct gsk_bearers *b)
{
	int i;

	if (!b)
		return;
	cancel_work_sync(&b->tx_work);
	for (i = 0; i < GPE_PATHS_MAX; i++)
		gsk_peer_purge(&b->peer[i]);
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		gsk_peer_purge(&b->bearer[i].mcast_peer);
	if (b->tx_frag.page)
		put_page(b->tx_frag.page);
	free_percpu(b->budget);
	kvfree(b);
}

/* ---- transmit ---- */

/* Copies @len bytes of a datagram from @at on. */
static void gsk_dgram_copy(const struct gpe_act_send *send, u32 at, u8 *dst,
			   u32 len)
{
	u32 i, n;

	if (at < send->hdr_len) {
		n = min_t(u32, len, send->hdr_len - at);
		memcpy(dst, send->hdr + at, n);
		dst += n;
		len -= n;
		at = 0;
	} else {
		at -= send->hdr_len;
	}
	for (i = 0; len && i < send->n_segs; i++) {
		const struct gpe_seg *seg = &send->segs[i];

		if (at >= seg->len) {
			at -= seg->len;
			continue;
		}
		n = min(len, seg->len - at);
		gsk_buf_copy(seg->buf, seg->off + at, dst, n);
		dst += n;
		len -= n;
		at = 0;
	}
	/* The rest is padding. */
	memset(dst, 0, len);
}

/*
 * Copies the datagram into pages, once. They stay until gsk_tx_queue() ends, or
 * as long as a packet refers to them.
 */
static bool gsk_dgram_place(struct gsk_bearers *b, struct gsk_dgram *dg)
{
	struct page_frag *pf = &b->tx_frag;
	u32 at, n;

	if (dg->n)
		return true;
	for (at = 0; at < dg->send->len; at += n) {
		n = min_t(u32, dg->send->len - at, PAGE_SIZE);
		if (!skb_page_frag_refill(n, pf, GFP_ATOMIC | __GFP_NOWARN))
			break;
		gsk_dgram_copy(dg->send, at, page_address(pf->page) + pf->offset, n);
		get_page(pf->page);
		dg->piece[dg->n] = pf->page;
		dg->off[dg->n++] = pf->offset;
		pf->offset += n;
	}
	if (at >= dg->send->len)
		return true;
	while (dg->n)
		put_page(dg->piece[--dg->n]);
	return false;
}

/* Appends the datagram's pages to @skb: false if there is no room. */
static bool gsk_dgram_add(const struct gsk_dgram *dg, struct sk_buff *skb)
{
	u32 len = dg->send->len, i, n;
	int nr = skb_shinfo(skb)->nr_frags;

	if (nr + dg->n > MAX_SKB_FRAGS)
		return false;
	for (i = 0; i < dg->n; i++, len -= n) {
		n = min_t(u32, len, PAGE_SIZE);
		if (skb_can_coalesce(skb, nr, dg->piece[i], dg->off[i])) {
			skb_coalesce_rx_frag(skb, nr - 1, n, n);
			continue;
		}
		get_page(dg->piece[i]);
		skb_add_rx_frag(skb, nr++, dg->piece[i], dg->off[i], n, n);
	}
	/* Packets to other peers refer to the same pages. */
	skb_shinfo(skb)->flags |= SKBFL_SHARED_FRAG;
	return true;
}

/* May a datagram be appended to the packet @skb? */
static bool gsk_gso_can_append(const struct gsk_peer *peer,
			       const struct sk_buff *skb,
			       const struct gpe_act_send *send)
{
	const struct gsk_skb_cb *super = gsk_skb_cb(skb);
	u32 len = send->len;

	return super->lossy == send->lossy && len <= super->gso_size &&
	       skb->len == super->gso_size * super->gso_segs &&
	       super->gso_segs < GSK_GSO_MAX_SEGS &&
	       skb->len + len <= GSK_GSO_MAX_SIZE && !READ_ONCE(peer->no_gso) &&
	       super->gso_size <= READ_ONCE(peer->route_mtu);
}

static struct sk_buff *gsk_skb(struct gsk_bearers *b, struct gsk_dgram *dg)
{
	u32 len = dg->send->len;
	bool linear = len <= GSK_LINEAR_MAX;
	struct sk_buff *skb;

	if (!linear && !gsk_dgram_place(b, dg))
		return NULL;
	skb = alloc_skb(GSK_HEADROOM + (linear ? len : 0),
			GFP_ATOMIC | __GFP_NOWARN);
	if (!skb)
		return NULL;
	skb_reserve(skb, GSK_HEADROOM);
	if (linear)
		gsk_dgram_copy(dg->send, 0, skb_put(skb, len), len);
	else
		gsk_dgram_add(dg, skb);
	gsk_skb_cb(skb)->gso_size = len;
	gsk_skb_cb(skb)->gso_segs = 1;
	gsk_skb_cb(skb)->lossy = dg->send->lossy;
	return skb;
}

static bool gsk_peer_put(struct gsk_bearers *b, struct gsk_peer *peer,
			 struct gsk_dgram *dg)
{
	struct sk_buff *skb = skb_peek_tail(&peer->queue);
	u32 had;

	if (peer->queue_bytes > (dg->send->lossy ? GSK_TXQ_LOSSY : GSK_TXQ_MAX))
		return false;
	if (skb && gsk_gso_can_append(peer, skb, dg->send)) {
		had = skb->truesize;
		if (!gsk_dgram_place(b, dg))
			return false;
		if (gsk_dgram_add(dg, skb)) {
			gsk_skb_cb(skb)->gso_segs++;
			WRITE_ONCE(peer->queue_bytes,
				   peer->queue_bytes + skb->truesize - had);
			return true;
		}
	}
	skb = gsk_skb(b, dg);
	if (!skb)
		return false;
	__skb_queue_tail(&peer->queue, skb);
	WRITE_ONCE(peer->queue_bytes, peer->queue_bytes + skb->truesize);
	return true;
}

/* Puts the datagram into the peer's queue, or counts it as dropped. */
static bool gsk_peer_queue(struct gsk_bearers *b, struct gsk_peer *peer,
			   struct gsk_dgram *dg)
{
	bool put;

	spin_lock(&peer->queue.lock);
	put = gsk_peer_put(b, peer, dg);
	spin_unlock(&peer->queue.lock);
	if (!put)
		atomic64_inc(&peer->tx_drops);
	return put;
}

/* To the multicast group of each bearer that discovers. */
static void gsk_tx_mcast(struct gsk_bearers *b, struct gsk_dgram *dg)
{
	int i;

	for (i = 0; i < GSK_BEARERS_MAX; i++)
		if (READ_ONCE(b->bearer[i].mcast_peer.used) &&
		    gsk_peer_queue(b, &b->bearer[i].mcast_peer, dg))
			/* Pairs with xchg() in gsk_tx_flush(). */
			smp_store_release(&b->mcast_pending, 1);
}

void gsk_tx_queue(struct gsk_net *gn, const struct gpe_act_send *send)
{
	struct gsk_dgram dg = { .send = send };
	struct gsk_bearers *b = gn->bearers;
	u64 paths = send->paths;

	lockdep_assert_held(&gn->lock);
	if (send->mcast)
		gsk_tx_mcast(b, &dg);
	for (; paths; paths &= paths - 1) {
		u32 path = __ffs64(paths);
		struct gsk_peer *peer = &b->peer[path];

		if (READ_ONCE(peer->used) && gsk_peer_queue(b, peer, &dg))
			/* Pairs with xchg() in gsk_tx_flush(): a CPU that takes
			 * the bit finds the packet. If one clears the mask at
			 * the same time, bits may be set again: that costs a
			 * look at an empty queue.
			 */
			atomic64_set_release(&b->tx_pending,
					     atomic64_read(&b->tx_pending) |
						     BIT_ULL(path));
	}
	while (dg.n)
		put_page(dg.piece[--dg.n]);
}

void gsk_peer_set_up(struct gsk_net *gn, u32 path, bool up)
{
	lockdep_assert_held(&gn->lock);
	WRITE_ONCE(gn->bearers->peer[path].up, up);
}

void gsk_peer_clamp_mtu(struct gsk_net *gn, u32 path, u32 mtu)
{
	struct gsk_peer *peer = &gn->bearers->peer[path];

	lockdep_assert_held(&gn->lock);
	WRITE_ONCE(peer->mtu_clamp, mtu);
}

static void gsk_peer_dropped(struct gsk_peer *peer, struct sk_buff_head *list)
{
	struct sk_buff *skb;

	while ((skb = __skb_dequeue(list))) {
		atomic64_add(gsk_skb_cb(skb)->gso_segs, &peer->tx_drops);
		kfree_skb(skb);
	}
}

/* Takes the first packets out of the queue, as far as @budget goes. */
static void gsk_peer_take(struct gsk_peer *peer, struct sk_buff_head *list,
			  int *budget)
{
	struct sk_buff *skb;

	spin_lock(&peer->queue.lock);
	while (*budget > 0 && (skb = __skb_dequeue(&peer->queue))) {
		*budget -= gsk_skb_cb(skb)->gso_segs;
		WRITE_ONCE(peer->queue_bytes,
			   peer->queue_bytes - skb->truesize);
		__skb_queue_tail(list, skb);
	}
	spin_unlock(&peer->queue.lock);
}

static void gsk_peer_flush(struct gsk_net *gn, struct gsk_peer *peer,
			   int *budget)
{
	struct gsk_bearer *brr;
	struct sk_buff_head list;

	/* If the lock is taken, its holder looks at the queue again after
	 * dropping it, or leaves the queue to the worker.
	 */
	while (READ_ONCE(peer->queue_bytes) && *budget > 0) {
		if (!spin_trylock(&peer->tx_lock))
			return;
		__skb_queue_head_init(&list);
		gsk_peer_take(peer, &list, budget);
		brr = gsk_srcaddr_select(gn->bearers, peer);
		if (brr && !skb_queue_empty(&list))
			gsk_udp_send(brr, peer, &list);
		gsk_peer_dropped(peer, &list);
		spin_unlock(&peer->tx_lock);
		/* Pairs with xchg() in gsk_tx_flush(): either a new packet is
		 * seen here, or the CPU that queued it finds the lock free.
		 */
		smp_mb();
	}
}

/*
 * Sends to each peer in turn, beginning after the last one. Returns those that
 * may have more.
 */
static u64 gsk_peers_flush(struct gsk_net *gn, u64 paths, int *budget)
{
	struct gsk_bearers *b = gn->bearers;

	while (paths && *budget > 0) {
		u64 next = paths & (U64_MAX << READ_ONCE(b->tx_rotor));
		u32 path = __ffs64(next ? next : paths);

		gsk_peer_flush(gn, &b->peer[path], budget);
		if (*budget > 0)
			paths &= ~BIT_ULL(path);
		WRITE_ONCE(b->tx_rotor, (path + 1) % GPE_PATHS_MAX);
	}
	return paths;
}

void gsk_tx_flush(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	int budget = GSK_TX_BURST, all, i;
	bool soft = softirq_count();
	u64 paths;

	if (!soft)
		gsk_tx_turn();
	if (!atomic64_read(&b->tx_pending) && !READ_ONCE(b->mcast_pending) &&
	    !atomic64_read(&b->tx_deferred))
		return;
	if (soft)
		budget = gsk_tx_budget(b, 0);
	if (budget <= 0) {
		queue_work(gsk_wq, &b->tx_work);
		return;
	}
	local_bh_disable();
	rcu_read_lock();
	if (xchg(&b->mcast_pending, 0))
		for (i = 0; i < GSK_BEARERS_MAX; i++) {
			/* These are few and small: all are sent at once. */
			all = INT_MAX;
			gsk_peer_flush(gn, &b->bearer[i].mcast_peer, &all);
		}
	paths = atomic64_xchg(&b->tx_pending, 0) |
		atomic64_xchg(&b->tx_deferred, 0);
	paths = gsk_peers_flush(gn, paths, &budget);
	if (soft)
		gsk_tx_share_set(b, budget);
	if (paths) {
		atomic64_or(paths, &b->tx_deferred);
		queue_work(gsk_wq, &b->tx_work);
	}
	rcu_read_unlock();
	local_bh_enable();
}

/*
 * Waits for CPUs that transmit now, then returns the peers whose queues are not
 * empty.
 */
static u64 gsk_peers_waiting(struct gsk_bearers *b)
{
	u64 paths = 0;
	int i;

	for (i = 0; i < GPE_PATHS_MAX; i++) {
		gsk_peer_settle(&b->peer[i]);
		if (READ_ONCE(b->peer[i].queue_bytes))
			paths |= BIT_ULL(i);
	}
	return paths;
}

/*
 * The node's goodbye is the last datagram in the queues. They are sent here and
 * not by @tx_work, since the end of other namespaces waits for the end of this
 * one. If a queue does not become empty, its goodbye is lost: the other nodes
 * then find out by the silence.
 */
void gsk_tx_drain(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	int bursts;
	u64 paths;

	gsk_tx_flush(gn);
	for (bursts = 0; bursts < GSK_DRAIN_BURSTS; bursts++) {
		paths = gsk_peers_waiting(b);
		if (!paths)
			return;
		atomic64_or(paths, &b->tx_deferred);
		gsk_tx_flush(gn);
		cond_resched();
	}
}
