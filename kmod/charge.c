// SPDX-License-Identifier: GPL-2.0
/*
 * Memory that a socket is charged for. The room in a member's queue is charged
 * to the socket's memory cgroup before any sender is told of it: in bind and,
 * when SO_RCVBUF has grown, in recvmsg. So delivery never has to ask. Own
 * messages are charged in sendmsg, and member lists by a worker (lists.c).
 */
#include <linux/sizes.h>
#include "group.h"

/*
 * A cgroup at its limit refuses a charge of this size; for a smaller one it would kill
 * a task. Own messages are charged in such steps.
 */
#define GSK_CHARGE_STEP SZ_64K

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

/*
 * Charges @bytes more, or less, to the cgroup and the user of a locked socket. @any:
 * whatever the limit of that user says. 0, -ENOMEM or -EDQUOT.
 */
static int gsk_charge(struct gsk_sock *gsk, int bytes, bool any)
{
	int err = gsk_user_charge(gsk, bytes, any);

	if (err)
		return err;
	if (bytes <= 0) {
		sk_mem_uncharge(&gsk->sk, -bytes);
		return 0;
	}
	if (!__sk_mem_schedule(&gsk->sk, max(bytes, GSK_CHARGE_STEP), SK_MEM_RECV)) {
		gsk_user_charge(gsk, -bytes, true);
		return -ENOMEM;
	}
	sk_mem_charge(&gsk->sk, bytes);
	/* Gives back the rest of the step. */
	sk_mem_reclaim(&gsk->sk);
	return 0;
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
	err = gsk_charge(gsk, more, gsk_user_privileged(gsk->gn));
	if (err)
		return err;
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
	gsk_charge(gsk, -less, true);
	gsk->charged -= less;
	WRITE_ONCE(gsk->lent, 0);
	release_sock(&gsk->sk);
}

/* Bytes to be charged for own messages that take @bytes. */
static u32 gsk_own_need(const struct gsk_sock *gsk, u32 bytes)
{
	/* The charge made in bind covers the first few of them. */
	u32 covered = min_t(u32, READ_ONCE(gsk->limit) / 4, SZ_256K);

	return bytes > covered ? ALIGN(bytes - covered, GSK_CHARGE_STEP) : 0;
}

/* Own messages that are not read, and those that are not stable. */
static u32 gsk_own_kept(const struct gsk_sock *gsk)
{
	return READ_ONCE(gsk->own_bytes) + atomic_read(&gsk->acct->bytes);
}

static void gsk_own_trim(struct gsk_sock *gsk, u32 need)
{
	if (need >= gsk->own_charged)
		return;
	sk_mem_uncharge(&gsk->sk, gsk->own_charged - need);
	WRITE_ONCE(gsk->own_charged, need);
}

/**
 * gsk_sock_uncharge() - give back all that was charged, but for messages that are
 *	not stable yet
 * @gsk: the socket, locked; it is closed, or not bound
 */
void gsk_sock_uncharge(struct gsk_sock *gsk)
{
	WRITE_ONCE(gsk->own_charged,
		   gsk->own_charged + gsk->charged + gsk->lists_charged);
	gsk->charged = 0;
	WRITE_ONCE(gsk->lists_charged, 0);
	gsk_own_trim(gsk, PAGE_ALIGN(gsk_own_kept(gsk)));
}

/**
 * gsk_sock_uncharge_rest() - give back the rest, from the socket's destructor
 * @gsk: the socket
 */
void gsk_sock_uncharge_rest(struct gsk_sock *gsk)
{
	gsk_own_trim(gsk, 0);
	sk_mem_reclaim_final(&gsk->sk);
}

/**
 * gsk_sock_charge_own() - charge memory for own messages that are not stable, or
 *	not read
 * @gsk: the socket, not locked; gn->lock not held
 *
 * Return: 0, or -ENOMEM: the memory cgroup has no room for more.
 */
int gsk_sock_charge_own(struct gsk_sock *gsk)
{
	u32 need = gsk_own_need(gsk, gsk_own_kept(gsk));
	int more, err = 0;

	if (likely(need <= READ_ONCE(gsk->own_charged)))
		return 0;
	lock_sock(&gsk->sk);
	more = need - gsk->own_charged;
	if (more > 0 && !__sk_mem_schedule(&gsk->sk, more, SK_MEM_SEND)) {
		err = -ENOMEM;
	} else if (more > 0) {
		sk_mem_charge(&gsk->sk, more);
		WRITE_ONCE(gsk->own_charged, need);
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
	if (gsk_own_need(gsk, gsk_own_kept(gsk)) >= READ_ONCE(gsk->own_charged))
		return;
	lock_sock(&gsk->sk);
	gsk_own_trim(gsk, gsk_own_need(gsk, gsk_own_kept(gsk)));
	release_sock(&gsk->sk);
}

/*
 * lock_sock(), unless a task has the socket locked: that task may wait for a page of
 * its program for ever.
 */
static bool gsk_sock_trylock(struct sock *sk)
{
	bool free;

	spin_lock_bh(&sk->sk_lock.slock);
	free = !sock_owned_by_user_nocheck(sk);
	if (free)
		sk->sk_lock.owned = 1;
	spin_unlock_bh(&sk->sk_lock.slock);
	if (free)
		mutex_acquire(&sk->sk_lock.dep_map, 0, 1, _RET_IP_);
	return free;
}

/**
 * gsk_sock_charge_lists() - set the charge for the member lists that a socket keeps
 * @gsk: the socket, not locked; gn->lock not held
 * @bytes: the new charge, a multiple of PAGE_SIZE
 *
 * Context: a worker; may sleep to reclaim memory.
 * Return: 0; or with nothing changed -ENOMEM, -EDQUOT, or -EAGAIN if the socket is
 * locked.
 */
int gsk_sock_charge_lists(struct gsk_sock *gsk, u32 bytes)
{
	int err = 0;

	if (!gsk_sock_trylock(&gsk->sk))
		return -EAGAIN;
	if (!sock_flag(&gsk->sk, SOCK_DEAD)) {
		err = gsk_charge(gsk, bytes - gsk->lists_charged, gsk->privileged);
		if (!err)
			WRITE_ONCE(gsk->lists_charged, bytes);
	}
	release_sock(&gsk->sk);
	return err;
}
