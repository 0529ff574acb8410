/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_ADMIN_NETLINK_H
#define GSK_ADMIN_NETLINK_H

int gsk_netlink_init(void);
void gsk_netlink_exit(void);

#endif /* GSK_ADMIN_NETLINK_H */
