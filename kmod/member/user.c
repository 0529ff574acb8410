// SPDX-License-Identifier: GPL-2.0
/*
 * Per-user limits. The members, groups and queue memory of each user are limited
 * per namespace, so that no user can starve the others. A group counts for the
 * user of its oldest local socket: nobody can exhaust another user's limit by
 * staying in the groups that this user has created.
 *
 * That is not enough: any user can create more namespaces, and is privileged in
 * them. So max_user_kbytes of the initial namespace is also a quota for the
 * memory of each user across all network namespaces.
 *
 * A socket bound by a privileged process is counted but never refused, since
 * that process could raise the limits. The quota still applies, unless it has
 * CAP_NET_ADMIN in init_user_ns.
 */
#include <linux/capability.h>
#include <linux/cred.h>
#include <linux/hashtable.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include <linux/user_namespace.h>
#include "core/sysctl.h"
#include "member/sock.h"
#include "member/user.h"

/*
 * Fixed charge for a member: the socket, the engine's structures, and a group
 * of its own with a directory in sysfs.
 */
#define GSK_MEMBER_KBYTES 16

/**
 * struct gsk_quota - the memory usage of one user on this machine
 * @node: in gsk_quotas
 * @refs: sockets and nodes that are accounted to the user
 * @uid: the user
 * @kbytes: their memory, in KiB
 */
struct gsk_quota {
	struct hlist_node node;
	refcount_t refs;
	kuid_t uid;
	atomic_long_t kbytes;
};

/* Protects gsk_quotas. Taken with softirqs off; nests inside gn->lock. */
static DEFINE_SPINLOCK(gsk_quotas_lock);
static DEFINE_HASHTABLE(gsk_quotas, 8);

/*
 * Find or create the quota for @uid in @ns, and take a reference. All users of
 * a namespace count as its creator, unless that is root. May sleep; returns
 * NULL without memory.
 */
struct gsk_quota *gsk_quota_get(const struct user_namespace *ns, kuid_t uid)
{
	struct gsk_quota *quota, *fresh = kzalloc(sizeof(*fresh), GFP_KERNEL);

	if (!fresh)
		return NULL;
	for (; ns->parent; ns = ns->parent)
		if (!uid_eq(ns->owner, GLOBAL_ROOT_UID))
			uid = ns->owner;
	spin_lock_bh(&gsk_quotas_lock);
	hash_for_each_possible(gsk_quotas, quota, node, __kuid_val(uid))
		if (uid_eq(quota->uid, uid))
			break;
	if (quota) {
		refcount_inc(&quota->refs);
	} else {
		swap(quota, fresh);
		quota->uid = uid;
		refcount_set(&quota->refs, 1);
		hash_add(gsk_quotas, &quota->node, __kuid_val(uid));
	}
	spin_unlock_bh(&gsk_quotas_lock);
	kfree(fresh);
	return quota;
}

void gsk_quota_put(struct gsk_quota *quota)
{
	if (!quota)
		return;
	spin_lock_bh(&gsk_quotas_lock);
	if (refcount_dec_and_test(&quota->refs)) {
		WARN_ON_ONCE(atomic_long_read(&quota->kbytes));
		hash_del(&quota->node);
		kfree(quota);
	}
	spin_unlock_bh(&gsk_quotas_lock);
}

/*
 * Add @kbytes, which may be negative, to @quota; NULL (the machine's
 * administrator) has no limit. Return 0, or -EDQUOT with nothing changed.
 */
int gsk_quota_charge(struct gsk_quota *quota, long kbytes)
{
	unsigned long limit =
		gsk_limit(gsk_net(&init_net), GSK_MAX_USER_KBYTES);

	if (!quota || atomic_long_add_return(kbytes, &quota->kbytes) <= limit ||
	    kbytes <= 0)
		return 0;
	atomic_long_sub(kbytes, &quota->kbytes);
	return -EDQUOT;
}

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
