/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Discovery: nodes that nobody configured make themselves known by multicast,
 * with HELLO. A found path is one that was made this way. Uses base/ and wire/
 * only.
 */
#ifndef GPE_DETECT_DISCOVERY_H
#define GPE_DETECT_DISCOVERY_H

#include "gpe.h"

/*
 * A datagram from an address that is not a path. Sets @ev->found if it is a
 * HELLO of this cluster: then the host makes the address a path.
 */
void gpe_discovery_rx(struct gpe_node *node, struct gpe_ev_packet *ev);
/* A HELLO from an address that is a path. */
void gpe_discovery_refresh(struct gpe_node *node, u8 path);
/* Called with each heartbeat. Decides whether to send a HELLO as well. */
void gpe_discovery_tick(struct gpe_node *node);
/* Tells the host to remove found paths that were silent for too long. */
void gpe_discovery_expire(struct gpe_node *node);
/* Sends HELLO, if it is due. */
void gpe_discovery_pump(struct gpe_node *node);

#endif /* GPE_DETECT_DISCOVERY_H */
