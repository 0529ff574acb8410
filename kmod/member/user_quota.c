// SPDX-License-Identifier: GPL-2.0
/*
 * The memory of each user across all network namespaces, limited by
 * max_user_kbytes of the initial namespace. The per-namespace limit (user.c) is
 * not enough: any user can create more namespaces, and is privileged in them.
 */
#include <linux/hashtable.h>
#include <linux/slab.h>
#include <linux/user_namespace.h>
#include "core/sysctl.h"
#include "member/user_quota.h"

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
