/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_FAULTLOG_H
#define GSK_ADMIN_FAULTLOG_H

#include "core/net.h"

/*
 * From @work: the node has changed, if @node is set, and so have the peers of
 * the mask @paths. Notes which nodes were suspected or lost, and tells the
 * kernel's log.
 */
void gsk_faultlog_update(struct gsk_net *gn, bool node, u64 paths);
/* From @work: a group has a new view. Notes which members were evicted. */
void gsk_faultlog_group(struct gsk_net *gn, const char *name);
/*
 * Adds the attributes of entry @i to a message. Returns 1 for an empty entry,
 * -ENOENT after the last one, -EMSGSIZE if there is no room.
 */
int gsk_faultlog_fill(struct sk_buff *skb, struct gsk_net *gn, u32 i);
/* At the end of the namespace, after @work. */
void gsk_faultlog_free(struct gsk_net *gn);

#endif /* GSK_ADMIN_FAULTLOG_H */
