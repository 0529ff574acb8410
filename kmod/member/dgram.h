/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_DGRAM_H
#define GSK_MEMBER_DGRAM_H

#include "member/sock.h"

extern const struct gpe_props gsk_dgram_props;
bool gsk_dgram_try_drop(struct gsk_sock *gsk, const struct gpe_rec *rec,
			bool one);
bool gsk_dgram_dropped(const struct gsk_sock *gsk, const struct gpe_rec *rec);

#endif /* GSK_MEMBER_DGRAM_H */
