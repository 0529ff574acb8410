/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_NODE_DEBUGFS_H
#define GSK_NODE_DEBUGFS_H

#include "core/net.h"

struct gpe_capture_args;

#ifdef CONFIG_GSOCK_DEBUG
void gsk_debugfs_init(void);
void gsk_debugfs_exit(void);
struct gsk_capture *gsk_capture_begin(const struct gsk_net *gn,
				      const struct gpe_capture_args *args);
void gsk_capture_create_file(struct gsk_net *gn);
void gsk_capture_end(struct gsk_capture *cap);
#else
static inline void gsk_debugfs_init(void)
{
}

static inline void gsk_debugfs_exit(void)
{
}

static inline void gsk_capture_create_file(struct gsk_net *gn)
{
}

static inline void gsk_capture_end(struct gsk_capture *cap)
{
}

static inline struct gsk_capture *
gsk_capture_begin(const struct gsk_net *gn, const struct gpe_capture_args *args)
{
	return NULL;
}
#endif

static inline bool gsk_capturing(const struct gsk_net *gn)
{
	return IS_ENABLED(CONFIG_GSOCK_DEBUG) && unlikely(gn->capture);
}

/* Call these only if gsk_capturing(). */
void gsk_capture_event(struct gsk_net *gn, u64 now, const struct gpe_event *ev);
void gsk_capture_result(struct gsk_net *gn, const struct gpe_event *ev);

#endif /* GSK_NODE_DEBUGFS_H */
