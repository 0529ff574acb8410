// SPDX-License-Identifier: GPL-2.0
/*
 * Test hooks, which let tests reach rare states; built only with
 * CONFIG_GSOCK_DEBUG. The files in /sys/kernel/debug/gsock are:
 *
 *	last_id		see gsk_last_id
 *	direct_max	see gsk_direct_max
 */
#include <linux/debugfs.h>
#include "core/net.h"
#include "node/alloc.h"
#include "node/debugfs.h"

static struct dentry *gsk_debugfs_dir;

/* Create the debugfs files. Errors are ignored, as the module works without them. */
void gsk_debugfs_init(void)
{
	gsk_debugfs_dir = debugfs_create_dir("gsock", NULL);
	debugfs_create_u32("last_id", 0600, gsk_debugfs_dir, &gsk_last_id);
	debugfs_create_u32("direct_max", 0600, gsk_debugfs_dir,
			   &gsk_direct_max);
}

void gsk_debugfs_exit(void)
{
	debugfs_remove_recursive(gsk_debugfs_dir);
}
