/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_TXQUEUE_H
#define GSK_TRANSPORT_TXQUEUE_H

#include "transport/transport.h"

/*
 * Makes the slots of bearers and peers, with their transmit queues; NULL
 * without memory. gsk_udp_init() has to be called next.
 */
struct gsk_bearers *gsk_bearers_new(struct gsk_net *gn);
/*
 * Frees them, if @b is not NULL. After they have been in use this comes a grace
 * period after gsk_bearer_exit(), and after gsk_udp_exit(), since receiving may
 * send.
 */
void gsk_bearers_free(struct gsk_bearers *b);
/*
 * Under @lock: copies the datagram into the queues of its peers. Never waits. A
 * full queue drops and counts it, and the protocol repairs that.
 */
void gsk_tx_queue(struct gsk_net *gn, const struct gpe_act_send *send);
/* A node is heard at this peer now, or not any more. */
void gsk_peer_set_up(struct gsk_net *gn, u32 path, bool up);
/* From now on larger datagrams than @mtu are sent to this peer in fragments. */
void gsk_peer_clamp_mtu(struct gsk_net *gn, u32 path, u32 mtu);
/*
 * From the timer's softirq: heartbeats may be sent, even if others have used up
 * the share of softirqs on this processor.
 */
void gsk_tx_reserve_hb(struct gsk_net *gn);
/* Without @lock: sends the queued packets, one CPU at a time for each peer. */
void gsk_tx_flush(struct gsk_net *gn);

/* Takes a slot into use. Its address is set already. */
void gsk_peer_reset(struct gsk_peer *peer);
/* Frees a slot: no packet waits for the peer any more, and no CPU uses it. */
void gsk_peer_retire(struct gsk_net *gn, struct gsk_peer *peer);
/* Waits for all CPUs that transmit to a peer now. */
void gsk_peers_wait_tx(struct gsk_bearers *b);
/* Sends the datagrams in the queues. The node's goodbye is the last of them. */
void gsk_tx_drain(struct gsk_net *gn);

#endif /* GSK_TRANSPORT_TXQUEUE_H */
