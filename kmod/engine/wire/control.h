/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The bodies of control packets: heartbeats, probes, and all packets about the
 * next node view. Part of wire/, which keeps no state and uses only base/.
 */
#ifndef GPE_WIRE_CONTROL_H
#define GPE_WIRE_CONTROL_H

#include "gpe.h"
#include "wire/format.h"

struct gpe_pkt;
struct gpe_pkt_hb;
struct gpe_pkt_ballot;

/* Bytes of a BEAT, of each node that it names, and of PREPARE to PART. */
#define GPE_HB_LEN GPE_LEN(hb)
#define GPE_HB_NODE_LEN GPE_LEN(node)
#define GPE_BALLOT_LEN	GPE_LEN(ballot)
/* Is it a name of a host as struct gpe_cfg has it? */
bool gpe_host_ok(const char *host);

/* Votes of a node, and expected votes of a cluster. */
#define GPE_VOTES_MAX		16
#define GPE_EXPECTED_MAX	1024
#define GPE_PROBE_LEN GPE_LEN(probe)
/*
 * PROBE: asks for GPE_HBF_LEASE_GRANT; in one field with the number of payload bytes.
 */
#define GPE_PROBE_LEASE_REQ 0x1000000

/*
 * Decodes and checks the body of a control packet: @len bytes behind the common
 * head. Returns the same as gpe_wire_decode().
 */
int gpe_control_decode(const u8 *p, u32 len, struct gpe_pkt *pkt);
/* The other functions write a body at @p, and return its length. */
u32 gpe_control_hb(u8 *p, const struct gpe_pkt_hb *beat);
/*
 * @nonce is repeated in the answer, and not 0. @pad is the number of payload
 * bytes, and GPE_PROBE_LEASE_REQ.
 */
u32 gpe_control_probe(u8 *p, u64 nonce, u32 pad);
u32 gpe_control_refuse(u8 *p, u8 reason);
/*
 * At @p is room for GPE_HDR_MAX - GPE_WIRE_HDR bytes; @v->part has @v->len
 * bytes.
 */
u32 gpe_control_ballot(u8 *p, const struct gpe_pkt_ballot *v);

#endif /* GPE_WIRE_CONTROL_H */
