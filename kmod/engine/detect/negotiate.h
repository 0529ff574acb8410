/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Version negotiation: the protocol version of packets that are not in a stream. */
#ifndef GPE_DETECT_NEGOTIATE_H
#define GPE_DETECT_NEGOTIATE_H

#include "wire/packet.h"

struct gpe_path;

/* Return the version for a node that speaks @lo to @hi; 0 if none is common. */
u8 gpe_common_version(const struct gpe_ctx *ctx, u8 lo, u8 hi);
/* Return the version for the node at @path; 0 if none is common, or known. */
u8 gpe_path_version(const struct gpe_node *node, u32 path);
/* Call gpe_control_begin() for @to, with the version of that path. */
u8 *gpe_path_begin(struct gpe_node *node, const struct gpe_path *to,
		   enum gpe_pkt_type type, u64 dst_inc);

#endif /* GPE_DETECT_NEGOTIATE_H */
