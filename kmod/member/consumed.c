// SPDX-License-Identifier: GPL-2.0
/*
 * Messages that do not hold their sender back any more. They wait here until
 * the engine is told of them, to return credit (credit.c). Most have been read
 * by all members, and the engine gets them back. The glue keeps those that may
 * still be read by a member that is gone, or that sent the message itself.
 */
#include "member/consumed.h"
#include "member/sock.h"

/**
 * gsk_consumed_add() - no member holds the sender of this message back any more
 * @gn: the node, its lock held
 * @rec: the message, owed
 */
void gsk_consumed_add(struct gsk_net *gn, struct gpe_rec *rec)
{
	lockdep_assert_held(&gn->lock);
	gsk_rec_cb(rec)->next = NULL;
	if (gn->consumed.head)
		gsk_rec_cb(gn->consumed.tail)->next = rec;
	else
		gn->consumed.head = rec;
	gn->consumed.tail = rec;
	/* gsk_consume_after_read() reads both without the lock. */
	WRITE_ONCE(gn->consumed.n, gn->consumed.n + 1);
	WRITE_ONCE(gn->consumed.bytes,
		   gn->consumed.bytes + gsk_rec_cb(rec)->cost);
}

/**
 * gsk_consumed_dequeue() - take the first of them, for the engine to be told
 * @gn: the node, its lock held
 * @read: out, those that no member will read, by link
 * @kept: out, the others; room for GSK_BATCH
 *
 * Return: how many @kept are.
 */
u32 gsk_consumed_dequeue(struct gsk_net *gn, struct list_head *read,
			 struct gpe_rec **kept)
{
	u32 n, n_kept = 0;

	lockdep_assert_held(&gn->lock);
	for (n = 0; gn->consumed.head && n < GSK_BATCH &&
		    !gsk_lock_budget_exhausted(gn);
	     n++) {
		struct gpe_rec *rec = gn->consumed.head;

		gn->cost += gsk_rec_free_cost(rec);
		gn->consumed.head = gsk_rec_cb(rec)->next;
		WRITE_ONCE(gn->consumed.bytes,
			   gn->consumed.bytes - gsk_rec_cb(rec)->cost);
		if (gsk_rec_cb(rec)->refs)
			kept[n_kept++] = rec;
		else
			list_add_tail(&rec->link, read);
	}
	WRITE_ONCE(gn->consumed.n, gn->consumed.n - n);
	return n_kept;
}

/**
 * gsk_consumed_purge() - the node ends: free them
 * @gn: the node, its lock held
 *
 * Context: process. Drops the lock again and again.
 */
void gsk_consumed_purge(struct gsk_net *gn)
{
	struct gpe_rec *kept[GSK_BATCH], *rec, *next;
	LIST_HEAD(read);

	lockdep_assert_held(&gn->lock);
	while (gn->consumed.head) {
		gsk_lock_yield(gn);
		/* None is kept: all sockets are closed, and have passed all
		 * their records.
		 */
		WARN_ON_ONCE(gsk_consumed_dequeue(gn, &read, kept));
		list_for_each_entry_safe(rec, next, &read, link) {
			list_del(&rec->link);
			gpe_rec_free(gn->node, rec);
		}
	}
}
