/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_DEBUGFS_H
#define GSK_NODE_DEBUGFS_H

#include "core/net.h"

struct gpe_record_made;
struct gsk_record;

void gsk_record_init(void);
void gsk_record_exit(void);
struct gsk_record *gsk_record_begin(const struct gsk_net *gn,
				    const struct gpe_record_made *made);
void gsk_record_show(struct gsk_net *gn);
void gsk_record_end(struct gsk_record *rec);
void gsk_record_event(struct gsk_net *gn, u64 now, const struct gpe_event *ev);
void gsk_record_result(struct gsk_net *gn, const struct gpe_event *ev);

#endif /* GSK_NODE_DEBUGFS_H */
