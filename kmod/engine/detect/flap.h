/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Flap damping: delay the readmission of a node that joins and fails often. */
#ifndef GPE_DETECT_FLAP_H
#define GPE_DETECT_FLAP_H

#include "gpe.h"

struct gpe_path;

/* Flap damping state of the node on a path. */
struct gpe_path_flap {
	bool in_view;	/* the node was in the view when the epoch began */
	u64 joined_ns;	/* when the node last joined the view */
	u64 holdoff_ns;	/* length of the last readmission delay */
	u64 until;	/* the node is not admitted before this time */
};

/*
 * Start a hold-off for the node at @p, during which it cannot join. Successive
 * hold-offs double from GPE_FLAP_MIN_NS to GPE_FLAP_MAX_NS.
 */
void gpe_flap_hold_off(struct gpe_node *node, struct gpe_path *p);
/*
 * Track whether the node at @p has joined or left with the new epoch, and start
 * a readmission delay (hold-off) if it left soon after joining.
 */
void gpe_flap_account(struct gpe_node *node, struct gpe_path *p);

#endif /* GPE_DETECT_FLAP_H */
