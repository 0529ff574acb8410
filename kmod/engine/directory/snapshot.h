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
/*
 * Serialize the directory as of the cut into *@len bytes, to be freed with
 * gpe_free(). Return NULL if out of memory or if the size exceeds GPE_BLOB_MAX.
 */
u8 *gpe_snapshot_create(struct gpe_node *node, u32 *len);

#endif /* GPE_DIRECTORY_SNAPSHOT_H */
