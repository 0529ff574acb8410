/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_HOST_H
#define GSK_NODE_HOST_H

#include "core/net.h"

void gsk_host_init(void);
void gsk_host_net_init(struct gsk_net *gn);
bool gsk_host_clustered(const struct gsk_net *gn);
void gsk_host_set_clustered(bool clustered);

#endif /* GSK_NODE_HOST_H */
