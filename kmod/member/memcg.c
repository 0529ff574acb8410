// SPDX-License-Identifier: GPL-2.0
/*
 * Socket memory accounting. The full limit of a receive queue is precharged to
 * the socket's memory cgroup before any sender gets flow-control credit for it:
 * in bind() and, after the limit has grown, in recvmsg(). Delivery, in softirq
 * context, therefore never charges. sendmsg() charges the messages and queries
 * that the socket itself sends, and a worker (view_charge.c) charges whatever a
 * queue pins beyond the precharge. Every charge also counts towards the
 * per-user limit, max_user_kbytes.
 *
 * The socket core charges a cgroup only through a struct sock, under its lock.
 * An application can hold the lock of its own socket indefinitely, in a page
 * fault. It can do the same with any lock under which it charges, because a task
 * above its memory.high sleeps within the charge. Each socket therefore has two
 * accounts, each with a private struct sock: charge.tasks for system calls, and
 * charge.worker, so that no program can postpone the charges of the worker.
 *
 * The parts of gsk->charge are: rcvbuf, the precharge, of which xfer was added
 * for a state transfer; own, for the socket's sent messages and its queries;
 * excess, from view_charge.c; and departures, for the ring of departure.c.
 */
#include <linux/memcontrol.h>
#include <linux/sizes.h>
#include "member/memcg.h"
#include "member/sock.h"
#include "member/user.h"

/*
 * Minimum size of a cgroup charge. A cgroup at its limit refuses a charge above the
 * costly order, whereas a smaller charge invokes the OOM killer.
 */
#define GSK_CHARGE_MIN ((int)PAGE_SIZE << (PAGE_ALLOC_COSTLY_ORDER + 1))
/* Granularity of the charge for sent messages. */
#define GSK_CHARGE_STEP PAGE_ALIGN(SZ_64K)
/* A send lowers the charge for sent messages if that is this many times too high. */
#define GSK_CHARGE_SURPLUS 4

static atomic_long_t gsk_memory_allocated;
static DEFINE_PER_CPU(int, gsk_memory_per_cpu_fw_alloc);
/* No protocol-wide limit, as precharged memory is seldom in use. */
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

/* Make /proc/net/protocols show the charges of all sockets as those of @proto. */
void gsk_memcg_proto_init(struct proto *proto)
{
	proto->memory_allocated = &gsk_memory_allocated;
	proto->per_cpu_fw_alloc = &gsk_memory_per_cpu_fw_alloc;
	proto->sysctl_mem = gsk_sysctl_mem;
}

/* Allocate a struct sock that charges the caller's cgroup. May sleep, or fail. */
struct sock *gsk_memcg_sock_alloc(struct net *net, int family)
{
	return sk_alloc(net, family, GFP_KERNEL_ACCOUNT, &gsk_memory_proto, 1);
}

/* Add @delta bytes, in whole pages, to the charge of such an @sk: 0 or -ENOMEM. */
int gsk_memcg_add(struct sock *sk, int delta)
{
	if (delta > 0 &&
	    !__sk_mem_schedule(sk, max(delta, GSK_CHARGE_MIN), SK_MEM_RECV))
		return -ENOMEM;
	sk_mem_charge(sk, delta);

	/* Return the surplus, such as the unused part of GSK_CHARGE_MIN. */
	sk_mem_reclaim(sk);
	return 0;
}

/* Return true if @bytes more would take the cgroup of @sk, or an ancestor, above memory.high. */
static bool gsk_memcg_exceeds_high(const struct sock *sk, u32 bytes)
{
#ifdef CONFIG_MEMCG
	struct mem_cgroup *memcg = mem_cgroup_from_sk(sk);
	unsigned long pages = DIV_ROUND_UP(bytes, PAGE_SIZE);

	for (; memcg; memcg = parent_mem_cgroup(memcg))
		if (page_counter_read(&memcg->memory) + pages >
		    READ_ONCE(memcg->memory.high))
			return true;
#endif
	return false;
}

/*
 * Return true if the socket's cgroup could be charged @bytes more. The socket core
 * tells that only by an attempt, which may sleep in reclaim.
 */
bool gsk_memcg_has_room(struct gsk_sock *gsk, u32 bytes)
{
	int delta = PAGE_ALIGN(bytes);
	int err;

	/* Above memory.high the attempt would succeed, after a penalty of seconds. */
	if (gsk_memcg_exceeds_high(gsk->charge.tasks.sk, bytes))
		return false;

	mutex_lock(&gsk->charge.tasks.lock);
	err = gsk_memcg_add(gsk->charge.tasks.sk, delta);
	if (!err)
		gsk_memcg_add(gsk->charge.tasks.sk, -delta);
	mutex_unlock(&gsk->charge.tasks.lock);
	return !err;
}

/*
 * Return the queue limit that the socket should have, in bytes: SO_RCVBUF or the
 * result of autotuning, but at least the largest message, and the group's limit
 * during a state transfer.
 */
u32 gsk_sock_rcvbuf_limit(const struct gsk_sock *gsk)
{
	u32 msg_max = gsk->opt.props.msg_max ?: GPE_MSG_MAX;
	u32 rcvbuf = min_t(u32, READ_ONCE(gsk->sk.sk_rcvbuf), SZ_1G);

	if (!gsk_buffer_is_fixed(gsk, SOCK_RCVBUF_LOCK))
		rcvbuf = max(rcvbuf, READ_ONCE(gsk->autotune.rcvbuf));
	if (gsk->grp && !gsk->client)
		rcvbuf = max(rcvbuf, READ_ONCE(gsk->grp->xfer_limit));
	return max_t(u32, rcvbuf, msg_max + GPE_LIMIT_SLACK);
}

/*
 * Set *@charge, which @account carries, to @bytes, a multiple of PAGE_SIZE. Return 0
 * or, with nothing changed, -ENOMEM (cgroup limit) or -EDQUOT (user limit).
 */
static int gsk_charge(struct gsk_sock *gsk, struct gsk_memcg_account *account,
		      u32 *charge, u32 bytes)
{
	int delta = bytes - *charge;
	int err;

	lockdep_assert_held(&account->lock);
	err = gsk_user_charge(gsk, delta);
	if (err)
		return err;

	err = gsk_memcg_add(account->sk, delta);
	if (err) {
		gsk_user_charge(gsk, -delta);
		return err;
	}

	WRITE_ONCE(*charge, bytes);
	return 0;
}

/*
 * Like gsk_charge(), for a *@charge whose changes the caller serialises. Nothing
 * is added to a closed socket, which has been uncharged. May sleep in reclaim.
 */
int gsk_memcg_charge(struct gsk_sock *gsk, u32 *charge, u32 bytes)
{
	int err = 0;

	mutex_lock(&gsk->charge.tasks.lock);
	if (bytes < *charge || !sock_flag(&gsk->sk, SOCK_DEAD))
		err = gsk_charge(gsk, &gsk->charge.tasks, charge, bytes);
	mutex_unlock(&gsk->charge.tasks.lock);
	return err;
}

/*
 * Like gsk_charge() for charge.excess, unless the socket has been uncharged. Only the
 * worker calls this. It serves all users, and so never waits for one of their tasks.
 */
int gsk_memcg_charge_excess(struct gsk_sock *gsk, u32 bytes)
{
	struct gsk_memcg_account *account = &gsk->charge.worker;
	int err = 0;

	/* Only gsk_memcg_uncharge() competes for the lock, when the queue is gone. */
	if (!mutex_trylock(&account->lock))
		return 0;
	if (READ_ONCE(gsk->charge.rcvbuf))
		err = gsk_charge(gsk, account, &gsk->charge.excess, bytes);
	mutex_unlock(&account->lock);
	return err;
}

/*
 * Charge the memory for a receive queue of @limit bytes in advance; the socket
 * is locked. Lowering the limit uncharges nothing, since senders may still hold
 * flow-control credit for the higher limit. Return 0, -ENOMEM or -EDQUOT.
 */
int gsk_memcg_charge_rcvbuf(struct gsk_sock *gsk, u32 limit)
{
	int delta = PAGE_ALIGN(limit) - gsk->charge.rcvbuf;
	int err;

	if (delta <= 0)
		return 0;

	err = gsk_memcg_charge(gsk, &gsk->charge.rcvbuf, PAGE_ALIGN(limit));
	if (err)
		return err;

	/* Remember the part that gsk_memcg_uncharge_xfer() is to return. */
	if (gsk->grp && limit == READ_ONCE(gsk->grp->xfer_limit))
		WRITE_ONCE(gsk->charge.xfer, gsk->charge.xfer + delta);
	return 0;
}

/* Uncharge the extra queue space of a state transfer; the queue is empty. */
void gsk_memcg_uncharge_xfer(struct gsk_sock *gsk)
{
	u32 bytes;

	lock_sock(&gsk->sk);
	bytes = max_t(u32, gsk->charge.rcvbuf - gsk->charge.xfer,
		      PAGE_ALIGN(gsk->rxq.limit));
	gsk_memcg_charge(gsk, &gsk->charge.rcvbuf, bytes);
	WRITE_ONCE(gsk->charge.xfer, 0);
	release_sock(&gsk->sk);
}

/* Return the memory of open queries, and of sent messages still held here. */
static u32 gsk_own_truesize(const struct gsk_sock *gsk)
{
	return READ_ONCE(gsk->rxq.own_truesize) + gsk_acct_bytes(gsk->acct);
}

/* Return the charge for gsk_own_truesize(), less what charge.rcvbuf covers. */
static u32 gsk_own_charge_needed(const struct gsk_sock *gsk)
{
	u32 covered = min_t(u32, READ_ONCE(gsk->rxq.limit) / 4, SZ_256K);
	u32 bytes = gsk_own_truesize(gsk);

	return bytes > covered ? ALIGN(bytes - covered, GSK_CHARGE_STEP) : 0;
}

static int gsk_own_recharge(struct gsk_sock *gsk)
{
	int err;

	mutex_lock(&gsk->charge.tasks.lock);
	err = gsk_charge(gsk, &gsk->charge.tasks, &gsk->charge.own,
			 gsk_own_charge_needed(gsk));
	mutex_unlock(&gsk->charge.tasks.lock);
	return err;
}

/* Charge for sent messages and queries. Return 0, -ENOMEM or -EDQUOT. */
int gsk_memcg_charge_own(struct gsk_sock *gsk)
{
	u32 needed = gsk_own_charge_needed(gsk);
	u32 charged = READ_ONCE(gsk->charge.own);

	/* A socket that never reads must also return what a burst has left behind. */
	if (likely(needed <= charged && needed >= charged / GSK_CHARGE_SURPLUS))
		return 0;
	return gsk_own_recharge(gsk);
}

/* Lower the charge for sent messages after the socket has read its copies. */
void gsk_memcg_uncharge_own(struct gsk_sock *gsk)
{
	if (gsk_own_charge_needed(gsk) < READ_ONCE(gsk->charge.own))
		gsk_own_recharge(gsk);
}

/*
 * Uncharge everything except sent messages that other nodes have yet to
 * acknowledge. The socket is closed, or locked after a failed bind.
 */
void gsk_memcg_uncharge(struct gsk_sock *gsk)
{
	u32 all;

	mutex_lock(&gsk->charge.tasks.lock);

	/* Merge the charges of this account into charge.own, and then lower that. */
	all = gsk->charge.own + gsk->charge.rcvbuf + gsk->charge.departures;
	gsk->charge.departures = 0;
	WRITE_ONCE(gsk->charge.rcvbuf, 0);
	WRITE_ONCE(gsk->charge.own, all);

	gsk_charge(gsk, &gsk->charge.tasks, &gsk->charge.own,
		   min_t(u32, all, PAGE_ALIGN(gsk_own_truesize(gsk))));
	mutex_unlock(&gsk->charge.tasks.lock);

	/* Now that charge.rcvbuf is 0, the worker adds nothing after this. */
	mutex_lock(&gsk->charge.worker.lock);
	gsk_charge(gsk, &gsk->charge.worker, &gsk->charge.excess, 0);
	mutex_unlock(&gsk->charge.worker.lock);
}

/* Uncharge the rest from the cgroup; gsk_user_leave() did so for the user. */
void gsk_memcg_destruct(struct gsk_sock *gsk)
{
	sk_mem_uncharge(gsk->charge.tasks.sk, gsk->charge.own);
	sk_free(gsk->charge.tasks.sk);
	sk_free(gsk->charge.worker.sk);
	gsk_quota_put(gsk->usage.user);
	gsk_quota_put(gsk->usage.quota);
}
