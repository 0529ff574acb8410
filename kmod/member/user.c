// SPDX-License-Identifier: GPL-2.0
/*
 * Per-user limits, and the credentials for access control
 * (engine/gpe_access.h).
 *
 * The members, groups and queue memory of each user are limited per namespace,
 * so that no user can starve the others. A group counts for the user of its
 * oldest local socket: nobody can exhaust another user's limit by staying in
 * the groups that this user has created.
 *
 * A socket bound by a privileged process is counted but never refused, since
 * that process could raise the limits. The limit across namespaces
 * (user_quota.c) still applies, unless it has CAP_NET_ADMIN in init_user_ns.
 */
#include <linux/bsearch.h>
#include <linux/capability.h>
#include <linux/cred.h>
#include <linux/fs_struct.h>
#include <linux/netlink.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include <linux/user_namespace.h>
#include "core/sysctl.h"
#include "member/sock.h"
#include "member/user.h"
#include "member/user_quota.h"

/*
 * Fixed charge for a member: the socket, the engine's structures, and a group
 * of its own with a directory in sysfs.
 */
#define GSK_MEMBER_KBYTES 16

/*
 * Return the uid to which the caller is accounted. A user namespace can have
 * thousands of uids; in a network namespace that it does not own, they all
 * count as the user who created it.
 */
static kuid_t gsk_user_uid(const struct gsk_net *gn)
{
	const struct user_namespace *ns = current_user_ns();
	kuid_t uid = current_euid();

	for (; ns != gn->net->user_ns && ns->parent; ns = ns->parent)
		uid = ns->owner;
	return uid;
}

/*
 * Record the caller's quota and privileges in the locked socket that it binds.
 * They apply for the socket's lifetime, even if a set-user-ID program inherits
 * the descriptor. Return an entry for gsk_user_join(), or NULL without memory.
 */
struct gsk_user *gsk_user_new(struct gsk_sock *gsk)
{
	struct gsk_user *user;

	gsk->usage.privileged = gsk_user_privileged(gsk->gn);
	gsk_quota_put(gsk->usage.quota);
	gsk->usage.quota = NULL;
	if (!ns_capable_noaudit(&init_user_ns, CAP_NET_ADMIN)) {
		gsk->usage.quota =
			gsk_quota_get(current_user_ns(), current_euid());
		if (!gsk->usage.quota)
			return NULL;
	}
	user = kzalloc(sizeof(*user), GFP_KERNEL_ACCOUNT);
	if (user)
		user->uid = gsk_user_uid(gsk->gn);
	return user;
}

static int gsk_user_cmp(struct rb_node *a, const struct rb_node *b)
{
	kuid_t x = rb_entry(a, struct gsk_user, node)->uid;
	kuid_t y = rb_entry(b, struct gsk_user, node)->uid;

	return uid_gt(x, y) - uid_lt(x, y);
}

/* Add @kbytes, which may be negative, to the usage. Return 0 or -EDQUOT. */
static int gsk_user_count(struct gsk_sock *gsk, struct gsk_user *user, int kbytes)
{
	lockdep_assert_held(&gsk->gn->lock);
	if ((kbytes > 0 && !gsk->usage.privileged &&
	     user->kbytes + kbytes > gsk_limit(gsk->gn, GSK_MAX_USER_KBYTES)) ||
	    gsk_quota_charge(gsk->usage.quota, kbytes))
		return -EDQUOT;
	gsk->usage.kbytes += kbytes;
	user->kbytes += kbytes;
	return 0;
}

/**
 * gsk_user_join() - account a new member to its user
 * @gsk: the socket; gn->lock is held
 * @fresh: from gsk_user_new(); the caller frees it unless it becomes usage.user
 * @first: the socket is the first of its group on this node
 *
 * Return: 0, or -EDQUOT with nothing changed.
 */
int gsk_user_join(struct gsk_sock *gsk, struct gsk_user *fresh, bool first)
{
	struct gsk_net *gn = gsk->gn;
	struct rb_node *old = rb_find_add(&fresh->node, &gn->users, gsk_user_cmp);
	struct gsk_user *user = old ? rb_entry(old, struct gsk_user, node) : fresh;
	bool full = user->members >= gsk_limit(gn, GSK_MAX_USER_MEMBERS) ||
		    (first && user->groups >= gsk_limit(gn, GSK_MAX_USER_GROUPS));

	if ((full && !gsk->usage.privileged) ||
	    gsk_user_count(gsk, user,
			   GSK_MEMBER_KBYTES + gsk->charge.rcvbuf / SZ_1K)) {
		if (!old)
			rb_erase(&user->node, &gn->users);
		return -EDQUOT;
	}
	user->members++;
	user->groups += first;
	gsk->usage.user = user;
	gsk->usage.holds = 1;
	return 0;
}

/*
 * Add @bytes, a multiple of 1024 that may be negative, to the usage of the
 * socket's user; a socket outside of a group has none. Return 0 or -EDQUOT.
 */
int gsk_user_charge(struct gsk_sock *gsk, int bytes)
{
	int err;

	spin_lock_bh(&gsk->gn->lock);
	err = gsk->usage.user ?
		      gsk_user_count(gsk, gsk->usage.user, bytes / SZ_1K) :
		      0;
	if (err)
		gsk_inc_stat(gsk->gn, GPE_CNT_LIMIT_USER);
	spin_unlock_bh(&gsk->gn->lock);
	return err;
}

/*
 * Keep the socket accounted until gsk_user_release(), even if it leaves. Return
 * false if it has left already. Under gn->lock.
 */
bool gsk_user_hold(struct gsk_sock *gsk)
{
	gsk->usage.holds += !!gsk->usage.user;
	return gsk->usage.user;
}

/* Drop a hold, and unaccount the socket with the last one. Under gn->lock. */
void gsk_user_release(struct gsk_sock *gsk)
{
	struct gsk_user *user = gsk->usage.user;

	if (--gsk->usage.holds)
		return;
	gsk_user_count(gsk, user, -gsk->usage.kbytes);
	gsk->usage.user = NULL;
	if (--user->members)
		return;
	rb_erase(&user->node, &gsk->gn->users);
	kfree(user);
}

/* Unaccount a socket that is about to be unlinked. Under gn->lock. */
void gsk_user_leave(struct gsk_sock *gsk)
{
	struct list_head *members = &gsk->grp->members;
	struct gsk_user *user = gsk->usage.user;

	if (members->next == &gsk->group_node) {
		user->groups--;
		if (!list_is_last(&gsk->group_node, members))
			list_next_entry(gsk, group_node)->usage.user->groups++;
	}
	gsk_user_release(gsk);
}

/* Return true if the caller may configure this namespace; not audited. */
bool gsk_user_privileged(const struct gsk_net *gn)
{
	return ns_capable_noaudit(gn->net->user_ns, CAP_NET_ADMIN);
}

/* ---- access control ---- */

/*
 * Fill @cred with the privilege and supplementary gids of a process that joins
 * the group @name. @cred may be too small for all gids, so if this node knows
 * the group, put first the gid that owns it, provided the process has that gid.
 */
void gsk_user_cred(struct gsk_net *gn, const char *name, struct gpe_cred *cred)
{
	const struct group_info *in = current_cred()->group_info;
	struct gpe_group_info info;
	int err, i;

	memset(cred, 0, sizeof(*cred));
	cred->privileged = gsk_user_privileged(gn);
	spin_lock_bh(&gn->lock);
	err = gpe_group_find(gn->node, name, &info);
	spin_unlock_bh(&gn->lock);
	if (!err && in_egroup_p(KGIDT_INIT(info.props.perm.gid)))
		cred->groups[cred->n_groups++] = info.props.perm.gid;
	for (i = 0; i < in->ngroups && cred->n_groups < GPE_CRED_GROUPS_MAX;
	     i++)
		cred->groups[cred->n_groups++] =
			from_kgid(&init_user_ns, in->gid[i]);
	cred->truncated = i < in->ngroups;
}

/*
 * Return owner and mode for a group that the caller creates: its euid and egid,
 * and the requested mode (default 0666) less the umask. The socket is locked.
 */
struct gpe_perm gsk_user_initial_perm(const struct gsk_sock *gsk)
{
	return (struct gpe_perm){
		.uid = from_kuid(&init_user_ns, current_euid()),
		.gid = from_kgid(&init_user_ns, current_egid()),
		.mode = (gsk->opt.props.perm.mode ?: GPE_MODES) & ~current_umask(),
	};
}

static int gsk_gid_cmp(const void *key, const void *entry)
{
	kgid_t a = KGIDT_INIT(*(const u32 *)key), b = *(const kgid_t *)entry;

	return gid_gt(a, b) - gid_lt(a, b);
}

/* Return true if @perm lets @cred read, without regard to privilege. */
bool gsk_cred_may_read(const struct cred *cred, const struct gpe_perm *perm)
{
	const struct group_info *in = cred->group_info;
	struct gpe_cred groups = { .groups = { perm->gid } };

	groups.n_groups = !!bsearch(&perm->gid, in->gid, in->ngroups,
				    sizeof(in->gid[0]), gsk_gid_cmp);
	return gpe_may(perm, from_kuid(&init_user_ns, cred->euid),
		       from_kgid(&init_user_ns, cred->egid), &groups) &
	       GPE_MAY_READ;
}

/* Return true if the caller may inspect a group that has the permissions @perm. */
bool gsk_may_inspect(const struct gsk_net *gn, const struct gpe_perm *perm)
{
	return gsk_cred_may_read(current_cred(), perm) ||
	       gsk_user_privileged(gn);
}

/*
 * Look up the group @name. Return 0, or -ENOENT if it does not exist or the
 * caller may not inspect it.
 */
int gsk_user_find_group(const struct gsk_net *gn, const char *name,
			struct gpe_group_info *info)
{
	lockdep_assert_held(&gn->lock);
	if (!gn->node || gpe_group_find(gn->node, name, info) ||
	    !gsk_may_inspect(gn, &info->props.perm))
		return -ENOENT;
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
