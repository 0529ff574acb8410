/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Which path to a node its streams use, and whether data gets through there.
 * Uses base/ and wire/ only. A lame path loses data, though heartbeats arrive.
 * A trial is a stream packet without content.
 */
#ifndef GPE_DETECT_FAILOVER_H
#define GPE_DETECT_FAILOVER_H

#include "gpe.h"

struct gpe_path;
struct gpe_pkt;

/*
 * Is @p a better path to the same node than @than? False if they are alike. Of
 * two paths that were left, the one that was left first is better.
 */
bool gpe_failover_prefer(const struct gpe_node *node, const struct gpe_path *p,
			 const struct gpe_path *than);
/*
 * Leaves paths that are silent while their nodes are heard by other paths. True
 * if there is a new one among them.
 */
bool gpe_failover_check_silent(struct gpe_node *node);
/*
 * Streams have not moved for some time to the ranks in node->run.still. Looks
 * whether data gets through to them, and clears the mask. Called again and
 * again while they stand still.
 */
void gpe_failover_check_stalled(struct gpe_node *node);
/* Called with each heartbeat. Decides which paths need a trial. */
void gpe_failover_tick(struct gpe_node *node);
/* Handles a trial or its confirmation. False: @pkt is neither. */
bool gpe_failover_rx(struct gpe_node *node, const struct gpe_pkt *pkt);
/* Sends trials and confirmations that are due. */
void gpe_failover_pump(struct gpe_node *node);
/* Text for people: what is wrong with the path, or "". */
const char *gpe_failover_reason(const struct gpe_node *node,
				const struct gpe_path *p);

#endif /* GPE_DETECT_FAILOVER_H */
