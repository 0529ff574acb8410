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
 * sockets of one payer (user and cgroup) together pay no more than their group
 * pins on this node. Without the cap, n local members that join one by one
 * would pay O(n^3) bytes for the O(n^2) that they share. A payer never pays
 * less than its own sockets pin.
 *
 * A member whose charge fails is evicted. If it has left already, it loses its
 * queue and its views.
 */
#include <linux/list_sort.h>
#include <linux/sizes.h>
#include "member/consumed.h"
#include "member/sock.h"

/* Return the memory of @view, and add it to *@total once per recomputation. */
static u32 gsk_passed_view_size(struct gsk_net *gn, struct gpe_view *view,
				u64 *total)
{
	if (!view)
		return 0;
	if (view->host_u64 != gn->charge.gen)
		*total += gsk_view_truesize(view);
	view->host_u64 = gn->charge.gen;
	return gsk_view_truesize(view);
}

/* Return the memory that the socket pins, and add its passed views to *@total. */
static u64 gsk_pinned_size(struct gsk_sock *gsk, u64 *total)
{
	const struct gsk_rxq *rxq = &gsk->rxq;
	u64 bytes = gsk_cost_truesize(rxq->bytes) + rxq->view_bytes;

	/* Do not charge for the current view, which the engine holds anyway. */
	if (!rxq->attached || rxq->view_bytes)
		bytes += gsk_passed_view_size(gsk->gn, rxq->view, total);
	if (rxq->view_read != rxq->view)
		bytes += gsk_passed_view_size(gsk->gn, rxq->view_read, total);
	return bytes +
	       gsk_passed_view_size(gsk->gn, rxq->view_read_prev, total);
}

/*
 * Put the sockets that pin memory, or are charged for it, on @socks with their
 * full charges. Return the memory that the group pins, each object once.
 */
static u64 gsk_view_charge_collect(struct gsk_net *gn, struct gsk_group *grp,
				   struct list_head *socks)
{
	u64 total = gsk_cost_truesize(grp->log_cost) + grp->view_bytes;
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	gn->charge.gen++;
	grp->has_excess = false;
	list_for_each_entry(gsk, &grp->members, group_node) {
		struct gsk_view_charge *vc = &gsk->view_charge;
		u64 bytes = gsk->closed ? 0 : gsk_pinned_size(gsk, &total);

		if (!bytes && !READ_ONCE(gsk->charge.excess))
			continue;
		vc->payer.user = gsk->usage.user;
		vc->payer.quota = gsk->usage.quota;
		vc->payer.memcg = gsk->sk.sk_memcg;
		vc->precharged =
			min_t(u64, bytes, READ_ONCE(gsk->charge.rcvbuf));
		vc->excess = min_t(u64, bytes - vc->precharged, SZ_1G);
		grp->has_excess |= vc->excess > 0;
		sock_hold(&gsk->sk);
		list_add_tail(&vc->node, socks);
	}
	return total;
}

static int gsk_payer_cmp(void *priv, const struct list_head *a,
			 const struct list_head *b)
{
	return memcmp(&list_entry(a, struct gsk_view_charge, node)->payer,
		      &list_entry(b, struct gsk_view_charge, node)->payer,
		      sizeof_field(struct gsk_view_charge, payer));
}

/* Sort @socks by payer, and cap the excess of each payer by @total. */
static void gsk_view_charge_cap(struct list_head *socks, u64 total)
{
	struct gsk_view_charge *vc, *end;

	list_sort(NULL, socks, gsk_payer_cmp);
	end = list_first_entry(socks, struct gsk_view_charge, node);
	while (!list_entry_is_head(end, socks, node)) {
		u64 unpaid = total;

		vc = end;
		list_for_each_entry_from(end, socks, node) {
			if (gsk_payer_cmp(NULL, &vc->node, &end->node))
				break;
			unpaid -= min_t(u64, unpaid, end->precharged);
		}
		vc->payer_excess = unpaid;
	}
}

/*
 * Drop a batch from the queue of a departed member whose memory cannot be
 * charged, and finally its views. The socket reads no more records, so it never
 * sees a gap. Return true if done.
 */
static bool gsk_view_charge_purge(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;
	bool done;

	if (gsk->rxq.len && !gsk->rxq.purged) {
		gsk->rxq.purged = true;
		gsk->reason = GPE_REASON_OVERRUN;
		gsk->rxq.evicted_pending = true;
		/* recvmsg reads the error without the lock. */
		WRITE_ONCE(gsk->error, -ECONNRESET);
	}
	done = gsk_queue_purge(gsk, GSK_BATCH);
	if (gn->consumed.n)
		gsk_net_schedule_locked(gn);
	if (!done)
		return false;
	gsk_sock_put_views(gsk);
	gsk_queue_set_error(gsk);
	gsk_wake_sock(gsk, GSK_WAKE_READ | GSK_WAKE_STATE);
	return true;
}

/* Set charge.excess to @bytes. If that fails, evict or purge the socket. */
static void gsk_view_charge_apply(struct gsk_sock *gsk, u32 bytes)
{
	bool done = !gsk_memcg_charge_excess(gsk, bytes);
	struct gsk_net *gn = gsk->gn;

	while (!done) {
		spin_lock_bh(&gn->lock);
		/* Evict; GPE_ACT_GONE will then trigger another attempt. */
		if (!gsk->closed && !gsk->gone)
			gsk_queue_overrun(gsk);
		done = gsk->closed || !gsk->gone || gsk_view_charge_purge(gsk);
		if (!gsk->closed && gsk->gone)
			gsk_view_charge_schedule(gn, gsk->grp);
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

		if (!prev || gsk_payer_cmp(NULL, &prev->node, &vc->node))
			unpaid = vc->payer_excess;
		prev = vc;
		bytes = PAGE_ALIGN(min_t(u64, vc->excess, unpaid));
		if (raise ? bytes > old : bytes < old)
			gsk_view_charge_apply(gsk, bytes);
		if (raise)
			bytes = READ_ONCE(gsk->charge.excess);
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
		LIST_HEAD(socks);
		u64 total;

		grp = list_first_entry(&groups, struct gsk_group, charge_node);
		list_del_init(&grp->charge_node);
		total = gsk_view_charge_collect(gn, grp, &socks);
		spin_unlock_bh(&gn->lock);
		gsk_view_charge_cap(&socks, total);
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
