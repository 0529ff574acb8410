/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Discovery of unconfigured nodes by multicast HELLO packets. */
#ifndef GPE_DETECT_DISCOVERY_H
#define GPE_DETECT_DISCOVERY_H

#include "gpe.h"

/*
 * Handle a datagram from an unknown address. For a HELLO of this cluster, set
 * @ev->discovered, which asks the host to add a path for the address.
 */
void gpe_discovery_rx(struct gpe_node *node, struct gpe_ev_packet *ev);
/* Postpone the expiry of @path on a HELLO, unless the table is half full. */
void gpe_discovery_refresh(struct gpe_node *node, u8 path);
/* Schedule a HELLO if one is due. Called once per heartbeat interval. */
void gpe_discovery_tick(struct gpe_node *node);
/* Ask the host to remove the discovered paths that have expired. */
void gpe_discovery_expire(struct gpe_node *node);
/* Multicast the HELLO that gpe_discovery_tick() has scheduled. */
void gpe_discovery_output(struct gpe_node *node);

#endif /* GPE_DETECT_DISCOVERY_H */
