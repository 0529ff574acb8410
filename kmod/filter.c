// SPDX-License-Identifier: GPL-2.0
/*
 * Socket filters: BPF programs by which members choose messages. The kernel's
 * core attaches them. They run on delivery, under the node's lock, so a message
 * that is dropped wakes no reader and holds no sender back.
 *
 * A program looks at a packet. Each node has one, made beforehand, and the
 * beginning of the message is copied into it, once for all members that have a
 * filter.
 *
 * The log is shared by all members. So a member that has something to read
 * notes which messages behind its cursor its filter has dropped (struct
 * gsk_drop), to step over them later. If it has no room for that, the message
 * is queued, and filtered when the cursor gets there.
 */
#include <linux/filter.h>
#include <linux/slab.h>
#include "group.h"

/* Most parts of the log that a member notes: one page. */
#define GSK_DROPS_MAX	256

/**
 * struct gsk_drop - a part of the log that a member steps over
 * @from: position of the first message that its filter has dropped
 * @to: position behind the last one
 */
struct gsk_drop {
	u64 from;
	u64 to;
};

/**
 * gsk_filter_packet() - make the packet that the programs of a node look at
 *
 * Context: process.
 * Return: the packet, for kfree_skb(), or NULL without memory.
 */
struct sk_buff *gsk_filter_packet(void)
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
	u32 len = gsk_tag(rec)->cost - GPE_RECORD_COST;
	u32 head = min_t(u32, len, GROUP_FILTER_MAX);
	u32 at = 0, i, off, n;
	struct sk_buff *skb = gn->packet;
	void *buf;

	/* The flag is of this very message: its memory may have been another
	 * one's before.
	 */
	if (gn->packet_of == rec && gsk_tag(rec)->shown)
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
	gn->packet_of = rec;
	gsk_tag(rec)->shown = true;
	return skb;
}

/**
 * gsk_filter_takes() - run the socket's filter on a message
 * @gsk: the socket; gn->lock held
 * @rec: the message
 *
 * The value that the program returns does not cut the message, as it would cut
 * a packet: a member reads whole messages.
 *
 * Return: false if the message is not for this socket; true without a filter.
 */
bool gsk_filter_takes(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	struct gsk_net *gn = gsk->gn;
	struct sk_filter *filter;
	bool takes = true;

	lockdep_assert_held(&gn->lock);
	rcu_read_lock();
	filter = rcu_dereference(gsk->sk.sk_filter);
	if (filter) {
		struct sk_buff *skb = gsk_filter_show(gn, rec);

		skb->sk = &gsk->sk;
		takes = bpf_prog_run_save_cb(filter->prog, skb);
		skb->sk = NULL;
	}
	rcu_read_unlock();
	if (!takes) {
		gsk->filtered++;
		gn->filtered++;
	}
	return takes;
}

/* ---- messages behind the cursor ---- */

/**
 * gsk_filter_room() - get memory to note dropped messages in
 * @gsk: a socket with a filter
 *
 * Without memory nothing is lost: see gsk_filter_drops().
 *
 * Context: process.
 */
void gsk_filter_room(struct gsk_sock *gsk)
{
	struct gsk_drop *drops =
		kmalloc_array(GSK_DROPS_MAX, sizeof(*drops),
			      GFP_KERNEL_ACCOUNT | __GFP_NOWARN);

	/* Another reader may have been faster. */
	if (drops && cmpxchg(&gsk->drops, NULL, drops))
		kfree(drops);
}

/* Can the message at @pos be noted as dropped? Forgets what was passed. */
static bool gsk_drop_fits(struct gsk_sock *gsk, u64 pos)
{
	struct gsk_drop *drops = READ_ONCE(gsk->drops);
	u32 n = 0;

	if (!drops)
		return false;
	if (gsk->n_drops < GSK_DROPS_MAX || drops[gsk->n_drops - 1].to == pos)
		return true;
	while (n < gsk->n_drops && drops[n].to <= gsk_pos(gsk->cursor))
		n++;
	gsk->n_drops -= n;
	memmove(drops, drops + n, gsk->n_drops * sizeof(*drops));
	return n;
}

static void gsk_drop_add(struct gsk_sock *gsk, u64 pos)
{
	struct gsk_drop *last = gsk->drops + gsk->n_drops - 1;

	if (!gsk->n_drops || last->to != pos) {
		gsk->n_drops++;
		last++;
		last->from = pos;
	}
	last->to = pos + 1;
}

/**
 * gsk_filter_drops() - does the filter drop a message that is being delivered?
 * @gsk: an attached member with a filter; gn->lock held
 * @rec: a record, just appended to the log
 *
 * Return: true if it is not for this socket. false for events; and for messages
 * that cannot be filtered now, which is done by gsk_filter_late().
 */
bool gsk_filter_drops(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	u64 pos = gsk_pos(rec);

	if (!gsk->cursor) {
		gsk->n_drops = 0;
		gsk->unfiltered = 0;
	}
	if (rec->type != GPE_REC_MSG || gsk->unfiltered)
		return false;
	if (!gsk->cursor)
		return !gsk_filter_takes(gsk, rec);
	if (!gsk_drop_fits(gsk, pos)) {
		gsk->unfiltered = pos;
		return false;
	}
	if (gsk_filter_takes(gsk, rec))
		return false;
	gsk_drop_add(gsk, pos);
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
	u32 low = 0, high = gsk->n_drops;
	u64 pos = gsk_pos(rec);

	while (low < high) {
		u32 mid = (low + high) / 2;

		if (gsk->drops[mid].to <= pos)
			low = mid + 1;
		else
			high = mid;
	}
	return low < gsk->n_drops && gsk->drops[low].from <= pos;
}

/**
 * gsk_filter_late() - filter a message that was queued unfiltered
 * @gsk: the socket, with @unfiltered set; gn->lock held
 * @rec: the record at its cursor
 *
 * Return: true if it is to be passed over.
 */
bool gsk_filter_late(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	/* Without a filter, messages that wait stay, also if there is one again. */
	if (!gsk_filter_there(gsk))
		gsk->unfiltered = 0;
	if (!gsk->unfiltered || gsk_pos(rec) < gsk->unfiltered)
		return false;
	/* Once for each message. */
	gsk->unfiltered = gsk_pos(rec) + 1;
	return rec->type == GPE_REC_MSG && !gsk_filter_takes(gsk, rec);
}
