/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Sequencer lease: a node extends the total order only while it holds grants
 * from a quorum. A node that grants the lease accepts no view that excludes the
 * sequencer until the grant expires.
 */
#ifndef GPE_DETECT_LEASE_H
#define GPE_DETECT_LEASE_H

#include "gpe.h"
#include "base/set.h"

struct gpe_epoch;
struct gpe_path;

/* Lease grants exchanged on a path. */
struct gpe_path_lease {
	bool requested;	/* the peer's last probe requested a lease grant */
	u64 granted_ns;	/* when this node last granted the peer's lease */
	u64 acked_ns;	/* send time of our last probe that won a lease grant */
};

/* Return true if @ep cannot be closed without the vote of a node in @mask. */
bool gpe_epoch_pinned_by(const struct gpe_epoch *ep, struct gpe_set mask);
/* Request a lease at once if this node has become a sequencer in this step. */
void gpe_lease_poll(struct gpe_node *node);
/* Discard the lease grants received in the previous epoch. */
void gpe_lease_reset(struct gpe_node *node);
/* Record a lease grant from @p, in reply to the probe sent at time @sent. */
void gpe_lease_rx_grant(struct gpe_node *node, struct gpe_path *p, u64 sent);
/*
 * Return the paths to probe for new lease grants once a third of the sequencer
 * lease has run out. Set *@soon if the caller should check again at the probe
 * interval.
 */
u64 gpe_lease_renew(struct gpe_node *node, bool *soon);
/* Return true if a probe on @p should carry a lease request. */
bool gpe_lease_should_request(const struct gpe_node *node,
			      const struct gpe_path *p);
/*
 * Grant the lease if the last probe from @p requested it and this node is in
 * normal operation. Return true if the probe reply must carry the grant.
 */
bool gpe_lease_grant(struct gpe_node *node, struct gpe_path *p);
/*
 * Return the time until which lease grants to nodes outside @next forbid this
 * node to vote for the node view @next, or 0 if there is no such grant.
 */
u64 gpe_lease_granted_until(const struct gpe_node *node,
			    const struct gpe_epoch *next);

#endif /* GPE_DETECT_LEASE_H */
