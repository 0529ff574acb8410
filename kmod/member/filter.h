/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_FILTER_H
#define GSK_MEMBER_FILTER_H

#include "core/net.h"
#include "member/ranges.h"

/* The set of messages that a filter has dropped from the batch at log position @pos. */
struct gsk_batch_drops {
	u64 pos;
	u64 set;
};

enum gsk_filter_verdict {
	GSK_FILTER_ACCEPT, /* the message, or at least one of a batch */
	GSK_FILTER_DROP,
	GSK_FILTER_PENDING, /* the lock budget has run out within a batch */
};

/**
 * struct gsk_sock_filter - socket filter state, under gn->lock
 * @dropped: number of messages that the filter has dropped
 * @unfiltered: first record of the delivery log that has yet to be filtered, or
 *	NULL; referenced, see gsk_mark_set()
 * @unfiltered_unicast: first unfiltered message in rxq.unicast; not referenced
 * @ranges: messages after the cursor that the filter has dropped. The array is
 *	allocated once, without the lock
 * @batch: the drops so far from the batch that was filtered last
 * @batch_next: its first message that has yet to be filtered
 * @partial_first: the batches after the cursor from which only some messages were
 *	dropped are a ring that follows the array of @ranges; its first entry
 * @n_partial: its number of entries
 */
struct gsk_sock_filter {
	u64 dropped;
	struct gpe_rec *unfiltered;
	struct gpe_rec *unfiltered_unicast;
	struct gsk_ranges ranges;
	struct gsk_batch_drops batch;
	u32 batch_next;
	u16 partial_first;
	u16 n_partial;
};

struct sk_buff *gsk_filter_alloc_skb(void);
bool gsk_filter_run(struct gsk_sock *gsk, struct gpe_rec *rec);
void gsk_filter_alloc_ranges(struct gsk_sock *gsk);
bool gsk_filter_can_record(struct gsk_sock *gsk, const struct gpe_rec *rec);
enum gsk_filter_verdict gsk_filter_rec(struct gsk_sock *gsk,
				       struct gpe_rec *rec);
enum gsk_filter_verdict gsk_filter_try_drop(struct gsk_sock *gsk,
					    struct gpe_rec *rec);
u64 gsk_filter_cursor_drops(struct gsk_sock *gsk);

#endif /* GSK_MEMBER_FILTER_H */
