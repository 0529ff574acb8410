/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * A group gets another owner or mode. A member or client asks for it, and rank 0
 * compares the rights of its process with the owner that the group has then:
 *
 *	GPE_EV_PERM --request--> rank 0 --change--> all nodes
 *	                            '----reply----> -EPERM
 *
 * If the epoch ends first, the member's node asks again (struct gpe_perm_req).
 * Layer directory: may use group and all layers below it.
 */
#ifndef GPE_DIRECTORY_PERM_H
#define GPE_DIRECTORY_PERM_H

#include "gpe.h"

struct gpe_group;
struct gpe_log_entry;
struct gpe_request;

/* GPE_EV_PERM. */
void gpe_perm_submit(struct gpe_node *node, struct gpe_ev_perm *ev);
/* Is a request for another owner or mode due? */
bool gpe_perm_due(const struct gpe_local *loc);
/* Fills in that request. */
void gpe_perm_fill_request(const struct gpe_local *loc,
			   struct gpe_request *req);
/*
 * Rank 0: may the member @req->port on node @rank change @grp like that? 0, -EPERM,
 * or -ENOTCONN: it is not in the group, which may be another one of the same name.
 */
int gpe_perm_check(const struct gpe_node *node, const struct gpe_group *grp,
		   u32 rank, const struct gpe_request *req);
/* Writes the change. False: there is no room now. */
bool gpe_perm_write(struct gpe_node *node, struct gpe_group *grp, u32 rank,
		    const struct gpe_request *req);
/* Applies @log, if it is such a change. */
void gpe_perm_apply(struct gpe_node *node, struct gpe_group *grp,
		    const struct gpe_log_entry *log);

#endif /* GPE_DIRECTORY_PERM_H */
