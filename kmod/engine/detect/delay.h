/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Nodes that reply, but far later or less often than a quorum does; see "Rules of
 * slow nodes" in protocol.rst. All times are in nanoseconds.
 */
#ifndef GPE_DETECT_DELAY_H
#define GPE_DETECT_DELAY_H

#include "base/set.h"

struct gpe_path;

/* The tolerance of a node that has no quorum to compare other nodes with. */
#define GPE_TOLERANCE_NONE U64_MAX

/**
 * struct gpe_path_delay - how late the replies on a path are
 * @last_ns: the last round trip that no pause explains
 * @replied_ns: arrival of the last reply to a probe
 * @probed_ns: when the last probe was sent
 * @pending_ns: when a probe was sent that is later than all with a reply, or 0
 * @high_ns: since when the path's delay is worth reporting, or 0
 * @episode_ns: arrival of the first late reply of the current episode, or 0
 * @late_rtt_ns: round trip of its last late reply
 * @late_loss: the loss rate at that reply, if it followed a lost probe; else 0
 * @peak_rtt_ns: its longest round trip
 * @peak_sent_ns: when that probe was sent
 * @timely_ns: arrival of the first timely reply after the last late one, or 0
 * @holddown_ns: for how long replies must be timely to end @slow
 * @recovered_ns: when @slow last ended, or 0
 * @slow: the episode has lasted too long to be a passing queue
 * @delayed: the path is slow or late, and a quorum can do without it
 *
 * This describes the machine and its link, so it outlasts a node's incarnations.
 */
struct gpe_path_delay {
	u64 last_ns;
	u64 replied_ns;
	u64 probed_ns;
	u64 pending_ns;
	u64 high_ns;
	u64 episode_ns;
	u64 late_rtt_ns;
	u32 late_loss;
	u64 peak_rtt_ns;
	u64 peak_sent_ns;
	u64 timely_ns;
	u64 holddown_ns;
	u64 recovered_ns;
	bool slow;
	bool delayed;
};

/* Record that a probe is being sent on @p. */
void gpe_delay_probed(const struct gpe_node *node, struct gpe_path *p);
/* Record a reply after @rtt. @paused: a pause of either node explains that time. */
void gpe_delay_sample(const struct gpe_node *node, struct gpe_path *p, u64 rtt,
		      bool paused);
/* Return true if the reply to a probe on @p should have arrived by now. */
bool gpe_delay_overdue(const struct gpe_node *node, const struct gpe_path *p);
/* Return the time that the last reply on @p has waited in queues. */
u64 gpe_delay_queued(const struct gpe_node *node, const struct gpe_path *p);
/* Return true if a reply on @p is overdue, or was queued for a heartbeat interval. */
bool gpe_delay_congested(const struct gpe_node *node, const struct gpe_path *p);
/* Return the round trip of @p for the operator; of a slow path, the last late one. */
u64 gpe_delay_current(const struct gpe_node *node, const struct gpe_path *p);
/* Return 7/8 of the tolerance: the longest round trip that counts as well within it. */
u64 gpe_delay_timely_max(const struct gpe_node *node);
/* Update the tolerance, gpe_detect.delayed, and the flags of all paths. */
void gpe_delay_check(struct gpe_node *node);
/* Return true if this node's heartbeats confirm to the node at @p that its link is lossy. */
bool gpe_delay_admits_loss(const struct gpe_node *node,
			   const struct gpe_path *p);
/* Return the ranks whose own heartbeats say that they pause, or are far from a quorum. */
struct gpe_set gpe_delay_admitted(const struct gpe_node *node);
/* Return the ranks that are slow themselves, and not only on the link to this node. */
struct gpe_set gpe_delay_slow_nodes(const struct gpe_node *node);

#endif /* GPE_DETECT_DELAY_H */
