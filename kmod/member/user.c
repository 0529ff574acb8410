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
 *
 * All processes of an attached container count as one user, since they can
 * choose their uids.
 *
 * A hold keeps a socket accounted to its user. Being in a group is one, and
 * each descriptor of a state transfer is another, since it may outlive the
 * membership.
 */
#include <linux/capability.h>
#include <linux/cred.h>
#include <linux/rbtree.h>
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
 * struct gsk_quota - the usage of one user, in one network namespace or in all
 * @node: in gsk_quotas
 * @refs: sockets and nodes that refer to it
 * @scope: the node, a container, or NULL for all nodes; only compared, since it
 *	may have been freed
 * @uid: the user
 * @kbytes: memory, in KiB
 * @members: the user's members and clients on the node; under its lock
 * @groups: groups of the node whose oldest local socket is the user's; likewise
 */
struct gsk_quota {
	struct rb_node node;
	refcount_t refs;
	const void *scope;
	kuid_t uid;
	atomic_long_t kbytes;
	u32 members;
	u32 groups;
};

/* Protects gsk_quotas. Taken with softirqs off; nests inside gn->lock. */
static DEFINE_SPINLOCK(gsk_quotas_lock);
static struct rb_root gsk_quotas = RB_ROOT;

static int gsk_quota_cmp(struct rb_node *a, const struct rb_node *b)
{
	const struct gsk_quota *x = rb_entry(a, struct gsk_quota, node);
	const struct gsk_quota *y = rb_entry(b, struct gsk_quota, node);

	if (x->scope != y->scope)
		return x->scope < y->scope ? -1 : 1;
	if (!uid_eq(x->uid, y->uid))
		return uid_lt(x->uid, y->uid) ? -1 : 1;
	return 0;
}

/* Find or create an entry, and take a reference. May sleep; NULL without memory. */
static struct gsk_quota *gsk_quota_lookup(const void *scope, kuid_t uid)
{
	struct gsk_quota *quota = kzalloc(sizeof(*quota), GFP_KERNEL_ACCOUNT);
	struct rb_node *old;

	if (!quota)
		return NULL;
	quota->scope = scope;
	quota->uid = uid;
	refcount_set(&quota->refs, 1);

	spin_lock_bh(&gsk_quotas_lock);
	old = rb_find_add(&quota->node, &gsk_quotas, gsk_quota_cmp);
	if (old) {
		kfree(quota);
		quota = rb_entry(old, struct gsk_quota, node);
		refcount_inc(&quota->refs);
	}
	spin_unlock_bh(&gsk_quotas_lock);
	return quota;
}

/*
 * Like gsk_quota_lookup(), for the usage of @uid in all network namespaces. All
 * users of the user namespace @ns count as its creator, unless that is root.
 */
struct gsk_quota *gsk_quota_get(const struct user_namespace *ns, kuid_t uid)
{
	for (; ns->parent; ns = ns->parent)
		if (!uid_eq(ns->owner, GLOBAL_ROOT_UID))
			uid = ns->owner;
	return gsk_quota_lookup(NULL, uid);
}

void gsk_quota_put(struct gsk_quota *quota)
{
	if (!quota)
		return;
	spin_lock_bh(&gsk_quotas_lock);
	if (refcount_dec_and_test(&quota->refs)) {
		WARN_ON_ONCE(atomic_long_read(&quota->kbytes));
		rb_erase(&quota->node, &gsk_quotas);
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
	unsigned long total;

	if (!quota)
		return 0;

	total = atomic_long_add_return(kbytes, &quota->kbytes);
	if (total <= limit || kbytes <= 0)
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
 * Set *@quota to the caller's quota in all namespaces, or to NULL for the machine's
 * administrator. @container is the caller's, or NULL. Return 0 or -ENOMEM.
 */
int gsk_quota_get_current(const struct gsk_container *container,
			  struct gsk_quota **quota)
{
	*quota = NULL;
	if (container)
		*quota = gsk_quota_lookup(container, INVALID_UID);
	else if (!ns_capable_noaudit(&init_user_ns, CAP_NET_ADMIN))
		*quota = gsk_quota_get(current_user_ns(), current_euid());
	else
		return 0;
	return *quota ? 0 : -ENOMEM;
}

/*
 * Record the caller's quotas in the locked socket that it binds. They apply for
 * the socket's lifetime, even if a set-user-ID program inherits the descriptor.
 * Return 0 or -ENOMEM.
 */
int gsk_user_set(struct gsk_sock *gsk)
{
	const struct gsk_container *container = gsk->who.container;
	struct gsk_sock_usage *usage = &gsk->usage;
	int err;

	/* An earlier bind may have failed. */
	gsk_quota_put(usage->user);
	gsk_quota_put(usage->quota);

	if (container)
		usage->user = gsk_quota_lookup(container, GLOBAL_ROOT_UID);
	else
		usage->user = gsk_quota_lookup(gsk->gn, gsk_user_uid(gsk->gn));
	err = gsk_quota_get_current(container, &usage->quota);

	return usage->user ? err : -ENOMEM;
}

/* Add @kbytes, which may be negative, to the usage. Return 0 or -EDQUOT. */
static int gsk_user_count(struct gsk_sock *gsk, int kbytes)
{
	struct gsk_quota *user = gsk->usage.user;
	u64 total = (u64)atomic_long_read(&user->kbytes) + kbytes;
	bool limited = kbytes > 0 && !gsk->who.privileged;

	lockdep_assert_held(&gsk->gn->lock);
	if (limited && total > gsk_limit(gsk->gn, GSK_MAX_USER_KBYTES))
		return -EDQUOT;
	if (gsk_quota_charge(gsk->usage.quota, kbytes))
		return -EDQUOT;

	gsk->usage.kbytes += kbytes;
	atomic_long_set(&user->kbytes, total);
	return 0;
}

/**
 * gsk_user_join() - account a new member to the user of gsk_user_set()
 * @gsk: the socket; gn->lock is held
 * @first: the socket is the first of its group on this node
 *
 * Return: 0, or -EDQUOT with nothing changed.
 */
int gsk_user_join(struct gsk_sock *gsk, bool first)
{
	struct gsk_quota *user = gsk->usage.user;
	struct gsk_net *gn = gsk->gn;

	if (!gsk->who.privileged) {
		if (user->members >= gsk_limit(gn, GSK_MAX_USER_MEMBERS))
			return -EDQUOT;
		if (first && user->groups >= gsk_limit(gn, GSK_MAX_USER_GROUPS))
			return -EDQUOT;
	}

	if (gsk_user_count(gsk, GSK_MEMBER_KBYTES + gsk->charge.rcvbuf / SZ_1K))
		return -EDQUOT;

	user->members++;
	if (first)
		user->groups++;
	gsk->usage.holds = 1;
	return 0;
}

/*
 * Add @bytes, a multiple of 1024 that may be negative, to the usage of the
 * socket's user; a socket outside of a group has none. Return 0 or -EDQUOT.
 */
int gsk_user_charge(struct gsk_sock *gsk, int bytes)
{
	int err = 0;

	spin_lock_bh(&gsk->gn->lock);
	if (gsk->usage.holds)
		err = gsk_user_count(gsk, bytes / SZ_1K);
	if (err)
		gsk_inc_stat(gsk->gn, GPE_CNT_LIMIT_USER);
	spin_unlock_bh(&gsk->gn->lock);
	return err;
}

/* Return the bytes that are charged to the user of the bound socket @gsk on its node. */
u64 gsk_user_bytes(const struct gsk_sock *gsk)
{
	return (u64)atomic_long_read(&gsk->usage.user->kbytes) * SZ_1K;
}

static bool gsk_quota_has_spare(const struct gsk_quota *quota, u32 bytes,
				const struct gsk_net *gn)
{
	return (u64)atomic_long_read(&quota->kbytes) + bytes / SZ_1K <=
	       gsk_limit(gn, GSK_MAX_USER_KBYTES) / 2;
}

/*
 * Return true if the user of the bound socket @gsk would still be within half of its
 * limits with @bytes more. The other half is for what its programs ask for.
 */
bool gsk_user_has_spare(const struct gsk_sock *gsk, u32 bytes)
{
	const struct gsk_sock_usage *usage = &gsk->usage;

	if (!gsk->who.privileged &&
	    !gsk_quota_has_spare(usage->user, bytes, gsk->gn))
		return false;
	return !usage->quota ||
	       gsk_quota_has_spare(usage->quota, bytes, gsk_net(&init_net));
}

/*
 * Keep the socket accounted until gsk_user_release(), even if it leaves. Return
 * false if it has left already. Under gn->lock.
 */
bool gsk_user_hold(struct gsk_sock *gsk)
{
	if (!gsk->usage.holds)
		return false;

	gsk->usage.holds++;
	return true;
}

/* Drop a hold, and unaccount the socket with the last one. Under gn->lock. */
void gsk_user_release(struct gsk_sock *gsk)
{
	if (--gsk->usage.holds)
		return;
	gsk_user_count(gsk, -gsk->usage.kbytes);
	gsk->usage.user->members--;
}

/* Unaccount a socket that is about to be unlinked. Under gn->lock. */
void gsk_user_leave(struct gsk_sock *gsk)
{
	struct list_head *members = &gsk->grp->members;

	/* A group counts for the user of its oldest socket, so pass it on. */
	if (list_is_first(&gsk->group_node, members)) {
		gsk->usage.user->groups--;
		if (!list_is_last(&gsk->group_node, members))
			list_next_entry(gsk, group_node)->usage.user->groups++;
	}
	gsk_user_release(gsk);
}
