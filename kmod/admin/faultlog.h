/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_FAULTLOG_H
#define GSK_ADMIN_FAULTLOG_H

#include "core/net.h"

/* Worker: log the queued faults. @paths: peers that went up or down. */
void gsk_faultlog_update(struct gsk_net *gn, const unsigned long *paths);
/* Log the member @left if it was evicted as a slow consumer. */
void gsk_faultlog_left(struct gsk_net *gn, const struct gsk_left *left);

#endif /* GSK_ADMIN_FAULTLOG_H */
