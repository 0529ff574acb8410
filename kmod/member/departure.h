/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_DEPARTURE_H
#define GSK_MEMBER_DEPARTURE_H

#include "core/net.h"

/* A client that has left at log position @pos, which is 0 for none. */
struct gsk_departure {
	u64 pos;
	struct gpe_addr addr; /* meaningless if @reason is GPE_REASON_MISSED */
	u16 reason;
};

/**
 * struct gsk_sock_departures - unread GROUP_EV_CLIENT_LEFT, under gn->lock
 * @head: the next event. Only a reader replaces it, so rd_lock suffices to copy it
 * @next: number of the group's departure that follows @head
 * @end: number of the first departure that was not delivered to the socket
 * @subscribed: counted in gsk_group.subscribers; changes also need the socket
 *	lock, until close
 */
struct gsk_sock_departures {
	struct gsk_departure head;
	u64 next;
	u64 end;
	bool subscribed;
};

int gsk_departure_subscribe(struct gsk_sock *gsk, u32 events);
void gsk_departure_unsubscribe(struct gsk_sock *gsk);
void gsk_departure_add(struct gsk_net *gn, void *host,
		       const struct gpe_addr *addr, u16 reason);
bool gsk_departure_readable(struct gsk_sock *gsk);
void gsk_departure_next(struct gsk_sock *gsk);

#endif /* GSK_MEMBER_DEPARTURE_H */
