/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_SYSFS_H
#define GSK_ADMIN_SYSFS_H

#include "core/net.h"

int gsk_sysfs_init(void);
void gsk_sysfs_exit(void);
/* Worker: create or remove the directory of group @name, or of the node for "". */
void gsk_sysfs_update(struct gsk_net *gn, const char *name, bool shown);
/* Remove all directories at namespace exit, after the worker has stopped. */
void gsk_sysfs_net_exit(struct gsk_net *gn);

#endif /* GSK_ADMIN_SYSFS_H */
