/* SPDX-License-Identifier: GPL-2.0 */
/* Directory snapshots for the tests that load or forge them. */
#ifndef HOST_SNAPSHOT_H
#define HOST_SNAPSHOT_H

#include "directory/snapshot.h"

/* Return the snapshot of @node in *@len bytes, for gpe_free(); or NULL. */
static inline u8 *host_snapshot(struct gpe_node *node, u32 *len)
{
	u8 *p = gpe_alloc(gpe_snapshot_put(node, NULL));

	*len = gpe_snapshot_put(node, p);
	return p;
}

#endif /* HOST_SNAPSHOT_H */
