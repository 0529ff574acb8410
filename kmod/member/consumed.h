/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_CONSUMED_H
#define GSK_MEMBER_CONSUMED_H

#include "core/net.h"

/* Maximum number of records that a loop handles in one critical section. */
#define GSK_BATCH 64

u32 gsk_consumed_dequeue(struct gsk_net *gn, struct list_head *read,
			 struct gpe_rec **kept);
void gsk_consumed_purge(struct gsk_net *gn);

void gsk_consumed_add(struct gsk_net *gn, struct gpe_rec *rec);

#endif /* GSK_MEMBER_CONSUMED_H */
