/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_FILTER_H
#define GSK_MEMBER_FILTER_H

#include "member/sock.h"

struct sk_buff *gsk_filter_packet(void);

bool gsk_filter_takes(struct gsk_sock *gsk, struct gpe_rec *rec);
void gsk_filter_room(struct gsk_sock *gsk);
bool gsk_filter_fits(struct gsk_sock *gsk, const struct gpe_rec *rec);
bool gsk_filter_drops(struct gsk_sock *gsk, struct gpe_rec *rec);
bool gsk_filter_dropped(const struct gsk_sock *gsk, const struct gpe_rec *rec);

static inline bool gsk_filter_there(const struct gsk_sock *gsk)
{
	return unlikely(rcu_access_pointer(gsk->sk.sk_filter));
}

#endif /* GSK_MEMBER_FILTER_H */
