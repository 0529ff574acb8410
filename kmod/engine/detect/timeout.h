/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * RTT estimation, retransmission timeouts (RTO) and the adaptive suspicion
 * timeout of the failure detector. All times are in nanoseconds.
 */
#ifndef GPE_DETECT_TIMEOUT_H
#define GPE_DETECT_TIMEOUT_H

#include "gpe.h"

struct gpe_path;

/* RTT estimator of a path (RFC 6298). */
struct gpe_path_rtt {
	u64 smoothed_ns; /* SRTT; 0 before the first sample */
	u64 var_ns; /* RTTVAR */
	u64 min_ns; /* recent minimum of the RTT */
	u64 aged_ns; /* @sampled_ns at the last update of @min_ns */
	u64 sampled_ns; /* send time of the newest acknowledged probe */
	u64 paused_ns; /* when @pauses was last incremented */
	u64 ping_sent_ns; /* send time of the probe of the last GPE_EV_PING */
	u64 ping_ns; /* its round trip; 0: no reply yet */
	u32 pauses; /* successive long RTTs blamed on a node's pause */
};

/* Maximum extension of the suspicion timeout, in detection times. */
#define GPE_SUSPECT_SLACK 2
/* The timeout while heartbeats are queued; longer stalls count as black holes. */
#define GPE_SUSPECT_QUEUED 7

void gpe_rtt_update(struct gpe_path *p, u64 rtt);
/*
 * Return true if the sample @rtt is unusually long and the scheduling lag of
 * the two nodes explains it. Such a sample must be discarded, or a pause of
 * seconds would inflate the RTO of a fast path. A pause delays only probes sent
 * before it ended, so a series of long samples counts as a slow network.
 */
bool gpe_rtt_skewed_by_pause(const struct gpe_node *node, struct gpe_path *p,
			     u64 rtt);
/* Take an RTT sample from the reply to the probe sent at time @sent. */
void gpe_rtt_probe_acked(struct gpe_node *node, struct gpe_path *p, u64 sent);
/* Return SRTT + 4 * RTTVAR of @p, or 0 before the first sample. */
u64 gpe_rtt_rto(const struct gpe_path *p);
/* Return true if the RTT or the loss is in doubt: probe with every heartbeat. */
bool gpe_rtt_unstable(const struct gpe_node *node, const struct gpe_path *p);
/* Return the retransmission timeout for control packets on @path. */
u64 gpe_path_rto(const struct gpe_node *node, u16 path);
/* Store RTT and RTO of the path to @rank in the epoch, for the stream layer. */
void gpe_rtt_publish(struct gpe_node *node, u32 rank);
/*
 * Update node->response_own_ns, the largest RTO of this node's paths, and
 * node->response_max_ns, the largest between any two nodes. Live nodes outside
 * the view count too, because they may be about to join. Delayed nodes do not,
 * and neither value exceeds gpe_delay_timely_max().
 */
void gpe_rtt_update_response_max(struct gpe_node *node);
/* Return the view's slowest path if it is too slow for the detection time. */
const struct gpe_path *gpe_path_high_rtt(const struct gpe_node *node);
/* Return how long a Paxos ballot may make no progress before it fails. */
u64 gpe_ballot_timeout(const struct gpe_node *node);
/* Record that this node was scheduled @lag later than it should have been. */
void gpe_lag_record(struct gpe_node *node, u64 lag);
/* Return this node's largest scheduling lag of the last 10 to 20 seconds. */
u64 gpe_lag_max(const struct gpe_node *node);
/* Update gpe_detect.queued, the paths whose heartbeats may wait behind data. */
void gpe_queue_check(struct gpe_node *node);
/* Return the silence after which the node at @p is suspected. */
u64 gpe_suspect_timeout(const struct gpe_node *node, const struct gpe_path *p);

#endif /* GPE_DETECT_TIMEOUT_H */
