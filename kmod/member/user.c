// SPDX-License-Identifier: GPL-2.0
/*
 * Users: their rights in a group (engine/gpe_access.h), and their limits.
 *
 * The members and groups of each user in a namespace are counted, and the memory for
 * what these members have yet to read, so that no user can have all that others need.
 * A group counts for the user of its oldest member on this node: so nobody can use up
 * what belongs to another user by staying in that user's groups.
 *
 * A socket that a privileged process has bound is counted, and not refused: that
 * process could raise the limits itself. The limit for all namespaces together
 * (quota.c) still holds, unless the process is privileged on the host.
 */
#include <linux/capability.h>
#include <linux/cred.h>
#include <linux/fs_struct.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include <linux/user_namespace.h>
#include "core/sysctl.h"
#include "member/sock.h"
#include "member/user.h"
#include "member/user_quota.h"

/*
 * Memory of a member besides its queue: the socket, the engine's structures, and
 * those of a group of its own with a directory in sysfs.
 */
#define GSK_MEMBER_KBYTES 16

/*
 * The user that the calling process counts as. In a user namespace of its own, a
 * process can have thousands of user ids. In a network namespace that does not
 * belong to that one, they all count as the user who made it.
 */
static kuid_t gsk_user_uid(const struct gsk_net *gn)
{
	const struct user_namespace *ns = current_user_ns();
	kuid_t uid = current_euid();

	for (; ns != gn->net->user_ns && ns->parent; ns = ns->parent)
		uid = ns->owner;
	return uid;
}

/**
 * gsk_user_new() - note the user and the privileges of a process that binds
 * @gsk: the socket, locked and not bound
 *
 * They hold for as long as the socket lives, whichever process uses it later: that
 * could be a set-user-ID program which has inherited the descriptor.
 *
 * Return: an entry for gsk_user_join(), or NULL without memory.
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

static struct gsk_user *gsk_user_get(struct gsk_net *gn, struct gsk_user *fresh)
{
	struct rb_node *old;

	lockdep_assert_held(&gn->lock);
	old = rb_find_add(&fresh->node, &gn->users, gsk_user_cmp);
	return old ? rb_entry(old, struct gsk_user, node) : fresh;
}

static void gsk_user_put(struct gsk_net *gn, struct gsk_user *user)
{
	lockdep_assert_held(&gn->lock);
	if (user->members)
		return;
	rb_erase(&user->node, &gn->users);
	kfree(user);
}

/* Counts @kbytes more, or less, for the socket and @user: 0 or -EDQUOT. */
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
 * gsk_user_join() - count a member for its user
 * @gsk: the socket; gn->lock held
 * @fresh: from gsk_user_new(); set to NULL if it is used now
 * @first: it is the first member of its group on this node
 *
 * Return: 0, or -EDQUOT with nothing changed.
 */
int gsk_user_join(struct gsk_sock *gsk, struct gsk_user **fresh, bool first)
{
	struct gsk_net *gn = gsk->gn;
	struct gsk_user *user = gsk_user_get(gn, *fresh);
	bool full = user->members >= gsk_limit(gn, GSK_MAX_USER_MEMBERS) ||
		    (first && user->groups >= gsk_limit(gn, GSK_MAX_USER_GROUPS));

	if ((full && !gsk->usage.privileged) ||
	    gsk_user_count(gsk, user,
			   GSK_MEMBER_KBYTES + gsk->charge.rcvbuf / SZ_1K)) {
		/* It would be the first one of its user. */
		if (user == *fresh)
			rb_erase(&user->node, &gn->users);
		return -EDQUOT;
	}
	if (user == *fresh)
		*fresh = NULL;
	user->members++;
	user->groups += first;
	gsk->usage.user = user;
	return 0;
}

/**
 * gsk_user_charge() - count more memory, or less, for a member's user
 * @gsk: the socket; nothing happens if it is not a member
 * @bytes: a multiple of 1,024
 *
 * Return: 0, or -EDQUOT with nothing changed.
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

/**
 * gsk_user_leave() - a member is about to be taken out of its group
 * @gsk: the socket; gn->lock held
 */
void gsk_user_leave(struct gsk_sock *gsk)
{
	struct list_head *members = &gsk->grp->members;
	struct gsk_user *user = gsk->usage.user;

	if (members->next == &gsk->group_node) {
		user->groups--;
		if (!list_is_last(&gsk->group_node, members))
			list_next_entry(gsk, group_node)->usage.user->groups++;
	}
	user->members--;
	user->n_declines -= gsk->query.n_declines;
	gsk->query.n_declines = 0;
	gsk_user_count(gsk, user, -gsk->usage.kbytes);
	gsk->usage.user = NULL;
	gsk_user_put(gsk->gn, user);
}

/**
 * gsk_user_privileged() - may the calling process do what others may not?
 * @gn: the node
 *
 * Return: whether it may configure this namespace. No entry in the audit log is
 * made of the question.
 */
bool gsk_user_privileged(const struct gsk_net *gn)
{
	return ns_capable_noaudit(gn->net->user_ns, CAP_NET_ADMIN);
}

/* ---- owner and mode of a group ---- */

/* Names the group @gid, if the calling process is in it. */
static void gsk_cred_in(struct gpe_cred *who, u32 gid)
{
	if (in_egroup_p(KGIDT_INIT(gid)))
		who->groups[who->n_groups++] = gid;
}

/**
 * gsk_user_cred() - what the calling process may do, besides its user and group
 * @gn: the node
 * @name: the group that it wants to join
 * @who: out
 *
 * The group of users that owns @name decides, so that comes first. If @name is
 * not known here yet, it may be any of those that the process is in.
 */
void gsk_user_cred(struct gsk_net *gn, const char *name, struct gpe_cred *who)
{
	const struct group_info *in = current_cred()->group_info;
	struct gpe_group_info info;
	int err, i;

	memset(who, 0, sizeof(*who));
	who->privileged = gsk_user_privileged(gn);
	spin_lock_bh(&gn->lock);
	err = gpe_group_find(gn->node, name, &info);
	spin_unlock_bh(&gn->lock);
	if (!err)
		gsk_cred_in(who, info.props.perm.gid);
	for (i = 0; i < in->ngroups && who->n_groups < GPE_CRED_GROUPS_MAX; i++)
		who->groups[who->n_groups++] =
			from_kgid(&init_user_ns, in->gid[i]);
	who->truncated = i < in->ngroups;
}

/**
 * gsk_user_initial_perm() - owner and mode of a group that the calling process makes
 * @gsk: the socket, locked
 *
 * Return: its user and group, and the mode that it has asked for, or 0666, less
 * its umask.
 */
struct gpe_perm gsk_user_initial_perm(const struct gsk_sock *gsk)
{
	u16 mode = gsk->opt.props.perm.mode ? gsk->opt.props.perm.mode :
					      GPE_MODES;

	return (struct gpe_perm){
		.uid = from_kuid(&init_user_ns, current_euid()),
		.gid = from_kgid(&init_user_ns, current_egid()),
		.mode = mode & ~current_umask(),
	};
}

/* May the calling process look at a group? */
static bool gsk_may_look(const struct gsk_net *gn, const struct gpe_perm *perm)
{
	struct gpe_cred who = {};

	gsk_cred_in(&who, perm->gid);
	return gpe_may(perm, from_kuid(&init_user_ns, current_euid()),
		       from_kgid(&init_user_ns, current_egid()), &who) &
		       GPE_MAY_READ ||
	       gsk_user_privileged(gn);
}

/**
 * gsk_user_find_group() - find a group that the calling process may look at
 * @gn: the node, its lock held
 * @name: of the group
 * @info: out
 *
 * Return: 0 or -ENOENT, also if it exists and the process may not know.
 */
int gsk_user_find_group(const struct gsk_net *gn, const char *name,
			struct gpe_group_info *info)
{
	lockdep_assert_held(&gn->lock);
	if (!gn->node || gpe_group_find(gn->node, name, info) ||
	    !gsk_may_look(gn, &info->props.perm))
		return -ENOENT;
	return 0;
}

/**
 * gsk_user_next_group() - the next group that the calling process may look at
 * @gn: the node, its lock held
 * @gid: number of the last group
 * @info: out
 *
 * Return: 0 or -ENOENT.
 */
int gsk_user_next_group(const struct gsk_net *gn, u64 gid,
			struct gpe_group_info *info)
{
	lockdep_assert_held(&gn->lock);
	while (gn->node && !gpe_group_next(gn->node, gid, info)) {
		if (gsk_may_look(gn, &info->props.perm))
			return 0;
		gid = info->gid;
	}
	return -ENOENT;
}

/**
 * gsk_group_is_public() - may all users look at a group?
 * @gn: the node, its lock not held
 * @name: of the group
 *
 * Return: whether they may; false if there is no such group.
 */
bool gsk_group_is_public(struct gsk_net *gn, const char *name)
{
	struct gpe_group_info info;
	bool is;

	spin_lock_bh(&gn->lock);
	is = gn->node && !gpe_group_find(gn->node, name, &info) &&
	     info.props.perm.mode & GPE_MAY_READ;
	spin_unlock_bh(&gn->lock);
	return is;
}
