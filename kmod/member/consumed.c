// SPDX-License-Identifier: GPL-2.0
/*
 * Flow control: consumed messages, for which the sender may get its credit
 * back. They wait in gn->consumed until socket/consume.c reports them to the
 * engine. Most have been read by all local members, and go back to the engine
 * to be freed. A message stays queued if its own sender, or a member that has
 * left, may still read it.
 */
#include "member/consumed.h"
#include "member/sock.h"

/* Queue @rec for the return of its flow-control credit to the sender. */
void gsk_consumed_add(struct gsk_net *gn, struct gpe_rec *rec)
{
	lockdep_assert_held(&gn->lock);
	gsk_rec_cb(rec)->next = NULL;
	if (gn->consumed.head)
		gsk_rec_cb(gn->consumed.tail)->next = rec;
	else
		gn->consumed.head = rec;
	gn->consumed.tail = rec;

	/* gsk_consume_after_read() reads both counters without the lock. */
	WRITE_ONCE(gn->consumed.n, gn->consumed.n + 1);
	WRITE_ONCE(gn->consumed.bytes,
		   gn->consumed.bytes + gsk_rec_cb(rec)->cost);
}

/**
 * gsk_consumed_dequeue() - dequeue a batch of messages, to return their credit
 * @gn: the node; its lock is held
 * @read: receives the messages that no socket references, by gpe_rec.link
 * @kept: receives the other messages; an array of GSK_BATCH entries
 *
 * Return: the number of entries in @kept.
 */
u32 gsk_consumed_dequeue(struct gsk_net *gn, struct list_head *read,
			 struct gpe_rec **kept)
{
	u32 n, n_kept = 0;

	lockdep_assert_held(&gn->lock);
	for (n = 0; n < GSK_BATCH; n++) {
		struct gpe_rec *rec = gn->consumed.head;

		if (!rec || gsk_lock_budget_exhausted(gn))
			break;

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

/* Free all consumed messages at namespace exit. Yields gn->lock repeatedly. */
void gsk_consumed_purge(struct gsk_net *gn)
{
	struct gpe_rec *kept[GSK_BATCH], *rec, *next;
	LIST_HEAD(read);

	lockdep_assert_held(&gn->lock);
	while (gn->consumed.head) {
		gsk_lock_yield(gn);
		/* All sockets are closed, so no message is still queued. */
		WARN_ON_ONCE(gsk_consumed_dequeue(gn, &read, kept));
		list_for_each_entry_safe(rec, next, &read, link) {
			list_del(&rec->link);
			gpe_rec_free(gn->node, rec);
		}
	}
}
