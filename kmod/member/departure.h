/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_DEPARTURE_H
#define GSK_MEMBER_DEPARTURE_H

#include "core/net.h"

/* A client that has left at log position @pos. */
struct gsk_departure {
	u64 pos;
	struct gpe_addr addr; /* meaningless if @reason is GPE_REASON_MISSED */
	u16 reason;
};

/**
 * struct gsk_sock_departures - unread GROUP_EV_CLIENT_LEFT, under gn->lock
 * @ring: GROUP_DEPARTURES_MAX entries, from the first subscription until close.
 *	Setting it also needs the socket lock
 * @in: counts the entries that were added
 * @out: counts those that were read. Only a reader changes it, and the first
 *	entry is never overwritten, so rd_lock suffices to copy that entry
 */
struct gsk_sock_departures {
	struct gsk_departure *ring;
	u32 in;
	u32 out;
};

static inline const struct gsk_departure *
gsk_departure_first(const struct gsk_sock_departures *unread)
{
	return &unread->ring[unread->out % GROUP_DEPARTURES_MAX];
}

int gsk_departure_subscribe(struct gsk_sock *gsk, u32 events);
void gsk_departure_free(struct gsk_sock *gsk);
void gsk_departure_add(struct gsk_net *gn, struct gsk_group *grp,
		       const struct gpe_addr *addr, u16 reason);
bool gsk_departure_readable(struct gsk_sock *gsk);

#endif /* GSK_MEMBER_DEPARTURE_H */
