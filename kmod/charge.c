// SPDX-License-Identifier: GPL-2.0
/*
 * Memory that a socket is charged for. The room in a member's queue is charged
 * to the socket's memory cgroup before any sender is told of it: in bind and,
 * when SO_RCVBUF has grown, in recvmsg. So delivery never has to ask. Member
 * lists are charged when they are made, see gpe_alloc_for().
 */
#include <linux/sched/mm.h>
#include <linux/sizes.h>
#include "group.h"

/* Step in which a socket is charged for own messages that it has not read. */
#define GSK_OWN_CHARGE SZ_256K
/*
 * Memory that the kernel keeps for such a message beside its payload, which is
 * charged to the sender already.
 */
#define GSK_OWN_HEAD (GPE_RECORD_COST + GSK_OWN_MORE)

/**
 * gsk_sock_limit() - how much a member's queue may hold before senders wait
 * @gsk: the socket
 *
 * Return: bytes: SO_RCVBUF, but never less than the largest message, nor than the
 * room that its group has during a state transfer.
 */
u32 gsk_sock_limit(const struct gsk_sock *gsk)
{
	u32 msg_max = gsk->props.msg_max ? gsk->props.msg_max : GPE_MSG_MAX;
	u32 rcvbuf = min_t(u32, READ_ONCE(gsk->sk.sk_rcvbuf), SZ_1G);

	if (gsk->grp && !gsk->client)
		rcvbuf = max(rcvbuf, READ_ONCE(gsk->grp->state_room));
	return max_t(u32, rcvbuf, msg_max + GPE_LIMIT_SLACK);
}

/**
 * gsk_sock_charge() - charge the memory behind a limit
 * @gsk: the socket, locked
 * @limit: bytes
 *
 * Gives nothing back when the limit falls: what senders were granted under the
 * higher one may still come.
 *
 * Return: 0, -ENOMEM or -EDQUOT; on failure nothing has changed.
 */
int gsk_sock_charge(struct gsk_sock *gsk, u32 limit)
{
	int more = PAGE_ALIGN(limit) - gsk->charged, err;

	if (more <= 0)
		return 0;
	err = gsk_user_charge(gsk, more);
	if (err)
		return err;
	if (!__sk_mem_schedule(&gsk->sk, more, SK_MEM_RECV)) {
		gsk_user_charge(gsk, -more);
		return -ENOMEM;
	}
	sk_mem_charge(&gsk->sk, more);
	gsk->charged += more;
	if (gsk->grp && limit == READ_ONCE(gsk->grp->state_room))
		WRITE_ONCE(gsk->lent, gsk->lent + more);
	return 0;
}

/**
 * gsk_sock_uncharge_lent() - give back the room of a state transfer that is over
 * @gsk: the socket, not locked, with an empty queue; gn->lock not held
 */
void gsk_sock_uncharge_lent(struct gsk_sock *gsk)
{
	int less;

	lock_sock(&gsk->sk);
	less = min_t(u32, gsk->lent, gsk->charged - PAGE_ALIGN(gsk->limit));
	gsk_user_charge(gsk, -less);
	sk_mem_uncharge(&gsk->sk, less);
	gsk->charged -= less;
	WRITE_ONCE(gsk->lent, 0);
	release_sock(&gsk->sk);
}

/**
 * gsk_sock_uncharge() - give back all that was charged
 * @gsk: the socket, locked or closed
 */
void gsk_sock_uncharge(struct gsk_sock *gsk)
{
	sk_mem_uncharge(&gsk->sk, gsk->charged + gsk->own_charged);
	gsk->charged = 0;
	gsk->own_charged = 0;
}

/**
 * gsk_sock_charge_own() - charge memory for own messages that are not read
 * @gsk: the socket, not locked; gn->lock not held
 *
 * The charge made in bind covers the first few of them.
 *
 * Return: 0, or -ENOMEM: the memory cgroup has no room for more.
 */
int gsk_sock_charge_own(struct gsk_sock *gsk)
{
	u32 need = READ_ONCE(gsk->n_own) * GSK_OWN_HEAD;
	int err = 0;

	if (likely(need <= READ_ONCE(gsk->own_charged) + GSK_OWN_CHARGE))
		return 0;
	lock_sock(&gsk->sk);
	if (need > gsk->own_charged + GSK_OWN_CHARGE) {
		if (__sk_mem_schedule(&gsk->sk, GSK_OWN_CHARGE, SK_MEM_SEND)) {
			sk_mem_charge(&gsk->sk, GSK_OWN_CHARGE);
			WRITE_ONCE(gsk->own_charged,
				   gsk->own_charged + GSK_OWN_CHARGE);
		} else {
			err = -ENOMEM;
		}
	}
	release_sock(&gsk->sk);
	return err;
}

/**
 * gsk_sock_uncharge_own() - uncharge own messages that were read
 * @gsk: the socket, not locked; gn->lock not held
 */
void gsk_sock_uncharge_own(struct gsk_sock *gsk)
{
	lock_sock(&gsk->sk);
	if (!READ_ONCE(gsk->n_own)) {
		sk_mem_uncharge(&gsk->sk, gsk->own_charged);
		WRITE_ONCE(gsk->own_charged, 0);
	}
	release_sock(&gsk->sk);
}

/*
 * The members of a group share each view's member list, and it is often made in a
 * softirq. It stays until the last of them has read it, even if that member has left
 * meanwhile. So the member that is furthest behind pays for it. If all have read
 * their views, the newest member pays: each socket keeps the last view that it was
 * in.
 *
 * Any other socket can keep the list for longer than the one that pays. So this is
 * done only while all sockets belong to one user: otherwise a user could fill the
 * cgroup of another one. Returns NULL then, or if the socket has no cgroup.
 */
static struct mem_cgroup *gsk_view_payer(const struct gsk_group *grp)
{
	const struct gsk_sock *gsk;

	if (!grp || grp->mixed || list_empty(&grp->members))
		return NULL;
	gsk = grp->behind;
	if (!gsk || !gsk->attached || !gsk->view_bytes)
		gsk = list_last_entry(&grp->members, struct gsk_sock, in_grp);
	lockdep_assert_held(&gsk->gn->lock);
	return gsk->sk.sk_memcg;
}

/*
 * The allocation is atomic, so a cgroup at its limit cannot make it fail and hold up
 * the node. The cgroup's own tasks meet the limit instead.
 */
void *gpe_alloc_for(void *host, size_t size)
{
	struct mem_cgroup *usual = set_active_memcg(NULL);
	void *mem;

	set_active_memcg(gsk_view_payer(host) ?: usual);
	mem = gpe_alloc(size);
	set_active_memcg(usual);
	return mem;
}
