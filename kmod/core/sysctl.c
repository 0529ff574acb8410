// SPDX-License-Identifier: GPL-2.0
/*
 * The sysctls in /proc/sys/net/group: limits per namespace, per user and for
 * state transfer. A namespace can lower its limits, but not raise them above
 * those of the initial namespace. The limits for state transfer and autotuning,
 * and the switches for user namespaces, exist only in the initial namespace.
 */
#include <linux/mm.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include <linux/sysctl.h>
#include <linux/user_namespace.h>
#include "core/sysctl.h"

/*
 * Only the limits before this one have a file in every namespace. Each file costs
 * memory, even in namespaces that never use AF_GROUP.
 */
#define GSK_PER_NET_LIMITS GSK_MAX_STATE_KBYTES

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
	[GSK_MAX_AUTOTUNE_KBYTES] = { "max_autotune_kbytes",
				      GPE_BUFFER_MAX / SZ_1K,
				      GPE_BUFFER_MAX / SZ_1K },
	[GSK_USERNS_BEARERS] = { "userns_bearers", 1, 0 },
	[GSK_USERNS_SOCKETS] = { "userns_sockets", 1, 0 },
};

/* Return the lower of the namespace's limit and that of the initial namespace. */
unsigned int gsk_limit(const struct gsk_net *gn, enum gsk_limit which)
{
	return min(READ_ONCE(gn->limit[which]),
		   READ_ONCE(gsk_net(&init_net)->limit[which]));
}

/* Return true if the sysctl userns_sockets forbids the nodes that @ns would own. */
bool gsk_userns_barred(const struct user_namespace *ns)
{
	return ns != &init_user_ns &&
	       !gsk_limit(gsk_net(&init_net), GSK_USERNS_SOCKETS);
}

/* Return the default of max_user_kbytes: a quarter of the memory, or 64 MiB. */
static unsigned int gsk_user_kbytes_default(void)
{
	u64 bytes = (u64)totalram_pages() * PAGE_SIZE / 4;

	return clamp_t(u64, bytes, SZ_64M, (u64)UINT_MAX * SZ_1K) / SZ_1K;
}

/* Set the initial value of the limit @which, and describe its file in @entry. */
static void gsk_sysctl_fill(struct gsk_net *gn, enum gsk_limit which,
			    struct ctl_table *entry)
{
	struct gsk_net *init_gn = gsk_net(&init_net);

	entry->procname = gsk_limits[which].name;
	entry->data = &gn->limit[which];
	entry->maxlen = sizeof(gn->limit[which]);
	entry->mode = 0644;
	entry->proc_handler = proc_douintvec_minmax;
	entry->extra1 = gsk_limits[which].max == 1 ? SYSCTL_ZERO : SYSCTL_ONE;

	/* The initial namespace is always initialised first, and bounds the others. */
	if (gn == init_gn) {
		gn->limit[which] = gsk_limits[which].initial;
		entry->extra2 = &gsk_limits[which].max;
	} else {
		gn->limit[which] = READ_ONCE(init_gn->limit[which]);
		entry->extra2 = &init_gn->limit[which];
	}
}

/* Register the sysctls of a namespace, which inherits the initial namespace's values. */
int gsk_sysctl_init(struct gsk_net *gn)
{
	bool is_initial = net_eq(gn->net, &init_net);
	u32 n = is_initial ? GSK_LIMITS : GSK_PER_NET_LIMITS;
	struct ctl_table *table;
	u32 i;

	/* Older kernels need an empty entry as a terminator. */
	table = kcalloc(n + 1, sizeof(*table), GFP_KERNEL_ACCOUNT);
	if (!table)
		return -ENOMEM;

	if (is_initial)
		gsk_limits[GSK_MAX_USER_KBYTES].initial =
			gsk_user_kbytes_default();
	for (i = 0; i < n; i++)
		gsk_sysctl_fill(gn, i, &table[i]);

	/* For a limit without a file, gsk_limit() returns the initial namespace's. */
	for (; i < GSK_LIMITS; i++)
		gn->limit[i] = gsk_limits[i].max;

	gn->sysctl = register_net_sysctl_sz(gn->net, "net/group", table, n);
	if (!gn->sysctl) {
		kfree(table);
		return -ENOMEM;
	}
	return 0;
}

void gsk_sysctl_exit(struct gsk_net *gn)
{
	const struct ctl_table *table = gn->sysctl->ctl_table_arg;

	unregister_net_sysctl_table(gn->sysctl);
	kfree(table);
}
