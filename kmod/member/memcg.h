/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_MEMCG_H
#define GSK_MEMBER_MEMCG_H

#include "member/sock.h"

struct sock *gsk_memcg_sock_alloc(struct net *net, int family);
u32 gsk_sock_rcvbuf_limit(const struct gsk_sock *gsk);
int gsk_memcg_charge_rcvbuf(struct gsk_sock *gsk, u32 limit);
void gsk_memcg_uncharge_xfer(struct gsk_sock *gsk);
void gsk_memcg_uncharge(struct gsk_sock *gsk);
void gsk_memcg_destruct(struct gsk_sock *gsk);
int gsk_memcg_charge_own(struct gsk_sock *gsk);
void gsk_memcg_uncharge_own(struct gsk_sock *gsk);
int gsk_memcg_charge_excess(struct gsk_sock *gsk, u32 bytes);

#endif /* GSK_MEMBER_MEMCG_H */
