/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Packets of ballots, in and out: PREPARE to PART (enum gpe_pkt_type). May use
 * all layers below.
 */
#ifndef GPE_CLUSTER_PAXOS_MSG_H
#define GPE_CLUSTER_PAXOS_MSG_H

#include "gpe.h"

struct gpe_pkt;

/* Asks again for parts that did not come. */
void gpe_paxos_msg_tick(struct gpe_node *node);
/* Handles a packet that has passed gpe_detect_check_sender(). */
void gpe_paxos_msg_rx(struct gpe_node *node, struct gpe_pkt *pkt);
/* Sends what is due. */
void gpe_paxos_msg_pump(struct gpe_node *node);

#endif /* GPE_CLUSTER_PAXOS_MSG_H */
