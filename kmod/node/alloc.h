/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_ALLOC_H
#define GSK_NODE_ALLOC_H

#include "core/net.h"

struct gsk_reserves *gsk_reserve_new(struct gsk_net *gn);
void gsk_reserve_free(struct gsk_reserves *s);
void gsk_reserve_set_memcg(struct gsk_net *gn);
void gsk_reserve_enter(struct gsk_net *gn);
void gsk_reserve_exit(void);

#endif /* GSK_NODE_ALLOC_H */
