// SPDX-License-Identifier: GPL-2.0
/*
 * GROUP_OWNER: change the owner or mode of a group, like chown(2) and chmod(2).
 * GROUP_EVICT: evict a member, which is likewise reserved for the owner.
 * Any member or client may request these; the caller's credentials decide.
 *
 * The coordinator decides on a request. As with connect(2), the request goes on
 * if its caller does not wait, and a socket has only one at a time.
 */
#include <linux/sched/signal.h>
#include "member/sockaddr.h"
#include "node/run.h"
#include "socket/chown.h"

/*
 * Return the result of the socket's last request: 0, also if there was none,
 * -EINPROGRESS, or another negative errno. Under gn->lock.
 */
int gsk_request_result(const struct gsk_sock *gsk)
{
	int err = gsk->request.result;

	lockdep_assert_held(&gsk->gn->lock);
	if (err != -EINPROGRESS)
		return err;

	/* A socket that leaves before the decision never learns it. */
	if (!gsk->local) {
		err = gsk->perm_result;
		return err == -ENOTCONN ? -ECONNRESET : err;
	}

	err = gpe_perm_result(gsk->local);
	if (err != -EAGAIN)
		return err;
	return gsk->leaving ? -ECONNRESET : -EINPROGRESS;
}

/* Like gsk_request_result(), and keep a final result. Takes gn->lock. */
static int gsk_request_update(struct gsk_sock *gsk)
{
	int err;

	spin_lock_bh(&gsk->gn->lock);
	err = gsk_request_result(gsk);
	gsk->request.result = err;
	spin_unlock_bh(&gsk->gn->lock);
	return err;
}

/* Return true if @ev asks for the same as @request, with the same credentials. */
static bool gsk_request_equal(const struct gsk_sock_request *request,
			      const struct gpe_ev_perm *ev)
{
	return request->mask == ev->mask && request->to.uid == ev->to.uid &&
	       request->to.gid == ev->to.gid &&
	       request->to.mode == ev->to.mode &&
	       gpe_addr_equal(&request->victim, &ev->victim) &&
	       request->uid == ev->uid &&
	       request->privileged == ev->cred.privileged;
}

/*
 * Make @ev the request of the locked socket. Return 0, -EALREADY if another request
 * is in its way, or the engine's error.
 */
static int gsk_request_submit(struct gsk_sock *gsk, struct gpe_event *ev)
{
	struct gpe_event close = { .type = GPE_EV_PERM,
				   .perm.handle = &gsk->local };
	struct gsk_sock_request *request = &gsk->request;

	/*
	 * A request keeps its place until those who wait for it have its result.
	 * A call that repeats it, as after a signal, shares that result.
	 */
	if (gsk_request_update(gsk) == -EINPROGRESS || request->waiters)
		return gsk_request_equal(request, &ev->perm) ? 0 : -EALREADY;

	/* An event with an empty mask ends the previous request in the engine. */
	gsk_run_task(gsk->gn, &close);

	ev->perm.ret = -ENOTCONN;
	gsk_run_task(gsk->gn, ev);
	if (ev->perm.ret)
		return ev->perm.ret;

	request->mask = ev->perm.mask;
	request->to = ev->perm.to;
	request->victim = ev->perm.victim;
	request->uid = ev->perm.uid;
	request->privileged = ev->perm.cred.privileged;

	spin_lock_bh(&gsk->gn->lock);
	request->result = -EINPROGRESS;
	spin_unlock_bh(&gsk->gn->lock);
	return 0;
}

/* Add the caller's credentials to @ev. Return 0, or -EPERM if a rule excludes it. */
static int gsk_request_set_cred(struct gsk_sock *gsk, struct gpe_ev_perm *ev)
{
	struct gsk_principal who;
	struct gpe_cred cred;
	int err;

	who = gsk_principal_current(gsk->gn, gsk->who.container);
	spin_lock_bh(&gsk->gn->lock);
	err = gsk_principal_cred(gsk->gn, &who, gsk->grp->name, &cred);
	spin_unlock_bh(&gsk->gn->lock);
	if (err || READ_ONCE(gsk->revoked))
		return -EPERM;

	ev->uid = gsk_principal_uid(&who);
	ev->cred.privileged = cred.privileged;
	ev->cred.grant = cred.grant;
	return 0;
}

/*
 * Submit the request @ev of a bound socket and, unless @nonblock, wait up to
 * SO_SNDTIMEO for the result. Return 0 or a negative errno, see group-access(7). The socket
 * is not locked.
 */
static int gsk_perm_request(struct gsk_sock *gsk, struct gpe_event *ev,
			    bool nonblock)
{
	long timeo = sock_sndtimeo(&gsk->sk, nonblock);
	struct sock *sk = &gsk->sk;
	long left;
	int err;

	ev->perm.handle = &gsk->local;
	err = gsk_request_set_cred(gsk, &ev->perm);
	if (err)
		return err;

	lock_sock(sk);
	err = gsk_request_submit(gsk, ev);
	if (err)
		goto out;

	gsk->request.waiters++;
	release_sock(sk);
	left = wait_event_interruptible_timeout(
		*sk_sleep(sk), gsk_request_update(gsk) != -EINPROGRESS, timeo);
	lock_sock(sk);
	gsk->request.waiters--;

	if (left < 0)
		err = sock_intr_errno(timeo);
	else
		err = gsk_request_update(gsk);
out:
	release_sock(sk);
	return err;
}

/* Let an unbound socket enter a group of @uid. Return false if it is bound. */
static bool gsk_trust_owner(struct gsk_sock *gsk, u32 uid)
{
	bool unbound;

	lock_sock(&gsk->sk);
	unbound = !gsk->bound;
	if (unbound)
		gsk->opt.trusted_uid = uid;
	release_sock(&gsk->sk);
	return unbound;
}

/* Set the fields of @owner that are not U32_MAX. Return as gsk_perm_request(). */
int gsk_chown(struct gsk_sock *gsk, const struct group_owner *owner,
	      bool nonblock)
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

	if (ev.perm.mask == GPE_PERM_UID &&
	    gsk_trust_owner(gsk, ev.perm.to.uid))
		return 0;
	if (!gsk_is_bound(gsk))
		return -ENOTCONN;
	if (!ev.perm.mask)
		return 0;

	/* Of the caller's gids, the coordinator needs to know only the new one. */
	if (in_egroup_p(KGIDT_INIT(ev.perm.to.gid)))
		ev.perm.cred.ids[ev.perm.cred.n_ids++] = ev.perm.to.gid;
	return gsk_perm_request(gsk, &ev, nonblock);
}

/* Evict the member or client @victim. Return as gsk_perm_request(). */
int gsk_evict(struct gsk_sock *gsk, const struct sockaddr_group *victim,
	      bool nonblock)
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
	return gsk_perm_request(gsk, &ev, nonblock);
}
