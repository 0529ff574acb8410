/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_MCAST_H
#define GSK_TRANSPORT_MCAST_H

#include "transport/transport.h"

void gsk_mcast_addr(const struct gsk_bearer *brr, struct gsk_addr *addr);
int gsk_mcast_join(const struct gsk_bearer *brr, struct socket *ucast,
		   struct socket *mcast);
void gsk_mcast_add_discovered(struct gsk_bearer *brr,
			      const struct gsk_addr *from);

#endif /* GSK_TRANSPORT_MCAST_H */
