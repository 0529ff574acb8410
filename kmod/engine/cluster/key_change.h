/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
#ifndef GPE_CLUSTER_KEY_CHANGE_H
#define GPE_CLUSTER_KEY_CHANGE_H

#include "gpe.h"

/* Handle GPE_EV_KEY, and return its result. */
int gpe_key_change(struct gpe_node *node, const struct gpe_ev_key *ev);

#endif /* GPE_CLUSTER_KEY_CHANGE_H */
