// SPDX-License-Identifier: GPL-2.0
/*
 * GROUP_OWNER: change the owner or mode of a group, like chown(2) and chmod(2).
 * GROUP_EVICT: evict a member, which is likewise reserved for the owner.
 * Any member or client may request these; the caller's credentials decide.
 */
#include <linux/sched/signal.h>
#include "member/sockaddr.h"
#include "member/user.h"
#include "node/run.h"
#include "socket/chown.h"

/* Return true if the request has completed, with its result in *@err. */
static bool gsk_perm_done(struct gsk_sock *gsk, int *err)
{
	spin_lock_bh(&gsk->gn->lock);
	/* The eviction of the last member also ends the requesting socket. */
	if (!gsk->local)
		*err = gsk->perm_result;
	else
		*err = gsk->leaving ? -ENOTCONN : gpe_perm_result(gsk->local);
	spin_unlock_bh(&gsk->gn->lock);
	return *err != -EAGAIN;
}

/*
 * Submit the request @ev of a bound socket, and wait up to SO_SNDTIMEO for the
 * result. Return 0 or a negative errno, see group(7). The socket is not locked.
 */
static int gsk_perm_request(struct gsk_sock *gsk, struct gpe_event *ev)
{
	long timeo = sock_sndtimeo(&gsk->sk, 0), left;
	struct gsk_net *gn = gsk->gn;
	int err;

	ev->perm.handle = &gsk->local;
	ev->perm.uid = from_kuid(&init_user_ns, current_euid());
	ev->perm.cred.privileged = gsk_user_privileged(gn);
	ev->perm.ret = -ENOTCONN;
	gsk_run_task(gn, ev);
	if (ev->perm.ret)
		return ev->perm.ret;
	left = wait_event_interruptible_timeout(
		*sk_sleep(&gsk->sk), gsk_perm_done(gsk, &err), timeo);
	/* Stop awaiting the result; a request already sent stays in effect. */
	ev->perm.mask = 0;
	gsk_run_task(gn, ev);
	return left < 0 ? sock_intr_errno(timeo) : err;
}

/* Set the fields of @owner that are not U32_MAX. Return as gsk_perm_request(). */
int gsk_chown(struct gsk_sock *gsk, const struct group_owner *owner)
{
	kuid_t uid = make_kuid(current_user_ns(), owner->uid);
	kgid_t gid = make_kgid(current_user_ns(), owner->gid);
	struct gpe_event ev = { .type = GPE_EV_PERM };

	if (owner->uid != U32_MAX) {
		if (!uid_valid(uid))
			return -EINVAL;
		ev.perm.to.uid = from_kuid(&init_user_ns, uid);
		ev.perm.mask |= GPE_PERM_UID;
	}
	if (owner->gid != U32_MAX) {
		if (!gid_valid(gid))
			return -EINVAL;
		ev.perm.to.gid = from_kgid(&init_user_ns, gid);
		ev.perm.mask |= GPE_PERM_GID;
	}
	if (owner->mode != U32_MAX) {
		if (owner->mode & ~GPE_MODES)
			return -EINVAL;
		ev.perm.to.mode = owner->mode;
		ev.perm.mask |= GPE_PERM_MODE;
	}
	if (!gsk_is_bound(gsk))
		return -ENOTCONN;
	if (in_egroup_p(KGIDT_INIT(ev.perm.to.gid)))
		ev.perm.cred.groups[ev.perm.cred.n_groups++] = ev.perm.to.gid;
	return ev.perm.mask ? gsk_perm_request(gsk, &ev) : 0;
}

/* Evict the member or client @victim. Return as gsk_perm_request(). */
int gsk_evict(struct gsk_sock *gsk, const struct sockaddr_group *victim)
{
	struct gpe_event ev = { .type = GPE_EV_PERM };
	int err = gsk_sockaddr_check_kind(victim, sizeof(*victim),
					  GROUP_ADDR_MEMBER);

	if (err)
		return err;
	if (!gsk_is_bound(gsk))
		return -ENOTCONN;
	if (strcmp(victim->sgr_name, gsk->grp->name))
		return -EISCONN;
	ev.perm.mask = GPE_PERM_EVICT;
	ev.perm.victim = gsk_sockaddr_member(victim);
	return gsk_perm_request(gsk, &ev);
}
