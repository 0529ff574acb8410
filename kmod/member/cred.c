// SPDX-License-Identifier: GPL-2.0
/*
 * Credentials of members: recorded at the join, distributed in views, and
 * passed to readers as SCM_CREDENTIALS. Access control (engine/gpe_access.h).
 *
 * A group has an owner, a gid and a mode, like a file. An ident (struct
 * gpe_ident) holds the pid, uid, gid and label of the process that joined. A
 * client is a socket that is connected to a group: it can send, but gets only
 * unicasts and is not a member.
 */
#include <linux/bsearch.h>
#include <linux/cred.h>
#include <linux/fs_struct.h>
#include <linux/netlink.h>
#include <linux/pid.h>
#include <linux/sched.h>
#include <linux/socket.h>
#include <linux/slab.h>
#include "member/cred.h"

/*
 * Fill the zeroed @cred with the privilege and supplementary gids of a process that
 * joins the group @name. @cred may be too small for all gids, so if this node knows
 * the group, put first the gid that owns it, provided the process has that gid.
 */
static void gsk_cred_fill(struct gsk_net *gn, const char *name,
			  struct gpe_cred *cred)
{
	const struct group_info *in = current_cred()->group_info;
	struct gpe_group_info info;
	int err, i;

	cred->privileged = gsk_user_privileged(gn);

	spin_lock_bh(&gn->lock);
	err = gpe_group_find(gn->node, name, &info);
	spin_unlock_bh(&gn->lock);
	if (!err && in_egroup_p(KGIDT_INIT(info.props.perm.gid)))
		cred->groups[cred->n_groups++] = info.props.perm.gid;

	for (i = 0; i < in->ngroups; i++) {
		if (cred->n_groups >= GPE_CRED_GROUPS_MAX) {
			cred->truncated = true;
			return;
		}
		cred->groups[cred->n_groups++] =
			from_kgid(&init_user_ns, in->gid[i]);
	}
}

/*
 * Record the caller's credentials in the locked socket, and in its request @join,
 * whose name and properties are set. The pid is that of the caller's own pid
 * namespace; other processes only display it. Return 0 with a reference to
 * @join->ident, or -ENOMEM.
 */
int gsk_cred_join(struct gsk_sock *gsk, struct gpe_ev_join *join)
{
	struct gpe_perm *perm = &join->props.perm;
	const struct group_hold *hold = &gsk->hold.opt;
	u32 label_len = strlen(gsk->opt.label);

	gsk->uid = current_euid();
	gsk->gid = current_egid();

	/* Owner and mode of the group, in case this join creates it. */
	perm->uid = from_kuid(&init_user_ns, gsk->uid);
	perm->gid = from_kgid(&init_user_ns, gsk->gid);
	if (!perm->mode)
		perm->mode = GPE_MODES;
	perm->mode &= ~current_umask();

	gsk_cred_fill(gsk->gn, join->name, &join->cred);

	/* Like a view, this is not charged: other members can pin it. */
	join->ident =
		kzalloc(gpe_ident_size(label_len), GFP_KERNEL | __GFP_NOWARN);
	if (!join->ident)
		return -ENOMEM;
	gpe_ident_init(join->ident, task_tgid_vnr(current), perm->uid,
		       perm->gid, gsk->opt.label, label_len);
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

static int gsk_gid_cmp(const void *key, const void *entry)
{
	kgid_t a = KGIDT_INIT(*(const u32 *)key);
	kgid_t b = *(const kgid_t *)entry;

	if (gid_eq(a, b))
		return 0;
	return gid_lt(a, b) ? -1 : 1;
}

/* Return true if @perm lets @cred read, without regard to privilege. */
bool gsk_cred_may_read(const struct cred *cred, const struct gpe_perm *perm)
{
	const struct group_info *in = cred->group_info;
	struct gpe_cred groups = { .groups = { perm->gid } };
	u32 uid = from_kuid(&init_user_ns, cred->euid);
	u32 gid = from_kgid(&init_user_ns, cred->egid);

	/* Of the supplementary gids, only the one that owns the group matters. */
	if (bsearch(&perm->gid, in->gid, in->ngroups, sizeof(in->gid[0]),
		    gsk_gid_cmp))
		groups.n_groups = 1;

	return gpe_may(perm, uid, gid, &groups) & GPE_MAY_READ;
}

/* Return true if the caller may inspect a group that has the permissions @perm. */
bool gsk_may_inspect(const struct gsk_net *gn, const struct gpe_perm *perm)
{
	return gsk_cred_may_read(current_cred(), perm) ||
	       gsk_user_privileged(gn);
}

/*
 * Look up the group @name. Return 0, -ENOENT if it does not exist, or -EACCES if
 * the caller may not inspect it.
 */
int gsk_user_find_group(const struct gsk_net *gn, const char *name,
			struct gpe_group_info *info)
{
	lockdep_assert_held(&gn->lock);
	if (!gn->node || gpe_group_find(gn->node, name, info))
		return -ENOENT;
	return gsk_may_inspect(gn, &info->props.perm) ? 0 : -EACCES;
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
