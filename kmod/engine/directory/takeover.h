/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Taking a reserved name from the group of another user. Coordinator only. */
#ifndef GPE_DIRECTORY_TAKEOVER_H
#define GPE_DIRECTORY_TAKEOVER_H

#include "gpe.h"

struct gpe_group;

/* Have all sockets of @grp evicted, unless it is closing. Return false to retry later. */
bool gpe_takeover_begin(struct gpe_node *node, struct gpe_group *grp);
/* Return true if no member of @grp takes part in state transfer. */
bool gpe_takeover_is_harmless(const struct gpe_group *grp);
/* Keep ordinary users from creating the group @name for GPE_NAME_CLAIM_NS. */
void gpe_name_claim(struct gpe_node *node, const char *name);
bool gpe_name_is_claimed(const struct gpe_node *node, const char *name);

#endif /* GPE_DIRECTORY_TAKEOVER_H */
