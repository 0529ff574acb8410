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

/* Set @ev->to and @ev->mask from @owner. Return false if that is invalid. */
static bool gsk_chown_parse(const struct group_owner *owner,
			    struct gpe_ev_perm *ev)
{
	kuid_t uid = make_kuid(current_user_ns(), owner->uid);
	kgid_t gid = make_kgid(current_user_ns(), owner->gid);

	if (owner->uid != U32_MAX) {
		ev->to.uid = from_kuid(&init_user_ns, uid);
		ev->mask |= GPE_PERM_UID;
	}
	if (owner->gid != U32_MAX) {
		ev->to.gid = from_kgid(&init_user_ns, gid);
		ev->mask |= GPE_PERM_GID;
	}
	if (owner->mode != U32_MAX) {
		ev->to.mode = owner->mode;
		ev->mask |= GPE_PERM_MODE;
	}
	return (owner->uid == U32_MAX || uid_valid(uid)) &&
	       (owner->gid == U32_MAX || gid_valid(gid)) &&
	       (owner->mode == U32_MAX || !(owner->mode & ~GPE_MODES));
}

/*
 * Set the fields of @owner that are not U32_MAX, and wait up to SO_SNDTIMEO for
 * the result. Return 0 or a negative errno, see group(7). The socket is not locked.
 */
int gsk_chown(struct gsk_sock *gsk, const struct group_owner *owner)
{
	struct gpe_event ev = { .type = GPE_EV_PERM };
	long timeo = sock_sndtimeo(&gsk->sk, 0), left;
	struct gsk_net *gn = gsk->gn;
	int err;

	if (!gsk_chown_parse(owner, &ev.perm))
		return -EINVAL;
	if (!gsk_is_bound(gsk))
		return -ENOTCONN;
	if (!ev.perm.mask)
		return 0;
	ev.perm.handle = &gsk->local;
	ev.perm.uid = from_kuid(&init_user_ns, current_euid());
	ev.perm.cred.privileged = gsk_user_privileged(gn);
	if (in_egroup_p(KGIDT_INIT(ev.perm.to.gid)))
		ev.perm.cred.groups[ev.perm.cred.n_groups++] = ev.perm.to.gid;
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
