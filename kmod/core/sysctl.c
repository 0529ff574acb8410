// SPDX-License-Identifier: GPL-2.0
/*
 * The sysctls in /proc/sys/net/group: limits per namespace, per user and for
 * state transfer. A namespace can lower its limits, but not raise them above
 * those of the initial namespace. The state transfer limits and userns_bearers
 * exist only in the initial namespace.
 */
#include <linux/mm.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include <linux/sysctl.h>
#include "core/sysctl.h"

/*
 * Name, maximum and default in the initial namespace. A node may have as many
 * members as the engine supports. One user gets 1/16 of those and 1/8 of the
 * cluster's groups, which is enough for most applications and leaves enough for
 * other users. gsk_sysctl_init() computes the default of the memory limit.
 */
static struct {
	const char *name;
	unsigned int max;
	unsigned int initial;
} gsk_limits[GSK_LIMITS] = {
	[GSK_MAX_MEMBERS] = { "max_members", GPE_LOCALS_MAX, GPE_LOCALS_MAX },
	[GSK_MAX_USER_MEMBERS] = { "max_user_members", GPE_LOCALS_MAX,
				   GPE_LOCALS_MAX / 16 },
	[GSK_MAX_USER_GROUPS] = { "max_user_groups", GPE_LOCALS_MAX,
				  GPE_GROUPS_MAX / 8 },
	[GSK_MAX_USER_KBYTES] = { "max_user_kbytes", UINT_MAX },
	[GSK_MAX_STATE_KBYTES] = { "max_state_kbytes", SZ_1G / SZ_1K,
				   SZ_64M / SZ_1K },
	[GSK_MAX_STATE_IDLE_MS] = { "max_state_idle_ms", INT_MAX,
				    3 * GROUP_ACCEPT_MS },
	[GSK_USERNS_BEARERS] = { "userns_bearers", 1, 0 },
};

/* Return the lower of the namespace's limit and that of the initial namespace. */
unsigned int gsk_limit(const struct gsk_net *gn, enum gsk_limit which)
{
	return min(READ_ONCE(gn->limit[which]),
		   READ_ONCE(gsk_net(&init_net)->limit[which]));
}

/* Register the sysctls of a namespace, which inherits the initial namespace's values. */
int gsk_sysctl_init(struct gsk_net *gn)
{
	struct gsk_net *init_gn = gsk_net(&init_net);
	struct ctl_table *table;
	/* Each file costs memory, even in namespaces that never use AF_GROUP. */
	u32 n = gn == init_gn ? GSK_LIMITS : GSK_MAX_STATE_KBYTES, i;

	/* Older kernels need an empty entry as a terminator. */
	table = kcalloc(n + 1, sizeof(*table), GFP_KERNEL_ACCOUNT);
	if (!table)
		return -ENOMEM;
	/* One user's unread messages may occupy a quarter of the memory. */
	if (gn == init_gn)
		gsk_limits[GSK_MAX_USER_KBYTES].initial =
			clamp_t(u64, (u64)totalram_pages() * PAGE_SIZE / 4,
				SZ_64M, (u64)UINT_MAX * SZ_1K) /
			SZ_1K;
	for (i = n; i < GSK_LIMITS; i++)
		gn->limit[i] = gsk_limits[i].max;
	for (i = 0; i < n; i++) {
		/* The initial namespace is always initialised first. */
		gn->limit[i] = gn == init_gn ? gsk_limits[i].initial :
					       READ_ONCE(init_gn->limit[i]);
		table[i].procname = gsk_limits[i].name;
		table[i].data = &gn->limit[i];
		table[i].maxlen = sizeof(gn->limit[i]);
		table[i].mode = 0644;
		table[i].proc_handler = proc_douintvec_minmax;
		table[i].extra1 = i == GSK_USERNS_BEARERS ? SYSCTL_ZERO :
							    SYSCTL_ONE;
		table[i].extra2 = gn == init_gn ? &gsk_limits[i].max :
						  &init_gn->limit[i];
	}
	gn->sysctl = register_net_sysctl_sz(gn->net, "net/group", table, n);
	if (gn->sysctl)
		return 0;
	kfree(table);
	return -ENOMEM;
}

void gsk_sysctl_exit(struct gsk_net *gn)
{
	const struct ctl_table *table = gn->sysctl->ctl_table_arg;

	unregister_net_sysctl_table(gn->sysctl);
	kfree(table);
}
