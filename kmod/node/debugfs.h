/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_DEBUGFS_H
#define GSK_NODE_DEBUGFS_H

#ifdef CONFIG_GSOCK_DEBUG
void gsk_debugfs_init(void);
void gsk_debugfs_exit(void);
#else
static inline void gsk_debugfs_init(void)
{
}

static inline void gsk_debugfs_exit(void)
{
}
#endif

#endif /* GSK_NODE_DEBUGFS_H */
