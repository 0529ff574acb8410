/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_MEMBER_MEMCG_H
#define GSK_MEMBER_MEMCG_H

#include "core/net.h"

struct proto;

/**
 * struct gsk_memcg_account - a means to charge the memory cgroup of a socket
 * @sk: private struct sock through which the cgroup is charged
 * @lock: protects @sk, and changes of the charges that @sk carries
 */
struct gsk_memcg_account {
	struct sock *sk;
	struct mutex lock;
};

/**
 * struct gsk_sock_charge - bytes charged to a socket's memory cgroup and user
 * @tasks: carries @rcvbuf, @own and @departures, which system calls change
 * @worker: carries @excess. A system call locks it only to uncharge the socket
 * @rcvbuf: precharged for rxq.limit; changes also need the socket lock. It is 0
 *	before bind() and after gsk_memcg_uncharge()
 * @xfer: the part of @rcvbuf that only gsk_group.xfer_limit requires; under
 *	the socket lock
 * @own: for rxq.own_truesize, and for sent messages that are not stable
 * @excess: for queue memory beyond @rcvbuf, see view_charge.c
 * @departures: for the ring of departures, see departure.c
 */
struct gsk_sock_charge {
	struct gsk_memcg_account tasks;
	struct gsk_memcg_account worker;
	u32 rcvbuf;
	u32 xfer;
	u32 own;
	u32 excess;
	u32 departures;
};

void gsk_memcg_proto_init(struct proto *proto);
struct sock *gsk_memcg_sock_alloc(struct net *net, int family);
int gsk_memcg_add(struct sock *sk, int delta);
bool gsk_memcg_has_room(struct gsk_sock *gsk, u32 bytes);
u32 gsk_sock_rcvbuf_limit(const struct gsk_sock *gsk);
int gsk_memcg_charge_rcvbuf(struct gsk_sock *gsk, u32 limit);
void gsk_memcg_uncharge_xfer(struct gsk_sock *gsk);
void gsk_memcg_uncharge(struct gsk_sock *gsk);
void gsk_memcg_destruct(struct gsk_sock *gsk);
int gsk_memcg_charge_own(struct gsk_sock *gsk);
void gsk_memcg_uncharge_own(struct gsk_sock *gsk);
int gsk_memcg_charge(struct gsk_sock *gsk, u32 *charge, u32 bytes);
int gsk_memcg_charge_excess(struct gsk_sock *gsk, u32 bytes);

#endif /* GSK_MEMBER_MEMCG_H */
