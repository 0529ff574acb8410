// SPDX-License-Identifier: GPL-2.0
/*
 * Credentials of members: recorded at the join, distributed in views, and
 * passed to readers as SCM_CREDENTIALS.
 */
#include <linux/cred.h>
#include <linux/pid.h>
#include <linux/sched.h>
#include <linux/socket.h>
#include "member/cred.h"

/*
 * Record the caller's credentials in the locked socket that is about to join.
 * Return its identity with one reference, or NULL without memory. The pid is
 * that of the caller's own pid namespace; other processes only display it.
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

/*
 * Return true if the caller's euid or egid differs from that at the join: the
 * process may have dropped privileges, or passed the socket on.
 */
bool gsk_cred_changed(const struct gsk_sock *gsk)
{
	return !uid_eq(current_euid(), gsk->uid) ||
	       !gid_eq(current_egid(), gsk->gid);
}

/*
 * Return the entry for @addr among the members of @view, which may be NULL, and
 * those that left; or with @client, among its clients. Return NULL if there is none.
 */
const struct gpe_member *gsk_view_find_member(const struct gpe_view *view,
					      const struct gpe_addr *addr,
					      bool client)
{
	const struct gpe_member *m, *end;

	if (!view)
		return NULL;
	m = client ? gpe_clients(view) : view->m;
	end = gpe_clients(view) + (client ? view->n_clients : 0);
	for (; m < end; m++)
		if (gpe_addr_equal(&m->addr, addr))
			return m;
	return NULL;
}

/*
 * Add the credentials of the sender of @info to @msg, for GROUP_PASSCRED. The
 * overflow ids stand for ids that the reader's user namespace does not map, and
 * for a sender whose credentials have changed since it joined.
 */
void gsk_cred_put_cmsg(struct gsk_sock *gsk, struct msghdr *msg,
		       const struct gpe_msg_info *info)
{
	struct user_namespace *ns = current_user_ns();
	kuid_t uid = INVALID_UID;
	kgid_t gid = INVALID_GID;
	const struct gsk_sock *from = NULL;
	const struct gpe_ident *ident;
	const struct gpe_member *m;
	struct gpe_view *view;
	struct ucred creds;

	spin_lock_bh(&gsk->gn->lock);
	view = gpe_view_get(gsk->rxq.view);
	if (gpe_is_self(gsk->gn->node, &info->sender))
		from = xa_load(&gsk->gn->socks, info->sender.port);
	/* 0 if the sender is remote, or not in the caller's pid namespace. */
	creds.pid = from ? pid_vnr(from->task) : 0;
	spin_unlock_bh(&gsk->gn->lock);
	m = gsk_view_find_member(view, &info->sender, false);
	/* A client may not be in the view, so its messages carry its ids. */
	ident = info->client ? info->ident : m ? m->ident : NULL;
	if (ident && !info->other_user) {
		uid = KUIDT_INIT(ident->uid);
		gid = KGIDT_INIT(ident->gid);
	}
	gpe_view_put(view);
	creds.uid = from_kuid_munged(ns, uid);
	creds.gid = from_kgid_munged(ns, gid);
	put_cmsg(msg, SOL_SOCKET, SCM_CREDENTIALS, sizeof(creds), &creds);
}
