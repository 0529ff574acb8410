/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Reception and transmission of Paxos packets, GPE_PK_PREPARE to GPE_PK_PART.
 */
#ifndef GPE_CLUSTER_PAXOS_MSG_H
#define GPE_CLUSTER_PAXOS_MSG_H

#include "gpe.h"

struct gpe_pkt;

/* Request missing blob parts again, and drop obsolete reassemblies. */
void gpe_paxos_msg_tick(struct gpe_node *node);
/* Handle a Paxos packet that has passed gpe_detect_check_sender(). */
void gpe_paxos_msg_rx(struct gpe_node *node, struct gpe_pkt *pkt);
/* Send the queued Paxos packets until the output is full. */
void gpe_paxos_msg_pump(struct gpe_node *node);

#endif /* GPE_CLUSTER_PAXOS_MSG_H */
