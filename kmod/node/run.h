/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_RUN_H
#define GSK_NODE_RUN_H

#include "transport/transport.h"

void gsk_run(struct gsk_net *gn, struct gpe_event *ev);
void gsk_run_locked(struct gsk_net *gn, struct gpe_event *ev);
void gsk_run_unlock(struct gsk_net *gn) __releases(&gn->lock);
bool gsk_run_task(struct gsk_net *gn, struct gpe_event *ev);
void gsk_run_pending(struct gsk_net *gn);
void gsk_run_rx(struct gsk_net *gn, u32 path, u32 gen, struct sk_buff *skb,
		struct gsk_rx_state *rx);
void gsk_run_timer_init(struct gsk_net *gn);
void gsk_run_timer_exit(struct gsk_net *gn);

#endif /* GSK_NODE_RUN_H */
