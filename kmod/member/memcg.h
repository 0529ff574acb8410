/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_MEMCG_H
#define GSK_MEMBER_MEMCG_H

#include "member/sock.h"

struct sock *gsk_memory_new(struct net *net, int family);
u32 gsk_sock_limit(const struct gsk_sock *gsk);
int gsk_sock_charge(struct gsk_sock *gsk, u32 limit);
void gsk_sock_uncharge_lent(struct gsk_sock *gsk);
void gsk_sock_uncharge(struct gsk_sock *gsk);
void gsk_sock_uncharge_rest(struct gsk_sock *gsk);
int gsk_sock_charge_own(struct gsk_sock *gsk);
void gsk_sock_uncharge_own(struct gsk_sock *gsk);
int gsk_sock_charge_excess(struct gsk_sock *gsk, u32 bytes);

#endif /* GSK_MEMBER_MEMCG_H */
