// SPDX-License-Identifier: GPL-2.0
/*
 * Per-peer transmit queues. The segments of an outgoing datagram are valid only
 * under gn->lock, so they are copied into page fragments there, once for all
 * destinations. Consecutive datagrams of equal size to one peer are merged into
 * a GSO packet that references those pages, and that is segmented by the device
 * or not at all. Packets are sent without gn->lock, and by one CPU at a time
 * for each peer, which preserves their order.
 *
 * A datagram that names a key first passes through the node's seal queue. One
 * CPU at a time seals these datagrams without gn->lock, and only then adds them
 * to the transmit queues, which thus never hold one that is not ready to leave.
 *
 * Both kinds of queue keep the bulk traffic class apart, and serve it last. So
 * the order is preserved within each class.
 *
 * There is no backpressure from the IP stack: the send windows of the streams
 * limit the data in flight. A full queue drops datagrams, and retransmission
 * recovers them.
 *
 * A run is consecutive datagrams with the same length and destinations, which
 * are copied back to back and queued together.
 *
 * The budget is the number of datagrams that may still be sent before @tx_work
 * takes over. In softirqs, all nodes on a CPU share one for each round
 * (budget.h).
 */
/* On PREEMPT_RT kernels, local_lock.h needs spinlock.h but may not include it. */
#include <linux/spinlock.h>
#include <linux/local_lock.h>
#include <linux/jhash.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <linux/user_namespace.h>
#include <net/sock.h>
#include "core/buf.h"
#include "transport/addr.h"
#include "transport/seal.h"
#include "transport/srcaddr.h"
#include "transport/txqueue.h"
#include "transport/udp_tx.h"

/* Maximum truesize of one transmit queue, in bytes, for each class. */
#define GSK_TXQ_MAX (8 << 20)
/* Queue size above which best-effort messages (no send window) are dropped. */
#define GSK_TXQ_LOSSY (128 << 10)
/* Maximum number of datagrams sent with softirqs off; @tx_work sends the rest. */
#define GSK_TX_BURST 256
/* The same for sealing, where a datagram counts once for each GSK_SEAL_UNIT bytes. */
#define GSK_SEAL_BURST 128
#define GSK_SEAL_UNIT 512
/* MTU before the first route lookup: Ethernet, less IPv6 and UDP headers. */
#define GSK_MTU_INIT (1500 - 48)
/* A packet's first datagram goes into the linear area if it is no longer than this. */
#define GSK_LINEAR_MAX 256
#define GSK_DGRAM_FRAGS DIV_ROUND_UP(GPE_DGRAM_MAX, PAGE_SIZE)
/* Bursts after which gsk_tx_drain() gives up. */
#define GSK_DRAIN_BURSTS 16
/* Minimum number of datagrams that a tick of the timer may send. */
#define GSK_HB_RESERVE_MIN 64U

/**
 * struct gsk_dgram - a datagram that is being queued
 * @send: the engine's action; NULL once the datagram is in the seal queue
 * @len: length in bytes, including the authentication tag, if any
 * @run: number of further datagrams of that length behind it in its only page
 * @lossy: see struct gsk_skb_cb
 * @probe: likewise
 * @bulk: likewise
 * @port_probe: likewise
 * @stream: it has GPE_CLEAR_MCAST
 * @mcast: see struct gpe_act_send
 * @to: likewise; in the seal queue, the paths follow this structure
 * @link: entry in the seal queue
 * @peers_gen: gn->peers_gen when the datagram entered the seal queue
 * @n_frags: number of page fragments; 0 until the datagram has been copied
 * @off: offset of each fragment in its page
 * @page: referenced; all fragments but the last have PAGE_SIZE bytes
 */
struct gsk_dgram {
	const struct gpe_act_send *send;
	u32 len;
	u32 run;
	bool lossy;
	bool probe;
	bool bulk;
	bool port_probe;
	bool stream;
	bool mcast;
	struct gpe_dests to;
	struct list_head link;
	u32 peers_gen;
	u32 n_frags;
	u32 off[GSK_DGRAM_FRAGS];
	struct page *page[GSK_DGRAM_FRAGS];
};

static void gsk_dgram_put_pages(struct gsk_dgram *dg)
{
	while (dg->n_frags)
		put_page(dg->page[--dg->n_frags]);
}

/* Renew the softirq transmit budget this often, even if no task sends. */
#define GSK_BUDGET_ROUND_MAX (HZ / 50)

/**
 * struct gsk_tx_cpu - per-CPU transmit state
 * @lock: protects @round and each node's struct gsk_budget on this CPU. On
 *	PREEMPT_RT, disabling softirqs does not exclude other tasks
 * @round: the current budget round
 */
struct gsk_tx_cpu {
	local_lock_t lock;
	struct gsk_budget_round round;
};

static DEFINE_PER_CPU(struct gsk_tx_cpu, gsk_tx_cpu) = {
	.lock = INIT_LOCAL_LOCK(lock),
};

/* Raise the node's softirq budget on this CPU to at least @floor, and return it. */
static int gsk_tx_budget(struct gsk_bearers *b, int floor)
{
	struct gsk_budget *budget;
	struct gsk_budget_round *round;
	int left;

	local_lock(&gsk_tx_cpu.lock);
	round = this_cpu_ptr(&gsk_tx_cpu.round);
	budget = this_cpu_ptr(b->budget);
	if (jiffies - round->start > GSK_BUDGET_ROUND_MAX)
		gsk_budget_round_next(round, jiffies);
	left = max(gsk_budget_left(round, budget), floor);
	budget->left = left;
	local_unlock(&gsk_tx_cpu.lock);
	return left;
}

static void gsk_tx_budget_set(struct gsk_bearers *b, int left)
{
	local_lock(&gsk_tx_cpu.lock);
	this_cpu_write(b->budget->left, left);
	local_unlock(&gsk_tx_cpu.lock);
}

/* Renew the softirq transmit budgets of this CPU, since a task has run. */
static void gsk_tx_new_round(void)
{
	if (!this_cpu_read(gsk_tx_cpu.round.nodes))
		return;
	local_bh_disable();
	local_lock(&gsk_tx_cpu.lock);
	gsk_budget_round_next(this_cpu_ptr(&gsk_tx_cpu.round), jiffies);
	local_unlock(&gsk_tx_cpu.lock);
	local_bh_enable();
}

/*
 * Reserve budget for one heartbeat to each peer, even if the node's share is
 * exhausted, or a busy node could be taken for failed. Nodes of other user
 * namespaces get no reserve, since any user can create thousands of them.
 * Called from the timer's softirq.
 */
void gsk_tx_reserve_hb(struct gsk_net *gn)
{
	int heartbeats = 0;

	if (gn->net->user_ns == &init_user_ns)
		heartbeats = max(GSK_HB_RESERVE_MIN, gsk_n_peers(gn->bearers));
	gsk_tx_budget(gn->bearers, heartbeats);
}

static void gsk_peer_init(struct gsk_peer *peer)
{
	skb_queue_head_init(&peer->queue);
	__skb_queue_head_init(&peer->bulk_queue);
	spin_lock_init(&peer->tx_lock);
}

static void gsk_tx_work(struct work_struct *work)
{
	struct gsk_bearers *b = container_of(work, struct gsk_bearers, tx_work);

	gsk_fallback_postpone(&b->tx_fallback);
	gsk_tx_flush(b->bearer[0].gn, false);
}

/* A fallback limits its own share of the processor, so it has the budget of a task. */
static void gsk_tx_fallback(struct gsk_fallback *fallback)
{
	struct gsk_bearers *b =
		container_of(fallback, struct gsk_bearers, tx_fallback);

	gsk_tx_flush(b->bearer[0].gn, false);
}

/* Leave the datagrams that exceed a budget to the worker. */
static void gsk_tx_defer(struct gsk_bearers *b)
{
	queue_work(gsk_wq, &b->tx_work);
	gsk_fallback_arm(&b->tx_fallback);
}

/* Allocate the bearer and peer tables. */
struct gsk_bearers *gsk_bearers_new(struct gsk_net *gn)
{
	struct gsk_bearers *b =
		kvzalloc(sizeof(*b), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	int i;

	if (!b)
		return NULL;

	b->budget = alloc_percpu_gfp(struct gsk_budget, GFP_KERNEL_ACCOUNT);
	if (!b->budget) {
		kvfree(b);
		return NULL;
	}

	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		struct gsk_bearer *brr = &b->bearer[i];

		brr->gn = gn;
		INIT_KFIFO(brr->discovered);
		gsk_peer_init(&brr->mcast_peer);
	}

	spin_lock_init(&b->sealq.lock);
	spin_lock_init(&b->sealq.seal_lock);
	INIT_LIST_HEAD(&b->sealq.list);
	INIT_LIST_HEAD(&b->sealq.bulk);
	INIT_WORK(&b->tx_work, gsk_tx_work);
	gsk_fallback_setup(&b->tx_fallback, gn->net, gsk_tx_fallback);
	INIT_KFIFO(b->faults);
	INIT_KFIFO(b->candidates);
	/* Sample one rejected datagram per ms on average, in bursts of 20. */
	ratelimit_state_init(&b->rejected_ratelimit, msecs_to_jiffies(20), 20);
	ratelimit_set_flags(&b->rejected_ratelimit, RATELIMIT_MSG_ON_RELEASE);
	return b;
}

/* Add a slot for a peer, here and in the engine. Return false if out of memory. */
bool gsk_peer_alloc(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	size_t table_size = gpe_paths_need(gn->node, b->n_peers);
	struct gsk_peer *peer;

	lockdep_assert_held(&gn->cfg_lock);
	peer = kzalloc(sizeof(*peer), GFP_KERNEL_ACCOUNT);
	if (!peer)
		return false;

	/* The engine cannot sleep to enlarge its table of paths. */
	if (table_size) {
		void *table = kvzalloc(table_size, GFP_KERNEL_ACCOUNT);

		if (!table) {
			kfree(peer);
			return false;
		}

		spin_lock_bh(&gn->lock);
		gpe_paths_grow(gn->node, b->n_peers, table);
		spin_unlock_bh(&gn->lock);
	}

	gsk_peer_init(peer);
	peer->path = b->n_peers;
	b->peer[peer->path] = peer;
	/* Pairs with smp_load_acquire() in gsk_n_peers(). */
	smp_store_release(&b->n_peers, peer->path + 1);
	return true;
}

/* Wait for any CPU that is sealing. */
static void gsk_sealq_quiesce(struct gsk_sealq *q)
{
	spin_lock_bh(&q->seal_lock);
	spin_unlock_bh(&q->seal_lock);
}

/* Wait for any CPU that is transmitting to @peer, and release its cached routes. */
static void gsk_peer_quiesce(struct gsk_peer *peer)
{
	spin_lock_bh(&peer->tx_lock);
	dst_cache_reset_now(&peer->dst_cache);
	spin_unlock_bh(&peer->tx_lock);
}

/*
 * Free the slot of @peer. On return, no CPU queues or sends a packet for the
 * peer, or attributes a received packet to it. A grace period would achieve the
 * same, but would delay other namespaces: this runs in netlink requests and in
 * namespace exit, both of which are serialised.
 */
void gsk_peer_retire(struct gsk_net *gn, struct gsk_peer *peer)
{
	struct sk_buff_head list;

	hash_del_rcu(&peer->hash);
	hash_del_rcu(&peer->ip_hash);
	spin_lock_bh(&gn->lock);
	WRITE_ONCE(peer->used, false);
	/* Pairs with smp_load_acquire() in gsk_udp_packet(). */
	smp_store_release(&gn->peers_gen, gn->peers_gen + 1);
	spin_unlock_bh(&gn->lock);

	/* A CPU that starts to seal after this drops the older datagrams. */
	gsk_sealq_quiesce(&gn->bearers->sealq);

	__skb_queue_head_init(&list);
	spin_lock_bh(&peer->queue.lock);
	skb_queue_splice_init(&peer->queue, &list);
	skb_queue_splice_init(&peer->bulk_queue, &list);
	WRITE_ONCE(peer->queue_bytes, 0);
	peer->bulk_bytes = 0;
	spin_unlock_bh(&peer->queue.lock);
	__skb_queue_purge(&list);

	/* A CPU that starts to transmit after this finds the queue empty. */
	gsk_peer_quiesce(peer);
	dst_cache_destroy(&peer->dst_cache);
	memset(&peer->dst_cache, 0, sizeof(peer->dst_cache));
	WRITE_ONCE(peer->brr, NULL);
}

/* Apply gsk_peer_quiesce() to all peers. Return true if any has packets, and defer those. */
bool gsk_peers_quiesce(struct gsk_bearers *b)
{
	struct gsk_peer *peer;
	bool any = false;

	gsk_for_each_peer(peer, b) {
		gsk_peer_quiesce(peer);
		if (!READ_ONCE(peer->queue_bytes))
			continue;
		set_bit(peer->path, b->tx_deferred);
		any = true;
	}
	return any;
}

/* Publish a peer slot whose address is new, and keep its counters. May sleep. */
void gsk_peer_publish(struct gsk_peer *peer)
{
	/* If this fails the cache stays empty, and each burst looks up its route. */
	dst_cache_init(&peer->dst_cache, GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	peer->flow_hash =
		jhash_1word(gsk_addr_key(&peer->addr), get_random_u32());
	peer->mtu = GSK_MTU_INIT;
	peer->route_mtu = GSK_MTU_INIT;
	peer->no_gso = false;
	WRITE_ONCE(peer->bulk_port_until, 0);
	/* Pairs with smp_load_acquire() in gsk_peer_find(). */
	smp_store_release(&peer->used, true);
}

/* Initialise and publish a peer slot whose address is already set. May sleep. */
void gsk_peer_reset(struct gsk_peer *peer)
{
	memset_startat(peer, 0, no_gso);
	gsk_peer_publish(peer);
}

/*
 * Free @b, which may be NULL. If it was in use, this must follow
 * gsk_bearer_exit(), a grace period and gsk_udp_exit(), since receiving can
 * send.
 */
void gsk_bearers_free(struct gsk_bearers *b)
{
	struct gsk_dgram *dg, *next;
	struct gsk_peer *peer;

	if (!b)
		return;

	cancel_work_sync(&b->tx_work);
	list_splice(&b->sealq.bulk, &b->sealq.list);
	list_for_each_entry_safe(dg, next, &b->sealq.list, link) {
		gsk_dgram_put_pages(dg);
		kfree(dg);
	}
	if (b->tx_frag.page)
		put_page(b->tx_frag.page);

	gsk_for_each_peer(peer, b)
		kfree(peer);
	gsk_keys_free(&b->keys);
	free_percpu(b->budget);
	kvfree(b);
}

/* ---- from datagrams to packets ---- */

/* Copy @len bytes from offset @at of the datagram: its header, then its segments. */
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
		if (likely(!send->relayed))
			gsk_buf_copy(seg->buf, seg->off + at, dst, n);
		else if (gsk_skb_reader_copy(seg->buf, seg->off + at, dst, n))
			break;
		dst += n;
		len -= n;
		at = 0;
	}

	/* The rest is padding, or room for the tag. */
	if (len)
		memset(dst, 0, len);
}

/*
 * Copy the datagram into page fragments, unless that has been done. Return false
 * if out of memory.
 */
static bool gsk_dgram_to_pages(struct gsk_bearers *b, struct gsk_dgram *dg)
{
	struct page_frag *pf = &b->tx_frag;
	u32 at, n;

	if (dg->n_frags)
		return true;

	for (at = 0; at < dg->len; at += n) {
		n = min_t(u32, dg->len - at, PAGE_SIZE);
		if (!skb_page_frag_refill(n, pf, GFP_ATOMIC | __GFP_NOWARN)) {
			gsk_dgram_put_pages(dg);
			return false;
		}
		gsk_dgram_copy(dg->send, at,
			       page_address(pf->page) + pf->offset, n);

		get_page(pf->page);
		dg->page[dg->n_frags] = pf->page;
		dg->off[dg->n_frags++] = pf->offset;
		pf->offset += n;
	}
	return true;
}

static u8 *gsk_dgram_frag(const struct gsk_dgram *dg, u32 i)
{
	return page_address(dg->page[i]) + dg->off[i];
}

/* Append the datagram's fragments to @skb. Return false if they do not fit. */
static bool gsk_dgram_append(const struct gsk_dgram *dg, struct sk_buff *skb)
{
	u32 len = dg->len, i, n;
	int nr = skb_shinfo(skb)->nr_frags;

	if (nr + dg->n_frags > MAX_SKB_FRAGS)
		return false;

	for (i = 0; i < dg->n_frags; i++, len -= n) {
		n = min_t(u32, len, PAGE_SIZE);
		if (skb_can_coalesce(skb, nr, dg->page[i], dg->off[i])) {
			skb_coalesce_rx_frag(skb, nr - 1, n, n);
			continue;
		}
		get_page(dg->page[i]);
		skb_add_rx_frag(skb, nr++, dg->page[i], dg->off[i], n, n);
	}

	/* Packets to other peers share these pages. */
	skb_shinfo(skb)->flags |= SKBFL_SHARED_FRAG;
	return true;
}

/* Return true if @dg can become the next segment of the packet @skb to @peer. */
static bool gsk_gso_can_append(const struct gsk_peer *peer,
			       const struct sk_buff *skb,
			       const struct gsk_dgram *dg)
{
	const struct gsk_skb_cb *cb = gsk_skb_cb(skb);

	/* A best-effort packet may be dropped as a whole. */
	if (cb->lossy != dg->lossy)
		return false;

	/* A probe of the bulk port may have another source port than the data. */
	if (cb->port_probe || dg->port_probe)
		return false;

	/* All segments have one size, except that the last may be shorter. */
	if (dg->len > cb->gso_size || skb->len != cb->gso_size * cb->gso_segs)
		return false;

	if (cb->gso_segs >= GSK_GSO_MAX_SEGS ||
	    skb->len + dg->len > GSK_GSO_MAX_SIZE)
		return false;

	return !READ_ONCE(peer->no_gso) &&
	       cb->gso_size <= READ_ONCE(peer->route_mtu);
}

static struct sk_buff *gsk_dgram_new_skb(struct gsk_bearers *b,
					 struct gsk_dgram *dg)
{
	u32 len = dg->len;
	bool linear = len <= GSK_LINEAR_MAX;
	struct sk_buff *skb;

	if (!linear && !gsk_dgram_to_pages(b, dg))
		return NULL;

	skb = alloc_skb(GSK_HEADROOM + (linear ? len : 0),
			GFP_ATOMIC | __GFP_NOWARN);
	if (!skb)
		return NULL;
	skb_reserve(skb, GSK_HEADROOM);

	if (!linear)
		gsk_dgram_append(dg, skb);
	else if (dg->n_frags)
		skb_put_data(skb, gsk_dgram_frag(dg, 0), len);
	else
		gsk_dgram_copy(dg->send, 0, skb_put(skb, len), len);

	gsk_skb_cb(skb)->gso_size = len;
	gsk_skb_cb(skb)->gso_segs = 1;
	gsk_skb_cb(skb)->lossy = dg->lossy;
	gsk_skb_cb(skb)->probe = dg->probe;
	gsk_skb_cb(skb)->bulk = dg->bulk;
	gsk_skb_cb(skb)->port_probe = dg->port_probe;
	return skb;
}

/*
 * Return true if a queue of @bytes, of which @bulk_bytes are in the bulk class, has no
 * room for a datagram of this kind.
 */
static bool gsk_txq_full(u32 bytes, u32 bulk_bytes, bool bulk, bool lossy)
{
	if (bulk)
		return bulk_bytes > GSK_TXQ_MAX;
	return bytes > bulk_bytes + (lossy ? GSK_TXQ_LOSSY : GSK_TXQ_MAX);
}

static struct sk_buff_head *gsk_peer_queue(struct gsk_peer *peer, bool bulk)
{
	return bulk ? &peer->bulk_queue : &peer->queue;
}

/* Add @delta bytes to the size of a queue of @peer, whose lock is held. */
static void gsk_peer_account(struct gsk_peer *peer, bool bulk, int delta)
{
	WRITE_ONCE(peer->queue_bytes, peer->queue_bytes + delta);
	if (bulk)
		peer->bulk_bytes += delta;
}

/* Add @dg to the last packet of @peer, or to a new one. Return false if it is dropped. */
static bool __gsk_peer_enqueue(struct gsk_bearers *b, struct gsk_peer *peer,
			       struct gsk_dgram *dg)
{
	struct sk_buff_head *queue = gsk_peer_queue(peer, dg->bulk);
	struct sk_buff *skb = skb_peek_tail(queue);

	if (gsk_txq_full(peer->queue_bytes, peer->bulk_bytes, dg->bulk,
			 dg->lossy))
		return false;

	if (skb && gsk_gso_can_append(peer, skb, dg)) {
		u32 old_size = skb->truesize;

		if (!gsk_dgram_to_pages(b, dg))
			return false;
		if (gsk_dgram_append(dg, skb)) {
			gsk_skb_cb(skb)->gso_segs++;
			gsk_peer_account(peer, dg->bulk,
					 skb->truesize - old_size);
			return true;
		}
	}

	skb = gsk_dgram_new_skb(b, dg);
	if (!skb)
		return false;
	__skb_queue_tail(queue, skb);
	gsk_peer_account(peer, dg->bulk, skb->truesize);
	return true;
}

/*
 * The last packet of @peer ends with @dg. Extend it by up to @n datagrams of the run
 * of @dg, and return their number.
 */
static u32 gsk_gso_extend(struct gsk_peer *peer, const struct gsk_dgram *dg,
			  u32 n)
{
	struct sk_buff *skb = skb_peek_tail(gsk_peer_queue(peer, dg->bulk));
	struct gsk_skb_cb *cb = gsk_skb_cb(skb);

	if (!n || !gsk_gso_can_append(peer, skb, dg))
		return 0;

	n = min3(n, GSK_GSO_MAX_SEGS - cb->gso_segs,
		 (GSK_GSO_MAX_SIZE - skb->len) / dg->len);
	skb_coalesce_rx_frag(skb, skb_shinfo(skb)->nr_frags - 1, n * dg->len,
			     n * dg->len);
	cb->gso_segs += n;
	gsk_peer_account(peer, dg->bulk, n * dg->len);
	return n;
}

/* Add @dg and its run to the peer's queue. Count drops; false if all were dropped. */
static bool gsk_peer_enqueue(struct gsk_bearers *b, struct gsk_peer *peer,
			     struct gsk_dgram *dg)
{
	u32 total = 1 + dg->run;
	u32 done = 0;

	spin_lock(&peer->queue.lock);
	while (done < total) {
		u32 n;

		if (!__gsk_peer_enqueue(b, peer, dg))
			break;
		n = 1 + gsk_gso_extend(peer, dg, total - done - 1);
		done += n;

		/* Let @dg describe the next datagram of its run. */
		if (dg->run)
			dg->off[0] += n * dg->len;
	}
	spin_unlock(&peer->queue.lock);

	/* Rewind it for the next destination. */
	if (dg->run)
		dg->off[0] -= done * dg->len;

	if (done < total)
		atomic64_add(total - done, &peer->tx_drops);
	return done > 0;
}

/*
 * Queue the datagram for the multicast group of each discovering bearer. Items of a
 * stream take only the first one that can send.
 */
static void gsk_tx_mcast(struct gsk_bearers *b, struct gsk_dgram *dg)
{
	int i;

	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		struct gsk_peer *group = &b->bearer[i].mcast_peer;

		if (!READ_ONCE(group->used))
			continue;

		if (gsk_peer_enqueue(b, group, dg))
			/* Pairs with xchg() of mcast_pending. */
			smp_store_release(&b->mcast_pending, 1);

		if (dg->stream && !READ_ONCE(group->unreachable) &&
		    READ_ONCE(b->bearer[i].state) == GSOCK_BEARER_STATE_READY)
			return;
	}
}

/*
 * Queue the datagram for each destination. Add the paths that have taken it
 * to @paths, in which no other CPU sets bits.
 */
static void gsk_dgram_enqueue(struct gsk_bearers *b, struct gsk_dgram *dg,
			      unsigned long *paths)
{
	u32 i;

	if (dg->mcast)
		gsk_tx_mcast(b, dg);

	for (i = 0; i < dg->to.n; i++) {
		struct gsk_peer *peer = b->peer[dg->to.path[i]];
		unsigned long *word = paths + BIT_WORD(peer->path);

		if (!READ_ONCE(peer->used) || !gsk_peer_enqueue(b, peer, dg))
			continue;

		/*
		 * Pairs with xchg() in gsk_tx_flush(): the CPU that clears a bit
		 * sees the packet. A race may set cleared bits again, which only
		 * costs a check of an empty queue.
		 */
		smp_store_release(word,
				  READ_ONCE(*word) | BIT_MASK(peer->path));
	}
}

/* Return the GPE_CLEAR_* flags of a datagram. */
static u8 gsk_send_flags(const struct gpe_act_send *send)
{
	return ((const struct gpe_w_clear *)send->hdr)->flags;
}

static void gsk_dgram_init(struct gsk_dgram *dg,
			   const struct gpe_act_send *send)
{
	/* Clearing the arrays too would slow down every datagram. */
	dg->send = send;
	dg->len = send->len;
	dg->lossy = send->lossy;
	/* A probe of the path MTU has padding, and no payload. */
	dg->probe = send->pad && !send->n_segs;
	dg->bulk = gsk_send_flags(send) & GPE_CLEAR_BULK;
	dg->port_probe = send->port_probe;
	dg->stream = gsk_send_flags(send) & GPE_CLEAR_MCAST;
	dg->mcast = send->mcast;
	dg->to = send->to;
	dg->n_frags = 0;
	dg->run = 0;
}

/* ---- the seal queue ---- */

static void gsk_count_drops(struct gsk_bearers *b, const struct gpe_dests *to)
{
	u32 i;

	for (i = 0; i < to->n; i++)
		atomic64_inc(&b->peer[to->path[i]]->tx_drops);
}

/* Add @delta bytes to the size of a list of @q, whose lock is held. */
static void gsk_sealq_account(struct gsk_sealq *q, bool bulk, int delta)
{
	WRITE_ONCE(q->bytes, q->bytes + delta);
	if (bulk)
		WRITE_ONCE(q->bulk_bytes, q->bulk_bytes + delta);
}

/* Copy a datagram to the seal queue. Return false if it is full or out of memory. */
static bool gsk_sealq_add(struct gsk_net *gn, const struct gpe_act_send *send,
			  u32 key_id)
{
	struct gsk_sealq *q = &gn->bearers->sealq;
	struct gsk_dgram *dg;

	if (gsk_txq_full(READ_ONCE(q->bytes), READ_ONCE(q->bulk_bytes),
			 gsk_send_flags(send) & GPE_CLEAR_BULK, send->lossy))
		return false;

	dg = kmalloc(sizeof(*dg) + send->to.n * sizeof(u16),
		     GFP_ATOMIC | __GFP_NOWARN);
	if (!dg)
		return false;
	gsk_dgram_init(dg, send);
	if (key_id)
		dg->len += GPE_AUTH_TAG_LEN;
	if (WARN_ON_ONCE(dg->len > GPE_DGRAM_MAX) ||
	    !gsk_dgram_to_pages(gn->bearers, dg)) {
		kfree(dg);
		return false;
	}

	dg->send = NULL;
	dg->to.path = memcpy(dg + 1, send->to.path, send->to.n * sizeof(u16));
	dg->peers_gen = gn->peers_gen;

	spin_lock(&q->lock);
	list_add_tail(&dg->link, dg->bulk ? &q->bulk : &q->list);
	gsk_sealq_account(q, dg->bulk, sizeof(*dg) + dg->len);
	spin_unlock(&q->lock);
	return true;
}

/* Seal the datagram if it names a key. Return false if that key has been deleted. */
static bool gsk_dgram_seal(struct gsk_keys *keys, const struct gsk_dgram *dg)
{
	u32 id = gsk_dgram_key_id(gsk_dgram_frag(dg, 0), dg->len), at;
	const struct gsk_key *key = gsk_key_find(keys, id);

	if (!key)
		return !id;

	/* Fragments of one compound page are contiguous. */
	if (dg->page[0] == dg->page[dg->n_frags - 1]) {
		gsk_seal(key, gsk_dgram_frag(dg, 0), dg->len);
		return true;
	}

	/* The cipher needs a contiguous buffer, so seal a copy. */
	for (at = 0; at < dg->len; at += PAGE_SIZE)
		memcpy(keys->linear + at, gsk_dgram_frag(dg, at / PAGE_SIZE),
		       min_t(u32, dg->len - at, PAGE_SIZE));
	gsk_seal(key, keys->linear, dg->len);
	for (at = 0; at < dg->len; at += PAGE_SIZE)
		memcpy(gsk_dgram_frag(dg, at / PAGE_SIZE), keys->linear + at,
		       min_t(u32, dg->len - at, PAGE_SIZE));
	return true;
}

/*
 * Move the next datagram, if any, to the transmit queues, and add their paths
 * to @paths. Return its cost in terms of GSK_SEAL_BURST, or 0.
 */
static int gsk_sealq_next(struct gsk_net *gn, unsigned long *paths)
{
	struct gsk_bearers *b = gn->bearers;
	struct gsk_sealq *q = &b->sealq;
	struct gsk_dgram *dg;
	u32 len;

	lockdep_assert_held(&q->seal_lock);
	spin_lock(&q->lock);
	dg = list_first_entry_or_null(&q->list, struct gsk_dgram, link);
	if (!dg)
		dg = list_first_entry_or_null(&q->bulk, struct gsk_dgram, link);
	spin_unlock(&q->lock);
	if (!dg)
		return 0;
	len = dg->len;

	/* After the removal of a peer, a path may lead to another node. */
	if (dg->peers_gen == READ_ONCE(gn->peers_gen) &&
	    gsk_dgram_seal(&b->keys, dg))
		gsk_dgram_enqueue(b, dg, paths);
	else
		gsk_count_drops(b, &dg->to);

	/* Only now, or a plain datagram could find the queue empty and overtake. */
	spin_lock(&q->lock);
	list_del(&dg->link);
	gsk_sealq_account(q, dg->bulk, -(int)(sizeof(*dg) + len));
	spin_unlock(&q->lock);
	gsk_dgram_put_pages(dg);
	kfree(dg);
	return DIV_ROUND_UP(len, GSK_SEAL_UNIT);
}

/*
 * Seal datagrams within @budget, and leave the rest to @tx_work. Add their paths
 * to @paths, and return the budget used. Called under RCU, with softirqs off.
 */
static int gsk_sealq_flush(struct gsk_net *gn, int budget, unsigned long *paths)
{
	struct gsk_sealq *q = &gn->bearers->sealq;
	int used = 0, cost;

	for (;;) {
		/*
		 * Order this CPU's new datagram before the trylock, and its
		 * unlock before the read of q->bytes. Either this CPU gets the
		 * lock, or the holder sees the datagram after unlocking.
		 */
		smp_mb();
		if (!READ_ONCE(q->bytes))
			return used;

		if (used >= budget) {
			gsk_tx_defer(gn->bearers);
			return used;
		}

		if (!spin_trylock(&q->seal_lock))
			return used;
		do {
			cost = gsk_sealq_next(gn, paths);
			used += cost;
		} while (cost && used < budget);
		spin_unlock(&q->seal_lock);
	}
}

/* ---- queueing and flushing ---- */

/* Return true if @act sends a datagram that can be in one run with @send. */
static bool gsk_act_continues(const struct gpe_act *act,
			      const struct gpe_act_send *send)
{
	return act->type == GPE_ACT_SEND && act->send.len == send->len &&
	       act->send.to.path == send->to.path &&
	       act->send.to.n == send->to.n && act->send.n_segs &&
	       !act->send.lossy &&
	       gsk_send_flags(&act->send) == gsk_send_flags(send) &&
	       !gsk_dgram_key_id(act->send.hdr, act->send.hdr_len);
}

/* Copy @dg, and behind it as many of the @n actions at @next as make a run. */
static void gsk_dgram_gather(struct gsk_bearers *b, struct gsk_dgram *dg,
			     const struct gpe_act *next, u32 n)
{
	struct page_frag *pf = &b->tx_frag;
	u8 *base;

	/* A run consists of reliable data in one page fragment. */
	if (!n || dg->lossy || !dg->send->n_segs)
		return;
	if (dg->len <= GSK_LINEAR_MAX || dg->len > PAGE_SIZE)
		return;
	if (!gsk_dgram_to_pages(b, dg))
		return;

	base = page_address(pf->page);
	for (; dg->run < n; dg->run++, next++) {
		bool fits = pf->offset + dg->len <= pf->size;

		if (!fits || !gsk_act_continues(next, dg->send))
			return;

		gsk_dgram_copy(&next->send, 0, base + pf->offset, dg->len);
		pf->offset += dg->len;
	}
}

/*
 * Queue the datagram of @act for each of its destinations. A full queue drops it. @n
 * actions follow @act; return how many of them were queued with it.
 */
u32 gsk_tx_queue(struct gsk_net *gn, const struct gpe_act *act, u32 n)
{
	const struct gpe_act_send *send = &act->send;
	u32 key_id = gsk_dgram_key_id(send->hdr, send->hdr_len);
	struct gsk_bearers *b = gn->bearers;
	struct gsk_dgram dg;

	lockdep_assert_held(&gn->lock);

	/* A plain datagram does not overtake those that are still to be sealed. */
	if (key_id || READ_ONCE(b->sealq.bytes)) {
		if (!gsk_sealq_add(gn, send, key_id))
			gsk_count_drops(b, &send->to);
		return 0;
	}

	gsk_dgram_init(&dg, send);
	gsk_dgram_gather(b, &dg, act + 1, n);
	gsk_dgram_enqueue(b, &dg, b->tx_pending);
	gsk_dgram_put_pages(&dg);
	return dg.run;
}

static void gsk_peer_drop_list(struct gsk_peer *peer, struct sk_buff_head *list)
{
	struct sk_buff *skb;

	while ((skb = __skb_dequeue(list))) {
		atomic64_add(gsk_skb_cb(skb)->gso_segs, &peer->tx_drops);
		kfree_skb(skb);
	}
}

/* Move packets from the peer's queue to @list until *@budget is exhausted. */
static void gsk_peer_dequeue(struct gsk_peer *peer, struct sk_buff_head *list,
			     int *budget)
{
	struct sk_buff *skb;

	spin_lock(&peer->queue.lock);
	while (*budget > 0 && peer->queue_bytes) {
		bool bulk = skb_queue_empty(&peer->queue);

		skb = __skb_dequeue(gsk_peer_queue(peer, bulk));
		*budget -= gsk_skb_cb(skb)->gso_segs;
		gsk_peer_account(peer, bulk, -(int)skb->truesize);
		__skb_queue_tail(list, skb);
	}
	spin_unlock(&peer->queue.lock);
}

static void gsk_peer_flush(struct gsk_net *gn, struct gsk_peer *peer,
			   int *budget)
{
	struct gsk_bearer *brr;
	struct sk_buff_head list;

	/*
	 * If the trylock fails, the lock holder checks the queue again after
	 * unlocking, or defers it to @tx_work.
	 */
	while (READ_ONCE(peer->queue_bytes) && *budget > 0) {
		if (!spin_trylock(&peer->tx_lock))
			return;

		__skb_queue_head_init(&list);
		gsk_peer_dequeue(peer, &list, budget);
		brr = gsk_srcaddr_select(gn->bearers, peer);
		if (brr && !skb_queue_empty(&list))
			gsk_udp_send(brr, peer, &list);
		gsk_peer_drop_list(peer, &list);
		spin_unlock(&peer->tx_lock);

		/*
		 * Order the unlock before the next read of queue_bytes. Pairs
		 * with the exchange of tx_pending or mcast_pending in
		 * gsk_tx_flush(): either this CPU sees a new packet, or the CPU
		 * that queued the packet finds tx_lock free.
		 */
		smp_mb();
	}
}

/* Flush @paths, of @n, in round-robin order; defer those that may still have packets. */
static void gsk_peers_flush(struct gsk_net *gn, const unsigned long *paths,
			    u32 n, int *budget)
{
	struct gsk_bearers *b = gn->bearers;
	u32 path, start = READ_ONCE(b->tx_rotor);

	for_each_set_bit_wrap(path, paths, n, start) {
		if (*budget > 0) {
			gsk_peer_flush(gn, b->peer[path], budget);
			WRITE_ONCE(b->tx_rotor, path + 1 < n ? path + 1 : 0);
		}
		if (*budget <= 0) {
			/* Ordered before the worker's xchg() by queue_work(). */
			set_bit(path, b->tx_deferred);
			gsk_tx_defer(b);
		}
	}
}

/* Flush the multicast queues. Half of *@budget is left for heartbeats and ACKs. */
static void gsk_mcast_flush(struct gsk_net *gn, int *budget)
{
	struct gsk_bearers *b = gn->bearers;
	int kept = *budget / 2, i;

	*budget -= kept;
	for (i = 0; i < GSK_BEARERS_MAX; i++)
		gsk_peer_flush(gn, &b->bearer[i].mcast_peer, budget);
	if (*budget <= 0) {
		WRITE_ONCE(b->mcast_pending, 1);
		gsk_tx_defer(b);
	}
	*budget += kept;
}

static bool gsk_tx_idle(const struct gsk_bearers *b)
{
	u32 i;

	for (i = 0; i < BITS_TO_LONGS(gsk_n_peers(b)); i++)
		if (READ_ONCE(b->tx_pending[i]) || READ_ONCE(b->tx_deferred[i]))
			return false;
	return !READ_ONCE(b->mcast_pending) && !READ_ONCE(b->sealq.bytes);
}

static noinline void __gsk_tx_flush(struct gsk_net *gn, bool in_bh)
{
	struct gsk_bearers *b = gn->bearers;
	int budget = GSK_TX_BURST, sealed = 0, i;
	DECLARE_BITMAP(paths, GPE_PATHS_MAX);
	u32 words;

	if (in_bh)
		budget = gsk_tx_budget(b, 0);
	if (budget <= 0) {
		gsk_tx_defer(b);
		return;
	}

	bitmap_zero(paths, GPE_PATHS_MAX);
	local_bh_disable();
	rcu_read_lock();

	if (READ_ONCE(b->sealq.bytes))
		sealed =
			gsk_sealq_flush(gn, min(budget, GSK_SEAL_BURST), paths);

	if (xchg(&b->mcast_pending, 0))
		gsk_mcast_flush(gn, &budget);

	words = BITS_TO_LONGS(gsk_n_peers(b));
	for (i = 0; i < words; i++)
		paths[i] |= xchg(&b->tx_pending[i], 0) |
			    xchg(&b->tx_deferred[i], 0);
	gsk_peers_flush(gn, paths, words * BITS_PER_LONG, &budget);

	if (in_bh)
		gsk_tx_budget_set(b, budget - sealed);
	rcu_read_unlock();
	local_bh_enable();
}

/*
 * Send queued packets, within the budget of softirqs if @in_bh, or else that of a task.
 * The caller must not hold gn->lock.
 */
void gsk_tx_flush(struct gsk_net *gn, bool in_bh)
{
	if (!in_bh)
		gsk_tx_new_round();
	if (!gsk_tx_idle(gn->bearers))
		__gsk_tx_flush(gn, in_bh);
}

/*
 * Send all queued packets, the last of which is the GOODBYE that announces this
 * node's departure. Waiting for @tx_work instead would delay the exit of other
 * namespaces. If a queue does not drain, that peer detects a timeout instead.
 */
void gsk_tx_drain(struct gsk_net *gn)
{
	struct gsk_bearers *b = gn->bearers;
	u32 unsealed;
	int bursts;

	gsk_tx_flush(gn, false);
	for (bursts = 0; bursts < GSK_DRAIN_BURSTS; bursts++) {
		gsk_sealq_quiesce(&b->sealq);
		unsealed = READ_ONCE(b->sealq.bytes);
		if (!gsk_peers_quiesce(b) && !unsealed)
			return;
		gsk_tx_flush(gn, false);
		cond_resched();
	}
}
