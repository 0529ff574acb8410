/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Directory snapshots, which bring a joining node up to date. */
#ifndef GPE_DIRECTORY_SNAPSHOT_H
#define GPE_DIRECTORY_SNAPSHOT_H

#include "gpe.h"

/*
 * Validate a snapshot of epoch @closing from the network, and load it into the
 * empty directory. Return 0, -EINVAL or -ENOMEM; on error the caller drops the
 * epoch.
 */
int gpe_snapshot_load(struct gpe_node *node, const u8 *p, u32 len, u64 closing);
/* Serialize the directory as of the cut to @p, unless that is NULL. Return the size. */
u32 gpe_snapshot_put(struct gpe_node *node, u8 *p);

#endif /* GPE_DIRECTORY_SNAPSHOT_H */
