/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Reception and transmission of Paxos packets, GPE_PK_PREPARE to GPE_PK_PART.
 */
#ifndef GPE_CLUSTER_PAXOS_MSG_H
#define GPE_CLUSTER_PAXOS_MSG_H

#include "cluster/reasm.h"

/* Packets that can be queued for a path. They are sent in this order. */
enum gpe_due {
	GPE_DUE_PREPARE = 1,
	GPE_DUE_PROMISE = 2,
	GPE_DUE_NACK = 4,
	GPE_DUE_PROPOSE = 8,
	GPE_DUE_READY = 0x10,
	GPE_DUE_ACCEPT = 0x20,
	GPE_DUE_ACCEPTED = 0x40,
	GPE_DUE_DECISION = 0x80,
	GPE_DUE_GONE = 0x100,
	GPE_DUE_DECISION_REQ = 0x200,
	GPE_DUE_GET = 0x400,
	GPE_DUE_PART = 0x800,
	GPE_DUE_N = 12,
};

/* Per-path Paxos state: queued packets, their arguments, and reassembly. */
struct gpe_paxos_peer {
	u32 due; /* mask of enum gpe_due */
	bool formation; /* acceptor's reply is for Paxos instance 0 */
	struct gpe_ballot nack; /* rejected ballot, for GPE_DUE_NACK */
	u64 decision; /* instance to send, for GPE_DUE_DECISION */
	u64 gone; /* forgotten instance, for GPE_DUE_GONE */
	struct gpe_pkt_ballot get; /* last GET; @get.parts are yet to be sent */
	u64 sent_ns[GPE_DUE_N]; /* last transmission, by bit of @due */
	struct gpe_reasm reasm;
};

/* Request missing blob parts again, and drop obsolete reassemblies. */
void gpe_paxos_msg_tick(struct gpe_node *node);
/* Handle a Paxos packet that has passed gpe_detect_check_sender(). */
void gpe_paxos_msg_rx(struct gpe_node *node, struct gpe_pkt *pkt);
/* Send the queued Paxos packets until the output is full. */
void gpe_paxos_msg_output(struct gpe_node *node);

#endif /* GPE_CLUSTER_PAXOS_MSG_H */
