// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Taking a reserved name from the group of another user; see "Takeover" in
 * kmod/docs/protocol.rst.
 *
 * The group is marked as closing, upon which each node evicts its sockets. It ends
 * with its last member, so a holder of a lock has stopped before the name is used
 * again. Meanwhile the coordinator rejects the new join with EAGAIN, and its node
 * repeats it. Each attempt renews a claim on the name, since the evicted user could
 * otherwise create the group again between two attempts.
 *
 * The claims are not replicated. If a new coordinator lets the user in again, the
 * next attempt begins another takeover.
 */
#include "directory/takeover.h"
#include "base/node.h"
#include "wire/item.h"
#include "group/table.h"
#include "group/xfer.h"
#include "directory/bootstrap.h"
#include "directory/perm.h"

bool gpe_takeover_begin(struct gpe_node *node, struct gpe_group *grp)
{
	struct gpe_request req = {
		.op = GPE_OP_PERM,
		.reason = GPE_PERM_MANAGE,
		.port = GPE_NODE_PORT,
		.props.perm.closing = true,
		.cred.privileged = true,
	};

	if (grp->props.perm.closing)
		return true;

	memcpy(req.name, grp->name, sizeof(req.name));
	return gpe_perm_request(node, grp, node->ctx.ep.self, &req);
}

bool gpe_takeover_is_harmless(const struct gpe_group *grp)
{
	return !grp->xfer || list_empty(&grp->xfer->replicas);
}

void gpe_name_claim(struct gpe_node *node, const char *name)
{
	struct gpe_name_claim *claims = node->dir.name_claims;
	struct gpe_name_claim *slot = claims;
	u64 hash = gpe_name_hash(name);
	u32 i;

	/* Renew the claim of this name, or else replace the oldest. */
	for (i = 0; i < GPE_NAME_CLAIMS_MAX; i++) {
		if (claims[i].name_hash == hash) {
			slot = &claims[i];
			break;
		}
		if (claims[i].until < slot->until)
			slot = &claims[i];
	}

	slot->name_hash = hash;
	slot->until = node->ctx.now + GPE_NAME_CLAIM_NS;
}

bool gpe_name_is_claimed(const struct gpe_node *node, const char *name)
{
	const struct gpe_name_claim *claims = node->dir.name_claims;
	u64 hash = gpe_name_hash(name);
	u32 i;

	for (i = 0; i < GPE_NAME_CLAIMS_MAX; i++)
		if (claims[i].name_hash == hash)
			return node->ctx.now < claims[i].until;
	return false;
}
