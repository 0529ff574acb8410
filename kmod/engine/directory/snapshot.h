/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * A snapshot: the whole directory as bytes, for a node that is new in the
 * cluster.
 * Layer directory: may use group and all layers below it.
 */
#ifndef GPE_DIRECTORY_SNAPSHOT_H
#define GPE_DIRECTORY_SNAPSHOT_H

#include "gpe.h"

/*
 * Loads a snapshot from another node into the empty directory of a newcomer.
 * The bytes come from the network, and are checked. @closing: the epoch that
 * ends. Returns 0, -EINVAL or -ENOMEM; the caller drops the epoch if it fails.
 */
int gpe_snapshot_load(struct gpe_node *node, const u8 *p, u32 len, u64 closing);
/*
 * Makes a snapshot of the directory as of the cut: *@len bytes, which the
 * caller frees with gpe_free(). NULL: there is no memory, or it is larger than
 * GPE_BLOB_MAX.
 */
u8 *gpe_snapshot_create(struct gpe_node *node, u32 *len);

#endif /* GPE_DIRECTORY_SNAPSHOT_H */
