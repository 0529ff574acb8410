/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Whom a node monitors; see "Rules of monitoring" in protocol.rst. */
#ifndef GPE_DETECT_WATCH_H
#define GPE_DETECT_WATCH_H

#include "base/node.h"
#include "wire/packet.h"

/**
 * struct gpe_watch - the extent to which this node monitors the others
 * @large: the epoch has more nodes than a node has neighbors
 * @turn: the rank that was last polled in turn
 * @tick_ns: when that was
 * @since_ns: start of the last alert, in which all nodes monitor each other
 * @until_ns: its end; U64_MAX unless @large
 * @propagate_ns: until then, our heartbeats raise the alert at other nodes
 * @late: ranks that other nodes have reported as late during the alert
 */
struct gpe_watch {
	bool large;
	u32 turn;
	u64 tick_ns;
	u64 since_ns, until_ns;
	u64 propagate_ns;
	struct gpe_set late;
};

static inline bool gpe_watch_is_alert(const struct gpe_watch *watch, u64 now)
{
	return now < watch->until_ns;
}

void gpe_watch_new_epoch(struct gpe_node *node);
/* Begin or prolong the alert, and have the next heartbeats propagate it. */
void gpe_watch_alert(struct gpe_node *node);
/* Join the alert that the heartbeat @pkt raises, if any. */
void gpe_watch_rx(struct gpe_node *node, const struct gpe_pkt *pkt);
/*
 * Update gpe_path.unmonitored_ns, so that silence counts only on monitored
 * paths. Return true if there is a reason for an alert.
 */
bool gpe_watch_check(struct gpe_node *node);
/* Decide which paths get heartbeats and probes in this heartbeat interval. */
void gpe_watch_tick(struct gpe_node *node);
/* Write the alert and proxy flags, and the late nodes, into the heartbeat @hb. */
void gpe_watch_fill(const struct gpe_node *node, struct gpe_pkt_hb *hb);

#endif /* GPE_DETECT_WATCH_H */
