/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Whom a node monitors; see "Rules of monitoring" in protocol.rst. */
#ifndef GPE_DETECT_WATCH_H
#define GPE_DETECT_WATCH_H

#include "base/node.h"
#include "wire/packet.h"

struct gpe_watch {
	bool large; /* the epoch has more nodes than a node has neighbors */
	u32 turn; /* the rank that was last polled in turn */
	u64 tick_ns; /* when that was */
	u64 since_ns, until_ns; /* the last alert; endless unless @large */
	u64 tell_ns; /* until then, heartbeats raise the alert at other nodes */
	struct gpe_set late; /* ranks that were reported as late in the alert */
};

/* Begin or prolong the alert. With @tell, the next heartbeats spread it. */
void gpe_watch_alert(struct gpe_node *node, bool tell);
/* Excuse the silence of unmonitored paths. Return true if an alert has a reason. */
bool gpe_watch_check(struct gpe_node *node);
/* Set gpe_path.quiet, .polled and .rests for this heartbeat interval. */
void gpe_watch_tick(struct gpe_node *node);
void gpe_watch_fill(const struct gpe_node *node, struct gpe_pkt_hb *hb);

#endif /* GPE_DETECT_WATCH_H */
