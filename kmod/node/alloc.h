/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_ALLOC_H
#define GSK_NODE_ALLOC_H

#include "core/net.h"

/* Whose memory cgroup pays for what the engine allocates. */
enum gsk_payer {
	GSK_PAYER_TASK, /* the current task, whose system call is the cause */
	GSK_PAYER_NODE, /* see gsk_reserve_set_memcg() */
};

/* Largest allocation, in bytes, that is tried without the reserves. Tests lower it. */
extern u32 gsk_direct_max;

struct gsk_reserves *gsk_reserve_new(struct gsk_net *gn);
void gsk_reserve_free(struct gsk_reserves *reserves);
void gsk_reserve_set_memcg(struct gsk_net *gn);
void gsk_alloc_enter(struct gsk_reserves *reserves, enum gsk_payer payer);
void gsk_alloc_exit(void);

#endif /* GSK_NODE_ALLOC_H */
