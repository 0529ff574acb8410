/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_SYSFS_H
#define GSK_ADMIN_SYSFS_H

#include "core/net.h"

int gsk_sysfs_init(void);
void gsk_sysfs_exit(void);
/*
 * Worker: create the directory of group @name if all users may read the group,
 * else remove it. The first call also creates the directory of the node. Return
 * 0, -ENOSPC if 1,024 groups are shown, or another negative errno.
 */
int gsk_sysfs_add(struct gsk_net *gn, const char *name);
/* Worker: remove the directory of group @name, if it has one. */
void gsk_sysfs_del(struct gsk_net *gn, const char *name);
/* Remove all directories at namespace exit, after the worker has stopped. */
void gsk_sysfs_net_exit(struct gsk_net *gn);

#endif /* GSK_ADMIN_SYSFS_H */
