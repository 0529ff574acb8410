/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_FAULTLOG_H
#define GSK_ADMIN_FAULTLOG_H

#include "core/net.h"

/* Worker: log the queued faults. @paths: peers that went up or down. */
void gsk_faultlog_update(struct gsk_net *gn, u64 paths);
/* Worker: log a member that the latest view of group @name has evicted. */
void gsk_faultlog_group(struct gsk_net *gn, const char *name);
/* Fill in entry @i. Return 0, 1 to skip it, -ENOENT at the end, or -EMSGSIZE. */
int gsk_faultlog_fill(struct sk_buff *skb, struct gsk_net *gn, u32 i);

#endif /* GSK_ADMIN_FAULTLOG_H */
