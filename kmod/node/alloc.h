/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_ALLOC_H
#define GSK_NODE_ALLOC_H

#include "core/net.h"

struct gsk_spares *gsk_spare_new(struct gsk_net *gn);
void gsk_spare_free(struct gsk_spares *s);
void gsk_spare_tenant(struct gsk_net *gn);
void gsk_spare_enter(struct gsk_net *gn);
void gsk_spare_exit(void);

#endif /* GSK_NODE_ALLOC_H */
