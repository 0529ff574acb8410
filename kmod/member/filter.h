/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_FILTER_H
#define GSK_MEMBER_FILTER_H

#include "core/net.h"
#include "member/ranges.h"

/**
 * struct gsk_sock_filter - socket filter state, under gn->lock
 * @dropped: number of messages that the filter has dropped
 * @unfiltered: first record of the delivery log that has yet to be filtered, or
 *	NULL; referenced, see gsk_mark_set()
 * @unfiltered_unicast: first unfiltered message in rxq.unicast; not referenced
 * @ranges: messages after the cursor that the filter has dropped. The array is
 *	allocated once, without the lock
 */
struct gsk_sock_filter {
	u64 dropped;
	struct gpe_rec *unfiltered;
	struct gpe_rec *unfiltered_unicast;
	struct gsk_ranges ranges;
};

struct sk_buff *gsk_filter_alloc_skb(void);
bool gsk_filter_run(struct gsk_sock *gsk, struct gpe_rec *rec);
void gsk_filter_alloc_ranges(struct gsk_sock *gsk);
bool gsk_filter_can_record(struct gsk_sock *gsk, const struct gpe_rec *rec);
bool gsk_filter_try_drop(struct gsk_sock *gsk, struct gpe_rec *rec);

#endif /* GSK_MEMBER_FILTER_H */
