/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Path failover: select the path for a node's streams, and detect black holes
 * (paths that deliver heartbeats but lose data) with data probes.
 */
#ifndef GPE_DETECT_FAILOVER_H
#define GPE_DETECT_FAILOVER_H

#include "gpe.h"

struct gpe_path;
struct gpe_pkt;

/*
 * Return true if @p is strictly better than @than, a path to the same node. Of
 * two paths in hold-down, the one whose hold-down ends first is better.
 */
bool gpe_failover_prefer(const struct gpe_node *node, const struct gpe_path *p,
			 const struct gpe_path *than);
/*
 * Put paths into hold-down that miss heartbeats which arrive on another path of
 * the same node. Return true if a hold-down has newly begun.
 */
bool gpe_failover_check_silent(struct gpe_node *node);
/*
 * Escalate on the paths to the ranks in ctx.stalled, and clear that set. The
 * stream layer sets it again for as long as a stream remains stalled.
 */
void gpe_failover_check_stalled(struct gpe_node *node);
/* Schedule data probes and restore recovered black holes. Runs periodically. */
void gpe_failover_tick(struct gpe_node *node);
/* Handle a data probe or its ACK. Return false if @pkt is neither. */
bool gpe_failover_rx(struct gpe_node *node, const struct gpe_pkt *pkt);
/* Send the data probes and data probe ACKs that are due. */
void gpe_failover_pump(struct gpe_node *node);
/* Return the reason for which @p is degraded, if any. */
const char *gpe_failover_reason(const struct gpe_node *node,
				const struct gpe_path *p);

#endif /* GPE_DETECT_FAILOVER_H */
