/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_AUTOTUNE_H
#define GSK_MEMBER_AUTOTUNE_H

#include "core/net.h"

struct gsk_sndbuf;

/**
 * struct gsk_sock_autotune - the growth of a socket's buffers
 * @rcvbuf: the size to which the receive buffer has grown, or 0; changes need the
 *	socket lock
 * @refused: jiffies when memory was last too short for growth, or 0; needs no lock
 */
struct gsk_sock_autotune {
	u32 rcvbuf;
	unsigned long refused;
};

u32 gsk_autotune_max(const struct gsk_sock *gsk);
bool gsk_autotune_may_grow(struct gsk_sock *gsk, u32 bytes);
void gsk_autotune_rcvbuf(struct gsk_sock *gsk);
void gsk_autotune_sndbuf(struct gsk_sock *gsk, struct gsk_sndbuf *sndbuf,
			 u32 capacity);
bool gsk_autotune_sndbuf_undo(struct gsk_sock *gsk, struct gsk_sndbuf *sndbuf);

#endif /* GSK_MEMBER_AUTOTUNE_H */
