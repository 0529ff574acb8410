/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_FAULTLOG_H
#define GSK_ADMIN_FAULTLOG_H

#include "core/net.h"

/* Worker: log the queued faults. @paths: peers that went up or down. */
void gsk_faultlog_update(struct gsk_net *gn, u64 paths);
/* Worker: log a member that the latest view of group @name has evicted. */
void gsk_faultlog_group(struct gsk_net *gn, const char *name);

#endif /* GSK_ADMIN_FAULTLOG_H */
