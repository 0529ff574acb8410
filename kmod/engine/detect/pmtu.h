/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Path MTU probing and black hole detection (compare RFC 8899). */
#ifndef GPE_DETECT_PMTU_H
#define GPE_DETECT_PMTU_H

#include "gpe.h"

struct gpe_path;

/* Path MTU state. Sizes are datagram payloads in bytes. */
struct gpe_path_pmtu {
	u32 route; /* MTU of the route, from gpe_ev_peer.mtu */
	u32 clamp; /* lower MTU found by probing, or 0 */
	u32 unclamped; /* @route before the clamp lowered it */
	u32 raises; /* clamps that were lifted */
	u64 raise_ns; /* last attempt to lift @clamp, or its start */
	u32 probes_lost; /* probes lost by size since @confirmed_ns */
	u64 confirmed_ns; /* last PMTU probe reply, or path up event */
	u64 probe_ns; /* send time of the last PMTU probe */
};

/*
 * Schedule PMTU probes, and clamp the paths that lose them. Runs periodically.
 */
void gpe_pmtu_tick(struct gpe_node *node);
/* Treat the current MTU of @p as confirmed, and reset the loss count. */
void gpe_pmtu_confirm(struct gpe_node *node, struct gpe_path *p);
/* Account for the reply to a probe with timestamp @sent (odd: a PMTU probe). */
void gpe_pmtu_probe_acked(struct gpe_node *node, struct gpe_path *p, u64 sent);
/* Return the padding that gives a probe with @body bytes @size on the wire. */
u32 gpe_pmtu_pad(const struct gpe_node *node, u32 size, u32 body);
/* Send a PMTU probe. Return false if the output is full. */
bool gpe_pmtu_probe_send(struct gpe_node *node, struct gpe_path *to);
/* Size message fragments for the smallest route MTU, at least GPE_FRAG_MIN. */
void gpe_pmtu_update_frag_len(struct gpe_node *node);
/* Return the effective MTU of @p: the clamp if set, else the route's MTU. */
u32 gpe_pmtu_size(const struct gpe_path *p);
/* Lower the MTU of @p to @size bytes, and schedule GPE_ACT_PMTU_CLAMP. */
void gpe_pmtu_clamp(struct gpe_node *node, struct gpe_path *p, u32 size);

#endif /* GPE_DETECT_PMTU_H */
