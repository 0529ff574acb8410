/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The loss rate of a path, measured with probes. All times are in nanoseconds. */
#ifndef GPE_DETECT_LOSS_H
#define GPE_DETECT_LOSS_H

#include "gpe.h"

struct gpe_path;

/* A loss rate is the number of lost probes among this many recent samples. */
#define GPE_LOSS_SAMPLES 64
/* The most samples in flight, and so the most losses that one outage counts as. */
#define GPE_LOSS_PENDING 4

/**
 * struct gpe_path_loss - which of the recent probes on a path were lost
 * @pending_ns: timestamps of the samples in flight, in any order; 0: unused entry
 * @sampled_ns: when the last sample was sent
 * @doubt_until: until then, a missing heartbeat is a reason to take samples
 * @tx_bytes, @rx_bytes: what streams had sent and received at gpe_link_load.measured_ns
 * @history: a bit for each finished sample, set if it was lost; bit 0 is the last
 * @samples: the valid bits of @history, at most GPE_LOSS_SAMPLES
 * @bypassed: the last reply has come directly, while the samples take a detour
 *
 * This describes the link, so it outlasts a node's incarnations.
 */
struct gpe_path_loss {
	u64 pending_ns[GPE_LOSS_PENDING];
	u64 sampled_ns;
	u64 doubt_until;
	u64 tx_bytes;
	u64 rx_bytes;
	u64 history;
	u32 samples;
	bool bypassed;
};

/**
 * struct gpe_link_load - whether this node's link is carrying data
 * @measured_ns: start of the current period of measurement
 * @busy_until: until then, loss may be due to that data
 */
struct gpe_link_load {
	u64 measured_ns;
	u64 busy_until;
};

/* Record that a small probe is being sent on @p. */
void gpe_loss_probed(const struct gpe_node *node, struct gpe_path *p);
/* Record the reply to the probe with the timestamp @sent. */
void gpe_loss_acked(struct gpe_path *p, u64 sent);
/*
 * Count the probes as lost that the one sent at @sent has overtaken, now that it has
 * a reply. Return true if there are any.
 */
bool gpe_loss_detect(struct gpe_path *p, u64 sent);
/* Record that a periodic heartbeat has not arrived on @p. */
void gpe_loss_heartbeat_missed(const struct gpe_node *node, struct gpe_path *p);
/* Forget the probes in flight on @p, because its node cannot reply to them. */
void gpe_loss_cancel(struct gpe_path *p);
/* Return the loss rate of round trips on @p, from 0 to GPE_LOSS_SAMPLES. */
u32 gpe_loss_rate(const struct gpe_path *p);
/* Return true if @p has lost a packet so recently that it needs more samples. */
bool gpe_loss_recent(const struct gpe_node *node, const struct gpe_path *p);
/* Update gpe_detect.load; called in each heartbeat interval. */
void gpe_loss_tick(struct gpe_node *node);
/* Return gpe_detect.quorum_loss for heartbeats, or 0 if load may explain it. */
u32 gpe_loss_advertised(const struct gpe_node *node);

#endif /* GPE_DETECT_LOSS_H */
