/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_VIEW_CHARGE_H
#define GSK_MEMBER_VIEW_CHARGE_H

#include "core/net.h"

void gsk_view_charge_init(struct gsk_net *gn);

#endif /* GSK_MEMBER_VIEW_CHARGE_H */
