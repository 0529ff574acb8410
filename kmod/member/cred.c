// SPDX-License-Identifier: GPL-2.0
/*
 * Which process a member is: told as it joins, found in a view, and given to
 * readers as the credentials of a message.
 */
#include <linux/cred.h>
#include <linux/pid.h>
#include <linux/sched.h>
#include <linux/socket.h>
#include "member/cred.h"

/**
 * gsk_cred_new_ident() - the calling process is about to join
 * @gsk: the socket, locked
 *
 * The process id is that of its own pid namespace: the one that it knows
 * itself, while others only show it.
 *
 * Return: its identity, with one reference; NULL without memory.
 */
struct gpe_ident *gsk_cred_new_ident(struct gsk_sock *gsk)
{
	gsk->uid = current_euid();
	gsk->gid = current_egid();
	return gpe_ident_new(task_tgid_vnr(current),
			     from_kuid(&init_user_ns, gsk->uid),
			     from_kgid(&init_user_ns, gsk->gid), gsk->opt.label,
			     strlen(gsk->opt.label));
}

/**
 * gsk_cred_changed() - is the caller another user than the one who joined?
 * @gsk: a bound socket
 *
 * Return: whether user or group differ. A process may have given up rights since
 * it joined, or have passed the socket on.
 */
bool gsk_cred_changed(const struct gsk_sock *gsk)
{
	return !uid_eq(current_euid(), gsk->uid) ||
	       !gid_eq(current_egid(), gsk->gid);
}

/**
 * gsk_view_find_member() - find a member or client in a view
 * @view: the view, or NULL
 * @addr: address of the member
 *
 * Return: the entry of the member, or of one that has left with this view; or
 * NULL.
 */
const struct gpe_member *gsk_view_find_member(const struct gpe_view *view,
					      const struct gpe_addr *addr)
{
	u32 i;

	for (i = 0; view && i < gpe_view_len(view); i++) {
		const struct gpe_addr *a = &view->m[i].addr;

		if (a->port == addr->port && a->node == addr->node &&
		    a->inc == addr->inc)
			return &view->m[i];
	}
	return NULL;
}

/*
 * Id of the process that used the sender's socket last, as the caller sees it; 0:
 * it is on another node, or in a pid namespace that the caller does not see.
 */
static pid_t gsk_sender_pid(struct gsk_net *gn, const struct gpe_addr *sender)
{
	const struct gsk_sock *from;

	lockdep_assert_held(&gn->lock);
	from = gpe_is_self(gn->node, sender) ? xa_load(&gn->socks, sender->port) :
					       NULL;
	return from ? pid_vnr(from->task) : 0;
}

/**
 * gsk_cred_put_cmsg() - add the sender's credentials to a message
 * @gsk: the socket that reads it, with GROUP_PASSCRED
 * @msg: where to
 * @info: the message
 *
 * Users that the reader's namespace does not have are shown as the overflow user,
 * and so is a sender that is not the user who joined.
 */
void gsk_cred_put_cmsg(struct gsk_sock *gsk, struct msghdr *msg,
		       const struct gpe_msg_info *info)
{
	struct user_namespace *ns = current_user_ns();
	kuid_t uid = INVALID_UID;
	kgid_t gid = INVALID_GID;
	const struct gpe_ident *ident;
	const struct gpe_member *m;
	struct gpe_view *view;
	struct ucred creds = {};

	spin_lock_bh(&gsk->gn->lock);
	view = gsk->rxq.view;
	if (view)
		gpe_view_get(view);
	if (gsk->gn->node)
		creds.pid = gsk_sender_pid(gsk->gn, &info->sender);
	spin_unlock_bh(&gsk->gn->lock);
	m = gsk_view_find_member(view, &info->sender);
	/* Views that members read do not have all clients. */
	ident = info->client ? info->ident : m ? m->ident : NULL;
	if (ident && !info->other_user) {
		uid = KUIDT_INIT(ident->uid);
		gid = KGIDT_INIT(ident->gid);
	}
	if (view)
		gpe_view_put(view);
	creds.uid = from_kuid_munged(ns, uid);
	creds.gid = from_kgid_munged(ns, gid);
	put_cmsg(msg, SOL_SOCKET, SCM_CREDENTIALS, sizeof(creds), &creds);
}
