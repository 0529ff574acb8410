// SPDX-License-Identifier: GPL-2.0
/*
 * Credentials of members: recorded at the join, distributed in views, and
 * passed to readers as SCM_CREDENTIALS. member/principal.c derives the roles.
 *
 * An ident (struct gpe_ident) holds the pid, uid, gid and label of the process
 * that joined.
 */
#include <linux/cred.h>
#include <linux/netlink.h>
#include <linux/pid.h>
#include <linux/sched.h>
#include <linux/socket.h>
#include <linux/slab.h>
#include "member/cred.h"

/* Like gsk_principal_cred(), for the socket's principal. */
int gsk_cred_of(const struct gsk_sock *gsk, const char *name,
		struct gpe_cred *cred)
{
	int err = gsk_principal_cred(gsk->gn, &gsk->who, name, cred);

	cred->trusted_uid = gsk->opt.trusted_uid;
	return err;
}

/*
 * Record the caller in the locked socket that it binds or connects to @name, and
 * compute its @cred. Return 0, or -EACCES if its access grant is insufficient.
 */
int gsk_cred_set(struct gsk_sock *gsk, const char *name, struct gpe_cred *cred)
{
	/* An earlier bind may have failed. */
	const struct cred *old = gsk->who.cred;
	struct gsk_net *gn = gsk->gn;
	struct gsk_principal who;
	int err;

	who = gsk_principal_current(gn, gsk->who.container);

	spin_lock_bh(&gn->lock);
	gsk->who.cred = get_cred(who.cred);
	gsk->who.privileged = who.privileged;
	err = gsk_cred_of(gsk, name, cred);
	gsk->grant = cred->grant;
	gsk->reserved = cred->reserved;
	spin_unlock_bh(&gn->lock);
	put_cred(old);

	if (!gsk->client && cred->grant && cred->grant < GPE_ROLE_MEMBER)
		return -EACCES;
	return err;
}

/*
 * Add the identity of the caller to the request @join, whose properties and
 * credentials are set. The pid is that of the initial pid namespace, where the
 * administrator can use it. Return 0 with a reference to @join->ident, or -ENOMEM.
 */
int gsk_cred_join(struct gsk_sock *gsk, struct gpe_ev_join *join)
{
	struct gpe_perm *perm = &join->props.perm;
	const struct group_hold *hold = &gsk->hold.opt;
	u32 label_len = strlen(gsk->opt.label);
	u32 uid = gsk_principal_uid(&gsk->who);
	u32 gid = gsk_principal_gid(&gsk->who);

	/* Owner and mode of the group, in case this join creates it. */
	perm->uid = uid;
	perm->gid = gid;
	if (!perm->mode)
		perm->mode = GPE_MODE_PRIVATE;
	if (join->cred.grant)
		*perm = gsk_managed_perm;

	/* Like a view, this is not charged: other members can pin it. */
	join->ident =
		kzalloc(gpe_ident_size(label_len), GFP_KERNEL | __GFP_NOWARN);
	if (!join->ident)
		return -ENOMEM;
	gpe_ident_init(join->ident, task_tgid_nr(current), uid, gid,
		       gsk->opt.label, label_len);
	join->ident->hold = (struct gpe_hold){
		.count = hold->count,
		.guard = gpe_hold_guard((struct gpe_hold_times){
			hold->tolerance_ms, hold->stop_ms }),
		.forces = hold->flags & GROUP_HOLD_FORCE,
	};
	return 0;
}

/*
 * Return true if the caller's euid or egid differs from that at the join: the
 * process may have dropped privileges, or passed the socket on.
 */
bool gsk_cred_changed(const struct gsk_sock *gsk)
{
	return !uid_eq(current_euid(), gsk->who.cred->euid) ||
	       !gid_eq(current_egid(), gsk->who.cred->egid);
}

/* Return the GROUP_MSG_* flags that tell the role of the sender of @info. */
u32 gsk_cred_msg_flags(const struct gsk_sock *gsk,
		       const struct gpe_msg_info *info)
{
	if (!info->client)
		return 0;

	/* A sender whose role is unknown gets the lowest that it can have. */
	if (!info->ident)
		return READ_ONCE(gsk->grp->props.readers) ? GROUP_MSG_READER :
							    0;
	if (info->ident->role == GPE_ROLE_OWNER)
		return GROUP_MSG_OWNER;
	return info->ident->role < GPE_ROLE_CLIENT ? GROUP_MSG_READER : 0;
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

	if (client) {
		m = gpe_clients(view);
		end = m + view->n_clients;
	} else {
		m = view->m;
		end = gpe_clients(view);
	}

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
	const struct gpe_ident *ident = NULL;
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

	/* Views say nothing of clients, so messages from and to them carry the ids. */
	m = gsk_view_find_member(view, &info->sender, false);
	if (info->client || info->ident)
		ident = info->ident;
	else if (m)
		ident = m->ident;

	if (ident && !info->other_user) {
		uid = KUIDT_INIT(ident->uid);
		gid = KGIDT_INIT(ident->gid);
	}
	gpe_view_put(view);

	creds.uid = from_kuid_munged(ns, uid);
	creds.gid = from_kgid_munged(ns, gid);
	put_cmsg(msg, SOL_SOCKET, SCM_CREDENTIALS, sizeof(creds), &creds);
}

/* ---- access control ---- */

/*
 * Return true if the caller, which is in @container or else NULL, may inspect the
 * group @name with @perm. Under gn->lock.
 */
bool gsk_may_inspect(const struct gsk_net *gn, struct gsk_container *container,
		     const char *name, const struct gpe_perm *perm)
{
	struct gsk_principal who = gsk_principal_current(gn, container);

	return gsk_principal_may_inspect(gn, &who, name, perm);
}

/*
 * Look up the group @name. Return 0, -ENOENT if it does not exist, or -EACCES if
 * the caller may not inspect it.
 */
int gsk_user_find_group(const struct gsk_node_ref *ref, const char *name,
			struct gpe_group_info *info)
{
	const struct gsk_net *gn = ref->gn;

	lockdep_assert_held(&gn->lock);
	if (!gn->node || gpe_group_find(gn->node, name, info))
		return -ENOENT;
	if (!gsk_may_inspect(gn, ref->container, name, &info->props.perm))
		return -EACCES;
	return 0;
}

/*
 * Override the credentials with those of the task that opened the netlink
 * socket, until revert_creds(). The caller's own must not determine what is
 * visible: it may be a set-user-ID program that was given the socket as its
 * standard output.
 */
const struct cred *gsk_user_as_opener(const struct sk_buff *req)
{
	const struct file *file = NETLINK_CB(req).sk->sk_socket->file;

	return override_creds(file ? file->f_cred : current_cred());
}
