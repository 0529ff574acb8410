/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_MCAST_H
#define GSK_TRANSPORT_MCAST_H

#include "transport/transport.h"

/* The multicast group where nodes of @brr's family and port hear each other. */
void gsk_mcast_addr(const struct gsk_bearer *brr, struct gsk_addr *addr);
/*
 * Joins the group with the socket @ear, which does not hear what @own sends
 * there.
 */
int gsk_mcast_join(const struct gsk_bearer *brr, struct socket *own,
		   struct socket *ear);
/* @brr is gone: forgets nodes that it has heard and that are no peers yet. */
void gsk_mcast_flush_discovered(struct gsk_bearer *brr);
/* Notes a node of this cluster at @from, which is no peer yet. Softirq. */
void gsk_mcast_add_discovered(struct gsk_bearer *brr,
			      const struct gsk_addr *from);

#endif /* GSK_TRANSPORT_MCAST_H */
