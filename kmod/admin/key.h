/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_KEY_H
#define GSK_ADMIN_KEY_H

#include "core/net.h"

struct netlink_ext_ack;

/*
 * The commands key-add, key-use and key-del; uapi/specs/gsock.yaml lists their
 * errors. The caller has started the node, and holds cfg_lock.
 */
int gsk_keys_add(struct gsk_net *gn, const u8 *secret, u32 *id,
		 struct netlink_ext_ack *extack);
int gsk_keys_use(struct gsk_net *gn, u32 id, bool force,
		 struct netlink_ext_ack *extack);
int gsk_keys_del(struct gsk_net *gn, u32 id, bool force,
		 struct netlink_ext_ack *extack);

#endif /* GSK_ADMIN_KEY_H */
