/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_TXQUEUE_H
#define GSK_TRANSPORT_TXQUEUE_H

#include "transport/transport.h"

struct gsk_bearers *gsk_bearers_new(struct gsk_net *gn);
void gsk_bearers_free(struct gsk_bearers *b);
u32 gsk_tx_queue(struct gsk_net *gn, const struct gpe_act *act, u32 n);
void gsk_tx_reserve_hb(struct gsk_net *gn);
void gsk_tx_flush(struct gsk_net *gn, bool in_bh);

void gsk_peer_publish(struct gsk_peer *peer);
void gsk_peer_reset(struct gsk_peer *peer);
void gsk_peer_retire(struct gsk_net *gn, struct gsk_peer *peer);
bool gsk_peer_alloc(struct gsk_net *gn);
bool gsk_peers_quiesce(struct gsk_bearers *b);
void gsk_tx_drain(struct gsk_net *gn);

#endif /* GSK_TRANSPORT_TXQUEUE_H */
