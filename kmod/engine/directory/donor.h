/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* State transfer: donor selection by the coordinator. See also group/xfer.c. */
#ifndef GPE_DIRECTORY_DONOR_H
#define GPE_DIRECTORY_DONOR_H

#include "gpe.h"

struct gpe_group;
struct gpe_request;

/* Queue the state request of a member on node @rank. Return false to retry later. */
bool gpe_donor_request(struct gpe_node *node, u32 rank,
		       const struct gpe_request *req);
/*
 * Log that a member has gained or lost the state: @reason is a GPE_XFER_END_*
 * value. Return false to retry later.
 */
bool gpe_donor_xfer_end(struct gpe_node *node, struct gpe_group *grp, u32 rank,
			u32 port, u16 reason);
/* Have gpe_donor_output() examine the state requests of @grp, if there are any. */
void gpe_donor_schedule(struct gpe_node *node, struct gpe_group *grp);
/* Assign donors to waiting recipients, and write the assignments to the log. */
void gpe_donor_output(struct gpe_node *node);

#endif /* GPE_DIRECTORY_DONOR_H */
