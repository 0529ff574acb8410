// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Flap damping with exponential hold-off (compare RFC 2439). */
#include "detect/flap.h"
#include "base/epoch.h"
#include "base/node.h"
#include "detect/path.h"

/* A node that leaves the view sooner than this after joining has flapped. */
#define GPE_FLAP_RESET_NS (60000 * GPE_MS)

void gpe_flap_hold_off(struct gpe_node *node, struct gpe_path *p)
{
	p->flap.holdoff_ns = clamp_t(u64, 2 * p->flap.holdoff_ns,
				     GPE_FLAP_MIN_NS, GPE_FLAP_MAX_NS);
	p->flap.until = node->ctx.now + p->flap.holdoff_ns;
}

void gpe_flap_account(struct gpe_node *node, struct gpe_path *p)
{
	bool in = p->view_rank != GPE_NO_PATH && !p->departed;

	if (in && !p->flap.in_view)
		p->flap.joined_ns = node->ctx.now;
	if (!in && p->flap.in_view) {
		if (node->ctx.now - p->flap.joined_ns >= GPE_FLAP_RESET_NS)
			p->flap.holdoff_ns = 0;
		else
			gpe_flap_hold_off(node, p);
	}
	p->flap.in_view = in;
}
