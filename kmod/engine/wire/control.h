/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Bodies of control packets: heartbeats, probes and Paxos messages. */
#ifndef GPE_WIRE_CONTROL_H
#define GPE_WIRE_CONTROL_H

#include "wire/packet.h"

bool gpe_host_ok(const char *host);

#define GPE_PROBE_LEN GPE_LEN(probe)

/*
 * Decode and validate the @len bytes that follow the common header of a control
 * packet. Return as gpe_wire_decode() does.
 */
int gpe_control_decode(const u8 *p, u32 len, struct gpe_pkt *pkt);
/*
 * Start a packet to @paths. Return its body, or NULL if the output is full. With
 * @version 0 the receiver could not read the packet, and it will be discarded.
 */
u8 *gpe_control_begin(struct gpe_ctx *ctx, struct gpe_dests to,
		      enum gpe_pkt_type type, u64 dst_inc, u8 version);
/* Likewise to the node @rank, in the version of the epoch. */
u8 *gpe_rank_begin(struct gpe_ctx *ctx, u32 rank, enum gpe_pkt_type type);
/* Complete that packet, whose @body has @len bytes. */
void gpe_control_end(struct gpe_ctx *ctx, u8 *body, u32 len);
/* The encoders write a body at @p and return its length. */
u32 gpe_control_hb(u8 *p, const struct gpe_pkt_hb *hb);
/* Encode a probe with a nonzero @nonce, which @pad bytes will follow. */
u32 gpe_control_probe(u8 *p, u64 nonce, u32 pad);
u32 gpe_control_refuse(u8 *p);
u32 gpe_control_hello(u8 *p, const u64 *addr_hash, u32 n);
u32 gpe_control_challenge(u8 *p, const struct gpe_pkt_challenge *c);
/* Encode a Paxos message into up to GPE_HDR_MAX - GPE_WIRE_HDR bytes. */
u32 gpe_control_ballot(u8 *p, const struct gpe_pkt_ballot *v);

#endif /* GPE_WIRE_CONTROL_H */
