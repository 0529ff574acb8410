// SPDX-License-Identifier: GPL-2.0
/*
 * Charges for the memory that a receive queue pins beyond what memcg.c has
 * precharged. A socket pins its queued views and up to three that it has
 * passed, and flow control counts none of their member lists. Flow control also
 * counts less for a message than the allocator uses, and ignores the queues of
 * clients. Delivery cannot sleep for a charge, so a worker charges afterwards,
 * at most every 100 ms.
 *
 * Each socket is charged in full, as for a cloned skb, with one cap: the
 * sockets of one payer (user and cgroup) together pay no more than an upper
 * bound for what they pin, see gsk_payer_excess(). Without the cap, n local
 * members that join one by one would pay O(n^3) bytes for the O(n^2) that they
 * share. A payer never pays less than its own sockets pin.
 *
 * A member whose charge fails is evicted. If the next attempt fails too, it loses
 * its queue, and its views once it has left.
 *
 * A view is passed once the socket's cursor is beyond it. The cost of a record is
 * what flow control counts for it. A socket's excess is the memory that it pins
 * beyond its precharge. Queues are in one class if they end at the same record
 * and skip the same views; one is unshared if it has unicasts or skips dropped
 * messages.
 */
#include <linux/list_sort.h>
#include <linux/sizes.h>
#include "member/consumed.h"
#include "member/sock.h"

/* Return true if the cursor has yet to skip one of the ranges in @set. */
static bool gsk_skips_ahead(const struct gsk_rxq *rxq,
			    const struct gsk_ranges *set)
{
	return rxq->cursor &&
	       gsk_ranges_search(set, gsk_rec_pos(rxq->cursor)) < set->n;
}

/* Record what the socket pins in its view_charge, and return the total size. */
static u64 gsk_view_charge_snapshot(struct gsk_sock *gsk)
{
	struct gsk_view_charge *vc = &gsk->view_charge;
	const struct gsk_rxq *rxq = &gsk->rxq;
	u64 bytes = gsk_cost_truesize(rxq->bytes) + rxq->view_bytes;
	int i;

	vc->cost = rxq->bytes;
	vc->view_bytes = rxq->view_bytes;

	/* Find out with which other queues this one shares its records. */
	vc->class.client = gsk->client;
	vc->class.end_pos = rxq->end_pos;
	if (gsk_skips_ahead(rxq, &rxq->coalesced))
		vc->class.coalesced = rxq->coalesced_buf;
	if (rxq->rejoins.n)
		vc->class.port = gsk->port;
	vc->unshared = !list_empty(&rxq->unicast) ||
		       gsk_skips_ahead(rxq, &gsk->dgram.ranges);

	/* Do not charge for the current view, which the engine holds anyway. */
	if (!rxq->attached || rxq->view_bytes)
		vc->passed[0] = rxq->view;
	if (rxq->view_read != rxq->view)
		vc->passed[1] = rxq->view_read;
	vc->passed[2] = rxq->view_read_prev;

	/* The worker uses these views after it has dropped the lock. */
	for (i = 0; i < ARRAY_SIZE(vc->passed); i++) {
		if (!vc->passed[i])
			continue;
		gpe_view_get(vc->passed[i]);
		bytes += gsk_view_truesize(vc->passed[i]);
	}

	return bytes;
}

/* Put the sockets that pin memory, or are charged for it, on @socks. */
static void gsk_view_charge_collect(struct gsk_net *gn, struct gsk_group *grp,
				    struct list_head *socks)
{
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	grp->has_excess = false;
	list_for_each_entry(gsk, &grp->members, group_node) {
		struct gsk_view_charge *vc = &gsk->view_charge;
		u64 bytes;

		memset(vc, 0, sizeof(*vc));
		bytes = gsk->closed ? 0 : gsk_view_charge_snapshot(gsk);
		if (!bytes && !READ_ONCE(gsk->charge.excess))
			continue;

		vc->payer.user = gsk->usage.user;
		vc->payer.quota = gsk->usage.quota;
		vc->payer.memcg = mem_cgroup_from_sk(&gsk->sk);
		vc->precharged =
			min_t(u64, bytes, READ_ONCE(gsk->charge.rcvbuf));
		vc->excess = min_t(u64, bytes - vc->precharged, SZ_1G);
		if (vc->excess)
			grp->has_excess = true;

		sock_hold(&gsk->sk);
		list_add_tail(&vc->node, socks);
	}
}

static int gsk_payer_cmp(const struct gsk_view_charge *a,
			 const struct gsk_view_charge *b)
{
	return memcmp(&a->payer, &b->payer, sizeof(a->payer));
}

/* Order sockets by payer, then by class. */
static int gsk_view_charge_cmp(void *priv, const struct list_head *a,
			       const struct list_head *b)
{
	const struct gsk_view_charge *x = list_entry(a, typeof(*x), node);
	const struct gsk_view_charge *y = list_entry(b, typeof(*y), node);
	int order = gsk_payer_cmp(x, y);

	if (order)
		return order;
	return memcmp(&x->class, &y->class, sizeof(x->class));
}

/* Put @vc's passed views. Return the size of those not yet marked with @gen. */
static u64 gsk_passed_views_put(struct gsk_view_charge *vc, u64 gen)
{
	u64 bytes = 0;
	int i;

	for (i = 0; i < ARRAY_SIZE(vc->passed); i++) {
		struct gpe_view *view = vc->passed[i];

		if (!view)
			continue;
		if (view->host_u64 != gen)
			bytes += gsk_view_truesize(view);
		view->host_u64 = gen;
		gpe_view_put(view);
	}
	return bytes;
}

/*
 * Return an upper bound for what the sockets of one payer pin beyond their
 * precharges. They begin at @first in the sorted list @socks.
 *
 * The queues of one class are suffixes of the same sequence of records, so the
 * longest contains the views of all. A queue does not count the socket's own
 * messages, so it takes the two longest to cover all messages. Different classes
 * may overlap, but cannot exceed the group's @log_cost and @log_view_bytes.
 */
static u64 gsk_payer_excess(struct gsk_net *gn, struct list_head *socks,
			    struct gsk_view_charge *first, u64 log_cost,
			    u64 log_view_bytes)
{
	u64 cost = 0, view_bytes = 0, bytes = 0, precharged = 0;
	u64 max_cost = 0, second_cost = 0, max_view_bytes = 0;
	struct gsk_view_charge *vc = first, *prev = first;

	gn->charge.gen++;
	list_for_each_entry_from(vc, socks, node) {
		if (gsk_payer_cmp(first, vc))
			break;

		/* A new class begins, which has its own longest queues. */
		if (gsk_view_charge_cmp(NULL, &prev->node, &vc->node)) {
			max_cost = 0;
			second_cost = 0;
			max_view_bytes = 0;
		}
		prev = vc;

		/* Sum up the views of the longest queue of each class. */
		if (vc->view_bytes > max_view_bytes) {
			view_bytes += vc->view_bytes - max_view_bytes;
			max_view_bytes = vc->view_bytes;
		}

		/* Sum up the messages of the two longest, and of unshared queues. */
		if (vc->unshared) {
			cost += vc->cost;
		} else if (vc->cost > second_cost) {
			cost += vc->cost - second_cost;
			second_cost = min(vc->cost, max_cost);
			max_cost = max(vc->cost, max_cost);
		}

		bytes += gsk_passed_views_put(vc, gn->charge.gen);
		precharged += vc->precharged;
	}

	bytes += gsk_cost_truesize(min(cost, log_cost)) +
		 min(view_bytes, log_view_bytes);
	return bytes - min(bytes, precharged);
}

/* Sort @socks, and set payer_excess in the first socket of each payer. */
static void gsk_view_charge_cap(struct gsk_net *gn, struct list_head *socks,
				u64 log_cost, u64 log_view_bytes)
{
	struct gsk_view_charge *vc, *prev = NULL;

	list_sort(NULL, socks, gsk_view_charge_cmp);
	list_for_each_entry(vc, socks, node) {
		if (!prev || gsk_payer_cmp(prev, vc))
			vc->payer_excess = gsk_payer_excess(
				gn, socks, vc, log_cost, log_view_bytes);
		prev = vc;
	}
}

/*
 * Drop a batch from the queue of a detached socket whose memory cannot be
 * charged, and finally its views if it has left. The socket reads no more records,
 * so it never sees a gap. Return true if done.
 */
static bool gsk_view_charge_purge(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;
	bool done;

	/* GPE_ACT_GONE reports the loss to a member that has yet to leave. */
	if (gsk->gone && gsk->rxq.len && !gsk->rxq.purged) {
		gsk->rxq.evicted_pending = true;
		/* recvmsg reads the reason and the error without the lock. */
		WRITE_ONCE(gsk->reason, GPE_REASON_OVERRUN);
		WRITE_ONCE(gsk->error, -ECONNRESET);
	}

	if (gsk->rxq.len)
		gsk->rxq.purged = true;
	done = gsk_queue_purge(gsk, GSK_BATCH);
	if (gn->consumed.n)
		gsk_net_schedule_locked(gn);
	if (!done || !gsk->gone)
		return done;

	gsk_sock_put_views(gsk);
	gsk_queue_set_error(gsk);
	gsk_wake_sock(gsk, GSK_WAKE_READ | GSK_WAKE_STATE);
	return true;
}

/*
 * Take one step to free the memory for which the socket could not be charged.
 * Return false if another is needed.
 */
static bool gsk_view_charge_reclaim(struct gsk_sock *gsk)
{
	bool done = true;

	lockdep_assert_held(&gsk->gn->lock);
	if (gsk->closed)
		return true;

	if (gsk->gone || gsk->rxq.overflowed)
		done = gsk_view_charge_purge(gsk);
	else
		gsk_queue_overflow(gsk);

	gsk_view_charge_schedule(gsk->gn, gsk->grp);
	return done;
}

/* Set charge.excess to @bytes. If that fails, evict or purge the socket. */
static void gsk_view_charge_apply(struct gsk_sock *gsk, u32 bytes)
{
	int err = gsk_memcg_charge_excess(gsk, bytes);
	struct gsk_net *gn = gsk->gn;
	bool done = !err;

	while (!done) {
		spin_lock_bh(&gn->lock);
		done = gsk_view_charge_reclaim(gsk);
		spin_unlock_bh(&gn->lock);
		gsk_wake_flush(gn);
		cond_resched();
	}
	cond_resched();
}

/*
 * Distribute each payer's excess over its sockets, and apply only the increases
 * if @raise, else only the decreases. An amount that one socket fails to pay is
 * demanded from the next, which may pin the same memory.
 */
static void gsk_view_charge_distribute(struct list_head *socks, bool raise)
{
	struct gsk_view_charge *vc, *prev = NULL;
	u64 unpaid = 0;

	list_for_each_entry(vc, socks, node) {
		struct gsk_sock *gsk =
			container_of(vc, struct gsk_sock, view_charge);
		u32 bytes, old = READ_ONCE(gsk->charge.excess);

		if (!prev || gsk_payer_cmp(prev, vc))
			unpaid = vc->payer_excess;
		prev = vc;

		bytes = PAGE_ALIGN(min_t(u64, vc->excess, unpaid));
		if (raise) {
			if (bytes > old)
				gsk_view_charge_apply(gsk, bytes);
			/* Count only what the socket has really paid. */
			bytes = READ_ONCE(gsk->charge.excess);
		} else if (bytes < old) {
			gsk_view_charge_apply(gsk, bytes);
		}
		unpaid -= min_t(u64, unpaid, bytes);
	}
}

static void gsk_view_charge_work(struct work_struct *work)
{
	struct gsk_net *gn = container_of(to_delayed_work(work), struct gsk_net,
					  charge.work);
	struct gsk_sock *gsk, *next;
	struct gsk_group *grp;
	LIST_HEAD(groups);

	/* A group that is scheduled again meanwhile waits for the next run. */
	spin_lock_bh(&gn->lock);
	list_splice_init(&gn->charge.groups, &groups);
	while (!list_empty(&groups)) {
		u64 log_cost, log_view_bytes;
		LIST_HEAD(socks);

		grp = list_first_entry(&groups, struct gsk_group, charge_node);
		list_del_init(&grp->charge_node);
		gsk_view_charge_collect(gn, grp, &socks);
		log_cost = grp->log_cost;
		log_view_bytes = grp->view_bytes;
		spin_unlock_bh(&gn->lock);

		gsk_view_charge_cap(gn, &socks, log_cost, log_view_bytes);

		/* Uncharge first, since another socket may need that memory. */
		gsk_view_charge_distribute(&socks, false);
		gsk_view_charge_distribute(&socks, true);

		list_for_each_entry_safe(gsk, next, &socks, view_charge.node)
			sock_put(&gsk->sk);
		cond_resched();
		spin_lock_bh(&gn->lock);
	}
	spin_unlock_bh(&gn->lock);
}

void gsk_view_charge_init(struct gsk_net *gn)
{
	INIT_LIST_HEAD(&gn->charge.groups);
	INIT_DELAYED_WORK(&gn->charge.work, gsk_view_charge_work);
}
