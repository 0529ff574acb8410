/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_SETUP_H
#define GSK_NODE_SETUP_H

#include "core/net.h"

#define GSK_NOT_CONFIGURED                                                  \
	"this node is not configured: start gsock.service, or attach this " \
	"container; for a single machine, run 'gsockctl cluster standalone'"

int gsk_node_start(struct gsk_net *gn);
int gsk_node_add_slot(struct gsk_net *gn);
void gsk_node_uncharge(struct gsk_quota *quota, u32 n_extra);
int gsk_node_set_cfg(struct gsk_net *gn, const struct gpe_cfg *cfg);
void gsk_node_get_cfg(struct gsk_net *gn, struct gpe_cfg *cfg);
void gsk_node_update_hostname(struct gsk_net *gn);
void gsk_node_set_configured(struct gsk_net *gn);
int gsk_node_check_configured(struct gsk_net *gn);
void gsk_node_counters(struct gsk_net *gn, u64 *val);
u64 gsk_cluster_hash(const char *name);

#endif /* GSK_NODE_SETUP_H */
