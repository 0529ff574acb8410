/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_SYSFS_H
#define GSK_ADMIN_SYSFS_H

#include "core/net.h"

int gsk_sysfs_init(void);
void gsk_sysfs_exit(void);
/* Worker: create, update or remove the directory of the group @name. */
void gsk_sysfs_update_group(struct gsk_net *gn, const char *name,
			    bool has_sockets);
/* Worker: update the node's directory if the node has @changed, or if it is incomplete. */
void gsk_sysfs_update_node(struct gsk_net *gn, bool changed);
/* Remove all directories at namespace exit, after the worker has stopped. */
void gsk_sysfs_net_exit(struct gsk_net *gn);

#endif /* GSK_ADMIN_SYSFS_H */
