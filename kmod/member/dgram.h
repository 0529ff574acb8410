/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_DGRAM_H
#define GSK_MEMBER_DGRAM_H

#include "core/net.h"

/* Between two drop ranges lie unread messages that fill half of the queue. */
#define GSK_DGRAM_RANGES 8

struct gsk_dgram_range {
	u64 from;
	u64 to;
};

/**
 * struct gsk_sock_dgram - drops of best-effort messages, under gn->lock
 * @missed: messages lost in the network or dropped here, for SO_RXQ_OVFL
 * @dropping: the queue has filled up, and has not drained to half since
 * @range_open: further drops extend the last of @ranges
 * @n_ranges: entries in @ranges
 * @ranges: log ranges after the cursor whose best-effort messages were dropped
 */
struct gsk_sock_dgram {
	u64 missed;
	bool dropping;
	bool range_open;
	u32 n_ranges;
	struct gsk_dgram_range ranges[GSK_DGRAM_RANGES];
};

extern const struct gpe_props gsk_dgram_props;

bool gsk_dgram_try_drop(struct gsk_sock *gsk, const struct gpe_rec *rec,
			bool unicast);
bool gsk_dgram_dropped(const struct gsk_sock *gsk, const struct gpe_rec *rec);

#endif /* GSK_MEMBER_DGRAM_H */
