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
 * Each message of a batch is filtered by itself. If all are dropped, so is the
 * record. If some are, the member remembers which until its cursor gets there.
 *
 * The delivery log holds a group's records for all its local members, and a
 * socket's cursor is the next one that it will read. The lock budget bounds the
 * work in one critical section of gn->lock; gn->cost counts that work.
 */
#include <linux/filter.h>
#include <linux/sched/clock.h>
#include <linux/slab.h>
#include "member/batch.h"
#include "member/filter.h"
#include "member/sock.h"

/* Maximum runs of filtered-out messages that a socket remembers: one page. */
#define GSK_FILTER_RANGES_MAX 256
/* Maximum batches with dropped and accepted messages that it remembers; likewise. */
#define GSK_FILTER_PARTIAL_MAX 256

/* The memory behind gsk_sock_filter.ranges. */
struct gsk_filter_drops {
	struct gsk_range range[GSK_FILTER_RANGES_MAX];
	struct gsk_batch_drops partial[GSK_FILTER_PARTIAL_MAX];
};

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
 * Load message @index of @rec into the node's skb. The skb has the length of the
 * whole message but holds only its start. The rest counts as paged data that does
 * not exist, so a load from there fails like a load beyond the end of a packet.
 *
 * The last byte is placed in a fragment to make the skb nonlinear. That
 * disables the netlink attribute search of classic BPF, in which a single
 * instruction could walk a thousand attributes.
 */
static struct sk_buff *gsk_filter_load(struct gsk_net *gn, struct gpe_rec *rec,
				       u32 index)
{
	struct sk_buff *skb = gn->filter.skb;
	struct gpe_seg seg;
	u32 head;

	/* The pointer alone could match a freed record at the same address. */
	if (gn->filter.rec == rec && gn->filter.index == index &&
	    gsk_rec_cb(rec)->in_filter_skb)
		return skb;

	gsk_rec_message(rec, index, &seg);
	head = min_t(u32, seg.len, GROUP_FILTER_MAX);
	skb->data_len = 0;
	__skb_trim(skb, head);
	gsk_buf_copy(seg.buf, seg.off, skb->data, head);

	skb->len = seg.len;
	if (head) {
		u8 *last = skb_frag_address(&skb_shinfo(skb)->frags[0]);

		*last = skb->data[--head];
	}
	skb->data_len = seg.len - head;

	gn->filter.rec = rec;
	gn->filter.index = index;
	gsk_rec_cb(rec)->in_filter_skb = true;
	return skb;
}

/*
 * Run the socket's filter, if any, on message @index of @rec, and return true if it
 * is accepted. Unlike for a packet, the program's result does not truncate.
 */
static bool gsk_filter_message(struct gsk_sock *gsk, struct gpe_rec *rec,
			       u32 index)
{
	struct gsk_net *gn = gsk->gn;
	struct sk_filter *filter;
	bool accept = true;

	lockdep_assert_held(&gn->lock);
	rcu_read_lock();
	filter = rcu_dereference(gsk->sk.sk_filter);
	if (filter) {
		u64 start = local_clock();
		struct sk_buff *skb = gsk_filter_load(gn, rec, index);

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

/* Run the socket's filter, if any, on @rec, which is no batch. Return true to accept. */
bool gsk_filter_run(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	return gsk_filter_message(gsk, rec, 0);
}

/*
 * Run the filter on the messages of the log record @rec. A batch stops when the lock
 * budget is exhausted, and the next call continues it. Its drops are left in
 * filter.batch.
 */
enum gsk_filter_verdict gsk_filter_rec(struct gsk_sock *gsk,
				       struct gpe_rec *rec)
{
	struct gsk_sock_filter *filter = &gsk->filter;

	if (filter->batch.pos != gsk_rec_pos(rec)) {
		filter->batch = (struct gsk_batch_drops){ gsk_rec_pos(rec) };
		filter->batch_next = 0;
	}

	while (filter->batch_next < gsk_rec_count(rec)) {
		u32 index = filter->batch_next;

		if (index && gsk_lock_budget_exhausted(gsk->gn))
			return GSK_FILTER_PENDING;

		if (!gsk_filter_message(gsk, rec, index))
			filter->batch.set |= BIT_ULL(index);
		filter->batch_next++;
	}

	if (filter->batch.set == gsk_batch_all(rec))
		return GSK_FILTER_DROP;
	return GSK_FILTER_ACCEPT;
}

/* Return entry @i of the ring of partly dropped batches. */
static struct gsk_batch_drops *gsk_filter_partial(struct gsk_sock *gsk, u32 i)
{
	struct gsk_filter_drops *drops = (void *)gsk->filter.ranges.range;

	i += gsk->filter.partial_first;
	return &drops->partial[i % GSK_FILTER_PARTIAL_MAX];
}

/*
 * Return the set of dropped messages of the record at which the cursor has just
 * arrived, if any. Forget those of all batches up to there.
 */
u64 gsk_filter_cursor_drops(struct gsk_sock *gsk)
{
	const struct gpe_rec *cursor = gsk->rxq.cursor;
	u64 pos = cursor ? gsk_rec_pos(cursor) : U64_MAX;
	struct gsk_sock_filter *filter = &gsk->filter;

	while (filter->n_partial) {
		const struct gsk_batch_drops *first =
			gsk_filter_partial(gsk, 0);

		if (first->pos > pos)
			break;

		filter->partial_first =
			(filter->partial_first + 1) % GSK_FILTER_PARTIAL_MAX;
		filter->n_partial--;
		if (first->pos == pos)
			return first->set;
	}
	return 0;
}

/*
 * Allocate the array that records which messages the filter has dropped; may
 * sleep. If that fails, messages are filtered only when they are next to read.
 */
void gsk_filter_alloc_ranges(struct gsk_sock *gsk)
{
	struct gsk_filter_drops *drops =
		kmalloc(sizeof(*drops), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);

	/* Another reader may have won the race. */
	if (drops && cmpxchg(&gsk->filter.ranges.range, NULL, drops->range))
		kfree(drops);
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
	if (rec->extra && gsk->filter.n_partial == GSK_FILTER_PARTIAL_MAX)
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

/*
 * Like gsk_filter_rec(), for a record that the cursor has yet to reach, and remember
 * the drops. A batch must be in the queue already.
 */
enum gsk_filter_verdict gsk_filter_try_drop(struct gsk_sock *gsk,
					    struct gpe_rec *rec)
{
	enum gsk_filter_verdict verdict = gsk_filter_rec(gsk, rec);
	struct gsk_ranges *set = &gsk->filter.ranges;
	u64 pos = gsk_rec_pos(rec);

	if (verdict == GSK_FILTER_DROP && gsk->rxq.cursor)
		gsk_ranges_add(set, pos, pos + 1, gsk_ranges_end_at(set, pos));

	if (verdict == GSK_FILTER_ACCEPT && gsk->filter.batch.set) {
		*gsk_filter_partial(gsk, gsk->filter.n_partial) =
			gsk->filter.batch;
		gsk->filter.n_partial++;
	}
	return verdict;
}
