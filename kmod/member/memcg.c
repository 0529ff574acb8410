// SPDX-License-Identifier: GPL-2.0
/*
 * Memory that a socket is charged for. The room in a member's queue is charged
 * to the socket's memory cgroup before any sender is told of it: in bind and,
 * when SO_RCVBUF has grown, in recvmsg. So delivery never has to ask. Own
 * messages and questions are charged in sendmsg. What a queue takes beyond its
 * room is charged by a worker (lists.c). Every charge also counts for the user.
 *
 * The core charges a memory cgroup only through a struct sock, under that
 * socket's lock. A program can hold the lock of its own socket for ever, in a page
 * fault, so a worker must not wait for it. Therefore each socket has a second
 * struct sock, gsk_sock.charge.sk, which only this file uses.
 */
#include <linux/sizes.h>
#include "member/memcg.h"
#include "member/sock.h"
#include "member/user.h"
#include "member/user_quota.h"

/*
 * A cgroup at its limit refuses a charge of this size; for a smaller one it would kill
 * a task. Own messages are charged in such steps.
 */
#define GSK_CHARGE_STEP SZ_64K

static atomic_long_t gsk_memory_allocated;
static DEFINE_PER_CPU(int, gsk_memory_per_cpu_fw_alloc);
/* Memory is charged in advance and seldom used, so the protocol has no limit. */
static long gsk_sysctl_mem[3] = { LONG_MAX, LONG_MAX, LONG_MAX };
static int gsk_sysctl_rmem = PAGE_SIZE;

static struct proto gsk_memory_proto = {
	.name = "GROUP_MEMORY",
	.obj_size = sizeof(struct sock),
	.memory_allocated = &gsk_memory_allocated,
	.per_cpu_fw_alloc = &gsk_memory_per_cpu_fw_alloc,
	.sysctl_mem = gsk_sysctl_mem,
	.sysctl_rmem = &gsk_sysctl_rmem,
	.sysctl_wmem = &gsk_sysctl_rmem,
};

/**
 * gsk_memcg_sock_alloc() - make the gsk_sock.charge.sk of a new socket
 * @net: its namespace
 * @family: its address family
 *
 * Context: process; the memory cgroup of the calling task will be charged.
 * Return: the structure, for sk_free(); NULL without memory.
 */
struct sock *gsk_memcg_sock_alloc(struct net *net, int family)
{
	return sk_alloc(net, family, GFP_KERNEL_ACCOUNT, &gsk_memory_proto, 1);
}

/**
 * gsk_sock_rcvbuf_limit() - how much a member's queue may hold before senders wait
 * @gsk: the socket
 *
 * Return: bytes: SO_RCVBUF, but never less than the largest message, nor than the
 * room that its group has during a state transfer.
 */
u32 gsk_sock_rcvbuf_limit(const struct gsk_sock *gsk)
{
	u32 msg_max = gsk->opt.props.msg_max ? gsk->opt.props.msg_max :
					       GPE_MSG_MAX;
	u32 rcvbuf = min_t(u32, READ_ONCE(gsk->sk.sk_rcvbuf), SZ_1G);

	if (gsk->grp && !gsk->client)
		rcvbuf = max(rcvbuf, READ_ONCE(gsk->grp->xfer_limit));
	return max_t(u32, rcvbuf, msg_max + GPE_LIMIT_SLACK);
}

/*
 * Sets one of the socket's charges to @bytes, a multiple of PAGE_SIZE. Returns 0;
 * or, with nothing changed, -ENOMEM from the cgroup or -EDQUOT from the user.
 */
static int gsk_charge(struct gsk_sock *gsk, u32 *charge, u32 bytes)
{
	int more = bytes - *charge, err;
	struct sock *sk = gsk->charge.sk;

	lockdep_assert_held(&gsk->charge.lock);
	err = gsk_user_charge(gsk, more);
	if (err)
		return err;
	if (more > 0 &&
	    !__sk_mem_schedule(sk, max(more, GSK_CHARGE_STEP), SK_MEM_RECV)) {
		gsk_user_charge(gsk, -more);
		return -ENOMEM;
	}
	sk_mem_charge(sk, more);
	/* Gives back what is not charged now, such as the rest of the step. */
	sk_mem_reclaim(sk);
	WRITE_ONCE(*charge, bytes);
	return 0;
}

/**
 * gsk_memcg_charge_rcvbuf() - charge the memory behind a limit
 * @gsk: the socket, locked
 * @limit: bytes
 *
 * Gives nothing back when the limit falls: what senders were granted under the
 * higher one may still come.
 *
 * Return: 0, -ENOMEM or -EDQUOT; on failure nothing has changed.
 */
int gsk_memcg_charge_rcvbuf(struct gsk_sock *gsk, u32 limit)
{
	int more = PAGE_ALIGN(limit) - gsk->charge.rcvbuf, err;

	if (more <= 0)
		return 0;
	mutex_lock(&gsk->charge.lock);
	err = gsk_charge(gsk, &gsk->charge.rcvbuf, PAGE_ALIGN(limit));
	mutex_unlock(&gsk->charge.lock);
	if (!err && gsk->grp && limit == READ_ONCE(gsk->grp->xfer_limit))
		WRITE_ONCE(gsk->charge.xfer, gsk->charge.xfer + more);
	return err;
}

/**
 * gsk_memcg_uncharge_xfer() - give back the room of a state transfer that is over
 * @gsk: the socket, not locked, with an empty queue; gn->lock not held
 */
void gsk_memcg_uncharge_xfer(struct gsk_sock *gsk)
{
	lock_sock(&gsk->sk);
	mutex_lock(&gsk->charge.lock);
	gsk_charge(gsk, &gsk->charge.rcvbuf,
		   max_t(u32, gsk->charge.rcvbuf - gsk->charge.xfer,
			 PAGE_ALIGN(gsk->rxq.limit)));
	mutex_unlock(&gsk->charge.lock);
	WRITE_ONCE(gsk->charge.xfer, 0);
	release_sock(&gsk->sk);
}

/* Memory of own messages that are not read or not stable, and of open questions. */
static u32 gsk_own_kept(const struct gsk_sock *gsk)
{
	return READ_ONCE(gsk->rxq.own_truesize) +
	       atomic_read(&gsk->acct->bytes);
}

/* Bytes to be charged for that. The charge made in bind covers the first few. */
static u32 gsk_own_need(const struct gsk_sock *gsk)
{
	u32 covered = min_t(u32, READ_ONCE(gsk->rxq.limit) / 4, SZ_256K);
	u32 bytes = gsk_own_kept(gsk);

	return bytes > covered ? ALIGN(bytes - covered, GSK_CHARGE_STEP) : 0;
}

static int gsk_own_charge(struct gsk_sock *gsk)
{
	int err;

	mutex_lock(&gsk->charge.lock);
	err = gsk_charge(gsk, &gsk->charge.own, gsk_own_need(gsk));
	mutex_unlock(&gsk->charge.lock);
	return err;
}

/**
 * gsk_memcg_charge_own() - charge the memory of own messages and questions
 * @gsk: the socket; gn->lock not held
 *
 * Return: 0; -ENOMEM or -EDQUOT if the memory cgroup or the user has no room.
 */
int gsk_memcg_charge_own(struct gsk_sock *gsk)
{
	if (likely(gsk_own_need(gsk) <= READ_ONCE(gsk->charge.own)))
		return 0;
	return gsk_own_charge(gsk);
}

/**
 * gsk_memcg_uncharge_own() - uncharge own messages that were read
 * @gsk: the socket; gn->lock not held
 */
void gsk_memcg_uncharge_own(struct gsk_sock *gsk)
{
	if (gsk_own_need(gsk) < READ_ONCE(gsk->charge.own))
		gsk_own_charge(gsk);
}

/**
 * gsk_memcg_charge_excess() - set the charge for what a queue takes beyond its room
 * @gsk: the socket; gn->lock not held
 * @bytes: the new charge, a multiple of PAGE_SIZE
 *
 * Context: a worker; may sleep to reclaim memory.
 * Return: 0; or with nothing changed -ENOMEM or -EDQUOT.
 */
int gsk_memcg_charge_excess(struct gsk_sock *gsk, u32 bytes)
{
	int err = 0;

	mutex_lock(&gsk->charge.lock);
	if (!sock_flag(&gsk->sk, SOCK_DEAD))
		err = gsk_charge(gsk, &gsk->charge.excess, bytes);
	mutex_unlock(&gsk->charge.lock);
	return err;
}

/**
 * gsk_memcg_uncharge() - give back all that was charged, but for messages that are
 *	not stable yet
 * @gsk: the socket; it is closed, or locked and not bound
 */
void gsk_memcg_uncharge(struct gsk_sock *gsk)
{
	u32 all;

	mutex_lock(&gsk->charge.lock);
	all = gsk->charge.own + gsk->charge.rcvbuf + gsk->charge.excess;
	WRITE_ONCE(gsk->charge.rcvbuf, 0);
	WRITE_ONCE(gsk->charge.excess, 0);
	WRITE_ONCE(gsk->charge.own, all);
	gsk_charge(gsk, &gsk->charge.own,
		   min_t(u32, all, PAGE_ALIGN(gsk_own_kept(gsk))));
	mutex_unlock(&gsk->charge.lock);
}

/**
 * gsk_memcg_destruct() - give back the rest, from the socket's destructor
 * @gsk: the socket; it no longer counts for its user
 */
void gsk_memcg_destruct(struct gsk_sock *gsk)
{
	sk_mem_uncharge(gsk->charge.sk, gsk->charge.own);
	sk_free(gsk->charge.sk);
	gsk_quota_put(gsk->usage.quota);
}
