/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Version negotiation: the protocol version of packets that are not in a stream. */
#ifndef GPE_DETECT_NEGOTIATE_H
#define GPE_DETECT_NEGOTIATE_H

#include "wire/packet.h"

/* Return the version for a node that speaks @lo to @hi; 0 if none is common. */
u8 gpe_common_version(const struct gpe_ctx *ctx, u8 lo, u8 hi);
/* Return the version for the node at @path; 0 if none is common, or known. */
u8 gpe_path_version(const struct gpe_node *node, u32 path);
/* Return those of @paths, at least one, that have the version of the first. */
u64 gpe_paths_same_version(const struct gpe_node *node, u64 paths);
/* Like gpe_control_begin(), with the version that all @paths have. */
u8 *gpe_path_begin(struct gpe_node *node, u64 paths, enum gpe_pkt_type type,
		   u64 dst_inc);

#endif /* GPE_DETECT_NEGOTIATE_H */
