// SPDX-License-Identifier: GPL-2.0
/*
 * The files in /proc/sys/net/group: limits of a namespace, of each user, and of state
 * transfer. The owner of a user namespace can set its own limits, but not raise them
 * above those of the initial namespace. Those of state transfer, and userns_bearers,
 * are only there.
 */
#include <linux/mm.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include <linux/sysctl.h>
#include "core/sysctl.h"

static const char *const gsk_limit_name[GSK_LIMITS] = {
	[GSK_MAX_MEMBERS] = "max_members",
	[GSK_MAX_USER_MEMBERS] = "max_user_members",
	[GSK_MAX_USER_GROUPS] = "max_user_groups",
	[GSK_MAX_USER_KBYTES] = "max_user_kbytes",
	[GSK_MAX_STATE_KBYTES] = "max_state_kbytes",
	[GSK_MAX_STATE_IDLE_MS] = "max_state_idle_ms",
	[GSK_USERNS_BEARERS] = "userns_bearers",
};

/*
 * Values of the initial namespace at load. A node may have as many members as
 * the engine takes. A user gets a sixteenth of them, and an eighth of the groups
 * that a cluster may have: what is left is enough for all others, and few
 * programs need as much. For the memory see gsk_sysctl_init().
 */
static unsigned int gsk_limit_first[GSK_LIMITS] = {
	[GSK_MAX_MEMBERS] = GPE_LOCALS_MAX,
	[GSK_MAX_USER_MEMBERS] = GPE_LOCALS_MAX / 16,
	[GSK_MAX_USER_GROUPS] = GPE_GROUPS_MAX / 8,
	[GSK_MAX_STATE_KBYTES] = SZ_64M / SZ_1K,
	[GSK_MAX_STATE_IDLE_MS] = 3 * GROUP_XFER_ACCEPT_MS,
};

static unsigned int gsk_limit_max[GSK_LIMITS] = {
	[GSK_MAX_MEMBERS] = GPE_LOCALS_MAX,
	[GSK_MAX_USER_MEMBERS] = GPE_LOCALS_MAX,
	[GSK_MAX_USER_GROUPS] = GPE_LOCALS_MAX,
	[GSK_MAX_USER_KBYTES] = UINT_MAX,
	[GSK_MAX_STATE_KBYTES] = SZ_1G / SZ_1K,
	[GSK_MAX_STATE_IDLE_MS] = INT_MAX,
	[GSK_USERNS_BEARERS] = 1,
};

/**
 * gsk_limit() - a limit of this namespace
 * @gn: the node
 * @which: of the limits
 *
 * Return: its own limit, or the initial namespace's if that is lower.
 */
unsigned int gsk_limit(const struct gsk_net *gn, enum gsk_limit which)
{
	return min(READ_ONCE(gn->limit[which]),
		   READ_ONCE(gsk_net(&init_net)->limit[which]));
}

/**
 * gsk_sysctl_init() - a namespace's files
 * @gn: the node; its limits begin as the initial namespace's
 *
 * Return: 0 or -ENOMEM.
 */
int gsk_sysctl_init(struct gsk_net *gn)
{
	struct gsk_net *first = gsk_net(&init_net);
	struct ctl_table *table;
	/* Each file takes memory, also in namespaces that never use the family. */
	u32 n = gn == first ? GSK_LIMITS : GSK_MAX_STATE_KBYTES, i;

	table = kcalloc(n + GSK_SYSCTL_END, sizeof(*table),
			GFP_KERNEL_ACCOUNT);
	if (!table)
		return -ENOMEM;
	/* All that a user may leave unread is at most a quarter of the memory. */
	if (gn == first)
		gsk_limit_first[GSK_MAX_USER_KBYTES] =
			clamp_t(u64, (u64)totalram_pages() * PAGE_SIZE / 4,
				SZ_64M, (u64)UINT_MAX * SZ_1K) / SZ_1K;
	for (i = n; i < GSK_LIMITS; i++)
		gn->limit[i] = gsk_limit_max[i];
	for (i = 0; i < n; i++) {
		/* The initial namespace is the first that this is called for. */
		gn->limit[i] = gn == first ? gsk_limit_first[i] :
					     READ_ONCE(first->limit[i]);
		table[i].procname = gsk_limit_name[i];
		table[i].data = &gn->limit[i];
		table[i].maxlen = sizeof(gn->limit[i]);
		table[i].mode = 0644;
		table[i].proc_handler = proc_douintvec_minmax;
		table[i].extra1 = i == GSK_USERNS_BEARERS ? SYSCTL_ZERO :
							    SYSCTL_ONE;
		table[i].extra2 = gn == first ? &gsk_limit_max[i] :
						&first->limit[i];
	}
	gn->sysctl = gsk_register_sysctl(gn->net, "net/group", table, n);
	if (gn->sysctl)
		return 0;
	kfree(table);
	return -ENOMEM;
}

/**
 * gsk_sysctl_exit() - remove the files
 * @gn: the node
 */
void gsk_sysctl_exit(struct gsk_net *gn)
{
	const struct ctl_table *table = gn->sysctl->ctl_table_arg;

	unregister_net_sysctl_table(gn->sysctl);
	kfree(table);
}
