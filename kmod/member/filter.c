// SPDX-License-Identifier: GPL-2.0
/*
 * Socket filters: BPF programs, attached by the socket core, with which a
 * member selects messages. They run at delivery under gn->lock, so a dropped
 * message neither wakes a reader nor withholds credit. Their run time counts
 * towards the lock budget; beyond it, they are deferred to the worker.
 *
 * A filter needs an skb. Each node preallocates one, and the start of a message
 * is copied into it once for all members that have a filter.
 *
 * The delivery log is shared, so a member with unread records remembers the log
 * ranges that its filter has dropped, and skips them later. If no range is
 * free, the message is queued and filtered when the cursor reaches it.
 *
 * The delivery log holds a group's records for all its local members, and a
 * socket's cursor is the next one that it will read. The lock budget bounds the
 * work in one critical section of gn->lock; gn->cost counts that work.
 */
#include <linux/filter.h>
#include <linux/sched/clock.h>
#include <linux/slab.h>
#include "member/filter.h"
#include "member/sock.h"

/* Maximum runs of filtered-out messages that a socket remembers: one page. */
#define GSK_FILTER_RANGES_MAX 256

/* Allocate gn->filter.skb, to be freed by kfree_skb(). May sleep, or fail. */
struct sk_buff *gsk_filter_alloc_skb(void)
{
	struct sk_buff *skb;
	struct page *page;

	skb = alloc_skb(GROUP_FILTER_MAX, GFP_KERNEL | __GFP_NOWARN);
	if (!skb)
		return NULL;

	page = alloc_page(GFP_KERNEL | __GFP_NOWARN);
	if (!page) {
		kfree_skb(skb);
		return NULL;
	}

	/* The fragment has one byte; see gsk_filter_load(). */
	skb_fill_page_desc(skb, 0, page, 0, 1);
	return skb;
}

/*
 * Load @rec into the node's skb. The skb has the length of the whole message
 * but holds only its start. The rest counts as paged data that does not exist,
 * so a load from there fails like a load beyond the end of a packet.
 *
 * The last byte is placed in a fragment to make the skb nonlinear. That
 * disables the netlink attribute search of classic BPF, in which a single
 * instruction could walk a thousand attributes.
 */
static struct sk_buff *gsk_filter_load(struct gsk_net *gn, struct gpe_rec *rec)
{
	u32 len = gsk_rec_len(rec);
	u32 head = min_t(u32, len, GROUP_FILTER_MAX);
	u32 off, n;
	struct sk_buff *skb = gn->filter.skb;
	void *buf;

	/* The pointer alone could match a freed record at the same address. */
	if (gn->filter.rec == rec && gsk_rec_cb(rec)->in_filter_skb)
		return skb;

	skb->data_len = 0;
	__skb_trim(skb, head);
	if (gpe_msg_payload(rec, &buf, &off, &n))
		gsk_buf_copy(buf, off, skb->data, head);

	skb->len = len;
	if (head) {
		u8 *last = skb_frag_address(&skb_shinfo(skb)->frags[0]);

		*last = skb->data[--head];
	}
	skb->data_len = len - head;

	gn->filter.rec = rec;
	gsk_rec_cb(rec)->in_filter_skb = true;
	return skb;
}

/*
 * Run the socket's filter, if any, on the message @rec, and return true if it
 * is accepted. Unlike for a packet, the program's result does not truncate.
 */
bool gsk_filter_run(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	struct gsk_net *gn = gsk->gn;
	struct sk_filter *filter;
	bool accept = true;

	lockdep_assert_held(&gn->lock);
	rcu_read_lock();
	filter = rcu_dereference(gsk->sk.sk_filter);
	if (filter) {
		u64 start = local_clock();
		struct sk_buff *skb = gsk_filter_load(gn, rec);

		skb->sk = &gsk->sk;
		accept = bpf_prog_run_save_cb(filter->prog, skb);
		skb->sk = NULL;

		/*
		 * Measure the cost, at one instruction per nanosecond: a single
		 * BPF instruction may run the whole flow dissector.
		 */
		gn->cost += local_clock() - start;
	}
	rcu_read_unlock();

	if (!accept) {
		gsk->filter.dropped++;
		gsk_inc_stat(gn, GPE_CNT_MSG_FILTERED);
	}
	return accept;
}

/*
 * Allocate the array that records which messages the filter has dropped; may
 * sleep. If that fails, messages are filtered only when they are next to read.
 */
void gsk_filter_alloc_ranges(struct gsk_sock *gsk)
{
	struct gsk_range *ranges =
		kmalloc_array(GSK_FILTER_RANGES_MAX, sizeof(*ranges),
			      GFP_KERNEL_ACCOUNT | __GFP_NOWARN);

	/* Another reader may have won the race. */
	if (ranges && cmpxchg(&gsk->filter.ranges.range, NULL, ranges))
		kfree(ranges);
}

/*
 * Return true if filter.ranges has space to record a drop of @rec, as
 * gsk_filter_try_drop() requires. Free the ranges that the cursor has passed.
 */
bool gsk_filter_can_record(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	struct gsk_ranges *set = &gsk->filter.ranges;

	/* Without a cursor, nothing has to be skipped later. */
	if (!gsk->rxq.cursor) {
		set->n = 0;
		return true;
	}

	if (!READ_ONCE(set->range))
		return false;
	if (set->n < GSK_FILTER_RANGES_MAX ||
	    gsk_ranges_end_at(set, gsk_rec_pos(rec)))
		return true;

	/* The array is full. Trimming it moves all remaining ranges. */
	if (!gsk_ranges_trim(set, gsk_rec_pos(gsk->rxq.cursor)))
		return false;
	gsk->gn->cost += GSK_FILTER_RANGES_MAX * GSK_COST_ENTRY;
	return true;
}

/* Run the filter on the log record @rec. Return true if it is dropped. */
bool gsk_filter_try_drop(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	struct gsk_ranges *set = &gsk->filter.ranges;
	u64 pos = gsk_rec_pos(rec);

	if (gsk_filter_run(gsk, rec))
		return false;
	if (gsk->rxq.cursor)
		gsk_ranges_add(set, pos, pos + 1, gsk_ranges_end_at(set, pos));
	return true;
}
