// SPDX-License-Identifier: GPL-2.0
/*
 * Socket filters: BPF programs by which members choose messages. The kernel's
 * core attaches them. They run on delivery, under the node's lock, so a message
 * that is dropped wakes no reader and holds no sender back. Their time counts
 * towards the budget of the hold; beyond it, queue.c leaves them to the worker.
 *
 * A program looks at a packet. Each node has one, made beforehand, and the
 * beginning of the message is copied into it, once for all members that have a
 * filter.
 *
 * The log is shared by all members. So a member that has something to read
 * notes which messages behind its cursor its filter has dropped (struct
 * gsk_filter_range), to step over them later. If it has no room for that, the message
 * is queued, and filtered when the cursor gets there.
 */
#include <linux/filter.h>
#include <linux/sched/clock.h>
#include <linux/slab.h>
#include "member/filter.h"
#include "member/sock.h"

/* Most parts of the log that a member notes: one page. */
#define GSK_FILTER_RANGES_MAX 256

/**
 * struct gsk_filter_range - a part of the log that a member steps over
 * @from: position of the first message that its filter has dropped
 * @to: position behind the last one
 */
struct gsk_filter_range {
	u64 from;
	u64 to;
};

/**
 * gsk_filter_alloc_skb() - make the packet that the programs of a node look at
 *
 * Context: process.
 * Return: the packet, for kfree_skb(), or NULL without memory.
 */
struct sk_buff *gsk_filter_alloc_skb(void)
{
	struct sk_buff *skb = alloc_skb(GROUP_FILTER_MAX,
					GFP_KERNEL | __GFP_NOWARN);
	struct page *page = skb ? alloc_page(GFP_KERNEL | __GFP_NOWARN) : NULL;

	if (page) {
		skb_fill_page_desc(skb, 0, page, 0, 1);
		return skb;
	}
	kfree_skb(skb);
	return NULL;
}

/*
 * The packet has the length of the whole message, but only its beginning. The
 * rest is counted as data in fragments: so the core refuses to load it, as
 * it does behind the end of a packet.
 *
 * The last byte is in a fragment of its own. The core searches a packet without
 * fragments for netlink attributes if a program wants that, up to a thousand of
 * them for each instruction; here it does not.
 */
static struct sk_buff *gsk_filter_show(struct gsk_net *gn, struct gpe_rec *rec)
{
	u32 len = gsk_rec_cb(rec)->cost - GPE_RECORD_COST;
	u32 head = min_t(u32, len, GROUP_FILTER_MAX);
	u32 at = 0, i, off, n;
	struct sk_buff *skb = gn->filter.skb;
	void *buf;

	/* The flag is of this very message: its memory may have been another
	 * one's before.
	 */
	if (gn->filter.rec == rec && gsk_rec_cb(rec)->in_filter_skb)
		return skb;
	skb->data_len = 0;
	__skb_trim(skb, head);
	for (i = 0; at < head && gpe_msg_seg(rec, i, &buf, &off, &n); i++) {
		n = min(n, head - at);
		gsk_buf_copy(buf, off, skb->data + at, n);
		at += n;
	}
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

/**
 * gsk_filter_run() - run the socket's filter on a message
 * @gsk: the socket; gn->lock held
 * @rec: the message
 *
 * The value that the program returns does not cut the message, as it would cut
 * a packet: a member reads whole messages.
 *
 * Return: false if the message is not for this socket; true without a filter.
 */
bool gsk_filter_run(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	struct gsk_net *gn = gsk->gn;
	struct sk_filter *filter;
	bool takes = true;

	lockdep_assert_held(&gn->lock);
	rcu_read_lock();
	filter = rcu_dereference(gsk->sk.sk_filter);
	if (filter) {
		u64 start = local_clock();
		struct sk_buff *skb = gsk_filter_show(gn, rec);

		skb->sk = &gsk->sk;
		takes = bpf_prog_run_save_cb(filter->prog, skb);
		skb->sk = NULL;
		/* A program's length does not tell its cost: one instruction may
		 * run the flow dissector. A nanosecond counts as an instruction.
		 */
		gn->cost += local_clock() - start;
	}
	rcu_read_unlock();
	if (!takes) {
		gsk->filter.dropped++;
		gn->filter.dropped++;
	}
	return takes;
}

/* ---- messages behind the cursor ---- */

/**
 * gsk_filter_alloc_ranges() - get memory to note dropped messages in
 * @gsk: a socket with a filter
 *
 * Without memory nothing is lost: see gsk_filter_can_record().
 *
 * Context: process.
 */
void gsk_filter_alloc_ranges(struct gsk_sock *gsk)
{
	struct gsk_filter_range *drops =
		kmalloc_array(GSK_FILTER_RANGES_MAX, sizeof(*drops),
			      GFP_KERNEL_ACCOUNT | __GFP_NOWARN);

	/* Another reader may have been faster. */
	if (drops && cmpxchg(&gsk->filter.ranges, NULL, drops))
		kfree(drops);
}

/**
 * gsk_filter_can_record() - is there room to note that a message was dropped?
 * @gsk: the socket; gn->lock held
 * @rec: a message of the log behind its cursor; or any, if it has no cursor
 *
 * Forgets the notes that the cursor has passed.
 *
 * Return: whether gsk_filter_try_drop() may be called for @rec.
 */
bool gsk_filter_can_record(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	struct gsk_filter_range *drops = READ_ONCE(gsk->filter.ranges);
	u64 pos = gsk_rec_pos(rec);
	u32 n = 0;

	if (!gsk->rxq.cursor) {
		gsk->filter.n_ranges = 0;
		return true;
	}
	if (!drops)
		return false;
	if (gsk->filter.n_ranges < GSK_FILTER_RANGES_MAX ||
	    drops[gsk->filter.n_ranges - 1].to == pos)
		return true;
	while (n < gsk->filter.n_ranges &&
	       drops[n].to <= gsk_rec_pos(gsk->rxq.cursor))
		n++;
	if (!n)
		return false;
	gsk->gn->cost += gsk->filter.n_ranges * GSK_COST_ENTRY;
	gsk->filter.n_ranges -= n;
	memmove(drops, drops + n, gsk->filter.n_ranges * sizeof(*drops));
	return true;
}

static void gsk_filter_range_add(struct gsk_sock *gsk, u64 pos)
{
	struct gsk_filter_range *last =
		gsk->filter.ranges + gsk->filter.n_ranges - 1;

	if (!gsk->filter.n_ranges || last->to != pos) {
		gsk->filter.n_ranges++;
		last++;
		last->from = pos;
	}
	last->to = pos + 1;
}

/**
 * gsk_filter_try_drop() - run the filter on a message of the log, and note a drop
 * @gsk: the socket; gn->lock held
 * @rec: the message; gsk_filter_can_record() has found room for it
 *
 * Return: true if the message is not for this socket.
 */
bool gsk_filter_try_drop(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	if (gsk_filter_run(gsk, rec))
		return false;
	if (gsk->rxq.cursor)
		gsk_filter_range_add(gsk, gsk_rec_pos(rec));
	return true;
}

/**
 * gsk_filter_dropped() - did the filter drop this message on delivery?
 * @gsk: the socket; gn->lock held
 * @rec: a record of the log behind its cursor
 *
 * Return: whether it did.
 */
bool gsk_filter_dropped(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u32 low = 0, high = gsk->filter.n_ranges;
	u64 pos = gsk_rec_pos(rec);

	while (low < high) {
		u32 mid = (low + high) / 2;

		if (gsk->filter.ranges[mid].to <= pos)
			low = mid + 1;
		else
			high = mid;
	}
	return low < gsk->filter.n_ranges &&
	       gsk->filter.ranges[low].from <= pos;
}
