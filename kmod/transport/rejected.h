/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_REJECTED_H
#define GSK_TRANSPORT_REJECTED_H

#include "transport/transport.h"

/* The same for senders that are no peers. */
int gsk_rejected_fill(struct sk_buff *skb, struct gsk_net *gn, u32 i);

/* Empties the list. Nodes that still send come back into it. Takes gn->lock. */
void gsk_rejected_flush(struct gsk_net *gn);
/*
 * Looks who has sent a datagram that is not taken. @peer: the address is that
 * of a peer, so only a wrong cluster or version is noted. Softirq.
 */
void gsk_rejected_record(struct gsk_net *gn, const struct gsk_addr *from,
			 const struct sk_buff *skb, bool peer);

#endif /* GSK_TRANSPORT_REJECTED_H */
