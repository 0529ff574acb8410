/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_DGRAM_H
#define GSK_MEMBER_DGRAM_H

#include "core/net.h"
#include "member/ranges.h"

/*
 * Maximum runs of dropped messages that a socket remembers. Few are needed,
 * since half a queue of accepted messages lies between two runs.
 */
#define GSK_DGRAM_RANGES 8

/**
 * struct gsk_sock_dgram - drops of best-effort messages, under gn->lock
 * @missed: messages lost in the network or dropped here, for SO_RXQ_OVFL
 * @dropping: the queue has filled up, and has not drained to half since
 * @range_open: further drops extend the last of @ranges
 * @ranges: log ranges after the cursor whose best-effort messages were dropped
 * @range_buf: storage for @ranges
 */
struct gsk_sock_dgram {
	u64 missed;
	bool dropping;
	bool range_open;
	struct gsk_ranges ranges;
	struct gsk_range range_buf[GSK_DGRAM_RANGES];
};

extern const struct gpe_props gsk_dgram_props;

bool gsk_dgram_try_drop(struct gsk_sock *gsk, const struct gpe_rec *rec,
			bool unicast);

#endif /* GSK_MEMBER_DGRAM_H */
