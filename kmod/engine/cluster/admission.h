/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Admission: which nodes the next view accepts, and its protocol version. */
#ifndef GPE_CLUSTER_ADMISSION_H
#define GPE_CLUSTER_ADMISSION_H

#include "base/node.h"

/**
 * struct gpe_admission - the plan for the successor of the current epoch
 * @newcomers: one path to each node that is admitted
 * @version: protocol version of the view
 */
struct gpe_admission {
	struct gpe_paths newcomers;
	u8 version;
};

/* Plan a view of the ranks in @survivors, which are this node and linked ones. */
void gpe_admission_plan(const struct gpe_node *node, struct gpe_set survivors,
			struct gpe_admission *plan);
/* Return the version of the formation @next of this node and those at @paths. */
u8 gpe_admission_first_version(const struct gpe_node *node,
			       const struct gpe_paths *paths,
			       const struct gpe_epoch *next);

#endif /* GPE_CLUSTER_ADMISSION_H */
