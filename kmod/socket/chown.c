// SPDX-License-Identifier: GPL-2.0
/*
 * Gives a group another owner or mode, as chown(2) and chmod(2) do for files: any
 * member or client may ask for it, and the rights of the calling process count.
 */
#include <linux/sched/signal.h>
#include "member/user.h"
#include "node/run.h"
#include "socket/chown.h"

/* Is the wait over? Then *@err says how. */
static bool gsk_perm_known(struct gsk_sock *gsk, int *err)
{
	spin_lock_bh(&gsk->gn->lock);
	*err = gsk->local && !gsk->leaving ? gpe_perm_result(gsk->local) :
					     -ENOTCONN;
	spin_unlock_bh(&gsk->gn->lock);
	return *err != -EAGAIN;
}

/**
 * gsk_chown() - give the socket's group another owner or mode
 * @gsk: the socket
 * @what: mask of GPE_PERM_*: what changes
 * @to: the new values
 *
 * Waits until it is known what came of it, for SO_SNDTIMEO at most.
 *
 * Context: process; the socket is not locked.
 * Return: 0, or a negative errno as uapi/linux/group.h lists them.
 */
int gsk_chown(struct gsk_sock *gsk, u8 what, const struct gpe_perm *to)
{
	struct gpe_event ev = { .type = GPE_EV_PERM };
	long timeo = sock_sndtimeo(&gsk->sk, 0), left;
	struct gsk_net *gn = gsk->gn;
	int err;

	/* Pairs with smp_store_release() in gsk_bind(). */
	if (!smp_load_acquire(&gsk->bound))
		return -ENOTCONN;
	if (!what)
		return 0;
	ev.perm.handle = &gsk->local;
	ev.perm.mask = what;
	ev.perm.to = *to;
	ev.perm.uid = from_kuid(&init_user_ns, current_euid());
	ev.perm.cred.privileged = gsk_user_privileged(gn);
	if (in_egroup_p(KGIDT_INIT(to->gid)))
		ev.perm.cred.groups[ev.perm.cred.n_groups++] = to->gid;
	ev.perm.ret = -ENOTCONN;
	gsk_run_task(gn, &ev);
	if (ev.perm.ret)
		return ev.perm.ret;
	left = wait_event_interruptible_timeout(
		*sk_sleep(&gsk->sk), gsk_perm_known(gsk, &err), timeo);
	/* A request that is on its way is not taken back. */
	ev.perm.mask = 0;
	gsk_run_task(gn, &ev);
	return left < 0 ? sock_intr_errno(timeo) : err;
}
