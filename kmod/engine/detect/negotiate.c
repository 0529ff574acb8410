// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Version negotiation between two nodes; see "Common version" in protocol.rst. A
 * node accepts every version that it speaks, so the two directions need not agree.
 * cluster/admission.c chooses the version of an epoch.
 */
#include "detect/negotiate.h"
#include "base/node.h"
#include "wire/control.h"
#include "detect/path.h"

/*
 * Return the version for a peer that speaks @lo to @hi, or 0 if there is none.
 */
u8 gpe_common_version(const struct gpe_ctx *ctx, u8 lo, u8 hi)
{
	lo = max(lo, ctx->cfg.proto.min);
	hi = min(hi, ctx->cfg.proto.max);
	if (lo > hi)
		return 0;

	/* Take the common version that is closest to this node's own. */
	return clamp_t(u8, gpe_own_version(ctx), lo, hi);
}

u8 gpe_path_version(const struct gpe_node *node, u32 path)
{
	const struct gpe_proto *proto = &node->path[path].proto;

	return gpe_common_version(&node->ctx, proto->min, proto->max);
}

u8 *gpe_path_begin(struct gpe_node *node, const struct gpe_path *to,
		   enum gpe_pkt_type type, u64 dst_inc)
{
	return gpe_control_begin(&node->ctx, gpe_dest_path(&node->ctx, to->nr),
				 type, dst_inc, gpe_path_version(node, to->nr));
}
