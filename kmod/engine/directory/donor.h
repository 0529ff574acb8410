/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Rank 0 decides which member gives the state of a group to those that ask for
 * it; see group/xfer.c.
 * Layer directory: may use group and all layers below it.
 */
#ifndef GPE_DIRECTORY_DONOR_H
#define GPE_DIRECTORY_DONOR_H

#include "gpe.h"

struct gpe_group;
struct gpe_request;

/* A member of @grp on node @rank asks for the state. False: no memory now. */
bool gpe_donor_request(struct gpe_node *node, struct gpe_group *grp, u32 rank,
		       const struct gpe_request *req);
/* A member of @grp has got it, or lost it: GPE_GOT_*. False: no room in the log. */
bool gpe_donor_xfer_end(struct gpe_node *node, struct gpe_group *grp, u32 rank,
			u32 port, u16 why);
/* Node @rank has answered the roll call. */
void gpe_rollcall_reply_rx(struct gpe_node *node, u32 rank);
/* The epoch is over: the members that wait ask again. */
void gpe_donor_drop_requests(struct gpe_node *node);
/* Writes which members get the state, and from whom. */
void gpe_donor_pump(struct gpe_node *node);

#endif /* GPE_DIRECTORY_DONOR_H */
