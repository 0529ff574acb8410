/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Discovery of unconfigured nodes by multicast HELLO packets. */
#ifndef GPE_DETECT_DISCOVERY_H
#define GPE_DETECT_DISCOVERY_H

#include "gpe.h"

struct gpe_pkt;

/*
 * Handle a datagram from an unknown address. For a HELLO of this cluster that
 * names the address, set @ev->discovered, which asks the engine's caller to add
 * a path.
 */
void gpe_discovery_rx(struct gpe_node *node, struct gpe_ev_packet *ev);
/* Let the HELLO @pkt renew its path, unless over half of all paths are in use. */
void gpe_discovery_refresh(struct gpe_node *node, const struct gpe_pkt *pkt);
/* Schedule a HELLO if one is due. Called once per heartbeat interval. */
void gpe_discovery_tick(struct gpe_node *node);
/* Schedule GPE_ACT_PEER_EXPIRED for the discovered paths that expired. */
void gpe_discovery_expire(struct gpe_node *node);
/* Multicast a HELLO. Return false if the output is full. */
bool gpe_discovery_send(struct gpe_node *node);

#endif /* GPE_DETECT_DISCOVERY_H */
