// SPDX-License-Identifier: GPL-2.0
/*
 * GROUP_OWNER: change the owner or mode of a group, like chown(2) and chmod(2).
 * Any member or client may request it; the caller's credentials decide.
 */
#include <linux/sched/signal.h>
#include "member/user.h"
#include "node/run.h"
#include "socket/chown.h"

/* Return true if the request has completed, with its result in *@err. */
static bool gsk_chown_done(struct gsk_sock *gsk, int *err)
{
	spin_lock_bh(&gsk->gn->lock);
	*err = gsk->local && !gsk->leaving ? gpe_perm_result(gsk->local) :
					     -ENOTCONN;
	spin_unlock_bh(&gsk->gn->lock);
	return *err != -EAGAIN;
}

/*
 * Set the attributes in @mask (GPE_PERM_*) to the values in @to, and wait up to
 * SO_SNDTIMEO for the result. Return 0 or a negative errno, see group(7). The
 * socket is not locked.
 */
int gsk_chown(struct gsk_sock *gsk, u8 mask, const struct gpe_perm *to)
{
	struct gpe_event ev = { .type = GPE_EV_PERM };
	long timeo = sock_sndtimeo(&gsk->sk, 0), left;
	struct gsk_net *gn = gsk->gn;
	int err;

	if (!gsk_is_bound(gsk))
		return -ENOTCONN;
	if (!mask)
		return 0;
	ev.perm.handle = &gsk->local;
	ev.perm.mask = mask;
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
		*sk_sleep(&gsk->sk), gsk_chown_done(gsk, &err), timeo);
	/* Stop awaiting the result; a request already sent stays in effect. */
	ev.perm.mask = 0;
	gsk_run_task(gn, &ev);
	return left < 0 ? sock_intr_errno(timeo) : err;
}
