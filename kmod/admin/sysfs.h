/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_SYSFS_H
#define GSK_ADMIN_SYSFS_H

#include "core/net.h"

int gsk_sysfs_init(void);
void gsk_sysfs_exit(void);
/* From @work: a group got its first local member, or lost its last. */
int gsk_sysfs_add(struct gsk_net *gn, const char *name);
void gsk_sysfs_del(struct gsk_net *gn, const char *name);
/* pernet exit, before the namespace's devices are torn down. */
void gsk_sysfs_net_exit(struct gsk_net *gn);

#endif /* GSK_ADMIN_SYSFS_H */
