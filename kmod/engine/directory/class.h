/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The coordinator's decisions on the traffic class of groups. */
#ifndef GPE_DIRECTORY_CLASS_H
#define GPE_DIRECTORY_CLASS_H

#include "base/node.h"

struct gpe_group;

/* Handle a node's request for the bulk class. Return false to retry later. */
bool gpe_class_request(struct gpe_node *node, struct gpe_group *grp);
/* Return the groups for which no node has renewed its request to the normal class. */
void gpe_class_output(struct gpe_node *node);

#endif /* GPE_DIRECTORY_CLASS_H */
