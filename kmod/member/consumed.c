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
 * gsk_spend() - no member holds the sender of this message back any more
 * @gn: the node, its lock held
 * @rec: the message, owed
 */
void gsk_spend(struct gsk_net *gn, struct gpe_rec *rec)
{
	lockdep_assert_held(&gn->lock);
	gsk_tag(rec)->next = NULL;
	if (gn->spent)
		gsk_tag(gn->spent_last)->next = rec;
	else
		gn->spent = rec;
	gn->spent_last = rec;
	/* gsk_credit_settle() reads both without the lock. */
	WRITE_ONCE(gn->n_spent, gn->n_spent + 1);
	WRITE_ONCE(gn->spent_bytes, gn->spent_bytes + gsk_tag(rec)->cost);
}

/**
 * gsk_spent_take() - take the first of them, for the engine to be told
 * @gn: the node, its lock held
 * @read: out, those that no member will read, by link
 * @kept: out, the others; room for GSK_BATCH
 *
 * Return: how many @kept are.
 */
u32 gsk_spent_take(struct gsk_net *gn, struct list_head *read,
		   struct gpe_rec **kept)
{
	u32 n, n_kept = 0;

	lockdep_assert_held(&gn->lock);
	for (n = 0; gn->spent && n < GSK_BATCH && !gsk_hold_over(gn); n++) {
		struct gpe_rec *rec = gn->spent;

		gn->cost += gsk_free_cost(rec);
		gn->spent = gsk_tag(rec)->next;
		WRITE_ONCE(gn->spent_bytes,
			   gn->spent_bytes - gsk_tag(rec)->cost);
		if (gsk_tag(rec)->readers)
			kept[n_kept++] = rec;
		else
			list_add_tail(&rec->link, read);
	}
	WRITE_ONCE(gn->n_spent, gn->n_spent - n);
	return n_kept;
}

/**
 * gsk_spent_drop() - the node ends: free them
 * @gn: the node, its lock held
 *
 * Context: process. Drops the lock again and again.
 */
void gsk_spent_drop(struct gsk_net *gn)
{
	struct gpe_rec *kept[GSK_BATCH], *rec, *next;
	LIST_HEAD(read);

	lockdep_assert_held(&gn->lock);
	while (gn->spent) {
		gsk_hold_break(gn);
		/* None is kept: all sockets are closed, and have passed all
		 * their records.
		 */
		WARN_ON_ONCE(gsk_spent_take(gn, &read, kept));
		list_for_each_entry_safe(rec, next, &read, link) {
			list_del(&rec->link);
			gpe_rec_free(gn->node, rec);
		}
	}
}
