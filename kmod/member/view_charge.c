// SPDX-License-Identifier: GPL-2.0
/*
 * Charges the member lists of old views to sockets that keep them. A list may be
 * large, and all local members of its group share it. A socket keeps the lists of the
 * views in its queue, and up to three of those that it has passed. Views are made where
 * nobody can wait for memory, and before it is known which socket will keep them. So a
 * worker counts afterwards, ten times a second at most.
 *
 * Each list is counted for one of the sockets that keep it. When that socket lets go,
 * the next one pays. So no socket pays for a list that only others keep, and a
 * thousand sockets that keep the same lists pay for them once.
 *
 * The same count charges for messages. They can take more memory than the room that a
 * socket was charged for in bind, since flow control counts less than the allocator
 * uses, and does not protect clients. Sockets pay for the excess in turn, until all
 * records of the group are paid for once.
 *
 * A member whose cgroup or user has no room for its share is evicted. If it has left or
 * was evicted already, it loses its queue and its views.
 */
#include <linux/sizes.h>
#include "member/consumed.h"
#include "member/group.h"
#include "member/memcg.h"
#include "member/queue.h"
#include "member/sock.h"
#include "member/view_charge.h"
#include "member/wake.h"

/**
 * struct gsk_count - a count of the member lists of one group
 * @mark: written into each view that has been counted as passed by a socket
 * @covered: the unread views from this value of gsk_group.view_bytes on are counted
 * @unpaid: memory of the group's records that no socket has been counted for
 * @apart: the last socket whose unread views were counted by themselves, or NULL
 * @bills: struct gsk_view_charge_change. Lower charges come first, since they may make room
 */
struct gsk_count {
	u64 mark;
	u64 covered;
	u64 unpaid;
	const struct gsk_sock *apart;
	struct list_head *bills;
};

/* Bytes of a view that a socket has passed, unless it has been counted. */
static u32 gsk_count_passed(struct gsk_count *count, struct gpe_view *view)
{
	if (!view || view->host_u64 == count->mark)
		return 0;
	view->host_u64 = count->mark;
	return gsk_view_truesize(view);
}

/*
 * A socket that has dropped views from its queue keeps others than the last ones, and a
 * client has views that are not in gsk_group.view_bytes. Such a socket pays for all of
 * its queue, unless the one before it has the same views.
 */
static u32 gsk_count_apart(struct gsk_count *count, const struct gsk_sock *gsk)
{
	const struct gsk_sock *last = count->apart;

	count->apart = gsk;
	if (last && last->rxq.cursor == gsk->rxq.cursor &&
	    last->client == gsk->client &&
	    last->rxq.end_pos == gsk->rxq.end_pos &&
	    last->rxq.coalesced_buf.from == gsk->rxq.coalesced_buf.from &&
	    last->rxq.coalesced_buf.to == gsk->rxq.coalesced_buf.to)
		return 0;
	return gsk->rxq.view_bytes;
}

/*
 * Bytes of the views in a queue that have not been counted. As a rule they are the last
 * ones before @end, which does not grow from call to call. So no queue is walked.
 */
static u32 gsk_count_unread(struct gsk_count *count, const struct gsk_sock *gsk,
			    u64 end)
{
	u64 from = end - gsk->rxq.view_bytes, to = min(end, count->covered);

	if (!gsk->rxq.view_bytes)
		return 0;
	if (gsk->client ||
	    gsk_rec_pos(gsk->rxq.cursor) < gsk->rxq.coalesced_buf.to)
		return gsk_count_apart(count, gsk);
	if (from >= to)
		return 0;
	count->covered = from;
	return to - from;
}

/* Memory of a socket's queue that its charge for room covers. */
static u32 gsk_room_used(const struct gsk_sock *gsk)
{
	return min_t(u64, gsk_cost_truesize(gsk->rxq.bytes),
		     READ_ONCE(gsk->charge.rcvbuf));
}

/* Memory of the rest of its queue, unless other sockets have paid for that. */
static u32 gsk_count_records(struct gsk_count *count, const struct gsk_sock *gsk)
{
	u64 bytes = gsk_cost_truesize(gsk->rxq.bytes) - gsk_room_used(gsk);

	bytes = min3(bytes, count->unpaid, (u64)SZ_1G);
	count->unpaid -= bytes;
	return bytes;
}

/* Finds the share of a socket, and adds a bill if it is charged for another one. */
static void gsk_count_sock(struct gsk_count *count, struct gsk_sock *gsk, u64 end)
{
	u32 bytes, room, charged = READ_ONCE(gsk->charge.excess);

	if (gsk->closed)
		return;
	bytes = gsk_count_passed(count, gsk->rxq.view);
	/* The present view is the node's: it would be kept without this socket. */
	if (gsk->rxq.attached && !gsk->rxq.view_bytes)
		bytes = 0;
	bytes += gsk_count_passed(count, gsk->rxq.view_read);
	bytes += gsk_count_passed(count, gsk->rxq.view_read_prev);
	bytes += gsk_count_unread(count, gsk, end);
	gsk->view_charge.share = bytes;
	/* The free room of its queue is charged already. */
	room = gsk->rxq.limit - min(gsk->rxq.limit, gsk_room_used(gsk));
	gsk->view_charge.change.bytes = PAGE_ALIGN(
		bytes - min(bytes, room) + gsk_count_records(count, gsk));
	if (gsk->view_charge.change.bytes == charged)
		return;
	sock_hold(&gsk->sk);
	list_add(&gsk->view_charge.change.link,
		 gsk->view_charge.change.bytes < charged ? count->bills :
							   count->bills->prev);
}

static void gsk_count_group(struct gsk_net *gn, struct gsk_group *grp,
			    struct list_head *bills)
{
	struct gsk_count count = { .mark = ++gn->charge.gen,
				   .covered = grp->view_bytes,
				   .bills = bills };
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	count.unpaid = gsk_cost_truesize(grp->log_cost);
	list_for_each_entry(gsk, &grp->members, group_node)
		count.unpaid -= min_t(u64, count.unpaid, gsk_room_used(gsk));
	list_for_each_entry(gsk, &grp->members, group_node)
		if (gsk->rxq.attached)
			gsk_count_sock(&count, gsk, grp->view_bytes);
	list_for_each_entry(gsk, &grp->detached, view_charge.detached_node)
		gsk_count_sock(&count, gsk, gsk->view_charge.end);
}

/*
 * Under gn->lock: drops some of the queue of a socket that is gone, and at last its
 * views. It reads no more records, so it never reads one behind a gap. True: done.
 */
static bool gsk_view_charge_drop(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;
	bool done;

	if (gsk->rxq.len && !gsk->rxq.purged) {
		gsk->rxq.purged = true;
		gsk->reason = GPE_REASON_OVERRUN;
		gsk->rxq.evicted_pending = true;
		/* A reader returns it without the lock. */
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

static void gsk_view_charge_change_pay(struct gsk_sock *gsk)
{
	bool done =
		!gsk_memcg_charge_excess(gsk, gsk->view_charge.change.bytes);
	struct gsk_net *gn = gsk->gn;

	while (!done) {
		spin_lock_bh(&gn->lock);
		if (!gsk->closed && !gsk->gone)
			gsk_queue_overrun(gsk);
		done = gsk->closed || !gsk->gone || gsk_view_charge_drop(gsk);
		/* A member that is evicted is counted again when it is gone. */
		if (!gsk->closed && gsk->gone)
			gsk_view_charge_schedule(gn, gsk->grp);
		spin_unlock_bh(&gn->lock);
		gsk_wake_flush(gn);
		cond_resched();
	}
}

static void gsk_view_charge_work(struct work_struct *work)
{
	struct gsk_net *gn = container_of(to_delayed_work(work), struct gsk_net,
					  charge.work);
	struct gsk_sock *gsk, *next;
	struct gsk_group *grp;
	LIST_HEAD(groups);

	/* A group that becomes due again meanwhile waits for the next run. */
	spin_lock_bh(&gn->lock);
	list_splice_init(&gn->charge.groups, &groups);
	while (!list_empty(&groups)) {
		LIST_HEAD(bills);

		grp = list_first_entry(&groups, struct gsk_group, charge_node);
		list_del_init(&grp->charge_node);
		gsk_count_group(gn, grp, &bills);
		spin_unlock_bh(&gn->lock);
		list_for_each_entry_safe(gsk, next, &bills,
					 view_charge.change.link) {
			list_del(&gsk->view_charge.change.link);
			gsk_view_charge_change_pay(gsk);
			sock_put(&gsk->sk);
			cond_resched();
		}
		cond_resched();
		spin_lock_bh(&gn->lock);
	}
	spin_unlock_bh(&gn->lock);
}

/**
 * gsk_view_charge_init() - prepare the worker of a new namespace
 * @gn: the namespace
 */
void gsk_view_charge_init(struct gsk_net *gn)
{
	INIT_LIST_HEAD(&gn->charge.groups);
	INIT_DELAYED_WORK(&gn->charge.work, gsk_view_charge_work);
}
