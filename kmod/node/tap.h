/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_TAP_H
#define GSK_NODE_TAP_H

#include "core/container.h"
#include "member/group.h"

int gsk_tap_create(struct net *net, struct socket *sock,
		   const struct gsk_node_ref *ref, int kern);
void gsk_tap_deliver(struct gsk_net *gn, const struct gsk_group *grp,
		     const struct gpe_rec *rec);

#endif /* GSK_NODE_TAP_H */
