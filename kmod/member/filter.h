/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_FILTER_H
#define GSK_MEMBER_FILTER_H

#include "member/sock.h"

struct sk_buff *gsk_filter_alloc_skb(void);

bool gsk_filter_run(struct gsk_sock *gsk, struct gpe_rec *rec);
void gsk_filter_alloc_ranges(struct gsk_sock *gsk);
bool gsk_filter_can_record(struct gsk_sock *gsk, const struct gpe_rec *rec);
bool gsk_filter_try_drop(struct gsk_sock *gsk, struct gpe_rec *rec);
bool gsk_filter_dropped(const struct gsk_sock *gsk, const struct gpe_rec *rec);

static inline bool gsk_filter_attached(const struct gsk_sock *gsk)
{
	return unlikely(rcu_access_pointer(gsk->sk.sk_filter));
}

#endif /* GSK_MEMBER_FILTER_H */
