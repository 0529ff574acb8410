/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Hold-off: a node that left the view soon after it came has to wait before it
 * is let in again. Uses base/ and wire/ only.
 */
#ifndef GPE_DETECT_FLAP_H
#define GPE_DETECT_FLAP_H

#include "gpe.h"

struct gpe_path;

/*
 * The node behind @p has to wait before it is let in again: GPE_FLAP_MIN_NS at
 * first, then twice as long each time, up to GPE_FLAP_MAX_NS.
 */
void gpe_flap_hold_off(struct gpe_node *node, struct gpe_path *p);
/*
 * Called when an epoch begins. Notes whether the node behind @p has come into
 * the view or has lost its seat, and holds it off if it lost the seat soon.
 */
void gpe_flap_account(struct gpe_node *node, struct gpe_path *p);

#endif /* GPE_DETECT_FLAP_H */
